//! Starts guests that are home and stopped. One that does not start there is taken back to where it ran.

use pitlane_model::ids::GuestId;
use pitlane_model::journal::ReturnEvent;
use pitlane_model::observed::{Guest, HaNodeState, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::is_within_last;
use pitlane_model::wait::{DrainWait, Wait};

use super::failback_plan::MANUAL_MAINTENANCE;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::restart::{
    START_SETTLE_TIME, may_move_back, try_move_back, try_request_guest_start,
};
use crate::features::cases::effects::moves::guest::{give_up_return, set_guest_location};
use crate::features::cases::effects::moves::move_retries::failed_moves;
use crate::rules::ha::commands_to_clear_ha_error;

const DOES_NOT_START: &str = "it does not start; read its task log";

pub(super) fn start_returned_guest(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    if is_recovery_unfinished(context, id, debt) {
        return Err(DrainWait::GuestsNotHome { guests: vec![id] }.into());
    }

    let key = StepKey::Start(id);
    let now = context.view.now;
    // The last start was accepted, and may not show yet.
    if context.last_attempt(&key).is_some_and(|last| is_within_last(now, last.at, START_SETTLE_TIME))
        && context.completed_outcome(&key).is_some()
    {
        return Ok(());
    }

    let from = match &debt.at {
        GuestLocation::Returning { from, .. } => from,
        _ => &guest.node,
    };
    let tries = context.attempt_count(&key);
    let tries_max = context.view.rules.limits.migration_tries_max;
    if tries >= tries_max && from != &guest.node && may_move_back(context, id, from) {
        try_move_back(context, id, guest, from);
        return context.ensure_not_refused(&StepKey::MoveBack(id));
    }
    if tries >= tries_max * 2 {
        give_up_return(context, id, debt, &guest.node, DOES_NOT_START);
        return Ok(());
    }

    let action = StepAction::Start { guest: id, kind: guest.kind, on: guest.node.clone() };
    if context.plan_step_if_due(&key, action, START_SETTLE_TIME) {
        if tries == 0 {
            context.record_event(ReturnEvent::StartedAgain { guest: id, name: debt.name.clone() });
        }
        set_guest_location(context, id, GuestLocation::Returning { from: from.clone(), since: now });
    }
    context.ensure_not_refused(&key)
}

/// Whether HA keeps the guest stopped because this case has shut it down. HA then starts it only on request.
pub(super) fn is_stopped_in_ha_by_case(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<bool, Wait> {
    if !guest.ha || context.last_attempt(&StepKey::Shutdown(id)).is_none() {
        return Ok(false);
    }
    let resource = context.view.ha_rules()?.resources.get(&id);
    let is_in_error = commands_to_clear_ha_error(id, guest.kind, context.view.ha_status()?).is_some();
    Ok(resource.is_some_and(|resource| resource.requested == "stopped") && !is_in_error)
}

/// Asks HA to start a guest that this case has shut down, once HA would not move it off its node.
pub(super) fn start_guest_through_ha(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    let ha = context.view.ha_status()?;
    if context.case.owed.maintenance.is_none() && ha.is_maintenance_requested(&guest.node) {
        give_up_return(context, id, debt, &guest.node, &format!("it is not started, because {MANUAL_MAINTENANCE}"));
        return Ok(());
    }

    let is_node_open = ha.nodes.get(&guest.node).is_some_and(|node| node.state == HaNodeState::Online);
    // A guest that still runs is being shut down, and a start would do nothing.
    let is_off = context.view.guest_detail(id)?.current_power(guest.power) == PowerState::Stopped;
    if is_node_open && is_off { start_returned_guest(context, id, guest, debt) } else { Ok(()) }
}

/// A recovery that brings the guest home starts it itself, after it has adjusted the configuration. A node that has
/// only lost a storage can still migrate a guest, which then needs no recovery.
fn is_recovery_unfinished(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    let has_migrated =
        matches!(debt.at, GuestLocation::Returning { .. }) && context.was_tried_in_phase(&StepKey::Return(id));
    let outages = context.view.state.outages.iter().filter(|outage| outage.is_cause_present());
    outages
        .filter(|outage| outage.is_node_offline() || !has_migrated)
        .filter_map(|outage| outage.find_restore(id))
        .any(|restore| restore.recovery_info.was_running && restore.progress.is_open())
}

/// Whether this return has sent the guest back because it does not start at home, and nobody has retried it since.
pub(super) fn is_taken_back(context: &CaseContext, id: GuestId) -> bool {
    let key = StepKey::MoveBack(id);
    context.was_tried_in_phase(&key) && context.attempt_count(&key) > 0
}

/// The guest stays owed until it runs, or no start is left to try.
pub(super) fn start_guest_that_was_taken_back(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    if context.view.guest_detail(id)?.current_power(guest.power) == PowerState::Running {
        let why = failed_moves(context, id).map(|tries| tries.why.clone());
        let why = why.unwrap_or_else(|| format!("it does not start on {}", debt.home));
        give_up_return(context, id, debt, &guest.node, &why);
    } else if guest.lock.is_none() && !try_request_guest_start(context, id, guest) {
        give_up_return(context, id, debt, &guest.node, DOES_NOT_START);
    }
    Ok(())
}
