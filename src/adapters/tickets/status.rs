//! A ticket's status, which may be one that the configuration does not name. Such a ticket can still be commented,
//! reopened and closed, but it tells nothing about the work.

use std::fmt;

use pitlane_model::observed::WorkOrderStatus;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TicketStatus {
    Known(WorkOrderStatus),
    Unknown {
        /// Completes "the ticket is …" with the status, and where to add it.
        why: String,
        /// The system says that the ticket is finished, but not whether the work was done or called off.
        is_finished: bool,
    },
}

impl TicketStatus {
    pub(super) fn is_finished(&self) -> bool {
        matches!(
            self,
            Self::Known(WorkOrderStatus::Done | WorkOrderStatus::Cancelled) | Self::Unknown { is_finished: true, .. }
        )
    }

    pub(super) fn is_open(&self) -> bool {
        matches!(self, Self::Known(WorkOrderStatus::Open | WorkOrderStatus::InProgress))
    }
}

impl fmt::Display for TicketStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Known(WorkOrderStatus::Open) => "open",
            Self::Known(WorkOrderStatus::InProgress) => "in progress",
            Self::Known(WorkOrderStatus::Done) => "done",
            Self::Known(WorkOrderStatus::Cancelled) => "cancelled",
            Self::Unknown { why, .. } => why,
        })
    }
}
