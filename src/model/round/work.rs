//! The work of a round on one node. It is stored with the node's case.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::file::{Reboot, Work};
use crate::ids::NodeName;
use crate::observed::software::Packages;
use crate::time::{Period, Time};
use crate::words::count;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeWork {
    /// The round's name.
    pub round: String,
    pub work: Work,
    pub script: Option<String>,
    pub reboot: Reboot,
    pub soak: Period,
    pub back_within: Period,
    /// Part of each job's id. Only a person raises it, so nothing runs twice by itself.
    pub attempt: u32,
    pub stage: WorkStage,
    /// When the stage began.
    pub since: Time,
    /// Before the work.
    pub old_kernel: String,
    pub bridges: BTreeSet<String>,
    /// Nodes that have the round's QEMU.
    pub newer: BTreeSet<NodeName>,
    /// Since when the node does not answer.
    pub silent_since: Option<Time>,
    /// A person was called because the node is late.
    pub reported: bool,
    pub result: WorkResult,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "stage")]
pub enum WorkStage {
    NotBegun,
    /// An upgrade or a script was asked for.
    Running {
        job: Job,
        installs: Packages,
    },
    /// The next look tells whether a reboot is due.
    Installed,
    /// `kernel`: the one that it has to come back with.
    Rebooting {
        boot_id: String,
        kernel: Option<String>,
    },
    /// It is up. Its bridges have to be up, too.
    Back,
    /// It stays empty until a person says `again` or `skip`.
    Failed {
        why: String,
        at_reboot: bool,
    },
    /// The usual proof follows. If that fails, a technician gets a work order.
    Over,
}

/// What the helper starts on a node. The node refuses it if the hash is not that of its upgrade or its script.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "job")]
pub enum Job {
    Upgrade { hash: String },
    Script { name: String, hash: String },
    Reboot,
}

/// What was done on a node, over all its cases in the round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkResult {
    /// The upgrade or the script ended well.
    pub job_done: bool,
    /// When the reboot after it was asked for, once that has happened.
    pub rebooted_at: Option<Time>,
    /// Its packages of QEMU, as last seen whole.
    pub hypervisor: Packages,
    pub installed: Packages,
    /// The one that runs after the work.
    pub kernel: Option<String>,
    /// From the reboot until it was seen again.
    pub back_after: Option<Period>,
    /// What went wrong last, and the end of that job's output.
    pub failure: Option<String>,
    pub lines: Vec<String>,
}

impl NodeWork {
    /// A running guest would meet older packages there.
    pub fn is_older(&self, to: &NodeName, from: &NodeName) -> bool {
        self.newer.contains(from) && !self.newer.contains(to)
    }

    /// It waits for a person, who may have to switch the machine off.
    pub fn is_stuck(&self) -> bool {
        matches!(self.stage, WorkStage::Failed { .. }) || self.reported
    }

    /// After the node's name: `pve1 reboots`.
    pub fn doing(&self) -> String {
        match &self.stage {
            WorkStage::Running { job: Job::Script { name, .. }, .. } => format!("runs the script {name}"),
            WorkStage::Running { installs, .. } => format!("installs {}", count(installs.len(), "package")),
            WorkStage::Rebooting { .. } => "reboots".to_owned(),
            WorkStage::NotBegun => "is about to begin its work".to_owned(),
            WorkStage::Installed | WorkStage::Back | WorkStage::Over => "is checked".to_owned(),
            WorkStage::Failed { .. } => "waits for a person".to_owned(),
        }
    }
}

impl Job {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Upgrade { .. } => "upgrade",
            Self::Script { .. } => "script",
            Self::Reboot => "reboot",
        }
    }
}

impl WorkResult {
    /// `12 packages, kernel 7.0.14-2-pve, back after 4m12s`
    pub fn in_words(&self) -> String {
        let parts = [
            (!self.installed.is_empty()).then(|| count(self.installed.len(), "package")),
            self.kernel.as_ref().map(|kernel| format!("kernel {kernel}")),
            Some(self.back_after.map_or_else(|| "no reboot".to_owned(), |took| format!("back after {took}"))),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }
}
