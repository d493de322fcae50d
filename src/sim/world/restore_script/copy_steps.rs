//! The steps of a restore test. As in Proxmox, the copy is an ordinary guest: it has the original's name, tags and
//! network until it is isolated.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{RestoreRefusal, RestoreStep};
use serde::{Deserialize, Serialize};

use super::faults::{SimBackupSetting, SimGuestAgent};
use super::{RunningJob, StepProgress, StepResult, fail_command};
use crate::world::backup_content::SimBackupContent;
use crate::world::{SimCluster, SimGuest, SimRunState};

pub const COPY_TAG: &str = "pitlane-restore-test";
const DEFAULT_BOOT_SECS: u64 = 20;

/// What the simulation knows about a guest that a restore test has made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimTestCopy {
    pub original: GuestId,
    /// The settings from the backup that the copy still has.
    pub settings: BTreeSet<SimBackupSetting>,
    /// The scratch storage, and the bytes that the copy takes there.
    space: Option<(String, u64)>,
}

impl SimTestCopy {
    pub fn has_network(&self) -> bool {
        self.settings.contains(&SimBackupSetting::NetworkCard)
    }
}

impl SimGuest {
    /// Returns the settings through which a test copy could affect production.
    pub(super) fn unsafe_copy_settings(&self) -> Vec<SimBackupSetting> {
        let settings = self.test_copy.iter().flat_map(|copy| &copy.settings);
        settings.copied().filter(|setting| setting.can_affect_production()).collect()
    }
}

impl SimCluster {
    pub(super) fn run_copy_step(&mut self, job: &mut RunningJob, copy: GuestId, step: &RestoreStep) -> StepResult {
        match step {
            RestoreStep::RestoreCopy { storage } => return self.restore_copy(job, copy, storage),
            RestoreStep::RemoveCopy => return self.remove_copy(job, copy).map(|()| StepProgress::Done),
            _ => self.require_own_copy(job, copy)?,
        }
        match step {
            RestoreStep::IsolateCopy => self.isolate_copy(job, copy),
            RestoreStep::EjectImages { kept } => self.eject_images(job, copy, kept),
            RestoreStep::StartCopy => self.start_copy(job, copy)?,
            RestoreStep::AskAgent { seconds } => return Ok(self.ask_agent(job, copy, *seconds)),
            _ => self.refuse_if(true, RestoreRefusal::NotAllowed, || "a restore test has no such step".to_owned())?,
        }
        Ok(StepProgress::Done)
    }

    fn require_own_copy(&self, job: &RunningJob, copy: GuestId) -> StepResult<()> {
        let is_marked = self.restore_script.copies.get(&copy).is_some_and(|(node, _)| node == &job.request.node);
        let is_own = is_marked && self.guests.get(&copy).is_some_and(|guest| guest.test_copy.is_some());
        self.refuse_if(!is_own, RestoreRefusal::NotOurs, || format!("guest {copy} is not a test copy of this node"))
    }

    fn restore_copy(&mut self, job: &mut RunningJob, copy: GuestId, storage: &str) -> StepResult {
        let original = job.request.guest;
        let node = job.request.node.clone();
        if job.transfer.is_none() {
            self.require_free_id(copy)?;
            let has_remains =
                self.restore_script.faults.old_volumes.contains_key(&copy) || self.parked.contains_key(&copy);
            self.refuse_if(has_remains, RestoreRefusal::WouldOverwrite, || format!("a volume has the ID {copy}"))?;
            self.begin_transfer(job, copy, storage)?;
            self.restore_script.copies.insert(copy, (node, job.request.id.clone()));
            let mark = SimTestCopy { original, settings: BTreeSet::new(), space: None };
            self.guests.entry(copy).and_modify(|shell| shell.test_copy = Some(mark));
            return Ok(StepProgress::Running);
        }
        self.end_transfer(job, copy)?;
        let content = job.backup.as_ref().and_then(|backup| self.backup_content(original, backup.at));
        let Some(guest) = content.and_then(|content| self.copy_from_backup(original, content, copy, &node, storage))
        else {
            return fail_command(format!("the backup of {original} is gone"));
        };
        let bytes = guest.test_copy.as_ref().and_then(|copy| copy.space.as_ref()).map_or(0, |(_, bytes)| *bytes);
        self.record_space_demand(copy, &node, storage, bytes);
        self.change_free_space(&node, storage, |free| free.saturating_sub(bytes));
        self.guests.insert(copy, guest);
        self.record_restore(&job.request);
        job.log_change(format!("restored as {copy} to {storage}"));
        Ok(StepProgress::Done)
    }

    fn copy_from_backup(
        &self,
        id: GuestId,
        content: SimBackupContent,
        copy: GuestId,
        node: &NodeName,
        storage: &str,
    ) -> Option<SimGuest> {
        let original = content.guest;
        let mut settings = self.restore_script.faults.faults_of_guest(id).in_backup;
        let has_device = !original.devices.is_empty() || !original.hardware.mapped.is_empty();
        let inherited = [
            (SimBackupSetting::NetworkCard, true),
            (SimBackupSetting::HookScript, original.hookscript.is_some()),
            (SimBackupSetting::Device, has_device),
            (SimBackupSetting::SharedFolder, original.has_shared_directory()),
            (SimBackupSetting::Protection, original.volumes.protected),
        ];
        settings.extend(inherited.into_iter().filter(|(_, has)| *has).map(|(setting, _)| setting));
        let bytes = content.setup.backup_bytes();
        let is_shared = self.nodes.get(node)?.storages.get(storage)?.shared;
        Some(SimGuest {
            node: node.clone(),
            run: SimRunState::Stopped,
            started: None,
            lock: None,
            template: original.template || settings.contains(&SimBackupSetting::Template),
            local_disks: (!is_shared).then(|| (format!("{storage}:vm-{copy}-disk-0"), bytes)).into_iter().collect(),
            storage_on: is_shared.then(|| (storage.to_owned(), self.nodes.keys().cloned().collect())),
            local_cdrom: original.volumes.image_in_backups.clone().or(original.local_cdrom.clone()),
            cloudinit: None,
            volumes: Default::default(),
            snapshots: BTreeSet::new(),
            pool: None,
            listed: None,
            test_copy: Some(SimTestCopy { original: id, settings, space: Some((storage.to_owned(), bytes)) }),
            ..original
        })
    }

    fn isolate_copy(&mut self, job: &mut RunningJob, copy: GuestId) {
        let Some(guest) = self.guests.get_mut(&copy) else { return };
        if let Some(SimTestCopy { settings, .. }) = &mut guest.test_copy {
            settings.retain(|setting| matches!(setting, SimBackupSetting::RawMount | SimBackupSetting::Template));
        }
        guest.hookscript = None;
        guest.bridge = None;
        guest.hardware.card = Default::default();
        guest.notes = None;
        guest.onboot = false;
        guest.devices.clear();
        guest.hardware.mapped.clear();
        guest.hardware.settings.retain(|setting| setting.key.starts_with("numa") || setting.key == "vga");
        guest.hardware.cicustom = None;
        guest.tags = vec![COPY_TAG.to_owned()];
        job.log_change("isolated".to_owned());
    }

    fn start_copy(&mut self, job: &mut RunningJob, copy: GuestId) -> StepResult<()> {
        let Some(guest) = self.guests.get(&copy) else { return fail_command(format!("guest {copy} does not exist")) };
        let left = guest.unsafe_copy_settings();
        self.refuse_if(!left.is_empty(), RestoreRefusal::NotIsolated, || format!("the copy still has {left:?}"))?;
        if guest.template {
            job.status.reason = Some("a template cannot be started".to_owned());
            return Ok(());
        }
        self.start_for_job(job, copy)?;
        job.log_change("started".to_owned());
        Ok(())
    }

    fn ask_agent(&self, job: &mut RunningJob, copy: GuestId, limit_secs: u64) -> StepProgress {
        if !self.guests.get(&copy).is_some_and(SimGuest::is_active) {
            return StepProgress::Done;
        }
        let faults = self.restore_script.faults.faults_of_guest(job.request.guest);
        let waited = job.secs_in_step(self.now);
        let boot_secs = faults.boot_secs.unwrap_or(DEFAULT_BOOT_SECS);
        let silence = match faults.agent {
            SimGuestAgent::NotConfigured if job.request.kind == GuestKind::Qemu => {
                "the guest has no agent configured".to_owned()
            }
            SimGuestAgent::Answers | SimGuestAgent::NotConfigured if waited >= boot_secs => {
                job.status.boot_millis = Some(waited * 1000);
                job.log_change("answered".to_owned());
                return StepProgress::Done;
            }
            _ if waited < limit_secs => return StepProgress::Running,
            _ => format!("the guest did not answer within {limit_secs} s"),
        };
        job.status.reason = Some(silence);
        job.log_change("no answer".to_owned());
        StepProgress::Done
    }

    fn remove_copy(&mut self, job: &mut RunningJob, copy: GuestId) -> StepResult<()> {
        let checked = self.guests.contains_key(&copy).then(|| self.require_own_copy(job, copy));
        // The mark is also dropped if a person has removed the copy, or has put another guest in its place.
        self.restore_script.copies.retain(|id, (node, _)| *id != copy || *node != job.request.node);
        checked.transpose()?;
        let Some(guest) = self.guests.remove(&copy) else { return Ok(()) };
        // Proxmox gives a restored guest every volume that has its ID, and frees them with it.
        self.restore_script.faults.old_volumes.remove(&copy);
        if let Some((storage, bytes)) = guest.test_copy.and_then(|copy| copy.space) {
            self.change_free_space(&guest.node, &storage, |free| free + bytes);
        }
        job.log_change(format!("removed {copy}"));
        Ok(())
    }

    /// Removes the copy that the job made, however the job ends. Without quorum the copy stays, and stays marked.
    pub(super) fn remove_copy_after_job(&mut self, job: &mut RunningJob) {
        let is_own = |copy: &GuestId| self.restore_script.copies.get(copy).is_some_and(|(_, id)| id == &job.request.id);
        if let Some(copy) = job.request.copy.filter(is_own).filter(|_| self.has_quorum(&job.request.node)) {
            let before = self.guests_before_step();
            if let Err(failure) = self.remove_copy(job, copy) {
                job.log_change(failure.reason);
            }
            self.assert_step_changed_only_its_guest(&job.request, &before);
        }
    }
}
