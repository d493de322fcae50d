//! What is watched on each node, by which source, how old the readings are, and what is not watched. The command line,
//! the API, the node's page, the metrics and `doctor` all show this view.

mod fans;
mod gaps;
mod ignore_entries;
mod parts;
mod sources;
#[cfg(test)]
mod tests;
mod unrated_parts;

use std::collections::BTreeSet;

pub use fans::collect_own_evidence;
pub use gaps::{WatchGap, WatchGapKind};
pub use parts::{FindingSource, PartFinding, PartGroup, WatchedPart, collect_part_groups};
use serde::{Deserialize, Serialize};
pub use sources::{SourceState, WatchedSource};

use crate::fan_watch::OwnEvidence;
use crate::ids::NodeName;
use crate::monitor::reading::{PartClass, PartHealth};
use crate::monitor::rules::MonitorRules;
use crate::monitor::status::NodeHardware;
use crate::text::words::format_list;
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;

/// The response of `GET /api/v1/hardware`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HardwareReport {
    /// The service's current time, from which all ages are computed.
    pub now: Time,
    /// Whether the built-in monitor is switched on.
    pub monitor: bool,
    pub senders: AlertSenders,
    /// The instance that leads the cluster, if it is another one. Only the leader has readings, so `nodes` is empty.
    pub led_by: Option<String>,
    pub nodes: Vec<NodeHardwareView>,
    /// A sentence for each entry of `monitor.ignore` that matches no node or no part.
    #[serde(default)]
    pub ignore_warnings: Vec<String>,
    /// What `doctor` needs to judge whether a failed fan would be noticed. Only a report on all nodes has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fan_evidence: Option<OwnEvidence>,
}

/// The other ways in which alerts can reach pitlane. It cannot tell which parts they cover.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertSenders {
    /// Alertmanager is polled.
    pub alertmanager: bool,
    /// A token or certificate may deliver alerts.
    pub webhook: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeHardwareView {
    pub node: NodeName,
    /// The worst health of its parts. It is good only if every source has a current and complete reading.
    pub health: PartHealth,
    /// The parts by class, worst class first.
    pub groups: Vec<PartGroup>,
    /// The monitor's sources that are switched on for this node.
    pub sources: Vec<WatchedSource>,
    pub not_watched: Vec<WatchGap>,
}

impl TurnSnapshot {
    /// The hardware of `only_node`, or of all nodes.
    pub fn hardware_report(
        &self,
        rules: &MonitorRules,
        senders: AlertSenders,
        only_node: Option<&NodeName>,
        now: Time,
    ) -> HardwareReport {
        // The BMCs still answer while the cluster cannot be read.
        let last_seen = self.last_seen.iter().flat_map(|last| last.cluster.nodes.keys());
        let mut names: BTreeSet<NodeName> = self.observed.hardware.keys().chain(last_seen).cloned().collect();
        names.extend(self.member_names());
        let ignore_warnings = if rules.is_enabled() && self.led_by.is_none() {
            ignore_entries::describe_ineffective_entries(rules, &names, &self.observed.hardware, only_node)
        } else {
            Vec::new()
        };
        names.retain(|node| self.led_by.is_none() && only_node.is_none_or(|only| only == node));
        HardwareReport {
            now,
            monitor: rules.is_enabled(),
            senders,
            led_by: self.led_by.clone(),
            nodes: names.into_iter().map(|node| self.describe_node_hardware(node, rules, now)).collect(),
            ignore_warnings,
            fan_evidence: (only_node.is_none() && self.led_by.is_none())
                .then(|| collect_own_evidence(&self.observed, rules)),
        }
    }

    fn describe_node_hardware(&self, node: NodeName, rules: &MonitorRules, now: Time) -> NodeHardwareView {
        let unread = NodeHardware::default();
        let hardware = self.observed.hardware.get(&node).map_or(&unread, |hardware| &**hardware);
        let firing = self.display.faults.iter().filter(|fault| fault.key.node == node && fault.is_firing());
        let is_ignored = |class, part: &str| rules.is_part_ignored(&node, class, part);
        let groups = collect_part_groups(hardware, firing, is_ignored, now);
        let sources = sources::list_watched_sources(&node, hardware, rules, now);
        let not_watched = gaps::find_watch_gaps(&node, hardware, &sources, rules);
        let health = match parts::worst_health(groups.iter().map(|group| group.health)) {
            health if parts::is_bad_health(health) => health,
            _ if !sources.iter().all(WatchedSource::is_completely_read) => PartHealth::Unknown,
            // A part that never has a reading, such as a disk without SMART, is listed as not watched.
            _ if groups.iter().any(|group| group.count_parts(PartHealth::Good) > 0) => PartHealth::Good,
            _ => PartHealth::Unknown,
        };
        NodeHardwareView { node, health, groups, sources, not_watched }
    }
}

impl HardwareReport {
    /// Why this instance has no readings, if another one leads.
    pub fn describe_other_leader(&self) -> Option<String> {
        let leader = self.led_by.as_ref()?;
        Some(format!("Instance {leader} manages the cluster and reads its hardware; ask that instance."))
    }

    /// Each distinct gap with the nodes that have it, ordered by kind.
    pub fn group_gaps_by_nodes(&self) -> Vec<(&WatchGap, Vec<&NodeName>)> {
        let gaps = self.nodes.iter().flat_map(|view| view.not_watched.iter().map(|gap| (gap, &view.node)));
        let mut groups = group_nodes_by_value(gaps);
        groups.sort_by_key(|(gap, _)| gap.kind);
        groups
    }

    /// Names some of the report's nodes: `every node`, or a list.
    pub fn describe_nodes(&self, nodes: &[&NodeName]) -> String {
        if nodes.len() == self.nodes.len() && nodes.len() > 1 { "every node".to_owned() } else { format_list(nodes) }
    }
}

pub(super) fn group_nodes_by_value<'a, T: PartialEq>(
    values: impl Iterator<Item = (T, &'a NodeName)>,
) -> Vec<(T, Vec<&'a NodeName>)> {
    let mut groups: Vec<(T, Vec<&NodeName>)> = Vec::new();
    for (value, node) in values {
        match groups.iter_mut().find(|(known, _)| *known == value) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((value, vec![node])),
        }
    }
    groups
}

impl AlertSenders {
    /// Says what becomes of a fault that the monitor does not watch.
    pub fn describe_cover(self) -> &'static str {
        match (self.alertmanager, self.webhook) {
            (true, _) => "Alertmanager may report such a fault, if your exporters and rules cover it.",
            (false, true) => "Such a fault opens a case only if another system delivers an alert for it.",
            (false, false) => "Such a fault opens no case.",
        }
    }
}

impl NodeHardwareView {
    /// The parts with a warning or worse, worst class first. Ignored parts are left out, and so is a bad overall health
    /// that another part explains.
    pub fn bad_parts(&self) -> impl Iterator<Item = (&PartGroup, &WatchedPart)> {
        let parts = self.groups.iter().flat_map(|group| group.parts.iter().map(move |part| (group, part)));
        let is_system = |group: &PartGroup| group.class == Some(PartClass::System);
        // The part that explains it may be ignored.
        let shows_other_fault = self.groups.iter().any(|group| !is_system(group) && parts::is_bad_health(group.health));
        parts.filter(move |(_, part)| {
            part.is_bad() && !(part.explained && shows_other_fault && part.alert_since.is_none())
        })
    }

    /// Whether the monitor reads this node, and every source has a current and complete reading.
    pub fn is_completely_read(&self) -> bool {
        !self.sources.is_empty() && self.sources.iter().all(WatchedSource::is_completely_read)
    }
}

/// The word for people.
pub fn describe_part_health(health: PartHealth) -> &'static str {
    match health {
        PartHealth::Good => "good",
        PartHealth::Warning => "warning",
        PartHealth::Critical => "critical",
        PartHealth::Absent => "empty",
        PartHealth::Unknown => "unknown",
    }
}
