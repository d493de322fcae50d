//! Reads who serves the cluster's storages and who uses them. A quiet turn reads none of it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::{StreamExt, future::join_all, stream};
use pitlane_decide::cluster_needs::{READING_AGE_MAX, has_storage_server, running_guests, serves_guests};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    Addresses, ClusterLayout, Guest, GuestStorages, Opinion, PveView, StorageReadings, Wish,
};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::just;
use tokio::time::{Instant, timeout_at};

use super::World;
use super::look::{SOURCE_MAX, too_slow};

const REREAD_AFTER: Duration = Duration::from_secs(60);
const GUESTS_AT_ONCE: usize = 8;

/// Runs `look` at Proxmox, and adds these readings within the same deadline.
pub(super) async fn with(
    look: impl Future<Output = PveView>,
    world: &World,
    rules: &Rules,
    wish: &Wish,
    before: &StorageReadings,
) -> (PveView, StorageReadings) {
    if wish.nodes.is_empty() {
        return (look.await, StorageReadings::default());
    }
    let reader = Reader { world, avoid: &wish.avoid, before, until: Instant::now() + SOURCE_MAX };
    let (pve, layout) = tokio::join!(look, reader.renew(Some(&before.layout), world.pve.layout(&wish.avoid)));
    let mut readings = StorageReadings { layout, ..StorageReadings::default() };
    let Some(cluster) = pve.first.any_age() else { return (pve, readings) };
    // The look went through the last member that is online, although its case waits.
    let nobody = BTreeSet::new();
    let reader = match wish.avoid.contains(&cluster.member) {
        true => {
            let reader = Reader { avoid: &nobody, ..reader };
            readings.layout = reader.renew(Some(&before.layout), world.pve.layout(&nobody)).await;
            reader
        }
        false => reader,
    };
    if readings.layout.any_age().is_some_and(has_storage_server) {
        let online: Vec<_> = wish.nodes.iter().filter(|node| cluster.online(node)).collect();
        let reads: Vec<_> = online.into_iter().map(|node| reader.interfaces(node)).collect();
        readings.interfaces = join_all(reads).await.into_iter().collect();
    }
    if wish.nodes.iter().any(|node| serves_guests(node, &pve, &readings, rules)) {
        readings.guests = reader.guests(cluster).await;
    }
    (pve, readings)
}

/// For the recovery cards: the layout, and the addresses of the members that answer.
pub(super) async fn for_recovery(
    world: &World,
    cluster: &Opinion,
    avoid: &BTreeSet<NodeName>,
) -> Option<(ClusterLayout, BTreeMap<NodeName, Addresses>)> {
    let layout = world.pve.layout(avoid).await.ok()?;
    let mut interfaces = BTreeMap::new();
    for node in cluster.nodes.keys() {
        if cluster.online(node)
            && has_storage_server(&layout)
            && let Ok(addresses) = world.pve.interface_addresses(node, avoid).await
        {
            interfaces.insert(node.clone(), addresses);
        }
    }
    Some((layout, interfaces))
}

struct Reader<'a> {
    world: &'a World,
    avoid: &'a BTreeSet<NodeName>,
    before: &'a StorageReadings,
    until: Instant,
}

impl Reader<'_> {
    async fn interfaces(&self, node: &NodeName) -> (NodeName, Seen<Addresses>) {
        let read = self.world.pve.interface_addresses(node, self.avoid);
        (node.clone(), self.renew(self.before.interfaces.get(node), read).await)
    }

    /// The oldest readings first: what does not fit into one look is read by the next.
    async fn guests(&self, cluster: &Opinion) -> BTreeMap<GuestId, Seen<GuestStorages>> {
        let mut running: Vec<_> = running_guests(cluster).collect();
        running.sort_by_key(|(id, _)| self.before.guests.get(id).and_then(Seen::at));
        // A loop and no closure: the compiler cannot yet tell that a closure's future may be sent.
        let mut reads = Vec::new();
        for (id, guest) in running {
            reads.push(self.guest(id, guest));
        }
        stream::iter(reads).buffer_unordered(GUESTS_AT_ONCE).collect().await
    }

    async fn guest(&self, id: GuestId, guest: &Guest) -> (GuestId, Seen<GuestStorages>) {
        let read =
            async { Ok(GuestStorages::from(&self.world.pve.guest_setup(id, guest, self.avoid).await?)) };
        (id, self.renew(self.before.guests.get(&id), read).await)
    }

    /// A recent reading is used again. So is an older one if the new one fails, as it does while a guest changes its node.
    async fn renew<T: Clone>(
        &self,
        earlier: Option<&Seen<T>>,
        read: impl Future<Output = Result<T, Trouble>>,
    ) -> Seen<T> {
        let now = self.world.clock.now();
        let younger_than = |limit| earlier.filter(|seen| seen.at().is_some_and(|at| just(now, at, limit)));
        if let Some(recent) = younger_than(REREAD_AFTER) {
            return recent.clone();
        }
        let failure = if Instant::now() >= self.until {
            too_slow("Proxmox")
        } else {
            match timeout_at(self.until, read).await {
                Ok(Ok(value)) => return Seen::known(value, now),
                Ok(Err(why)) => why.into(),
                Err(_) => too_slow("Proxmox"),
            }
        };
        younger_than(READING_AGE_MAX).cloned().unwrap_or(failure)
    }
}
