//! What the health checks read of a node: its capabilities from Proxmox, and its links from the node itself.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::NodeCapabilities;
use crate::seen::Seen;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DescriptionReading {
    pub asked_at: Time,
    pub capabilities: Seen<NodeCapabilities>,
    pub links: Seen<NodeLinks>,
}

/// The interfaces with a carrier, as the helper lists them. Proxmox shows a port without a cable as active.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeLinks {
    pub bridges: BTreeSet<String>,
    /// The physical ports; `None` where only the bridges were saved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ports: Option<BTreeSet<String>>,
    /// Of those ports whose driver reports a speed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub speeds_mbit: BTreeMap<String, u32>,
    /// The ports that work in each Linux bond.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub bonds: BTreeMap<String, BTreeSet<String>>,
}

/// The links of a possible target.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LinkReading {
    pub asked_at: Time,
    /// `None` if the node's script has not answered.
    pub links: Option<NodeLinks>,
}

/// Whether guests and the cluster work without the service, so that an operator may disable it.
pub fn is_optional_service(name: &str) -> bool {
    matches!(name, "ksmtuned" | "postfix" | "pvefw-logger" | "spiceproxy" | "syslog")
}
