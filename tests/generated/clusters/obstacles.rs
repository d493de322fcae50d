//! Is the obstacle that a NO names really there? Judged by the reason's type and fields against the simulated cluster, never
//! by its text.
//!
//! pitlane may keep a margin of memory. So a lack of room counts as false only where everything fits with room to spare.

use std::collections::{BTreeMap, BTreeSet};

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{GuestKind, HaNodeState};
use pitlane::model::rules::Packing;
use pitlane::model::wait::Wait;
use pitlane::sim::World;
use pitlane::sim::world::served_storage::Provider;
use pitlane::sim::world::{GIB, Guest};

/// More than the default reserve of a node, and than the default overhead of any generated guest.
const SPARE_PER_NODE: u64 = 3 * GIB;
const SPARE_PER_GUEST: u64 = 3 * GIB / 2;
/// The storage that lies on the simulated Ceph.
const CEPH_STORAGE: &str = "ceph-vm";

/// A reason that is not listed here has no cause in any generated cluster.
pub fn is_real(reason: &Wait, leaving: &NodeName, world: &World, packing: &Packing) -> bool {
    let drain = Drain { world, leaving, packing };
    match reason {
        Wait::Unmovable { guest, .. } => drain.open_nodes(*guest).is_empty(),
        Wait::NoTarget { guest, .. } => !drain.has_place_for(*guest),
        // HA does not ask what a node can run, so any node that it may choose has to do.
        Wait::HaNoCandidate { guest, .. } => {
            let candidates = drain.ha_candidates(*guest);
            candidates.is_empty() || candidates.iter().any(|node| drain.is_closed(*guest, node))
        }
        Wait::UnlikeProcessor { guest, node, .. } => {
            drain.ha_candidates(*guest).contains(node) && world.feature_lost_on(*guest, node).is_some()
        }
        Wait::HaOverfills { guest, node, .. } => {
            drain.ha_candidates(*guest).contains(node) && !drain.has_room(node, &drain.ha_arrivals(node))
        }
        Wait::QuorumAfter { .. } => !keeps_quorum(world, leaving),
        Wait::NotOkToStop { .. } | Wait::TooFewCopies { .. } => stops_ceph(world, leaving),
        Wait::NodeServesStorage { storage, .. } => {
            is_used_and_served_by(world, storage, &Provider::Node(leaving.clone()))
        }
        Wait::GuestServesStorage { guest, storage, .. } => {
            drain.has_to_stop(*guest) && is_used_and_served_by(world, storage, &Provider::Guest(*guest))
        }
        _ => false,
    }
}

pub fn keeps_quorum(world: &World, without: &NodeName) -> bool {
    let mut after = world.clone();
    after.node_dies(without);
    after.nodes.keys().any(|node| after.quorate(node))
}

fn stops_ceph(world: &World, without: &NodeName) -> bool {
    world.ceph.as_ref().is_some_and(|ceph| {
        let osds = ceph.osds.iter().filter(|(_, osd)| Some(&osd.host) == ceph.host_of(without));
        !ceph.stoppable(&osds.map(|(id, _)| *id).collect()).ok
    })
}

fn is_used_and_served_by(world: &World, storage: &str, provider: &Provider) -> bool {
    world.served.storages.get(storage).is_some_and(|served| &served.provider == provider)
        && !world.storage_users(storage).is_empty()
}

/// The guest's shared disks stop working while that node is off, and its guests run elsewhere.
pub fn loses_disks(world: &World, guest: &Guest, without: &NodeName) -> bool {
    world.shared_storage_under(guest).is_some_and(|storage| match world.served.storages.get(&storage) {
        Some(served) => served.provider == Provider::Node(without.clone()),
        None => storage == CEPH_STORAGE && stops_ceph(world, without),
    })
}

/// Running guests that lose their disks while that node is off, wherever they run.
pub fn dependent_guests(world: &World, node: &NodeName) -> Vec<GuestId> {
    let hit = world.guests.iter().filter(|(_, guest)| guest.aboard() && loses_disks(world, guest, node));
    hit.map(|(id, _)| *id).collect()
}

struct Drain<'a> {
    world: &'a World,
    leaving: &'a NodeName,
    packing: &'a Packing,
}

impl Drain<'_> {
    /// Proxmox refuses the move, the guest would not run there, or Proxmox does not support the way back to an older release.
    /// A replicated container goes only to its replica: elsewhere it would be down while its disks are copied.
    fn is_closed(&self, id: GuestId, node: &NodeName) -> bool {
        let (world, guest) = (self.world, &self.world.guests[&id]);
        let is_downgrade = world.nodes[node].is_version_8() && !world.nodes[&guest.node].is_version_8();
        let mut jobs = world.backups.jobs.iter().filter(|job| job.guest == id).peekable();
        let lacks_replica = jobs.peek().is_some() && jobs.all(|job| job.target.as_ref() != Some(node));
        world.migration_refusal(id, node).is_some()
            || guest.kind == GuestKind::Lxc && !world.ha.manages(id) && lacks_replica
            || world.feature_lost_on(id, node).is_some()
            || if guest.aboard() {
                guest.kind == GuestKind::Qemu && is_downgrade
            } else {
                world.start_refusal(id, node).is_some()
            }
    }

    fn has_to_stop(&self, id: GuestId) -> bool {
        self.world.guests[&id].kind == GuestKind::Lxc || self.open_nodes(id).is_empty()
    }

    fn open_nodes(&self, id: GuestId) -> Vec<&NodeName> {
        self.world.nodes.keys().filter(|node| *node != self.leaving && !self.is_closed(id, node)).collect()
    }

    fn ha_candidates(&self, id: GuestId) -> BTreeSet<NodeName> {
        let mut ha = self.world.ha.clone();
        ha.nodes.entry(self.leaving.clone()).and_modify(|member| member.state = HaNodeState::Maintenance);
        ha.candidates(id)
    }

    /// Every running guest that HA may send to the node.
    fn ha_arrivals(&self, node: &NodeName) -> Vec<GuestId> {
        let leaving = self.world.running_on(self.leaving).map(|(id, _)| *id);
        leaving.filter(|id| self.world.ha.manages(*id) && self.ha_candidates(*id).contains(node)).collect()
    }

    /// What is in use leaves room for the arrivals' full sizes, and all sizes stay within the configured overcommit.
    fn has_room(&self, name: &NodeName, arrivals: &[GuestId]) -> bool {
        let node = &self.world.nodes[name];
        let residents: Vec<&Guest> = self.world.running_on(name).map(|(_, guest)| guest).collect();
        let arrivals: Vec<&Guest> = arrivals.iter().map(|id| &self.world.guests[id]).collect();
        let sizes =
            |guests: &[&Guest]| guests.iter().map(|guest| guest.memory + SPARE_PER_GUEST).sum::<u64>();
        let in_use =
            self.world.memory_needed(name) + node.host_memory.cache - self.packing.reclaimable_memory;
        let usable = node.memory - SPARE_PER_NODE;
        let vcpus: u32 = residents.iter().chain(&arrivals).map(|guest| guest.max_cpus()).sum();
        in_use + sizes(&arrivals) <= usable
            && (sizes(&residents) + sizes(&arrivals)) as f64 <= usable as f64 * self.packing.memory_overcommit
            && f64::from(vcpus) <= f64::from(node.cores) * self.packing.cpu_overcommit
    }

    /// There is a place for this guest together with all others that have one by themselves, wherever HA puts its own.
    fn has_place_for(&self, id: GuestId) -> bool {
        if !self.world.guests[&id].aboard() {
            return !self.open_nodes(id).is_empty();
        }
        let mut arrivals: BTreeMap<&NodeName, Vec<GuestId>> =
            self.world.nodes.keys().map(|node| (node, self.ha_arrivals(node))).collect();
        if self.world.ha.manages(id) {
            let candidates = self.ha_candidates(id);
            let does = |node: &NodeName| !self.is_closed(id, node) && self.has_room(node, &arrivals[node]);
            return !candidates.is_empty() && candidates.iter().all(does);
        }
        let ours =
            self.world.running_on(self.leaving).map(|(id, _)| *id).filter(|id| !self.world.ha.manages(*id));
        let guests: Vec<(GuestId, Vec<&NodeName>)> = ours
            .map(|other| (other, self.open_nodes(other)))
            .filter(|(other, open)| *other == id || !open.is_empty())
            .collect();
        self.can_place(&guests, &mut arrivals)
    }

    fn can_place<'a>(
        &self,
        guests: &[(GuestId, Vec<&'a NodeName>)],
        arrivals: &mut BTreeMap<&'a NodeName, Vec<GuestId>>,
    ) -> bool {
        let Some(((id, open), rest)) = guests.split_first() else { return true };
        open.iter().any(|node| {
            arrivals.entry(*node).or_default().push(*id);
            let fits = self.has_room(node, &arrivals[*node]) && self.can_place(rest, arrivals);
            arrivals.entry(*node).or_default().pop();
            fits
        })
    }
}
