//! Finds the nodes and guests of a stop, and what each of them needs or serves.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::cluster_stop::{
    NeededUntil, SHUTDOWN_TIME_DEFAULT, StartDebt, StartRank, StopGuest, StopNode, StopScope,
};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterLayout, ClusterSnapshot, Guest, GuestSetup, GuestStorages, PowerState};
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::time::Period;

use crate::rules::cluster_needs::{QuorumServer, ServerCandidate, ServerFinder, StorageServer};
use crate::rules::cluster_stop::is_test_copy;
use crate::rules::guest_locks::may_run_only_for_backup;
use crate::view::{DecisionView, LastReading, Reading};

/// What cannot be read is an obstacle of the plan. Only a stop with a deadline goes on without it.
const UNREAD_IS_AN_OBSTACLE: &str = "the plan lists it as an obstacle";

/// The storages and the quorum device that members or guests serve.
#[derive(Default)]
pub(super) struct Servers<'a> {
    pub by_storage: BTreeMap<&'a str, StorageServer>,
    quorum_device: Option<QuorumServer>,
}

impl<'a> Servers<'a> {
    pub(super) fn find(cluster: &'a ClusterSnapshot, view: &DecisionView<'a>) -> Self {
        let Some(layout) = find_layout(view) else { return Self::default() };
        let candidates = cluster.guests.iter().map(|(id, guest)| ServerCandidate {
            id: *id,
            name: &guest.name,
            // If unknown, the plan lists the guest's configuration as an obstacle.
            addresses: find_setup(*id, view).into_iter().flat_map(GuestSetup::ip_addresses).collect(),
        });
        let address_sets = layout.links.iter().chain(&view.seen.whole_cluster.node_addresses);

        let finder = ServerFinder {
            stores: &layout.stores,
            rules: &view.rules.recovery,
            nodes: &cluster.nodes,
            addresses: address_sets.flat_map(|(node, all)| all.iter().map(move |address| (node, address))).collect(),
            guests: candidates.collect(),
        };
        let node_of_guest = |id| cluster.guests.get(&id).map(|guest| guest.node.clone());
        let quorum_device = QuorumServer::find_in_cluster(&layout.votes, &finder, node_of_guest);
        Self { by_storage: finder.find_all_servers(), quorum_device }
    }

    /// Whether the storage ends when the cluster's guests and nodes do.
    pub(super) fn is_inside_cluster(&self, storage: &str, layout: &ClusterLayout) -> bool {
        let ceph = layout.stores.get(storage).and_then(|store| store.ceph.as_ref());
        ceph.is_some_and(|ceph| ceph.monitors.is_empty()) || self.by_storage.contains_key(storage)
    }

    fn storages_served_by(&self, server: &StorageServer) -> BTreeSet<String> {
        let served = self.by_storage.iter().filter(|(_, other)| *other == server);
        served.map(|(storage, _)| (*storage).to_owned()).collect()
    }

    fn include_guest(&self, id: GuestId) -> bool {
        let serves_quorum = self.quorum_device.as_ref().is_some_and(|server| server.guest == Some(id));
        serves_quorum || self.by_storage.values().any(|server| *server == StorageServer::Guest(id))
    }
}

/// The members that may be on, and their guests. The caller decides whether HA is disarmed.
pub(super) fn find_scope(cluster: &ClusterSnapshot, servers: &Servers, view: &DecisionView) -> StopScope {
    let own_guest = find_own_guest(cluster, view);
    let own_node = match &view.rules.own.declared {
        _ if let Some(id) = own_guest => Some(cluster.guests[&id].node.clone()),
        DeclaredLocation::Node(node) => Some(node.clone()).filter(|node| cluster.is_online(node)),
        DeclaredLocation::Guest(_) | DeclaredLocation::Outside | DeclaredLocation::Unset => None,
    };

    let monitor_hosts = find_monitor_hosts(view);
    let mut nodes = BTreeMap::new();
    for (node, row) in &cluster.nodes {
        let activity = view.node_activity(node).if_known(UNREAD_IS_AN_OBSTACLE);
        // A member without quorum cannot tell whether the others are off.
        if cluster.quorate && !row.online && activity.is_none() {
            continue;
        }

        let uptime_secs = activity.map(|activity| activity.uptime_secs).or(row.uptime_secs()).unwrap_or(0);
        let serves = servers.storages_served_by(&StorageServer::Node(node.clone()));
        let is_needed_by_others = monitor_hosts.contains(node) || !serves.is_empty();
        nodes.insert(node.clone(), StopNode { is_needed_by_others, serves, ..StopNode::new(uptime_secs, view.now) });
    }

    let mut guests = BTreeMap::new();
    for (id, row) in &cluster.guests {
        if nodes.contains_key(&row.node) && !row.template && own_guest != Some(*id) {
            guests.insert(*id, describe_guest(*id, row, servers, view));
        }
    }
    StopScope { nodes, guests, own_guest, own_node, disarms_ha: false }
}

fn describe_guest(id: GuestId, row: &Guest, servers: &Servers, view: &DecisionView) -> StopGuest {
    let is_owed = is_running_for_its_users(id, row, view) && !is_test_copy(id, view);

    let mut guest = StopGuest::with_defaults(row.kind, row.node.clone());
    guest.is_ha_resource = row.ha;
    guest.debt = if is_owed { StartDebt::Owed } else { StartDebt::None };

    if let Some(setup) = find_setup(id, view) {
        guest.start_order = setup.start_order;
        guest.rank = guest.proxmox_rank();
        guest.start_delay = Period::secs(setup.start_delay_secs.unwrap_or(0).into());
        guest.shutdown_time = setup.shutdown_secs.map_or(SHUTDOWN_TIME_DEFAULT, |secs| Period::secs(secs.into()));
        guest.storages = storages_of(setup);
    }
    if let Some((setup, layout)) = find_setup(id, view).zip(find_layout(view)) {
        // A guest reads its cloud-init drive only when it boots.
        let in_use = storages_of(&GuestSetup { cloudinit: None, ..setup.clone() });
        guest.is_free_of_ceph =
            in_use.iter().all(|name| layout.stores.get(name).is_some_and(|store| store.ceph.is_none()));
        guest.is_independent = !in_use.iter().any(|name| servers.is_inside_cluster(name, layout));
    }

    if view.rules.recovery.first.contains(&id) {
        guest.needed_until =
            Some(if guest.is_independent { NeededUntil::ItsNodeGoesOff } else { NeededUntil::OtherGuestsAreOff });
    }
    if servers.include_guest(id) {
        guest.rank = StartRank::Server;
        guest.serves = servers.storages_served_by(&StorageServer::Guest(id));
    }
    guest
}

/// In doubt it is not. The stop owes a guest as soon as its node shows it running without a backup.
fn is_running_for_its_users(id: GuestId, row: &Guest, view: &DecisionView) -> bool {
    let activity = view.node_activity(&row.node).if_known(UNREAD_IS_AN_OBSTACLE);
    let qemu_state = find_qemu_state(id, &row.node, view);

    match activity.and_then(|activity| activity.guests.get(&id)) {
        Some(guest) if guest.power == PowerState::Stopped => false,
        Some(guest) if may_run_only_for_backup(guest.kind, guest.lock.as_deref()) => {
            qemu_state.is_some_and(|state| state != "prelaunch")
        }
        Some(_) => true,
        None => row.power == PowerState::Running && qemu_state != Some("prelaunch"),
    }
}

pub(super) fn find_qemu_state<'a>(id: GuestId, node: &NodeName, view: &DecisionView<'a>) -> Option<&'a str> {
    let states = view.seen.whole_cluster.qemu_states.get(node)?.last_known("the stop finds out by itself")?;
    states.get(&id).map(String::as_str)
}

pub(super) fn storages_of(setup: &GuestSetup) -> BTreeSet<String> {
    let GuestStorages { disks, cd_images } = setup.into();
    disks.into_iter().chain(cd_images).collect()
}

/// Finds it by its configured ID, or by the MAC address of one of its network cards.
fn find_own_guest(cluster: &ClusterSnapshot, view: &DecisionView) -> Option<GuestId> {
    let own = &view.rules.own;
    let has_own_mac = |setup: &GuestSetup| {
        let mut cards = setup.network.values().map(|card| card.to_lowercase());
        cards.any(|card| own.macs.iter().any(|mac| card.contains(mac)))
    };

    let running = cluster.guests.iter().filter(|(_, guest)| cluster.is_online(&guest.node) && !guest.template);
    let mut ids = running.map(|(id, _)| *id).filter(|id| !is_test_copy(*id, view));
    ids.find(|id| own.declared == DeclaredLocation::Guest(*id) || find_setup(*id, view).is_some_and(has_own_mac))
}

fn find_monitor_hosts(view: &DecisionView) -> BTreeSet<NodeName> {
    let Some(ceph) = view.ceph_status().if_known(UNREAD_IS_AN_OBSTACLE) else { return BTreeSet::new() };
    let mut hosts = BTreeSet::new();
    for monitor in &ceph.monitors {
        let member = view.find_member_of_daemon(&format!("mon.{monitor}")).if_known(UNREAD_IS_AN_OBSTACLE);
        hosts.extend(member.flatten().cloned());
    }
    hosts
}

pub(crate) fn find_setup<'a>(id: GuestId, view: &DecisionView<'a>) -> Option<&'a GuestSetup> {
    view.seen.whole_cluster.setups.get(&id)?.last_known(UNREAD_IS_AN_OBSTACLE)
}

pub(super) fn find_layout<'a>(view: &DecisionView<'a>) -> Option<&'a ClusterLayout> {
    view.seen.whole_cluster.layout.last_known(UNREAD_IS_AN_OBSTACLE)
}
