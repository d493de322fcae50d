//! The report of a round: its nodes, the packages, the impact on each guest, and what delayed it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::guest_impact::sum_guest_impacts;
use super::{CaseReport, GuestImpact};
use crate::api::rounds::RoundView;
use crate::guest_watch::MoveSummary;
use crate::ids::NodeName;
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::rounds::{Round, RoundSummaryLine};
use crate::text::sanitize::escape_markdown;
use crate::text::words::format_list;
use crate::time::{Period, format_timestamp};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundReport {
    pub round: RoundView,
    /// How long each finished node was out of service.
    pub out: BTreeMap<NodeName, Period>,
    /// The nodes that received each package, keyed by `name version`.
    pub packages: BTreeMap<String, Vec<NodeName>>,
    /// Every guest that was moved or interrupted, longest interruption first.
    pub guests: Vec<GuestImpact>,
    #[serde(default, skip_serializing_if = "MoveSummary::is_empty")]
    pub measured: MoveSummary,
    /// Refusals of the plan, and what the nodes' cases waited for.
    pub refused: Vec<String>,
    #[serde(default)]
    pub summary: Vec<RoundSummaryLine>,
}

impl RoundReport {
    /// Builds a round's report from the reports of its cases.
    pub fn from_round(round: &Round, view: RoundView, case_reports: &[CaseReport]) -> Self {
        let mut out = BTreeMap::new();
        for node in round.nodes.iter().filter(|node| node.done_at().is_some() && !node.result.in_place) {
            let held = case_reports.iter().filter(|case| case.node == node.node).map(|case| case.held_for.0);
            out.extend(node.work_began_at.map(|_| (node.node.clone(), Period(held.sum()))));
        }
        let installed = round.nodes_by_installed_package().into_iter();
        let mut refused = round.latest_plan().map(|plan| plan.refusals.clone()).unwrap_or_default();
        for case in case_reports {
            refused.extend(case.waits.iter().map(|wait| format!("{}, for {}: {}", case.node, wait.took, wait.what)));
        }
        Self {
            round: view,
            out,
            packages: installed.map(|((name, version), nodes)| (format!("{name} {version}"), nodes)).collect(),
            guests: sum_guest_impacts(case_reports.iter().flat_map(|case| &case.touched)),
            measured: case_reports
                .iter()
                .map(CaseReport::summarize_moves)
                .fold(MoveSummary::default(), MoveSummary::combined_with),
            refused,
            summary: round.summarize_result(),
        }
    }
}

/// Renders the report as Markdown.
impl ToMessage for RoundReport {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("# Rolling update {}\n", self.round.line));
        let nodes = self.round.nodes.iter().map(|line| {
            let out = self.out.get(&line.node).map(|took| format!("; out of service for {took}")).unwrap_or_default();
            format!("{} {}: {}{out}", line.node, line.state, line.text)
        });
        let summary = self.summary.iter().map(|line| format!("{}: {}", line.label, line.text));
        let packages = self.packages.iter().map(|(package, nodes)| {
            let name = package.split(' ').next().unwrap_or_default();
            let old = self.round.plan.as_ref().and_then(|plan| plan.installed.get(name));
            format!("{package}{} on {}", old.map(|old| format!(" (was {old})")).unwrap_or_default(), format_list(nodes))
        });
        let journal = self.round.story.iter().map(|line| format!("{} {}", format_timestamp(line.at), line.text));
        let interrupted = self.guests.iter().filter(|one| one.is_interrupted());
        let guests = self.measured.to_sentence().into_iter().chain(interrupted.map(GuestImpact::to_string));
        let parts: [(&str, Vec<String>); 6] = [
            ("Summary", summary.collect()),
            ("Nodes", nodes.collect()),
            ("Guests", guests.collect()),
            ("Refused or delayed", self.refused.clone()),
            ("Packages", packages.collect()),
            ("What happened", journal.collect()),
        ];
        for (title, lines) in parts.iter().filter(|(_, lines)| !lines.is_empty()) {
            out.push(message!("\n## {title}\n\n"));
            lines.iter().for_each(|line| out.push(message!("- {:stored}\n", escape_markdown(line))));
        }
        out
    }
}

display_as_message!(RoundReport);
