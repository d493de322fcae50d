//! A round over six simulated nodes: the real program, a real sshd for each node, and a person at the command line or in a real
//! browser. The window closes in the middle, and a fan fails on an old node meanwhile.
//!
//! The cluster runs in real time, because a calendar counts only while the members' clocks agree with pitlane's.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use pitlane::model::time::Time;
use pitlane::sim::World;
use pitlane::sim::world::Actor;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::end_to_end::helpers::{Helpers, tool};
use crate::end_to_end::site::{MANUAL, QUICK, SOON, Site};

const NODES: [&str; 6] = ["pve1", "pve2", "pve3", "pve4", "pve5", "pve6"];
const KERNEL: &str = "7.0.14-2-pve";
const FILE: &str = "round: december\nwork: upgrade\nwhen: nights\nsoak: 2s\nfirst: {soak: 5s}\n";
const FAN: &str = r#"policy: fan
match: ['alarm_class="fan"']
confirm: {steady_for: 1s, or_episodes: 3, within: 2s, clears_after: 1s}
respond: {action: drain, mode: act}
work_order: {title: "{{ node }}: fan", checklist: [change it]}
prove: {soak: 2s, checks: [alerts_clear, node_services]}
"#;

#[derive(Clone, Copy)]
enum Operator {
    AtTheCommandLine,
    InABrowser,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "ten minutes: tests/run long_end_to_end"]
async fn a_round_from_the_command_line() {
    round(Operator::AtTheCommandLine).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "ten minutes: tests/run long_end_to_end"]
async fn a_round_from_the_pages() {
    round(Operator::InABrowser).await;
}

async fn round(operator: Operator) {
    let mut site = Site::open(six(), 1.0).await;
    let _helpers = configure(&site).await;
    site.start().await;
    operator.does("start", &site).await;

    site.phase(2, "handed-over", 5 * SOON).await;
    window(&site, false);
    site.kill().await;
    site.start().await;
    stands(&site, "2 of 6 done, next window").await;
    operator.does("wait", &site).await;

    let since = Time::now();
    fan(&site, since, "firing").await;
    let sick = site.phase(3, "handed-over", 3 * SOON).await;
    assert_eq!((&sick["case"]["node"], &sick["case"]["policy"]), (&json!("pve5"), &json!("fan")));
    fan(&site, since, "resolved").await;
    types(&site, "done 3 --wait").await;
    window(&site, true);
    types(&site, "reload").await;
    stands(&site, "2 of 6 done, halted").await;
    operator.does("resume", &site).await;

    stands(&site, "6 of 6 done, finished").await;
    operator.does("report", &site).await;
    assert_eq!((site.strays(), site.work_orders()), (Default::default(), vec![(3, "closed".to_owned())]));
    let world = site.world.lock().expect("unhurt");
    let did = world.effects_of(Actor::Pitlane);
    assert_eq!((did["upgrade"], did["reboot"]), (6, 6));
    assert!(world.nodes.values().all(|node| node.system.software.kernel == KERNEL));
}

impl Operator {
    async fn does(self, step: &str, site: &Site) {
        let says = async |command: &str, expected: &str| {
            let out = types(site, command).await;
            assert!(out.contains(expected), "{command}: {out}");
            out
        };
        match (self, step) {
            (Self::InABrowser, _) => {
                let top = Path::new(env!("CARGO_MANIFEST_DIR"));
                let mut python = Command::new(top.join("target/labs/python/bin/python"));
                runs(python.arg("-B").arg(top.join("tests/pages/rounds.py")).args([step, &site.url])).await;
            }
            (_, "start") => {
                says("round plan round.yaml", &format!("1 package and a reboot (kernel {KERNEL})")).await;
                says("round show", "There was no round yet").await;
                let plan = says("round start round.yaml", "No guest stops.").await;
                types(site, plan.trim().rsplit("pitlane ").next().expect("the command that approves")).await;
            }
            (_, "wait") => drop(says("status", "Round december: 2 of 6 done, next window").await),
            (_, "resume") => drop(types(site, "round resume december").await),
            _ => drop(says("round report december", "on pve1, pve2, pve3, pve4, pve5 and pve6").await),
        }
    }
}

fn six() -> World {
    let mut world = World::builder(6).at(Time::now());
    for (id, node) in (101..).zip(NODES) {
        world = world.guest(id, node, |guest| guest.memory_used = 1 << 28);
    }
    let mut world = world.build();
    for node in world.nodes.values_mut() {
        node.system.offer_kernel(KERNEL);
        (node.system.job_secs, node.system.boot_secs) = (3, 5);
    }
    world
}

/// The second key's forced command asks the simulated node.
async fn configure(site: &Site) -> Helpers {
    let (helpers, work) = (Helpers::up(site, &NODES, None), site.path("bin/pitlane-work"));
    symlink(tool("sim-tool"), &work).expect("our own directory");
    runs(Command::new("ssh-keygen").args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(site.path("work")))
        .await;
    let key = fs::read_to_string(site.path("work.pub")).expect("it was just made");
    for node in NODES {
        let command = format!(
            "env PITLANE_HAND_ROOT={} {} $SSH_ORIGINAL_COMMAND",
            site.path(&format!("root-{node}")).display(),
            work.display()
        );
        helpers.authorize(node, |lines| format!("{lines}restrict,command=\"{command}\" {key}"));
    }
    site.put("policies/manual.yaml", MANUAL);
    site.put("policies/fan.yaml", FAN);
    site.put("round.yaml", FILE);
    window(site, true);
    let limits = QUICK.replace("drains_per_day_max: 100", "drains_per_day_max: 1");
    site.configure(&format!(
        "mode: act\n{limits}ceph: {{setup: none}}\n{}  work_key: work\n",
        helpers.yaml()
    ));
    helpers
}

/// Two hours each day: around now, or five hours later.
fn window(site: &Site, open: bool) {
    let hour = |n: i64| {
        (Time::now() + jiff::SignedDuration::from_hours(n + if open { 0 } else { 5 }))
            .strftime("%H:%M")
            .to_string()
    };
    let hours =
        format!("{{days: [mon, tue, wed, thu, fri, sat, sun], from: '{}', to: '{}'}}", hour(-1), hour(1));
    site.put("policies/nights.calendar.yaml", &format!("calendar: nights\nzone: UTC\nopen: [{hours}]\n"));
}

async fn fan(site: &Site, since: Time, status: &str) {
    let ends = if status == "firing" { "0001-01-01T00:00:00Z".to_owned() } else { Time::now().to_string() };
    let labels = json!({"alertname": "FanFailed", "alarm_class": "fan", "node": "pve5", "name": "FAN3"});
    let alert = json!({"status": status, "labels": labels, "startsAt": since, "endsAt": ends, "fingerprint": "00000000000000f3"});
    let post =
        reqwest::Client::new().post(format!("{}/alerts/alertmanager", site.url)).bearer_auth("alertmanager");
    let answer = post.json(&json!({"version": "4", "status": status, "alerts": [alert]})).send().await;
    answer.and_then(reqwest::Response::error_for_status).expect("the alert is taken");
}

async fn stands(site: &Site, expected: &str) {
    let so =
        |view: &Option<Value>| view.as_ref().is_some_and(|view| view["line"].to_string().contains(expected));
    site.until(expected, 8 * SOON, async || site.get("/api/v1/rounds/december").await, so).await;
}

async fn types(site: &Site, command: &str) -> String {
    let said = site.said("alice", &command.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(said.code, 0, "{command}: {said:?}");
    said.out
}

async fn runs(command: &mut Command) {
    let output = command.kill_on_drop(true).output().await.expect("tests/run installs it");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}
