use pitlane_model::ids::OsdId;
use pitlane_model::observed::{CephHealthCheck, CephView, PoolKind};
use pitlane_model::seen::PortError;

use super::super::ceph::SimOsd;
use super::*;
use crate::world::build::new_pool;

fn ceph_cluster(node_count: u32) -> SimCluster {
    SimCluster::builder(node_count).with_ceph(2).build()
}

fn ceph_view(world: &SimCluster) -> CephView {
    world.read_ceph().expect("Ceph answers")
}

fn osds_of_host(world: &SimCluster, host: &str) -> std::collections::BTreeSet<OsdId> {
    ceph_view(world).osds_on_host(&host_name(host)).map(|(id, _)| *id).collect()
}

fn osd_by_id(world: &SimCluster, id: u32) -> &SimOsd {
    &world.ceph.as_ref().expect("Ceph").osds[&OsdId(id)]
}

#[test]
fn a_healthy_cluster_is_clean_and_one_host_may_stop() {
    let world = ceph_cluster(3);
    let view = ceph_view(&world);
    assert!(view.has_quorum() && view.unclean_pg_counts_by_state().is_empty() && view.checks.is_empty());
    let answer = world.query_ok_to_stop(&osds_of_host(&world, "pve2")).expect("answers");
    assert!(answer.ok && answer.ok_pgs > 0);
}

/// A real 20.2.4 counted 11 of 33 placement groups for a host that had a copy of each.
#[test]
fn ceph_20_examines_each_placement_group_for_one_host_only() {
    let mut world = ceph_cluster(3);
    let all: u64 = ceph_view(&world).pgs.values().sum();
    let count = |world: &SimCluster| {
        ["pve1", "pve2", "pve3"].map(|host| world.query_ok_to_stop(&osds_of_host(world, host)).expect("answers").ok_pgs)
    };
    assert_eq!(count(&world), [all; 3]);

    world.ceph.as_mut().expect("Ceph").versions = (0..6).map(|id| (OsdId(id), "20.2.4".to_owned())).collect();
    assert_eq!(count(&world).iter().sum::<u64>(), all);
    world.ceph.as_mut().expect("Ceph").list_copies_first(&host_name("pve1"));
    assert_eq!(count(&world)[0], 0);
}

#[test]
fn two_hosts_may_not_stop_together() {
    let world = ceph_cluster(3);
    let mut both = osds_of_host(&world, "pve1");
    both.extend(osds_of_host(&world, "pve2"));
    let answer = world.query_ok_to_stop(&both).expect("answers");
    assert!(!answer.ok && answer.bad_pgs > 0);
}

#[test]
fn ok_to_stop_approves_unknown_and_dead_osds() {
    let mut world = ceph_cluster(3);
    let unknown = world.query_ok_to_stop(&[OsdId(99)].into()).expect("answers");
    assert!(unknown.ok && unknown.ok_pgs == 0);
    let dead = osds_of_host(&world, "pve3");
    world.node_dies(&node_name("pve3"));
    world.advance_secs(120);
    let answer = world.query_ok_to_stop(&dead).expect("answers");
    assert!(answer.ok && answer.ok_pgs == 0);
}

#[test]
fn osds_of_a_dead_host_are_up_for_half_a_minute_and_degraded_shows_later() {
    let mut world = ceph_cluster(3);
    world.node_dies(&node_name("pve3"));
    world.advance_secs(1);
    assert!(matches!(world.read_ceph(), Err(PortError::TooSlow(_))), "its monitor is gone: they elect");
    world.advance_secs(19);
    assert!(ceph_view(&world).osds[&OsdId(4)].up);
    let down = 20 + advance_and_count_secs_until(&mut world, 30, |w| !ceph_view(w).osds[&OsdId(4)].up);
    assert!((25..=35).contains(&down), "down after {down} s");
    assert!(ceph_view(&world).unclean_pg_counts_by_state().is_empty());
    advance_and_count_secs_until(&mut world, 10, |w| !ceph_view(w).unclean_pg_counts_by_state().is_empty());
    let codes: Vec<String> = ceph_view(&world).checks.keys().cloned().collect();
    for code in ["MON_DOWN", "OSD_DOWN", "OSD_HOST_DOWN", "PG_DEGRADED"] {
        assert!(codes.iter().any(|c| c == code), "{code} in {codes:?}");
    }
}

#[test]
fn with_its_manager_dead_everything_looks_clean_for_most_of_a_minute() {
    let mut world = ceph_cluster(3);
    let dead = ceph_view(&world).active_mgr.expect("a manager");
    world.node_dies(&node_name(&dead));
    world.advance_secs(44);
    let view = ceph_view(&world);
    assert!(!view.osds[&OsdId(0)].up && view.unclean_pg_counts_by_state().is_empty());
    assert!(matches!(world.query_ok_to_stop(&osds_of_host(&world, "pve2")), Err(PortError::Refused(_))));
    world.advance_secs(10);
    let view = ceph_view(&world);
    assert!(view.active_mgr != Some(dead) && !view.unclean_pg_counts_by_state().is_empty());
}

#[test]
fn without_any_manager_ok_to_stop_hangs() {
    let mut world = ceph_cluster(3);
    world.stop_all_mgrs();
    world.advance_secs(60);
    assert!(matches!(world.query_ok_to_stop(&[OsdId(0)].into()), Err(PortError::TooSlow(_))));
}

#[test]
fn noout_on_a_host_keeps_its_dead_osds_in() {
    for noout in [true, false] {
        let mut world = ceph_cluster(4);
        if noout {
            world.set_noout(SimActor::Pitlane, &host_name("pve4"), OnOff::On).expect("set");
            assert!(
                ceph_view(&world).has_noout(&host_name("pve4")) && ceph_view(&world).checks.contains_key("OSD_FLAGS")
            );
        }
        world.node_dies(&node_name("pve4"));
        world.advance_secs(1000);
        let view = ceph_view(&world);
        assert_eq!(view.osds[&OsdId(6)].r#in, noout);
        // Once marked out, dead OSDs raise no health check, and PGs become clean if there is room for their copies.
        assert_eq!(view.checks.contains_key("OSD_DOWN"), noout);
        assert_eq!(view.unclean_pg_counts_by_state().is_empty(), !noout);
    }
}

#[test]
fn clearing_noout_restarts_the_out_timer_and_returning_osds_are_marked_in() {
    let mut world = ceph_cluster(4);
    world.set_noout(SimActor::Human, &host_name("pve4"), OnOff::On).expect("set");
    world.node_dies(&node_name("pve4"));
    world.advance_secs(2000);
    world.human_sets_noout(&host_name("pve4"), OnOff::Off);
    world.advance_secs(590);
    assert!(osd_by_id(&world, 6).r#in);
    world.advance_secs(20);
    assert!(!osd_by_id(&world, 6).r#in);
    world.node_boots(&node_name("pve4"));
    let back = advance_and_count_secs_until(&mut world, 120, |w| osd_by_id(w, 6).up && osd_by_id(w, 6).r#in);
    assert!((70..=90).contains(&back), "a minute of boot, 18 s of OSD: {back} s");
    advance_and_count_secs_until(&mut world, 60, |w| ceph_view(w).unclean_pg_counts_by_state().is_empty());
}

#[test]
fn all_clean_is_shown_for_a_moment_before_the_returned_osds_peer() {
    let mut world = ceph_cluster(3);
    world.set_noout(SimActor::Human, &host_name("pve3"), OnOff::On).expect("set");
    world.shut_down_node(SimActor::Human, &node_name("pve2"), &node_name("pve3")).expect("accepted");
    world.advance_secs(60);
    world.node_boots(&node_name("pve3"));
    advance_and_count_secs_until(&mut world, 120, |w| osd_by_id(w, 4).up);
    assert!(ceph_view(&world).unclean_pg_counts_by_state().is_empty());
    world.advance_secs(2);
    assert!(ceph_view(&world).unclean_pg_counts_by_state().contains_key("peering"));
    world.advance_secs(5);
    assert!(ceph_view(&world).unclean_pg_counts_by_state().is_empty());
}

#[test]
fn without_quorum_health_is_stale_and_only_the_empty_quorum_shows_it() {
    let mut world = ceph_cluster(3);
    world.advance_secs(1);
    world.node_dies(&node_name("pve2"));
    world.node_dies(&node_name("pve3"));
    world.advance_secs(3);
    assert!(ceph_view(&world).has_quorum(), "the old quorum is listed for some seconds");
    world.advance_secs(30);
    let view = ceph_view(&world);
    assert!(!view.has_quorum() && view.unclean_pg_counts_by_state().is_empty());
    assert!(world.query_ok_to_stop(&[OsdId(0)].into()).is_ok(), "it answers from old maps");
    let write = world.set_noout(SimActor::Human, &host_name("pve1"), OnOff::On);
    assert!(matches!(write, Err(PortError::TooSlow(_))));
}

#[test]
fn ok_to_stop_accepts_a_single_remaining_copy_if_min_size_is_one() {
    let two = |min| {
        SimCluster::builder(3)
            .with_ceph(2)
            .with_pools(vec![new_pool("p", PoolKind::Replicated, 2, min, "host")])
            .build()
    };
    let ok_to_stop = |world: &SimCluster| world.query_ok_to_stop(&osds_of_host(world, "pve1")).expect("answers").ok;
    assert!(ok_to_stop(&two(1)), "availability, never redundancy");
    assert!(!ok_to_stop(&two(2)));
}

#[test]
fn a_harmless_health_check_can_be_raised_and_muted() {
    let mut world = ceph_cluster(3);
    let check = CephHealthCheck { severity: "HEALTH_WARN".into(), summary: "1 daemon crashed".into(), muted: true };
    world.set_health_check("RECENT_CRASH", Some(check));
    assert!(ceph_view(&world).checks["RECENT_CRASH"].muted);
}
