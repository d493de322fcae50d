//! Journal events: plans and their approval.

use serde::{Deserialize, Serialize};

use crate::ids::{Person, PlanHash};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::format_count;
use crate::wait::Wait;

/// A journal event about plans and their approval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlanEvent {
    /// A plan was made. `stops`, the number of guests to shut down, is `None` in entries that were written without this
    /// count.
    Planned {
        moves: usize,
        ha: usize,
        stays: usize,
        stops: Option<usize>,
        hash: PlanHash,
    },
    WouldDrain {
        moves: usize,
        ha: usize,
    },
    Warned {
        wait: Wait,
    },
    Approved {
        by: Person,
        hash: PlanHash,
    },
    /// The second approval, if the policy requires two.
    #[serde(rename = "approved-too")]
    SecondApproval {
        by: Person,
        first: Person,
        hash: PlanHash,
    },
    ApprovalVoid {
        hash: PlanHash,
    },
    /// The case waits for a new approval; see [`crate::attendance`].
    ApprovalTooOld,
}

impl ToMessage for PlanEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::Planned { moves, ha, stays, stops, hash } => message!(
                "Plan {}: {} to move, {} that HA moves, {}{} left stopped on the node.",
                hash.short_form(),
                format_count(*moves, "guest"),
                format_count(*ha, "guest"),
                stops
                    .filter(|n| *n > 0)
                    .map_or_else(Message::new, |n| message!("{} to shut down, ", format_count(n, "guest"))),
                format_count(*stays, "guest")
            ),
            Self::WouldDrain { moves, ha } => message!(
                "Would drain the node now ({} to move, {} that HA moves); observe mode changes nothing.",
                format_count(*moves, "guest"),
                format_count(*ha, "guest")
            ),
            Self::Warned { wait } => message!("{}: {wait}.", wait.label_in_plan()),
            Self::Approved { by, hash } => message!("{by} approves plan {}.", hash.short_form()),
            Self::SecondApproval { by, first, hash } => {
                message!("{by} approves plan {} as the second person, after {first}.", hash.short_form())
            }
            Self::ApprovalVoid { hash } => {
                message!("The cluster has changed; the approval of plan {} is no longer valid.", hash.short_form())
            }
            Self::ApprovalTooOld => {
                message!("pitlane has not followed this work, and people may have undone it. It needs a new approval.")
            }
        }
    }
}

display_as_message!(PlanEvent);
