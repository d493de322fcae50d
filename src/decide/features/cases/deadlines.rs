//! Holds a case to its time box. Passing a limit is reported and, if the policy says so, aborts a drain before the
//! hand-over. A machine is never taken away from a technician, and nothing happens while the members contradict
//! pitlane's clock.

use pitlane_model::case::schedule::WorkDate;
use pitlane_model::case::time_box::{TimeBox, TimeLimitScope};
use pitlane_model::case::{Case, CaseEnding, Handover, Phase};
use pitlane_model::ids::Person;
use pitlane_model::journal::{RepairEvent, ReturnEvent};
use pitlane_model::plan::Plan;
use pitlane_model::rules::OnOverrun;
use pitlane_model::time::{Period, age_at};
use pitlane_model::wait::{BudgetWait, Wait};

use super::undone_by_hand::is_any_owed_flag_set;
use crate::features::case_context::CaseContext;
use crate::rules::time_box::compute_time_box;
use crate::view::{DecisionView, Reading, is_clock_trusted};

/// Refuses a drain that would be aborted as soon as it began, because the node may not be out of service for that long.
///
/// # Errors
/// Moving the guests away and back takes longer than the time allowed.
pub(super) fn ensure_time_box_fits(case: &Case, plan: &Plan, view: &DecisionView) -> Result<(), Wait> {
    let respond = &view.case_policy(case)?.respond;
    let Some(forecast) = plan.forecast.filter(|_| respond.on_overrun == OnOverrun::BackOut) else {
        return Ok(());
    };
    let needs = Period::secs(forecast.secs.saturating_mul(2));
    let left = |date: WorkDate| Period::secs(age_at(date.ends, date.begins.max(view.now)).as_secs());
    let within = case.schedule.pending_date().map_or(respond.time_box, left);
    if needs <= within { Ok(()) } else { Err(BudgetWait::TimeBoxTooShort { needs, within }.into()) }
}

/// Aborts the drain before the hand-over if the policy says so, at the last moment at which everything can still be
/// restored in time.
pub(crate) fn abort_if_late(context: &mut CaseContext) {
    let before =
        matches!(context.case.phase, Phase::Draining { .. } | Phase::Preparing { .. } | Phase::Confirming { .. });
    // Once a work order is out, a technician may be working on the machine.
    if !before || context.case.owed.work_order.is_some() || overrun_policy(context) != Some(OnOverrun::BackOut) {
        return;
    }

    let Some(time_box) =
        compute_time_box(&context.case, context.view).filter(|time_box| time_box.is_past_safe_abort(context.view.now))
    else {
        return;
    };

    // Abort only if the node is seen to be online. Otherwise it may be dead, and no guest could return to it. A dead
    // node is detected elsewhere.
    let seen = context
        .view
        .cluster()
        .is_known_and("the drain is not aborted", |cluster| cluster.is_online(&context.case.node));
    if !seen || !is_clock_trusted(context.view) {
        return;
    }

    report_safe_abort_deadline_passed(context, &time_box);
    let reason = format!(
        "returning to service takes {}, and the time limit of {} would be exceeded",
        time_box.way_back, time_box.within
    );
    let why = CaseEnding::Aborted { by: Person::from("pitlane"), reason };
    context.record_event(ReturnEvent::ReturnBegins { why: why.clone() });
    let since = context.view.now;
    let clean_since = None;
    let handover = None;
    let return_moves = Vec::new();
    context.case.phase = Phase::GivingBack { since, why, clean_since, handover, return_moves };
}

/// Writes one journal entry for each deadline of the case that has passed.
pub(crate) fn report_passed_deadlines(context: &mut CaseContext) {
    let Some(time_box) = compute_time_box(&context.case, context.view) else { return };
    if !context.case.is_open() || !is_clock_trusted(context.view) {
        return;
    }
    // A node that people have put back into service is not out.
    let may_be_in_service =
        matches!(context.case.phase, Phase::Preparing { .. }) || context.case.owed.was_undone_by_hand;
    if context.case.has_old_approval && may_be_in_service && is_any_owed_flag_set(context) != Ok(true) {
        return;
    }

    let now = context.view.now;
    // A limit that applies again after a failed check or an absence may be long over, and with it the chance to cancel in time.
    let is_long_over =
        (time_box.scope == TimeLimitScope::Work || context.case.has_old_approval) && time_box.is_exceeded(now);
    let has_way_back =
        !matches!(context.case.phase, Phase::GivingBack { .. }) && !context.case.is_changing_part_without_flags();
    if has_way_back && time_box.is_past_safe_abort(now) && !is_long_over {
        report_safe_abort_deadline_passed(context, &time_box);
    }
    if time_box.is_exceeded(now) && !context.case.overran {
        context.case.overran = true;
        context.record_event(RepairEvent::TimeBoxOverrun { time_box: time_box.within });
    }
}

fn report_safe_abort_deadline_passed(context: &mut CaseContext, time_box: &TimeBox) {
    if std::mem::replace(&mut context.case.is_late_abort_journaled, true) {
        return;
    }
    let handed_over = match &context.case.phase {
        Phase::HandedOver { handover, .. } | Phase::Proving { handover, .. } => !matches!(handover, Handover::Halfway),
        Phase::Stranded { .. } => true,
        _ => context.case.owed.work_order.is_some(),
    };
    // The policy wants an abort, but a technician may have the machine. So an operator is asked to choose.
    let choose = handed_over && overrun_policy(context) == Some(OnOverrun::BackOut);
    let TimeBox { within, ends, way_back, .. } = *time_box;
    context.record_event(RepairEvent::LastSafeAbort { within, ends, way_back, choose });
}

fn overrun_policy(context: &CaseContext) -> Option<OnOverrun> {
    context
        .view
        .case_policy(&context.case)
        .if_known("nothing is aborted without a policy")
        .map(|policy| policy.respond.on_overrun)
}
