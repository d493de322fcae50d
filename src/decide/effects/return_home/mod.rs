//! Returns guests to their home nodes: HA returns its own, and pitlane migrates the rest. A guest that cannot return is
//! reported and does not hold up the others.

pub(super) mod cpu_compatibility;
mod deadlocks;
mod failback_plan;
mod ha_failback;
pub(super) mod home_storages;

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::JournalEvent;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::Wait;

use super::guest_health::owner_stops;
use super::guest_health::{needs_no_start, resume_if_frozen};
use super::moves::guest::{
    HOME_NODE_TIMEOUT, MOVE_SETTLE_TIME, cancel_if_overdue, give_up_return, guest_locked_wait, is_recorded_on,
    leave_guest_on_node, migration_tasks, set_location,
};
use super::moves::move_retries::{self, MoveResult};
use super::moves::{first_home, missing_guests};
use crate::faults::whole_seconds;
use crate::migratability;
use crate::planner_input::need_at_home;
use crate::turn::CaseContext;
use failback_plan::{FailbackProgress, MANUAL_MAINTENANCE, guests_yet_to_leave, start_return_migration};
use home_storages::wait_for_storages;

/// Proxmox gives a guest three minutes to shut down.
const SHUTDOWN_MAX: Duration = Duration::from_secs(200);
const START_SETTLE_TIME: Duration = Duration::from_secs(30);

/// Returns every owed guest to its home node, in the planner's order. `Ok` means that each guest is back, or the
/// journal says why not.
pub(crate) fn return_guests(turn: &mut CaseContext) -> Result<(), Wait> {
    let mut owed: Vec<(GuestId, GuestDebt)> =
        turn.case.owed.guests_to_return().map(|(id, debt)| (id, debt.clone())).collect();
    if owed.is_empty() {
        return Ok(());
    }
    let cluster = turn.view.cluster()?;
    turn.view.ensure_guests_visible()?;
    track_offline_nodes(turn, &owed);
    let mut first_wait: Option<Wait> = None;
    // Handle the guests that are back first, so that their migration slots are reused in the same turn.
    for (id, debt) in &owed {
        let here = cluster.guests.get(id).filter(|guest| guest.node == debt.home && !is_node_lost(turn, &guest.node));
        if let Some(guest) = here {
            first_wait = first_wait.or(complete_return(turn, *id, guest, debt).err());
        }
    }
    let mut way = FailbackProgress::from_turn(turn)?;
    // Collect again, without the guests that the new plan leaves where they are, so that each is journaled only once.
    owed = turn.case.owed.guests_to_return().map(|(id, debt)| (id, debt.clone())).collect();
    owed.sort_by_key(|(id, _)| (way.position_in_plan(*id), *id));
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            first_wait = first_wait.or(missing_guests::track_missing_guest(turn, id).err());
            continue;
        };
        missing_guests::reset_missing_count(turn, id);
        cpu_compatibility::record_return_conditions(turn, id);
        let gone = [&debt.home, &guest.node].into_iter().find(|node| is_node_lost(turn, node));
        let done = if let Some(gone) = gone.filter(|_| !debt.ha) {
            let why = format!("{gone} is no member that answers");
            give_up_return(turn, id, &debt, &guest.node, &why);
            Ok(())
        } else if guest.node == debt.home {
            Ok(())
        } else if let Some(case) = first_home::other_case_returning_guest(turn, id, &debt) {
            leave_guest_on_node(turn, id, &debt, &guest.node, &format!("case {case} brings it home"));
            Ok(())
        } else if !is_recorded_on(&debt, &guest.node) {
            // Recording the new node makes the next turn read it in detail.
            set_location(turn, id, GuestLocation::Away { node: guest.node.clone() });
            Ok(())
        } else if debt.ha && guest.ha {
            ha_failback::return_ha_guest(turn, id, guest, &debt)
        } else {
            owner_stops::record_owner_stop(turn, id, guest, &debt)
                .and_then(|()| return_non_ha_guest(turn, id, guest, &debt, &mut way))
        };
        if done.is_err() {
            way.not_ready.insert(id);
        }
        // A guest that cannot be observed does not hold up the others.
        first_wait = first_wait.or(done.err());
    }
    if let Some((id, other)) = deadlocks::find_deadlock(&way.blocked)
        && let (Some(debt), Some(guest)) = (turn.case.owed.guests.get(&id).cloned(), cluster.guests.get(&id))
    {
        let why = format!(
            "{} has room for it only when guest {other} has left, which waits in turn for another to make room; move one of \
             them to a third node",
            debt.home
        );
        give_up_return(turn, id, &debt, &guest.node, &why);
    }
    let away: Vec<GuestId> = turn.case.owed.guests_to_return().map(|(id, _)| id).collect();
    match first_wait {
        Some(wait) => Err(wait),
        None if away.is_empty() => Ok(()),
        None => Err(Wait::GuestsNotHome { guests: away }),
    }
}

/// Whether a node other than the case's has been offline or out of the cluster for too long to wait for it. A node
/// whose state is unknown is not lost.
fn is_node_lost(turn: &CaseContext, node: &NodeName) -> bool {
    turn.case.owed.unreachable_nodes.get(node).is_some_and(|since| {
        // Time offline before the return began does not count.
        age_at(turn.view.now, (*since).max(turn.case.phase.since())) >= HOME_NODE_TIMEOUT
    })
}

/// Records since when other nodes that hold this case's guests, or are their homes, are offline. Nodes held by other
/// cases are left to those cases.
fn track_offline_nodes(turn: &mut CaseContext, owed: &[(GuestId, GuestDebt)]) {
    let Ok(cluster) = turn.view.cluster() else { return };
    let held_by_others = turn.view.nodes_held_by_other_cases(&turn.case.node);
    let on = |(id, _): &(GuestId, GuestDebt)| cluster.guests.get(id).map(|guest| guest.node.clone());
    let nodes = owed.iter().filter_map(on).chain(owed.iter().map(|(_, debt)| debt.home.clone()));
    let offline: BTreeSet<NodeName> = nodes
        .filter(|node| *node != turn.case.node && !cluster.is_online(node) && !held_by_others.contains(node))
        .collect();
    let now = turn.view.now;
    let before = &mut turn.case.owed.unreachable_nodes;
    before.retain(|node, _| offline.contains(node));
    for node in offline {
        before.entry(node).or_insert(now);
    }
}

/// Journals that a guest is back on its home node, if it needs neither to be resumed nor to be started.
pub(super) fn observe_return(turn: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    if turn.case.owed.maintenance.is_none() && needs_no_start(turn, id, guest, debt) {
        // If something cannot be observed, the next turn checks again.
        let _ = complete_return(turn, id, guest, debt);
    }
}

/// For a guest that is on its home node again: restores its earlier power state, and then marks it as returned.
fn complete_return(turn: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    // Another case brought the guest here, but HA still intends to move it to this case's node.
    if debt.ha && guest.ha && ha_failback::will_ha_fetch_guest(turn, id, &guest.node)? {
        let within = turn.view.rules.limits.ha_return_within.0;
        let GuestLocation::Returning { since, .. } = &debt.at else {
            set_location(turn, id, GuestLocation::Returning { from: guest.node.clone(), since: turn.view.now });
            return Ok(());
        };
        if age_at(turn.view.now, *since) < within {
            return Ok(());
        }
    }
    let coming = match &debt.at {
        GuestLocation::Returning { from, .. } if *from != guest.node => {
            migration_tasks(id, from, turn.case.phase.since(), turn.view)?.running.is_some()
        }
        _ => false,
    };
    if coming || may_still_leave(turn, id, &debt.home)? {
        // An outgoing migration that never ends would hold up the whole return.
        let moves_away = migration_tasks(id, &debt.home, turn.case.phase.since(), turn.view)?;
        if let Some(task) = moves_away.running.filter(|_| !debt.ha) {
            cancel_if_overdue(turn, id, guest, task);
        }
        return Ok(());
    }
    resume_if_frozen(turn, id, guest)?;
    // The guest is locked although nothing moves it, so a person has to investigate.
    if let Some(lock) = &guest.lock {
        return Err(guest_locked_wait(id, guest, lock));
    }
    let detail = turn.view.guest_detail(id)?;
    let power = detail.live.as_ref().map_or(guest.power, |live| live.power);
    if power == PowerState::Running && may_be_shutting_down(turn, id) {
        return Ok(());
    }
    if debt.was == PowerState::Running && power != PowerState::Running {
        match (debt.ha && guest.ha, ha_failback::ha_refusal(turn, id, guest)?) {
            // The guest is on its home node, and HA will not start it until a person intervenes.
            (true, Some(why)) => {
                turn.record_event(JournalEvent::StaysDown { guest: id, name: debt.name.clone(), why });
                set_location(turn, id, GuestLocation::Home);
            }
            // HA starts its own guests.
            (true, None) => {}
            (false, _) => start_returned_guest(turn, id, guest, debt),
        }
        return Ok(());
    }
    let journal_duration = match debt.at {
        GuestLocation::Returning { since, .. } => Some(Some(whole_seconds(age_at(turn.view.now, since)))),
        // The guest never left.
        GuestLocation::OnNode => None,
        _ => Some(None),
    };
    if let Some(took) = journal_duration {
        turn.record_event(JournalEvent::GuestHome { guest: id, name: debt.name.clone(), took });
    }
    set_location(turn, id, GuestLocation::Home);
    Ok(())
}

/// Whether a shutdown was requested shortly before an abort. The guest may still go down, and must then be started
/// again.
fn may_be_shutting_down(turn: &CaseContext, id: GuestId) -> bool {
    let last = turn.last_attempt(&StepKey::Shutdown(id));
    last.is_some_and(|attempt| is_within_last(turn.view.now, attempt.at, SHUTDOWN_MAX))
}

/// Whether a move from before an abort may still take the guest away: its task is running, HA is moving it, or it was
/// just requested.
fn may_still_leave(turn: &CaseContext, id: GuestId, home: &NodeName) -> Result<bool, Wait> {
    let last = turn.last_attempt(&StepKey::Evacuate(id));
    let just_tried = last.is_some_and(|attempt| is_within_last(turn.view.now, attempt.at, MOVE_SETTLE_TIME));
    let runs = migration_tasks(id, home, turn.case.phase.since(), turn.view)?.running.is_some();
    let service = turn.view.ha_status()?.services.get(&id);
    let ha_moves =
        service.is_some_and(|s| s.target.is_some() || s.command || matches!(s.state.as_str(), "migrate" | "relocate"));
    Ok(just_tried || runs || ha_moves)
}

/// Advances the return of a guest that pitlane migrates itself.
fn return_non_ha_guest(
    turn: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    way: &mut FailbackProgress,
) -> Result<(), Wait> {
    let node = debt.home.clone();
    let begun = match debt.at {
        GuestLocation::Returning { since, .. } => Some(since),
        _ => None,
    };
    let since = begun.unwrap_or(turn.case.phase.since());
    // Migrations are listed by their source node. That node is read because it holds an owed guest.
    let moving = migration_tasks(id, &guest.node, turn.case.phase.since(), turn.view)?;
    if let Some(task) = moving.running {
        cancel_if_overdue(turn, id, guest, task);
        return Ok(());
    }
    let key = StepKey::Return(id);
    if begun.is_some() {
        if move_retries::check_move(turn, id, &key, &moving, since) == MoveResult::InProgress {
            return Ok(());
        }
        set_location(turn, id, GuestLocation::Away { node: guest.node.clone() });
    }
    resume_if_frozen(turn, id, guest)?;
    let failed = move_retries::failed_moves(turn, id).map(|tries| (tries.failed, tries.why.clone()));
    if let Some((times, why)) = failed
        && times >= turn.view.rules.limits.migration_tries_max
    {
        give_up_return(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    if let Some(lock) = &guest.lock {
        return Err(guest_locked_wait(id, guest, lock));
    }
    if turn.failed_attempt_count(&key) >= turn.view.rules.limits.migration_tries_max * 2 {
        let why = turn.step_failure(&key).map_or_else(String::new, |wait| wait.to_string());
        give_up_return(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    if !move_retries::may_start_move(turn, id, false)? {
        way.not_ready.insert(id);
        return Ok(());
    }
    if way.has_pending_predecessor(turn, id) {
        return Ok(());
    }
    let detail = turn.view.guest_detail(id)?;
    wait_for_storages(turn, id, guest, debt)?;
    if let Some(why) = cpu_compatibility::home_incompatibility(turn, id, guest, debt)? {
        give_up_return(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let how = match migratability::failback_method(id, guest, detail, &node, &turn.case.node, turn.view)? {
        Ok(how) => how,
        Err(no) => {
            give_up_return(turn, id, debt, &guest.node, &no.why);
            return Ok(());
        }
    };
    let need = need_at_home(guest, detail, how, &turn.view.rules.packing);
    let refusal = match way.rooms.get(&node) {
        Some(Ok(room)) => room.refusal_reason(&need),
        // Another case holds the home node, and will release it.
        _ if turn.view.nodes_held_by_other_cases(&turn.case.node).contains(&node) => return Ok(()),
        // A person keeps the home node in maintenance, so pitlane must not move guests onto it.
        _ if turn.view.ha_status()?.is_maintenance_requested(&node) => Some(MANUAL_MAINTENANCE.to_owned()),
        // HA shows the node as online half a minute after maintenance ends.
        _ => return Ok(()),
    };
    if let Some(why) = refusal {
        // A running move to or from the node may be the reason for the refusal, so wait for it to end.
        if !way.slots.is_busy(&node) {
            match guests_yet_to_leave(turn, &node) {
                others if others.is_empty() => give_up_return(turn, id, debt, &guest.node, &why),
                others => drop(way.blocked.insert(id, others)),
            }
        }
        return Ok(());
    }
    if way.slots.has_free_slot(turn, &guest.node, &node)
        && start_return_migration(turn, id, guest, debt, how, MOVE_SETTLE_TIME)
    {
        way.record_started_move(&guest.node, &node, &need);
    }
    Ok(())
}

fn start_returned_guest(turn: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let key = StepKey::Start(id);
    let tries = turn.attempt_count(&key);
    if tries >= turn.view.rules.limits.migration_tries_max * 2 {
        give_up_return(turn, id, debt, &guest.node, "it does not start; read its task log");
        return;
    }
    let action = StepAction::Start { guest: id, kind: guest.kind, on: guest.node.clone() };
    let planned = turn.plan_step(&key, action, START_SETTLE_TIME);
    if planned {
        if tries == 0 {
            turn.record_event(JournalEvent::StartedAgain { guest: id, name: debt.name.clone() });
        }
        let since = turn.view.now;
        set_location(turn, id, GuestLocation::Returning { from: guest.node.clone(), since });
    }
}
