use pitlane_model::observed::{AffinityKind, HaNodeState, LrmMode};

use super::*;
use crate::world::ha::{SimHaService, SimHaServiceState};

fn ha_cluster() -> SimCluster {
    SimCluster::builder(3)
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve2")
        .with_ha_guests(&[101, 103])
        .build()
}

fn switch_maintenance(world: &mut SimCluster, name: &str, state: OnOff) {
    world.set_maintenance(SimActor::Pitlane, &node_name("pve3"), &node_name(name), state).expect("accepted");
}

fn ha_service(world: &SimCluster, id: u32) -> &SimHaService {
    &world.ha.services[&GuestId(id)]
}

#[test]
fn maintenance_drains_ha_guests_with_the_measured_delays_and_brings_them_home() {
    let mut world = ha_cluster();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    let mode =
        advance_and_count_secs_until(&mut world, 30, |w| w.ha.nodes[&node_name("pve1")].mode == LrmMode::Maintenance);
    assert!((1..=15).contains(&mode), "mode after {mode} s");
    let state = mode
        + advance_and_count_secs_until(&mut world, 30, |w| {
            w.ha.nodes[&node_name("pve1")].state == HaNodeState::Maintenance
        });
    assert!((10..=25).contains(&state), "state after {state} s");
    assert_eq!(node_of_guest(&world, 101), "pve1", "nothing moved before");
    let left = state + advance_and_count_secs_until(&mut world, 60, |w| node_of_guest(w, 101) != "pve1");
    assert!((20..=60).contains(&left), "left after {left} s");
    world.advance_secs(60);
    assert_eq!(node_of_guest(&world, 102), "pve1", "guests without HA stay");
    assert_eq!(ha_service(&world, 101).maintenance_node, Some(node_name("pve1")));
    switch_maintenance(&mut world, "pve1", OnOff::Off);
    let home = advance_and_count_secs_until(&mut world, 90, |w| {
        node_of_guest(w, 101) == "pve1" && ha_service(w, 101).node == node_name("pve1")
    });
    assert!((15..=60).contains(&home), "home after {home} s");
    assert_eq!(world.ha.nodes[&node_name("pve1")].state, HaNodeState::Online);
}

#[test]
fn ending_maintenance_lets_a_running_migration_finish_and_then_fails_back() {
    let mut world =
        SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 20 * GIB).with_ha_guests(&[101]).build();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    advance_and_count_secs_until(&mut world, 60, |w| w.running_migration(GuestId(101)).is_some());
    switch_maintenance(&mut world, "pve1", OnOff::Off);
    advance_and_count_secs_until(&mut world, 120, |w| node_of_guest(w, 101) != "pve1");
    advance_and_count_secs_until(&mut world, 180, |w| {
        node_of_guest(w, 101) == "pve1" && w.running_migration(GuestId(101)).is_none()
    });
}

#[test]
fn a_stuck_guest_is_tried_again_and_again_with_new_tasks() {
    let mut world = SimCluster::builder(3)
        .with_guest(101, "pve1", |g| g.local_cdrom = Some("local:iso/x.iso".into()))
        .with_ha_guests(&[101])
        .build();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    world.advance_secs(380);
    let tries = world.tasks.iter().filter(|t| t.kind == "qmigrate").count();
    assert!((12..=30).contains(&tries), "{tries} tries in 380 s");
    assert!(world.tasks.iter().all(|t| t.user_id() == "root@pam"));
}

#[test]
fn a_guest_without_a_candidate_node_stays_and_nothing_is_logged() {
    let strict = SimCluster::builder(3).with_vm(101, "pve1").with_ha_guests(&[101]).with_node_affinity_rule(
        "r",
        &[101],
        &[("pve1", 1)],
        true,
    );
    // A rule that is not strict falls back only when none of its nodes is online.
    let soft = SimCluster::builder(3)
        .with_vm(101, "pve2")
        .with_vm(102, "pve3")
        .with_ha_guests(&[101, 102])
        .with_node_affinity_rule("r", &[101], &[("pve2", 1), ("pve3", 1)], false)
        .with_guest_affinity_rule("apart", AffinityKind::Apart, &[101, 102]);
    for (mut world, from) in [(strict.build(), "pve1"), (soft.build(), "pve2")] {
        switch_maintenance(&mut world, from, OnOff::On);
        world.advance_secs(300);
        assert_eq!((node_of_guest(&world, 101), ha_service(&world, 101).state), (from, SimHaServiceState::Started));
        assert!(world.tasks.is_empty() && world.ha.log.is_empty());
    }
}

#[test]
fn hamigrate_is_ok_at_once_and_towards_a_dead_node_nothing_moves() {
    let mut world = ha_cluster();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(30);
    let upid = world
        .request_migration(SimActor::Human, &node_name("pve3"), &migrate_call(&world, 101, "pve2"))
        .expect("accepted");
    assert!(upid.0.contains(":hamigrate:101:"));
    world.advance_secs(60);
    assert_eq!((task_status(&world, &upid).as_str(), node_of_guest(&world, 101)), ("OK", "pve1"));
    assert!(world.ha.log[0].contains("node not online"));
}

#[test]
fn a_commanded_migration_runs_as_a_second_task_and_sets_no_maintenance_node() {
    let mut world = ha_cluster();
    switch_maintenance(&mut world, "pve3", OnOff::On);
    world.advance_secs(60);
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    advance_and_count_secs_until(&mut world, 10, |w| task_status(w, &upid) == "OK");
    assert_eq!(node_of_guest(&world, 101), "pve1", "the task's end means nothing");
    advance_and_count_secs_until(&mut world, 60, |w| node_of_guest(w, 101) == "pve2");
    assert_eq!(ha_service(&world, 101).maintenance_node, None);
}

fn cluster_with_preference(release: &str) -> SimCluster {
    let mut world = SimCluster::builder(3)
        .with_vm(101, "pve1")
        .with_ha_guests(&[101])
        .with_node_affinity_rule("r", &[101], &[("pve1", 2), ("pve2", 1)], false)
        .build();
    world.nodes.values_mut().for_each(|node| node.version = release.to_owned());
    world
}

#[test]
fn before_9_2_a_preference_pulls_a_moved_guest_straight_back() {
    let mut world = cluster_with_preference("9.1.7");
    migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    advance_and_count_secs_until(&mut world, 60, |w| node_of_guest(w, 101) == "pve2");
    advance_and_count_secs_until(&mut world, 60, |w| node_of_guest(w, 101) == "pve1");
}

#[test]
fn a_preference_blocks_a_migration_by_hand_but_not_maintenance() {
    let mut world = cluster_with_preference("9.2.11");
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(60);
    assert!(task_status(&world, &upid).contains("not allowed on target"));

    switch_maintenance(&mut world, "pve1", OnOff::On);
    advance_and_count_secs_until(&mut world, 120, |w| node_of_guest(w, 101) == "pve2");
}

#[test]
fn guests_with_positive_affinity_do_not_fail_back() {
    let mut world = SimCluster::builder(3)
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_ha_guests(&[101, 102])
        .with_guest_affinity_rule("pair", AffinityKind::Together, &[101, 102])
        .build();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    advance_and_count_secs_until(&mut world, 120, |w| {
        node_of_guest(w, 101) != "pve1" && node_of_guest(w, 102) != "pve1"
    });
    assert_eq!(node_of_guest(&world, 101), node_of_guest(&world, 102));
    world.advance_secs(30);
    switch_maintenance(&mut world, "pve1", OnOff::Off);
    world.advance_secs(300);
    assert!(node_of_guest(&world, 101) != "pve1" && node_of_guest(&world, 102) != "pve1");
}

#[test]
fn a_dead_node_is_fenced_and_its_ha_guests_start_elsewhere() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve2").with_vm(102, "pve2").with_ha_guests(&[101]).build();
    world.node_dies(&node_name("pve2"));
    let fence =
        advance_and_count_secs_until(&mut world, 100, |w| w.ha.nodes[&node_name("pve2")].state == HaNodeState::Fence);
    assert!((60..=75).contains(&fence), "fence after {fence} s");
    let there = fence
        + advance_and_count_secs_until(&mut world, 120, |w| {
            node_of_guest(w, 101) != "pve2" && w.guests[&GuestId(101)].is_active()
        });
    assert!((125..=155).contains(&there), "recovered after {there} s");
    assert_eq!(node_of_guest(&world, 102), "pve2", "nobody recovers guests without HA");
}

#[test]
fn a_node_powered_off_in_maintenance_stays_in_maintenance_and_is_not_fenced() {
    let mut world = ha_cluster();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    world.advance_secs(120);
    world.shut_down_node(SimActor::Human, &node_name("pve3"), &node_name("pve1")).expect("accepted");
    world.advance_secs(400);
    assert_eq!(world.ha.nodes[&node_name("pve1")].state, HaNodeState::Maintenance);
    assert!(world.ha_view().is_maintenance_requested(&node_name("pve1")));
    world.node_boots(&node_name("pve1"));
    world.advance_secs(120);
    assert_ne!(node_of_guest(&world, 101), "pve1", "the request survives a reboot");
}

/// In Proxmox's HA manager, a dead node keeps the state `maintenance` only if it has no HA guests. Otherwise its guests
/// are fenced once it has been gone for 60 s.
#[test]
fn a_node_that_dies_in_maintenance_with_ha_guests_is_fenced() {
    let mut world =
        SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 60 * GIB).with_ha_guests(&[101]).build();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    advance_and_count_secs_until(&mut world, 60, |w| w.ha.nodes[&node_name("pve1")].state == HaNodeState::Maintenance);
    assert_eq!(node_of_guest(&world, 101), "pve1", "still aboard");
    world.node_dies(&node_name("pve1"));
    let there = advance_and_count_secs_until(&mut world, 200, |w| {
        node_of_guest(w, 101) != "pve1" && w.guests[&GuestId(101)].is_active()
    });
    assert!((125..=155).contains(&there), "recovered after {there} s");
}

#[test]
fn only_started_guests_are_moved_and_four_at_a_time() {
    let mut builder = SimCluster::builder(3);
    for id in 101..=108 {
        builder = builder.with_guest(id, "pve1", |g| g.memory_used = 30 * GIB);
    }
    let ids: Vec<u32> = (101..=108).chain([120]).collect();
    let mut world = builder
        .with_node_memory_gib(512)
        .with_guest(120, "pve1", |g| g.run = SimRunState::Stopped)
        .with_ha_guests(&ids)
        .build();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    let mut most = 0;
    for _ in 0..300 {
        world.advance_secs(1);
        most = most.max(world.tasks.iter().filter(|t| t.is_running() && t.kind == "qmigrate").count());
    }
    assert_eq!((most, node_of_guest(&world, 120)), (4, "pve1"));
}

#[test]
fn maintenance_needs_quorum_and_an_online_node() {
    let mut world = ha_cluster();
    world.partition_node(&node_name("pve3"), PartitionKind::Corosync);
    let refused = world.set_maintenance(SimActor::Human, &node_name("pve3"), &node_name("pve1"), OnOff::On);
    assert_eq!(refused, Err(SimRefusal::no_quorum()));
    world.heal_partition(&node_name("pve3"));
    world.node_dies(&node_name("pve1"));
    world.advance_secs(120);
    world.human_sets_maintenance(&node_name("pve1"), OnOff::On);
    world.advance_secs(30);
    assert!(!world.ha_view().is_maintenance_requested(&node_name("pve1")), "only a line in the log says no");
    assert_eq!(world.ha.log.len(), 1);
}

#[test]
fn ignored_guests_and_a_disarmed_manager_are_left_alone() {
    let mut world = ha_cluster();
    world.ha.resources.get_mut(&GuestId(101)).expect("managed").requested = "ignored".into();
    switch_maintenance(&mut world, "pve1", OnOff::On);
    world.advance_secs(120);
    assert!(world.guests[&GuestId(101)].is_active() && node_of_guest(&world, 101) == "pve1");
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    assert!(upid.0.contains(":qmigrate:"), "a plain migration");
    world.human_arms_or_disarms_ha(OnOff::Off);
    world.node_dies(&node_name("pve2"));
    world.advance_secs(600);
    assert!(node_of_guest(&world, 103) == "pve2" && !world.ha_view().armed, "nobody recovers anything");
}

#[test]
fn stopping_an_ha_guest_is_delayed_and_changes_its_requested_state() {
    let mut world = ha_cluster();
    world.shut_down_guest(SimActor::Human, &node_name("pve3"), &node_name("pve1"), GuestId(101)).expect("accepted");
    let stopped_after =
        advance_and_count_secs_until(&mut world, 30, |w| w.ha.resources[&GuestId(101)].requested == "stopped");
    assert!((5..=20).contains(&stopped_after), "{stopped_after}");
    let down = stopped_after + advance_and_count_secs_until(&mut world, 30, |w| !w.guests[&GuestId(101)].is_active());
    assert!((6..=30).contains(&down), "{down}");
    world.start_guest(SimActor::Human, &node_name("pve3"), &node_name("pve1"), GuestId(101)).expect("accepted");
    let up = advance_and_count_secs_until(&mut world, 60, |w| w.guests[&GuestId(101)].is_active());
    assert!((7..=35).contains(&up), "{up}");
}
