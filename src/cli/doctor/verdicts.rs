//! The findings from the nodes' verdicts. What keeps pitlane from judging a node is missing; a reason why a node may
//! not leave is not.

use std::collections::BTreeMap;

use pitlane_config::ClusterConfig;
use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::access::AccessPath;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::rules::CephSetup;
use pitlane_model::text::words::format_list;
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict};
use pitlane_model::wait::{AccessWait, CephWait, DrainWait, ReadingSource, Wait};

use crate::JudgedCluster;

pub(super) fn add_verdict_findings(judged: &JudgedCluster, config: &ClusterConfig, findings: &mut DoctorFindings) {
    for (node, why) in &judged.endpoint_failures {
        findings.missing.push(AccessPath::Endpoint(node.clone()).describe_failure(why));
    }

    let mut judged_nodes = Vec::new();
    let mut nodes_by_gap: BTreeMap<String, (&Wait, Vec<&NodeName>)> = BTreeMap::new();
    for verdict in &judged.verdicts {
        let gaps = find_gaps(verdict);
        if gaps.is_empty() {
            judged_nodes.push(&verdict.node);
        }
        for (key, gap) in gaps {
            nodes_by_gap.entry(key).or_insert((gap, Vec::new())).1.push(&verdict.node);
        }
    }

    for (gap, nodes) in nodes_by_gap.into_values() {
        if !has_own_finding(gap, judged, config) {
            findings.missing.push(message!("{} cannot be judged: {}", format_list(nodes), describe_gap(gap, judged)));
        }
    }
    if !judged_nodes.is_empty() {
        findings.works.push(message!("a drain can be judged for {}", format_list(judged_nodes)));
    }
    if config.rules.ceph_through_helper && judged.design.as_ref().is_some_and(|design| design.ceph.is_some()) {
        findings.works.push(message!("Ceph answers through the helper"));
    }

    findings.could_be_added.extend(judged.skipped_checks.iter().map(Message::from));
    for node in &judged.offline_nodes {
        findings.could_be_added.push(message!("{node} is offline, so the access to it is not checked"));
    }
}

/// What the verdict could not read or was not allowed to see, each under its key.
fn find_gaps(verdict: &Verdict) -> BTreeMap<String, &Wait> {
    let mut gaps = BTreeMap::new();
    for check in &verdict.checks {
        for reason in &check.reasons {
            let is_gap = match reason {
                // A migration hides its guest for a moment, and only the service reads the shared budgets.
                Wait::Drain(DrainWait::GuestMoving { .. })
                | Wait::Access(AccessWait::CannotSee { source: ReadingSource::Places, .. }) => false,
                Wait::Ceph(CephWait::CephUnexpected { .. }) => true,
                _ if check.answer == CheckAnswer::Block => check.name == CheckName::Privileges,
                _ => check.answer == CheckAnswer::Unknown,
            };
            if is_gap {
                gaps.insert(reason.deduplication_key(), reason);
            }
        }
    }
    gaps
}

/// Whether the gap is listed with the token's privileges, or among the settings that block every drain.
fn has_own_finding(gap: &Wait, judged: &JudgedCluster, config: &ClusterConfig) -> bool {
    let Wait::Access(gap) = gap else { return false };
    match gap {
        AccessWait::MissingPrivilege { path, .. } => REQUIRED_PRIVILEGES.iter().any(|(_, required)| required == path),
        AccessWait::CannotSee { source: ReadingSource::Ceph | ReadingSource::OkToStop, .. }
            if config.rules.ceph == CephSetup::Hyperconverged =>
        {
            config.ceph.client.is_none() && config.helper.is_none()
        }
        AccessWait::CannotSee { .. } => judged.design.as_ref().is_some_and(|design| {
            let members: Vec<_> = design.cluster.nodes.keys().cloned().collect();
            pitlane_config::warn_if_too_few_nodes_can_be_queried(config, &members).is_some()
        }),
    }
}

fn describe_gap(gap: &Wait, judged: &JudgedCluster) -> Message {
    match gap {
        Wait::Access(AccessWait::CannotSee { source: ReadingSource::SecondMember, .. })
            if !judged.endpoint_failures.is_empty() =>
        {
            message!("that needs the API of {}", format_list(judged.endpoint_failures.keys()))
        }
        // Their usual remedy sends the reader to this command.
        Wait::Access(AccessWait::CannotSee { source: ReadingSource::Ceph | ReadingSource::OkToStop, .. }) => {
            message!("{gap}; [$ ceph status] on a node shows whether Ceph itself works")
        }
        _ => message!("{gap}; {}", gap.remedy()),
    }
}
