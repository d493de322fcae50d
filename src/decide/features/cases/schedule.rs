//! Scheduled work: it is approved in advance, replanned in every turn, and either begins within its announced window or
//! not at all.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::schedule::ApprovedEffect;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::GuestId;
use pitlane_model::journal::CustomerEvent;
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::rules::{AutomationMode, FaultResponse, Policy};
use pitlane_model::wait::{BudgetWait, CustomerWait, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::drain_plan::PlanWithProblems;
use crate::rules::planned_work::{harm_by_guest, time_until_scheduled_date};
use crate::rules::unknown_domain::is_confirmed_ignoring_unknown_domain_alerts;
use crate::view::{DecisionView, Reading, fault_confirmation, is_clock_trusted, is_date_missed};

/// If the verdict refuses approved work, this is reported only when the work's date is at most this far away. Earlier
/// refusals are mostly caused by backups and other work. New warnings about other nodes are judged from then on, too.
pub(crate) const VERDICT_LEAD_TIME: Duration = Duration::from_secs(12 * 3600);

/// Handles new faults, and checks that the case's date can still be kept.
///
/// # Errors
/// The date was missed.
pub(crate) fn escalate_faults_and_ensure_date_holds(context: &mut CaseContext) -> Result<(), Wait> {
    escalate_new_faults(context);
    match context.case.schedule.pending_date() {
        Some(date) if is_date_missed(date, &context.case, context.view) => {
            Err(CustomerWait::DateMissed { node: context.case.node.clone(), begins: date.begins }.into())
        }
        _ => Ok(()),
    }
}

/// Checks that the scheduled date of the case, if it has one, has come.
///
/// # Errors
/// The case's date has not come yet, or the clock cannot be trusted.
pub(crate) fn ensure_date_reached(case: &Case, view: &DecisionView) -> Result<(), Wait> {
    match case.schedule.pending_date() {
        Some(date) if view.now < date.begins => Err(CustomerWait::Scheduled { begins: date.begins }.into()),
        Some(_) if !is_clock_trusted(view) => Err(BudgetWait::ClocksDisagree.into()),
        _ => Ok(()),
    }
}

/// Decides whether work with a future date can continue although the verdict refuses a drain now. Such work can still
/// be approved if its plan has a target for every guest.
///
/// # Errors
/// What the case waits for.
pub(crate) fn tolerate_refusal_before_scheduled_date(
    refusal: Wait,
    planned: &Result<PlanWithProblems, Wait>,
    context: &CaseContext,
) -> Result<(), Wait> {
    let left = time_until_scheduled_date(&context.case, context.view.now);
    let whole = planned
        .as_ref()
        .is_known_and("the refusal stands", |planned| planned.stuck.is_empty() && planned.unplaced.is_empty());
    // Approved work far from its date shows only that it waits for the date.
    match context.case.schedule.approval_for_date {
        _ if left.is_zero() || refusal.needs_detailed_read() => Err(refusal),
        None if whole => Ok(()),
        Some(_) if left > VERDICT_LEAD_TIME || is_round_updating_a_node(context.view) => {
            ensure_date_reached(&context.case, context.view)
        }
        _ => Err(refusal),
    }
}

/// A round takes a node out only if it will be back before any planned work, so that is no reason to warn anybody.
fn is_round_updating_a_node(view: &DecisionView) -> bool {
    let goes_well = view.state.round.as_ref().is_some_and(|round| !round.status.is_halted());
    goes_well && view.state.cases.iter().any(|case| case.belongs_to_round() && case.is_working_on_node())
}

/// Applies the approval of an earlier plan to this plan, if it covers this plan's effects.
pub(crate) fn carry_over_approval(context: &mut CaseContext, plan: &Plan) {
    let Some(given) = earlier_approval_covering_plan(&context.case, plan, context.view).cloned() else { return };
    if let Phase::Preparing { approval, shown, .. } = &mut context.case.phase {
        *shown = Some(plan.approval_hash());
        if approval.as_ref().is_none_or(|newer| newer.hash != plan.approval_hash()) {
            *approval = Some(PlanApproval { hash: plan.approval_hash(), ..given });
        }
    }
}

/// Stores the harm and the warnings that this approval covers. If the harm to guests has grown, the operator must again
/// allow the work for guests without a known owner.
pub(crate) fn store_approved_effects(context: &mut CaseContext, plan: &Plan, approval: Option<&PlanApproval>) {
    let schedule = &context.case.schedule;
    let needed = schedule.pending_date().is_some()
        && earlier_approval_covering_plan(&context.case, plan, context.view).is_none();
    let Some(approval) = approval.filter(|_| needed).cloned() else { return };
    let harm = harm_by_guest(plan, context.view);
    if schedule.approval_for_date.as_ref().is_none_or(|before| exceeds_approved_harm(&harm, &before.harm)) {
        context.case.schedule.waived_guests.clear();
    }
    let warnings = plan.warnings.iter().flat_map(ApprovedEffect::names_of).collect();
    context.case.schedule.approval_for_date = Some(ApprovedEffect { approval, harm, warnings });
    context.case.schedule.unapproved_changes.clear();
}

/// Records that the drain begins with this plan.
pub(crate) fn record_drain_start(context: &mut CaseContext, plan: &Plan) {
    if let Some(ApprovedEffect { approval, .. }) = context.case.schedule.approval_for_date.take()
        && approval.hash != plan.approval_hash()
    {
        context.record_event(CustomerEvent::ApprovalCarried {
            by: approval.by,
            from: approval.hash,
            to: plan.approval_hash(),
        });
    }
    let schedule = &mut context.case.schedule;
    schedule.unapproved_changes.clear();
    // Only dated or published work needs to know when it began, and what harm its plan does.
    if plan.in_place.is_empty() && (!schedule.is_empty() || context.view.rules.public) {
        schedule.begun_at.get_or_insert(context.view.now);
        schedule.harm_begun.extend(harm_by_guest(plan, context.view));
    }
}

fn earlier_approval_covering_plan<'c>(case: &'c Case, plan: &Plan, view: &DecisionView) -> Option<&'c PlanApproval> {
    let approved = case.schedule.approval_for_date.as_ref()?;
    let known = plan.warnings.iter().all(|warning| approved.covers_warning(warning));
    (known && !exceeds_approved_harm(&harm_by_guest(plan, view), &approved.harm)).then_some(&approved.approval)
}

fn exceeds_approved_harm(harm: &BTreeMap<GuestId, GuestHarm>, approved: &BTreeMap<GuestId, GuestHarm>) -> bool {
    !list_unapproved_harm(harm, approved).is_empty()
}

pub(crate) fn list_unapproved_harm(
    harm: &BTreeMap<GuestId, GuestHarm>,
    approved: &BTreeMap<GuestId, GuestHarm>,
) -> Vec<(GuestId, GuestHarm)> {
    harm.iter().filter(|(id, harm)| approved.get(id) < Some(harm)).map(|(id, harm)| (*id, *harm)).collect()
}

/// Handles faults that arise while the case waits for its date or for customers. A node has only one case, so such a
/// fault would have to wait too. If its policy drains automatically, the work becomes an emergency; otherwise an
/// operator is alerted and decides.
fn escalate_new_faults(context: &mut CaseContext) {
    let view = context.view;
    let case = &context.case;
    let held_back = case.schedule.pending_date().is_some()
        || matches!(case.wait, Some(Wait::Customer(CustomerWait::WorkNotAnnounced { .. })));
    // A case that an alarm opened follows its fault's policy already.
    if !held_back || matches!(case.origin, CaseOrigin::Alarm { .. }) {
        return;
    }

    for key in case.faults.clone() {
        // If unknown, a later turn escalates.
        let Ok(fault) = view.find_fault(&key) else { continue };
        let Some(policy) = fault.and_then(|fault| confirming_policy(fault, view)) else {
            // If the fault returns, it counts as new.
            context.case.schedule.known_faults.remove(&key);
            context.case.schedule.undecided_faults.remove(&key);
            continue;
        };

        // An alert storm sends its own notice and drains no node.
        let in_a_storm = view.storms.iter().any(|storm| storm.faults.contains(&key));
        if in_a_storm || !context.case.schedule.known_faults.insert(key.clone()) {
            continue;
        }

        let emergency = policy.respond.action == FaultResponse::Drain
            && view.rules.effective_mode(policy) == AutomationMode::Act
            && fault.is_some_and(|fault| is_confirmed_ignoring_unknown_domain_alerts(fault, view));
        if emergency {
            // From here on the case counts as opened by the alarm. The checks for alarms apply, and the alarm's policy
            // decides what may happen to guests.
            context.case.origin = CaseOrigin::Alarm { fault: key.clone() };
            context.case.policy = policy.name.clone();
            context.case.schedule.date = None;
            context.case.schedule.approval_for_date = None;
            context.case.work = None;
            context.case.phase = Phase::new_preparing(view.now);
        } else {
            context.case.schedule.undecided_faults.insert(key.clone());
        }
        context.record_event(CustomerEvent::FaultBeforeTheDate { fault: key, emergency });
    }
}

/// Returns the fault's policy if, by that policy, the fault is currently confirmed.
pub(crate) fn confirming_policy<'a>(fault: &Fault, view: &DecisionView<'a>) -> Option<&'a Policy> {
    view.rules.find_policy(&fault.policy).filter(|policy| fault_confirmation(fault, policy, view.now).is_some())
}
