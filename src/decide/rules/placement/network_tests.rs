//! Tests of the requirements for bridges, VLANs and MTU.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestDetail, NodeCapabilities, NodeStatus};
use serde_json::{Value, json};

use super::*;
use crate::fixture::running_vm_on;

/// A node whose `vmbr1` is active and has a port, except as `changes` says.
fn machine_with_bridge(changes: &Value) -> NodeCapabilities {
    let mut bridge = json!({"kind": "bridge", "is_active": true, "uplinks": ["eno1"]});
    bridge.as_object_mut().expect("an object").extend(changes.as_object().expect("an object").clone());
    let mut network = json!({"interfaces": {"vmbr1": bridge, "down0": {}}, "staged_changes": changes["staged"]});
    if let Some(zone_bridge) = changes.get("vmbr2") {
        network["interfaces"]["vmbr2"] = zone_bridge.clone();
    }
    let network = serde_json::from_value(network).expect("a network");
    NodeCapabilities { bridges: ["vmbr1".to_owned()].into(), network, ..NodeCapabilities::default() }
}

/// Why a running virtual machine with this card must not move; empty if it may.
fn describe_unmet_requirement(mut card: Value, source: &Value, target: &Value) -> String {
    card["bridge"] = json!("vmbr1");
    let requirements = serde_json::from_value(json!({"network_cards": [card]})).expect("requirements");
    let detail = GuestDetail { requirements, bridges: ["vmbr1".to_owned()].into(), ..GuestDetail::default() };
    let row =
        NodeStatus { online: true, address: None, capacity: None, architecture: None, storages: Default::default() };
    let guest = running_vm_on("pve1");
    let source = machine_with_bridge(source);
    let target = machine_with_bridge(target);
    let offer = NodeOffer { name: &guest.node, row: &row, machine: Some(&source) };
    let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, offer);
    let unmet = find_unmet_requirement(&needs, &NodeOffer { machine: Some(&target), ..offer });
    unmet.map_or_else(String::new, |unmet| unmet.reason)
}

#[test]
fn a_target_must_offer_what_the_card_has_on_its_own_node() {
    let plain = json!({});
    let few = json!({"is_vlan_aware": true, "vlans": [[2, 99]]});
    let more = json!({"is_vlan_aware": true, "vlans": [[2, 99], [210, 220]]});
    let portless = json!({"uplinks": []});
    let broken = json!({"uplinks": ["down0"]});
    let vlan_20 = json!({"uplinks": ["eno1.20"]});
    let vlan_30 = json!({"uplinks": ["eno1.30"]});
    let jumbo = json!({"mtu": 9000});
    let pinned = json!({"uplinks": ["down0"], "staged": ["uplinks"]});
    let staged = json!({"mtu": 9000, "staged": ["vlans", "mtu"]});
    for (card, source, target, expected) in [
        (json!({"tag": 210}), &more, &plain, ""),
        (json!({"tag": 210}), &more, &few, "does not carry VLAN 210 on vmbr1"),
        (json!({"trunks": [[1, 4094]]}), &more, &few, "does not carry VLAN 210 on vmbr1"),
        (json!({"trunks": [[1, 4094]]}), &few, &few, ""),
        (json!({"tag": 210}), &more, &staged, "has staged changes to its VLANs, so those of vmbr1 are unknown"),
        (json!({"mtu": 9000}), &jumbo, &staged, "has a staged change of an MTU, so that of vmbr1 is unknown"),
        (json!({}), &vlan_20, &vlan_30, "connects vmbr1 to VLAN 30 instead of VLAN 20"),
        (json!({}), &vlan_20, &plain, ""),
        (json!({}), &plain, &staged, ""),
        (json!({}), &plain, &portless, "has no port on vmbr1"),
        (json!({}), &portless, &portless, ""),
        (json!({}), &plain, &broken, "has no working uplink on vmbr1 (down0)"),
        (json!({}), &broken, &broken, ""),
        (json!({}), &plain, &pinned, ""),
        (json!({"mtu": 1}), &jumbo, &plain, "has MTU 1500 on vmbr1, less than the guest's 9000"),
        (json!({"mtu": 1500}), &jumbo, &plain, ""),
    ] {
        assert_eq!(
            describe_unmet_requirement(card.clone(), source, target),
            expected,
            "{card} from {source} to {target}"
        );
    }
}

#[test]
fn a_vnet_needs_the_bridge_and_vlan_of_its_zone() {
    let without_bridge = json!({"kind": "virtual-network", "vnet": {"bridge": "vmbr2", "vlan": 210}});
    let vnet_on = |port: &str, last_vlan: u16| {
        let mut vnet = without_bridge.clone();
        vnet["vmbr2"] = json!({"kind": "bridge", "is_active": true, "uplinks": [port], "vlans": [[2, last_vlan]]});
        vnet
    };
    let healthy = vnet_on("eno2", 4094);
    let mut failed = healthy.clone();
    failed["is_active"] = json!(false);
    for (source, target, expected) in [
        (&healthy, &healthy, ""),
        (&healthy, &without_bridge, "has no bridge vmbr2 (for the virtual network vmbr1)"),
        (&without_bridge, &without_bridge, ""),
        (&healthy, &vnet_on("eno2", 99), "does not carry VLAN 210 on vmbr2 (for the virtual network vmbr1)"),
        (&healthy, &vnet_on("down0", 4094), "has no working uplink on vmbr2 (down0) (for the virtual network vmbr1)"),
        (&healthy, &failed, "reports an error for the virtual network vmbr1"),
        (&failed, &failed, ""),
    ] {
        assert_eq!(describe_unmet_requirement(json!({}), source, target), expected, "from {source} to {target}");
    }
}

#[test]
fn a_network_inside_one_node_is_refused_without_its_gateway_and_warned_of_with_it() {
    let routed = |address: &str| json!({"uplinks": [], "addresses": [address]});
    let vnet = |is_local: bool| json!({"kind": "virtual-network", "uplinks": [], "vnet": {"is_node_local": is_local}});
    let of_unknown_zone = json!({"kind": "virtual-network", "uplinks": [], "vnet": {"unknown_zone_type": "geneve"}});
    let detail = GuestDetail { bridges: ["vmbr1".to_owned()].into(), ..GuestDetail::default() };
    let row =
        NodeStatus { online: true, address: None, capacity: None, architecture: None, storages: Default::default() };
    let guest = running_vm_on("pve1");
    let to = NodeName::from("pve2");
    for (source, target, is_certain) in [
        (routed("192.0.2.1"), routed("198.51.100.1"), Some(true)),
        (routed("192.0.2.1"), routed("192.0.2.1"), Some(false)),
        (json!({"addresses": ["192.0.2.1"]}), json!({"addresses": ["192.0.2.2"]}), None),
        (vnet(true), vnet(true), Some(false)),
        (vnet(false), vnet(false), None),
        (of_unknown_zone.clone(), of_unknown_zone.clone(), Some(true)),
    ] {
        let source = machine_with_bridge(&source);
        let target = machine_with_bridge(&target);
        let offer = NodeOffer { name: &guest.node, row: &row, machine: Some(&source) };
        let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, offer);
        let target = NodeOffer { name: &to, row: &row, machine: Some(&target) };
        let check = |needs: &GuestNeeds| local_networks::find_node_local_network(needs, &target);
        assert_eq!(check(&needs).map(|unmet| unmet.is_certain), is_certain, "{source:?}");
        assert_eq!(check(&GuestNeeds { is_going_home: true, ..needs.clone() }), None);
        assert_eq!(check(&GuestNeeds { declared_offers: Some(&detail.bridges), ..needs }), None);
    }
}

/// `Some(true)` if the target is ruled out for a virtual machine on `vmbr1`, and `Some(false)` for a warning.
fn is_ruled_out(requirements: &Value, source: &NodeCapabilities, target: &NodeCapabilities) -> Option<bool> {
    worst_finding(requirements, source, target, false).map(|unmet| unmet.is_certain)
}

fn worst_finding(
    requirements: &Value,
    source: &NodeCapabilities,
    target: &NodeCapabilities,
    is_declared: bool,
) -> Option<UnmetRequirement> {
    let requirements = serde_json::from_value(requirements.clone()).expect("requirements");
    let detail = GuestDetail { requirements, bridges: ["vmbr1".to_owned()].into(), ..GuestDetail::default() };
    let row =
        NodeStatus { online: true, address: None, capacity: None, architecture: None, storages: Default::default() };
    let guest = running_vm_on("pve1");
    let offer = NodeOffer { name: &guest.node, row: &row, machine: Some(source) };
    let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, offer);
    let needs = GuestNeeds { declared_offers: is_declared.then_some(&detail.bridges), ..needs };
    let target = NodeOffer { machine: Some(target), ..offer };
    most_certain(REQUIREMENTS.iter().chain(&DOUBTS).filter_map(|check| check(&needs, &target)))
}

#[test]
fn fewer_vlans_are_a_warning_for_a_connected_card_without_a_tag() {
    let [few, all] = [10, 4094].map(|last| machine_with_bridge(&json!({"is_vlan_aware": true, "vlans": [[2, last]]})));
    assert_eq!(is_ruled_out(&json!({}), &all, &few), Some(false));
    assert_eq!(is_ruled_out(&json!({}), &few, &all), None);
    assert_eq!(is_ruled_out(&json!({"network_cards": [{"bridge": "vmbr1", "tag": 5}]}), &all, &few), None);
    assert_eq!(is_ruled_out(&json!({"disconnected_bridges": ["vmbr1"]}), &all, &few), None);
}

#[test]
fn a_filtered_card_needs_the_firewall_that_runs_on_its_own_node() {
    let unread = machine_with_bridge(&json!({}));
    let filtered = json!({"uses_firewall": true});
    for (service, expected) in [("pve-firewall", Some(true)), ("proxmox-firewall", Some(false)), ("lxcfs", None)] {
        let [running, dead] = [true, false]
            .map(|runs| NodeCapabilities { services: [(service.to_owned(), runs)].into(), ..unread.clone() });
        assert_eq!(is_ruled_out(&filtered, &running, &dead), expected, "{service}");
        assert_eq!(is_ruled_out(&filtered, &dead, &dead), None);
        assert_eq!(is_ruled_out(&filtered, &running, &unread), expected.and(Some(false)), "{service}");
        assert_eq!(is_ruled_out(&json!({}), &running, &dead), None);
    }
}

#[test]
fn the_links_decide_about_a_port_that_may_have_another_name() {
    let ordinary = machine_with_bridge(&json!({}));
    let machine_with_links = |links: Value| {
        let port = json!({"kind": "port", "is_active": true, "may_be_down": true, "kernel_names": ["enp9s0"]});
        let mut machine = machine_with_bridge(&json!({"uplinks": ["lan0"]}));
        let network = machine.network.as_mut().expect("a network");
        network.interfaces.insert("lan0".to_owned(), serde_json::from_value(port).expect("a port"));
        let reading = json!({"asked_at": "2026-03-27T02:00:00Z", "links": links});
        machine.link_reading = serde_json::from_value(reading).expect("a reading");
        machine
    };
    let linked = machine_with_links(json!({"bridges": ["vmbr1"], "ports": ["enp9s0"]}));
    let unlinked = machine_with_links(json!({"bridges": [], "ports": []}));
    let unread = machine_with_links(Value::Null);
    assert!(worst_finding(&json!({}), &ordinary, &unlinked, true).expect("no link").is_certain);
    for (source, target, expected) in [
        (&ordinary, &linked, None),
        (&ordinary, &unlinked, Some(true)),
        (&unlinked, &unlinked, Some(false)),
        (&ordinary, &unread, Some(false)),
        (&unread, &unread, None),
    ] {
        assert_eq!(is_ruled_out(&json!({}), source, target), expected, "from {source:?} to {target:?}");
    }
}

#[test]
fn declaring_a_bridge_turns_a_refusal_into_a_warning() {
    let cards = json!({"network_cards": [{"bridge": "vmbr1", "tag": 20, "mtu": 1500}]});
    let source = machine_with_bridge(&json!({}));
    for target in [
        NodeCapabilities { bridges: ["vmbr0".to_owned()].into(), ..source.clone() },
        machine_with_bridge(&json!({"is_active": false})),
        machine_with_bridge(&json!({"uplinks": ["down0"]})),
        machine_with_bridge(&json!({"uplinks": []})),
        machine_with_bridge(&json!({"is_vlan_aware": true, "vlans": [[2, 10]]})),
        machine_with_bridge(&json!({"mtu": 1400})),
    ] {
        let refused = worst_finding(&cards, &source, &target, false).expect("a refusal");
        assert!(refused.is_certain && refused.remedy.ends_with("packing.every_node_offers"), "{refused:?}");
        assert!(!worst_finding(&cards, &source, &target, true).expect("a warning").is_certain, "{refused:?}");
    }
}

#[test]
fn signs_of_another_network_segment_are_named_in_a_warning() {
    let cards = json!({"network_cards": [{"bridge": "vmbr1", "tag": 20}]});
    let vxlan = |id: &str| json!({"uplinks": ["vmbr2"], "vmbr2": {"is_active": true, "settings": {"vxlan-id": id}}});
    let subnet = |address: &str| json!({"addresses": [address], "settings": {"netmask": "25"}});
    let vlan_on = |parent: &str| {
        let vlan = json!({"kind": "vlan", "is_active": true, "uplinks": [parent], "settings": {"vlan-id": "20"}});
        json!({"is_vlan_aware": true, "vmbr2": vlan})
    };
    for (source, target, expected) in [
        (vxlan("7"), vxlan("8"), "VXLAN 8 instead of VXLAN 7"),
        (vlan_on("vmbr1"), vlan_on("eno1"), "takes VLAN 20 away from vmbr1"),
        (vxlan("7"), json!({}), "lists no port of vmbr1"),
        (subnet("192.0.2.1"), subnet("192.0.2.129"), "outside the subnet of 192.0.2.1"),
    ] {
        let source = machine_with_bridge(&source);
        let target = machine_with_bridge(&target);
        let warning = worst_finding(&cards, &source, &target, false).expect("a warning");
        assert!(!warning.is_certain && warning.reason.contains(expected), "{warning:?}");
        assert_eq!(worst_finding(&cards, &source, &target, true), None);
        assert_eq!(is_ruled_out(&cards, &target, &target), None);
    }
    let [first, last] = ["192.0.2.1", "192.0.2.126"].map(|address| machine_with_bridge(&subnet(address)));
    assert_eq!(is_ruled_out(&cards, &first, &last), None);
}
