//! What people tell pitlane about a recovery. None of it touches the cluster.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "recovery")]
pub enum RecoveryAsk {
    /// The outage is real: open its case, and tell the customers. `storages`: these are lost, whatever Proxmox lists.
    Begin {
        node: NodeName,
        #[serde(default)]
        storages: Vec<String>,
    },
    /// The person has seen that the machine with this serial number is off.
    Off {
        node: NodeName,
        serial: String,
    },
    Done {
        guest: GuestId,
    },
    /// Its copy is no good: take the next one.
    Failed {
        guest: GuestId,
        reason: String,
    },
    Skip {
        guest: GuestId,
        reason: String,
    },
    Close {
        node: NodeName,
    },
    /// A trial restore. Without `took` it failed.
    Tried {
        guest: GuestId,
        from: String,
        to: String,
        took: Option<Period>,
    },
}

impl RecoveryAsk {
    /// All that a person typed.
    pub fn texts(&self) -> Vec<&str> {
        match self {
            Self::Begin { node, storages } => storages.iter().chain([&node.0]).map(String::as_str).collect(),
            Self::Off { node, serial } => vec![node.as_str(), serial],
            Self::Done { .. } => Vec::new(),
            Self::Failed { reason, .. } | Self::Skip { reason, .. } => vec![reason],
            Self::Close { node } => vec![node.as_str()],
            Self::Tried { from, to, .. } => vec![from, to],
        }
    }
}
