//! Guests that pitlane does not migrate itself: HA's guests are watched, and those of the plan's shutdowns are shut down.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::Plan;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{DrainWait, GuestWait, HaWait, Wait, retry_command_with_case_placeholder};

use super::most_important_wait;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::owner_stops::{SHUTDOWN_SETTLE_TIME, last_shutdown_error};
use crate::features::cases::effects::moves::guest::{record_guest_debt, set_guest_location};
use crate::rules::guest_locks::{find_end_of_locking_tasks, guest_locked_wait};
use crate::rules::ha::is_moved_by_ha;
use crate::rules::migration_tasks::migration_tasks;
use crate::view::Reading;

/// Journals when HA moves the guest. Returns a wait if HA silently does nothing or keeps retrying.
pub(super) fn track_guest_move_by_ha(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    home: &NodeName,
) -> Option<Wait> {
    let ha = context.view.ha_status().if_known("the drain still waits for the guest")?;
    let service = ha.services.get(&id)?;
    let debt = context.case.owed.guests.get(&id)?.clone();

    let is_on_its_way = service.target.is_some() || matches!(service.state.as_str(), "migrate" | "relocate");
    if is_on_its_way && debt.at == GuestLocation::OnNode {
        let now = context.view.now;
        context.record_event(DrainEvent::HaMoves { guest: id, name: debt.name, to: service.target.clone() });
        set_guest_location(context, id, GuestLocation::Leaving { to: service.target.clone(), since: now });
        return None;
    }
    if matches!(service.state.as_str(), "error" | "fence") {
        return Some(HaWait::HaGuestInError { guest: id, state: service.state.clone() }.into());
    }

    let detail = context.view.node_detail(home).if_known("HA's time-out holds without the tasks");
    let locked_until = detail.and_then(|detail| find_end_of_locking_tasks(context.view.now, id, detail));
    if let Some(lock) = guest.lock.as_deref().filter(|lock| *lock != "migrate")
        && locked_until == Some(context.view.now)
    {
        return Some(guest_locked_wait(id, guest, lock, context.view));
    }

    // HA can move neither a frozen guest nor a locked one, so its time and tries count from the end of that.
    let resumed_at = context.last_attempt(&StepKey::Resume(id)).map(|attempt| attempt.at);
    let movable_since = [resumed_at, locked_until].into_iter().flatten().fold(context.case.phase.since(), Time::max);

    let is_ha_trying = is_on_its_way || service.command;
    let has_timed_out = has_ha_move_timed_out(context, id, &debt.at, movable_since, is_ha_trying);

    // Failed tasks show a stuck guest sooner than the time-out does, and give the reason.
    let tasks = migration_tasks(id, home, movable_since, context.view).if_known("the time-out finds a stuck guest too");
    if let Some(tasks) = tasks
        && let Some((_, error)) = tasks.last_failure
    {
        let is_stuck = has_timed_out || tasks.failed >= context.view.rules.limits.migration_tries_max;
        let tries = if tasks.failed == 1 { "one try".to_owned() } else { format!("{} tries", tasks.failed) };
        let why = format!("{tries} failed, the last one with: {error}");
        return is_stuck.then_some(HaWait::HaStuck { guest: id, why: Some(why) }.into());
    }
    has_timed_out.then_some(HaWait::HaStuck { guest: id, why: None }.into())
}

fn has_ha_move_timed_out(
    context: &CaseContext,
    id: GuestId,
    location: &GuestLocation,
    movable_since: Time,
    is_ha_trying: bool,
) -> bool {
    // HA retries a stuck guest again and again, so another try does not end the wait.
    let was_stuck = matches!(&context.case.wait, Some(Wait::Ha(HaWait::HaStuck { guest, .. })) if *guest == id);
    if is_ha_trying && !was_stuck {
        return false;
    }

    let requested_at = match location {
        GuestLocation::Leaving { since, .. } => Some(*since),
        _ => context.case.owed.maintenance.as_ref().map(|debt| debt.since),
    };
    let since = requested_at.map_or(movable_since, |at| at.max(movable_since));
    age_at(context.view.now, since) > context.view.rules.limits.ha_stuck_after.0
}

/// Shuts down the HA guests that the plan allows to stop. This comes before HA maintenance, in which HA would move them.
///
/// # Errors
/// One of them runs, or HA would start it again.
pub(crate) fn shut_down_ha_guests(context: &mut CaseContext) -> Result<(), Wait> {
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
    let plan = clearance.plan().clone();
    let view = context.view;
    let guests = view.cluster()?.guests_on(&plan.node).filter(|(id, guest)| guest.ha && plan.stops.contains_key(id));

    let mut waits = Vec::new();
    for (id, guest) in guests {
        if let Err(wait) = shut_down_guest(context, &plan, *id, guest) {
            waits.push(wait);
        } else if is_moved_by_ha(*id, view.ha_status()?, view.ha_rules()?) {
            waits.push(DrainWait::GuestsStillOnNode { guests: vec![*id] }.into());
        }
    }
    most_important_wait(waits)
}

/// Shuts down a guest that the plan allows to stop.
pub(super) fn shut_down_guest(context: &mut CaseContext, plan: &Plan, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    let detail = context.view.guest_detail(id)?;
    let power = detail.live.as_ref().map_or(guest.power, |live| live.power);
    if power == PowerState::Stopped {
        if context.case.owed.guests.get(&id).is_some_and(|debt| debt.at != GuestLocation::ShutDown) {
            context.record_event(DrainEvent::GuestShutDown { guest: id, name: guest.name.clone() });
            set_guest_location(context, id, GuestLocation::ShutDown);
        }
        return Ok(());
    }

    let node = context.case.node.clone();
    let key = StepKey::Shutdown(id);
    let tries = context.attempt_count(&key);
    if tries >= context.view.rules.limits.migration_tries_max
        && let Some(error) = last_shutdown_error(context, id, &node)
    {
        let program = guest.kind.cli_command();
        let help = format!(
            "shut it down from inside, or with {program} stop {id} as root on {node}; {} asks it again",
            retry_command_with_case_placeholder(id)
        );
        let why = format!("it did not shut down when asked {tries} times: {error}");
        return Err(GuestWait::Unmovable { guest: id, why, help: Some(help) }.into());
    }

    record_guest_debt(context, id, guest, &node);
    let planned = context.plan_step_if_due(
        &key,
        StepAction::Shutdown { guest: id, kind: guest.kind, on: node },
        SHUTDOWN_SETTLE_TIME,
    );

    if planned && tries == 0 {
        let why = plan.stops.get(&id).cloned().unwrap_or_default();
        context.record_event(DrainEvent::ShutsDown { guest: id, name: guest.name.clone(), why });
    }
    if planned {
        let since = context.view.now;
        set_guest_location(context, id, GuestLocation::Leaving { to: None, since });
    }
    Err(context.step_failure(&key).unwrap_or(DrainWait::GuestsStillOnNode { guests: vec![id] }.into()))
}
