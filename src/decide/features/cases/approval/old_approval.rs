//! Withdraws the approval of a case that pitlane has not followed; see [`pitlane_model::attendance`].

use pitlane_model::attendance::WorkKey;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::journal::PlanEvent;
use pitlane_model::wait::Wait;

use super::withdraw_approval;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::restart_time_box;
use crate::features::cases::undone_by_hand::is_running_drain_undone;
use crate::view::Reading;

/// Whether the case could disturb a guest without a further yes. Work with a date begins on that date or not at all.
pub(crate) fn does_case_rely_on_approval(case: &Case) -> bool {
    match &case.phase {
        Phase::Closed { .. } => false,
        // A case that holds its node before the date repairs a node that has died.
        _ if case.schedule.pending_date().is_some() && !case.is_holding_node() => false,
        _ if matches!(case.origin, CaseOrigin::Person { yes: true, .. }) => true,
        Phase::Preparing { approval: Some(_), .. } => true,
        _ => !case.has_old_approval && (case.is_working_on_node() || !case.owed.is_settled()),
    }
}

/// Returns whether the approval was old. What the case owes stays owed.
///
/// # Errors
/// It is unknown whether people have undone the drain.
pub(crate) fn withdraw_case_approval_if_old(context: &mut CaseContext) -> Result<bool, Wait> {
    if !does_case_rely_on_approval(&context.case) || !is_approval_old(context)? {
        return Ok(false);
    }

    withdraw_approval(&mut context.case);
    context.case.has_old_approval = true;
    if matches!(context.case.phase, Phase::Preparing { .. } | Phase::Draining { .. }) {
        context.record_event(PlanEvent::ApprovalTooOld);
        context.case.phase = Phase::new_preparing(context.view.now);
        context.case.wait = None;
        // Plans read the stored debts, which this turn only corrects.
        context.postpone_start_to_next_turn();
    }
    Ok(true)
}

/// Call it when a person has said yes again. The time limit then counts from now.
pub(crate) fn renew_case_approval(context: &mut CaseContext) {
    if !std::mem::take(&mut context.case.has_old_approval) {
        return;
    }
    if let Some(policy) = context.view.case_policy(&context.case).if_known("there is no time limit without a policy") {
        restart_time_box(context, policy.respond.time_box.0);
    }
}

/// A short gap or a pause counts too, if the cluster shows that people have undone the drain during it.
fn is_approval_old(context: &CaseContext) -> Result<bool, Wait> {
    let view = context.view;
    let work = WorkKey::of_case(context.case.id);
    if view.unattended_work.contains(&work) {
        return Ok(true);
    }

    let attended_at = view.state.attendance.attended_at.get(&work);
    let was_watched = attended_at.is_some_and(|at| view.is_cluster_watched_continuously_since(*at));
    let was_paused = view.state.paused.is_some() || view.seen.kill_file;
    Ok((was_paused || !was_watched) && is_running_drain_undone(context)?)
}
