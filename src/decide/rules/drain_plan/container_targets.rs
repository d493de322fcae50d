//! Narrows the targets of containers in the drain of a rolling update. Each move restarts a container. So they go to
//! nodes on which they can stay, if the update leaves them there; and only one tries an updated node, also under HA.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::wait::Wait;

use super::PlanWithProblems;
use super::new_homes::list_new_homes;
use crate::rules::ha::{HaForecast, forecast_ha_moves, is_moved_by_ha, would_ha_keep_guest_on};
use crate::rules::migratability::MigrationTargets;
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::rules::targets::{list_nodes_that_keep_containers, list_nodes_untried_by_containers};
use crate::view::DecisionView;

/// The only nodes to which each of these containers may go. If HA manages it, pitlane requests its move.
pub(super) type ContainerTargets = BTreeMap<GuestId, BTreeSet<NodeName>>;

/// Returns `usual`, or a plan that spares containers and is no worse otherwise. `plan_with` plans the same drain again.
///
/// # Errors
/// Something that the plan needs is not observed.
pub(super) fn narrow_container_targets(
    usual: PlanWithProblems,
    case: &Case,
    view: &DecisionView,
    plan_with: impl Fn(&ContainerTargets) -> Result<PlanWithProblems, Wait>,
) -> Result<PlanWithProblems, Wait> {
    if !case.belongs_to_round() || !usual.guests_in_the_way.is_empty() {
        return Ok(usual);
    }

    let (planned, mut chosen) = match send_containers_to_new_homes(&usual, case, view, &plan_with)? {
        Some(found) => found,
        None => (usual, ContainerTargets::new()),
    };

    let trials = choose_trial_containers(&planned, &chosen, case, view)?;
    if trials.is_empty() {
        return Ok(planned);
    }
    chosen.extend(trials);
    let narrowed = plan_with(&chosen)?;
    Ok(if is_no_worse(&narrowed, &planned) { narrowed } else { planned })
}

/// A plan in which as many containers as fit go to nodes on which they stay, and those targets.
fn send_containers_to_new_homes(
    usual: &PlanWithProblems,
    case: &Case,
    view: &DecisionView,
    plan_with: &impl Fn(&ContainerTargets) -> Result<PlanWithProblems, Wait>,
) -> Result<Option<(PlanWithProblems, ContainerTargets)>, Wait> {
    let nodes = list_nodes_that_keep_containers(case, view);
    if nodes.is_empty() {
        return Ok(None);
    }
    let mut chosen = list_new_homes(&usual.plan, &nodes, view)?;
    chosen.retain(|_, homes| !homes.is_empty());

    // Each pass gives up at least one container, so the loop ends.
    while !chosen.is_empty() {
        let mut narrowed = plan_with(&chosen)?;
        // Where HA puts its other guests depends on where these go.
        if narrowed.guests_in_the_way.is_empty() && !narrowed.plan.ha_requests.is_empty() {
            let mut fixed = chosen.clone();
            fixed.extend(narrowed.plan.ha_requests.iter().map(|(id, to)| (*id, [to.clone()].into())));
            narrowed = plan_with(&fixed)?;
            if is_no_worse(&narrowed, usual) {
                return Ok(Some((narrowed, fixed)));
            }
        } else if is_no_worse(&narrowed, usual) {
            return Ok(Some((narrowed, chosen)));
        }
        give_up_containers(&mut chosen, &narrowed.guests_in_the_way, view)?;
    }
    Ok(None)
}

/// Gives up the containers that found no room. If the others are in the way of another guest, the largest quarter goes.
fn give_up_containers(
    chosen: &mut ContainerTargets,
    unplaced: &BTreeSet<GuestId>,
    view: &DecisionView,
) -> Result<(), Wait> {
    if chosen.keys().any(|id| unplaced.contains(id)) {
        chosen.retain(|id, _| !unplaced.contains(id));
        return Ok(());
    }

    let cluster = view.cluster()?;
    let mut by_size: Vec<GuestId> = chosen.keys().copied().collect();
    by_size.sort_by_key(|id| cluster.guests.get(id).map(|guest| guest.memory));
    for id in &by_size[by_size.len() * 3 / 4..] {
        chosen.remove(id);
    }
    Ok(())
}

fn is_no_worse(narrowed: &PlanWithProblems, usual: &PlanWithProblems) -> bool {
    let known: BTreeSet<String> = usual.warnings.iter().flat_map(Wait::consent_keys).collect();
    let mut warnings = narrowed.warnings.iter().filter(|warning| !warning.is_transient_warning());
    narrowed.guests_in_the_way.is_empty()
        && narrowed.plan.moves.len() <= usual.plan.moves.len()
        && narrowed.nodes_without_spare.len() <= usual.nodes_without_spare.len()
        && warnings.all(|warning| warning.consent_keys().iter().all(|key| known.contains(key)))
}

/// One container for each untried node to which HA maintenance would send several at once.
fn choose_trial_containers(
    planned: &PlanWithProblems,
    chosen: &ContainerTargets,
    case: &Case,
    view: &DecisionView,
) -> Result<ContainerTargets, Wait> {
    let mut trials = ContainerTargets::new();
    let mut untried = list_nodes_untried_by_containers(case, view)?;
    untried.retain(|node| !planned.plan.ha_requests.values().any(|target| target == *node));
    if untried.is_empty() {
        return Ok(trials);
    }

    let forecast = forecast_moves_by_maintenance(&case.node, Some(case), chosen, view)?;
    for node in untried {
        let mut arriving = Vec::new();
        for (id, candidates) in planned.plan.ha.iter().filter(|(id, _)| !chosen.contains_key(id)) {
            let guest = view.listed_guest(*id)?;
            let may_go_there = forecast.as_ref().map_or(candidates.contains(node), |it| it.to.get(id) == Some(node));
            if may_go_there && guest.kind == GuestKind::Lxc && guest.power == PowerState::Running {
                arriving.push((*id, guest));
            }
        }
        if arriving.len() < 2 {
            continue;
        }

        for (id, guest) in arriving {
            if !trials.contains_key(&id) && may_request_ha_move(id, guest, node, view)? {
                trials.insert(id, [node.clone()].into());
                break;
            }
        }
    }
    Ok(trials)
}

/// Whether pitlane may ask HA to move this running container to `node`, without changing any setting of HA.
pub(crate) fn may_request_ha_move(
    id: GuestId,
    guest: &Guest,
    node: &NodeName,
    view: &DecisionView,
) -> Result<bool, Wait> {
    let ha = view.ha_status()?;
    let rules = view.ha_rules()?;
    if !is_moved_by_ha(id, ha, rules)
        || ha.is_maintenance_requested(&guest.node)
        || !would_ha_keep_guest_on(id, node, view.cluster()?, ha, rules)
        || is_guest_running_pitlane(id, view)?
    {
        return Ok(false);
    }

    let detail = view.guest_detail(id)?;
    let targets = MigrationTargets::for_drain(id, guest, detail, &guest.node, view)?;
    Ok(detail.current_power(guest.power) == PowerState::Running
        && targets.refusal_by_node(node).is_none()
        && targets.with_ha_migration().refusal_by_node(node).is_none())
}

/// What HA does when maintenance begins. By then the guests that a person has chosen are shut down, and the requested
/// containers have left.
pub(super) fn forecast_moves_by_maintenance(
    node: &NodeName,
    case: Option<&Case>,
    containers: &ContainerTargets,
    view: &DecisionView,
) -> Result<Option<HaForecast>, Wait> {
    let mut ha = Cow::Borrowed(view.ha_status()?);
    let mut cluster = Cow::Borrowed(view.cluster()?);
    for guest in case.iter().flat_map(|case| &case.guest_choices.shut_down) {
        ha.to_mut().services.remove(guest);
    }

    for (id, targets) in containers {
        let Some(target) = targets.first().filter(|_| ha.services.contains_key(id)) else { continue };
        ha.to_mut().services.entry(*id).and_modify(|service| service.node = target.clone());
        cluster.to_mut().guests.entry(*id).and_modify(|guest| guest.node = target.clone());
    }
    Ok(forecast_ha_moves(node, &cluster, &ha, view.ha_rules()?))
}
