//! Tests what an operator sees at the command line: a drain with progress, a refusal with its reasons, and a prompt
//! answer when the cluster is unreachable. Also tests the webhook with wrong tokens, oversized bodies and an alert
//! storm.

use std::time::{Duration, Instant};

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimRunState;
use serde_json::{Value, json};

use crate::end_to_end::helper_labs::set_up_simulated_ceph;
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

/// How soon a command must report that the cluster cannot be observed. It reads a late source twice, for 11 s each.
const UNKNOWN_ANSWER_TIMEOUT: Duration = Duration::from_secs(26);
const MIB: usize = 1 << 20;

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_container(103, "pve1")
        .with_guest(104, "pve1", |guest| guest.run = SimRunState::Stopped)
        .with_vm(105, "pve2")
        .with_vm(106, "pve3")
        .with_ceph(1)
        .build()
}

async fn start_site() -> TestSite {
    let mut site = TestSite::new(test_cluster(), 5.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let ceph = set_up_simulated_ceph(&site, "pve2");
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}{ceph}"));
    site.start_service().await;
    site
}

/// Parses the output of `check --json` into a map from check name to check.
fn checks_by_name(said: &CliOutput) -> Value {
    let judged: Value = serde_json::from_str(&said.out).unwrap_or_else(|e| panic!("{e}: {said:?}"));
    let checks = judged["verdict"]["checks"].as_array().expect("a list of checks").clone();
    checks.into_iter().map(|check| (check["name"].as_str().expect("a name").to_owned(), check)).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_cli_drains_a_node_and_explains_a_refusal() {
    let site = start_site().await;

    site.world.lock().expect("unhurt").set_lock(GuestId(101), Some("backup"));
    for words in [&["--drain", "pve1"][..], &["drain", "pve1", "--wait"]] {
        let said = site.run_cli("alice", words).await;
        assert_eq!(said.code, 3, "{said:?}");
        assert!(said.out.contains("101") && said.out.contains("backup"), "{said:?}");
        assert!(said.err.contains("was not drained"), "{said:?}");
    }
    assert_eq!(site.api_get("/api/v1/cases").await, Some(json!([])), "a refused drain leaves nothing behind");
    site.world.lock().expect("unhurt").set_lock(GuestId(101), None);

    let said = site.run_cli("bob", &["--drain", "pve1", "--yes"]).await;
    assert!(said.code == 3 && said.err.contains("operate"), "{said:?}");

    drain_and_return(&site, 1, &["--drain", "pve1", "--reason", "dust", "--yes"]).await;
    drain_and_return(&site, 2, &["drain", "pve1", "--wait", "--reason", "dust again", "--yes"]).await;
    assert_eq!(site.api.safety_violation(), None);
}

async fn drain_and_return(site: &TestSite, case: u64, words: &[&str]) {
    let said = site.run_cli("alice", words).await;
    assert_eq!(said.code, 0, "{said:?}\n{}", site.log_tail());
    for expected in ["Accepted", "noout", "101", "102", "103", "is empty"] {
        assert!(said.out.contains(expected), "nothing of {expected}: {said:?}");
    }
    let away = site.displaced_guests();
    assert_eq!(away.len(), 4, "three ran and one lay on the node: {away:?}");
    let id = case.to_string();
    let said = site.run_cli("tom", &["done", &id, "--note", "cleaned", "--wait"]).await;
    assert_eq!(said.code, 0, "{said:?}\n{}", site.log_tail());
    assert!(said.out.contains("back in service"), "{said:?}");
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    assert_eq!(site.run_cli("bob", &["owed"]).await.code, 0);
    let orders: Vec<(u64, String)> = (1..=case).map(|case| (case, "closed".to_owned())).collect();
    assert_eq!(site.work_orders(), orders);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_unobservable_cluster_is_refused_promptly() {
    let site = start_site().await;
    let said = site.run_cli("bob", &["check", "pve1"]).await;
    assert_eq!(said.code, 0, "{said:?}");

    // Cut the network of the member that runs the Ceph client, so that no monitor answers.
    site.world
        .lock()
        .expect("unhurt")
        .partition_node(&NodeName::from("pve2"), pitlane::sim::world::PartitionKind::Network);
    assert_check_is_unknown(&site, "ceph-health").await;
    site.world.lock().expect("unhurt").heal_partition(&NodeName::from("pve2"));
    let healed = async || site.run_cli("bob", &["check", "pve1"]).await.code;
    site.wait_until("the check says yes again", EVENT_TIMEOUT, healed, |code| *code == 0).await;

    for node in ["pve1", "pve2", "pve3"] {
        site.world.lock().expect("unhurt").node_dies(&NodeName::from(node));
    }
    assert_check_is_unknown(&site, "quorum").await;
    let began = Instant::now();
    let said = site.run_cli("alice", &["--drain", "pve1", "--yes"]).await;
    assert!(said.code == 4 && began.elapsed() < UNKNOWN_ANSWER_TIMEOUT, "{:?} {said:?}", began.elapsed());
}

async fn assert_check_is_unknown(site: &TestSite, check: &str) {
    let began = Instant::now();
    let said = site.run_cli("bob", &["--json", "check", "pve1"]).await;
    assert!(began.elapsed() < UNKNOWN_ANSWER_TIMEOUT, "{:?}", began.elapsed());
    let checks = checks_by_name(&said);
    let asked = checks.as_object().expect("checks").get(check);
    let asked = asked.unwrap_or_else(|| panic!("no check of {check}: {checks}"));
    assert_eq!(asked["answer"], "unknown", "{asked}");
    // The exit code is 3 if a cut-off member is a known blocker, and 4 if nothing can be observed.
    assert!(matches!(said.code, 3 | 4), "{said:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_webhook_survives_wrong_tokens_huge_bodies_and_alert_storms() {
    let site = start_site().await;
    let http = reqwest::Client::new();
    let webhook = format!("{}/alerts/alertmanager", site.url);
    let post = async |token: &str, body: reqwest::Body| {
        let said = http.post(&webhook).bearer_auth(token).body(body).timeout(EVENT_TIMEOUT).send().await;
        said.map(|said| said.status().as_u16())
    };

    assert_eq!(post("stranger", "{}".into()).await.expect("an answer"), 401);
    assert_eq!(post("alice", "{}".into()).await.expect("an answer"), 403, "operators deliver no alerts");
    let said = site.run_cli("known_nowhere", &["status"]).await;
    assert_eq!(said.code, 2, "there is no such token file: {said:?}");
    site.write_file("stranger", "stranger\n");
    let said = site.run_cli("stranger", &["status"]).await;
    assert_eq!(said.code, 2, "a token that nobody knows: {said:?}");

    let before = peak_memory(site.service_pid());
    assert_eq!(post("alertmanager", vec![b' '; 100 * MIB].into()).await.expect("an answer"), 413);
    // A chunked body has no declared length, so the server must count its bytes.
    let pieces = futures::stream::iter((0..100).map(|_| Ok::<_, std::io::Error>(vec![b' '; MIB])));
    match post("alertmanager", reqwest::Body::wrap_stream(pieces)).await {
        Ok(status) => assert_eq!(status, 413),
        // The server responded and closed the connection before the whole body was sent.
        Err(error) => assert!(error.is_request() || error.is_body(), "{error:?}"),
    }
    let grown = peak_memory(site.service_pid()) - before;
    assert!(grown < 90 * MIB, "{} MiB for bodies that nobody wanted", grown / MIB);

    let storm: Vec<Value> = (0..10_000).map(storm_alert).collect();
    let body = json!({
        "version": "4", "groupKey": "{}:{}", "status": "firing", "receiver": "pitlane", "groupLabels": {},
        "commonLabels": {}, "commonAnnotations": {}, "externalURL": "", "truncatedAlerts": 0, "alerts": storm,
    });
    assert_eq!(post("alertmanager", body.to_string().into()).await.expect("an answer"), 200);
    let mut metrics = site.api_get("/metrics").await.map(|m| m.to_string()).unwrap_or_default();
    metrics.truncate(20_000);
    assert!(metrics.contains("10000"), "ten thousand are counted: {metrics}");
    let turned = async || site.api_get("/readyz").await;
    site.wait_until("the loop still turns", EVENT_TIMEOUT, turned, Option::is_some).await;
    let said = site.run_cli("bob", &["status"]).await;
    assert_eq!(said.code, 0, "{said:?}");
    assert!(site.work_orders().is_empty());
}

/// The `n`th alert of a storm. It concerns a machine that is not a cluster member.
fn storm_alert(n: u32) -> Value {
    json!({
        "status": "firing", "fingerprint": format!("{n:016x}"), "startsAt": "2026-01-01T00:00:00Z",
        "endsAt": "0001-01-01T00:00:00Z", "generatorURL": "", "annotations": {},
        "labels": {"alertname": "Storm", "node": format!("other{n}"), "part": format!("part{n}")},
    })
}

/// The process's peak resident memory in bytes.
fn peak_memory(pid: u32) -> usize {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("it lives");
    let line = status.lines().find(|line| line.starts_with("VmHWM:")).expect("Linux says so");
    let kib: usize = line.split_whitespace().nth(1).and_then(|n| n.parse().ok()).expect("a number");
    kib * 1024
}
