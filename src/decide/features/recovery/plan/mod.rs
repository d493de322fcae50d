//! Chooses a restore plan for each guest of an outage, and the order in which the guests are recovered.
//!
//! In: the saved recovery info and the members as observed (`facts`), and a real or hypothetical outage.
//! Out: each guest's method, backup, target and expected time. It sends nothing, and may use `guest_identity`.

mod backup_reading;
mod backups;
mod capacity;
mod chosen_backup;
mod descriptions;
mod facts;
mod failed_attempts;
mod forecast;
mod ha_restarts;
mod memory_margin;
mod node_loss;
mod owners;
mod rates;
mod replanning;
mod restore_planner;
mod saved_guest;
mod script_use;
mod second_outage;
mod storage_loss;
mod warnings;

use std::collections::BTreeMap;
use std::time::Duration;

pub use backup_reading::backup_lists_requested_at;
pub(crate) use backup_reading::is_test_waiting_for_backups;
pub(super) use backup_reading::{
    is_backup_reading_due, is_waiting_for_backups, notes_on_backup_list_freshness, test_rules_if_enabled,
    update_wait_for_backup_lists, waiting_for_backups_view,
};
pub(super) use backups::find_backups_sharing_damage;
pub(super) use backups::{
    BackupChoice, BackupFlaw, BackupOwner, BackupOwnership, BackupStores, GuestBackupSchedule, LostResources,
    OverdueBackup, backup_job_finding, jobs_selecting_guest, why_storages_hidden,
};
pub(super) use capacity::RecoveryCapacity;
pub(super) use chosen_backup::has_unusable_disks;
use chosen_backup::plan_chosen_restore;
pub use descriptions::{
    DescriptionRead, DescriptionReadPlan, DescriptionSource, guessed_backups_in_outages, plan_description_reads,
    record_description, retry_failed_descriptions,
};
pub(super) use descriptions::{
    add_description_of_restored_backup, guessed_content_finding, replan_with_new_descriptions,
};
pub(super) use facts::{RecoveryFacts, can_node_reach_volume, config_path, node_can_use_storage};
pub(super) use failed_attempts::{find_full_target, find_untried_backup, list_given_up_backups};
pub(super) use forecast::{
    HA_RESTART_TIMEOUT, RecoveryForecast, RestoreLane, forecast_recovery, must_wait_for_other_restore, restore_lanes,
    serves_guest, storages_used_by,
};
pub(super) use memory_margin::{recovery_memory_margin_mib, to_mib};
use node_loss::backdate_data_to_storage_server_replica;
pub(super) use node_loss::{NodeLosses, save_cluster_layout, storages_served_on};
pub(super) use owners::{fill_missing_owners, unowned_guests};
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{GuestRestore, NodeAvailability, Outage, RestoreMethod, RestorePlan};
use pitlane_model::time::Time;
pub(super) use rates::RestoreTestIndex;
pub(super) use rates::{estimate_guest_restore_time, estimate_restore_time, restore_time_at_rate};
pub(super) use replanning::improve_waiting_plans;
pub(super) use restore_planner::{
    RestorePlanner, firmware_state_finding, round_recovery_time, set_restore_time, start_time,
};
pub(super) use saved_guest::guest_info_at_outage_start;
pub(super) use script_use::{OBSERVE_ONLY, read_jobs_of, reported_status, why_script_is_not_used};
pub(super) use second_outage::{
    describe_newer_disks, describe_older_disks, failed_target, find_unstarted_restore, forget_superseded_recoveries,
    has_failed_again, is_being_restored_to_working_storage,
};
pub(super) use storage_loss::{
    find_storages_declared_elsewhere, is_incident_shared, record_disks_intact_at_home, suggest_declaring_loss,
};
pub(super) use warnings::{faults_of_targets, find_plan_warnings};

use crate::rules::capacity::space_with_reserve;

/// Returns a planned outage, as if the node had died when the recovery catalog was last read.
pub(crate) fn hypothetical_outage(node: &NodeName, capacity: &RecoveryCapacity, facts: &RecoveryFacts) -> Outage {
    let at = facts.cluster.read_at.unwrap_or(facts.view.now);
    let on_node = facts.guests.values().filter(|recovery_info| &recovery_info.node == node && !recovery_info.template);
    let mut outage = Outage {
        availability: NodeAvailability::newly_offline(at),
        lines: on_node.cloned().map(GuestRestore::new).collect(),
        ..Outage::new(node.clone(), at)
    };
    add_missing_restore_plans(&mut outage, &mut capacity.clone(), facts, true);
    outage
}

/// Finds restore plans for the guests that have none. Existing plans stay unchanged, because an operator may be running
/// their commands. `card_cache` replays the two passes of this function, so a change here must be made there too.
pub(crate) fn add_missing_restore_plans(
    outage: &mut Outage,
    capacity: &mut RecoveryCapacity,
    facts: &RecoveryFacts,
    should_reorder_guests: bool,
) {
    let loss = facts.loss_in_outage(outage);
    let at = outage.since;
    let offline = outage.is_node_offline();
    let needs_plan = |restore: &GuestRestore| restore.progress.is_open() && !restore.has_restore_method();

    if should_reorder_guests {
        // Capacity goes to the guests in order, but the order depends on the restore times. So each guest is first
        // planned as if it were alone.
        let alone = |restore: &GuestRestore| {
            if needs_plan(restore) {
                find_restore_plan(restore, &loss, at, offline, capacity, facts)
            } else {
                restore.restore_plan.clone()
            }
        };
        let ways: Vec<_> = outage.lines.iter().map(alone).collect();
        outage.lines = sort_for_recovery(std::mem::take(&mut outage.lines).into_iter().zip(ways).collect(), facts);
    }

    for restore in outage.lines.iter_mut().filter(|restore| needs_plan(restore)) {
        let best = find_restore_plan(restore, &loss, at, offline, capacity, facts);
        restore.restore_plan = approved_plan_if_still_good(restore, &best, capacity).unwrap_or(best);
        capacity.reserve_capacity_for_open_restore(restore);
    }
}

/// The plan that the guest would get if it were planned again now, beside the outage's other guests.
pub(super) fn preview_next_plan(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> RestorePlan {
    let mut capacity = RecoveryCapacity::new(facts);
    for other in outage.lines.iter().filter(|other| other.recovery_info.guest != restore.recovery_info.guest) {
        capacity.reserve_capacity_for_open_restore(other);
    }
    find_restore_plan(restore, &facts.loss_in_outage(outage), outage.since, outage.is_node_offline(), &capacity, facts)
}

pub(super) fn find_restore_plan(
    restore: &GuestRestore,
    loss: &LostResources,
    outage_start: Time,
    is_node_offline: bool,
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts,
) -> RestorePlan {
    let planner = RestorePlanner {
        recovery_info: &restore.recovery_info,
        loss,
        at: restore.failure_time(outage_start),
        failed: restore.failed.avoided(),
        capacity,
        facts,
    };
    let mut plan = choose_restore_plan(restore, is_node_offline, &planner);
    let guest = &restore.recovery_info;
    for disk in &guest.setup.disks {
        // For each disk that the plan gives up, note a backup that still holds it, so that an operator can choose that.
        if plan.unrecovered_disks.contains(&disk.key)
            && let Some(copy) = planner.choose_backup().newest_backup_with(disk, guest)
        {
            plan.backups_of_lost_disks.insert(disk.key.clone(), copy.backup.volume.clone());
        }
    }
    plan
}

fn choose_restore_plan(restore: &GuestRestore, is_node_offline: bool, planner: &RestorePlanner) -> RestorePlan {
    let RestorePlanner { loss, facts, .. } = *planner;
    let best = planner.best_plan(restore.recovery_info.ha && is_node_offline);
    // The outage may have changed since the choice, so that the guest needs no backup.
    if let Some(choice) = &restore.chosen_backup
        && best.way != RestoreMethod::Ha
        && has_unusable_disks(restore, loss, facts)
        && let Some(chosen) = plan_chosen_restore(choice, planner)
    {
        return chosen;
    }

    let way = backdate_data_to_storage_server_replica(best, &restore.recovery_info, loss, facts);
    if let Some(again) = plan_with_full_targets(&way, planner) {
        return again;
    }

    // Only if failed attempts have ruled out every way are they ignored, so that the operator can try again.
    if planner.failed.is_empty() || !matches!(way.way, RestoreMethod::None { .. }) {
        return way;
    }
    let mut again = RestorePlanner { failed: &[], ..*planner }.best_plan(false);
    again.notes.insert(0, "every copy has failed, so this is the best one again".to_owned());
    again
}

/// A target that had no room is tried again if no other fits, because an operator may have made room there.
fn plan_with_full_targets(best_elsewhere: &RestorePlan, planner: &RestorePlanner) -> Option<RestorePlan> {
    let fits_elsewhere = best_elsewhere.target.is_some() && best_elsewhere.obstacle.is_none();
    let failed_copies: Vec<_> = planner.failed.iter().filter(|attempt| attempt.source().is_some()).cloned().collect();
    let was_any_target_full = failed_copies.len() < planner.failed.len();
    if fits_elsewhere || !was_any_target_full {
        return None;
    }
    let mut again = RestorePlanner { failed: &failed_copies, ..*planner }.best_plan(false);
    again
        .notes
        .insert(0, "an earlier attempt lacked space or memory, and no other target fits; make room first".to_owned());
    (again.target.is_some() || failed_copies.is_empty()).then_some(again)
}

/// Sorts the guests into the order of recovery. HA guests come first, then the guests that the recovery itself needs,
/// then the customers' guests. Customers are ordered by promised recovery time, then by total duration. One customer's
/// guests go by start order, then by duration. Guests that were off come last.
fn sort_for_recovery(mut restores: Vec<(GuestRestore, RestorePlan)>, facts: &RecoveryFacts) -> Vec<GuestRestore> {
    let takes = |way: &RestorePlan| way.takes.map_or(Duration::MAX, |takes| takes.0);
    let mut totals = BTreeMap::new();
    for (restore, way) in
        restores.iter().filter(|(restore, way)| restore.recovery_info.was_running && way.target.is_some())
    {
        let total: &mut Duration = totals.entry(restore.recovery_info.owner.clone()).or_default();
        *total = total.saturating_add(takes(way));
    }

    restores.sort_by_cached_key(|(GuestRestore { recovery_info, .. }, way)| {
        let serves = facts.servers.values().any(|server| server.guest == recovery_info.guest);
        let needed = facts
            .rules
            .first
            .iter()
            .position(|first| *first == recovery_info.guest)
            .or(serves.then_some(facts.rules.first.len()));
        let promise = facts.rules.promised_recovery_time(recovery_info).map_or(Duration::MAX, |within| within.0);
        let customer = (
            promise,
            recovery_info.owner.is_none(),
            totals.get(&recovery_info.owner).copied(),
            recovery_info.owner.clone(),
        );
        let own = (
            recovery_info.setup.start_order.unwrap_or(u32::MAX),
            takes(way),
            recovery_info.setup.backup_bytes(),
            recovery_info.guest,
        );
        (!recovery_info.was_running, way.way != RestoreMethod::Ha, needed.unwrap_or(usize::MAX), customer, own)
    });

    restores.into_iter().map(|(restore, _)| restore).collect()
}

/// Returns the approved plan if it uses the same backup or replica as `new_plan`, and its target still fits. A guest is
/// planned again whenever its backups change, and the freest node is another one each time that a guest arrives.
pub(crate) fn approved_plan_if_still_good(
    restore: &GuestRestore,
    new_plan: &RestorePlan,
    capacity: &RecoveryCapacity,
) -> Option<RestorePlan> {
    let approved = restore.execution.approved.as_ref()?;
    let has_room = match (&approved.way, &approved.target) {
        (RestoreMethod::Restore { to, .. }, Some(target)) => {
            let needed = restore.recovery_info.needs_of_plan(approved).space;
            capacity.free_storage_bytes(target, to).is_some_and(|free| free >= space_with_reserve(needed))
        }
        _ => true,
    };
    let is_same_copy = std::mem::discriminant(&approved.way) == std::mem::discriminant(&new_plan.way)
        && (approved.backup_or_replica_id(), &approved.unrecovered_disks)
            == (new_plan.backup_or_replica_id(), &new_plan.unrecovered_disks);
    let as_approved = GuestRestore { restore_plan: approved.clone(), ..restore.clone() };
    // The backup may have been read since the approval, and need a device or a bridge.
    let has_new_obstacle = as_approved.is_from_backup() && capacity.is_target_unfit_for_backup(&as_approved);
    (is_same_copy && has_room && !has_new_obstacle && capacity.is_target_still_usable(&as_approved))
        .then_some(as_approved.restore_plan)
}
