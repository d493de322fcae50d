//! Running containers that stay where they are, because their return would restart them again: after
//! `done --leave-containers`, and on the updated nodes of a rolling update with `leave_containers`.

use std::collections::BTreeMap;

use pitlane_model::case::{CaseEnding, MovedContainer, MovedContainerState, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::ReturnEvent;
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::rules::NPlusOne;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;

use super::left_guests::is_as_its_owner_wants;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::leave_guest_on_node;
use crate::rules::drain_plan::find_tie_to_home;
use crate::rules::ha::would_ha_keep_guest_on;
use crate::rules::planner_input::list_nodes_without_spare_if;
use crate::rules::targets::{find_faulty_targets, list_nodes_that_keep_containers};

/// Judges the containers that have arrived, in each turn of the drain. The return reads no backup jobs.
pub(crate) fn record_ties_of_containers(context: &mut CaseContext) {
    for (id, debt, node) in list_containers_away(context) {
        let moved = &mut context.case.guest_choices.moved_containers;
        // A tie is judged again, because a missing reading counts as one.
        if moved.get(&id).is_some_and(|it| it.node == node && it.state == MovedContainerState::MayStay) {
            continue;
        }
        let tie = find_tie_to_home(id, &debt.home, &node, &context.case.node, context.view);
        let state = tie.map_or(MovedContainerState::MayStay, MovedContainerState::TiedToHome);
        moved.insert(id, MovedContainer { node, state });
    }
}

/// Call it before HA maintenance ends, and before any guest is sent home.
///
/// # Errors
/// The cluster, its faults or HA cannot be read.
pub(crate) fn leave_containers_if_chosen(context: &mut CaseContext) -> Result<(), Wait> {
    // A cancellation undoes the drain, whatever was chosen before it.
    if !matches!(context.case.phase, Phase::GivingBack { why: CaseEnding::Returned, .. }) {
        return Ok(());
    }

    for (id, debt, node) in list_containers_away(context) {
        let Some(why) = why_containers_stay_on(context, &node) else { continue };
        let recorded = context.case.guest_choices.moved_containers.get(&id).filter(|moved| moved.node == node);
        let recorded = recorded.map(|moved| moved.state.clone());
        let Some(guest) = context.view.cluster()?.guests.get(&id).filter(|guest| guest.node == node) else { continue };
        // A container that is down takes the ordinary return, which starts it.
        if recorded == Some(MovedContainerState::Returns) || !is_at_rest(context, id, guest)? {
            continue;
        }

        let obstacle = match recorded {
            Some(MovedContainerState::TiedToHome(tie)) => Some(tie),
            None => Some(format!("the drain has not checked its backups and its network on {node}")),
            Some(_) => find_obstacle_to_staying(context, id, guest)?,
        };
        let state = if let Some(why) = obstacle {
            context.record_event(ReturnEvent::NotLeft { guest: id, name: debt.name, why });
            MovedContainerState::Returns
        } else {
            leave_guest_on_node(context, id, &debt, &node, &why);
            MovedContainerState::Left
        };
        context.case.guest_choices.moved_containers.insert(id, MovedContainer { node, state });
    }
    Ok(())
}

/// The containers that should run, each with the node to which it has moved.
fn list_containers_away(context: &CaseContext) -> Vec<(GuestId, GuestDebt, NodeName)> {
    let away = context.case.owed.guests_to_return().filter_map(|(id, debt)| {
        let GuestLocation::Away { node } = &debt.at else { return None };
        let is_running_container = debt.kind == GuestKind::Lxc && debt.power_to_restore == PowerState::Running;
        (is_running_container && *node != debt.home).then(|| (id, debt.clone(), node.clone()))
    });
    away.collect()
}

fn why_containers_stay_on(context: &CaseContext, node: &NodeName) -> Option<String> {
    if let Some(person) = &context.case.guest_choices.containers_left_by {
        return Some(format!("{person} chose that containers stay, and it runs on {node}"));
    }
    let is_updated = list_nodes_that_keep_containers(&context.case, context.view).contains(node);
    is_updated.then(|| format!("{node} is updated, and containers stay on such nodes"))
}

fn is_at_rest(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<bool, Wait> {
    let service = context.view.ha_status()?.services.get(&id);
    let is_moved_by_ha = service.is_some_and(|service| service.command || service.target.is_some());
    Ok(context.view.cluster()?.is_online(&guest.node) && !is_moved_by_ha && is_as_its_owner_wants(context, id, guest))
}

fn find_obstacle_to_staying(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<Option<String>, Wait> {
    let view = context.view;
    let node = &guest.node;
    if guest.ha && !would_ha_keep_guest_on(id, node, view.cluster()?, view.ha_status()?, view.ha_rules()?) {
        return Ok(Some("HA decides where it runs".to_owned()));
    }
    if let Some(fault) = find_faulty_targets(Some(&context.case.node), view)?.remove(node) {
        return Ok(Some(format!("{node} is unfit ({})", fault.why)));
    }
    if view.rules.packing.n_plus_one == NPlusOne::Off {
        return Ok(None);
    }

    let before = list_nodes_without_spare_if(list_final_places(context, &BTreeMap::new())?, view)?;
    let staying = context.case.guest_choices.left_containers().chain([(id, node)]).collect();
    let after = list_nodes_without_spare_if(list_final_places(context, &staying)?, view)?;
    let worse: Vec<&NodeName> = after.difference(&before).collect();
    Ok((!worse.is_empty()).then(|| format!("HA would lack the room for the guests of {}", format_list(worse))))
}

/// Where the case's guests run in the end, if all but the `staying` ones return.
fn list_final_places(
    context: &CaseContext,
    staying: &BTreeMap<GuestId, &NodeName>,
) -> Result<BTreeMap<GuestId, NodeName>, Wait> {
    let cluster = context.view.cluster()?;
    let listed = context.case.owed.guests.iter().filter(|(id, _)| cluster.guests.contains_key(id));
    Ok(listed.map(|(id, debt)| (*id, staying.get(id).copied().unwrap_or(&debt.home).clone())).collect())
}
