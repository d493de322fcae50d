//! Journal events: a rolling update as a whole.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{NodeName, Person, PlanHash};
use crate::rounds::RoundEvent;
use crate::rounds::schedule::ScheduleEvent;
use crate::text::words::{format_count, format_reason_as_suffix};
use crate::time::{Time, format_timestamp};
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
    RoundOver {
        round: String,
        done: usize,
        nodes: usize,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        nothing_to_do: bool,
    },
}

impl fmt::Display for UpdateEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RoundStarted { round, by, work, nodes, begins: Some(begins) } => {
                let begins = format_timestamp(*begins);
                let nodes = format_count(*nodes, "node");
                write!(f, "{by} plans rolling update {round} for {begins}: {work} on {nodes}.")
            }
            Self::RoundStarted { round, by, work, nodes, begins: None } => {
                write!(f, "{by} starts rolling update {round}: {work} on {}.", format_count(*nodes, "node"))
            }
            Self::RoundRefused { round, why } => write!(f, "Rolling update {round} is refused: {why}."),
            Self::RoundApproved { round, by, hash } => {
                write!(f, "{by} approves plan {} of rolling update {round}.", hash.short_form())
            }
            Self::RoundTakesPackages { round, news } => {
                write!(f, "Rolling update {round} continues with other packages: {news}.")
            }
            Self::RoundWaits { round, wait } => write!(f, "Rolling update {round} waits: {wait}."),
            Self::RoundNoted { round, what } => write!(f, "Rolling update {round} {what}."),
            Self::UpdateSchedule { schedule, change } => change.write_sentence(schedule, f),
            Self::RoundHalted { round, why } => write!(f, "Rolling update {round} halts: {why}."),
            Self::RoundResumed { round, by, reason } => {
                write!(f, "{by} resumes rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::RoundStops { round, by, reason } => {
                write!(f, "{by} stops rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::NodeSkipped { round, node, why } => write!(f, "Rolling update {round} skips {node}: {why}."),
            Self::NodeRetried { round, node, by } => write!(f, "{by} has rolling update {round} retry {node}."),
            Self::NodeDone { round, node, result } => {
                write!(f, "Rolling update {round} is done with {node}: {result}.")
            }
            Self::NodeDownAgain { round, node } => {
                write!(f, "{node} went down after its work in rolling update {round}.")
            }
            Self::RoundOver { round, nothing_to_do: true, .. } => {
                write!(f, "Rolling update {round} is over: there was nothing to do.")
            }
            Self::RoundOver { round, done, nodes, .. } => {
                write!(f, "Rolling update {round} is over: {done} of {} done.", format_count(*nodes, "node"))
            }
        }
    }
}
