//! Reasons to wait: what pitlane cannot or may not read.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::HARM_OF_UNCHECKED_DRAIN;
use super::{ReadingSource, ResolvedBy, Wait};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::seen::{PortError, UnseenReason};

/// A reason to wait that concerns what pitlane cannot or may not read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AccessWait {
    MissingPrivilege { privilege: String, path: String },
    CannotSee { source: ReadingSource, why: UnseenReason },
}

impl ToMessage for AccessWait {
    fn to_message(&self) -> Message {
        match self {
            Self::MissingPrivilege { privilege, path } => message!("the API token lacks {privilege} on {path}"),
            Self::CannotSee { source, .. } if self.needs_detailed_read() => message!("pitlane is reading {source}"),
            Self::CannotSee { source, why: UnseenReason::Unknown(PortError::NotYet(why)) } => {
                message!("pitlane is reading {source}: {why:stored}")
            }
            Self::CannotSee { source, why } => message!("cannot read {source}: {why}"),
        }
    }
}

display_as_message!(AccessWait);

impl Reason for AccessWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::MissingPrivilege { privilege, path } => message!("give the token a role with {privilege} on {path}"),
            Self::CannotSee { why, .. } if why.is_first_read_pending() => {
                message!("wait; a slow controller takes minutes")
            }
            Self::CannotSee { source, why: UnseenReason::Unknown(PortError::TooSlow(_)) }
                if source.is_proxmox_api() =>
            {
                message!("check that the nodes answer and are not overloaded")
            }
            Self::CannotSee { source, .. } => source.remedy(case),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::CannotSee { why, .. } if *why == UnseenReason::NotAsked || why.is_first_read_pending() => {
                ResolvedBy::Time
            }
            Self::CannotSee { .. } => ResolvedBy::Operator,
            Self::MissingPrivilege { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::MissingPrivilege { privilege, path } => Some(format!("{privilege}@{path}")),
            Self::CannotSee { source, .. } => Some(source.name_in_key()),
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::CannotSee { .. } => HARM_OF_UNCHECKED_DRAIN,
            Self::MissingPrivilege { .. } => {
                "guests that the API token cannot list would have been switched off with the node"
            }
        })
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::CannotSee { why: UnseenReason::Unknown(PortError::NotYet(_)), .. })
    }

    fn needs_detailed_read(&self) -> bool {
        matches!(self, Self::CannotSee { why: UnseenReason::NotAsked, .. })
    }
}

impl Wait {
    /// Whether a source was too slow, so that another reading may succeed.
    pub fn is_about_late_reading(&self) -> bool {
        let Wait::Access(AccessWait::CannotSee { why, .. }) = self else { return false };
        matches!(why, UnseenReason::Unknown(PortError::TooSlow(_)) | UnseenReason::Stale { .. })
    }

    /// Whether a reading is under way that has not failed.
    pub fn is_about_pending_reading(&self) -> bool {
        matches!(self, Wait::Access(AccessWait::CannotSee { why, .. }) if why.is_first_read_pending())
    }

    /// Whether a reading was too old when it was needed.
    pub fn is_about_stale_reading(&self) -> bool {
        matches!(self, Wait::Access(AccessWait::CannotSee { why: UnseenReason::Stale { .. }, .. }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_answer_is_not_blamed_on_the_token() {
        let remedy = |error| {
            Wait::from(AccessWait::CannotSee { source: ReadingSource::Node, why: UnseenReason::Unknown(error) })
                .remedy()
        };
        assert!(remedy(PortError::Refused("401".into())).contains("token"));
        assert!(!remedy(PortError::TooSlow("no answer within 10 s".into())).contains("token"));
    }
}
