//! Rounds with a date: how they wait for it, become the running round, are moved, and miss it.

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::Person;
use pitlane_model::message::{Message, message};
use pitlane_model::rounds::{Round, RoundDate, RoundEnding, RoundEvent, RoundPlanState};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::time::{Time, age_at, format_in_days};
use pitlane_model::wait::{BudgetWait, RoundWait, RoundWaitReason, Wait};

use super::gate::ensure_not_halted;
use super::preparation::keep_plan_current;
use super::round_turn::RoundContext;
use super::standing_approval::approve_if_covered;
use crate::features::cases::ensure_date_reached;
use crate::features::preflight::next_opening_and_wait;
use crate::rules::approval::{ApprovalRule, is_approved_by_schedule};
use crate::rules::planned_work::MAX_LEAD_TIME;
use crate::view::{DecisionView, is_clock_trusted, is_time_unknown};

/// Keeps the plan of an upcoming round current, and makes it the running round at its date. `running_round` is the name
/// of the round that runs instead, if any.
///
/// # Errors
/// What the round waits for.
pub(super) fn advance_upcoming_round(context: &mut RoundContext, running_round: Option<&str>) -> Result<(), Wait> {
    end_if_stopped_or_missed(context);
    if !context.round.is_upcoming() {
        return Ok(());
    }

    keep_plan_current(context)?;
    if context.round.has_nothing_to_do() {
        ensure_date_has_come(context)?;
        finish_without_work(context);
        return Ok(());
    }

    let beyond_standing_approval = approve_if_covered(context);
    context.ensure_no_plan_awaits_approval(beyond_standing_approval.unwrap_or_default())?;
    ensure_not_halted(&context.round)?;
    ensure_date_has_come(context)?;
    if let Some(name) = running_round {
        return Err(context.waiting_for(RoundWaitReason::OtherRound { name: name.to_owned() }));
    }

    // The approval may be a week old. A fault that came since then has its own case, and is no new alarm of this round.
    context.round.known_faults = context.confirmed_firing_faults().map(|fault| fault.key.clone()).collect();
    if let Some(date) = &mut context.round.date {
        // This makes it the cluster's running round.
        date.is_reached = true;
    }
    Ok(())
}

/// Why a node without work is skipped.
pub(super) fn describe_idle_node(has_kept_back: bool) -> &'static str {
    if has_kept_back {
        "apt keeps its newer packages back, and no reboot is due"
    } else {
        "there is nothing to install, and no reboot is due"
    }
}

fn finish_without_work(context: &mut RoundContext) {
    let nodes: Vec<_> = context.round.remaining_nodes().map(|entry| entry.node.clone()).collect();
    for node in nodes {
        let plan = context.round.node_mut(&node).and_then(|entry| entry.plan.as_ref());
        let reason = describe_idle_node(plan.is_some_and(|plan| plan.has_kept_back));
        context.mark_node_skipped(&node, reason.to_owned());
    }
    context.end_round(RoundEnding::Finished);
}

/// # Errors
/// The round has a date that lies ahead, or the clock may be wrong.
pub(super) fn ensure_date_has_come(context: &RoundContext) -> Result<(), Wait> {
    match context.round.date {
        Some(RoundDate { begins, .. }) if context.view.now < begins => {
            Err(context.waiting_for(RoundWaitReason::Date { begins }))
        }
        Some(date) if !date.is_reached && !is_time_reliable(context.view) => Err(BudgetWait::ClocksDisagree.into()),
        _ => Ok(()),
    }
}

/// Whether no node has begun on the round's date. `own_case` is the round's open case.
fn is_date_missed(round: &Round, own_case: Option<&Case>, view: &DecisionView) -> bool {
    let Some(date) = round.date else { return false };
    let has_begun = round.nodes.iter().any(|node| node.work_began_at.max(node.done_at()) >= Some(date.begins));
    // A case with a date of its own was announced for that date.
    let case_goes_on =
        own_case.is_some_and(|case| !matches!(case.phase, Phase::Preparing { .. }) || case.schedule.date.is_some());
    view.now > date.begin_by && !has_begun && !case_goes_on && is_time_reliable(view)
}

/// Why the round's case, which has not begun, has to close: the round was moved or changed, or has missed its
/// date.
pub(super) fn reason_to_withdraw_case(context: &mut RoundContext, case: &Case) -> Option<&'static str> {
    remember_obstacle(context, case);
    if is_date_missed(&context.round, Some(case), context.view) {
        return Some("its rolling update has missed its date");
    }
    // The keys are the round's settings. It takes over those of its changed schedule only while it has no case.
    if context.has_outdated_keys {
        return Some("the schedule of its rolling update has changed");
    }
    if !context.round.plan.was_approved() {
        return Some(match context.round.date {
            Some(_) => "the new date of its rolling update is not approved",
            None => "its rolling update has lost its approval",
        });
    }
    ensure_date_has_come(context).is_err().then_some("its rolling update has a later date")
}

/// Keeps what holds up the round's case, to explain a missed date. In its last minutes every window is too short, which
/// explains nothing.
fn remember_obstacle(context: &mut RoundContext, case: &Case) {
    let Some(wait) = case.wait.as_ref().filter(|wait| context.round.date.is_some() && !wait.needs_detailed_read())
    else {
        return;
    };
    let obstacle = &mut context.round.preparation.obstacle;
    let is_news = |known: &Wait| {
        known.deduplication_key() != wait.deduplication_key()
            && !matches!(wait, Wait::Budget(BudgetWait::OutsideWindow { .. }))
    };
    if obstacle.as_ref().is_none_or(is_news) {
        *obstacle = Some(wait.clone());
    }
}

/// Ends a round that was stopped or has missed its date. It must have no open case.
pub(super) fn end_if_stopped_or_missed(context: &mut RoundContext) {
    if context.round.status.is_stopping() {
        context.end_round(RoundEnding::Stopped);
    }
    let has_work = !context.round.status.has_ended() && context.round.remaining_nodes().next().is_some();
    if has_work && is_date_missed(&context.round, None, context.view) {
        let cause = context.round.preparation.obstacle.take().or_else(|| context.round.wait.clone());
        record_missed_date(context, cause);
        context.end_round(RoundEnding::Missed);
    }
}

/// Journals that the date was missed because of `cause`.
fn record_missed_date(context: &mut RoundContext, cause: Option<Wait>) {
    let Some(date) = context.round.date else { return };
    let why = match cause {
        None | Some(Wait::Round(RoundWait::RoundWaiting { reason: RoundWaitReason::Date { .. }, .. })) => {
            "pitlane was not running at that time".to_owned()
        }
        Some(wait) => wait.to_string(),
    };
    context.note_event(RoundEvent::DateMissed { begins: date.begins, why });
}

/// Makes a running round upcoming again if it was moved before any node began, so that it holds up no other round.
pub(super) fn postpone_if_date_lies_ahead(context: &mut RoundContext) {
    let has_begun = context.round.has_begun();
    if let Some(date) = context.round.date.as_mut().filter(|date| !has_begun && context.view.now < date.begins) {
        date.is_reached = false;
    }
}

/// Gives a round a date, or another one. `own_case` is the round's open case.
///
/// # Errors
/// A node is being updated, or the round cannot begin at that time.
pub(super) fn reschedule_round(
    context: &mut RoundContext,
    begins: Time,
    operator: &Person,
    own_case: Option<&Case>,
) -> Result<(), Message> {
    let name = context.round_name();
    if let Some(case) =
        own_case.filter(|case| !matches!(case.phase, Phase::Preparing { .. }) || !case.owed.is_settled())
    {
        return Err(message!(
            "{} is being updated; [pitlane pause {name}], and give the date when that node is done",
            case.node
        ));
    }
    let date = validate_round_date(&context.round.file, begins, context.view)?;
    if context.round.date.is_none_or(|old| old.begins != begins) {
        withdraw_approval_of_old_date(context);
    }
    context.round.date = Some(RoundDate { is_reached: !context.round.is_upcoming(), ..date });
    context.round.preparation.obstacle = None;
    context.note_event(RoundEvent::Rescheduled { by: operator.clone(), begins });
    Ok(())
}

/// One person cannot move what two have to approve. A standing approval covers any date.
fn withdraw_approval_of_old_date(context: &mut RoundContext) {
    let round = &mut context.round;
    if ApprovalRule::for_round(round, context.view).needs_second_person && !is_approved_by_schedule(round) {
        withdraw_approval(round);
    }
    round.plan.renew_offer_for_new_date();
}

/// A person's yes was for the date or the next window, and not for whenever somebody changes the mode afterwards.
pub(super) fn withdraw_approval_if_due_while_observing(context: &mut RoundContext) {
    let round = &context.round;
    let view = context.view;
    let is_approved_by_person = round.plan.was_approved() && !is_approved_by_schedule(round);
    let is_observing = ApprovalRule::for_round(round, view).is_observing;
    if is_approved_by_person && is_observing && is_due_to_begin(round, view) && is_time_reliable(view) {
        withdraw_approval(&mut context.round);
        context.round.plan.renew_offer_for_new_date();
        context.note_event(RoundEvent::DueWhileObserving);
    }
}

/// Whether the time for the round's first node has come: by the round's date, that of its case, or its calendar.
fn is_due_to_begin(round: &Round, view: &DecisionView) -> bool {
    if round.has_begun() || round.status.has_ended() {
        return false;
    }
    if let Some(date) = round.date {
        return date.begins <= view.now;
    }
    if let Some(case) = view.state.cases.iter().find(|case| case.belongs_to_round()) {
        if !matches!(case.phase, Phase::Preparing { .. }) {
            return false;
        }
        if case.schedule.date.is_some() || case.schedule.emergency {
            return ensure_date_reached(case, view).is_ok();
        }
    }
    let Some(first) = round.remaining_nodes().next() else { return false };
    // If unknown, the round counts as due, like one without a calendar.
    let Ok(Some(calendar)) = view.rules.rounds.calendar_for(&round.file) else { return true };
    next_opening_and_wait(calendar, round.expected_node_duration(first), view.now).is_none()
}

fn withdraw_approval(round: &mut Round) {
    if let Some(plan) = round.latest_plan().cloned() {
        round.plan = RoundPlanState::Planning;
        round.plan.offer_plan_for_approval(plan);
    }
}

/// # Errors
/// The time has passed, is too far away, or lies outside the round's window.
pub(super) fn validate_round_date(file: &RoundFile, begins: Time, view: &DecisionView) -> Result<RoundDate, Message> {
    let at = begins;
    if begins <= view.now {
        return Err(message!("{at} has passed; name a later time"));
    }
    if age_at(begins, view.now) > MAX_LEAD_TIME.0 {
        return Err(message!("{at} is more than {} away; name an earlier time", format_in_days(MAX_LEAD_TIME)));
    }
    RoundDate::beginning_at(begins, view.rules.rounds.calendar_for(file)?)
}

pub(super) fn is_time_reliable(view: &DecisionView) -> bool {
    is_clock_trusted(view) && !is_time_unknown(view)
}
