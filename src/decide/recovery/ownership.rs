//! Decides whether a backup belongs to a guest. A storage files backups by ID alone, but Proxmox reuses IDs and two
//! clusters may write to one datastore. No single indicator is enough: a clone has its template's `ctime`, a container
//! has none, and notes are optional.

use std::collections::BTreeSet;

use pitlane_model::observed::{GuestBackup, GuestKind, StorageDefinition};
use pitlane_model::recovery::{GuestRecoveryInfo, KnownGuest};
use pitlane_model::text::words::format_size;
use pitlane_model::time::format_timestamp;

use super::backup_notes::{NotesSubject, guest_named_in_notes};

/// Allowance for the configuration, EFI variables and TPM state in a VM's backup.
const OVERHEAD_BYTES: u64 = 1 << 30;
/// A container backup's size counts its files uncompressed, which on ZFS may be several times the quota.
const MAX_COMPRESSION_RATIO: u64 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BackupOwnership {
    Own,
    /// One indicator suggests another guest. Such a backup is used only if there is no better one.
    Doubtful(String),
    /// The backup belongs to another guest and is never used.
    Foreign(String),
}

/// The facts about a guest against which a backup is checked.
pub(crate) struct BackupOwner {
    pub guest: KnownGuest,
    /// The total size of the disks included in backups; `None` if unknown.
    pub bytes: Option<u64>,
}

impl BackupOwner {
    /// With `has_devices` the backup size counts as unknown: a device may be a physical disk of the node, which backups
    /// include and whose size is not known.
    pub(crate) fn new(guest: KnownGuest, bytes: u64, has_devices: bool) -> Self {
        Self { guest, bytes: Some(bytes).filter(|bytes| *bytes > 0 && !has_devices) }
    }

    pub(crate) fn from_recovery_info(recovery_info: &GuestRecoveryInfo) -> Self {
        Self::new(recovery_info.into(), recovery_info.setup.backup_bytes(), !recovery_info.setup.devices.is_empty())
    }

    pub(crate) fn classify_backup(&self, backup: &GuestBackup, store: Option<&StorageDefinition>) -> BackupOwnership {
        let guest = &self.guest;
        if backup.guest_kind().is_some_and(|kind| kind != guest.kind) {
            return BackupOwnership::Foreign("it is a backup of another guest type".to_owned());
        }
        if let Some(ctime) = guest.identity.ctime.filter(|ctime| backup.at < *ctime) {
            return BackupOwnership::Foreign(format!("it is older than the guest, made {}", format_timestamp(ctime)));
        }
        let notes = backup.notes.as_deref().unwrap_or_default();
        let none = BTreeSet::new();
        let named =
            guest_named_in_notes(notes, &self.known_names(), store.map_or(&none, |store| &store.notes_templates));
        let mut doubts = Vec::new();
        match self.classify_by_first_sighting(backup, named) {
            BackupOwnership::Own => {}
            BackupOwnership::Doubtful(why) => doubts.push(why),
            foreign @ BackupOwnership::Foreign(_) => return foreign,
        }
        doubts.extend((named == NotesSubject::AnotherGuest).then(|| format!("its notes say \"{notes}\"")));
        doubts.extend(self.describe_excess_size(backup));
        if guest.history.macs_changed_at.is_some_and(|at| backup.at < at) {
            doubts.push("the container had another MAC address then".to_owned());
        }
        match doubts.len() {
            0 => BackupOwnership::Own,
            1 => BackupOwnership::Doubtful(doubts.concat()),
            _ => BackupOwnership::Foreign(doubts.join(", and ")),
        }
    }

    fn known_names(&self) -> Vec<&str> {
        [&self.guest.name].into_iter().chain(&self.guest.history.former_names).map(String::as_str).collect()
    }

    /// Classifies a backup by comparing its time with the time at which the guest appeared. The guest appeared between
    /// the last poll that did not list it and the first poll that did.
    fn classify_by_first_sighting(&self, backup: &GuestBackup, notes_subject: NotesSubject) -> BackupOwnership {
        let KnownGuest { name, identity, created_at, history, .. } = &self.guest;
        let Some(seen_at) = created_at.filter(|at| backup.at < *at) else { return BackupOwnership::Own };
        let absent_at = history.absent_at.unwrap_or(seen_at);
        let why = format!("it is older than the guest, first seen {}", format_timestamp(seen_at));
        let has_own_name = notes_subject == NotesSubject::ThisGuest && history.predecessor.as_ref() != Some(name);
        if identity.ctime.is_some_and(|ctime| ctime >= absent_at) || (backup.at > absent_at && has_own_name) {
            BackupOwnership::Own
        } else if backup.at > absent_at || (has_own_name && history.predecessor.is_none()) {
            // If the backup has the guest's name and the ID had no earlier guest, the guest may have been restored from
            // this backup.
            BackupOwnership::Doubtful(why)
        } else {
            BackupOwnership::Foreign(why)
        }
    }

    /// Describes a backup that is too large for this guest. A smaller one proves nothing, because archives are
    /// compressed and disks grow. A somewhat larger one may include a disk that was removed since.
    fn describe_excess_size(&self, backup: &GuestBackup) -> Option<String> {
        let bytes = self.bytes?;
        let largest = match self.guest.kind {
            GuestKind::Qemu => bytes.saturating_add(bytes / 3 * 2),
            GuestKind::Lxc => bytes.saturating_mul(MAX_COMPRESSION_RATIO),
        };
        (backup.bytes > largest.saturating_add(OVERHEAD_BYTES))
            .then(|| format!("it holds {} for {} of disks", format_size(backup.bytes), format_size(bytes)))
    }
}
