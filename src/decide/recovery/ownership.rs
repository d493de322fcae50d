//! Is a backup this guest's? A storage files backups by ID alone. Proxmox gives IDs out again, and two clusters may write to one
//! datastore. No single sign is enough: a clone has its template's `ctime`, a container has none, and notes are optional.

use std::collections::BTreeSet;

use pitlane_model::observed::{Backup, GuestKind, Store};
use pitlane_model::recovery::{KnownGuest, Will};
use pitlane_model::time::to_the_second;
use pitlane_model::words::size;

use super::backup_notes::{Named, whom};

/// A machine's backup also holds its configuration, EFI variables and TPM state.
const OVERHEAD_BYTES: u64 = 1 << 30;
/// A container's files count uncompressed, and ZFS may hold several times its quota of them.
const COMPRESSION_MAX: u64 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ownership {
    Own,
    /// One sign speaks against it. It is used only if no backup fits.
    Doubtful(String),
    /// It is never used.
    Foreign(String),
}

/// What a backup is compared with.
pub struct BackupOwner {
    pub guest: KnownGuest,
    /// The whole size of the disks that backups take; `None` where that is not known.
    pub bytes: Option<u64>,
}

impl BackupOwner {
    /// `has_devices`: one of them may be a disk of the node, which backups take and whose size is not known.
    pub fn new(guest: KnownGuest, bytes: u64, has_devices: bool) -> Self {
        Self { guest, bytes: Some(bytes).filter(|bytes| *bytes > 0 && !has_devices) }
    }

    pub fn of(will: &Will) -> Self {
        Self::new(will.into(), will.setup.backup_bytes(), !will.setup.devices.is_empty())
    }

    pub fn ownership(&self, backup: &Backup, store: Option<&Store>) -> Ownership {
        let guest = &self.guest;
        if backup.kind().is_some_and(|kind| kind != guest.kind) {
            return Ownership::Foreign("it is of another kind of guest".to_owned());
        }
        if let Some(ctime) = guest.identity.ctime.filter(|ctime| backup.at < *ctime) {
            return Ownership::Foreign(format!("it is older than the guest, made {}", to_the_second(ctime)));
        }
        let (notes, none) = (backup.notes.as_deref().unwrap_or_default(), BTreeSet::new());
        let named = whom(notes, &self.names(), store.map_or(&none, |store| &store.notes_templates));
        let mut doubts = Vec::new();
        match self.by_first_sighting(backup, named) {
            Ownership::Own => {}
            Ownership::Doubtful(why) => doubts.push(why),
            foreign @ Ownership::Foreign(_) => return foreign,
        }
        doubts.extend((named == Named::AnotherGuest).then(|| format!("its notes say \"{notes}\"")));
        doubts.extend(self.excess(backup));
        if guest.history.macs_changed_at.is_some_and(|at| backup.at < at) {
            doubts.push("the container had another MAC address then".to_owned());
        }
        match doubts.len() {
            0 => Ownership::Own,
            1 => Ownership::Doubtful(doubts.concat()),
            _ => Ownership::Foreign(doubts.join(", and ")),
        }
    }

    fn names(&self) -> Vec<&str> {
        [&self.guest.name].into_iter().chain(&self.guest.history.former_names).map(String::as_str).collect()
    }

    /// The guest came between the last reading without it and the first with it.
    fn by_first_sighting(&self, backup: &Backup, named: Named) -> Ownership {
        let KnownGuest { name, identity, created_at, history, .. } = &self.guest;
        let Some(seen_at) = created_at.filter(|at| backup.at < *at) else { return Ownership::Own };
        let absent_at = history.absent_at.unwrap_or(seen_at);
        let why = format!("it is older than the guest, first seen {}", to_the_second(seen_at));
        let has_own_name = named == Named::ThisGuest && history.predecessor.as_ref() != Some(name);
        if identity.ctime.is_some_and(|ctime| ctime >= absent_at) || (backup.at > absent_at && has_own_name) {
            Ownership::Own
        } else if backup.at > absent_at || (has_own_name && history.predecessor.is_none()) {
            // The second: a guest that pitlane has never seen may have been restored from it.
            Ownership::Doubtful(why)
        } else {
            Ownership::Foreign(why)
        }
    }

    /// A smaller backup says nothing: archives are compressed, and disks grow. A somewhat larger one may have a disk that
    /// was removed since.
    fn excess(&self, backup: &Backup) -> Option<String> {
        let bytes = self.bytes?;
        let largest = match self.guest.kind {
            GuestKind::Qemu => bytes.saturating_add(bytes / 3 * 2),
            GuestKind::Lxc => bytes.saturating_mul(COMPRESSION_MAX),
        };
        (backup.bytes > largest.saturating_add(OVERHEAD_BYTES))
            .then(|| format!("it holds {} for {} of disks", size(backup.bytes), size(bytes)))
    }
}
