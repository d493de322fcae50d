//! The journal's entries about a recovery that pitlane carries out.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, Person, PlanHash};
use crate::text::words::{format_count, format_guest_ids};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum ExecutionEvent {
    FirstApproval {
        by: Person,
        hash: PlanHash,
    },
    Approved {
        by: Person,
        first: Option<Person>,
        hash: PlanHash,
        guests: Vec<GuestId>,
    },
    ApprovalWithdrawn {
        by: Person,
        guests: Vec<GuestId>,
    },
    ApprovalNeeded {
        hash: PlanHash,
        guests: Vec<GuestId>,
    },
    Retried {
        by: Person,
        guest: GuestId,
        name: String,
    },
    Begun {
        guest: GuestId,
        name: String,
        way: String,
    },
    Failed {
        guest: GuestId,
        name: String,
        on: NodeName,
        step: String,
        cause: String,
    },
    /// The job ended early without harm, as when HA or a person had taken the guest.
    CalledOff {
        guest: GuestId,
        name: String,
        why: String,
    },
    LeftToPerson {
        guest: GuestId,
        name: String,
        why: String,
    },
    FilePutBack {
        guest: GuestId,
        name: String,
        to: NodeName,
        started: bool,
    },
    PutBackFailed {
        guest: GuestId,
        name: String,
        cause: String,
    },
    ScriptSilent {
        on: NodeName,
        why: String,
    },
}

impl fmt::Display for ExecutionEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FirstApproval { by, hash } => {
                write!(f, "{by} approves recovery plan {}; a second person has to approve it too.", hash.short_form())
            }
            Self::Approved { by, first, hash, guests } => write!(
                f,
                "{by} approves recovery plan {}{}: pitlane brings {} back.",
                hash.short_form(),
                first.as_ref().map(|first| format!(" after {first}")).unwrap_or_default(),
                format_count(guests.len(), "guest")
            ),
            Self::ApprovalWithdrawn { by, guests } if guests.is_empty() => {
                write!(f, "{by} withdraws the first approval of the recovery plan.")
            }
            Self::ApprovalWithdrawn { by, guests } => {
                write!(f, "{by} withdraws the approval for {}.", format_guest_ids(guests))
            }
            Self::ApprovalNeeded { hash, guests } => {
                write!(f, "Recovery plan {} for {} needs a new approval.", hash.short_form(), format_guest_ids(guests))
            }
            Self::Retried { by, guest, name } => write!(f, "{by} has pitlane try {guest} ({name}) again."),
            Self::Begun { guest, name, way } => write!(f, "pitlane begins to bring {guest} ({name}) back: {way}."),
            Self::Failed { guest, name, on, step, cause } => {
                write!(f, "The recovery of {guest} ({name}) failed on {on} while {step}: {cause}.")
            }
            Self::CalledOff { guest, name, why } => write!(f, "pitlane leaves {guest} ({name}) alone: {why}."),
            Self::LeftToPerson { guest, name, why } => write!(f, "pitlane cannot bring {guest} ({name}) back: {why}."),
            Self::FilePutBack { guest, name, to, started } => write!(
                f,
                "The configuration file of {guest} ({name}) is back on {to}{}.",
                if *started { ", and the guest is started there" } else { "" }
            ),
            Self::PutBackFailed { guest, name, cause } => {
                write!(f, "The parked configuration file of {guest} ({name}) cannot be put back: {cause}.")
            }
            Self::ScriptSilent { on, why } => write!(f, "pitlane-restore does not answer on {on}: {why}."),
        }
    }
}
