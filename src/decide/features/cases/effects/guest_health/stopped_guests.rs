//! A guest that was off before the drain is off afterwards. Proxmox starts it when its node boots, if it has "Start at
//! boot", so pitlane shuts it down again. A guest that a person starts is left alone.

use pitlane_model::ids::GuestId;
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::{NodeDetail, PowerState, PveTask};
use pitlane_model::owed::StoppedGuest;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{DrainWait, GuestWait, Wait};

use super::owner_stops::{SHUTDOWN_SETTLE_TIME, last_shutdown_error, last_start_or_stop, node_uptime_secs};
use crate::features::case_context::CaseContext;
use crate::rules::ha::is_ignored_by_ha;

/// The task with which a node starts its guests when it boots.
const BOOT_TASK: &str = "startall";

/// Records the node's stopped guests. Those that are to move count too, because the node may fail before they do.
///
/// # Errors
/// The node is not observed.
pub(crate) fn record_stopped_guests(context: &mut CaseContext) -> Result<(), Wait> {
    let view = context.view;
    let node = &context.case.node;
    let detail = view.node_detail(node)?;
    for (id, guest) in view.cluster()?.guests_on(node) {
        // HA decides about its own guests, and one that pitlane has shut down is to run again.
        let is_left_to_ha = guest.ha && !is_ignored_by_ha(*id, view.ha_rules()?);
        let debt = context.case.owed.guests.get(id);
        let is_to_run = debt.is_some_and(|debt| debt.power_to_restore == PowerState::Running);
        if detail.live.get(id) == Some(&PowerState::Stopped) && !guest.template && !is_left_to_ha && !is_to_run {
            context.case.owed.stopped_guests.entry(*id).or_insert(StoppedGuest::Off);
        }
    }
    Ok(())
}

/// Notes which of the recorded guests the boot has started, and forgets those that somebody else has.
pub(super) fn track_stopped_guests(context: &mut CaseContext) {
    let view = context.view;
    // If unknown, what is recorded stays.
    let (Ok(cluster), Ok(detail)) = (view.cluster(), view.node_detail(&context.case.node)) else { return };

    for (id, before) in context.case.owed.stopped_guests.clone() {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| guest.node == context.case.node) else {
            context.case.owed.stopped_guests.remove(&id);
            continue;
        };

        let state = match detail.live.get(&id) {
            Some(PowerState::Stopped) => Some(StoppedGuest::Off),
            Some(PowerState::Running) => match find_starter(context, id, detail) {
                Starter::Boot => Some(StoppedGuest::StartedByBoot),
                Starter::Person => None,
                Starter::Unknown => Some(before),
            },
            Some(PowerState::Unknown) | None => Some(before),
        };
        match state {
            Some(state) => context.case.owed.stopped_guests.insert(id, state),
            None => context.case.owed.stopped_guests.remove(&id),
        };
        if before == StoppedGuest::Off && state == Some(StoppedGuest::StartedByBoot) {
            context.record_event(DrainEvent::StartedByBoot { guest: id, name: guest.name.clone() });
        }
    }
}

enum Starter {
    Boot,
    Person,
    /// The guest has no start among the node's tasks. A backup of a stopped VM also makes it look running.
    Unknown,
}

fn find_starter(context: &CaseContext, id: GuestId, detail: &NodeDetail) -> Starter {
    let Some(start) = last_start_or_stop(context, detail, id).filter(|task| task.starts_guest()) else {
        return Starter::Unknown;
    };
    let is_around_start = |task: &PveTask| task.kind == BOOT_TASK && task.was_running_at(start.started);
    // A person's "Bulk Start" has the same task.
    let case_age_secs = age_at(context.view.now, context.case.active_since()).as_secs();
    let has_booted = node_uptime_secs(context, &context.case.node).is_none_or(|secs| secs <= case_age_secs);

    if has_booted && detail.tasks.iter().any(is_around_start) { Starter::Boot } else { Starter::Person }
}

/// Shuts down the guests that the boot has started.
///
/// # Errors
/// One of them still runs.
pub(crate) fn shut_down_guests_started_by_boot(context: &mut CaseContext) -> Result<(), Wait> {
    let stopped_guests = context.case.owed.stopped_guests.iter();
    let started = stopped_guests.filter(|(_, state)| **state == StoppedGuest::StartedByBoot).map(|(id, _)| *id);

    let mut waits = Vec::new();
    for id in started.collect::<Vec<_>>() {
        waits.push(shut_down_again(context, id)?);
    }
    waits.into_iter().max_by_key(Wait::needs_operator_action).map_or(Ok(()), Err)
}

/// Returns what the case waits for meanwhile.
fn shut_down_again(context: &mut CaseContext, id: GuestId) -> Result<Wait, Wait> {
    let node = context.case.node.clone();
    let kind = context.view.listed_guest(id)?.kind;
    // What is recorded may be old, and only a fresh reading shows that the guest still runs.
    context.view.node_detail(&node)?;

    let key = StepKey::Shutdown(id);
    // A guest that is still booting ignores the first request.
    let has_tried_enough = context.attempt_count(&key) >= context.view.rules.limits.migration_tries_max;
    let error = last_shutdown_error(context, id, &node).filter(|_| has_tried_enough);
    if error.is_none() {
        context.plan_step_if_due(&key, StepAction::Shutdown { guest: id, kind, on: node }, SHUTDOWN_SETTLE_TIME);
    }
    Ok(context.step_failure(&key).unwrap_or(GuestWait::StartedByBoot { guest: id, kind, error }.into()))
}

/// Keeps the case open while the boot may still start a recorded guest, or has started one.
///
/// # Errors
/// It is too early to close the case.
pub(crate) fn ensure_stopped_guests_are_off(context: &mut CaseContext) -> Result<(), Wait> {
    let node = &context.case.node;
    if context.case.owed.stopped_guests.is_empty() || !context.view.cluster()?.is_online(node) {
        return Ok(());
    }

    let tasks = &context.view.node_detail(node)?.tasks;
    let is_booting = tasks.iter().any(|task| task.kind == BOOT_TASK && task.is_running());
    shut_down_guests_started_by_boot(context)?;
    if is_booting {
        return Err(
            DrainWait::GuestsNotHome { guests: context.case.owed.stopped_guests.keys().copied().collect() }.into()
        );
    }
    Ok(())
}
