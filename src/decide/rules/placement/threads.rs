//! Proxmox does not start a virtual machine whose sockets × cores exceed the node's threads, not even as a migration's
//! target.

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_cpu_thread_shortage(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let vcpus = guest.requirements.vcpus?;
    let threads = node.row.capacity?.cores;
    (threads > 0 && vcpus > threads).then(|| {
        let remedy = format!("give guest {} at most {threads} vCPUs (sockets × cores) and restart it", guest.id);
        UnmetRequirement::new_certain(format!("has {threads} threads, fewer than the guest's {vcpus} vCPUs"), remedy)
    })
}
