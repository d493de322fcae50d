//! What Ceph asks for when its version changes: monitors first, then managers, and one metadata server at work for
//! each filesystem.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::CephView;
use pitlane_model::observed::software::{CEPH_PACKAGE, NodeSoftware};
use pitlane_model::rounds::{CephRank, MultiMdsFilesystems, Round, RoundNode, RoundNodeState, RoundPlan};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;

use super::software_checks::{outdated_osds_reason, pending_upgrade, reboot_reason};
use super::warnings::RoundWarning;
use crate::rules::consent::UpdateWarning;
use crate::view::DecisionView;

/// Whether the round restarts the node's Ceph daemons with another version.
pub(super) fn changes_ceph_version(file: &RoundFile, software: &NodeSoftware, view: &DecisionView) -> bool {
    let is_new = installs_ceph(file, software) || outdated_osds_reason(software, view).is_some();
    // The daemons get the new version only when the node reboots.
    view.has_ceph() && is_new && reboot_reason(file, software, view).is_some()
}

pub(super) fn ceph_rank_of_node(node: &NodeName, view: &DecisionView) -> Result<CephRank, Wait> {
    let ceph = view.ceph_status()?;
    let address = view.cluster()?.nodes.get(node).and_then(|row| row.address.as_ref());
    let runs_here = |kind: &str, name: &String| {
        let machine = ceph.machines.get(&format!("{kind}.{name}")).unwrap_or(name);
        machine == node.as_str() || Some(machine) == address
    };
    Ok(if ceph.monitors.iter().any(|name| runs_here("mon", name)) {
        CephRank::Monitor
    } else if managers(ceph).any(|name| runs_here("mgr", name)) {
        CephRank::Manager
    } else {
        CephRank::Other
    })
}

/// Puts the remaining nodes into Ceph's order if `software`, that of the next node, has a new version of Ceph that has
/// appeared since the nodes were planned. Returns whether that changed anything.
pub(super) fn sort_nodes_for_unplanned_ceph_version(
    round: &mut Round,
    software: &NodeSoftware,
    view: &DecisionView,
) -> Result<bool, Wait> {
    let was_planned = round.latest_plan().is_some_and(|plan| plan.installed.contains_key(CEPH_PACKAGE));
    if was_planned || !installs_ceph(&round.file, software) || !changes_ceph_version(&round.file, software, view) {
        return Ok(false);
    }
    let mut nodes = round.nodes.clone();
    for entry in nodes.iter_mut().filter(|entry| entry.state == RoundNodeState::Waiting) {
        if let Some(plan) = &mut entry.plan {
            plan.ceph_rank = ceph_rank_of_node(&entry.node, view)?;
        }
    }
    if nodes == round.nodes {
        return Ok(false);
    }
    let file = &round.file;
    nodes.sort_by_key(|entry| {
        (entry.state == RoundNodeState::Waiting, position_in_order(file, entry), entry.ceph_rank())
    });
    round.nodes = nodes;
    Ok(true)
}

/// The node's place under the key `order`. The nodes that it does not list come last.
pub(super) fn position_in_order(file: &RoundFile, entry: &RoundNode) -> usize {
    file.position_in_order(&entry.node).unwrap_or(usize::MAX)
}

fn installs_ceph(file: &RoundFile, software: &NodeSoftware) -> bool {
    pending_upgrade(file, software).is_some_and(|upgrade| upgrade.installs.contains_key(CEPH_PACKAGE))
}

fn managers(ceph: &CephView) -> impl Iterator<Item = &String> {
    ceph.active_mgr.iter().chain(&ceph.standby_mgrs)
}

/// Returns a warning for each way in which the round does not keep Ceph's order. `changing` are the nodes whose Ceph
/// version changes, in the order of the work.
pub(super) fn ceph_order_warnings(
    round: &Round,
    changing: &[&NodeName],
    view: &DecisionView,
) -> Result<Vec<String>, Wait> {
    let Some(first) = changing.first() else { return Ok(Vec::new()) };
    let mut warnings = Vec::new();

    let entries: Vec<_> = round.nodes.iter().filter(|entry| changing.contains(&&entry.node)).collect();
    if let Some([early, late]) = entries.windows(2).find(|pair| pair[0].ceph_rank() > pair[1].ceph_rank()) {
        let daemon = if late.ceph_rank() == CephRank::Monitor { "monitor" } else { "manager" };
        warnings.push(format!(
            "the key `order` puts {} before {}, which runs a Ceph {daemon}; Ceph asks for monitors first, then \
             managers. Take {} out of `order` to follow that",
            early.node, late.node, early.node
        ));
    }

    let mut left_out = Vec::new();
    for node in view.cluster()?.nodes.keys().filter(|node| round.remaining_nodes().all(|entry| entry.node != **node)) {
        if ceph_rank_of_node(node, view)? == CephRank::Monitor {
            left_out.push(node);
        }
    }
    if !left_out.is_empty() {
        warnings.push(format!(
            "Ceph's monitors on {} are not part of this rolling update; Ceph asks that they are updated first",
            format_list(left_out)
        ));
    }

    for monitor in &view.ceph_status()?.monitors {
        if view.would_daemon_stop_with_node(&format!("mon.{monitor}"), first)?.is_none() {
            warnings.push(format!(
                "Ceph does not say on which node monitor {monitor} runs; name that node first under the key `order`"
            ));
        }
    }

    Ok(warnings)
}

/// Warns of the filesystems with several metadata servers, and records their settings for the round's last message.
pub(super) fn add_multi_mds_filesystems(plan: &mut RoundPlan, view: &DecisionView) -> Result<(), Wait> {
    plan.filesystems = MultiMdsFilesystems::from_ceph(view.ceph_status()?);
    for text in plan.filesystems.list_warnings() {
        RoundWarning::new(UpdateWarning::SeveralMetadataServers, text).add_to_plan(plan);
    }
    Ok(())
}
