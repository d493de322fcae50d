//! Sorts the input by name, so that its order does not affect the plan.

use super::instance::{NodeIndex, PlannerInstance};
use super::outcome::{PlannedMove, PlannerResult, UnplacedGuest};
use super::{InvalidPlan, PlannerOptions};

/// Plans with nodes and guests sorted by name, and maps the result back to their original indices.
pub(crate) fn plan_in_name_order(
    inst: &PlannerInstance,
    options: &PlannerOptions,
    planner: impl Fn(&PlannerInstance, &PlannerOptions) -> Result<PlannerResult, InvalidPlan>,
) -> Result<PlannerResult, InvalidPlan> {
    let nodes = indices_sorted_by_name(inst.nodes.len(), |at| &inst.nodes[at].id);
    let guests = indices_sorted_by_name(inst.guests.len(), |at| &inst.guests[at].id);
    if nodes.is_sorted() && guests.is_sorted() {
        return planner(inst, options);
    }
    let node_to = inverse_permutation(&nodes);
    let guest_to = inverse_permutation(&guests);
    let there = |all: &[NodeIndex]| {
        let mut all: Vec<NodeIndex> = all.iter().map(|at| node_to[*at]).collect();
        all.sort_unstable();
        all
    };
    let mut sorted = inst.clone();
    sorted.nodes = nodes.iter().map(|at| inst.nodes[*at].clone()).collect();
    sorted.guests = guests.iter().map(|at| inst.guests[*at].clone()).collect();
    for guest in &mut sorted.guests {
        guest.node = node_to[guest.node];
        guest.home = guest.home.map(|home| node_to[home]);
        guest.allowed = guest.allowed.as_deref().map(there);
        guest.restarts = guest.restarts.as_deref().map(there);
        guest.prefer = there(&guest.prefer);
    }
    for rule in &mut sorted.rules {
        rule.guests = rule.guests.iter().map(|at| guest_to[*at]).collect();
        rule.guests.sort_unstable();
    }
    let mut ha_moves = options.ha_moves.clone();
    ha_moves.guests.iter_mut().for_each(|at| *at = guest_to[*at]);
    ha_moves.guests.sort_unstable();
    let pairs = |all: &[(usize, usize)]| {
        let mut all: Vec<_> = all.iter().map(|(g, n)| (guest_to[*g], node_to[*n])).collect();
        all.sort_unstable();
        all
    };
    let mut done: Vec<usize> = options.done.iter().map(|at| guest_to[*at]).collect();
    done.sort_unstable();
    let running = pairs(&options.running);
    let keep = pairs(&options.keep);
    let sorted_wishes = PlannerOptions { done, running, keep, ha_moves, ..options.clone() };
    let planned = planner(&sorted, &sorted_wishes)?;
    let back = |all: Vec<usize>| all.into_iter().map(|at| guests[at]).collect::<Vec<_>>();
    let moves = planned.moves.into_iter().map(|m| PlannedMove {
        guest: guests[m.guest],
        to: nodes[m.to],
        after: back(m.after),
        ..m
    });
    let left = planned.left.into_iter().map(|left| UnplacedGuest {
        guest: guests[left.guest],
        blockers: left.blockers.into_iter().map(|(node, why)| (nodes[node], why)).collect(),
        ..left
    });
    let fragile = planned.fragile.into_iter().map(|(node, lost)| (nodes[node], back(lost)));
    Ok(PlannerResult {
        fragile: fragile.collect(),
        moves: moves.collect(),
        stops: back(planned.stops),
        left: left.collect(),
        canary: planned.canary.map(|at| guests[at]),
        ..planned
    })
}

fn indices_sorted_by_name<'a>(count: usize, name_of_index: impl Fn(usize) -> &'a String) -> Vec<usize> {
    let mut all: Vec<usize> = (0..count).collect();
    all.sort_by(|a, b| name_of_index(*a).cmp(name_of_index(*b)));
    all
}

fn inverse_permutation(order: &[usize]) -> Vec<usize> {
    let mut inverse = vec![0; order.len()];
    for (new, old) in order.iter().enumerate() {
        inverse[*old] = new;
    }
    inverse
}
