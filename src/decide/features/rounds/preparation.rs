//! Plans a round in passes, each of which refreshes the package lists and then plans all nodes. A round with a date gets
//! one pass when it is started and one shortly before that date, because packages and guests change meanwhile.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::rounds::{PlanningPass, Round, RoundEnding, RoundEvent, RoundNode, RoundPlan, RoundPlanState};
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::{RoundWaitReason, Wait};

use super::planning::plan_round;
use super::refresh::{describe_refresh_failures, refresh_package_lists};
use super::round_turn::RoundContext;

/// How long before its date a round is planned again. For a night window this is after Proxmox's own nightly refresh of
/// the lists, and early enough for a person to approve a changed plan during working hours.
const LAST_PASS_LEAD: Duration = Duration::from_secs(8 * 3600);
const PASS_INTERVAL_WHILE_REFUSED: Duration = Duration::from_secs(3600);

/// Begins or continues a pass if one is due.
///
/// # Errors
/// A pass is under way, or the last one refused the plan.
pub(super) fn keep_plan_current(context: &mut RoundContext) -> Result<(), Wait> {
    if context.round.preparation.pass.is_none() && is_pass_due(&context.round, context.view.now) {
        begin_pass(context);
    }
    let progress = advance_pass(context);
    // A refusal stands until a pass ends without it. So the hourly passes do not fill the journal.
    match context.round.preparation.refusals.as_slice() {
        [] => progress,
        refusals => Err(context.waiting_for(RoundWaitReason::PlanRefused { why: refusals.join(". Also: ") })),
    }
}

fn advance_pass(context: &mut RoundContext) -> Result<(), Wait> {
    if context.round.preparation.pass.is_none() {
        return Ok(());
    }
    ensure_no_other_round_is_working(context)?;
    refresh_package_lists(context)?;
    plan_nodes_of_pass(context)
}

fn is_pass_due(round: &Round, now: Time) -> bool {
    let Some(planned_at) = round.preparation.planned_at else { return true };
    let is_near = |at: Time| round.date.is_some_and(|date| time_after(at, LAST_PASS_LEAD) >= date.begins);
    let is_retry_due = !round.preparation.refusals.is_empty() && age_at(now, planned_at) >= PASS_INTERVAL_WHILE_REFUSED;
    is_retry_due || (is_near(now) && !is_near(planned_at))
}

pub(super) fn begin_pass(context: &mut RoundContext) {
    let round = &mut context.round;
    let now = context.view.now;
    let refreshes = round.file.refresh && round.file.work == RoundWork::Upgrade;
    round.preparation.pass = Some(PlanningPass {
        since: now,
        nodes: round.nodes.iter().map(|node| RoundNode { plan: None, ..node.clone() }).collect(),
        to_refresh: round.remaining_nodes().filter(|_| refreshes).map(|entry| entry.node.clone()).collect(),
        progress_at: now,
        stalled_at: None,
        refresh_failures: BTreeMap::new(),
    });
}

/// Drops a pass that cannot go on, so that it asks for no readings. It begins afresh afterwards.
pub(super) fn abandon_pass(round: &mut Round) {
    if round.preparation.pass.take().is_some() {
        round.preparation.planned_at = None;
    }
}

/// Makes a new pass due if an operator has skipped a node or put one back, and that matters to the planning: a pass or a
/// refusal may be held up by the skipped node, and a node that was skipped has no plan.
pub(super) fn plan_again_for_changed_nodes(round: &mut Round) {
    let lacks_node_plan = round.is_upcoming() && round.remaining_nodes().any(|entry| entry.plan.is_none());
    let preparation = &mut round.preparation;
    if lacks_node_plan || preparation.pass.is_some() || !preparation.refusals.is_empty() {
        preparation.pass = None;
        preparation.planned_at = None;
    }
}

/// Waits while another round works on a node. The nodes differ at such a time, and their guests are elsewhere.
fn ensure_no_other_round_is_working(context: &mut RoundContext) -> Result<(), Wait> {
    let state = context.view.state;
    let is_working = |other: &&Round| {
        context.round.is_upcoming()
            && (other.wait.is_none() || other.current_case(&state.cases).is_some_and(|case| case.is_working_on_node()))
    };
    let Some(other) = state.round.as_ref().filter(is_working) else { return Ok(()) };
    abandon_pass(&mut context.round);
    Err(context.waiting_for(RoundWaitReason::OtherRound { name: other.name().to_owned() }))
}

fn plan_nodes_of_pass(context: &mut RoundContext) -> Result<(), Wait> {
    let Some(draft) = context.round.draft_being_planned() else { return Ok(()) };
    let mut draft = RoundContext::new(context.view, draft);
    let Some(pass) = &mut context.round.preparation.pass else { return Ok(()) };

    let mut refusals = describe_refresh_failures(&pass.refresh_failures);
    if refusals.is_empty() {
        let result = plan_round(&mut draft);
        pass.nodes.clone_from(&draft.round.nodes);
        result?;
    }

    let mut plan = draft.round.latest_plan().cloned().unwrap_or_default();
    refusals.append(&mut plan.refusals);
    plan.timing_changes = context.round.latest_plan().map(|earlier| earlier.timing_changes).unwrap_or_default();
    let was_planned = context.round.latest_plan().is_some();
    // The round of a schedule has its date in its name, which the hash covers.
    if let Some(date) = context.round.date
        && !was_planned
        && context.round.schedule.is_none()
    {
        plan.timing_changes.count_first_date(date.begins);
    }

    context.round.preparation.pass = None;
    context.round.preparation.planned_at = Some(context.view.now);
    // A round that waits for its date is planned again every hour instead, since the cause may be fixed by then.
    if !context.round.is_upcoming() && !refusals.is_empty() {
        context.round.plan.offer_plan_for_approval(RoundPlan { refusals, ..plan });
        context.end_round(RoundEnding::Refused);
        return Ok(());
    }

    context.round.preparation.refusals = refusals;
    if context.round.preparation.refusals.is_empty() {
        context.round.nodes = draft.round.nodes;
        offer_unless_approved(context, plan, was_planned);
    }
    Ok(())
}

fn offer_unless_approved(context: &mut RoundContext, plan: RoundPlan, was_planned: bool) {
    let round = &mut context.round;
    let is_covered = round.plan.approved_plan().is_some_and(|approved| approved.plan.covers_plan(&plan, &round.file));
    let was_offered = round.plan.pending_offer().map(|offer| offer.plan.approval_hash(&round.file));
    let is_reminder = was_offered == Some(plan.approval_hash(&round.file));

    // A first of two approvals stays valid as long as the hash does, even if a warning has changed.
    let first_approver = round.plan.pending_offer().and_then(|offer| offer.first_approver.clone());
    round.plan.offer_plan_for_approval(plan);
    if let Some(approver) = first_approver.filter(|_| is_reminder) {
        round.plan.record_first_approver(approver);
    }

    let begins = round.date.map(|date| date.begins);
    if is_covered {
        round.plan.adopt_changed_plan();
    } else if let Some(begins) = begins.filter(|_| round.has_nothing_to_do()) {
        if !was_planned {
            context.note_event(RoundEvent::NothingToDo { begins });
        }
    } else if round.is_approved_in_advance && !was_planned && matches!(round.plan, RoundPlanState::Offered(_)) {
        context.record_approval_given_in_advance();
    } else if let Some(begins) = begins.filter(|_| is_reminder) {
        context.note_event(RoundEvent::StillUnapproved { begins });
    }
}
