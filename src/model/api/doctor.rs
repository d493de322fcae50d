//! The result of checking pitlane's setup, as `pitlane doctor` and its page show it.

use serde::Serialize;

use super::hardware::{
    FindingSource, HardwareReport, NodeHardwareView, PartFinding, SourceState, WatchedPart, group_nodes_by_value,
};
use super::views::ServiceStatus;
use crate::fan_watch::{ClusterWatch, FanSource, WatchProblem, describe_watch_problems};
use crate::ids::NodeName;
use crate::message::{JoinMessages, Message, message};
use crate::monitor::reading::PartHealth;
use crate::text::words::format_list;

/// The findings by category. Each is one sentence, with its remedy if it needs one.
#[derive(Clone, Debug, Default, Serialize)]
pub struct DoctorFindings {
    pub works: Vec<Message>,
    pub missing: Vec<Message>,
    /// Findings about pinned certificates that will expire, but not soon.
    pub expiring: Vec<Message>,
    pub too_much: Vec<Message>,
    pub could_be_added: Vec<Message>,
    /// Those of `could_be_added` without which no node can be drained. They do not count as missing, because pitlane
    /// can observe a cluster without them.
    pub blocks_drains: Vec<Message>,
    /// The hardware whose failure pitlane would not notice by itself.
    pub not_watched: Vec<Message>,
    /// What follows from the cluster's design in every drain. Verdicts do not warn of it.
    pub by_design: Vec<Message>,
    /// The nodes whose failed fan would go unnoticed, at a site that has a source of alerts.
    pub fans_not_watched: Vec<NodeName>,
    /// The nodes of which that could not be found out.
    pub fans_not_checked: Vec<NodeName>,
}

impl DoctorFindings {
    /// Adds the finding once, although both the configuration and the cluster may show it.
    pub fn add_drain_blocker(&mut self, finding: &str) {
        for list in [&mut self.blocks_drains, &mut self.could_be_added] {
            list.retain(|other| other != finding);
            list.push(finding.into());
        }
    }

    /// With `has_monitor_report`, [`Self::add_hardware_coverage`] lists the gaps of the monitor.
    pub fn add_fan_watch(&mut self, watch: &ClusterWatch, has_monitor_report: bool) {
        self.missing.extend(watch.describe_setup_mistakes());

        for source in [FanSource::Bmc, FanSource::Prometheus] {
            let watched = watch.nodes.iter().filter(|(_, one)| one.watching_source() == Some(source));
            let nodes: Vec<&NodeName> = watched.map(|(node, _)| node).collect();
            if !nodes.is_empty() {
                let reader = source.describe_reader();
                self.works.push(message!("{reader} would report a failed fan of {}", format_list(nodes)));
            }
        }

        for (problem, text) in describe_watch_problems(watch.nodes.iter()) {
            let is_listed_elsewhere = problem.is_setup_mistake() || (has_monitor_report && problem.is_gap_of_monitor());
            if !is_listed_elsewhere {
                self.not_watched.push(text);
            }
        }

        for (node, one) in &watch.nodes {
            match one.problem() {
                None | Some(WatchProblem::NoAlertSource) => {}
                Some(problem) if problem.is_certain() => self.fans_not_watched.push(node.clone()),
                Some(_) => self.fans_not_checked.push(node.clone()),
            }
        }
    }

    /// The conclusion if nothing is missing and nothing blocks drains.
    pub fn describe_complete_setup(&self) -> String {
        if !self.fans_not_watched.is_empty() {
            let nodes = format_list(&self.fans_not_watched);
            return format!("Drains have what they need, but a failed fan of {nodes} would go unnoticed");
        }
        let limit = if self.fans_not_checked.is_empty() { "" } else { " in what could be checked" };
        format!("Nothing is missing{limit}")
    }

    /// Adds what the monitor watches and what it does not. Nodes that are alike share a line.
    pub fn add_hardware_coverage(&mut self, report: &HardwareReport) {
        if !report.monitor {
            return;
        }
        self.not_watched.extend(report.describe_other_leader().map(Message::from));
        self.could_be_added.extend(report.ignore_warnings.iter().map(Message::from));
        let watched = report.nodes.iter().map(|view| (list_watched_classes(view), &view.node));
        for (classes, nodes) in group_nodes_by_value(watched.filter(|(classes, _)| !classes.is_empty())) {
            self.works.push(message!(
                "the monitor watches on {}: {}",
                report.describe_nodes(&nodes),
                format_list(classes)
            ));
        }
        for (gap, nodes) in report.group_gaps_by_nodes() {
            let nodes = report.describe_nodes(&nodes);
            self.not_watched.push(message!("on {nodes}, {}: {}; {}", gap.what, gap.why, gap.remedy));
        }
    }
}

fn list_watched_classes(view: &NodeHardwareView) -> Vec<&'static str> {
    // A bad reading goes on counting while its source is silent.
    let is_from_current_source = |finding: &PartFinding| {
        let mut current = view.sources.iter().filter(|one| one.state == SourceState::Current);
        current.any(|one| finding.source == FindingSource::Reading(one.source))
    };
    let is_watched = |part: &WatchedPart| {
        part.has_current_reading()
            && part.health != PartHealth::Absent
            && part.findings.iter().any(is_from_current_source)
    };
    let watched = view.groups.iter().filter(|group| group.parts.iter().any(is_watched));
    let mut titles: Vec<_> = watched.map(|group| group.title()).collect();
    titles.sort_unstable_by_key(|title| title.to_lowercase());
    titles
}

crate::impl_to_json!(DoctorFindings);

/// Describes why a running service cannot work, or does not use the configuration that is on disk.
pub fn describe_service_problems(status: &ServiceStatus) -> Vec<Message> {
    let mut problems = Vec::new();
    problems.extend(status.blind.iter().map(|why| message!("the service cannot read the cluster: {why}")));
    problems.extend(status.failing.iter().map(|why| message!("the service cannot decide: {why}")));
    if let Some(config) = &status.config {
        problems.extend(config.refused.iter().map(|refused| {
            message!(
                "the service refused the configuration that it read last, and uses the one before: {}",
                refused.mistakes.iter().join_messages("; ")
            )
        }));
        if !config.needs_restart.is_empty() {
            problems.push(message!(
                "{} will take effect after a restart: systemctl restart pitlane",
                format_list(&config.needs_restart)
            ));
        }
    }
    problems
}
