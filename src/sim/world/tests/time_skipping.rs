//! Simulated time may skip ahead while nothing happens, but must not skip over any event.

use super::*;

#[test]
fn one_long_step_and_many_short_ones_end_alike() {
    let run = |chunk: u64| {
        let mut world = SimCluster::builder(4)
            .with_seed(7)
            .with_vm(101, "pve4")
            .with_vm(102, "pve4")
            .with_ha_guests(&[101])
            .with_ceph(1)
            .build();
        world.human_sets_maintenance(&node_name("pve4"), OnOff::On);
        for _ in 0..(1200 / chunk) {
            world.advance_secs(chunk);
        }
        world.node_dies(&node_name("pve4"));
        for _ in 0..(2400 / chunk) {
            world.advance_secs(chunk);
        }
        (world.cluster_snapshot(&node_name("pve1")), world.ha_view().services, world.read_ceph(), world.tasks.len())
    };
    assert_eq!(run(1), run(1200));
    assert_eq!(run(10), run(60));
}

#[test]
fn the_same_seed_gives_the_same_history() {
    let run = |seed| {
        let mut world = SimCluster::builder(3).with_seed(seed).with_vm(101, "pve1").build();
        let upid = migrate_as_pitlane(&mut world, 101, "pve2").expect("accepted");
        world.advance_secs(100);
        (upid, world.cluster_snapshot(&node_name("pve3")))
    };
    assert_eq!(run(3), run(3));
    assert_ne!(run(3).0, run(4).0);
}

mod timed {
    use super::*;

    #[test]
    #[ignore = "needs an idle machine: tests/run timed"]
    fn an_idle_month_passes_quickly_and_keeps_ha_timestamps_fresh() {
        let mut world = SimCluster::builder(5).with_vm(101, "pve1").with_ha_guests(&[101]).with_ceph(2).build();
        let began = std::time::Instant::now();
        world.advance_secs(30 * 86_400);
        assert!(began.elapsed().as_secs() < 5);
        assert!(world.now.duration_since(world.ha.crm_at).as_secs() <= 10);
        assert_eq!(world.ha_view().nodes.len(), 5);
    }
}
