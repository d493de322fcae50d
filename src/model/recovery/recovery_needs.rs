//! The configuration, memory and space with which a guest comes back. After a restore they are those of the backup.

use std::borrow::Cow;

use super::{DataState, GuestRecoveryInfo, GuestRestore, RestoreMethod, RestorePlan};
use crate::observed::{FileRole, GuestSetup};

const MIB: u64 = 1 << 20;

#[derive(Clone, Debug)]
pub struct RecoveryNeeds<'a> {
    pub setup: Cow<'a, GuestSetup>,
    pub memory: u64,
    /// The space that the restore takes on its storage.
    pub space: u64,
    /// The part of `space` that is read from the backup, which decides how long the restore takes.
    pub copied_bytes: u64,
    /// The least that the disks hold. A Backup Server lists a VM's backup with its full size, so there it is unknown.
    pub data_bytes: Option<u64>,
}

impl GuestRecoveryInfo {
    pub fn needs_of_plan(&self, plan: &RestorePlan) -> RecoveryNeeds<'_> {
        match &plan.way {
            RestoreMethod::Restore { volume, .. } => self.needs_of_backup(volume.as_deref()),
            _ => self.needs_on_existing_disks(),
        }
    }

    pub fn needs_on_existing_disks(&self) -> RecoveryNeeds<'_> {
        RecoveryNeeds {
            setup: Cow::Borrowed(&self.setup),
            memory: self.memory,
            space: 0,
            copied_bytes: 0,
            data_bytes: None,
        }
    }

    /// `volume` is `None` if backups cannot be listed.
    pub fn needs_of_backup(&self, volume: Option<&str>) -> RecoveryNeeds<'_> {
        // Without the backup's time, a guess includes every disk of the saved configuration.
        let content = self.backup_content(volume, DataState::Unknown);
        let are_sizes_known = !content.is_guess && content.held_disks().all(|disk| disk.bytes > 0);
        let least_bytes = if are_sizes_known { 0 } else { self.listed_backup_bytes(volume) };
        let space = content.restore_bytes().max(least_bytes);
        let copied_bytes = content.setup.backup_bytes().max(least_bytes);
        let mut setup = content.setup;
        if !content.is_guess {
            self.add_nodes_of_mappings(&mut setup);
            self.drop_ejected_images(&mut setup);
        }
        let is_size_of_data = volume.is_some_and(|volume| !volume.contains(":backup/vm/"));
        let data_bytes = is_size_of_data.then(|| self.listed_backup_bytes(volume));
        RecoveryNeeds { setup, memory: content.memory, space, copied_bytes, data_bytes }
    }

    /// Rounded down, because a Backup Server adds the few bytes of the configuration and the log.
    fn listed_backup_bytes(&self, volume: Option<&str>) -> u64 {
        let listed = self.backups.iter().find(|copy| Some(copy.backup.volume.as_str()) == volume);
        listed.map_or(0, |copy| copy.backup.bytes / MIB * MIB)
    }

    /// A backup names its resource mappings, but only the reading of the guest says which nodes have them.
    fn add_nodes_of_mappings(&self, restored: &mut Cow<'_, GuestSetup>) {
        for saved in self.setup.requirements.mappings.values() {
            let mappings = restored.to_mut().requirements.mappings.values_mut();
            for mapping in mappings.filter(|mapping| mapping.name == saved.name) {
                mapping.missing_on.clone_from(&saved.missing_on);
            }
        }
    }

    /// A recovery ejects the CD images that only the backup names, so their storages are not needed.
    fn drop_ejected_images(&self, restored: &mut Cow<'_, GuestSetup>) {
        let saved = &self.setup.requirements.files;
        if restored.requirements.files != *saved {
            let files = &mut restored.to_mut().requirements.files;
            files.retain(|file, role| *role != FileRole::CdImage || saved.contains_key(file));
        }
    }
}

impl GuestRestore {
    pub fn planned_needs(&self) -> RecoveryNeeds<'_> {
        self.recovery_info.needs_of_plan(&self.restore_plan)
    }
}
