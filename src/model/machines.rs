//! The places and serial numbers of the machines, by node name.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::api::job_sheet::MachineDetails;
use crate::ids::NodeName;

/// Node names are host names, so an inventory's `PVE2` is the cluster's `pve2`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MachineDirectory(pub BTreeMap<NodeName, MachineDetails>);

impl MachineDirectory {
    /// Finds a machine without regard to letter case. An entry with exactly this name takes precedence.
    pub fn get(&self, node: &NodeName) -> Option<&MachineDetails> {
        let is_same = |name: &NodeName| name.as_str().eq_ignore_ascii_case(node.as_str());
        self.0.get(node).or_else(|| self.0.iter().find(|(name, _)| is_same(name)).map(|(_, machine)| machine))
    }
}

impl<const N: usize> From<[(NodeName, MachineDetails); N]> for MachineDirectory {
    fn from(machines: [(NodeName, MachineDetails); N]) -> Self {
        Self(machines.into())
    }
}

impl From<BTreeMap<NodeName, MachineDetails>> for MachineDirectory {
    fn from(machines: BTreeMap<NodeName, MachineDetails>) -> Self {
        Self(machines)
    }
}
