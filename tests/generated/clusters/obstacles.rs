//! Checks that the obstacle named by a NO verdict really exists. It compares the reason's type and fields, never its
//! text, with the simulated cluster.
//!
//! pitlane may keep a memory margin, so a claimed lack of memory counts as false only if everything fits with room to
//! spare.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, HaNodeState};
use pitlane_model::rules::{PackingRules, Rules};
use pitlane_model::wait::{CephWait, ClusterWait, GuestWait, HaWait, StorageWait, TargetWait, Wait};
use pitlane_sim::SimCluster;
use pitlane_sim::world::served_storage::SimStorageProvider;
use pitlane_sim::world::{GIB, SimGuest};

/// Exceeds the default memory reserve of a node. `SPARE_PER_GUEST` likewise exceeds the default overhead of any
/// generated guest.
const SPARE_PER_NODE: u64 = 3 * GIB;
const SPARE_PER_GUEST: u64 = 3 * GIB / 2;
/// The storage that the simulated Ceph provides.
const CEPH_STORAGE: &str = "ceph-vm";

/// Whether the obstacle exists in the simulated cluster. A reason that is not listed here cannot be true of any
/// generated cluster.
pub(crate) fn is_real_obstacle(reason: &Wait, leaving: &NodeName, world: &SimCluster, rules: &Rules) -> bool {
    let drain = DrainOracle { world, leaving, packing: &rules.packing };
    match reason {
        Wait::Guest(GuestWait::Unmovable { guest, .. }) => drain.possible_targets(*guest).is_empty(),
        Wait::Target(TargetWait::NoTarget { guest, .. }) => !drain.has_place_for(*guest),
        // HA does not check whether a node can run the guest, so every node that it might choose must be suitable.
        Wait::Ha(HaWait::HaNoCandidate { guest, .. }) => {
            let candidates = drain.ha_candidates(*guest);
            candidates.is_empty() || candidates.iter().any(|node| drain.is_ruled_out(*guest, node))
        }
        Wait::Target(TargetWait::HaTargetCpuDiffers { guest, node, .. }) => {
            drain.ha_candidates(*guest).contains(node) && world.cpu_feature_lost_on(*guest, node).is_some()
        }
        Wait::Ha(HaWait::HaServicesStopped { node, services }) => {
            services.iter().all(|service| !world.nodes[node].services[service])
        }
        Wait::Ha(HaWait::HaOverfills { guest, node, .. }) => {
            drain.ha_candidates(*guest).contains(node) && drain.is_overfilled(node)
        }
        Wait::Cluster(ClusterWait::PitlaneOnNode { .. }) => {
            rules.own.declared_guest().is_some_and(|guest| drain.has_to_stop(guest))
        }
        Wait::Cluster(ClusterWait::QuorumAtRisk { .. }) => !keeps_quorum(world, leaving),
        Wait::Cluster(ClusterWait::QdeviceClientDown { nodes }) => {
            nodes.iter().all(|node| world.qdevice_stopped_on.contains(node))
        }
        Wait::Ceph(CephWait::NotOkToStop { .. } | CephWait::TooFewCopies { .. }) => stops_ceph(world, leaving),
        Wait::Storage(StorageWait::NodeServesStorage { storage, .. }) => {
            is_used_and_served_by(world, storage, &SimStorageProvider::Node(leaving.clone()))
        }
        Wait::Storage(StorageWait::GuestServesStorage { guest, storage, .. }) => {
            drain.has_to_stop(*guest) && is_used_and_served_by(world, storage, &SimStorageProvider::Guest(*guest))
        }
        _ => false,
    }
}

pub(crate) fn keeps_quorum(world: &SimCluster, without: &NodeName) -> bool {
    let mut after = world.clone();
    after.node_dies(without);
    after.nodes.keys().any(|node| after.has_quorum(node))
}

fn stops_ceph(world: &SimCluster, without: &NodeName) -> bool {
    world.ceph.as_ref().is_some_and(|ceph| {
        let osds = ceph.osds.iter().filter(|(_, osd)| Some(&osd.host) == ceph.host_bucket_of(without));
        !ceph.compute_ok_to_stop_answer(&osds.map(|(id, _)| *id).collect()).ok
    })
}

fn is_used_and_served_by(world: &SimCluster, storage: &str, provider: &SimStorageProvider) -> bool {
    world.served.storages.get(storage).is_some_and(|served| &served.provider == provider)
        && !world.storage_users(storage).is_empty()
}

/// Whether the guest's shared disks stop working while the node `without` is off and its guests run elsewhere.
pub(crate) fn loses_disks(world: &SimCluster, guest: &SimGuest, without: &NodeName) -> bool {
    world.guest_shared_storage(guest).is_some_and(|storage| match world.served.storages.get(&storage) {
        Some(served) => served.provider == SimStorageProvider::Node(without.clone()),
        None => storage == CEPH_STORAGE && stops_ceph(world, without),
    })
}

/// Running guests that lose their disks while that node is off, wherever they run.
pub(crate) fn dependent_guests(world: &SimCluster, node: &NodeName) -> Vec<GuestId> {
    let hit = world.guests.iter().filter(|(_, guest)| guest.is_active() && loses_disks(world, guest, node));
    hit.map(|(id, _)| *id).collect()
}

struct DrainOracle<'a> {
    world: &'a SimCluster,
    leaving: &'a NodeName,
    packing: &'a PackingRules,
}

impl DrainOracle<'_> {
    /// Whether the node is ruled out as a target: Proxmox refuses the migration, the guest would not run there, or the
    /// node has an older release. A replicated container or HA guest may go only to its replica, because elsewhere its
    /// disks would be copied whole.
    fn is_ruled_out(&self, id: GuestId, node: &NodeName) -> bool {
        let world = self.world;
        let guest = &self.world.guests[&id];
        let is_downgrade =
            world.nodes[node].runs_proxmox_version_8() && !world.nodes[&guest.node].runs_proxmox_version_8();
        let mut jobs = world.backups.jobs.iter().filter(|job| job.guest == id).peekable();
        let lacks_replica = jobs.peek().is_some() && jobs.all(|job| job.target.as_ref() != Some(node));
        world.migration_refusal_message(id, node).is_some()
            || (guest.kind == GuestKind::Lxc || world.ha.is_managed(id)) && lacks_replica
            || world.is_guest_cut_off_on(id, node)
            || world.cpu_feature_lost_on(id, node).is_some()
            || if guest.is_active() {
                guest.kind == GuestKind::Qemu && is_downgrade
            } else {
                world.guest_start_refusal_message(id, node).is_some()
            }
    }

    fn has_to_stop(&self, id: GuestId) -> bool {
        self.world.guests[&id].kind == GuestKind::Lxc || self.possible_targets(id).is_empty()
    }

    fn possible_targets(&self, id: GuestId) -> Vec<&NodeName> {
        self.world.nodes.keys().filter(|node| *node != self.leaving && !self.is_ruled_out(id, node)).collect()
    }

    fn ha_candidates(&self, id: GuestId) -> BTreeSet<NodeName> {
        let mut ha = self.world.ha.clone();
        ha.nodes.entry(self.leaving.clone()).and_modify(|member| member.state = HaNodeState::Maintenance);
        ha.candidate_nodes(id)
    }

    /// Every running guest that HA may send to the node.
    fn ha_arrivals(&self, node: &NodeName) -> Vec<GuestId> {
        let leaving = self.world.guests_running_on(self.leaving).map(|(id, _)| *id);
        leaving.filter(|id| self.world.ha.is_managed(*id) && self.ha_candidates(*id).contains(node)).collect()
    }

    /// Whether the node's free memory holds the arriving guests at full size, and memory and vCPUs stay within the
    /// configured overcommit.
    fn has_room(&self, name: &NodeName, arrivals: &[GuestId]) -> bool {
        let node = &self.world.nodes[name];
        let residents: Vec<&SimGuest> = self.world.guests_running_on(name).map(|(_, guest)| guest).collect();
        let arrivals: Vec<&SimGuest> = arrivals.iter().map(|id| &self.world.guests[id]).collect();
        let sizes = |guests: &[&SimGuest]| guests.iter().map(|guest| guest.memory + SPARE_PER_GUEST).sum::<u64>();
        let in_use =
            self.world.node_memory_needed_bytes(name) + node.host_memory.cache - self.packing.reclaimable_memory;
        let usable = node.memory - SPARE_PER_NODE;
        let assignable = usable - node.host_memory.huge_pages;
        let vcpus: u32 = residents.iter().chain(&arrivals).map(|guest| guest.max_cpus()).sum();
        in_use + sizes(&arrivals) <= usable
            && (sizes(&residents) + sizes(&arrivals)) as f64 <= assignable as f64 * self.packing.memory_overcommit
            && f64::from(vcpus) <= f64::from(node.cores) * self.packing.vcpus_per_thread()
    }

    /// Whether the node lacks room for HA's guests, alone or together with other guests that fit nowhere else.
    fn is_overfilled(&self, node: &NodeName) -> bool {
        let competes = |id: &GuestId| !self.world.ha.is_managed(*id) && !self.is_ruled_out(*id, node);
        let competitor = self.world.guests_running_on(self.leaving).map(|(id, _)| *id).find(competes);
        !self.has_room(node, &self.ha_arrivals(node)) || competitor.is_some_and(|id| !self.has_place_for(id))
    }

    /// Whether this guest can be placed together with all other guests that have a possible target, wherever HA puts
    /// its own guests.
    fn has_place_for(&self, id: GuestId) -> bool {
        if !self.world.guests[&id].is_active() {
            return !self.possible_targets(id).is_empty();
        }
        let mut arrivals: BTreeMap<&NodeName, Vec<GuestId>> =
            self.world.nodes.keys().map(|node| (node, self.ha_arrivals(node))).collect();
        if self.world.ha.is_managed(id) {
            let candidates = self.ha_candidates(id);
            let does = |node: &NodeName| !self.is_ruled_out(id, node) && self.has_room(node, &arrivals[node]);
            return !candidates.is_empty() && candidates.iter().all(does);
        }
        let ours =
            self.world.guests_running_on(self.leaving).map(|(id, _)| *id).filter(|id| !self.world.ha.is_managed(*id));
        let guests: Vec<(GuestId, Vec<&NodeName>)> = ours
            .map(|other| (other, self.possible_targets(other)))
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
