//! The cards of a verdict: what is left of each guest if the node, or the storage under the guest, were lost now. They come from
//! the verdict's own readings, so they need no wills. Where there are wills, they add each guest's history and the lists that take
//! longer than a verdict can wait.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, Replica, Store};
use pitlane_model::plain::plain;
use pitlane_model::recovery::{
    BackupCopy, Card, GuestHistory, KnownGuest, LastBackup, ReplicaShown, ReplicaState, RestoreTime,
};
use pitlane_model::rules::RecoveryLimits;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::{Period, Time, age, just};
use pitlane_model::wait::{Source, Wait};

use super::backups::{BackupStores, Loss};
use super::ownership::BackupOwner;
use super::rates::restore_time;
use super::succession;
use crate::cluster_needs::served_storage::storages_served_by;
use crate::view::View;

/// The wills' lists are read every 15 minutes, and a reading may take some.
const SLOW_LIST_FRESH: Duration = Duration::from_secs(20 * 60);

/// The cards of a node's guests, templates left out.
///
/// # Errors
/// The backups were not read yet, or the cluster cannot be seen.
pub fn cards(node: &NodeName, view: &View) -> Result<Vec<Card>, Wait> {
    let (survey, cluster, limits) = (view.survey(node)?, view.cluster()?, &view.rules.limits.recovery);
    let privileges = view.fresh(Source::Privileges, &view.seen.pve.privileges)?;
    let served = survey
        .stores
        .any_age()
        .map(|stores| storages_served_by(node, stores, cluster, view))
        .unwrap_or_default();
    let slow = survey.stores.any_age().and_then(|stores| SlowLists::of(stores, view));
    let mut cards = Vec::new();
    for (id, guest) in cluster.guests_on(node).filter(|(_, guest)| !guest.template) {
        let detail = view.guest(*id)?;
        let loss = Loss { node: node.clone(), served: served.clone(), storages: detail.storages.clone() };
        let backup = match known(&survey.stores) {
            Ok(stores) => {
                let (stores, mut copies) =
                    slow.as_ref().and_then(|slow| slow.of_guest(*id, view)).unwrap_or((stores, Vec::new()));
                copies.extend(listed_copies(*id, stores));
                let stores = BackupStores { stores, privileges, limits };
                let choice =
                    stores.choose(&owner(*id, guest, detail, view), &copies, &loss, view.now, |_| None);
                stores.last_backup(*id, &choice, &loss, view.now)
            }
            Err(why) => {
                let unanswered = !matches!(survey.stores, Seen::Unknown { why: Trouble::Refused(_) });
                LastBackup::Unseen { why, unanswered }
            }
        };
        let jobs = survey.replicas.any_age().into_iter().flatten().filter(|job| job.guest == *id);
        cards.push(Card {
            guest: *id,
            name: guest.name.clone(),
            restore: restore(&backup, detail, view),
            backup,
            replicas: jobs.map(|job| replica(job, view.now, limits)).collect(),
            replicas_unseen: known(&survey.replicas).err(),
        });
    }
    Ok(cards)
}

fn known<T>(seen: &Seen<T>) -> Result<&T, String> {
    match seen {
        Seen::Known { value, .. } => Ok(value),
        Seen::Unknown { why } => Err(why.to_string()),
        Seen::NotAsked => Err("it was not read yet".to_owned()),
    }
}

fn listed_copies(guest: GuestId, stores: &BTreeMap<String, Store>) -> Vec<BackupCopy> {
    let mut copies = Vec::new();
    for (name, store) in stores {
        let own = store.backups.any_age().into_iter().flatten().filter(|backup| backup.guest == guest);
        copies.extend(own.map(|backup| BackupCopy { store: name.clone(), backup: backup.clone() }));
    }
    copies
}

/// The guest may have been replaced since its will was read, so its present identity is compared with that.
fn owner(id: GuestId, row: &Guest, detail: &GuestDetail, view: &View) -> BackupOwner {
    let mut guest = KnownGuest {
        name: plain(&row.name),
        kind: row.kind,
        identity: detail.identity.clone(),
        created_at: None,
        history: GuestHistory::default(),
        gone_at: None,
    };
    if let Some(wills) = view.seen.wills.any_age() {
        succession::trace(id, &mut guest, wills, view.now);
    }
    BackupOwner::new(guest, detail.backup_bytes, !detail.devices.is_empty())
}

/// The storages that were too slow for the survey, and whose backups stand in the wills.
struct SlowLists {
    names: Vec<String>,
    /// All of the survey's; the slow ones as the wills have them.
    stores: BTreeMap<String, Store>,
}

impl SlowLists {
    fn of(surveyed: &BTreeMap<String, Store>, view: &View) -> Option<Self> {
        let stored = &view.seen.wills.any_age()?.cluster.stores;
        let slow = surveyed
            .iter()
            .filter(|(_, store)| matches!(store.backups, Seen::Unknown { why: Trouble::TooSlow(_) }))
            .filter_map(|(name, _)| stored.get_key_value(name))
            .filter(|(_, store)| store.backups.at().is_some_and(|at| just(view.now, at, SLOW_LIST_FRESH)));
        let slow: Vec<_> = slow.map(|(name, store)| (name.clone(), store.clone())).collect();
        (!slow.is_empty()).then(|| Self {
            names: slow.iter().map(|(name, _)| name.clone()).collect(),
            stores: surveyed.clone().into_iter().chain(slow).collect(),
        })
    }

    /// `None` for a guest that had no will when the lists were read.
    fn of_guest(&self, id: GuestId, view: &View) -> Option<(&BTreeMap<String, Store>, Vec<BackupCopy>)> {
        let wills = view.seen.wills.any_age()?;
        let will = wills.guests.get(&id).filter(|will| will.created_at <= wills.cluster.read_at)?;
        Some((
            &self.stores,
            will.backups.iter().filter(|copy| self.names.contains(&copy.store)).cloned().collect(),
        ))
    }
}

fn restore(backup: &LastBackup, detail: &GuestDetail, view: &View) -> RestoreTime {
    let unknown = |basis: &str| RestoreTime { at_least: None, basis: basis.to_owned() };
    let found = match backup {
        LastBackup::Good { found } | LastBackup::Old { found } | LastBackup::Doubtful { found, .. } => found,
        LastBackup::Unseen { .. } => return unknown("its backups are not known"),
        _ => return unknown("there is no backup to restore from"),
    };
    let to = detail.storages.first().map_or("", String::as_str);
    restore_time(detail.backup_bytes.max(found.bytes), &found.store, to, view)
}

pub(super) fn replica(job: &Replica, now: Time, limits: &RecoveryLimits) -> ReplicaShown {
    let behind = job.synced.map(|at| Period::mins(age(now, at).as_secs() / 60));
    let state = match behind {
        _ if job.disabled => ReplicaState::Disabled,
        _ if job.failed > 0 => {
            ReplicaState::Failing { times: job.failed, error: job.error.clone().unwrap_or_default() }
        }
        None => ReplicaState::Never,
        Some(behind) if behind > limits.replication_max_lag => ReplicaState::Late,
        Some(_) => ReplicaState::Current,
    };
    ReplicaShown { target: job.target.clone(), behind, state }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_is_late_when_it_is_further_behind_than_is_allowed() {
        use crate::fixture::{NOW, at};
        let limits = RecoveryLimits::default();
        let most = limits.replication_max_lag.0.as_secs();
        let behind = |secs: Option<u64>| {
            let job = Replica {
                job: "7-0".into(),
                guest: GuestId(7),
                target: None,
                disabled: false,
                synced: secs.map(|secs| at(NOW - secs)),
                failed: 0,
                error: None,
            };
            replica(&job, at(NOW), &limits).state
        };
        let (current, late) = (ReplicaState::Current, ReplicaState::Late);
        assert_eq!(
            [most, most + 59, most + 60].map(|secs| behind(Some(secs))),
            [current.clone(), current, late]
        );
        assert_eq!(behind(None), ReplicaState::Never);
    }
}
