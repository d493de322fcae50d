//! Errors of calls to the helper on a member, classified by the exit codes of ssh and the helper.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;

use crate::child::{ChildError, ChildOutput, last_error_line};

#[derive(Debug, thiserror::Error)]
pub(crate) enum HelperError {
    #[error("no node with pitlane-hand is configured")]
    NoMembers,
    #[error("no node is left to ask: {0}")]
    NoMemberLeft(String),
    #[error("running ssh to {member}")]
    Ssh { member: NodeName, source: ChildError },
    /// Exit code 255: ssh itself failed, not the helper.
    #[error("{member}: {text}")]
    Connection { member: NodeName, text: String },
    #[error("{member} does not accept our key")]
    KeyRefused { member: NodeName },
    #[error(
        "{member} presents a host key that differs from the known one; if it was reinstalled, run pitlane init again"
    )]
    WrongHostKey { member: NodeName },
    #[error("pitlane-hand is not installed on {member}")]
    NotInstalled { member: NodeName },
    #[error("on {member} a tool failed: {text}")]
    Tool { member: NodeName, text: String },
    /// The service is upgraded before the nodes, so a verb that the helper does not know counts as not set up.
    #[error("pitlane-hand on {member} does not know `{asked}`, so it is too old; run pitlane init again")]
    Usage { member: NodeName, asked: String },
    #[error("{member}: {text}")]
    Refused { member: NodeName, text: String },
    #[error("{member}: {text}")]
    ToolTooSlow { member: NodeName, text: String },
    #[error("{member} gave no answer within {limit:.0?}")]
    TooSlow { member: NodeName, limit: Duration },
    #[error("the answer of {member}: {why}")]
    BadResponse { member: NodeName, why: String },
    #[error("{0:?} is not a name that can be sent")]
    NotAName(String),
}

impl HelperError {
    /// Classifies an exit code other than 0.
    pub(crate) fn from_output(member: &NodeName, request: &str, output: &ChildOutput) -> Self {
        let member = member.clone();
        let text = last_error_line(&output.stderr);
        let text = ["pitlane-hand: ", "pitlane-work: ", "pitlane-restore: "]
            .iter()
            .find_map(|script| text.strip_prefix(script))
            .unwrap_or(&text)
            .to_owned();
        match output.rc {
            1 => Self::Tool { member, text },
            2 => Self::Usage { member, asked: request.to_owned() },
            3 => Self::Refused { member, text: text.strip_prefix("refused: ").unwrap_or(&text).to_owned() },
            4 => Self::ToolTooSlow { member, text },
            126 | 127 => Self::NotInstalled { member },
            255 if output.stderr.contains("Host key verification failed") => Self::WrongHostKey { member },
            255 if output.stderr.contains("Permission denied") => Self::KeyRefused { member },
            // The end of a shared connection comes without a message.
            255 if output.stderr.trim().is_empty() => {
                Self::Connection { member, text: "the SSH connection was lost".into() }
            }
            255 => Self::Connection { member, text },
            rc => Self::BadResponse { member, why: format!("an unknown exit code {rc}: {text}") },
        }
    }

    /// Whether the helper was not reached, so that another member may be asked. A helper that answered was reached: its
    /// refusal must not be bypassed by asking elsewhere. A connection lost midway counts as not reached, because every
    /// request is idempotent and safe to repeat on another member.
    pub(crate) fn is_unreachable(&self) -> bool {
        matches!(self, Self::Connection { .. } | Self::KeyRefused { .. } | Self::WrongHostKey { .. })
    }
}

impl From<HelperError> for PortError {
    fn from(error: HelperError) -> Self {
        let text = error.to_string();
        match error {
            HelperError::NoMemberLeft(_) | HelperError::Connection { .. } => Self::Unreachable(text),
            HelperError::WrongHostKey { .. } => Self::WrongHostKey(text),
            HelperError::Ssh { source, .. } => match source {
                ChildError::Missing { .. } => Self::NotConfigured(format!("{source}: install openssh-client")),
                _ => Self::BadResponse(format!("{text}: {source}")),
            },
            HelperError::NoMembers | HelperError::NotInstalled { .. } | HelperError::Usage { .. } => {
                Self::NotConfigured(text)
            }
            HelperError::KeyRefused { .. }
            | HelperError::Tool { .. }
            | HelperError::Refused { .. }
            | HelperError::NotAName(_) => Self::Refused(text),
            HelperError::ToolTooSlow { .. } | HelperError::TooSlow { .. } => Self::TooSlow(text),
            HelperError::BadResponse { .. } => Self::BadResponse(text),
        }
    }
}
