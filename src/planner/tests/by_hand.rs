//! Small clusters whose results were worked out by hand.

use super::super::instance::{
    MBIT_PER_MIB, PlanKind, PlannerAffinityKind, PlannerInstance, PlannerMoveMethod, PlannerNPlusOne, PlannerNodeRole,
};
use super::super::{
    HaMoveModel, MoveAdmission, PlanViolation, PlannerOptions, PlannerResult, UnplacedReason, check_plan,
    plan_duration_lower_bound_secs, plan_moves, plan_with_stable_targets,
};
use super::{live_guest, quick_options, strict_rule, test_instance};

fn plan_with_quick_search(inst: &PlannerInstance) -> PlannerResult {
    plan_moves(inst, &quick_options()).expect("the check agrees")
}

fn target_node_of(plan: &PlannerResult, guest: usize) -> Option<usize> {
    plan.moves.iter().find(|m| m.guest == guest).map(|m| m.to)
}

#[test]
fn one_guest_takes_what_the_model_says() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 10_000)]);
    inst.guests[0].dirty = 2000.0;
    let plan = plan_with_quick_search(&inst);
    let secs = 3.0 + 10_000.0 * MBIT_PER_MIB / 6000.0;
    assert!((plan.forecast.makespan - secs).abs() < 0.01, "{:?}", plan.forecast);
    assert!((plan_duration_lower_bound_secs(&inst, |_| true) - secs).abs() < 0.01);
}

#[test]
fn two_guests_go_to_different_nodes_and_share_the_bandwidth() {
    let inst = test_instance(3, vec![live_guest("x", 0, 10_000), live_guest("y", 0, 10_000)]);
    let plan = plan_with_quick_search(&inst);
    assert_ne!(target_node_of(&plan, 0), target_node_of(&plan, 1), "evenly");
    assert!((plan.forecast.makespan - (3.0 + 10_000.0 * MBIT_PER_MIB / 5000.0)).abs() < 0.02);
}

#[test]
fn a_local_disk_goes_where_there_is_room_for_it() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 10_000), live_guest("w", 2, 50_000)]);
    inst.guests[0].disks = vec![(1, 4000)];
    inst.nodes[1].storages[1].1 = Some(4000);
    assert_eq!(target_node_of(&plan_with_quick_search(&inst), 0), Some(1), "it just fits on the emptier node");
    inst.nodes[1].storages[1].1 = Some(3999);
    assert_eq!(target_node_of(&plan_with_quick_search(&inst), 0), Some(2));
}

/// The planner sorts nodes by name, but its result must use their original indices.
#[test]
fn a_refusal_names_the_right_node() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 60_000), live_guest("z", 1, 90_000)]);
    for (node, id) in inst.nodes.iter_mut().zip(["n9", "n5", "n1"]) {
        node.id = id.to_owned();
    }
    inst.nodes[2].role = PlannerNodeRole::Closed;
    let mut why = plan_with_quick_search(&inst).left[0].blockers.clone();
    why.sort_unstable_by_key(|(node, _)| *node);
    assert_eq!(why, [(1, UnplacedReason::Memory), (2, UnplacedReason::NodeClosed)]);
}

#[test]
fn a_guest_that_writes_much_is_not_slowed_down() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 10_000), live_guest("y", 0, 10_000)]);
    inst.guests[0].dirty = 4500.0;
    let plan = plan_with_quick_search(&inst);
    assert_eq!(plan.forecast.throttled, 0.0);
    assert!(plan.guard_dirty);
}

#[test]
fn residents_make_room_and_the_guest_waits_for_them() {
    let inst =
        test_instance(3, vec![live_guest("x", 0, 60_000), live_guest("z", 1, 45_000), live_guest("w", 2, 50_000)]);
    let plan = plan_with_quick_search(&inst);
    assert!(plan.left.is_empty());
    assert_eq!(plan.forecast.made_room, 1);
    let x = plan.moves.iter().find(|m| m.guest == 0).expect("x moves");
    assert_eq!(x.after.len(), 1, "it waits for the resident by name");
    for admission in [MoveAdmission::Guarded, MoveAdmission::Unguarded] {
        assert_eq!(check_plan(&inst, &plan, admission).violations, []);
    }
}

#[test]
fn the_check_rejects_a_plan_without_its_dependencies() {
    let inst =
        test_instance(3, vec![live_guest("x", 0, 60_000), live_guest("z", 1, 45_000), live_guest("w", 2, 50_000)]);
    let mut plan = plan_with_quick_search(&inst);
    plan.moves.iter_mut().for_each(|m| m.after.clear());
    let why = check_plan(&inst, &plan, MoveAdmission::Unguarded).violations;
    assert!(matches!(why[..], [PlanViolation::Refused { guest: 0, why: UnplacedReason::Memory, .. }]), "{why:?}");
}

#[test]
fn what_fits_nowhere_stays_and_every_node_is_named() {
    let mut inst =
        test_instance(3, vec![live_guest("x", 0, 60_000), live_guest("z", 1, 50_000), live_guest("w", 2, 50_000)]);
    inst.guests[1].way = PlannerMoveMethod::No;
    inst.guests[2].way = PlannerMoveMethod::No;
    let plan = plan_with_quick_search(&inst);
    assert!(plan.moves.is_empty());
    assert_eq!(plan.left[0].blockers, [(1, UnplacedReason::Memory), (2, UnplacedReason::Memory)]);
    let mut silent = plan.clone();
    silent.left.clear();
    let violations = check_plan(&inst, &silent, MoveAdmission::Guarded).violations;
    assert_eq!(violations, [PlanViolation::Undeclared { guest: 0 }]);
}

#[test]
fn one_large_guest_stays_rather_than_two_small_ones() {
    let all = vec![
        live_guest("large", 0, 40_000),
        live_guest("a", 0, 30_000),
        live_guest("b", 0, 25_000),
        live_guest("r", 1, 40_000),
    ];
    let mut inst = test_instance(2, all);
    inst.guests[3].way = PlannerMoveMethod::No;
    let plan = plan_with_quick_search(&inst);
    assert_eq!(plan.left.iter().map(|l| l.guest).collect::<Vec<_>>(), [0]);
}

#[test]
fn those_kept_apart_are_apart_and_wait_for_the_one_that_leaves() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 1000), live_guest("y", 1, 1000), live_guest("z", 2, 1000)]);
    inst.rules.push(strict_rule(PlannerAffinityKind::Apart, &[0, 1, 2]));
    let plan = plan_with_quick_search(&inst);
    assert!(plan.moves.is_empty(), "there is no third node");
    assert_eq!(plan.left[0].why, UnplacedReason::Apart);
}

#[test]
fn those_that_belong_together_go_together_or_stay() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 1000), live_guest("y", 0, 2000)]);
    inst.rules.push(strict_rule(PlannerAffinityKind::Together, &[0, 1]));
    let plan = plan_with_quick_search(&inst);
    assert_eq!(target_node_of(&plan, 0), target_node_of(&plan, 1));
    inst.guests[1].way = PlannerMoveMethod::No;
    let plan = plan_with_quick_search(&inst);
    assert_eq!(plan.left.len(), 2, "one cannot, so neither does");
    inst.guests[1].may_stop = true;
    let plan = plan_with_quick_search(&inst);
    assert_eq!((plan.stops.as_slice(), plan.moves.len()), ([1].as_slice(), 1), "one is shut down, one moves");
}

/// Guest `z` must stay together with guest `i`, which cannot move. Guest `i` is not shut down, because its node is not
/// being drained. So `z` cannot move to make room.
#[test]
fn a_resident_is_not_parted_from_one_that_cannot_move() {
    let all = [("x", 0, 60_000), ("z", 1, 45_000), ("i", 1, 1000), ("w", 2, 50_000)];
    let mut inst = test_instance(3, all.map(|(id, node, memory)| live_guest(id, node, memory)).to_vec());
    inst.guests[2].way = PlannerMoveMethod::No;
    inst.guests[2].may_stop = true;
    inst.guests[3].way = PlannerMoveMethod::No;
    assert_eq!(target_node_of(&plan_with_quick_search(&inst), 1), Some(2), "it makes room where nothing holds it");
    inst.rules = vec![strict_rule(PlannerAffinityKind::Together, &[1, 2])];
    let plan = plan_with_quick_search(&inst);
    assert!(plan.moves.is_empty(), "{:?}", plan.moves);
    assert_eq!(plan.left.iter().map(|left| left.guest).collect::<Vec<_>>(), [0]);
}

/// One guest of a group is returning to its home node. The other has no home node, and follows it.
#[test]
fn a_guest_follows_its_moving_partner() {
    let mut inst = test_instance(3, vec![live_guest("x", 1, 10_000), live_guest("y", 1, 10_000)]);
    inst.kind = PlanKind::Return;
    inst.nodes[0].role = PlannerNodeRole::Open;
    inst.guests[0].home = Some(0);
    inst.rules = vec![strict_rule(PlannerAffinityKind::Together, &[0, 1])];
    let options = PlannerOptions { running: vec![(0, 0)], ..quick_options() };
    let after = plan_moves(&inst, &options).expect("the check agrees");
    assert_eq!((target_node_of(&after, 0), target_node_of(&after, 1)), (Some(0), Some(0)));
    // The second guest may not move to its partner's target, so it stays where it is. The running move has already
    // split the group.
    inst.guests[1].allowed = Some(vec![1, 2]);
    let parted = plan_moves(&inst, &options).expect("the check agrees");
    assert_eq!(target_node_of(&parted, 1), None);
}

#[test]
fn n_plus_one_reserves_a_gap_where_even_spreading_leaves_none() {
    let big = |id: &str, node| live_guest(id, node, 50_000);
    let mut all = vec![big("b1", 1), big("b2", 2), big("b3", 3), big("b4", 4)];
    for i in 0..4 {
        let mut small = live_guest(&format!("s{i}"), 0, 10_000);
        small.ha = false;
        all.push(small);
    }
    for (at, guest) in all.iter_mut().enumerate() {
        guest.ha = at < 4;
    }
    let mut inst = test_instance(5, all);
    inst.nodes.iter_mut().for_each(|node| node.memory = 105_000);
    inst.params.n_plus_one = PlannerNPlusOne::Required;
    let plan = plan_with_quick_search(&inst);
    assert_eq!((plan.left.len(), plan.forecast.n_plus_one_fails), (0, 0));
    inst.params.n_plus_one = PlannerNPlusOne::Off;
    assert!(plan_with_quick_search(&inst).forecast.n_plus_one_fails > 0, "the trap is one");
}

#[test]
fn closed_nodes_and_lists_of_allowed_nodes_are_respected() {
    let mut inst = test_instance(4, vec![live_guest("x", 0, 1000), live_guest("y", 0, 1000)]);
    inst.nodes[1].role = PlannerNodeRole::Closed;
    inst.guests[0].allowed = Some(vec![0, 3]);
    let plan = plan_with_quick_search(&inst);
    assert_eq!((target_node_of(&plan, 0), target_node_of(&plan, 1)), (Some(3), Some(2)));
}

#[test]
fn a_newcomer_makes_room_for_a_returning_guest() {
    let mut inst = test_instance(3, vec![live_guest("x", 1, 60_000), live_guest("new", 0, 50_000)]);
    inst.kind = PlanKind::Return;
    inst.nodes[0].role = PlannerNodeRole::Open;
    inst.guests[0].home = Some(0);
    let plan = plan_with_quick_search(&inst);
    assert_eq!(target_node_of(&plan, 0), Some(0));
    assert_eq!(plan.forecast.made_room, 1);
}

#[test]
fn the_canary_is_the_smallest_non_ha_guest_and_moves_alone() {
    let mut inst = test_instance(3, vec![live_guest("x", 0, 9000), live_guest("y", 0, 5000), live_guest("z", 0, 1000)]);
    inst.guests[1].ha = false;
    inst.guests[0].ha = false;
    let options = PlannerOptions { canary: true, ..quick_options() };
    let planned = plan_moves(&inst, &options).expect("a plan");
    assert_eq!(planned.canary, Some(1));
    let ends = planned.moves[0].ends;
    assert!(planned.moves[0].guest == 1 && planned.moves[1..].iter().all(|m| m.starts >= ends && m.wave == 1));
    inst.guests.iter_mut().for_each(|g| g.ha = true);
    assert_eq!(plan_moves(&inst, &options).expect("a plan").canary, None, "it says that there is none");
}

#[test]
fn a_running_move_is_waited_for_and_counts_on_both_nodes() {
    let mut inst =
        test_instance(3, vec![live_guest("x", 0, 60_000), live_guest("y", 0, 60_000), live_guest("z", 1, 30_000)]);
    inst.params.slots_out = 1;
    let options = PlannerOptions { running: vec![(0, 2)], ..quick_options() };
    let plan = plan_moves(&inst, &options).expect("a plan");
    assert!(plan.moves[0].running && plan.moves[0].guest == 0 && plan.moves[0].to == 2);
    let y = plan.moves.iter().find(|m| m.guest == 1).expect("y moves");
    assert_eq!(y.to, 1);
    assert!(y.starts >= plan.moves[0].ends, "there is one slot");
}

#[test]
fn an_earlier_plan_is_kept_although_another_would_be_more_even() {
    let inst = test_instance(3, vec![live_guest("x", 0, 10_000), live_guest("y", 0, 10_000)]);
    let keep = vec![(0, 1), (1, 1)];
    let plan = plan_moves(&inst, &PlannerOptions { keep, ..quick_options() }).expect("a plan");
    assert_eq!((target_node_of(&plan, 0), target_node_of(&plan, 1)), (Some(1), Some(1)));
}

#[test]
fn guests_that_could_not_restart_after_a_node_loss_are_named() {
    // Two nodes remain, each with an HA guest that does not fit on the other.
    let mut inst =
        test_instance(3, vec![live_guest("a", 1, 70_000), live_guest("b", 2, 40_000), live_guest("x", 0, 5_000)]);
    inst.params.n_plus_one = PlannerNPlusOne::Preferred;
    inst.guests[2].ha = false;
    let plan = plan_with_quick_search(&inst);
    assert!(plan.left.is_empty());
    assert_eq!(plan.fragile, vec![(1, vec![0]), (2, vec![1])]);
    inst.guests[1].memory = 20_000;
    inst.guests[0].memory = 60_000;
    assert_eq!(plan_with_quick_search(&inst).fragile, vec![]);
}

#[test]
fn ha_moves_run_after_the_canary_and_in_parallel_with_the_rest() {
    let mut inst =
        test_instance(3, vec![live_guest("h", 0, 9_000), live_guest("o", 0, 5_000), live_guest("c", 0, 1_000)]);
    inst.guests[1].ha = false;
    inst.guests[2].ha = false;
    let ha_moves = HaMoveModel { guests: vec![0], workers: 4, delay: 25.0, pause: 1.5, confirm_secs: 12.5 };
    let plan = plan_moves(&inst, &PlannerOptions { canary: true, ha_moves, ..quick_options() }).expect("a plan");
    let of = |guest: usize| plan.moves.iter().find(|m| m.guest == guest).expect("it moves");
    assert_eq!(plan.canary, Some(2));
    assert!(of(0).starts >= of(2).ends + 25.0, "it has to be told, and that takes its time");
    assert_eq!(of(1).starts, of(0).starts, "while theirs are only asked for, ours find free slots");
    assert!((plan.forecast.makespan - (of(0).ends + 12.5).max(of(1).ends)).abs() < 0.01);
}

#[test]
fn targets_do_not_depend_on_measured_values() {
    let placing = test_instance(5, (0..12).map(|i| live_guest(&format!("g{i:02}"), 0, 3_000 + 700 * i)).collect());
    let mut timing = placing.clone();
    timing.guests.iter_mut().enumerate().for_each(|(i, g)| {
        g.used = 90.0 * i as f64;
        g.dirty = 50.0 * i as f64;
    });
    let targets = |timing: &PlannerInstance| {
        let plan = plan_with_stable_targets(&placing, timing, &quick_options()).expect("a plan");
        plan.moves.iter().map(|m| (m.guest, m.to)).collect::<std::collections::BTreeMap<_, _>>()
    };
    assert_eq!(targets(&placing), targets(&timing));
}
