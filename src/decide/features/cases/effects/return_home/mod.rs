//! Returns guests to their home nodes: HA returns its own, and pitlane migrates the rest. A guest that cannot return is
//! reported and does not hold up the others.

pub(super) mod cpu_compatibility;
mod deadlocks;
mod failback_plan;
pub(super) mod failed_returns;
pub(super) mod first_vm;
pub(super) mod ha_failback;
pub(super) mod home_storages;
pub(super) mod left_containers;
pub(super) mod left_guests;
mod return_step;
mod starts;

use std::collections::BTreeSet;
use std::time::Duration;

use failback_plan::FailbackProgress;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, ReturnEvent};
use pitlane_model::observed::{ClusterSnapshot, Guest, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{ClusterWait, DrainWait, Wait};

use super::guest_health::failed_arrivals::record_arrival_in_ha_error;
use super::guest_health::hung_guests::ensure_guest_is_not_hung;
use super::guest_health::owner_stops::{
    record_owner_stop, record_owner_stop_on_previous_node, was_shut_down_and_started_since,
};
use super::guest_health::{is_guest_healthy_or_originally_stopped, resume_if_frozen};
use super::moves::first_home::other_case_returning_guest;
use super::moves::guest::{
    HOME_NODE_TIMEOUT, cancel_migration_if_overdue, give_up_return, is_guest_recorded_away_on, leave_guest_on_node,
    set_guest_location,
};
use super::moves::missing_guests::{reset_missing_count, track_missing_guest};
use super::moves::reused_ids::give_up_replaced_guests;
use crate::features::case_context::CaseContext;
use crate::rules::capacity::has_room_for_all;
use crate::rules::guest_locks::guest_locked_wait;
use crate::rules::migration_tasks::{MOVE_SETTLE_TIME, migration_tasks};
use crate::view::{Reading, whole_seconds};

/// How long a requested shutdown may still take effect. Proxmox gives a guest three minutes to shut down.
const SHUTDOWN_MAX: Duration = Duration::from_secs(200);

/// Returns every owed guest to its home node, in the planner's order. `Ok` means that each guest is back, or the
/// journal says why not.
pub(crate) fn return_guests(context: &mut CaseContext) -> Result<(), Wait> {
    give_up_replaced_guests(context);
    let owed = owed_guests(context);
    if owed.is_empty() {
        return Ok(());
    }
    let cluster = context.view.cluster()?;
    context.view.ensure_guests_visible()?;
    track_offline_nodes(context, &owed);

    // Handle the guests that are back first, so that their migration slots are reused in the same turn.
    let mut first_wait: Option<Wait> = None;
    for (id, debt) in owed.iter().filter(|(id, debt)| !is_held_by_maintenance(context, *id, debt)).collect::<Vec<_>>() {
        let Some(guest) = cluster.guests.get(id) else { continue };
        if guest.node == debt.home && !is_node_lost(context, &guest.node) {
            let result = complete_return(context, *id, guest, debt);
            first_wait = first_wait.or(result.err());
        }
    }

    let mut progress = FailbackProgress::from_turn(context)?;
    // Collect the owed guests again, because the new plan may leave some where they are. Those must not be journaled a
    // second time.
    let mut owed = owed_guests(context);
    owed.retain(|(id, debt)| !is_held_by_maintenance(context, *id, debt));
    owed.sort_by_cached_key(|(id, debt)| {
        (first_vm::would_be_first_restart_at_home(context, debt), progress.position_in_plan(*id), *id)
    });

    // A guest that cannot be observed does not hold up the others.
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            let result = track_missing_guest(context, id);
            first_wait = first_wait.or(result.err());
            continue;
        };
        reset_missing_count(context, id);
        cpu_compatibility::record_return_conditions(context, id);
        if let Err(wait) = advance_return(context, id, guest, &debt, &mut progress) {
            progress.not_ready.insert(id);
            first_wait = first_wait.or(Some(wait));
        }
    }
    give_up_deadlocked_return(context, cluster, &progress);

    let away: Vec<GuestId> = context.case.owed.guests_to_return().map(|(id, _)| id).collect();
    match first_wait {
        Some(wait) => Err(wait),
        None if away.is_empty() => Ok(()),
        None => Err(DrainWait::GuestsNotHome { guests: away }.into()),
    }
}

/// HA moves none of its guests to the node until maintenance mode has ended. The others need not wait for that.
fn is_held_by_maintenance(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    let is_ha_guest = debt.ha || context.view.listed_guest(id).is_known_and("it cannot move anyway", |guest| guest.ha);
    is_ha_guest && context.case.owed.maintenance.is_some()
}

/// Whether guests outside HA may return before HA's, which come whether there is room or not.
pub(crate) fn has_room_for_all_returns(context: &CaseContext) -> bool {
    let node = &context.case.node;
    let own = context.case.owed.guests_to_return().filter(|(_, debt)| debt.home == *node);
    has_room_for_all(node, own.map(|(id, _)| id), context.view)
        .is_known_and("HA's guests go first", |has_room| has_room)
}

fn owed_guests(context: &CaseContext) -> Vec<(GuestId, GuestDebt)> {
    context.case.owed.guests_to_return().map(|(id, debt)| (id, debt.clone())).collect()
}

/// Takes the next step for one guest that the cluster lists.
fn advance_return(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    progress: &mut FailbackProgress,
) -> Result<(), Wait> {
    let is_at_home = guest.node == debt.home;
    if !is_at_home && !is_node_lost(context, &guest.node) && starts::is_taken_back(context, id) {
        return starts::start_guest_that_was_taken_back(context, id, guest, debt);
    }
    let lost_node = [&debt.home, &guest.node].into_iter().find(|node| is_node_lost(context, node));
    if !debt.ha
        && let Some(lost) = lost_node
    {
        give_up_return(context, id, debt, &guest.node, &format!("{lost} is not a cluster node that answers"));
        return Ok(());
    }
    if is_at_home {
        return Ok(());
    }

    if !debt.ha && context.case.owed.unreachable_nodes.contains_key(&debt.home) {
        return Err(ClusterWait::NodeOffline { node: debt.home.clone() }.into());
    }
    if let Some(case) = other_case_returning_guest(context, id, debt) {
        leave_guest_on_node(context, id, debt, &guest.node, &format!("case {case} moves it back"));
        return Ok(());
    }
    if is_still_leaving(context, id, guest, debt) {
        return Ok(());
    }
    if !is_guest_recorded_away_on(debt, &guest.node) {
        return record_new_node(context, id, guest, debt);
    }

    if debt.ha && guest.ha {
        return ha_failback::return_ha_guest(context, id, guest, debt, progress);
    }
    record_owner_stop(context, id, guest, debt)?;
    return_step::return_non_ha_guest(context, id, guest, debt, progress)
}

/// If guests wait for each other to make room, gives up the return of one of them.
fn give_up_deadlocked_return(context: &mut CaseContext, cluster: &ClusterSnapshot, progress: &FailbackProgress) {
    let Some((id, other)) = deadlocks::find_deadlocked_guest_and_blocker(&progress.blocked) else { return };
    let Some(debt) = context.case.owed.guests.get(&id).cloned() else { return };
    let Some(guest) = cluster.guests.get(&id) else { return };
    let why = format!(
        "{} has room for it only when guest {other} has left, which waits in turn for another to make room; move one of \
         them to a third node",
        debt.home
    );
    give_up_return(context, id, &debt, &guest.node, &why);
}

/// Records where somebody else has moved the guest, which makes the next turn read that node in detail. The previous
/// node is not read again, so its tasks are judged first.
fn record_new_node(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    record_owner_stop_on_previous_node(context, id, guest, debt)?;
    if !left_guests::try_leave_guest_moved_by_person(context, id, guest, debt)? {
        set_guest_location(context, id, GuestLocation::Away { node: guest.node.clone() });
    }
    Ok(())
}

/// Starts the guests that the case has left stopped on its node, and waits until they run or no try is left.
pub(crate) fn start_stopped_guests_at_home(context: &mut CaseContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    give_up_replaced_guests(context);
    let mut guests = Vec::new();
    for (id, debt) in context.case.owed.guests.clone() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        let is_home = guest.node == debt.home && debt.home == context.case.node;
        let should_run = debt.power_to_restore == PowerState::Running && !debt.is_settled();
        let may_be_down = guest.power == PowerState::Stopped || may_be_shutting_down(context, id);
        if is_home && should_run && may_be_down && !guest.ha {
            complete_return(context, id, guest, &debt)?;
            guests.push(id);
        }
    }
    if guests.is_empty() { Ok(()) } else { Err(DrainWait::GuestsNotHome { guests }.into()) }
}

/// Whether pitlane has stopped waiting for a node, because it has been offline or out of the cluster for too long. This
/// is never true for the case's own node, or for a node whose state is unknown.
fn is_node_lost(context: &CaseContext, node: &NodeName) -> bool {
    context.case.owed.unreachable_nodes.get(node).is_some_and(|since| {
        // Time offline before the return began does not count.
        age_at(context.view.now, (*since).max(context.case.phase.since())) >= HOME_NODE_TIMEOUT
    })
}

/// Records since when each node is offline, for the nodes that hold this case's guests or are their homes. The case's
/// own node and nodes held by other cases are skipped.
fn track_offline_nodes(context: &mut CaseContext, owed_guests: &[(GuestId, GuestDebt)]) {
    // If unknown, what is recorded stays.
    let Ok(cluster) = context.view.cluster() else { return };
    let held_by_others = context.view.nodes_held_by_other_cases(&context.case.node);
    let on = |(id, _): &(GuestId, GuestDebt)| cluster.guests.get(id).map(|guest| guest.node.clone());
    let nodes = owed_guests.iter().filter_map(on).chain(owed_guests.iter().map(|(_, debt)| debt.home.clone()));
    let offline: BTreeSet<NodeName> = nodes
        .filter(|node| *node != context.case.node && !cluster.is_online(node) && !held_by_others.contains(node))
        .collect();
    let now = context.view.now;
    let before = &mut context.case.owed.unreachable_nodes;
    before.retain(|node, _| offline.contains(node));
    for node in offline {
        before.entry(node).or_insert(now);
    }
}

/// Journals that a guest is back on its home node, if it needs neither to be resumed nor to be started.
pub(super) fn complete_return_if_guest_ready(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    if context.case.owed.maintenance.is_none() && is_guest_healthy_or_originally_stopped(context, id, guest, debt) {
        // If something cannot be observed, the next turn checks again.
        let _ = complete_return(context, id, guest, debt);
    }
}

/// For a guest that is on its home node again: restores its earlier power state, and then marks it as returned.
fn complete_return(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    // Another case brought the guest here, but HA still intends to move it to this case's node.
    if debt.ha && guest.ha && ha_failback::will_ha_move_guest_back(context, id, &guest.node)? {
        let now = context.view.now;
        let GuestLocation::Returning { since, .. } = debt.at else {
            set_guest_location(context, id, GuestLocation::Returning { from: guest.node.clone(), since: now });
            return Ok(());
        };
        if age_at(now, since) < context.view.rules.limits.ha_return_within.0 {
            return Ok(());
        }
    }

    if is_still_arriving(context, id, guest, debt)? || may_guest_still_leave_home(context, id, &debt.home)? {
        // An outgoing migration that never ends would hold up the whole return.
        let moves_away = migration_tasks(id, &debt.home, context.case.phase.since(), context.view)?;
        if !debt.ha
            && let Some(task) = moves_away.running
        {
            cancel_migration_if_overdue(context, id, guest, task);
        }
        return Ok(());
    }

    resume_if_frozen(context, id, guest)?;
    // The guest is locked although nothing moves it, so a person has to investigate.
    if let Some(lock) = &guest.lock {
        return Err(guest_locked_wait(id, guest, lock, context.view));
    }
    let detail = context.view.guest_detail(id)?;
    ensure_guest_is_not_hung(context, id, guest)?;

    let should_run = debt.power_to_restore == PowerState::Running;
    if should_run && starts::is_stopped_in_ha_by_case(context, id, guest)? {
        return starts::start_guest_through_ha(context, id, guest, debt);
    }
    let is_running = detail.live.as_ref().map_or(guest.power, |live| live.power) == PowerState::Running;
    if is_running && may_be_shutting_down(context, id) {
        return Ok(());
    }
    if should_run && !is_running {
        return bring_up_guest_at_home(context, id, guest, debt);
    }

    journal_return(context, id, debt);
    set_guest_location(context, id, GuestLocation::Home);
    Ok(())
}

/// Whether the migration that brings the guest home has yet to end.
fn is_still_arriving(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<bool, Wait> {
    let GuestLocation::Returning { from, .. } = &debt.at else { return Ok(false) };
    if *from == guest.node {
        return Ok(false);
    }
    has_move_yet_to_end(context, id, guest, from)
}

/// Whether a cancellation has overtaken the guest's migration, which has reached its target and has yet to unlock it.
fn is_still_leaving(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let was_sent_by_pitlane = matches!(debt.at, GuestLocation::Leaving { to: Some(_), .. });
    if !was_sent_by_pitlane || guest.lock.as_deref() != Some("migrate") {
        return false;
    }
    has_move_yet_to_end(context, id, guest, &debt.home).is_known_and("the lock is reported", |is_moving| is_moving)
}

/// For a guest that is listed on its target: whether the migration from `source` still runs or holds its lock.
fn has_move_yet_to_end(context: &CaseContext, id: GuestId, guest: &Guest, source: &NodeName) -> Result<bool, Wait> {
    let tasks = migration_tasks(id, source, context.case.phase.since(), context.view)?;
    // The guests are listed before the tasks, so the lock may be that of a migration that has just ended.
    Ok(tasks.running.is_some() || (guest.lock.is_some() && tasks.has_just_succeeded(context.view.now)))
}

/// Starts a guest that is down on its home node and should run, unless that is up to HA or its owner has stopped it.
fn bring_up_guest_at_home(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    let ha_refusal = ha_failback::why_ha_refuses_to_move_guest(context, id, guest)?;
    if debt.ha && guest.ha {
        // HA starts its own guests. If it refuses, the guest stays down until a person intervenes.
        if let Some(why) = ha_refusal {
            record_arrival_in_ha_error(context, id, guest, debt)?;
            context.record_event(ReturnEvent::StaysDown { guest: id, name: debt.name.clone(), why });
            set_guest_location(context, id, GuestLocation::Home);
        }
        return Ok(());
    }

    record_owner_stop_on_previous_node(context, id, guest, debt)?;
    if context.case.owed.guests.get(&id).is_some_and(|owed| owed.power_to_restore == PowerState::Running) {
        starts::start_returned_guest(context, id, guest, debt)?;
    }
    Ok(())
}

/// Records that the guest is on its node as it was before the case.
fn journal_return(context: &mut CaseContext, id: GuestId, debt: &GuestDebt) {
    let name = debt.name.clone();
    let was_started_at_home = matches!(&debt.at, GuestLocation::Returning { from, .. } if *from == debt.home);
    if was_started_at_home || debt.at.is_shut_down_by_plan() {
        if debt.power_to_restore == PowerState::Running && !context.case.owed.running_again.contains(&id) {
            context.record_event(DrainEvent::RunsAgain { guest: id, name });
        }
        return;
    }

    let took = match debt.at {
        GuestLocation::OnNode => return,
        GuestLocation::Returning { since, .. } => Some(whole_seconds(age_at(context.view.now, since))),
        _ => None,
    };
    context.record_event(ReturnEvent::GuestHome { guest: id, name, took });
}

/// Whether a shutdown was requested shortly before an abort. The guest may still go down, and must then be started
/// again.
fn may_be_shutting_down(context: &CaseContext, id: GuestId) -> bool {
    let last = context.last_attempt(&StepKey::Shutdown(id));
    // pitlane starts only a guest that it has seen stopped.
    let started_at = context.last_attempt(&StepKey::Start(id)).map(|attempt| attempt.at);
    last.is_some_and(|attempt| {
        is_within_last(context.view.now, attempt.at, SHUTDOWN_MAX)
            && started_at.is_none_or(|at| at < attempt.at)
            && !was_shut_down_and_started_since(context, id, attempt.at)
    })
}

/// Whether a move from before an abort may still take the guest away: its task is running, HA is moving it, or it was
/// just requested.
fn may_guest_still_leave_home(context: &CaseContext, id: GuestId, home: &NodeName) -> Result<bool, Wait> {
    let last = context.last_attempt(&StepKey::Evacuate(id));
    let just_tried = last.is_some_and(|attempt| is_within_last(context.view.now, attempt.at, MOVE_SETTLE_TIME));
    let runs = migration_tasks(id, home, context.case.phase.since(), context.view)?.running.is_some();
    let service = context.view.ha_status()?.services.get(&id);
    let ha_moves =
        service.is_some_and(|s| s.target.is_some() || s.command || matches!(s.state.as_str(), "migrate" | "relocate"));
    Ok(just_tried || runs || ha_moves)
}
