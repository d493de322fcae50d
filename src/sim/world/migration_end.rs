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
    /// Leaves the incoming side of a failed live migration on the target, where no list shows it.
    pub(super) fn leave_incoming_side(&mut self, moving: &SimMigration) {
        if moving.was_running
            && let Some(guest) = self.guests.get_mut(&moving.call.guest)
        {
            guest.leftovers.insert(moving.call.target.clone());
        }
    }

    pub(super) fn commit_migration(&mut self, at: usize, moving: &SimMigration) {
        let (id, call) = (moving.call.guest, &moving.call);
        if !self.is_linked(&call.node, &call.target) {
            return;
        }
        if !self.has_quorum(&call.node) || moving.fault == Some(MigrationFault::StuckAtSource) {
            return self.fail_at_commit(at, moving);
        }
        if moving.fault == Some(MigrationFault::ProblemsAtSource) {
            self.roll_back_migration(at);
            return self.end_task(at, "migration problems");
        }
        self.move_guest_config(id, &call.target);
        if moving.fault == Some(MigrationFault::StoppedAtTarget) {
            self.set_run_state(id, SimRunState::Stopped);
            self.set_lock(id, None);
            return self.end_task(at, "migration problems");
        }
        if moving.fault == Some(MigrationFault::PausedAtTarget) {
            self.set_run_state(id, SimRunState::Paused);
            self.set_lock(id, None);
            self.log_timestamped(at, self.now, "ERROR: tunnel still running - terminating now with SIGTERM");
            return self.end_task(at, "migration problems");
        }
        if call.kind == GuestKind::Lxc && moving.was_running {
            let until = self.secs_from_now(2);
            self.log_container_start(at);
            return self.set_migration_stage(at, SimMigrationStage::Start { until });
        }
        if moving.was_running && self.rng.roll_percent(25) {
            let until = self.secs_from_now(POSTMIGRATE_SECS);
            if let Some(guest) = self.guests.get_mut(&id) {
                guest.listed = Some((ListedStatus::Postmigrate, until));
            }
        }
        self.set_lock(id, None);
        self.end_task(at, "OK");
    }

    /// Fails a migration because `/etc/pve` is read-only, so the configuration cannot be moved nor the lock cleared. A
    /// VM stays frozen on the source, and a container stays stopped there.
    fn fail_at_commit(&mut self, at: usize, moving: &SimMigration) {
        let (id, call) = (moving.call.guest, &moving.call);
        if moving.was_running && call.kind == GuestKind::Qemu {
            self.set_run_state(id, SimRunState::Postmigrate);
            let until = self.secs_from_now(FROZEN_LISTED_SECS);
            if let Some(guest) = self.guests.get_mut(&id) {
                guest.listed = Some((ListedStatus::Running, until));
            }
            self.leave_incoming_side(moving);
        }
        let folder = if call.kind == GuestKind::Qemu { "qemu-server" } else { "lxc" };
        let file = format!("/etc/pve/nodes/{}/{folder}/{id}.conf.tmp.{}", call.node, 2000 + at);
        self.log_timestamped(at, self.now, &format!("ERROR: unable to open file '{file}' - Permission denied"));
        self.end_task(at, "migration problems");
    }

    /// Fails the migration of a container that has arrived on the target but does not start there.
    pub(super) fn fail_at_target_start(&mut self, at: usize, moving: &SimMigration) {
        self.set_lock(moving.call.guest, None);
        self.end_task(at, "migration problems");
    }

    /// Fails a migration because an earlier one left its incoming side on the target. This failure cleans that up.
    pub(super) fn fail_on_leftover(&mut self, at: usize, moving: &SimMigration) {
        let (id, to) = (moving.call.guest, &moving.call.target);
        for text in [
            &format!("[{to}] VM {id} already running"),
            "ERROR: online migrate failure - remote command failed with exit code 255",
            "aborting phase 2 - cleanup resources",
            "migrate_cancel",
        ] {
            self.log_timestamped(at, self.now, text);
        }
        self.roll_back_migration(at);
        self.end_task(at, "migration problems");
    }

    /// Moves the guest's configuration file to `node`.
    pub(super) fn move_guest_config(&mut self, guest: GuestId, node: &NodeName) {
        if let Some(g) = self.guests.get_mut(&guest) {
            g.node = node.clone();
            if g.is_active() {
                self.record_memory_shortage(node);
            }
        }
        if self.feature_lost_on(guest, node).is_some() {
            self.safety.lost_features.insert(guest);
        }
        self.mark_changed();
    }

    /// Undoes a migration that failed: clears its lock, and restarts a stopped container on the source.
    pub(super) fn roll_back_migration(&mut self, at: usize) {
        let Some(SimTaskWork::Migration(moving)) = self.tasks.get(at).map(|t| &t.work) else { return };
        let moving = moving.clone();
        if matches!(moving.stage, SimMigrationStage::LockWait { .. }) {
            return;
        }
        let id = moving.call.guest;
        if moving.locked {
            self.set_lock(id, None);
        }
        if moving.was_running && self.guests.get(&id).is_some_and(|g| g.run == SimRunState::Stopped) {
            self.set_run_state(id, SimRunState::Running);
        }
    }

    /// Returns the error, if any, that Proxmox finds in the first second of the migration task.
    pub(super) fn early_migration_error(&self, moving: &SimMigration) -> Option<String> {
        let (call, id) = (&moving.call, moving.call.guest);
        let guest = self.guests.get(&id)?;
        if guest.node != call.node {
            // While this task waited for the lock, another one moved the guest.
            return self.find_guest_on(&call.node, id, Some(call.kind)).err().map(|refusal| refusal.text);
        }
        if let Some(lock) = guest.lock.as_deref().filter(|_| !moving.locked) {
            return Some(format!("VM is locked ({lock})"));
        }
        let live = moving.was_running && guest.kind == GuestKind::Qemu;
        if live && !call.online {
            return Some("can't migrate running VM without --online".into());
        }
        if moving.was_running && guest.kind == GuestKind::Lxc && !call.restart {
            return Some("lxc live migration is currently not implemented".into());
        }
        self.local_resource_refusal(guest, call, live)
    }

    /// Returns the error, if any, for devices, disks or storages that tie the guest to its node.
    pub(super) fn local_resource_refusal(&self, guest: &SimGuest, call: &SimMigrateCall, live: bool) -> Option<String> {
        if !guest.devices.is_empty() {
            return Some(format!("can't migrate VM which uses local devices: {}", guest.devices.join(", ")));
        }
        if let Some(why) = self.device_refusal(call.guest, guest, &call.target) {
            return Some(why);
        }
        if let Some(image) = guest.local_cdrom.as_ref().filter(|_| live) {
            return Some(format!("can't migrate local cdrom '{image}'"));
        }
        if live && !guest.local_disks.is_empty() && !call.with_local_disks {
            return Some("can't live migrate attached local disks without with-local-disks option".into());
        }
        let (storage, on) = guest.storage_on.as_ref()?;
        (!on.contains(&call.target)).then(|| format!("storage '{storage}' is not available on node '{}'", call.target))
    }

    /// Ends the migrations from `node` after it has rebooted. Their locks stay, and so do their incoming sides on the
    /// targets.
    pub(super) fn orphan_migrations_from(&mut self, node: &NodeName) {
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
        for moving in dead {
            self.leave_incoming_side(&moving);
        }
    }
}
