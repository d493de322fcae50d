//! A stop and a cold start of the whole cluster, and the safety rules for them.

use pitlane_model::observed::{HaDisarmament, HaNodeState};

use super::super::stop_rules::SimStopOrder;
use super::*;

const POWER_OFF: SimStopOrder = SimStopOrder { powers_off: true, has_deadline: false, own_guest: None };
const DEADLINE: SimStopOrder = SimStopOrder { has_deadline: true, ..POWER_OFF };

/// Guest 101 on pve1 and guest 103 on pve3 are HA's. Only 101 starts at boot.
fn cluster_under_order(order: SimStopOrder, has_ceph: bool) -> SimCluster {
    let builder = SimCluster::builder(3).with_vm(101, "pve1").with_guest(103, "pve3", |guest| guest.onboot = false);
    let builder = builder.with_ha_guests(&[101, 103]);
    let mut world = if has_ceph { builder.with_ceph(1) } else { builder }.build();
    world.report_stop_order(order);
    world.advance_secs(10);
    world
}

fn switch_ha(world: &mut SimCluster, to: OnOff) {
    world.queue_arming_command(SimActor::Pitlane, &node_name("pve1"), to).expect("queued");
}

fn disarm_completely(world: &mut SimCluster) {
    switch_ha(world, OnOff::Off);
    advance_and_count_secs_until(world, 30, |world| world.ha.disarmament() == Some(HaDisarmament::Complete));
}

fn shut_guest_down(world: &mut SimCluster, id: u32) -> pitlane_model::ids::Upid {
    let node = node_name(node_of_guest(world, id));
    world.shut_down_guest(SimActor::Pitlane, &node, &node, GuestId(id)).expect("accepted")
}

fn force_guest_off(world: &mut SimCluster, id: u32) -> pitlane_model::ids::Upid {
    let node = node_name(node_of_guest(world, id));
    world.force_guest_off(SimActor::Pitlane, &node, &node, GuestId(id), true).expect("accepted")
}

fn switch_node_off(world: &mut SimCluster, name: &str) {
    world.shut_down_node(SimActor::Pitlane, &node_name(name), &node_name(name)).expect("accepted");
}

fn cut_power_and_boot(world: &mut SimCluster, booting: &[&str]) {
    world.cut_power(&["pve1", "pve2", "pve3"].map(node_name));
    world.advance_secs(60);
    booting.iter().for_each(|name| world.node_boots(&node_name(name)));
    world.advance_secs(node::BOOT_SECS);
}

fn is_running(world: &SimCluster, id: u32) -> bool {
    world.guests[&GuestId(id)].is_active()
}

#[test]
fn disarming_is_invisible_until_the_master_takes_it_and_waits_for_a_migration() {
    let mut world = cluster_under_order(POWER_OFF, false);
    let large = world.guests.get_mut(&GuestId(101)).expect("a guest");
    large.memory = 64 * GIB;
    large.memory_used = 64 * GIB;
    let call = migrate_call(&world, 101, "pve2");
    world.request_migration(SimActor::Human, &node_name("pve3"), &call).expect("accepted");
    world.advance_secs(10);

    switch_ha(&mut world, OnOff::Off);
    assert!(world.ha_view().armed);
    world.advance_secs(30);
    assert_eq!(world.ha_view().disarmament, Some(HaDisarmament::UnderWay));

    advance_and_count_secs_until(&mut world, 600, |world| world.ha.disarmament() == Some(HaDisarmament::Complete));
    assert_eq!(node_of_guest(&world, 101), "pve2");
    assert!(world.ha_view().watchdogs.is_empty());
}

#[test]
fn a_guest_that_ha_ignores_keeps_its_requested_state_and_is_started_by_arming() {
    let mut world = cluster_under_order(POWER_OFF, false);
    disarm_completely(&mut world);
    shut_guest_down(&mut world, 103);
    world.advance_secs(60);
    assert!(!is_running(&world, 103));

    switch_ha(&mut world, OnOff::On);
    advance_and_count_secs_until(&mut world, 20, |world| is_running(world, 103));
}

#[test]
fn a_node_answers_for_fifteen_seconds_of_its_shutdown_and_is_off_after_twenty_five() {
    let mut world = cluster_under_order(DEADLINE, false);
    let name = node_name("pve2");
    switch_node_off(&mut world, "pve2");

    assert_eq!(advance_and_count_secs_until(&mut world, 30, |w| w.require_reachable_member(&name).is_err()), 15);
    assert_eq!(advance_and_count_secs_until(&mut world, 30, |w| !w.nodes[&name].is_powered()), 10);
}

#[test]
fn an_armed_node_that_is_left_without_quorum_is_reset() {
    for is_disarmed in [false, true] {
        let mut world = cluster_under_order(DEADLINE, false);
        if is_disarmed {
            disarm_completely(&mut world);
        }
        switch_node_off(&mut world, "pve2");
        switch_node_off(&mut world, "pve3");
        world.advance_secs(100);
        assert_eq!(world.nodes[&node_name("pve1")].is_powered(), is_disarmed);
    }
}

#[test]
fn a_cold_start_has_no_api_without_quorum_no_master_for_two_minutes_and_no_fencing() {
    let mut world = cluster_under_order(POWER_OFF, false);
    disarm_completely(&mut world);
    cut_power_and_boot(&mut world, &["pve1"]);
    assert!(world.require_reachable_member(&node_name("pve1")).is_err());

    world.node_boots(&node_name("pve2"));
    advance_and_count_secs_until(&mut world, 60, |world| world.require_reachable_member(&node_name("pve1")).is_ok());
    assert_eq!(advance_and_count_secs_until(&mut world, 60, |world| is_running(world, 101)), 15);
    let without_master = 15 + advance_and_count_secs_until(&mut world, 200, |world| world.ha.crm_at == world.now);
    assert!((120..=130).contains(&without_master), "{without_master}");

    world.advance_secs(300);
    assert_eq!(world.ha.nodes[&node_name("pve3")].state, HaNodeState::Unknown);
    world.report_start_order(&[node_name("pve3")].into());
    switch_ha(&mut world, OnOff::On);
    advance_and_count_secs_until(&mut world, 60, |world| is_running(world, 103));
}

#[test]
fn after_a_cold_start_ceph_repeats_its_old_report_while_no_guest_can_start() {
    let mut world = cluster_under_order(POWER_OFF, true);
    disarm_completely(&mut world);
    cut_power_and_boot(&mut world, &["pve1", "pve2", "pve3"]);
    let states = |world: &SimCluster| Vec::from_iter(world.read_ceph().expect("a quorum").pgs.into_keys());

    world.advance_secs(20);
    assert_eq!(states(&world), ["active+clean"]);
    assert!(!is_running(&world, 101), "its start at boot has failed");
    world.advance_secs(20);
    assert_eq!(states(&world), ["unknown"]);
    world.advance_secs(25);
    assert_eq!(states(&world), ["active+clean"]);
    assert_eq!(world.guest_start_refusal_message(GuestId(101), &node_name("pve1")), None);
}

#[test]
fn force_ends_the_shutdown_task_and_fails_on_a_locked_guest() {
    let mut world = cluster_under_order(DEADLINE, false);
    disarm_completely(&mut world);
    world.guests.get_mut(&GuestId(101)).expect("a guest").ignores_shutdown = true;
    world.set_lock(GuestId(103), Some("backup"));

    let shutdown = shut_guest_down(&mut world, 101);
    force_guest_off(&mut world, 101);
    let refused = force_guest_off(&mut world, 103);
    world.advance_secs(2);

    assert_eq!(task_status(&world, &shutdown), "received interrupt");
    assert_eq!(task_status(&world, &refused), "VM is locked (backup)");
    assert!(!is_running(&world, 101) && is_running(&world, 103));
}

#[test]
#[should_panic(expected = "pve2 is switched off while guests run")]
fn switching_an_empty_node_off_while_guests_run_elsewhere_panics() {
    switch_node_off(&mut cluster_under_order(POWER_OFF, false), "pve2");
}

#[test]
#[should_panic(expected = "no order asks for it")]
fn switching_a_node_off_in_a_plain_stop_panics() {
    switch_node_off(&mut cluster_under_order(SimStopOrder::default(), false), "pve2");
}

#[test]
#[should_panic(expected = "forced off without a deadline")]
fn forcing_a_guest_without_a_deadline_panics() {
    force_guest_off(&mut cluster_under_order(POWER_OFF, false), 101);
}

#[test]
#[should_panic(expected = "while PGs are inactive")]
fn starting_a_guest_on_the_old_report_of_ceph_panics() {
    let mut world = cluster_under_order(POWER_OFF, true);
    cut_power_and_boot(&mut world, &["pve1", "pve2", "pve3"]);
    world.report_start_order(&BTreeSet::new());
    let _ = world.start_guest(SimActor::Pitlane, &node_name("pve3"), &node_name("pve3"), GuestId(103));
}

#[test]
#[should_panic(expected = "a human had disarmed it")]
fn arming_what_a_human_has_disarmed_panics() {
    let mut world = cluster_under_order(POWER_OFF, false);
    world.human_disarms_ha_ignoring_guests().expect("queued");
    world.advance_secs(30);
    switch_ha(&mut world, OnOff::On);
}

#[test]
#[should_panic(expected = "while nodes are absent")]
fn arming_with_an_absent_node_that_nobody_has_named_panics() {
    let mut world = cluster_under_order(POWER_OFF, false);
    disarm_completely(&mut world);
    cut_power_and_boot(&mut world, &["pve1", "pve2"]);
    world.report_start_order(&BTreeSet::new());
    switch_ha(&mut world, OnOff::On);
}

#[test]
#[should_panic(expected = "pve3 is fenced after pitlane switched nodes off")]
fn switching_a_node_off_before_a_queued_arming_panics() {
    let mut world = cluster_under_order(DEADLINE, false);
    disarm_completely(&mut world);
    switch_ha(&mut world, OnOff::On);
    switch_node_off(&mut world, "pve3");
    world.advance_secs(200);
}

#[test]
fn the_audit_finds_ha_that_pitlane_has_left_disarmed() {
    let mut world = cluster_under_order(POWER_OFF, false);
    switch_ha(&mut world, OnOff::Off);
    assert_eq!(audit_final_state(&world, &AuditExpectations::default()), ["HA is left disarmed"]);
}

#[test]
fn a_backup_runs_a_stopped_vm_in_prelaunch_until_it_is_ended() {
    let mut world = cluster_under_order(DEADLINE, false);
    let node = node_name("pve1");
    world.human_creates_vm(GuestId(102), &node);
    world.start_backup_job(&[GuestId(101), GuestId(102)], 60);
    world.advance_secs(70);
    assert_eq!(world.guests[&GuestId(102)].run.qemu_status(), "prelaunch");

    world.end_backup(SimActor::Pitlane, &node);
    assert!(!is_running(&world, 102));
    assert!(world.guests.values().all(|guest| guest.lock.is_none()));
}

#[test]
fn a_node_ends_its_backup_and_answers_until_its_guest_is_off() {
    let mut world = cluster_under_order(DEADLINE, false);
    disarm_completely(&mut world);
    world.guests.get_mut(&GuestId(101)).expect("a guest").shutdown_takes_secs = Some(100);
    world.human_starts_backup(GuestId(101), 900);

    switch_node_off(&mut world, "pve1");
    assert_eq!(advance_and_count_secs_until(&mut world, 200, |world| !is_running(world, 101)), 103);
    assert!(world.require_reachable_member(&node_name("pve1")).is_ok());
}

#[test]
fn the_judge_records_an_early_clearance_an_unasked_force_and_a_lost_storage() {
    use super::super::stop_judge::SimStopRule::{ForceComesLast, SafeMeansIdle, StorageOutlastsGuests};

    let mut world = cluster_under_order(DEADLINE, true);
    disarm_completely(&mut world);
    world.advance_secs(20);
    world.judge_power_off_clearance();
    force_guest_off(&mut world, 103);
    switch_node_off(&mut world, "pve2");
    switch_node_off(&mut world, "pve3");
    world.advance_secs(60);

    let broken: Vec<_> = world.safety.stop_judge.failures.iter().map(|(rule, _)| *rule).collect();
    assert_eq!(broken, [SafeMeansIdle, ForceComesLast, StorageOutlastsGuests]);
}
