//! Asks the person at the terminal.

use std::fs::File;
use std::io::{IsTerminal as _, Read as _, Write as _};
use std::os::fd::AsFd as _;

use pitlane_model::message::Message;
use pitlane_model::text::sanitize::sanitize_for_terminal;

use crate::Printer;
use crate::exit::{CliError, CliExit};

/// Scripts are never asked, so a question needs a terminal for both the question and the answer.
pub(crate) fn is_interactive() -> bool {
    std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
}

impl Printer {
    /// Whether a person reads along and can answer. JSON is for programs.
    pub(crate) fn is_interactive(self) -> bool {
        !self.json && is_interactive()
    }
}

/// A script agrees with `--yes`, and is never asked.
pub(crate) async fn confirm(warning: Message, question: &str, yes: bool, printer: Printer) -> Result<(), CliError> {
    if printer.is_interactive() && !yes {
        let agrees = ask_yes_or_no(warning, question).await;
        return if agrees { Ok(()) } else { Err(CliError::new(CliExit::Refused, "nothing was changed")) };
    }

    if !warning.is_empty() {
        printer.print_hint(warning);
    }
    if yes { Ok(()) } else { Err(CliError::new(CliExit::Refused, "nothing was changed; in a script, add --yes")) }
}

/// Shows `preview` and the question, and returns whether the answer is yes. Enter is no.
pub(crate) async fn ask_yes_or_no(preview: impl Into<Message>, question: &str) -> bool {
    ask_with_default(preview, question, false).await == Some(true)
}

/// For a question whose "no" is the risky answer, and so must be typed. Returns `None` for Enter.
pub(crate) async fn ask_without_default(preview: impl Into<Message>, question: &str) -> Option<bool> {
    ask(preview, &format!("{question} [y/n]"), None).await
}

/// Enter is yes. The end of the input is no, because nobody has agreed.
pub(crate) async fn ask_with_default_yes(preview: impl Into<Message>, question: &str) -> bool {
    ask_with_default(preview, question, true).await == Some(true)
}

/// Returns `None` at the end of the input.
pub(crate) async fn ask_with_default(preview: impl Into<Message>, question: &str, is_yes: bool) -> Option<bool> {
    ask(preview, &format!("{question} {}", if is_yes { "[Y/n]" } else { "[y/N]" }), Some(is_yes)).await
}

/// Asks until the answer is understood. Returns `None` at the end of the input.
async fn ask(preview: impl Into<Message>, prompt: &str, on_enter: Option<bool>) -> Option<bool> {
    show_prompt(preview, prompt);
    loop {
        match read_stdin_line().await?.trim().to_ascii_lowercase().as_str() {
            "" => return on_enter,
            "y" | "yes" => return Some(true),
            "n" | "no" => return Some(false),
            _ => show_prompt("Please answer y or n.", prompt.trim_start_matches('\n')),
        }
    }
}

pub(crate) fn show_prompt(preview: impl Into<Message>, prompt: &str) {
    let preview = crate::screen::fit_to_terminal(preview.into().trim_end());
    let gap = if preview.is_empty() { "" } else { "\n" };
    let text = format!("{}{gap}{prompt} ", sanitize_for_terminal(&preview));

    // stderr has no buffer. If the prompt were written in pieces, a quick answer would be echoed between them.
    let _ = std::io::stderr().write_all(text.as_bytes());
}

/// Returns `None` at the end of the input.
pub(crate) async fn read_stdin_line() -> Option<String> {
    wait_for_person(read_line_unbuffered).await.flatten()
}

/// Waits on a separate thread, so that Ctrl-C still ends the program.
pub(crate) async fn wait_for_person<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || drop(sender.send(read())));
    receiver.await.ok()
}

/// A buffer would take answers that were typed ahead away from the questions that read single keys.
fn read_line_unbuffered() -> Option<String> {
    let mut stdin = File::from(std::io::stdin().as_fd().try_clone_to_owned().ok()?);
    let mut line = Vec::new();
    let mut byte = [0];
    while byte != *b"\n" && stdin.read_exact(&mut byte).is_ok() {
        line.extend(byte);
    }

    (!line.is_empty()).then(|| String::from_utf8_lossy(&line).trim_end_matches(['\r', '\n']).to_owned())
}
