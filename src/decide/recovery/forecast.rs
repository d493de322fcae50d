//! Forecasts when each guest of an outage will run again. Restores from one backup server run in sequence, so their
//! times add up. Guests that only need a start do not wait for restores.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{GuestRestore, Outage, RestoreMethod, RestoreProgress};
use pitlane_model::time::{Time, time_after};

use super::facts::RecoveryFacts;
use super::node_loss::is_recovery_time_unpredictable;

/// An overdue restore is assumed to need its planned duration divided by this number, counted from the present.
const OVERDUE_DIVISOR: u32 = 5;
/// If HA has not restarted a guest this long after its node failed, HA counts as failed and no time is forecast.
pub(crate) const HA_RESTART_TIMEOUT: Duration = Duration::from_secs(600);

/// The time at which each guest runs again, where it is known.
pub(crate) type RecoveryForecast = BTreeMap<GuestId, Time>;

/// For each backup server, the time at which it is free for the next restore; the value is `None` if that time is
/// unknown. The entry with the key `None` holds the time at which the operator is free to run the next commands.
type RestoreQueues<'a> = BTreeMap<Option<&'a String>, Option<Time>>;

/// Forecasts the recovery, assuming that the operators continue at `now`. The restores of `earlier_outages` run first.
pub(crate) fn forecast_recovery(
    outage: &Outage,
    earlier_outages: &[Outage],
    now: Time,
    facts: &RecoveryFacts,
) -> RecoveryForecast {
    let mut queues = RestoreQueues::new();
    for other in earlier_outages.iter().filter(|other| other.response.was_begun() && other.is_cause_present()) {
        schedule_restores(other, now, &mut queues, facts);
    }
    schedule_restores(outage, now, &mut queues, facts)
}

fn schedule_restores<'a>(
    outage: &'a Outage,
    now: Time,
    queues: &mut RestoreQueues<'a>,
    facts: &RecoveryFacts<'a>,
) -> RecoveryForecast {
    let mut recovery_times: RecoveryForecast = outage
        .lines
        .iter()
        .filter_map(|restore| {
            Some((restore.recovery_info.guest, restore.recovered_at().or(restore.progress.running_since())?))
        })
        .collect();
    let open = outage.lines.iter().filter(|restore| {
        matches!(restore.progress, RestoreProgress::Waiting | RestoreProgress::Started { .. })
            && restore.has_restore_method()
    });
    let mut open: Vec<_> = open.collect();
    open.sort_by_key(|restore| restore.progress.started_at().unwrap_or(Time::MAX));
    for (n, restore) in open.iter().enumerate() {
        let takes = restore.restore_plan.takes.map(|takes| takes.0);
        let end =
            |begins: Option<Time>| Some(time_after(begins?, takes?).max(time_after(now, takes? / OVERDUE_DIVISOR)));
        let ends = if restore.restore_plan.way == RestoreMethod::Ha {
            end(outage.availability.offline_since().filter(|since| now < time_after(*since, HA_RESTART_TIMEOUT)))
        } else {
            let mut needed = open[..n].iter().filter(|other| {
                restore.progress.started_at().is_none() && must_wait_for_other_restore(restore, other, facts)
            });
            let ready = needed.try_fold(restore.progress.started_at().unwrap_or(now), |at, other| {
                Some(at.max(*recovery_times.get(&other.recovery_info.guest)?))
            });
            let free = queues.entry(source_backup_server_name(restore, facts)).or_insert(Some(Time::MIN));
            let ends = end(ready.zip(*free).map(|(ready, free)| ready.max(free)));
            // While one guest waits for another, the operator continues with the next guest.
            *free = if source_backup_server_name(restore, facts).is_some() && ready.is_some() {
                ends
            } else {
                end(free.map(|free| free.max(now)))
            };
            ends
        };
        let ends = ends.filter(|_| {
            !(outage.is_node_offline()
                && is_recovery_time_unpredictable(&restore.recovery_info, &restore.restore_plan, &outage.node, facts))
        });
        recovery_times.extend(
            ends.filter(|_| restore.restore_plan.obstacle.is_none()).map(|at| (restore.recovery_info.guest, at)),
        );
    }
    recovery_times
}

fn source_backup_server_name<'a>(restore: &'a GuestRestore, facts: &RecoveryFacts<'a>) -> Option<&'a String> {
    let RestoreMethod::Restore { from, .. } = &restore.restore_plan.way else { return None };
    facts.cluster.stores.get(from).and_then(|store| store.base.as_ref()).or(Some(from))
}

/// Whether the guest of `restore` must wait for the guest of `other`. It must if all guests need that guest, if that
/// guest serves one of its storages, or if that guest comes earlier in the owner's start order.
pub(crate) fn must_wait_for_other_restore(restore: &GuestRestore, other: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let serves =
        |storage: &str| facts.servers.get(storage).is_some_and(|server| server.guest == other.recovery_info.guest);
    let order = |restore: &GuestRestore| restore.recovery_info.setup.start_order.unwrap_or(u32::MAX);
    facts.rules.first.contains(&other.recovery_info.guest)
        || match &restore.restore_plan.way {
            RestoreMethod::Restore { from, to, .. } => serves(from) || serves(to),
            _ => restore.recovery_info.setup.disks.iter().any(|disk| serves(disk.storage_name())),
        }
        || (restore.recovery_info.owner == other.recovery_info.owner && order(other) < order(restore))
}
