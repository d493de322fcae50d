//! Takes a test from its plan to its result: sends its job, cancels it when it has to give way, and records its end.

use std::time::Duration;

use pitlane_model::journal::RecoveryEvent;
use pitlane_model::recovery::{
    CopyMaker, CopyRemoval, NodeRestoreJobs, Postponement, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreStep,
    RestoreTestChange, RestoreTestEvent, RestoreTestLedger, SpentTest, TestCopy, TestCopyPhase,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Period, age_at, time_after};
use pitlane_model::wait::Wait;

use super::budget::counts_at;
use super::choice::{next_copy_id, test_job_id};
use super::gate::ClusterActivity;
use super::hiding::{confirmed_maker, has_job_made_copy};
use super::notices::{notify_forgotten_copy, notify_test_not_run};
use super::outcome::{NoResultCause, TestOutcome, judge_job};
use crate::features::notices::add_journal_entry;
use crate::features::recovery::execution::{describe_forgotten_job, follow_restore_job, lost_status};
use crate::features::recovery::plan::test_rules_if_enabled;
use crate::gate::{ClearedActions, ScriptPurpose};
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, is_silence_too_long};
use crate::view::{DecisionView, Reading};

/// How many IDs one test tries.
const IDS_PER_TEST_MAX: u32 = 3;
/// How long a node gets no test after its script did not answer or refused one.
const NODE_POSTPONEMENT: Duration = Duration::from_secs(3600);
/// How long a guest waits after a test that would end in the same way again. It is less than a day, so that the guest is
/// first in the next night.
const GUEST_POSTPONEMENT: Duration = Duration::from_secs(16 * 3600);
/// How long a guest waits after its backup was not found. By then the backups have been listed again.
const RELISTING_POSTPONEMENT: Duration = Duration::from_secs(20 * 60);
/// How many refusals in a day may lead to such an early retry. A backup that is never found would otherwise use up the
/// budget of refusals, and so stop all tests.
const EARLY_RETRIES_MAX: usize = 2;
/// How long a guest waits after its test gave way.
const INTERRUPTION_POSTPONEMENT: Duration = Duration::from_secs(600);

/// The working state of the restore tests in one turn.
pub(super) struct TestTurn<'t> {
    pub ledger: RestoreTestLedger,
    pub activity: &'t ClusterActivity<'t>,
    pub view: &'t DecisionView<'t>,
    pub actions: &'t mut ClearedActions,
    pub decision: &'t mut TurnDecision,
}

impl TestTurn<'_> {
    pub(super) fn add_planned_copy(&mut self, copy: TestCopy) {
        self.ledger.postponed_guests.remove(&copy.job.guest);
        self.ledger.postponed_nodes.remove(&copy.job.node);
        self.ledger.last_copy = Some(copy.id);
        self.ledger.searched_at = None;
        self.ledger.copies.push(copy);
    }

    /// Advances every copy, and drops those that are not owed any longer.
    pub(super) fn follow_copies(&mut self) {
        let view = self.view;
        for mut copy in std::mem::take(&mut self.ledger.copies) {
            let reading = view.seen.restore_jobs.get(&copy.job.node);
            let report = reading.and_then(|seen| {
                seen.fresh_value(view.now, view.rules.limits.fresh_for.0).if_known("the copy stays owed")
            });
            copy.maker = confirmed_maker(&copy, report, view.seen);
            let is_owed = match copy.phase {
                TestCopyPhase::Planned => self.send_job_returning_is_owed(&mut copy, report),
                TestCopyPhase::Sent | TestCopyPhase::Cancelling { .. } => {
                    self.follow_job_returning_is_owed(&mut copy, report)
                }
                TestCopyPhase::Ended(_) => self.follow_removal_returning_is_owed(&mut copy, report),
            };
            if is_owed {
                self.report_if_stuck(&mut copy);
                self.ledger.copies.push(copy);
            }
        }
    }

    fn send_job_returning_is_owed(&mut self, copy: &mut TestCopy, report: Option<&NodeRestoreJobs>) -> bool {
        if let Some(reason) = self.reason_to_cancel(copy) {
            self.record_missing_result(copy, NoResultCause::Interrupted, reason);
            return false;
        }

        if report.is_none() {
            if !is_silence_too_long(copy.started_at, self.view.now, &JobLimits::PLANNED_RESTORE_TEST) {
                return true;
            }
            let silent = || format!("pitlane-restore on {} does not answer", copy.job.node);
            let reason = copy.describe_problem(self.view.seen).unwrap_or_else(silent);
            self.record_missing_result(copy, NoResultCause::Node, reason);
            return false;
        }

        if let Err(refusal) = self.begin_job(&copy.job, ScriptPurpose::RestoreTest(copy)) {
            self.record_missing_result(copy, NoResultCause::Interrupted, refusal.to_string());
            return false;
        }

        copy.phase = TestCopyPhase::Sent;
        let from = copy.from.clone();
        let to = copy.to.clone();
        let by = copy.requested_by.clone();
        self.record_change(copy, RestoreTestChange::Started { from, to, by });
        true
    }

    fn follow_job_returning_is_owed(&mut self, copy: &mut TestCopy, report: Option<&NodeRestoreJobs>) -> bool {
        let history = JobHistory::from_listing(copy.was_job_listed);
        let progress = follow_restore_job(&copy.job, history, &JobLimits::RESTORE_TEST, self.view);
        copy.was_job_listed |= progress.is_listed();

        let is_marked = report.is_some_and(|report| copy.is_marked_in(report));
        let end = match progress {
            JobProgress::Ended(status) => Some((status.clone(), judge_job(copy, status, self.view.now))),
            JobProgress::Unlisted(UnlistedJob::Forgotten) => Some(self.give_up_forgotten_job(copy, is_marked)),
            _ => None,
        };
        if let Some((status, outcome)) = end {
            return self.record_end_returning_is_owed(copy, &status, outcome, is_marked)
                && (copy.phase == TestCopyPhase::Planned || self.follow_removal_returning_is_owed(copy, report));
        }

        if copy.phase == TestCopyPhase::Sent
            && let Some(reason) = self.reason_to_cancel(copy)
        {
            self.start_cancelling(copy, reason);
        }

        match (&copy.phase, report) {
            (TestCopyPhase::Cancelling { .. }, Some(_)) => {
                self.actions.cancel_restore_job(&copy.job, self.view);
            }
            _ if progress.needs_sending() => {
                if let Err(refusal) = self.begin_job(&copy.job, ScriptPurpose::RestoreTest(copy)) {
                    self.start_cancelling(copy, refusal.to_string());
                }
            }
            (_, None) if self.is_gone_without_report(copy) => {
                let reason = format!("the result could not be read from {}", copy.job.node);
                self.ledger.retired_ids.insert(copy.id);
                self.record_missing_result(copy, NoResultCause::Node, reason);
                self.record_change(copy, RestoreTestChange::CopyGone);
                return false;
            }
            _ => {}
        }
        true
    }

    /// The script removes only copies that it has marked, so one whose mark is lost too is left to an operator.
    fn give_up_forgotten_job(&mut self, copy: &TestCopy, is_marked: bool) -> (RestoreJobStatus, TestOutcome) {
        self.ledger.retired_ids.insert(copy.id);
        let mut reason = describe_forgotten_job(&copy.job);
        if !is_marked {
            reason += &format!("; if the test's copy is left there as guest {}, remove it", copy.id);
            notify_forgotten_copy(copy, self.view, self.decision);
        }
        (lost_status(0, reason.clone()), TestOutcome::NoResult { cause: NoResultCause::Node, reason })
    }

    fn start_cancelling(&mut self, copy: &mut TestCopy, reason: String) {
        self.record_change(copy, RestoreTestChange::Cancelling { reason: reason.clone() });
        copy.phase = TestCopyPhase::Cancelling { since: self.view.now, reason };
    }

    fn reason_to_cancel(&self, copy: &TestCopy) -> Option<String> {
        let view = self.view;
        let node = &copy.job.node;
        if test_rules_if_enabled(view.rules).is_none() {
            Some("automatic restore tests were switched off".to_owned())
        } else if view.cluster().is_known_and("the test's time limit still ends it", |cluster| !cluster.is_online(node))
        {
            Some(format!("{node} is offline"))
        } else if view.now >= copy.ends_by {
            let limit = Period::rounded_up_to_minutes(age_at(copy.ends_by, copy.started_at));
            Some(format!("it has reached its time limit of {limit}"))
        } else if copy.calendar_closes.is_some_and(|closes| view.now >= closes) {
            Some("its calendar has closed".to_owned())
        } else {
            self.activity.reason_to_give_way(Duration::ZERO)
        }
    }

    /// Records how the job ended. If its ID was taken, the copy is planned again with another ID.
    fn record_end_returning_is_owed(
        &mut self,
        copy: &mut TestCopy,
        status: &RestoreJobStatus,
        outcome: TestOutcome,
        is_marked: bool,
    ) -> bool {
        let now = self.view.now;
        let is_id_taken = matches!(outcome, TestOutcome::NoResult { cause: NoResultCause::IdTaken, .. });
        let is_restore = |step: &RestoreStep| matches!(step, RestoreStep::RestoreCopy { .. });
        let has_restore_broken_off = matches!(status.state, RestoreJobState::Failed | RestoreJobState::Lost)
            && copy.job.steps.get(status.steps_done).is_some_and(is_restore);
        // Something may be left under this ID, so no later test uses it. A copy is marked while the script still lists
        // it.
        if is_id_taken || is_marked || has_restore_broken_off {
            self.ledger.retired_ids.insert(copy.id);
        }

        let has_copied = has_job_made_copy(copy, status) || is_marked;
        // A job that ended while pitlane was down has not taken all that time.
        let took = Period::secs(age_at(now.min(copy.ends_by), copy.started_at).as_secs());
        self.ledger.recent.retain(|spent| counts_at(spent, now));
        self.ledger.recent.push(SpentTest { started_at: copy.started_at, took: has_copied.then_some(took) });

        self.update_rejected_backups(copy.job.guest, status, &outcome);
        match outcome {
            TestOutcome::Result(trial) => {
                self.decision.records.extend(trial.to_writes_with_history());
                add_journal_entry(self.view, self.decision, RecoveryEvent::RestoreTried { trial });
            }
            TestOutcome::NoResult { cause, reason } => {
                if is_id_taken
                    && !has_copied
                    && let Some(next) = self.copy_with_another_id(copy)
                {
                    self.record_change(copy, RestoreTestChange::EndedWithoutResult { reason });
                    self.ledger.last_copy = Some(next.id);
                    *copy = next;
                    return true;
                }
                self.record_missing_result(copy, cause, reason);
            }
        }

        let removal = CopyRemoval { since: now, attempts: 0, attempted_at: None, released_at: None, failure: None };
        copy.phase = TestCopyPhase::Ended(removal);
        has_copied
    }

    fn copy_with_another_id(&self, copy: &TestCopy) -> Option<TestCopy> {
        if copy.refused_ids + 1 >= IDS_PER_TEST_MAX {
            return None;
        }
        let tests = test_rules_if_enabled(self.view.rules)?;
        let id = next_copy_id(&self.ledger, tests, self.view).if_known("no test begins")?;
        let now = self.view.now;
        Some(TestCopy {
            id,
            job: RestoreJob { id: test_job_id(id, now), copy: Some(id), ..copy.job.clone() },
            started_at: now,
            ends_by: time_after(now, tests.time_limit_for(copy.bytes)),
            refused_ids: copy.refused_ids + 1,
            phase: TestCopyPhase::Planned,
            was_job_listed: false,
            maker: CopyMaker::Unconfirmed,
            ..copy.clone()
        })
    }

    /// Records that the test has no result, and postpones whatever would make the next one end in the same way.
    fn record_missing_result(&mut self, copy: &TestCopy, cause: NoResultCause, reason: String) {
        let now = self.view.now;
        let postponement = |time| Postponement { until: time_after(now, time), reason: reason.clone() };
        let refusals = self.ledger.recent.iter().filter(|spent| spent.took.is_none()).count();
        let time = match cause {
            NoResultCause::BackupGone if refusals <= EARLY_RETRIES_MAX => RELISTING_POSTPONEMENT,
            NoResultCause::Guest | NoResultCause::IdTaken | NoResultCause::BackupGone => GUEST_POSTPONEMENT,
            NoResultCause::Node | NoResultCause::Interrupted => INTERRUPTION_POSTPONEMENT,
        };
        self.ledger.postponed_guests.insert(copy.job.guest, postponement(time));
        if cause == NoResultCause::Node {
            self.ledger.postponed_nodes.insert(copy.job.node.clone(), postponement(NODE_POSTPONEMENT));
        }
        if cause != NoResultCause::Interrupted {
            self.ledger.untested_guests.insert(copy.job.guest);
            let text = format!("guest {} ({}): {reason}", copy.job.guest, copy.name);
            notify_test_not_run(&text, self.view, self.decision);
        }
        self.record_change(copy, RestoreTestChange::EndedWithoutResult { reason });
    }

    pub(super) fn record_change(&mut self, copy: &TestCopy, change: RestoreTestChange) {
        let test = RestoreTestEvent { guest: copy.job.guest, node: copy.job.node.clone(), copy: copy.id, change };
        add_journal_entry(self.view, self.decision, RecoveryEvent::RestoreTestChanged { test });
    }

    pub(super) fn begin_job(&mut self, job: &RestoreJob, purpose: ScriptPurpose) -> Result<(), Wait> {
        self.actions.begin_restore_job(job, purpose, self.view)
    }
}
