//! The observed state of Proxmox's HA manager: its nodes, guests and requests.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::time::Time;

/// The contents of the HA manager's status file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaView {
    /// HA has not been disarmed with `disarm-ha`.
    pub armed: bool,
    /// `None` while HA is armed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disarmament: Option<HaDisarmament>,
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

/// How far `disarm-ha` has got, and in which resource mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaDisarmament {
    /// Mode `ignore`: HA's guests are ordinary ones already, but watchdogs are still active.
    UnderWay,
    /// Mode `ignore`, and all watchdogs are released.
    Complete,
    /// Mode `freeze`, or an unknown one. HA keeps its guests as they are, so they cannot be shut down.
    Frozen,
}

impl HaView {
    /// Whether a shutdown or start of this guest goes through HA, and changes its requested state.
    pub fn is_controlling(&self, guest: GuestId) -> bool {
        let is_ignoring = matches!(self.disarmament, Some(HaDisarmament::UnderWay | HaDisarmament::Complete));
        self.services.contains_key(&guest) && !is_ignoring
    }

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
