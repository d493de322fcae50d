//! A migration in progress: its stages, the sharing of network bandwidth, and its failures.
//!
//! The exit status `migration aborted` means that it failed before anything was changed. `migration problems` means
//! that it failed later, and the guest may be on either node. A task that was killed reports nothing and leaves its
//! lock.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::guest_power::SHUTDOWN_TIMEOUT_SECS;
use super::migrate::SimMigrateCall;
use super::task::SimTaskWork;
use super::{SimCluster, SimNodeState, SimRunState};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SimMigration {
    pub call: SimMigrateCall,
    pub stage: SimMigrationStage,
    /// Bytes still to send.
    pub left: u64,
    /// When `left` was last updated.
    pub stepped: Time,
    /// The bytes of memory to send. They are sent last, after the bytes in `disks`.
    pub memory: u64,
    pub disks: u64,
    /// The bytes of memory sent so far, including dirty pages that were sent again.
    pub sent: u64,
    /// When the copying began.
    pub copy_since: Option<Time>,
    pub was_running: bool,
    /// Whether this task holds the lock on the guest.
    pub locked: bool,
    #[serde(rename = "ill")]
    pub fault: Option<MigrationFault>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SimMigrationStage {
    /// Another migration of the guest holds the lock.
    LockWait {
        until: Time,
    },
    /// The task runs its checks, connects to the target by SSH, and starts the receiving QEMU process.
    Prepare {
        until: Time,
        #[serde(rename = "patience")]
        connect_deadline: Time,
    },
    /// A container is being shut down.
    ShutDown {
        until: Time,
    },
    Copy,
    /// The configuration file is moved to the target. This is the point of no return.
    Commit {
        until: Time,
    },
    /// A container is being started on the target.
    Start {
        until: Time,
    },
    /// The task was cancelled and is cleaning up.
    Cancelled {
        until: Time,
    },
}

/// A way in which a migration fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MigrationFault {
    /// Fails before anything was changed. The text goes to the log, and the exit status is `migration aborted`.
    Aborted(String),
    /// Ends with `migration problems`; the guest still runs on the source, unlocked.
    ProblemsAtSource,
    /// Ends with `migration problems`; the guest is frozen in `postmigrate` on the source, and locked.
    StuckAtSource,
    /// Ends with `migration problems`; the guest is stopped on the target, unlocked. For a container, the final start
    /// failed.
    StoppedAtTarget,
    /// Ends with `migration problems`; the guest is on the target and unlocked, but QEMU stays paused.
    PausedAtTarget,
    /// Ends with `OK`, but QEMU on the target is in the state `internal-error`.
    HungAtTarget,
    /// The task is killed while it copies. It ends with `unexpected status` and leaves `lock: migrate`.
    Killed,
}

/// If a guest changes its memory too fast, QEMU throttles it (auto-converge is always on). The migration then
/// progresses at its transfer rate divided by this number.
const THROTTLED_RATE_DIVISOR: u64 = 5;
/// The seconds from the start of a migration task until it sends its first byte. `COMMIT_SECS` is the time from the
/// last byte until the task ends. Both were measured on a real cluster with Proxmox VE 9.2.11.
pub(super) const PREPARE_SECS: u64 = 4;
const COMMIT_SECS: u64 = 3;
/// A lost connection is noticed by TCP only after a quarter of an hour.
const CONNECTION_LOST_SECS: u64 = 900;

impl SimCluster {
    /// Makes the guest's next migration fail. Repeated calls apply to the following migrations, in order.
    pub fn inject_migration_fault(&mut self, guest: GuestId, fault: MigrationFault) {
        self.migration_faults.entry(guest).or_default().push_back(fault);
    }

    pub fn will_next_migration_fail(&self, guest: GuestId) -> bool {
        self.migration_faults.get(&guest).is_some_and(|faults| !faults.is_empty())
    }

    pub(super) fn tick_migrations(&mut self) {
        let rates = self.migration_bytes_per_sec_by_task_index();
        for task_index in 0..self.tasks.len() {
            let task = &self.tasks[task_index];
            let alive = self.nodes.get(&task.node).is_some_and(|n| n.is_powered());
            if task.is_running() && alive && matches!(task.work, SimTaskWork::Migration(_)) {
                self.step_migration(task_index, rates.get(&task_index).copied().unwrap_or(0));
            }
        }
    }

    /// Returns the bytes per second of each copying task, by task index. Tasks share the source's outgoing and the
    /// target's incoming bandwidth equally.
    fn migration_bytes_per_sec_by_task_index(&self) -> BTreeMap<usize, u64> {
        let copies: Vec<(usize, &SimMigrateCall)> = self
            .tasks
            .iter()
            .enumerate()
            .filter(|(_, task)| task.is_running())
            .filter_map(|(task_index, task)| match &task.work {
                SimTaskWork::Migration(m) if m.stage == SimMigrationStage::Copy => Some((task_index, &m.call)),
                _ => None,
            })
            .filter(|(_, call)| self.can_exchange_data(&call.node, &call.target))
            .collect();
        let nic = |node: &NodeName| self.nodes.get(node).map_or(0, |n| n.nic);
        copies
            .iter()
            .map(|(task_index, call)| {
                let out = copies.iter().filter(|(_, c)| c.node == call.node).count() as u64;
                let r#in = copies.iter().filter(|(_, c)| c.target == call.target).count() as u64;
                (*task_index, (nic(&call.node) / out).min(nic(&call.target) / r#in).min(self.stream_max))
            })
            .collect()
    }

    fn step_migration(&mut self, task_index: usize, bytes_per_sec: u64) {
        let SimTaskWork::Migration(migration) = &self.tasks[task_index].work else { return };
        let migration = migration.clone();
        let id = migration.call.guest;
        match migration.stage {
            SimMigrationStage::LockWait { .. }
                if self.other_migration_task_index(task_index, id).is_none() && !self.is_replicating(id) =>
            {
                let until = self.secs_from_now(PREPARE_SECS);
                let connect_deadline = self.secs_from_now(12);
                self.log_lock_wait(task_index);
                self.set_migration_stage(task_index, SimMigrationStage::Prepare { until, connect_deadline });
            }
            SimMigrationStage::LockWait { until } if until <= self.now => {
                self.end_task(
                    task_index,
                    &format!("can't lock file '/var/lock/pve-manager/pve-migrate-{id}' - got timeout"),
                );
            }
            SimMigrationStage::Prepare { until, connect_deadline } => {
                self.advance_migration_prepare_stage(task_index, &migration, until, connect_deadline)
            }
            SimMigrationStage::ShutDown { until } if until <= self.now => {
                self.set_run_state(id, SimRunState::Stopped);
                match &migration.fault {
                    Some(MigrationFault::Aborted(why)) => self.abort_migration(task_index, why),
                    _ => self.begin_migration_copy_stage(task_index, &migration),
                }
            }
            SimMigrationStage::Copy => self.advance_migration_copy_stage(task_index, &migration, bytes_per_sec),
            SimMigrationStage::Commit { until } if until <= self.now => self.commit_migration(task_index, &migration),
            SimMigrationStage::Start { until }
                if until <= self.now && self.start_error_message_on_current_node(id).is_some() =>
            {
                self.fail_migration_at_target_start(task_index, &migration);
            }
            SimMigrationStage::Start { until } if until <= self.now => {
                self.set_run_state(id, SimRunState::Running);
                self.set_lock(id, None);
                self.end_task(task_index, "OK");
            }
            SimMigrationStage::Cancelled { until } if until <= self.now => {
                self.roll_back_migration(task_index);
                self.end_task(task_index, "migration problems");
            }
            _ => {}
        }
    }

    /// Returns the index of another running task that migrates the same guest.
    fn other_migration_task_index(&self, task_index: usize, guest: GuestId) -> Option<usize> {
        (0..self.tasks.len()).find(|other| {
            let task = &self.tasks[*other];
            *other != task_index
                && task.is_running()
                && task.guest == Some(guest)
                && matches!(task.work, SimTaskWork::Migration(_))
        })
    }

    pub(super) fn set_migration_stage(&mut self, task_index: usize, stage: SimMigrationStage) {
        let now = self.now;
        if let Some(SimTaskWork::Migration(migration)) = self.tasks.get_mut(task_index).map(|t| &mut t.work) {
            migration.stage = stage;
            migration.stepped = now;
        }
    }

    fn abort_migration(&mut self, task_index: usize, reason: &str) {
        let secs = age_at(self.now, self.tasks[task_index].started).as_secs();
        let took = format!("(duration 00:{:02}:{:02})", secs / 60, secs % 60);
        self.log_timestamped(task_index, self.now, &format!("ERROR: migration aborted {took}: {reason}"));
        self.roll_back_migration(task_index);
        self.end_task(task_index, "migration aborted");
    }

    /// Runs the checks and then takes the guest's lock. The migration aborts if the target does not respond within a
    /// few seconds.
    fn advance_migration_prepare_stage(
        &mut self,
        task_index: usize,
        migration: &SimMigration,
        stage_end: Time,
        connect_deadline: Time,
    ) {
        let id = migration.call.guest;
        let call = &migration.call;
        if let Some(why) = self.early_migration_error_message(migration) {
            return self.abort_migration(task_index, &why);
        }
        if let Some(MigrationFault::Aborted(why)) = &migration.fault
            && !self.is_guest_stopped_before_abort(migration)
        {
            return self.abort_migration(task_index, why);
        }
        let target_up = self.can_exchange_data(&call.node, &call.target)
            && self.nodes.get(&call.target).is_some_and(|n| n.state == SimNodeState::Up);
        if !target_up {
            if connect_deadline <= self.now {
                self.abort_migration(task_index, "Can't connect to destination address using public key");
            }
            return;
        }
        if !migration.locked {
            self.log_lock_taken(task_index, migration);
        }
        self.set_lock(id, Some("migrate"));
        if let SimTaskWork::Migration(m) = &mut self.tasks[task_index].work {
            m.locked = true;
        }
        if stage_end > self.now {
            return;
        }
        if let Some(guest) = self.guests.get_mut(&id)
            && guest.leftovers.remove(&call.target)
        {
            return self.fail_migration_on_leftover_process(task_index, migration);
        }
        if call.kind == GuestKind::Lxc && migration.was_running {
            let ignores_shutdown = self.guests.get(&id).is_some_and(|g| g.ignores_shutdown);
            if ignores_shutdown {
                return self.abort_migration(task_index, "container did not stop");
            }
            let shutdown_secs = self.guests.get(&id).and_then(|guest| guest.shutdown_takes_secs);
            // `lxc-stop` kills a container that takes longer.
            let down = self.secs_from_now(shutdown_secs.map_or(3, u64::from).min(SHUTDOWN_TIMEOUT_SECS));
            return self.set_migration_stage(task_index, SimMigrationStage::ShutDown { until: down });
        }
        self.begin_migration_copy_stage(task_index, migration);
    }

    fn begin_migration_copy_stage(&mut self, task_index: usize, migration: &SimMigration) {
        let Some(guest) = self.guests.get(&migration.call.guest) else { return };
        let memory = if guest.run == SimRunState::Running { guest.memory_used.max(64 << 20) } else { 0 };
        let disks = self.bytes_to_copy(&migration.call);
        self.set_migration_stage(task_index, SimMigrationStage::Copy);
        let now = self.now;
        let mut begun = migration.clone();
        begun.memory = memory;
        begun.disks = disks;
        begun.copy_since = Some(now);
        self.log_copy_start(task_index, &begun);
        if let SimTaskWork::Migration(m) = &mut self.tasks[task_index].work {
            m.left = memory + disks;
            m.memory = memory;
            m.disks = disks;
            m.copy_since = Some(now);
        }
    }

    fn advance_migration_copy_stage(&mut self, task_index: usize, migration: &SimMigration, bytes_per_sec: u64) {
        let call = &migration.call;
        let started = self.tasks[task_index].started;
        let target = self.nodes.get(&call.target);
        let rebooted = target.is_some_and(|n| n.is_powered() && n.since > started);
        let lost = !self.can_exchange_data(&call.node, &call.target)
            && age_at(self.now, migration.stepped).as_secs() > CONNECTION_LOST_SECS;
        if rebooted || lost {
            self.roll_back_migration(task_index);
            return self.end_task(task_index, "migration problems");
        }
        if bytes_per_sec == 0 {
            return;
        }
        let running = self.guests.get(&call.guest).is_some_and(|g| g.run == SimRunState::Running);
        let dirty = self.guests.get(&call.guest).filter(|_| running).map_or(0, |g| g.dirty_rate);
        let millis = age_at(self.now, migration.stepped).as_millis() as u64;
        // The memory left to send shrinks at the transfer rate minus the rate at which the guest rewrites its memory.
        // If that difference is too small, QEMU throttles the guest. Disks are sent first and only once, so rewritten
        // memory does not slow them down.
        let dirty = if migration.left > migration.memory { 0 } else { dirty };
        let gain = bytes_per_sec.saturating_sub(dirty).max(bytes_per_sec / THROTTLED_RATE_DIVISOR);
        let sent = gain.saturating_mul(millis) / 1000;
        let left = migration.left.saturating_sub(sent);
        let now = self.now;
        // Count the bytes that were really sent, including pages that were sent again because the guest rewrote them.
        // The last step of the copy may take less than a full second.
        let gained = u128::from(migration.left.min(migration.memory) - left.min(migration.memory));
        let again = gained * u128::from(bytes_per_sec) / u128::from(gain.max(1));
        let over = u64::try_from(again).unwrap_or(u64::MAX).min(bytes_per_sec.saturating_mul(millis) / 1000);
        let after = SimMigration { left, stepped: now, sent: migration.sent + over, ..migration.clone() };
        if let SimTaskWork::Migration(m) = &mut self.tasks[task_index].work {
            **m = after.clone();
        }
        if migration.fault != Some(MigrationFault::Killed) && millis > 0 {
            self.log_progress(task_index, &after, migration.left, bytes_per_sec, dirty);
        }
        if migration.fault == Some(MigrationFault::Killed) {
            let upid = self.tasks[task_index].upid.clone();
            self.leave_receiving_process_behind(migration);
            return self.kill_worker(&upid);
        }
        if left == 0 {
            let until = self.secs_from_now(COMMIT_SECS);
            self.set_migration_stage(task_index, SimMigrationStage::Commit { until });
        }
    }
}
