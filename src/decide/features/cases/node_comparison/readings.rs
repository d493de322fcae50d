//! Assembles a node's description from the turn's readings.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::DescriptionReading;
use pitlane_model::observed::{CorosyncVotes, NodeCapabilities, PowerState};
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::placement::cpu_model::may_use_flag;
use crate::rules::placement::visible_flags::is_instruction_set;
use crate::view::{DecisionView, LastReading, Reading, unread_source_wait};

/// Saves the description of a node that is about to leave. A second drain keeps that of the first.
///
/// # Errors
/// The node has not been asked yet. A failed reading does not hold up the drain.
pub(crate) fn record_description(context: &mut CaseContext) -> Result<(), Wait> {
    let view = context.view;
    let node = &context.case.node;
    let is_untouched = context.case.owed.is_settled();
    if !is_untouched && context.case.parts.comparison.baseline.is_some() {
        return Ok(());
    }

    let mut description = match describe_node(node, view) {
        Ok(description) => description,
        Err(wait) if wait.needs_detailed_read() => return Err(wait),
        // If unknown, the node is compared with the other nodes.
        Err(_) => return Ok(()),
    };

    // The verdict's survey of the node has fresher interfaces than the description, but no ZFS pools.
    let described_services = description.capabilities.services.clone();
    let surveyed = view.node_capabilities(node, node).if_known("the other reading is a few minutes old at most");
    if let Some(surveyed) = surveyed.filter(|surveyed| surveyed.network.is_some()) {
        let zfs_pools = description.capabilities.zfs_pools.take();
        description.capabilities = NodeCapabilities { zfs_pools, ..surveyed.clone() };
    }
    if let Some(services) = view.node_services(node).if_known("the survey and the description list them too") {
        description.capabilities.services.clone_from(services);
    } else if description.capabilities.services.is_empty() {
        description.capabilities.services = described_services;
    }

    // The other processor flags are compared for each guest, with the node on which it then runs.
    description
        .capabilities
        .flags
        .retain(|flag| is_instruction_set(flag) && may_any_guest_use(flag, &context.case, view));
    // The same goes for QEMU's machine versions. The state of the links matters only for a move.
    description.capabilities.revisions.clear();
    description.capabilities.link_reading = None;

    let votes = corosync_votes(view).if_known("a client that has failed after the work is still reported");
    description.qdevice_client = votes.and_then(|votes| votes.qdevice_clients.get(node).copied());
    let daemons = list_working_ceph_daemons(node, view).if_known("the verdict waits for the same reading");
    description.ceph_daemons = daemons.unwrap_or_default();

    let unlinked = find_bridges_unlinked_everywhere(node, view).if_known("every bridge of a guest then needs a link");
    let comparison = &mut context.case.parts.comparison;
    comparison.bridges_unlinked_everywhere = unlinked.unwrap_or_default();
    comparison.baseline = Some(Box::new(description));
    // Work may have damaged the node already, so it is compared with the other nodes too.
    comparison.is_baseline_late |= !is_untouched;
    Ok(())
}

/// Considers the guests that run on the case's node or have left it.
fn may_any_guest_use(flag: &str, case: &Case, view: &DecisionView) -> bool {
    let Some(cluster) = view.cluster().if_known("the flag is compared") else { return true };
    cluster.guests.iter().any(|(id, guest)| {
        let runs_on_node = guest.node == case.node && guest.power != PowerState::Stopped;
        if !runs_on_node && !case.owed.guests.contains_key(id) {
            return false;
        }
        let detail = view.guest_detail(*id).if_known("the flag is compared");
        detail.is_none_or(|detail| may_use_flag(&detail.requirements, flag))
    })
}

fn find_bridges_unlinked_everywhere(node: &NodeName, view: &DecisionView) -> Result<BTreeSet<String>, Wait> {
    let cluster = view.cluster()?;
    let mut bridges = view.node_capabilities(node, node)?.bridges.clone();
    for member in cluster.nodes.keys().filter(|member| cluster.is_online(member)) {
        let machine = view.node_capabilities(member, node)?;
        bridges.retain(|bridge| machine.is_unlinked(bridge) || !machine.bridges.contains(bridge));
    }
    Ok(bridges)
}

/// A node that is down before its drain may boot damaged. Work with a date is exempt: it may wait for weeks, in which
/// the node has ordinary reboots.
pub(crate) fn note_outage_before_drain(context: &mut CaseContext) {
    let case = &mut context.case;
    let awaits_drain = matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. });
    if !awaits_drain || case.parts.comparison.baseline.is_some() || case.schedule.date.is_some() {
        return;
    }
    let cluster = context.view.cluster();
    let is_down = cluster.is_known_and("the node is not declared dead", |cluster| !cluster.is_online(&case.node));
    case.parts.comparison.is_baseline_late |= is_down;
}

pub(crate) fn describe_returned_node(node: &NodeName, view: &DecisionView) -> Result<NodeDescription, Wait> {
    let services = view.node_services(node)?;
    let mut description = describe_node(node, view)?;
    description.capabilities.services.clone_from(services);
    Ok(description)
}

/// # Errors
/// There are nodes to compare with, and none of them could be read.
pub(super) fn describe_peers(view: &DecisionView) -> Result<Vec<NodeDescription>, Wait> {
    let cluster = view.cluster()?;
    let mut peers = Vec::new();
    let mut first_wait = None;
    for node in cluster.nodes.keys().filter(|node| cluster.is_online(node) && view.state.is_reference_node(node)) {
        match describe_node(node, view) {
            Ok(description) => peers.push(description),
            Err(wait) => first_wait = first_wait.or(Some(wait)),
        }
    }
    match first_wait {
        Some(wait) if peers.is_empty() => Err(wait),
        _ => Ok(peers),
    }
}

/// Any age is accepted, because the observation replaces readings that are too old for their purpose.
pub(super) fn describe_node(node: &NodeName, view: &DecisionView) -> Result<NodeDescription, Wait> {
    let reading = view.seen.descriptions.get(node).ok_or_else(|| unread_source_wait(ReadingSource::Node))?;
    describe_reading(reading, view)
}

pub(crate) fn describe_reading(reading: &DescriptionReading, view: &DecisionView) -> Result<NodeDescription, Wait> {
    let source = ReadingSource::Node;
    let capabilities = reading
        .capabilities
        .fresh_value(view.now, Duration::MAX)
        .map_err(|why| Wait::Access(AccessWait::CannotSee { source, why }))?;
    let links = reading.links.last_known("links that cannot be read are reported").cloned();
    Ok(NodeDescription { capabilities: capabilities.clone(), links, ..NodeDescription::default() })
}

pub(super) fn list_working_ceph_daemons(node: &NodeName, view: &DecisionView) -> Result<BTreeSet<String>, Wait> {
    let ceph = view.ceph_status()?;
    let monitors = ceph.quorum.iter().map(|name| format!("mon.{name}"));
    let managers = ceph.active_mgr.iter().chain(&ceph.standby_mgrs).map(|name| format!("mgr.{name}"));
    let metadata_servers = ceph.mds.iter().map(|server| format!("mds.{}", server.name));
    let mut on_node = BTreeSet::new();
    for daemon in monitors.chain(managers).chain(metadata_servers) {
        if view.find_member_of_daemon(&daemon)? == Some(node) {
            on_node.insert(daemon);
        }
    }
    Ok(on_node)
}

pub(super) fn corosync_votes<'a>(view: &DecisionView<'a>) -> Result<&'a CorosyncVotes, Wait> {
    view.fresh_value_or_wait(ReadingSource::Votes, &view.seen.pve.votes)
}
