//! A guest that its owner stops while the case is open stays stopped: it returns stopped and is not restarted.
//!
//! A guest that is off because of its move, or because its node went down, is restarted. HA guests are not checked
//! here, because HA's requested state says what is wanted.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, ReturnEvent};
use pitlane_model::observed::{Guest, NodeDetail, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{DrainWait, Wait};

use super::stop_cause::{find_stop_cause_in_case, is_stop_caused_by_case};
use super::{REPORT_DOWN_AFTER, is_recorded_as_down};
use crate::features::case_context::CaseContext;
use crate::rules::guest_locks::may_run_only_for_backup;
use crate::rules::guest_stops::StopCause;
use crate::view::Reading;

/// Proxmox gives a guest 180 s to shut down, and would refuse a second request within that time.
pub(crate) const SHUTDOWN_SETTLE_TIME: Duration = Duration::from_secs(200);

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

    let cause = find_stop_cause_in_case(context, id, &guest.node)?;
    if cause == StopCause::Unexplained && has_shut_itself_down(context, id, guest, debt)? {
        keep_guest_stopped(context, id, debt, &guest.node, cause);
        return Ok(());
    }
    keep_stopped_if_owner_stopped_it(context, id, debt, &guest.node)
}

/// Whether the guest ran on this node, and went off when its move could no longer be the reason. That may have been a
/// crash too, but starting a server that its owner has retired does more harm than reporting one that is off.
fn has_shut_itself_down(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<bool, Wait> {
    let watched = context.watched_guest(id);
    let is_blamed_on_move = watched.is_some_and(|watched| watched.arrival.is_some())
        || is_recorded_as_down(context, id)
        || is_stop_caused_by_case(context, id, guest, debt);
    // A container is off for a moment when it reboots from inside. The return does not wait for that.
    let may_be_rebooting = !matches!(context.case.phase, Phase::GivingBack { .. })
        && context
            .case
            .owed
            .unhealthy
            .get(&id)
            .is_some_and(|off| age_at(context.view.now, off.since) < REPORT_DOWN_AFTER);
    if is_blamed_on_move || may_be_rebooting || guest.lock.is_some() {
        return Ok(false);
    }

    // A busy node's list of tasks reaches back only some hours.
    let has_run_here = match last_start_or_stop(context, context.view.node_detail(&guest.node)?, id) {
        Some(task) if task.starts_guest() => task.has_succeeded(),
        _ => watched.and_then(|watched| watched.moves.last()).is_some_and(|last| last.to == guest.node),
    };
    Ok(has_run_here && context.view.guest_detail(id)?.current_power(guest.power) == PowerState::Stopped)
}

fn keep_stopped_if_owner_stopped_it(
    context: &mut CaseContext,
    id: GuestId,
    debt: &GuestDebt,
    node: &NodeName,
) -> Result<(), Wait> {
    match find_stop_cause_in_case(context, id, node)? {
        StopCause::Owner => keep_guest_stopped(context, id, debt, node, StopCause::Owner),
        StopCause::Undecided => return Err(DrainWait::GuestsNotHome { guests: vec![id] }.into()),
        StopCause::Maintenance | StopCause::NodeWentDown | StopCause::Unexplained => {}
    }
    Ok(())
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
    let last_there = last_start_or_stop(context, previous_detail, id).map(|task| task.started);
    let was_started_later = view.node_detail(&guest.node).is_known_and("a guest that is off stays off", |here| {
        last_start_or_stop(context, here, id)
            .is_some_and(|task| task.starts_guest() && Some(task.started) >= last_there)
    });
    if was_started_later {
        return Ok(());
    }

    keep_stopped_if_owner_stopped_it(context, id, debt, previous)
}

/// Whether the shutdown requested at that time has finished on the case's node, and the guest was started after it.
pub(crate) fn was_shut_down_and_started_since(context: &CaseContext, id: GuestId, requested_at: Time) -> bool {
    // If unknown, the shutdown may still take effect.
    let Ok(detail) = context.view.node_detail(&context.case.node) else { return false };
    let Some(start) =
        last_start_or_stop(context, detail, id).filter(|task| task.starts_guest() && task.has_succeeded())
    else {
        return false;
    };
    detail.tasks.iter().any(|task| {
        task.guest == Some(id)
            && task.stops_guest()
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
            if find_stop_cause_in_case(context, id, &guest.node) == Ok(StopCause::Owner) =>
        {
            keep_guest_stopped(context, id, debt, &guest.node, StopCause::Owner);
        }
        (PowerState::Stopped, Some(PowerState::Running)) => set_power_to_restore(context, id, PowerState::Running),
        _ => {}
    }
}

/// A guest that was to stay stopped, and that somebody has started again, returns running.
pub(super) fn track_start_while_away(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let has_run_in_case = context.watched_guest(id).is_some();
    let is_away = matches!(debt.at, GuestLocation::Away { .. }) && guest.node != debt.home;
    let runs = guest.power == PowerState::Running && !may_run_only_for_backup(guest.kind, guest.lock.as_deref());
    if debt.power_to_restore == PowerState::Stopped && has_run_in_case && is_away && runs {
        set_power_to_restore(context, id, PowerState::Running);
        context.record_event(DrainEvent::RunsAgain { guest: id, name: debt.name.clone() });
    }
}

fn keep_guest_stopped(context: &mut CaseContext, id: GuestId, debt: &GuestDebt, node: &NodeName, cause: StopCause) {
    set_power_to_restore(context, id, PowerState::Stopped);
    context.record_event(ReturnEvent::StoppedByOwner {
        guest: id,
        name: debt.name.clone(),
        node: node.clone(),
        has_no_task: cause == StopCause::Unexplained,
    });
}

fn set_power_to_restore(context: &mut CaseContext, id: GuestId, power: PowerState) {
    if let Some(owed) = context.case.owed.guests.get_mut(&id) {
        owed.power_to_restore = power;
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
    let good = |task: &&PveTask| task.guest == Some(id) && task.starts_guest() && task.has_succeeded();
    detail.tasks.iter().filter(good).any(|task| age_at(context.view.now, task.started).as_secs() <= up)
}

/// The error of the guest's last shutdown task, if it failed.
pub(crate) fn last_shutdown_error(context: &CaseContext, id: GuestId, node: &NodeName) -> Option<String> {
    let task = last_start_or_stop(context, context.view.node_detail(node).for_display()?, id)
        .filter(|task| task.stops_guest())?;
    task.ended.as_ref().filter(|end| !end.is_success()).map(|end| end.status.clone())
}

pub(super) fn last_start_or_stop<'a>(
    context: &CaseContext,
    detail: &'a NodeDetail,
    id: GuestId,
) -> Option<&'a PveTask> {
    let is_start_or_stop = |task: &&PveTask| task.stops_guest() || task.starts_guest();
    let ours = detail.tasks.iter().filter(|task| task.guest == Some(id) && task.started >= context.case.active_since());
    ours.filter(is_start_or_stop).max_by_key(|task| task.started)
}
