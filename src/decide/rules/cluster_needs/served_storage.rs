//! Running guests depend on the server of their storage, whichever node they run on. That server may be a member that
//! exports a pool, or a guest that acts as a NAS.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    ClusterLayout, ClusterSnapshot, Guest, GuestKind, PowerState, PveView, StorageDefinition, StorageReadings,
};
use pitlane_model::rules::Rules;
use pitlane_model::seen::Seen;
use pitlane_model::wait::{AccessWait, ReadingSource, StorageWait, Wait};

use super::storage_servers::{ServerCandidate, ServerFinder, StorageServer};
use crate::view::{DecisionView, LastReading, unread_source_wait};

/// How old a storage reading may be. The configuration seldom changes, and is read again every minute while that is
/// possible.
pub const READING_AGE_MAX: Duration = Duration::from_secs(600);

/// A storage that a node, or a running guest on it, serves.
pub(crate) struct ServedStorage<'a> {
    pub name: &'a str,
    store: &'a StorageDefinition,
    /// The guest that serves the storage; `None` if the node itself does.
    pub guest: Option<GuestId>,
}

/// Whether running guests use a served storage.
pub(crate) enum StorageUse {
    Unused,
    /// The wait names the guests.
    InUse(Wait),
    /// No guest is known to use it. The wait says what could not be read.
    Unknown(Wait),
}

impl StorageUse {
    /// # Errors
    /// The storage is in use, or may be.
    pub(crate) fn ensure_unused(self) -> Result<(), Wait> {
        match self {
            Self::Unused => Ok(()),
            Self::InUse(wait) | Self::Unknown(wait) => Err(wait),
        }
    }
}

impl ServedStorage<'_> {
    /// Whether the drain interrupts the storage. `stopping_guests` lists the virtual machines that cannot migrate live.
    /// A container always restarts when it moves, also under HA.
    pub(crate) fn is_interrupted(&self, stopping_guests: &BTreeSet<GuestId>, cluster: &ClusterSnapshot) -> bool {
        let is_container = |id| cluster.guests.get(&id).is_some_and(|guest| guest.kind == GuestKind::Lxc);
        self.guest.is_none_or(|id| stopping_guests.contains(&id) || is_container(id))
    }

    pub(crate) fn find_use(&self, node: &NodeName, cluster: &ClusterSnapshot, view: &DecisionView) -> StorageUse {
        let mut disks = Vec::new();
        let mut cd_images = Vec::new();
        let mut unread = None;
        let possible = running_guests(cluster).filter(|(id, guest)| {
            may_hold_open_files(self.store) && self.store.is_available_on(&guest.node) && Some(*id) != self.guest
        });
        for (id, _) in possible {
            match recent_reading(view.seen.storage.guests.get(&id), view) {
                Ok(open) if open.disks.contains(self.name) => disks.push(id),
                Ok(open) if open.cd_images.contains(self.name) => cd_images.push(id),
                Ok(_) => {}
                Err(wait) => unread = Some(wait),
            }
        }

        if disks.is_empty() && cd_images.is_empty() {
            return unread.map_or(StorageUse::Unused, StorageUse::Unknown);
        }

        let storage = self.name.to_owned();
        StorageUse::InUse(match self.guest {
            Some(guest) => StorageWait::GuestServesStorage { guest, storage, disks, cd_images }.into(),
            None => StorageWait::NodeServesStorage { node: node.clone(), storage, disks, cd_images }.into(),
        })
    }
}

/// The configuration of the storages. `None` for an observation saved by a release that did not read it.
///
/// # Errors
/// The configuration is not observed.
pub(crate) fn storage_layout<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<Option<&'a ClusterLayout>, Wait> {
    match &view.seen.storage.layout {
        Seen::NotAsked if view.seen.pve.nodes.contains_key(node) => Ok(None),
        layout => recent_reading(Some(layout), view).map(Some),
    }
}

/// The storages that the node, or a running guest on it, serves.
///
/// # Errors
/// The storages or the node's addresses are not observed.
pub(crate) fn storages_served_by_node_or_guests<'a>(
    node: &NodeName,
    view: &DecisionView<'a>,
) -> Result<Vec<ServedStorage<'a>>, Wait> {
    let Some(layout) = storage_layout(node, view)? else { return Ok(Vec::new()) };
    let needs_addresses = layout.stores.values().any(|store| store.server.is_some() && may_hold_open_files(store));
    if needs_addresses && view.cluster()?.is_online(node) {
        recent_reading(view.seen.storage.interfaces.get(node), view)?;
    }
    Ok(find_served_storages(node, &view.seen.pve, &view.seen.storage, view.rules))
}

/// Checks that the drain does not stop a guest that serves a storage in use. The check runs in each turn of a drain,
/// because another guest may have begun to use such a storage since the verdict.
///
/// # Errors
/// Running guests would lose a storage, or that cannot be determined.
pub(crate) fn check_drain_keeps_storages(
    node: &NodeName,
    stopping_guests: &BTreeSet<GuestId>,
    view: &DecisionView,
) -> Result<(), Wait> {
    find_first_use(node, view, |served, cluster| {
        served.guest.is_some() && served.is_interrupted(stopping_guests, cluster)
    })
    .ensure_unused()
}

/// Whether running guests use a storage that this guest serves. If so, it must not be restarted.
pub(crate) fn find_use_of_storages_served_by_guest(id: GuestId, node: &NodeName, view: &DecisionView) -> StorageUse {
    find_first_use(node, view, |served, _| served.guest == Some(id))
}

/// It has the signature that all needs of the cluster share.
pub(super) fn obstacle_to_power_off(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    match find_first_use(node, view, |served, _| served.guest.is_none()) {
        StorageUse::Unused => Ok(None),
        StorageUse::InUse(obstacle) => Ok(Some(obstacle)),
        StorageUse::Unknown(wait) => Err(wait),
    }
}

/// The use of the first affected storage that is in use, or may be.
fn find_first_use(
    node: &NodeName,
    view: &DecisionView,
    is_affected: impl Fn(&ServedStorage, &ClusterSnapshot) -> bool,
) -> StorageUse {
    let cluster = match view.cluster() {
        Ok(cluster) => cluster,
        Err(wait) => return StorageUse::Unknown(wait),
    };
    let all = match storages_served_by_node_or_guests(node, view) {
        Ok(all) => all,
        Err(wait) => return StorageUse::Unknown(wait),
    };

    let affected = all.iter().filter(|served| is_affected(served, cluster));
    let mut uses = affected.map(|served| served.find_use(node, cluster, view));
    uses.find(|one| !matches!(one, StorageUse::Unused)).unwrap_or(StorageUse::Unused)
}

/// Whether the node serves a storage that guests may have open. If it does, the turn must read which storages the
/// running guests use.
pub fn serves_storage_to_guests(node: &NodeName, pve: &PveView, readings: &StorageReadings, rules: &Rules) -> bool {
    find_served_storages(node, pve, readings, rules).iter().any(|served| may_hold_open_files(served.store))
}

/// Whether a storage or the quorum device names a server, which may be a member.
pub fn needs_member_addresses(layout: &ClusterLayout) -> bool {
    layout.votes.qdevice_host.is_some() || layout.stores.values().any(|store| store.server.is_some())
}

/// The guests that run on online nodes. A guest whose state is unknown counts as running.
pub fn running_guests(cluster: &ClusterSnapshot) -> impl Iterator<Item = (GuestId, &Guest)> {
    cluster.guests.iter().filter(|(_, guest)| may_be_running(guest, cluster)).map(|(id, guest)| (*id, guest))
}

fn may_be_running(guest: &Guest, cluster: &ClusterSnapshot) -> bool {
    guest.power != PowerState::Stopped && !guest.template && cluster.is_online(&guest.node)
}

/// Whether running guests may have files open on the storage. They keep disks and CD images open, but no backups,
/// templates or snippets.
fn may_hold_open_files(store: &StorageDefinition) -> bool {
    store.may_hold_disks() || store.content.contains("iso")
}

/// The names of those `stores` whose server is the node itself.
pub(crate) fn storage_names_served_by_node(
    node: &NodeName,
    stores: &BTreeMap<String, StorageDefinition>,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
) -> BTreeSet<String> {
    let addresses = member_addresses(&view.seen.storage);
    let finder =
        ServerFinder { stores, rules: &view.rules.recovery, nodes: &cluster.nodes, addresses, guests: Vec::new() };
    let own = finder
        .find_all_servers()
        .into_iter()
        .filter(|(_, server)| matches!(server, StorageServer::Node(server) if server == node));
    own.map(|(name, _)| name.to_owned()).collect()
}

fn member_addresses(readings: &StorageReadings) -> Vec<(&NodeName, &String)> {
    let links =
        readings.layout.last_known("verdicts require this reading first").into_iter().flat_map(|layout| &layout.links);
    let interfaces = readings
        .interfaces
        .iter()
        .filter_map(|(node, seen)| Some((node, seen.last_known("verdicts require this reading first")?)));
    links.chain(interfaces).flat_map(|(node, all)| all.iter().map(move |one| (node, one))).collect()
}

/// A finder that knows all members, and the guests that run on `node`.
pub(super) fn server_finder_for_node<'a>(
    node: &NodeName,
    cluster: &'a ClusterSnapshot,
    layout: &'a ClusterLayout,
    pve: &'a PveView,
    readings: &'a StorageReadings,
    rules: &'a Rules,
) -> ServerFinder<'a> {
    let running = cluster.guests.iter().filter(|(_, guest)| &guest.node == node && may_be_running(guest, cluster));
    let candidates = running.map(|(&id, guest)| {
        let addresses = pve
            .guests
            .get(&id)
            .and_then(|seen| seen.last_known("the plan waits for a guest that is unread"))
            .into_iter()
            .flat_map(|detail| &detail.addresses);
        ServerCandidate { id, name: &guest.name, addresses: addresses.map(String::as_str).collect() }
    });

    ServerFinder {
        stores: &layout.stores,
        rules: &rules.recovery,
        nodes: &cluster.nodes,
        addresses: member_addresses(readings),
        guests: candidates.collect(),
    }
}

fn find_served_storages<'a>(
    node: &NodeName,
    pve: &'a PveView,
    readings: &'a StorageReadings,
    rules: &'a Rules,
) -> Vec<ServedStorage<'a>> {
    let (Some(cluster), Some(layout)) = (
        pve.first.last_known("verdicts require this reading first"),
        readings.layout.last_known("verdicts require this reading first"),
    ) else {
        return Vec::new();
    };

    let finder = server_finder_for_node(node, cluster, layout, pve, readings, rules);
    let here = finder.find_all_servers().into_iter().filter_map(|(name, server)| {
        let guest = match server {
            StorageServer::Node(server) if &server == node => None,
            StorageServer::Guest(id) if finder.guests.iter().any(|guest| guest.id == id) => Some(id),
            _ => return None,
        };
        Some(ServedStorage { name, store: layout.stores.get(name)?, guest })
    });
    here.collect()
}

fn recent_reading<'a, T>(reading: Option<&'a Seen<T>>, view: &DecisionView) -> Result<&'a T, Wait> {
    let source = ReadingSource::Storages;
    reading
        .ok_or_else(|| unread_source_wait(source))?
        .fresh_value(view.now, READING_AGE_MAX)
        .map_err(|why| Wait::Access(AccessWait::CannotSee { source, why }))
}
