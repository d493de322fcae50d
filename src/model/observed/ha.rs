//! The observed state of Proxmox's HA manager: its states, requests and rules.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::time::Time;

/// The contents of the HA manager's status file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaView {
    /// HA has not been disarmed with `disarm-ha`.
    pub armed: bool,
    pub master: Option<NodeName>,
    /// When HA's cluster resource manager (CRM) last wrote its status. If that is more than 30 s ago, Proxmox reports
    /// "old timestamp - dead?".
    pub crm_at: Option<Time>,
    pub nodes: BTreeMap<NodeName, HaNode>,
    pub services: BTreeMap<GuestId, HaService>,
    /// The nodes whose local HA resource manager last reported itself as active. Only these nodes are reset by their
    /// watchdog when they lose quorum.
    #[serde(default)]
    pub watchdogs: BTreeSet<NodeName>,
}

impl HaView {
    /// Whether HA manages any guest. Without resources its daemons are idle, which is not a fault.
    pub fn is_in_use(&self) -> bool {
        !self.services.is_empty()
    }

    /// Whether maintenance mode was requested. It may not be in effect yet.
    pub fn is_maintenance_requested(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|n| n.maintenance_requested)
    }

    pub fn is_in_maintenance(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|n| n.state == HaNodeState::Maintenance)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaNode {
    pub state: HaNodeState,
    /// Proxmox's `node_request`. It survives reboots and a failover of the manager until it is withdrawn.
    pub maintenance_requested: bool,
    pub lrm: Option<LrmMode>,
    pub lrm_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaNodeState {
    Online,
    Maintenance,
    Unknown,
    Fence,
    Gone,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LrmMode {
    Active,
    Maintenance,
    Restart,
    Shutdown,
    Disarm,
    Other,
}

/// A guest as HA's cluster resource manager (CRM) sees it. A migrating guest can briefly appear on its source node
/// without a target, because the queued command, the state change and the task follow each other with gaps. One such
/// reading does not mean that the migration failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaService {
    pub node: NodeName,
    /// The guest's HA state: `started`, `stopped`, `migrate`, `relocate`, `freeze`, `error`, `fence`, `recovery`, …
    pub state: String,
    pub target: Option<NodeName>,
    /// A command is queued for this guest.
    pub command: bool,
    /// The node to which HA returns the guest when maintenance ends. It can stay set after the guest has returned.
    pub maintenance_node: Option<NodeName>,
}

/// The configured HA resources and rules. The groups of Proxmox 8 are converted to the same form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaRules {
    pub resources: BTreeMap<GuestId, HaResource>,
    pub nodes: Vec<NodeAffinity>,
    pub guests: Vec<ResourceAffinity>,
    /// The error message of each rule that Proxmox marks as broken and silently ignores.
    pub broken: BTreeMap<String, String>,
    /// HA migrates guests by itself to balance the load (`ha-auto-rebalance`).
    pub auto_rebalance: bool,
    #[serde(default)]
    pub datacenter: DatacenterOptions,
}

/// The datacenter options that affect migrations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatacenterOptions {
    /// How HA chooses among the nodes that its rules allow (`crs: ha=`).
    #[serde(default)]
    pub scheduler: HaScheduler,
    /// True if the basic scheduler counts only the guests that HA manages. ha-manager does so before version 5.1.2.
    #[serde(default)]
    pub counts_managed_only: bool,
    /// Migrations that HA runs at a time from one node; `None`: Proxmox's default.
    pub workers: Option<u32>,
    /// Bytes per second that one migration may use; `None`: no limit.
    pub bwlimit: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaScheduler {
    /// Chooses the node with the fewest running guests, ignoring memory.
    #[default]
    Basic,
    /// Chooses by the configured (`static`) or live (`dynamic`) use of memory and processors.
    Weighing,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaResource {
    /// The requested state. Maintenance mode moves only guests that are `started`.
    pub requested: String,
    /// If false, the guest stays where maintenance or an operator put it, as long as the node affinity rules allow.
    pub failback: bool,
}

/// A node affinity rule. HA uses only the online listed nodes with the highest priority. A rule that is not strict
/// allows other nodes only if no listed node is online.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAffinity {
    pub rule: String,
    pub guests: BTreeSet<GuestId>,
    /// The priority of each node in the rule.
    pub nodes: BTreeMap<NodeName, i64>,
    pub strict: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceAffinity {
    pub rule: String,
    pub guests: BTreeSet<GuestId>,
    pub kind: AffinityKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AffinityKind {
    Together,
    Apart,
}
