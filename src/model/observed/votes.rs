//! Corosync's votes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

/// The corosync votes of the members and of the quorum device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorosyncVotes {
    pub nodes: BTreeMap<NodeName, u32>,
    /// The quorum device's votes, or 0 without one. They count as expected even while the device is unavailable.
    pub qdevice: u32,
    /// The quorum device is currently not voting.
    #[serde(default)]
    pub qdevice_away: bool,
}

impl CorosyncVotes {
    /// The expected votes. A quorum needs more than half of them.
    pub fn expected_votes(&self) -> u32 {
        self.nodes.values().sum::<u32>() + self.qdevice
    }

    pub fn current_qdevice_votes(&self) -> u32 {
        if self.qdevice_away { 0 } else { self.qdevice }
    }
}
