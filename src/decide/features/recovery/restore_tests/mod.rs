//! Restore tests. `gate` says when tests may run, `choice` picks the guest and `placement` its node, `follow` takes a
//! test from its start to the removal of its copy, and `hiding` keeps the copy out of everything else. `manual` prints
//! a test for a person.
//!
//! In: the recovery catalog and earlier results. Out: jobs for the gate, and results. It may use `plan`, `steps`,
//! `notices`, `printed` and `execution`.

mod budget;
mod choice;
mod follow;
mod gate;
mod hiding;
mod manual;
mod notices;
mod outcome;
mod placement;
mod rejections;
mod removal;
mod schedule;
#[cfg(test)]
mod tests;

use std::time::Duration;

use choice::TestPlanner;
pub(super) use choice::{is_first_test_missed, is_test_overdue};
use follow::TestTurn;
use gate::ClusterActivity;
pub use hiding::hide_test_copies;
pub(super) use manual::{find_manually_tested_backup, next_restore_test, remind_of_restore_test};
use pitlane_model::ids::{GuestId, Person};
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{RecoveryRequest, RestoreTestLedger, TestCopy, TestCopyPhase};
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::rules::Rules;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::{Period, age_at, is_within_last};
pub(super) use schedule::describe_schedule;

use super::plan::{RecoveryFacts, test_rules_if_enabled};
use crate::gate::ClearedActions;
use crate::view::{DecisionView, LastReading, Reading};

/// How long a search that found nothing to test is not repeated.
const SEARCH_INTERVAL: Duration = Duration::from_secs(300);

pub(crate) fn plan_test_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    read_plan.restore_jobs.extend(state.test_ledger.copies.iter().map(|copy| copy.job.node.clone()));
}

/// Whether the next decision looks for a guest to test, which takes the recovery catalog.
pub fn needs_catalog_for_tests(state: &StoredState, observed: &Observed, rules: &Rules) -> bool {
    let activity = ClusterActivity::from_state(state, observed, rules);
    // There is no catalog to search before the first count of the cards.
    state.card_counts.read_at.is_some() && is_search_due(&state.test_ledger, &activity)
}

fn is_search_due(ledger: &RestoreTestLedger, activity: &ClusterActivity) -> bool {
    let now = activity.observed.at;
    test_rules_if_enabled(activity.rules).is_some_and(|tests| {
        ledger.active_copy().is_none()
            && !ledger.searched_at.is_some_and(|at| is_within_last(now, at, SEARCH_INTERVAL))
            && activity.reason_to_give_way(Duration::ZERO).is_none()
            && budget::earliest_start(Duration::ZERO, ledger, tests, activity.rules, now).is_ok()
    })
}

/// Answers the request to test a guest. [`advance_restore_tests`] starts the accepted test later in the same turn.
///
/// # Errors
/// Why the guest cannot be tested at present.
pub(super) fn check_test_request(guest: GuestId, facts: &RecoveryFacts, decision: &TurnDecision) -> Result<(), String> {
    let view = facts.view;
    let ledger = &facts.view.state.test_ledger;
    let running = ledger.active_copy().map(|copy| copy.job.guest);
    if let Some(other) = running.or(accepted_test_request(view.state, decision).map(|(guest, _)| guest)) {
        return Err(format!(
            "the restore test of guest {other} is running, and only one runs at a time; try again later"
        ));
    }
    let planned = plan_requested_test(guest, None, ledger, facts);
    let expected =
        planned.as_ref().if_known("the test is refused either way").map_or(Duration::ZERO, |(_, expected)| *expected);
    // A drain comes first as the reason, because it is also why no node may have room.
    match ClusterActivity::after_decision(view, decision).reason_to_give_way(expected) {
        Some(reason) if test_rules_if_enabled(view.rules).is_some() => {
            Err(format!("no restore test starts, because {reason}"))
        }
        _ => planned.map(drop),
    }
}

fn plan_requested_test(
    guest: GuestId,
    by: Option<&Person>,
    ledger: &RestoreTestLedger,
    facts: &RecoveryFacts,
) -> Result<(TestCopy, Duration), String> {
    let tests = test_rules_if_enabled(facts.view.rules).ok_or_else(|| explain_disabled_tests(guest, facts))?;
    TestPlanner::new(tests, ledger, facts).plan_requested_test(guest, by)
}

fn explain_disabled_tests(guest: GuestId, facts: &RecoveryFacts) -> String {
    let mut text = "automatic restore tests are off; set recovery.tests".to_owned();
    if !facts.rules.has_restore_key {
        text.push_str(" and hand.restore_key (pitlane init root@NODE --restore-key makes it)");
    }
    if next_restore_test(Some(guest), facts).is_some() {
        text.push_str(&format!(", or print the commands for a manual test: pitlane recovery trial {guest}"));
    }
    text
}

fn accepted_test_request<'s>(state: &'s StoredState, decision: &TurnDecision) -> Option<(GuestId, &'s Person)> {
    state.requests.iter().find_map(|request| match (&request.ask, decision.replies.get(&request.id)) {
        (RequestKind::Recovery(RecoveryRequest::Test { guest }), Some(RequestReply::Accepted { .. })) => {
            Some((*guest, &request.by))
        }
        _ => None,
    })
}

/// Follows the running test, and starts the next one. Call it after the cases are in the decision, so that a drain that
/// begins in this turn counts. Returns the longest time until the next turn, if a test needs one soon.
pub(crate) fn advance_restore_tests(
    view: &DecisionView,
    actions: &mut ClearedActions,
    decision: &mut TurnDecision,
) -> Option<Period> {
    let stored = &view.state.test_ledger;
    let tests = test_rules_if_enabled(view.rules);
    let mut ledger = stored.clone();

    rejections::apply_reported_and_stored_tests(&mut ledger.rejected_backups, view, decision);
    rejections::apply_failed_recoveries(&mut ledger.rejected_backups, view, decision);
    rejections::apply_undone_reports(&mut ledger.rejected_backups, view, decision);

    // Tests are off, and the ledger has nothing to follow or to save.
    if tests.is_none() && stored.enabled_since.is_none() && stored.copies.is_empty() && ledger == *stored {
        return None;
    }

    let activity = ClusterActivity::after_decision(view, decision);
    let mut turn = TestTurn { ledger, activity: &activity, view, actions, decision };
    turn.ledger.enabled_since = tests.and(stored.enabled_since.or(Some(view.now)));
    turn.follow_copies();

    if let (Some(tests), Some(catalog)) = (tests, view.seen.recovery_catalog.last_known("no test begins")) {
        let requested = accepted_test_request(view.state, turn.decision);
        if let Some((guest, by)) = requested {
            let planned = plan_requested_test(guest, Some(by), &turn.ledger, &RecoveryFacts::new(catalog, view));
            // If unknown, or if it is refused, no test begins.
            if let Ok((copy, _)) = planned {
                turn.add_planned_copy(copy);
            }
        } else if catalog.cluster.read_at.is_some()
            && !has_new_result(turn.decision)
            && is_search_due(&turn.ledger, &activity)
        {
            start_due_test(&mut turn, tests, &RecoveryFacts::new(catalog, view));
        }
    }

    let ledger = turn.ledger;
    decision.records.extend((ledger != *stored).then(|| ledger.to_write()));

    let is_new = |copy: &TestCopy| copy.phase == TestCopyPhase::Planned && copy.started_at == view.now;
    let was_unread = |copy: &TestCopy| !view.seen.restore_jobs.contains_key(&copy.job.node);
    ledger
        .active_copy()
        .map(|copy| if is_new(copy) && was_unread(copy) { Period::secs(0) } else { view.rules.limits.turn_busy })
}

/// Whether this turn records a test. Its guest still looks due, because the result is not stored yet.
fn has_new_result(decision: &TurnDecision) -> bool {
    decision.notes.iter().any(|entry| matches!(entry.what, JournalEvent::Recovery(RecoveryEvent::RestoreTried { .. })))
}

fn start_due_test(turn: &mut TestTurn, tests: &RestoreTestRules, facts: &RecoveryFacts) {
    let now = facts.view.now;
    turn.ledger.postponed_guests.retain(|_, postponement| now < postponement.until);
    turn.ledger.postponed_nodes.retain(|_, postponement| now < postponement.until);

    // Every turn loads the newest test of each guest, so those of destroyed guests must not pile up.
    let obsolete = facts.view.state.trials.iter().filter(|test| {
        test.automatic.is_some() && !facts.guests.contains_key(&test.guest) && age_at(now, test.at) > tests.every.0
    });
    turn.decision.records.extend(obsolete.map(|test| test.to_removal()));

    let mut passed_over = Vec::new();
    let planned = TestPlanner::new(tests, &turn.ledger, facts).plan_due_test(turn.activity, &mut passed_over);
    let untested = &mut turn.ledger.untested_guests;
    untested.extend(passed_over);
    untested.retain(|id| facts.guests.get(id).is_some_and(|guest| facts.tests.newest_of(guest).is_none()));

    match planned {
        Ok(Some(copy)) => turn.add_planned_copy(copy),
        Ok(None) => turn.ledger.searched_at = Some(now),
        Err(reason) => {
            notices::notify_test_not_run(&reason, facts.view, turn.decision);
            turn.ledger.searched_at = Some(now);
        }
    }
}
