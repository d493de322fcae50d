//! Why a guest is off or has restarted, by the tasks of its node. Cases, the watch of moved guests and failbacks all
//! ask here, so that none of them starts or reports a guest that another one knows to be off on purpose.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeDetail, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::Wait;

use crate::view::{DecisionView, Reading};

/// If a node is still up this long after stopping all its guests, a person stopped them on purpose.
const NODE_SHUTDOWN_MAX: Duration = Duration::from_secs(300);
/// A guest may still go off this long after Proxmox has given up waiting for its shutdown.
const LATE_SHUTDOWN_MAX: Duration = Duration::from_secs(600);
/// A VM's reboot ends when it is off. Its start is another task, which follows within this time.
const START_AFTER_REBOOT_MAX: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopCause {
    /// A person has stopped, hibernated, rolled back or restored it, through Proxmox or HA.
    Owner,
    /// The case of its node has shut it down, and will start it again. That task looks like the owner's.
    Maintenance,
    /// A task still works on it, or all guests of the node were just stopped and the node may be shutting down.
    Undecided,
    NodeWentDown,
    /// No task explains it: a crash, a failed start or move, or a shutdown from inside.
    Unexplained,
}

/// Why a guest that is off on `node` is off. `since` is a time at which it ran; earlier tasks do not count.
///
/// # Errors
/// The node's tasks are unread. Add the node to `ReadPlan::nodes`.
pub(crate) fn find_stop_cause(
    guest: GuestId,
    node: &NodeName,
    since: Time,
    view: &DecisionView,
) -> Result<StopCause, Wait> {
    let detail = view.node_detail(node)?;
    if is_shut_down_by_case(guest, node, view) {
        return Ok(StopCause::Maintenance);
    }
    if is_configured_to_stay_off(guest, view) {
        return Ok(StopCause::Owner);
    }

    let last = list_power_tasks(guest, since, detail).max_by_key(|task| task.started);
    if let Some(cause) = last.and_then(|task| find_cause_in_task(task, detail, view)) {
        return Ok(cause);
    }

    let starts = list_power_tasks(guest, since, detail).filter(|task| task.starts_guest() && task.has_succeeded());
    let ran_at = starts.map(|task| task.started).fold(since, Time::max);
    let has_node_booted = has_booted_since(node, ran_at, view) == Some(true);
    Ok(if has_node_booted { StopCause::NodeWentDown } else { StopCause::Unexplained })
}

/// Whether a task explains that a running guest has started anew after `since`. A reboot does, although it does not
/// explain a guest that stays off.
///
/// # Errors
/// The node's tasks are unread.
pub(crate) fn was_restarted_on_purpose(
    guest: GuestId,
    node: &NodeName,
    since: Time,
    view: &DecisionView,
) -> Result<bool, Wait> {
    Ok(list_power_tasks(guest, since, view.node_detail(node)?).any(|task| !task.starts_guest()))
}

fn list_power_tasks(guest: GuestId, since: Time, detail: &NodeDetail) -> impl Iterator<Item = &PveTask> {
    detail.tasks.iter().filter(move |task| {
        task.guest == Some(guest)
            && is_task_time_at_or_after(task.started, since)
            && (task.starts_guest() || task.leaves_guest_off() || task.reboots_guest())
    })
}

fn is_shut_down_by_case(guest: GuestId, node: &NodeName, view: &DecisionView) -> bool {
    let cases = view.active_cases.iter().filter(|case| case.node == *node);
    let mut debts = cases.filter_map(|case| case.owed.guests.get(&guest));
    debts.any(|debt| debt.at.is_shut_down_by_plan() && debt.power_to_restore == PowerState::Running)
}

fn is_configured_to_stay_off(guest: GuestId, view: &DecisionView) -> bool {
    let why_safe = "the guest's stop has a task too";
    let is_template = view.listed_guest(guest).is_known_and(why_safe, |listed| listed.template);
    let resource = view.ha_rules().if_known(why_safe).and_then(|rules| rules.resources.get(&guest));
    is_template || resource.is_some_and(|resource| matches!(resource.requested.as_str(), "stopped" | "disabled"))
}

/// `None` if the guest's last task does not explain that it is off.
fn find_cause_in_task(task: &PveTask, detail: &NodeDetail, view: &DecisionView) -> Option<StopCause> {
    let find_around = |is_wanted: &dyn Fn(&PveTask) -> bool| {
        detail.tasks.iter().find(|other| is_wanted(other) && other.was_running_at(task.started))
    };
    // The migration of a running container may stop it with a task of its own.
    let is_part_of_move = find_around(&|other| other.kind == "vzmigrate" && other.guest == task.guest).is_some();
    if task.starts_guest() || is_part_of_move {
        return None;
    }

    let Some(end) = &task.ended else { return Some(StopCause::Undecided) };
    let age = age_at(view.now, end.at);
    if task.reboots_guest() {
        return (age < START_AFTER_REBOOT_MAX).then_some(StopCause::Undecided);
    }

    let is_late_shutdown = task.shuts_guest_down() && age < LATE_SHUTDOWN_MAX;
    if !(task.has_succeeded() || task.replaces_guest_disks() || is_late_shutdown) {
        return None;
    }

    // A backup in the mode "stop" shuts its guest down with such a task, and starts it again.
    let is_locked_by_backup = task
        .guest
        .and_then(|guest| view.listed_guest(guest).if_known("the caller has the guest from that list"))
        .is_some_and(|listed| listed.lock.as_deref() == Some("backup"));
    if is_locked_by_backup && find_around(&PveTask::is_running_backup).is_some() {
        return Some(StopCause::Undecided);
    }

    let stop_of_all = find_around(&|other| other.kind == "stopall");
    Some(stop_of_all.map_or(StopCause::Owner, |all| judge_stop_of_all_guests(all, task.started, view)))
}

/// A node's shutdown and a person's "Bulk Shutdown" have the same tasks.
fn judge_stop_of_all_guests(all: &PveTask, stopped_at: Time, view: &DecisionView) -> StopCause {
    match (has_booted_since(&all.node, stopped_at, view), &all.ended) {
        (Some(true), _) => StopCause::NodeWentDown,
        (Some(false), Some(end)) if age_at(view.now, end.at) >= NODE_SHUTDOWN_MAX => StopCause::Owner,
        _ => StopCause::Undecided,
    }
}

/// `None` if the node's uptime is unknown.
fn has_booted_since(node: &NodeName, time: Time, view: &DecisionView) -> Option<bool> {
    let cluster = view.cluster().if_known("no stop is put down to a reboot")?;
    Some(cluster.nodes.get(node)?.capacity?.uptime < age_at(view.now, time).as_secs())
}

#[cfg(test)]
mod tests {
    use StopCause::{NodeWentDown, Owner, Undecided, Unexplained};
    use pitlane_model::ids::Upid;
    use pitlane_model::observed::{NodeCapacity, TaskEnd};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{
        NOW, change_snapshots, node_detail_with_tasks, observed_cluster, secs_after_noon, test_rules,
    };

    const GUEST: GuestId = GuestId(7);
    const LONG_UP: u64 = 9_000;

    /// The times are seconds ago.
    fn task(kind: &str, started: u64, ended: Option<u64>) -> PveTask {
        PveTask {
            upid: Upid(format!("{kind}-{started}")),
            node: "pve2".into(),
            kind: kind.to_owned(),
            guest: (kind != "stopall").then_some(GUEST),
            started: secs_after_noon(NOW - started),
            ended: ended.map(|ended| TaskEnd { at: secs_after_noon(NOW - ended), status: "OK".to_owned() }),
        }
    }

    fn done(kind: &str, started: u64) -> PveTask {
        task(kind, started, Some(started - 5))
    }

    fn failed(kind: &str, started: u64) -> PveTask {
        let ended = Some(TaskEnd { at: secs_after_noon(NOW - started + 5), status: "got timeout".to_owned() });
        PveTask { ended, ..done(kind, started) }
    }

    fn find_cause(uptime: u64, tasks: Option<Vec<PveTask>>) -> Result<StopCause, Wait> {
        let mut seen = observed_cluster();
        change_snapshots(&mut seen, |snapshot| {
            let figures = NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime };
            snapshot.nodes.get_mut(&NodeName::from("pve2")).expect("a member").capacity = Some(figures);
        });
        let detail = tasks.map(|tasks| Seen::known(node_detail_with_tasks(tasks), secs_after_noon(NOW)));
        seen.pve.nodes.insert("pve2".into(), detail.unwrap_or_default());

        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        find_stop_cause(GUEST, &"pve2".into(), secs_after_noon(NOW - 3600), &view)
    }

    #[test]
    fn the_last_task_says_why_a_guest_is_off() {
        for (tasks, expected) in [
            (vec![], Unexplained),
            (vec![done("qmshutdown", 400)], Owner),
            (vec![done("qmshutdown", 3700)], Unexplained),
            (vec![done("qmstart", 50), done("qmshutdown", 400)], Unexplained),
            (vec![done("qmsuspend", 400)], Owner),
            (vec![done("qmpause", 400)], Unexplained),
            (vec![done("vzrollback", 400)], Owner),
            (vec![failed("qmrollback", 3000)], Owner),
            (vec![failed("qmstop", 400)], Unexplained),
            (vec![failed("qmshutdown", 400)], Owner),
            (vec![failed("qmshutdown", 3000)], Unexplained),
            (vec![task("qmshutdown", 3, None)], Undecided),
            (vec![done("qmreboot", 10)], Undecided),
            (vec![done("qmreboot", 400)], Unexplained),
            (vec![failed("qmstart", 8), done("qmreboot", 15)], Unexplained),
            (vec![done("vzshutdown", 400), task("vzmigrate", 401, Some(380))], Unexplained),
        ] {
            assert_eq!(find_cause(LONG_UP, Some(tasks.clone())), Ok(expected), "{tasks:?}");
        }
        assert!(find_cause(LONG_UP, None).is_err(), "unread tasks explain nothing");
    }

    #[test]
    fn a_node_shutdown_does_not_count_as_an_owner_stop() {
        let all = |ended| Some(vec![done("qmshutdown", 400), task("stopall", 401, ended)]);
        assert_eq!(find_cause(LONG_UP, all(None)), Ok(Undecided), "others still take their time");
        assert_eq!(find_cause(LONG_UP, all(Some(20))), Ok(Undecided), "it is about to go off");
        assert_eq!(find_cause(LONG_UP, all(Some(350))), Ok(Owner), "it stays on: somebody stopped them all");
        assert_eq!(find_cause(100, all(Some(350))), Ok(NodeWentDown), "it was started since");

        assert_eq!(find_cause(100, Some(vec![])), Ok(NodeWentDown), "it lost its power");
        assert_eq!(find_cause(100, Some(vec![done("qmstop", 400)])), Ok(Owner), "the guest was off before");
        assert_eq!(find_cause(100, Some(vec![done("qmstart", 50)])), Ok(Unexplained), "the guest ran afterwards");
    }
}
