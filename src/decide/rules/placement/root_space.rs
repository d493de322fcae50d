//! Checks that the node's root file system has space. Proxmox moves a container to a full node, where it cannot start.

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_full_root(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    // The health checks cover a node that returns, and an operator may have accepted the difference.
    if guest.is_going_home {
        return None;
    }
    node.machine?.is_root_full.then(|| {
        let remedy = format!("free space on the root file system of {}", node.name);
        UnmetRequirement::new_certain("has a full or nearly full root file system".to_owned(), remedy)
    })
}
