//! Errors of calls to Ceph, classified by the client's exit code and error text.
//!
//! The exit code and the errno decide where possible, because texts change between releases.

use std::time::Duration;

use pitlane_model::seen::PortError;

use super::runner::CephOutput;
use crate::child::{ChildError, last_error_line};

const WITHOUT_CLIENT: &str = "to reach Ceph through the nodes instead, delete ceph.client and run pitlane init again";

#[derive(Debug, thiserror::Error)]
pub enum CephError {
    #[error("{}", .0.message())]
    Helper(PortError),
    #[error("running `ceph {command}`")]
    Client { command: String, source: ChildError },
    #[error("`ceph {command}` gave no answer within {limit:.0?}")]
    TooSlow { command: String, limit: Duration },
    #[error("no monitor accepted the connection: {text}")]
    NoMonitor { text: String },
    /// Without quorum, anything that the monitors report may be old, including HEALTH_OK.
    #[error("the monitors have no quorum ({have} of {all} agree)")]
    NoQuorum { have: usize, all: usize },
    #[error("the keyring file is missing")]
    NoKeyring,
    /// An older client takes a key of the type `aes256k` for a damaged one.
    #[error(
        "the Ceph client on this host cannot read our key: install ceph-common 19.2.6, 20.2.4 or newer, or else copy \
         the keyring again: docs/reference/ceph.md"
    )]
    KeyUnreadable,
    #[error("the client's configuration cannot be read: {text}")]
    NoConf { text: String },
    #[error("the cluster does not accept our key: unknown name or wrong key")]
    KeyUnknown,
    #[error("our key lacks the right to `ceph {command}`: {text}")]
    Denied { command: String, text: String },
    #[error("`ceph {command}` was refused with {rc}: {text}")]
    Refused { command: String, rc: i32, text: String },
    #[error("{0}")]
    InvalidRequest(String),
    #[error("the answer to `ceph {command}`: {why}")]
    BadResponse { command: String, why: String },
    /// A manager that has just taken over does not know the placement groups yet.
    #[error("the manager does not know all placement groups yet: {text}")]
    NotYet { text: String },
    /// The command reported success, but reading back showed no effect.
    #[error("`ceph {command}` reported success, but had no effect: {why}")]
    NotDone { command: String, why: String },
}

impl CephError {
    /// Classifies the output of a client that exited with a code other than 0.
    pub(crate) fn from_output(command: &str, output: &CephOutput) -> Self {
        let stderr = output.stderr.as_str();
        let command = command.to_owned();
        let text = last_error_line(stderr);
        let connecting = stderr.contains("error connecting to the cluster");
        // The word "keyring" in stderr does not prove a keyring error. Ceph's client also warns if the keyring in its
        // own configuration is missing, and then continues with the one that pitlane passed.
        match output.rc {
            13 if connecting => Self::KeyUnknown,
            13 => Self::Denied { command, text },
            _ if stderr.contains("conf_read_file") => Self::NoConf { text },
            1 | 110 if stderr.contains("timed out") => Self::NoMonitor { text },
            _ if connecting && stderr.contains("auth: error parsing file") => Self::KeyUnreadable,
            _ if connecting && stderr.contains("[errno 2]") => Self::NoKeyring,
            _ if connecting => Self::NoMonitor { text },
            11 => Self::NotYet { text },
            rc => Self::Refused { command, rc, text },
        }
    }

    /// Whether the requested change may have happened despite this error.
    pub(crate) fn may_have_taken_effect(&self) -> bool {
        match self {
            Self::TooSlow { .. } | Self::BadResponse { .. } => true,
            Self::Helper(error) => !matches!(error, PortError::Refused(_) | PortError::NotConfigured(_)),
            Self::Client { source, .. } => !matches!(source, ChildError::Missing { .. } | ChildError::Start { .. }),
            _ => false,
        }
    }
}

impl From<CephError> for PortError {
    fn from(error: CephError) -> Self {
        let text = error.to_string();
        match error {
            CephError::Helper(error) => error,
            CephError::Client { source, .. } => match source {
                ChildError::Missing { .. } => {
                    Self::NotConfigured(format!("{source}: install ceph-common; {WITHOUT_CLIENT}"))
                }
                ChildError::TooSlow { .. } => Self::TooSlow(format!("{text}: {source}")),
                _ => Self::BadResponse(format!("{text}: {source}")),
            },
            CephError::TooSlow { .. } | CephError::NotYet { .. } => Self::TooSlow(text),
            CephError::NoMonitor { .. } => Self::Unreachable(format!("{text}; {WITHOUT_CLIENT}")),
            CephError::NoQuorum { .. } => Self::Unreachable(text),
            CephError::NoKeyring | CephError::KeyUnreadable | CephError::NoConf { .. } => {
                Self::NotConfigured(format!("{text}; {WITHOUT_CLIENT}"))
            }
            CephError::KeyUnknown => Self::Refused(format!("{text}; {WITHOUT_CLIENT}")),
            CephError::Denied { .. } | CephError::Refused { .. } | CephError::InvalidRequest(_) => Self::Refused(text),
            CephError::BadResponse { .. } | CephError::NotDone { .. } => Self::BadResponse(text),
        }
    }
}
