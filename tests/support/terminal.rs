//! Runs pitlane at a real pseudo-terminal, as a person would: wait for a prompt, type, press Ctrl-C.

use std::process::Stdio;
use std::sync::LazyLock;
use std::time::Duration;

use regex::Regex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::watch;

use crate::end_to_end::site::TestSite;

/// Long enough for a whole drain on two busy cores.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(180);
/// A prompt at the end of the output: a choice, or a question with or without a proposal.
const OPEN_QUESTION: &str = r"[^\n\r]*(\[[yY][^\n\]]*\]|\]:|automatic repairs:|Password:|teams\):) \z";
static CURSOR_CONTROL: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\x1b\[[0-9;?]*[A-Za-z]").expect("a pattern"));

pub struct Terminal {
    words: String,
    child: Child,
    keyboard: ChildStdin,
    output: watch::Receiver<Vec<u8>>,
    /// How much of the output earlier waits have consumed.
    read_until: usize,
}

/// A command's exit code, and everything that the terminal showed at any time.
#[derive(Debug)]
pub struct Transcript {
    pub code: i32,
    pub shown: String,
    /// The output with its blank lines. It is what stays on the screen only if nothing was redrawn.
    pub verbatim: String,
}

impl Transcript {
    #[track_caller]
    pub fn assert_ends(&self, code: i32, phrases: &[&str]) {
        assert_eq!(self.code, code, "{}", self.shown);
        for phrase in phrases {
            assert!(self.shown.contains(phrase), "{phrase}: not in\n{}", self.shown);
        }
    }
}

impl Terminal {
    /// Starts `pitlane WORDS` as the operator alice, with the configuration named by the environment.
    pub fn start(site: &TestSite, words: &str) -> Self {
        Self::start_with_env(site, &[("PITLANE_CONFIG", "pitlane.yaml"), ("PITLANE_TOKEN_FILE", "alice")], words)
    }

    /// A shell reads `words`. Dropping the terminal kills the command.
    pub fn start_with_env(site: &TestSite, variables: &[(&str, &str)], words: &str) -> Self {
        let program = env!("CARGO_BIN_EXE_pitlane");
        let line = format!("stty cols 200 rows 50; exec setpriv --pdeathsig KILL {program} {words}");
        let mut command = Command::new("script");
        command.args(["-qec", &line, "/dev/null"]).current_dir(site.path("")).env_clear();
        command.env("PATH", std::env::var_os("PATH").expect("a path")).env("HOME", site.path(""));
        command.envs([("TERM", "xterm"), ("TZ", "UTC"), ("NO_COLOR", "1")]).envs(variables.iter().copied());
        Self::start_script(command, words)
    }

    /// `command` runs the program `script`, and `words` name it in failures.
    pub fn start_script(mut command: Command, words: &str) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn().expect("script, of the package bsdutils");
        let keyboard = child.stdin.take().expect("piped");
        let mut screen = child.stdout.take().expect("piped");
        let (sender, output) = watch::channel(Vec::new());
        // A terminal that nobody reads would block the command.
        tokio::spawn(async move {
            let mut buffer = [0; 8192];
            while let Ok(length @ 1..) = screen.read(&mut buffer).await {
                sender.send_modify(|output| output.extend(&buffer[..length]));
            }
        });
        Self { words: words.to_owned(), child, keyboard, output, read_until: 0 }
    }

    /// Waits for new output that matches, and returns the match. Returns `None` if the command ends first.
    pub async fn wait_for_match(&mut self, pattern: &str) -> Option<String> {
        let regex = regex::bytes::Regex::new(pattern).expect("a pattern");
        let start = self.read_until;
        let mut found = None;
        let waiting = self.output.wait_for(|output| {
            found = regex.find_at(output, start).map(|found| found.range());
            found.is_some()
        });
        let is_in_time = tokio::time::timeout(OUTPUT_TIMEOUT, waiting).await.is_ok();
        assert!(is_in_time, "pitlane {}: still no {pattern} in\n{}", self.words, self.shown());
        let found = found?;
        self.read_until = found.end;
        Some(String::from_utf8_lossy(&self.output.borrow()[found]).into_owned())
    }

    pub async fn wait_for(&mut self, text: &str) {
        let found = self.wait_for_match(&regex::escape(text)).await;
        assert!(found.is_some(), "pitlane {} ended without {text}:\n{}", self.words, self.shown());
    }

    pub async fn answer(&mut self, prompt: &str, reply: &str) {
        self.wait_for(prompt).await;
        self.type_line(reply).await;
    }

    /// Answers every question by `reply`, which gets its line, until the command ends.
    pub async fn answer_until_end(mut self, mut reply: impl FnMut(&str) -> String) -> Transcript {
        while let Some(question) = self.wait_for_question().await {
            self.type_line(&reply(&question)).await;
        }
        self.wait_for_end().await
    }

    /// Returns the question's line, or `None` if the command ends first.
    pub async fn wait_for_question(&mut self) -> Option<String> {
        let question = self.wait_for_match(OPEN_QUESTION).await?;
        Some(CURSOR_CONTROL.replace_all(&question, "").trim().to_owned())
    }

    pub async fn type_line(&mut self, line: &str) {
        self.keyboard.write_all(format!("{line}\n").as_bytes()).await.expect("the terminal is open");
    }

    pub async fn press_ctrl_c(&mut self) {
        // The command may have ended by itself, which its exit code shows.
        let _ = self.keyboard.write_all(b"\x03").await;
    }

    /// If `prompt` is a question, agrees to what the command proposes. Returns whether it was one.
    pub async fn agree_if_asked(&mut self, prompt: &str) -> bool {
        match prompt {
            "[y/N]" => self.type_line("y").await,
            // Only "Is anybody working on NODE?" has no default.
            "[y/n]" => self.type_line("n").await,
            _ => return false,
        }
        true
    }

    pub async fn agree_until_end(mut self) -> Transcript {
        while let Some(prompt) = self.wait_for_match(r"\[y/[Nn]\]").await {
            self.agree_if_asked(&prompt).await;
        }
        self.wait_for_end().await
    }

    pub async fn wait_for_end(mut self) -> Transcript {
        let is_in_time = tokio::time::timeout(OUTPUT_TIMEOUT, self.output.wait_for(|_| false)).await.is_ok();
        assert!(is_in_time, "pitlane {} does not end:\n{}", self.words, self.shown());
        let status = self.child.wait().await.expect("our own process");
        let shown = self.shown();
        // The test harness shows this only if the test fails.
        println!("$ pitlane {}\n{shown}\n[{status}]", self.words);

        let verbatim = String::from_utf8_lossy(&self.output.borrow()).replace("\r\n", "\n").trim_end().to_owned();
        Transcript { code: status.code().expect("script reports a signal as an exit code"), shown, verbatim }
    }

    /// The lines that were shown so far. A progress bar appears once for each of its states.
    pub fn shown(&self) -> String {
        let output = String::from_utf8_lossy(&self.output.borrow()).into_owned();
        let plain = CURSOR_CONTROL.replace_all(&output, "\n");
        let mut lines: Vec<&str> = Vec::new();
        for line in plain.split(['\r', '\n']).map(str::trim_end).filter(|line| !line.is_empty()) {
            if !lines.iter().rev().take(2).any(|earlier| *earlier == line) {
                lines.push(line);
            }
        }
        lines.join("\n")
    }
}
