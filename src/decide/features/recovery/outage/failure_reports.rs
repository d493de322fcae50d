//! An operator's report that a guest's recovery has failed, after which the guest is planned again. A backup that
//! nobody has tried stays, unless the report blames it.

use pitlane_model::ids::{CaseId, GuestId, Person};
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::PowerState;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{FailedAttempt, GuestRestore, Outage, OutsideCause, RestoreProgress, RestoreResult};
use pitlane_model::state::TurnDecision;

use super::progress::update_restore_estimates;
use super::requests::find_guest_in_open_outage;
use super::skipped_guests::{is_skipped, reopen_guest};
use crate::features::recovery::execution::{
    adopt_moved_file, can_put_back, ensure_no_job_runs, give_up_copy, replan_from_reported_disks,
};
use crate::features::recovery::notices::record_outage_event;
use crate::features::recovery::plan::{
    RecoveryFacts, find_full_target, find_untried_backup, preview_next_plan, suggest_declaring_loss,
};
use crate::features::recovery::printed::parse_disk_report;

pub(crate) struct FailureReport<'r> {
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
    ensure_no_job_runs(restore, outage, None, view)?;
    ensure_plan_applies(restore, outage)?;

    // For a skipped guest, the report only takes it back into the recovery.
    if is_skipped(restore) {
        return reopen_guest(outage, index, by, facts, decision);
    }

    match parse_disk_report(reason)? {
        Some(disks) => replan_from_reported_disks(&mut outage.lines[index], &disks, facts)?,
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
    update_restore_estimates(outage, index, facts);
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
    let next = preview_next_plan(restore, outage, facts);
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
    let is_cleared_away = can_put_back(&outage.lines[index], outage, facts.view);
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

    let attempt = classify_failure(restore, report.reason, facts);
    restore.failed.record(attempt);
    adopt_moved_file(restore, facts);
    if !is_cleared_away && let Some(row) = row {
        restore.config_node = row.node.clone();
    }
    restore.progress = RestoreProgress::Waiting;
    restore.reset_restore_plan();
    give_up_copy(&mut restore.execution, is_cleared_away);
    Ok(())
}

/// A guest that stays on its node has tried no backup or replica, so none may be marked as failed.
fn ensure_plan_applies(restore: &GuestRestore, outage: &Outage) -> Result<(), Message> {
    let is_at_home = restore.progress.result() == Some(RestoreResult::AtHome)
        || (restore.may_be_replanned() && restore.config_node == outage.node);
    if !is_at_home || restore.execution.failure.is_some() || outage.affects_guest(&restore.recovery_info) {
        return Ok(());
    }
    let remedy = suggest_declaring_loss(restore);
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

fn classify_failure(restore: &GuestRestore, reason: &str, facts: &RecoveryFacts) -> Option<FailedAttempt> {
    if let Some(target) = find_full_target(restore, facts) {
        return Some(target);
    }
    if restore.is_from_backup() && OutsideCause::is_lack_of_room_quoted(reason) {
        // The room is back, or the plan has another target already.
        return None;
    }
    restore.restore_plan.attempt_id().map(|id| FailedAttempt::Source(id.to_owned()))
}
