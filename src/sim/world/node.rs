//! Simulated members: their power, corosync membership, services and reachability.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{NodeCapabilities, QdeviceClient, StorageStatus};
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::memory::SimHostMemory;
use super::network::SimNetwork;
use super::node_changes::SimNodeChange;
use super::power_cycle::SimColdBoot;
use super::software::SimOperatingSystem;
use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimRefusal};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimNode {
    pub state: SimNodeState,
    /// When `state` began.
    pub since: Time,
    pub cut: Option<PartitionKind>,
    pub cut_since: Time,
    pub votes: u32,
    /// The number of CPU threads.
    pub cores: u32,
    /// The processor's architecture, if it is not x86-64.
    #[serde(default)]
    pub other_architecture: Option<String>,
    /// The total memory in bytes.
    pub memory: u64,
    #[serde(default)]
    pub host_memory: SimHostMemory,
    /// The network speed in bytes per second in each direction, shared by all migrations of the node.
    pub nic: u64,
    /// The Proxmox VE version, such as `9.2.11`.
    pub version: String,
    /// How many seconds the node's clock is ahead of simulated time.
    pub clock_ahead: i64,
    pub address: String,
    /// Whether each service is running.
    pub services: BTreeMap<String, bool>,
    /// When `pvestatd` stopped. Five minutes later the node's rows in the resource list turn `unknown`.
    pub silent_since: Option<Time>,
    pub storages: BTreeMap<String, StorageStatus>,
    /// The storages that will not become active at the node's next boot.
    #[serde(default)]
    pub storages_lost_at_boot: BTreeSet<String>,
    /// When each storage failed, if it did so during the simulation. Other inactive storages count as having failed
    /// long ago.
    #[serde(default)]
    pub storages_failed_at: BTreeMap<String, Time>,
    /// Whether the chassis is open because a technician is working on it.
    #[serde(rename = "technician")]
    pub chassis_open: bool,
    /// The node has booted without quorum, and starts its guests once it has one.
    #[serde(default)]
    pub awaits_quorum: bool,
    /// Set from the moment when all nodes are off until this one has started its `onboot` guests.
    #[serde(default)]
    pub(crate) cold_boot: Option<SimColdBoot>,
    /// When the API stops answering after a shutdown through it. It is set until the node has booted again.
    #[serde(default)]
    pub(crate) api_closes_at: Option<Time>,
    /// How much longer than usual such a shutdown takes.
    #[serde(default)]
    pub shutdown_delay_secs: u64,
    /// The option `startall-onboot-delay`.
    #[serde(default)]
    pub boot_delay_secs: u64,
    /// The time from which pveproxy and pvedaemon respond again after a restart.
    pub answers_from: Time,
    /// The node's processor and supported machine versions.
    #[serde(default)]
    pub machine: NodeCapabilities,
    #[serde(default)]
    pub network: SimNetwork,
    #[serde(default)]
    pub changes_at_boot: Vec<SimNodeChange>,
    #[serde(default)]
    pub do_backups_fail: bool,
    #[serde(default)]
    pub system: SimOperatingSystem,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimNodeState {
    Up,
    /// The node is stopping its guests, and will be off at `off_at`.
    ShuttingDown {
        off_at: Time,
    },
    /// The node is off. `clean` says whether it left corosync and Ceph in an orderly way.
    Off {
        clean: bool,
    },
    Booting {
        up_at: Time,
    },
}

/// How a node is disconnected from the other members. Its guests go on running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartitionKind {
    /// All networks between the members are down, so running migrations stall.
    Network,
    /// Only corosync's network is down. Data still flows, so a running migration finishes copying and then lacks the
    /// quorum to move the guest's configuration.
    Corosync,
    /// Corosync's and the management network are down, so neither the API nor SSH answers. Storages are still reached.
    Silent,
}

/// About how many seconds pass until a dead node is listed as `offline`.
pub(crate) const NOTICED_AFTER_SECS: u64 = 7;
/// The time from power-on until the node joins corosync.
pub const BOOT_SECS: u64 = 60;
/// How long the resource list keeps the usage and guest states of a node that has stopped reporting.
pub(crate) const ROWS_EXPIRE_SECS: u64 = 300;
/// Services that a healthy member runs.
pub const SERVICES: [&str; 8] =
    ["corosync", "pve-cluster", "pvestatd", "pveproxy", "pvedaemon", "pve-ha-lrm", "pve-ha-crm", "chrony"];
/// How long pvedaemon takes to restart.
const DAEMON_RESTART_SECS: u64 = 4;

impl SimNode {
    /// Returns whether the machine is running, even if it is shutting down.
    pub fn is_powered(&self) -> bool {
        matches!(self.state, SimNodeState::Up | SimNodeState::ShuttingDown { .. })
    }

    /// Returns whether pitlane can connect to the machine.
    pub fn is_reachable(&self) -> bool {
        self.is_powered() && self.cut != Some(PartitionKind::Silent)
    }

    /// Returns whether the node really is in the cluster's main partition.
    pub(crate) fn is_joined(&self) -> bool {
        self.is_powered() && self.cut.is_none() && self.is_service_running("corosync")
    }

    pub(crate) fn is_service_running(&self, service: &str) -> bool {
        self.is_powered() && self.services.get(service).copied().unwrap_or(false)
    }

    /// Returns a storage as `/cluster/resources` shows it. A failed storage keeps its last report there for five
    /// minutes.
    pub(crate) fn storage_status_as_listed(
        &self,
        storage_name: &str,
        actual_status: StorageStatus,
        now: Time,
    ) -> StorageStatus {
        let is_recent = |at: &Time| age_at(now, *at).as_secs() < ROWS_EXPIRE_SECS;
        let inactive = actual_status.inactive && !self.storages_failed_at.get(storage_name).is_some_and(is_recent);
        StorageStatus { inactive, free: actual_status.free.filter(|_| !inactive), ..actual_status }
    }

    /// Returns whether the node runs Proxmox VE 8, whose API and QEMU are older.
    pub fn runs_proxmox_version_8(&self) -> bool {
        self.version.starts_with("8.")
    }

    /// Returns whether the node runs this release of Proxmox VE, or a later one.
    pub(crate) fn runs_at_least(&self, release: &[u32]) -> bool {
        self.version.split('.').map_while(|number| number.parse::<u32>().ok()).ge(release.iter().copied())
    }

    pub(crate) fn has_guest_uids(&self) -> bool {
        self.runs_at_least(&[9, 2, 33])
    }

    pub(crate) fn uptime_secs(&self, now: Time) -> u64 {
        // A running node never reports zero, which stands for missing statistics.
        if self.is_powered() { age_at(now, self.since).as_secs().max(1) } else { 0 }
    }
}

impl SimCluster {
    /// Returns whether the member has quorum by its own count of votes.
    pub fn has_quorum(&self, member: &NodeName) -> bool {
        let total: u32 = self.nodes.values().map(|n| n.votes).sum::<u32>() + self.qdevice;
        let Some(node) = self.nodes.get(member) else { return false };
        let have = match (node.is_powered(), node.is_joined()) {
            (false, _) => 0,
            (true, false) => node.votes,
            (true, true) => {
                let given = if self.qdevice_client(member) == QdeviceClient::Voting { self.qdevice } else { 0 };
                self.nodes.values().filter(|n| n.is_joined()).map(|n| n.votes).sum::<u32>() + given
            }
        };
        have * 2 > self.expected_votes.filter(|_| node.is_joined()).unwrap_or(total)
    }

    /// Returns whether the member `observing_member` regards `node` as online. A sudden death or a partition is noticed
    /// only after a few seconds.
    pub fn is_seen_online(&self, observing_member: &NodeName, node: &NodeName) -> bool {
        let (Some(observer), Some(there)) = (self.nodes.get(observing_member), self.nodes.get(node)) else {
            return false;
        };
        if observing_member == node {
            return observer.is_powered();
        }
        if !observer.is_joined() && age_at(self.now, observer.cut_since).as_secs() >= NOTICED_AFTER_SECS {
            return false;
        }
        let unnoticed = |since| age_at(self.now, since).as_secs() < NOTICED_AFTER_SECS;
        match there.state {
            // A node that was cut off before it died does not come back into view by dying.
            SimNodeState::Off { clean: false } => {
                unnoticed(there.since) && (there.cut.is_none() || unnoticed(there.cut_since))
            }
            SimNodeState::Off { clean: true } | SimNodeState::Booting { .. } => false,
            SimNodeState::Up | SimNodeState::ShuttingDown { .. } => {
                there.is_joined() || (there.cut.is_some() && unnoticed(there.cut_since))
            }
        }
    }

    /// Returns whether data can flow between the two members.
    pub(crate) fn can_exchange_data(&self, a: &NodeName, b: &NodeName) -> bool {
        let reachable =
            |n: &NodeName| self.nodes.get(n).is_some_and(|n| n.is_reachable() && n.cut != Some(PartitionKind::Network));
        a == b || (reachable(a) && reachable(b))
    }

    /// Returns the member if its API responds.
    ///
    /// # Errors
    /// 595 if it does not respond.
    pub(crate) fn require_reachable_member(&self, member: &NodeName) -> Result<&SimNode, SimRefusal> {
        self.nodes
            .get(member)
            .filter(|n| n.is_reachable() && n.is_service_running("pveproxy") && n.answers_from <= self.now)
            .filter(|n| !n.is_api_port_closed(self.now) && !self.is_path_to_nodes_lost())
            .ok_or_else(SimRefusal::no_route)
    }

    /// Returns `node` if `called_member` can proxy a call to it.
    ///
    /// # Errors
    /// Status 595 if either of the two cannot be reached, and 500 if `node` is not a member.
    pub(crate) fn proxy_to_node(&self, called_member: &NodeName, node: &NodeName) -> Result<&SimNode, SimRefusal> {
        self.require_reachable_member(called_member)?;
        if !self.nodes.contains_key(node) {
            return Err(SimRefusal::server_error(format!("no such cluster node '{node}'")));
        }
        if !self.can_exchange_data(called_member, node) {
            return Err(SimRefusal::no_route());
        }
        self.require_reachable_member(node)
    }

    /// The node loses power or its mainboard fails. Its guests die, and no daemon gets a warning.
    pub fn node_dies(&mut self, name: &NodeName) {
        self.power_off_node(name, false);
    }

    /// The node is powered on, and joins the cluster about a minute later.
    pub fn node_boots(&mut self, name: &NodeName) {
        let up_at = self.secs_from_now(self.nodes.get(name).map_or(0, |node| node.system.boot_secs));
        if let Some(node) = self.nodes.get_mut(name)
            && !node.is_powered()
        {
            node.state = SimNodeState::Booting { up_at };
            node.since = self.now;
            self.mark_changed();
        }
    }

    /// A person starts a bulk task such as `stopall`. Only the task is simulated, not what it does to guests.
    pub fn start_bulk_task(&mut self, name: &NodeName, kind: &'static str, secs: u64) {
        let task = TimedTask { kind, secs, status: "OK", then: TaskEndAction::Nothing };
        self.start_timed_task(SimActor::Human, name, None, task);
    }

    /// Disconnects a node from the other members.
    pub fn partition_node(&mut self, name: &NodeName, kind: PartitionKind) {
        // A node that is cut off already does not come back into view when another network fails.
        if let Some(cut) = self.nodes.get_mut(name).and_then(|node| node.cut.as_mut()) {
            *cut = kind;
            return self.mark_changed();
        }
        let now = self.now;
        self.freeze_cluster_files(name);
        if let Some(node) = self.nodes.get_mut(name) {
            node.cut = Some(kind);
            node.cut_since = now;
        }
        self.mark_changed();
    }

    pub fn heal_partition(&mut self, name: &NodeName) {
        if let Some(node) = self.nodes.get_mut(name) {
            node.cut = None;
        }
        self.stale.remove(name);
        self.mark_changed();
    }

    /// Stops or starts a service on a node.
    pub fn set_service_running(&mut self, name: &NodeName, service: &str, is_running: bool) {
        let now = self.now;
        if let Some(node) = self.nodes.get_mut(name) {
            node.services.insert(service.to_owned(), is_running);
            if service == "pvestatd" {
                node.silent_since = (!is_running).then_some(now);
            }
        }
        self.mark_changed();
    }

    /// Restarts pvedaemon on a node. That aborts the node's running tasks, and none of them leaves its guest locked.
    pub fn restart_pvedaemon(&mut self, name: &NodeName) {
        let from = self.secs_from_now(DAEMON_RESTART_SECS);
        if let Some(node) = self.nodes.get_mut(name) {
            node.answers_from = from;
        }
        self.interrupt_tasks(name);
        self.mark_changed();
    }

    pub(super) fn power_off_node(&mut self, name: &NodeName, is_clean_shutdown: bool) {
        let now = self.now;
        let Some(node) = self.nodes.get_mut(name).filter(|n| !matches!(n.state, SimNodeState::Off { .. })) else {
            return;
        };
        node.state = SimNodeState::Off { clean: is_clean_shutdown };
        node.since = now;
        node.silent_since = None;
        self.stale.remove(name);
        self.record_guests_hurt_by_power_loss(name);
        self.stop_guests_on_power_loss(name, is_clean_shutdown);
        self.kill_restore_jobs(name);
        self.mark_changed();
    }

    pub(super) fn tick_nodes(&mut self) {
        let mut off = Vec::new();
        let mut up = Vec::new();
        for (name, node) in &mut self.nodes {
            match node.state {
                SimNodeState::ShuttingDown { off_at } if off_at <= self.now => off.push(name.clone()),
                SimNodeState::Booting { up_at } if up_at <= self.now => {
                    node.state = SimNodeState::Up;
                    node.since = self.now;
                    node.api_closes_at = None;
                    for service in SERVICES {
                        node.services.insert(service.to_owned(), true);
                    }
                    for lost in std::mem::take(&mut node.storages_lost_at_boot) {
                        node.storages.entry(lost).and_modify(|storage| storage.inactive = true);
                    }
                    if node.boot_delay_secs > 0 || self.ha.boot_mark.is_some() {
                        node.cold_boot.get_or_insert(SimColdBoot::AwaitsQuorum);
                    }
                    node.apply_changes_at_boot(self.now);
                    up.push(name.clone());
                }
                _ => {}
            }
        }
        let waiting = self.nodes.iter().filter(|(name, node)| node.awaits_quorum && !up.contains(name));
        let quorate: Vec<_> = waiting.map(|(name, _)| name.clone()).filter(|name| self.has_quorum(name)).collect();
        for name in quorate {
            self.start_onboot_guests(&name);
        }
        for name in off {
            self.power_off_node(&name, true);
            if self.nodes[&name].api_closes_at.is_some() {
                self.begin_cold_start_if_all_are_off();
            }
        }
        for name in up {
            if self.nodes.get(&name).is_some_and(|node| node.cut.is_some()) {
                self.freeze_cluster_files(&name);
            }
            self.apply_boot_to_software(&name);
            self.end_tasks_after_boot(&name);
            self.safety.cluster_stop.unguarded_nodes.remove(&name);
            if self.nodes[&name].cold_boot.is_none() {
                self.start_onboot_guests(&name);
            }
            self.mark_changed();
        }
    }
}
