//! Journal events: the drain of a node.

use serde::{Deserialize, Serialize};

use crate::guest_watch::GuestTrouble;
use crate::ids::{GuestId, NodeName, Person, PolicyName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::observed::PartSource;
use crate::plan::MoveMethod;
use crate::rates::DrainTimes;
use crate::text::words::{format_count, format_guest_ids, format_list};
use crate::time::Period;
use crate::wait::Wait;

/// A journal event about the drain of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrainEvent {
    PartsListed {
        sources: Vec<(PartSource, usize)>,
        blind: Vec<(PartSource, String)>,
    },
    /// The case may begin now, because another policy also confirms one of its alarms and that policy's calendar is
    /// open.
    BeginsSooner {
        policy: PolicyName,
    },
    DrainBegins {
        node: NodeName,
    },
    #[serde(rename = "mgr-fails")]
    MgrFailover {
        mgr: String,
    },
    #[serde(rename = "leaves")]
    GuestLeaves {
        guest: GuestId,
        name: String,
        to: NodeName,
        how: MoveMethod,
    },
    MakesRoom {
        guest: GuestId,
        name: String,
        from: NodeName,
        to: NodeName,
    },
    /// A guest's migration target changed. `why` is `None` if the change follows from a change to another guest's
    /// target.
    Replanned {
        guest: GuestId,
        name: String,
        from: NodeName,
        to: NodeName,
        why: Option<String>,
    },
    HaMoves {
        guest: GuestId,
        name: String,
        to: Option<NodeName>,
    },
    ShutsDown {
        guest: GuestId,
        name: String,
        why: String,
    },
    #[serde(rename = "is-down")]
    GuestShutDown {
        guest: GuestId,
        name: String,
    },
    #[serde(rename = "arrived")]
    GuestArrived {
        guest: GuestId,
        name: String,
        node: NodeName,
        took: Period,
    },
    MoveFailed {
        guest: GuestId,
        error: String,
    },
    /// The migration is not tried again until a person asks for it.
    MoveGivenUp {
        guest: GuestId,
        name: String,
        tries: u32,
        error: String,
    },
    /// A guest is frozen, or is off although it ran before.
    #[serde(rename = "ill")]
    GuestUnhealthy {
        wait: Wait,
    },
    /// The watch has found this of a guest that its case does not owe, or that QEMU still runs.
    TroubleAfterMove {
        guest: GuestId,
        name: String,
        from: NodeName,
        to: NodeName,
        trouble: GuestTrouble,
    },
    /// The guest stopped without a task, and was running again before anything else was done about it.
    RestartedAfterMove {
        guest: GuestId,
        name: String,
        from: NodeName,
        to: NodeName,
    },
    /// The work goes on although these guests are silent or cut off.
    SilenceAccepted {
        by: Person,
        guests: Vec<GuestId>,
    },
    /// A guest that was silent shows signs of life.
    AnswersAgain {
        guest: GuestId,
        name: String,
    },
    /// A guest that was cut off receives traffic.
    ReceivesAgain {
        guest: GuestId,
        name: String,
    },
    #[serde(rename = "woken")]
    GuestResumed {
        guest: GuestId,
        name: String,
        node: NodeName,
    },
    /// The guest was off before the case, and is shut down again.
    StartedByBoot {
        guest: GuestId,
        name: String,
    },
    RunsAgain {
        guest: GuestId,
        name: String,
    },
    /// The guest is moved back, because it cannot start on the node to which it was moved.
    BroughtBack {
        guest: GuestId,
        name: String,
        from: NodeName,
        to: NodeName,
        why: String,
    },
    Retried {
        by: Person,
        guests: Vec<GuestId>,
    },
    MoveCancelled {
        guest: GuestId,
        after: Period,
    },
    #[serde(rename = "came-back")]
    GuestBackOnNode {
        guest: GuestId,
        name: String,
    },
    /// Somebody else migrated the guest before pitlane did.
    MovedByOthers {
        guest: GuestId,
        name: String,
        node: NodeName,
    },
    /// The guests leave `node` while its backup job may have them in its queue.
    MayMissBackup {
        node: NodeName,
        guests: Vec<GuestId>,
    },
    GuestGone {
        guest: GuestId,
        name: String,
    },
    #[serde(rename = "outgrown")]
    PlanOutdated {
        guest: GuestId,
    },
    #[serde(rename = "empty")]
    NodeEmpty {
        node: NodeName,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_task_evidence: bool,
    },
    #[serde(rename = "took")]
    DrainTimed {
        node: NodeName,
        took: DrainTimes,
    },
}

impl ToMessage for DrainEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::PartsListed { sources, blind } => message!(
                "Inventory before the work: {}{}.",
                format_list(sources.iter().map(|(source, n)| message!("{} from {source}", format_count(*n, "part")))),
                describe_unread_sources(blind, sources)
            ),
            Self::BeginsSooner { policy } => {
                message!(
                    "The policy {policy} also confirms an alert of this case, and allows it to begin at this hour."
                )
            }
            Self::DrainBegins { node } => message!("{node} passed the preflight checks; the drain begins."),
            Self::MgrFailover { mgr } => message!("Ceph manager {mgr} fails over to another node."),
            Self::GuestLeaves { guest, name, to, how } => message!("Guest {guest} ({name}) migrates to {to}, {how}."),
            Self::MakesRoom { guest, name, from, to } => {
                message!("Guest {guest} ({name}) migrates from {from} to {to}, live, to make room.")
            }
            Self::Replanned { guest, name, from, to, why } => message!(
                "Guest {guest} ({name}) will go to {to} instead of {from}{}.",
                why.as_ref()
                    .map_or_else(|| message!(", to make room for another guest"), |why| message!(": {why:stored}"))
            ),
            Self::HaMoves { guest, name, to } => message!(
                "HA moves guest {guest} ({name}){}.",
                to.as_ref().map_or_else(Message::new, |to| message!(" to {to}"))
            ),
            Self::ShutsDown { guest, name, why } => {
                message!("Guest {guest} ({name}) is shut down: {why:stored}.")
            }
            Self::GuestShutDown { guest, name } => message!("Guest {guest} ({name}) is down."),
            Self::GuestArrived { guest, name, node, took } => {
                message!("Guest {guest} ({name}) has arrived on {node} within {took}.")
            }
            Self::MoveFailed { guest, error } => message!("Guest {guest} did not move: {error}."),
            Self::MoveGivenUp { guest, name, tries, error } => {
                message!("Guest {guest} ({name}) is not retried automatically after {tries} tries: {error}.")
            }
            Self::GuestUnhealthy { wait } => wait.message().capitalized() + ".",
            Self::TroubleAfterMove { guest, name, from, to, trouble } => {
                message!("Guest {guest} ({name}) {} after its move from {from}.", trouble.describe_on(to))
            }
            Self::RestartedAfterMove { guest, name, from, to } => {
                message!(
                    "Guest {guest} ({name}) crashed or shut itself down on {to} after its move from {from}, and was restarted."
                )
            }
            Self::SilenceAccepted { by, guests } => {
                message!("{by} lets the work go on without a sign of life of {}.", format_guest_ids(guests))
            }
            Self::AnswersAgain { guest, name } => message!("Guest {guest} ({name}) shows signs of life again."),
            Self::ReceivesAgain { guest, name } => message!("Guest {guest} ({name}) receives traffic again."),
            Self::GuestResumed { guest, name, node } => {
                message!("Guest {guest} ({name}) is paused on {node} and not locked; it is resumed.")
            }
            Self::StartedByBoot { guest, name } => {
                message!("Guest {guest} ({name}) was off, and the node's boot has started it; it is shut down again.")
            }
            Self::RunsAgain { guest, name } => message!("Guest {guest} ({name}) runs again."),
            Self::BroughtBack { guest, name, from, to, why } => {
                message!("Guest {guest} ({name}) does not start on {from} and goes back to {to}: {why:stored}.")
            }
            Self::Retried { by, guests } => {
                message!("{by} retries {} now.", format_list(guests.iter().map(|id| message!("guest {id}"))))
            }
            Self::MoveCancelled { guest, after } => message!("The move of guest {guest} is cancelled after {after}."),
            Self::GuestBackOnNode { guest, name } => {
                message!("Guest {guest} ({name}) is on the node again; it has to leave.")
            }
            Self::MovedByOthers { guest, name, node } => message!(
                "Guest {guest} ({name}) was moved to {node} by somebody else; it is moved back with the others at \
                 the end."
            ),
            Self::MayMissBackup { node, guests } => message!(
                "Warning: {} may miss the backup that runs on {node}, because the move cannot wait. Check the job's log.",
                format_guest_ids(guests)
            ),
            Self::GuestGone { guest, name } => {
                message!("Guest {guest} ({name}) no longer exists and is skipped.")
            }
            Self::PlanOutdated { guest } => {
                message!("The plan no longer works for guest {guest}; the preflight checks run again.")
            }
            Self::NodeEmpty { node, has_task_evidence: true } => {
                message!("{node} is empty, and no guest is on its way there.")
            }
            Self::NodeEmpty { node, .. } => message!("{node} is empty, confirmed by two polls."),
            Self::DrainTimed { node, took } => message!("The drain of {node} {took}."),
        }
    }
}

display_as_message!(DrainEvent);

/// Names the sources that could not be read, and then those that were read only in part.
fn describe_unread_sources(
    unread_with_reasons: &[(PartSource, String)],
    part_counts: &[(PartSource, usize)],
) -> String {
    let is_partly_read = |source: &PartSource| part_counts.iter().any(|(seen, _)| seen == source);
    let clause = |amount: &str, partly: bool| {
        let sources = unread_with_reasons.iter().filter(|(source, _)| is_partly_read(source) == partly);
        let sources: Vec<String> = sources.map(|(source, why)| format!("{source} ({why})")).collect();
        if sources.is_empty() { String::new() } else { format!("; {amount} from {}", format_list(sources)) }
    };
    clause("nothing", false) + &clause("not everything", true)
}
