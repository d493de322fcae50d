//! Describes the automatic tests for people: what runs, what comes next, why it waits, and who cannot be tested.

use std::time::Duration;

use pitlane_model::api::recovery::{NextRestoreTest, RestoreTestSchedule, UntestableGuest};

use super::budget::earliest_start;
use super::choice::{TestPlanner, next_copy_id};
use super::gate::ClusterActivity;
use super::placement::place_test;
use crate::features::recovery::plan::{RecoveryFacts, test_rules_if_enabled};

/// Returns `None` if automatic tests are off and no copy is left.
pub(crate) fn describe_schedule(facts: &RecoveryFacts) -> Option<RestoreTestSchedule> {
    let view = facts.view;
    let ledger = &facts.view.state.test_ledger;
    let mut schedule = RestoreTestSchedule { running: ledger.describe_copies(view.seen), ..Default::default() };
    let Some(tests) = test_rules_if_enabled(view.rules) else {
        return (!schedule.running.is_empty()).then_some(schedule);
    };
    schedule.enabled = true;
    let planner = TestPlanner::new(tests, ledger, facts);
    let now = view.now;
    let postponed = || ledger.postponed_guests.iter().filter(|(_, postponement)| now < postponement.until);
    schedule.untestable.extend(postponed().filter_map(|(guest, postponement)| {
        let reason = format!("its last test ended without a result: {}", postponement.reason);
        Some(UntestableGuest { guest: *guest, name: facts.guests.get(guest)?.name.clone(), reason })
    }));
    let mut expected = Duration::ZERO;
    let mut delay = None;
    for (due, guest) in planner.guests_by_due_time() {
        if due > now && schedule.next.is_some() {
            break;
        }
        let is_running = ledger.active_copy().is_some_and(|copy| copy.job.guest == guest.guest);
        if is_running || postponed().any(|(id, _)| *id == guest.guest) {
            continue;
        }
        let at = due.max(now);
        let start = place_test(guest, false, &planner).and_then(|placement| {
            match earliest_start(placement.expected, ledger, tests, view.rules, at) {
                Err(delay) if delay.until.is_none() => Err(delay.reason),
                start => Ok((placement.expected, start.err())),
            }
        });
        match start {
            Err(reason) if due <= now => {
                schedule.untestable.push(UntestableGuest { guest: guest.guest, name: guest.name.clone(), reason });
            }
            Ok((duration, start_delay)) if schedule.next.is_none() => {
                let not_before = start_delay.as_ref().map_or(Some(at), |delay| delay.until);
                schedule.next = Some(NextRestoreTest { guest: guest.guest, name: guest.name.clone(), not_before });
                expected = duration;
                delay = if due <= now { start_delay } else { None };
            }
            _ => {}
        }
    }
    schedule.waits = ClusterActivity::from_state(view.state, view.seen, view.rules)
        .reason_to_give_way(expected)
        .or_else(|| next_copy_id(ledger, tests, view).err())
        .or(delay.map(|delay| delay.reason));
    Some(schedule)
}
