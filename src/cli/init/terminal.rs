//! Questions at the terminal. Tests answer them through [`Questions`].

use std::io::Write as _;
use std::process::{Command, Stdio};
use tokio::sync::Notify;

use async_trait::async_trait;
use dialoguer::{Input, Password};
use pitlane_model::message::{Message, message};
use pitlane_model::text::sanitize::sanitize_for_terminal;

use crate::exit::{CliError, CliExit};
use crate::question::{ask_with_default, wait_for_person};
use crate::screen;

/// Ends the run like Ctrl-C. A "no" in its place could change a setting.
pub(super) static END_OF_INPUT: Notify = Notify::const_new();

/// A question whose answer is a text.
pub(super) struct Question {
    /// Printed above the prompt, but not when the question is repeated. It may be empty.
    pub explanation: &'static str,
    pub prompt: &'static str,
}

/// A question whose answer is yes or no.
pub(super) struct Choice {
    pub explanation: &'static str,
    pub prompt: &'static str,
    /// What Enter means.
    pub is_yes_by_default: bool,
}

impl Choice {
    /// Lets Enter repeat an earlier answer.
    pub(super) fn with_default(&self, is_yes_by_default: bool) -> Self {
        Self { is_yes_by_default, ..*self }
    }
}

#[async_trait]
pub(super) trait Questions: Send {
    /// Returns the trimmed answer. Enter gives the proposal, or without one an empty text.
    async fn ask_line(&mut self, prompt: &str, proposal: Option<&str>) -> Result<String, CliError>;

    async fn ask_password(&mut self, prompt: &str) -> Result<String, CliError>;

    /// `detail` follows the explanation.
    async fn ask_choice(&mut self, choice: &Choice, detail: Message) -> bool;

    fn print_line(&mut self, text: Message);

    fn explain(&mut self, question: &Question) {
        if !question.explanation.is_empty() {
            self.print_line(question.explanation.into());
        }
    }

    /// Says why the last answer cannot be used.
    fn object(&mut self, why: &str) {
        self.print_line(message!("That does not work: {why:stored}."));
    }
}

pub(super) struct TerminalQuestions;

#[async_trait]
impl Questions for TerminalQuestions {
    async fn ask_line(&mut self, prompt: &str, proposal: Option<&str>) -> Result<String, CliError> {
        let prompt = sanitize_for_terminal(prompt);
        let proposal = proposal.map(sanitize_for_terminal);
        let read = move || {
            let input = Input::<String>::new().with_prompt(prompt).allow_empty(true);
            match proposal {
                Some(proposal) => input.default(proposal).interact_text(),
                None => input.interact_text(),
            }
        };
        wait_for_answer(read).await.map(|answer| answer.trim().to_owned())
    }

    async fn ask_password(&mut self, prompt: &str) -> Result<String, CliError> {
        let prompt = sanitize_for_terminal(prompt);
        let _hidden = HiddenInput::begin();
        // Without a mask, the library discards what was typed before it was ready.
        wait_for_answer(|| Password::new().with_prompt(prompt).with_mask('*').allow_empty_password(true).interact())
            .await
    }

    async fn ask_choice(&mut self, choice: &Choice, detail: Message) -> bool {
        let preview = Message::from(choice.explanation) + detail;
        let Some(answer) = ask_with_default(preview, choice.prompt, choice.is_yes_by_default).await else {
            END_OF_INPUT.notify_one();
            return std::future::pending().await;
        };
        answer
    }

    fn print_line(&mut self, text: Message) {
        let _ = writeln!(std::io::stderr(), "{}", sanitize_for_terminal(&screen::wrap_message(text)));
    }
}

async fn wait_for_answer(
    read: impl FnOnce() -> dialoguer::Result<String> + Send + 'static,
) -> Result<String, CliError> {
    let answer = wait_for_person(read).await.and_then(Result::ok);
    answer.ok_or_else(|| {
        CliError::new(CliExit::Interrupted, "interrupted. The same command goes on, and keeps what was tested")
    })
}

/// Keeps the terminal's echo off until it is dropped, which also happens on Ctrl-C. The library alone leaves it on
/// between two keys.
struct HiddenInput;

impl HiddenInput {
    fn begin() -> Self {
        run_stty("-echo");
        Self
    }
}

impl Drop for HiddenInput {
    fn drop(&mut self) {
        run_stty("echo");
    }
}

fn run_stty(setting: &str) {
    let _ = Command::new("stty").arg(setting).stderr(Stdio::null()).status();
}

/// Answers that a test has prepared, separated by `|`. An empty one is Enter, and `^C` interrupts.
#[cfg(test)]
pub(super) struct ScriptedAnswers {
    pub left: std::collections::VecDeque<String>,
    /// Each prompt with its proposal, and each printed line.
    pub shown: Vec<String>,
}

#[cfg(test)]
impl ScriptedAnswers {
    pub(super) fn new(answers: &str) -> Self {
        Self { left: answers.split('|').map(str::to_owned).collect(), shown: Vec::new() }
    }
}

#[cfg(test)]
#[async_trait]
impl Questions for ScriptedAnswers {
    async fn ask_line(&mut self, prompt: &str, proposal: Option<&str>) -> Result<String, CliError> {
        let proposal = proposal.unwrap_or_default();
        self.shown.push(format!("{prompt} [{proposal}]"));
        let typed = self.left.pop_front().unwrap_or_else(|| panic!("no answer is left: {:#?}", self.shown));
        if typed == "^C" {
            return Err(CliError::new(CliExit::Interrupted, "interrupted"));
        }
        Ok(if typed.is_empty() { proposal.to_owned() } else { typed })
    }

    async fn ask_password(&mut self, prompt: &str) -> Result<String, CliError> {
        self.ask_line(prompt, None).await
    }

    async fn ask_choice(&mut self, choice: &Choice, detail: Message) -> bool {
        self.print_line(detail);
        let proposal = if choice.is_yes_by_default { "y" } else { "n" };
        self.ask_line(choice.prompt, Some(proposal)).await.is_ok_and(|answer| answer == "y")
    }

    fn print_line(&mut self, text: Message) {
        self.shown.push(text.to_string());
    }
}
