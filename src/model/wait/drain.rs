//! Reasons to wait: the plan and its migrations.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::{HARM_OF_TWO_NODES_OUT, NOTHING_TO_DO};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::time::Time;

/// A reason to wait that concerns the plan and its migrations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum DrainWait {
    #[serde(rename = "no-spare-for")]
    #[says("afterwards a loss of {lost} would leave {} without a place", name_guests(guests))]
    #[remedy("add capacity or a node first, or accept the risk (packing.n_plus_one)")]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    // It takes a further failure to matter. `packing.n_plus_one: required` makes it a refusal.
    #[wait(by = Operator, obstacle = MissingTarget, warning = Harmless, key = "{lost}")]
    NoSpareCapacity { lost: NodeName, guests: Vec<GuestId> },

    /// The planner's result failed validation. This is a bug in pitlane, and the plan is never executed.
    #[says("no plan satisfies all rules: {why:stored}")]
    #[remedy("report it, with the file of `[pitlane explain]`; move guests by hand meanwhile")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NoPlan { why: String },

    /// The policy asks for a canary (one trial migration before the others), and no guest is suitable.
    #[says("there is no canary: no running guest outside of HA moves live")]
    #[remedy("accept this with [pitlane approve {case}], or set canary: false in the policy")]
    // The guests move as they do under a policy that asks for no trial.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    NoCanary,

    #[serde(rename = "guests-aboard")]
    #[says("still on the node: {}", name_guests(guests))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}", journaled = false)]
    GuestsStillOnNode { guests: Vec<GuestId> },

    /// These guests must finish migrating before any other starts. They are the trial migration (canary), or they make
    /// room for others.
    #[says("must finish before other guests move: {}", name_guests(guests))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}", journaled = false)]
    FirstMoves { guests: Vec<GuestId> },

    /// The guest's migration has failed `tries` times. `next` is the time of the next automatic attempt.
    #[says(describe_failed_move(*guest, *tries, error, *next))]
    #[remedy("fix the cause; [pitlane retry {case} {guest}] tries at once")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    MoveFails { guest: GuestId, tries: u32, error: String, next: Option<Time> },

    #[serde(rename = "second-look")]
    #[says("seen empty at {since}; waiting for a second poll to confirm it")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    EmptyNotConfirmed { since: Time },

    /// Somebody else migrates the guest, and the task has not named its target.
    #[says("guest {guest} is migrating, and may be on its way to {node}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    MigrationTargetUnknown { guest: GuestId, node: NodeName },

    /// The guests were migrated to, or started on, a node that is already handed over.
    #[serde(rename = "came-aboard")]
    #[says(
        "{} began to run on the node after the hand-over; the machine must not be switched off",
        name_guests(guests)
    )]
    #[remedy("move them away or shut them down; pitlane moves only what was planned")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    GuestsStartedOnNode { guests: Vec<GuestId> },

    /// The node was switched on before the work was reported as done, and has started the guests that stayed on it.
    #[says("{} started with the node; the machine must not be switched off again", name_guests(guests))]
    #[remedy("if the work is done: [pitlane done {case}]; else shut them down before the next power-off")]
    #[wait(by = Technician, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    GuestsStartedAtBoot { guests: Vec<GuestId> },

    /// After the hand-over, somebody moved all guests back and cleared all flags.
    #[says("the drain was undone by hand: guests are back on {node}, so the machine must not be switched off")]
    #[remedy("when nobody works on the server, close the case: [pitlane done {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    UndoneByHand { node: NodeName },

    #[says("the node failed with {} on it", name_guests(guests))]
    #[remedy("let HA recover its guests; [pitlane recovery] has the plan for the others")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    StrandedGuests { guests: Vec<GuestId> },

    #[says("guests of {node} are down, because their storage is lost")]
    #[remedy("follow the plan: [pitlane recovery {node}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    StorageLost { node: NodeName },

    #[says("guests are being brought back to {node}, so no drain is planned")]
    #[remedy(
        "follow the plan: [pitlane recovery {node}]; to drain the node, end it first: [pitlane recovery close {node}]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    RecoveryOpen { node: NodeName },

    /// A recovery left the guest's cloud-init volume on `node`. The token may not list disk images, so it is unknown
    /// whether the volume was freed.
    #[says(
        "guest {guest} left its cloud-init drive {volume} on {node} in a recovery, and cannot migrate there until it \
         is freed"
    )]
    #[remedy("if that is not done yet, as root on {node}: [$ pvesm free {volume}]")]
    // The migration fails, and the guest runs on where it is.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guest}/{node}")]
    OldCloudinitDrive { guest: GuestId, node: NodeName, volume: String },

    #[says("not yet moved back: {}", name_guests(guests))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}", journaled = false)]
    GuestsNotHome { guests: Vec<GuestId> },

    /// Their migrations home have failed too often. The case stays open until a person decides.
    #[says("{} could not migrate back", name_guests(guests))]
    #[remedy(
        "fix the cause, then [pitlane retry {case}]; to leave them there: [pitlane accept {case} guests --reason …]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    ReturnsFailed { guests: Vec<GuestId> },

    /// The guest moved to another node while the observation was being made. The next observation will find it.
    #[says("guest {guest} is changing nodes")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guest}", journaled = false)]
    GuestMoving { guest: GuestId },

    /// The guest is in no list. One observation is not enough to treat it as deleted.
    #[says("guest {guest} is not listed on any node; pitlane checks again before skipping it")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{guest}", journaled = false)]
    GuestMissing { guest: GuestId },
}

fn describe_failed_move(guest: GuestId, tries: u32, error: &str, next: Option<Time>) -> Message {
    let tries = if tries == 1 { message!("one try") } else { message!("{tries} tries") };
    let next = next.map_or_else(Message::new, |next| message!("; the next one is at {next}"));
    message!("guest {guest} did not move in {tries}: {error}{next}")
}
