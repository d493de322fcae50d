//! What can go wrong between us and a management controller.

use std::path::PathBuf;
use std::time::Duration;

use pitlane_model::seen::Trouble;
use pitlane_net::http::{Failure, Setup};
use reqwest::StatusCode;

use crate::child::ChildError;

#[derive(Debug, thiserror::Error)]
pub enum BmcError {
    // Configuration
    #[error("the BMC's address {0} cannot be asked")]
    Address(String),
    #[error("the client for a BMC: {0}")]
    Setup(#[from] Setup),
    #[error("writing {}", path.display())]
    File { path: PathBuf, source: std::io::Error },
    #[error("{0}")]
    Account(&'static str),
    #[error("the BMC shows {0} systems; name one of them with system:")]
    Systems(usize),

    // On the way
    #[error("asking the BMC for {path}: {failure}")]
    Call { path: String, failure: Failure },
    #[error("the BMC gave no answer within {0:?}")]
    TooSlow(Duration),
    #[error("the BMC no longer answers")]
    Silent,
    #[error("running {program}")]
    Program { program: &'static str, source: ChildError },

    // Its answer
    #[error("the BMC does not accept our account ({status} for {path})")]
    Unauthorised { path: String, status: StatusCode },
    #[error("the BMC wants a licence for {path}{why}")]
    Licence { path: String, why: String },
    #[error("the BMC's account lacks the right to read {path}{why}")]
    Forbidden { path: String, why: String },
    #[error("the BMC answers {status} for {path}{why}")]
    Status { path: String, status: StatusCode, why: String },
    #[error("{program}: {words}")]
    ProgramFailed { program: &'static str, words: String },
    #[error("the BMC's answer: {0}")]
    Garbled(String),
    #[error("the BMC has no locate LED for {0} that can be read back")]
    NoLamp(String),
}

impl BmcError {
    /// The controller answers, and refuses this one page.
    pub fn is_about_one_page(&self) -> bool {
        matches!(self, Self::Licence { .. } | Self::Forbidden { .. } | Self::Status { .. })
    }
}

impl From<BmcError> for Trouble {
    fn from(error: BmcError) -> Self {
        let text = error.to_string();
        match error {
            BmcError::Address(_)
            | BmcError::Setup(_)
            | BmcError::File { .. }
            | BmcError::Account(_)
            | BmcError::Systems(_) => Self::NotConfigured(text),
            BmcError::Call { failure, .. } => failure.trouble(text),
            BmcError::TooSlow(_) | BmcError::Silent => Self::TooSlow(text),
            BmcError::Program { source, .. } => match source {
                ChildError::Missing { .. } => {
                    Self::NotConfigured(format!("{source}: install freeipmi-tools"))
                }
                ChildError::TooSlow { .. } => Self::TooSlow(format!("{text}: {source}")),
                _ => Self::Nonsense(format!("{text}: {source}")),
            },
            BmcError::Unauthorised { .. }
            | BmcError::Licence { .. }
            | BmcError::Forbidden { .. }
            | BmcError::NoLamp(_) => Self::Refused(text),
            // A controller that is busy with itself answers 503 and its like.
            BmcError::Status { status, .. } if status.is_server_error() => Self::Unreachable(text),
            BmcError::Status { .. } => Self::Refused(text),
            BmcError::ProgramFailed { ref words, .. }
                if words.contains("timeout") || words.contains("timed out") =>
            {
                Self::TooSlow(text)
            }
            BmcError::ProgramFailed { ref words, .. }
                if words.contains("password") || words.contains("privilege") =>
            {
                Self::Refused(text)
            }
            BmcError::ProgramFailed { .. } => Self::Unreachable(text),
            BmcError::Garbled(_) => Self::Nonsense(text),
        }
    }
}
