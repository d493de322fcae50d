//! Restarts guests that were running and were left stopped by a move or a node failure. A guest that cannot start on
//! its target is moved back: running on the draining node is better than not running.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, ReturnEvent};
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::plan::MoveMethod;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{DrainWait, GuestWait, Wait};

use super::hung_guests::ensure_guest_is_not_hung;
use super::stop_cause::{
    guest_down_wait, has_node_rebooted, has_running_task, is_on_evacuation_target, is_still_migrating,
    is_stop_caused_by_case, should_be_running,
};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::{is_unlocked, set_guest_location};
use crate::features::cases::effects::moves::move_retries::forbid_further_moves;
use crate::gate::{ActionKind, Intent, check_intent, is_refusal_final};
use crate::rules::migration_tasks::MOVE_SETTLE_TIME;
use crate::view::Reading;

pub(crate) const START_SETTLE_TIME: Duration = Duration::from_secs(30);

/// Starts a guest that arrived stopped. After a few failed starts, moves it back to its home node.
pub(crate) fn restart_on_target(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    // Only the node's tasks tell whether the owner stopped the guest. If they are unread, the next turn reads them.
    if context.view.node_detail(&guest.node).is_err()
        || !needs_restart(context, id, guest, debt)
        || try_request_guest_start(context, id, guest)
    {
        return;
    }
    let is_draining = matches!(context.case.phase, Phase::Draining { .. });
    if is_draining && may_move_back(context, id, &debt.home) && try_move_back(context, id, guest, &debt.home) {
        let since = context.view.now;
        set_guest_location(context, id, GuestLocation::Returning { from: guest.node.clone(), since });
    }
}

pub(crate) fn may_move_back(context: &CaseContext, id: GuestId, to: &NodeName) -> bool {
    let has_tries_left = context.attempt_count(&StepKey::MoveBack(id)) < context.view.rules.limits.migration_tries_max;
    let intent = Intent::for_guest(ActionKind::MoveBack, id, to).in_case(&context.case);
    has_tries_left && !check_intent(&intent, context.view).is_err_and(|refusal| is_refusal_final(&refusal))
}

/// Migrates a guest that does not start to the node on which it ran. Returns `true` if that begins in this turn.
pub(crate) fn try_move_back(context: &mut CaseContext, id: GuestId, guest: &Guest, to: &NodeName) -> bool {
    // `guest_down_wait` always returns this variant.
    let Wait::Guest(GuestWait::GuestDown { why, .. }) = guest_down_wait(context, id, guest) else { return false };
    let name = guest.name.clone();
    let from = guest.node.clone();
    let to = to.clone();
    let action = StepAction::Migrate {
        guest: id,
        name: name.clone(),
        kind: guest.kind,
        from: from.clone(),
        to: to.clone(),
        how: MoveMethod::Offline,
    };
    let is_planned = context.plan_step_if_due(&StepKey::MoveBack(id), action, MOVE_SETTLE_TIME);
    if is_planned {
        forbid_further_moves(context, id, format!("it does not start on {from}: {why}"));
        context.record_event(DrainEvent::BroughtBack { guest: id, name, from, to, why: why.to_string() });
    }
    is_planned
}

/// Restarts guests that are known to be down on their target node, for example because that node went down. It is for
/// the phases in which no guests move.
pub(crate) fn restart_evacuated_guests(context: &mut CaseContext) {
    // If unknown, no guest is started.
    let Ok(cluster) = context.view.cluster() else { return };
    let down: Vec<GuestId> = context.case.owed.unhealthy.keys().copied().collect();
    for id in down {
        if let (Some(debt), Some(guest)) = (context.case.owed.guests.get(&id).cloned(), cluster.guests.get(&id))
            && is_on_evacuation_target(context, guest, &debt)
        {
            restart_on_target(context, id, guest, &debt);
        }
    }
}

/// Restarts a guest that is off on its home node, because the node went down or the guest was moved back. Returns
/// `true` while it is being started; the caller must then leave it alone.
pub(crate) fn try_restart_on_home_node(context: &mut CaseContext, id: GuestId, guest: &Guest) -> bool {
    let Some(debt) = context.case.owed.guests.get(&id).cloned() else { return false };
    let here = match &debt.at {
        GuestLocation::OnNode => true,
        // A failed move left the guest down. Wait for the move to end, because a container is also down while it moves.
        GuestLocation::Leaving { to: Some(_), since } => {
            guest.node == debt.home
                && age_at(context.view.now, *since) >= MOVE_SETTLE_TIME
                && !has_running_task(context.view, id, &guest.node)
        }
        _ => false,
    };
    // Only the node's tasks tell whether the owner stopped the guest.
    here && context.view.node_detail(&guest.node).is_ok()
        && needs_restart(context, id, guest, &debt)
        && try_request_guest_start(context, id, guest)
}

/// Restarts all guests that are off on their home node but should run. This comes before the node's verdict, because a
/// stopped guest would get a different plan.
///
/// # Errors
/// Some guests are still being started.
pub(crate) fn restart_guests_on_home_node(context: &mut CaseContext) -> Result<(), Wait> {
    // If unknown, the verdict refuses the drain.
    let Ok(cluster) = context.view.cluster() else { return Ok(()) };
    let here = context.case.owed.guests.keys().filter_map(|id| cluster.guests.get_key_value(id));
    let here: Vec<(GuestId, Guest)> = here.map(|(id, guest)| (*id, guest.clone())).collect();
    here.iter().for_each(|(id, guest)| reset_move_after_crash(context, *id, guest));
    let guests: Vec<GuestId> =
        here.iter().filter(|(id, guest)| try_restart_on_home_node(context, *id, guest)).map(|(id, _)| *id).collect();
    if !guests.is_empty() {
        context.ensure_not_observe_only()?;
        return Err(DrainWait::FirstMoves { guests }.into());
    }
    // A guest whose node died during its move stays locked. It is started after a person has unlocked it.
    let locked = here.iter().find(|(id, guest)| guest.lock.is_some() && was_left_locked(context, *id, guest));
    locked.map_or(Ok(()), |(id, guest)| Err(guest_down_wait(context, *id, guest)))
}

/// If the guest's move was ended by its node's crash, records it as on the node again, so that the next plan includes
/// it.
fn reset_move_after_crash(context: &mut CaseContext, id: GuestId, guest: &Guest) {
    let Some(debt) = context.case.owed.guests.get(&id) else { return };
    let leaves = matches!(debt.at, GuestLocation::Leaving { to: Some(_), .. }) && guest.node == debt.home;
    if leaves && has_node_rebooted(context, &guest.node) && !has_running_task(context.view, id, &guest.node) {
        set_guest_location(context, id, GuestLocation::OnNode);
    }
}

fn was_left_locked(context: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let Some(debt) = context.case.owed.guests.get(&id) else { return false };
    let stopped =
        context.view.guest_detail(id).is_known_and("the hand-over waits for a down guest that is unread", |detail| {
            detail
                .live
                .as_ref()
                .is_some_and(|live| live.power == PowerState::Stopped && live.lock.as_deref() == Some("migrate"))
        });
    stopped && is_start_owed(context, id, guest, debt)
}

/// Prevents the hand-over while an owed guest is down. The hand-over may go on once the guest has been reported and no
/// attempt to restart it or move it back is left. A VM that hangs prevents it until a person resumes or stops the VM.
///
/// # Errors
/// A guest that is down still prevents the hand-over.
pub(crate) fn wait_until_down_guests_reported(context: &CaseContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    for (id, debt) in context.case.owed.guests_to_return() {
        let reported = context.case.owed.unhealthy.get(&id).is_some_and(|ill| ill.is_reported);
        let Some(guest) = cluster.guests.get(&id) else { continue };
        ensure_guest_is_not_hung(context, id, guest)?;
        if reported && !has_restart_tries_left(context, id, guest, debt) {
            continue;
        }
        // A failed read does not show that the guest runs again.
        if context.case.owed.unhealthy.contains_key(&id) && cluster.is_online(&guest.node) {
            context.view.guest_detail(id)?;
        }
        if needs_restart(context, id, guest, debt) || was_left_locked(context, id, guest) {
            return Err(guest_down_wait(context, id, guest));
        }
    }
    Ok(())
}

/// Whether the guest's own node reports it stopped and unlocked, and pitlane is responsible for starting it.
fn needs_restart(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let stopped = context.view.guest_detail(id).is_known_and("the guest is not started", |detail| {
        detail.live.as_ref().is_some_and(|live| live.power == PowerState::Stopped && live.lock.is_none())
    });
    stopped && is_unlocked(guest) && is_start_owed(context, id, guest, debt)
}

/// Whether the case has left a stopped guest down, and neither HA nor its migration will start it.
fn is_start_owed(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    !debt.ha
        && !is_still_migrating(context.view, id, debt)
        && is_stop_caused_by_case(context, id, guest, debt)
        && should_be_running(context, id, guest, debt)
}

/// Requests a start. Returns `true` if one was just requested or will be retried.
pub(crate) fn try_request_guest_start(context: &mut CaseContext, id: GuestId, guest: &Guest) -> bool {
    let on = guest.node.clone();
    let key = StepKey::Restart(id, on.clone());
    // No try is left, but the last one may still take effect.
    if context.attempt_count(&key) >= context.view.rules.limits.migration_tries_max {
        return context
            .last_attempt(&key)
            .is_some_and(|last| is_within_last(context.view.now, last.at, START_SETTLE_TIME));
    }
    if context.plan_step_if_due(&key, StepAction::Start { guest: id, kind: guest.kind, on }, START_SETTLE_TIME) {
        context.record_event(ReturnEvent::StartedAgain { guest: id, name: guest.name.clone() });
    }
    true
}

fn has_restart_tries_left(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let left = |key: &StepKey| context.attempt_count(key) < context.view.rules.limits.migration_tries_max;
    let starts = left(&StepKey::Restart(id, guest.node.clone()));
    starts || guest.node != debt.home && may_move_back(context, id, &debt.home)
}
