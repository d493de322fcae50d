//! Asks HA to move the containers for which the plan has chosen a target. That comes before HA maintenance, in which HA
//! would choose for itself and move them all at once. A container whose request cannot be made is left to maintenance.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::{Guest, HaService};
use pitlane_model::owed::GuestLocation;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::{DrainWait, Wait};

use super::drain_progress::{DrainProgress, MoveRefusal};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::failed_arrivals::{ensure_no_arrival_failed, record_failed_arrival};
use crate::features::cases::effects::moves::first_arrivals::{Arrival, judge_arrival, must_wait_for_first_of_kind};
use crate::features::cases::effects::moves::guest::set_guest_location;
use crate::rules::drain_plan::may_request_ha_move;
use crate::rules::migratability::choose_move_method;
use crate::rules::migration_tasks::{MOVE_SETTLE_TIME, migration_tasks};
use crate::rules::target_risks::find_unaccepted_risk;

/// HA's manager reads its commands every 10 s. It has dropped one that it does not show after three such cycles.
const HA_TAKES_REQUEST_WITHIN: Duration = Duration::from_secs(30);

#[derive(PartialEq, Eq)]
enum RequestState {
    Pending,
    Over,
}

/// # Errors
/// A container has yet to run on its target.
pub(crate) fn request_moves_of_ha_containers(context: &mut CaseContext) -> Result<(), Wait> {
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
    let requests = clearance.plan().ha_requests.clone();
    let node = context.case.node.clone();
    if requests.is_empty() || context.case.owed.maintenance.is_some() {
        return Ok(());
    }
    if context.view.ha_status()?.is_maintenance_requested(&node) || !context.view.cluster()?.is_online(&node) {
        return Ok(());
    }
    let Some(progress) = DrainProgress::from_turn(context)? else { return Ok(()) };

    let mut guests = Vec::new();
    for (id, to) in &requests {
        if advance_request(context, &progress, *id, to)? == RequestState::Pending {
            guests.push(*id);
        }
    }
    if guests.is_empty() { Ok(()) } else { Err(DrainWait::FirstMoves { guests }.into()) }
}

fn advance_request(
    context: &mut CaseContext,
    progress: &DrainProgress,
    id: GuestId,
    to: &NodeName,
) -> Result<RequestState, Wait> {
    let view = context.view;
    let Some((guest, service)) = view.cluster()?.guests.get(&id).zip(view.ha_status()?.services.get(&id)) else {
        return Ok(RequestState::Over);
    };
    if guest.node == *to {
        return follow_start_on_target(context, id, service, to);
    }

    let requested_at = find_request_time(context, id);
    if guest.node != context.case.node {
        // HA takes a container that does not start on to another node.
        if requested_at.is_some() {
            record_failed_arrival(context, id, to);
        }
        return Ok(RequestState::Over);
    }
    if service.command || service.target.is_some() {
        return Ok(RequestState::Pending);
    }

    let state = match requested_at {
        Some(at) => judge_unmoved_container(context, id, to, at)?,
        None => {
            set_guest_location(context, id, GuestLocation::OnNode);
            send_request(context, progress, id, guest, to)?
        }
    };
    if state == RequestState::Over {
        set_guest_location(context, id, GuestLocation::OnNode);
    }
    Ok(state)
}

/// `None` unless a request of this phase may have reached HA. A retry by a person discards it.
fn find_request_time(context: &CaseContext, id: GuestId) -> Option<Time> {
    let key = StepKey::Evacuate(id);
    let attempt = context.last_attempt(&key).filter(|attempt| !attempt.outcome.is_without_effect())?;
    let may_arrive = is_within_last(context.view.now, attempt.at, HA_TAKES_REQUEST_WITHIN);
    let is_accepted = context.completed_outcome(&key).is_some();
    let counts = context.was_tried_in_phase(&key) && context.attempt_count(&key) > 0;
    (counts && (is_accepted || may_arrive)).then_some(attempt.at)
}

fn follow_start_on_target(
    context: &mut CaseContext,
    id: GuestId,
    service: &HaService,
    to: &NodeName,
) -> Result<RequestState, Wait> {
    if service.state == "error" || service.target.as_ref().is_some_and(|next| next != to) {
        record_failed_arrival(context, id, to);
    }

    let Some(debt) = context.case.owed.guests.get(&id) else { return Ok(RequestState::Over) };
    Ok(match judge_arrival(context, id, debt, to)? {
        Arrival::OnItsWay | Arrival::Stopped => RequestState::Pending,
        Arrival::Unharmed | Arrival::Nothing => RequestState::Over,
    })
}

/// For a container that is on its own node, with HA at rest, although its move was requested.
fn judge_unmoved_container(
    context: &mut CaseContext,
    id: GuestId,
    to: &NodeName,
    requested_at: Time,
) -> Result<RequestState, Wait> {
    let view = context.view;
    let tasks = migration_tasks(id, &context.case.node, requested_at, view)?;
    let is_recent = is_within_last(view.now, requested_at, HA_TAKES_REQUEST_WITHIN);
    if is_recent || tasks.running.is_some() || tasks.has_just_succeeded(view.now) {
        return Ok(RequestState::Pending);
    }

    // The migration has failed, or HA has brought the container back. Maintenance would stop all the others for the same.
    if tasks.last_failure.is_some() || tasks.has_succeeded_since(requested_at) {
        record_failed_arrival(context, id, to);
    }
    Ok(RequestState::Over)
}

fn send_request(
    context: &mut CaseContext,
    progress: &DrainProgress,
    id: GuestId,
    guest: &Guest,
    to: &NodeName,
) -> Result<RequestState, Wait> {
    let view = context.view;
    let key = StepKey::Evacuate(id);
    if context.failed_attempt_count(&key) >= view.rules.limits.migration_tries_max
        || !may_request_ha_move(id, guest, to, view)?
        || find_unaccepted_risk(id, to, &context.case, view)?.is_some()
    {
        return Ok(RequestState::Over);
    }

    ensure_no_arrival_failed(context, to)?;
    let how = choose_move_method(guest.kind, view.guest_detail(id)?);
    match progress.target_refusal(id, to, how, view)? {
        Some(MoveRefusal::Permanent(_)) => return Ok(RequestState::Over),
        Some(MoveRefusal::Temporary) => return Ok(RequestState::Pending),
        None if must_wait_for_first_of_kind(context, id, to)? => return Ok(RequestState::Pending),
        None => {}
    }

    let name = guest.name.clone();
    let from = guest.node.clone();
    let action = StepAction::Migrate { guest: id, name: name.clone(), kind: guest.kind, from, to: to.clone(), how };
    if !context.plan_step_if_due(&key, action, MOVE_SETTLE_TIME) {
        return context.step_failure(&key).map_or(Ok(RequestState::Pending), Err);
    }

    context.record_event(DrainEvent::GuestLeaves { guest: id, name, to: to.clone(), how });
    set_guest_location(context, id, GuestLocation::Leaving { to: Some(to.clone()), since: view.now });
    Ok(RequestState::Pending)
}
