//! Compares a node after its repair or reboot with the description that was saved before it left. Whatever worked must
//! work again, unless a person accepts the difference by name.

mod differences;
mod guest_links;
mod network;
mod readings;
mod storages_back;
#[cfg(test)]
mod tests;
mod unused_ports;
mod working_node;

use std::collections::BTreeSet;
use std::time::Duration;

pub(super) use guest_links::{is_link_missing, record_guest_bridges};
use pitlane_model::case::Case;
use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::case::parts::AcceptedDifference;
use pitlane_model::ids::NodeName;
use pitlane_model::journal::RepairEvent;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::{PartKey, PartKind, QdeviceClient};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::age_at;
use pitlane_model::wait::{DifferenceKind, NodeDifference, Wait};
pub(crate) use readings::{describe_reading, describe_returned_node};
pub(super) use readings::{note_outage_before_drain, record_description};
pub(super) use storages_back::record_active_storages;
use storages_back::{describe_lost_storage, lost_storages};
pub(crate) use working_node::{describe_working_node, find_losses_in_ceph, find_losses_of_node};

use crate::features::case_context::CaseContext;
use crate::view::{DecisionView, Reading};

/// How long links, bonds and services may take to come up before a person is called.
pub(crate) const SETTLES_WITHIN: Duration = Duration::from_secs(120);
const QDEVICE_SERVICE: &str = "corosync-qdevice";

/// The differences that nobody has accepted, one for each name.
pub(crate) fn find_open_differences(context: &CaseContext) -> Result<Vec<NodeDifference>, Wait> {
    let case = &context.case;
    let comparison = &case.parts.comparison;
    let current = readings::describe_returned_node(&case.node, context.view)?;

    let mut found = Vec::new();
    if let Some(baseline) = &comparison.baseline {
        found.extend(differences::compare_with_baseline(baseline, &current));
    } else {
        found.extend(differences::find_staged_settings(&current));
    }
    if comparison.why_peers_are_needed().is_some() {
        found.extend(differences::compare_with_peers(&readings::describe_peers(context.view)?, &current));
    }

    if let Some(links) = links_before_work(case) {
        found.extend(network::find_lost_links(&links, &current));
        found.extend(find_unreadable_links(context));
    }

    found.extend(guest_links::find_unlinked_bridges(case, &current));
    found.extend(differences::find_full_root(&current));
    found.extend(find_lost_qdevice_vote(context)?);
    if let Some(baseline) = &comparison.baseline {
        found.extend(find_lost_ceph_daemons(&case.node, baseline, context.view)?);
    }
    found.extend(lost_storages(context)?.into_iter().map(|storage| describe_lost_storage(storage, &case.node)));

    unused_ports::drop_unused_ports(&mut found, comparison.baseline.as_deref(), &current);
    let mut names = BTreeSet::new();
    found.retain(|difference| !is_accepted(case, &difference.name) && names.insert(difference.name.clone()));
    Ok(found)
}

fn is_accepted(case: &Case, name: &str) -> bool {
    case.parts.comparison.accepted.contains_key(name)
        || case.parts.accepted.contains_key(&PartKey::new(PartKind::Nic, name))
}

fn links_before_work(case: &Case) -> Option<NodeLinks> {
    let saved = case.parts.comparison.baseline.as_ref().and_then(|baseline| baseline.links.clone());
    saved.or_else(|| case.work.as_ref().map(|work| NodeLinks { bridges: work.bridges.clone(), ..NodeLinks::default() }))
}

fn why_links_are_unread<'a>(context: &CaseContext<'a>) -> Option<&'a PortError> {
    match &context.view.seen.descriptions.get(&context.case.node)?.links {
        Seen::Unknown { why } => Some(why),
        Seen::Known { .. } | Seen::NotAsked => None,
    }
}

fn find_unreadable_links(context: &CaseContext) -> Option<NodeDifference> {
    let why = why_links_are_unread(context)?;
    // Skipping the node is how an operator gets past a helper that does not answer.
    let is_skipped = context.case.belongs_to_round() && context.case.pending_cancellation().is_some();
    if is_skipped || matches!(why, PortError::NotConfigured(_)) {
        return None;
    }
    if matches!(why, PortError::WrongHostKey(_)) {
        let text = "its SSH host key has changed, so the cables cannot be checked";
        return Some(NodeDifference::new(DifferenceKind::HostKey, "cables", text));
    }
    Some(NodeDifference::new(DifferenceKind::Unreadable, "cables", format!("the cables cannot be checked ({why})")))
}

fn find_lost_ceph_daemons(
    node: &NodeName,
    baseline: &NodeDescription,
    view: &DecisionView,
) -> Result<Vec<NodeDifference>, Wait> {
    let before = &baseline.ceph_daemons;
    if before.is_empty() {
        return Ok(Vec::new());
    }
    let working = readings::list_working_ceph_daemons(node, view)?;
    let describe = |name| NodeDifference::new(DifferenceKind::Service, name, format!("Ceph's {name} is not running"));
    Ok(before.difference(&working).map(describe).collect())
}

fn find_lost_qdevice_vote(context: &CaseContext) -> Result<Option<NodeDifference>, Wait> {
    let node = &context.case.node;
    let before = context.case.parts.comparison.baseline.as_ref().and_then(|baseline| baseline.qdevice_client);
    // A client that gave no vote before the work cannot have lost it.
    let votes = match before {
        Some(QdeviceClient::NotVoting | QdeviceClient::Stopped) => None,
        Some(QdeviceClient::Voting) => Some(readings::corosync_votes(context.view)?),
        None => readings::corosync_votes(context.view).if_known("no client is known to have voted"),
    };
    let Some(votes) = votes else { return Ok(None) };
    let clients = &votes.qdevice_clients;
    let state = if votes.nodes_with_failed_qdevice_client().any(|failed| failed == node) {
        "gives the node no vote"
    } else if before.is_some() && !clients.is_empty() && !clients.contains_key(node) {
        "does not report its vote"
    } else {
        return Ok(None);
    };
    Ok(Some(NodeDifference::new(DifferenceKind::Service, QDEVICE_SERVICE, format!("{QDEVICE_SERVICE} {state}"))))
}

/// Stores which differences are open, and since when.
pub(crate) fn track_differences(context: &mut CaseContext) {
    // If unknown, the health check waits for the same readings.
    let Ok(found) = find_open_differences(context) else { return };
    journal_limits_once(context);
    let comparison = &mut context.case.parts.comparison;
    if found.is_empty() {
        comparison.differs_since = None;
    } else {
        comparison.differs_since.get_or_insert(context.view.now);
    }
    comparison.open = found.into_iter().map(|difference| difference.name).collect();
}

fn journal_limits_once(context: &mut CaseContext) {
    if std::mem::replace(&mut context.case.parts.comparison.are_limits_journaled, true) {
        return;
    }

    let node = context.case.node.clone();
    let why_peers = context.case.parts.comparison.why_peers_are_needed();
    if let Some(why) = why_peers {
        context.record_event(RepairEvent::ComparedWithPeers { node: node.clone(), why: why.to_owned() });
    }

    let why = match why_links_are_unread(context) {
        Some(PortError::NotConfigured(missing)) => missing.clone(),
        Some(why) => why.to_string(),
        None if why_peers.is_some() || links_before_work(&context.case).is_some() => return,
        None => "its helper did not answer before the work".to_owned(),
    };

    if links_before_work(&context.case).is_none() || find_unreadable_links(context).is_none() {
        context.record_event(RepairEvent::CablesNotChecked { node, why });
    }
}

/// Whether the differences have lasted too long to be part of the node's start.
pub(crate) fn have_differences_settled(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let Some(since) = case.parts.comparison.differs_since else { return Ok(false) };
    Ok(!is_node_starting(context)? && age_at(context.view.now, since.max(case.phase.since())) >= SETTLES_WITHIN)
}

pub(crate) fn is_node_starting(context: &CaseContext) -> Result<bool, Wait> {
    let uptime_secs = context.view.cluster()?.nodes.get(&context.case.node).and_then(|row| row.uptime_secs());
    Ok(uptime_secs.is_some_and(|secs| secs < SETTLES_WITHIN.as_secs()))
}

/// Returns `false` if no difference of this name was found.
pub(crate) fn try_accept_difference(context: &mut CaseContext, name: &str, accepted: &AcceptedDifference) -> bool {
    let comparison = &mut context.case.parts.comparison;
    let mut known = comparison.open.iter().chain(comparison.accepted.keys());
    let Some(name) = known.find(|known| known.eq_ignore_ascii_case(name)).cloned() else { return false };
    comparison.open.remove(&name);
    comparison.accepted.insert(name.clone(), accepted.clone());
    let AcceptedDifference { by, reason, .. } = accepted.clone();
    context.record_event(RepairEvent::DifferenceAccepted { name, by, reason });
    true
}
