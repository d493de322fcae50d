//! Checks a VNet of Proxmox's SDN: its status on the node, and the bridge and VLAN of its zone.

use pitlane_model::observed::{NetworkCard, NetworkInterface, NodeNetwork};
use pitlane_model::wait::TargetRisk;

use super::bridges::find_defect;
use super::needs::{GuestNeeds, NodeOffer};
use super::vlans::check_card;
use super::{UnmetRequirement, most_certain};

pub(super) fn find_vnet_defect(
    name: &str,
    guest: &GuestNeeds,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let on_target = network.interfaces.get(name)?;
    let on_source = guest.source_network().and_then(|source| source.interfaces.get(name));
    // A zone is the same on all nodes, so one reading is enough.
    let detail = on_target.vnet.as_ref().or_else(|| on_source?.vnet.as_ref());

    let uplink = detail.and_then(|detail| {
        Some(NetworkCard { bridge: detail.bridge.clone()?, tag: detail.vlan, ..NetworkCard::default() })
    });
    let below = match uplink {
        Some(uplink) => find_uplink_defect(&uplink, guest, node, network).map(|unmet| UnmetRequirement {
            reason: format!("{} (for the virtual network {name})", unmet.reason),
            ..unmet
        }),
        None => guest.source_network().and_then(|source| find_any_lost_bridge(name, source, node, network)),
    };

    let status = find_bad_status(name, on_source, on_target, node).map(|unmet| unmet.unless_declared(name, guest));
    most_certain(below.into_iter().chain(status))
}

fn find_bad_status(
    name: &str,
    on_source: Option<&NetworkInterface>,
    on_target: &NetworkInterface,
    node: &NodeOffer,
) -> Option<UnmetRequirement> {
    let remedy = || format!("apply the SDN configuration, and read the log of the network reload on {}", node.name);
    // An error that the guest's own node shows too does not keep the guest from working.
    if !on_target.is_active && on_source.is_none_or(|vnet| vnet.is_active) {
        return Some(UnmetRequirement::new_certain(
            format!("reports an error for the virtual network {name}"),
            remedy(),
        ));
    }
    let is_pending = on_target.vnet.as_ref()?.is_pending;
    is_pending.then(|| {
        UnmetRequirement::new_risk(
            TargetRisk::Network,
            format!("has not applied the configuration of {name}"),
            remedy(),
        )
    })
}

/// The VNet is attached to its zone's bridge like a network card with a VLAN tag.
fn find_uplink_defect(
    uplink: &NetworkCard,
    guest: &GuestNeeds,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let bridge = &uplink.bridge;
    if !network.interfaces.contains_key(bridge) {
        let is_visible = guest.source_network()?.interfaces.contains_key(bridge);
        let remedy = format!("create {bridge} on {}", node.name);
        return is_visible.then(|| {
            UnmetRequirement::new_certain(format!("has no bridge {bridge}"), remedy).unless_declared(bridge, guest)
        });
    }
    let broken = find_defect(bridge, guest, node, network);
    most_certain(broken.into_iter().chain(check_card(uplink, guest, node, network)))
}

/// Any bridge may carry a VNet whose zone is routed or could not be read.
fn find_any_lost_bridge(
    vnet: &str,
    source: &NodeNetwork,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let (bridge, _) = source.interfaces.iter().find(|(name, interface)| {
        let may_carry_vnet = interface.kind.is_bridge() && !interface.uplinks.is_empty();
        may_carry_vnet
            && !(network.interfaces.contains_key(*name) && network.is_working(name))
            && source.is_working(name)
    })?;
    Some(UnmetRequirement::new_risk(
        TargetRisk::Network,
        format!("has no working bridge {bridge}, which the virtual network {vnet} may use"),
        format!("repair {bridge} on {}, if the SDN zone of {vnet} uses it", node.name),
    ))
}
