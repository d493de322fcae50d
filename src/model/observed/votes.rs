//! Corosync's votes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

/// Corosync's votes: who has how many, and the external one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Votes {
    pub nodes: BTreeMap<NodeName, u32>,
    /// A quorum device's votes; 0 without one. They are expected whether it gives them or not.
    pub qdevice: u32,
    /// It does not give them now.
    #[serde(default)]
    pub qdevice_away: bool,
}

impl Votes {
    /// Of these, more than half make a majority.
    pub fn expected(&self) -> u32 {
        self.nodes.values().sum::<u32>() + self.qdevice
    }

    pub fn of_qdevice(&self) -> u32 {
        if self.qdevice_away { 0 } else { self.qdevice }
    }
}
