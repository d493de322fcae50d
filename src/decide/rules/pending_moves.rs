//! Guests of other cases that are planned to leave and have not yet. A plan assumes that those drains complete;
//! otherwise two plans could claim the same capacity, and a person would approve both.
//!
//! This applies only to plans that are shown and approved. The check before each move ignores these reservations: in a
//! cluster that has become too small, two drains that kept room for each other would both stall.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};

use crate::rules::capacity::targets_of_moving_guests;
use crate::rules::ha::forecast_ha_moves;
use crate::view::DecisionView;

/// The planned targets of other cases' guests. Guests bound for `leaving_node` are left out, because their drain will
/// find another target.
pub(crate) fn targets_planned_by_other_cases(
    leaving_node: &NodeName,
    view: &DecisionView,
) -> BTreeMap<GuestId, NodeName> {
    // If unknown, no drain is planned or continued either.
    let Ok(cluster) = view.cluster() else { return BTreeMap::new() };

    let mut all = BTreeMap::new();
    for case in view.state.cases.iter().filter(|case| &case.node != leaving_node) {
        let Phase::Draining { clearance, replanned_moves, .. } = &case.phase else { continue };
        let plan = clearance.plan();
        let moves = if replanned_moves.is_empty() { &plan.moves } else { replanned_moves };
        let at = |id: &GuestId, home: &NodeName| cluster.guests.get(id).is_some_and(|g| &g.node == home);
        let ours = moves.iter().filter(|m| at(&m.guest, m.from.as_ref().unwrap_or(&plan.node)));
        all.extend(ours.map(|m| (m.guest, m.to.clone())));

        // HA does not announce its targets, so count them as far as they can be predicted.
        // If unknown, no drain is planned or continued either.
        if let (false, Ok(seen), Ok(rules)) = (plan.ha.is_empty(), view.ha_status(), view.ha_rules())
            && let Some(predicted) = forecast_ha_moves(&plan.node, cluster, seen, rules)
        {
            let theirs = predicted.to.into_iter().filter(|(id, _)| plan.ha.contains_key(id));
            all.extend(theirs);
        }
    }

    // Guests that are already moving count in the capacity ledger.
    let moving = targets_of_moving_guests(view);
    all.retain(|id, to| {
        let stands = cluster.guests.get(id).is_some_and(|guest| &guest.node != leaving_node && &guest.node != to);
        stands && to != leaving_node && !moving.contains_key(id) && cluster.nodes.contains_key(to)
    });
    all
}
