//! Describes the automatic tests for people: what runs, what comes next, why it waits, and who cannot be tested.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::api::recovery::{NextRestoreTest, RestoreTestSchedule, UntestableGuest};
use pitlane_model::recovery::GuestRecoveryInfo;
use pitlane_model::time::Time;

use super::budget::{StartDelay, earliest_start};
use super::choice::{TestPlanner, next_copy_id};
use super::gate::ClusterActivity;
use super::placement::place_test;
use crate::features::recovery::plan::{RecoveryFacts, test_rules_if_enabled};

/// Returns `None` if automatic tests are off and no copy is left.
pub(crate) fn describe_schedule(facts: &RecoveryFacts) -> Option<RestoreTestSchedule> {
    let view = facts.view;
    let now = view.now;
    let ledger = &facts.view.state.test_ledger;
    let running = ledger.describe_copies(view.seen);
    let Some(tests) = test_rules_if_enabled(view.rules) else {
        if running.is_empty() {
            return None;
        }
        return Some(RestoreTestSchedule { running, ..Default::default() });
    };

    let mut untestable = Vec::new();
    let mut postponed = BTreeSet::new();
    for (id, postponement) in ledger.postponed_guests.iter().filter(|(_, postponement)| now < postponement.until) {
        postponed.insert(*id);
        if let Some(guest) = facts.guests.get(id) {
            let reason = format!("its last test ended without a result: {}", postponement.reason);
            untestable.push(UntestableGuest { guest: *id, name: guest.name.clone(), reason });
        }
    }

    // The first guest that can be tested is next. The others that are due are checked too, to list the untestable ones.
    let planner = TestPlanner::new(tests, ledger, facts);
    let mut next = None;
    for (due_at, guest) in planner.guests_by_due_time() {
        let is_due = due_at <= now;
        if !is_due && next.is_some() {
            break;
        }
        let is_running = ledger.active_copy().is_some_and(|copy| copy.job.guest == guest.guest);
        if is_running || postponed.contains(&guest.guest) {
            continue;
        }

        match forecast_test(guest, due_at, &planner) {
            Ok(forecast) if next.is_none() => next = Some(forecast),
            Err(reason) if is_due => {
                untestable.push(UntestableGuest { guest: guest.guest, name: guest.name.clone(), reason });
            }
            _ => {}
        }
    }

    let (next, duration, why_delayed) = match next {
        Some(forecast) => (Some(forecast.test), forecast.duration, forecast.why_delayed),
        None => (None, Duration::ZERO, None),
    };
    let waits = ClusterActivity::from_state(view.state, view.seen, view.rules)
        .reason_to_give_way(duration)
        .or_else(|| next_copy_id(ledger, tests, view).err())
        .or(why_delayed);
    Some(RestoreTestSchedule { enabled: true, running, next, waits, untestable })
}

struct TestForecast {
    test: NextRestoreTest,
    duration: Duration,
    /// Why the calendar or the budget holds the test back, if it is due already.
    why_delayed: Option<String>,
}

/// The error says why the guest cannot be tested.
fn forecast_test(guest: &GuestRecoveryInfo, due_at: Time, planner: &TestPlanner) -> Result<TestForecast, String> {
    let view = planner.facts.view;
    let duration = place_test(guest, false, planner)?.expected;

    let wanted_at = due_at.max(view.now);
    let (starts_at, why_delayed) = match earliest_start(duration, planner.ledger, planner.tests, view.rules, wanted_at)
    {
        Ok(_) => (wanted_at, None),
        Err(StartDelay { until: Some(until), reason, .. }) => (until, (due_at <= view.now).then_some(reason)),
        Err(StartDelay { until: None, reason, .. }) => return Err(reason),
    };

    let test = NextRestoreTest { guest: guest.guest, name: guest.name.clone(), not_before: Some(starts_at) };
    Ok(TestForecast { test, duration, why_delayed })
}
