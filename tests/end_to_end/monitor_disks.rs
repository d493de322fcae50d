//! Tests the built-in monitor's reads through Proxmox, with the real program in front of the simulated API. There is no
//! Prometheus and no Alertmanager.

use pitlane::model::ids::NodeName;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::disk_health::SimZfsState;
use serde_json::Value;

use crate::end_to_end::helper_labs::set_up_simulated_ceph;
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};

/// Three nodes, each with a boot mirror `rpool` and a third disk `NODE-DATA`.
fn cluster_with_boot_mirrors() -> SimCluster {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_vm(201, "pve2").build();
    for node in ["pve1", "pve2", "pve3"].map(NodeName::from) {
        world.add_disk(&node, &format!("{node}-MIRROR"), "/dev/sdx");
        world.add_disk(&node, &format!("{node}-DATA"), "/dev/sdy");
        world.add_zfs_mirror(&node, "rpool", &["sda", "sdx"]).expect("both disks exist");
    }
    world
}

/// Starts pitlane with the shipped disk policy, which here confirms a fault after a second instead of ten minutes.
async fn start_monitored_site(world: SimCluster) -> TestSite {
    let has_ceph = world.ceph.is_some();
    // At normal speed, a hanging disk takes Proxmox's ten seconds.
    let mut site = TestSite::new(world, 1.0).await;
    let policy = include_str!("../../policies/disk.yaml").replace("steady_for: 10m", "steady_for: 1s");
    site.write_file("policies/disk.yaml", &policy);
    let ceph = if has_ceph { set_up_simulated_ceph(&site, "pve1") } else { "ceph: {setup: none}\n".to_owned() };
    site.write_config(&format!(
        "mode: approve\n{QUICK_CONFIG}{ceph}monitor: {{proxmox: true, poll_every: 1s, smart_every: 1s}}\n"
    ));
    site.start_service().await;
    site
}

fn degrade_mirror(world: &mut SimCluster, node: &str) {
    world.change_zfs_member(&node.into(), "sdx", |member| member.state = SimZfsState::Faulted).expect("a member");
}

fn fail_data_disk(world: &mut SimCluster, node: &str) {
    world.change_smart_data(&node.into(), "sdy", |smart| smart.has_failed = true).expect("a disk");
}

/// Waits until the node has a case whose fault the disk policy has confirmed, and returns its id.
async fn wait_for_disk_case(site: &TestSite, node: &str, component: &str) -> u64 {
    let find_case = async || {
        let cases = site.api_get("/api/v1/cases").await?;
        let id = cases.as_array()?.iter().find(|case| case["node"] == node)?["id"].as_u64()?;
        Some((id, site.case_journal(id).await))
    };
    let confirmation = format!("{component} of {node} has been failing for");
    let is_confirmed =
        |found: &Option<(u64, String)>| found.as_ref().is_some_and(|(_, journal)| journal.contains(&confirmation));
    let what = format!("{node} has a case for {component}");
    let (case, journal) = site.wait_until(&what, EVENT_TIMEOUT, find_case, is_confirmed).await.expect("just seen");
    println!("{journal}");
    case
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_degraded_mirror_and_a_failing_disk_go_to_the_disk_policy() {
    let site = start_monitored_site(cluster_with_boot_mirrors()).await;
    let is_all_good = |report: &Option<Value>| {
        let nodes = report.as_ref().and_then(|report| report["nodes"].as_array());
        nodes.is_some_and(|nodes| nodes.len() == 3 && nodes.iter().all(|node| node["health"] == "good"))
    };
    site.wait_until("all is read", EVENT_TIMEOUT, async || site.api_get("/api/v1/hardware").await, is_all_good).await;
    {
        let mut world = site.world.lock().expect("unhurt");
        degrade_mirror(&mut world, "pve1");
        fail_data_disk(&mut world, "pve2");
    }
    wait_for_disk_case(&site, "pve1", "rpool").await;
    wait_for_disk_case(&site, "pve2", "pve2-DATA").await;
    let output = site.run_cli("bob", &["hardware", "pve1"]).await;
    assert!(output.out.contains("/dev/sdx is FAULTED"), "{output:?}");
    assert_eq!(site.api_get("/api/v1/cases/3").await, None, "the healthy node has no case");
    assert!(site.displaced_guests().is_empty(), "a disk is replaced without a drain");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn hanging_disks_delay_neither_other_nodes_nor_their_own_nodes_pools() {
    let mut world = cluster_with_boot_mirrors();
    let node = NodeName::from("pve1");
    // Together they hang for longer than the test waits. pve1 is also the member through which all calls go.
    for letter in 'b'..='w' {
        let serial = format!("HANGS-{letter}");
        world.add_disk(&node, &serial, &format!("/dev/sd{letter}"));
        world.change_smart_data(&node, &serial, |smart| smart.hangs = true).expect("it was just added");
    }
    fail_data_disk(&mut world, "pve3");
    degrade_mirror(&mut world, "pve1");
    let site = start_monitored_site(world).await;
    wait_for_disk_case(&site, "pve3", "pve3-DATA").await;
    wait_for_disk_case(&site, "pve1", "rpool").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_disk_that_ceph_expects_to_fail_gets_a_plan_for_its_osd() {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_ceph(1).build();
    let node = NodeName::from("pve2");
    world.set_ceph_device_warning(&node, "sdb", true).expect("the disk of its OSD");
    let serial = world.find_disk(&node, "sdb").and_then(|disk| disk.serial.clone()).expect("a serial number");
    let site = start_monitored_site(world).await;
    let path = format!("/api/v1/cases/{}", wait_for_disk_case(&site, "pve2", &serial).await);
    let has_plan = |view: &Option<Value>| view.as_ref().is_some_and(|view| view["case"]["phase"]["shown"].is_string());
    site.wait_until("a replacement is proposed", EVENT_TIMEOUT, async || site.api_get(&path).await, has_plan).await;
}

/// The parts list then takes longer than a turn waits, and the next regular one is a minute away.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_hanging_disk_does_not_keep_its_node_from_listing_its_parts() {
    let mut world = cluster_with_boot_mirrors();
    world.change_smart_data(&"pve2".into(), "sdx", |smart| smart.hangs = true).expect("a disk");
    fail_data_disk(&mut world, "pve2");
    let site = start_monitored_site(world).await;
    let case = wait_for_disk_case(&site, "pve2", "pve2-DATA").await;
    let has_found_disk = |journal: &String| journal.contains("carries no OSD");
    let limit = std::time::Duration::from_secs(50);
    site.wait_until("the disk is in the parts list", limit, async || site.case_journal(case).await, has_found_disk)
        .await;
}
