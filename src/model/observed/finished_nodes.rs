//! What is read of the nodes that a running rolling update has finished.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::description::DescriptionReading;
use super::{GuestLiveState, NodeDetail};
use crate::ids::{GuestId, NodeName};
use crate::seen::Seen;
use crate::time::Time;

/// Ceph's health code for crash reports that nobody has archived.
pub const RECENT_CRASH: &str = "RECENT_CRASH";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FinishedNodeReadings {
    /// The nodes whose check was due. No reading is used twice.
    pub nodes: BTreeMap<NodeName, FinishedNodeReading>,
    /// Read only together with a node, and only while Ceph's status has [`RECENT_CRASH`].
    pub crashes: Seen<Vec<CephCrash>>,
}

impl FinishedNodeReadings {
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FinishedNodeReading {
    pub description: DescriptionReading,
    pub workload: Seen<NodeWorkload>,
}

/// A node's details, and the status of all its guests with their vitals.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeWorkload {
    pub detail: NodeDetail,
    pub guests: BTreeMap<GuestId, GuestLiveState>,
}

/// A crash of one of Ceph's daemons. Its host reports it up to ten minutes later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephCrash {
    /// What `ceph crash info` takes.
    pub id: String,
    /// Such as `osd.3`.
    pub daemon: String,
    /// The host's name without its domain.
    pub host: String,
    pub at: Time,
}
