//! Runs the guards that precede a step of the simulated script.

use pitlane_model::recovery::{DiskEntry, GuardSettings, RestoreRefusal, RestoreStep, StepGuard};

use super::{RunningJob, StepResult};
use crate::world::SimCluster;
use crate::world::volumes::disk_config_value;

impl SimCluster {
    pub(super) fn run_step_guards(&mut self, job: &mut RunningJob, step: &RestoreStep) -> StepResult<()> {
        let settings = job.request.guards.clone().unwrap_or_default();
        for guard in step.guards() {
            match guard {
                StepGuard::DisksMovable => self.require_movable_disks(job, &settings)?,
                StepGuard::BackupFits => self.require_room_for_backup(job, &settings)?,
                StepGuard::MemoryFits => self.require_memory_for_start(job, &settings)?,
                StepGuard::HostSettingsCurrent => self.remove_devices_that_parked_file_lacks(job.request.guest),
                // These are part of the simulated steps.
                StepGuard::NotManagedByHa | StepGuard::ReplicationDisabled | StepGuard::CopyIdUnused => {}
            }
        }
        Ok(())
    }

    fn require_movable_disks(&self, job: &mut RunningJob, settings: &GuardSettings) -> StepResult<()> {
        let id = job.request.guest;
        let Some(movable) = &settings.movable_disks else { return Ok(()) };
        let Some(unplanned) = self.find_unmovable_disk(id, movable) else { return Ok(()) };
        self.report_found_disks(job);
        super::refuse(
            RestoreRefusal::DisksDiffer,
            format!("{} of guest {id} is {}, which the plan does not know", unplanned.key, unplanned.volume),
        )
    }

    pub(super) fn report_found_disks(&self, job: &mut RunningJob) {
        for disk in self.disks_of_guest(job.request.guest) {
            let options = disk_config_value(&disk.config).split_once(',').map(|(_, options)| options.to_owned());
            job.status.found_disks.push(DiskEntry { key: disk.config.key, volume: disk.config.volume, options });
        }
    }

    fn require_room_for_backup(&self, job: &RunningJob, settings: &GuardSettings) -> StepResult<()> {
        let node = &job.request.node;
        let Some(storage) = job.request.steps.iter().find_map(RestoreStep::restore_storage) else { return Ok(()) };
        let content = job.backup.as_ref().and_then(|backup| self.backup_content(job.request.guest, backup.at));
        let Some(content) = content else { return Ok(()) };
        let has_space = self.has_space_for_backup(node, storage, &content, settings.keep_free_space_mib);
        self.refuse_if(!has_space, RestoreRefusal::NoSpace, || {
            format!("{storage} on {node} lacks space for the backup")
        })?;
        let Some(margin_mib) = settings.memory_margin_mib else { return Ok(()) };
        let has_memory = self.has_available_memory(node, content.guest.memory, margin_mib);
        self.refuse_if(!has_memory, RestoreRefusal::NoMemory, || format!("{node} lacks memory for the backup"))
    }

    fn require_memory_for_start(&self, job: &RunningJob, settings: &GuardSettings) -> StepResult<()> {
        let node = &job.request.node;
        let id = job.request.copy.unwrap_or(job.request.guest);
        let Some(margin_mib) = settings.memory_margin_mib else { return Ok(()) };
        let is_short =
            job.request.steps.iter().any(RestoreStep::is_start) && !self.has_memory_to_start(node, id, margin_mib);
        self.refuse_if(is_short, RestoreRefusal::NoMemory, || format!("{node} lacks memory for guest {id}"))
    }
}
