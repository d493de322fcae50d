//! How soon the cases need the next turn. The loop also wakes by itself: after a step that has succeeded, for alerts and
//! requests, and when a task ends or HA's state changes.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::wait::{CustomerWait, RepairWait, Wait};

use crate::rules::planned_work::time_until_scheduled_date;
use crate::view::{DecisionView, Reading};

/// A request without a reply is a restore test that waits for new lists of backups.
const OPEN_REQUEST_INTERVAL: Period = Period::secs(2);

/// The time until the next turn: zero if a case has entered a phase or lacks a reading, otherwise until the first wait
/// ends by itself, and the busy interval at most. Work that only waits for its date counts as quiet.
pub(super) fn next_turn_interval(decision: &TurnDecision, view: &DecisionView) -> Period {
    if view.state.requests.iter().any(|request| !decision.replies.contains_key(&request.id)) {
        return OPEN_REQUEST_INTERVAL;
    }

    let changed: BTreeSet<CaseId> = decision.cases.iter().map(|case| case.id).collect();
    let unchanged = view.state.cases.iter().filter(|old| !changed.contains(&old.id));
    let open_cases = decision.cases.iter().chain(unchanged).filter(|case| case.is_open());
    if open_cases.clone().all(|case| is_dormant(case, view)) {
        return view.rules.limits.turn_quiet;
    }

    if decision.cases.iter().any(|case| needs_other_readings(case, view)) {
        return Period::secs(0);
    }

    open_cases
        .filter_map(|case| find_end_of_wait(case, view))
        .filter(|end| *end > view.now)
        .map(|end| Period(age_at(end, view.now)))
        .fold(view.rules.limits.turn_busy, Period::min)
}

fn is_dormant(case: &Case, view: &DecisionView) -> bool {
    let is_judged = case.wait.as_ref().is_some_and(|wait| !wait.needs_detailed_read());
    let has_missed_date = matches!(case.wait, Some(Wait::Customer(CustomerWait::DateMissed { .. })));
    has_missed_date || (is_judged && time_until_scheduled_date(case, view.now) > 2 * view.rules.limits.turn_quiet.0)
}

/// What is read depends on the stored phase, so a phase that has just begun had the readings of the one before it.
fn needs_other_readings(case: &Case, view: &DecisionView) -> bool {
    let has_entered_phase = case.phase.since() == view.now && case.opened_at != view.now;
    case.is_open() && (has_entered_phase || case.wait.as_ref().is_none_or(Wait::needs_detailed_read))
}

/// When the case's wait ends if nothing else happens.
fn find_end_of_wait(case: &Case, view: &DecisionView) -> Option<Time> {
    let limits = &view.rules.limits;
    match (&case.phase, &case.wait) {
        (_, Some(Wait::Repair(RepairWait::Soaking { until }))) => Some(*until),
        (Phase::Confirming { .. }, _) => find_confirmation_time(case, view),
        (Phase::Draining { empty: Some(first), .. }, _) => Some(time_after(first.at, limits.empty_apart.0)),
        (Phase::GivingBack { clean_since: Some(since), .. }, _) => Some(time_after(*since, limits.clean_for.0)),
        _ => None,
    }
}

fn find_confirmation_time(case: &Case, view: &DecisionView) -> Option<Time> {
    let times = case.faults.iter().filter_map(|key| {
        let fault = view.find_fault(key).if_known("the busy interval applies")??;
        let policy = view.fault_policy(case, key).if_known("the busy interval applies")?;
        Some(time_after(fault.firing_since(view.now)?, policy.confirm.steady_for.0))
    });
    times.min()
}
