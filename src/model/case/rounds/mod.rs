//! The work of a round on one node. It is stored with the node's case.

mod in_place_update;

use std::collections::BTreeSet;

pub use in_place_update::InPlaceUpdate;
use serde::{Deserialize, Serialize};

use super::Case;
use crate::helper_job::HelperJob;
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::observed::software::PackageVersions;
use crate::rules::rounds::{RebootMode, RoundWork};
use crate::text::words::format_count;
use crate::time::{Period, Time};
use crate::wait::{Wait, WorkWait};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeWork {
    /// The round's name.
    pub round: String,
    pub work: RoundWork,
    pub script: Option<String>,
    pub reboot: RebootMode,
    pub soak: Period,
    pub back_within: Period,
    /// The work begins no sooner, because the node before it is still in its soak.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_before: Option<Time>,
    /// The number of the attempt, which is part of each job's ID. Only an operator increases it, so no job runs twice
    /// automatically.
    pub attempt: u32,
    pub stage: WorkStage,
    /// When the stage began.
    pub since: Time,
    /// The kernel that was running before the work.
    pub old_kernel: String,
    /// The DKMS modules that this kernel had when the work began.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub dkms_modules: BTreeSet<String>,
    /// The bridges that had a link when the case opened. The health checks use them if no later reading was saved.
    pub bridges: BTreeSet<String>,
    /// The nodes that already have the round's QEMU version.
    #[serde(rename = "newer")]
    pub nodes_with_new_hypervisor: BTreeSet<NodeName>,
    /// Since when the node has not answered.
    pub silent_since: Option<Time>,
    /// The node has listed this stage's job, so it is never sent again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_job_listed: bool,
    /// An operator was paged because the node is overdue.
    pub reported: bool,
    pub result: WorkResult,
    /// Set if the node is updated while its guests run.
    #[serde(rename = "in_place", default, skip_serializing_if = "Option::is_none")]
    pub in_place_update: Option<InPlaceUpdate>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "stage")]
pub enum WorkStage {
    NotBegun,
    /// An upgrade or a script was requested.
    Running {
        job: HelperJob,
        installs: PackageVersions,
    },
    /// The job has ended. The next observation shows whether a reboot is needed.
    Installed,
    /// The node is rebooting and must come back with `kernel`.
    Rebooting {
        boot_id: String,
        kernel: Option<String>,
    },
    /// The node is up again, or needed no reboot.
    Back,
    /// The node stays as it is until an operator runs `again` or `skip`.
    Failed {
        why: String,
        at_reboot: bool,
    },
    /// The work is finished, and the case goes on to its usual health checks. If they fail, a technician gets a work
    /// order.
    Over,
}

/// What was done on a node, across all its cases in the round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkResult {
    /// The upgrade or the script succeeded.
    pub job_done: bool,
    /// When the reboot after the job was requested. The field stays `None` until the node has actually rebooted.
    pub rebooted_at: Option<Time>,
    /// The versions of the node's QEMU packages, as last seen fully installed.
    pub hypervisor: PackageVersions,
    pub installed: PackageVersions,
    /// The kernel that runs after the work.
    pub kernel: Option<String>,
    /// The kernel that ran before, if the reboot has replaced it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_kernel: Option<String>,
    /// The time from the reboot until the node was seen again.
    pub back_after: Option<Period>,
    /// The most recent failure. `lines` holds the end of that job's output.
    pub failure: Option<String>,
    pub lines: Vec<String>,
    /// The node's latest case updates it in place, so the node has not been out of service.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_place: bool,
}

impl Case {
    /// Whether the node's job or reboot has failed, so that `again` is accepted.
    pub fn has_work_to_repeat(&self) -> bool {
        matches!(
            self.wait,
            Some(Wait::Work(
                WorkWait::WorkFailed { .. } | WorkWait::UpdateInPlaceFailed { .. } | WorkWait::RebootIgnored { .. }
            ))
        )
    }
}

impl NodeWork {
    /// Whether `to` has an older QEMU than `from`, so that a live migration would be a downgrade.
    pub fn is_qemu_downgrade(&self, to: &NodeName, from: &NodeName) -> bool {
        self.nodes_with_new_hypervisor.contains(from) && !self.nodes_with_new_hypervisor.contains(to)
    }

    /// Whether the work waits for an operator, who may have to switch the machine off.
    pub fn is_stuck(&self) -> bool {
        matches!(self.stage, WorkStage::Failed { .. }) || self.reported
    }

    /// The node's current activity as a phrase that follows its name: "pve1 reboots".
    pub fn describe_activity(&self) -> String {
        match &self.stage {
            WorkStage::Running { job: HelperJob::Script { name, .. }, .. } => format!("runs the script {name}"),
            WorkStage::Running { job: HelperJob::InPlace { .. }, installs } => {
                format!("installs {} while its guests run", format_count(installs.len(), "package"))
            }
            WorkStage::Running { installs, .. } => format!("installs {}", format_count(installs.len(), "package")),
            WorkStage::Rebooting { .. } => "reboots".to_owned(),
            WorkStage::NotBegun if self.not_before.is_some() => "begins when the node before it has soaked".to_owned(),
            WorkStage::NotBegun => "is about to begin its work".to_owned(),
            WorkStage::Installed if self.in_place_update.is_some() => "has installed its packages".to_owned(),
            WorkStage::Installed => "reboots next, if it needs to".to_owned(),
            WorkStage::Back | WorkStage::Over => "has finished its work; the health checks come next".to_owned(),
            WorkStage::Failed { .. } => "waits for a person".to_owned(),
        }
    }
}

impl WorkResult {
    /// The commands that boot the former kernel on the node, once it is empty; `None` if the kernel is not new.
    pub fn describe_kernel_rollback(&self, node: &NodeName) -> Option<Message> {
        let kernel = self.former_kernel.as_ref()?;
        Some(message!("[$ proxmox-boot-tool kernel pin {kernel}] and [$ reboot], as root on {node}"))
    }

    /// Summarizes the work done, for example: `12 packages, kernel 7.0.14-2-pve, back after 4m12s`.
    pub fn describe_result(&self) -> String {
        let parts = [
            (!self.installed.is_empty()).then(|| format_count(self.installed.len(), "package")),
            self.kernel.as_ref().map(|kernel| format!("kernel {kernel}")),
            Some(match self.back_after {
                _ if self.in_place => "in place".to_owned(),
                Some(took) => format!("back after {took}"),
                None => "no reboot".to_owned(),
            }),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }
}
