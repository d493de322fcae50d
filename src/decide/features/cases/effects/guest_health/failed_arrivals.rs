//! Closes a node to further guests of the case once a guest has crashed or hung on its way there. No check foresaw that
//! failure, so only a person can tell whether the next guest is safe.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::Guest;
use pitlane_model::owed::{FailedArrival, GuestDebt, GuestLocation, GuestProblem};
use pitlane_model::plan::MoveMethod;
use pitlane_model::wait::{GuestWait, Wait};

use super::hung_guests::find_hung_state;
use super::last_migration_failed;
use super::stop_cause::has_node_rebooted;
use super::watched_guests::{ensure_no_guest_is_silent_on, has_brought_trouble_along, has_run_on};
use crate::features::case_context::CaseContext;

/// # Errors
/// A guest is still paused on `target`, or has failed or fallen silent there and nobody has asked for a retry.
pub(crate) fn ensure_no_arrival_failed(context: &CaseContext, target: &NodeName) -> Result<(), Wait> {
    let owed = &context.case.owed;
    if let Some((guest, _)) = owed.unanswered_failed_arrivals().find(|(_, node)| *node == target) {
        let has_run_there = owed.failed_arrivals[&guest].has_run_there;
        return Err(GuestWait::ArrivalFailed { guest, node: target.clone(), has_run_there }.into());
    }
    ensure_no_guest_is_silent_on(context, target)?;

    let mut frozen = owed.unhealthy.iter().filter(|(_, unhealthy)| unhealthy.how == GuestProblem::Frozen);
    match frozen.find(|(id, unhealthy)| unhealthy.node == *target && last_migration_failed(context, **id, target)) {
        Some((guest, _)) => Err(GuestWait::GuestFrozen { guest: *guest, node: target.clone() }.into()),
        None => Ok(()),
    }
}

/// Closes `target` and reports that, once for each move.
pub(crate) fn record_failed_arrival(context: &mut CaseContext, id: GuestId, target: &NodeName) {
    if context.case.owed.failed_arrivals.get(&id).is_some_and(|arrival| arrival.node == *target) {
        return;
    }
    let has_run_there = has_run_on(context, id, target);
    context.case.owed.failed_arrivals.insert(id, FailedArrival { node: target.clone(), retried: false, has_run_there });
    let wait = Wait::Guest(GuestWait::ArrivalFailed { guest: id, node: target.clone(), has_run_there });
    context.record_event(DrainEvent::GuestUnhealthy { wait });
}

/// Closes the node on which HA has given up starting a guest that has just moved there.
pub(crate) fn record_arrival_in_ha_error(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    let is_in_error = context.view.ha_status()?.services.get(&id).is_some_and(|service| service.state == "error");
    if is_in_error && is_at_destination(context, guest, debt) {
        record_failed_arrival(context, id, &guest.node);
    }
    Ok(())
}

/// A failure is kept after a retry while the guest is on that node, so that it does not close the node a second time.
pub(super) fn forget_outdated_failure(context: &mut CaseContext, id: GuestId, guest: &Guest) {
    let Some(arrival) = context.case.owed.failed_arrivals.get(&id) else { return };
    let is_drain_over = matches!(context.case.phase, Phase::HandedOver { .. });
    if is_drain_over || (arrival.retried && arrival.node != guest.node) {
        context.case.owed.failed_arrivals.remove(&id);
    }
}

/// Whether a guest that is down shows that its move went wrong. A container is briefly down after a good move too.
pub(super) fn has_arrival_failed(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    if !is_at_destination(context, guest, debt) || has_brought_trouble_along(context, id, &guest.node) {
        return false;
    }
    // HA takes a guest that does not start on to another node, which is not to blame.
    let mut failures = context.case.owed.unanswered_failed_arrivals();
    if debt.ha && guest.node != debt.home && failures.any(|(failed, node)| failed == id && *node != guest.node) {
        return false;
    }

    let unhealthy = context.case.owed.unhealthy.get(&id);
    // A guest is reported once it has been down for longer than a start takes.
    let stays_down = unhealthy.is_some_and(|unhealthy| unhealthy.is_reported && unhealthy.node == guest.node);
    // After the arrival, only the node's tasks tell a crash from a stop by the owner.
    let may_be_stopped_by_owner =
        matches!(debt.at, GuestLocation::Away { .. }) && context.view.node_detail(&guest.node).is_err();
    stays_down
        || find_hung_state(context, id, guest).is_some()
        || last_migration_failed(context, id, &guest.node)
        || (was_planned_to_keep_running(context, id) && !may_be_stopped_by_owner)
}

fn is_at_destination(context: &CaseContext, guest: &Guest, debt: &GuestDebt) -> bool {
    let is_home = guest.node == debt.home;
    match (&context.case.phase, &debt.at) {
        (Phase::Draining { .. }, GuestLocation::Leaving { .. }) => !is_home,
        // A reboot stops guests that had arrived well.
        (Phase::Draining { .. }, GuestLocation::Away { .. }) => !is_home && !has_node_rebooted(context, &guest.node),
        (Phase::GivingBack { .. }, GuestLocation::Returning { from, .. }) => is_home && *from != guest.node,
        (Phase::GivingBack { .. }, GuestLocation::Away { .. }) => is_home && debt.ha,
        _ => false,
    }
}

fn was_planned_to_keep_running(context: &CaseContext, id: GuestId) -> bool {
    let moves = match &context.case.phase {
        Phase::Draining { clearance, .. } => &clearance.plan().moves,
        Phase::GivingBack { return_moves, .. } => return_moves,
        _ => return false,
    };
    moves.iter().any(|planned| planned.guest == id && planned.how != MoveMethod::Offline && !planned.how.is_restart())
}
