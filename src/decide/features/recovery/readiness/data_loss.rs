//! How much data a guest's recovery would lose: now, and in the worst case between two backups or replications.

use std::cmp::Reverse;

use pitlane_model::api::recovery::DataLoss;
use pitlane_model::recovery::{
    BackupCopy, DataState, FindingKind, GuestRecoveryInfo, LastBackup, RecoveryFinding, RestoreMethod, RestorePlan,
};
use pitlane_model::time::{Period, Time, age_at};

use crate::features::recovery::plan::{BackupOwner, BackupOwnership, GuestBackupSchedule, RecoveryFacts};

/// How many of the newest backups show the interval. With two, one manual backup would hide a daily schedule. Older
/// ones are thinned out by pruning.
const BACKUPS_COMPARED: usize = 3;

pub(crate) fn estimate_data_loss(
    guest: &GuestRecoveryInfo,
    plan: &RestorePlan,
    backup: &LastBackup,
    schedule: &GuestBackupSchedule,
    failure_time: Time,
    facts: &RecoveryFacts,
) -> DataLoss {
    // The plan's backup may have been removed since it was listed, and there may be newer ones.
    let needs_unlisted_backup =
        matches!(plan.way, RestoreMethod::Restore { .. }) && matches!(backup, LastBackup::Unseen { .. });
    let (now, interval) = match plan.data {
        _ if needs_unlisted_backup => (None, None),
        DataState::Whole => (Some(Period::default()), Some(Period::default())),
        DataState::Unknown => (None, None),
        DataState::AsOf(copied_at) => {
            let working = guest.replicas.iter().filter(|job| job.is_enabled_and_synced());
            let interval = match &plan.way {
                RestoreMethod::Restore { volume, .. } => {
                    schedule.longest_gap().or_else(|| longest_backup_interval(guest, volume.as_ref(), facts))
                }
                // A recovery takes the newest replica, whereas HA takes the one on the node that it chooses.
                RestoreMethod::Replica { .. } => working.filter_map(|job| job.interval).min(),
                _ => working.filter(|job| job.synced == Some(copied_at)).find_map(|job| job.interval),
            };
            (Some(Period::rounded_up_to_minutes(age_at(failure_time, copied_at))), interval)
        }
    };

    DataLoss { now, worst: interval.and(interval.max(now)), promised: facts.rules.promised_data_loss(guest) }
}

/// The longest time between the guest's newest usable backups on the storage of `volume`. `None` if it has only one.
fn longest_backup_interval(
    guest: &GuestRecoveryInfo,
    volume: Option<&String>,
    facts: &RecoveryFacts,
) -> Option<Period> {
    let store = &guest.backups.iter().find(|copy| Some(&copy.backup.volume) == volume)?.store;
    let owner = BackupOwner::from_recovery_info(guest);
    let is_usable = |copy: &&BackupCopy| {
        copy.store == *store
            && !copy.backup.is_unfinished()
            && copy.backup.verified != Some(false)
            && matches!(owner.classify_backup(&copy.backup, facts.cluster.stores.get(store)), BackupOwnership::Own)
    };
    let mut times: Vec<Time> = guest.backups.iter().filter(is_usable).map(|copy| copy.backup.at).collect();
    times.sort_by_key(|at| Reverse(*at));
    times.truncate(BACKUPS_COMPARED);
    let longest = times.windows(2).map(|pair| age_at(pair[0], pair[1])).max()?;
    // A job starts a few seconds after its minute, which must not turn 24h into 24h1m.
    Some(Period::mins((longest.as_secs() + 30) / 60))
}

pub(crate) fn data_loss_finding(loss: DataLoss, plan: &RestorePlan) -> Option<RecoveryFinding> {
    if !loss.exceeds_promise() {
        return None;
    }
    let promised = loss.promised?;
    let remedy = match plan.way {
        RestoreMethod::Restore { .. } => "back it up more often, or give it a replica or shared disks",
        _ => "replicate it more often, or give it shared disks",
    };
    Some(RecoveryFinding {
        kind: FindingKind::TooMuchDataLoss,
        text: format!("it can lose more data than the promised {promised}"),
        remedy: remedy.into(),
    })
}
