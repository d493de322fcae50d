//! Runs a round over six simulated nodes with the real program, a real sshd per node, and an operator at the command
//! line or in a real browser. The maintenance window closes midway, and a fan then fails on a node that is not updated
//! yet.
//!
//! The cluster runs in real time, because a calendar applies only while the members' clocks agree with pitlane's.

use std::path::Path;

use pitlane::model::ids::NodeName;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimActor;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

const NODES: [&str; 6] = ["pve1", "pve2", "pve3", "pve4", "pve5", "pve6"];
const KERNEL: &str = "7.0.14-2-pve";
const ROUND_FILE: &str = "round: december\nwork: upgrade\nwhen: nights\nsoak: 2s\nfirst: {soak: 5s}\n";
const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"']
confirm: {steady_for: 1s, or_episodes: 3, within: 2s, clears_after: 1s}
respond: {action: drain, mode: act}
work_order: {title: "{{ node }}: fan", checklist: [change it]}
prove: {soak: 2s, checks: [alerts_clear, node_services]}
"#;

#[derive(Clone, Copy)]
enum OperatorInterface {
    CommandLine,
    Browser,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "ten minutes: tests/run long_end_to_end"]
async fn long_a_round_from_the_command_line() {
    run_round(OperatorInterface::CommandLine).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "ten minutes: tests/run long_end_to_end"]
async fn long_a_round_from_the_pages() {
    run_round(OperatorInterface::Browser).await;
}

/// The short form for the ordinary run: one node is drained, upgraded and rebooted, and its guest returns.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_round_over_one_node_upgrades_and_reboots_it_once() {
    let mut site = TestSite::new(six_node_cluster(), 1.0).await;
    let _helpers = set_up_round(&site).await;
    site.write_file("round.yaml", "round: december\nwork: upgrade\nnodes: [pve2]\nsoak: 2s\nfirst: {soak: 2s}\n");
    site.start_service().await;
    OperatorInterface::CommandLine.perform_step("start", &site).await;

    wait_for_round_status(&site, "1 of 1 done, finished").await;
    assert_eq!(site.displaced_guests(), Default::default());
    let world = site.world.lock().expect("the simulation has not panicked");
    let effects = world.count_effects_by(SimActor::Pitlane);
    assert_eq!((effects["upgrade"], effects["reboot"]), (1, 1));
    let upgraded = world.nodes.iter().filter(|(_, node)| node.system.software.kernel == KERNEL);
    assert_eq!(upgraded.map(|(name, _)| name.to_string()).collect::<Vec<_>>(), ["pve2"]);
}

/// Doctor notices the missing check. With it, a package that only a refresh shows is installed beside the guest.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "a minute: tests/run long_end_to_end"]
async fn long_a_round_refreshes_checks_and_updates_in_place() {
    let mut world = SimCluster::builder(6).starting_at(Time::now()).with_guest(102, "pve2", |_| {}).build();
    for node in world.nodes.values_mut() {
        node.system.repositories.publish_package("tzdata", "2027a-1");
        node.system.job_secs = 1;
    }
    let mut site = TestSite::new(world, 1.0).await;
    let _helpers = set_up_round(&site).await;
    let keys = "work: upgrade\nnodes: [pve2]\nrefresh: true\nin_place: true\ncheck: storage\n";
    site.write_file("round.yaml", &format!("round: december\n{keys}soak: 2s\nfirst: {{soak: 2s}}\n"));
    let put_check = |site: &TestSite, is_installed: bool| {
        for node in site.world.lock().expect("the simulation has not panicked").nodes.values_mut() {
            if is_installed { node.system.put_check("storage", "true") } else { node.system.software.checks.clear() }
        }
    };
    put_check(&site, true);
    site.start_service().await;
    let plan = run_as_operator(&site, "update start round.yaml").await;

    put_check(&site, false);
    let doctor = site.run_cli("alice", &["doctor"]).await;
    for words in ["pitlane-work answers on pve1, ", "december uses the check storage, which is missing on pve2,"] {
        assert!(doctor.out.contains(words), "{words}: {doctor:?}");
    }
    put_check(&site, true);

    run_as_operator(&site, plan.trim().rsplit("pitlane ").next().expect("the command that approves")).await;
    wait_for_round_status(&site, "1 of 1 done, finished").await;
    let world = site.world.lock().expect("the simulation has not panicked");
    assert_eq!(world.nodes[&NodeName::from("pve2")].system.software.packages["tzdata"], "2027a-1");
    let effects = world.count_effects_by(SimActor::Pitlane);
    assert_eq!(effects.keys().copied().collect::<Vec<_>>(), ["check", "installation", "refresh"]);
}

/// Both clusters use the same sshds, so `staging` reports the packages of the simulated `production`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs six sshds: tests/run long_end_to_end"]
async fn long_a_cluster_of_a_fleet_sees_the_patch_state_of_the_one_that_it_waits_for() {
    let mut site = TestSite::new(six_node_cluster(), 1.0).await;
    let staging = TestSite::new(six_node_cluster(), 1.0).await;
    let helpers = set_up_round(&site).await;
    let http = format!("http: {{listen: \"{}\", tokens_file: tokens.yaml}}", site.listen_address());
    site.write_file("pitlane.yaml", &format!("state: state\nkill_file: stop\n{http}\nclusters: clusters\n"));
    let common = QUICK_CONFIG.replace("policies: policies", "policies: ../policies");
    let helper = helpers.config_section().replace(": known_hosts", ": ../known_hosts") + "  work_key: ../work\n";
    for (name, proxmox) in [("production", site.proxmox_section()), ("staging", staging.proxmox_section())] {
        let own = format!("mode: act\nself: {{outside: true}}\nceph: {{setup: none}}\n{common}{proxmox}{helper}");
        site.write_file(&format!("clusters/{name}.yaml"), &own);
    }
    site.start_service().await;
    let patches = async || site.run_cli("alice", &["--cluster", "staging", "patches"]).await;
    site.wait_until("staging is read", EVENT_TIMEOUT, patches, |said| said.code == 0).await;
    assert!(run_as_operator(&site, "--cluster staging patches pve6").await.contains(KERNEL));

    let write_round = |cluster: &str| {
        let keys = "round: december\nwork: upgrade\nnodes: [pve2]";
        site.write_file("round.yaml", &format!("{keys}\nafter: {{cluster: {cluster}, for: 7d}}\n"));
    };
    write_round("staging");
    let plan = run_as_operator(&site, "--cluster production round plan round.yaml").await;
    let plan = plan.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(plan.contains(&format!("cluster staging must first run kernel {KERNEL} for 7 days")), "{plan}");
    write_round("stage");
    let said = site.run_cli("alice", &["--cluster", "production", "update", "start", "round.yaml"]).await;
    assert!(said.err.contains("round.yaml:4:") && said.err.contains("there is no cluster stage"), "{said:?}");
}

async fn run_round(operator: OperatorInterface) {
    let mut site = TestSite::new(six_node_cluster(), 1.0).await;
    let _helpers = set_up_round(&site).await;
    site.start_service().await;
    operator.perform_step("start", &site).await;

    site.wait_for_phase(2, "handed-over", 5 * EVENT_TIMEOUT).await;
    write_calendar(&site, false);
    site.kill_service().await;
    site.start_service().await;
    wait_for_round_status(&site, "2 of 6 done, next window").await;
    operator.perform_step("wait", &site).await;

    let since = Time::now();
    send_fan_alert(&site, since, "firing").await;
    let sick = site.wait_for_phase(3, "handed-over", 3 * EVENT_TIMEOUT).await;
    assert_eq!((&sick["case"]["node"], &sick["case"]["policy"]), (&json!("pve5"), &json!("fan")));
    send_fan_alert(&site, since, "resolved").await;
    run_as_operator(&site, "done 3 --wait").await;
    write_calendar(&site, true);
    run_as_operator(&site, "reload").await;
    wait_for_round_status(&site, "2 of 6 done, halted").await;
    operator.perform_step("resume", &site).await;

    wait_for_round_status(&site, "6 of 6 done, finished").await;
    operator.perform_step("report", &site).await;
    assert_eq!((site.displaced_guests(), site.work_orders()), (Default::default(), vec![(3, "closed".to_owned())]));
    let world = site.world.lock().expect("unhurt");
    let did = world.count_effects_by(SimActor::Pitlane);
    assert_eq!((did["upgrade"], did["reboot"]), (6, 6));
    assert!(world.nodes.values().all(|node| node.system.software.kernel == KERNEL));
}

impl OperatorInterface {
    async fn perform_step(self, step: &str, site: &TestSite) {
        let says = async |command: &str, expected: &str| {
            let out = run_as_operator(site, command).await;
            assert!(out.contains(expected), "{command}: {out}");
            out
        };
        match (self, step) {
            (Self::Browser, _) => {
                let top = Path::new(env!("CARGO_MANIFEST_DIR"));
                let mut python = Command::new(top.join("target/labs/python/bin/python"));
                run_checked(python.arg("-B").arg(top.join("tests/pages/rounds.py")).args([step, &site.url])).await;
            }
            (_, "start") => {
                says("update plan round.yaml", &format!("1 package and a reboot (kernel {KERNEL})")).await;
                says("update show", "There was no rolling update yet").await;
                let plan = says("update start round.yaml", "No guest stops.").await;
                run_as_operator(site, plan.trim().rsplit("pitlane ").next().expect("the command that approves")).await;
            }
            (_, "wait") => drop(says("status", "Rolling update december: 2 of 6 done, next window").await),
            (_, "resume") => drop(run_as_operator(site, "update resume december").await),
            _ => drop(says("update report december", "on pve1, pve2, pve3, pve4, pve5 and pve6").await),
        }
    }
}

fn six_node_cluster() -> SimCluster {
    let mut world = SimCluster::builder(6).starting_at(Time::now());
    for (id, node) in (101..).zip(NODES) {
        world = world.with_guest(id, node, |guest| guest.memory_used = 1 << 28);
    }
    let mut world = world.build();
    for node in world.nodes.values_mut() {
        node.system.offer_kernel(KERNEL);
        node.system.job_secs = 3;
        node.system.boot_secs = 5;
    }
    world
}

/// Starts the helpers and writes the configuration. The work key's forced command acts on the simulated node.
async fn set_up_round(site: &TestSite) -> HelperLabs {
    let helpers = HelperLabs::start(site, &NODES, None);
    helpers.authorize_update_key(site);
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("policies/fan.yaml", FAN_POLICY);
    site.write_file("round.yaml", ROUND_FILE);
    write_calendar(site, true);
    let limits = QUICK_CONFIG.replace("drains_per_day_max: 100", "drains_per_day_max: 1");
    site.write_config(&format!(
        "mode: act\n{limits}ceph: {{setup: none}}\n{}  work_key: work\n",
        helpers.config_section()
    ));
    helpers
}

/// Writes a calendar with a daily two-hour window: around the current time if `open`, otherwise five hours later.
fn write_calendar(site: &TestSite, open: bool) {
    let hour = |n: i64| {
        (Time::now() + jiff::SignedDuration::from_hours(n + if open { 0 } else { 5 })).strftime("%H:%M").to_string()
    };
    let hours = format!("{{days: [mon, tue, wed, thu, fri, sat, sun], from: '{}', to: '{}'}}", hour(-1), hour(1));
    site.write_file("policies/nights.calendar.yaml", &format!("calendar: nights\nzone: UTC\nopen: [{hours}]\n"));
}

async fn send_fan_alert(site: &TestSite, since: Time, status: &str) {
    let ends = if status == "firing" { "0001-01-01T00:00:00Z".to_owned() } else { Time::now().to_string() };
    let labels = json!({"alertname": "FanFailed", "alarm_class": "fan", "node": "pve5", "name": "FAN3"});
    let alert = json!({"status": status, "labels": labels, "startsAt": since, "endsAt": ends, "fingerprint": "00000000000000f3"});
    let post = reqwest::Client::new().post(format!("{}/alerts/alertmanager", site.url)).bearer_auth("alertmanager");
    let answer = post.json(&json!({"version": "4", "status": status, "alerts": [alert]})).send().await;
    answer.and_then(reqwest::Response::error_for_status).expect("the alert is taken");
}

async fn wait_for_round_status(site: &TestSite, expected: &str) {
    let predicate =
        |view: &Option<Value>| view.as_ref().is_some_and(|view| view["line"].to_string().contains(expected));
    site.wait_until(expected, 8 * EVENT_TIMEOUT, async || site.api_get("/api/v1/rounds/december").await, predicate)
        .await;
}

async fn run_as_operator(site: &TestSite, command: &str) -> String {
    let said = site.run_cli("alice", &command.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(said.code, 0, "{command}: {said:?}");
    said.out
}

async fn run_checked(command: &mut Command) {
    let output = command.kill_on_drop(true).output().await.expect("tests/run real installs it");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}
