//! Reads which servers provide the cluster's storages, and which guests use them. The turns of an idle cluster skip
//! these reads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::BoxFuture;
use pitlane_decide::ReadShortcuts;
use pitlane_decide::cluster_needs::{
    READING_AGE_MAX, needs_member_addresses, running_guests, serves_storage_to_guests,
};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::{AddressSet, ClusterLayout, ClusterSnapshot, GuestStorages, PveView, StorageReadings};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};

use super::Ports;
use super::reader::{Reader, Reads, SOURCE_TIMEOUT, TimeLimit};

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
    let reader = ports.reader_with(TimeLimit::for_all_calls(SOURCE_TIMEOUT));
    let nobody = BTreeSet::new();
    let mut avoid = &read_plan.avoided_members;
    let (pve, layout) =
        tokio::join!(pve_read, renew_reading(reader, Some(&previous.layout), ports.pve.read_cluster_layout(avoid)));
    let mut readings = StorageReadings { layout, ..StorageReadings::default() };
    let Some(cluster) = pve.first.last_value() else { return (pve, readings) };
    // The cluster is read through an avoided member only if that member is the last one online. In that case, read the
    // storages through it too.
    if avoid.contains(&cluster.member) {
        avoid = &nobody;
        readings.layout = renew_reading(reader, Some(&previous.layout), ports.pve.read_cluster_layout(avoid)).await;
    }

    if readings.layout.last_value().is_some_and(ClusterLayout::has_drbd) {
        let mut reads = Reads::all_at_once();
        for node in read_plan.nodes.difference(&shortcuts.unjudged_nodes).filter(|node| cluster.is_online(node)) {
            reads.add(node.clone(), read_drbd_volumes(ports, reader, node));
        }
        readings.drbd = reads.collect().await;
    }
    if readings.layout.last_value().is_some_and(needs_member_addresses) {
        let mut reads = Reads::all_at_once();
        for node in read_plan.nodes.iter().filter(|node| cluster.is_online(node)) {
            let call = ports.pve.read_interface_addresses(node, avoid);
            reads.add(node.clone(), renew_reading(reader, previous.interfaces.get(node), call));
        }
        readings.interfaces = reads.collect().await;
    }
    if read_plan.nodes.iter().any(|node| serves_storage_to_guests(node, &pve, &readings, rules)) {
        readings.guests = read_guest_storages(ports, reader, cluster, previous, avoid).await;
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

async fn read_drbd_volumes(ports: &Ports, reader: Reader<'_>, node: &NodeName) -> Seen<Vec<DrbdVolume>> {
    let Some(helper) = &ports.helper else {
        return PortError::NotConfigured("no root helper is configured".to_owned()).into();
    };
    reader.read("the root helper", helper.read_drbd_volumes(node)).await
}

/// Renews the oldest readings first. Guests that are not read before the deadline are read in the next turn.
async fn read_guest_storages(
    ports: &Ports,
    reader: Reader<'_>,
    cluster: &ClusterSnapshot,
    previous: &StorageReadings,
    avoid: &BTreeSet<NodeName>,
) -> BTreeMap<GuestId, Seen<GuestStorages>> {
    let mut running: Vec<_> = running_guests(cluster).collect();
    running.sort_by_key(|(id, _)| previous.guests.get(id).and_then(Seen::observed_at));

    let mut reads = Reads::at_once(GUESTS_AT_ONCE);
    for (id, guest) in running {
        let call = async move { Ok(GuestStorages::from(&ports.pve.read_guest_setup(id, guest, avoid).await?)) };
        reads.add(id, renew_reading(reader, previous.guests.get(&id), Box::pin(call)));
    }
    reads.collect().await
}

/// If the call fails, as it does while a guest migrates, the earlier reading is returned unless it is too old.
async fn renew_reading<T: Clone>(
    reader: Reader<'_>,
    earlier: Option<&Seen<T>>,
    call: BoxFuture<'_, Result<T, PortError>>,
) -> Seen<T> {
    let fallback = reader.find_recent(earlier, READING_AGE_MAX);
    match reader.reuse_or_read(earlier, REREAD_AFTER, "Proxmox", call).await {
        known @ Seen::Known { .. } => known,
        failure => fallback.cloned().unwrap_or(failure),
    }
}
