//! Tells the entries of `monitor.ignore` that have an effect from those that match no node or no part.

use std::collections::{BTreeMap, BTreeSet};

use crate::ids::NodeName;
use crate::monitor::labels::BMC_CONNECTION_PART;
use crate::monitor::reading::{MonitorSource, PartClass, PartReading};
use crate::monitor::rules::{IgnoredParts, MonitorRules};
use crate::monitor::status::{NodeHardware, SharedNodeHardware};
use crate::text::sanitize::join_into_one_line;

fn list_readings(hardware: &NodeHardware) -> impl Iterator<Item = &PartReading> {
    hardware.sources.values().flat_map(|status| &status.readings.parts)
}

/// An entry that names no part counts even if the node has no part of its class, since it cannot be misspelt.
pub(super) fn has_effect_on_node(entry: &IgnoredParts, node: &NodeName, hardware: &NodeHardware) -> bool {
    let has_bmc = hardware.sources.contains_key(&MonitorSource::BmcSummary);
    // After a reload, a part is in the readings until its source is read again.
    let mut parts = list_readings(hardware)
        .map(|reading| (reading.class, reading.name.as_str()))
        .chain(hardware.ignored.values().flatten().map(|id| (id.class, id.name.as_str())))
        .chain(has_bmc.then_some((PartClass::System, BMC_CONNECTION_PART)));
    entry.applies_to_node(node) && (entry.part.is_none() || parts.any(|(class, name)| entry.matches_part(class, name)))
}

/// With `only_node`, the entries for the cluster's other nodes are left out.
pub(super) fn describe_ineffective_entries(
    rules: &MonitorRules,
    nodes: &BTreeSet<NodeName>,
    hardware: &BTreeMap<NodeName, SharedNodeHardware>,
    only_node: Option<&NodeName>,
) -> Vec<String> {
    let describe = |entry: &IgnoredParts| {
        let written = format_entry(entry);
        if let Some(node) = entry.node.as_ref().filter(|node| !nodes.contains(*node)) {
            return Some(format!("{written} matches no node: {node} is not a node of this cluster; correct the name"));
        }
        let part = entry.part.as_deref().filter(|_| only_node.is_none_or(|node| entry.applies_to_node(node)))?;
        if hardware.iter().any(|(node, hardware)| has_effect_on_node(entry, node, hardware)) {
            return None;
        }
        let is_its_device = |disk: &&PartReading| {
            let device = disk.device.as_deref().filter(|_| disk.class == PartClass::Disk);
            device.is_some_and(|device| device.trim_start_matches("/dev/") == part.trim_start_matches("/dev/"))
        };
        let meant = hardware.iter().filter(|(node, _)| entry.applies_to_node(node));
        let disks = meant.filter_map(|(node, hardware)| Some((node, list_readings(hardware).find(is_its_device)?)));
        let remedy = match disks.min_by_key(|(node, _)| only_node != Some(*node)) {
            Some((node, disk)) => {
                format!("a disk's device name changes, so write its serial number, {} on {node}", disk.name)
            }
            None => "write a name that pitlane hardware NODE shows, or remove the entry".to_owned(),
        };
        Some(format!("{written} matches no part that the monitor has read; {remedy}"))
    };
    // Before the cluster has been read, every name would look wrong.
    rules
        .ignore
        .iter()
        .filter(|_| !nodes.is_empty())
        .filter_map(describe)
        .map(|text| join_into_one_line(&text))
        .collect()
}

fn format_entry(entry: &IgnoredParts) -> String {
    let keys = [
        entry.node.as_ref().map(|node| format!("node: {node}")),
        entry.class.map(|class| format!("class: {}", class.alarm_class())),
        entry.part.as_ref().map(|part| format!("part: {part}")),
    ];
    format!("the monitor.ignore entry {{{}}}", keys.into_iter().flatten().collect::<Vec<_>>().join(", "))
}
