//! Decides whether a backup belongs to a guest. A storage files backups by ID alone, but Proxmox reuses IDs and two
//! clusters may write to one datastore. No single indicator is enough: a clone has its template's `ctime`, a container
//! has none, and notes are optional. The best evidence is the configuration in the backup, once it has been read.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::observed::{GuestBackup, GuestKind, GuestSetup, StorageDefinition};
use pitlane_model::recovery::{BackupDescription, GuestRecoveryInfo, KnownGuest};
use pitlane_model::text::words::format_size;
use pitlane_model::time::format_timestamp;

use super::notes::{NotesSubject, guest_named_in_notes};

/// Allowance for the configuration, EFI variables and TPM state in a VM's backup.
const OVERHEAD_BYTES: u64 = 1 << 30;
/// A container backup's size counts its files uncompressed, which on ZFS may be several times the quota.
const MAX_COMPRESSION_RATIO: u64 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BackupOwnership {
    Own,
    /// One indicator suggests another guest. Such a backup is used only if there is no better one.
    Doubtful(String),
    /// The backup belongs to another guest, and pitlane never chooses it.
    Foreign(String),
}

/// The facts about a guest against which a backup is checked.
pub(crate) struct BackupOwner {
    pub guest: KnownGuest,
    /// The total size of the disks included in backups; `None` if unknown.
    pub bytes: Option<u64>,
    /// False while the configuration is unread, or empty because a restore runs.
    has_disks: bool,
    /// For each backup that has been read, by volume ID.
    described: BTreeMap<String, DescribedGuest>,
}

/// The guest in a backup that has been read.
struct DescribedGuest {
    identity: IdentityMatch,
    name: String,
    /// As in [`BackupOwner::bytes`].
    bytes: Option<u64>,
}

/// How the guest in a backup's description compares with today's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum IdentityMatch {
    Same,
    /// There is nothing to compare.
    Inconclusive,
    /// The name differs, and no UUID settles it. The next customer may have got the same MAC address.
    OtherName,
    /// The UUID or the MAC addresses differ, but the name or a VM's MAC address agrees.
    Changed,
    Different,
}

impl IdentityMatch {
    fn new(guest: &KnownGuest, has_disks: bool, description: &BackupDescription) -> Self {
        let saved = &description.setup.identity;
        let identifiers = guest.backup_identifiers();
        let has_identifier = saved.uuid.iter().chain(&saved.macs).any(|value| identifiers.contains(value));
        let has_name = description.name == guest.name || guest.history.former_names.contains(&description.name);
        let is_unnamed_container = guest.kind == GuestKind::Lxc && description.name.is_empty();
        if has_identifier && (has_name || guest.identity.uuid.is_some()) {
            Self::Same
        } else if identifiers.is_empty() && !has_disks {
            Self::Inconclusive
        } else if has_identifier || (identifiers.is_empty() && saved.uuid_or_macs().is_empty()) {
            if has_name || description.name.is_empty() { Self::Inconclusive } else { Self::OtherName }
        } else if has_name || is_unnamed_container || !saved.macs.is_disjoint(&guest.identity.macs) {
            Self::Changed
        } else {
            Self::Different
        }
    }

    fn by_name_only(self) -> Self {
        match self {
            Self::Changed => Self::Inconclusive,
            Self::Different => Self::OtherName,
            Self::Same | Self::Inconclusive | Self::OtherName => self,
        }
    }
}

impl BackupOwner {
    pub(crate) fn new(guest: KnownGuest, bytes: u64, has_devices: bool) -> Self {
        Self { guest, bytes: comparable_size(bytes, has_devices), has_disks: bytes > 0, described: BTreeMap::new() }
    }

    pub(crate) fn with_descriptions(mut self, descriptions: &BTreeMap<String, BackupDescription>) -> Self {
        for (volume, description) in descriptions {
            let guest = DescribedGuest {
                identity: IdentityMatch::new(&self.guest, self.has_disks, description),
                name: description.name.clone(),
                bytes: comparable_size(description.setup.backup_bytes(), !description.setup.devices.is_empty()),
            };
            self.described.insert(volume.clone(), guest);
        }
        self
    }

    pub(crate) fn from_recovery_info(recovery_info: &GuestRecoveryInfo) -> Self {
        let setup = &recovery_info.setup;
        let mut owner = Self::new(recovery_info.into(), setup.backup_bytes(), !setup.devices.is_empty())
            .with_descriptions(&recovery_info.descriptions);
        // A record of pitlane 0.1.0 has no identity until the guest is read again, which a dead node prevents.
        if setup.identity.is_empty() {
            for (volume, described) in &mut owner.described {
                if has_matching_network(setup, &recovery_info.descriptions[volume].setup) {
                    described.identity = described.identity.by_name_only();
                }
            }
        }
        owner
    }

    pub(crate) fn is_backup_described(&self, backup: &GuestBackup) -> bool {
        self.described.contains_key(&backup.volume)
    }

    /// Whether a backup that counts as another guest's may be this guest's from before its UUID or MAC address changed.
    /// Only a person can tell that from a successor with the same name.
    pub(crate) fn may_have_changed_identity(&self, backup: &GuestBackup, store: Option<&StorageDefinition>) -> bool {
        if self.why_backup_cannot_be_own(backup).is_some() {
            return false;
        }
        match self.described.get(&backup.volume) {
            Some(described) => {
                matches!(described.identity, IdentityMatch::Same | IdentityMatch::Changed | IdentityMatch::OtherName)
            }
            None => {
                let named = self.subject_of_notes(backup, store);
                // The predecessor is the guest that had this ID before.
                let has_name_of_predecessor = self.guest.history.predecessor.as_ref() == Some(&self.guest.name);
                match named {
                    NotesSubject::ThisGuest => true,
                    NotesSubject::AnotherGuest => self.is_known_by_name_only(),
                    NotesSubject::Nobody => has_name_of_predecessor || self.is_older_than_macs(backup),
                }
            }
        }
    }

    pub(crate) fn classify_backup(&self, backup: &GuestBackup, store: Option<&StorageDefinition>) -> BackupOwnership {
        let guest = &self.guest;
        if let Some(why) = self.why_backup_cannot_be_own(backup) {
            return BackupOwnership::Foreign(why);
        }

        let identity = self.described.get(&backup.volume).map(|described| described.identity);
        if matches!(identity, Some(IdentityMatch::Changed | IdentityMatch::Different)) {
            let identifier = if guest.identity.uuid.is_some() { "UUID" } else { "MAC address" };
            return BackupOwnership::Foreign(format!("the configuration in it has another {identifier}"));
        }
        if identity == Some(IdentityMatch::OtherName) {
            return BackupOwnership::Foreign("the configuration in it has another name".to_owned());
        }
        if identity.is_none() && self.is_older_than_macs(backup) {
            return BackupOwnership::Foreign("the container had another MAC address then".to_owned());
        }

        let notes = backup.notes.as_deref().unwrap_or_default();
        let named = self.subject_of_notes(backup, store);
        let mut doubts = Vec::new();
        match self.classify_by_first_sighting(backup, named) {
            BackupOwnership::Own => {}
            BackupOwnership::Doubtful(why) => doubts.push(why),
            foreign @ BackupOwnership::Foreign(_) => return foreign,
        }
        doubts.extend((named == NotesSubject::AnotherGuest).then(|| format!("its notes say \"{notes}\"")));
        doubts.extend(self.describe_excess_size(backup));

        let is_unverifiable = identity.is_none() && named == NotesSubject::AnotherGuest && self.is_known_by_name_only();
        match doubts.len() {
            0 => BackupOwnership::Own,
            // One indicator is only a doubt, unless the node could not check the backup before it restores it.
            1 if !is_unverifiable => BackupOwnership::Doubtful(doubts.concat()),
            _ => BackupOwnership::Foreign(doubts.join(", and ")),
        }
    }

    fn is_older_than_macs(&self, backup: &GuestBackup) -> bool {
        self.guest.history.macs_changed_at.is_some_and(|at| backup.at < at)
    }

    /// The node cannot check the backup of a container without a network card before it restores it.
    fn is_known_by_name_only(&self) -> bool {
        self.guest.kind == GuestKind::Lxc && self.has_disks && self.guest.backup_identifiers().is_empty()
    }

    fn why_backup_cannot_be_own(&self, backup: &GuestBackup) -> Option<String> {
        if backup.guest_kind().is_some_and(|kind| kind != self.guest.kind) {
            return Some("it is a backup of another guest type".to_owned());
        }
        let ctime = self.guest.identity.ctime.filter(|ctime| backup.at < *ctime)?;
        Some(format!("it is older than the guest, made {}", format_timestamp(ctime)))
    }

    fn subject_of_notes(&self, backup: &GuestBackup, store: Option<&StorageDefinition>) -> NotesSubject {
        let notes = backup.notes.as_deref().unwrap_or_default();
        let none = BTreeSet::new();
        let mut names = self.known_names();
        names.extend(
            self.find_earlier_state(backup).map(|earlier| earlier.name.as_str()).filter(|name| !name.is_empty()),
        );
        guest_named_in_notes(notes, &names, store.map_or(&none, |store| &store.notes_templates))
    }

    /// This guest as the backup describes it. The backup's notes and size are compared with that state.
    fn find_earlier_state(&self, backup: &GuestBackup) -> Option<&DescribedGuest> {
        self.described.get(&backup.volume).filter(|described| described.identity == IdentityMatch::Same)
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
        let bytes = self.find_earlier_state(backup).map_or(self.bytes, |earlier| earlier.bytes)?;
        let largest = match self.guest.kind {
            GuestKind::Qemu => bytes.saturating_add(bytes / 3 * 2),
            GuestKind::Lxc => bytes.saturating_mul(MAX_COMPRESSION_RATIO),
        };
        (backup.bytes > largest.saturating_add(OVERHEAD_BYTES))
            .then(|| format!("it holds {} for {} of disks", format_size(backup.bytes), format_size(bytes)))
    }
}

/// Whether the guest's network options have a MAC address of the backup, or neither has a network card.
fn has_matching_network(guest: &GuestSetup, backup: &GuestSetup) -> bool {
    let macs = &backup.identity.macs;
    if guest.network.is_empty() {
        return macs.is_empty();
    }
    guest.network.values().any(|options| macs.iter().any(|mac| options.to_lowercase().contains(mac.as_str())))
}

/// With `has_devices` the backup size counts as unknown: a device may be a physical disk of the node, which backups
/// include and whose size is not known.
fn comparable_size(bytes: u64, has_devices: bool) -> Option<u64> {
    (bytes > 0 && !has_devices).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::{DriveSetting, GuestIdentity};

    use super::*;
    use crate::fixture::running_vm_on;

    fn identity(uuid: Option<&str>, mac: &str) -> GuestIdentity {
        GuestIdentity { ctime: None, uuid: uuid.map(str::to_owned), macs: [mac.to_owned()].into() }
    }

    #[test]
    fn a_changed_identifier_is_told_from_another_guest() {
        let mut guest = KnownGuest::from(&GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1")));
        guest.name = "shop".to_owned();
        for (own_uuid, name, uuid, mac, expected) in [
            (Some("1"), "crm", Some("1"), "bb", IdentityMatch::Same),
            (Some("1"), "shop", Some("2"), "bb", IdentityMatch::Changed),
            (Some("1"), "crm", Some("2"), "aa", IdentityMatch::Changed),
            (Some("1"), "crm", Some("2"), "bb", IdentityMatch::Different),
            (None, "shop", None, "aa", IdentityMatch::Same),
            (None, "crm", None, "aa", IdentityMatch::OtherName),
            (None, "shop", None, "bb", IdentityMatch::Changed),
            (None, "crm", None, "bb", IdentityMatch::Different),
        ] {
            guest.identity = identity(own_uuid, "aa");
            let mut description = BackupDescription { name: name.to_owned(), ..BackupDescription::default() };
            description.setup.identity = identity(uuid, mac);
            assert_eq!(IdentityMatch::new(&guest, true, &description), expected, "{name} {uuid:?} {mac}");
        }
    }

    #[test]
    fn a_record_without_an_identity_keeps_its_own_backups() {
        let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
        guest.name = "shop".to_owned();
        guest.setup.add_disk("scsi0", &DriveSetting::parse("tank:vm-101-disk-0,size=8G"));
        guest.setup.network.insert("net0".to_owned(), "virtio=BC:24:11:00:00:AA,bridge=vmbr0".to_owned());
        for (name, mac, expected) in [
            ("shop", "bc:24:11:00:00:aa", IdentityMatch::Inconclusive),
            ("crm", "bc:24:11:00:00:aa", IdentityMatch::OtherName),
            ("shop", "bc:24:11:00:00:bb", IdentityMatch::Changed),
            ("crm", "bc:24:11:00:00:bb", IdentityMatch::Different),
        ] {
            let mut description = BackupDescription { name: name.to_owned(), ..BackupDescription::default() };
            description.setup.identity = identity(Some("1"), mac);
            guest.descriptions.insert("backup".to_owned(), description);
            assert_eq!(BackupOwner::from_recovery_info(&guest).described["backup"].identity, expected, "{name} {mac}");
        }
    }

    #[test]
    fn a_guest_without_identifiers_does_not_own_every_backup() {
        let mut guest = KnownGuest::from(&GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1")));
        guest.name = "shop".to_owned();
        for (has_disks, name, mac, expected) in [
            (true, "shop", None, IdentityMatch::Inconclusive),
            (true, "crm", None, IdentityMatch::OtherName),
            (true, "shop", Some("aa"), IdentityMatch::Changed),
            (true, "crm", Some("aa"), IdentityMatch::Different),
            (false, "crm", Some("aa"), IdentityMatch::Inconclusive),
        ] {
            let mut description = BackupDescription { name: name.to_owned(), ..BackupDescription::default() };
            description.setup.identity.macs.extend(mac.map(str::to_owned));
            assert_eq!(IdentityMatch::new(&guest, has_disks, &description), expected, "{name} {mac:?}");
        }
    }
}
