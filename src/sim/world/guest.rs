//! Simulated guests: their configuration, their run state, and the lag with which the cluster's resource list shows it.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::hardware::SimGuestHardware;
use super::node::ROWS_EXPIRE_SECS;
use super::task::{TaskEndAction, TimedTask};
use super::{GIB, SimActor, SimCluster, SimRefusal};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SimGuest {
    pub name: String,
    pub kind: GuestKind,
    /// The node that holds the guest's configuration file. When the file moves to another node, all members see that at
    /// once.
    pub node: NodeName,
    pub run: SimRunState,
    /// When the guest was started.
    pub started: Option<Time>,
    /// The configured maximum memory, in bytes.
    pub memory: u64,
    /// The bytes of its node's memory that the guest uses while it runs.
    pub memory_used: u64,
    pub cpus: u32,
    #[serde(default)]
    pub hardware: SimGuestHardware,
    #[serde(default)]
    pub life: super::guest_life::SimGuestLife,
    pub lock: Option<String>,
    pub template: bool,
    pub onboot: bool,
    /// Passed-through devices and bind mounts, such as `hostpci0`, `usb0` or `mp0 (bind mount)`.
    pub devices: Vec<String>,
    /// The size in bytes of each volume on node-local storage.
    pub local_disks: BTreeMap<String, u64>,
    pub local_cdrom: Option<String>,
    /// The configured CPU type. `None` is a model that every member supports.
    #[serde(default)]
    pub cpu: Option<String>,
    /// The volume of the generated cloud-init drive, if it is on node-local storage.
    #[serde(default)]
    pub cloudinit: Option<String>,
    #[serde(default)]
    pub volumes: super::volumes::SimGuestVolumes,
    /// The names of the guest's snapshots, each of which includes all its disks.
    #[serde(default)]
    pub snapshots: BTreeSet<String>,
    /// A hook script on local storage, with the nodes that have the file.
    #[serde(default)]
    pub hookscript: Option<(String, BTreeSet<NodeName>)>,
    /// The guest's network bridge. `None` is the default bridge, which every member has.
    #[serde(default)]
    pub bridge: Option<String>,
    /// The QEMU machine version that the guest was started with. `None` is one that every member supports.
    #[serde(default)]
    pub machine: Option<String>,
    /// The shared storage that holds the guest's disk, and the nodes that have this storage. It is set only if the
    /// storage is restricted to some nodes.
    pub storage_on: Option<(String, BTreeSet<NodeName>)>,
    /// The bytes of memory that the guest rewrites per second. If this exceeds the network's speed, a live migration
    /// converges only by throttling the guest.
    #[serde(rename = "dirty")]
    pub dirty_rate: u64,
    /// The guest ignores requests to shut down.
    #[serde(rename = "deaf")]
    pub ignores_shutdown: bool,
    #[serde(default)]
    pub tags: Vec<String>,
    #[serde(default)]
    pub notes: Option<String>,
    #[serde(default)]
    pub pool: Option<String>,
    /// Volumes that replication leaves out.
    #[serde(default)]
    pub unreplicated: BTreeSet<String>,
    #[serde(default)]
    pub start_order: Option<u32>,
    /// `up` of the option `startup`.
    #[serde(default)]
    pub start_delay_secs: Option<u32>,
    /// `down` of the option `startup`.
    #[serde(default)]
    pub shutdown_limit_secs: Option<u32>,
    /// How long the guest really takes to shut down, if that is not the usual few seconds.
    #[serde(default)]
    pub shutdown_takes_secs: Option<u32>,
    /// The guest has no disks and no settings, because its restore is running or has failed.
    #[serde(default)]
    pub is_empty_shell: bool,
    #[serde(default)]
    pub test_copy: Option<super::restore_script::SimTestCopy>,
    /// A replication run holds the guest's migration lock until this time.
    pub(crate) replicating_until: Option<Time>,
    /// An outdated status that the cluster's resource list still shows, and until when.
    pub(crate) listed: Option<(ListedStatus, Time)>,
    /// Nodes on which a failed migration left its receiving QEMU process. The next migration to such a node fails and
    /// removes that process.
    pub(crate) leftovers: BTreeSet<NodeName>,
}

/// The true run state of a simulated guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimRunState {
    Running,
    Stopped,
    /// The QEMU process is frozen because a migration failed at its end. Starting the guest resumes it.
    Postmigrate,
    /// A person has paused the guest, or a migration could not resume it. Starting the guest resumes it.
    Paused,
    /// QEMU has stopped executing the guest after an error. Only a stop ends that.
    InternalError,
    /// A backup has started QEMU to read the disks of a VM that is off.
    Prelaunch,
}

impl SimRunState {
    /// Returns QEMU's name for this state.
    pub(crate) fn qemu_status(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Postmigrate => "postmigrate",
            Self::Paused => "paused",
            Self::InternalError => "internal-error",
            Self::Prelaunch => "prelaunch",
        }
    }
}

/// A guest's `status` in `/cluster/resources`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ListedStatus {
    Running,
    Stopped,
    Postmigrate,
    Unknown,
}

/// Roughly how far the cluster's resource list lags behind `status/current`.
pub(crate) const LIST_LAG_SECS: u64 = 4;
/// How long the resource list may still show `postmigrate` after a successful migration.
pub(crate) const POSTMIGRATE_SECS: u64 = 15;

impl SimGuest {
    /// Returns whether the guest occupies its node: it is running, or frozen in QEMU.
    pub fn is_active(&self) -> bool {
        self.run != SimRunState::Stopped
    }

    /// Returns whether the guest has a state that a loss of power would destroy.
    pub(super) fn has_booted(&self) -> bool {
        self.is_active() && self.run != SimRunState::Prelaunch
    }

    pub(crate) fn power_state(&self) -> PowerState {
        if self.is_active() { PowerState::Running } else { PowerState::Stopped }
    }

    /// Returns sockets times cores, regardless of how many vCPUs are plugged in.
    pub fn max_cpus(&self) -> u32 {
        self.hardware.topology.map_or(self.cpus, |(sockets, cores)| sockets * cores)
    }

    pub(crate) fn has_network(&self) -> bool {
        !self.is_empty_shell && self.test_copy.as_ref().is_none_or(|copy| copy.has_network())
    }

    pub(crate) fn uses_host_cpu_type(&self) -> bool {
        matches!(self.cpu.as_deref(), Some("host" | "max"))
    }

    pub(crate) fn has_shared_directory(&self) -> bool {
        self.hardware.mapped.keys().any(|key| key.starts_with("virtiofs"))
    }

    /// The key and the value of each passed-through device and bind mount.
    pub(crate) fn device_config_lines(&self) -> impl Iterator<Item = (&str, &'static str)> {
        self.devices.iter().map(|device| {
            let key = device.split_whitespace().next().unwrap_or(device);
            let value = match self.kind {
                GuestKind::Qemu if key.starts_with("usb") => "host=0951:1666",
                GuestKind::Qemu => "0000:01:00.0",
                GuestKind::Lxc if key.starts_with("mp") => "/mnt/host,mp=/mnt/host",
                GuestKind::Lxc => "/dev/ttyUSB0",
            };
            (key, value)
        })
    }

    /// Removes a device or a bind mount, and returns whether the guest had it.
    pub fn remove_device(&mut self, key: &str) -> bool {
        let count = self.devices.len();
        self.devices.retain(|device| device.split_whitespace().next() != Some(key));
        self.hardware.mapped.remove(key).is_some() || self.devices.len() < count
    }

    fn current_status(&self) -> ListedStatus {
        match self.run {
            SimRunState::Running | SimRunState::Paused | SimRunState::Prelaunch => ListedStatus::Running,
            SimRunState::Stopped => ListedStatus::Stopped,
            SimRunState::Postmigrate => ListedStatus::Postmigrate,
            SimRunState::InternalError => ListedStatus::Unknown,
        }
    }

    pub(crate) fn uptime_secs(&self, now: Time) -> u64 {
        self.started.filter(|_| self.is_active()).map_or(0, |since| age_at(now, since).as_secs())
    }
}

impl SimCluster {
    /// Returns the guests that are really active on `node`, whatever the resource list shows.
    pub fn guests_running_on(&self, node: &NodeName) -> impl Iterator<Item = (&GuestId, &SimGuest)> {
        self.guests.iter().filter(move |(_, g)| &g.node == node && g.is_active())
    }

    /// The status that `/cluster/resources` shows for a guest.
    pub(crate) fn listed_status(&self, guest: GuestId) -> ListedStatus {
        let Some(g) = self.guests.get(&guest) else { return ListedStatus::Unknown };
        let expired = |since: Time| age_at(self.now, since).as_secs() >= ROWS_EXPIRE_SECS;
        let node = self.nodes.get(&g.node);
        if let Some(node) = node
            && (!node.is_powered() && expired(node.since) || node.silent_since.is_some_and(expired))
        {
            return ListedStatus::Unknown;
        }
        match g.listed {
            // The guest's configuration was moved away from the dead node, and its new node reports its status.
            Some((_, until)) if until == Time::MAX && node.is_some_and(|node| node.is_powered()) => g.current_status(),
            Some((status, until)) if self.now < until => status,
            _ => g.current_status(),
        }
    }

    /// Returns the guest if its configuration is on `node`.
    ///
    /// # Errors
    /// 500 "Configuration file ... does not exist" if it is on another node or does not exist.
    pub(crate) fn find_guest_on(
        &self,
        node: &NodeName,
        guest: GuestId,
        kind: Option<GuestKind>,
    ) -> Result<&SimGuest, SimRefusal> {
        let found = self.guests.get(&guest);
        let folder = match kind.or(found.map(|g| g.kind)).unwrap_or(GuestKind::Qemu) {
            GuestKind::Qemu => "qemu-server",
            GuestKind::Lxc => "lxc",
        };
        found.filter(|g| &g.node == node && kind.is_none_or(|k| k == g.kind)).ok_or_else(|| {
            SimRefusal::server_error(format!("Configuration file 'nodes/{node}/{folder}/{guest}.conf' does not exist"))
        })
    }

    /// Changes the guest's run state. The resource list follows a few seconds later.
    pub(crate) fn set_run_state(&mut self, guest: GuestId, run_state: SimRunState) {
        if run_state == SimRunState::Running {
            self.assert_guest_start_is_safe(guest);
        }
        self.set_run_state_unchecked(guest, run_state);
    }

    pub(super) fn set_run_state_unchecked(&mut self, guest: GuestId, run_state: SimRunState) {
        let now = self.now;
        let until = self.secs_from_now(LIST_LAG_SECS);
        if let Some(g) = self.guests.get_mut(&guest)
            && g.run != run_state
        {
            g.listed = Some((g.current_status(), until));
            if run_state == SimRunState::Running && g.run == SimRunState::Stopped {
                g.started = Some(now);
                g.life.record_start();
                g.hardware.started_on = Some(g.node.clone());
            }
            g.run = run_state;
            if run_state == SimRunState::Running {
                let node = g.node.clone();
                self.record_memory_shortage(&node);
            }
        }
        self.mark_changed();
    }

    /// Stops the guests of a node that lost power. Unless the shutdown was clean, the resource list keeps their last
    /// status for five minutes, or until shortly after the node boots.
    pub(super) fn stop_guests_on_power_loss(&mut self, node: &NodeName, is_clean_shutdown: bool) {
        for guest in self.guests.values_mut().filter(|g| &g.node == node && g.is_active()) {
            // In a clean shutdown, pvestatd runs long enough to report that the guests stopped.
            guest.listed = (!is_clean_shutdown).then_some((guest.current_status(), Time::MAX));
            guest.run = SimRunState::Stopped;
            guest.started = None;
        }
    }

    /// A person starts a guest. If Proxmox refuses, the guest stays stopped and a failed task gives the reason.
    pub fn human_starts_guest(&mut self, guest: GuestId) {
        // Proxmox turns the start of an HA guest into a request to HA.
        let is_requested_off = self.ha.resources.get(&guest).is_some_and(|resource| resource.requested == "stopped");
        if is_requested_off && self.ha.takes_requests_for(guest) {
            self.ha.request_guest_state(guest, "started", self.now);
            return;
        }
        self.try_start_guest_in_task(guest);
    }

    /// Returns whether the guest has started.
    fn try_start_guest_in_task(&mut self, id: GuestId) -> bool {
        let Some((node, kind)) = self.guests.get(&id).map(|guest| (guest.node.clone(), guest.kind)) else {
            return false;
        };
        let has_started = self.try_start_guest(SimActor::Human, id);
        if has_started {
            let kind = if kind == GuestKind::Qemu { "qmstart" } else { "vzstart" };
            let task = TimedTask { kind, secs: 1, status: "OK", then: TaskEndAction::Nothing };
            self.start_timed_task(SimActor::Human, &node, Some(id), task);
        }
        has_started
    }

    /// A person stops a guest in the web interface, which starts a task that ends within a second.
    pub fn human_stops_guest(&mut self, guest: GuestId) {
        self.safety.stop_judge.record_stop_by_person(guest);
        let Some(g) = self.guests.get(&guest) else { return };
        let node = g.node.clone();
        let kind = if g.kind == GuestKind::Qemu { "qmstop" } else { "vzstop" };
        self.start_timed_task(
            SimActor::Human,
            &node,
            Some(guest),
            TimedTask { kind, secs: 1, status: "OK", then: TaskEndAction::Stop },
        );
    }

    pub fn human_pauses_guest(&mut self, guest: GuestId) {
        if self.guests.get(&guest).is_some_and(SimGuest::has_booted) {
            self.set_run_state(guest, SimRunState::Paused);
        }
    }

    /// A person creates a small VM on a local disk, and does not start it.
    pub fn human_creates_vm(&mut self, id: GuestId, node: &NodeName) -> &mut SimGuest {
        let guest = SimGuest {
            run: SimRunState::Stopped,
            started: None,
            cpus: 1,
            memory: GIB / 4,
            memory_used: GIB / 8,
            local_disks: [(format!("local-lvm:vm-{id}-disk-0"), GIB)].into(),
            ..SimGuest::new_vm(id, node, self.now)
        };
        self.guests.entry(id).or_insert(guest)
    }

    /// The guest is powered off from inside, which leaves no task, and converted to a template.
    pub fn human_makes_template(&mut self, guest: GuestId) {
        self.set_run_state(guest, SimRunState::Stopped);
        if let Some(converted) = self.guests.get_mut(&guest) {
            converted.started = None;
            converted.template = true;
        }
    }

    /// Sets or clears the lock in the guest's configuration, such as `backup`.
    pub fn set_lock(&mut self, guest: GuestId, lock: Option<&str>) {
        if let Some(g) = self.guests.get_mut(&guest) {
            g.lock = lock.map(str::to_owned);
        }
        self.mark_changed();
    }

    /// Starts the unlocked `onboot` guests of a node that has booted. HA guests are left to HA, unless it ignores them.
    pub(super) fn start_onboot_guests(&mut self, node: &NodeName) {
        let until = self.secs_from_now(10);
        let mut starting = Vec::new();
        for (id, guest) in self.guests.iter_mut().filter(|(_, g)| &g.node == node) {
            if guest.listed.is_some_and(|(_, end)| end == Time::MAX) {
                guest.listed = guest.listed.map(|(status, _)| (status, until));
            }
            if guest.onboot && guest.lock.is_none() && !guest.template {
                starting.push(*id);
            }
        }
        let has_quorum = self.has_quorum(node);
        self.nodes.entry(node.clone()).and_modify(|member| member.awaits_quorum = !has_quorum);
        starting.retain(|id| has_quorum && !self.ha.keeps_from_starting_at_boot(*id));
        if !starting.is_empty() {
            self.start_bulk_task(node, "startall", 1);
        }
        for id in starting {
            if self.try_start_guest_in_task(id) {
                self.safety.started_by_boot.insert(id);
            }
        }
    }
}
