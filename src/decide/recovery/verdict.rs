//! The cards of a verdict: what is left of each guest if the node, or the storage under the guest, were lost now. They come from
//! the verdict's own readings, so they need no wills.

use super::backups::{BackupStores, Loss};
use super::rates::restore_time;
use crate::decide::view::View;
use crate::model::ids::{GuestId, NodeName};
use crate::model::observed::{GuestDetail, Replica};
use crate::model::recovery::{BackupCopy, Card, LastBackup, ReplicaShown, ReplicaState, RestoreTime};
use crate::model::rules::RecoveryLimits;
use crate::model::seen::Seen;
use crate::model::time::{Period, Time, age};
use crate::model::wait::{Source, Wait};

/// The cards of a node's guests, templates left out.
///
/// # Errors
/// The backups were not read yet, or the cluster cannot be seen.
pub fn cards(node: &NodeName, view: &View) -> Result<Vec<Card>, Wait> {
    let (survey, cluster, limits) = (view.survey(node)?, view.cluster()?, &view.rules.limits.recovery);
    let privileges = view.fresh(Source::Privileges, &view.seen.pve.privileges)?;
    let address = cluster.nodes.get(node).and_then(|row| row.address.clone());
    let mut cards = Vec::new();
    for (id, guest) in cluster.guests_on(node).filter(|(_, guest)| !guest.template) {
        let detail = view.guest(*id)?;
        let loss = Loss { node: node.clone(), address: address.clone(), storages: detail.storages.clone() };
        let backup = match known(&survey.stores) {
            Ok(stores) => last_backup(*id, &BackupStores { stores, privileges, limits }, &loss, view.now),
            Err(why) => LastBackup::Unseen { why },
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

fn last_backup(guest: GuestId, stores: &BackupStores, loss: &Loss, now: Time) -> LastBackup {
    let mut copies = Vec::new();
    for (name, store) in stores.stores {
        let own = store.backups.any_age().into_iter().flatten().filter(|backup| backup.guest == guest);
        copies.extend(own.map(|backup| BackupCopy { store: name.clone(), backup: backup.clone() }));
    }
    stores.last_backup(guest, &stores.choose(&copies, loss, now, |_| None), loss, now)
}

fn restore(backup: &LastBackup, detail: &GuestDetail, view: &View) -> RestoreTime {
    let (LastBackup::Good { found } | LastBackup::Old { found }) = backup else {
        return RestoreTime { at_least: None, basis: "there is no backup to restore from".to_owned() };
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
        use crate::decide::fixture::{NOW, at};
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
