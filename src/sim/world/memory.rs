//! The actual memory use of nodes. Only the memory that guests use fills a node, not their configured sizes.

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

use super::{GIB, SimCluster, SimNode};

/// The bytes of memory that a node uses apart from its guests.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct SimHostMemory {
    /// Used by the operating system and the OSDs.
    pub system: u64,
    /// Used by the ZFS cache. Proxmox counts it as used, but it shrinks when guests need the memory.
    pub cache: u64,
}

impl Default for SimHostMemory {
    fn default() -> Self {
        Self { system: 2 * GIB, cache: 0 }
    }
}

impl SimCluster {
    /// Returns the bytes that the node cannot free without killing a process. This may exceed its total memory.
    pub fn memory_needed(&self, name: &NodeName) -> u64 {
        let guests: u64 = self.running_on(name).map(|(_, guest)| guest.memory_used).sum();
        guests + self.nodes.get(name).map_or(0, |node| node.host_memory.system)
    }

    /// Returns the bytes in use, as Proxmox reports them.
    pub(crate) fn reported_memory_used(&self, name: &NodeName, node: &SimNode) -> u64 {
        (self.memory_needed(name) + node.host_memory.cache).min(node.memory)
    }

    /// Records it if the node is out of memory. Call this whenever a guest has started or arrived there, whoever caused
    /// it.
    pub(super) fn record_memory_shortage(&mut self, name: &NodeName) {
        if self.nodes.get(name).is_some_and(|node| self.memory_needed(name) > node.memory) {
            self.safety.out_of_memory.insert(name.clone());
        }
    }
}
