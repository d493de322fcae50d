//! Every bridge of the guest exists on the node. Bridges are listed only with `SDN.Audit`, so a node that shows none is not judged.

use super::{GuestNeeds, NodeOffer, Unmet};

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let offered = &node.machine?.bridges;
    let bridge = guest.bridges.iter().find(|bridge| !offered.is_empty() && !offered.contains(**bridge))?;
    let remedy = format!("create {bridge} on {}, or connect guest {} to another bridge", node.name, guest.id);
    Some(Unmet::certain(format!("has no bridge {bridge}"), remedy))
}
