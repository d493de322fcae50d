//! A builder for simulated clusters: first the nodes, then guests, HA and Ceph.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, HostName, NodeName, OsdId};
use pitlane_model::observed::{
    AffinityKind, CephPool, GuestKind, NodeAffinity, NodeCapabilities, PoolKind, ResourceAffinity, StorageStatus,
};
use pitlane_model::time::Time;

use super::ceph::{SimOsd, SimPool};
use super::ha::{CRM_LOOP, LRM_LOOP, SimHaNode, SimHaResource, SimHaService, SimHaServiceState};
use super::hardware::cpu_flags_of_x86_64_level;
use super::machine::SimBmc;
use super::node::SERVICES;
use super::{
    FailureInjection, SafetyMonitor, SeededRng, SimCeph, SimCluster, SimGuest, SimHaManager, SimNode, SimNodeState,
    SimRunState, SimTicketSystem,
};

pub const GIB: u64 = 1 << 30;
/// The CPU type of a guest, unless a test sets another.
pub(crate) const DEFAULT_CPU: &str = "x86-64-v2-AES";
/// The slot of a VM's CD drive.
pub(crate) const CD_DRIVE: &str = "ide2";
/// The bridge that every member has and every guest uses, unless a test sets another.
pub(crate) const DEFAULT_BRIDGE: &str = "vmbr0";
/// A node's network speed: 10 Gbit/s.
const NIC_BYTES_PER_SEC: u64 = 1_250_000_000;
/// The bytes per second that one core of a typical processor can encrypt.
const STREAM_BYTES_PER_SEC_MAX: u64 = 700 << 20;
/// The simulation starts on a Monday morning.
const START_TIME: &str = "2026-03-02T08:00:00Z";
/// Nodes start with a month of uptime, so that none looks freshly booted.
const BOOTED_BEFORE_SECS: i64 = 2_592_000;
const PGS_PER_POOL: usize = 32;
/// All the privileges that pitlane's roles can grant. Its token has them on `/`.
const DEFAULT_PRIVILEGES: [&str; 11] = [
    "Sys.Audit",
    "VM.Audit",
    "Datastore.Audit",
    "Pool.Audit",
    "Mapping.Audit",
    "SDN.Audit",
    "VM.Migrate",
    "VM.PowerMgmt",
    "Sys.PowerMgmt",
    "VM.Backup",
    "Datastore.AllocateSpace",
];
/// Returns the processor and machine versions that every member has by default.
fn default_node_capabilities() -> NodeCapabilities {
    NodeCapabilities {
        model: "AMD EPYC".to_owned(),
        sockets: Some(1),
        flags: cpu_flags_of_x86_64_level(3),
        version: String::new(),
        revisions: ["pc-i440fx-10.1", "pc-q35-10.1", "pc-i440fx-11.0", "pc-q35-11.0", "pc-q35-11.0+pve1"]
            .map(str::to_owned)
            .into(),
        has_virtualization: Some(true),
        ..NodeCapabilities::default()
    }
}

/// Builds a [`SimCluster`].
#[derive(Clone, Debug)]
pub struct SimClusterBuilder {
    pub(super) world: SimCluster,
}

impl SimCluster {
    /// Begins to build a cluster with `node_count` members, named `pve1` and up. Each has 16 cores, 128 GiB, one vote
    /// and the root helper. There is no Ceph and no guest.
    pub fn builder(node_count: u32) -> SimClusterBuilder {
        let now: Time = START_TIME.parse().unwrap_or(Time::UNIX_EPOCH);
        let since = now - jiff::SignedDuration::from_secs(BOOTED_BEFORE_SECS);
        let names: Vec<NodeName> = (1..=node_count).map(|n| NodeName::from(format!("pve{n}"))).collect();
        let node = |n: usize| SimNode {
            state: SimNodeState::Up,
            since,
            cut: None,
            cut_since: since,
            votes: 1,
            cores: 16,
            other_architecture: None,
            memory: 128 * GIB,
            host_memory: Default::default(),
            nic: NIC_BYTES_PER_SEC,
            version: "9.2.11".into(),
            clock_ahead: 0,
            address: format!("10.99.0.{}", n + 11),
            services: SERVICES.map(|service| (service.to_owned(), true)).into(),
            silent_since: None,
            storages: [
                ("local-lvm".to_owned(), StorageStatus { shared: false, free: Some(500 * GIB), inactive: false }),
                ("ceph-vm".to_owned(), StorageStatus { shared: true, free: Some(4000 * GIB), inactive: false }),
            ]
            .into(),
            storages_lost_at_boot: BTreeSet::new(),
            storages_failed_at: BTreeMap::new(),
            chassis_open: false,
            awaits_quorum: false,
            cold_boot: None,
            api_closes_at: None,
            shutdown_delay_secs: 0,
            boot_delay_secs: 0,
            answers_from: since,
            machine: default_node_capabilities(),
            network: Default::default(),
            changes_at_boot: Vec::new(),
            do_backups_fail: false,
            system: Default::default(),
        };
        let ha = SimHaManager {
            resources: BTreeMap::new(),
            node_rules: Vec::new(),
            avoid_rules: Vec::new(),
            guest_rules: Vec::new(),
            doubts: BTreeMap::new(),
            broken: BTreeMap::new(),
            auto_rebalance: false,
            enforced_ids: None,
            services: BTreeMap::new(),
            nodes: names.iter().map(|name| (name.clone(), SimHaNode::new_online(now))).collect(),
            armed: true,
            disarming: None,
            arming_commands: std::collections::VecDeque::new(),
            boot_mark: None,
            no_master_until: None,
            master: names.first().cloned(),
            crm_at: now,
            workers_max: 4,
            log: Vec::new(),
            maintenance_by: BTreeMap::new(),
            commands: std::collections::VecDeque::new(),
            next_crm: now + CRM_LOOP,
            next_lrm: now + LRM_LOOP,
            master_lost: None,
            failed_starts: BTreeMap::new(),
        };
        let world = SimCluster {
            now,
            our_clock: 0,
            machine_clock: 0,
            machine_suspended: 0,
            rng: SeededRng::new(1),
            nodes: names.iter().enumerate().map(|(n, name)| (name.clone(), node(n))).collect(),
            qdevice: 0,
            qdevice_away: false,
            qdevice_stopped_on: BTreeSet::new(),
            qdevice_host: None,
            expected_votes: None,
            served: Default::default(),
            guests: BTreeMap::new(),
            parked: BTreeMap::new(),
            mappings: BTreeMap::new(),
            tasks: Vec::new(),
            ha,
            ceph: None,
            sensors: BTreeMap::new(),
            silences: BTreeMap::new(),
            alertmanagers: Vec::new(),
            machines: BTreeMap::new(),
            delivered_notices: BTreeMap::new(),
            unlisted: BTreeSet::new(),
            board: SimTicketSystem::default(),
            backups: Default::default(),
            helper: names.iter().cloned().collect(),
            helper_max: 1,
            helper_may_disarm_ha: false,
            ceph_through_helper: false,
            restore_script: Default::default(),
            token: [("/".to_owned(), DEFAULT_PRIVILEGES.map(str::to_owned).into())].into(),
            token_expires_at: None,
            injected_failures: FailureInjection::default(),
            safety: SafetyMonitor::default(),
            kill_switch: false,
            effects: Vec::new(),
            origin: BTreeMap::new(),
            stream_max: STREAM_BYTES_PER_SEC_MAX,
            migration_faults: BTreeMap::new(),
            slow_shutdowns: BTreeMap::new(),
            backup_runs: Vec::new(),
            stopall_times: BTreeMap::new(),
            stale: BTreeMap::new(),
            last_change: now,
        };
        SimClusterBuilder { world }
    }
}

impl SimGuest {
    /// Returns a VM on shared storage that has been running for a day.
    pub(super) fn new_vm(id: GuestId, node: &NodeName, now: Time) -> Self {
        Self {
            name: format!("vm{id}"),
            kind: GuestKind::Qemu,
            node: node.clone(),
            run: SimRunState::Running,
            started: Some(now - jiff::SignedDuration::from_hours(24)),
            memory: 4 * GIB,
            memory_used: 2 * GIB,
            cpus: 2,
            hardware: Default::default(),
            life: Default::default(),
            lock: None,
            template: false,
            onboot: true,
            devices: Vec::new(),
            local_disks: BTreeMap::new(),
            local_cdrom: None,
            cpu: None,
            cloudinit: None,
            volumes: Default::default(),
            snapshots: BTreeSet::new(),
            hookscript: None,
            bridge: None,
            machine: None,
            storage_on: None,
            unreplicated: BTreeSet::new(),
            start_order: None,
            start_delay_secs: None,
            shutdown_limit_secs: None,
            shutdown_takes_secs: None,
            dirty_rate: 20 << 20,
            ignores_shutdown: false,
            tags: Vec::new(),
            notes: None,
            pool: None,
            replicating_until: None,
            listed: None,
            leftovers: BTreeSet::new(),
            is_empty_shell: false,
            test_copy: None,
        }
    }
}

impl SimClusterBuilder {
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.world.rng = SeededRng::new(seed);
        self
    }

    pub fn starting_at(mut self, now: Time) -> Self {
        let ahead = now.duration_since(self.world.now);
        let world = &mut self.world;
        world.now = now;
        world.last_change = now;
        world.ha.crm_at = now;
        world.ha.next_crm = now + CRM_LOOP;
        world.ha.next_lrm = now + LRM_LOOP;
        for node in world.nodes.values_mut() {
            node.since = node.since.saturating_add(ahead).unwrap_or(now);
            node.cut_since = node.since;
            node.answers_from = node.since;
        }
        for member in world.ha.nodes.values_mut() {
            member.lrm_at = now;
        }
        self
    }

    /// Sets the memory of every node, in GiB.
    pub fn with_node_memory_gib(mut self, gib: u64) -> Self {
        for node in self.world.nodes.values_mut() {
            node.memory = gib * GIB;
        }
        self
    }

    #[cfg(test)]
    pub(crate) fn with_qdevice(mut self, votes: u32) -> Self {
        self.world.qdevice = votes;
        self
    }

    /// Removes the root helper from all members.
    pub fn without_helper(mut self) -> Self {
        self.world.helper.clear();
        self
    }

    /// Gives every machine a BMC that pitlane may query.
    pub fn with_bmcs(mut self) -> Self {
        for name in self.world.nodes.keys().cloned() {
            self.world.machines.entry(name).or_default().bmc = Some(SimBmc::with_default_parts());
        }
        self
    }

    /// Applies a change for which the builder has no method.
    pub fn with_change(mut self, change: impl FnOnce(&mut SimCluster)) -> Self {
        change(&mut self.world);
        self
    }

    /// Adds a running VM on shared storage, with 4 GiB (half of it in use), 2 CPUs and `onboot` set.
    pub fn with_vm(self, id: u32, node: &str) -> Self {
        self.with_guest(id, node, |_| {})
    }

    /// Adds a running container.
    pub fn with_container(self, id: u32, node: &str) -> Self {
        self.with_guest(id, node, |guest| {
            guest.kind = GuestKind::Lxc;
            guest.name = format!("ct{id}");
        })
    }

    pub fn with_guest(mut self, id: u32, node: &str, change: impl FnOnce(&mut SimGuest)) -> Self {
        let mut guest = SimGuest::new_vm(GuestId(id), &node.into(), self.world.now);
        change(&mut guest);
        if !guest.is_active() {
            guest.started = None;
        }
        self.world.guests.insert(GuestId(id), guest);
        self
    }

    /// Makes these guests HA resources, with their current power state as the requested state and failback on.
    pub fn with_ha_guests(mut self, guest_ids: &[u32]) -> Self {
        for id in guest_ids.iter().copied().map(GuestId) {
            let Some(guest) = self.world.guests.get(&id) else { continue };
            let (requested, state) = if guest.is_active() {
                ("started", SimHaServiceState::Started)
            } else {
                ("stopped", SimHaServiceState::Stopped)
            };
            let node = guest.node.clone();
            let resource = SimHaResource { requested: requested.into(), failback: true, pending_state: None };
            self.world.ha.resources.insert(id, resource);
            let service =
                SimHaService { state, node, target: None, command: None, maintenance_node: None, worker: None };
            self.world.ha.services.insert(id, service);
        }
        self
    }

    /// Adds an HA node affinity rule. `nodes` holds each node's name and priority.
    pub fn with_node_affinity_rule(
        mut self,
        rule: &str,
        guest_ids: &[u32],
        node_priorities: &[(&str, i64)],
        strict: bool,
    ) -> Self {
        self.world.ha.node_rules.push(NodeAffinity {
            rule: rule.into(),
            guests: guest_ids.iter().copied().map(GuestId).collect(),
            nodes: node_priorities.iter().map(|(node, class)| (NodeName::from(*node), *class)).collect(),
            strict,
        });
        self
    }

    /// Adds an HA node affinity rule whose nodes are to be avoided.
    pub fn with_avoiding_rule(mut self, rule: &str, guest_ids: &[u32], nodes: &[&str], strict: bool) -> Self {
        self.world.ha.avoid_rules.push(NodeAffinity {
            rule: rule.into(),
            guests: guest_ids.iter().copied().map(GuestId).collect(),
            nodes: nodes.iter().map(|node| (NodeName::from(*node), 0)).collect(),
            strict,
        });
        self
    }

    pub fn with_guest_affinity_rule(mut self, rule: &str, kind: AffinityKind, guest_ids: &[u32]) -> Self {
        self.world.ha.guest_rules.push(ResourceAffinity {
            rule: rule.into(),
            guests: guest_ids.iter().copied().map(GuestId).collect(),
            kind,
        });
        self
    }

    /// Adds Ceph on every node, with `osds_per_host` OSDs each. Monitors run on the first three nodes, or on one node
    /// in a smaller cluster. Managers run on the first two nodes, and the first manager is active. There is one pool,
    /// replicated over hosts, with size 3 (2 with two nodes) and min_size 2.
    pub fn with_ceph(mut self, osds_per_host: u32) -> Self {
        let names: Vec<NodeName> = self.world.nodes.keys().cloned().collect();
        let mons = if names.len() >= 3 { 3 } else { 1 };
        let on = |count: usize| -> BTreeMap<String, NodeName> {
            names.iter().take(count).map(|n| (n.to_string(), n.clone())).collect()
        };
        let mut osds = BTreeMap::new();
        for (n, name) in (0_u32..).zip(&names) {
            for k in 0..osds_per_host {
                let osd = SimOsd { up: true, ..SimOsd::new_down(HostName::from(name.as_str()), Time::UNIX_EPOCH) };
                osds.insert(OsdId(n * osds_per_host + k), osd);
            }
        }
        let size = u32::try_from(names.len().min(3)).unwrap_or(3);
        self.world.ceph = Some(SimCeph {
            hosts: names.iter().map(|n| (HostName::from(n.as_str()), n.clone())).collect(),
            osds,
            mons: on(mons),
            mgrs: on(2),
            active_mgr: names.first().map(|n| n.to_string()),
            pools: vec![new_pool("rbd", PoolKind::Replicated, size, size.min(2), "host")],
            flags: BTreeMap::new(),
            host_noout: BTreeMap::new(),
            host_flags: BTreeMap::new(),
            checks: BTreeMap::new(),
            muted: BTreeSet::new(),
            crashes: Vec::new(),
            out_after: 600,
            reported_pg_states: BTreeMap::new(),
            mgr_lost: None,
            changed: self.world.now,
            electing_until: Time::MIN,
            quorum_lost: None,
            quorum_was: on(mons).into_keys().collect(),
            mons_since: self.world.now,
            view_before_quorum_loss: None,
            noout_gone: BTreeMap::new(),
            versions: BTreeMap::new(),
            mds: BTreeMap::new(),
            osd_devices: BTreeMap::new(),
            mds_follows: BTreeMap::new(),
            standby_replay: BTreeSet::new(),
            stopped_mons: BTreeSet::new(),
            cold_start: None,
            has_incomplete_pg: false,
        });
        self
    }

    /// Replaces Ceph's pools.
    pub fn with_pools(mut self, pools: Vec<SimPool>) -> Self {
        if let Some(ceph) = &mut self.world.ceph {
            ceph.pools = pools;
        }
        self
    }

    pub fn build(self) -> SimCluster {
        let mut world = self.world;
        if let Some(ceph) = &mut world.ceph {
            ceph.place_pgs(PGS_PER_POOL);
        }
        world.origin = world.guests.iter().map(|(id, g)| (*id, (g.node.clone(), g.power_state()))).collect();
        world.add_default_parts();
        world.tick_ceph();
        world
    }
}

/// Returns a pool whose PGs are placed when the cluster is built.
pub fn new_pool(name: &str, kind: PoolKind, size: u32, min_size: u32, failure_domain: &str) -> SimPool {
    let pool = CephPool {
        name: name.into(),
        kind,
        size,
        min_size,
        failure_domain: failure_domain.into(),
        per_host: None,
        class: None,
    };
    SimPool { pool, pgs: Vec::new() }
}
