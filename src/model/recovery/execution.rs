//! What an outage stores about the recovery that pitlane carries out: the approvals, each guest's jobs, and the parked
//! files that have to be put back.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::{
    GuestRecoveryInfo, GuestRestore, Outage, OutsideCause, RestoreJob, RestoreMethod, RestorePlan, RestoreStep,
};
use crate::fault::FaultKey;
use crate::ids::{NodeName, Person, PlanHash};
use crate::observed::GuestKind;
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OutageExecution {
    pub approvals: Vec<RecoveryApproval>,
    /// Who has approved which plan, while a second person still has to.
    pub first_approval: Option<(Person, PlanHash)>,
    /// The number of job IDs that the outage has used.
    pub jobs_issued: u32,
    /// Since when the script has not answered on a node where it is needed.
    pub silent_since: BTreeMap<NodeName, Time>,
    /// Those of these nodes about which operators were paged.
    pub reported_silent: BTreeSet<NodeName>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestExecution {
    /// The plan as it was approved. pitlane runs no other.
    pub approved: Option<RestorePlan>,
    /// One person alone gave the latest approval.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_single_approver: bool,
    /// Whether operators know that the guest waits for a further approval.
    pub is_offer_announced: bool,
    pub run: Option<JobRun>,
    /// True once a job has moved the guest to its target or restored it there, so that only the last steps remain.
    #[serde(rename = "has_arrived")]
    pub was_placed_by_job: bool,
    /// True if a job may have started the guest since it arrived. The script adjusts no such guest again.
    pub was_started: bool,
    pub finished_at: Option<Time>,
    /// Nothing is begun for the guest until an operator has dealt with this.
    pub failure: Option<JobFailure>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage_wait: Option<BackupStorageWait>,
    /// Stored before the job that parks the file is sent, and kept until the guest runs or has its file again.
    pub parked: Option<ParkedConfig>,
}

/// The backup's storage did not answer the guest's last job, so the guest is queued again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupStorageWait {
    /// `None` once a job has found the backup again.
    pub retry_at: Option<Time>,
    /// Each restore that broke off has left its volumes on the target.
    pub broken_restores: u32,
}

/// Jobs that run one after the other, possibly on different nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobRun {
    pub purpose: JobPurpose,
    pub since: Time,
    pub current: RestoreJob,
    pub later: Vec<RestoreJob>,
    /// The number of steps in the jobs that have succeeded.
    pub earlier_steps: usize,
    /// How many steps of the current job had succeeded at the last reading; `None` until its node reports it.
    pub steps_done: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobPurpose {
    Recover,
    PutFileBack,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobFailure {
    pub node: NodeName,
    pub at: Time,
    /// As [`RestoreStep::describe`] words it.
    pub step: String,
    pub cause: String,
    pub lines: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outside_cause: Option<OutsideCause>,
}

/// A guest's own configuration file, which a job parks in order to restore the guest under its ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParkedConfig {
    pub node: NodeName,
    pub suffix: String,
    /// The node on which pitlane's restore may have created a guest with the ID, whole or not.
    #[serde(rename = "replacement_on")]
    pub possible_replacement_node: Option<NodeName>,
    /// The list of guests is trusted only from this time on. In the turn that sees a job end, it may be older than that.
    pub not_before: Time,
    pub failed_put_backs: usize,
}

impl GuestRecoveryInfo {
    /// The path of the guest's configuration file below a node's directory.
    pub fn relative_config_path(&self) -> String {
        let folder = if self.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
        format!("{folder}/{}.conf", self.guest)
    }

    pub fn config_path_on(&self, node: &NodeName) -> String {
        format!("/etc/pve/nodes/{node}/{}", self.relative_config_path())
    }
}

impl OutageExecution {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl GuestExecution {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a job may still run, or a file has to be put back. The outage must be kept until that is over.
    pub fn has_unfinished_changes(&self) -> bool {
        self.run.is_some() || self.parked.is_some()
    }

    /// Whether the guest is approved, and its jobs are yet to begin.
    pub fn is_queued(&self) -> bool {
        self.approved.is_some() && self.run.is_none() && self.finished_at.is_none() && self.failure.is_none()
    }

    pub fn withdraw_approval(&mut self) {
        self.approved = None;
        self.failure = None;
        self.finished_at = None;
        self.storage_wait = None;
    }

    /// When the next job asks the backup's storage, if that has not answered.
    pub fn next_storage_retry(&self) -> Option<Time> {
        self.storage_wait.as_ref()?.retry_at
    }
}

impl JobRun {
    pub fn jobs(&self) -> impl Iterator<Item = &RestoreJob> {
        std::iter::once(&self.current).chain(&self.later)
    }

    /// The step that runs or is next, and those that follow it.
    pub fn remaining_steps(&self) -> impl Iterator<Item = &RestoreStep> {
        self.jobs().flat_map(|job| &job.steps).skip(self.steps_done.unwrap_or(0))
    }

    pub fn describe_step(&self) -> &'static str {
        self.remaining_steps().next().or(self.current.steps.last()).map_or("finishing", RestoreStep::describe)
    }
}

impl Outage {
    /// The hash for an approval of these guests. It covers what is done to each; the order, times and forecasts may change.
    pub fn approval_hash(&self, guests: &[&GuestRestore]) -> PlanHash {
        let effects: BTreeMap<_, _> = guests
            .iter()
            .map(|GuestRestore { recovery_info, restore_plan: plan, .. }| (recovery_info.guest, plan.effect()))
            .collect();
        let bytes = serde_json::to_vec(&(&self.node, self.since, effects)).expect("names and times always serialise");
        PlanHash(hex::encode(Sha256::digest(bytes)))
    }

    /// Equals [`Self::approval_hash`] if no target has a fault.
    pub fn approval_hash_with_faults(&self, guests: &[&GuestRestore], target_faults: &BTreeSet<FaultKey>) -> PlanHash {
        let hash = self.approval_hash(guests);
        if target_faults.is_empty() {
            return hash;
        }
        let bytes = serde_json::to_vec(&(hash, target_faults)).expect("names always serialise");
        PlanHash(hex::encode(Sha256::digest(bytes)))
    }
}

impl RestorePlan {
    fn effect(&self) -> (&RestoreMethod, Option<&NodeName>, &[String]) {
        (&self.way, self.target.as_ref(), &self.unrecovered_disks)
    }

    /// Whether an approval of one plan covers the other. Times and notes do not count.
    pub fn has_same_effect_as(&self, other: &Self) -> bool {
        self.effect() == other.effect()
    }
}

impl RestoreStep {
    /// A phrase that fits after "while".
    pub fn describe(&self) -> &'static str {
        match self {
            Self::AssertNodeOffline { .. } => "checking that the failed node is offline",
            Self::AssertDiskUnchanged { .. } => "checking the guest's configuration",
            Self::FindBackup(_) => "checking the backup",
            Self::AssertReplicaConsistent { .. } => "checking the replica",
            Self::Stop { .. } => "stopping the guest",
            Self::AssertStopped { .. } => "checking that the guest is stopped",
            Self::DisableReplication { .. } => "disabling replication",
            Self::ParkConfig { .. } => "parking the configuration file",
            Self::UnparkConfig { .. } => "putting the configuration file back",
            Self::MoveConfig { .. } => "moving the configuration file",
            Self::ClearCloudinit { .. } => "looking for an old cloud-init drive",
            Self::Restore { .. } | Self::RestoreCopy { .. } => "restoring the backup",
            Self::Start | Self::StartCopy => "starting the guest",
            Self::AskAgent { .. } => "waiting for the guest to answer",
            Self::RemoveCopy => "removing the copy",
            Self::FreeOldCloudinit { .. } => "freeing the old cloud-init drive",
            Self::Migrate { .. } => "migrating the guest",
            _ => "adjusting the configuration",
        }
    }
}

/// An approval that is complete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryApproval {
    pub by: Person,
    /// The second approver, if the policy requires two.
    pub second: Option<Person>,
    pub at: Time,
    pub hash: PlanHash,
}

/// How far pitlane has come with the guests of an outage that it can bring back itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AutomaticRecoveryStage {
    AwaitsApproval,
    AtWork,
    /// Guests are approved, but pitlane is paused or may not act.
    HeldBack,
    /// A guest's job has failed or waits for a storage, or pitlane cannot bring a guest back.
    NeedsOperator,
}
