//! The operator's own check of a round: how far it has got on each node.

use serde::{Deserialize, Serialize};

use super::{Round, RoundNode, RoundNodeState};
use crate::time::Time;
use crate::wait::{CheckFailure, Wait};

/// The state of the check on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeCheck {
    /// How many runs were requested. It is part of each job's ID.
    pub run_count: u32,
    pub newest_run: Option<CheckRun>,
    /// Since when the round has waited for the check to pass. The time limit counts from here.
    pub awaited_since: Option<Time>,
    /// When the round last needed the result.
    pub polled_at: Option<Time>,
    /// Why the check does not pass. It stays set while the check is repeated.
    pub failure: Option<CheckFailure>,
    /// The check has passed since a node was last out of service, and has not failed since.
    pub has_passed: bool,
    /// An operator lets the round go on without the check on this node, whose work is over.
    pub is_waived: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum CheckRun {
    /// `unfinished_at` is the latest time at which the job is known not to have ended. The node does not say when a job
    /// ended, so a result is taken to be that old.
    Requested {
        job_id: String,
        sent_at: Time,
        unfinished_at: Time,
    },
    Passed {
        at: Time,
    },
    Failed {
        seen_at: Time,
    },
}

impl NodeCheck {
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a run was requested and its result is still missing.
    pub fn is_running(&self) -> bool {
        matches!(self.newest_run, Some(CheckRun::Requested { .. }))
    }
}

impl Round {
    pub fn is_waiting_for_check(&self) -> bool {
        self.wait.as_ref().and_then(Wait::own_check_progress).is_some()
    }

    /// The node that was worked on last, once its turn is over. It may have been skipped after it had left, or
    /// after a case that was aborted had done its work.
    pub fn previous_node(&self) -> Option<&RoundNode> {
        let was_worked_on = |entry: &&RoundNode| {
            entry.work_began_at.is_some() || entry.result.job_done || entry.result.rebooted_at.is_some()
        };
        let over = self.nodes.iter().filter(|entry| entry.state != RoundNodeState::Waiting);
        over.filter(was_worked_on).max_by_key(|entry| entry.cases.last().copied())
    }
}
