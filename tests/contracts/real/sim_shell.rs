//! Tests the shell commands of the simulated members, and runs the real `pitlane-hand` script against the simulated
//! cluster. The end-to-end tests cover the script behind a real sshd.

use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, Instant};

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::sim::http::SimApiOptions;
use pitlane::sim::world::{PartitionKind, SimActor};
use serde_json::{Value, json};

use crate::contracts::sim_world::{ApiLab, recorded_cluster};

const HELPER: &str = "src/adapters/helper/pitlane-hand";
const BIN: &str = "tests/lab/bin";

fn repo_path(path: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// Runs a shell script on the simulated member whose file system is at `root`.
async fn run_script(program: &Path, args: &[&str], root: &Path) -> Output {
    let path = format!("{}:/usr/local/bin:/usr/bin:/bin", repo_path(BIN).display());
    let mut command = tokio::process::Command::new("/bin/sh");
    command.arg(program).args(args).env_clear().env("PATH", path).env("PITLANE_HAND_ROOT", root).kill_on_drop(true);
    let limit = Duration::from_secs(30);
    tokio::time::timeout(limit, command.output()).await.expect("it ends").expect("a shell")
}

fn trimmed_text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim().to_owned()
}

struct MemberShell {
    root: tempfile::TempDir,
}

impl MemberShell {
    fn new(lab: &ApiLab, name: &str) -> Self {
        let root = tempfile::tempdir().expect("a directory");
        lab.api.write_member_state_files(&NodeName::from(name), root.path()).expect("written");
        Self { root }
    }

    async fn run_tool(&self, tool: &str, args: &[&str]) -> Output {
        run_script(&repo_path(BIN).join(tool), args, self.root.path()).await
    }

    async fn run_helper(&self, args: &[&str]) -> Output {
        run_script(&repo_path(HELPER), args, self.root.path()).await
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn simulated_commands_print_what_the_real_ones_do() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let member = MemberShell::new(&lab, "pve2");
    let status = member.run_tool("pvecm", &["status"]).await;
    assert!(trimmed_text(&status.stdout).lines().any(|line| line == "Quorate:          Yes"), "{status:?}");
    let members = std::fs::read_to_string(member.root.path().join("etc/pve/.members")).expect("refreshed");
    let members: Value = serde_json::from_str(&members).expect("JSON");
    assert_eq!((&members["nodename"], &members["nodelist"]["pve3"]["online"]), (&json!("pve2"), &json!(1)));
    assert!(trimmed_text(&member.run_tool("pvecm", &["nodes"]).await.stdout).contains("pve2 (local)"));

    let client = ["--connect-timeout", "5", "--format", "json"];
    for (args, key) in [
        (&["status"][..], "health"),
        (&["quorum_status"], "quorum_names"),
        (&["osd", "tree"], "nodes"),
        (&["osd", "dump"], "crush_node_flags"),
        (&["mgr", "dump"], "active_name"),
    ] {
        let output = member.run_tool("ceph", &[&client, args].concat()).await;
        let json: Value = serde_json::from_str(&trimmed_text(&output.stdout)).expect("JSON");
        assert!(json.get(key).is_some() && output.status.success(), "{args:?}: {json}");
    }
    let one = member.run_tool("ceph", &["osd", "ok-to-stop", "0", "--format", "json"]).await;
    assert_eq!(one.status.code(), Some(0));
    let two = member.run_tool("ceph", &["osd", "ok-to-stop", "0", "1", "--format", "json"]).await;
    assert_eq!(two.status.code(), Some(16));
    let body: Value = serde_json::from_str(&trimmed_text(&two.stdout)).expect("a body beside EBUSY");
    assert_eq!(body["ok_to_stop"], false);
    assert!(trimmed_text(&two.stderr).starts_with("Error EBUSY"));
    assert_eq!(
        member.run_tool("ceph", &["osd", "purge", "0"]).await.status.code(),
        Some(22),
        "there is no such verb here"
    );

    lab.change_cluster(|world| world.partition_node(&"pve2".into(), PartitionKind::Network));
    let alone = member.run_tool("pvecm", &["status"]).await;
    assert!(trimmed_text(&alone.stdout).contains("Quorate:          No"));
    assert_eq!(member.run_tool("ceph", &["status"]).await.status.code(), Some(1), "no monitor within reach");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_command_without_a_simulated_cluster_reports_an_error() {
    let root = tempfile::tempdir().expect("a directory");
    let output = run_script(&repo_path(BIN).join("ceph"), &["status"], root.path()).await;
    assert_eq!(output.status.code(), Some(125));
    assert!(trimmed_text(&output.stderr).contains("nobody wrote where"), "{output:?}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_helper_sets_and_clears_maintenance_and_noout() {
    let lab =
        ApiLab::start_with_options(recorded_cluster(), SimApiOptions { speed: 50.0, ..SimApiOptions::default() }).await;
    let member = MemberShell::new(&lab, "pve2");
    let shown = member.run_helper(&["show"]).await;
    let shown: Value = serde_json::from_str(&trimmed_text(&shown.stdout)).unwrap_or_else(|_| panic!("{shown:?}"));
    assert_eq!((&shown["node"], &shown["quorate"]), (&json!("pve2"), &json!(true)));

    let done = member.run_helper(&["maintenance", "on", "pve1"]).await;
    assert!(done.status.success(), "{done:?}");
    // A queued maintenance request counts at once, even before the HA master has read it.
    let second = member.run_helper(&["maintenance", "on", "pve3"]).await;
    assert_eq!(second.status.code(), Some(3), "{second:?}");
    assert!(trimmed_text(&second.stderr).contains("in maintenance already: pve1"));
    assert!(member.run_helper(&["noout", "on", "pve1"]).await.status.success());
    assert_eq!(member.run_helper(&["noout", "on", "pve3"]).await.status.code(), Some(3));

    let deadline = Instant::now() + Duration::from_secs(30);
    let settled = async |node: &str, maintenance: bool| loop {
        {
            let world = lab.world.lock().expect("the world lives");
            let pve1 = NodeName::from("pve1");
            let asked = world.ha.nodes[&pve1].requested || world.ha.is_maintenance_requested(&pve1);
            if world.guests[&GuestId(101)].node.as_str() == node && asked == maintenance {
                let ceph = world.ceph.as_ref().expect("Ceph");
                let noout = ceph.host_noout.iter().map(|(host, (by, _))| (host.to_string(), *by));
                return (noout.collect::<Vec<_>>(), world.ha.maintenance_by.get(&pve1).map(|(by, _)| *by));
            }
            assert!(Instant::now() < deadline, "HA never settled: {:?}", world.ha);
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    let held = (vec![("pve1".to_owned(), SimActor::Pitlane)], Some(SimActor::Pitlane));
    assert_eq!(settled("pve2", true).await, held);

    assert!(member.run_helper(&["noout", "off", "pve1"]).await.status.success());
    assert!(member.run_helper(&["maintenance", "off", "pve1"]).await.status.success());
    assert_eq!(settled("pve1", false).await, (Vec::new(), None));
    let counts = json!({ "maintenance_on": 1, "maintenance_off": 1, "noout_on": 1, "noout_off": 1 });
    assert_eq!(lab.api.safety_violation(), None);
    let world = lab.world.lock().expect("the world lives");
    assert_eq!(json!(world.count_effects_by(SimActor::Pitlane)), counts);
    assert_eq!(world.safety.violations, Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_control_api_requires_its_token() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let file = |path: &str| lab.client.get(format!("{}/etc/{path}", lab.api.control_url));
    let unauthenticated = file("pve1/pve/.members").send().await.expect("an answer");
    assert_eq!(unauthenticated.status().as_u16(), 401);
    for (path, status) in [("pve1/pve/.members", 200), ("pve1/shadow", 404)] {
        let output = file(path).bearer_auth(&lab.api.control_token).send().await.expect("an answer");
        assert_eq!(output.status().as_u16(), status, "{path}");
    }
}
