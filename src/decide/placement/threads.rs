//! Proxmox starts no virtual machine whose sockets × cores exceed the node's threads, also not as the target of a migration.

use super::{GuestNeeds, NodeOffer, Unmet};

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let (vcpus, threads) = (guest.requirements.vcpus?, node.row.capacity?.cores);
    (threads > 0 && vcpus > threads).then(|| {
        let remedy =
            format!("give guest {} at most {threads} vCPUs (sockets × cores) and restart it", guest.id);
        Unmet::certain(format!("has {threads} threads, fewer than the guest's {vcpus} vCPUs"), remedy)
    })
}
