//! Journal events: red cards, outages and vendors.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, Person};
use crate::recovery::{ExecutionEvent, FailbackEvent, GuestOutcome, RestoreTest, RestoreTestEvent, VendorEntry};
use crate::text::words::{format_count, format_guest_ids, format_reason_as_suffix};
use crate::time::{Period, Time};

/// A journal event about red cards, outages and vendors.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecoveryEvent {
    RedCard {
        guests: Vec<GuestId>,
        finding: String,
    },
    RestoreTried {
        trial: RestoreTest,
    },
    RestoreTestChanged {
        test: RestoreTestEvent,
    },
    OutageSeen {
        node: NodeName,
        headline: String,
    },
    RecoveryBegun {
        node: NodeName,
        by: Person,
        cause: String,
        guests: usize,
        /// When the outage began; `None` in the entries of older releases.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        since: Option<Time>,
    },
    #[serde(rename = "seen-off")]
    PowerOffAttested {
        node: NodeName,
        by: Person,
        serial: String,
    },
    #[serde(rename = "power-order")]
    PowerOrderChanged {
        order: Box<crate::recovery::PowerOrder>,
    },
    #[serde(rename = "off-proved")]
    GuestsProvedOff {
        node: NodeName,
        witness: String,
    },
    #[serde(rename = "off-unproved")]
    OffProofLost {
        node: NodeName,
    },
    RejoinedWithoutReboot {
        node: NodeName,
        guests: Vec<GuestId>,
    },
    RebootedAfterRejoin {
        node: NodeName,
    },
    RecoveryExecution {
        node: NodeName,
        progress: ExecutionEvent,
    },
    /// pitlane moves the guests of an outage back to their original node.
    #[serde(rename = "Failback")]
    Failback {
        node: NodeName,
        progress: FailbackEvent,
    },
    GuestRecovered {
        guest: GuestId,
        name: String,
        node: NodeName,
        down: Period,
        /// The guest did not run at the failure, and was moved without being started.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        was_off: bool,
    },
    #[serde(rename = "line-marked")]
    RestoreMarked {
        guest: GuestId,
        name: String,
        by: Person,
        mark: String,
        reason: String,
    },
    BackupChosen {
        guest: GuestId,
        name: String,
        by: Person,
        /// `None` if the choice is left to pitlane again.
        backup: Option<String>,
    },
    OutageCauseGone {
        node: NodeName,
    },
    OutageOver {
        node: NodeName,
        guests: Vec<GuestOutcome>,
    },
    OutageClosed {
        node: NodeName,
        by: Person,
        /// The guests that had not moved back to the node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        away: Vec<GuestId>,
    },
    VendorNoted {
        by: Person,
        entry: VendorEntry,
    },
    /// A post was withdrawn from the status page, or a whole incident if `id` equals `incident`.
    StatusWithdrawn {
        id: String,
        incident: String,
        by: Option<Person>,
        reason: String,
    },
}

impl fmt::Display for RecoveryEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RedCard { guests, finding } => {
                write!(f, "Recovery status red for {}: {finding}.", format_guest_ids(guests))
            }
            Self::RestoreTestChanged { test } => write!(f, "{test}."),
            Self::RestoreTried { trial } => write!(f, "{trial}."),
            Self::OutageSeen { headline, .. } => write!(f, "{headline}."),
            Self::RecoveryBegun { by, cause, .. } => write!(f, "{by} begins the recovery: {cause}."),
            Self::PowerOffAttested { node, by, serial } => {
                write!(f, "{by} has seen that {node} is off, with serial number {serial}.")
            }
            Self::PowerOrderChanged { order } => write!(f, "{order}."),
            Self::GuestsProvedOff { node, witness } => {
                write!(f, "The guests do not run on {node}. Evidence: {witness}.")
            }
            Self::OffProofLost { node } => {
                write!(f, "There is no longer any evidence that the guests do not run on {node}.")
            }
            Self::RejoinedWithoutReboot { node, guests } => {
                write!(f, "{node} is back and was never off: {} may run twice.", format_guest_ids(guests))
            }
            Self::RebootedAfterRejoin { node } => write!(f, "{node} has rebooted, so no guest runs twice."),
            Self::Failback { progress, .. } => write!(f, "{progress}"),
            Self::RecoveryExecution { progress, .. } => write!(f, "{progress}"),
            Self::GuestRecovered { guest, name, node, was_off: true, .. } => {
                write!(f, "{guest} ({name}) was off, and is now on {node}.")
            }
            Self::GuestRecovered { guest, name, node, down, was_off: false } => {
                write!(f, "{guest} ({name}) is back on {node} after {down}.")
            }
            Self::RestoreMarked { guest, name, by, mark, reason } => {
                write!(f, "{by} marks {guest} ({name}) as {mark}{}.", format_reason_as_suffix(reason))
            }
            Self::BackupChosen { guest, name, by, backup: Some(backup) } => {
                write!(f, "{by} chooses the backup {backup} for {guest} ({name}).")
            }
            Self::BackupChosen { guest, name, by, backup: None } => {
                write!(f, "{by} withdraws the choice of a backup for {guest} ({name}).")
            }
            Self::OutageCauseGone { node } => write!(f, "{node} works again, so its plan stops."),
            Self::OutageOver { node, guests } => write!(
                f,
                "The outage of {node} is over: {} of {} back.",
                guests.iter().filter(|guest| guest.down.is_some()).count(),
                format_count(guests.len(), "guest")
            ),
            Self::OutageClosed { node, by, away } if away.is_empty() => {
                write!(f, "{by} closes the recovery of {node}.")
            }
            Self::OutageClosed { node, by, away } => {
                write!(f, "{by} closes the recovery of {node}. Not moved back: {}.", format_guest_ids(away))
            }
            Self::StatusWithdrawn { id, incident, by, reason } => {
                let who = by.as_ref().map_or("Somebody", |by| by.as_str());
                let what = if id == incident { "incident" } else { "post" };
                write!(f, "{who} withdraws {what} {id} from the status page: {reason}")
            }
            Self::VendorNoted { by, entry } => write!(f, "{by} notes the {entry}."),
        }
    }
}
