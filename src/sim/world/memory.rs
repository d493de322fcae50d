//! Memory as it is really used. Configured sizes promise; only use fills a node.

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

use super::{GIB, Node, World};

/// Bytes that a node uses beside its guests.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct HostMemory {
    /// The system and its OSDs.
    pub system: u64,
    /// The ZFS cache: Proxmox counts it as used, and it gives way when guests need the memory.
    pub cache: u64,
}

impl Default for HostMemory {
    fn default() -> Self {
        Self { system: 2 * GIB, cache: 0 }
    }
}

impl World {
    /// Bytes that the node cannot give up without killing a process. May exceed what it has.
    pub fn memory_needed(&self, name: &NodeName) -> u64 {
        let guests: u64 = self.running_on(name).map(|(_, guest)| guest.memory_used).sum();
        guests + self.nodes.get(name).map_or(0, |node| node.host_memory.system)
    }

    /// Bytes in use, as Proxmox shows them.
    pub(crate) fn memory_used(&self, name: &NodeName, node: &Node) -> u64 {
        (self.memory_needed(name) + node.host_memory.cache).min(node.memory)
    }

    /// Call when a guest has started or arrived on the node, whoever caused it.
    pub(super) fn record_memory_shortage(&mut self, name: &NodeName) {
        if self.nodes.get(name).is_some_and(|node| self.memory_needed(name) > node.memory) {
            self.safety.out_of_memory.insert(name.clone());
        }
    }
}
