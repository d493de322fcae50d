//! Lists the nodes for which Prometheus has no samples, for operators who check their configuration.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::ids::NodeName;
use crate::text::words::{format_count, format_list};

/// Shows for which nodes Prometheus has the sensor data that the policies query.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SensorCoverage {
    /// The number of policies that query Prometheus.
    pub policies: usize,
    pub nodes: usize,
    pub gaps: Vec<CoverageGap>,
}

/// A group of nodes for which Prometheus has no data for the queries of certain policies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CoverageGap {
    pub policies: BTreeSet<String>,
    pub nodes: BTreeSet<NodeName>,
    /// Scrape targets that have matching samples but cannot be mapped to a node.
    #[serde(rename = "nameless")]
    pub unmapped_targets: BTreeSet<String>,
}

impl SensorCoverage {
    /// Adds a gap, merging it with one that concerns the same nodes.
    pub fn add_gap(&mut self, gap: CoverageGap) {
        let alike = |known: &&mut CoverageGap| {
            known.nodes == gap.nodes && known.unmapped_targets.is_empty() == gap.unmapped_targets.is_empty()
        };
        match self.gaps.iter_mut().find(alike) {
            _ if gap.nodes.is_empty() => {}
            Some(known) => {
                known.policies.extend(gap.policies);
                known.unmapped_targets.extend(gap.unmapped_targets);
            }
            None => self.gaps.push(gap),
        }
    }

    /// One line per gap, with its remedy.
    pub fn describe_gaps(&self) -> Vec<String> {
        let line = |gap: &CoverageGap| {
            let nodes = if gap.nodes.len() == self.nodes { "any node".to_owned() } else { format_list(&gap.nodes) };
            let policies = if gap.policies.len() == 1 { "the policy" } else { "the policies" };
            let first = format!("no sample of {nodes} for {policies} {}", format_list(&gap.policies));
            let remedy = match gap.unmapped_targets.len() {
                0 => "no exporter shows such parts, and without a reading their repair cannot be verified".to_owned(),
                n => format!(
                    "{} with such parts name no node ({}): give them the label node, or write their addresses into mapping.map",
                    format_count(n, "target"),
                    format_list(&gap.unmapped_targets)
                ),
            };
            format!("{first}; {remedy}")
        };
        self.gaps.iter().map(line).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_with_the_same_nodes_are_reported_together() {
        let gap = |policy: &str, nodes: &[&str], target: Option<&str>| CoverageGap {
            policies: [policy.to_owned()].into(),
            nodes: nodes.iter().map(|node| (*node).into()).collect(),
            unmapped_targets: target.map(str::to_owned).into_iter().collect(),
        };
        let mut coverage = SensorCoverage { policies: 5, nodes: 2, gaps: Vec::new() };
        for gap in [
            gap("fan", &["pve2"], Some("10.0.0.22:9290")),
            gap("psu", &["pve2"], Some("10.0.0.22:9290")),
            gap("raid", &["pve1", "pve2"], None),
            gap("disk", &[], Some("other:9100")),
        ] {
            coverage.add_gap(gap);
        }
        assert_eq!(
            coverage.describe_gaps(),
            [
                "no sample of pve2 for the policies fan and psu; 1 target with such parts name no node (10.0.0.22:9290): give them the label node, or write their addresses into mapping.map",
                "no sample of any node for the policy raid; no exporter shows such parts, and without a reading \
                 their repair cannot be verified",
            ]
        );
    }
}
