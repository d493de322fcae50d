//! A bridge without ports, or a VNet of a simple zone, ends at its node. The one of the same name on another node is
//! another network, unless routes or tunnels that the API does not show connect the two.

use pitlane_model::observed::{InterfaceKind, NetworkInterface, NodeNetwork};
use pitlane_model::wait::TargetRisk;

use super::needs::{GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

pub(super) fn find_node_local_network(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    if guest.is_going_home || node.name == guest.source {
        return None;
    }
    most_certain(guest.bridges.iter().filter_map(|name| check_bridge(name, guest, node)))
}

fn check_bridge(name: &str, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let source = guest.source_network()?;
    let bridge = source.interfaces.get(name)?;
    let unknown_type = bridge.vnet.as_ref().and_then(|vnet| vnet.unknown_zone_type.as_ref());
    if (unknown_type.is_none() && !is_node_local(bridge, source)) || guest.is_declared_on_every_node(name) {
        return None;
    }

    let remedy = format!(
        "connect guest {} to a network that spans the nodes; if {name} works on every node, add it to packing.every_node_offers",
        guest.id
    );
    if let Some(kind) = unknown_type {
        let reason = format!("may have a separate {name}: pitlane does not know the type {kind} of its SDN zone");
        return Some(UnmetRequirement::new_certain(reason, remedy));
    }

    let on_target = node.machine.and_then(|machine| machine.network.as_ref()?.interfaces.get(name));
    // The node's address on such a bridge is the gateway of its guests.
    if let Some(gateway) = on_target.and_then(|target| bridge.addresses.difference(&target.addresses).next()) {
        let reason = format!("lacks the gateway {gateway} of {name}, which exists only inside {}", guest.source);
        return Some(UnmetRequirement::new_certain(reason, remedy));
    }

    let reason = format!("has a separate {name}, without the guests, routes and port forwards on {}", guest.source);
    Some(UnmetRequirement::new_risk(TargetRisk::Network, reason, remedy))
}

pub(crate) fn list_node_local_bridges(network: &NodeNetwork) -> impl Iterator<Item = &String> {
    network.interfaces.iter().filter(|(_, bridge)| is_node_local(bridge, network)).map(|(name, _)| name)
}

fn is_node_local(bridge: &NetworkInterface, network: &NodeNetwork) -> bool {
    let Some(vnet) = &bridge.vnet else { return is_portless_bridge(bridge) };
    let zone_bridge = vnet.bridge.as_ref().and_then(|name| network.interfaces.get(name));
    vnet.is_node_local || zone_bridge.is_some_and(is_portless_bridge)
}

fn is_portless_bridge(interface: &NetworkInterface) -> bool {
    matches!(interface.kind, InterfaceKind::Bridge | InterfaceKind::OvsBridge) && interface.uplinks.is_empty()
}
