//! The operator's own checks on simulated members. As on a real node, a check runs beside any other job.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::JobState;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::software::SimOperatingSystem;
use super::{SimActor, SimCluster};

const CHECK_SECS: u64 = 3;
/// `pitlane-work` kills a check after this time.
const CHECK_SECS_MAX: u64 = 300;
const FAILURE_LINES: [&str; 2] = ["vm-101-disk-1: replication:SyncTarget done:42.17", "1 resource is not in sync"];

/// What the checks on one member answer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimChecks {
    pub outcome: CheckOutcome,
    /// For how long after each boot the checks fail, as while replicated storage catches up.
    pub resync_secs: u64,
    running: Option<RunningCheck>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckOutcome {
    #[default]
    Passes,
    Fails,
    FailsUntil(Time),
    Hangs,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct RunningCheck {
    job_id: String,
    ends: Time,
    hangs: bool,
}

impl SimOperatingSystem {
    pub fn put_check(&mut self, name: &str, text: &str) {
        self.software.checks.insert(name.to_owned(), hex::encode(Sha256::digest(text)));
    }
}

impl SimChecks {
    pub(super) fn is_running(&self) -> bool {
        self.running.is_some()
    }
}

impl SimCluster {
    /// Simulates `work-begin ID check NAME HASH`.
    pub(super) fn begin_check(
        &mut self,
        node: &NodeName,
        job_id: &str,
        name: &str,
        hash: &str,
    ) -> Result<(), PortError> {
        let system = &self.nodes[node].system;
        let refusal = match system.software.checks.get(name) {
            _ if system.checks.is_running() => Some("other work runs"),
            None => Some("there is no such check"),
            Some(actual) => (actual != hash).then_some("the check has another hash"),
        };
        if let Some(why) = refusal {
            return Err(PortError::Refused(format!("{node}: {why}")));
        }
        let hangs = system.checks.outcome == CheckOutcome::Hangs;
        let ends = self.secs_from_now(if hangs { CHECK_SECS_MAX } else { CHECK_SECS });
        self.record_effect(SimActor::Pitlane, "check", node);
        if let Some(member) = self.nodes.get_mut(node) {
            member.system.record_job_start(job_id, "check");
            member.system.checks.running = Some(RunningCheck { job_id: job_id.to_owned(), ends, hangs });
        }
        Ok(())
    }

    pub(super) fn end_check_if_due(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let powered = node.is_powered();
        let system = &mut node.system;
        let Some(check) = system.checks.running.take_if(|check| check.ends <= self.now || !powered) else { return };
        let fails = match system.checks.outcome {
            CheckOutcome::Fails => true,
            CheckOutcome::FailsUntil(end) => self.now < end,
            CheckOutcome::Passes | CheckOutcome::Hangs => false,
        };
        let (state, code, lines): (_, _, &[&str]) = match (check.hangs, fails) {
            _ if !powered => (JobState::Lost, None, &[]),
            (true, _) => {
                (JobState::Ended, Some(124), &["pitlane-work: the check was killed; its time limit is 5 minutes"])
            }
            (false, true) => (JobState::Ended, Some(1), &FAILURE_LINES),
            (false, false) => (JobState::Ended, Some(0), &[]),
        };
        system.record_job_report(&check.job_id, state, code, lines);
    }

    pub(super) fn begin_resync_after_boot(&mut self, name: &NodeName) {
        let secs = self.nodes.get(name).map_or(0, |node| node.system.checks.resync_secs);
        let end = self.secs_from_now(secs);
        if let Some(node) = self.nodes.get_mut(name).filter(|_| secs > 0) {
            node.system.checks.outcome = CheckOutcome::FailsUntil(end);
        }
    }
}
