use super::*;

fn three_guest_cluster() -> SimCluster {
    SimCluster::builder(3).with_vm(101, "pve1").with_vm(102, "pve1").with_container(201, "pve1").build()
}

#[test]
fn a_live_move_takes_time_holds_a_lock_and_ends_ok() {
    let mut world = three_guest_cluster();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(3);
    assert_eq!(world.guests[&GuestId(101)].lock.as_deref(), Some("migrate"));
    let took = advance_and_count_secs_until(&mut world, 60, |w| task_status(w, &upid) == "OK");
    assert!((2..=20).contains(&took), "2 GiB over ten gigabits took {took} s");
    assert_eq!((node_of_guest(&world, 101), world.guests[&GuestId(101)].lock.clone()), ("pve2", None));
    assert!(world.guests[&GuestId(101)].is_active());
}

#[test]
fn copies_share_the_network_fairly() {
    let big = |g: &mut SimGuest| g.memory_used = 60 * GIB;
    let one = |others: u32| {
        let mut world = SimCluster::builder(3).with_change(|w| w.safety.slots_in = 9);
        for id in 101..=101 + others {
            world = world.with_guest(id, "pve1", big);
        }
        let mut world = world.with_node_memory_gib(1000).build();
        let upids: Vec<_> =
            (101..=101 + others).map(|id| migrate_as_pitlane(&mut world, id, "pve2").expect("accepted")).collect();
        advance_and_count_secs_until(&mut world, 2000, |w| upids.iter().all(|u| task_status(w, u) == "OK"))
    };
    let alone = one(0);
    let three = one(2);
    assert!(three > alone * 3 / 2, "{alone} s alone, {three} s together");
}

#[test]
fn a_guest_that_writes_faster_than_the_network_takes_five_times_as_long_and_can_be_cancelled() {
    let busy = |g: &mut crate::world::SimGuest| {
        g.dirty_rate = 2_000_000_000;
        g.memory_used = 700 << 30;
    };
    let mut world = SimCluster::builder(3).with_guest(101, "pve1", busy).with_node_memory_gib(1024).build();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(3600);
    assert_eq!(task_status(&world, &upid), "running");
    world.cancel_task(SimActor::Pitlane, &node_name("pve3"), &node_name("pve1"), &upid).expect("accepted");
    let took = advance_and_count_secs_until(&mut world, 10, |w| task_status(w, &upid) == "migration problems");
    assert!(took <= 4, "{took}");
    assert!(world.is_in_initial_state(GuestId(101)));
    world.cancel_task(SimActor::Pitlane, &node_name("pve3"), &node_name("pve1"), &upid).expect("an ended task: null");
}

#[test]
fn a_migration_to_a_dead_node_is_accepted_and_fails_later() {
    let mut world = three_guest_cluster();
    world.node_dies(&node_name("pve2"));
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    let took = advance_and_count_secs_until(&mut world, 60, |w| task_status(w, &upid) == "migration aborted");
    assert!(took >= 5, "{took}");
    assert!(world.is_in_initial_state(GuestId(101)));
}

#[test]
fn two_posts_at_once_are_both_accepted_and_the_second_fails() {
    let mut world =
        SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 20 * GIB).with_node_memory_gib(64).build();
    let first = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    let second = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted too");
    world.advance_secs(1);
    assert_eq!(migrate_as_pitlane(&mut world, 101, "pve2"), Err(SimRefusal::guest_locked("migrate")));
    world.advance_secs(60);
    assert_eq!(task_status(&world, &first), "OK");
    assert!(task_status(&world, &second).contains("got timeout"));
    assert_eq!(node_of_guest(&world, 101), "pve2");
    // If the first migration ends quickly, the second one gets the lock. It then aborts, because the guest has already
    // left the source node.
    let mut world = SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 64 << 20).build();
    migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    let second = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted too");
    world.advance_secs(30);
    assert_eq!((task_status(&world, &second).as_str(), node_of_guest(&world, 101)), ("migration aborted", "pve2"));
}

#[test]
fn an_immovable_guest_is_refused_at_once_or_in_the_task() {
    let mut world = SimCluster::builder(3)
        .with_guest(101, "pve1", |g| g.local_cdrom = Some("local:iso/x.iso".into()))
        .with_guest(102, "pve1", |g| g.devices = vec!["hostpci0".into()])
        .with_guest(103, "pve1", |g| {
            g.local_disks.insert("local-lvm:vm-103-disk-0".into(), GIB);
        })
        .with_change(|w| {
            w.safety.slots_out = 9;
            w.safety.slots_in = 9;
        })
        .with_guest(104, "pve1", |g| g.lock = Some("backup".into()))
        .build();
    for id in [101, 102, 103] {
        let upid = migrate_as_pitlane(&mut world, id, "pve2").expect("accepted");
        world.advance_secs(5);
        assert_eq!(task_status(&world, &upid), "migration aborted");
        assert!(world.is_in_initial_state(GuestId(id)), "{id}");
    }
    assert_eq!(migrate_as_pitlane(&mut world, 104, "pve2"), Err(SimRefusal::guest_locked("backup")));
    let with_disks = SimMigrateCall { with_local_disks: true, ..migrate_call(&world, 103, "pve2") };
    let upid = world.request_migration(SimActor::Pitlane, &node_name("pve3"), &with_disks).expect("accepted");
    advance_and_count_secs_until(&mut world, 60, |w| task_status(w, &upid) == "OK");
}

#[test]
fn a_container_restarts_to_move() {
    let mut world = three_guest_cluster();
    let upid = migrate_as_pitlane(&mut world, 201, "pve2").expect("accepted");
    let down = advance_and_count_secs_until(&mut world, 20, |w| !w.guests[&GuestId(201)].is_active());
    assert!(down > 0);
    advance_and_count_secs_until(&mut world, 20, |w| task_status(w, &upid) == "OK");
    assert!(world.guests[&GuestId(201)].is_active() && node_of_guest(&world, 201) == "pve2");
    world.inject_migration_fault(GuestId(201), MigrationFault::StoppedAtTarget);
    let upid = migrate_as_pitlane(&mut world, 201, "pve3").expect("accepted");
    advance_and_count_secs_until(&mut world, 30, |w| task_status(w, &upid) == "migration problems");
    assert!(!world.guests[&GuestId(201)].is_active() && node_of_guest(&world, 201) == "pve3");
}

#[test]
fn a_killed_worker_leaves_its_lock_and_the_incoming_side() {
    let mut world = three_guest_cluster();
    world.inject_migration_fault(GuestId(101), MigrationFault::Killed);
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    advance_and_count_secs_until(&mut world, 30, |w| task_status(w, &upid) == "unexpected status");
    assert_eq!(migrate_as_pitlane(&mut world, 101, "pve2"), Err(SimRefusal::guest_locked("migrate")));
    world.set_lock(GuestId(101), None);
    let again = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    advance_and_count_secs_until(&mut world, 30, |w| task_status(w, &again) == "migration problems");
    let third = migrate_as_pitlane(&mut world, 101, "pve2").expect("the half is gone");
    advance_and_count_secs_until(&mut world, 30, |w| task_status(w, &third) == "OK");
}

#[test]
fn quorum_lost_at_the_commit_leaves_the_guest_stuck_and_locked() {
    let mut world = three_guest_cluster();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(4);
    world.partition_node(&node_name("pve1"), PartitionKind::Corosync);
    advance_and_count_secs_until(&mut world, 60, |w| task_status(w, &upid) == "migration problems");
    let guest = &world.guests[&GuestId(101)];
    assert_eq!(
        (guest.run, guest.lock.as_deref(), node_of_guest(&world, 101)),
        (SimRunState::Postmigrate, Some("migrate"), "pve1")
    );
}

#[test]
fn a_cut_of_all_networks_only_stalls_the_copy() {
    let mut world =
        SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 8 * GIB).with_node_memory_gib(64).build();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(4);
    world.partition_node(&node_name("pve2"), PartitionKind::Network);
    world.advance_secs(40);
    assert_eq!(task_status(&world, &upid), "running");
    world.heal_partition(&node_name("pve2"));
    advance_and_count_secs_until(&mut world, 40, |w| task_status(w, &upid) == "OK");
}

#[test]
fn a_task_is_known_on_its_own_node_only_and_dies_with_it() {
    let mut world = three_guest_cluster();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    let elsewhere = world.find_task(&node_name("pve3"), &node_name("pve2"), &upid).map(|_| ());
    assert_eq!(elsewhere.expect_err("not there").text, "no such task");
    world.advance_secs(4);
    world.node_dies(&node_name("pve1"));
    assert_eq!(world.list_tasks_on(&node_name("pve3"), &node_name("pve1")).map(|_| ()), Err(SimRefusal::no_route()));
    world.node_boots(&node_name("pve1"));
    world.advance_secs(90);
    assert_eq!(task_status(&world, &upid), "unexpected status");
    let guest = &world.guests[&GuestId(101)];
    assert!(!guest.is_active() && guest.lock.is_some(), "the lock keeps it from starting");
    world.start_guest(SimActor::Pitlane, &node_name("pve3"), &node_name("pve1"), GuestId(101)).expect("accepted");
    world.advance_secs(5);
    assert!(!world.guests[&GuestId(101)].is_active());
}

#[test]
fn preconditions_allow_dead_nodes_and_fail_on_a_lock() {
    let mut world = SimCluster::builder(3)
        .with_guest(101, "pve1", |g| g.storage_on = Some(("nfs".into(), ["pve1".into(), "pve2".into()].into())))
        .build();
    world.node_dies(&node_name("pve2"));
    world.advance_secs(30);
    let found = world.migration_preconditions(&node_name("pve3"), &node_name("pve1"), GuestId(101)).expect("answers");
    assert_eq!(found.allowed, [node_name("pve2")]);
    assert_eq!(found.not_allowed.len(), 1);
    world.set_lock(GuestId(101), Some("backup"));
    assert_eq!(
        world.migration_preconditions(&node_name("pve3"), &node_name("pve1"), GuestId(101)),
        Err(SimRefusal::guest_locked("backup"))
    );
}

#[test]
fn a_short_replication_delays_a_migration_and_a_long_one_makes_it_fail() {
    for (secs, end) in [(5, "OK"), (30, "got timeout")] {
        let mut world = three_guest_cluster();
        world.human_starts_replication(GuestId(101), secs);
        let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
        advance_and_count_secs_until(&mut world, 60, |w| task_status(w, &upid).ends_with(end));
    }
}

#[test]
fn a_restarted_pvedaemon_aborts_moves_without_a_trace() {
    let mut world = three_guest_cluster();
    let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
    world.advance_secs(3);
    world.restart_pvedaemon(&node_name("pve1"));
    assert_eq!(task_status(&world, &upid), "interrupted by signal");
    assert!(world.is_in_initial_state(GuestId(101)));
    assert!(world.require_reachable_member(&node_name("pve1")).is_err());
    world.advance_secs(5);
    assert!(world.require_reachable_member(&node_name("pve1")).is_ok());
}
