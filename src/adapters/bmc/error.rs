//! Errors of calls to a BMC.

use std::path::PathBuf;
use std::time::Duration;

use pitlane_model::seen::PortError;
use pitlane_model::server_identity::IdentityDoubt;
use pitlane_model::time::Period;
use pitlane_net::http::{HttpCallError, HttpSetupError};
use reqwest::StatusCode;

use crate::child::ChildError;

const PASSWORD_HINT: &str = "a blank space before or after the password counts as part of it";

#[derive(Debug, thiserror::Error)]
pub enum BmcError {
    // --- Configuration errors ---
    #[error("the BMC address {0} is not usable")]
    Address(String),
    #[error("the client for a BMC: {0}")]
    Setup(#[from] HttpSetupError),
    #[error("writing {}", path.display())]
    File { path: PathBuf, source: std::io::Error },
    #[error("{0}")]
    Account(&'static str),
    #[error("the BMC shows {0} systems; name one of them with system:")]
    SeveralSystems(usize),
    #[error("the node's address may belong to another server: {0}; correct bmc.nodes or jobs.machines")]
    OtherMachine(IdentityDoubt),
    #[error("the node's serial number is not proven: {0}")]
    UnprovenSerial(IdentityDoubt),

    // --- Transport errors ---
    #[error("asking the BMC for {path}: {failure}")]
    Call { path: String, failure: HttpCallError },
    #[error("the BMC gave no answer within {0:?}")]
    TooSlow(Duration),
    #[error("the BMC no longer answers")]
    NoLongerAnswering,
    #[error("running {program}")]
    Program { program: &'static str, source: ChildError },
    /// Holds a [`PortError::InBand`].
    #[error("{}", .0.message())]
    InBand(PortError),

    // --- Errors in the response ---
    #[error("the BMC does not accept our account ({status} for {path})")]
    Unauthorised { path: String, status: StatusCode },
    #[error(
        "the BMC does not accept our account; check its user and password_file. To avoid a lockout, the next login is \
         in {0}, or after a reload"
    )]
    LoginPaused(Period),
    #[error("the BMC does not accept the power account; check its user and password_file")]
    PowerLoginRefused,
    #[error("the BMC wants a licence for {path}{why}")]
    Licence { path: String, why: String },
    #[error("the BMC's account lacks the right to read {path}{why}")]
    Forbidden { path: String, why: String },
    #[error("the BMC answers {status} for {path}{why}")]
    Status { path: String, status: StatusCode, why: String },
    #[error("{program}: {words}")]
    ProgramFailed { program: &'static str, words: String },
    #[error("the BMC's answer: {0}")]
    BadResponse(String),
    #[error("the BMC has no locate LED for {0} that can be read back")]
    NoLocatorLed(String),
    #[error("the BMC offers no {0}")]
    NotOffered(String),
    #[error("the BMC has no event log")]
    NoEventLog,
    #[error("the BMC's event log is full and may record nothing more; save its entries and clear it")]
    EventLogFull,
    #[error("IPMI does not show storage controllers; its memory and drive sensors are read with the other sensors")]
    NoDetailsOverIpmi,
}

impl BmcError {
    /// Whether the BMC is answering, and refused only this one resource.
    pub(crate) fn is_single_resource_error(&self) -> bool {
        matches!(self, Self::Licence { .. } | Self::Forbidden { .. } | Self::Status { .. })
    }
}

impl From<IdentityDoubt> for BmcError {
    fn from(doubt: IdentityDoubt) -> Self {
        Self::OtherMachine(doubt)
    }
}

impl From<BmcError> for PortError {
    fn from(error: BmcError) -> Self {
        let text = error.to_string();
        match error {
            BmcError::Address(_)
            | BmcError::Setup(_)
            | BmcError::File { .. }
            | BmcError::Account(_)
            | BmcError::SeveralSystems(_) => Self::NotConfigured(text),
            BmcError::InBand(why) => why,
            BmcError::Call { failure, .. } => failure.to_port_error_for_read(text),
            BmcError::TooSlow(_) | BmcError::NoLongerAnswering => Self::TooSlow(text),
            BmcError::Program { source, .. } => match source {
                ChildError::Missing { .. } => Self::NotConfigured(format!("{source}: install freeipmi-tools")),
                ChildError::TooSlow { .. } => Self::TooSlow(format!("{text}: {source}")),
                _ => Self::BadResponse(format!("{text}: {source}")),
            },
            BmcError::Unauthorised { .. } | BmcError::LoginPaused(_) | BmcError::PowerLoginRefused => {
                Self::Refused(format!("{text}; {PASSWORD_HINT}"))
            }
            BmcError::Licence { .. }
            | BmcError::Forbidden { .. }
            | BmcError::OtherMachine(_)
            | BmcError::UnprovenSerial(_)
            | BmcError::NoLocatorLed(_)
            | BmcError::EventLogFull => Self::Refused(text),
            BmcError::NoEventLog | BmcError::NoDetailsOverIpmi => Self::NotFound(text),
            // A busy BMC answers 503 or another server error.
            BmcError::Status { status, .. } if status.is_server_error() => Self::Unreachable(text),
            BmcError::Status { .. } => Self::Refused(text),
            BmcError::ProgramFailed { ref words, .. } if words.contains("timeout") || words.contains("timed out") => {
                Self::TooSlow(text)
            }
            BmcError::ProgramFailed { ref words, .. } if words.contains("password") => {
                Self::Refused(format!("{text}; {PASSWORD_HINT}"))
            }
            BmcError::ProgramFailed { ref words, .. } if words.contains("privilege") => Self::Refused(text),
            BmcError::ProgramFailed { .. } => Self::Unreachable(text),
            BmcError::BadResponse(_) => Self::BadResponse(text),
            BmcError::NotOffered(_) => Self::NotFound(text),
        }
    }
}
