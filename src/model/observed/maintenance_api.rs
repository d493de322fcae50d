//! What Proxmox answers about HA maintenance through its API. It is read only if `proxmox.maintenance_api` is set.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::seen::Seen;

/// The privilege and path that Proxmox requires for `PUT /nodes/NODE/maintenance`.
pub const MAINTENANCE_PRIVILEGE: (&str, &str) = ("Sys.Modify", "/");

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MaintenanceApiView {
    /// Whether each node of the read plan takes the call. Offline nodes are not asked.
    pub calls: BTreeMap<NodeName, Seen<MaintenanceCallSupport>>,
    pub requests: Seen<MaintenanceRequests>,
}

/// A node's answer to a request that cannot change anything. A version number would not do: the call also depends on
/// the node that forwards it, and on the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MaintenanceCallSupport {
    Offered,
    Unavailable(MaintenanceCallObstacle),
}

/// Why the API cannot switch a node's HA maintenance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MaintenanceCallObstacle {
    /// The node, or every node through which pitlane reaches it, does not have the call.
    TooOld,
    /// The token lacks [`MAINTENANCE_PRIVILEGE`].
    NotPermitted,
    /// The call is executed by the node itself, which is offline.
    Offline,
}

impl MaintenanceCallObstacle {
    pub fn describe(self, node: &NodeName) -> String {
        match self {
            Self::TooOld => format!("{node}, or each node that could forward the call to it, is too old"),
            Self::NotPermitted => "the API token lacks Sys.Modify on /".to_owned(),
            Self::Offline => format!("{node} is offline, and has to answer the call itself"),
        }
    }
}

/// The maintenance requests in HA's current status. Versions without the call report none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaintenanceRequests {
    /// The nodes for which maintenance is requested.
    pub requested: BTreeSet<NodeName>,
    /// The nodes with a request, to begin or to end maintenance, that HA's manager has not read yet.
    pub queued: BTreeSet<NodeName>,
}
