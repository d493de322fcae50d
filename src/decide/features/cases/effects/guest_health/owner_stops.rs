//! A guest that its owner stops while the case is open stays stopped: it returns stopped and is not restarted.
//!
//! Only a stop with a Proxmox task counts; a guest that is off because its host or its own system went down is
//! restarted. An orderly node shutdown stops each guest with a task that looks like the owner's, and has to be told
//! apart. HA guests are not checked here, because HA's requested state says what is wanted.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::ReturnEvent;
use pitlane_model::observed::{Guest, GuestKind, NodeDetail, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{DrainWait, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::guest_locks::may_run_only_for_backup;
use crate::view::Reading;

const STOP_TASK_KINDS: [&str; 4] = ["qmstop", "qmshutdown", "vzstop", "vzshutdown"];
const START_TASK_KINDS: [&str; 2] = ["qmstart", "vzstart"];

/// Proxmox gives a guest 180 s to shut down, and would refuse a second request within that time.
pub(crate) const SHUTDOWN_SETTLE_TIME: Duration = Duration::from_secs(200);

/// If a node is still up this long after stopping all its guests, a person stopped them on purpose.
const NODE_SHUTDOWN_MAX: Duration = Duration::from_secs(300);

/// Records once that the owner stopped the guest, while it is still on the node where that happened. This case
/// stops guests only on their home node.
pub(crate) fn record_owner_stop(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    // Recording the stop changes the power state to restore, so this happens once.
    if debt.power_to_restore != PowerState::Running || guest.power != PowerState::Stopped || guest.node == debt.home {
        return Ok(());
    }
    // A guest that was converted to a template cannot be started.
    if guest.template {
        keep_guest_stopped(context, id, debt, &guest.node);
        return Ok(());
    }
    context.view.node_detail(&guest.node)?;
    keep_stopped_if_person_stopped_it(context, id, debt, &guest.node)
}

fn keep_stopped_if_person_stopped_it(
    context: &mut CaseContext,
    id: GuestId,
    debt: &GuestDebt,
    node: &NodeName,
) -> Result<(), Wait> {
    if is_shut_down_by_other_case(context, id, node) {
        return Ok(());
    }

    match was_stopped_by_person(context, id, node) {
        Some(true) => keep_guest_stopped(context, id, debt, node),
        Some(false) => {}
        // It is not clear yet whether the whole node is shutting down.
        None => return Err(DrainWait::GuestsNotHome { guests: vec![id] }.into()),
    }
    Ok(())
}

/// Whether the drain of the node that the guest visits has shut it down. That task looks like the owner's.
fn is_shut_down_by_other_case(context: &CaseContext, id: GuestId, node: &NodeName) -> bool {
    let others = context.view.active_cases.iter().filter(|case| case.id != context.case.id && case.node == *node);
    let mut debts = others.filter_map(|case| case.owed.guests.get(&id));
    debts.any(|debt| debt.at.is_shut_down_by_plan() && debt.power_to_restore == PowerState::Running)
}

/// Records that the owner stopped the guest on the node where it was last seen, before somebody moved it.
///
/// # Errors
/// That node has yet to be read. Its tasks also show whether the guest was destroyed there.
pub(crate) fn record_owner_stop_on_previous_node(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    let GuestLocation::Away { node: previous } = &debt.at else { return Ok(()) };
    let view = context.view;
    // Only the return reads the previous node.
    if !matches!(context.case.phase, Phase::GivingBack { .. }) {
        return Ok(());
    }
    let is_managed_by_ha = debt.ha && guest.ha;
    if is_managed_by_ha || *previous == guest.node || !view.cluster()?.is_online(previous) {
        return Ok(());
    }

    let guest_detail = view.guest_detail(id).if_known("the cluster's list has the power state too");
    let power = guest_detail.map_or(guest.power, |detail| detail.current_power(guest.power));
    let would_be_started = debt.power_to_restore == PowerState::Running && power == PowerState::Stopped;
    if !would_be_started {
        // There is no stop to judge. The node is still asked for its tasks, but a read that fails holds nothing up.
        return match view.node_detail(previous) {
            Err(wait) if wait.needs_detailed_read() => Err(wait),
            _ => Ok(()),
        };
    }

    let previous_detail = view.node_detail(previous)?;
    let Some(last) = last_start_or_stop(context, previous_detail, id) else { return Ok(()) };
    // The migration of a running container stops it with a task of its own.
    if guest.kind == GuestKind::Lxc && was_migrating_when_task_began(id, last, previous_detail) {
        return Ok(());
    }
    let was_started_later = view.node_detail(&guest.node).is_known_and("a guest that is off stays off", |here| {
        last_start_or_stop(context, here, id).is_some_and(|task| is_start_task(task) && task.started >= last.started)
    });
    if was_started_later {
        return Ok(());
    }

    keep_stopped_if_person_stopped_it(context, id, debt, previous)
}

fn was_migrating_when_task_began(id: GuestId, task: &PveTask, detail: &NodeDetail) -> bool {
    let mut migrations = detail.tasks.iter().filter(|other| other.is_migration_of(id));
    migrations.any(|migration| {
        migration.started <= task.started && migration.ended.as_ref().is_none_or(|end| end.at >= task.started)
    })
}

/// Whether the shutdown requested at that time has finished on the case's node, and the guest was started after it.
pub(crate) fn was_shut_down_and_started_since(context: &CaseContext, id: GuestId, requested_at: Time) -> bool {
    // If unknown, the shutdown may still take effect.
    let Ok(detail) = context.view.node_detail(&context.case.node) else { return false };
    let Some(start) = last_start_or_stop(context, detail, id).filter(|task| is_start_task(task) && has_succeeded(task))
    else {
        return false;
    };
    detail.tasks.iter().any(|task| {
        task.guest == Some(id)
            && STOP_TASK_KINDS.contains(&task.kind.as_str())
            && is_task_time_at_or_after(task.started, requested_at)
            && task.ended.as_ref().is_some_and(|end| end.is_success() && end.at <= start.started)
    })
}

/// If the owner starts or stops a guest that has not left yet, records that as the power state to restore.
pub(super) fn track_owner_power_changes(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    // If pitlane has requested a shutdown, the guest's last stop may not be the owner's.
    let shutdown_tried = context.last_attempt(&StepKey::Shutdown(id)).is_some();
    // The guest leaves that list if a person starts it, and stays in it if the boot does.
    let is_kept_off = context.case.owed.stopped_guests.contains_key(&id);
    if debt.at != GuestLocation::OnNode || debt.ha || guest.node != debt.home || shutdown_tried || is_kept_off {
        return;
    }

    let live = context
        .view
        .guest_detail(id)
        .if_known("the recorded power state stays")
        .and_then(|detail| detail.live.as_ref())
        .filter(|live| !may_run_only_for_backup(guest.kind, live.lock.as_deref()))
        .map(|live| live.power);
    match (debt.power_to_restore, live) {
        (PowerState::Running, Some(PowerState::Stopped))
            if was_stopped_by_person(context, id, &guest.node) == Some(true) =>
        {
            keep_guest_stopped(context, id, debt, &guest.node);
        }
        (PowerState::Stopped, Some(PowerState::Running)) => set_power_to_restore(context, id, PowerState::Running),
        _ => {}
    }
}

fn keep_guest_stopped(context: &mut CaseContext, id: GuestId, debt: &GuestDebt, node: &NodeName) {
    set_power_to_restore(context, id, PowerState::Stopped);
    context.record_event(ReturnEvent::StoppedByOwner { guest: id, name: debt.name.clone(), node: node.clone() });
}

fn set_power_to_restore(context: &mut CaseContext, id: GuestId, power: PowerState) {
    if let Some(owed) = context.case.owed.guests.get_mut(&id) {
        owed.power_to_restore = power;
    }
}

/// Whether a person stopped the guest, judged by its last start or stop task on the node. `Some(false)` if the node was
/// not read. `None` if all guests of the node were just stopped, and it is not yet clear whether the node is shutting
/// down.
pub(super) fn was_stopped_by_person(context: &CaseContext, id: GuestId, node: &NodeName) -> Option<bool> {
    // If unknown, the guest is reported as down. A restart requires this reading.
    let Ok(detail) = context.view.node_detail(node) else { return Some(false) };
    let Some(stop) = last_start_or_stop(context, detail, id).filter(|task| !is_start_task(task) && has_succeeded(task))
    else {
        return Some(false);
    };
    let around = |all: &PveTask| {
        all.kind == "stopall"
            && all.started <= stop.started
            && all.ended.as_ref().is_none_or(|end| end.at >= stop.started)
    };
    let Some(all) = detail.tasks.iter().find(|task| around(task)) else { return Some(true) };
    match (node_uptime_secs(context, node), &all.ended) {
        // The node has rebooted since, so the stop was part of its shutdown.
        (Some(up), _) if up < age_at(context.view.now, stop.started).as_secs() => Some(false),
        (None, _) | (_, None) => None,
        (_, Some(end)) if age_at(context.view.now, end.at) < NODE_SHUTDOWN_MAX => None,
        _ => Some(true),
    }
}

pub(super) fn node_uptime_secs(context: &CaseContext, node: &NodeName) -> Option<u64> {
    let row = context
        .view
        .cluster()
        .if_known("no stop is put down to a reboot")
        .and_then(|cluster| cluster.nodes.get(node))?;
    row.capacity.map(|capacity| capacity.uptime)
}

/// Whether the guest was started after its node's last boot, so that the reboot is not why it is off. `false` if the
/// node was not read.
pub(super) fn was_started_since_boot(context: &CaseContext, id: GuestId, node: &NodeName) -> bool {
    // If unknown, the guest is reported as down.
    let (Ok(detail), Some(up)) = (context.view.node_detail(node), node_uptime_secs(context, node)) else {
        return false;
    };
    let good = |task: &&PveTask| task.guest == Some(id) && is_start_task(task) && has_succeeded(task);
    detail.tasks.iter().filter(good).any(|task| age_at(context.view.now, task.started).as_secs() <= up)
}

/// The error of the guest's last shutdown task, if it failed.
pub(crate) fn last_shutdown_error(context: &CaseContext, id: GuestId, node: &NodeName) -> Option<String> {
    let task = last_start_or_stop(context, context.view.node_detail(node).for_display()?, id)
        .filter(|task| !is_start_task(task))?;
    task.ended.as_ref().filter(|end| !end.is_success()).map(|end| end.status.clone())
}

pub(super) fn last_start_or_stop<'a>(
    context: &CaseContext,
    detail: &'a NodeDetail,
    id: GuestId,
) -> Option<&'a PveTask> {
    let is_start_or_stop = |task: &&PveTask| STOP_TASK_KINDS.contains(&task.kind.as_str()) || is_start_task(task);
    let ours = detail.tasks.iter().filter(|task| task.guest == Some(id) && task.started >= context.case.active_since());
    ours.filter(is_start_or_stop).max_by_key(|task| task.started)
}

fn has_succeeded(task: &PveTask) -> bool {
    task.ended.as_ref().is_some_and(|end| end.is_success())
}

pub(super) fn is_start_task(task: &PveTask) -> bool {
    START_TASK_KINDS.contains(&task.kind.as_str())
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::Upid;
    use pitlane_model::observed::{NodeCapacity, TaskEnd};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{
        NOW, case_in_phase, change_snapshots, draining_phase, empty_test_plan, node_detail_with_tasks,
        observed_cluster, secs_after_noon, test_rules,
    };
    use crate::view::DecisionView;

    const GUEST: GuestId = GuestId(7);

    fn task_started_secs_ago(
        kind: &str,
        guest: Option<GuestId>,
        started_secs_ago: u64,
        ended_secs_ago: Option<u64>,
    ) -> PveTask {
        let ended_secs_ago = ended_secs_ago
            .map(|ended_secs_ago| TaskEnd { at: secs_after_noon(NOW - ended_secs_ago), status: "OK".to_owned() });
        let upid = Upid(format!("{kind}-{started_secs_ago}"));
        PveTask {
            upid,
            node: "pve2".into(),
            kind: kind.to_owned(),
            guest,
            started: secs_after_noon(NOW - started_secs_ago),
            ended: ended_secs_ago,
        }
    }

    /// Whether a guest's shutdown 400 s ago counts as done by a person, given the node's uptime and its other tasks.
    fn does_shutdown_count_as_manual(uptime_secs: u64, other_tasks: Vec<PveTask>) -> Option<bool> {
        let mut seen = observed_cluster();
        change_snapshots(&mut seen, |snapshot| {
            let figures = NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime: uptime_secs };
            snapshot.nodes.get_mut(&NodeName::from("pve2")).expect("a member").capacity = Some(figures);
        });
        let tasks = [vec![task_started_secs_ago("qmshutdown", Some(GUEST), 400, Some(395))], other_tasks].concat();
        seen.pve.nodes.insert("pve2".into(), Seen::known(node_detail_with_tasks(tasks), secs_after_noon(NOW)));
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let context = CaseContext::new(&view, case_in_phase(draining_phase(NOW - 3600, empty_test_plan())));
        was_stopped_by_person(&context, GUEST, &"pve2".into())
    }

    #[test]
    fn a_node_shutdown_does_not_count_as_an_owner_stop() {
        let all = |ended| vec![task_started_secs_ago("stopall", None, 401, ended)];
        assert_eq!(does_shutdown_count_as_manual(9_000, Vec::new()), Some(true), "one guest alone");
        assert_eq!(does_shutdown_count_as_manual(9_000, all(None)), None, "others still take their time");
        assert_eq!(does_shutdown_count_as_manual(9_000, all(Some(20))), None, "it is about to go off");
        assert_eq!(
            does_shutdown_count_as_manual(9_000, all(Some(350))),
            Some(true),
            "it stays on: somebody stopped them all"
        );
        assert_eq!(does_shutdown_count_as_manual(100, all(Some(350))), Some(false), "it was started since");
        let again = vec![task_started_secs_ago("qmstart", Some(GUEST), 50, Some(49))];
        assert_eq!(does_shutdown_count_as_manual(100, again), Some(false), "its last word is a start");
    }
}
