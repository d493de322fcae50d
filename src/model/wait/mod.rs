//! The reasons why something does not continue. A [`Wait`] becomes the status line, the journal entry, the metric label
//! and a test's expectation.
//!
//! To add a reason, add a variant in `reasons.rs`. The compiler then asks for its name, subject, message, remedy and
//! [`ResolvedBy`], each in the file of that name, and a test asks for a line in `tests/data/waits.txt`.

mod backups;
mod down_cause;
mod message;
mod message_parts;
mod name;
mod own_check;
mod precedent;
mod prevented_harm;
mod reasons;
mod remedy;
mod remedy_parts;
mod resolved_by;
mod round_reason;
mod source;
mod subject;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

pub use backups::{BackupProblem, ReplicationProblem};
pub use down_cause::GuestDownCause;
pub use own_check::{CheckFailure, CheckProgress};
pub use precedent::{PrecedentObstacle, PrecedentWait};
pub use reasons::Wait;
pub use remedy_parts::retry_command_with_case_placeholder;
pub(crate) use resolved_by::ResolvedBy;
pub use round_reason::RoundWaitReason;
use serde::{Deserialize, Serialize};
pub use source::ReadingSource;

use crate::ids::NodeName;
use crate::seen::{PortError, UnseenReason};

impl Wait {
    /// Whether this wait is a later stage of the failure that `previous_wait` reports. That is so if the nodes that
    /// were offline are back, and only their OSDs are still down.
    pub fn is_later_stage_of_same_failure(&self, previous_wait: &Self) -> bool {
        match (self, previous_wait) {
            (
                Self::SecondFailure { of: Some(FailedNodes { nodes, offline: false }), .. },
                Self::SecondFailure { of: Some(FailedNodes { nodes: were_offline, offline: true }), .. },
            ) => !nodes.is_empty() && nodes.is_subset(were_offline),
            _ => false,
        }
    }

    /// Whether the wait is shown but not journaled, because another entry already reports it or because it ends within
    /// a minute.
    pub fn is_omitted_from_journal(&self) -> bool {
        use Wait::*;
        matches!(
            self,
            GuestsStillOnNode { .. }
                | OtherDrainFirst { .. }
                | Queued { .. }
                | FirstMoves { .. }
                | EmptyNotConfirmed { .. }
                | MaintenancePending
                | NooutPending { .. }
                | NooutStillSet { .. }
                | MaintenanceStillOn
                | LocateStillOn { .. }
                | SilenceStillSet { .. }
                | GuestsNotHome { .. }
                | GuestMissing { .. }
                | GuestMoving { .. }
                | WorkOrderPending
                | Soaking { .. }
                | Technician
                | HelperWorking { .. }
                | DisksWithTechnician { .. }
                | MgrOnNode { .. }
                | Unconfirmed { .. }
                | ObserveOnly
                | HandsOffPending
                | RoundWaiting { reason: RoundWaitReason::OwnCheck { .. }, .. }
                | CannotSee { why: UnseenReason::Unknown(PortError::NotYet(_)), .. }
        )
    }

    /// Whether this warning is caused by somebody else and ends within minutes. Such a warning is in the verdict but
    /// not in the approved plan. Otherwise every migration by somebody else would invalidate the approval.
    pub fn is_transient_warning(&self) -> bool {
        matches!(self, Self::ForeignMoves { .. })
    }

    /// Whether a reading was too old when it was needed.
    pub fn is_about_stale_reading(&self) -> bool {
        matches!(self, Self::CannotSee { why: UnseenReason::Stale { .. }, .. })
    }

    /// Whether data is missing only because it was not requested. The next turn reads it, and should start at once.
    pub fn needs_detailed_read(&self) -> bool {
        match self {
            Self::CannotSee { why, .. } => *why == UnseenReason::NotAsked,
            Self::RoundWaiting { .. } => self.own_check_progress() == Some(&CheckProgress::Due),
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                reasons.iter().any(Self::needs_detailed_read)
            }
            _ => false,
        }
    }
}

/// The other nodes that fail while a case's node is out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedNodes {
    pub nodes: BTreeSet<NodeName>,
    /// Whether the nodes are offline. Otherwise only some of their OSDs are down.
    pub offline: bool,
}
