//! The operator's own check of a round: how far it has got on each node, and how that is told.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Round, RoundNode, RoundNodeState, RoundWaitReason};
use crate::ids::NodeName;
use crate::text::sanitize::join_into_one_line;
use crate::time::{Time, format_timestamp};
use crate::wait::Wait;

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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckFailure {
    /// A sentence about the check, such as `it ended with code 1`.
    pub how: String,
    /// The last lines of its output.
    pub lines: Vec<String>,
}

/// How far the check that a round waits for has got.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum CheckProgress {
    /// The check starts once nothing else keeps the node from leaving.
    Due,
    Running,
    Failing {
        failure: Box<CheckFailure>,
        halts_at: Time,
    },
}

impl CheckProgress {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Due => "due",
            Self::Running => "running",
            Self::Failing { .. } => "failing",
        }
    }

    pub(crate) fn write_message(&self, f: &mut fmt::Formatter<'_>, check: &str, node: &NodeName) -> fmt::Result {
        match self {
            Self::Due => write!(f, "the check {check} has to pass before the work on {node} begins"),
            Self::Running => write!(f, "the check {check} runs on {node}"),
            Self::Failing { failure, halts_at } => write!(
                f,
                "the check {check} does not pass on {node}, and is repeated until {}: {failure}",
                format_timestamp(*halts_at)
            ),
        }
    }
}

impl fmt::Display for CheckFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.how)?;
        if self.lines.is_empty() {
            Ok(())
        } else {
            write!(f, " and printed \"{}\"", join_into_one_line(&self.lines.join(" / ")))
        }
    }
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

impl Wait {
    /// How far the operator's own check has got, if this is the wait for it.
    pub fn own_check_progress(&self) -> Option<&CheckProgress> {
        match self {
            Self::RoundWaiting { reason: RoundWaitReason::OwnCheck { progress, .. }, .. } => Some(progress),
            _ => None,
        }
    }
}

impl Round {
    pub fn is_waiting_for_check(&self) -> bool {
        self.wait.as_ref().and_then(Wait::own_check_progress).is_some()
    }

    /// The node that was worked on last, once its turn is over. It may have been skipped after it had left, or
    /// after a case that was aborted had done its work.
    pub fn previous_node(&self) -> Option<&RoundNode> {
        let was_worked_on =
            |entry: &&RoundNode| entry.left_at.is_some() || entry.result.job_done || entry.result.rebooted_at.is_some();
        let over = self.nodes.iter().filter(|entry| entry.state != RoundNodeState::Waiting);
        over.filter(was_worked_on).max_by_key(|entry| entry.cases.last().copied())
    }
}
