//! Operators' requests to approve, retry and stop a recovery that pitlane carries out.

use pitlane_model::ids::{CaseId, GuestId, Person, PlanHash};
use pitlane_model::message::{Message, message};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{
    ExecutionEvent, GuestExecution, GuestRestore, JobPurpose, JobRun, Outage, RecoveryApproval, RestorePlan,
    RestoreResult,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_guest_ids;

use super::notices::record_execution_event;
use super::offer::{ensure_approvable, guest_ids, guests_awaiting_approval, hash_of_offer};
use crate::features::recovery::plan::{RecoveryFacts, reported_status, why_script_is_not_used};
use crate::rules::approval::{ApprovalRule, Approvers};
use crate::rules::node_off::may_run_recovery_commands;
use crate::view::{DecisionView, Reading};

/// An approval that fits the plan. It is recorded after the recovery has been begun.
pub(crate) struct CheckedApproval {
    hash: PlanHash,
    plans: Vec<(GuestId, RestorePlan)>,
    approvers: Approvers,
}

/// Compares the hash with the stored plan, which is the one that the operator saw. If this turn plans a guest
/// differently, its approval is withdrawn before anything is begun.
pub(crate) fn check_approval(
    outage: &Outage,
    hash_prefix: &PlanHash,
    approver: &Person,
    facts: &RecoveryFacts,
) -> Result<CheckedApproval, Message> {
    let node = &outage.node;
    ensure_approvable(outage, facts)?;
    let stored = facts.view.state.outages.iter().find(|stored| stored.key() == outage.key());
    let shown = stored.filter(|stored| stored.execution.approvals == outage.execution.approvals).unwrap_or(outage);
    let guests = guests_awaiting_approval(shown, facts);
    if guests.is_empty() {
        let by =
            outage.execution.approvals.last().map(|last| format!("{} has approved the plan already, and ", last.by));
        return Err(message!(
            "{}no guest waits for an approval; see [pitlane recovery {node}]",
            by.unwrap_or_default()
        ));
    }
    let hash = hash_of_offer(shown, &guests, facts);
    hash.verify_starts_with(hash_prefix.as_str()).map_err(|why| message!("{why}: [pitlane recovery {node}]"))?;
    let rule = ApprovalRule::for_recovery(node, facts.view);
    let approvers = rule.approve(first_approver_of(&hash, outage), approver).map_err(|why| why.to_string())?;
    let plans = guests.iter().map(|restore| (restore.recovery_info.guest, restore.restore_plan.clone())).collect();
    Ok(CheckedApproval { hash, plans, approvers })
}

pub(super) fn first_approver_of<'o>(hash: &PlanHash, outage: &'o Outage) -> Option<&'o Person> {
    outage.execution.first_approval.as_ref().filter(|(_, approved)| approved == hash).map(|(by, _)| by)
}

pub(crate) fn record_approval(
    outage: &mut Outage,
    CheckedApproval { hash, plans, approvers }: CheckedApproval,
    approver: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let by = approver.clone();
    let Approvers::Complete { by: first, second } = approvers else {
        outage.execution.first_approval = Some((by.clone(), hash.clone()));
        return record_execution_event(outage, ExecutionEvent::FirstApproval { by, hash }, facts, decision);
    };
    let first_approver = second.is_some().then(|| first.clone());
    for restore in &mut outage.lines {
        if let Some((_, plan)) = plans.iter().find(|(guest, _)| *guest == restore.recovery_info.guest) {
            restore.execution.withdraw_approval();
            restore.execution.approved = Some(plan.clone());
            restore.execution.has_single_approver = second.is_none();
            restore.execution.is_offer_announced = false;
        }
    }
    outage.execution.first_approval = None;
    outage.execution.approvals.push(RecoveryApproval { by: first, second, at: facts.view.now, hash: hash.clone() });
    let guests = plans.into_iter().map(|(guest, _)| guest).collect();
    record_execution_event(
        outage,
        ExecutionEvent::Approved { by, first: first_approver, hash, guests },
        facts,
        decision,
    );
}

pub(crate) fn retry_guest(
    outages: &mut [Outage],
    guest: GuestId,
    operator: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    if let Some(why) = why_script_is_not_used(facts.view) {
        return Err(why);
    }

    let has_failed =
        |restore: &GuestRestore| restore.recovery_info.guest == guest && restore.execution.failure.is_some();
    let found = outages.iter_mut().rev().find_map(|outage| Some((outage.lines.iter().position(has_failed)?, outage)));
    let (index, outage) = found.ok_or_else(|| {
        message!("guest {guest} has no failed job to repeat; [pitlane recovery NODE] shows what it waits for")
    })?;

    let restore = &mut outage.lines[index];
    restore.execution.failure = None;
    // A move that was interrupted may not have happened.
    let listed = facts
        .view
        .cluster()
        .if_known("the next job looks where the guest is")
        .and_then(|cluster| cluster.guests.get(&guest));
    restore.execution.was_placed_by_job &=
        listed.is_none_or(|row| Some(&row.node) == restore.restore_plan.target.as_ref());

    let event = ExecutionEvent::Retried { by: operator.clone(), guest, name: restore.recovery_info.name.clone() };
    record_execution_event(outage, event, facts, decision);
    Ok(outage.case)
}

pub(crate) fn withdraw_approval_of_queued_guests(
    outage: &mut Outage,
    operator: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    let mut guests = Vec::new();
    let is_evidence_lost = outage.is_node_offline() && !may_run_recovery_commands(outage, facts.view);
    for restore in &mut outage.lines {
        let execution = &mut restore.execution;
        // Without the approval, the gate has a job that it holds back cancelled.
        let is_start_held = |run: &JobRun| is_evidence_lost && (run.steps_done.is_none() || !run.later.is_empty());
        // A guest that an operator has asked to retry is queued too, while its file is still being put back.
        let is_begun =
            execution.run.as_ref().is_some_and(|run| run.purpose == JobPurpose::Recover && !is_start_held(run));
        if execution.approved.is_some() && !is_begun && execution.finished_at.is_none() && execution.failure.is_none() {
            execution.withdraw_approval();
            // The operator has stopped the guest on purpose, so no page asks for a new approval.
            execution.is_offer_announced = true;
            guests.push(restore.recovery_info.guest);
        }
    }

    if outage.execution.first_approval.take().is_none() && guests.is_empty() {
        let node = &outage.node;
        return Err(message!(
            "no approved guest of {node} waits for its turn, and a job that has begun runs to its end; see [pitlane \
             recovery {node}]"
        ));
    }

    record_execution_event(outage, ExecutionEvent::ApprovalWithdrawn { by: operator.clone(), guests }, facts, decision);
    Ok(outage.case)
}

/// Refuses to record a result for a guest whose job is known to be at work, because the job would go on regardless.
/// `result` is `None` if the guest is to be planned again, which needs the outcome even of a job that is not reported.
pub(crate) fn ensure_no_job_runs(
    restore: &GuestRestore,
    outage: &Outage,
    result: Option<RestoreResult>,
    view: &DecisionView,
) -> Result<(), Message> {
    let is_in_the_way = |run: &&JobRun| match result {
        None => run.purpose == JobPurpose::Recover,
        Some(RestoreResult::Skipped) if run.purpose == JobPurpose::PutFileBack => false,
        Some(_) => reported_status(run, view).is_some(),
    };
    restore.execution.run.as_ref().filter(is_in_the_way).map_or(Ok(()), |run| {
        Err(message!(
            "pitlane is {} for guest {} on {}; wait until that has ended: [pitlane recovery {}]",
            run.describe_step(),
            run.current.guest,
            run.current.node,
            outage.node
        ))
    })
}

/// Ends the approval of a guest whose backup or replica an operator has marked as failed.
pub(crate) fn give_up_copy(execution: &mut GuestExecution, is_cleared_away: bool) {
    execution.withdraw_approval();
    execution.was_placed_by_job = false;
    execution.is_offer_announced = true;
    // Otherwise the next attempt parks the leftover, and its own restore must not be mistaken for it.
    if !is_cleared_away
        && execution.run.is_none()
        && let Some(parked) = &mut execution.parked
    {
        parked.possible_replacement_node = None;
    }
}

pub(crate) fn ensure_nothing_is_unfinished(outage: &Outage) -> Result<(), Message> {
    let unfinished: Vec<_> = outage.lines.iter().filter(|restore| restore.execution.has_unfinished_changes()).collect();
    if unfinished.is_empty() {
        return Ok(());
    }
    Err(message!(
        "pitlane still has a job or a parked configuration file for {}; see [pitlane recovery {}]. If you have dealt with \
         a guest yourself: [pitlane recovery done GUEST]",
        format_guest_ids(&guest_ids(&unfinished)),
        outage.node
    ))
}
