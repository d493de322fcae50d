//! Journal events: a rolling update as a whole.

use serde::{Deserialize, Serialize};

use crate::ids::{NodeName, Person, PlanHash};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::rounds::RoundEvent;
use crate::rounds::schedule::ScheduleEvent;
use crate::text::words::{format_count, format_reason_as_suffix};
use crate::time::Time;
use crate::wait::Wait;

/// A journal event about a rolling update as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UpdateEvent {
    RoundStarted {
        round: String,
        by: Person,
        work: String,
        nodes: usize,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        begins: Option<Time>,
    },
    RoundRefused {
        round: String,
        why: String,
    },
    RoundApproved {
        round: String,
        by: Person,
        hash: PlanHash,
    },
    RoundTakesPackages {
        round: String,
        news: String,
    },
    RoundWaits {
        round: String,
        wait: Wait,
    },
    RoundNoted {
        round: String,
        what: RoundEvent,
    },
    UpdateSchedule {
        schedule: String,
        change: ScheduleEvent,
    },
    RoundHalted {
        round: String,
        why: String,
    },
    RoundResumed {
        round: String,
        by: Person,
        reason: String,
    },
    RoundStops {
        round: String,
        by: Person,
        reason: String,
    },
    NodeSkipped {
        round: String,
        node: NodeName,
        why: String,
    },
    #[serde(rename = "node-again")]
    NodeRetried {
        round: String,
        node: NodeName,
        by: Person,
    },
    NodeDone {
        round: String,
        node: NodeName,
        result: String,
    },
    NodeDownAgain {
        round: String,
        node: NodeName,
    },
    NodeGotWorse {
        round: String,
        node: NodeName,
        findings: String,
    },
    RoundOver {
        round: String,
        done: usize,
        nodes: usize,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        nothing_to_do: bool,
    },
}

impl ToMessage for UpdateEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::RoundStarted { round, by, work, nodes, begins: Some(begins) } => {
                let nodes = format_count(*nodes, "node");
                message!("{by} plans rolling update {round} for {begins}: {work} on {nodes}.")
            }
            Self::RoundStarted { round, by, work, nodes, begins: None } => {
                message!("{by} starts rolling update {round}: {work} on {}.", format_count(*nodes, "node"))
            }
            Self::RoundRefused { round, why } => message!("Rolling update {round} is refused: {why:stored}."),
            Self::RoundApproved { round, by, hash } => {
                message!("{by} approves plan {} of rolling update {round}.", hash.short_form())
            }
            Self::RoundTakesPackages { round, news } => {
                message!("Rolling update {round} continues with other packages: {news:stored}.")
            }
            Self::RoundWaits { round, wait } => message!("Rolling update {round} waits: {wait}."),
            Self::RoundNoted { round, what } => message!("Rolling update {round} {what}."),
            Self::UpdateSchedule { schedule, change } => change.describe(schedule),
            Self::RoundHalted { round, why } => message!("Rolling update {round} halts: {why:stored}."),
            Self::RoundResumed { round, by, reason } => {
                message!("{by} resumes rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::RoundStops { round, by, reason } => {
                message!("{by} stops rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::NodeSkipped { round, node, why } => message!("Rolling update {round} skips {node}: {why:stored}."),
            Self::NodeRetried { round, node, by } => message!("{by} has rolling update {round} retry {node}."),
            Self::NodeDone { round, node, result } => {
                message!("Rolling update {round} is done with {node}: {result:stored}.")
            }
            Self::NodeDownAgain { round, node } => {
                message!("{node} went down after its work in rolling update {round}.")
            }
            Self::NodeGotWorse { round, node, findings } => {
                message!("{node} has got worse after its work in rolling update {round}: {findings:stored}.")
            }
            Self::RoundOver { round, nothing_to_do: true, .. } => {
                message!("Rolling update {round} is over: there was nothing to do.")
            }
            Self::RoundOver { round, done, nodes, .. } => {
                message!("Rolling update {round} is over: {done} of {} done.", format_count(*nodes, "node"))
            }
        }
    }
}

display_as_message!(UpdateEvent);
