//! The first guest of its kind goes alone to a node that was worked on, so that damage which the health checks cannot
//! see hits only one guest. That holds for every guest on its way home, and for containers that leave for an updated node.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation, GuestProblem};
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::watched_guests::is_trial_undecided;
use crate::rules::ha::is_moved_by_ha;
use crate::rules::targets::list_nodes_untried_by_containers;
use crate::view::Reading;

/// What one guest's move shows about a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arrival {
    /// It was not sent there, its owner has stopped it, or its failure is on record.
    Nothing,
    OnItsWay,
    /// A container is there and should run, but has not started.
    Stopped,
    Unharmed,
}

/// Whether the guest has to wait for the outcome of an earlier guest's move to `node`. No container follows one that has
/// arrived stopped, on whatever node, because each would be stopped to find out the same.
///
/// # Errors
/// The cluster or HA cannot be read.
pub(crate) fn must_wait_for_first_of_kind(context: &CaseContext, id: GuestId, node: &NodeName) -> Result<bool, Wait> {
    let owed = &context.case.owed.guests;
    let Some(debt) = owed.get(&id).filter(|debt| debt.power_to_restore == PowerState::Running) else {
        return Ok(false);
    };
    let is_on_trial = is_node_on_trial(context, debt.kind, node)?;
    if (debt.kind == GuestKind::Qemu && !is_on_trial) || is_being_sent_home(context, id, debt) {
        return Ok(false);
    }

    let mut arrivals = Vec::new();
    for (other_id, other) in owed {
        if *other_id != id && other.kind == debt.kind && other.power_to_restore == PowerState::Running {
            arrivals.push(judge_arrival(context, *other_id, other, node)?);
        }
    }
    let is_first_awaited = arrivals.contains(&Arrival::OnItsWay) && !arrivals.contains(&Arrival::Unharmed);
    Ok(arrivals.contains(&Arrival::Stopped) || (is_on_trial && is_first_awaited))
}

fn is_node_on_trial(context: &CaseContext, kind: GuestKind, node: &NodeName) -> Result<bool, Wait> {
    if is_returning(context) {
        return Ok(*node == context.case.node);
    }
    // A VM goes on running if its migration fails.
    Ok(kind == GuestKind::Lxc && list_nodes_untried_by_containers(&context.case, context.view)?.contains(node))
}

fn is_returning(context: &CaseContext) -> bool {
    matches!(context.case.phase, Phase::GivingBack { .. })
}

/// For a guest that ran before the case.
pub(crate) fn judge_arrival(
    context: &CaseContext,
    id: GuestId,
    debt: &GuestDebt,
    node: &NodeName,
) -> Result<Arrival, Wait> {
    if !is_returning(context) {
        return judge_arrival_in_drain(context, id, debt, node);
    }
    if debt.home != *node {
        return Ok(Arrival::Nothing);
    }

    let has_come_from_elsewhere = matches!(&debt.at, GuestLocation::Returning { from, .. } if from != node);
    Ok(if has_returned_unharmed(context, id, debt) {
        Arrival::Unharmed
    } else if has_come_from_elsewhere && judge_container_on(context, id, node)? == Arrival::Stopped {
        Arrival::Stopped
    } else if is_being_sent_home(context, id, debt) || is_home_on_trial(context, id, debt) {
        Arrival::OnItsWay
    } else {
        Arrival::Nothing
    })
}

fn judge_arrival_in_drain(
    context: &CaseContext,
    id: GuestId,
    debt: &GuestDebt,
    node: &NodeName,
) -> Result<Arrival, Wait> {
    let is_sent_by_ha =
        debt.ha && context.view.ha_status()?.services.get(&id).is_some_and(|it| it.target.as_ref() == Some(node));
    match &debt.at {
        GuestLocation::Away { node: at } if at == node => judge_container_on(context, id, node),
        GuestLocation::Leaving { to: Some(to), .. } if to == node => Ok(Arrival::OnItsWay),
        _ if is_sent_by_ha => Ok(Arrival::OnItsWay),
        _ => Ok(Arrival::Nothing),
    }
}

/// Only the container's own status counts. The cluster's list still has the one from before the move.
fn judge_container_on(context: &CaseContext, id: GuestId, node: &NodeName) -> Result<Arrival, Wait> {
    let view = context.view;
    let listed = view.cluster()?.guests.get(&id);
    let Some(guest) = listed.filter(|guest| guest.kind == GuestKind::Lxc && guest.node == *node) else {
        return Ok(Arrival::Nothing);
    };
    if context.case.owed.failed_arrivals.contains_key(&id) || !view.cluster()?.is_online(node) {
        return Ok(Arrival::Nothing);
    }

    let detail = view.guest_detail(id).if_known("it proves nothing, and one that was seen down still counts");
    let was_down = context.case.owed.unhealthy.get(&id).is_some_and(|it| it.how == GuestProblem::Down);
    let power = detail.and_then(|detail| detail.live.as_ref()).map(|live| live.power);
    Ok(match power.or(was_down.then_some(PowerState::Stopped)) {
        _ if guest.lock.as_deref() == Some("migrate") => Arrival::OnItsWay,
        Some(PowerState::Running) => Arrival::Unharmed,
        Some(PowerState::Stopped) if guest.ha && !is_moved_by_ha(id, view.ha_status()?, view.ha_rules()?) => {
            Arrival::Nothing
        }
        Some(PowerState::Stopped) => Arrival::Stopped,
        Some(PowerState::Unknown) | None => Arrival::OnItsWay,
    })
}

pub(crate) fn is_being_sent_home(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    let GuestLocation::Returning { since, .. } = debt.at else { return false };
    // A step of this turn is not among the attempts yet.
    since == context.view.now || context.was_tried_in_phase(&StepKey::Return(id))
}

pub(crate) fn is_home_on_trial(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    debt.at == GuestLocation::Home && is_trial_undecided(context, id)
}

/// Whether the guest has migrated to its home node and was seen running there, with its heartbeat if it has one.
pub(crate) fn has_returned_unharmed(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    let owed = &context.case.owed;
    debt.at == GuestLocation::Home
        && (debt.ha || context.was_tried_in_phase(&StepKey::Return(id)))
        && !owed.failed_arrivals.contains_key(&id)
        && !owed.paused_before_return.contains(&id)
        && !is_trial_undecided(context, id)
}
