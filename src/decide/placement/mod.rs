//! Whether a guest can run on a node. The verdict, the planner's input, the HA forecast, the check before each move, the proof of a
//! repair, rolling updates and recovery all ask here. `docs/GUESTS.md` has the same in a table.
//!
//! A requirement is one file with one function, named in [`BINDINGS`] or [`REQUIREMENTS`]. Memory is apart from them ([`memory`]),
//! because guests compete for it. HA's rules are in `decide::ha`, which also says which node HA will choose.
//!
//! What cannot be seen of a node rules it out only where the guest would be harmed. Elsewhere Proxmox refuses the move itself.

mod bridges;
mod cpu_model;
mod devices;
pub mod host_processor;
mod local_files;
mod machine_revision;
mod mappings;
pub mod memory;
mod needs;
pub mod proxmox_version;
pub mod storages;
#[cfg(test)]
mod tests;
mod threads;
mod visible_flags;
mod volume_owner;

pub use needs::{Arrival, GuestNeeds, NodeOffer};
use pitlane_model::ids::NodeName;

/// What keeps a guest on its node, whatever the others offer.
const BINDINGS: [fn(&GuestNeeds) -> Option<Unmet>; 3] =
    [devices::check, local_files::check_cd_image, volume_owner::check];

/// What a guest asks of one node. The first that is unmet is the one that people read.
const REQUIREMENTS: [fn(&GuestNeeds, &NodeOffer) -> Option<Unmet>; 9] = [
    storages::check,
    machine_revision::check,
    bridges::check,
    mappings::check,
    threads::check,
    proxmox_version::check,
    cpu_model::check,
    host_processor::check,
    local_files::check_snippets,
];

/// A requirement that is not met, or may not be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unmet {
    /// Of a binding a whole clause about the guest. Else it follows the node's name: `has no bridge vmbr7`.
    pub reason: String,
    /// Empty: the usual advice.
    pub remedy: String,
    /// If not, pitlane cannot see whether it is met: people are warned, and the node is still used.
    pub is_certain: bool,
}

impl Unmet {
    fn certain(reason: String, remedy: impl Into<String>) -> Self {
        Self { reason, remedy: remedy.into(), is_certain: true }
    }

    fn possible(reason: String, remedy: impl Into<String>) -> Self {
        Self { reason, remedy: remedy.into(), is_certain: false }
    }

    /// With the node's name before the reason.
    pub fn of_node(self, node: &NodeName) -> Self {
        Self { reason: format!("{node} {}", self.reason), ..self }
    }
}

/// Why no other node can take the guest.
pub fn binding(guest: &GuestNeeds) -> Option<Unmet> {
    BINDINGS.iter().find_map(|check| check(guest))
}

/// Why the guest would not run on this node.
pub fn obstacle(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    REQUIREMENTS.iter().filter_map(|check| check(guest, node)).find(|unmet| unmet.is_certain)
}

/// Why it might not, for all that pitlane can see.
pub fn doubts(guest: &GuestNeeds, node: &NodeOffer) -> Vec<Unmet> {
    REQUIREMENTS.iter().filter_map(|check| check(guest, node)).filter(|unmet| !unmet.is_certain).collect()
}
