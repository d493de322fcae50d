//! Signs that a bridge of the same name does not lead to the guest's network. None is a proof, so each makes the node doubtful.

use std::collections::BTreeSet;

use pitlane_model::observed::{InterfaceKind, NetworkInterface, NodeNetwork};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::TargetRisk;

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};
use super::uplink_tags::vlan_id_in_name;
use crate::view::ConversionResult;

pub(super) fn find_signs_of_other_segment(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    if guest.is_going_home {
        return None;
    }
    let source = guest.source_network()?;
    let machine = node.machine?;
    let target = machine.network.as_ref()?;

    for &name in &guest.bridges {
        if guest.is_declared_on_every_node(name) || guest.requirements.disconnected_bridges.contains(name) {
            continue;
        }

        let is_linked = machine.links().is_some_and(|links| links.bridges.contains(name));
        let sign = find_other_vxlan(name, source, target)
            .or_else(|| find_diverted_vlan(name, guest, source, target))
            .or_else(|| if is_linked { None } else { find_unlisted_ports(name, source, target) })
            .or_else(|| find_other_subnet(name, source, target));
        if let Some(reason) = sign {
            let remedy = format!("configure {name} alike on both nodes, or add it to packing.every_node_offers");
            return Some(UnmetRequirement::new_risk(TargetRisk::Network, reason, remedy));
        }
    }
    None
}

fn find_other_vxlan(bridge: &str, source: &NodeNetwork, target: &NodeNetwork) -> Option<String> {
    let offered = vxlan_ids(bridge, target);
    let lost = vxlan_ids(bridge, source).into_iter().find(|id| !offered.is_empty() && !offered.contains(id))?;
    Some(format!("connects {bridge} to VXLAN {} instead of VXLAN {lost}", format_list(&offered)))
}

fn vxlan_ids(bridge: &str, network: &NodeNetwork) -> BTreeSet<String> {
    let names = network.names_on_path(bridge);
    names.into_iter().filter_map(|name| network.interfaces.get(name)?.settings.get("vxlan-id").cloned()).collect()
}

/// A VLAN interface on a bridge's port gets the packets of its VLAN before the bridge does.
fn find_diverted_vlan(bridge: &str, guest: &GuestNeeds, source: &NodeNetwork, target: &NodeNetwork) -> Option<String> {
    let on_source = vlan_interfaces_on_ports(bridge, source);
    let (vlan, interface) = vlan_interfaces_on_ports(bridge, target).into_iter().find(|(vlan, _)| {
        let mut cards = guest.network_cards().filter(|card| card.bridge == bridge);
        cards.any(|card| card.tag == Some(*vlan) || card.trunks.contains(*vlan))
            && on_source.iter().all(|(other, _)| other != vlan)
    })?;
    Some(format!("has the interface {interface}, which takes VLAN {vlan} away from {bridge}"))
}

fn vlan_interfaces_on_ports(bridge: &str, network: &NodeNetwork) -> Vec<(u16, String)> {
    let Some(bridge) = network.interfaces.get(bridge).filter(|bridge| bridge.is_vlan_aware) else { return Vec::new() };
    let on_ports = network.interfaces.iter().filter(|(_, interface)| {
        interface.kind == InterfaceKind::Vlan && interface.is_active && !interface.uplinks.is_disjoint(&bridge.uplinks)
    });
    on_ports.filter_map(|(name, interface)| Some((vlan_id(name, interface)?, name.clone()))).collect()
}

fn vlan_id(name: &str, interface: &NetworkInterface) -> Option<u16> {
    let configured = interface.settings.get("vlan-id").map(String::as_str);
    let text = configured.or_else(|| vlan_id_in_name(name))?;
    text.parse::<u16>().into_option()
}

/// Such a port is either gone, or configured in a file that Proxmox does not read.
fn find_unlisted_ports(bridge: &str, source: &NodeNetwork, target: &NodeNetwork) -> Option<String> {
    let ports = &target.interfaces.get(bridge)?.uplinks;
    let is_new = is_any_listed(&source.interfaces.get(bridge)?.uplinks, source) && !is_any_listed(ports, target);
    (is_new && !ports.is_empty()).then(|| format!("lists no port of {bridge} as an interface ({})", format_list(ports)))
}

fn is_any_listed(ports: &BTreeSet<String>, network: &NodeNetwork) -> bool {
    ports.iter().any(|port| network.interface_or_parent(port).is_some())
}

fn find_other_subnet(bridge: &str, source: &NodeNetwork, target: &NodeNetwork) -> Option<String> {
    // `local_networks` compares the addresses of a bridge without ports.
    let on_source = source.interfaces.get(bridge).filter(|bridge| !bridge.uplinks.is_empty())?;
    let on_target = target.interfaces.get(bridge).filter(|bridge| bridge.is_in_other_subnet_than(on_source))?;
    let offered = format_list(&on_target.addresses);
    let expected = format_list(&on_source.addresses);
    Some(format!("has {offered} on {bridge}, outside the subnet of {expected} on the guest's node"))
}
