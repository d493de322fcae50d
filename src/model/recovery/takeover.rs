//! Remembers that running guests were taken from an offline node, until the node is known to have rebooted.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::record::Record;
use crate::time::Time;

/// Guests whose processes may still run on a node, although their configuration files have left it. `decide` writes
/// this record, which outlives the node's case and outage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestTakeover {
    pub node: NodeName,
    pub guests: BTreeSet<GuestId>,
    pub offline_since: Time,
    /// When the node was first seen online again with its old uptime; `None` while it is offline.
    pub rejoined_at: Option<Time>,
    /// The node's uptime when operators were paged; `None` until then.
    pub paged_uptime_secs: Option<u64>,
}

impl Record for GuestTakeover {
    const KIND: &'static str = "guest-takeover";

    fn key(&self) -> String {
        self.node.to_string()
    }
}
