//! The way to Ceph: its own client as a child process. Behind a trait, so that recordings can be replayed.
//!
//! Each process costs 0.3 s of Python, and buys what nothing else gives: a hang that can be killed
//! (`--connect-timeout` bounds connecting only), no library to link, and rights that end with the key.

use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;

use super::command::Command;
use super::error::CephError;
use crate::child::{ChildError, Run, run};

/// Seconds to find a monitor. Five suffice on any network that a Ceph can live on.
const CONNECT_SECS: &str = "5";

/// `osd dump` of a thousand OSDs is about 2 MiB.
const OUTPUT_MAX: usize = 64 << 20;

/// What came back, whatever the exit code: Ceph puts a body on stdout beside EBUSY and EAGAIN.
pub type Answer = crate::child::Output;

#[async_trait]
pub trait Runner: Send + Sync {
    /// Runs one command and ends within `limit`.
    ///
    /// # Errors
    /// Only when there is no exit code; a code other than 0 is an answer.
    async fn run(&self, command: &Command, limit: Duration) -> Result<Answer, CephError>;

    /// Reads several things in one run: their answers in the order of the commands. `None` if any of them failed or this
    /// runner cannot do it; then single runs say more.
    async fn read_together(&self, _: &[Command], _limit: Duration) -> Option<Vec<Answer>> {
        None
    }
}

/// How to reach one cluster.
#[derive(Clone, Debug)]
pub struct CephProgram {
    /// The client, normally `/usr/bin/ceph`.
    pub program: PathBuf,
    pub conf: PathBuf,
    /// Our own key, with the least rights.
    pub keyring: PathBuf,
    /// `client.pitlane`.
    pub name: String,
}

impl CephProgram {
    fn call<'a>(&'a self, limit: Duration, words: Vec<String>, input: &'a str) -> Run<'a> {
        let mut args = vec!["--conf".into(), self.conf.clone().into_os_string()];
        args.extend(["--name".into(), self.name.clone().into()]);
        args.extend(["--keyring".into(), self.keyring.clone().into_os_string()]);
        args.extend(["--connect-timeout", CONNECT_SECS, "--format", "json"].map(Into::into));
        args.extend(words.into_iter().map(Into::into));
        Run { program: &self.program, args, input, limit, output_max: OUTPUT_MAX }
    }
}

#[async_trait]
impl Runner for CephProgram {
    async fn run(&self, command: &Command, limit: Duration) -> Result<Answer, CephError> {
        // Ceph's own words for a missing keyring vary; ours come first.
        if !self.keyring.is_file() {
            return Err(CephError::NoKeyring);
        }
        run(self.call(limit, command.words(), "")).await.map_err(|source| match source {
            ChildError::TooSlow { limit } => CephError::TooSlow { command: command.text(), limit },
            source => CephError::Client { command: command.text(), source },
        })
    }

    /// Without a command the client reads commands from its input, one in each line, and writes each answer as one line. Of
    /// a command that fails it writes only a complaint.
    async fn read_together(&self, commands: &[Command], limit: Duration) -> Option<Vec<Answer>> {
        let lines: String = commands.iter().map(|command| command.text() + "\n").collect();
        let output = run(self.call(limit, Vec::new(), &lines)).await.ok()?;
        let answers = output.stdout.lines().filter(|line| !line.trim().is_empty());
        let answers: Vec<_> =
            answers.map(|line| Answer { rc: 0, stdout: line.to_owned(), stderr: String::new() }).collect();
        (output.rc == 0 && answers.len() == commands.len()).then_some(answers)
    }
}
