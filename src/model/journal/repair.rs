//! Journal events: the repair, its work order and the health checks after it.

use serde::{Deserialize, Serialize};

use crate::fault::FaultKey;
use crate::ids::{NodeName, OsdId, Person, TicketRef};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::observed::{PartKey, PartSource};
use crate::rules::ProofCheck;
use crate::text::words::{capitalize_first, format_osd_ids, format_reason_as_suffix};
use crate::time::{Period, Time};

/// A journal event about the repair, its work order and the health checks after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RepairEvent {
    HandedOver {
        node: NodeName,
    },
    WorkOrderAsked {
        title: String,
    },
    WorkOrderWritten {
        ticket: TicketRef,
    },
    WorkOrderReopened {
        round: u32,
        why: String,
    },
    #[serde(rename = "work-order-also")]
    WorkOrderExtended {
        fault: FaultKey,
    },
    WorkOrderWarned {
        what: String,
    },
    WorkOrderClosed,
    /// The ticket system does not accept the request to close the work order.
    #[serde(rename = "work-order-left")]
    WorkOrderLeftOpen {
        ticket: Option<TicketRef>,
        why: String,
    },
    ClaimedDone {
        by: Person,
        note: String,
    },
    HandsOff {
        by: Person,
    },
    /// The ticket was marked as done and then reopened.
    #[serde(rename = "taken-up-again")]
    WorkResumed,
    Cancelled {
        by: Person,
        reason: String,
    },
    CalledOffHalfway {
        by: Person,
        reason: String,
    },
    /// A person aborted the case during the health checks that follow the repair.
    CalledOffProving {
        by: Person,
        reason: String,
    },
    #[serde(rename = "overrun")]
    TimeBoxOverrun {
        time_box: Period,
    },
    /// This is the last moment at which aborting the case still restores everything within its time box. `choose` is
    /// true if the policy requires a person to decide.
    LastSafeAbort {
        within: Period,
        ends: Time,
        way_back: Period,
        choose: bool,
    },
    NodeBack {
        node: NodeName,
    },
    PartReplaced {
        part: PartKey,
        old: String,
        new: String,
    },
    PartAccepted {
        part: PartKey,
        by: Person,
        reason: String,
    },
    SourceGivenUp {
        source: PartSource,
        by: Person,
        reason: String,
    },
    OsdsGivenUp {
        osds: Vec<OsdId>,
        by: Person,
        reason: String,
    },
    AcceptedWithoutSensor {
        by: Person,
        reason: String,
    },
    DifferenceAccepted {
        name: String,
        by: Person,
        reason: String,
    },
    ComparedWithPeers {
        node: NodeName,
        why: String,
    },
    CablesNotChecked {
        node: NodeName,
        why: String,
    },
    ProofBegins {
        soak: Period,
    },
    SoakInterrupted {
        why: String,
    },
    ProofBroken {
        check: ProofCheck,
        why: String,
    },
    Proved {
        soak: Period,
    },
    /// The node never went down before its case was cancelled, or has its guests again already.
    ProvedWithoutSoak,
}

impl ToMessage for RepairEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::HandedOver { node } => message!("{node} is handed over for the work."),
            Self::WorkOrderAsked { title } => message!("A work order is written: {title:stored}."),
            // A bare number would be taken for the case's.
            Self::WorkOrderWritten { ticket } if ticket.0.parse::<u64>().is_ok() => {
                message!("The work order is open, as ticket {ticket}.")
            }
            Self::WorkOrderWritten { ticket } => message!("Work order {ticket} is open."),
            Self::WorkOrderReopened { round, why } => {
                message!("The work order is reopened (attempt {round}): {why:stored}.")
            }
            Self::WorkOrderExtended { fault } => message!("The work order also names {fault} now."),
            Self::WorkOrderWarned { what } => message!("A warning is added to the work order: stop, {what:stored}."),
            Self::ClaimedDone { by, note } => {
                message!("{by} says that the work is done{}.", format_reason_as_suffix(note))
            }
            Self::HandsOff { by } => message!("{by} says that nobody works on the server any more."),
            Self::WorkResumed => message!("The work order was opened again in the ticket system: the work goes on."),
            Self::Cancelled { by, reason } => {
                message!(
                    "{by} aborts the case{}; guests are moved back once nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::CalledOffHalfway { by, reason } => message!(
                "{by} aborts the case{}; a work order is open, so nothing is undone until nobody works on \
                 the server.",
                format_reason_as_suffix(reason)
            ),
            Self::CalledOffProving { by, reason } => message!(
                "{by} aborts the case{}; the node is monitored briefly, then it returns to service.",
                format_reason_as_suffix(reason)
            ),
            Self::TimeBoxOverrun { time_box } => {
                message!("The time limit of {time_box} has passed and the case is still open.")
            }
            Self::LastSafeAbort { within, ends, way_back, .. } => message!(
                "Last chance to abort in time: returning to service takes about {way_back}, and the time limit of \
                 {within} ends at {}.",
                ends
            ),
            Self::NodeBack { node } => message!("{node} is online."),
            Self::PartReplaced { part, old, new } => {
                message!("{} {}.", capitalize_first(&part.to_string()), describe_replacement(old, new))
            }
            Self::PartAccepted { part, by, reason } => {
                message!(
                    "{by} accepts the state of {part}{}; the health checks continue without it.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::SourceGivenUp { source, by, reason } => {
                message!("{by} goes on without {source}'s list of parts{}.", format_reason_as_suffix(reason))
            }
            Self::OsdsGivenUp { osds, by, reason } => message!(
                "{by} accepts that not all of {} come back{}; the health checks continue without them.",
                format_osd_ids(osds),
                format_reason_as_suffix(reason)
            ),
            Self::AcceptedWithoutSensor { by, reason } => {
                message!("{by} accepts the repair where no sensor reads the part{}.", format_reason_as_suffix(reason))
            }
            Self::DifferenceAccepted { name, by, reason } => {
                message!("{by} accepts the difference in {name}{}.", format_reason_as_suffix(reason))
            }
            Self::ComparedWithPeers { node, why } => {
                message!("The health checks compare {node} with the other nodes, because {why:stored}.")
            }
            Self::CablesNotChecked { node, why } => {
                message!("The network cables of {node} are not checked: {why:stored}.")
            }
            Self::ProofBegins { soak } => message!("All health checks pass; they must keep passing for {soak}."),
            Self::SoakInterrupted { why } => message!("The soak has to begin again: {why:stored}."),
            Self::ProofBroken { why, .. } => message!("Health checks failed: {why:stored}."),
            Self::Proved { soak } => message!("Verified: all health checks passed for {soak}."),
            Self::ProvedWithoutSoak => message!("Verified: all health checks pass. The node needs no soak."),
            Self::WorkOrderClosed => message!("The work order is closed."),
            Self::WorkOrderLeftOpen { ticket, why } => message!(
                "{} stays open in its ticket system: {why:stored}.",
                ticket.as_ref().map_or_else(|| message!("The work order"), |ticket| message!("Work order {ticket}"))
            ),
        }
    }
}

display_as_message!(RepairEvent);

/// Says that a part was replaced. `old_serial` is empty if the old part's serial number was not known.
fn describe_replacement(old_serial: &str, new_serial: &str) -> String {
    if old_serial.is_empty() {
        format!("is a new one: {new_serial}")
    } else {
        format!("was replaced: {new_serial} instead of {old_serial}")
    }
}
