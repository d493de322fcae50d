//! Simulates the script `pitlane-restore`: its calls, and the jobs that it runs step by step in simulated time.
//!
//! The steps refuse what the real script refuses. The rules in [`violations`] hold whether or not they do.

mod copy_steps;
pub mod faults;
mod guards;
mod guest_steps;
mod takeover;
mod transfer;
mod violations;

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::recovery::{
    NodeRestoreJobs, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal, RestoreStep,
};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

pub use copy_steps::{COPY_TAG, SimTestCopy};
pub use faults::SimRestoreFaults;
pub use violations::SimRestoreWatch;

use super::{SimActor, SimCluster};

const SCRIPT_VERSION: u64 = 1;
/// How many ended jobs a node reports.
const ENDED_JOBS_REPORTED: usize = 200;
/// How long Proxmox takes to start, stop or destroy a guest.
const POWER_CHANGE_SECS: u64 = 2;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SimRestoreScript {
    pub installed: BTreeSet<NodeName>,
    /// The script reports that its key is limited to restore tests.
    pub tests_only: bool,
    /// Nodes that run, but do not answer over SSH.
    pub unreachable: BTreeSet<NodeName>,
    /// The bytes per second that each backup storage delivers to all restores together.
    pub rates: BTreeMap<String, u64>,
    pub faults: SimRestoreFaults,
    pub watch: SimRestoreWatch,
    /// One line for each job that has ended, saying what it did to the cluster.
    pub history: Vec<(Time, String)>,
    /// The node and the job that made each test copy.
    pub copies: BTreeMap<GuestId, (NodeName, String)>,
    marks: BTreeMap<GuestId, takeover::TakeoverMark>,
    parked_files: Vec<takeover::ParkedFile>,
    running: Vec<RunningJob>,
    ended: Vec<EndedJob>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct RunningJob {
    request: RestoreJob,
    status: RestoreJobStatus,
    step_began: Time,
    backup: Option<transfer::ChosenBackup>,
    transfer: Option<transfer::Transfer>,
    migration: Option<Upid>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct EndedJob {
    node: NodeName,
    id: String,
    status: RestoreJobStatus,
}

enum StepProgress {
    Done,
    Running,
}

struct StepFailure {
    refusal: Option<RestoreRefusal>,
    reason: String,
}

type StepResult<T = StepProgress> = Result<T, StepFailure>;

/// Fails as a Proxmox command does, rather than by a refusal of the script.
fn fail_command<T>(reason: impl Into<String>) -> StepResult<T> {
    Err(StepFailure { refusal: None, reason: reason.into() })
}

fn refuse<T>(refusal: RestoreRefusal, reason: String) -> StepResult<T> {
    Err(StepFailure { refusal: Some(refusal), reason })
}

impl RunningJob {
    fn log_change(&mut self, line: String) {
        self.status.lines.push(line);
    }

    fn secs_in_step(&self, now: Time) -> u64 {
        age_at(now, self.step_began).as_secs()
    }
}

impl SimRestoreScript {
    pub fn has_running_job(&self) -> bool {
        !self.running.is_empty()
    }

    fn knows_job(&self, node: &NodeName, id: &str) -> bool {
        self.running.iter().any(|job| &job.request.node == node && job.request.id == id)
            || self.ended.iter().any(|job| &job.node == node && job.id == id)
    }
}

impl SimCluster {
    pub fn install_restore_script(&mut self) {
        self.restore_script.installed = self.nodes.keys().cloned().collect();
    }

    /// Simulates `restore-look`.
    ///
    /// # Errors
    /// The node does not answer, or lacks the script.
    pub fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError> {
        self.require_restore_script_on(node)?;
        let script = &self.restore_script;
        let running = script.running.iter().filter(|job| &job.request.node == node);
        let ended = script.ended.iter().rev().filter(|job| &job.node == node).take(ENDED_JOBS_REPORTED);
        let copies = script.copies.iter().filter(|(_, (made_on, _))| made_on == node);
        Ok(NodeRestoreJobs {
            restore: SCRIPT_VERSION,
            node: node.to_string(),
            tests_only: script.tests_only,
            jobs: running
                .map(|job| (job.request.id.clone(), job.status.clone()))
                .chain(ended.map(|job| (job.id.clone(), job.status.clone())))
                .collect(),
            copies: copies.map(|(copy, (_, job))| (*copy, job.clone())).collect(),
        })
    }

    /// Starts the job, unless its node knows the ID.
    ///
    /// # Errors
    /// The node does not answer or lacks the script, or the ID is invalid.
    pub fn begin_restore_job(&mut self, request: &RestoreJob) -> Result<(), PortError> {
        self.require_restore_script_on(&request.node)?;
        require_valid_job_id(&request.id)?;
        if self.restore_script.knows_job(&request.node, &request.id) {
            return Ok(());
        }
        self.assert_kill_switch_not_pulled("beginning a restore job");
        self.assert_restore_job_is_permitted(request);
        self.assert_restore_target_is_sound(request);
        self.record_effect(SimActor::Pitlane, "restore_job", &request.id);
        self.apply_faults_before_job(request);
        let is_busy = self.restore_script.running.iter().map(|job| &job.request).any(|other| {
            other.node == request.node
                && (other.guest == request.guest || other.copy.is_some() && other.copy == request.copy)
        });
        let job = RunningJob {
            request: request.clone(),
            status: RestoreJobStatus::new(RestoreJobState::Running),
            step_began: self.now,
            backup: None,
            transfer: None,
            migration: None,
        };
        let checked =
            self.refuse_if(!is_well_formed(request), RestoreRefusal::NotAllowed, || "the job is invalid".to_owned());
        match checked
            .and(self.refuse_if(is_busy, RestoreRefusal::Busy, || format!("another job for {} runs", request.guest)))
        {
            Ok(()) => self.restore_script.running.push(job),
            Err(failure) => self.fail_job(job, failure),
        }
        Ok(())
    }

    /// Ends a running restore test, or uses up an ID that was never begun.
    ///
    /// # Errors
    /// The node does not answer or lacks the script, or the ID is invalid.
    pub fn cancel_restore_job(&mut self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.require_restore_script_on(node)?;
        require_valid_job_id(id)?;
        let script = &mut self.restore_script;
        let is_test =
            |job: &RunningJob| &job.request.node == node && job.request.id == id && job.request.copy.is_some();
        if !script.knows_job(node, id) {
            let status = RestoreJobStatus::new(RestoreJobState::Cancelled);
            script.ended.push(EndedJob { node: node.clone(), id: id.to_owned(), status });
        } else if let Some(index) = script.running.iter().position(is_test) {
            let mut job = script.running.remove(index);
            self.record_effect(SimActor::Pitlane, "restore_cancel", id);
            self.remove_copy_after_job(&mut job);
            self.end_job(job, RestoreJobState::Cancelled);
        }
        Ok(())
    }

    /// Kills the processes of the node's running jobs, which clean nothing up.
    pub fn kill_restore_jobs(&mut self, node: &NodeName) {
        let killed: Vec<_> = self.restore_script.running.extract_if(.., |job| &job.request.node == node).collect();
        for job in killed {
            self.end_job(job, RestoreJobState::Lost);
        }
    }

    /// Kills the node's running jobs, and loses the records of all its jobs.
    pub fn forget_restore_jobs(&mut self, node: &NodeName) {
        self.kill_restore_jobs(node);
        self.restore_script.ended.retain(|job| &job.node != node);
    }

    pub(super) fn tick_restore_jobs(&mut self) {
        if !self.restore_script.has_running_job() {
            return;
        }
        self.mark_changed();
        self.copy_backup_data();
        for mut job in std::mem::take(&mut self.restore_script.running) {
            match self.run_due_steps(&mut job) {
                Ok(StepProgress::Running) => self.restore_script.running.push(job),
                Ok(StepProgress::Done) => {
                    self.remove_copy_after_job(&mut job);
                    self.end_job(job, RestoreJobState::Succeeded);
                }
                Err(failure) => {
                    self.remove_copy_after_job(&mut job);
                    self.fail_job(job, failure);
                }
            }
        }
    }

    fn run_due_steps(&mut self, job: &mut RunningJob) -> StepResult {
        while let Some(step) = job.request.steps.get(job.status.steps_done).cloned() {
            if self.is_waiting_in_step(job, &step) {
                return Ok(StepProgress::Running);
            }
            let before = self.guests_before_step();
            let progress = self.run_step(job, &step);
            self.assert_step_changed_only_its_guest(&job.request, &before);
            if matches!(progress?, StepProgress::Running) {
                return Ok(StepProgress::Running);
            }
            job.status.steps_done += 1;
            job.step_began = self.now;
        }
        Ok(StepProgress::Done)
    }

    fn is_waiting_in_step(&self, job: &RunningJob, step: &RestoreStep) -> bool {
        match step {
            RestoreStep::Stop { .. } | RestoreStep::Start | RestoreStep::StartCopy | RestoreStep::RemoveCopy => {
                job.secs_in_step(self.now) < POWER_CHANGE_SECS
            }
            RestoreStep::Restore { .. } | RestoreStep::RestoreCopy { .. } => {
                job.transfer.as_ref().is_some_and(|transfer| !transfer.has_ended())
            }
            _ => false,
        }
    }

    fn run_step(&mut self, job: &mut RunningJob, step: &RestoreStep) -> StepResult {
        let node = job.request.node.clone();
        // The script checks the quorum before a step. A restore that loses it later cannot write its configuration.
        // In a restore test, the script reports that as a refusal too.
        if job.transfer.is_some() && job.request.copy.is_none() && !self.has_quorum(&node) {
            return fail_command("unable to write the configuration: Permission denied");
        }
        self.refuse_if(!self.has_quorum(&node), RestoreRefusal::NoQuorum, || format!("{node} has no quorum"))?;
        if job.transfer.is_none() {
            self.run_step_guards(job, step)?;
        }
        match (step, job.request.copy) {
            (RestoreStep::FindBackup(search), _) => self.find_backup(job, search).map(|()| StepProgress::Done),
            (_, Some(copy)) => self.run_copy_step(job, copy, step),
            (_, None) => self.run_guest_step(job, step),
        }
    }

    fn refuse_if(&self, is_refused: bool, refusal: RestoreRefusal, reason: impl FnOnce() -> String) -> StepResult<()> {
        if is_refused && !self.restore_script.faults.refuses_nothing {
            return refuse(refusal, reason());
        }
        Ok(())
    }

    fn fail_job(&mut self, mut job: RunningJob, failure: StepFailure) {
        job.status.refusal = failure.refusal;
        job.status.reason = Some(failure.reason);
        self.end_job(job, RestoreJobState::Failed);
    }

    fn end_job(&mut self, job: RunningJob, state: RestoreJobState) {
        let RunningJob { request, mut status, .. } = job;
        status.state = state;
        let reason = status.reason.clone().unwrap_or_default();
        let ending = match state {
            RestoreJobState::Failed if status.refusal.is_some() => Some(format!("REFUSED: {reason}")),
            RestoreJobState::Failed => Some(format!("FAILED: {reason}")),
            RestoreJobState::Cancelled => Some("CANCELLED".to_owned()),
            RestoreJobState::Lost => Some("LOST".to_owned()),
            _ => status.lines.is_empty().then(|| "nothing to do".to_owned()),
        };
        let changes: Vec<String> = status.lines.iter().cloned().chain(ending).collect();
        let line = format!("{} script, for {}: {}", request.node, request.guest, changes.join(", "));
        self.restore_script.history.push((self.now, line));
        self.restore_script.ended.push(EndedJob { node: request.node, id: request.id, status });
        self.mark_changed();
    }

    pub(crate) fn require_restore_script_on(&self, node: &NodeName) -> Result<(), PortError> {
        let is_reachable = self.nodes.get(node).is_some_and(|node| node.is_reachable());
        if !is_reachable || self.restore_script.unreachable.contains(node) {
            return Err(PortError::Unreachable(format!("{node}: no route to host")));
        }
        if !self.restore_script.installed.contains(node) {
            return Err(PortError::NotConfigured(format!("pitlane-restore is not installed on {node}")));
        }
        Ok(())
    }
}

fn is_well_formed(job: &RestoreJob) -> bool {
    let is_suffix = |text: &str| is_job_id(text) && !text.contains(|c: char| c == '.' || c.is_ascii_uppercase());
    let is_valid = |step: &RestoreStep| match step {
        RestoreStep::ParkConfig { suffix, .. } | RestoreStep::UnparkConfig { suffix, .. } => is_suffix(suffix),
        RestoreStep::ShowChanges { outage, .. } => is_suffix(outage),
        _ => true,
    };
    !job.steps.is_empty() && job.steps.iter().all(is_valid)
}

fn is_job_id(text: &str) -> bool {
    (1..=63).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-')
}

fn require_valid_job_id(id: &str) -> Result<(), PortError> {
    if is_job_id(id) {
        return Ok(());
    }
    Err(PortError::Refused(format!("pitlane-restore: refused: {id} is not a job ID")))
}

#[cfg(test)]
mod tests;
