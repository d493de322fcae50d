//! An operator's report that a guest's recovery has failed. The next plan avoids the storage or the node if it lacked
//! room, and otherwise the backup or replica. A backup that nobody has tried stays, unless the report blames it.

use pitlane_model::ids::{CaseId, GuestId, NodeName, Person};
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::PowerState;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{GuestRestore, Outage, OutsideCause, RestoreMethod, RestoreProgress, RestoreResult};
use pitlane_model::state::TurnDecision;

use super::disk_report::parse_disk_report;
use super::facts::RecoveryFacts;
use super::guard_settings::recovery_memory_margin_mib;
use super::outages::record_outage_event;
use super::requests::find_guest_in_open_outage;
use super::skipped_guests::{is_skipped, reopen_guest};
use super::{changed_disks, execution, plan, progress};
use crate::capacity::{last_listed_guest, space_with_reserve};

/// No ID of a storage, a volume or a replication job begins like this.
const FULL_TARGET_PREFIX: &str = "@full/";

pub(super) struct FailureReport<'r> {
    pub guest: GuestId,
    pub reason: &'r str,
    /// The backup or replica that the operator means.
    pub source: Option<&'r str>,
    pub by: &'r Person,
}

/// Has the guest planned again. That also reopens a finished recovery, because a guest may boot with broken disks.
pub(super) fn record_failure_report(
    report: &FailureReport,
    outages: &mut [Outage],
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    let FailureReport { guest, reason, source, by } = *report;
    let view = facts.view;
    let (index, outage) = find_guest_in_open_outage(outages, guest)?;
    renew_discarded_plan(outage, index, source, facts);
    let restore = &outage.lines[index];
    ensure_source_is_planned(restore, source)?;
    execution::requests::ensure_no_job_runs(restore, outage, None, view)?;
    ensure_plan_applies(restore, outage)?;
    if is_skipped(restore) {
        return reopen_guest(outage, index, by, facts, decision);
    }
    match parse_disk_report(reason)? {
        Some(disks) => changed_disks::replan_from_reported_disks(&mut outage.lines[index], &disks, facts)?,
        None => give_up_attempt(outage, index, report, facts)?,
    }
    let event = RecoveryEvent::RestoreMarked {
        guest,
        name: outage.lines[index].recovery_info.name.clone(),
        by: by.clone(),
        mark: "failed".to_owned(),
        reason: reason.to_owned(),
    };
    outage.backups_requested_at = Some(view.now);
    progress::update_restore_estimates(outage, index, facts);
    record_outage_event(outage, event.into(), view, decision);
    Ok(outage.case)
}

/// Fresh backup lists discard the plan before the turn's requests are applied. A report of that turn still counts if
/// the new plan uses what the operator means.
fn renew_discarded_plan(outage: &mut Outage, index: usize, source: Option<&str>, facts: &RecoveryFacts) {
    let restore = &outage.lines[index];
    if restore.has_restore_method() || !restore.progress.is_open() {
        return;
    }
    let stored_outage = facts.view.state.outages.iter().filter(|stored| stored.key() == outage.key());
    let guest = restore.recovery_info.guest;
    let stored = stored_outage.flat_map(|stored| &stored.lines).find(|line| line.recovery_info.guest == guest);
    let meant = source.or_else(|| stored?.restore_plan.attempt_id());
    let next = plan::preview_next_plan(restore, outage, facts);
    if meant.is_some() && next.attempt_id() == meant {
        outage.lines[index].restore_plan = next;
    }
}

fn give_up_attempt(
    outage: &mut Outage,
    index: usize,
    report: &FailureReport,
    facts: &RecoveryFacts,
) -> Result<(), Message> {
    // What a restore of pitlane has left is neither unlocked by hand nor taken for the guest's file.
    let is_cleared_away = execution::can_put_back(&outage.lines[index], outage, facts.view);
    let restore = &mut outage.lines[index];
    let guest = restore.recovery_info.guest;
    let row = facts.view.cluster().map_err(|wait| wait.message())?.guests.get(&guest);
    if let Some(row) = row.filter(|row| row.node != outage.node && row.power == PowerState::Running) {
        return Err(message!("guest {guest} runs on {}; stop it first", row.node));
    }
    if let Some(row) = row.filter(|row| row.lock.as_deref() == Some("create") && !is_cleared_away) {
        return Err(message!(
            "guest {guest} is locked by its restore; if no task runs: {} unlock {guest} on {}",
            row.kind.cli_command(),
            row.node
        ));
    }
    if restore.restore_plan.attempt_id().is_none() {
        return Err(message!(
            "guest {guest} has no plan that could have failed; see [pitlane recovery {}]",
            outage.node
        ));
    }
    let is_backup_blamed = report.source.is_some() || restore.execution.is_backup_reported_damaged(report.reason);
    if !is_backup_blamed && find_untried_backup(restore, facts).is_some() {
        // Fresh lists may have another backup, and the target may have filled up.
        restore.reset_restore_plan();
        return Ok(());
    }
    let avoided_id = id_to_avoid_after_failure(restore, report.reason, facts);
    restore.failed.record(avoided_id);
    changed_disks::adopt_moved_file(restore, facts);
    restore.folder = row.filter(|_| !is_cleared_away).map_or(&restore.folder, |row| &row.node).clone();
    restore.progress = RestoreProgress::Waiting;
    restore.reset_restore_plan();
    execution::requests::give_up_copy(&mut restore.execution, is_cleared_away);
    Ok(())
}

/// A guest that stays on its node has tried no backup or replica, so none may be marked as failed.
fn ensure_plan_applies(restore: &GuestRestore, outage: &Outage) -> Result<(), Message> {
    let is_at_home = restore.progress.result() == Some(RestoreResult::AtHome)
        || (restore.may_be_replanned() && restore.folder == outage.node);
    if !is_at_home || restore.execution.failure.is_some() || outage.affects_guest(&restore.recovery_info) {
        return Ok(());
    }
    let remedy = super::storage_loss::suggest_declaring_loss(restore);
    Err(message!(
        "guest {} stays on {}, whose storages are listed as working; {remedy}",
        restore.recovery_info.guest,
        outage.node
    ))
}

/// Refuses a report about an earlier plan, such as one from a page that was not reloaded.
fn ensure_source_is_planned(restore: &GuestRestore, source: Option<&str>) -> Result<(), Message> {
    if source.is_none() || source == restore.restore_plan.attempt_id() {
        return Ok(());
    }
    let guest = restore.recovery_info.guest;
    Err(message!("the plan for guest {guest} does not use the reported backup or replica; read the current plan first"))
}

fn id_to_avoid_after_failure(restore: &GuestRestore, reason: &str, facts: &RecoveryFacts) -> Option<String> {
    if let Some(target) = find_full_target_id(restore, facts) {
        return Some(target);
    }
    if restore.is_from_backup() && OutsideCause::is_lack_of_room_quoted(reason) {
        // The room is back, or the plan has another target already.
        return None;
    }
    restore.restore_plan.attempt_id().map(str::to_owned)
}

/// The planned backup, if nothing shows that it was tried.
pub(super) fn find_untried_backup(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<String> {
    if !restore.is_from_backup() || !restore.progress.is_open() {
        return None;
    }
    let execution = &restore.execution;
    // After a report, a file that is parked or being put back has moved because of the earlier attempt.
    let is_listed = last_listed_guest(restore.recovery_info.guest, facts.view).is_some();
    let is_left_over = !restore.failed.is_empty() && (!is_listed || execution.parked.is_some());
    let has_moved = !is_left_over && restore.progress != RestoreProgress::Waiting;
    let was_tried = has_moved || execution.has_arrived || execution.failure.is_some();
    if was_tried || find_full_target_id(restore, facts).is_some() {
        return None;
    }
    // If every backup has failed, the plan has one that is given up already.
    restore.restore_plan.attempt_id().filter(|id| !restore.failed.is_avoided(id)).map(str::to_owned)
}

/// The listed backups that were reported as failed, in the order of the reports.
pub(super) fn list_given_up_backups(restore: &GuestRestore) -> Vec<String> {
    let is_listed = |id: &&String| restore.recovery_info.backups.iter().any(|copy| &copy.backup.volume == *id);
    restore.failed.avoided_ids().iter().filter(is_listed).cloned().collect()
}

/// The storage or node that had no room for the guest's restore.
pub(super) fn find_full_target_id(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<String> {
    let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way else { return None };
    let node = restore.restore_plan.target.as_ref()?;
    match restore.execution.failure.as_ref().and_then(|failure| failure.outside_cause) {
        Some(OutsideCause::NoSpace) => Some(full_storage_id(node, to, facts)),
        Some(OutsideCause::NoMemory) => Some(full_node_id(node)),
        Some(OutsideCause::StorageAway) => None,
        None if restore.execution.failure.is_some() => None,
        None if is_storage_seen_too_full(restore, node, to, facts) => Some(full_storage_id(node, to, facts)),
        None => is_node_seen_too_full(restore, node, facts).then(|| full_node_id(node)),
    }
}

/// Pasted commands report no cause. The storage's figures tell it, unless they include the restored disks.
fn is_storage_seen_too_full(restore: &GuestRestore, node: &NodeName, storage: &str, facts: &RecoveryFacts) -> bool {
    let has_arrived = last_listed_guest(restore.recovery_info.guest, facts.view).is_some_and(|row| &row.node == node);
    let free = facts.nodes.get(node).and_then(|row| row.storages.get(storage)?.free);
    !has_arrived
        && !restore.restore_plan.is_overbooked
        && free.is_some_and(|free| free < space_with_reserve(restore.planned_needs().space))
}

/// Whether the memory guard of the pasted commands refuses with the node's present figures.
fn is_node_seen_too_full(restore: &GuestRestore, node: &NodeName, facts: &RecoveryFacts) -> bool {
    let Some(margin_mib) = recovery_memory_margin_mib(restore, facts) else { return false };
    let Some(capacity) = facts.nodes.get(node).and_then(|row| row.capacity) else { return false };
    let free_mib = capacity.memory.saturating_sub(capacity.memory_used) >> 20;
    let needed_mib = (restore.planned_needs().memory >> 20).saturating_add_signed(margin_mib);
    free_mib < needed_mib
}

pub(super) fn full_storage_id(node: &NodeName, storage: &str, facts: &RecoveryFacts) -> String {
    if facts.cluster.is_storage_shared(storage) {
        format!("{FULL_TARGET_PREFIX}storage/{storage}")
    } else {
        format!("{FULL_TARGET_PREFIX}storage/{storage}/{node}")
    }
}

pub(super) fn full_node_id(node: &NodeName) -> String {
    format!("{FULL_TARGET_PREFIX}node/{node}")
}

pub(super) fn is_full_target_id(id: &str) -> bool {
    id.starts_with(FULL_TARGET_PREFIX)
}
