//! How the approval of a case's plan is stored, and when it lapses.

mod dated_work;
mod old_approval;

pub(super) use dated_work::compare_plan_with_approval;
pub(crate) use old_approval::{does_case_rely_on_approval, renew_case_approval, withdraw_case_approval_if_old};
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::journal::PlanEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::wait::{ApprovalWait, Wait};

use super::schedule::ensure_date_reached;
use crate::features::case_context::CaseContext;
use crate::rules::approval::{ApprovalRule, Approvers};
use crate::view::is_time_unknown;

/// Records a person's approval of the plan that was shown.
///
/// # Errors
/// The approval is for another plan, there is no plan, the mode is observe, or a different person must approve.
pub(crate) fn approve_plan(context: &mut CaseContext, new_approval: PlanApproval) -> Result<(), Message> {
    let id = context.case.id;
    let Phase::Preparing { shown, .. } = &context.case.phase else {
        return Err(message!("case {id} is {}; there is nothing to approve", context.case.phase_label()));
    };
    let Some(shown) = shown else {
        return Err(message!("case {id} has no plan to approve yet; [pitlane show {id}] says why"));
    };
    shown.verify_starts_with(&new_approval.hash.0).map_err(|why| message!("case {id}: {why}"))?;

    let hash = shown.clone();
    record_approval(context, PlanApproval { hash, ..new_approval })
}

/// Records the approval that came with a request for a drain, before the case has made its plan. Like any approval, it
/// is void if the plan turns out to have another hash.
pub(crate) fn approve_plan_with_request(context: &mut CaseContext, new_approval: PlanApproval) {
    if !matches!(context.case.phase, Phase::Preparing { .. }) {
        return;
    }
    // Only the case can show how many letters an approval sends.
    if context.view.rules.customers.is_some() {
        return;
    }
    // This person may have seen an older plan than the one that is approved.
    if stored_approval(&context.case).is_some_and(|given| given.hash != new_approval.hash) {
        return;
    }

    // The request for the drain stands anyway, and the case's wait says which approval is missing.
    let _ = record_approval(context, new_approval);
}

fn stored_approval(case: &Case) -> Option<&PlanApproval> {
    let Phase::Preparing { approval, .. } = &case.phase else { return None };
    approval.as_ref()
}

fn record_approval(context: &mut CaseContext, new_approval: PlanApproval) -> Result<(), Message> {
    let id = context.case.id;
    let hash = new_approval.hash;
    let first = stored_approval(&context.case)
        .cloned()
        .or_else(|| approval_given_in_advance(&context.case, new_approval.at, &hash));
    let rule = ApprovalRule::for_case(&context.case, context.view);
    let first = first.filter(|first| rule.needs_second_person && first.hash == hash);
    if let Some(PlanApproval { second: Some(second), by, .. }) = &first {
        return Err(message!("case {id}: {by} and {second} have approved that plan already"));
    }

    let approvers = rule.approve(first.as_ref().map(|first| &first.by), &new_approval.by);
    let (by, second) = match approvers.map_err(|why| message!("case {id}: {why}"))? {
        Approvers::FirstOfTwo(by) => (by, None),
        Approvers::Complete { by, second } => (by, second),
    };

    let entry = match second.clone() {
        Some(second) => PlanEvent::SecondApproval { by: second, first: by.clone(), hash: hash.clone() },
        None => PlanEvent::Approved { by: by.clone(), hash: hash.clone() },
    };
    let at = first.map_or(new_approval.at, |first| first.at);
    if let Phase::Preparing { approval, .. } = &mut context.case.phase {
        *approval = Some(PlanApproval { by, at, hash, second });
    }
    context.record_event(entry);
    Ok(())
}

/// Returns the approval implied by a request with `--yes`. For scheduled work, that covers only the first plan.
pub(crate) fn approval_given_in_advance(
    case: &Case,
    approved_at: pitlane_model::time::Time,
    hash: &pitlane_model::ids::PlanHash,
) -> Option<PlanApproval> {
    match &case.origin {
        CaseOrigin::Person { by, yes: true, .. } if case.schedule.approval_for_date.is_none() => {
            Some(PlanApproval { by: by.clone(), at: approved_at, hash: hash.clone(), second: None })
        }
        _ => None,
    }
}

/// Checks that the plan has all the approvals that the policy requires.
pub(crate) fn ensure_fully_approved(
    context: &CaseContext,
    approval: Option<&PlanApproval>,
    plan: &Plan,
) -> Result<(), Wait> {
    let hash = plan.approval_hash();
    let rule = ApprovalRule::for_case(&context.case, context.view);
    match approval {
        None => Err(ApprovalWait::Approval { hash }.into()),
        Some(first) if rule.needs_second_person && first.second.is_none() => {
            Err(ApprovalWait::SecondPerson { hash, besides: rule.excluded_approvers(&first.by) }.into())
        }
        Some(_) => Ok(()),
    }
}

/// An approval that is given in mode observe (a trial) must not start real work, so it is withdrawn in that mode and
/// in the first turn after it. What was approved for a date stays unless that date comes in mode observe: it is
/// stored only outside that mode, and customers have been told.
pub(crate) fn withdraw_approval_from_trial(context: &mut CaseContext) {
    if !matches!(context.case.phase, Phase::Preparing { .. }) {
        return;
    }
    if ApprovalRule::for_case(&context.case, context.view).is_observing {
        withdraw_approval(&mut context.case);
        if ensure_date_reached(&context.case, context.view).is_ok() && !is_time_unknown(context.view) {
            context.case.schedule.approval_for_date = None;
        }
    } else if context.case.wait == Some(Wait::Approval(ApprovalWait::ObserveOnly)) {
        withdraw_approval(&mut context.case);
        // The trial is over, so the next yes counts.
        context.case.wait = None;
    }
}

/// Call it before one person gives the case a new date or declares an emergency. What two people have to approve loses
/// its approvals. Where one approval is enough and was given, that order is itself the yes to the new time.
pub(crate) fn withdraw_approval_of_old_date(context: &mut CaseContext) {
    let case = &mut context.case;
    if ApprovalRule::for_case(case, context.view).needs_second_person {
        withdraw_approval(case);
        case.schedule.approval_for_date = None;
    } else if holds_approval(case) {
        return;
    }
    if let Phase::Preparing { shown, .. } = &mut case.phase {
        // The plan is offered again under a new hash, so that an approval that is on its way does not fit it.
        *shown = None;
        case.schedule.timing_changes.count_change();
    }
}

fn holds_approval(case: &Case) -> bool {
    let was_approved = case.schedule.approval_for_date.is_some()
        || case.belongs_to_round()
        || matches!(case.origin, CaseOrigin::Person { yes: true, .. })
        || matches!(case.phase, Phase::Preparing { approval: Some(_), .. });
    was_approved && !case.needs_approval()
}

fn withdraw_approval(case: &mut Case) {
    if let CaseOrigin::Person { yes, .. } = &mut case.origin {
        *yes = false;
    }
    if let Phase::Preparing { approval, .. } = &mut case.phase {
        *approval = None;
    }
}
