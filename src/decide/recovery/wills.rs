//! Renews the wills: what has to be read, and how readings replace what is stored. What cannot be read stays as it was.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::customers::CustomerList;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    Addresses, BackupJob, ClusterLayout, Guest, GuestSetup, HaRules, Opinion, Power, Replica, Store, Survey,
    storage_of,
};
use pitlane_model::recovery::{BackupCopy, ClusterSetup, KnownGuest, Will, Wills};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::state::State;
use pitlane_model::time::{Time, age, just};

use super::ownership::BackupOwner;
use super::{backup_reading, succession};
use crate::view::View;

/// Proxmox's usual schedule of replication.
const COPIES_EVERY: Duration = Duration::from_secs(15 * 60);
/// One call for each guest. The cluster's list does not show a new or moved disk.
const SETUPS_EVERY: Duration = Duration::from_secs(3600);
/// Of a guest on one storage: the best one, and others in case its restore fails.
const BACKUPS_KEPT: usize = 3;

pub struct WillsDue {
    /// Backups, their jobs, and the replication of all nodes.
    pub copies: bool,
    pub all_setups: bool,
    /// Nodes whose replication is read, with the guests whose configuration is.
    pub nodes: BTreeMap<NodeName, Vec<GuestId>>,
}

#[derive(Default)]
pub struct Readings {
    /// With the node for which it was made.
    pub survey: Option<(NodeName, Survey)>,
    /// With the addresses of the members that answered.
    pub layout: Option<(ClusterLayout, BTreeMap<NodeName, Addresses>)>,
    pub jobs: Option<Vec<BackupJob>>,
    pub ha_rules: Option<HaRules>,
    pub replicas: BTreeMap<NodeName, Vec<Replica>>,
    pub setups: BTreeMap<GuestId, GuestSetup>,
    pub all_setups: bool,
    pub customers: Option<Arc<CustomerList>>,
}

impl WillsDue {
    pub fn of(wills: &Wills, cluster: &Opinion, state: &State, now: Time) -> Self {
        // Such a guest has backups already, and its card would be red without them.
        let is_back = |(id, row): (&GuestId, &Guest)| {
            let setup = &wills.cluster;
            (setup.destroyed_guests.contains_key(id) || setup.unread_guests.contains(id))
                && readable(row, cluster)
        };
        let copies =
            Self::copies_due(wills.cluster.read_at, state, now) || cluster.guests.iter().any(is_back);
        // People wait for the lists, so what is only routine is left for the next reading.
        let routine = copies && backup_reading::backups_requested_at(state).is_none();
        let all_setups =
            routine && !wills.cluster.setups_read_at.is_some_and(|at| just(now, at, SETUPS_EVERY));
        let mut nodes = BTreeMap::<_, Vec<_>>::new();
        for (id, row) in cluster.guests.iter().filter(|(_, row)| readable(row, cluster)) {
            // A red card is read more often, so that it turns green soon after it is mended.
            let due = all_setups
                || wills.guests.get(id).is_none_or(|will| {
                    differs(will, row)
                        || has_started_since(row, succession::setup_read_at(will, &wills.cluster), now)
                        || (routine && will.red_since.is_some())
                });
            if due || copies {
                nodes.entry(row.node.clone()).or_default().extend(due.then_some(*id));
            }
        }
        Self { copies, all_setups, nodes }
    }

    pub fn copies_due(read_at: Option<Time>, state: &State, now: Time) -> bool {
        !read_at.is_some_and(|at| just(now, at, COPIES_EVERY)) || backup_reading::is_due(state, read_at, now)
    }
}

/// While a guest is created or moved, its configuration is half written.
fn readable(row: &Guest, cluster: &Opinion) -> bool {
    cluster.online(&row.node)
        && row.power != Power::Unknown
        && !matches!(row.lock.as_deref(), Some("create" | "clone" | "migrate"))
}

/// It may be another guest with the same ID, name and size.
fn has_started_since(row: &Guest, read_at: Option<Time>, now: Time) -> bool {
    row.power == Power::Running && read_at.is_some_and(|at| row.uptime < age(now, at).as_secs())
}

fn differs(will: &Will, row: &Guest) -> bool {
    (&will.node, &will.name, will.kind, will.memory) != (&row.node, &row.name, row.kind, row.memory)
}

/// `None`: the cluster's list cannot be trusted, or the storages were never read.
pub fn renewed(old: &Wills, mut readings: Readings, view: &View) -> Option<Wills> {
    let (cluster, mut new) = (view.sees_guests().and(view.cluster()).ok()?, old.clone());
    new.guests.retain(|id, _| cluster.guests.contains_key(id) || view.state.in_outage(*id));
    for (id, row) in cluster.guests.iter().filter(|(_, row)| readable(row, cluster)) {
        new.guests.extend(will(*id, row, old, &mut readings, view).map(|will| (*id, will)));
    }
    succession::record_missing_guests(old, &mut new, cluster, view.now);
    if let Some((node, Survey { stores: Seen::Known { value: stores, .. }, machines, .. })) = readings.survey
    {
        let setup = &mut new.cluster;
        (setup.read_at, setup.nodes) = (Some(view.now), cluster.nodes.clone());
        setup.setups_read_at = readings.all_setups.then_some(view.now).or(setup.setups_read_at);
        setup.privileges = view.seen.pve.privileges.any_age()?.clone();
        setup.jobs = readings.jobs.or(setup.jobs.take());
        setup.ha_rules = readings.ha_rules.or(setup.ha_rules.take());
        for (node, machine) in machines.iter().filter_map(|(node, seen)| Some((node, seen.any_age()?))) {
            setup.remember_machine(node.clone(), machine);
        }
        setup.stores = by_place(stores, &node, setup);
        setup.listed_at.retain(|name, _| setup.stores.contains_key(name));
        let listed =
            setup.stores.iter().filter_map(|(name, store)| Some((name.clone(), store.backups.at()?)));
        setup.listed_at.extend(listed);
        hand_out_backups(&mut new);
    }
    if let Some((layout, interfaces)) = readings.layout {
        super::node_loss::remember(&mut new.cluster, layout, interfaces, view);
    }
    new.cluster.read_at.is_some().then_some(new)
}

fn will(id: GuestId, row: &Guest, wills: &Wills, readings: &mut Readings, view: &View) -> Option<Will> {
    let (old, read) = (wills.guests.get(&id), readings.setups.remove(&id));
    let is_read_alone = read.is_some() && !readings.all_setups;
    let setup = read.or_else(|| old.filter(|old| !differs(old, row)).map(|old| old.setup.clone()))?;
    let mut will = Will { setup, ..Will::listed(id, row) };
    let mut known = KnownGuest::from(&will);
    let is_same_guest = succession::trace(id, &mut known, wills, view.now);
    (will.created_at, will.history) = (known.created_at, known.history);
    will.history.setup_read_at = is_read_alone.then_some(view.now).or(will.history.setup_read_at);
    if let Some(old) = old.filter(|_| is_same_guest).cloned() {
        succession::record_added_disks(&mut will, &old, &wills.cluster);
        // A guest that stops because its storage is gone is meant to run.
        let runs =
            will.runs || (old.runs && old.lies_on(&inactive_storages(&row.node, view.cluster().ok()?)));
        let stopped_at = if old.runs { Some(view.now) } else { old.stopped_at }.filter(|_| !runs);
        let Will { owner, replicas, backups, paged, red_since, .. } = old;
        will = Will { runs, stopped_at, owner, replicas, backups, paged, red_since, ..will };
    }
    if let Some(jobs) = readings.replicas.get(&row.node) {
        will.replicas = jobs.iter().filter(|job| job.guest == id).cloned().collect();
    }
    match (&view.rules.customers, &readings.customers) {
        (None, _) => will.owner = None,
        (Some(rules), Some(list)) => {
            will.owner = list
                .owner(id, row, &will.setup.tags, will.setup.customer.as_deref(), rules)
                .map(|owner| owner.id.clone());
        }
        (Some(_), None) => {}
    }
    Some(will)
}

/// Of a node that reports. When its status daemon hangs, all its rows are unknown, and that says nothing about a storage.
pub fn inactive_storages(node: &NodeName, cluster: &Opinion) -> BTreeSet<String> {
    let reporting = cluster.nodes.get(node).filter(|row| crate::placement::storages::is_reporting(row));
    reporting
        .iter()
        .flat_map(|row| &row.storages)
        .filter(|(_, storage)| storage.inactive)
        .map(|(name, _)| name.clone())
        .collect()
}

/// A survey has its own node's backups under the storage's plain name, and leaves out nodes that are offline. Here each node's are
/// under `NAME@NODE`.
fn by_place(
    mut stores: BTreeMap<String, Store>,
    node: &NodeName,
    old: &ClusterSetup,
) -> BTreeMap<String, Store> {
    let own = stores
        .iter_mut()
        .filter(|(_, store)| !store.shared && store.nodes.len() != 1 && store.backups != Seen::NotAsked);
    let own: Vec<_> = own
        .map(|(name, store)| {
            let backups = std::mem::take(&mut store.backups);
            (format!("{name}@{node}"), Store { backups, nodes: [node.clone()].into(), ..store.clone() })
        })
        .collect();
    stores.extend(own);
    for (name, store) in &old.stores {
        let offline = store.nodes.first().filter(|node| old.nodes.get(*node).is_some_and(|row| !row.online));
        if let Some(node) = offline.filter(|_| stores.contains_key(storage_of(name))) {
            let backups = Trouble::Unreachable(format!("{node} is offline")).into();
            stores.entry(name.clone()).or_insert(Store { backups, ..store.clone() });
        }
    }
    stores
}

/// Moves the lists of backups into the wills. A storage that does not answer may still have what it listed last.
fn hand_out_backups(Wills { cluster, guests }: &mut Wills) {
    let silent = |name: &String| {
        cluster.stores.get(name).is_some_and(|store| matches!(store.backups, Seen::Unknown { .. }))
    };
    guests.values_mut().for_each(|will| will.backups.retain(|copy| silent(&copy.store)));
    let owners: BTreeMap<_, _> = guests.iter().map(|(id, will)| (*id, BackupOwner::of(will))).collect();
    for (name, store) in &mut cluster.stores {
        let Seen::Known { value: listed, .. } = &mut store.backups else { continue };
        let (mut listed, mut counts) = (std::mem::take(listed), HashMap::<_, usize>::new());
        listed.sort_by_key(|backup| Reverse(backup.at));
        for backup in listed {
            let will = guests
                .get_mut(&backup.guest)
                .filter(|will| backup.kind().is_none_or(|kind| kind == will.kind));
            let Some((will, owner)) = will.zip(owners.get(&backup.guest)) else {
                continue;
            };
            // Backups that do not count must not push out those that do.
            let ownership = discriminant(&owner.ownership(&backup, Some(store)));
            let alike =
                (backup.guest, ownership, backup.is_unfinished(), backup.verified, backup.key.clone());
            let count = counts.entry(alike).or_default();
            *count += 1;
            if *count <= BACKUPS_KEPT {
                will.backups.push(BackupCopy { store: name.clone(), backup });
            }
        }
    }
}
