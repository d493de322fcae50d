//! The inputs that affect the recovery cards of every node. They exclude each node's own guests and the free memory and
//! storage.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaRules, NodeCapabilities};
use pitlane_model::recovery::{BackupRejections, RestoreTest};
use pitlane_model::rules::Rules;
use pitlane_model::time::Time;

use crate::features::recovery::plan::{NodeLosses, RecoveryCapacity, RecoveryFacts};
use crate::rules::replication::downtime::{NodeDowntime, node_downtimes};
use crate::view::{LastReading, Reading};

/// The inputs that the cards of all nodes depend on. If any of them changes, all cards are made again.
#[derive(PartialEq)]
pub(super) struct SharedInputs {
    /// When the catalog was last read. The catalog's storages, jobs, privileges and machines change only with a new
    /// reading, so this time is compared in their place.
    read_at: Option<Time>,
    /// How many storages have a list of backups. Lists expire without a new reading.
    listed_storages: usize,
    /// The backups that could not be read, and whether each was denied to the nodes.
    unread_backups: Vec<(String, bool)>,
    rules: Rules,
    /// HA's rules, if the last turn read them. Otherwise those of the catalog apply.
    observed_ha_rules: Option<HaRules>,
    restore_tests: Vec<RestoreTest>,
    rejected_backups: BackupRejections,
    tests_enabled_since: Option<Time>,
    untested_guests: BTreeSet<GuestId>,
    downtimes: Vec<NodeDowntime>,
    /// A hash of each node's `NodeTraits` and of what the cluster would lose if that node failed.
    nodes_hash: u64,
}

impl SharedInputs {
    pub(super) fn new(capacity: &RecoveryCapacity, facts: &RecoveryFacts) -> Self {
        let view = facts.view;
        let mut hasher = DefaultHasher::new();
        for node in facts.nodes.keys() {
            (node, NodeTraits::new(node, capacity, facts)).hash(&mut hasher);
        }

        let NodeLosses { servers, quorum, ceph, votes, quorum_server, unread_ceph } = &facts.losses;
        let qdevice = votes.map(|votes| (votes.qdevice_away, &votes.qdevice_clients));
        (servers, quorum, ceph, qdevice, quorum_server, unread_ceph).hash(&mut hasher);

        for server in facts.servers.values() {
            let listed = view
                .seen
                .pve
                .first
                .last_known("it only tells whether the cache is outdated")
                .and_then(|cluster| cluster.guests.get(&server.guest));
            (server, listed.map(|row| &row.node)).hash(&mut hasher);
        }

        Self {
            read_at: facts.cluster.read_at,
            listed_storages: facts
                .cluster
                .stores
                .values()
                .filter(|store| store.backups.last_known("it only tells whether the cache is outdated").is_some())
                .count(),
            unread_backups: facts
                .cluster
                .description_failures
                .iter()
                .map(|(volume, it)| (volume.clone(), it.is_denied))
                .collect(),
            rules: view.rules.clone(),
            observed_ha_rules: view.ha_rules().if_known("it only tells whether the cache is outdated").cloned(),
            restore_tests: view.state.trials.clone(),
            rejected_backups: view.state.test_ledger.rejected_backups.clone(),
            tests_enabled_since: view.state.test_ledger.enabled_since,
            untested_guests: view.state.test_ledger.untested_guests.clone(),
            downtimes: node_downtimes(view),
            nodes_hash: hasher.finish(),
        }
    }
}

/// Everything about a node that decides whether a guest can be recovered on it, except its name and its free room.
#[derive(PartialEq, Hash)]
struct NodeTraits<'a> {
    is_in_service: bool,
    has_fault: bool,
    threads: Option<u32>,
    architecture: Option<&'a str>,
    machine: Option<&'a NodeCapabilities>,
    /// The storages that the node lists, and whether each is inactive or declared lost.
    listed_storages: Vec<(&'a str, bool)>,
    /// The shared storages that are configured for the node.
    shared_storages: Vec<&'a str>,
}

impl<'a> NodeTraits<'a> {
    fn new(node: &NodeName, capacity: &RecoveryCapacity, facts: &RecoveryFacts<'a>) -> Self {
        let row = facts.nodes.get(node);
        let listed = row.into_iter().flat_map(|row| &row.storages);
        let configured = facts.cluster.stores.iter().filter(|(_, store)| store.shared && store.is_available_on(node));
        Self {
            is_in_service: capacity.is_in_service(node),
            has_fault: capacity.has_fault(node),
            threads: row.and_then(|row| row.capacity).map(|capacity| capacity.cores),
            architecture: row.and_then(|row| row.architecture.as_deref()),
            machine: facts.cluster.machines.get(node),
            listed_storages: listed
                .map(|(name, storage)| (name.as_str(), storage.inactive || facts.is_storage_declared_lost(node, name)))
                .collect(),
            shared_storages: configured.map(|(name, _)| name.as_str()).collect(),
        }
    }
}

/// Groups the nodes in service that have equal `NodeTraits`. A guest then has to be checked against only one node of
/// each group.
pub(super) fn group_identical_nodes<'a>(
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts<'a>,
) -> Vec<Vec<&'a NodeName>> {
    let mut groups: Vec<(NodeTraits, Vec<&NodeName>)> = Vec::new();
    for node in facts.nodes.keys().filter(|node| capacity.is_in_service(node)) {
        let traits = NodeTraits::new(node, capacity, facts);
        match groups.iter_mut().find(|(known, _)| *known == traits) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((traits, vec![node])),
        }
    }
    groups.into_iter().map(|(_, nodes)| nodes).collect()
}
