//! Asks the person at the terminal for a confirmation.

use std::io::{BufRead as _, IsTerminal as _, Write as _};

use pitlane_model::text::sanitize::sanitize_for_terminal;

/// Scripts are never asked, so a question needs a terminal for both the question and the answer.
pub(crate) fn is_interactive() -> bool {
    std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
}

/// Shows `preview` and the question, and returns whether the answer is yes.
pub(crate) fn ask_yes_or_no(preview: &str, question: &str) -> bool {
    let preview = crate::screen::wrap_to_terminal(preview.trim_end(), |_| false);
    let _ = write!(std::io::stderr(), "{}\n{question} [y/N] ", sanitize_for_terminal(&preview));
    let mut answer = String::new();
    let read = std::io::stdin().lock().read_line(&mut answer);
    read.is_ok() && matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes")
}
