//! The steps that recover a taken guest or move it back, with the script's refusals. They use the same simulated programs as
//! the commands that a person pastes.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{DiskEntry, MigrationMode, RestoreRefusal, RestoreStep};

use super::takeover::{VALID_FOR_FAILBACK, VALID_FOR_RECOVERY};
use super::{RunningJob, StepProgress, StepResult, fail_command, refuse};
use crate::world::guest_programs as programs;
use crate::world::{SimActor, SimCluster, SimGuest, SimMigrateCall, SimTaskState};

impl SimCluster {
    pub(super) fn run_guest_step(&mut self, job: &mut RunningJob, step: &RestoreStep) -> StepResult {
        let id = job.request.guest;
        match step {
            RestoreStep::AssertNodeOffline { node } => {
                let is_online = self.is_seen_online(&job.request.node, node);
                self.refuse_if(is_online, RestoreRefusal::NodeOnline, || format!("{node} is online"))?;
            }
            RestoreStep::AssertDiskUnchanged { node, key, volume } => {
                let disks = self.guest_setup(id, self.config_in_directory(id, node)?).disks;
                let is_changed = !disks.iter().any(|disk| &disk.key == key && &disk.volume == volume);
                if is_changed {
                    self.report_found_disks(job);
                }
                self.refuse_if(is_changed, RestoreRefusal::GuestChanged, || format!("{key} is not {volume}"))?;
            }
            RestoreStep::AssertReplicaConsistent { job: name, .. } => self.require_replica(job, name)?,
            RestoreStep::Stop { node } => self.stop_guest_for_job(job, node)?,
            RestoreStep::AssertStopped { node } => self.require_stopped(id, node)?,
            RestoreStep::DisableReplication { job: name } => {
                match self.guests.get(&id) {
                    Some(guest) => self.authorize_takeover(job, &guest.node)?,
                    None => self.require_mark(id, VALID_FOR_RECOVERY)?,
                };
                self.disable_replication(job, Some(name));
            }
            RestoreStep::ParkConfig { node, suffix } => self.park_config(job, node, suffix)?,
            RestoreStep::UnparkConfig { node, suffix } => self.unpark_config(job, node, suffix)?,
            RestoreStep::MoveConfig { from, to } => self.move_config(job, from, to)?,
            RestoreStep::ClearCloudinit { storage } => {
                let guest = self.guest_in_backups(id);
                let drive = guest.and_then(|guest| programs::old_cloudinit_drive(guest, &job.request.node, storage));
                self.refuse_if(drive.is_some(), RestoreRefusal::WouldOverwrite, || {
                    format!("the cloud-init drive {} is in the way", drive.cloned().unwrap_or_default())
                })?;
            }
            RestoreStep::Restore { storage } => return self.restore_under_own_id(job, storage),
            RestoreStep::ShowChanges { .. } => {}
            RestoreStep::Start => self.start_recovered_guest(job)?,
            RestoreStep::Migrate { to, how, storages } => return self.migrate_back(job, to, *how, storages),
            RestoreStep::FreeOldCloudinit { storage } => {
                let node = job.request.node.clone();
                let may_be_used = self.guests.get(&id).is_none_or(|guest| guest.node == node || guest.lock.is_some());
                self.refuse_if(may_be_used, RestoreRefusal::NotOurs, || format!("guest {id} may use the drive"))?;
                programs::free_cloudinit(self, id, &node, storage);
            }
            RestoreStep::EjectCd { .. } => {
                self.require_marked_guest(job, VALID_FOR_FAILBACK)?;
                self.adjust_config(job, step)?;
            }
            _ => {
                let mark = self.require_marked_guest(job, VALID_FOR_RECOVERY)?;
                self.require_released(job, &mark)?;
                self.require_stopped(id, &job.request.node)?;
                self.refuse_if(mark.was_started, RestoreRefusal::NotOurs, || {
                    format!("the recovery of guest {id} is finished")
                })?;
                self.adjust_config(job, step)?;
            }
        }
        Ok(StepProgress::Done)
    }

    pub(super) fn config_in_directory(&self, id: GuestId, node: &NodeName) -> StepResult<&SimGuest> {
        let missing =
            || refuse(RestoreRefusal::ConfigGone, format!("the configuration of guest {id} is not on {node}"));
        self.guests.get(&id).filter(|guest| &guest.node == node).map_or_else(missing, Ok)
    }

    pub(super) fn require_stopped(&self, id: GuestId, node: &NodeName) -> StepResult<()> {
        let runs = self.config_in_directory(id, node)?.is_active();
        self.refuse_if(runs, RestoreRefusal::GuestRuns, || format!("guest {id} runs on {node}"))
    }

    fn require_replica(&self, job: &RunningJob, name: &str) -> StepResult<()> {
        // A migration reverses a job, and leaves its snapshots on both nodes.
        let reversed = self.replication_jobs(job.request.guest);
        let mut jobs =
            self.backups.jobs.iter().chain(&reversed).filter(|one| one.job == name && one.guest == job.request.guest);
        let is_usable = jobs.any(|one| one.synced.is_some() && one.target.as_ref() == Some(&job.request.node));
        self.refuse_if(!is_usable, RestoreRefusal::ReplicaUnusable, || format!("there is no snapshot of job {name}"))
    }

    pub(super) fn require_free_id(&self, id: GuestId) -> StepResult<()> {
        self.refuse_if(self.guests.contains_key(&id), RestoreRefusal::WouldOverwrite, || format!("guest {id} exists"))
    }

    fn restore_under_own_id(&mut self, job: &mut RunningJob, storage: &str) -> StepResult {
        let id = job.request.guest;
        let node = job.request.node.clone();
        if job.transfer.is_none() {
            self.require_free_id(id)?;
            let mut mark = self.require_mark(id, VALID_FOR_RECOVERY)?;
            self.refuse_if(mark.was_started, RestoreRefusal::NotOurs, || format!("guest {id} was recovered before"))?;
            self.require_released(job, &mark)?;
            mark.was_restored = true;
            self.save_mark(id, mark);
            self.assert_first_restore_since_approval(id);
            self.begin_transfer(job, id, storage)?;
            return Ok(StepProgress::Running);
        }
        self.end_transfer(job, id)?;
        if !job.backup.as_ref().is_some_and(|backup| self.restore_guest(id, backup.at, &node, storage)) {
            return fail_command(format!("the cloud-init drive of {id} already exists on {storage}, or it is full"));
        }
        self.set_lock(id, None);
        self.withhold_start_at_boot(job);
        self.record_restore(&job.request);
        job.log_change(format!("restored to {storage}"));
        Ok(StepProgress::Done)
    }

    fn withhold_start_at_boot(&mut self, job: &RunningJob) {
        let id = job.request.guest;
        let Some(mark) = self.restore_script.marks.get_mut(&id) else { return };
        let Some(guest) = self.guests.get_mut(&id) else { return };
        let ends_with_restore = matches!(job.request.steps.last(), Some(RestoreStep::Restore { .. }));
        mark.starts_at_boot = guest.onboot && ends_with_restore && !mark.was_given_up;
        if mark.starts_at_boot {
            guest.onboot = false;
        }
    }

    fn adjust_config(&mut self, job: &mut RunningJob, step: &RestoreStep) -> StepResult<()> {
        let id = job.request.guest;
        match step {
            RestoreStep::Unlock => {
                self.set_lock(id, None);
                job.log_change("unlocked".to_owned());
            }
            RestoreStep::DetachDisks { keys, protected } => {
                self.set_options_unprotected(id, keys.iter().map(|key| ("--delete", key.as_str())), *protected)?;
                job.log_change(format!("detached {}", keys.join(" ")));
            }
            RestoreStep::AttachDisks { disks, protected } => {
                let options = disks.iter().map(|disk| (disk.key.as_str(), disk.volume.as_str()));
                self.set_options_unprotected(id, options, *protected)?;
                let keys: Vec<&str> = disks.iter().map(|disk| disk.key.as_str()).collect();
                job.log_change(format!("attached {}", keys.join(" ")));
            }
            RestoreStep::ReplaceDrive { old_volume, new: DiskEntry { key, volume, .. } } => {
                let setup = self.guest_setup(id, self.config_in_directory(id, &job.request.node)?);
                let mut drives = setup.disks.into_iter().map(|disk| (disk.key, disk.volume)).chain(setup.cloudinit);
                if drives.any(|drive| (&drive.0, &drive.1) == (key, old_volume)) {
                    self.set_options_unprotected(id, [(key.as_str(), volume.as_str())], false)?;
                    job.log_change(format!("replaced {key}"));
                }
            }
            RestoreStep::ForgetVolume { volume } => programs::forget_volume(self, id, volume),
            RestoreStep::EjectCd { key } => {
                self.set_options_unprotected(id, [(key.as_str(), "none")], false)?;
                job.log_change(format!("ejected {key}"));
            }
            RestoreStep::EjectImages { kept } => self.eject_images(job, id, kept),
            _ => self.refuse_if(true, RestoreRefusal::NotAllowed, || "the step needs a test copy".to_owned())?,
        }
        Ok(())
    }

    pub(super) fn eject_images(&mut self, job: &mut RunningJob, id: GuestId, kept: &[String]) {
        let guest = self.guests.get_mut(&id);
        if let Some(image) = guest.and_then(|guest| guest.local_cdrom.take_if(|image| !kept.contains(image))) {
            job.log_change(format!("ejected {image}"));
        }
    }

    /// Sets the options while the guest's protection is lifted. It is protected afterwards if it was, or has to be.
    fn set_options_unprotected<'a>(
        &mut self,
        id: GuestId,
        options: impl IntoIterator<Item = (&'a str, &'a str)>,
        must_be_protected: bool,
    ) -> StepResult<()> {
        let was_protected = self.guests.get(&id).is_some_and(|guest| guest.volumes.protected);
        programs::set_guest_option(self, id, "protection", "0");
        let failed = options.into_iter().find(|(option, value)| !programs::set_guest_option(self, id, option, value));
        programs::set_guest_option(self, id, "protection", if was_protected || must_be_protected { "1" } else { "0" });
        failed.map_or(Ok(()), |(option, value)| fail_command(format!("unable to set {option} {value}")))
    }

    fn start_recovered_guest(&mut self, job: &mut RunningJob) -> StepResult<()> {
        let mut mark = self.require_marked_guest(job, VALID_FOR_RECOVERY)?;
        self.require_released(job, &mark)?;
        if self.guests.get(&job.request.guest).is_none_or(|guest| !guest.is_active()) {
            self.start_for_job(job, job.request.guest)?;
        }
        if let Some(guest) = self.guests.get_mut(&job.request.guest) {
            guest.onboot |= std::mem::take(&mut mark.starts_at_boot);
        }
        mark.was_started = true;
        mark.has_returned = mark.was_unparked && mark.original_node == job.request.node;
        self.save_mark(job.request.guest, mark);
        job.log_change("started".to_owned());
        Ok(())
    }

    /// Starts the job's guest or its copy.
    pub(super) fn start_for_job(&mut self, job: &RunningJob, id: GuestId) -> StepResult<()> {
        if !programs::can_start(self, id) {
            return fail_command(format!("guest {id} is locked, or lacks a volume"));
        }
        if self.restore_script.faults.take_start_failure(job.request.guest) {
            return fail_command("start failed: QEMU exited with code 1");
        }
        self.assert_guest_start_is_safe(id);
        if !self.try_start_guest(SimActor::Human, id) {
            return fail_command(self.start_error_message_on_current_node(id).unwrap_or_default());
        }
        self.record_memory_demand(id);
        Ok(())
    }

    fn migrate_back(
        &mut self,
        job: &mut RunningJob,
        to: &NodeName,
        how: MigrationMode,
        storages: &BTreeMap<String, String>,
    ) -> StepResult {
        let id = job.request.guest;
        let Some(upid) = &job.migration else {
            self.begin_migration_back(job, to, how)?;
            return Ok(StepProgress::Running);
        };
        match self.tasks.iter().find(|task| &task.upid == upid).map(|task| &task.state) {
            Some(SimTaskState::Running) => return Ok(StepProgress::Running),
            Some(SimTaskState::Ended { status, .. }) if status != "OK" => {
                let cause = status.clone();
                let is_left_stopped = self.require_stopped(id, &job.request.node).is_ok();
                if how == MigrationMode::Restart && is_left_stopped && self.start_for_job(job, id).is_ok() {
                    job.log_change("started again".to_owned());
                }
                return fail_command(cause);
            }
            _ => {}
        }
        // The disks of the parked file are still on the original node.
        let parked = self.restore_script.parked_files.iter().filter(|file| file.guest == id && &file.config.node == to);
        let mut taken: BTreeSet<String> = parked.flat_map(|file| file.config.local_disks.keys().cloned()).collect();
        let mut disks = self.disks_of_guest(id);
        for disk in disks.iter_mut().filter(|disk| !self.is_shared_storage(disk.config.storage_name())) {
            disk.config.volume = free_volume_name(map_storage(disk.config.volume.clone(), storages), &taken);
            taken.insert(disk.config.volume.clone());
        }
        self.set_guest_disks(id, disks);
        self.restore_script.marks.entry(id).and_modify(|mark| mark.has_returned = true);
        job.migration = None;
        job.log_change(format!("migrated to {to}"));
        Ok(StepProgress::Done)
    }

    fn begin_migration_back(&mut self, job: &mut RunningJob, to: &NodeName, how: MigrationMode) -> StepResult<()> {
        let id = job.request.guest;
        let node = job.request.node.clone();
        let mark = self.require_marked_guest(job, VALID_FOR_FAILBACK)?;
        // The drain of that node owes the guest its return, whoever has moved it.
        if self.is_known_in_maintenance(&node) {
            self.safety.taken_from.insert((id, node.clone()));
        }
        self.refuse_if(&mark.original_node != to, RestoreRefusal::NotOurs, || {
            format!("guest {id} was not taken from {to}")
        })?;
        if !self.is_seen_online(&node, to) {
            return fail_command(format!("{to} is not online"));
        }
        let is_replication_held = self.backups.jobs.iter().any(|one| one.guest == id && one.disabled);
        self.refuse_if(is_replication_held, RestoreRefusal::WouldOverwrite, || {
            format!("the migration would run a disabled replication job, which overwrites the old disks on {to}")
        })?;
        self.save_mark(id, mark);
        let call = SimMigrateCall {
            guest: id,
            kind: job.request.kind,
            node: node.clone(),
            target: to.clone(),
            online: matches!(how, MigrationMode::Online | MigrationMode::OnlineWithLocalDisks),
            with_local_disks: how == MigrationMode::OnlineWithLocalDisks,
            restart: how == MigrationMode::Restart,
        };
        self.assert_target_can_take_guest(&call);
        // The script runs as root, so Proxmox treats its task like a person's.
        job.migration =
            Some(self.request_migration(SimActor::Human, &node, &call).or_else(|no| fail_command(no.text))?);
        Ok(())
    }
}

fn map_storage(volume: String, storages: &BTreeMap<String, String>) -> String {
    let old = storage_name_of_volume(&volume);
    match storages.get(old) {
        Some(new) => volume.replacen(old, new, 1),
        None => volume,
    }
}

/// Proxmox gives a migrated disk the lowest free number if the target has a volume of its name.
fn free_volume_name(volume: String, taken: &BTreeSet<String>) -> String {
    if !taken.contains(&volume) {
        return volume;
    }
    let stem = volume.trim_end_matches(|c: char| c.is_ascii_digit());
    let mut names = (0..=taken.len()).map(|number| format!("{stem}{number}"));
    names.find(|name| !taken.contains(name)).expect("there are more numbers than taken names")
}
