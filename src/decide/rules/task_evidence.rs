//! What the cluster's running tasks say about a node that looks empty: whether a guest is on its way there, may be, or
//! certainly is not.
//!
//! Restores and migrations from other clusters have a task on the receiving node. A clone arrives stopped.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, ClusterTasks, PveTask};
use pitlane_model::owed::GuestLocation;
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::{DrainWait, GuestWait, ReadingSource, Wait};

use crate::view::{DecisionView, Reading};

/// HA acts on a request within three of its rounds, which take ten seconds each.
const HA_ACTS_WITHIN: Duration = Duration::from_secs(30);

/// # Errors
/// A running migration names the node as its target.
pub(crate) fn ensure_no_migration_to(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    let Some(tasks) = fresh_tasks(view) else { return Ok(()) };

    for (guest, task) in list_migrations_that_can_reach(node, tasks, view.cluster()?) {
        if tasks.targets.get(&task.upid) == Some(node) {
            return Err(GuestWait::MovedHere { guest, node: node.clone() }.into());
        }
    }
    Ok(())
}

/// Waits for the migrations that have not named their target, if they began before the node was empty for
/// `empty_apart`. A later one counts only once it names the node: otherwise a balancer that keeps moving guests among
/// the other nodes would hold up the work forever.
///
/// # Errors
/// Such a migration is running.
pub(crate) fn wait_for_unknown_targets(node: &NodeName, empty_since: Time, view: &DecisionView) -> Result<(), Wait> {
    let latest_start = time_after(empty_since, view.rules.limits.empty_apart.0);
    ensure_targets_are_known(node, view, |task| task.started <= latest_start)
}

/// A container's migration names its target only after the container's shutdown, and the container arrives moments
/// later. So the node must not be switched off meanwhile.
///
/// # Errors
/// Such a migration is running.
pub(crate) fn wait_for_targets_of_containers(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    ensure_targets_are_known(node, view, |task| task.kind == "vzmigrate")
}

fn ensure_targets_are_known(
    node: &NodeName,
    view: &DecisionView,
    counts: impl Fn(&PveTask) -> bool,
) -> Result<(), Wait> {
    let Some(tasks) = fresh_tasks(view) else { return Ok(()) };

    for (guest, task) in list_migrations_that_can_reach(node, tasks, view.cluster()?) {
        if counts(task) && !is_target_known(guest, task, tasks, view)? {
            return Err(DrainWait::MigrationTargetUnknown { guest, node: node.clone() }.into());
        }
    }
    Ok(())
}

/// Whether the tasks account for everything that could be bringing a guest to the node or starting one there. One
/// observation of the empty node is then enough.
pub(crate) fn is_task_evidence_complete(node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let Some(tasks) = fresh_tasks(view) else { return Ok(false) };
    let cluster = view.cluster()?;
    if !cluster.is_online(node) || may_miss_activity(tasks, cluster) {
        return Ok(false);
    }

    // A move that HA has only queued shows nowhere. HA drops it if its target is in maintenance.
    let ha = view.ha_status()?;
    if ha.is_in_use() && !ha.is_in_maintenance(node) {
        return Ok(false);
    }

    let listed_earlier = tasks.running.iter().filter(|task| &task.node == node);
    if listed_earlier.chain(&view.node_detail(node)?.tasks).any(|task| may_start_guest(task, view.now)) {
        return Ok(false);
    }

    for (guest, task) in list_migrations_that_can_reach(node, tasks, cluster) {
        if !is_target_known(guest, task, tasks, view)? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn fresh_tasks<'a>(view: &DecisionView<'a>) -> Option<&'a ClusterTasks> {
    view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.pve.tasks)
        .if_known("the hand-over then needs two polls, and the node's own tasks show an incoming VM")
}

fn list_migrations_that_can_reach<'a>(
    node: &NodeName,
    tasks: &'a ClusterTasks,
    cluster: &ClusterSnapshot,
) -> Vec<(GuestId, &'a PveTask)> {
    if !cluster.is_online(node) {
        return Vec::new();
    }

    let elsewhere = tasks.running.iter().filter(|task| &task.node != node && cluster.is_online(&task.node));
    elsewhere.filter(|task| task.is_migration()).filter_map(|task| Some((task.guest?, task))).collect()
}

/// The targets of HA's and of pitlane's own migrations are known without their logs.
fn is_target_known(guest: GuestId, task: &PveTask, tasks: &ClusterTasks, view: &DecisionView) -> Result<bool, Wait> {
    let is_moved_by_ha = view.ha_status()?.services.get(&guest).is_some_and(|service| service.target.is_some());
    let mut debts = view.active_cases.iter().filter_map(|case| case.owed.guests.get(&guest));
    let is_moved_by_case =
        debts.any(|debt| matches!(debt.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. }));

    Ok(tasks.targets.contains_key(&task.upid) || is_moved_by_ha || is_moved_by_case)
}

/// Whether a migration or a start may be under way without a task in the list.
fn may_miss_activity(tasks: &ClusterTasks, cluster: &ClusterSnapshot) -> bool {
    let is_cut_off = cluster.nodes.iter().any(|(name, status)| status.online && tasks.may_be_cut_off(name));

    // Between two of its guests, a bulk action has only its own task.
    let mut current = tasks.running.iter().filter(|task| cluster.is_online(&task.node));
    let has_bulk_action =
        current.any(|task| matches!(task.kind.as_str(), "migrateall" | "bulk-migrate" | "bulk-start"));

    let mut locked = cluster.guests.iter().filter(|(_, guest)| guest.lock.as_deref() == Some("migrate"));
    let has_lock_without_task = locked.any(|(id, _)| !tasks.running.iter().any(|task| task.is_migration_of(*id)));

    is_cut_off || has_bulk_action || has_lock_without_task
}

/// Besides a start, a restore, a rollback or a reboot may leave a guest running. So any work on a guest counts.
fn may_start_guest(task: &PveTask, now: Time) -> bool {
    if let Some(end) = &task.ended {
        return task.kind == "hastart" && now < time_after(end.at, HA_ACTS_WITHIN);
    }
    task.kind == "startall" || (task.guest.is_some() && !task.is_console() && !task.is_migration())
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::Upid;
    use pitlane_model::observation::Observed;
    use pitlane_model::observed::{Guest, HaService, HaView};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{change_snapshots, observed_cluster, running_vm_on, test_rules};

    const GUEST: GuestId = GuestId(7);

    /// Each task is given by its node and its type, and has just begun. All logs name `target`.
    fn observe_tasks(running: &[(&str, &str)], target: Option<&str>) -> Observed {
        let mut observed = observed_cluster();
        let mut tasks = ClusterTasks::default();
        for (index, &(node, kind)) in running.iter().enumerate() {
            let upid = Upid(index.to_string());
            tasks.targets.extend(target.map(|target| (upid.clone(), NodeName::from(target))));
            tasks.running.push(PveTask {
                upid,
                node: node.into(),
                kind: kind.to_owned(),
                guest: Some(GUEST),
                started: observed.at,
                ended: None,
            });
        }
        observed.pve.tasks = Seen::known(tasks, observed.at);
        observed
    }

    fn judge_pve2<T>(observed: &Observed, rule: impl FnOnce(&NodeName, &DecisionView) -> T) -> T {
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, observed, &rules);
        rule(&"pve2".into(), &view)
    }

    fn is_complete(observed: &Observed) -> bool {
        judge_pve2(observed, is_task_evidence_complete).expect("the cluster is known")
    }

    #[test]
    fn unrelated_tasks_leave_the_evidence_complete() {
        for task in [("pve1", "qmstart"), ("pve2", "vncproxy"), ("pve2", "qmigrate"), ("offline", "vzmigrate")] {
            assert!(is_complete(&observe_tasks(&[task], None)), "{task:?}");
        }
        assert!(is_complete(&observe_tasks(&[("pve1", "qmigrate")], Some("pve3"))));
    }

    #[test]
    fn tasks_that_may_bring_a_guest_need_a_second_poll() {
        for task in [("pve2", "vzstart"), ("pve2", "qmtunnel"), ("pve1", "migrateall"), ("pve1", "vzmigrate")] {
            assert!(!is_complete(&observe_tasks(&[task], None)), "{task:?}");
        }
    }

    #[test]
    fn a_list_that_may_lack_a_task_needs_a_second_poll() {
        assert!(!is_complete(&observed_cluster()), "it was not read");
        assert!(!is_complete(&observe_tasks(&[("pve1", "vncproxy"); 64], None)), "it may be cut off");

        let mut observed = observe_tasks(&[], None);
        change_snapshots(&mut observed, |cluster| {
            cluster.guests.insert(GUEST, Guest { lock: Some("migrate".to_owned()), ..running_vm_on("pve1") });
        });
        assert!(!is_complete(&observed), "a lock has no task");
    }

    #[test]
    fn ha_may_have_queued_a_move_to_a_node_outside_maintenance() {
        let service = HaService {
            node: "pve1".into(),
            state: "started".to_owned(),
            target: None,
            command: false,
            maintenance_node: None,
        };
        let mut observed = observe_tasks(&[], None);
        observed.pve.ha = Seen::known(HaView { services: [(GUEST, service)].into(), ..HaView::default() }, observed.at);
        assert!(!is_complete(&observed));
    }

    #[test]
    fn a_migration_of_a_container_counts_until_it_names_its_target() {
        let wait =
            |target| judge_pve2(&observe_tasks(&[("pve1", "vzmigrate")], target), wait_for_targets_of_containers);
        assert!(wait(None).is_err());
        assert!(wait(Some("pve3")).is_ok());
    }

    #[test]
    fn a_late_migration_of_a_vm_counts_only_once_it_names_the_node() {
        let migrating_to = |target| observe_tasks(&[("pve1", "qmigrate")], target);
        let unnamed = migrating_to(None);
        let wait =
            |empty_since: Time| judge_pve2(&unnamed, |node, view| wait_for_unknown_targets(node, empty_since, view));

        assert!(wait(unnamed.at).is_err());
        assert!(wait(unnamed.at - Duration::from_secs(60)).is_ok());
        assert!(judge_pve2(&migrating_to(Some("pve2")), ensure_no_migration_to).is_err());
        assert!(judge_pve2(&migrating_to(Some("pve3")), ensure_no_migration_to).is_ok());
    }
}
