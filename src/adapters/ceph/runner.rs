//! Runs Ceph's command-line client as a child process. It is behind a trait, so that tests can replay recordings.
//!
//! Each call costs 0.3 to 1.4 processor seconds, because the client is written in Python. It is still preferred to linking librados: a hanging
//! process can be killed, whereas `--connect-timeout` covers only connecting. The capabilities of the Ceph key limit
//! what it may do.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use tokio::time::Instant;

use super::command::CephCommand;
use super::error::CephError;
use crate::child::{ChildError, ChildInvocation, run_child};

/// The seconds allowed for reaching a monitor. Five are enough on any network that is fit for Ceph.
const CONNECT_SECS: &str = "5";

/// The size limit for a command's output. `osd dump` of a thousand OSDs is about 2 MiB.
const OUTPUT_MAX: usize = 64 << 20;

/// The client's output, whatever the exit code: Ceph also prints a body with EBUSY and EAGAIN.
pub type CephOutput = crate::child::ChildOutput;

#[async_trait]
pub trait CephRunner: Send + Sync {
    /// Runs one command and returns within `limit`.
    ///
    /// # Errors
    /// Only if there is no exit code; a code other than 0 is returned as output.
    async fn run_command(
        &self,
        command: &CephCommand,
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError>;

    /// Runs several read commands at once, and returns the outputs of the first ones in order, possibly of none. The
    /// caller runs the others one by one, which gives better error messages.
    ///
    /// # Errors
    /// Ceph is not reached, so single commands would fail too.
    async fn run_batch(
        &self,
        _: &[CephCommand],
        _limit: Duration,
        _avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<CephOutput>, CephError> {
        Ok(Vec::new())
    }

    /// Whether the runner reads Ceph's maps before a change, and refuses or skips it as [`super::CephClient`] would.
    fn checks_changes_itself(&self) -> bool {
        false
    }
}

/// The client program and the credentials for one cluster.
#[derive(Clone, Debug)]
pub struct CephProgram {
    /// The client, normally `/usr/bin/ceph`.
    pub program: PathBuf,
    pub conf: PathBuf,
    /// The keyring with our own restricted key.
    pub keyring: PathBuf,
    /// The client name, such as `client.pitlane`.
    pub name: String,
}

impl CephProgram {
    fn build_invocation<'a>(
        &'a self,
        limit: Duration,
        command_args: Vec<String>,
        input: &'a str,
    ) -> ChildInvocation<'a> {
        let mut args = vec!["--conf".into(), self.conf.clone().into_os_string()];
        args.extend(["--name".into(), self.name.clone().into()]);
        args.extend(["--keyring".into(), self.keyring.clone().into_os_string()]);
        args.extend(["--connect-timeout", CONNECT_SECS, "--format", "json"].map(Into::into));
        args.extend(command_args.into_iter().map(Into::into));
        ChildInvocation { program: &self.program, args, input, limit, output_max: OUTPUT_MAX }
    }
}

#[async_trait]
impl CephRunner for CephProgram {
    async fn run_command(
        &self,
        command: &CephCommand,
        limit: Duration,
        _: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        // Ceph's message for a missing keyring varies, so check for the file first.
        if !self.keyring.is_file() {
            return Err(CephError::NoKeyring);
        }
        run_child(self.build_invocation(limit, command.to_args(), "")).await.map_err(|source| match source {
            ChildError::TooSlow { limit } => CephError::TooSlow { command: command.command_line(), limit },
            source => CephError::Client { command: command.command_line(), source },
        })
    }

    /// The first command runs alone, because only then does the exit code say what is wrong with the key.
    async fn run_batch(
        &self,
        commands: &[CephCommand],
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<CephOutput>, CephError> {
        let began = Instant::now();
        let Some((first, others)) = commands.split_first() else { return Ok(Vec::new()) };
        let mut answers = vec![self.run_command(first, limit, avoid).await?];
        if answers[0].rc != 0 {
            return Ok(answers);
        }

        // Leave half of the time for running the commands one by one, in case the batch fails.
        let limit = limit.saturating_sub(began.elapsed()) / 2;
        let lines: String = others.iter().map(|command| command.command_line() + "\n").collect();
        if let Ok(output) = run_child(self.build_invocation(limit, Vec::new(), &lines)).await {
            answers.extend(split_batch_output(&output, others));
        }
        Ok(answers)
    }
}

/// Without a command argument, the client reads one command per line from stdin and prints each answer as one line.
/// For a failed command it prints only an error message. The lines then cannot be assigned, so none is returned.
/// The exception is `ok-to-stop` as the last command, which fails whenever it says no.
pub(super) fn split_batch_output(output: &CephOutput, commands: &[CephCommand]) -> Vec<CephOutput> {
    let lines = output.stdout.lines().filter(|line| !line.trim().is_empty());
    let answers: Vec<_> =
        lines.map(|line| CephOutput { rc: 0, stdout: line.to_owned(), stderr: String::new() }).collect();
    let is_question_unanswered = matches!(commands.last(), Some(CephCommand::OkToStop(_)))
        && !answers.last().is_some_and(|answer| answer.stdout.contains(r#""ok_to_stop""#));
    if output.rc == 0 && answers.len() + usize::from(is_question_unanswered) == commands.len() {
        answers
    } else {
        Vec::new()
    }
}
