//! While a node is out, another failure is an incident in itself: nothing new starts, and operators are notified.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{ClusterSnapshot, Osd};
use pitlane_model::text::words::{format_list, format_osds_with_is_or_are};
use pitlane_model::wait::{AlarmWait, FailedNodes, ReadingSource, Wait};

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::rules::cluster_needs::is_off_on_purpose;
use crate::rules::disk_service::is_in_place_repair_under_way;
use crate::view::{DecisionView, unread_source_wait};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | Shutdown | NodeJob => RuleScope::Checked(ensure_no_second_failure),
        HaEvacuate | Hold => {
            RuleScope::Exempt("a node that is out must stay protected; a drain stops before it gets this far")
        }
        Failback => RuleScope::Checked(ensure_no_node_is_worked_on),
        MoveBack | Restart | Return | HaReturn | UndoStop | Recover | PutBack | Power => {
            RuleScope::Exempt("it brings guests or nodes back")
        }
        RestoreTest => RuleScope::Exempt("tests give way to the first failure already"),
        DisarmHa | ClusterShutdown | ForceStop | NodeOff => RuleScope::Exempt("every node goes off"),
        Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_no_second_failure(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    // Only a case has a verdict that lets a node be emptied or restarted.
    let case = intent.case.ok_or_else(|| unread_source_wait(ReadingSource::Node))?;
    find_second_failure(case, view)?.map_or(Ok(()), Err)
}

fn ensure_no_node_is_worked_on(_: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let Some(why) = why_failback_gives_way(view) else { return Ok(()) };
    Err(AlarmWait::SecondFailure { what: why.to_string(), of: None }.into())
}

/// A failback can wait, so it gives way to any case that holds a node, and to a rolling update.
pub(crate) fn why_failback_gives_way(view: &DecisionView) -> Option<Message> {
    if let Some(case) = view.state.cases.iter().find(|case| case.is_holding_node()) {
        return Some(message!("{} is out of service for case {}", case.node, case.id));
    }
    view.state.round.is_some().then(|| message!("a rolling update is unfinished, so the nodes' versions may differ"))
}

/// Whether the node of `other` has died, and the verdict of `case` did not count on that.
fn has_died_unforeseen(other: &Case, case: &Case) -> bool {
    let died_at = match &other.phase {
        Phase::Stranded { since, .. } => *since,
        Phase::HandedOver { handover: Handover::Died { at }, .. }
        | Phase::Proving { handover: Handover::Died { at }, .. }
        | Phase::GivingBack { handover: Some(Handover::Died { at }), .. } => *at,
        Phase::Confirming { .. }
        | Phase::Preparing { .. }
        | Phase::Draining { .. }
        | Phase::HandedOver { .. }
        | Phase::Proving { .. }
        | Phase::GivingBack { .. }
        | Phase::Closed { .. } => return false,
    };
    // The timer starts when guests begin to leave. While the case is draining, the start of its phase is earlier, and
    // counts. In later phases only the timer remembers when the drain was.
    let drain_began = case.drain_timer.map_or(case.phase.since(), |timer| timer.since.min(case.phase.since()));
    died_at >= drain_began
}

/// Another failure in the cluster, if there is one.
///
/// # Errors
/// The cluster or Ceph is not observed.
pub(crate) fn find_second_failure(case: &Case, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    let cluster = view.cluster()?;

    // A node that another case holds is no failure; the budget allowed it.
    let mut excused_nodes = view.nodes_held_by_other_cases(&case.node);
    for dead in view.state.cases.iter().filter(|other| has_died_unforeseen(other, case)) {
        excused_nodes.remove(&dead.node);
    }
    excused_nodes.insert(&case.node);

    if let Some(failure) = find_failed_nodes(&excused_nodes, cluster, view) {
        return Ok(Some(failure));
    }
    find_failed_osds(case, &excused_nodes, view)
}

fn find_failed_nodes(
    excused_nodes: &BTreeSet<&NodeName>,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
) -> Option<Wait> {
    let mut offline = Vec::new();
    for (name, row) in &cluster.nodes {
        if row.online || excused_nodes.contains(&name) || is_off_on_purpose(name, cluster, view) {
            continue;
        }
        offline.push(name);
    }
    if offline.is_empty() {
        return None;
    }

    Some(Wait::Alarm(AlarmWait::SecondFailure {
        what: format!("{} {} offline", format_list(&offline), if offline.len() == 1 { "is" } else { "are" }),
        of: Some(FailedNodes { nodes: offline.into_iter().cloned().collect(), offline: true }),
    }))
}

/// An OSD is down for some seconds after its creation.
fn is_new_osd(id: OsdId, case: &Case) -> bool {
    matches!(
        &case.phase,
        Phase::HandedOver { handover: Handover::InPlace { host_osds_at_handover, .. }, .. }
            if !host_osds_at_handover.contains(&id)
    )
}

fn find_failed_osds(
    case: &Case,
    excused_nodes: &BTreeSet<&NodeName>,
    view: &DecisionView,
) -> Result<Option<Wait>, Wait> {
    if !view.has_ceph() {
        return Ok(None);
    }
    let ceph = view.ceph_status()?;
    let own_host = ceph.hosts.get(&case.node);
    let excused_hosts: BTreeSet<_> =
        excused_nodes.iter().copied().flat_map(|node| ceph.crush_buckets_of_node(node)).collect();

    let mut down: Vec<(&OsdId, &Osd)> = Vec::new();
    for (id, osd) in ceph.osds.iter().filter(|(_, osd)| !osd.up) {
        let is_excused = match &case.in_place {
            // In a service in place only the serviced disks may be down; the rest of the host keeps running.
            Some(parts) if Some(&osd.host) == own_host && is_in_place_repair_under_way(case) => {
                parts.osds.contains(id) || is_new_osd(*id, case)
            }
            _ => excused_hosts.contains(&osd.host),
        };
        let was_out_before_drain = !osd.r#in && case.parts.osds_out_before_drain.contains(id);
        if is_excused || was_out_before_drain {
            continue;
        }
        down.push((id, osd));
    }
    if down.is_empty() {
        return Ok(None);
    }

    let hosts: BTreeSet<_> = down.iter().map(|(_, osd)| &osd.host).collect();
    let osds: Vec<_> = down.iter().map(|(id, _)| *id).collect();
    let affected = ceph.nodes_with_crush_buckets().filter(|(_, host)| hosts.contains(host));
    let nodes = affected.map(|(node, _)| node.clone()).collect();
    Ok(Some(Wait::Alarm(AlarmWait::SecondFailure {
        what: format!("{} down on {}", format_osds_with_is_or_are(&osds), format_list(&hosts)),
        of: Some(FailedNodes { nodes, offline: false }),
    })))
}
