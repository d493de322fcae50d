//! The true state of the simulated cluster. The ports expose it as the real systems do: late and incomplete.

use serde::{Deserialize, Serialize};

pub mod alarms;
pub mod audit;
pub mod backup_content;
mod backup_descriptions;
mod backup_runs;
pub mod backups;
pub mod bmc_log;
mod bmc_power;
pub mod build;
mod disk;
mod disk_commands;
pub mod disk_health;
mod downloads;
pub mod drbd;
pub mod effects;
pub mod guest;
pub mod guest_disks;
pub mod guest_life;
mod guest_power;
pub mod guest_programs;
pub mod guest_settings;
pub mod hardware;
pub mod identity;
mod job_schedules;
mod listed_packages;
mod memory;
pub mod migrate;
mod migration_blockers;
mod migration_end;
mod migration_log;
pub(crate) mod migration_progress;
mod migration_rules;
pub mod network;
pub mod node;
pub mod node_changes;
mod node_guards;
mod node_shutdown;
mod node_upsmon;
mod power_cycle;
pub mod poweroff_comparison;
mod quorum_device;
pub mod refusal;
mod requirements;
pub mod restore_script;
pub mod restored_guest;
pub mod rights;
pub mod rng;
pub mod root_shell;
mod source_checks;
mod start_checks;
pub mod stop_judge;
pub mod stop_rules;
mod storage_order;
mod target_rules;
pub mod task;

pub mod ceph;
pub(crate) mod failure_injection;
pub mod ha;
pub mod helper;
pub mod in_band_bmc;
mod machine;
pub(crate) mod member_view;
mod members;
pub mod own_checks;
pub mod permissions;
pub mod repositories;
pub mod safety;
pub mod sensor;
pub mod served_storage;
pub mod software;
pub mod static_str;
pub mod tickets;
pub mod volumes;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

pub use alarms::{SimAlertmanager, SimSilence};
pub use audit::{AuditExpectations, audit_final_state};
pub use backups::SimBackups;
pub use bmc_power::SimPowerSwitch;
pub use build::{GIB, SimClusterBuilder};
pub use ceph::SimCeph;
pub use effects::{SimActor, SimEffect};
pub use failure_injection::{FailureInjection, InjectedFailure, PortCall, SimNetworkPath};
pub use guest::{SimGuest, SimRunState};
pub use ha::SimHaManager;
pub use in_band_bmc::SimInBandAccess;
use jiff::SignedDuration;
pub use machine::{SimBmc, SimMachine};
pub use migrate::SimMigrateCall;
pub use migration_progress::MigrationFault;
pub use node::{PartitionKind, SimNode, SimNodeState};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::notice::NoticeId;
use pitlane_model::observed::PowerState;
use pitlane_model::time::Time;
pub use refusal::SimRefusal;
use rights::SimPrivileges;
pub use rng::SeededRng;
pub use safety::SafetyMonitor;
pub use sensor::SimSensorState;
pub use task::{SimTask, SimTaskState};
pub use tickets::SimTicketSystem;

/// A simulated cluster. Its fields are public for reading. Change it through the methods, which record who did what and
/// when, and enforce [`safety`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimCluster {
    pub now: Time,
    /// How many seconds pitlane's clock is ahead of simulated time.
    #[serde(default)]
    pub our_clock: i64,
    /// How many seconds the system clock of pitlane's host is ahead of simulated time. This is the clock that a time
    /// service corrects.
    #[serde(default)]
    pub machine_clock: i64,
    /// For how many seconds pitlane's host was suspended. Its monotonic clock does not count that time.
    #[serde(default)]
    pub machine_suspended: u64,
    #[serde(rename = "chance")]
    pub rng: SeededRng,
    pub nodes: BTreeMap<NodeName, SimNode>,
    /// The votes of the quorum device, or 0 if there is none.
    pub qdevice: u32,
    /// The quorum device is disconnected: its votes are expected but not cast.
    #[serde(default)]
    pub qdevice_away: bool,
    /// The members on which `corosync-qdevice` does not run, even after a reboot.
    #[serde(default)]
    pub qdevice_stopped_on: BTreeSet<NodeName>,
    /// The address of the quorum device's server, if a script sets it.
    #[serde(default)]
    pub qdevice_host: Option<String>,
    /// The expected votes that root set with `pvecm expected`. They apply until every member is back.
    #[serde(default)]
    pub expected_votes: Option<u32>,
    #[serde(default)]
    pub served: served_storage::SimServedStorages,
    pub guests: BTreeMap<GuestId, SimGuest>,
    /// Guests whose configuration files a person has renamed. Proxmox does not list them, but their backups still
    /// exist.
    #[serde(default)]
    pub parked: BTreeMap<GuestId, SimGuest>,
    /// Resource mappings, by name.
    #[serde(default)]
    pub mappings: BTreeMap<String, hardware::SimResourceMapping>,
    /// All Proxmox tasks, oldest first.
    pub tasks: Vec<SimTask>,
    pub ha: SimHaManager,
    pub ceph: Option<SimCeph>,
    #[serde(with = "pitlane_model::json::pairs")]
    pub sensors: BTreeMap<FaultKey, SimSensorState>,
    /// One Alertmanager or an HA pair. Empty if pitlane does not poll Alertmanager.
    #[serde(default)]
    pub alertmanagers: Vec<SimAlertmanager>,
    /// The silences, which all running Alertmanagers share by gossip. Expired ones stay listed.
    #[serde(default)]
    pub silences: BTreeMap<String, SimSilence>,
    /// The hardware of each node.
    #[serde(default)]
    pub machines: BTreeMap<NodeName, SimMachine>,
    pub board: SimTicketSystem,
    /// Backups and replication.
    #[serde(default)]
    pub backups: SimBackups,
    /// How often each notice was delivered. A count above 1 means that a channel received the same id again.
    #[serde(rename = "heard", default)]
    pub delivered_notices: BTreeMap<NoticeId, u32>,
    /// Guests that the cluster's resource list omits although their nodes know them. Nothing in the list shows that it
    /// is incomplete.
    #[serde(default)]
    pub unlisted: BTreeSet<GuestId>,
    /// The members on which the root helper is installed. Simulation files that pitlane's first release saved call this
    /// field `hand`.
    #[serde(alias = "hand")]
    pub helper: BTreeSet<NodeName>,
    /// How many nodes the helper allows in maintenance, and how many hosts with noout, at a time.
    #[serde(default)]
    pub helper_max: u32,
    /// Root has created the marker file that lets the helper disarm HA.
    #[serde(default)]
    pub helper_may_disarm_ha: bool,
    /// pitlane changes Ceph through the helper, with the helper's refusals, and not with a key of its own.
    #[serde(default)]
    pub ceph_through_helper: bool,
    #[serde(default)]
    pub restore_script: restore_script::SimRestoreScript,
    /// The privileges of pitlane's API token.
    pub token: SimPrivileges,
    /// When pitlane's API token is said to expire. The simulation accepts it afterwards too.
    #[serde(default)]
    pub token_expires_at: Option<Time>,
    #[serde(rename = "mishaps")]
    pub injected_failures: FailureInjection,
    pub safety: SafetyMonitor,
    /// While this is set, any action by pitlane except a notice is a safety violation.
    pub kill_switch: bool,
    /// Every change that was made to the cluster, oldest first.
    pub effects: Vec<SimEffect>,
    /// The node and power state of each guest when the cluster was built.
    pub origin: BTreeMap<GuestId, (NodeName, PowerState)>,
    /// The maximum rate of one SSH stream, in bytes per second. Encryption on one core limits it, however fast the
    /// network is.
    pub stream_max: u64,
    /// For each guest, the failures injected into its next migrations.
    #[serde(rename = "ill_moves")]
    pub(crate) migration_faults: BTreeMap<GuestId, VecDeque<MigrationFault>>,
    /// When each guest goes off that outlasts the timeout of its shutdown task.
    #[serde(default)]
    pub(crate) slow_shutdowns: BTreeMap<GuestId, Time>,
    #[serde(default)]
    pub(crate) backup_runs: Vec<backup_runs::SimBackupRun>,
    /// When each node that is being shut down through the API begins to stop its guests.
    #[serde(default)]
    pub(crate) stopall_times: BTreeMap<NodeName, Time>,
    /// The outdated view of the cluster that each disconnected member still has.
    pub(crate) stale: BTreeMap<NodeName, member_view::StaleClusterFiles>,
    /// When the state last changed. Once `QUIET_AFTER` has passed since then, simulated time may skip ahead.
    #[serde(rename = "stirred")]
    pub(crate) last_change: Time,
}

/// How long the state must stay unchanged before simulated time may skip ahead. This must exceed every delay that has
/// no timer of its own. For example, HA recovers a dead node's guests after 138 s, and the resource list shows their
/// outdated state for 300 s.
const QUIET_AFTER: SignedDuration = SignedDuration::from_secs(310);
const TICK: SignedDuration = SignedDuration::from_secs(1);

impl SimCluster {
    /// Advances simulated time to `target_time`, second by second while something is in progress. A time in the past is
    /// ignored.
    pub fn advance_to(&mut self, target_time: Time) {
        while self.now < target_time {
            self.now = self.next_tick_time().min(target_time);
            self.tick_all_subsystems();
        }
    }

    /// Advances simulated time by `secs` seconds.
    pub fn advance_secs(&mut self, secs: u64) {
        self.advance_to(self.secs_from_now(secs));
    }

    /// Returns the current time on pitlane's clock.
    pub fn pitlane_now(&self) -> Time {
        self.to_pitlane_clock(self.now)
    }

    /// Converts a simulated time to pitlane's clock, as the adapters report it.
    pub(crate) fn to_pitlane_clock(&self, sim_time: Time) -> Time {
        sim_time.saturating_add(SignedDuration::from_secs(self.our_clock)).unwrap_or(Time::MAX)
    }

    /// Returns the simulated time `secs` seconds from now.
    pub fn secs_from_now(&self, secs: u64) -> Time {
        pitlane_model::time::time_after(self.now, std::time::Duration::from_secs(secs))
    }

    /// Records that the state changed, so that time advances second by second for a while.
    pub(crate) fn mark_changed(&mut self) {
        self.last_change = self.now;
    }

    fn next_tick_time(&self) -> Time {
        let next = self.now + TICK;
        let quiet =
            self.now.duration_since(self.last_change) > QUIET_AFTER && !self.tasks.iter().any(SimTask::is_running);
        if !quiet {
            return next;
        }
        // Only Ceph has timers that run longer than `QUIET_AFTER`, such as the ten minutes until a down OSD is marked
        // out.
        self.ceph.as_ref().and_then(SimCeph::next_auto_out_time).unwrap_or(Time::MAX).max(next)
    }

    fn tick_all_subsystems(&mut self) {
        self.tick_replication();
        self.tick_software();
        self.tick_nodes();
        self.tick_cold_boots();
        self.tick_tasks();
        self.tick_slow_shutdowns();
        self.tick_guest_mishaps();
        self.tick_backup_runs();
        self.tick_node_upsmon();
        self.tick_node_shutdowns();
        self.tick_restore_jobs();
        self.tick_ha();
        self.tick_ceph();
        self.tick_served_storages();
        self.tick_drbd();
        self.tick_expected_votes();
        self.tick_stop_judge();
        self.tick_poweroff_comparison();
    }
}

#[cfg(test)]
mod tests;
