use pitlane_model::observed::PowerState;

use super::*;

#[test]
fn a_dead_node_is_noticed_in_seconds_but_its_guests_are_listed_running_for_minutes() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve1").build();
    world.node_dies(&node_name("pve1"));
    assert!(world.cluster_snapshot(&node_name("pve2")).is_online(&node_name("pve1")));
    let took = advance_and_count_secs_until(&mut world, 20, |w| {
        !w.cluster_snapshot(&node_name("pve2")).is_online(&node_name("pve1"))
    });
    assert!((5..=8).contains(&took), "{took}");
    let row = |w: &SimCluster| w.cluster_snapshot(&node_name("pve2")).guests[&GuestId(101)].clone();
    world.advance_secs(280);
    assert_eq!(row(&world).power, PowerState::Running);
    world.advance_secs(20);
    assert_eq!((row(&world).power, row(&world).memory), (PowerState::Unknown, 0));
    assert_eq!(world.proxy_to_node(&node_name("pve2"), &node_name("pve1")).err(), Some(SimRefusal::no_route()));
}

#[test]
fn a_clean_shutdown_is_seen_at_once_and_booting_starts_onboot_guests() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve1").with_guest(102, "pve1", |g| g.onboot = false).build();
    world.shut_down_node(SimActor::Human, &node_name("pve2"), &node_name("pve1")).expect("accepted");
    let took = advance_and_count_secs_until(&mut world, 60, |w| {
        !w.cluster_snapshot(&node_name("pve2")).is_online(&node_name("pve1"))
    });
    assert!((15..=25).contains(&took), "{took}");
    world.node_boots(&node_name("pve1"));
    world.advance_secs(90);
    assert!(world.guests[&GuestId(101)].is_active() && !world.guests[&GuestId(102)].is_active());
}

#[test]
fn the_list_lags_a_start_by_four_seconds() {
    let mut world = SimCluster::builder(3).with_guest(101, "pve1", |g| g.run = SimRunState::Stopped).build();
    world.human_starts_guest(GuestId(101));
    let listed = |w: &SimCluster| w.cluster_snapshot(&node_name("pve2")).guests[&GuestId(101)].power;
    assert_eq!(listed(&world), PowerState::Stopped);
    assert_eq!(world.guests[&GuestId(101)].run, SimRunState::Running);
    assert_eq!(advance_and_count_secs_until(&mut world, 10, |w| listed(w) == PowerState::Running), 4);
}

#[test]
fn a_disconnected_member_reports_stale_data_and_no_quorum() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve2").build();
    world.partition_node(&node_name("pve1"), PartitionKind::Corosync);
    migrate_as_pitlane(&mut world, 101, "pve3").expect("accepted");
    world.advance_secs(60);
    let old = world.cluster_snapshot(&node_name("pve1"));
    assert_eq!((old.quorate, node_of_guest(&world, 101)), (false, "pve3"));
    assert_eq!(old.guests[&GuestId(101)].node, node_name("pve2"));
    assert!(!old.is_online(&node_name("pve2")), "its own corosync is right about the others");
    let refused = world.request_migration(SimActor::Human, &node_name("pve1"), &{
        let mut call = migrate_call(&world, 101, "pve2");
        call.node = "pve1".into();
        call
    });
    assert_eq!(refused.expect_err("no quorum").status, 500);
}

#[test]
fn the_majority_counts_votes_of_a_quorum_device_too() {
    let mut world = SimCluster::builder(2).with_qdevice(1).build();
    world.node_dies(&node_name("pve1"));
    assert!(world.has_quorum(&node_name("pve2")));
    world.qdevice = 0;
    assert!(!world.has_quorum(&node_name("pve2")));
}

#[test]
fn missing_privileges_silently_shorten_lists() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve1").build();
    world.token = [("/".to_owned(), ["Sys.Audit".to_owned()].into())].into();
    assert!(world.cluster_snapshot(&node_name("pve2")).guests.is_empty());
    world.token.clear();
    assert!(world.cluster_snapshot(&node_name("pve2")).nodes[&node_name("pve1")].capacity.is_none());
    assert_eq!(migrate_as_pitlane(&mut world, 101, "pve2").expect_err("no right").status, 403);
}

#[test]
fn a_silent_pvestatd_makes_its_guests_unknown_after_five_minutes() {
    let mut world = SimCluster::builder(3).with_vm(101, "pve1").build();
    world.set_service_running(&node_name("pve1"), "pvestatd", false);
    world.advance_secs(299);
    assert_eq!(world.listed_status(GuestId(101)), guest::ListedStatus::Running);
    world.advance_secs(1);
    assert_eq!(world.listed_status(GuestId(101)), guest::ListedStatus::Unknown);
}
