//! Chooses the guest to test, the most overdue first, and the ID of its copy.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, Person};
use pitlane_model::recovery::{
    CopyMaker, GuestRecoveryInfo, RestoreJob, RestoreTestLedger, RestoreTestResult, TestCopy, TestCopyPhase,
};
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::time::{Time, age_at, time_after};

use super::budget::{DAY, earliest_start};
use super::gate::ClusterActivity;
use super::placement::{TestPlacement, place_test};
use crate::features::recovery::plan::{RecoveryCapacity, RecoveryFacts, test_rules_if_enabled};
use crate::features::recovery::steps::{guard_settings_for_test, restore_test_steps};
use crate::view::{DecisionView, LastReading};

/// A test shows as overdue once it is late by `every` divided by this number. A due guest may have to wait for its turn.
const OVERDUE_GRACE_DIVISOR: u32 = 4;

pub(super) struct TestPlanner<'a> {
    pub tests: &'a RestoreTestRules,
    pub ledger: &'a RestoreTestLedger,
    pub facts: &'a RecoveryFacts<'a>,
    pub capacity: RecoveryCapacity<'a>,
}

fn is_tested_regularly(guest: &GuestRecoveryInfo, tests: &RestoreTestRules, facts: &RecoveryFacts) -> bool {
    guest.was_running
        && !guest.template
        && !tests.tested_only_on_request.contains(&guest.guest)
        && !facts.rules.guests_with_accepted_loss.contains(&guest.guest)
}

/// Whether the guest has gone without a test for clearly longer than configured.
pub(crate) fn is_test_overdue(guest: &GuestRecoveryInfo, at: Time, facts: &RecoveryFacts) -> bool {
    let enabled = test_rules_if_enabled(facts.view.rules).zip(facts.view.state.test_ledger.enabled_since);
    enabled.is_some_and(|(tests, enabled_since)| {
        let last_test = facts.tests.newest_of(guest).map(|test| test.at);
        let since = last_test.or(guest.created_at).map_or(enabled_since, |since| since.max(enabled_since));
        let allowed = tests.every.0.saturating_add(tests.every.0 / OVERDUE_GRACE_DIVISOR);
        is_tested_regularly(guest, tests, facts) && age_at(at, since) > allowed
    })
}

/// Whether the guest has never had a test with a result, although its turn has come.
pub(crate) fn is_first_test_missed(guest: &GuestRecoveryInfo, facts: &RecoveryFacts) -> bool {
    facts.view.state.test_ledger.untested_guests.contains(&guest.guest)
        && facts.tests.newest_of(guest).is_none()
        && test_rules_if_enabled(facts.view.rules).is_some_and(|tests| is_tested_regularly(guest, tests, facts))
}

impl<'a> TestPlanner<'a> {
    pub(super) fn new(
        tests: &'a RestoreTestRules,
        ledger: &'a RestoreTestLedger,
        facts: &'a RecoveryFacts<'a>,
    ) -> Self {
        Self { tests, ledger, facts, capacity: RecoveryCapacity::new(facts) }
    }

    /// The guests with the time at which each is due, the earliest first. Among guests that were never tested, those that
    /// depend on a restore come first, and then the smallest, whose test gives a rate for the others.
    pub(super) fn guests_by_due_time(&self) -> Vec<(Time, &'a GuestRecoveryInfo)> {
        let facts = self.facts;
        let due_time = |guest: &GuestRecoveryInfo| match facts.tests.newest_of(guest) {
            None => Time::MIN,
            // By the next day there is a new backup, which may work.
            Some(test) if test.result() == RestoreTestResult::Failed => {
                time_after(test.at, self.tests.every.0.min(DAY))
            }
            Some(test) => time_after(test.at, self.tests.every.0),
        };
        let regular = facts.guests.values().filter(|guest| is_tested_regularly(guest, self.tests, facts));
        let mut guests: Vec<_> = regular.map(|guest| (due_time(guest), guest)).collect();
        guests.sort_by_cached_key(|(due, guest)| {
            let is_shared = guest.setup.disks.iter().all(|disk| facts.cluster.is_storage_shared(disk.storage_name()));
            (*due, is_shared, guest.setup.backup_bytes())
        });
        guests
    }

    /// Plans the test of the most overdue guest that can be tested at present, if there is one. The guests before it
    /// that cannot be tested are added to `passed_over`.
    ///
    /// # Errors
    /// No ID is left for a copy.
    pub(super) fn plan_due_test(
        &self,
        activity: &ClusterActivity,
        passed_over: &mut Vec<GuestId>,
    ) -> Result<Option<TestCopy>, String> {
        let view = self.facts.view;
        if view.ensure_guests_visible().and(view.cluster()).is_err() {
            return Ok(None);
        }

        for (_, guest) in self.guests_by_due_time().into_iter().take_while(|(due, _)| *due <= view.now) {
            if self.ledger.postponed_guests.contains_key(&guest.guest) {
                continue;
            }
            // If unknown, or if no node fits, the guest is not tested.
            let Ok(placement) = place_test(guest, false, self) else {
                passed_over.push(guest.guest);
                continue;
            };

            match earliest_start(placement.expected, self.ledger, self.tests, view.rules, view.now) {
                Ok(calendar_closes) if activity.reason_to_give_way(placement.expected).is_none() => {
                    return Ok(Some(TestCopy { calendar_closes, ..self.build_copy(guest, &placement)? }));
                }
                // If smaller guests took whatever the budget frees, a large guest would never get its turn.
                Err(delay) if delay.is_for_budget => break,
                Err(delay) if delay.until.is_none() => passed_over.push(guest.guest),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Plans the test of this guest, whatever the calendar and the daily budget say, and returns its expected duration.
    ///
    /// # Errors
    /// Why the guest cannot be tested.
    pub(super) fn plan_requested_test(&self, id: GuestId, by: Option<&Person>) -> Result<(TestCopy, Duration), String> {
        let view = self.facts.view;
        view.ensure_guests_visible().and(view.cluster()).map_err(|wait| format!("{wait}; {}", wait.remedy()))?;
        let guest = (self.facts.guests.get(&id))
            .ok_or_else(|| format!("guest {id} has no recovery status; pitlane recovery lists the guests"))?;
        let placement = place_test(guest, true, self).map_err(|why| format!("guest {id} cannot be tested: {why}"))?;
        Ok((TestCopy { requested_by: by.cloned(), ..self.build_copy(guest, &placement)? }, placement.expected))
    }

    fn build_copy(&self, guest: &GuestRecoveryInfo, placement: &TestPlacement) -> Result<TestCopy, String> {
        let TestPlacement { node, from, volume, to, .. } = placement;
        let now = self.facts.view.now;
        let id = next_copy_id(self.ledger, self.tests, self.facts.view)?;
        let backup = guest.needs_of_backup(volume.as_deref());
        let bytes = backup.copied_bytes;
        let steps = restore_test_steps(guest, from, volume.as_ref(), to, self.tests.agent_wait.0.as_secs().max(1));

        Ok(TestCopy {
            id,
            job: RestoreJob {
                id: test_job_id(id, now),
                node: node.clone(),
                guest: guest.guest,
                kind: guest.kind,
                copy: Some(id),
                steps,
                guards: Some(guard_settings_for_test(self.facts)),
            },
            name: guest.name.clone(),
            from: from.clone(),
            to: to.clone(),
            bytes,
            space: Some(backup.space),
            memory: Some(backup.memory),
            requested_by: None,
            started_at: now,
            ends_by: time_after(now, self.tests.time_limit_for(bytes)),
            calendar_closes: None,
            refused_ids: 0,
            phase: TestCopyPhase::Planned,
            was_job_listed: false,
            maker: CopyMaker::Unconfirmed,
            is_reported_stuck: false,
        })
    }
}

/// The time keeps the ID unique when the range of IDs is used again, or the store is replaced by an older backup.
pub(super) fn test_job_id(copy: GuestId, now: Time) -> String {
    format!("test-{copy}-{}", now.as_second())
}

/// The next ID of the range that no guest has or is known to have had. Old volumes may still carry such an ID.
///
/// # Errors
/// The range has no such ID.
pub(super) fn next_copy_id(
    ledger: &RestoreTestLedger,
    tests: &RestoreTestRules,
    view: &DecisionView,
) -> Result<GuestId, String> {
    let first = tests.first_id;
    let last = tests.last_id;
    let cluster = view.seen.pve.first.last_known("the script refuses an ID that is in use");
    let catalog = view.seen.recovery_catalog.last_known("the script refuses an ID that is in use");
    let in_outages = view.state.outages.iter().flat_map(|outage| &outage.lines).map(|line| line.recovery_info.guest);
    let reserved: BTreeSet<GuestId> = in_outages.chain(ledger.copies.iter().map(|copy| copy.id)).collect();
    let is_taken = |id: &GuestId| {
        reserved.contains(id)
            || ledger.retired_ids.contains(id)
            || cluster.is_some_and(|cluster| cluster.guests.contains_key(id))
            || catalog.is_some_and(|all| all.guests.contains_key(id) || all.cluster.destroyed_guests.contains_key(id))
    };
    let start = ledger.last_copy.map(|id| id.0.saturating_add(1)).filter(|id| (first..=last).contains(id));
    let start = start.unwrap_or(first);
    (start..=last).chain(first..start).map(GuestId).find(|id| !is_taken(id)).ok_or_else(|| {
        format!("no ID from {first} to {last} is left for a copy; change recovery.tests.first_id and last_id")
    })
}
