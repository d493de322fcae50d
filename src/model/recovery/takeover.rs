//! Remembers that running guests were taken from an offline node, until the node is known to have rebooted.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::record::Record;
use crate::text::words::format_guest_ids;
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
    #[serde(rename = "paged_uptime_secs")]
    pub uptime_secs_when_paged: Option<u64>,
    #[serde(default)]
    pub signs: SignsOfLife,
}

/// What is known about a node's processes while the cluster does not list its uptime.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SignsOfLife {
    /// Nothing contradicts the evidence that the node is off.
    #[default]
    Silent,
    /// The node's BMC has reported that the power is off.
    PoweredOff,
    /// The BMC has reported off and then on, or the node a new uptime, so the old processes are gone.
    PowerCycled,
    /// The node has answered, and may be about to join after a boot.
    Answered { at: Time, was_powered_off: bool },
    /// Operators were paged that the node is alive. Silence alone does not end this.
    #[serde(rename = "paged")]
    PagedAsAlive,
}

impl SignsOfLife {
    pub fn may_run_guests(self) -> bool {
        matches!(self, Self::Answered { .. } | Self::PagedAsAlive)
    }
}

impl GuestTakeover {
    pub fn describe_risk_while_offline(&self) -> String {
        let guests: Vec<GuestId> = self.guests.iter().copied().collect();
        format!("{} has answered although it counted as off: {} may run twice", self.node, format_guest_ids(&guests))
    }
}

impl Record for GuestTakeover {
    const KIND: &'static str = "guest-takeover";

    fn key(&self) -> String {
        self.node.to_string()
    }
}
