//! Calls of other systems for work that has no case: a cluster's stop, a recovery, and the planning of a rolling update.
//! They are made after the decision is committed, and the next turn of the same process learns how they have ended.

use serde::{Deserialize, Serialize};

use crate::helper_job::HelperJob;
use crate::ids::NodeName;
use crate::seen::PortError;
use crate::step::StepOutcome;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call<A> {
    pub action: A,
    /// The time of the turn that has decided on it.
    pub at: Time,
    /// The call is not made after this time.
    pub not_after: Time,
}

pub trait CallAction {
    /// The action's name from a fixed set, for use as a metric label.
    fn name(&self) -> &'static str;

    /// Tells the actions of one turn apart. Attempts are stored under it, so its text must never change.
    fn key(&self) -> String;

    /// What is asked for, as the end of the sentence "pitlane cannot …".
    fn describe(&self) -> String;
}

/// How a [`Call`] has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallReport {
    pub key: String,
    pub at: Time,
    pub outcome: StepOutcome,
}

/// The last attempt of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallAttempt {
    pub at: Time,
    pub outcome: StepOutcome,
    /// How many attempts are known to have been accepted, including this one.
    pub accepted_count: u32,
    pub may_earlier_one_have_worked: bool,
}

impl CallAttempt {
    pub fn was_accepted(&self) -> bool {
        matches!(self.outcome, StepOutcome::Done { .. })
    }

    /// `false` only if every attempt certainly had no effect.
    pub fn may_have_worked(&self) -> bool {
        self.may_earlier_one_have_worked || !self.outcome.is_without_effect()
    }

    pub fn failure(&self) -> Option<&PortError> {
        match &self.outcome {
            StepOutcome::Failed { trouble } => Some(trouble),
            StepOutcome::Owed | StepOutcome::Done { .. } | StepOutcome::Expired => None,
        }
    }
}

/// Starts a job of `pitlane-work`. It may be repeated, because a node runs each ID once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobStart {
    pub node: NodeName,
    pub id: String,
    pub job: HelperJob,
}

impl CallAction for JobStart {
    fn name(&self) -> &'static str {
        self.job.name()
    }

    fn key(&self) -> String {
        format!("{}/{}/{}", self.name(), self.node, self.id)
    }

    fn describe(&self) -> String {
        format!("start job {} on {}", self.id, self.node)
    }
}
