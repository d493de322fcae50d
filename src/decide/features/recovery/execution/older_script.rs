//! Makes up for the guards that `pitlane-restore` 0.2.0 lacks. That script starts a restored guest with the paths and
//! devices of its backup, and does not stop at a disk that the plan lacks.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{FileRole, GuestKind, GuestSetup};
use pitlane_model::recovery::{BackupContent, GuestRestore};

use crate::features::recovery::plan::read_jobs_of;
use crate::view::{DecisionView, Reading};

/// The beginnings of the settings that can name any file or device of the node.
const RAW_SETTINGS: [&str; 3] = ["args", "ivshmem", "lxc."];

/// A setting that only a script with guards corrects after the restore.
pub(super) struct NeededCorrection<'a> {
    pub target: &'a NodeName,
    setting: String,
}

impl<'a> NeededCorrection<'a> {
    pub(super) fn find_for_restore(restore: &'a GuestRestore) -> Option<Self> {
        let target = restore.restore_plan.target.as_ref()?;
        let backup = restore.backup_content()?;
        let setting = find_setting_to_correct(&restore.recovery_info.setup, &backup)?;
        Some(Self { target, setting: setting.to_owned() })
    }

    /// `None` until the target's script has been asked.
    pub(super) fn is_supported(&self, view: &DecisionView) -> Option<bool> {
        read_jobs_of(self.target, view).if_known("the guest waits in the queue")?.has_guards
    }
}

pub(super) fn why_script_is_too_old(restore: &GuestRestore, view: &DecisionView) -> Option<String> {
    let NeededCorrection { target, setting } =
        NeededCorrection::find_for_restore(restore).filter(|needed| needed.is_supported(view) == Some(false))?;
    Some(format!(
        "its {setting} has to be corrected after the restore, and pitlane-restore on {target} is too old for that; \
         install the current script there, or paste the plan's commands"
    ))
}

pub(crate) fn find_setting_to_correct<'s>(current: &'s GuestSetup, backup: &'s BackupContent) -> Option<&'s str> {
    find_wrong_shared_path(backup.kind, current, &backup.setup)
        .or_else(|| find_former_host_setting(current, &backup.setup))
}

fn find_wrong_shared_path<'s>(kind: GuestKind, current: &'s GuestSetup, backup: &'s GuestSetup) -> Option<&'s str> {
    let mut keys = current.shared_paths.keys();
    let wrong = if kind == GuestKind::Lxc {
        keys.chain(backup.shared_paths.keys())
            .find(|key| current.shared_paths.get(*key) != backup.shared_paths.get(*key))
    } else {
        // The restore of a VM drops each physical disk whose data it lacks.
        keys.find(|key| !backup.disks.iter().any(|disk| disk.backed_up && disk.key == **key))
    };
    wrong.map(String::as_str)
}

/// A setting of the backup that uses the node, and that the guest has changed or given up since.
fn find_former_host_setting<'s>(current: &GuestSetup, backup: &'s GuestSetup) -> Option<&'s str> {
    if backup.hookscript.is_some() && backup.hookscript != current.hookscript {
        return Some("hookscript");
    }
    let own = &current.requirements;
    let saved = &backup.requirements;
    if saved.files.iter().any(|(file, role)| *role == FileRole::CloudInitSnippet && !own.files.contains_key(file)) {
        return Some("cicustom");
    }
    for (key, mapping) in &saved.mappings {
        if own.mappings.get(key).is_none_or(|kept| kept.name != mapping.name) {
            return Some(key.as_str());
        }
    }
    let mut former =
        saved.settings.iter().filter(|need| !own.settings.contains(*need)).map(|need| need.setting.as_str());
    former.find(|setting| RAW_SETTINGS.iter().any(|prefix| setting.starts_with(*prefix)))
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::DriveSetting;

    use super::*;

    fn setup_with_path(key: &str, value: Option<&str>) -> GuestSetup {
        let mut setup = GuestSetup::default();
        if let Some(value) = value {
            setup.add_shared_path(key, &DriveSetting::parse(value));
        }
        setup
    }

    #[test]
    fn only_an_unchanged_bind_mount_needs_no_correction() {
        let mounts = [None, Some("/nas/a,mp=/data"), Some("/nas/b,mp=/data"), Some("/nas/a,mp=/srv")];
        for own in mounts {
            for saved in mounts {
                let current = setup_with_path("mp0", own);
                let backup = setup_with_path("mp0", saved);
                assert_eq!(find_wrong_shared_path(GuestKind::Lxc, &current, &backup).is_none(), own == saved);
            }
        }
    }

    #[test]
    fn a_physical_disk_needs_a_correction_unless_the_backup_holds_it() {
        let current = setup_with_path("scsi1", Some("/dev/mapper/lun"));
        let mut backup = current.clone();
        assert_eq!(find_wrong_shared_path(GuestKind::Qemu, &current, &backup), Some("scsi1"));
        backup.add_disk("scsi1", &DriveSetting::parse("/dev/mapper/lun"));
        assert_eq!(find_wrong_shared_path(GuestKind::Qemu, &current, &backup), None);
    }
}
