//! The manual's recipe for a UPS, with Debian's NUT and its driver dummy-ups, the real program and no service.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use pitlane::sim::world::stop_rules::SimStopOrder;
use pitlane::sim::world::{SimActor, SimNodeState};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::end_to_end::pages::blocks::read_doc_blocks;
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite, free_port, small_cluster};

const START_TIMEOUT: Duration = Duration::from_secs(240);
const UPS_ORDER: SimStopOrder = SimStopOrder { powers_off: true, has_deadline: true, own_guest: None };

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_timer_stops_the_cluster_and_the_unit_starts_it() {
    play_power_failure("OB").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_low_battery_stops_the_cluster_before_the_host_halts() {
    play_power_failure("OB LB").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_low_battery_shuts_the_nodes_down_while_pitlane_is_paused() {
    let site = site_that_expects_stop(UPS_ORDER).await;
    let pause = site.run_cli("alice", &["pause", "--reason", "freeze"]).await;
    assert_eq!(pause.code, 0, "{pause:?}");
    let dir = tempfile::tempdir().expect("a directory");
    let mut machine = start_machine(&site, dir.path(), "OB LB");

    assert_eq!(wait_for_halt(&mut machine).await, "halted; stop of nobody");

    assert!(are_all_nodes_off(&site), "the UPS would cut the power of a running node");
    let effects = site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane);
    assert_eq!((effects.get("node_shutdown"), effects.get("shutdown")), (Some(&3), None), "{effects:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_unit_leaves_a_planned_stop_alone() {
    let site = site_that_expects_stop(UPS_ORDER).await;
    let stop = site.run_cli("alice", &["cluster", "stop", "--yes"]).await;
    assert_eq!(stop.code, 0, "{stop:?}");
    let dir = tempfile::tempdir().expect("a directory");
    let mut machine = start_machine(&site, dir.path(), "OB LB");

    assert_eq!(wait_for_halt(&mut machine).await, "halted; stop of person");
    boot_everything(&site, machine).await;

    assert_eq!(site.displaced_guests().len(), 6, "{:?}", site.displaced_guests());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_recipe_acts_only_while_the_power_is_gone() {
    play_scenarios("scenarios").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_node_shuts_down_by_itself_while_pitlanes_host_is_off() {
    play_scenarios("node-scenarios").await;
}

async fn play_scenarios(name: &str) {
    let site = site_that_expects_stop(UPS_ORDER).await;
    let dir = tempfile::tempdir().expect("a directory");

    let status = start_machine(&site, dir.path(), name).wait().await.expect("ours");

    assert!(status.success(), "{status}");
}

/// A site without Ceph and HA whose token may switch nodes off, and whose simulation expects this order.
pub async fn site_that_expects_stop(order: SimStopOrder) -> TestSite {
    let mut world = small_cluster(1);
    allow_and_expect_stop(&mut world, order);

    let site = TestSite::new(world, 4.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site
}

pub fn allow_and_expect_stop(world: &mut SimCluster, order: SimStopOrder) {
    let mut privileges = world.token.get("/nodes").or(world.token.get("/")).cloned().unwrap_or_default();
    privileges.insert("Sys.PowerMgmt".to_owned());
    world.token.insert("/nodes".to_owned(), privileges);
    world.report_stop_order(order);
}

pub fn are_all_nodes_off(site: &TestSite) -> bool {
    site.world.lock().expect("unhurt").nodes.values().all(|node| matches!(node.state, SimNodeState::Off { .. }))
}

pub fn switch_all_nodes_on(site: &TestSite) {
    let mut world = site.world.lock().expect("unhurt");
    world.report_start_order(&BTreeSet::new());
    for node in world.nodes.keys().cloned().collect::<Vec<NodeName>>() {
        world.node_boots(&node);
    }
}

fn start_machine(site: &TestSite, dir: &Path, ups_status: &str) -> Child {
    let site_dir = site.path("pitlane.yaml").parent().expect("a directory").to_owned();
    let setup = read_doc_blocks("how-to/stop-the-cluster.md#With a UPS");

    let mut command = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/lab/nut-machine"));
    command.arg(dir).arg(env!("CARGO_BIN_EXE_pitlane")).arg(site_dir).args([setup[0].text.as_str(), ups_status]);
    command.env("NODE_SETUP", &setup[1].text);
    command.env("NUT_PORT", free_port().to_string()).stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
    command.spawn().expect("it starts")
}

async fn play_power_failure(ups_status: &str) {
    let site = site_that_expects_stop(UPS_ORDER).await;
    let dir = tempfile::tempdir().expect("a directory");
    let mut machine = start_machine(&site, dir.path(), ups_status);

    assert_eq!(wait_for_halt(&mut machine).await, "halted; stop of ups");
    assert!(are_all_nodes_off(&site), "the UPS would cut the power of a running node");
    let effects = site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane);
    assert_eq!(effects.get("shutdown"), Some(&6), "{effects:?}");

    boot_everything(&site, machine).await;
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    assert_eq!(site.api.safety_violation(), None);
}

/// The script has its own time limits.
async fn wait_for_halt(machine: &mut Child) -> String {
    let mut lines = BufReader::new(machine.stdout.take().expect("piped")).lines();
    lines.next_line().await.expect("text").expect("the machine halts")
}

/// Returns when the unit has ended. It begins before the nodes have booted.
async fn boot_everything(site: &TestSite, mut machine: Child) {
    machine.stdin.take().expect("piped").write_all(b"\n").await.expect("it reads");
    switch_all_nodes_on(site);
    let status = tokio::time::timeout(START_TIMEOUT, machine.wait()).await.expect("the unit ends").expect("ours");
    assert!(status.success(), "{status}");
}
