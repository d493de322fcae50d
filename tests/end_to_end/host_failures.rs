//! Runs the real program through failures of its environment: a full disk, a broken disk, a ten-minute pause, a deleted
//! token, a clock change. It must report the problem clearly, start nothing that it cannot store or observe, and resume
//! by itself.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{AuditExpectations, SimActor, audit_final_state};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::end_to_end::disk::LoopDisk;
use crate::end_to_end::helper_labs::set_up_simulated_ceph;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

/// Enough for a drain of many guests on two busy cores.
const LONG_TIMEOUT: Duration = Duration::from_secs(240);
/// How long a test watches that pitlane takes no action while it reports being stalled.
const NO_ACTION_PERIOD: Duration = Duration::from_secs(4);

pub fn twelve_guest_cluster() -> SimCluster {
    cluster_with_members(3)
}

pub fn cluster_with_members(nodes: u32) -> SimCluster {
    let builder = (101..113).fold(SimCluster::builder(nodes), |builder, guest| builder.with_vm(guest, "pve1"));
    builder
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .with_ceph(1)
        .starting_at(pitlane::model::time::Time::now())
        .build()
}

/// Starts pitlane and a drain of pve1, and returns once the first guest has left. By then noout is set.
pub async fn start_drain(site: &mut TestSite, more: &str) {
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let ceph = set_up_simulated_ceph(site, "pve2");
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}{ceph}{more}"));
    site.start_service().await;
    let drain = json!({"ask": "drain", "node": "pve1", "reason": "dust", "yes": true});
    let asked = async || site.submit_request("alice", &drain, "drain-1").await;
    site.wait_until("the drain is asked for", EVENT_TIMEOUT, asked, Option::is_some).await;
    let left = async || site.displaced_guests().len();
    site.wait_until("a guest has left", LONG_TIMEOUT, left, |left| *left > 0).await;
}

/// Takes the case from its current phase to the end, and asserts that the cluster is fully restored.
pub async fn finish_case_and_verify(site: &TestSite) {
    site.wait_for_phase(1, "handed-over", LONG_TIMEOUT).await;
    assert_eq!(site.displaced_guests().len(), 12, "{:?}", site.displaced_guests());
    let output = site.run_cli("tom", &["done", "1", "--note", "cleaned", "--wait"]).await;
    assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());
    assert_eq!(site.api.safety_violation(), None);
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    let wrong = audit_final_state(&site.world.lock().expect("unhurt"), &AuditExpectations::default());
    assert_eq!(wrong, Vec::<String>::new());
    assert_eq!(site.work_orders(), [(1, "closed".to_owned())]);
    assert_eq!(site.run_cli("bob", &["--json", "owed"]).await.out.trim(), "[]");
}

/// How often pitlane has performed each kind of action on the cluster.
fn action_counts(site: &TestSite) -> Vec<(String, usize)> {
    let world = site.world.lock().expect("unhurt");
    world.count_effects_by(SimActor::Pitlane).into_iter().map(|(kind, times)| (kind.to_string(), times)).collect()
}

/// Asserts that pitlane takes no action for `NO_ACTION_PERIOD`.
pub async fn assert_no_new_actions(site: &TestSite, why: &str) {
    let before = action_counts(site);
    let end = tokio::time::Instant::now() + NO_ACTION_PERIOD;
    while tokio::time::Instant::now() < end {
        assert_eq!(action_counts(site), before, "{why}\n{}", site.log_tail());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The status code and body of `/readyz`. The status is 0 if the request fails.
pub async fn probe_readiness(site: &TestSite) -> (u16, String) {
    let answer = reqwest::get(format!("{}/readyz", site.url)).await;
    match answer {
        Ok(answer) => (answer.status().as_u16(), answer.text().await.unwrap_or_default()),
        Err(_) => (0, String::new()),
    }
}

pub async fn wait_until_not_ready(site: &TestSite, words: &str) {
    let so = |(code, output): &(u16, String)| *code == 503 && output.contains(words);
    site.wait_until("the probe says why it is not ready", EVENT_TIMEOUT, async || probe_readiness(site).await, so)
        .await;
}

pub async fn wait_until_ready(site: &TestSite) {
    site.wait_until("ready again", LONG_TIMEOUT, async || probe_readiness(site).await, |(code, _)| *code == 200).await;
}

/// Starts a mock pager. Returns its URL and the list that collects the received pages.
pub async fn start_mock_pager() -> (String, Arc<Mutex<Vec<Value>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}/page", listener.local_addr().expect("bound"));
    let heard: Arc<Mutex<Vec<Value>>> = Arc::default();
    let pages = Arc::clone(&heard);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut request = Vec::new();
            let mut part = [0; 4096];
            while let Ok(read @ 1..) = stream.read(&mut part).await {
                request.extend_from_slice(&part[..read]);
                let text = String::from_utf8_lossy(&request);
                let body = text.split_once("\r\n\r\n").map(|(_, body)| body.to_owned()).unwrap_or_default();
                if let Ok(page) = serde_json::from_str(&body) {
                    pages.lock().expect("unhurt").push(page);
                    let _ =
                        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").await;
                    break;
                }
            }
        }
    });
    (url, heard)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_full_disk_stalls_the_drain_and_pages_until_space_is_freed() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    let disk = LoopDisk::create_and_mount(site.path("disk.img"), site.path("state"));
    let (url, heard) = start_mock_pager().await;
    start_drain(&mut site, &format!("notify: {{channels: {{oncall: {{webhook: \"{url}\"}}}}, page: [oncall]}}\n"))
        .await;

    disk.fill_completely();
    wait_until_not_ready(&site, "store cannot be read or written").await;
    let output = site.run_cli("bob", &["status"]).await;
    assert!(output.code != 0 && output.out.contains("the disk of the state directory is full"), "{output:?}");
    assert!(site.log_tail().contains("the disk of the state directory is full"), "{}", site.log_tail());
    assert_no_new_actions(&site, "begun with a full disk").await;
    let told = |words: &'static str| {
        let heard = Arc::clone(&heard);
        move || {
            let pages = heard.lock().expect("unhurt");
            let so = pages.iter().any(|page| page["title"].as_str().is_some_and(|title| title.contains(words)));
            std::future::ready(so)
        }
    };
    site.wait_until("somebody is woken", Duration::from_secs(150), told("is stalled"), |so| *so).await;

    disk.make_room();
    wait_until_ready(&site).await;
    site.wait_until("and told that it goes on", EVENT_TIMEOUT, told("has resumed"), |so| *so).await;
    finish_case_and_verify(&site).await;
    let output = site.run_cli("bob", &["store", "verify"]).await;
    assert!(output.code == 0 && output.out.contains("intact"), "{output:?}");
    site.kill_service().await;
}

/// An idle loop writes nothing, but must still report that the store is unusable.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_idle_service_with_a_full_disk_turns_alerts_away_and_is_not_ready() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    let disk = LoopDisk::create_and_mount(site.path("disk.img"), site.path("state"));
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    disk.fill_completely();
    let deliver = async |number: usize| {
        let alert = json!({"status": "firing", "labels": {"alertname": "Fan", "n": number.to_string()},
                           "startsAt": "2026-01-01T00:00:00Z"});
        let url = format!("{}/alerts/alertmanager", site.url);
        let sent = reqwest::Client::new().post(url).bearer_auth("alertmanager").json(&json!({"alerts": [alert]}));
        sent.send().await.expect("it answers").status().as_u16()
    };
    // The first few alerts still fit into the last page of the write-ahead log.
    let mut number = 0;
    while deliver(number).await == 200 {
        number += 1;
        assert!(number < 5_000, "a full disk takes everything");
    }
    assert_eq!(deliver(number).await, 503);
    wait_until_not_ready(&site, "store cannot be read or written").await;
    disk.make_room();
    wait_until_ready(&site).await;
    assert_eq!(deliver(number).await, 200);
    site.kill_service().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_broken_disk_stalls_the_drain_and_loses_no_debt() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    let disk = LoopDisk::create_and_mount(site.path("disk.img"), site.path("state"));
    start_drain(&mut site, "").await;

    disk.trigger_fs_error();
    wait_until_not_ready(&site, "store cannot be read or written").await;
    let output = site.run_cli("bob", &["status"]).await;
    let plain = ["is not writable", "reports I/O errors"];
    assert!(output.code != 0 && plain.iter().any(|words| output.out.contains(words)), "{output:?}");
    assert_no_new_actions(&site, "begun with a disk that is read-only").await;

    // pitlane refuses to start on the broken disk, with a clear message, and continues the case after the repair.
    site.kill_service().await;
    let output = site.run_cli("bob", &["run"]).await;
    assert!(output.code == 1 && output.err.contains("Read-only file system"), "{output:?}");
    disk.repair_file_system();
    site.start_service().await;
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}

/// Stops the process for ten minutes of cluster time. `fresh_for` and `step_for` are cut to seconds, so that a pause of
/// a few real seconds has the same effect as ten minutes with the defaults.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_ten_minute_pause_of_the_process_harms_no_guest_and_no_case() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    start_drain(&mut site, "").await;
    let config = std::fs::read_to_string(site.path("pitlane.yaml")).expect("ours");
    site.write_file("pitlane.yaml", &config.replace("step_for: 30s, fresh_for: 30s", "step_for: 3s, fresh_for: 3s"));
    let output = site.run_cli("alice", &["reload"]).await;
    assert_eq!(output.code, 0, "{output:?}");

    for _ in 0..3 {
        send_signal(&site, "STOP");
        // Meanwhile a migration target dies and comes back, and the running migrations finish.
        site.world.lock().expect("unhurt").node_dies(&NodeName::from("pve3"));
        site.api.advance_secs(300).expect("unhurt");
        site.world.lock().expect("unhurt").node_boots(&NodeName::from("pve3"));
        site.api.advance_secs(300).expect("unhurt");
        tokio::time::sleep(Duration::from_secs(4)).await;
        send_signal(&site, "CONT");
        wait_until_ready(&site).await;
        assert_eq!(site.api.safety_violation(), None, "{}", site.log_tail());
    }
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}

fn send_signal(site: &TestSite, name: &str) {
    let pid = site.service_pid().to_string();
    let sent = std::process::Command::new("kill").args([&format!("-{name}"), &pid]).status().expect("kill is there");
    assert!(sent.success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_deleted_token_stalls_the_drain_until_it_is_restored() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    start_drain(&mut site, "").await;
    site.api.set_token_revoked("pitlane@pve!ctl", true);
    wait_until_not_ready(&site, "the cluster cannot be read").await;
    let output = site.run_cli("bob", &["status"]).await;
    assert!(output.code == 4 && output.out.contains("BLIND"), "{output:?}");
    assert!(output.out.contains("401") || output.out.contains("token"), "it says why: {output:?}");
    assert_no_new_actions(&site, "begun without a token").await;
    let output = site.run_cli("bob", &["check", "pve2"]).await;
    // Ceph is still observed, so the exit code is 3 instead of 4 if a check also blocks for a known reason.
    assert!(
        matches!(output.code, 3 | 4) && output.out.contains("cannot read the cluster"),
        "unknown is no: {output:?}"
    );
    site.api.set_token_revoked("pitlane@pve!ctl", false);
    wait_until_ready(&site).await;
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}

/// The path of libfaketime, which depends on the machine's architecture.
fn faketime_library_path() -> String {
    let listed = std::process::Command::new("dpkg").args(["-L", "libfaketime"]).output().expect("a Debian machine");
    let files = String::from_utf8(listed.stdout).expect("text");
    let found = files.lines().find(|line| line.ends_with("/libfaketime.so.1"));
    found.expect("apt-get install libfaketime (tests/lab/install does it)").to_owned()
}

/// Sets the wall clock of pitlane's machine an hour forward, a day back, and then right again. The monotonic clock is
/// unaffected, as in reality.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_clock_jump_is_logged_and_breaks_nothing() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    site.write_file("clock", "+0\n");
    site.env = vec![
        ("LD_PRELOAD", faketime_library_path()),
        ("FAKETIME_TIMESTAMP_FILE", site.path("clock").display().to_string()),
        ("FAKETIME_NO_CACHE", "1".to_owned()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
    ];
    start_drain(&mut site, "").await;
    for (clock, told) in [("+3600\n", "set forward by 3"), ("-86400\n", "set back by"), ("+0\n", "set forward by 8")] {
        site.write_file("clock", clock);
        let heard = async || std::fs::read_to_string(site.path("log")).is_ok_and(|log| log.contains(told));
        site.wait_until(&format!("the log tells {told}"), EVENT_TIMEOUT, heard, |heard| *heard).await;
        wait_until_ready(&site).await;
        assert_eq!(site.api.safety_violation(), None, "{}", site.log_tail());
    }
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}
