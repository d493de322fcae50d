//! The ways in which a case can end.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::Person;

/// How a case ends. This is known as soon as the case enters `GivingBack`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "ending")]
pub enum CaseEnding {
    Returned,
    /// A part was replaced while the node stayed in service.
    #[serde(rename = "served")]
    RepairedInPlace,
    /// A round installed packages while the node stayed in service.
    UpdatedInPlace,
    FalseAlarm,
    Aborted {
        by: Person,
        reason: String,
    },
    /// Closed by a person although the node did not return.
    Retired {
        by: Person,
        reason: String,
    },
}

impl fmt::Display for CaseEnding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Returned => f.write_str("the node is back in service"),
            Self::RepairedInPlace => f.write_str("repaired while the node ran"),
            Self::UpdatedInPlace => f.write_str("the node is updated in place"),
            Self::FalseAlarm => f.write_str("a false alarm"),
            Self::Aborted { by, reason } if reason.is_empty() => write!(f, "aborted by {by}"),
            Self::Aborted { by, reason } => write!(f, "aborted by {by}: {reason}"),
            Self::Retired { by, reason } if reason.is_empty() => write!(f, "retired by {by}"),
            Self::Retired { by, reason } => write!(f, "retired by {by}: {reason}"),
        }
    }
}
