//! Whether a round runs, is halted, is stopping or has ended.

use serde::{Deserialize, Serialize};

use crate::case::CaseCancellation;
use crate::ids::NodeName;
use crate::time::Time;

/// Whether a round may go on. An ended round stays ended, and a request to stop cannot be withdrawn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundStatus {
    Running,
    /// No further node is drained until an operator resumes the round.
    Halted(RoundHalt),
    /// The round ends once the current node is back in service. If `halt` is set, it can still keep the job on that
    /// node from starting.
    Stopping {
        request: CaseCancellation,
        halt: Option<RoundHalt>,
    },
    /// The round is over. `stop_request` is set if an operator stopped it.
    Ended {
        end: RoundEnd,
        stop_request: Option<CaseCancellation>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundHalt {
    pub why: String,
    /// The node whose failure is the only cause of the halt. `skip` or `again` for that node resumes the round.
    pub node: Option<NodeName>,
    /// True if the round's own work may have caused the halt. No further job is started then, even on a node that is
    /// already drained.
    pub holds_jobs: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundEnd {
    pub at: Time,
    pub how: RoundEnding,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoundEnding {
    Finished,
    Stopped,
    /// The round's plan was refused, and nothing was changed.
    Refused,
    /// No node began on the round's date.
    Missed,
}

impl RoundStatus {
    pub fn current_halt(&self) -> Option<&RoundHalt> {
        match self {
            Self::Running | Self::Ended { .. } => None,
            Self::Halted(halt) => Some(halt),
            Self::Stopping { halt, .. } => halt.as_ref(),
        }
    }

    pub fn stop_request(&self) -> Option<&CaseCancellation> {
        match self {
            Self::Running | Self::Halted(_) => None,
            Self::Stopping { request, .. } => Some(request),
            Self::Ended { stop_request, .. } => stop_request.as_ref(),
        }
    }

    pub fn round_end(&self) -> Option<&RoundEnd> {
        match self {
            Self::Ended { end, .. } => Some(end),
            Self::Running | Self::Halted(_) | Self::Stopping { .. } => None,
        }
    }

    pub fn is_halted(&self) -> bool {
        self.current_halt().is_some()
    }

    pub fn is_stopping(&self) -> bool {
        matches!(self, Self::Stopping { .. })
    }

    pub fn has_ended(&self) -> bool {
        self.round_end().is_some()
    }

    /// Halts the round. This replaces an earlier halt only if that halt was caused by one node's failure. Any other
    /// halt stays until the round is resumed.
    pub fn halt_with_reason(&mut self, reason: String, failed_node: Option<NodeName>) {
        if self.current_halt().is_some_and(|earlier| earlier.node.is_none()) {
            return;
        }
        let new = RoundHalt { why: reason, node: failed_node, holds_jobs: false };
        match self {
            Self::Running | Self::Halted(_) => *self = Self::Halted(new),
            Self::Stopping { halt, .. } => *halt = Some(new),
            Self::Ended { .. } => {}
        }
    }

    /// Makes the current halt also keep a job from starting on a node that is already drained.
    pub fn extend_halt_to_helper_jobs(&mut self) {
        if let Self::Halted(halt) | Self::Stopping { halt: Some(halt), .. } = self {
            halt.holds_jobs = true;
        }
    }

    pub fn lift_halt(&mut self) {
        match self {
            Self::Halted(_) => *self = Self::Running,
            Self::Stopping { halt, .. } => *halt = None,
            Self::Running | Self::Ended { .. } => {}
        }
    }

    /// Records a request to stop, in place of an earlier one.
    pub fn request_stop(&mut self, request: CaseCancellation) {
        if !self.has_ended() {
            *self = Self::Stopping { request, halt: self.current_halt().cloned() };
        }
    }
}
