use pitlane_model::case::comparison::{NodeComparison, NodeDescription};
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::{FileSystemUsage, NetworkInterface, NodeCapabilities, StorageDirectory, VlanSet};
use pitlane_model::wait::NodeDifference;
use serde_json::json;

use super::differences::{compare_with_baseline, compare_with_peers};
use super::network::find_lost_links;
use super::unused_ports::drop_unused_ports;

fn node_with_bond(ports: [&str; 2]) -> NodeDescription {
    let mut interfaces = json!({
        "bond0": {"kind": "bond", "is_active": true, "uplinks": ports},
        "vmbr0": {"kind": "bridge", "is_active": true, "uplinks": ["bond0"], "mtu": 9000, "addresses": ["192.0.2.1"]},
        "tap101i0": {"is_active": true},
    });
    for port in ports {
        interfaces[port] = json!({"kind": "port", "is_active": true});
    }
    let network = serde_json::from_value(json!({"interfaces": interfaces})).expect("a network");
    NodeDescription {
        capabilities: NodeCapabilities { network: Some(network), ..NodeCapabilities::default() },
        links: Some(links_of_ports(&ports)),
        ..NodeDescription::default()
    }
}

fn links_of_ports(ports: &[&str]) -> NodeLinks {
    NodeLinks { ports: Some(ports.iter().map(|port| (*port).to_owned()).collect()), ..NodeLinks::default() }
}

fn node_with_change(name: &str, change: fn(&mut NetworkInterface)) -> NodeDescription {
    let mut node = node_with_bond(["eno1", "eno2"]);
    let network = node.capabilities.network.as_mut().expect("a network");
    change(network.interfaces.get_mut(name).expect("an interface"));
    node
}

fn joined_names(differences: &[NodeDifference]) -> String {
    differences.iter().map(|difference| difference.name.as_str()).collect::<Vec<_>>().join(" ")
}

#[test]
fn only_what_is_worse_is_a_difference() {
    let before = node_with_bond(["eno1", "eno2"]);
    for (after, expected) in [
        (node_with_change("bond0", |bond| bond.is_active = false), "vmbr0 bond0"),
        (node_with_change("bond0", |bond| bond.uplinks.retain(|port| port == "eno1")), "bond0-ports"),
        (node_with_change("eno2", |port| port.is_active = false), "eno2"),
        (node_with_change("eno2", |port| port.may_be_down = true), "eno2"),
        (node_with_change("vmbr0", |bridge| bridge.uplinks.clear()), "vmbr0-ports"),
        (node_with_change("vmbr0", |bridge| bridge.vlans = VlanSet::parse("2-99")), "vmbr0-vlans"),
        (node_with_change("vmbr0", |bridge| bridge.addresses.clear()), "vmbr0-address"),
        (node_with_change("vmbr0", |bridge| bridge.mtu = None), "vmbr0-mtu"),
        (node_with_change("vmbr0", |bridge| bridge.mtu = Some(9100)), ""),
        (node_with_change("bond0", |bond| bond.settings = [("novel".into(), "1".into())].into()), "bond0-novel"),
        (node_with_change("vmbr0", |bridge| bridge.uplinks = ["eno1".into()].into()), "vmbr0-uplink"),
        (node_with_change("vmbr0", |bridge| bridge.uplinks = ["bond0.30".into()].into()), "vmbr0-uplink"),
        (node_with_change("tap101i0", |tap| tap.is_active = false), ""),
        (node_with_bond(["ens2f0", "ens2f1"]), ""),
        (NodeDescription::default(), "network"),
    ] {
        assert_eq!(joined_names(&compare_with_baseline(&before, &after)), expected);
    }
}

#[test]
fn a_new_port_does_not_replace_a_working_bond() {
    let before = node_with_bond(["eno1", "eno2"]);
    let mut after = node_with_change("vmbr0", |bridge| bridge.uplinks = ["eno4".into()].into());
    let network = after.capabilities.network.as_mut().expect("a network");
    let port = network.interfaces["eno1"].clone();
    network.interfaces.insert("eno4".to_owned(), port);
    assert_eq!(joined_names(&compare_with_baseline(&before, &after)), "vmbr0-uplink");
}

#[test]
fn a_vnet_must_not_become_pending_or_unreadable() {
    let [available, pending, unread, without_zone] =
        [json!({}), json!({"is_pending": true}), json!({"is_status_unread": true}), json!(null)].map(|detail| {
            let mut node = node_with_bond(["eno1", "eno2"]);
            let vnet = json!({"kind": "virtual-network", "is_active": true, "vnet": detail});
            let network = node.capabilities.network.as_mut().expect("a network");
            network.interfaces.insert("web".to_owned(), serde_json::from_value(vnet).expect("a VNet"));
            node
        });
    for (before, after, expected) in [
        (&available, &available, ""),
        (&available, &pending, "web-pending"),
        (&available, &unread, "web-status"),
        (&available, &without_zone, "web-status"),
        (&pending, &pending, ""),
        (&unread, &unread, ""),
        (&without_zone, &without_zone, ""),
    ] {
        assert_eq!(joined_names(&compare_with_baseline(before, after)), expected);
    }
    assert_eq!(joined_names(&compare_with_peers(&[available], &pending)), "web-pending");
}

#[test]
fn a_renamed_port_needs_a_cable_too() {
    let before = links_of_ports(&["eno1", "eno2"]);
    let mut after = node_with_bond(["eno1", "ens2f1"]);
    assert_eq!(joined_names(&find_lost_links(&before, &after)), "");
    after.links = Some(links_of_ports(&["eno1"]));
    assert_eq!(joined_names(&find_lost_links(&before, &after)), "eno2");
}

#[test]
fn a_baseline_without_interfaces_is_not_enough() {
    for (baseline, needs_peers) in [(NodeDescription::default(), true), (node_with_bond(["eno1", "eno2"]), false)] {
        let comparison = NodeComparison { baseline: Some(Box::new(baseline)), ..NodeComparison::default() };
        assert_eq!(comparison.why_peers_are_needed().is_some(), needs_peers);
    }
}

#[test]
fn a_peer_with_unread_interfaces_excuses_nothing() {
    let node = node_with_change("bond0", |bond| bond.is_active = false);
    let peers = [node_with_bond(["eno1", "eno2"]), NodeDescription::default()];
    assert_eq!(joined_names(&compare_with_peers(&peers, &node)), "vmbr0");
}

#[test]
fn a_node_needs_only_what_all_its_peers_have() {
    let node = node_with_change("vmbr0", |bridge| bridge.mtu = None);
    let peers = [node_with_bond(["ens2f0", "ens2f1"]), node.clone()];
    assert_eq!(joined_names(&compare_with_peers(&peers[..1], &node)), "vmbr0-mtu");
    assert_eq!(joined_names(&compare_with_peers(&peers, &node)), "");
}

#[test]
fn a_directory_may_change_its_size_but_not_lose_half_of_it() {
    let node_with_size = |bytes: u64| {
        let mut node = node_with_bond(["eno1", "eno2"]);
        let directories = json!({"data": {"usage": {"total_bytes": bytes, "used_bytes": 0}}});
        node.capabilities.directories = serde_json::from_value(directories).expect("directories");
        node
    };
    for (bytes, expected) in [(4000, ""), (1500, ""), (500, "data-mount")] {
        assert_eq!(joined_names(&compare_with_baseline(&node_with_size(2000), &node_with_size(bytes))), expected);
    }
}

#[test]
fn a_flag_that_the_kernel_defines_is_no_instruction() {
    for (lost, expected) in [("invpcid_single", ""), ("invpcid", "cpu-flags")] {
        let mut after = node_with_bond(["eno1", "eno2"]);
        after.capabilities.flags.insert("aes".to_owned());
        let mut before = after.clone();
        before.capabilities.flags.insert(lost.to_owned());
        assert_eq!(joined_names(&compare_with_baseline(&before, &after)), expected);
    }
}

#[test]
fn a_service_may_be_replaced_or_disabled_but_not_fail() {
    let node_with_service = |name: &str, is_running: bool| {
        let mut node = node_with_bond(["eno1", "eno2"]);
        node.capabilities.services.insert(name.to_owned(), is_running);
        node
    };
    for (old, new, is_running, expected) in [
        ("systemd-timesyncd", "chrony", true, ""),
        ("systemd-timesyncd", "chrony", false, "systemd-timesyncd"),
        ("ksmtuned", "chrony", true, ""),
        ("ksmtuned", "ksmtuned", false, "ksmtuned"),
        ("pve-firewall", "chrony", true, "pve-firewall"),
    ] {
        let found = compare_with_baseline(&node_with_service(old, true), &node_with_service(new, is_running));
        assert_eq!(joined_names(&found), expected);
    }
}

#[test]
fn only_a_port_in_use_needs_its_link() {
    for (before, expected) in [
        (node_with_change("bond0", |bond| bond.uplinks = ["eno1".into()].into()), ""),
        (node_with_change("bond0", |bond| bond.uplinks = ["eno2.20".into()].into()), "eno2"),
        (node_with_bond(["eno1", "eno2"]), "eno2"),
    ] {
        let after = NodeDescription { links: Some(links_of_ports(&["eno1"])), ..before.clone() };
        let mut found = find_lost_links(&links_of_ports(&["eno1", "eno2"]), &after);
        drop_unused_ports(&mut found, Some(&before), &after);
        assert_eq!(joined_names(&found), expected);
    }
}

#[test]
fn mounts_that_were_known_must_be_readable_again() {
    let mut before = node_with_bond(["eno1", "eno2"]);
    let mut unread = before.clone();
    unread.capabilities.are_directories_unread = true;
    let usage = FileSystemUsage { total_bytes: 96, used_bytes: 12 };
    before.capabilities.directories.insert("data".to_owned(), StorageDirectory::new(usage, None));
    assert_eq!(joined_names(&compare_with_baseline(&before, &unread)), "storage-mounts");
    assert_eq!(joined_names(&compare_with_baseline(&unread, &unread)), "");
    assert_eq!(joined_names(&compare_with_peers(&[unread.clone(), before], &unread)), "storage-mounts");
}
