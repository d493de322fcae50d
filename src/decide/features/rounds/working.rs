//! In a round, the node's helper does the technician's part: it installs packages or runs a script, and then reboots.

use std::convert::Infallible;
use std::time::Duration;

use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::case::{Case, ClaimSource, DoneClaim, Phase};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::journal::{PlanEvent, RepairEvent, WorkEvent};
use pitlane_model::observed::software::{JobReport, JobState, NodeSoftware, PackageVersions, ceph_restart_reason};
use pitlane_model::rounds::InPlaceUpdateEvent;
use pitlane_model::rules::rounds::{RebootMode, RoundWork};
use pitlane_model::seen::Seen;
use pitlane_model::step::{StepAction, StepOutcome};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{DrainWait, RoundWait, Wait, WorkWait};

use super::dkms_modules::reason_to_refuse_reboot;
use super::gate::wait_if_proxmox_services_restart;
use super::in_place_update::{ensure_node_may_install, running_guests_with_uptimes};
use super::overdue::{
    enforce_reboot_start_deadline, escalate_if_overdue, is_work_overdue, poll_node_software_until_overdue,
};
use super::software_checks::outdated_osds_reason;
use crate::features::case_context::CaseContext;
use crate::features::cases::{
    check_still_member, confirm_safe_to_power_off_now, hold_silence, is_drain_undone_by_hand,
    keep_flags_set_after_handover, release_silence, unexpected_guests_wait,
};
use crate::features::preflight::find_staged_network_changes;
use crate::gate::find_second_failure;
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, follow_job};
use crate::view::{Reading, whole_seconds};

/// How long a reboot waits for the node's API, which an installation restarts. It may need the reboot to answer again.
const API_BACK_WITHIN: Duration = Duration::from_secs(180);
/// The exit code of an installation that the node's script gave up before it installed anything.
const REFUSED_AFTER_DOWNLOAD: i32 = 3;

pub(crate) fn run_helper_work(context: &mut CaseContext, mut work: NodeWork) -> Result<Phase, Wait> {
    let flags_held = check_still_member(context).and_then(|()| keep_flags_unless_undone(context));
    let was_stuck = work.is_stuck();
    let progress = advance_work_stage(context, &mut work, flags_held);

    // The work has just become stuck, so drop any earlier cancellation. The person who cancelled did not know of this
    // failure.
    if let (false, true, Phase::HandedOver { cancelled, .. }) = (was_stuck, work.is_stuck(), &mut context.case.phase) {
        *cancelled = None;
    }

    // A node that keeps its guests is never silenced: its alerts are about production.
    let in_place = work.in_place_update.is_some();
    if work.is_stuck() || in_place {
        // The work does not wait for the silence to end. It stays owed, and the next turn tries again.
        drop(release_silence(context));
    } else {
        hold_silence(context);
    }

    let node = context.case.node.clone();
    let note = work.result.describe_result();
    let busy = Wait::Work(WorkWait::HelperWorking { node: node.clone(), doing: work.describe_activity() });
    context.case.work = Some(Box::new(work.clone()));

    let awaits_next_job = progress.is_err() && matches!(work.stage, WorkStage::NotBegun | WorkStage::Installed);
    if awaits_next_job && is_drain_undone_by_hand(context) == Ok(true) {
        context.record_event(PlanEvent::ApprovalTooOld);
        return Ok(Phase::new_preparing(context.view.now));
    }

    if work.stage != WorkStage::Over {
        // In the turn in which this node's work fails, report that failure. In other turns, a second failure in the
        // cluster takes priority.
        let second = find_second_failure(&context.case, context.view)
            .if_known("the case waits either way")
            .flatten()
            .filter(|_| !in_place && (was_stuck || progress.is_ok()));
        return Err(escalate_if_overdue(second.or(progress.err()).unwrap_or(busy), context, &work));
    }

    // The `else` is not reached: the helper works only in this phase.
    let Phase::HandedOver { handover, cancelled, .. } = context.case.phase.clone() else { return Err(busy) };
    let claim = DoneClaim { by: "pitlane".into(), at: context.view.now, note, source: ClaimSource::Here };
    if !in_place {
        context.record_event(RepairEvent::NodeBack { node });
    } else if cancelled.is_none() {
        context.record_event(WorkEvent::InPlaceUpdate { node, step: InPlaceUpdateEvent::HealthChecksBegin });
    }
    Ok(Phase::Proving { since: context.view.now, handover, claim, soaking_since: None, cancelled })
}

/// A node that people have put back into service is drained anew before its next job.
fn keep_flags_unless_undone(context: &mut CaseContext) -> Result<(), Wait> {
    if is_drain_undone_by_hand(context)? { Ok(()) } else { keep_flags_set_after_handover(context) }
}

/// Advances the work by at most one stage, so that each stage is decided on an observation that began after the
/// previous one.
fn advance_work_stage(
    context: &mut CaseContext,
    work: &mut NodeWork,
    flags_result: Result<(), Wait>,
) -> Result<(), Wait> {
    let Some(software) = poll_node_software_until_overdue(context, work)? else { return Ok(()) };
    let called_off = context.case.pending_cancellation().is_some();
    let mut node = NodeWorker { context, work, software, flags_held: flags_result };

    match node.work.stage.clone() {
        WorkStage::Running { job, installs } => node.watch_job(&job, installs),
        WorkStage::Rebooting { boot_id, kernel } if software.boot_id != boot_id => node.record_reboot(kernel),
        WorkStage::Rebooting { .. } => {
            node.watch_job(&HelperJob::Reboot, PackageVersions::new())?;
            enforce_reboot_start_deadline(node.context, node.work)
        }
        WorkStage::Back => node.enter_stage(WorkStage::Over),
        _ if called_off => node.enter_stage(WorkStage::Over),
        WorkStage::NotBegun => node.start_work(),
        WorkStage::Installed if node.work.in_place_update.is_some() => node.enter_stage(WorkStage::Back),
        WorkStage::Installed => node.reboot_if_needed(),
        WorkStage::Failed { why, .. } => {
            node.keep_output_of_installation_in_place();
            Err(node.work_failed_wait(why))
        }
        WorkStage::Over => Ok(()),
    }
}

/// The work on a node whose helper answers.
struct NodeWorker<'t, 'a> {
    context: &'t mut CaseContext<'a>,
    work: &'t mut NodeWork,
    software: &'a NodeSoftware,
    flags_held: Result<(), Wait>,
}

impl NodeWorker<'_, '_> {
    fn start_work(&mut self) -> Result<(), Wait> {
        self.context.reason_not_to_start.clone().map_or(Ok(()), Err)?;
        if let Some(until) = self.work.not_before.filter(|until| *until > self.context.view.now) {
            return Err(RoundWait::PreviousNodeSoaks { until }.into());
        }

        let upgrade =
            self.software.upgrade.clone().filter(|upgrade| self.work.work == RoundWork::Upgrade && !upgrade.is_empty());
        let script = self.work.script.as_ref().and_then(|name| self.software.scripts.get_key_value(name));
        let (job, installs) = match (upgrade, script) {
            (Some(upgrade), _) if self.work.in_place_update.is_some() => {
                (HelperJob::InPlace { hash: upgrade.hash }, upgrade.installs)
            }
            (Some(upgrade), _) => (HelperJob::Upgrade { hash: upgrade.hash }, upgrade.installs),
            (_, Some((name, hash))) if !self.work.result.job_done => {
                (HelperJob::Script { name: name.clone(), hash: hash.clone() }, PackageVersions::new())
            }
            _ => return self.enter_stage(WorkStage::Installed),
        };
        self.start_job(&job.clone(), WorkStage::Running { job, installs }, String::new())
    }

    fn reboot_if_needed(&mut self) -> Result<(), Wait> {
        let software = self.software;
        let installed = &self.work.result.installed;
        let due = match software.next_kernel {
            Some(_) => software.reboot_reason().or_else(|| ceph_restart_reason(installed)),
            None => software.reboot_reason_after_installing(installed),
        };
        let due = due.or_else(|| outdated_osds_reason(software, self.context.view));
        let wanted =
            self.work.reboot == RebootMode::Always || (self.work.reboot == RebootMode::IfNeeded && due.is_some());
        if !wanted || self.work.result.rebooted_at.is_some() {
            return self.enter_stage(WorkStage::Back);
        }
        self.context.reason_not_to_start.clone().map_or(Ok(()), Err)?;
        if let Some(reason) = reason_to_refuse_reboot(self.work, software) {
            return self.fail_job(&HelperJob::Reboot, reason);
        }
        self.ensure_no_network_changes_staged()?;
        let stage = WorkStage::Rebooting { boot_id: software.boot_id.clone(), kernel: software.next_kernel.clone() };
        self.start_job(&HelperJob::Reboot, stage, due.unwrap_or_default())
    }

    fn ensure_no_network_changes_staged(&self) -> Result<(), Wait> {
        let view = self.context.view;
        let node = &self.context.case.node;
        if age_at(view.now, self.work.since) < API_BACK_WITHIN {
            view.node_capabilities(node, node)?;
        }
        find_staged_network_changes(node, view).map_or(Ok(()), Err)
    }

    fn start_job(&mut self, job: &HelperJob, stage: WorkStage, reason: String) -> Result<(), Wait> {
        self.request_job(job)?;
        if let Some(update) = &mut self.work.in_place_update {
            let cluster = self.context.view.cluster()?;
            let node = &self.context.case.node;
            update.watched_guests = running_guests_with_uptimes(cluster, node);
        }
        self.enter_stage(stage)?;
        self.context.record_event(WorkEvent::JobAsked {
            node: self.context.case.node.clone(),
            doing: self.work.describe_activity(),
            why: reason,
        });
        Ok(())
    }

    /// Requests a job. Unless it is an installation in place, it may restart corosync, so it has the same preconditions
    /// as switching the node off.
    fn request_job(&mut self, job: &HelperJob) -> Result<(), Wait> {
        let id = self.job_id(job);
        let key = job_step_key(self.work, job);
        let context = &mut *self.context;

        context.ensure_not_observe_only()?;
        self.flags_held.clone()?;
        if matches!(job, HelperJob::InPlace { .. }) {
            ensure_node_may_install(context)?;
        } else {
            let guests = self.software.guests.clone().filter(|guests| !guests.is_empty());
            unexpected_guests_wait(context)?
                .or(guests.map(|guests| Wait::Drain(DrainWait::GuestsStartedOnNode { guests })))
                .map_or(Ok(()), Err)?;
            confirm_safe_to_power_off_now(&context.case, context.view)?;
        }
        wait_if_proxmox_services_restart(context.view)?;

        // A call that the node has accepted is never repeated.
        context.plan_step_if_due(
            &key,
            StepAction::BeginJob { node: context.case.node.clone(), id, job: job.clone() },
            Duration::MAX,
        );
        context.ensure_not_refused(&key)
    }

    fn watch_job(&mut self, job: &HelperJob, installs: PackageVersions) -> Result<(), Wait> {
        let listed = Ok::<_, Infallible>(self.software.jobs.get(&self.job_id(job)));
        // If unknown, no job is sent or given up.
        let Some(Seen::Known { at, .. }) = self.context.view.seen.software.get(&self.context.case.node) else {
            return Ok(());
        };

        let limits = JobLimits::for_node_work(self.work.back_within.0);
        let history = self.job_history(job);
        let progress = follow_job(listed, *at, history, &limits);
        // The stored answer of an accepted call says as much.
        if !matches!(history, JobHistory::Accepted { .. }) {
            self.work.was_job_listed |= progress.is_listed();
        }

        match progress {
            JobProgress::Running(report) => {
                if self.work.result.lines.is_empty() && is_work_overdue(self.context, self.work) {
                    self.work.result.lines.clone_from(&report.lines);
                }
                // A job that runs is not stuck, even if an operator was paged. A reboot job that still runs has not
                // rebooted.
                self.work.reported &= *job == HelperJob::Reboot;
                Ok(())
            }
            JobProgress::Ended(report) => self.record_job_end(job, report, installs),
            JobProgress::Unlisted(UnlistedJob::Await) => Ok(()),
            JobProgress::Unlisted(UnlistedJob::Forgotten) => {
                self.record_partial_installation(installs);
                self.fail_job(job, format!("the {} had begun, but the node has lost its record of it", job.name()))
            }
            JobProgress::Unlisted(next @ (UnlistedJob::Send | UnlistedJob::GiveUp)) => self.retry_job(job, next),
        }
    }

    fn job_history(&self, job: &HelperJob) -> JobHistory {
        let key = job_step_key(self.work, job);
        match self.context.last_attempt(&key) {
            _ if self.work.was_job_listed => JobHistory::Listed,
            Some(call) if matches!(call.outcome, StepOutcome::Done { .. }) => JobHistory::Accepted { at: call.at },
            Some(call) => JobHistory::Sent { at: call.at, failed_calls: self.context.failed_attempt_count(&key) },
            None => JobHistory::Stored,
        }
    }

    fn record_job_end(&mut self, job: &HelperJob, report: &JobReport, installs: PackageVersions) -> Result<(), Wait> {
        let how = match (report.state, report.code) {
            // The reboot may cut off its own job. Only a new boot ID shows that it has happened.
            (JobState::Ended, Some(0)) | (JobState::Lost, _) if *job == HelperJob::Reboot => return Ok(()),
            (JobState::Ended, Some(0)) => {
                let result = &mut self.work.result;
                result.installed.extend(installs);
                result.job_done = true;
                result.rebooted_at = None;
                result.lines = Vec::new();
                self.context.record_event(WorkEvent::JobEnded { job: job.name().to_owned() });
                return self.enter_stage(WorkStage::Installed);
            }
            // Nothing is installed, so this is no failure to page anybody for. The round asks for a drain instead.
            (JobState::Ended, Some(REFUSED_AFTER_DOWNLOAD)) if self.has_download_shown_need_for_drain(job) => {
                return self.enter_stage(WorkStage::NotBegun);
            }
            (JobState::Ended, Some(code)) => format!("ended with code {code}"),
            _ => "was cut off".to_owned(),
        };

        self.record_partial_installation(installs);
        self.work.result.lines.clone_from(&report.lines);
        self.fail_job(job, format!("the {} {how}", job.name()))
    }

    /// Records the packages that a failed job did install. They count when pitlane decides, after the next try, whether
    /// the node needs a reboot.
    fn record_partial_installation(&mut self, installs: PackageVersions) {
        let arrived = installs.into_iter().filter(|(name, version)| self.software.packages.get(name) == Some(version));
        self.work.result.installed.extend(arrived);
    }

    fn has_download_shown_need_for_drain(&self, job: &HelperJob) -> bool {
        let packages = self.software.upgrade.as_ref().and_then(|upgrade| upgrade.needs_drain.as_ref());
        matches!(job, HelperJob::InPlace { .. }) && packages.is_some_and(|packages| !packages.is_empty())
    }

    /// Handles a job that the node has not begun.
    fn retry_job(&mut self, job: &HelperJob, next: UnlistedJob) -> Result<(), Wait> {
        let now = self.context.view.now;
        let failing = self.context.step_failure(&job_step_key(self.work, job));
        // A cancelled case sends nothing more, but waits as long as its last call may still start the job.
        if self.context.case.pending_cancellation().is_some() {
            let may_arrive = self.job_history(job).may_call_still_arrive(now);
            return if may_arrive { Ok(()) } else { self.enter_stage(WorkStage::Over) };
        }

        // Proxmox has fetched new package lists meanwhile, so the upgrade is evaluated again.
        if let (HelperJob::Upgrade { hash } | HelperJob::InPlace { hash }, Some(now)) = (job, &self.software.upgrade)
            && now.hash != *hash
        {
            return self.enter_stage(WorkStage::NotBegun);
        }

        self.context.reason_not_to_start.clone().map_or(Ok(()), Err)?;
        match &failing {
            Some(wait) if next == UnlistedJob::GiveUp => {
                return self.fail_job(job, wait.to_string());
            }
            _ => self.request_job(job)?,
        }

        // Restart the job's time limit with each request, so that it counts from the request that reaches the node.
        self.work.since = now;
        failing.map_or(
            Err(Wait::Work(WorkWait::HelperWorking {
                node: self.context.case.node.clone(),
                doing: self.work.describe_activity(),
            })),
            Err,
        )
    }

    /// Journals that the node has rebooted. A node that booted an unexpected kernel is still usable: it gets its guests
    /// back, and the round halts.
    fn record_reboot(&mut self, expected_kernel: Option<String>) -> Result<(), Wait> {
        let took = age_at(self.context.view.now, self.work.since);
        let node = self.context.case.node.clone();
        let runs = self.software.kernel.clone();
        let took = whole_seconds(took);
        self.context.record_event(WorkEvent::Rebooted { node: node.clone(), kernel: runs.clone(), took });
        if runs != self.work.old_kernel {
            self.work.result.former_kernel = Some(self.work.old_kernel.clone());
        }
        if let Some(expected_kernel) = expected_kernel.filter(|expected_kernel| *expected_kernel != runs) {
            self.context.record_event(WorkEvent::OtherKernel { node, runs, expected: expected_kernel });
        }
        self.work.result.back_after = Some(took);
        self.work.result.rebooted_at = Some(self.work.since);
        self.enter_stage(WorkStage::Back)
    }

    fn enter_stage(&mut self, stage: WorkStage) -> Result<(), Wait> {
        self.work.result.kernel = Some(self.software.kernel.clone());
        self.work.stage = stage;
        self.work.was_job_listed = false;
        self.work.since = self.context.view.now;
        self.work.reported = false;
        Ok(())
    }

    fn fail_job(&mut self, job: &HelperJob, reason: String) -> Result<(), Wait> {
        let at_reboot = *job == HelperJob::Reboot;
        self.work.result.failure = Some(reason.clone());
        self.work.stage = WorkStage::Failed { why: reason.clone(), at_reboot };
        self.work.since = self.context.view.now;
        self.keep_output_of_installation_in_place();
        Err(self.work_failed_wait(reason))
    }

    /// If the node is unhealthy after an installation that succeeded, its output is the best clue to the cause.
    fn keep_output_of_installation_in_place(&mut self) {
        let id = self.job_id(&HelperJob::InPlace { hash: String::new() });
        if let Some(report) = self.software.jobs.get(&id) {
            self.work.result.lines.clone_from(&report.lines);
        }
    }

    fn work_failed_wait(&self, reason: String) -> Wait {
        let round = self.work.round.clone();
        let node = self.context.case.node.clone();
        match self.work.in_place_update {
            Some(_) => WorkWait::UpdateInPlaceFailed { round, node, why: reason }.into(),
            None => WorkWait::WorkFailed { round, node, why: reason }.into(),
        }
    }

    fn job_id(&self, job: &HelperJob) -> String {
        job_id_in_case(&self.context.case, &job_step_key(self.work, job))
    }
}

/// Whether the case has requested a job, and its node shows that the request has not arrived.
pub(super) fn is_job_undelivered(context: &CaseContext) -> bool {
    let Some(work) = context.case.active_helper_work() else { return false };
    // If unknown, the job is not sent again either.
    let Ok(software) = context.view.node_software(&context.case.node) else { return false };
    let key = match &work.stage {
        WorkStage::Running { job, .. } => job_step_key(work, job),
        WorkStage::Rebooting { boot_id, .. } if *boot_id == software.boot_id => job_step_key(work, &HelperJob::Reboot),
        _ => return false,
    };
    let was_accepted = context.last_attempt(&key).is_some_and(|call| matches!(call.outcome, StepOutcome::Done { .. }));
    !was_accepted && !work.was_job_listed && !software.jobs.contains_key(&job_id_in_case(&context.case, &key))
}

fn job_step_key(work: &NodeWork, job: &HelperJob) -> StepKey {
    StepKey::Job { kind: job.kind(), attempt: work.attempt }
}

/// The id under which the node runs a job. It includes the case's opening time, because a new store numbers its cases
/// from 1 again.
fn job_id_in_case(case: &Case, key: &StepKey) -> String {
    format!("case-{}-{}-{key}", case.id, case.opened_at.as_second())
}
