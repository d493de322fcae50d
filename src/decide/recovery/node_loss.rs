//! What the cluster loses when a node dies, beside its guests: quorum, Ceph pools, and storage that the node or its guests serve.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Addresses, CephStorage, CephView, ClusterLayout, NodeRow, Votes};
use pitlane_model::recovery::{ClusterSetup, DataState, Way, WayBack, Will, Wills};

use super::backups::Loss;
use super::facts::Facts;
use crate::cluster_needs::ceph::{CephStop, stops_by_death};
use crate::cluster_needs::quorum::VoteCount;
use crate::cluster_needs::storage_servers::{Candidate, Host, Server, ServerFinder};
use crate::view::View;

/// For the death of each node in turn.
pub struct NodeLosses<'a> {
    pub servers: BTreeMap<&'a str, Server>,
    pub votes: Option<&'a Votes>,
    /// Only the nodes whose death costs quorum, with the votes that are left.
    pub quorum: BTreeMap<&'a NodeName, VoteCount>,
    /// Storage → the nodes whose death stops it, and how.
    pub ceph: BTreeMap<&'a str, BTreeMap<&'a NodeName, CephStop>>,
}

impl<'a> NodeLosses<'a> {
    pub fn new(wills: &'a Wills, nodes: &'a BTreeMap<NodeName, NodeRow>, view: &'a View<'a>) -> Self {
        let setup = &wills.cluster;
        let candidates = wills.guests.values().filter(|will| will.runs).map(|will| Candidate {
            id: will.guest,
            name: &will.name,
            addresses: will.setup.addresses().collect(),
        });
        let addresses = setup.addresses.iter().flat_map(|(node, all)| all.iter().map(move |one| (node, one)));
        let finder = ServerFinder {
            stores: &setup.stores,
            rules: &view.rules.recovery,
            nodes,
            addresses: addresses.collect(),
            guests: candidates.collect(),
        };
        let votes = view.seen.pve.votes.any_age().or(setup.votes.as_ref());
        let ceph = view.ceph().ok().or(setup.ceph.as_ref()).filter(|_| view.has_ceph());
        Self {
            servers: finder.find_all(),
            votes,
            quorum: votes.map(|votes| quorum_losses(votes, nodes, view)).unwrap_or_default(),
            ceph: ceph.map(|ceph| stopped_storages(ceph, &finder)).unwrap_or_default(),
        }
    }

    /// A storage under the guest that Ceph stops when this node dies.
    pub fn ceph_stop<'w>(&self, will: &'w Will, node: &NodeName) -> Option<(&'w str, &CephStop)> {
        will.setup
            .disks
            .iter()
            .find_map(|disk| Some((disk.storage(), self.ceph.get(disk.storage())?.get(node)?)))
    }

    pub fn is_served_by(&self, storage: &str, node: &NodeName) -> bool {
        matches!(self.servers.get(storage), Some(Server::Node(server)) if server == node)
    }
}

/// Keeps what a dead node or a cluster without quorum does not tell. A member that did not answer keeps its addresses.
pub fn remember(
    setup: &mut ClusterSetup,
    layout: ClusterLayout,
    mut interfaces: BTreeMap<NodeName, Addresses>,
    view: &View,
) {
    let mut before = std::mem::take(&mut setup.addresses);
    for (node, mut addresses) in layout.links {
        addresses.extend(interfaces.remove(&node).or_else(|| before.remove(&node)).unwrap_or_default());
        setup.addresses.insert(node, addresses);
    }
    setup.votes = Some(layout.votes);
    if let Ok(ceph) = view.ceph() {
        setup.ceph = Some(CephView { checks: BTreeMap::new(), pgs: BTreeMap::new(), ..ceph.clone() });
    }
}

fn quorum_losses<'a>(
    votes: &Votes,
    nodes: &'a BTreeMap<NodeName, NodeRow>,
    view: &View,
) -> BTreeMap<&'a NodeName, VoteCount> {
    let online = |node: &NodeName| nodes.get(node).is_some_and(|row| row.online);
    // A cluster that has quorum without a node has survived its death, perhaps with lowered expected votes.
    let open = nodes.keys().filter(|node| online(node) || view.cluster().is_err());
    let counts = open.map(|node| (node, VoteCount::of(votes, |other| other != node && online(other))));
    counts.filter(|(_, count)| !count.has_majority()).collect()
}

fn stopped_storages<'a>(
    ceph: &CephView,
    finder: &ServerFinder<'a>,
) -> BTreeMap<&'a str, BTreeMap<&'a NodeName, CephStop>> {
    let stops = stops_by_death(ceph, finder.nodes);
    let is_ours = |storage: &&CephStorage| {
        storage.monitors.is_empty()
            || storage.monitors.iter().any(|one| finder.member(&Host::parse(one)).is_some())
    };
    let of_storage = |storage: &CephStorage| {
        // Where Ceph has no pool of that name, any pool may be the storage's, except Ceph's own.
        let named = storage.pools.iter().all(|name| ceph.pools.iter().any(|pool| &pool.name == name));
        let hits = |stop: &&CephStop| match stop {
            CephStop::Monitors { .. } => true,
            CephStop::Pool { name, .. } => storage.pools.contains(name) || (!named && !name.starts_with('.')),
        };
        stops.iter().filter_map(|(node, all)| Some((*node, all.iter().find(hits)?.clone()))).collect()
    };
    let stores = finder.stores.iter();
    stores
        .filter_map(|(name, store)| Some((name.as_str(), of_storage(store.ceph.as_ref().filter(is_ours)?))))
        .collect()
}

/// Adds the storages for disks that are lost with a dead node: those that it serves, and those of its guests that lose their data.
pub fn add_served_storages(loss: &mut Loss, facts: &Facts) {
    let holds_disks = |name: &str| facts.cluster.stores.get(name).is_some_and(|store| store.holds_disks());
    let of_node = facts
        .losses
        .servers
        .keys()
        .filter(|name| holds_disks(name) && facts.losses.is_served_by(name, &loss.node));
    let of_node: Vec<_> = of_node.map(|name| (*name).to_owned()).collect();
    loss.storages.extend(of_node);
    // A server may itself lie on a storage that is lost.
    while let Some((name, _)) = facts.servers.iter().find(|(name, server)| {
        holds_disks(name) && !loss.storages.contains(**name) && loses_its_data(server, loss, facts)
    }) {
        loss.storages.insert((*name).to_owned());
    }
}

/// A server with a device of its node cannot start elsewhere, and one with local disks only from a current replica.
pub fn loses_its_data(server: &Will, loss: &Loss, facts: &Facts) -> bool {
    let is_hit = server.node == loss.node || server.lies_on(&loss.storages);
    let has_replica = server.replicas.iter().any(|job| job.current());
    let mut lost = facts.lost_disks(server, loss);
    lost.retain(|disk| !disk.is_firmware_state());
    // A disk controller holds its data on the node, mapped or not.
    let is_tied =
        |key: &String| key.starts_with("hostpci") || !server.setup.requirements.mappings.contains_key(key);
    let all_replicated =
        lost.iter().all(|disk| has_replica && disk.replicated && !facts.cluster.is_shared(disk.storage()));
    is_hit && (server.setup.devices.iter().any(is_tied) || !all_replicated)
}

/// The guests of the same node that serve this guest's disks.
fn servers_beside<'f>(will: &'f Will, facts: &'f Facts) -> impl Iterator<Item = &'f Will> {
    let servers = will.setup.disks.iter().filter_map(|disk| facts.servers.get(disk.storage()).copied());
    servers.filter(|server| server.node == will.node && server.guest != will.guest)
}

/// Shared disks are only as new as the replica from which their server starts.
pub fn with_age_of_server(way: WayBack, will: &Will, loss: &Loss, facts: &Facts) -> WayBack {
    let from_replica =
        servers_beside(will, facts).filter(|server| !facts.lost_disks(server, loss).is_empty());
    let synced =
        from_replica.filter_map(|server| server.replicas.iter().filter_map(|job| job.synced).max()).min();
    match (synced, &way.way, way.data) {
        (Some(at), Way::Move | Way::Ha, DataState::Whole) => WayBack { data: DataState::AsOf(at), ..way },
        _ => way,
    }
}

/// No time can be given for its way back: it waits for quorum or for Ceph, or HA tries to start it before a person has started the
/// server of its disks.
pub fn has_no_forecast(will: &Will, way: &WayBack, dead: &NodeName, facts: &Facts) -> bool {
    let writes_to_stopped = matches!(&way.way, Way::Restore { to, .. }
        if facts.losses.ceph.get(to.as_str()).is_some_and(|stops| stops.contains_key(dead)));
    let server_is_down = |server: &Will| {
        let row = facts.view.seen.pve.first.any_age().and_then(|cluster| cluster.guests.get(&server.guest));
        !server.ha && row.is_none_or(|row| &row.node == dead)
    };
    facts.losses.quorum.contains_key(dead)
        || facts.losses.ceph_stop(will, dead).is_some()
        || writes_to_stopped
        || (way.way == Way::Ha && servers_beside(will, facts).any(server_is_down))
}

/// The shared storages that stop with the node: it serves them, or one of its guests does.
pub fn storages_served_on(node: &NodeName, facts: &Facts) -> BTreeSet<String> {
    let by_guest = |name: &str| facts.servers.get(name).is_some_and(|server| &server.node == node);
    let served =
        facts.losses.servers.keys().filter(|name| facts.losses.is_served_by(name, node) || by_guest(name));
    served.map(|name| (*name).to_owned()).collect()
}
