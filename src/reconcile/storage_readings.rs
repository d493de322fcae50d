//! Reads which servers provide the cluster's storages, and which guests use them. The turns of an idle cluster skip
//! these reads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt, stream};
use pitlane_decide::ReadShortcuts;
use pitlane_decide::cluster_needs::{
    READING_AGE_MAX, needs_member_addresses, running_guests, serves_storage_to_guests,
};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::{
    AddressSet, ClusterLayout, ClusterSnapshot, Guest, GuestStorages, PveView, StorageReadings,
};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::is_within_last;
use tokio::time::{Instant, timeout_at};

use super::Ports;
use super::observe::{SOURCE_TIMEOUT, timed_out_reading};

const REREAD_AFTER: Duration = Duration::from_secs(60);
const GUESTS_AT_ONCE: usize = 8;

/// Awaits `pve_read`, and adds the storage readings within the same deadline.
pub(super) async fn read_pve_and_storages(
    pve_read: impl Future<Output = PveView>,
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &StorageReadings,
    shortcuts: &ReadShortcuts,
) -> (PveView, StorageReadings) {
    if read_plan.nodes.is_empty() {
        return (pve_read.await, StorageReadings::default());
    }
    let reader =
        StorageReader { ports, avoid: &read_plan.avoided_members, previous, deadline: Instant::now() + SOURCE_TIMEOUT };
    let (pve, layout) = tokio::join!(
        pve_read,
        reader.reuse_or_read(Some(&previous.layout), ports.pve.read_cluster_layout(&read_plan.avoided_members))
    );
    let mut readings = StorageReadings { layout, ..StorageReadings::default() };
    let Some(cluster) = pve.first.last_value() else { return (pve, readings) };
    // The cluster is read through an avoided member only if that member is the last one online. In that case, read the
    // storages through it too.
    let nobody = BTreeSet::new();
    let reader = if read_plan.avoided_members.contains(&cluster.member) {
        let reader = StorageReader { avoid: &nobody, ..reader };
        readings.layout = reader.reuse_or_read(Some(&previous.layout), ports.pve.read_cluster_layout(&nobody)).await;
        reader
    } else {
        reader
    };
    if readings.layout.last_value().is_some_and(ClusterLayout::has_drbd) {
        let judged = read_plan.nodes.difference(&shortcuts.unjudged_nodes);
        let online: Vec<_> = judged.filter(|node| cluster.is_online(node)).collect();
        let reads: Vec<_> = online.into_iter().map(|node| reader.read_drbd_volumes(node)).collect();
        readings.drbd = join_all(reads).await.into_iter().collect();
    }
    if readings.layout.last_value().is_some_and(needs_member_addresses) {
        let online: Vec<_> = read_plan.nodes.iter().filter(|node| cluster.is_online(node)).collect();
        let reads: Vec<_> = online.into_iter().map(|node| reader.read_interfaces(node)).collect();
        readings.interfaces = join_all(reads).await.into_iter().collect();
    }
    if read_plan.nodes.iter().any(|node| serves_storage_to_guests(node, &pve, &readings, rules)) {
        readings.guests = reader.read_all_guest_storages(cluster).await;
    }
    (pve, readings)
}

/// Reads the cluster's layout and the addresses of the members that answer.
pub(super) async fn read_layout_and_addresses(
    ports: &Ports,
    cluster: &ClusterSnapshot,
    avoid: &BTreeSet<NodeName>,
) -> Result<(ClusterLayout, BTreeMap<NodeName, AddressSet>), PortError> {
    let layout = ports.pve.read_cluster_layout(avoid).await?;
    let mut interfaces = BTreeMap::new();
    for node in cluster.nodes.keys() {
        if cluster.is_online(node)
            && needs_member_addresses(&layout)
            && let Ok(addresses) = ports.pve.read_interface_addresses(node, avoid).await
        {
            interfaces.insert(node.clone(), addresses);
        }
    }
    Ok((layout, interfaces))
}

struct StorageReader<'a> {
    ports: &'a Ports,
    avoid: &'a BTreeSet<NodeName>,
    previous: &'a StorageReadings,
    deadline: Instant,
}

impl StorageReader<'_> {
    async fn read_interfaces(&self, node: &NodeName) -> (NodeName, Seen<AddressSet>) {
        let read = self.ports.pve.read_interface_addresses(node, self.avoid);
        (node.clone(), self.reuse_or_read(self.previous.interfaces.get(node), read).await)
    }

    async fn read_drbd_volumes(&self, node: &NodeName) -> (NodeName, Seen<Vec<DrbdVolume>>) {
        let Some(helper) = &self.ports.helper else {
            return (node.clone(), PortError::NotConfigured("no root helper is configured".to_owned()).into());
        };

        let at = self.ports.clock.now();
        let volumes = match timeout_at(self.deadline, helper.read_drbd_volumes(node)).await {
            Ok(Ok(volumes)) => Seen::known(volumes, at),
            Ok(Err(why)) => why.into(),
            Err(_) => timed_out_reading("the root helper"),
        };
        (node.clone(), volumes)
    }

    /// Renews the oldest readings first. Guests that are not read before the deadline are read in the next turn.
    async fn read_all_guest_storages(&self, cluster: &ClusterSnapshot) -> BTreeMap<GuestId, Seen<GuestStorages>> {
        let mut running: Vec<_> = running_guests(cluster).collect();
        running.sort_by_key(|(id, _)| self.previous.guests.get(id).and_then(Seen::observed_at));
        // A loop instead of a closure, because the compiler cannot prove that a closure's future is `Send`.
        let mut reads = Vec::new();
        for (id, guest) in running {
            reads.push(self.read_guest_storages(id, guest));
        }
        stream::iter(reads).buffer_unordered(GUESTS_AT_ONCE).collect().await
    }

    async fn read_guest_storages(&self, id: GuestId, guest: &Guest) -> (GuestId, Seen<GuestStorages>) {
        let read = async { Ok(GuestStorages::from(&self.ports.pve.read_guest_setup(id, guest, self.avoid).await?)) };
        (id, self.reuse_or_read(self.previous.guests.get(&id), read).await)
    }

    /// Returns the previous reading if it is recent, and otherwise reads again. If that read fails, as it does while a
    /// guest migrates, the previous reading is returned unless it is too old.
    async fn reuse_or_read<T: Clone>(
        &self,
        earlier: Option<&Seen<T>>,
        read: impl Future<Output = Result<T, PortError>>,
    ) -> Seen<T> {
        let now = self.ports.clock.now();
        let younger_than =
            |limit| earlier.filter(|seen| seen.observed_at().is_some_and(|at| is_within_last(now, at, limit)));
        if let Some(recent) = younger_than(REREAD_AFTER) {
            return recent.clone();
        }
        let failure = if Instant::now() >= self.deadline {
            timed_out_reading("Proxmox")
        } else {
            match timeout_at(self.deadline, read).await {
                Ok(Ok(value)) => return Seen::known(value, now),
                Ok(Err(why)) => why.into(),
                Err(_) => timed_out_reading("Proxmox"),
            }
        };
        younger_than(READING_AGE_MAX).cloned().unwrap_or(failure)
    }
}
