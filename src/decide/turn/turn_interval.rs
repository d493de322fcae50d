//! How soon the cases need the next turn. The loop also wakes by itself for alerts, requests and ended migrations.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::owed::GuestLocation;
use pitlane_model::state::TurnDecision;
use pitlane_model::step::StepAction;
use pitlane_model::time::{Period, age_at, is_within_last};
use pitlane_model::wait::{CustomerWait, MaintenanceWait, Wait};

use crate::rules::migration_tasks::migration_tasks;
use crate::rules::planned_work::time_until_scheduled_date;
use crate::view::{DecisionView, Reading};

/// The interval while something is due within seconds. Each turn reads the whole cluster, so it is used only briefly.
const SHORT_INTERVAL: Period = Period::secs(2);
/// A working HA puts a node into maintenance within three of its rounds, which take ten seconds each.
const MAINTENANCE_EXPECTED_WITHIN: Duration = Duration::from_secs(40);

/// The time until the next turn: zero if a new phase needs a detailed read, otherwise the busy or the quiet interval,
/// unless a drain can continue sooner. Work that only waits for its date counts as quiet.
pub(super) fn next_turn_interval(decision: &TurnDecision, view: &DecisionView) -> Period {
    // A request without a reply is a restore test that waits for new lists of backups.
    if view.state.requests.iter().any(|request| !decision.replies.contains_key(&request.id)) {
        return SHORT_INTERVAL;
    }

    let changed: BTreeSet<CaseId> = decision.cases.iter().map(|case| case.id).collect();
    let unchanged = view.state.cases.iter().filter(|old| !changed.contains(&old.id));
    let open_cases = decision.cases.iter().chain(unchanged).filter(|case| case.is_open());
    if open_cases.clone().all(|case| is_dormant(case, view)) {
        return view.rules.limits.turn_quiet;
    }

    if decision.cases.iter().any(|case| case.is_open() && case.wait.as_ref().is_none_or(Wait::needs_detailed_read)) {
        return Period::secs(0);
    }

    open_cases
        .filter_map(|case| time_until_drain_can_continue(case, decision, view))
        .fold(view.rules.limits.turn_busy, Period::min)
}

fn is_dormant(case: &Case, view: &DecisionView) -> bool {
    let is_judged = case.wait.as_ref().is_some_and(|wait| !wait.needs_detailed_read());
    let has_missed_date = matches!(case.wait, Some(Wait::Customer(CustomerWait::DateMissed { .. })));
    has_missed_date || (is_judged && time_until_scheduled_date(case, view.now) > 2 * view.rules.limits.turn_quiet.0)
}

/// `None` unless the case is draining, and its wait is about to end.
fn time_until_drain_can_continue(case: &Case, decision: &TurnDecision, view: &DecisionView) -> Option<Period> {
    let Phase::Draining { empty, .. } = &case.phase else { return None };

    let mut steps = decision.steps.iter().filter(|step| step.case == case.id);
    if steps.any(|step| matches!(step.action, StepAction::Maintenance { .. } | StepAction::Noout { .. })) {
        return Some(Period::secs(0));
    }
    if let Some(first) = empty {
        return view.rules.limits.empty_apart.0.checked_sub(age_at(view.now, first.at)).map(Period);
    }
    (is_maintenance_due(case, view) || is_arrival_due(case, view)).then_some(SHORT_INTERVAL)
}

fn is_maintenance_due(case: &Case, view: &DecisionView) -> bool {
    let Some(debt) = &case.owed.maintenance else { return false };
    case.wait == Some(Wait::Maintenance(MaintenanceWait::MaintenancePending))
        && is_within_last(view.now, debt.since, MAINTENANCE_EXPECTED_WITHIN)
}

/// Whether a guest's migration has just ended. HA confirms the arrival of its guests up to ten seconds later.
fn is_arrival_due(case: &Case, view: &DecisionView) -> bool {
    case.owed.guests.iter().any(|(guest, debt)| {
        let GuestLocation::Leaving { since, .. } = debt.at else { return false };
        migration_tasks(*guest, &debt.home, since, view)
            .is_known_and("the busy interval applies", |tasks| tasks.has_just_succeeded(view.now))
    })
}
