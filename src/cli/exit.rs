//! How a command ends: an exit code that scripts can rely on, and a message for people.

use std::process::ExitCode;

/// Printed at the end of `--help`.
pub(crate) const HELP_FOOTER: &str = "Begin with:
  pitlane demo                   a whole maintenance, on a simulated cluster
  pitlane init root@MEMBER       a verdict for each node of your own cluster
  pitlane status                 what the service sees and does

Exit codes:
  0  done, or: yes
  1  it failed
  2  the command line, a file or a token is wrong; nothing was tried
  3  refused, or: the verdict is no
  4  cannot see: pitlane or the cluster does not answer, so the verdict is unknown, which is no
  5  still waiting when the time was over; what was asked stays asked
  130  ended by ctrl-c while it waited; what was asked stays asked";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CliExit {
    Done,
    Failed,
    Usage,
    Refused,
    Unseen,
    Waiting,
    /// Interrupted by Ctrl-C; exits with 130, as shells do.
    Interrupted,
}

impl CliExit {
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::Failed => 1,
            Self::Usage => 2,
            Self::Refused => 3,
            Self::Unseen => 4,
            Self::Waiting => 5,
            Self::Interrupted => 130,
        }
    }
}

impl From<CliExit> for ExitCode {
    fn from(exit: CliExit) -> Self {
        Self::from(exit.exit_code())
    }
}

/// A failed command: its exit status and message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct CliError {
    pub exit: CliExit,
    pub text: String,
}

impl CliError {
    pub fn new(exit: CliExit, text: impl Into<String>) -> Self {
        Self { exit, text: text.into() }
    }
}

/// The result of every command.
pub type CliResult = Result<CliExit, CliError>;
