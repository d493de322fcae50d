//! Whether guests outside HA may leave while HA has yet to choose the targets of its own.
//!
//! HA chooses by where the other guests run, so each of their moves may change its choice. The plan has checked only the
//! predicted choice. Here every other one has to be as good.

use std::collections::BTreeSet;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, GuestKind};
use pitlane_model::rules::NPlusOne;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::rules::capacity::has_room_for_all;
use crate::rules::ha::candidate_nodes;
use crate::rules::ha_targets::find_unfit_ha_target;
use crate::rules::target_risks::find_unaccepted_risk;
use crate::rules::targets::{find_unfit_targets, list_nodes_untried_by_containers};

pub(crate) fn is_every_choice_of_ha_safe(context: &CaseContext) -> Result<bool, Wait> {
    let CaseContext { case, view, .. } = context;
    let Phase::Draining { clearance, replanned_moves, .. } = &case.phase else { return Ok(false) };
    // The spare capacity is proved for one placement only.
    if view.rules.packing.n_plus_one == NPlusOne::Required {
        return Ok(false);
    }

    let plan = clearance.plan();
    let cluster = view.cluster()?;
    let leaving: BTreeSet<GuestId> =
        cluster.guests_on(&case.node).map(|(id, _)| *id).filter(|id| plan.ha.contains_key(id)).collect();
    let mut choices = Vec::new();
    for id in &leaving {
        let nodes = candidate_nodes(*id, &case.node, cluster, view.ha_status()?, view.ha_rules()?)?;
        if is_kept_apart_from_any(context, *id, &leaving)? || !is_each_node_sound_for(context, *id, &nodes)? {
            return Ok(false);
        }
        choices.push((*id, nodes));
    }

    let moves = if replanned_moves.is_empty() { &plan.moves } else { replanned_moves };
    let targets: BTreeSet<&NodeName> = choices.iter().flat_map(|(_, nodes)| nodes).collect();
    for target in targets {
        let by_ha = choices.iter().filter(|(_, nodes)| nodes.contains(target)).map(|(id, _)| *id);
        let by_pitlane = moves.iter().filter(|planned| planned.to == *target).map(|planned| planned.guest);
        if !has_room_for_all(target, by_ha.chain(by_pitlane), view)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// HA places one guest after the other, so another choice for the first may leave no node for the second.
fn is_kept_apart_from_any(context: &CaseContext, id: GuestId, guests: &BTreeSet<GuestId>) -> Result<bool, Wait> {
    let mut rules = context.view.ha_rules()?.guest_rules_of(id, AffinityKind::Apart);
    Ok(rules.any(|rule| rule.guests.intersection(guests).any(|other| *other != id)))
}

fn is_each_node_sound_for(context: &CaseContext, id: GuestId, nodes: &BTreeSet<NodeName>) -> Result<bool, Wait> {
    let CaseContext { case, view, .. } = context;
    let guest = view.listed_guest(id)?;
    let unfit = find_unfit_targets(Some(&case.node), view)?;
    let untried = list_nodes_untried_by_containers(case, view)?;

    for node in nodes {
        let needs_trial = guest.kind == GuestKind::Lxc && untried.contains(node);
        if needs_trial || unfit.contains_key(node) || find_unaccepted_risk(id, node, case, view)?.is_some() {
            return Ok(false);
        }
    }
    Ok(find_unfit_ha_target(id, guest, nodes, view)?.is_none())
}
