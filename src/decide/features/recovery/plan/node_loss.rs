//! What the cluster loses when a node dies, besides its guests: quorum, Ceph pools, and storage that the node or its
//! guests serve.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AddressSet, CephStorage, CephView, ClusterLayout, CorosyncVotes, NodeStatus};
use pitlane_model::recovery::{
    ClusterSetup, DataState, GuestRecoveryInfo, RecoveryCatalog, RestoreMethod, RestorePlan,
};

use super::backups::LostResources;
use super::facts::RecoveryFacts;
use crate::rules::cluster_needs::{
    CephStoppage, QuorumServer, ServerCandidate, ServerFinder, ServerHost, StorageServer, VoteCount,
    stoppages_by_failed_node,
};
use crate::view::{DecisionView, LastReading, Reading};

/// For each node, what the cluster would lose if only that node failed.
pub(crate) struct NodeLosses<'a> {
    pub servers: BTreeMap<&'a str, StorageServer>,
    pub votes: Option<&'a CorosyncVotes>,
    pub quorum_server: Option<QuorumServer>,
    /// The nodes whose failure costs quorum, with the votes that would be left.
    pub quorum: BTreeMap<&'a NodeName, VoteCount>,
    /// For each storage, the nodes whose failure stops it, and how.
    pub ceph: BTreeMap<&'a str, BTreeMap<&'a NodeName, CephStoppage>>,
    /// The storages on the members' Ceph, if that has never been read.
    pub unread_ceph: BTreeSet<&'a str>,
}

impl<'a> NodeLosses<'a> {
    pub(crate) fn new(
        catalog: &'a RecoveryCatalog,
        nodes: &'a BTreeMap<NodeName, NodeStatus>,
        view: &'a DecisionView<'a>,
    ) -> Self {
        let setup = &catalog.cluster;
        let candidates =
            catalog.guests.values().filter(|recovery_info| recovery_info.was_running).map(|recovery_info| {
                ServerCandidate {
                    id: recovery_info.guest,
                    name: &recovery_info.name,
                    addresses: recovery_info.setup.ip_addresses().collect(),
                }
            });
        let addresses = setup.addresses.iter().flat_map(|(node, all)| all.iter().map(move |one| (node, one)));
        let finder = ServerFinder {
            stores: &setup.stores,
            rules: &view.rules.recovery,
            nodes,
            addresses: addresses.collect(),
            guests: candidates.collect(),
        };

        let votes =
            view.seen.pve.votes.last_known("the catalog's copy counts, or no guest is green").or(setup.votes.as_ref());

        let observed = view.ceph_status().if_known("the catalog's copy counts, or no guest is green");
        let ceph = if view.has_ceph() { observed.or(setup.ceph.as_ref()) } else { None };
        let mut unread_ceph = BTreeSet::new();
        if view.has_ceph() && ceph.is_none() {
            unread_ceph.extend(storages_on_own_ceph(&finder).into_keys());
        }

        let node_of_guest = |guest: GuestId| catalog.guests.get(&guest).map(|recovery_info| recovery_info.node.clone());
        let quorum_server = votes.and_then(|votes| QuorumServer::find_in_cluster(votes, &finder, node_of_guest));
        let quorum = votes.map(|votes| nodes_critical_for_quorum(votes, quorum_server.as_ref(), nodes, view));

        Self {
            unread_ceph,
            servers: finder.find_all_servers(),
            votes,
            quorum_server,
            quorum: quorum.unwrap_or_default(),
            ceph: ceph.map(|ceph| ceph_stoppages_by_storage(ceph, &finder)).unwrap_or_default(),
        }
    }

    /// Returns a storage of the guest that Ceph stops if `node` dies, with the reason.
    pub(crate) fn find_stopped_ceph_storage<'w>(
        &self,
        recovery_info: &'w GuestRecoveryInfo,
        node: &NodeName,
    ) -> Option<(&'w str, &CephStoppage)> {
        recovery_info
            .setup
            .disks
            .iter()
            .find_map(|disk| Some((disk.storage_name(), self.ceph.get(disk.storage_name())?.get(node)?)))
    }

    pub(crate) fn is_storage_served_by_node(&self, storage: &str, node: &NodeName) -> bool {
        matches!(self.servers.get(storage), Some(StorageServer::Node(server)) if server == node)
    }
}

/// Saves the addresses, votes and Ceph layout, which cannot be read from a dead node or without quorum. A member that
/// did not answer keeps its saved addresses.
pub(crate) fn save_cluster_layout(
    setup: &mut ClusterSetup,
    layout: ClusterLayout,
    mut interfaces: BTreeMap<NodeName, AddressSet>,
    view: &DecisionView,
) {
    let mut before = std::mem::take(&mut setup.addresses);
    for (node, mut addresses) in layout.links {
        addresses.extend(interfaces.remove(&node).or_else(|| before.remove(&node)).unwrap_or_default());
        setup.addresses.insert(node, addresses);
    }
    setup.votes = Some(layout.votes);
    // If unknown, what is recorded stays.
    if let Ok(ceph) = view.ceph_status() {
        setup.ceph = Some(CephView {
            checks: BTreeMap::new(),
            pgs: BTreeMap::new(),
            osd_devices: BTreeMap::new(),
            ..ceph.clone()
        });
    }
}

fn nodes_critical_for_quorum<'a>(
    votes: &CorosyncVotes,
    server: Option<&QuorumServer>,
    nodes: &'a BTreeMap<NodeName, NodeStatus>,
    view: &DecisionView,
) -> BTreeMap<&'a NodeName, VoteCount> {
    let online = |node: &NodeName| nodes.get(node).is_some_and(|row| row.online);
    if VoteCount::from_votes(votes, online).without_qdevice().lack_of_spare_vote().is_none() {
        return BTreeMap::new();
    }

    // Skip offline nodes while the cluster has quorum. It has already survived their failure, perhaps because the
    // expected votes were lowered.
    let open = nodes.keys().filter(|node| online(node) || view.cluster().is_err());
    let counts = open.map(|node| {
        let count = VoteCount::from_votes(votes, |other| other != node && online(other));
        let runs_server = server.is_some_and(|server| &server.node == node);
        (node, if runs_server { count.without_qdevice() } else { count })
    });
    counts.filter(|(_, count)| !count.has_majority()).collect()
}

fn ceph_stoppages_by_storage<'a>(
    ceph: &CephView,
    finder: &ServerFinder<'a>,
) -> BTreeMap<&'a str, BTreeMap<&'a NodeName, CephStoppage>> {
    let stops = stoppages_by_failed_node(ceph, finder.nodes);
    let of_storage = |storage: &CephStorage| {
        // If Ceph has no pool with the configured name, the storage may use any pool except Ceph's internal ones.
        let named = storage.pools.iter().all(|name| ceph.pools.iter().any(|pool| &pool.name == name));
        let hits = |stop: &&CephStoppage| match stop {
            CephStoppage::Monitors { .. } => true,
            CephStoppage::Pool { name, .. } => storage.pools.contains(name) || (!named && !name.starts_with('.')),
        };
        stops.iter().filter_map(|(node, all)| Some((*node, all.iter().find(hits)?.clone()))).collect()
    };
    storages_on_own_ceph(finder).into_iter().map(|(name, storage)| (name, of_storage(storage))).collect()
}

fn storages_on_own_ceph<'a>(finder: &ServerFinder<'a>) -> BTreeMap<&'a str, &'a CephStorage> {
    let is_ours = |storage: &&CephStorage| {
        storage.monitors.is_empty()
            || storage.monitors.iter().any(|one| finder.find_member(&ServerHost::parse(one)).is_some())
    };
    let stores = finder.stores.iter();
    stores.filter_map(|(name, store)| Some((name.as_str(), store.ceph.as_ref().filter(is_ours)?))).collect()
}

/// Adds the disk storages that are lost with a dead node: those that the node serves, and those served by guests that
/// lose their data.
pub(crate) fn add_storages_lost_with_their_server(loss: &mut LostResources, facts: &RecoveryFacts) {
    let holds_disks = |name: &str| facts.cluster.stores.get(name).is_some_and(|store| store.may_hold_disks());
    let of_node = facts
        .losses
        .servers
        .keys()
        .filter(|name| holds_disks(name) && facts.losses.is_storage_served_by_node(name, &loss.node));
    let of_node: Vec<_> = of_node.map(|name| (*name).to_owned()).collect();
    loss.storages.extend(of_node);
    // A guest that serves a storage may itself have disks on a lost storage.
    while let Some((name, _)) = facts.servers.iter().find(|(name, server)| {
        holds_disks(name) && !loss.storages.contains(**name) && is_server_data_lost(server, loss, facts)
    }) {
        loss.storages.insert((*name).to_owned());
    }
}

/// Whether a guest that serves a storage loses its data in this failure. It does if it uses a device of its node,
/// because it then cannot start elsewhere. It also does if it loses a disk that has no current replica.
pub(crate) fn is_server_data_lost(server: &GuestRecoveryInfo, loss: &LostResources, facts: &RecoveryFacts) -> bool {
    let is_hit = server.node == loss.node || server.has_disk_on(&loss.storages);
    let has_replica = server.replicas.iter().any(|job| job.is_enabled_and_synced());
    let mut lost = facts.lost_disks(server, loss);
    lost.retain(|disk| !disk.is_firmware_state());
    // The data behind a passed-through disk controller stays on the node. So every PCI device ties the guest to its
    // node, even one that is assigned through a device mapping.
    let is_tied = |key: &String| key.starts_with("hostpci") || !server.setup.requirements.mappings.contains_key(key);
    let all_replicated =
        lost.iter().all(|disk| has_replica && disk.replicated && !facts.cluster.is_storage_shared(disk.storage_name()));
    let offers = &facts.view.rules.packing.every_node_offers;
    let uses_node_paths =
        server.setup.requirements.settings.iter().any(|need| need.is_tie_to_node() && !need.is_declared_in(offers));
    is_hit && (server.setup.devices.iter().any(is_tied) || uses_node_paths || !all_replicated)
}

/// Returns the other guests on the same node that serve this guest's disks.
fn disk_servers_on_same_node<'f>(
    recovery_info: &'f GuestRecoveryInfo,
    facts: &'f RecoveryFacts,
) -> impl Iterator<Item = &'f GuestRecoveryInfo> {
    let servers = recovery_info.setup.disks.iter().filter_map(|disk| facts.servers.get(disk.storage_name()).copied());
    servers.filter(|server| server.node == recovery_info.node && server.guest != recovery_info.guest)
}

/// Adjusts how old the guest's data is after the recovery. If the guest that serves its shared disks starts from a
/// replica, those disks are only as recent as that replica.
pub(crate) fn backdate_data_to_storage_server_replica(
    plan: RestorePlan,
    recovery_info: &GuestRecoveryInfo,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> RestorePlan {
    let from_replica =
        disk_servers_on_same_node(recovery_info, facts).filter(|server| !facts.lost_disks(server, loss).is_empty());
    let synced = from_replica.filter_map(|server| server.replicas.iter().filter_map(|job| job.synced).max()).min();
    match (synced, &plan.way, plan.data) {
        (Some(at), RestoreMethod::Move | RestoreMethod::Ha, DataState::Whole) => {
            RestorePlan { data: DataState::AsOf(at), ..plan }
        }
        _ => plan,
    }
}

/// Whether the guest's recovery time is impossible to forecast. That is so if the guest waits for quorum or for Ceph.
/// It is also so if HA tries to start the guest before an operator has started the guest that serves its disks.
pub(crate) fn is_recovery_time_unpredictable(
    recovery_info: &GuestRecoveryInfo,
    plan: &RestorePlan,
    dead_node: &NodeName,
    facts: &RecoveryFacts,
) -> bool {
    let writes_to_stopped = matches!(&plan.way, RestoreMethod::Restore { to, .. }
        if facts.losses.ceph.get(to.as_str()).is_some_and(|stops| stops.contains_key(dead_node)));
    let server_is_down = |server: &GuestRecoveryInfo| {
        let row = facts.view.seen.pve.first.last_for_display().and_then(|cluster| cluster.guests.get(&server.guest));
        !server.ha && row.is_none_or(|row| &row.node == dead_node)
    };
    facts.losses.quorum.contains_key(dead_node)
        || facts.losses.find_stopped_ceph_storage(recovery_info, dead_node).is_some()
        || writes_to_stopped
        || (plan.way == RestoreMethod::Ha && disk_servers_on_same_node(recovery_info, facts).any(server_is_down))
}

/// Returns the shared storages that stop with the node, because the node or one of its guests serves them.
pub(crate) fn storages_served_on(node: &NodeName, facts: &RecoveryFacts) -> BTreeSet<String> {
    let by_guest = |name: &str| facts.servers.get(name).is_some_and(|server| &server.node == node);
    let served =
        facts.losses.servers.keys().filter(|name| facts.losses.is_storage_served_by_node(name, node) || by_guest(name));
    served.map(|name| (*name).to_owned()).collect()
}
