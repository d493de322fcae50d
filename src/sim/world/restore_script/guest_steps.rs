//! The steps that recover a guest or move it back, with the script's refusals. They use the same simulated programs as
//! the commands that a person pastes.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{DiskEntry, MigrationMode, RestoreRefusal, RestoreStep};

use super::{ParkedFile, RunningJob, StepFailure, StepProgress, StepResult, fail_command};
use crate::world::guest_programs as programs;
use crate::world::{SimActor, SimCluster, SimGuest, SimMigrateCall, SimRunState, SimTaskState};

impl SimCluster {
    pub(super) fn run_guest_step(&mut self, job: &mut RunningJob, step: &RestoreStep) -> StepResult {
        let id = job.request.guest;
        self.refuse_if(self.ha.is_managed(id), RestoreRefusal::HaGuest, || format!("HA manages guest {id}"))?;
        match step {
            RestoreStep::AssertNodeOffline { node } => {
                let is_online = self.is_seen_online(&job.request.node, node);
                self.refuse_if(is_online, RestoreRefusal::NodeOnline, || format!("{node} is online"))?;
            }
            RestoreStep::AssertDiskUnchanged { node, key, volume } => {
                let disks = self.guest_setup(id, self.config_in_directory(id, node)?).disks;
                let is_changed = !disks.iter().any(|disk| &disk.key == key && &disk.volume == volume);
                self.refuse_if(is_changed, RestoreRefusal::GuestChanged, || format!("{key} is not {volume}"))?;
            }
            RestoreStep::AssertReplicaConsistent { job: name, .. } => self.require_replica(job, name)?,
            RestoreStep::Stop { node } => self.stop_guest_for_job(job, node)?,
            RestoreStep::AssertStopped { node } => self.require_stopped(id, node)?,
            RestoreStep::DisableReplication { job: name } => {
                let found = self.backups.jobs.iter_mut().find(|one| &one.job == name && one.guest == id);
                let Some(replication) = found else { return fail_command(format!("no such job '{name}'")) };
                replication.disabled = true;
                job.log_change(format!("disabled replication {name}"));
            }
            RestoreStep::ParkConfig { node, suffix } => self.park_config(job, node, suffix)?,
            RestoreStep::UnparkConfig { node, suffix } => self.unpark_config(job, node, suffix)?,
            RestoreStep::MoveConfig { from, to } => {
                self.take_guest(job, from)?;
                programs::move_config_file(self, id, to);
                job.log_change(format!("moved from {from} to {to}"));
            }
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
            _ => {
                self.require_recovered_guest(job)?;
                self.adjust_config(job, step)?;
            }
        }
        Ok(StepProgress::Done)
    }

    fn config_in_directory(&self, id: GuestId, node: &NodeName) -> StepResult<&SimGuest> {
        self.guests.get(&id).filter(|guest| &guest.node == node).ok_or_else(|| StepFailure {
            refusal: Some(RestoreRefusal::ConfigGone),
            reason: format!("{node} has no configuration file of guest {id}"),
        })
    }

    fn require_stopped(&self, id: GuestId, node: &NodeName) -> StepResult<()> {
        let runs = self.config_in_directory(id, node)?.is_active();
        self.refuse_if(runs, RestoreRefusal::GuestRuns, || format!("guest {id} runs on {node}"))
    }

    fn require_replica(&self, job: &RunningJob, name: &str) -> StepResult<()> {
        let mut jobs = self.backups.jobs.iter().filter(|one| one.job == name && one.guest == job.request.guest);
        let is_usable = jobs.any(|one| one.synced.is_some() && one.target.as_ref() == Some(&job.request.node));
        self.refuse_if(!is_usable, RestoreRefusal::ReplicaUnusable, || format!("there is no snapshot of job {name}"))
    }

    fn is_taken_or_parked(&self, id: GuestId) -> bool {
        self.restore_script.taken.contains_key(&id) || self.parked.contains_key(&id)
    }

    fn require_taken_or_parked(&self, id: GuestId) -> StepResult<()> {
        self.refuse_if(!self.is_taken_or_parked(id), RestoreRefusal::NotOurs, || {
            format!("guest {id} was not taken from a failed node")
        })
    }

    /// Returns the job's guest, if it came from a failed node and is on the job's node.
    fn require_recovered_guest(&self, job: &RunningJob) -> StepResult<&SimGuest> {
        self.require_taken_or_parked(job.request.guest)?;
        self.config_in_directory(job.request.guest, &job.request.node)
    }

    /// A node that is online gives up only a guest that is being recovered, or in its own job one with an unreadable
    /// disk.
    fn require_node_gives_up(&self, job: &RunningJob, node: &NodeName) -> StepResult<()> {
        let id = job.request.guest;
        let storages = self.guest_storages(self.config_in_directory(id, node)?);
        let down = self.node_capabilities(node).storages_down;
        let gives_up = node == &job.request.node && storages.iter().any(|storage| down.contains(storage));
        let is_kept = self.is_seen_online(&job.request.node, node) && !gives_up && !self.is_taken_or_parked(id);
        self.refuse_if(is_kept, RestoreRefusal::NodeOnline, || format!("{node} is online"))
    }

    fn stop_guest_for_job(&mut self, job: &mut RunningJob, node: &NodeName) -> StepResult<()> {
        let id = job.request.guest;
        self.require_node_gives_up(job, node)?;
        let is_reachable = self.can_exchange_data(&job.request.node, node);
        let obeys = is_reachable && !self.restore_script.faults.faults_of_guest(id).ignores_stop;
        if obeys && self.config_in_directory(id, node)?.is_active() {
            self.set_run_state(id, SimRunState::Stopped);
            job.log_change(format!("stopped on {node}"));
        }
        Ok(())
    }

    /// Marks the guest as taken from `node`. The script cannot tell whether a guest still runs on an offline node.
    fn take_guest(&mut self, job: &RunningJob, node: &NodeName) -> StepResult<()> {
        let id = job.request.guest;
        self.require_node_gives_up(job, node)?;
        if self.is_seen_online(&job.request.node, node) {
            self.require_stopped(id, node)?;
        }
        self.restore_script.taken.entry(id).or_insert_with(|| node.clone());
        self.detach_running_process(id);
        Ok(())
    }

    fn parked_file_index(&self, id: GuestId, node: &NodeName, suffix: &str) -> Option<usize> {
        let mut files = self.restore_script.parked_files.iter();
        files.position(|file| file.guest == id && &file.config.node == node && file.suffix == suffix)
    }

    fn park_config(&mut self, job: &mut RunningJob, node: &NodeName, suffix: &str) -> StepResult<()> {
        let id = job.request.guest;
        self.refuse_if(self.parked_file_index(id, node, suffix).is_some(), RestoreRefusal::WouldOverwrite, || {
            format!("{id}.conf.parked-{suffix} exists on {node}")
        })?;
        self.take_guest(job, node)?;
        let config = self.config_in_directory(id, node)?.clone();
        self.restore_script.parked_files.push(ParkedFile { guest: id, suffix: suffix.to_owned(), config });
        programs::park_guest(self, id);
        job.log_change(format!("parked on {node}"));
        Ok(())
    }

    fn unpark_config(&mut self, job: &mut RunningJob, node: &NodeName, suffix: &str) -> StepResult<()> {
        let id = job.request.guest;
        self.require_free_id(id)?;
        let files = &self.restore_script.parked_files;
        // The simulation does not keep the name of a file that a person has parked.
        let parked_by_person = self.parked.get(&id).filter(|_| files.iter().all(|file| file.guest != id)).cloned();
        let index = self.parked_file_index(id, node, suffix);
        let config = index.map(|index| self.restore_script.parked_files.remove(index).config);
        let config = config.or(parked_by_person).filter(|config| &config.node == node).ok_or_else(|| StepFailure {
            refusal: Some(RestoreRefusal::ConfigGone),
            reason: format!("{node} has no file {id}.conf.parked-{suffix}"),
        })?;
        self.guests.insert(id, config);
        job.log_change(format!("unparked on {node}"));
        Ok(())
    }

    pub(super) fn require_free_id(&self, id: GuestId) -> StepResult<()> {
        self.refuse_if(self.guests.contains_key(&id), RestoreRefusal::WouldOverwrite, || format!("guest {id} exists"))
    }

    fn restore_under_own_id(&mut self, job: &mut RunningJob, storage: &str) -> StepResult {
        let (id, node) = (job.request.guest, job.request.node.clone());
        if job.transfer.is_none() {
            self.require_taken_or_parked(id)?;
            self.require_free_id(id)?;
            self.assert_first_restore_since_approval(id);
            self.begin_transfer(job, id, storage)?;
            return Ok(StepProgress::Running);
        }
        self.end_transfer(job, id)?;
        if !programs::restore_guest(self, id, &node, storage) {
            return fail_command(format!("the cloud-init drive of {id} already exists on {storage}"));
        }
        self.set_lock(id, None);
        self.record_restore(&job.request);
        job.log_change(format!("restored to {storage}"));
        Ok(StepProgress::Done)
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
                let setup = self.guest_setup(id, self.require_recovered_guest(job)?);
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
        self.require_recovered_guest(job)?;
        self.start_for_job(job, job.request.guest)?;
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
        if !self.try_start_guest(SimActor::Human, id) {
            return fail_command(self.start_error_message_on_current_node(id).unwrap_or_default());
        }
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
            Some(SimTaskState::Ended { status, .. }) if status != "OK" => return fail_command(status.clone()),
            _ => {}
        }
        if let Some(guest) = self.guests.get_mut(&id) {
            let disks = std::mem::take(&mut guest.local_disks).into_iter();
            guest.local_disks = disks.map(|(volume, bytes)| (map_storage(volume, storages), bytes)).collect();
        }
        self.restore_script.taken.remove(&id);
        job.migration = None;
        job.log_change(format!("migrated to {to}"));
        Ok(StepProgress::Done)
    }

    fn begin_migration_back(&mut self, job: &mut RunningJob, to: &NodeName, how: MigrationMode) -> StepResult<()> {
        let (id, node) = (job.request.guest, job.request.node.clone());
        self.require_recovered_guest(job)?;
        let original = self.restore_script.taken.get(&id).or(self.parked.get(&id).map(|guest| &guest.node));
        self.refuse_if(original != Some(to), RestoreRefusal::NotOurs, || {
            format!("guest {id} was not taken from {to}")
        })?;
        let call = SimMigrateCall {
            guest: id,
            kind: job.request.kind,
            node: node.clone(),
            target: to.clone(),
            online: matches!(how, MigrationMode::Online | MigrationMode::OnlineWithLocalDisks),
            with_local_disks: how == MigrationMode::OnlineWithLocalDisks,
            restart: how == MigrationMode::Restart,
        };
        // The script runs as root, like a person.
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
