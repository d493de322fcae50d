//! Journal events: the return of guests to their node.

use serde::{Deserialize, Serialize};

use crate::case::CaseEnding;
use crate::fault::FaultKey;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::plan::MoveMethod;
use crate::time::Period;

/// A journal event about the return of guests to their node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReturnEvent {
    ReturnBegins {
        why: CaseEnding,
    },
    ReturnStopped {
        fault: FaultKey,
    },
    GoesHome {
        guest: GuestId,
        name: String,
        how: MoveMethod,
    },
    HaBringsHome {
        guest: GuestId,
        name: String,
    },
    #[serde(rename = "home")]
    GuestHome {
        guest: GuestId,
        name: String,
        took: Option<Period>,
    },
    StartedAgain {
        guest: GuestId,
        name: String,
    },
    StaysAway {
        guest: GuestId,
        name: String,
        why: String,
    },
    /// A guest is left on its current node. Nobody is paged: the reason is already in the journal, or another case
    /// handles the guest.
    LeftThere {
        guest: GuestId,
        name: String,
        why: String,
    },
    /// A container that was to be left on its current node returns after all.
    NotLeft {
        guest: GuestId,
        name: String,
        why: String,
    },
    /// Somebody else stopped the guest while it was away from its home node. It returns home stopped.
    StoppedByOwner {
        guest: GuestId,
        name: String,
        node: NodeName,
        /// It was shut down from inside, or has crashed, long after its move.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_no_task: bool,
    },
    StaysDown {
        guest: GuestId,
        name: String,
        why: String,
    },
}

impl ToMessage for ReturnEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::ReturnBegins { why: CaseEnding::Returned } => message!("The return to service begins."),
            Self::ReturnBegins { why } => message!("Undoing all changes: {why}."),
            Self::ReturnStopped { fault } => message!("The return to service stops: {fault} fails again."),
            Self::GoesHome { guest, name, how } => message!("Guest {guest} ({name}) migrates back, {how}."),
            Self::HaBringsHome { guest, name } => message!("HA moves guest {guest} ({name}) back."),
            Self::GuestHome { guest, name, took } => message!(
                "Guest {guest} ({name}) is back on its original node{}.",
                took.map_or_else(|| message!(", as it was"), |took| message!(" within {took}"))
            ),
            Self::StartedAgain { guest, name } => {
                message!("Guest {guest} ({name}) was left stopped; it is started again.")
            }
            Self::StaysAway { guest, name, why } => message!("Guest {guest} ({name}) stays where it is: {why}."),
            Self::LeftThere { guest, name, why } => message!("Guest {guest} ({name}) is left where it is: {why}."),
            Self::NotLeft { guest, name, why } => message!("Guest {guest} ({name}) is not left where it is: {why}."),
            Self::StoppedByOwner { guest, name, node, has_no_task: true } => {
                message!("Guest {guest} ({name}) has shut itself down or crashed on {node}; it will return stopped.")
            }
            Self::StoppedByOwner { guest, name, node, has_no_task: false } => {
                message!("Guest {guest} ({name}) was stopped on {node} by somebody else; it will return stopped.")
            }
            Self::StaysDown { guest, name, why } => {
                message!("Guest {guest} ({name}) is back on its original node and stays down: {why}.")
            }
        }
    }
}

display_as_message!(ReturnEvent);
