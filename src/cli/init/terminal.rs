//! Questions at the terminal. Tests answer them through [`Questions`].

use std::io::Write as _;
use std::process::{Command, Stdio};

use async_trait::async_trait;

/// At the end of the input, every answer is empty.
#[async_trait]
pub(super) trait Questions: Send {
    async fn ask_line(&mut self, question: &str) -> String;

    async fn ask_password(&mut self, question: &str) -> String;

    fn print_line(&mut self, text: &str);

    /// Anything but yes is no.
    async fn ask_yes_or_no(&mut self, question: &str) -> bool {
        let answer = self.ask_line(&format!("{question} [y/N] ")).await;
        matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes")
    }
}

pub(super) struct TerminalQuestions;

#[async_trait]
impl Questions for TerminalQuestions {
    async fn ask_line(&mut self, question: &str) -> String {
        let _ = write!(std::io::stderr(), "{question}");
        read_stdin_line().await
    }

    async fn ask_password(&mut self, question: &str) -> String {
        let Some(_hidden) = HiddenInput::begin() else {
            return self.ask_line(&format!("(shown as you type) {question}")).await;
        };
        let password = self.ask_line(question).await;
        self.print_line("");
        password
    }

    fn print_line(&mut self, text: &str) {
        let _ = writeln!(std::io::stderr(), "{}", pitlane_model::text::sanitize::sanitize_for_terminal(text));
    }
}

/// Keeps the terminal's echo off until it is dropped, which also happens on Ctrl-C.
struct HiddenInput;

impl HiddenInput {
    fn begin() -> Option<Self> {
        if run_stty("-echo") { Some(Self) } else { None }
    }
}

impl Drop for HiddenInput {
    fn drop(&mut self) {
        run_stty("echo");
    }
}

fn run_stty(setting: &str) -> bool {
    Command::new("stty").arg(setting).stderr(Stdio::null()).status().is_ok_and(|status| status.success())
}

/// Returns an empty string at the end of the input. Reads on a separate thread so that Ctrl-C still ends the program.
pub(super) async fn read_stdin_line() -> String {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || sender.send(std::io::stdin().lines().next().and_then(Result::ok)));
    receiver.await.ok().flatten().unwrap_or_default()
}
