//! Keeps guests off doubtful nodes as far as sound ones have room, and names the risks that remain.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::plan::Plan;
use pitlane_model::wait::{TargetRisk, TargetWait, Wait};

use super::guest_placer::{GuestPlacer, PlacedGuests};
use super::{PriorPlan, TargetScope};
use crate::rules::planner_input::{GuestDeparture, GuestPlacement};
use crate::rules::residents::guests_wanting_room;
use crate::rules::target_risks::{MoveRisk, list_move_risks};
use crate::view::DecisionView;

/// Each try runs the planner, and lets the guests that the last one left over go to their next best nodes.
const TRIES_MAX: usize = 4;

/// The risks of one guest's doubtful nodes, the gravest first. The lists compare by gravity.
type RisksByNode = BTreeMap<NodeName, Vec<TargetRisk>>;

/// Returns a placement with fewer risks, or else `first`. A running drain that has to stay within its approval takes no
/// new risk, even if a guest has no place then.
///
/// # Errors
/// Something that the planner needs is not observed.
pub(super) fn avoid_doubtful_targets(
    mut first: PlacedGuests,
    placer: &GuestPlacer,
    prior: Option<&PriorPlan>,
) -> Result<PlacedGuests, Wait> {
    let view = placer.view;
    let ours = first.request.going.iter().filter(|(_, going)| matches!(going, GuestDeparture::Ours(_)));
    let ours: BTreeSet<GuestId> = ours.map(|(id, _)| *id).collect();
    let find_risks = |id, nodes: &mut dyn Iterator<Item = &NodeName>| -> Result<RisksByNode, Wait> {
        let mut risks = list_move_risks(id, nodes, placer.node, view)?;
        risks.retain(|risk| prior.is_none_or(|prior| !risk.is_accepted_by(prior.approved)));
        Ok(group_by_node(risks))
    };

    // Most clusters have no doubtful node, so at first only the chosen targets are judged.
    let mut has_risk = false;
    for hop in first.placement.hops.iter().filter(|hop| ours.contains(&hop.guest)) {
        has_risk |= !find_risks(hop.guest, &mut [&hop.to].into_iter())?.is_empty();
    }
    let may_take_risk = prior.is_none_or(|prior| prior.within == TargetScope::Anywhere);
    if !has_risk || (may_take_risk && !first.placement.left.is_empty()) {
        return Ok(first);
    }

    let cluster = view.cluster()?;
    let others = || cluster.nodes.keys().filter(|node| *node != placer.node && cluster.is_online(node));
    let mut risks_by_guest = BTreeMap::new();
    let mut tolerated: BTreeMap<GuestId, Vec<TargetRisk>> = BTreeMap::new();
    for id in ours {
        let risks = find_risks(id, &mut others())?;
        let mildest = others().map(|node| risks.get(node).cloned().unwrap_or_default()).min();
        tolerated.insert(id, mildest.filter(|_| may_take_risk).unwrap_or_default());
        risks_by_guest.insert(id, risks);
    }

    for _ in 0..TRIES_MAX {
        let mut request = first.request.clone();
        for (id, risks) in &risks_by_guest {
            for (node, _) in risks.iter().filter(|(_, risks)| **risks > tolerated[id]) {
                let lost = request.lost.entry(*id).or_default();
                lost.entry(node.clone()).or_insert_with(|| "it is doubtful, and nobody has accepted that".to_owned());
            }
        }

        let mut sounder = placer.place(request)?;
        first.guests_to_read.extend(&sounder.guests_to_read);
        let wanting = guests_wanting_room(&sounder.placement, view);
        if !may_take_risk || wanting.is_empty() {
            sounder.guests_to_read = first.guests_to_read;
            return Ok(sounder);
        }

        let mut is_relaxed = false;
        for (id, limit) in tolerated.iter_mut().filter(|(id, _)| wanting.contains(id)) {
            if let Some(next) = risks_by_guest[id].values().filter(|risks| *risks > limit).min() {
                limit.clone_from(next);
                is_relaxed = true;
            }
        }
        if !is_relaxed {
            break;
        }
    }
    Ok(first)
}

fn group_by_node(mut risks: Vec<MoveRisk>) -> RisksByNode {
    risks.sort_by_key(|found| std::cmp::Reverse(found.risk));
    let mut by_node = RisksByNode::new();
    for found in risks {
        by_node.entry(found.node).or_default().push(found.risk);
    }
    by_node
}

/// One warning for each risk of a node. A guest of HA has the risks of every node that HA may choose.
///
/// # Errors
/// The cluster or the faults are not observed.
pub(super) fn warn_of_risks(
    placement: &GuestPlacement,
    going: &BTreeMap<GuestId, GuestDeparture>,
    plan: &Plan,
    view: &DecisionView,
) -> Result<Vec<Wait>, Wait> {
    let mut guests_by_risk: BTreeMap<_, BTreeSet<GuestId>> = BTreeMap::new();
    for hop in &placement.hops {
        let nodes = match (going.get(&hop.guest), plan.ha.get(&hop.guest)) {
            (_, Some(candidates)) if view.ha_rules()?.doubts.contains_key(&hop.guest) => candidates.iter().collect(),
            (Some(GuestDeparture::Ha(nodes)), _) => nodes.iter().collect(),
            _ => vec![&hop.to],
        };
        let risks = list_move_risks(hop.guest, nodes, &plan.node, view)?.into_iter().filter(MoveRisk::needs_consent);
        for MoveRisk { guest, node, risk, why, help } in risks {
            guests_by_risk.entry((node, risk, why, help)).or_default().insert(guest);
        }
    }

    let warnings = guests_by_risk.into_iter().map(|((node, risk, why, help), guests)| {
        TargetWait::TargetAtRisk { node, guests: guests.into_iter().collect(), risk, why, help }.into()
    });
    Ok(warnings.collect())
}
