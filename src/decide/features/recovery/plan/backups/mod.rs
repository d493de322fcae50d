//! Chooses a guest's backup: the newest that belongs to it, is complete, survives the failure, can be decrypted,
//! and has failed neither verification nor a restore test.
//!
//! Nothing is guessed: what the token may not list is reported as not observable, with the missing privilege.

mod equal_copies;
mod jobs;
mod notes;
mod ownership;
mod schedule;
mod shared_damage;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

pub(super) use jobs::is_job_enabled_on_node;
pub(crate) use jobs::{backup_job_finding, jobs_selecting_guest};
pub(crate) use ownership::{BackupOwner, BackupOwnership};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDisk, StorageDefinition, TokenPrivileges, storage_name_of_volume};
use pitlane_model::recovery::{
    BackupCopy, BackupRejectionCause, DataState, DescriptionFailure, FoundBackup, GuestRecoveryInfo, LastBackup,
};
use pitlane_model::rules::RecoveryLimits;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Period, Time, age_at};
pub(crate) use schedule::{GuestBackupSchedule, OverdueBackup};
pub(crate) use shared_damage::find_backups_sharing_damage;

use super::rates::RestoreTestIndex;
use crate::view::DecisionView;

/// A backup's name may have the local time of another zone.
const CLOCK_LEAD_MAX: Period = Period::hours(24);

/// What a failure takes away: a node with all its local storages, and the shared `storages`.
pub(crate) struct LostResources {
    pub node: NodeName,
    /// The shared storages that the lost node serves.
    pub served: BTreeSet<String>,
    pub storages: BTreeSet<String>,
}

pub(crate) struct BackupStores<'a> {
    pub stores: &'a BTreeMap<String, StorageDefinition>,
    pub privileges: &'a TokenPrivileges,
    pub limits: &'a RecoveryLimits,
    pub tests: &'a RestoreTestIndex<'a>,
    /// The backups whose configuration could not be read; `None` without a recovery catalog.
    pub read_failures: Option<&'a BTreeMap<String, DescriptionFailure>>,
    pub view: &'a DecisionView<'a>,
}

pub(crate) struct BackupChoice<'c> {
    pub best: Option<&'c BackupCopy>,
    /// All backups without a flaw, newest first.
    pub usable: Vec<&'c BackupCopy>,
    /// Why the best backup may belong to another guest.
    pub doubt: Option<String>,
    /// The backups that are newer than the best one, newest first, with why each was skipped.
    pub passed_over: Vec<(&'c BackupCopy, BackupFlaw)>,
    /// The backups that an operator may choose, newest first, with what speaks against each.
    pub selectable: Vec<(&'c BackupCopy, Option<BackupFlaw>)>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BackupFlaw {
    #[error("{0}")]
    OutOfReach(String),
    #[error("its verification failed")]
    Broken,
    #[error("its storage lacks the key that it was encrypted with")]
    ForeignKey,
    #[error("its restore test failed")]
    TestFailed,
    #[error("a recovery found it damaged")]
    RestoreFailed,
    #[error("the backup server does not let the nodes read it")]
    Denied,
    #[error("it is unfinished")]
    Unfinished,
    #[error("its date is in the future")]
    FutureDated,
    #[error("it is another guest's: {0}")]
    Foreign(String),
    #[error("it is another guest's, unless this guest's name, UUID or MAC address was changed: {0}")]
    OtherIdentity(String),
    #[error("it may be another guest's: {0}")]
    Doubtful(String),
}

impl BackupFlaw {
    /// Whether pitlane uses such a backup if there is none without a flaw. A test can fail for reasons of its own.
    fn is_last_resort(&self) -> bool {
        matches!(self, Self::Doubtful(_) | Self::FutureDated | Self::TestFailed | Self::RestoreFailed | Self::Denied)
    }

    fn may_be_overruled(&self) -> bool {
        self.is_last_resort() || matches!(self, Self::OtherIdentity(_))
    }
}

impl<'c> BackupChoice<'c> {
    /// The newest usable backup that has been read and holds the disk.
    pub(crate) fn newest_backup_with(&self, disk: &GuestDisk, guest: &GuestRecoveryInfo) -> Option<&'c BackupCopy> {
        self.usable.iter().copied().find(|copy| {
            let content = guest.content_of_listed_backup(copy);
            !content.is_guess && guest.find_disk_in_backup(disk, &content, DataState::AsOf(copy.backup.at)).is_some()
        })
    }

    /// A backup that is skipped for its failed test. An operator repeats that test after fixing its cause, and only a
    /// test of the same backup can clear it.
    pub(crate) fn backup_to_test_again(&self) -> Option<&'c BackupCopy> {
        self.passed_over.iter().find(|(_, flaw)| *flaw == BackupFlaw::TestFailed).map(|(copy, _)| *copy)
    }

    /// The best backup with its flaw, if it is used although it is known to be damaged or denied to the nodes.
    pub(crate) fn unreadable_last_resort(&self) -> Option<(&'c BackupCopy, BackupFlaw)> {
        let best = self.best?;
        let (_, flaw) = self.selectable.iter().find(|(copy, _)| copy.backup.volume == best.backup.volume)?;
        Some((best, flaw.clone().filter(|flaw| matches!(flaw, BackupFlaw::RestoreFailed | BackupFlaw::Denied))?))
    }

    /// A copy of the best backup that may share damaged data with an older one, even if another copy is used.
    pub(crate) fn copy_sharing_damage(&self) -> Option<&'c BackupCopy> {
        let at = self.newest_usable_at()?;
        self.best.iter().chain(&self.usable).copied().find(|copy| copy.backup.at == at && copy.may_share_damage)
    }

    /// Whether an operator could choose a backup that pitlane does not use because of its identity.
    pub(crate) fn has_backup_with_other_identity(&self) -> bool {
        self.selectable.iter().any(|(_, flaw)| matches!(flaw, Some(BackupFlaw::OtherIdentity(_))))
    }

    /// The time of the newest backup that could be restored.
    pub(crate) fn newest_usable_at(&self) -> Option<Time> {
        self.best.map(|copy| copy.backup.at)
    }

    /// Notes on skipped and doubtful backups, for the guest's entry in a recovery plan.
    pub(crate) fn plan_notes(&self) -> Vec<String> {
        let passed_over = self.passed_over.iter().map(|(copy, flaw)| format!("not {}: {flaw}", copy.backup.volume));
        let doubt = self.best.zip(self.doubt.as_ref());
        let doubt = doubt.map(|(copy, why)| format!("its backup {} may be another guest's: {why}", copy.backup.volume));
        let damage = self.unreadable_last_resort().map(|(_, flaw)| format!("its backup is used although {flaw}"));
        let shared_damage = self.best.filter(|copy| copy.may_share_damage).map(|copy| {
            format!("its backup {} may be damaged, because an older one has failed verification", copy.backup.volume)
        });
        passed_over
            .chain(doubt)
            .chain(damage)
            .chain(shared_damage)
            .chain(self.describe_verified_alternative())
            .collect()
    }

    fn describe_verified_alternative(&self) -> Option<String> {
        let best = &self.best.filter(|copy| copy.backup.verified.is_none())?.backup.volume;
        let verified = self.usable.iter().find(|copy| copy.backup.verified == Some(true) && !copy.may_share_damage)?;
        Some(format!("its backup {best} is not verified; the newest verified one is {}", verified.backup.volume))
    }
}

impl BackupStores<'_> {
    /// Chooses the backup to restore. `veto_reason` gives the caller's own reasons to reject a backup.
    pub(crate) fn choose_backup<'c>(
        &self,
        owner: &BackupOwner,
        pool: Option<&str>,
        copies: &'c [BackupCopy],
        loss: &LostResources,
        veto_reason: impl Fn(&BackupCopy) -> Option<String>,
    ) -> BackupChoice<'c> {
        let mut all: Vec<_> =
            copies.iter().map(|copy| (copy, self.find_flaw(owner, copy, loss, veto_reason(copy)))).collect();
        all.sort_by_key(|(copy, _)| Reverse(copy.backup.at));
        for equal in all.chunk_by_mut(|(one, _), (next, _)| one.backup.at == next.backup.at).filter(|it| it.len() > 1) {
            self.sort_equal_copies(equal, pool, loss);
        }

        let usable = all.iter().filter(|(_, flaw)| flaw.is_none()).map(|(copy, _)| *copy).collect();
        let selectable =
            all.iter().filter(|(_, flaw)| flaw.as_ref().is_none_or(BackupFlaw::may_be_overruled)).cloned().collect();
        let at = all.iter().position(|(_, flaw)| flaw.is_none());
        let last_resorts = (0..all.len()).filter(|at| all[*at].1.as_ref().is_some_and(BackupFlaw::is_last_resort));
        let at = at.or_else(|| last_resorts.min_by_key(|at| all[*at].1 == Some(BackupFlaw::Denied)));
        let best = at.map(|at| all[at].0);
        let doubt = at.and_then(|at| match all[at].1.take() {
            Some(BackupFlaw::Doubtful(why)) => Some(why),
            Some(flaw @ BackupFlaw::FutureDated) => Some(flaw.to_string()),
            _ => None,
        });
        all.truncate(at.unwrap_or(all.len()));
        BackupChoice {
            best,
            usable,
            doubt,
            passed_over: all.into_iter().filter_map(|(copy, flaw)| Some((copy, flaw?))).collect(),
            selectable,
        }
    }

    /// Summarises the choice for the guest's card.
    pub(crate) fn summarize_last_backup(
        &self,
        guest: GuestId,
        pool: Option<&str>,
        choice: &BackupChoice,
        loss: &LostResources,
        now: Time,
    ) -> LastBackup {
        let schedule = GuestBackupSchedule::new(guest, pool, loss, self);
        let is_recent = |at: Time| schedule.find_overdue(at, now).is_none();

        // A plan may use a backup from an earlier list, but that list is no evidence that the backup still exists.
        if let Some(best) = choice.best
            && self.has_listing_failed(&best.store)
            && let Some(unseen) = self.summarize_unlisted_storage(&best.store, guest)
        {
            let newest_listed = choice.usable.iter().find(|copy| !self.has_listing_failed(&copy.store));
            return match newest_listed {
                Some(copy) if choice.doubt.is_none() && is_recent(copy.backup.at) => {
                    LastBackup::Good { found: to_found_backup(copy, now) }
                }
                _ => unseen,
            };
        }

        if let Some(best) = choice.best
            && choice.newest_usable_at().is_some_and(is_recent)
        {
            let found = to_found_backup(best, now);
            return match choice.doubt.clone() {
                None => LastBackup::Good { found },
                Some(why) => LastBackup::Doubtful { found, why },
            };
        }

        // No recent backup is known, but one may exist on a storage that cannot be listed.
        if let Some(why) = why_storages_hidden(self.privileges) {
            return LastBackup::Unseen { why, unanswered: false };
        }
        let (surviving_storages, lost_storages): (Vec<&String>, Vec<&String>) =
            self.stores.keys().partition(|name| self.why_storage_is_lost_with_guest(name, loss).is_none());
        if let Some(unseen) = surviving_storages.iter().find_map(|name| self.summarize_unlisted_storage(name, guest)) {
            return unseen;
        }

        if let Some(best) = choice.best {
            return LastBackup::Old { found: to_found_backup(best, now) };
        }
        if let Some(flawed) = summarize_flawed_backup(choice, now) {
            return flawed;
        }

        // A storage that could not be listed may hold a backup, even if that storage would be lost with the guest.
        // Report that as unknown instead of claiming that no backup exists.
        lost_storages
            .iter()
            .find_map(|name| self.summarize_unlisted_storage(name, guest))
            .unwrap_or(LastBackup::Missing)
    }

    fn has_listing_failed(&self, storage_name: &str) -> bool {
        self.stores.get(storage_name).is_some_and(|store| matches!(store.backups, Seen::Unknown { .. }))
    }

    /// `None` if nothing hides the guest's backups on this storage.
    fn summarize_unlisted_storage(&self, storage_name: &str, guest: GuestId) -> Option<LastBackup> {
        let backups = &self.stores.get(storage_name)?.backups;
        let why = self.why_backups_unlisted(storage_name, guest)?;
        let unanswered = matches!(backups, Seen::Unknown { why } if !matches!(why, PortError::Refused(_)));
        Some(LastBackup::Unseen { why, unanswered })
    }

    fn find_flaw(
        &self,
        owner: &BackupOwner,
        copy: &BackupCopy,
        loss: &LostResources,
        veto_reason: Option<String>,
    ) -> Option<BackupFlaw> {
        let store = self.stores.get(&copy.store);
        let backup = &copy.backup;
        let key = store.and_then(|store| store.key.as_deref());

        let mut rejections =
            self.view.state.test_ledger.rejected_backups.of_guest(backup.guest, owner.guest.created_at);
        let rejected_for =
            rejections.find(|rejection| rejection.volume == backup.volume).map(|rejection| rejection.cause);
        let ownership =
            if rejected_for == Some(BackupRejectionCause::OtherIdentity) && !owner.is_backup_described(backup) {
                BackupOwnership::Foreign("a restore test found another UUID or MAC address in it".to_owned())
            } else {
                owner.classify_backup(backup, store)
            };

        let doubt = match ownership {
            BackupOwnership::Foreign(why) if owner.may_have_changed_identity(backup, store) => {
                Some(BackupFlaw::OtherIdentity(why))
            }
            BackupOwnership::Foreign(why) => return Some(BackupFlaw::Foreign(why)),
            _ if self.find_read_failure(copy).is_some_and(|failure| failure.is_denied) => Some(BackupFlaw::Denied),
            _ if rejected_for == Some(BackupRejectionCause::TestFailed) => Some(BackupFlaw::TestFailed),
            _ if rejected_for == Some(BackupRejectionCause::RestoreFailed) => Some(BackupFlaw::RestoreFailed),
            BackupOwnership::Doubtful(why) => Some(BackupFlaw::Doubtful(why)),
            BackupOwnership::Own if age_at(backup.at, self.view.now) > CLOCK_LEAD_MAX.0 => {
                Some(BackupFlaw::FutureDated)
            }
            BackupOwnership::Own => None,
        };

        match self.why_storage_is_lost_with_guest(&copy.store, loss) {
            _ if backup.is_unfinished() => Some(BackupFlaw::Unfinished),
            Some(why) => Some(BackupFlaw::OutOfReach(why)),
            None if backup.verified == Some(false) => Some(BackupFlaw::Broken),
            None if !may_decrypt(key, backup.key.as_deref()) => Some(BackupFlaw::ForeignKey),
            None => veto_reason.map(BackupFlaw::OutOfReach).or(doubt),
        }
    }

    fn find_read_failure(&self, copy: &BackupCopy) -> Option<&DescriptionFailure> {
        self.read_failures?.get(&copy.backup.volume)
    }

    /// Why this storage may hold backups of the guest that are not listed.
    pub(crate) fn why_backups_unlisted(&self, storage_name: &str, guest: GuestId) -> Option<String> {
        let store = self.stores.get(storage_name)?;
        match &store.backups {
            Seen::NotAsked => None,
            Seen::Unknown { why } => Some(format!("{storage_name}: {why}")),
            Seen::Known { .. } if store.origin.is_proxmox_api() => {
                self.describe_missing_backup_privilege(storage_name_of_volume(storage_name), guest)
            }
            Seen::Known { .. } => (store.origin.unreadable_groups > 0)
                .then(|| format!("{storage_name}: the Backup Server leaves out backup groups that it cannot read")),
        }
    }

    pub(crate) fn describe_missing_backup_privilege(&self, storage: &str, guest: GuestId) -> Option<String> {
        let storage = format!("/storage/{storage}");
        let vm = format!("/vms/{guest}");
        let allows = |privilege, path: &str| self.privileges.has_privilege(privilege, path);
        if allows("Datastore.Allocate", &storage) {
            None
        } else if !allows("Datastore.AllocateSpace", &storage) {
            Some(format!("the API token lacks Datastore.AllocateSpace on {storage}"))
        } else {
            // If the privilege is missing for all guests, the message names the path `/vms`, so that it is the same for
            // every guest.
            let path = if allows("VM.Backup", "/vms") { &vm } else { "/vms" };
            (!allows("VM.Backup", &vm)).then(|| format!("the API token lacks VM.Backup on {path}"))
        }
    }

    /// Why this storage's content would be lost together with the guest.
    pub(crate) fn why_storage_is_lost_with_guest(&self, storage_name: &str, loss: &LostResources) -> Option<String> {
        let store = self.stores.get(storage_name)?;
        let LostResources { node, served, storages } = loss;
        if !store.shared {
            return store.is_available_on(node).then(|| format!("that storage is on {node} itself"));
        }
        if storages.contains(storage_name) {
            return Some("the guest's disks are there, too".to_owned());
        }
        if served.contains(storage_name) {
            return Some(format!("its server is {node} itself"));
        }
        let base = store.base.as_ref()?;
        let shares = |disk: &&String| self.stores.get(*disk).is_some_and(|other| other.base.as_ref() == Some(base));
        storages.iter().find(shares).map(|disk| format!("it is on {base}, like {disk} under the guest"))
    }
}

/// Whether the storage's key may decrypt a backup. Each argument is a key fingerprint, possibly shortened, or `1` if
/// Proxmox does not know it.
fn may_decrypt(storage_key: Option<&str>, backup_key: Option<&str>) -> bool {
    match (storage_key, backup_key) {
        (_, None) | (Some("1"), _) | (Some(_), Some("1")) => true,
        (None, Some(_)) => false,
        (Some(storage_key), Some(used)) => storage_key.starts_with(used) || used.starts_with(storage_key),
    }
}

/// Why storages may be missing from the list. Proxmox silently omits those that the token may not see, so a non-empty
/// list proves nothing.
pub(crate) fn why_storages_hidden(privileges: &TokenPrivileges) -> Option<String> {
    let sees = ["Datastore.Audit", "Datastore.AllocateSpace"];
    let sees_all = sees.iter().any(|privilege| privileges.has_privilege(privilege, "/storage"));
    (!sees_all).then(|| "the API token lacks Datastore.Audit on /storage".to_owned())
}

/// Reports the newest backup that is broken or has a foreign key, or else the newest that is out of reach.
fn summarize_flawed_backup(choice: &BackupChoice, now: Time) -> Option<LastBackup> {
    for (copy, flaw) in &choice.passed_over {
        match flaw {
            BackupFlaw::Broken => return Some(LastBackup::Broken { found: to_found_backup(copy, now) }),
            BackupFlaw::ForeignKey => return Some(LastBackup::ForeignKey { found: to_found_backup(copy, now) }),
            _ => {}
        }
    }

    let (copy, flaw) = choice.passed_over.iter().find(|(_, flaw)| matches!(flaw, BackupFlaw::OutOfReach(_)))?;
    Some(LastBackup::AtRisk { found: to_found_backup(copy, now), why: flaw.to_string() })
}

fn to_found_backup(BackupCopy { store, backup, .. }: &BackupCopy, now: Time) -> FoundBackup {
    let age = Period::mins(age_at(now, backup.at).as_secs() / 60);
    FoundBackup { store: store.clone(), at: backup.at, age, bytes: backup.bytes, verified: backup.verified }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_that_sees_one_storage_may_miss_the_one_with_the_backups() {
        let sees = |path: &str, privilege: &str| {
            let granted = [(path.to_owned(), [privilege.to_owned()].into())].into();
            why_storages_hidden(&TokenPrivileges { granted }).is_none()
        };
        assert!(!sees("/storage/local", "Datastore.Audit") && !sees("/storage/local", "Datastore.AllocateSpace"));
        assert!(sees("/storage", "Datastore.Audit") && sees("/", "Datastore.AllocateSpace"));
    }

    #[test]
    fn a_key_is_foreign_only_where_that_is_certain() {
        for (key, used, fits) in [
            (None, None, true),
            (Some("aa:bb"), None, true),
            (Some("aa:bb:cc"), Some("aa:bb"), true),
            (Some("1"), Some("aa:bb"), true),
            (Some("aa:bb"), Some("1"), true),
            (Some("aa:bb"), Some("aa:bc"), false),
            (None, Some("1"), false),
        ] {
            assert_eq!(may_decrypt(key, used), fits, "{key:?} {used:?}");
        }
    }
}
