//! The journal's entries about an automatic restore test, other than its result.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, Person};
use crate::text::sanitize::join_into_one_line;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreTestEvent {
    pub guest: GuestId,
    pub node: NodeName,
    pub copy: GuestId,
    pub change: RestoreTestChange,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum RestoreTestChange {
    Started {
        from: String,
        to: String,
        /// `None` if the test was due.
        by: Option<Person>,
    },
    Cancelling {
        reason: String,
    },
    /// The test was cancelled, refused or interrupted, which says nothing about the backup.
    EndedWithoutResult {
        reason: String,
    },
    CopyStuck {
        reason: String,
    },
    CopyGone,
}

impl fmt::Display for RestoreTestEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { guest, node, copy, change } = self;
        let clause = |reason: &str| join_into_one_line(reason).trim_end_matches('.').to_owned();
        match change {
            RestoreTestChange::Started { from, to, by } => {
                let requested = by.as_ref().map(|by| format!(", as {by} requested")).unwrap_or_default();
                write!(f, "Restore test of {guest} starts{requested}: copy {copy} from {from} to {to} on {node}")
            }
            RestoreTestChange::Cancelling { reason } => {
                write!(f, "Restore test of {guest} is cancelled, because {}", clause(reason))
            }
            RestoreTestChange::EndedWithoutResult { reason } => {
                write!(f, "Restore test of {guest} ended without a result: {}", clause(reason))
            }
            RestoreTestChange::CopyStuck { reason } => {
                write!(f, "Test copy {copy} of guest {guest} cannot be removed from {node}: {}", clause(reason))
            }
            RestoreTestChange::CopyGone => write!(f, "Test copy {copy} is gone from {node}"),
        }
    }
}
