//! Running guests, on any node, need the server of their storage: a member that exports a pool, or a guest that is a NAS.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    ClusterLayout, Guest, GuestKind, Opinion, Power, PveView, StorageReadings, Store,
};
use pitlane_model::rules::Rules;
use pitlane_model::seen::Seen;
use pitlane_model::wait::{Source, Wait};

use super::storage_servers::{Candidate, Server, ServerFinder};
use crate::view::{View, not_asked};

/// Configuration changes seldom, and it is read again every minute while it can be.
pub const READING_AGE_MAX: Duration = Duration::from_secs(600);

/// A storage that a node, or a running guest on it, serves.
pub struct Served<'a> {
    pub name: &'a str,
    store: &'a Store,
    /// `None`: the node itself.
    pub guest: Option<GuestId>,
}

impl Served<'_> {
    /// `stopping`: virtual machines that do not leave the node live. A container always restarts to move, by HA too.
    pub fn is_interrupted(&self, stopping: &BTreeSet<GuestId>, cluster: &Opinion) -> bool {
        let is_container = |id| cluster.guests.get(&id).is_some_and(|guest| guest.kind == GuestKind::Lxc);
        self.guest.is_none_or(|id| stopping.contains(&id) || is_container(id))
    }

    /// Why it must stay available, if running guests use it.
    ///
    /// # Errors
    /// None is known to, and some guest could not be read.
    pub fn obstacle(&self, node: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
        let (mut disks, mut cd_images, mut unread) = (Vec::new(), Vec::new(), None);
        let possible = running_guests(view.cluster()?).filter(|(id, guest)| {
            may_be_open(self.store) && self.store.is_on(&guest.node) && Some(*id) != self.guest
        });
        for (id, _) in possible {
            match recent(view.seen.storage.guests.get(&id), view) {
                Ok(open) if open.disks.contains(self.name) => disks.push(id),
                Ok(open) if open.cd_images.contains(self.name) => cd_images.push(id),
                Ok(_) => {}
                Err(wait) => unread = Some(wait),
            }
        }
        if disks.is_empty() && cd_images.is_empty() {
            return unread.map_or(Ok(None), Err);
        }
        let storage = self.name.to_owned();
        Ok(Some(match self.guest {
            Some(guest) => Wait::GuestServesStorage { guest, storage, disks, cd_images },
            None => Wait::NodeServesStorage { node: node.clone(), storage, disks, cd_images },
        }))
    }
}

/// The storages' configuration. `None`: a look that was saved by a release which did not read it.
///
/// # Errors
/// It cannot be seen.
pub fn layout<'a>(node: &NodeName, view: &View<'a>) -> Result<Option<&'a ClusterLayout>, Wait> {
    match &view.seen.storage.layout {
        Seen::NotAsked if view.seen.pve.nodes.contains_key(node) => Ok(None),
        layout => recent(Some(layout), view).map(Some),
    }
}

/// # Errors
/// The storages, or the node's addresses, cannot be seen.
pub fn served_on<'a>(node: &NodeName, view: &View<'a>) -> Result<Vec<Served<'a>>, Wait> {
    let Some(layout) = layout(node, view)? else { return Ok(Vec::new()) };
    let needs_addresses = layout.stores.values().any(|store| store.server.is_some() && may_be_open(store));
    if needs_addresses && view.cluster()?.online(node) {
        recent(view.seen.storage.interfaces.get(node), view)?;
    }
    Ok(find_served(node, &view.seen.pve, &view.seen.storage, view.rules))
}

/// Asked in each turn of a drain: a guest may have been started on such a storage since the verdict.
///
/// # Errors
/// Running guests would lose a storage, or that cannot be seen.
pub fn check_leaving(node: &NodeName, stopping: &BTreeSet<GuestId>, view: &View) -> Result<(), Wait> {
    first_obstacle(node, view, |served, cluster| {
        served.guest.is_some() && served.is_interrupted(stopping, cluster)
    })?
    .map_or(Ok(()), Err)
}

/// Why this guest must not be restarted.
///
/// # Errors
/// It cannot be seen.
pub fn obstacle_to_restart(id: GuestId, on: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
    first_obstacle(on, view, |served, _| served.guest == Some(id))
}

pub(super) fn obstacle_to_power_off(node: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
    first_obstacle(node, view, |served, _| served.guest.is_none())
}

fn first_obstacle(
    node: &NodeName,
    view: &View,
    counts: impl Fn(&Served, &Opinion) -> bool,
) -> Result<Option<Wait>, Wait> {
    let (cluster, all) = (view.cluster()?, served_on(node, view)?);
    let mut counted = all.iter().filter(|served| counts(served, cluster));
    counted.find_map(|served| served.obstacle(node, view).transpose()).transpose()
}

/// If so, the look has to read which storages the running guests use.
pub fn serves_guests(node: &NodeName, pve: &PveView, readings: &StorageReadings, rules: &Rules) -> bool {
    find_served(node, pve, readings, rules).iter().any(|served| may_be_open(served.store))
}

/// If so, the members' addresses have to be read.
pub fn has_storage_server(layout: &ClusterLayout) -> bool {
    layout.stores.values().any(|store| store.server.is_some())
}

/// A guest whose state is unknown counts as running, unless its node is offline.
pub fn running_guests(cluster: &Opinion) -> impl Iterator<Item = (GuestId, &Guest)> {
    let runs =
        |guest: &Guest| guest.power != Power::Stopped && !guest.template && cluster.online(&guest.node);
    cluster.guests.iter().filter(move |(_, guest)| runs(guest)).map(|(id, guest)| (*id, guest))
}

/// Running guests keep disks and CD images open, but no backups, templates or snippets.
fn may_be_open(store: &Store) -> bool {
    store.holds_disks() || store.content.contains("iso")
}

/// Those of `stores` whose server is the node itself.
pub fn storages_served_by(
    node: &NodeName,
    stores: &BTreeMap<String, Store>,
    cluster: &Opinion,
    view: &View,
) -> BTreeSet<String> {
    let addresses = member_addresses(&view.seen.storage);
    let finder = ServerFinder {
        stores,
        rules: &view.rules.recovery,
        nodes: &cluster.nodes,
        addresses,
        guests: Vec::new(),
    };
    let own = finder
        .find_all()
        .into_iter()
        .filter(|(_, server)| matches!(server, Server::Node(server) if server == node));
    own.map(|(name, _)| name.to_owned()).collect()
}

fn member_addresses(readings: &StorageReadings) -> Vec<(&NodeName, &String)> {
    let links = readings.layout.any_age().into_iter().flat_map(|layout| &layout.links);
    let interfaces = readings.interfaces.iter().filter_map(|(node, seen)| Some((node, seen.any_age()?)));
    links.chain(interfaces).flat_map(|(node, all)| all.iter().map(move |one| (node, one))).collect()
}

fn find_served<'a>(
    node: &NodeName,
    pve: &'a PveView,
    readings: &'a StorageReadings,
    rules: &'a Rules,
) -> Vec<Served<'a>> {
    let (Some(cluster), Some(layout)) = (pve.first.any_age(), readings.layout.any_age()) else {
        return Vec::new();
    };
    let aboard: BTreeMap<_, _> = running_guests(cluster).filter(|(_, guest)| &guest.node == node).collect();
    let candidates = aboard.iter().map(|(id, guest)| {
        let addresses =
            pve.guests.get(id).and_then(Seen::any_age).into_iter().flat_map(|detail| &detail.addresses);
        Candidate { id: *id, name: &guest.name, addresses: addresses.map(String::as_str).collect() }
    });
    let finder = ServerFinder {
        stores: &layout.stores,
        rules: &rules.recovery,
        nodes: &cluster.nodes,
        addresses: member_addresses(readings),
        guests: candidates.collect(),
    };
    let here = finder.find_all().into_iter().filter_map(|(name, server)| {
        let guest = match server {
            Server::Node(server) if &server == node => None,
            Server::Guest(id) if aboard.contains_key(&id) => Some(id),
            _ => return None,
        };
        Some(Served { name, store: layout.stores.get(name)?, guest })
    });
    here.collect()
}

fn recent<'a, T>(seen: Option<&'a Seen<T>>, view: &View) -> Result<&'a T, Wait> {
    let source = Source::Storages;
    seen.ok_or_else(|| not_asked(source))?
        .fresh(view.now, READING_AGE_MAX)
        .map_err(|why| Wait::CannotSee { source, why })
}
