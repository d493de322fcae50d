//! Compares two descriptions. Only what is worse counts as a difference.

use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::observed::NodeCapabilities;
use pitlane_model::observed::description::{NodeLinks, is_optional_service};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{DifferenceKind, NodeDifference};

use super::network::{compare_bridges, compare_interfaces, find_lost_links};
use crate::rules::placement::visible_flags::is_instruction_set;

const TIME_SERVICES: [&str; 2] = ["chrony", "systemd-timesyncd"];

pub(super) fn compare_with_baseline(baseline: &NodeDescription, current: &NodeDescription) -> Vec<NodeDifference> {
    let mut found = compare_capabilities(&baseline.capabilities, &current.capabilities);
    found.extend(compare_interfaces(baseline, current));
    found.extend(find_shrunk_directories(&baseline.capabilities, &current.capabilities));
    found.extend(find_damaged_pools(&baseline.capabilities, &current.capabilities));
    found.extend(find_lost_instructions(&baseline.capabilities, &current.capabilities));
    if !baseline.has_hidden_settings() {
        found.extend(find_staged_settings(current));
    }
    found
}

fn find_damaged_pools(expected: &NodeCapabilities, current: &NodeCapabilities) -> Vec<NodeDifference> {
    let mut found = Vec::new();
    for (pool, _) in expected.zfs_pools.iter().flatten().filter(|(_, has_worked)| **has_worked) {
        let (kind, state) = match current.zfs_pools.as_ref().map(|pools| pools.get(pool)) {
            Some(Some(true)) => continue,
            Some(Some(false)) => (DifferenceKind::Service, "is not healthy"),
            Some(None) => (DifferenceKind::Service, "is missing"),
            None => (DifferenceKind::Unreadable, "cannot be read"),
        };
        found.push(NodeDifference::new(kind, format!("zfs-{pool}"), format!("ZFS pool {pool} {state}")));
    }
    found
}

/// A processor that lists no flags is not compared.
fn find_lost_instructions(expected: &NodeCapabilities, current: &NodeCapabilities) -> Option<NodeDifference> {
    let lost: Vec<_> = expected.flags.difference(&current.flags).filter(|flag| is_instruction_set(flag)).collect();
    if lost.is_empty() || current.flags.is_empty() {
        return None;
    }
    let text = format!("the processor has lost {}", format_list(&lost));
    Some(NodeDifference::new(DifferenceKind::Processor, "cpu-flags", text))
}

/// Finds a missing mount whose parent is not the root file system. Smaller changes are normal for a ZFS dataset.
fn find_shrunk_directories(expected: &NodeCapabilities, current: &NodeCapabilities) -> Vec<NodeDifference> {
    let mut found = Vec::new();
    for (storage, before) in &expected.directories {
        let Some(after) = current.directories.get(storage) else { continue };
        if after.usage.total_bytes < before.usage.total_bytes / 2 {
            let text = format!("storage {storage} has less than half its size, so it may not be mounted");
            found.push(NodeDifference::new(DifferenceKind::Storage, format!("{storage}-mount"), text));
        }
    }
    found
}

/// Proxmox lists a correction that is only staged as if it were in effect.
pub(super) fn find_staged_settings(current: &NodeDescription) -> Option<NodeDifference> {
    let text = "network changes are staged and not applied";
    current.has_hidden_settings().then(|| NodeDifference::new(DifferenceKind::NetworkSetting, "staged-network", text))
}

/// It counts even if it was full before the work: the guests were running then, and now they have to start.
pub(super) fn find_full_root(current: &NodeDescription) -> Option<NodeDifference> {
    let text = "the root file system is full or nearly full";
    current.capabilities.is_root_full.then(|| NodeDifference::new(DifferenceKind::RootSpace, "root-space", text))
}

/// Finds what works on all of the peers and not on this node. Only the peers that were read most completely count,
/// because whatever is unread on one peer would seem not to work there.
pub(super) fn compare_with_peers(peers: &[NodeDescription], current: &NodeDescription) -> Vec<NodeDifference> {
    let best = peers.iter().map(completeness_rank).max();
    let best_read = peers.iter().filter(|peer| Some(completeness_rank(peer)) == best);
    let mut lists = best_read.map(|peer| compare_with_peer(peer, current));
    let mut common = lists.next().unwrap_or_default();
    for list in lists {
        common.retain(|difference| list.iter().any(|other| other.name == difference.name));
    }
    for difference in &mut common {
        difference.text.push_str(" (unlike on the other nodes)");
    }
    common
}

fn completeness_rank(peer: &NodeDescription) -> [bool; 5] {
    [
        peer.network().is_some(),
        !peer.has_hidden_settings(),
        !peer.capabilities.services.is_empty(),
        peer.links.is_some(),
        !peer.capabilities.are_directories_unread,
    ]
}

/// Ports, bonds and addresses differ between healthy nodes, so of the network only bridges are compared.
fn compare_with_peer(peer: &NodeDescription, current: &NodeDescription) -> Vec<NodeDifference> {
    let mut found = compare_capabilities(&peer.capabilities, &current.capabilities);
    found.extend(compare_bridges(peer, current));
    if let Some(links) = &peer.links {
        found.extend(find_lost_links(&NodeLinks { bridges: links.bridges.clone(), ..NodeLinks::default() }, current));
    }
    // A node need not have every service installed that its peers have.
    let installed = &current.capabilities.services;
    found.retain(|difference| difference.kind != DifferenceKind::Service || installed.contains_key(&difference.name));
    found
}

fn compare_capabilities(expected: &NodeCapabilities, current: &NodeCapabilities) -> Vec<NodeDifference> {
    let mut found = Vec::new();
    if expected.has_virtualization == Some(true) && current.has_virtualization == Some(false) {
        let text = "virtualization is switched off in the firmware";
        found.push(NodeDifference::new(DifferenceKind::Virtualization, "virtualization", text));
    }

    for (service, was_running) in &expected.services {
        if *was_running && is_service_lost(service, current) {
            found.push(NodeDifference::new(DifferenceKind::Service, service, format!("{service} is not running")));
        }
    }

    if current.are_directories_unread && !expected.directories.is_empty() {
        let text = "the list of storages cannot be read, so their mounts cannot be checked";
        found.push(NodeDifference::new(DifferenceKind::Unreadable, NodeDifference::STORAGE_MOUNTS, text));
    }
    for (storage, before) in &expected.directories {
        if current.directories.get(storage).is_some_and(|after| after.is_mount_missing(storage, before)) {
            let text = format!("storage {storage} is not mounted: its directory is on the root file system");
            found.push(NodeDifference::new(DifferenceKind::Storage, format!("{storage}-mount"), text));
        }
    }

    if let (Some(before), Some(after)) = (&expected.migration_network, &current.migration_network)
        && before.address_count == 1
        && after.address_count != 1
    {
        let text = format!("the node has {} addresses in the migration network {}", after.address_count, after.cidr);
        found.push(NodeDifference::new(DifferenceKind::NetworkSetting, "migration-network", text));
    }

    found
}

/// One time service may replace the other. An optional service that was disabled or removed is not listed.
fn is_service_lost(service: &str, current: &NodeCapabilities) -> bool {
    if TIME_SERVICES.contains(&service) {
        return TIME_SERVICES.into_iter().all(|name| current.services.get(name) != Some(&true));
    }
    !current.services.get(service).copied().unwrap_or_else(|| is_optional_service(service))
}
