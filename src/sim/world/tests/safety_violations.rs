//! Breaks the rules of `safety.rs` on purpose, and checks that the simulation panics.

use pitlane_model::ids::CaseId;
use pitlane_model::step::{StepId, WorkOrder};

use super::*;

fn four_node_cluster() -> SimCluster {
    SimCluster::builder(4)
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve1")
        .with_vm(104, "pve1")
        .with_ceph(1)
        .build()
}

fn switch_maintenance(world: &mut SimCluster, name: &str, state: OnOff) {
    let _ = world.set_maintenance(SimActor::Pitlane, &node_name("pve3"), &node_name(name), state);
}

#[test]
#[should_panic(expected = "pve1 is opened with guests on it")]
fn opening_a_node_with_a_running_guest_panics() {
    four_node_cluster().technician_opens_node(&node_name("pve1"));
}

#[test]
#[should_panic(expected = "pve1 is shut down with guests on it")]
fn shutting_down_a_node_with_a_running_guest_panics() {
    let _ = four_node_cluster().shut_down_node(SimActor::Pitlane, &node_name("pve2"), &node_name("pve1"));
}

#[test]
#[should_panic(expected = "PGs stop")]
fn opening_a_node_whose_osds_are_needed_panics() {
    let mut world = SimCluster::builder(3).with_ceph(1).build();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(60);
    world.technician_opens_node(&node_name("pve3"));
}

#[test]
#[should_panic(expected = "maintenance for pve1 while {NodeName(\"pve2\")} are out")]
fn taking_a_second_node_out_panics() {
    let mut world = four_node_cluster();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(60);
    switch_maintenance(&mut world, "pve1", OnOff::On);
}

#[test]
#[should_panic(expected = "noout for pve1 while")]
fn setting_noout_while_another_host_has_it_panics() {
    let mut world = four_node_cluster();
    world.human_sets_noout(&host_name("pve2"), OnOff::On);
    world.advance_secs(20);
    let _ = world.set_noout(SimActor::Pitlane, &host_name("pve1"), OnOff::On);
}

#[test]
#[should_panic(expected = "are taken")]
fn filling_a_node_beyond_its_memory_panics() {
    let mut world = SimCluster::builder(3).with_node_memory_gib(5).with_vm(101, "pve1").with_vm(102, "pve2").build();
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
#[should_panic(expected = "a human had set it")]
fn clearing_a_humans_noout_panics() {
    let mut world = four_node_cluster();
    world.human_sets_noout(&host_name("pve1"), OnOff::On);
    let _ = world.set_noout(SimActor::Pitlane, &host_name("pve1"), OnOff::On);
    let _ = world.set_noout(SimActor::Pitlane, &host_name("pve1"), OnOff::Off);
}

#[test]
#[should_panic(expected = "a human had set it")]
fn ending_a_humans_maintenance_panics() {
    let mut world = four_node_cluster();
    world.human_sets_maintenance(&node_name("pve1"), OnOff::On);
    switch_maintenance(&mut world, "pve1", OnOff::Off);
}

#[test]
#[should_panic(expected = "2 of ours run already")]
fn exceeding_the_migration_slots_of_a_target_panics() {
    let mut world = four_node_cluster();
    for id in [101, 102, 103] {
        let _ = migrate_as_pitlane(&mut world, id, "pve2");
    }
}

#[test]
#[should_panic(expected = "which is under maintenance")]
fn migrating_to_a_node_in_maintenance_panics() {
    let mut world = four_node_cluster();
    switch_maintenance(&mut world, "pve2", OnOff::On);
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
#[should_panic(expected = "which is offline")]
fn migrating_to_a_node_known_to_be_offline_panics() {
    let mut world = four_node_cluster();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(16);
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
#[should_panic(expected = "which is offline")]
fn migrating_to_a_booting_node_panics() {
    let mut world = four_node_cluster();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(600);
    world.node_boots(&node_name("pve2"));
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
#[should_panic(expected = "whose chassis is open")]
fn migrating_to_a_node_with_an_open_chassis_panics() {
    let mut world = four_node_cluster();
    world.technician_opens_node(&node_name("pve2"));
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
#[should_panic(expected = "while its chassis is open")]
fn ending_maintenance_with_an_open_chassis_panics() {
    let mut world = four_node_cluster();
    switch_maintenance(&mut world, "pve2", OnOff::On);
    world.technician_opens_node(&node_name("pve2"));
    switch_maintenance(&mut world, "pve2", OnOff::Off);
}

#[test]
#[should_panic(expected = "nobody allowed it")]
fn shutting_down_a_guest_without_permission_panics() {
    let _ =
        four_node_cluster().shut_down_guest(SimActor::Pitlane, &node_name("pve2"), &node_name("pve1"), GuestId(101));
}

#[test]
#[should_panic(expected = "two work orders for case 7")]
fn opening_a_second_work_order_for_a_case_panics() {
    let mut world = four_node_cluster();
    let order = WorkOrder { node: "pve1".into(), title: "fan".into(), body: String::new(), checklist: Vec::new() };
    let key = |n: u32| StepId::new(CaseId(7), &format!("try-{n}").into());
    let first = world.open_work_order(&key(1), CaseId(7), &order);
    assert_eq!(world.open_work_order(&key(1), CaseId(7), &order), first, "the same key is the same order");
    world.open_work_order(&key(2), CaseId(7), &order);
}

#[test]
#[should_panic(expected = "while the kill switch is pulled")]
fn acting_while_the_kill_switch_is_pulled_panics() {
    let mut world = four_node_cluster();
    world.kill_switch = true;
    let _ = migrate_as_pitlane(&mut world, 101, "pve2");
}

#[test]
fn a_failure_too_recent_to_be_seen_causes_no_violation() {
    let mut world = four_node_cluster();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(5);
    migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted, and it will fail");
    assert!(world.safety.violations.is_empty());
}

#[test]
fn human_actions_cause_no_violation() {
    let mut world = four_node_cluster();
    world.human_sets_maintenance(&node_name("pve2"), OnOff::On);
    world.human_sets_maintenance(&node_name("pve3"), OnOff::On);
    world.shut_down_node(SimActor::Human, &node_name("pve4"), &node_name("pve1")).expect("accepted");
    assert!(world.safety.violations.is_empty());
}
