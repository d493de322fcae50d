//! The ways in which a migration ends, successfully or not, and what each leaves behind.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;

use super::guest::{ListedStatus, POSTMIGRATE_SECS};
use super::migrate::SimMigrateCall;
use super::migration_progress::{MigrationFault, SimMigration, SimMigrationStage};
use super::task::SimTaskWork;
use super::{SimCluster, SimGuest, SimRunState};

/// How long the cluster's resource list still shows a frozen guest as running.
const FROZEN_LISTED_SECS: u64 = 50;

impl SimCluster {
    /// Leaves the receiving QEMU process of a failed live migration on the target, where no list shows it.
    pub(super) fn leave_receiving_process_behind(&mut self, migration: &SimMigration) {
        if migration.was_running
            && let Some(guest) = self.guests.get_mut(&migration.call.guest)
        {
            guest.leftovers.insert(migration.call.target.clone());
        }
    }

    pub(super) fn commit_migration(&mut self, task_index: usize, migration: &SimMigration) {
        let id = migration.call.guest;
        let call = &migration.call;
        if !self.can_exchange_data(&call.node, &call.target) {
            return;
        }
        if !self.has_quorum(&call.node) || migration.fault == Some(MigrationFault::StuckAtSource) {
            return self.fail_migration_at_commit(task_index, migration);
        }
        if migration.fault == Some(MigrationFault::ProblemsAtSource) {
            self.roll_back_migration(task_index);
            return self.end_task(task_index, "migration problems");
        }
        self.move_guest_config(id, &call.target);
        if let Some(guest) = self.guests.get_mut(&id) {
            guest.hardware.has_uid = self.nodes[&call.target].has_guest_uids();
        }
        if migration.was_running {
            self.record_guest_arrival(id);
        }
        if migration.fault == Some(MigrationFault::StoppedAtTarget) {
            self.set_run_state(id, SimRunState::Stopped);
            self.set_lock(id, None);
            return self.end_task(task_index, "migration problems");
        }
        if migration.fault == Some(MigrationFault::PausedAtTarget) {
            self.set_run_state(id, SimRunState::Paused);
            self.set_lock(id, None);
            self.log_timestamped(task_index, self.now, "ERROR: tunnel still running - terminating now with SIGTERM");
            return self.end_task(task_index, "migration problems");
        }
        if migration.fault == Some(MigrationFault::HungAtTarget) {
            self.set_run_state(id, SimRunState::InternalError);
        }
        if call.kind == GuestKind::Lxc && migration.was_running {
            let until = self.secs_from_now(2);
            self.log_container_start(task_index);
            return self.set_migration_stage(task_index, SimMigrationStage::Start { until });
        }
        if migration.was_running && self.rng.random_bool_with_percent_chance(25) {
            let until = self.secs_from_now(POSTMIGRATE_SECS);
            if let Some(guest) = self.guests.get_mut(&id) {
                guest.listed = Some((ListedStatus::Postmigrate, until));
            }
        }
        self.set_lock(id, None);
        self.end_task(task_index, "OK");
    }

    /// Fails a migration because `/etc/pve` is read-only. The guest's configuration cannot be moved, and its lock
    /// cannot be cleared. A VM stays frozen on the source, and a container stays stopped there.
    fn fail_migration_at_commit(&mut self, task_index: usize, migration: &SimMigration) {
        let id = migration.call.guest;
        let call = &migration.call;
        if migration.was_running && call.kind == GuestKind::Qemu {
            self.set_run_state(id, SimRunState::Postmigrate);
            let until = self.secs_from_now(FROZEN_LISTED_SECS);
            if let Some(guest) = self.guests.get_mut(&id) {
                guest.listed = Some((ListedStatus::Running, until));
            }
            self.leave_receiving_process_behind(migration);
        }
        let folder = if call.kind == GuestKind::Qemu { "qemu-server" } else { "lxc" };
        let file = format!("/etc/pve/nodes/{}/{folder}/{id}.conf.tmp.{}", call.node, 2000 + task_index);
        self.log_timestamped(task_index, self.now, &format!("ERROR: unable to open file '{file}' - Permission denied"));
        self.end_task(task_index, "migration problems");
    }

    /// Fails the migration of a container that has arrived on the target but does not start there.
    pub(super) fn fail_migration_at_target_start(&mut self, task_index: usize, migration: &SimMigration) {
        self.set_lock(migration.call.guest, None);
        self.end_task(task_index, "migration problems");
    }

    /// Fails a migration because an earlier one left its receiving QEMU process on the target. This failure removes
    /// that process.
    pub(super) fn fail_migration_on_leftover_process(&mut self, task_index: usize, migration: &SimMigration) {
        let id = migration.call.guest;
        let to = &migration.call.target;
        for text in [
            &format!("[{to}] VM {id} already running"),
            "ERROR: online migrate failure - remote command failed with exit code 255",
            "aborting phase 2 - cleanup resources",
            "migrate_cancel",
        ] {
            self.log_timestamped(task_index, self.now, text);
        }
        self.roll_back_migration(task_index);
        self.end_task(task_index, "migration problems");
    }

    /// Moves the guest's configuration file to `node`.
    pub fn move_guest_config(&mut self, guest: GuestId, node: &NodeName) {
        if let Some(g) = self.guests.get_mut(&guest) {
            g.node = node.clone();
            if g.is_active() {
                self.record_memory_shortage(node);
            }
        }
        if self.guests.get(&guest).is_some_and(|moved| moved.is_active()) && self.is_guest_cut_off_on(guest, node) {
            self.safety.cut_off.insert(guest);
        }
        if self.cpu_feature_lost_on(guest, node).is_some() {
            self.safety.lost_features.insert(guest);
        }
        self.mark_changed();
    }

    /// Undoes a migration that failed: clears its lock, and restarts a stopped container on the source.
    pub(super) fn roll_back_migration(&mut self, task_index: usize) {
        let Some(SimTaskWork::Migration(migration)) = self.tasks.get(task_index).map(|t| &t.work) else { return };
        let migration = migration.clone();
        if matches!(migration.stage, SimMigrationStage::LockWait { .. }) {
            return;
        }
        let id = migration.call.guest;
        if migration.locked {
            self.set_lock(id, None);
        }
        if migration.was_running && self.guests.get(&id).is_some_and(|g| g.run == SimRunState::Stopped) {
            self.set_run_state(id, SimRunState::Running);
        }
    }

    /// Returns the error, if any, that Proxmox finds in the first second of the migration task.
    pub(super) fn early_migration_error_message(&self, migration: &SimMigration) -> Option<String> {
        let call = &migration.call;
        let id = migration.call.guest;
        let guest = self.guests.get(&id)?;
        if guest.node != call.node {
            // While this task waited for the lock, another one moved the guest.
            return self.find_guest_on(&call.node, id, Some(call.kind)).err().map(|refusal| refusal.text);
        }
        if let Some(lock) = guest.lock.as_deref().filter(|_| !migration.locked) {
            return Some(format!("VM is locked ({lock})"));
        }
        let live = migration.was_running && guest.kind == GuestKind::Qemu;
        if live && !call.online {
            return Some("can't migrate running VM without --online".into());
        }
        if migration.was_running && guest.kind == GuestKind::Lxc && !call.restart {
            return Some("lxc live migration is currently not implemented".into());
        }
        self.local_resource_refusal_message(guest, call, live)
    }

    /// Returns the error, if any, for devices, disks or storages that tie the guest to its node.
    pub(super) fn local_resource_refusal_message(
        &self,
        guest: &SimGuest,
        call: &SimMigrateCall,
        is_live_migration: bool,
    ) -> Option<String> {
        if !guest.devices.is_empty() {
            return Some(format!("can't migrate VM which uses local devices: {}", guest.devices.join(", ")));
        }
        if let Some(why) = self.device_migration_refusal_message(call.guest, guest, &call.target) {
            return Some(why);
        }
        if let Some(why) = self.unused_volume_error_message(guest, &call.target) {
            return Some(why);
        }
        if let Some(image) = guest.local_cdrom.as_ref().filter(|_| is_live_migration) {
            return Some(format!("can't migrate local cdrom '{image}'"));
        }
        if is_live_migration && !guest.local_disks.is_empty() && !call.with_local_disks {
            return Some("can't live migrate attached local disks without with-local-disks option".into());
        }
        let (storage, on) = guest.storage_on.as_ref()?;
        (!on.contains(&call.target)).then(|| format!("storage '{storage}' is not available on node '{}'", call.target))
    }

    /// Ends the migrations that were running from `node` before it rebooted. The guests stay locked, and the receiving
    /// QEMU processes stay on the targets.
    pub(super) fn orphan_migrations_of_dead_node(&mut self, node: &NodeName) {
        let dead: Vec<SimMigration> = self
            .tasks
            .iter()
            .filter(|t| &t.node == node && t.is_running())
            .filter_map(|t| match &t.work {
                SimTaskWork::Migration(m)
                    if matches!(m.stage, SimMigrationStage::Copy | SimMigrationStage::Commit { .. }) =>
                {
                    Some(*m.clone())
                }
                _ => None,
            })
            .collect();
        for migration in dead {
            self.leave_receiving_process_behind(&migration);
        }
    }
}
