//! Checks that a bridge has a carrier, where the node's script can tell. Proxmox shows a port without one as active.

use pitlane_model::wait::TargetRisk;

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_missing_link(bridge: &str, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    // The health checks read the links of a node that returns, and a recovery reads none.
    if guest.is_going_home || guest.is_recovery_after_node_failure() {
        return None;
    }
    // The guest's cards on this bridge are disconnected, so it needs no link there.
    if guest.requirements.disconnected_bridges.contains(bridge) {
        return None;
    }

    let machine = node.machine?;
    let remedy = || format!("check the ports and cables of {bridge} on {} (ip -br link shows them)", node.name);
    if machine.is_unlinked(bridge) {
        return Some(UnmetRequirement {
            reason: format!("has no link on {bridge}"),
            remedy: remedy(),
            // A guest that is cut off already loses nothing.
            is_certain: guest.source_machine.is_none_or(|source| !source.is_unlinked(bridge)),
            risk: None,
        });
    }

    let is_linked = machine.links().is_some_and(|links| links.bridges.contains(bridge));
    if is_linked || machine.network.as_ref()?.is_certainly_working(bridge) {
        return None;
    }
    // If the guest's own node shows the same, the cluster names its ports this way.
    guest.source_network()?.is_certainly_working(bridge).then(|| {
        let reason = format!("has a port on {bridge} that is down or configured by an alternative name");
        UnmetRequirement::new_risk(TargetRisk::Network, reason, remedy())
    })
}
