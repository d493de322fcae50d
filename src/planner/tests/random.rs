//! On random clusters, plans are safe, do not depend on the input's order, and do not repeat finished moves.

#[cfg(test)]
use proptest::prelude::*;

use super::super::instance::{
    PlanKind, PlannerAffinityKind, PlannerAffinityRule, PlannerInstance, PlannerMoveMethod, PlannerNPlusOne,
};
use super::super::{MoveAdmission, PlannerOptions, PlannerResult, check_plan, plan_moves};
use super::{live_guest, quick_options, strict_rule, test_instance};

/// The random values for one guest: node, size, kind and flags.
type GuestSeed = (usize, i64, u8, u8);

fn arbitrary_instance() -> impl Strategy<Value = PlannerInstance> {
    let guests = proptest::collection::vec((0..7_usize, 1..40_i64, any::<u8>(), any::<u8>()), 4..40);
    let rules = proptest::collection::vec((any::<bool>(), any::<u8>(), any::<u8>(), any::<u8>()), 0..5);
    (3..7_usize, guests, rules, 0..3_u8, any::<bool>())
        .prop_map(|(nodes, guests, rules, n1, back)| build_instance(nodes, &guests, &rules, n1, back))
}

fn build_instance(
    node_count: usize,
    guest_seeds: &[GuestSeed],
    rule_seeds: &[(bool, u8, u8, u8)],
    n_plus_one_choice: u8,
    is_return: bool,
) -> PlannerInstance {
    let mut used = vec![0_i64; node_count];
    let mut all = Vec::new();
    for (i, (at, size, kind, flags)) in guest_seeds.iter().enumerate() {
        let node = at % node_count;
        let mut one = live_guest(&format!("g{i:03}"), node, size * 1024);
        // Do not overfill a node at the start, because no plan could fix that.
        if used[node] + one.memory > 97_000 {
            continue;
        }
        used[node] += one.memory;
        one.used = one.memory as f64 * 0.8;
        one.dirty = f64::from(flags % 16) * 60.0;
        one.ha = flags & 1 == 0;
        match kind % 12 {
            0 => {
                one.way = PlannerMoveMethod::Offline;
                one.running = false;
                one.dirty = 0.0;
            }
            1 => {
                one.way = PlannerMoveMethod::Restart;
                one.dirty = 0.0;
            }
            2 => one.disks = vec![(1, 4000)],
            3 => one.allowed = Some((0..node_count).filter(|n| n % 2 == usize::from(flags & 2) / 2).collect()),
            4 if flags & 4 == 0 => {
                one.way = PlannerMoveMethod::No;
                one.may_stop = flags & 8 == 0;
            }
            _ => {}
        }
        one.restarts.clone_from(&one.allowed);
        all.push(one);
    }
    let mut inst = test_instance(node_count, all);
    inst.params.n_plus_one =
        [PlannerNPlusOne::Off, PlannerNPlusOne::Preferred, PlannerNPlusOne::Required][usize::from(n_plus_one_choice)];
    let n = inst.guests.len();
    for (together, a, b, c) in rule_seeds {
        let mut guests: Vec<usize> = [a, b, c].iter().map(|x| usize::from(**x) % n).collect();
        guests.sort_unstable();
        guests.dedup();
        let node = |g: &usize| inst.guests[*g].node;
        let apart = guests.iter().enumerate().all(|(i, g)| guests[..i].iter().all(|o| node(o) != node(g)));
        let rested = guests.len() > 1;
        if *together && rested {
            inst.rules.push(strict_rule(PlannerAffinityKind::Together, &guests));
        } else if apart && rested {
            inst.rules.push(strict_rule(PlannerAffinityKind::Apart, &guests));
        }
    }
    if is_return {
        inst.kind = PlanKind::Return;
        inst.nodes[0].role = super::PlannerNodeRole::Open;
        let away =
            inst.guests.iter_mut().filter(|g| g.node != 0 && g.memory < 20_000 && g.way != PlannerMoveMethod::No);
        away.step_by(2).for_each(|g| g.home = Some(0));
    }
    inst
}

fn plan_or_panic(inst: &PlannerInstance, options: &PlannerOptions) -> PlannerResult {
    plan_moves(inst, options)
        .unwrap_or_else(|refused| panic!("{refused}\n{:?}\n{:?}", inst.rules, describe_guests(inst)))
}

/// A summary of the guests, for failure messages.
fn describe_guests(inst: &PlannerInstance) -> Vec<String> {
    let line = |(at, g): (usize, &super::PlannerGuest)| {
        let flags = (g.way, g.running, g.may_stop, g.home, &g.allowed);
        format!("#{at} on {} {} MiB {flags:?}", g.node, g.memory)
    };
    inst.guests.iter().enumerate().map(line).collect()
}

/// The same cluster with its nodes and guests in reverse order.
fn reversed_instance(inst: &PlannerInstance) -> PlannerInstance {
    let nodes = inst.nodes.len();
    let guests = inst.guests.len();
    let node = |at: usize| nodes - 1 - at;
    let mut other = inst.clone();
    other.nodes.reverse();
    other.guests.reverse();
    for guest in &mut other.guests {
        guest.node = node(guest.node);
        guest.home = guest.home.map(node);
        if let Some(allowed) = &mut guest.allowed {
            allowed.iter_mut().for_each(|at| *at = node(*at));
            allowed.reverse();
        }
        guest.restarts.clone_from(&guest.allowed);
    }
    for rule in &mut other.rules {
        rule.guests.iter_mut().for_each(|at| *at = guests - 1 - *at);
    }
    other
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, ..ProptestConfig::default() })]

    #[test]
    fn a_plan_is_safe_guarded_and_blind(inst in arbitrary_instance()) {
        let plan = plan_or_panic(&inst, &quick_options());
        for admission in [MoveAdmission::Guarded, MoveAdmission::Unguarded] {
            let checked = check_plan(&inst, &plan, admission);
            prop_assert_eq!(&checked.violations, &[]);
            prop_assert!((checked.makespan - plan.forecast.makespan).abs() < 0.05);
        }
        let leavers = inst.guests_to_move().count();
        let moved = plan.moves.iter().filter(|m| inst.must_move(m.guest)).count();
        prop_assert_eq!(leavers, moved + plan.left.len() + plan.stops.len());
    }

    #[test]
    fn who_is_written_down_first_makes_no_difference(inst in arbitrary_instance()) {
        let one = plan_or_panic(&inst, &quick_options());
        let two = plan_or_panic(&reversed_instance(&inst), &quick_options());
        prop_assert_eq!(one.left.len(), two.left.len());
        prop_assert!((one.forecast.makespan - two.forecast.makespan).abs() <= 0.01 * one.forecast.makespan);
    }

    #[test]
    fn planning_again_keeps_what_is_done_and_under_way(inst in arbitrary_instance(), done in 0..20_usize) {
        let first = plan_or_panic(&inst, &quick_options());
        let mut by_end: Vec<_> = first.moves.iter().collect();
        by_end.sort_by(|a, b| a.ends.total_cmp(&b.ends));
        let done = done.min(by_end.len());
        let now = done.checked_sub(1).map_or(0.0, |last| by_end[last].ends);
        let mut later = inst.clone();
        let mut wishes = quick_options();
        for m in &first.moves {
            if m.ends <= now {
                later.guests[m.guest].node = m.to;
                wishes.done.push(m.guest);
            } else if m.starts < now {
                wishes.running.push((m.guest, m.to));
            } else {
                wishes.keep.push((m.guest, m.to));
            }
        }
        let again = plan_or_panic(&later, &wishes);
        prop_assert!(again.moves.iter().all(|m| !wishes.done.contains(&m.guest)), "{:?}", again.moves);
        for (guest, to) in &wishes.running {
            prop_assert!(again.moves.iter().any(|m| m.running && m.guest == *guest && m.to == *to));
        }
        // The second plan may leave more guests behind than the first in two situations. If N+1 is required, which
        // guests stay depends on where planning starts. Also, a move that made room may have reunited a keep-together
        // group, whose rule is enforced from then on.
        let strict = inst.params.n_plus_one == PlannerNPlusOne::Required;
        let whole = |of: &PlannerInstance, rule: &PlannerAffinityRule| rule.guests.windows(2).all(|w| of.guests[w[0]].node == of.guests[w[1]].node);
        let bound_anew = inst.rules.iter().any(|rule| whole(&later, rule) && !whole(&inst, rule));
        // When a return is planned again halfway through, one more guest may find its target full. This happens in
        // about one of a hundred runs of this test.
        let more = usize::from(inst.kind == PlanKind::Return);
        prop_assert!(strict || bound_anew || again.left.len() <= first.left.len() + more);
    }
}
