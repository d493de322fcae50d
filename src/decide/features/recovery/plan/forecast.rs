//! Forecasts when each guest of an outage will run again. Restores from one backup server run in sequence, so their
//! times add up. So do pitlane's own restores to one storage. Guests that only need a start do not wait for restores.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{GuestRestore, JobPurpose, JobRun, Outage, RestoreMethod, RestoreProgress};
use pitlane_model::time::{Time, age_at, time_after};

use super::facts::RecoveryFacts;
use super::node_loss::is_recovery_time_unpredictable;
use super::script_use::{reported_status, why_script_is_not_used};

/// An overdue restore is assumed to need its planned duration divided by this number, counted from the present.
const OVERDUE_DIVISOR: u32 = 5;
/// A restore's own progress corrects its forecast from this many per cent on.
const PERCENT_MIN: u8 = 10;
/// The time from a guest's start until Proxmox lists it as running.
const LISTING_DELAY: Duration = Duration::from_secs(10);
/// The job that starts a restored guest is sent by the turn that sees the restore end.
const START_JOB_DELAY: Duration = Duration::from_secs(10);
/// If HA has not restarted a guest this long after its node failed, HA counts as failed and no time is forecast.
pub(crate) const HA_RESTART_TIMEOUT: Duration = Duration::from_secs(600);

/// The time at which each guest runs again, where it is known.
pub(crate) type RecoveryForecast = BTreeMap<GuestId, Time>;

/// Something that serves one guest at a time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RestoreLane {
    Operator,
    BackupServer(String),
    /// The node is `None` for a shared storage.
    TargetStorage(String, Option<NodeName>),
}

/// The time at which each lane is free for the next guest; the value is `None` if that time is unknown.
type RestoreQueues = BTreeMap<RestoreLane, Option<Time>>;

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

fn schedule_restores(
    outage: &Outage,
    now: Time,
    queues: &mut RestoreQueues,
    facts: &RecoveryFacts,
) -> RecoveryForecast {
    let mut recovery_times = RecoveryForecast::new();
    for restore in &outage.lines {
        if let Some(at) = restore.recovered_at().or(restore.progress.running_since()) {
            recovery_times.insert(restore.recovery_info.guest, at);
        }
    }

    // The restores that have begun come first.
    let open = outage.lines.iter().filter(|restore| {
        matches!(restore.progress, RestoreProgress::Waiting | RestoreProgress::Started { .. })
            && restore.has_restore_method()
    });
    let mut open: Vec<_> = open.collect();
    open.sort_by_key(|restore| begun_at(restore).unwrap_or(Time::MAX));

    for (index, restore) in open.iter().enumerate() {
        let earlier = &open[..index];
        let ends = if restore.restore_plan.way == RestoreMethod::Ha {
            end_of_restart_by_ha(restore, outage, now)
        } else if why_script_is_not_used(facts.view).is_none() {
            let ready = time_when_script_may_begin(restore, earlier, &recovery_times, now, facts);
            schedule_job(restore, ready, now, queues, facts)
        } else {
            let ready = time_when_operator_may_begin(restore, earlier, &recovery_times, now, facts);
            schedule_work_by_hand(restore, ready, now, queues, facts)
        };

        // Such a guest keeps its place in the queues, but no time is promised for it.
        let is_unpredictable = outage.is_node_offline()
            && is_recovery_time_unpredictable(&restore.recovery_info, &restore.restore_plan, &outage.node, facts);
        if is_unpredictable || restore.restore_plan.obstacle.is_some() {
            continue;
        }
        if let Some(at) = ends {
            recovery_times.insert(restore.recovery_info.guest, at);
        }
    }

    recovery_times
}

/// Applies the planned duration. `None` if that or the beginning is unknown.
fn end_if_begun_at(restore: &GuestRestore, begins: Option<Time>, now: Time) -> Option<Time> {
    let takes = restore.restore_plan.takes?.0;
    let planned_end = time_after(begins?, takes);
    let end_if_overdue = time_after(now, takes / OVERDUE_DIVISOR);
    Some(planned_end.max(end_if_overdue))
}

fn end_of_restart_by_ha(restore: &GuestRestore, outage: &Outage, now: Time) -> Option<Time> {
    let offline_since = outage.availability.offline_since()?;
    if now >= time_after(offline_since, HA_RESTART_TIMEOUT) {
        return None;
    }
    end_if_begun_at(restore, Some(offline_since), now)
}

/// `None` if the guest waits for another one that has no forecast.
fn time_when_operator_may_begin(
    restore: &GuestRestore,
    earlier: &[&GuestRestore],
    recovery_times: &RecoveryForecast,
    now: Time,
    facts: &RecoveryFacts,
) -> Option<Time> {
    if let Some(started_at) = restore.progress.started_at() {
        return Some(started_at);
    }

    let mut ready = now;
    for other in earlier {
        if must_wait_for_other_restore(restore, other, facts) {
            ready = ready.max(*recovery_times.get(&other.recovery_info.guest)?);
        }
    }
    Some(ready)
}

/// Returns when an operator has recovered the guest, and keeps its backup server, or else the operator, busy for it.
fn schedule_work_by_hand(
    restore: &GuestRestore,
    ready: Option<Time>,
    now: Time,
    queues: &mut RestoreQueues,
    facts: &RecoveryFacts,
) -> Option<Time> {
    let lane = restore_lanes(restore, facts).into_iter().next().unwrap_or(RestoreLane::Operator);
    let lane_free_at = queues.entry(lane).or_insert(Some(Time::MIN));
    // After a guest whose end is unknown, all others in the lane are unknown too.
    let free_at = (*lane_free_at)?;
    let ends = end_if_begun_at(restore, ready.map(|ready| ready.max(free_at)), now);

    *lane_free_at = if restore.is_from_backup() && ready.is_some() {
        ends
    } else {
        // While one guest waits for another, the operator continues with the next guest.
        end_if_begun_at(restore, Some(free_at.max(now)), now)
    };
    ends
}

fn begun_at(restore: &GuestRestore) -> Option<Time> {
    let run = restore.execution.run.as_ref().filter(|run| run.purpose == JobPurpose::Recover);
    // A guest that is to be tried again has not begun, wherever its last attempt has left the file.
    let started_at = if restore.execution.is_queued() { None } else { restore.progress.started_at() };
    run.map(|run| run.since).or(started_at)
}

/// The script waits for no guest that has failed or needs a person, unless that guest serves a storage.
fn time_when_script_may_begin(
    restore: &GuestRestore,
    earlier: &[&GuestRestore],
    recovery_times: &RecoveryForecast,
    now: Time,
    facts: &RecoveryFacts,
) -> Option<Time> {
    let is_stuck = |other: &GuestRestore| other.execution.failure.is_some() || other.restore_plan.obstacle.is_some();
    let mut needed = earlier.iter().filter(|other| {
        serves_guest(other, restore, facts) || (must_wait_for_other_restore(restore, other, facts) && !is_stuck(other))
    });
    begun_at(restore)
        .or_else(|| needed.try_fold(now, |at, other| Some(at.max(*recovery_times.get(&other.recovery_info.guest)?))))
}

/// Returns when the guest's last job ends, and keeps its lanes for the restore.
fn schedule_job(
    restore: &GuestRestore,
    ready: Option<Time>,
    forecast_at: Time,
    queues: &mut RestoreQueues,
    facts: &RecoveryFacts,
) -> Option<Time> {
    let execution = &restore.execution;
    let now = facts.view.now;
    let is_offline = |run: &JobRun| facts.nodes.get(&run.current.node).is_none_or(|row| !row.online);
    if execution.failure.is_some() || execution.run.as_ref().is_some_and(is_offline) {
        // A person has to act first, and nobody knows when.
        return None;
    }
    let ready = ready?;
    // The guest is on its target already, so only its start remains and it needs no lane.
    if execution.was_placed_by_job {
        return Some(time_after(execution.finished_at.unwrap_or(now), LISTING_DELAY).max(now));
    }
    let lanes = restore_lanes(restore, facts);
    let begins = lanes.iter().filter_map(|lane| queues.get(lane)).try_fold(ready, |at, free| Some(at.max((*free)?)));
    let ends = end_of_running_restore(restore, facts).or_else(|| end_if_begun_at(restore, begins, forecast_at));
    queues.extend(lanes.into_iter().map(|lane| (lane, ends)));
    let has_start_job = restore.is_from_backup() && restore.recovery_info.was_running;
    if has_start_job { ends.map(|at| time_after(at, START_JOB_DELAY)) } else { ends }
}

/// Extrapolates the progress that the guest's job reports.
fn end_of_running_restore(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<Time> {
    let run = restore.execution.run.as_ref()?;
    let now = facts.view.now;
    let percent = reported_status(run, facts.view)?.percent.filter(|percent| (PERCENT_MIN..=100).contains(percent))?;
    let left = age_at(now, run.since) * u32::from(100 - percent) / u32::from(percent);
    Some(time_after(now, Duration::from_secs(left.as_secs()) + LISTING_DELAY))
}

/// The lanes that the guest's restore needs, its backup server first. A guest that is only moved needs none.
pub(crate) fn restore_lanes(restore: &GuestRestore, facts: &RecoveryFacts) -> Vec<RestoreLane> {
    let RestoreMethod::Restore { from, to, .. } = &restore.restore_plan.way else { return Vec::new() };
    let server = facts.cluster.stores.get(from).and_then(|store| store.base.as_ref()).unwrap_or(from);
    let node = if facts.cluster.is_storage_shared(to) { None } else { restore.restore_plan.target.clone() };
    vec![RestoreLane::BackupServer(server.clone()), RestoreLane::TargetStorage(to.clone(), node)]
}

/// The storages that must work for the guest to be recovered.
pub(crate) fn storages_used_by(restore: &GuestRestore) -> Vec<&str> {
    match &restore.restore_plan.way {
        RestoreMethod::Restore { from, to, .. } => vec![from, to],
        _ => restore.recovery_info.setup.disks.iter().map(GuestDisk::storage_name).collect(),
    }
}

/// Whether the guest of `server` serves a storage that the recovery of `restore` needs.
pub(crate) fn serves_guest(server: &GuestRestore, restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let serves = |storage| facts.servers.get(storage).is_some_and(|one| one.guest == server.recovery_info.guest);
    !facts.servers.is_empty() && storages_used_by(restore).into_iter().any(serves)
}

/// Whether the guest of `restore` must wait for the guest of `other`. It must if all guests need that guest, if that
/// guest serves one of its storages, or if that guest comes earlier in the owner's start order.
pub(crate) fn must_wait_for_other_restore(restore: &GuestRestore, other: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let order = |restore: &GuestRestore| restore.recovery_info.setup.start_order.unwrap_or(u32::MAX);
    facts.rules.first.contains(&other.recovery_info.guest)
        || serves_guest(other, restore, facts)
        || (restore.recovery_info.owner == other.recovery_info.owner && order(other) < order(restore))
}
