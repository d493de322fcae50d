//! Compares interfaces, their settings and their links.

use std::collections::BTreeSet;

use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::{InterfaceKind, NetworkInterface, NodeNetwork};
use pitlane_model::wait::{DifferenceKind, NodeDifference};

/// Followed by a guest's ID, these name the devices that come and go with that guest.
const GUEST_DEVICE_PREFIXES: [&str; 5] = ["tap", "veth", "fwbr", "fwpr", "fwln"];
const VLAN_ID_MAX: u16 = 4094;

/// Compares the whole network of one node at two times.
pub(super) fn compare_interfaces(baseline: &NodeDescription, current: &NodeDescription) -> Vec<NodeDifference> {
    let mut found = compare_bridges(baseline, current);
    let (Some(before), Some(after)) = (baseline.network(), current.network()) else { return found };

    for (name, interface) in working_interfaces(before) {
        let is_bridge = interface.kind.is_bridge();
        match find_failure(name, after) {
            Some(_) if is_bridge => continue,
            Some(failure) if !is_superseded(name, interface, before, after) => {
                found.push(failure);
                continue;
            }
            None if !is_bridge && !baseline.has_hidden_settings() => {
                found.extend(find_smaller_mtu(name, before, after));
                found.extend(find_smaller_bond(name, interface, after));
            }
            _ => {}
        }

        if !baseline.has_hidden_settings() && after.staged_changes.is_none() && before.staged_changes.is_none() {
            found.extend(find_changed_settings(name, interface, after));
            found.extend(find_exchanged_uplink(name, before, after));
        }

        found.extend(find_unreadable_vnet(name, interface, after));
        found.extend(find_doubtful_port(name, interface, current));
        found.extend(find_lost_address(name, interface, after));
    }
    found
}

pub(super) fn compare_bridges(expected: &NodeDescription, current: &NodeDescription) -> Vec<NodeDifference> {
    let Some(before) = expected.network() else { return Vec::new() };
    let Some(after) = current.network() else {
        return vec![NodeDifference::new(DifferenceKind::Unreadable, "network", "the interfaces cannot be read")];
    };
    let mut found = Vec::new();
    for (name, bridge) in working_interfaces(before).filter(|(_, interface)| interface.kind.is_bridge()) {
        if let Some(failure) = find_failure(name, after) {
            found.push(failure);
        } else if !expected.has_hidden_settings() {
            found.extend(find_removed_uplink(name, bridge, after));
            found.extend(find_lost_vlans(name, before, after));
            found.extend(find_smaller_mtu(name, before, after));
        }
    }
    found.extend(working_interfaces(before).filter_map(|(name, old)| find_pending_vnet(name, old, after)));
    found
}

pub(super) fn find_lost_links(before: &NodeLinks, current: &NodeDescription) -> Vec<NodeDifference> {
    let Some(after) = &current.links else { return Vec::new() };
    let mut lost: Vec<&String> = before.bridges.difference(&after.bridges).collect();
    if let (Some(old_ports), Some(ports)) = (&before.ports, &after.ports) {
        // The ports of a new card may have other names.
        let is_replaced = |port: &str| {
            ports.len() >= old_ports.len() && current.network().is_some_and(|network| !is_in_use(port, network))
        };
        let is_linked_under_new_name = |port: &str| {
            let interface = current.network().and_then(|network| network.interfaces.get(port));
            interface.is_some_and(|interface| !interface.kernel_names.is_disjoint(ports))
        };
        lost.extend(old_ports.difference(ports).filter(|port| !is_replaced(port) && !is_linked_under_new_name(port)));
    }
    lost.retain(|name| !is_guest_device(name));

    let lost =
        lost.into_iter().map(|name| NodeDifference::new(DifferenceKind::Link, name, format!("{name} has no link")));
    lost.chain(find_ports_missing_from_bonds(before, after)).chain(find_slower_ports(before, after)).collect()
}

/// Only the number of ports counts: a new card has other names, and LACP may choose the other of two switches.
fn find_ports_missing_from_bonds(before: &NodeLinks, after: &NodeLinks) -> Vec<NodeDifference> {
    let mut found = Vec::new();
    for (bond, old_ports) in &before.bonds {
        let Some(ports) = after.bonds.get(bond).filter(|ports| ports.len() < old_ports.len()) else { continue };
        let describe = |port| NodeDifference::new(DifferenceKind::Link, port, format!("{port} is missing from {bond}"));
        found.extend(old_ports.difference(ports).map(describe));
    }
    found
}

fn find_slower_ports(before: &NodeLinks, after: &NodeLinks) -> Vec<NodeDifference> {
    let slower = before.speeds_mbit.iter().filter_map(|(port, expected)| {
        let speed = after.speeds_mbit.get(port).filter(|speed| *speed < expected)?;
        let text = format!("{port} runs at {speed} Mbit/s instead of {expected}");
        Some(NodeDifference::new(DifferenceKind::Link, port, text))
    });
    slower.collect()
}

fn working_interfaces(network: &NodeNetwork) -> impl Iterator<Item = (&String, &NetworkInterface)> {
    network.interfaces.iter().filter(move |(name, _)| network.is_working(name) && !is_guest_device(name))
}

fn is_guest_device(name: &str) -> bool {
    let mut rests = GUEST_DEVICE_PREFIXES.into_iter().filter_map(|prefix| name.strip_prefix(prefix));
    rests.any(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))
}

fn find_failure(name: &str, network: &NodeNetwork) -> Option<NodeDifference> {
    let state = match network.interfaces.get(name) {
        None => "is missing",
        Some(interface) if !interface.is_active => "is down",
        Some(_) if !network.is_working(name) => "has no working uplink",
        Some(_) => return None,
    };
    Some(NodeDifference::new(DifferenceKind::Interface, name, format!("{name} {state}")))
}

fn find_pending_vnet(name: &str, old: &NetworkInterface, after: &NodeNetwork) -> Option<NodeDifference> {
    let was_pending = old.vnet.as_ref().is_some_and(|vnet| vnet.is_pending);
    let is_pending = after.interfaces.get(name)?.vnet.as_ref()?.is_pending;
    (is_pending && !was_pending).then(|| changed_setting(name, "pending", "needs the SDN configuration to be applied"))
}

/// The list of interfaces calls every VNet active, so only its status shows that it works.
fn find_unreadable_vnet(name: &str, old: &NetworkInterface, after: &NodeNetwork) -> Option<NodeDifference> {
    let has_status = |interface: &NetworkInterface| interface.vnet.as_ref().is_some_and(|vnet| !vnet.is_status_unread);
    if !has_status(old) || has_status(after.interfaces.get(name)?) {
        return None;
    }
    let text = format!("the status of the virtual network {name} cannot be read");
    Some(NodeDifference::new(DifferenceKind::Unreadable, format!("{name}-status"), text))
}

/// A port that was known to be up may have been renamed. Only its link proves that.
fn find_doubtful_port(name: &str, old: &NetworkInterface, current: &NodeDescription) -> Option<NodeDifference> {
    let port = current.network()?.interfaces.get(name).filter(|port| port.may_be_down && !old.may_be_down)?;
    let linked = current.links.as_ref().and_then(|links| links.ports.as_ref());
    let lacks_proof = linked.is_none_or(|linked| linked.is_disjoint(&port.kernel_names));
    lacks_proof.then(|| NodeDifference::new(DifferenceKind::Interface, name, format!("{name} is down or renamed")))
}

/// Whether the configuration has dropped a port or VLAN for one with another name. An unused card that has vanished
/// is reported by the comparison of parts.
fn is_superseded(name: &str, interface: &NetworkInterface, before: &NodeNetwork, after: &NodeNetwork) -> bool {
    let has_successor = working_interfaces(after)
        .any(|(new_name, new)| new.kind == interface.kind && find_failure(new_name, before).is_some());
    match interface.kind {
        _ if is_in_use(name, after) => false,
        InterfaceKind::Port => has_successor || !after.interfaces.contains_key(name),
        InterfaceKind::Vlan => has_successor,
        _ => false,
    }
}

fn is_in_use(name: &str, network: &NodeNetwork) -> bool {
    network.interfaces.get(name).is_some_and(|interface| !interface.addresses.is_empty())
        || network.interfaces.values().any(|interface| interface.uplinks.contains(name))
}

fn find_removed_uplink(name: &str, bridge: &NetworkInterface, after: &NodeNetwork) -> Option<NodeDifference> {
    let is_removed = !bridge.uplinks.is_empty() && after.interfaces.get(name)?.uplinks.is_empty();
    is_removed.then(|| changed_setting(name, "ports", "has no port"))
}

fn find_smaller_bond(name: &str, interface: &NetworkInterface, after: &NodeNetwork) -> Option<NodeDifference> {
    let expected = interface.uplinks.len();
    let count = after.interfaces.get(name)?.uplinks.len();
    (count < expected).then(|| changed_setting(name, "ports", &format!("has {count} of its {expected} ports")))
}

fn find_lost_vlans(name: &str, before: &NodeNetwork, after: &NodeNetwork) -> Option<NodeDifference> {
    if before.interfaces.get(name)?.is_vlan_aware && !after.interfaces.get(name)?.is_vlan_aware {
        return Some(changed_setting(name, "vlans", "is not VLAN-aware"));
    }
    // The usual cases need no search through all IDs.
    if before == after || after.interfaces.values().all(|interface| interface.vlans.is_none()) {
        return None;
    }
    let mut lost =
        (1..=VLAN_ID_MAX).filter(|id| !after.is_vlan_carried(name, *id) && before.is_vlan_carried(name, *id));
    let first = lost.next()?;
    let state = match lost.count() {
        0 => format!("does not carry VLAN {first}"),
        more => format!("does not carry VLAN {first} and {more} more"),
    };
    Some(changed_setting(name, "vlans", &state))
}

fn find_smaller_mtu(name: &str, before: &NodeNetwork, after: &NodeNetwork) -> Option<NodeDifference> {
    let expected = before.effective_mtu(name);
    let mtu = after.effective_mtu(name);
    (mtu < expected).then(|| changed_setting(name, "mtu", &format!("has MTU {mtu} instead of {expected}")))
}

fn find_changed_settings(name: &str, old: &NetworkInterface, after: &NodeNetwork) -> Vec<NodeDifference> {
    let Some(new) = after.interfaces.get(name) else { return Vec::new() };
    let keywords: BTreeSet<&String> = old.settings.keys().chain(new.settings.keys()).collect();
    let mut found = Vec::new();
    for keyword in keywords {
        let expected = old.settings.get(keyword).map_or("none", String::as_str);
        let value = new.settings.get(keyword).map_or("none", String::as_str);
        let follows_address = keyword.starts_with("netmask") && old.addresses != new.addresses;
        if value != expected && !follows_address {
            found.push(changed_setting(name, keyword, &format!("has {keyword} {value} instead of {expected}")));
        }
    }
    found
}

/// A port of a new card may replace a port. One that served another interface or another VLAN leads elsewhere, and so
/// may one that replaces a working bond.
fn find_exchanged_uplink(name: &str, before: &NodeNetwork, after: &NodeNetwork) -> Option<NodeDifference> {
    let old = &before.interfaces.get(name)?.uplinks;
    let has_other_vlan = |port: &str| !old.iter().any(|former| former.split('.').skip(1).eq(port.split('.').skip(1)));
    let new = &after.interfaces.get(name)?.uplinks;
    let has_left_working_bond = working_interfaces(after).any(|(former, interface)| {
        interface.kind == InterfaceKind::Bond && old.contains(former) && !new.contains(former)
    });
    let mut added = new.difference(old);
    let port = added
        .find(|port| has_left_working_bond || is_in_use(port, before) || (!old.is_empty() && has_other_vlan(port)))?;
    Some(changed_setting(name, "uplink", &format!("has another uplink, {port}")))
}

/// An address may move to another interface.
fn find_lost_address(name: &str, interface: &NetworkInterface, after: &NodeNetwork) -> Option<NodeDifference> {
    let is_kept = |address: &str| working_interfaces(after).any(|(_, other)| other.addresses.contains(address));
    let lost = interface.addresses.iter().find(|address| !is_kept(address))?;
    Some(changed_setting(name, "address", &format!("has lost the address {lost}")))
}

/// A setting has a name of its own, so that accepting it does not accept a failure of the whole interface.
fn changed_setting(interface: &str, setting: &str, state: &str) -> NodeDifference {
    NodeDifference::new(
        DifferenceKind::NetworkSetting,
        format!("{interface}-{setting}"),
        format!("{interface} {state}"),
    )
}
