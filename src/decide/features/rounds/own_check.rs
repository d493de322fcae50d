//! Runs the operator's own check, a script on the nodes that judges what pitlane cannot, such as Gluster or a database.
//!
//! It must pass on a node after its work. Right before the next node leaves, it must have passed a moment ago on both.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::software::{JobState, NodeSoftware};
use pitlane_model::rounds::own_check::{CheckRun, NodeCheck};
use pitlane_model::rounds::{Round, RoundEvent, RoundNodeState, RoundPlan};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Period, Time, format_timestamp, is_within_last, time_after};
use pitlane_model::wait::{CheckFailure, CheckProgress, RoundWait, RoundWaitReason, StorageWait, Wait};

use super::gate::ensure_not_halted;
use super::round_turn::RoundContext;
use crate::features::case_context::CaseContext;
use crate::gate::ensure_orders_act;
use crate::rules::cluster_needs::is_unread_drbd_warning;
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, follow_job, is_silence_too_long};
use crate::view::Reading;

/// How long a pass counts. A run may take as long, so the passes of two nodes always overlap at some time.
const PASS_AGE_MAX: Duration = Duration::from_secs(300);
const REPEAT_AFTER: Duration = Duration::from_secs(60);
const LINES_SHOWN: usize = 3;

/// The last gate of a case that has not begun. The checks run only once the case waits for nothing else: it may wait
/// days for its verdict, an approval or a window.
///
/// # Errors
/// The check has not just passed on the case's node and on the node before it.
pub(super) fn ensure_checks_pass_before_work(context: &mut RoundContext, case: &Case) -> Result<(), Wait> {
    let Some(check) = context.round.file.check.clone() else { return Ok(()) };
    let nodes: Vec<NodeName> = previous_node_to_check(context).into_iter().chain([case.node.clone()]).collect();
    let is_settled = nodes.iter().all(|node| has_just_passed(&check_state(&context.round, node), context.view.now));
    // The first time, only say that the check is due. The case stores that wait once nothing else holds it up.
    if !is_settled && case.wait.as_ref().and_then(Wait::own_check_progress).is_none() {
        let node = case.node.clone();
        let progress = CheckProgress::Due;
        return Err(context.waiting_for(RoundWaitReason::OwnCheck { check, node, progress }));
    }
    ensure_check_has_just_passed(context, &nodes)
}

/// Runs the check on the node whose turn has just ended, so that a failure is known before a long soak and before the
/// round ends.
///
/// # Errors
/// The check has not passed there since its work.
pub(super) fn ensure_check_passed_after_work(context: &mut RoundContext, cases: &[CaseContext]) -> Result<(), Wait> {
    let Some(node) = previous_node_to_check(context).filter(|node| !check_state(&context.round, node).has_passed)
    else {
        return Ok(());
    };
    // Replicated storage is incomplete while any node is out, so the check would fail for as long as that repair takes.
    if let Some(CaseContext { case, .. }) = cases.iter().find(|other| other.case.is_holding_node()) {
        return Err(RoundWait::OtherCaseFirst { case: case.id, node: case.node.clone() }.into());
    }
    ensure_check_has_just_passed(context, &[node])
}

/// Drops all results while a node is out of service or is being updated. What was true before says nothing about the
/// time after.
pub(super) fn forget_results_during_work(round: &mut Round, cases: &[CaseContext]) {
    if !cases.iter().any(|case| case.case.is_working_on_node()) {
        return;
    }
    for entry in &mut round.nodes {
        let is_waived = entry.check.is_waived && entry.state != RoundNodeState::Waiting;
        entry.check = NodeCheck { run_count: entry.check.run_count, is_waived, ..NodeCheck::default() };
    }
}

/// Lets the round go on without the check on a node whose work is over. Returns `false` if the round does not wait for
/// that check.
pub(super) fn try_waive_check(context: &mut RoundContext, node: &NodeName, operator: &Person, reason: &str) -> bool {
    let state = check_state(&context.round, node);
    let is_awaited =
        previous_node_to_check(context).as_ref() == Some(node) && state.polled_at.is_some() && !state.has_passed;
    let Some(check) = context.round.file.check.clone().filter(|_| is_awaited) else { return false };
    store_check_state(context, node, NodeCheck { run_count: state.run_count, is_waived: true, ..NodeCheck::default() });
    let node = node.clone();
    let by = operator.clone();
    let reason = reason.to_owned();
    context.note_event(RoundEvent::CheckWaived { check, node, by, reason });
    true
}

/// Reads the nodes on which a run is awaited in every turn. While the check is only due, which may last for days, nothing
/// collects the result of an earlier run.
pub(super) fn plan_check_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    let awaits_result = |round: &&Round| {
        round.wait.as_ref().and_then(Wait::own_check_progress).is_some_and(|progress| *progress != CheckProgress::Due)
    };
    let Some(round) = state.round.as_ref().filter(awaits_result) else { return };
    let running = round.nodes.iter().filter(|entry| entry.check.is_running());
    read_plan.software.extend(running.map(|entry| (entry.node.clone(), Period::secs(0))));
}

/// Why this node's check refuses the plan, if it does.
pub(super) fn reason_to_refuse_check(file: &RoundFile, plan: &RoundPlan, software: &NodeSoftware) -> Option<String> {
    let check = file.check.as_ref()?;
    match software.checks.get(check) {
        None => Some(format!(
            "it has no executable /etc/pitlane-work/checks/{check} that only root can write (docs/how-to/rolling-updates.md#run-your-own-check)"
        )),
        hash if hash != plan.check.as_ref() => {
            Some(format!("its check {check} differs from that of the first node; copy the same file to every node"))
        }
        Some(_) => None,
    }
}

/// A warning of a node's drain as the round's plan gives it. One about storage that pitlane cannot judge names the check.
pub(super) fn describe_drain_warning(warning: &Wait, file: &RoundFile) -> String {
    match (warning, &file.check) {
        (Wait::Storage(StorageWait::StorageCopiesUnknown { .. }), Some(check)) => {
            format!("{warning}; your check {check} has to do that")
        }
        (_, None) if is_unread_drbd_warning(warning) => format!("{warning}; {}", warning.remedy()),
        (Wait::Storage(StorageWait::StorageCopiesUnknown { .. }), None) => {
            format!(
                "{warning}; name a check of your own under the key check (docs/how-to/rolling-updates.md#run-your-own-check)"
            )
        }
        _ => warning.to_string(),
    }
}

/// The node before the next one, unless an operator has given up on it or on its check.
fn previous_node_to_check(context: &RoundContext) -> Option<NodeName> {
    let entry =
        context.round.previous_node().filter(|entry| context.round.file.check.is_some() && !entry.check.is_waived)?;
    let is_given_up = matches!(entry.state, RoundNodeState::Skipped { .. })
        && context
            .view
            .cluster()
            .is_known_and("the check is still required", |cluster| !cluster.is_online(&entry.node));
    (!is_given_up).then(|| entry.node.clone())
}

fn has_just_passed(state: &NodeCheck, now: Time) -> bool {
    matches!(state.newest_run, Some(CheckRun::Passed { at }) if is_within_last(now, at, PASS_AGE_MAX))
}

fn check_state(round: &Round, node: &NodeName) -> NodeCheck {
    round.nodes.iter().find(|entry| &entry.node == node).map(|entry| entry.check.clone()).unwrap_or_default()
}

fn store_check_state(context: &mut RoundContext, node: &NodeName, state: NodeCheck) {
    if let Some(entry) = context.round.node_mut(node) {
        entry.check = state;
    }
}

/// Advances the check on all `nodes` at once. Of several waits it returns one that has a failure to tell.
fn ensure_check_has_just_passed(context: &mut RoundContext, nodes: &[NodeName]) -> Result<(), Wait> {
    let Some(check) = context.round.file.check.clone() else { return Ok(()) };
    ensure_orders_act(context.view.rules)?;
    let hash = context.round.plan.approved_plan().and_then(|approved| approved.plan.check.clone()).unwrap_or_default();
    let mut waits = Vec::new();
    for node in nodes {
        let state = check_state(&context.round, node);
        let mut runner = CheckRunner { context: &mut *context, node, check: &check, hash: &hash, state };
        let progress = runner.advance_check();
        let state = runner.state;
        store_check_state(context, node, state);
        ensure_not_halted(&context.round)?;
        waits.extend(progress.map(|progress| (node.clone(), progress)));
    }
    let first = waits.into_iter().min_by_key(|(_, progress)| *progress == CheckProgress::Running);
    first.map_or(Ok(()), |(node, progress)| {
        Err(context.waiting_for(RoundWaitReason::OwnCheck { check, node, progress }))
    })
}

/// The check on one node during one turn.
struct CheckRunner<'t, 'a> {
    context: &'t mut RoundContext<'a>,
    node: &'t NodeName,
    check: &'t str,
    /// The approved hash. The node refuses to run a script with another one.
    hash: &'t str,
    state: NodeCheck,
}

impl<'a> CheckRunner<'_, 'a> {
    /// Returns `None` if the check has just passed, or if the round has halted because of it.
    fn advance_check(&mut self) -> Option<CheckProgress> {
        let now = self.context.view.now;
        // After a closed window or an outage of pitlane, the time limit starts again.
        if self.state.polled_at.replace(now).is_some_and(|at| !is_within_last(now, at, PASS_AGE_MAX)) {
            self.state.awaited_since = None;
            self.state.failure = None;
            self.state.has_passed = false;
        }

        // If the clock was set back, no reading would count as newer than the request.
        if let Some(CheckRun::Requested { sent_at, .. }) = &mut self.state.newest_run {
            *sent_at = now.min(*sent_at);
        }

        if self.has_script_changed() {
            self.state.newest_run = None;
            let check = self.check;
            let node = self.node;
            return self.halt_round(format!(
                "the check {check} on {node} has changed or is gone, and is not run; put the approved one back, or \
                 stop the rolling update and start it again with the new one"
            ));
        }

        self.read_result();
        if has_just_passed(&self.state, now) {
            self.record_pass();
            return None;
        }

        let since = *self.state.awaited_since.get_or_insert(now);
        let halts_at = time_after(since, self.context.round.file.check_time_limit().0);
        if now >= halts_at {
            let why = self.state.failure.as_ref().map_or_else(|| "it has no result".to_owned(), ToString::to_string);
            let check = self.check;
            let node = self.node;
            let since = format_timestamp(since);
            return self.halt_round(format!("the check {check} has not passed on {node} since {since}: {why}"));
        }

        match self.state.newest_run {
            Some(CheckRun::Requested { .. }) => {}
            Some(CheckRun::Failed { seen_at }) if is_within_last(now, seen_at, REPEAT_AFTER) => {}
            _ => self.request_run(),
        }

        let failure = self.state.failure.clone().map(Box::new);
        Some(failure.map_or(CheckProgress::Running, |failure| CheckProgress::Failing { failure, halts_at }))
    }

    /// Whether the node has refused the run for its hash. An older reading may not show that the script was put back.
    fn has_script_changed(&self) -> bool {
        let Some(CheckRun::Requested { job_id, sent_at, .. }) = &self.state.newest_run else { return false };
        self.reading_since(*sent_at).is_some_and(|(software, _)| {
            !software.jobs.contains_key(job_id) && software.checks.get(self.check).is_none_or(|hash| hash != self.hash)
        })
    }

    /// The node's software and the time of that reading, unless it is older than `earliest`.
    fn reading_since(&self, earliest: Time) -> Option<(&'a NodeSoftware, Time)> {
        match self.context.view.seen.software.get(self.node)? {
            Seen::Known { value, at } if *at > earliest => Some((value, *at)),
            _ => None,
        }
    }

    fn read_result(&mut self) {
        let Some(CheckRun::Requested { job_id, mut sent_at, mut unfinished_at }) = self.state.newest_run.clone() else {
            return;
        };
        let now = self.context.view.now;
        let (listed, read_at) = match (self.reading_since(sent_at), self.context.view.node_software(self.node)) {
            (Some((software, at)), _) => (Ok(software.jobs.get(&job_id)), at),
            (None, Err(wait)) if !wait.needs_detailed_read() => (Err(wait), now),
            (None, _) => return,
        };

        let history = JobHistory::Sent { at: sent_at, failed_calls: 0 };
        let (how, lines) = match follow_job(listed, read_at, history, &JobLimits::OWN_CHECK) {
            JobProgress::Unread(wait) => (wait.to_string(), Vec::new()),
            JobProgress::Unlisted(next) => {
                unfinished_at = read_at;
                if next == UnlistedJob::Send {
                    sent_at = now;
                    self.send_job(&job_id);
                }
                ("the node has not started it".to_owned(), Vec::new())
            }
            JobProgress::Running(report) => {
                unfinished_at = read_at;
                ("it is still running".to_owned(), report.lines.clone())
            }
            JobProgress::Ended(report) => match (report.state, report.code) {
                (JobState::Ended, Some(0)) => {
                    self.state.newest_run = Some(CheckRun::Passed { at: unfinished_at });
                    return;
                }
                (_, code) => {
                    self.state.newest_run = Some(CheckRun::Failed { seen_at: now });
                    let how =
                        code.map_or_else(|| "it was cut off".to_owned(), |code| format!("it ended with code {code}"));
                    return self.record_failure(how, &report.lines);
                }
            },
        };

        self.state.newest_run = Some(CheckRun::Requested { job_id, sent_at, unfinished_at });
        // The output of a run that has failed tells more than the state of its repetition.
        let has_output = self.state.failure.as_ref().is_some_and(|failure| !failure.lines.is_empty());
        let is_late = |since| is_silence_too_long(since, now, &JobLimits::OWN_CHECK);
        if !has_output && self.state.awaited_since.is_some_and(is_late) {
            self.record_failure(how, &lines);
        }
    }

    fn record_pass(&mut self) {
        if !self.state.has_passed {
            self.context.note_event(RoundEvent::CheckPassed { check: self.check.to_owned(), node: self.node.clone() });
        }
        self.state.awaited_since = None;
        self.state.failure = None;
        self.state.has_passed = true;
    }

    fn record_failure(&mut self, how: String, lines: &[String]) {
        let lines = lines[lines.len().saturating_sub(LINES_SHOWN)..].to_vec();
        self.state.failure = Some(CheckFailure { how, lines });
        self.state.has_passed = false;
    }

    /// The ID includes the round's start, because a node remembers the jobs of all rounds, and the time, because a store
    /// that was restored from a backup counts the same runs again.
    fn request_run(&mut self) {
        let now = self.context.view.now;
        let started = self.context.round.started_at;
        self.state.run_count += 1;
        let job_id = format!("check-{}-{}-{}", started.as_second(), now.as_second(), self.state.run_count);
        self.send_job(&job_id);
        self.state.newest_run = Some(CheckRun::Requested { job_id, sent_at: now, unfinished_at: now });
    }

    fn send_job(&mut self, job_id: &str) {
        let job = HelperJob::Check { name: self.check.to_owned(), hash: self.hash.to_owned() };
        self.context.send_job(self.node, job_id, job);
    }

    /// Halts the round. After `resume` the check has its whole time limit again.
    fn halt_round(&mut self, reason: String) -> Option<CheckProgress> {
        self.context.halt_round(reason, Some(self.node.clone()));
        self.state.awaited_since = None;
        self.state.failure = None;
        self.state.has_passed = false;
        None
    }
}
