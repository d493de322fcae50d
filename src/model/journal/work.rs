//! Journal events: the update and reboot of one node.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{NodeName, Person};
use crate::text::words::format_reason_as_suffix;
use crate::time::Period;

/// A journal event about the update and reboot of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkEvent {
    HandedToHelper { node: NodeName },
    InPlaceUpdate { node: NodeName, step: crate::rounds::InPlaceUpdateEvent },
    JobAsked { node: NodeName, doing: String, why: String },
    WorkCalledOff { by: Person, reason: String },
    JobEnded { job: String },
    Rebooted { node: NodeName, kernel: String, took: Period },
    OtherKernel { node: NodeName, runs: String, expected: String },
}

impl fmt::Display for WorkEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HandedToHelper { node } => write!(f, "The work on {node} can begin."),
            Self::InPlaceUpdate { node, step } => step.write_sentence(f, node),
            Self::JobAsked { node, doing, why } => write!(f, "{node} {doing}{}.", format_reason_as_suffix(why)),
            Self::WorkCalledOff { by, reason } => write!(
                f,
                "{by} aborts the case{}. A running job may finish, and no other one starts.",
                format_reason_as_suffix(reason)
            ),
            Self::JobEnded { job } => write!(f, "The {job} succeeded."),
            Self::Rebooted { node, kernel, took } => {
                write!(f, "{node} is up again after {took}, with kernel {kernel}.")
            }
            Self::OtherKernel { node, runs, expected } => {
                write!(f, "{node} runs kernel {runs}, and should have started {expected}.")
            }
        }
    }
}
