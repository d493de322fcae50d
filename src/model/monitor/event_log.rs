//! A BMC's event log. It shows faults that begin and end between two polls.

use serde::{Deserialize, Serialize};

use super::reading::{PartClass, PartHealth};
use crate::time::Time;

/// The entries that follow a position, oldest first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogPage {
    /// Only the entries about the health of a part.
    pub events: Vec<LogEvent>,
    /// The position after this page's last entry.
    pub position: LogPosition,
    /// The page was cut at its size limit; read on from `position`.
    pub has_more: bool,
}

/// How far a log has been read. The default is the beginning of an empty log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition {
    /// The id of the last entry that was read.
    pub last_id: Option<String>,
    /// That entry's time by the BMC's clock.
    pub last_created: Option<Time>,
    /// What else the adapter needs to recognize that entry, since ids are used again after a log is cleared.
    #[serde(default)]
    pub mark: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEvent {
    pub id: String,
    /// By the BMC's clock, which may be years off. Only differences between entries mean something.
    pub created: Option<Time>,
    pub class: PartClass,
    /// The name that the BMC's readings give the part; empty if the entry names none.
    pub part: String,
    /// The part's health from this entry on: `Good` for the end of a fault, whatever severity the BMC gives that entry.
    pub health: PartHealth,
    pub text: String,
}
