//! Reasons to wait: what pitlane cannot or may not read.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::HARM_OF_UNCHECKED_DRAIN;
use super::{ReadingSource, Wait};
use crate::message::{Message, message};
use crate::seen::{PortError, UnseenReason};

/// A reason to wait that concerns what pitlane cannot or may not read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum AccessWait {
    #[says("the API token lacks {privilege} on {path}")]
    #[remedy("give the token a role with {privilege} on {path}")]
    #[prevents("guests that the API token cannot list would have been switched off with the node")]
    // Without an optional privilege, storages or bridges are not compared, or a guest that is down stays so.
    #[wait(by = Operator, obstacle = OfSetup, warning = NeedsPerson, key = "{privilege}@{path}")]
    MissingPrivilege { privilege: String, path: String },

    #[says(describe_unread_source(*source, why))]
    #[remedy(unread_source_remedy(*source, why, case))]
    #[prevents(HARM_OF_UNCHECKED_DRAIN)]
    #[wait(
        by = if *why == UnseenReason::NotAsked || why.is_first_read_pending() { Time } else { Operator },
        obstacle = Temporary,
        warning = MustEndFirst,
        key = source.name_in_key(),
        journaled = !matches!(why, UnseenReason::Unknown(PortError::NotYet(_)))
    )]
    CannotSee { source: ReadingSource, why: UnseenReason },
}

fn describe_unread_source(source: ReadingSource, why: &UnseenReason) -> Message {
    match why {
        UnseenReason::NotAsked => message!("pitlane is reading {source}"),
        UnseenReason::Unknown(PortError::NotYet(why)) => message!("pitlane is reading {source}: {why:stored}"),
        _ => message!("cannot read {source}: {why}"),
    }
}

fn unread_source_remedy(source: ReadingSource, why: &UnseenReason, case: CaseArgument) -> Message {
    match why {
        _ if why.is_first_read_pending() => message!("wait; a slow controller takes minutes"),
        UnseenReason::Unknown(PortError::TooSlow(_)) if source.is_proxmox_api() => {
            message!("check that the nodes answer and are not overloaded")
        }
        _ => source.remedy(case),
    }
}

impl Wait {
    /// Whether a source was too slow, so that another reading may succeed.
    pub fn is_about_late_reading(&self) -> bool {
        let Wait::Access(AccessWait::CannotSee { why, .. }) = self else { return false };
        matches!(why, UnseenReason::Unknown(PortError::TooSlow(_)) | UnseenReason::Stale { .. })
    }

    /// Whether checks have failed only because answers came late.
    pub fn is_refusal_for_late_answers(&self) -> bool {
        let Wait::Check(check) = self else { return false };
        !check.reasons().is_empty() && check.reasons().iter().all(Wait::is_about_late_reading)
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
