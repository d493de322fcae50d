//! Whether pitlane would notice that a node's fan has failed. The fan stands for the node's hardware: every server has
//! some, and only its BMC or an exporter can read them. The drill, `doctor`, the status and the overview show this answer.

mod evidence;
mod history;
mod problem;

use std::collections::BTreeMap;

pub use evidence::{AlertRule, AlertingSetup, BmcFans, FanSeries, OwnEvidence, PrometheusAlerting, SeriesSelector};
pub use history::{KnownFanSource, TrackedFanWatch};
pub use problem::WatchProblem;

use crate::alert::labels::Labels;
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::text::words::format_list;

/// The answer for one node.
#[derive(Clone, Debug, PartialEq)]
pub struct FanWatch {
    /// `None` if no source has a current reading.
    pub reading: Option<FanReading>,
    /// The labels with which the alert of a failed fan would reach its policy, or why it would not.
    pub alert: Result<Labels, WatchProblem>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FanReading {
    pub source: FanSource,
    pub fans: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FanSource {
    Bmc,
    Prometheus,
}

/// The answers for all members.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterWatch {
    pub nodes: BTreeMap<NodeName, FanWatch>,
    /// The site's hardware alerts come from the rules of its Prometheus, alone or beside the monitor's.
    pub has_prometheus_alerts: bool,
    /// What keeps every alert of Prometheus from arriving. It matters also where the monitor watches the fans.
    pub setup_problems: Vec<WatchProblem>,
}

impl ClusterWatch {
    /// A sentence for each mistake in the setup by which alerts are lost.
    pub fn describe_setup_mistakes(&self) -> Vec<Message> {
        let of_nodes = describe_watch_problems(self.nodes.iter()).into_iter();
        let of_nodes =
            of_nodes.filter(|(problem, _)| problem.is_setup_mistake() && !self.setup_problems.contains(problem));
        let of_site = self.setup_problems.iter().map(|problem| message!("{problem}"));
        of_site.chain(of_nodes.map(|(_, text)| text)).collect()
    }
}

impl FanWatch {
    pub fn without_reading(problem: WatchProblem) -> Self {
        Self { reading: None, alert: Err(problem) }
    }

    pub fn problem(&self) -> Option<&WatchProblem> {
        self.alert.as_ref().err()
    }

    pub fn watching_source(&self) -> Option<FanSource> {
        self.reading.as_ref().filter(|_| self.is_watched()).map(|reading| reading.source)
    }

    pub fn is_watched(&self) -> bool {
        self.alert.is_ok()
    }
}

impl FanSource {
    pub fn describe_reader(self) -> &'static str {
        match self {
            Self::Bmc => "the built-in monitor",
            Self::Prometheus => "Prometheus",
        }
    }
}

/// A sentence for each problem, with the nodes that have it. They are not named if all of `watches` have it.
pub fn describe_watch_problems<'a>(
    watches: impl ExactSizeIterator<Item = (&'a NodeName, &'a FanWatch)>,
) -> Vec<(&'a WatchProblem, Message)> {
    let node_count = watches.len();
    describe_watch_problems_of_some(watches, node_count)
}

/// Like [`describe_watch_problems`], for some of a cluster's `node_count` nodes.
pub fn describe_watch_problems_of_some<'a>(
    watches: impl Iterator<Item = (&'a NodeName, &'a FanWatch)>,
    node_count: usize,
) -> Vec<(&'a WatchProblem, Message)> {
    let mut groups: Vec<(&WatchProblem, Vec<&NodeName>)> = Vec::new();
    for (node, watch) in watches {
        let Some(problem) = watch.problem() else { continue };
        match groups.iter_mut().find(|(known, _)| *known == problem) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((problem, vec![node])),
        }
    }

    let describe = |(problem, nodes): (&'a WatchProblem, Vec<&NodeName>)| {
        let whose = if nodes.len() == node_count { String::new() } else { format!(" of {}", format_list(nodes)) };
        let text = match problem {
            WatchProblem::NoAlertSource => message!("the hardware is not watched; {problem}"),
            _ => message!("the fans{whose} are {}: {problem}", problem.label()),
        };
        (problem, text)
    };
    groups.into_iter().map(describe).collect()
}
