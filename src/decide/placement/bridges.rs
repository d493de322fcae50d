//! Checks that every bridge of the guest exists on the node. Bridges are listed only with `SDN.Audit`, so a node that
//! shows none is not checked.

use super::{GuestNeeds, NodeOffer, UnmetRequirement};

pub(super) fn find_missing_bridge(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let offered = &node.machine?.bridges;
    let bridge = guest.bridges.iter().find(|bridge| !offered.is_empty() && !offered.contains(**bridge))?;
    let remedy = format!("create {bridge} on {}, or connect guest {} to another bridge", node.name, guest.id);
    Some(UnmetRequirement::new_certain(format!("has no bridge {bridge}"), remedy))
}
