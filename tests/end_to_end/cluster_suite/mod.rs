//! Runs `tests/cluster/run` against the served simulation, so that the suite keeps up with the program. The simulation
//! serves no restore script, so the stories that restore a guest are not played. Needs root.

mod simulated_node;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Stdio;

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use tokio::process::Command;

use self::simulated_node::{POOL_FILE, SPARE_BRIDGE, list_nodes_in_maintenance, list_noout, list_traces_of_pitlane};
use crate::end_to_end::lab::{poll_until, write_script};
use crate::end_to_end::pages::sandbox::{SandboxCluster, run_in_sandbox};
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT};

const SITE: &str = r#"nodes: {pve1: 192.0.2.11, pve2: 192.0.2.12, pve3: 192.0.2.13}
storages: {shared: ceph-vm, local: local-lvm}
spare_bridge: vmbr1
commands:
  power_off: >-
    simulated-node power_off '{"node": "{node}"}'
  power_on: >-
    simulated-node power_on '{"node": "{node}"}'
  cut_network: >-
    simulated-node cut_network '{"node": "{node}"}'
  restore_network: >-
    simulated-node restore_network '{"node": "{node}"}'
"#;

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn drains_by_hand_and_the_undo_pass() {
    run_in_sandbox(expect_stories_to_pass(&["first-drain", "cancelled-drain", "undo"]));
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn the_fan_and_the_cut_off_node_pass() {
    run_in_sandbox(expect_stories_to_pass(&["flapping-fan", "cut-off-node"]));
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn the_drain_with_ha_rules_passes() {
    run_in_sandbox(expect_stories_to_pass(&["ha-rules"]));
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn broken_returns_pass() {
    run_in_sandbox(expect_stories_to_pass(&["missing-bridge", "dead-ha-daemon"]));
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn rolling_updates_pass() {
    run_in_sandbox(expect_stories_to_pass(&["rolling-update", "death-during-update"]));
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn the_report_tells_failed_from_not_run_and_has_no_password() {
    run_in_sandbox(async {
        let cluster =
            serve_empty_cluster(&SITE.replace("simulated-node cut_network", "false --password hunter2")).await;
        let output = run_suite(&["--yes", "--story", "cut-off-node", "--story", "dead-node"]).await;
        assert_eq!(output.code, 1, "{output:?}");
        let report = fs::read_to_string("output/report.md").expect("it is written");
        for part in ["| dead-node | not run |  | the site file has no storages.backup |", "| cut-off-node | FAILED |"] {
            assert!(report.contains(part), "{report}");
        }
        let log = fs::read_to_string("output/suite.log").expect("it is written");
        assert!(!format!("{report}{log}").contains("hunter2"), "{report}{log}");
        assert_nothing_is_left(&cluster);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn ctrl_c_in_a_drain_leaves_nothing() {
    run_in_sandbox(async {
        let cluster = serve_empty_cluster(SITE).await;
        let suite = suite_command(&["--yes"]).spawn().expect("it starts");
        let held = async || list_noout(&cluster.world.lock().expect("unhurt"));
        let paced = async || tokio::join!(held(), tokio::time::sleep(EVENT_TIMEOUT / 600)).0;
        poll_until("the first drain holds noout", 2 * EVENT_TIMEOUT, paced, |hosts| !hosts.is_empty()).await;
        let pid = suite.id().expect("it runs").to_string();
        assert!(Command::new("kill").args(["-INT", &pid]).status().await.expect("it starts").success());

        let output = CliOutput::from(suite.wait_with_output().await.expect("it ends"));
        assert!(output.code == 130 && output.out.contains("0 passed, 0 failed, 15 not run"), "{output:?}");
        assert_nothing_is_left(&cluster);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run cluster_suite"]
fn a_foreign_guest_a_missing_confirmation_or_a_wrong_site_file_changes_nothing() {
    run_in_sandbox(async {
        let cluster = serve_empty_cluster(SITE).await;
        let unasked = run_suite(&[]).await;
        assert!(unasked.code == 3 && unasked.err.contains("add --yes"), "{unasked:?}");

        cluster.world.lock().expect("unhurt").human_creates_guest(GuestId(100), &"pve2".into(), Vec::new());
        let refused = run_suite(&["--yes"]).await;
        assert!(refused.code == 3 && refused.err.contains("guests of its own (100)"), "{refused:?}");

        let mistaken = SITE.replace("shared:", "shard:").replace("192.0.2.12", "-oProxy") + "poll_seconds: 5s\n";
        fs::write("site.yaml", mistaken).expect("ours");
        let wrong = run_suite(&["--yes"]).await;
        assert_eq!(wrong.code, 2, "{wrong:?}");
        for mistake in ["site.yaml:1: the address of pve2", "site.yaml:2: `shard` is unknown", "`poll_seconds` must be"]
        {
            assert!(wrong.err.contains(mistake), "{wrong:?}");
        }

        assert!(cluster.world.lock().expect("unhurt").guests.remove(&GuestId(100)).is_some());
        assert!(!Path::new("output").exists());
        assert_nothing_is_left(&cluster);
    });
}

async fn expect_stories_to_pass(stories: &[&str]) {
    let cluster = serve_empty_cluster(SITE).await;
    let words: Vec<&str> = stories.iter().flat_map(|story| ["--story", story]).chain(["--yes"]).collect();
    let output = run_suite(&words).await;
    let total = format!("{} passed, 0 failed, 0 not run", stories.len());
    let log = fs::read_to_string("output/suite.log").unwrap_or_default();
    assert!(output.code == 0 && output.out.contains(&total), "{log}\n{}{}", output.out, output.err);
    assert_nothing_is_left(&cluster);
}

fn assert_nothing_is_left(cluster: &SandboxCluster) {
    assert_eq!(cluster.api.safety_violation(), None);
    let world = cluster.world.lock().expect("unhurt");
    assert!(world.guests.is_empty() && !Path::new(POOL_FILE).exists());
    assert!(list_nodes_in_maintenance(&world).is_empty() && list_noout(&world).is_empty());
    assert_eq!(list_traces_of_pitlane(), Vec::<String>::new());
}

/// The suite's policies check the nodes' clocks, so the cluster runs in real time.
async fn serve_empty_cluster(site_file: &str) -> SandboxCluster {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).with_ceph(1).build();
    for node in world.nodes.values_mut() {
        node.network.add_plain_bridge(SPARE_BRIDGE);
        node.system.boot_secs = 15;
        node.system.job_secs = 5;
    }
    let cluster = SandboxCluster::serve(world, 1.0).await;
    simulated_node::serve_node_requests(cluster.world.clone());
    simulate_update_script();
    fs::write("site.yaml", site_file).expect("our own machine");
    cluster
}

/// The script that `pitlane init` installs would update the sandbox itself. So root's login shell, which runs the forced
/// commands, runs the simulated one in its place.
fn simulate_update_script() {
    symlink("sim-tool", "/usr/lib/member/pitlane-work").expect("our own machine");
    let shell = "/usr/lib/member/login-shell";
    let body = "[ \"$2\" != /usr/local/sbin/pitlane-work ] || exec /usr/lib/member/pitlane-work $SSH_ORIGINAL_COMMAND\n\
                exec /bin/sh \"$@\"";
    write_script(Path::new(shell), body);
    let accounts = fs::read_to_string("/etc/passwd").expect("our own machine");
    fs::write("/etc/passwd", accounts.replacen("/bin/bash", shell, 1)).expect("our own machine");
}

fn suite_command(words: &[&str]) -> Command {
    let mut command = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cluster/run"));
    command.args(["site.yaml", "--output", "output", "--pitlane", env!("CARGO_BIN_EXE_pitlane")]).args(words);
    command.env("PITLANE_NODE_COMMAND", "simulated-node");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}

async fn run_suite(words: &[&str]) -> CliOutput {
    suite_command(words).output().await.expect("it starts").into()
}
