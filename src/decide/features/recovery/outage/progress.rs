//! Tracks an outage through the cluster's resource list: what is broken, which guests are affected, and how far each
//! recovery has come.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::observed::{ClusterSnapshot, Guest, PowerState};
use pitlane_model::recovery::{
    DataState, GuestRestore, NodeAvailability, Outage, RestoreMethod, RestoreProgress, RestoreResult,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::{Period, Time, age_at};

use super::deviations::{record_actual_disks, record_actual_target};
use super::work_by_hand::is_file_moved_without_data;
use crate::features::recovery::execution::{is_leftover_of_other_outage, record_further_lost_disks};
use crate::features::recovery::plan::{
    RecoveryFacts, add_description_of_restored_backup, find_storages_declared_elsewhere, guest_info_at_outage_start,
    is_being_restored_to_working_storage, replan_with_new_descriptions, restore_time_at_rate, set_restore_time,
};
use crate::rules::placement::storages::inactive_storages;
use crate::view::Reading;

/// How long a guest must be listed as running to count as recovered. A moved guest keeps its last status from the dead
/// node until its new node reports, and nodes report every 10 s.
const MIN_RUNNING_TIME: Duration = Duration::from_secs(20);
/// The shortest restore whose duration is measured. Turns are 10 s apart, which is too coarse to time a shorter one.
const MIN_MEASURED_RESTORE: Duration = Duration::from_secs(60);
/// If the node was not observed for longer than this, it may have been back in between.
pub(crate) const MAX_OBSERVATION_GAP: Duration = Duration::from_secs(600);

pub(crate) fn update_outage(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let now = facts.view.now;
    let is_current = !outage.only_failback_remains();
    if is_current {
        record_observation_time(outage, now);
        if !outage.is_node_offline() {
            let shared = find_storages_declared_elsewhere(outage, facts);
            outage.storages_declared_lost.extend(shared);
        }
        update_outage_cause(outage, cluster, facts);
    }

    for n in 0..outage.lines.len() {
        // A guest is affected while its node is offline or one of its storages is lost.
        let hit = outage.affects_guest(&outage.lines[n].recovery_info);
        let listed = cluster.guests.get(&outage.lines[n].recovery_info.guest);
        let only_moved =
            listed.filter(|row| hit && is_file_moved_without_data(&outage.lines[n], row, outage, facts.view));
        let restore = &mut outage.lines[n];
        if let Some(listed) = only_moved {
            restore.config_node = listed.node.clone();
            restore.progress = RestoreProgress::Waiting;
        }

        let was_off = !restore.recovery_info.was_running;
        let is_skipped = !was_off && restore.progress.result() == Some(RestoreResult::Skipped);
        let recovered = if is_skipped {
            track_skipped_guest(restore, hit, cluster, facts)
        } else if is_current {
            update_restore_progress(restore, hit, cluster, facts)
        } else {
            None
        };

        let Some(row) = recovered else { continue };
        let guest = restore.recovery_info.guest;
        let name = restore.recovery_info.name.clone();
        let failed_at = restore.failure_time(outage.since);
        let down = Period::rounded_up_to_minutes(age_at(restore.recovered_at().unwrap_or(now), failed_at));
        let what = JournalEvent::Recovery(RecoveryEvent::GuestRecovered {
            guest,
            name,
            node: row.node.clone(),
            down,
            was_off,
        });
        decision.notes.extend(outage.response.is_reported().then_some(JournalEntry {
            at: now,
            case: outage.case,
            what,
        }));
        update_restore_estimates(outage, n, facts);
    }

    for restore in &mut outage.lines {
        record_actual_disks(restore, outage.since, facts);
        record_further_lost_disks(restore, facts);
    }
}

fn record_observation_time(outage: &mut Outage, now: Time) {
    let unseen = age_at(now, outage.seen_at);
    if unseen > MAX_OBSERVATION_GAP {
        outage.availability.restart_offline_period(now);
    }
    // Renewing the time in every turn would rewrite the stored outage each time.
    if unseen > MAX_OBSERVATION_GAP / 5 {
        outage.seen_at = now;
    }
}

pub(crate) fn update_outage_cause(outage: &mut Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) {
    let now = facts.view.now;
    let was_offline = outage.is_node_offline();
    let storages_before = outage.storages.clone();

    if cluster.is_online(&outage.node) {
        // The node is back after being offline, so a storage that an operator declared lost may have been repaired.
        // Only the declarations on other nodes still count.
        if was_offline {
            outage.storages_declared_lost = find_storages_declared_elsewhere(outage, facts);
        }
        outage.availability = NodeAvailability::Online;
        update_failed_storages(outage, cluster, facts);
    } else if !was_offline {
        outage.availability = NodeAvailability::newly_offline(now);
    }
    outage.storages.extend(outage.storages_declared_lost.clone());

    let is_offline = outage.is_node_offline();
    let have_storages_changed = outage.storages != storages_before;
    let has_cause_changed = is_offline != was_offline || have_storages_changed;
    let has_further_storage_failed = !outage.storages.is_subset(&storages_before);
    let has_new_failure = !was_offline && (is_offline || has_further_storage_failed);
    if has_cause_changed && outage.is_cause_present() {
        reset_unstarted_plans(outage);
        outage.backups_requested_at = Some(now);
        if has_new_failure {
            outage.unpaged_since.get_or_insert(now);
        }
    }

    // Once the outage is over, add no guests because of a storage that only an operator declared lost. That storage may
    // have been repaired since.
    let is_cause_only_declared = !is_offline && outage.storages == outage.storages_declared_lost;
    if outage.guests_settled_at.is_some() && is_cause_only_declared && !have_storages_changed {
        return;
    }
    let is_later_failure = has_new_failure && !outage.lines.is_empty();
    add_affected_guests(outage, is_later_failure.then_some(now), cluster, facts);
}

/// Notes which of the storages that its guests use are inactive on a node that is online.
fn update_failed_storages(outage: &mut Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) {
    let reports_status = cluster.nodes.get(&outage.node).is_some_and(|listed| listed.capacity.is_some());
    if !reports_status {
        // The node's status daemon hangs. Its storages only looked inactive because their status expired before the
        // node's did.
        if !outage.response.is_reported() {
            outage.storages.clear();
        }
        return;
    }

    let on_node = cluster.guests_on(&outage.node).filter_map(|(id, _)| facts.guests.get(id));
    let in_outage = outage.lines.iter().map(|restore| &restore.recovery_info);
    let used: BTreeSet<_> =
        on_node.chain(in_outage).flat_map(|recovery_info| recovery_info.setup.disk_storages()).collect();
    outage.storages = &inactive_storages(&outage.node, cluster) & &used;
}

/// Adds a `GuestRestore` for each affected guest. A guest that had recovered and is affected again gets a new one.
fn add_affected_guests(outage: &mut Outage, joined_at: Option<Time>, cluster: &ClusterSnapshot, facts: &RecoveryFacts) {
    let node = outage.node.clone();
    for (id, row) in cluster.guests_on(&node) {
        let recovery_info = guest_info_at_outage_start(*id, row, facts);
        let known = outage.find_restore(*id).is_some_and(|restore| {
            restore.execution.has_unfinished_changes()
                || !matches!(restore.progress.result(), Some(RestoreResult::AtHome | RestoreResult::Elsewhere))
        });
        let belongs_to_other_outage = is_leftover_of_other_outage(*id, row, facts.view)
            || is_being_restored_to_working_storage(*id, outage, facts.view);

        if !known && !belongs_to_other_outage && !recovery_info.template && outage.affects_guest(&recovery_info) {
            if recovery_info.was_running {
                outage.response.reopen();
            }

            // Without a new failure, the downtime counts from the start of the outage, and includes the earlier one.
            let earlier =
                outage.find_restore(*id).filter(|restore| joined_at.is_some() && restore.recovery_info.was_running);
            let promised = facts.rules.promised_recovery_time(&recovery_info);
            let outcome = earlier.map(|restore| restore.to_outcome(outage.since, promised));
            outage.earlier_outcomes.extend(outcome);

            outage.lines.retain(|restore| restore.recovery_info.guest != *id);
            let mut debts = facts.view.state.cases.iter().filter_map(|case| case.owed.guests.get(id));
            // A visitor is here only because a case has moved it off its own node. The failback leaves it out.
            let is_visitor = debts.any(|debt| debt.home != node);
            outage.lines.push(GuestRestore { is_visitor, joined_at, ..GuestRestore::new(recovery_info) });
        }
    }
}

pub(crate) fn reset_unstarted_plans(outage: &mut Outage) {
    outage.lines.iter_mut().filter(|restore| restore.may_be_replanned()).for_each(GuestRestore::reset_restore_plan);
}

/// A skipped guest stays skipped until it counts as recovered by the same rule as any other. In that turn, this returns
/// the guest as Proxmox lists it.
fn track_skipped_guest<'c>(
    restore: &mut GuestRestore,
    is_affected: bool,
    cluster: &'c ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Option<&'c Guest> {
    let mut reopened = restore.clone();
    reopened.progress.reopen_if_skipped();
    let recovered = update_restore_progress(&mut reopened, is_affected, cluster, facts);
    if let RestoreProgress::Ended { running_since, .. } = &mut restore.progress {
        *running_since = reopened.progress.running_since();
    }
    // The ID of a guest that was given up may have gone to a new guest.
    let listed = recovered.filter(|listed| sanitize_name(&listed.name) == restore.recovery_info.name)?;
    let has_moved_since = restore.progress.started_at().is_none() && reopened.progress.started_at().is_some();
    if has_moved_since && reopened.is_from_backup() {
        // A skipped guest has no commands, so the operator may have taken any backup.
        reopened.restore_plan.data = DataState::Unknown;
    }
    *restore = reopened;
    Some(listed)
}

/// Updates one guest's progress. A restore ends when the guest has looked recovered for `MIN_RUNNING_TIME`. Only in
/// that turn is the guest returned, as Proxmox lists it.
fn update_restore_progress<'c>(
    restore: &mut GuestRestore,
    is_affected: bool,
    cluster: &'c ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Option<&'c Guest> {
    let now = facts.view.now;
    let listed = cluster.guests.get(&restore.recovery_info.guest);
    let is_at_home = listed.is_some_and(|guest| guest.node == restore.recovery_info.node);
    if !restore.progress.may_be_replanned() {
        add_description_of_restored_backup(restore, facts);
    }

    if !restore.progress.is_open() {
        if let Some(guest) = listed {
            correct_result_if_running_at_home(restore, guest, is_affected);
        }
        return None;
    }

    // Somebody restores a backup although the plan uses none, so the age of the data is unknown.
    if listed.is_some_and(is_locked_by_restore) && !restore.is_from_backup() {
        restore.restore_plan.data = DataState::Unknown;
    }

    // A move by HA, or back home, does not begin the recovery.
    if let Some(guest) = listed
        && (guest.ha || is_at_home)
    {
        restore.config_node = guest.node.clone();
    }
    let has_begun = listed.is_none_or(|guest| is_locked_by_restore(guest) || guest.node != restore.config_node);
    let started_at = if has_begun { Some(restore.progress.started_at().unwrap_or(now)) } else { None };
    if !has_begun && !restore.execution.has_unfinished_changes() {
        reset_plan_if_stale(restore, listed.is_some_and(|guest| guest.ha), facts);
    }

    let Some(guest) = listed.filter(|guest| looks_recovered(guest, restore, is_affected, cluster, facts)) else {
        restore.progress = RestoreProgress::unfinished_from_times(started_at, None);
        return None;
    };
    let since = restore.progress.running_since().unwrap_or(now);
    restore.progress = RestoreProgress::Running { started_at, since };
    if age_at(now, since) < MIN_RUNNING_TIME {
        return None;
    }

    let result = if is_at_home { RestoreResult::AtHome } else { RestoreResult::Elsewhere };
    restore.progress.end_with(result, since);
    record_actual_target(restore, &guest.node);
    Some(guest)
}

/// A restore that has ended changes only if its guest, which never left, runs at home again.
fn correct_result_if_running_at_home(restore: &mut GuestRestore, guest: &Guest, is_affected: bool) {
    let RestoreProgress::Ended { result, started_at: None, .. } = &mut restore.progress else { return };
    let runs_at_home = guest.node == restore.recovery_info.node && guest.power == PowerState::Running;
    if runs_at_home && !is_affected && *result != RestoreResult::Elsewhere {
        *result = RestoreResult::AtHome;
    }
}

fn is_locked_by_restore(guest: &Guest) -> bool {
    guest.lock.as_deref() == Some("create")
}

fn looks_recovered(
    guest: &Guest,
    restore: &GuestRestore,
    is_affected: bool,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> bool {
    if !cluster.is_online(&guest.node) || is_locked_by_restore(guest) {
        return false;
    }
    let is_at_home = guest.node == restore.recovery_info.node;

    if !restore.recovery_info.was_running {
        // A failed restore also leaves a stopped guest, so an operator has to mark a pasted restore as done.
        let is_data_complete = !restore.is_from_backup() || restore.execution.finished_at.is_some();
        return !is_at_home && is_data_complete;
    }

    if is_at_home && is_affected {
        return false;
    }
    if guest.ha && guest_ha_state(restore.recovery_info.guest, facts) != Some("started") {
        return false;
    }
    guest.power == PowerState::Running
}

/// Discards the plan of a recovery that has not begun if HA gives up on the guest or its backups change.
fn reset_plan_if_stale(restore: &mut GuestRestore, is_ha_managed: bool, facts: &RecoveryFacts) {
    if restore.recovery_info.ha
        && (!is_ha_managed || guest_ha_state(restore.recovery_info.guest, facts) == Some("error"))
    {
        restore.recovery_info.ha = false;
        restore.reset_restore_plan();
    }
    if let Some(newer) =
        facts.guests.get(&restore.recovery_info.guest).filter(|newer| newer.backups != restore.recovery_info.backups)
    {
        restore.recovery_info.backups.clone_from(&newer.backups);
        if restore.is_from_backup() {
            restore.reset_restore_plan();
        }
    }
    replan_with_new_descriptions(restore, facts);
}

pub(crate) fn guest_ha_state<'a>(guest: GuestId, facts: &RecoveryFacts<'a>) -> Option<&'a str> {
    facts
        .view
        .ha_status()
        .if_known("the guest does not count as recovered")?
        .services
        .get(&guest)
        .map(|service| service.state.as_str())
}

/// Re-estimates the open restores from the measured rate of finished ones between the same storages. Time in which
/// several restores ran counts once.
pub(crate) fn update_restore_estimates(outage: &mut Outage, ended_index: usize, facts: &RecoveryFacts) {
    let pair = |restore: &GuestRestore| match &restore.restore_plan.way {
        RestoreMethod::Restore { from, to, .. } => Some((from.clone(), to.clone())),
        _ => None,
    };
    let Some(storages) = pair(&outage.lines[ended_index]) else { return };

    let (over, open): (Vec<_>, Vec<_>) = outage
        .lines
        .iter_mut()
        .filter(|restore| pair(restore).as_ref() == Some(&storages))
        .partition(|restore| !restore.progress.is_open());

    let spans = over.iter().filter_map(|restore| {
        Some((
            restore.progress.started_at().filter(|at| facts.view.is_cluster_watched_continuously_since(*at))?,
            restore.recovered_at()?,
            restore.planned_needs().copied_bytes,
        ))
    });
    let mut until = Time::MIN;
    let mut took = Duration::ZERO;
    let mut bytes = 0_u64;
    let mut spans: Vec<_> = spans.collect();
    spans.sort();
    for (began, ended, size) in spans {
        took += age_at(ended, began.max(until));
        until = until.max(ended);
        bytes = bytes.saturating_add(size);
    }

    if took >= MIN_MEASURED_RESTORE && bytes > 0 {
        for restore in open {
            let copied_bytes = restore.planned_needs().copied_bytes;
            set_restore_time(
                &mut restore.restore_plan,
                restore_time_at_rate(copied_bytes, bytes / took.as_secs(), "as measured in this outage"),
                facts.rules,
            );
        }
    }
}
