//! Reasons to wait: the plan and its migrations.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TWO_NODES_OUT, NOTHING_TO_DO};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::time::Time;

/// A reason to wait that concerns the plan and its migrations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrainWait {
    #[serde(rename = "no-spare-for")]
    NoSpareCapacity {
        lost: NodeName,
        guests: Vec<GuestId>,
    },
    /// The planner's result failed validation. This is a bug in pitlane, and the plan is never executed.
    NoPlan {
        why: String,
    },
    /// The policy asks for a canary (one trial migration before the others), and no guest is suitable.
    NoCanary,
    #[serde(rename = "guests-aboard")]
    GuestsStillOnNode {
        guests: Vec<GuestId>,
    },
    /// These guests must finish migrating before any other starts. They are the trial migration (canary), or they make
    /// room for others.
    FirstMoves {
        guests: Vec<GuestId>,
    },
    /// The guest's migration has failed `tries` times. `next` is the time of the next automatic attempt.
    MoveFails {
        guest: GuestId,
        tries: u32,
        error: String,
        next: Option<Time>,
    },
    #[serde(rename = "second-look")]
    EmptyNotConfirmed {
        since: Time,
    },
    /// Somebody else migrates the guest, and the task has not named its target.
    MigrationTargetUnknown {
        guest: GuestId,
        node: NodeName,
    },
    /// The guests were migrated to, or started on, a node that is already handed over.
    #[serde(rename = "came-aboard")]
    GuestsStartedOnNode {
        guests: Vec<GuestId>,
    },
    /// The node was switched on before the work was reported as done, and has started the guests that stayed on it.
    GuestsStartedAtBoot {
        guests: Vec<GuestId>,
    },
    /// After the hand-over, somebody moved all guests back and cleared all flags.
    UndoneByHand {
        node: NodeName,
    },
    StrandedGuests {
        guests: Vec<GuestId>,
    },
    StorageLost {
        node: NodeName,
    },
    RecoveryOpen {
        node: NodeName,
    },
    /// A recovery left the guest's cloud-init volume on `node`. The token may not list disk images, so it is unknown
    /// whether the volume was freed.
    OldCloudinitDrive {
        guest: GuestId,
        node: NodeName,
        volume: String,
    },
    GuestsNotHome {
        guests: Vec<GuestId>,
    },
    /// Their migrations home have failed too often. The case stays open until a person decides.
    ReturnsFailed {
        guests: Vec<GuestId>,
    },
    /// The guest moved to another node while the observation was being made. The next observation will find it.
    GuestMoving {
        guest: GuestId,
    },
    /// The guest is in no list. One observation is not enough to treat it as deleted.
    GuestMissing {
        guest: GuestId,
    },
}

impl ToMessage for DrainWait {
    fn to_message(&self) -> Message {
        match self {
            Self::NoSpareCapacity { lost, guests } => {
                message!("afterwards a loss of {lost} would leave {} without a place", name_guests(guests))
            }
            Self::NoPlan { why } => message!("no plan satisfies all rules: {why:stored}"),
            Self::NoCanary => message!("there is no canary: no running guest outside of HA moves live"),
            Self::GuestsStillOnNode { guests } => message!("still on the node: {}", name_guests(guests)),
            Self::FirstMoves { guests } => {
                message!("must finish before other guests move: {}", name_guests(guests))
            }
            Self::MoveFails { guest, tries, error, next } => message!(
                "guest {guest} did not move in {}: {error}{}",
                if *tries == 1 { message!("one try") } else { message!("{tries} tries") },
                next.map_or_else(Message::new, |next| message!("; the next one is at {}", next))
            ),
            Self::EmptyNotConfirmed { since } => {
                message!("seen empty at {}; waiting for a second poll to confirm it", since)
            }
            Self::MigrationTargetUnknown { guest, node } => {
                message!("guest {guest} is migrating, and may be on its way to {node}")
            }
            Self::GuestsStartedOnNode { guests } => message!(
                "{} began to run on the node after the hand-over; the machine must not be switched off",
                name_guests(guests)
            ),
            Self::GuestsStartedAtBoot { guests } => {
                message!("{} started with the node; the machine must not be switched off again", name_guests(guests))
            }
            Self::UndoneByHand { node } => message!(
                "the drain was undone by hand: guests are back on {node}, so the machine must not be switched off"
            ),
            Self::StrandedGuests { guests } => message!("the node failed with {} on it", name_guests(guests)),
            Self::StorageLost { node } => message!("guests of {node} are down, because their storage is lost"),
            Self::RecoveryOpen { node } => message!("guests are being brought back to {node}, so no drain is planned"),
            Self::OldCloudinitDrive { guest, node, volume } => message!(
                "guest {guest} left its cloud-init drive {volume} on {node} in a recovery, and cannot migrate there \
                 until it is freed"
            ),
            Self::GuestsNotHome { guests } => message!("not yet moved back: {}", name_guests(guests)),
            Self::ReturnsFailed { guests } => message!("{} could not migrate back", name_guests(guests)),
            Self::GuestMoving { guest } => message!("guest {guest} is changing nodes"),
            Self::GuestMissing { guest } => {
                message!("guest {guest} is not listed on any node; pitlane checks again before skipping it")
            }
        }
    }
}

display_as_message!(DrainWait);

impl Reason for DrainWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::ReturnsFailed { .. } => message!(
                "fix the cause, then [pitlane retry {case}]; to leave them there: [pitlane accept {case} guests --reason …]"
            ),
            Self::NoSpareCapacity { .. } => {
                message!("add capacity or a node first, or accept the risk (packing.n_plus_one)")
            }
            Self::NoPlan { .. } => {
                message!("report it, with the file of `[pitlane explain]`; move guests by hand meanwhile")
            }
            Self::NoCanary => message!("accept this with [pitlane approve {case}], or set canary: false in the policy"),
            Self::MoveFails { guest, .. } => message!("fix the cause; [pitlane retry {case} {guest}] tries at once"),
            Self::GuestsStartedOnNode { .. } => {
                message!("move them away or shut them down; pitlane moves only what was planned")
            }
            Self::GuestsStartedAtBoot { .. } => {
                message!("if the work is done: [pitlane done {case}]; else shut them down before the next power-off")
            }
            Self::UndoneByHand { .. } => {
                message!("when nobody works on the server, close the case: [pitlane done {case}]")
            }
            Self::StrandedGuests { .. } => {
                message!("let HA recover its guests; [pitlane recovery] has the plan for the others")
            }
            Self::StorageLost { node } => message!("follow the plan: [pitlane recovery {node}]"),
            Self::RecoveryOpen { node } => message!(
                "follow the plan: [pitlane recovery {node}]; to drain the node, end it first: [pitlane recovery close \
                 {node}]"
            ),
            Self::OldCloudinitDrive { node, volume, .. } => {
                message!("if that is not done yet, as root on {node}: [$ pvesm free {volume}]")
            }
            Self::GuestsStillOnNode { .. }
            | Self::FirstMoves { .. }
            | Self::EmptyNotConfirmed { .. }
            | Self::GuestsNotHome { .. }
            | Self::GuestMoving { .. }
            | Self::GuestMissing { .. }
            | Self::MigrationTargetUnknown { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::GuestsStillOnNode { .. }
            | Self::FirstMoves { .. }
            | Self::EmptyNotConfirmed { .. }
            | Self::GuestsNotHome { .. }
            | Self::GuestMoving { .. }
            | Self::GuestMissing { .. }
            | Self::MigrationTargetUnknown { .. } => ResolvedBy::Itself,
            Self::GuestsStartedAtBoot { .. } => ResolvedBy::Technician,
            Self::NoSpareCapacity { .. }
            | Self::ReturnsFailed { .. }
            | Self::NoPlan { .. }
            | Self::NoCanary
            | Self::MoveFails { .. }
            | Self::GuestsStartedOnNode { .. }
            | Self::UndoneByHand { .. }
            | Self::StrandedGuests { .. }
            | Self::StorageLost { .. }
            | Self::RecoveryOpen { .. }
            | Self::OldCloudinitDrive { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::GuestMoving { guest }
            | Self::GuestMissing { guest }
            | Self::MigrationTargetUnknown { guest, .. }
            | Self::MoveFails { guest, .. } => Some(guest.to_string()),
            Self::OldCloudinitDrive { guest, node, .. } => Some(format!("{guest}/{node}")),
            Self::GuestsStillOnNode { guests }
            | Self::FirstMoves { guests }
            | Self::GuestsStartedOnNode { guests }
            | Self::GuestsStartedAtBoot { guests }
            | Self::StrandedGuests { guests }
            | Self::ReturnsFailed { guests }
            | Self::GuestsNotHome { guests } => Some(format!("{guests:?}")),
            Self::NoSpareCapacity { lost, .. } => Some(lost.to_string()),
            Self::NoPlan { .. }
            | Self::NoCanary
            | Self::EmptyNotConfirmed { .. }
            | Self::UndoneByHand { .. }
            | Self::StorageLost { .. }
            | Self::RecoveryOpen { .. } => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NoSpareCapacity { .. } => HARM_OF_TWO_NODES_OUT,
            _ => return None,
        })
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(
            self,
            Self::GuestsStillOnNode { .. }
                | Self::FirstMoves { .. }
                | Self::EmptyNotConfirmed { .. }
                | Self::GuestsNotHome { .. }
                | Self::GuestMissing { .. }
                | Self::GuestMoving { .. }
        )
    }
}
