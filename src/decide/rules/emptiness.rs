//! Checks that no guest runs on a node. The sources are the cluster's list as two members report it, the node itself,
//! HA and the tasks. A wrong "empty" takes a customer's guest down, while a wrong "not empty" costs a minute.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, NodeDetail, PowerState, PveTask};
use pitlane_model::owed::GuestLocation;
use pitlane_model::proof::EmptyObservation;
use pitlane_model::recovery::Outage;
use pitlane_model::recovery::{TestCopy, TestCopyPhase};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::wait::{AccessWait, DrainWait, GuestWait, ReadingSource, Wait};

use super::task_evidence::ensure_no_migration_to;
use crate::view::DecisionView;

/// Checks that the node is empty in this turn, and returns a record of that observation.
///
/// # Errors
/// A guest is on the node, a backup runs there, or that cannot be determined.
pub(crate) fn confirm_node_is_empty(node: &NodeName, view: &DecisionView) -> Result<EmptyObservation, Wait> {
    let cluster = view.cluster()?;
    view.ensure_guests_visible()?;
    let second = view.second_member_snapshot(node)?;

    let mut on_node = active_guests_on(cluster, node);
    let mut members: BTreeSet<NodeName> = [cluster.member.clone()].into();
    if let Some(second) = second {
        on_node.extend(active_guests_on(second, node));
        members.insert(second.member.clone());
    }

    let mut has_running_backup = false;
    let mut incoming = None;
    if cluster.is_online(node) {
        let detail = view.node_detail(node)?;
        incoming = find_incoming_guest(cluster, node, detail);
        on_node.extend(list_busy_guests(cluster, node, detail));
        on_node.extend(test_copies_on(node, view));
        // Stopped guests that stay on the node are backed up there, and a power-off would break that off.
        has_running_backup = detail.tasks.iter().any(PveTask::is_running_backup);
        on_node.extend(detail.live.iter().filter(|(_, power)| **power != PowerState::Stopped).map(|(id, _)| *id));
        on_node.extend(
            detail
                .tasks
                .iter()
                .filter(|task| task.is_running())
                .filter_map(|task| task.guest.filter(|guest| task.is_migration_of(*guest))),
        );
    }

    let ha = view.ha_status()?;
    let by_ha = ha.services.iter().filter(|(_, s)| {
        s.target.as_ref() == Some(node) || &s.node == node && !matches!(s.state.as_str(), "stopped" | "ignored")
    });
    on_node.extend(by_ha.map(|(id, _)| *id));

    // Count returning guests too: their migrations are listed only on the nodes that they leave.
    let owed = view.state.cases.iter().flat_map(|case| &case.owed.guests);
    let coming = owed.filter(|(_, d)| &d.home == node && matches!(d.at, GuestLocation::Returning { .. }));
    on_node.extend(coming.map(|(id, _)| *id));

    if !on_node.is_empty() {
        return Err(DrainWait::GuestsStillOnNode { guests: on_node.into_iter().collect() }.into());
    }
    if let Some(guest) = incoming {
        return Err(GuestWait::MovedHere { guest, node: node.clone() }.into());
    }
    ensure_no_migration_to(node, view)?;
    if has_running_backup {
        return Err(GuestWait::BackupRunning { node: node.clone() }.into());
    }

    // At least one other member has to confirm that the node is empty.
    if members.iter().all(|member| member == node) {
        let why = UnseenReason::Unknown(PortError::Unreachable(format!("only {node} itself reports that it is empty")));
        return Err(AccessWait::CannotSee { source: ReadingSource::SecondMember, why }.into());
    }
    Ok(EmptyObservation { at: view.now, members })
}

/// The guests that a running task has locked on the node, such as a restore. A backup has a wait of its own.
fn list_busy_guests(cluster: &ClusterSnapshot, node: &NodeName, detail: &NodeDetail) -> Vec<GuestId> {
    let is_locked_here =
        |id: &GuestId| cluster.guests.get(id).is_some_and(|guest| &guest.node == node && guest.lock.is_some());
    let running = detail.tasks.iter().filter(|task| task.is_running() && !task.is_running_backup());
    running.filter_map(|task| task.guest).filter(is_locked_here).collect()
}

/// A VM that is migrating to the node. Until it switches over, it is listed and locked on its source. The node shows
/// only the task that started the receiving process, with no later task that stopped the VM or moved it away.
fn find_incoming_guest(cluster: &ClusterSnapshot, node: &NodeName, detail: &NodeDetail) -> Option<GuestId> {
    let is_received = |id: GuestId| {
        let tasks = detail.tasks.iter().filter(|task| task.guest == Some(id));
        let tasks = tasks.filter(|task| task.ended.as_ref().is_none_or(|end| end.is_success()));
        let starts = tasks.clone().filter(|task| task.kind == "qmstart");
        let departures = detail.tasks.iter().filter(|task| task.is_migration_of(id));
        let stops = tasks.filter(|task| matches!(task.kind.as_str(), "qmstop" | "qmshutdown"));
        starts.map(|task| task.started).max() > departures.chain(stops).map(|task| task.started).max()
    };
    let locked = cluster.guests.iter().filter(|(_, guest)| guest.lock.as_deref() == Some("migrate"));
    locked.filter(|(_, guest)| &guest.node != node).map(|(id, _)| *id).find(|id| is_received(*id))
}

/// The guests that a member lists on the node and does not show as stopped.
pub(crate) fn active_guests_on(snapshot: &ClusterSnapshot, node: &NodeName) -> BTreeSet<GuestId> {
    snapshot
        .guests_on(node)
        .filter(|(_, guest)| guest.power != PowerState::Stopped && !guest.template)
        .map(|(id, _)| *id)
        .collect()
}

/// A failed node that is back before its hand-over waits to be drained, which an empty one does not need.
pub(crate) fn is_back_empty_after_failure(case: &Case, cluster: &ClusterSnapshot, outages: &[Outage]) -> bool {
    if !matches!(case.phase, Phase::Preparing { .. }) || case.owed.work_order.is_none() || case.in_place.is_some() {
        return false;
    }
    let mut still_down = outages.iter().flat_map(Outage::guests_still_down);
    let is_on_node = |id| cluster.guests.get(&id).is_some_and(|guest| guest.node == case.node);
    cluster.is_online(&case.node)
        && stranded_guests(cluster, case).is_empty()
        && !still_down.any(|restore| is_on_node(restore.recovery_info.guest))
}

/// The guests that went down with the case's node. After an orderly shutdown of the node, Proxmox shows its guests as
/// stopped. So a guest also counts if the case recorded it as running, unless pitlane or its owner has stopped it.
pub(crate) fn stranded_guests(snapshot: &ClusterSnapshot, case: &Case) -> BTreeSet<GuestId> {
    let there = |id: &GuestId| snapshot.guests.get(id).is_some_and(|guest| guest.node == case.node);
    let ran = case.owed.guests.iter().filter(|(id, debt)| {
        let stopped_by_us = debt.at.is_shut_down_by_plan();
        debt.power_to_restore == PowerState::Running && !debt.is_settled() && !stopped_by_us && there(id)
    });
    let mut all = active_guests_on(snapshot, &case.node);
    all.extend(ran.map(|(id, _)| *id));
    all
}

/// The copies that are on the node, or that a job may still make there.
pub(crate) fn test_copies_on(node: &NodeName, view: &DecisionView) -> Vec<GuestId> {
    // These are the copies that the cluster lists; they are left out of the list of guests. An unlisted copy counts
    // from the sending of its job until operators are told that it cannot be removed.
    let hidden = &view.seen.hidden_copies;
    let may_exist = |copy: &&TestCopy| {
        hidden.contains(&copy.id) || (copy.phase != TestCopyPhase::Planned && !copy.is_reported_stuck)
    };
    view.state
        .test_ledger
        .copies
        .iter()
        .filter(|copy| copy.job.node == *node)
        .filter(may_exist)
        .map(|copy| copy.id)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use pitlane_model::ids::Upid;
    use pitlane_model::observed::{Guest, GuestKind};

    use super::*;
    use crate::fixture::{node_detail_with_tasks, secs_after_noon};

    const GUEST: GuestId = GuestId(7);

    /// A VM on `node` with this lock, and its running tasks on pve2, oldest first.
    fn vm_with_tasks(node: &str, lock: Option<&str>, task_kinds: &[&str]) -> (ClusterSnapshot, NodeDetail) {
        let guest = Guest {
            name: "web".to_owned(),
            kind: GuestKind::Qemu,
            node: node.into(),
            power: PowerState::Running,
            template: false,
            memory: 0,
            memory_used: 0,
            cpus: 1,
            cpu_used: 0,
            lock: lock.map(str::to_owned),
            ha: false,
            uptime: 0,
            pool: None,
        };
        let guests = BTreeMap::from([(GUEST, guest)]);
        let cluster =
            ClusterSnapshot { member: "pve1".into(), cluster: None, quorate: true, nodes: BTreeMap::new(), guests };
        let tasks = task_kinds.iter().zip(0_u64..).map(|(kind, secs)| PveTask {
            upid: Upid(format!("{kind}-{secs}")),
            node: "pve2".into(),
            kind: (*kind).to_owned(),
            guest: Some(GUEST),
            started: secs_after_noon(secs),
            ended: None,
        });
        (cluster, node_detail_with_tasks(tasks.collect()))
    }

    fn is_incoming(lock: Option<&str>, task_kinds: &[&str]) -> bool {
        let (cluster, detail) = vm_with_tasks("pve1", lock, task_kinds);
        find_incoming_guest(&cluster, &"pve2".into(), &detail).is_some()
    }

    #[test]
    fn a_guest_that_a_running_task_has_locked_is_busy() {
        let is_busy = |lock, task_kinds: &[&str]| {
            let (cluster, detail) = vm_with_tasks("pve2", lock, task_kinds);
            !list_busy_guests(&cluster, &"pve2".into(), &detail).is_empty()
        };
        assert!(is_busy(Some("create"), &["qmrestore"]));
        assert!(!is_busy(Some("create"), &[]), "the lock is left over");
        assert!(!is_busy(None, &["vncproxy"]), "a console is open");
        assert!(!is_busy(Some("backup"), &["vzdump"]), "it has a wait of its own");
    }

    #[test]
    fn a_locked_vm_that_the_node_has_started_is_incoming() {
        assert!(is_incoming(Some("migrate"), &["qmstart"]));
        assert!(is_incoming(Some("migrate"), &["qmigrate", "qmstart"]), "it is moved back");
        assert!(!is_incoming(Some("migrate"), &["qmstart", "qmigrate"]), "it has left");
        assert!(!is_incoming(Some("migrate"), &["qmstart", "qmstop"]), "its migration was aborted");
        assert!(!is_incoming(Some("migrate"), &[]), "it migrates to another node");
        assert!(!is_incoming(None, &["qmstart"]), "it does not migrate");
    }
}
