//! Which backup of a guest counts: the newest that is its own, finished, survives the fault, is not broken, and can be decrypted.
//!
//! Never a guess: what the token may not list is "not observable", with the privilege that is missing.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Privileges, Store, storage_of};
use pitlane_model::recovery::{BackupCopy, FoundBackup, LastBackup};
use pitlane_model::rules::RecoveryLimits;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::{Period, Time, age};

use super::ownership::{BackupOwner, Ownership};

/// A node with all its own storages, and these shared ones.
pub struct Loss {
    pub node: NodeName,
    /// Shared storages whose server is that node.
    pub served: BTreeSet<String>,
    pub storages: BTreeSet<String>,
}

pub struct BackupStores<'a> {
    pub stores: &'a BTreeMap<String, Store>,
    pub privileges: &'a Privileges,
    pub limits: &'a RecoveryLimits,
}

pub struct Choice<'c> {
    pub best: Option<&'c BackupCopy>,
    /// Why the best one may be another guest's.
    pub doubt: Option<String>,
    /// Newer than the best one; newest first.
    pub passed_over: Vec<(&'c BackupCopy, Flaw)>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Flaw {
    #[error("{0}")]
    OutOfReach(String),
    #[error("its verification failed")]
    Broken,
    #[error("its storage lacks the key that it was encrypted with")]
    ForeignKey,
    #[error("it is not verified")]
    Unverified,
    #[error("it is unfinished")]
    Unfinished,
    #[error("it is another guest's: {0}")]
    Foreign(String),
    #[error("it may be another guest's: {0}")]
    Doubtful(String),
}

impl Choice<'_> {
    /// For the guest's line in a plan.
    pub fn notes(&self) -> Vec<String> {
        let passed_over =
            self.passed_over.iter().map(|(copy, flaw)| format!("not {}: {flaw}", copy.backup.volume));
        let doubt = self.best.zip(self.doubt.as_ref());
        let doubt = doubt
            .map(|(copy, why)| format!("its backup {} may be another guest's: {why}", copy.backup.volume));
        passed_over.chain(doubt).collect()
    }
}

impl BackupStores<'_> {
    /// A verified backup that is young enough and lacks no disk goes before a newer one that is not verified. `veto`: the caller's own reasons.
    pub fn choose<'c>(
        &self,
        owner: &BackupOwner,
        copies: &'c [BackupCopy],
        loss: &Loss,
        now: Time,
        veto: impl Fn(&BackupCopy) -> Option<String>,
    ) -> Choice<'c> {
        let mut all: Vec<_> =
            copies.iter().map(|copy| (copy, self.flaw(owner, copy, loss, veto(copy)))).collect();
        all.sort_by_key(|(copy, flaw)| (Reverse(copy.backup.at), flaw.is_some()));
        let proven = |copy: &BackupCopy| {
            let has_all_disks =
                owner.guest.history.added_disks.values().all(|lacked_at| copy.backup.at > *lacked_at);
            has_all_disks
                && copy.backup.verified == Some(true)
                && found(copy, now).age <= self.limits.backup_max_age
        };
        let verified = all.iter().position(|(copy, flaw)| flaw.is_none() && proven(copy));
        let at = verified.or_else(|| all.iter().position(|(_, flaw)| flaw.is_none()));
        let at = at.or_else(|| all.iter().position(|(_, flaw)| matches!(flaw, Some(Flaw::Doubtful(_)))));
        let best = at.map(|at| all[at].0);
        let doubt = at.and_then(|at| match all[at].1.take() {
            Some(Flaw::Doubtful(why)) => Some(why),
            _ => None,
        });
        all.truncate(at.unwrap_or(all.len()));
        Choice {
            best,
            doubt,
            passed_over: all
                .into_iter()
                .map(|(copy, flaw)| (copy, flaw.unwrap_or(Flaw::Unverified)))
                .collect(),
        }
    }

    /// The choice as a card says it.
    pub fn last_backup(&self, guest: GuestId, choice: &Choice, loss: &Loss, now: Time) -> LastBackup {
        let unseen = |survives: bool| {
            let names = self.stores.keys().filter(|name| self.risk(name, loss).is_none() == survives);
            names.into_iter().find_map(|name| {
                let backups = &self.stores.get(name)?.backups;
                let unanswered =
                    matches!(backups, Seen::Unknown { why } if !matches!(why, Trouble::Refused(_)));
                Some(LastBackup::Unseen { why: self.unseen(name, guest)?, unanswered })
            })
        };
        let best = choice.best.map(|copy| found(copy, now));
        if let Some(found) = best.clone().filter(|found| found.age <= self.limits.backup_max_age) {
            return match choice.doubt.clone() {
                None => LastBackup::Good { found },
                Some(why) => LastBackup::Doubtful { found, why },
            };
        }
        let flawed = choice
            .passed_over
            .iter()
            .filter(|(_, flaw)| matches!(flaw, Flaw::OutOfReach(_) | Flaw::Broken | Flaw::ForeignKey))
            .min_by_key(|(_, flaw)| matches!(flaw, Flaw::OutOfReach(_)));
        let hidden =
            hidden_storages(self.privileges).map(|why| LastBackup::Unseen { why, unanswered: false });
        match (best, hidden.or_else(|| unseen(true)), flawed) {
            // A younger one may be where we cannot look.
            (_, Some(unseen), _) => unseen,
            (Some(found), ..) => LastBackup::Old { found },
            (.., Some((copy, Flaw::Broken))) => LastBackup::Broken { found: found(copy, now) },
            (.., Some((copy, Flaw::ForeignKey))) => LastBackup::ForeignKey { found: found(copy, now) },
            (.., Some((copy, flaw))) => LastBackup::AtRisk { found: found(copy, now), why: flaw.to_string() },
            // What is hidden on a storage at risk counts for nothing, but "none" would be a lie.
            (.., None) => unseen(false).unwrap_or(LastBackup::Missing),
        }
    }

    fn flaw(
        &self,
        owner: &BackupOwner,
        copy: &BackupCopy,
        loss: &Loss,
        veto: Option<String>,
    ) -> Option<Flaw> {
        let (store, backup) = (self.stores.get(&copy.store), &copy.backup);
        let key = store.and_then(|store| store.key.as_deref());
        let doubt = match owner.ownership(backup, store) {
            Ownership::Foreign(why) => return Some(Flaw::Foreign(why)),
            Ownership::Doubtful(why) => Some(Flaw::Doubtful(why)),
            Ownership::Own => None,
        };
        match self.risk(&copy.store, loss) {
            _ if backup.is_unfinished() => Some(Flaw::Unfinished),
            Some(why) => Some(Flaw::OutOfReach(why)),
            None if backup.verified == Some(false) => Some(Flaw::Broken),
            None if !decrypts(key, backup.key.as_deref()) => Some(Flaw::ForeignKey),
            None => veto.map(Flaw::OutOfReach).or(doubt),
        }
    }

    /// Why this storage may hold backups of the guest that are not listed.
    pub fn unseen(&self, name: &str, guest: GuestId) -> Option<String> {
        match &self.stores.get(name)?.backups {
            Seen::NotAsked => None,
            Seen::Unknown { why } => Some(format!("{name}: {why}")),
            Seen::Known { .. } => self.lacks(storage_of(name), guest),
        }
    }

    fn lacks(&self, storage: &str, guest: GuestId) -> Option<String> {
        let (storage, vm) = (format!("/storage/{storage}"), format!("/vms/{guest}"));
        let allows = |privilege, path: &str| self.privileges.allows(privilege, path);
        if allows("Datastore.Allocate", &storage) {
            None
        } else if !allows("Datastore.AllocateSpace", &storage) {
            Some(format!("our token lacks Datastore.AllocateSpace on {storage}"))
        } else {
            // The same text for all guests where it is missing for all.
            let path = if allows("VM.Backup", "/vms") { &vm } else { "/vms" };
            (!allows("VM.Backup", &vm)).then(|| format!("our token lacks VM.Backup on {path}"))
        }
    }

    /// Why what lies on this storage is lost with the guest.
    pub fn risk(&self, name: &str, loss: &Loss) -> Option<String> {
        let (store, Loss { node, served, storages }) = (self.stores.get(name)?, loss);
        if !store.shared {
            return store.is_on(node).then(|| format!("that lies on {node} itself"));
        }
        if storages.contains(name) {
            return Some("the guest's disks lie there, too".to_owned());
        }
        if served.contains(name) {
            return Some(format!("its server is {node} itself"));
        }
        let base = store.base.as_ref()?;
        let shares =
            |disk: &&String| self.stores.get(*disk).is_some_and(|other| other.base.as_ref() == Some(base));
        storages.iter().find(shares).map(|disk| format!("it is on {base}, like {disk} under the guest"))
    }
}

/// Both are fingerprints, perhaps shortened, or `1` where Proxmox knows none.
fn decrypts(key: Option<&str>, encrypted_with: Option<&str>) -> bool {
    match (key, encrypted_with) {
        (_, None) | (Some("1"), _) | (Some(_), Some("1")) => true,
        (None, Some(_)) => false,
        (Some(key), Some(used)) => key.starts_with(used) || used.starts_with(key),
    }
}

/// Storages that the token may not see are missing in the list, in silence; that some are listed proves nothing.
pub fn hidden_storages(privileges: &Privileges) -> Option<String> {
    let sees = ["Datastore.Audit", "Datastore.AllocateSpace"];
    let sees_all = sees.iter().any(|privilege| privileges.allows(privilege, "/storage"));
    (!sees_all).then(|| "our token lacks Datastore.Audit on /storage".to_owned())
}

fn found(BackupCopy { store, backup }: &BackupCopy, now: Time) -> FoundBackup {
    let age = Period::mins(age(now, backup.at).as_secs() / 60);
    FoundBackup { store: store.clone(), at: backup.at, age, bytes: backup.bytes, verified: backup.verified }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_that_sees_one_storage_may_miss_the_one_with_the_backups() {
        let sees = |path: &str, privilege: &str| {
            let granted = [(path.to_owned(), [privilege.to_owned()].into())].into();
            hidden_storages(&Privileges { granted }).is_none()
        };
        assert!(
            !sees("/storage/local", "Datastore.Audit") && !sees("/storage/local", "Datastore.AllocateSpace")
        );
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
            assert_eq!(decrypts(key, used), fits, "{key:?} {used:?}");
        }
    }
}
