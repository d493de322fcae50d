//! What `POST /alerts/webhook` stores and refuses, for one cluster and for a fleet.

use futures::future::join_all;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{ALERTS_TOKEN, BMC_ADDRESS, FAN_POLICY, list_webhook_alerts, prepare_site, wait_for_firing_faults};
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite, small_cluster};
use crate::frontends::sign_in::sign_in_with_token;

async fn post_body(site: &TestSite, path: &str, token: &str, body: String) -> (u16, Value) {
    let request = reqwest::Client::new().post(format!("{}{path}", site.url)).bearer_auth(token).body(body);
    let response = request.timeout(EVENT_TIMEOUT).send().await.expect("an answer");
    (response.status().as_u16(), serde_json::from_str(&response.text().await.expect("text")).expect("JSON"))
}

/// Returns the status and the outcome, as in `200 fired`.
pub(super) async fn send_report(site: &TestSite, path: &str, report: &Value) -> String {
    let (status, answer) = post_body(site, path, ALERTS_TOKEN, report.to_string()).await;
    format!("{status} {}", answer["outcome"].as_str().unwrap_or("?"))
}

pub(super) fn bad_fan(key: &str, host: &str) -> Value {
    json!({"source": "test", "key": key, "state": "bad", "host": host, "kind": "fan", "part": "FAN3", "text": "<b>0 rpm"})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_alert_fires_once_survives_a_kill_and_ends_by_its_key_or_by_hand() {
    let mut site = prepare_site("mapping: {node_labels: [hostname], map: {rack7-ilo: pve3}}").await;
    site.start_service().await;
    let mut by_address = bad_fan("1", "iDRAC 7");
    by_address["address"] = BMC_ADDRESS.into();
    let mut answers = join_all((0..8).map(|_| send_report(&site, "/alerts/webhook", &by_address))).await;
    answers.sort();
    assert_eq!(answers, [&["200 fired"][..], &["200 still_firing"; 7]].concat());
    let mut unknown_kind = bad_fan("5", "pve2");
    unknown_kind["kind"] = "gpu".into();
    for report in [bad_fan("2", "pve2"), bad_fan("3", "rack7-ilo"), bad_fan("4", "stranger")] {
        assert_eq!(send_report(&site, "/alerts/webhook", &report).await, "200 fired");
    }
    let (_, answer) = post_body(&site, "/alerts/webhook", ALERTS_TOKEN, unknown_kind.to_string()).await;
    assert!(answer["outcome"] == "fired" && answer["warning"].to_string().contains("kinds are fan, psu"), "{answer}");
    site.kill_service().await;
    site.start_service().await;
    let status = wait_for_firing_faults(&site, &["pve1 fan FAN3", "pve2 fan FAN3", "pve3 fan FAN3"]).await;
    assert_eq!(status["faults"][0]["episodes"].as_array().map(Vec::len), Some(1));
    let alerts = site.run_cli("bob", &["alerts"]).await.out;
    assert!(alerts.contains("stranger") && alerts.contains("test:gpu of pve2"), "{alerts}");

    let cookie = tokio::task::block_in_place(|| sign_in_with_token(site.listen_address(), "alice"));
    let cookie = cookie.split(';').next().unwrap_or_default();
    let page = reqwest::Client::new().get(format!("{}/alerts", site.url)).header("cookie", cookie).send().await;
    let page = page.expect("an answer").text().await.expect("text");
    assert!(
        page.contains("stranger: fan FAN3, warning: &lt;b&gt;0 rpm") && page.contains(r#"value="test:3""#),
        "{page}"
    );
    let resolve = async |revision: &str| {
        let form = reqwest::Client::new().post(format!("{}/alerts/resolve", site.url)).header("cookie", cookie);
        let form = form.header("origin", &site.url).header("content-type", "application/x-www-form-urlencoded");
        form.body(format!("id=test%3A3&revision={revision}")).send().await.expect("an answer").status()
    };
    let shown = regex::Regex::new(r#"value="test:3"><input type="hidden" name="revision" value="([^"]+)""#);
    let shown = &shown.expect("a pattern").captures(&page).expect("the form has a revision")[1];
    assert_eq!(resolve("0123456789").await, 409, "the revision of another firing");
    assert!(resolve(shown).await.is_success());

    let state = |key: &str, state: &str| json!({"source": "test", "key": key, "state": state});
    assert_eq!(send_report(&site, "/alerts/webhook", &state("2", "unknown")).await, "200 still_firing");
    assert_eq!(send_report(&site, "/alerts/webhook", &state("1", "good")).await, "200 resolved");
    wait_for_firing_faults(&site, &["pve2 fan FAN3"]).await;
    let listed = site.run_cli("bob", &["alerts", "--webhook"]).await.out;
    assert!(
        listed.contains("test:2  since") && listed.contains("cannot check") && !listed.contains("test:1"),
        "{listed}"
    );
    let resolve = ["alerts", "--resolve", "test:2"];
    assert_ne!(site.run_cli("bob", &resolve).await.code, 0, "a reader resolves nothing");
    assert_eq!(site.run_cli("alice", &resolve).await.code, 0);
    assert!(site.run_cli("alice", &resolve).await.err.contains("no such firing alert"));
    wait_for_firing_faults(&site, &[]).await;
    let metrics = site.api_get("/metrics").await.expect("an answer");
    assert!(
        metrics.as_str().is_some_and(|text| text.contains("pitlane_webhook_reports_total{outcome=\"resolved\"} 1"))
    );
}

/// Sends the head of a chunked request and then `chunks` chunks of 4 KiB, but never the end. Returns the response.
async fn send_unfinished_body(site: &TestSite, chunks: usize) -> String {
    let (mut reading, mut writing) = TcpStream::connect(site.listen_address()).await.expect("it listens").into_split();
    let head = format!(
        "POST /alerts/webhook HTTP/1.1\r\nhost: a\r\nauthorization: Bearer {ALERTS_TOKEN}\r\ntransfer-encoding: chunked\r\n\r\n"
    );
    let chunk = format!("1000\r\n{}\r\n", " ".repeat(4096));
    let write = async {
        for text in std::iter::once(&head).chain(std::iter::repeat_n(&chunk, chunks)) {
            if writing.write_all(text.as_bytes()).await.is_err() {
                break;
            }
        }
        std::future::pending::<()>().await;
    };
    let mut status = [0; 12];
    tokio::select! {
        read = tokio::time::timeout(EVENT_TIMEOUT, reading.read_exact(&mut status)) => drop(read.expect("in time").expect("an answer")),
        () = write => {}
    }
    String::from_utf8_lossy(&status).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn bad_bodies_are_refused_and_kept_while_other_reports_are_stored() {
    let mut site = prepare_site("").await;
    site.start_service().await;
    let others = async {
        assert_eq!(send_unfinished_body(&site, usize::MAX).await, "HTTP/1.1 413");
        for (token, body, status, says) in [
            ("bob", bad_fan("1", "pve1").to_string(), 403, "alerts"),
            ("wrong", bad_fan("1", "pve1").to_string(), 401, "token"),
            (ALERTS_TOKEN, "x".repeat(500_000), 413, "64 KiB"),
            (ALERTS_TOKEN, "[".repeat(60_000), 400, "not JSON"),
            (ALERTS_TOKEN, json!({"state": "ok"}).to_string(), 400, "such as zabbix. key is missing"),
        ] {
            let (got, answer) = post_body(&site, "/alerts/webhook", token, body).await;
            assert!(got == status && answer["error"].as_str().is_some_and(|why| why.contains(says)), "{got} {answer}");
        }
        assert_eq!(send_report(&site, "/alerts/webhook", &bad_fan("1", "pve1")).await, "200 fired");
    };
    assert_eq!(tokio::join!(send_unfinished_body(&site, 1), others).0, "HTTP/1.1 408");
    assert_eq!(list_webhook_alerts(&site).await.len(), 1);
    assert_eq!(site.api_get("/api/v1/alerts/unreadable").await.expect("an answer")["count"], 5);

    site.write_config(&format!("{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    assert_eq!(site.run_cli("alice", &["reload"]).await.code, 0);
    assert_eq!(send_report(&site, "/alerts/webhook", &bad_fan("2", "pve1")).await, "404 switched_off");
    assert_eq!(list_webhook_alerts(&site).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_fleet_finds_the_cluster_of_a_report_and_never_guesses() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let other = TestSite::new(small_cluster(2), 1.0).await;
    let http = format!("http: {{listen: '{}', tokens_file: tokens.yaml}}", site.listen_address());
    site.write_file("pitlane.yaml", &format!("state: state\nkill_file: stop\n{http}\nclusters: clusters\n"));
    site.write_file("policies/fan.yaml", FAN_POLICY);
    for (name, cluster) in [("berlin", &site), ("paris", &other)] {
        let own = format!(
            "monitor: {{webhook: true}}\nmapping: {{map: {{ilo-{name}: pve1}}}}\n{}",
            cluster.proxmox_section()
        );
        site.write_file(
            &format!("clusters/{name}.yaml"),
            &format!("ceph: {{setup: none}}\npolicies: ../policies\n{own}"),
        );
    }
    site.start_service().await;
    let by_bmc = bad_fan("1", "ilo-paris");
    let send = async || send_report(&site, "/alerts/webhook", &by_bmc).await;
    site.wait_until("both clusters' nodes are known", EVENT_TIMEOUT, send, |answer| answer == "200 fired").await;
    let mut ambiguous = bad_fan("2", "pve1");
    assert_eq!(send_report(&site, "/alerts/webhook", &ambiguous).await, "422 no_cluster");
    let kept = site.api_get("/api/v1/alerts/unreadable").await.expect("an answer");
    assert_eq!(kept["newest"][0]["beginning"], ambiguous.to_string());
    ambiguous["cluster"] = "berlin".into();
    assert_eq!(send_report(&site, "/alerts/webhook", &ambiguous).await, "200 fired");
    assert_eq!(send_report(&site, "/clusters/paris/alerts/webhook", &ambiguous).await, "422 no_cluster");
    assert_eq!(send_report(&site, "/clusters/berlin/alerts/webhook", &bad_fan("3", "pve2")).await, "200 fired");
    let count = async |cluster: &str| {
        site.api_get(&format!("/clusters/{cluster}/api/v1/alerts/webhook")).await.expect("an answer")["count"].as_u64()
    };
    assert_eq!((count("berlin").await, count("paris").await), (Some(2), Some(1)));
    let good = json!({"source": "test", "key": "1", "state": "good"});
    assert_eq!(send_report(&site, "/alerts/webhook", &good).await, "200 resolved");
    assert_eq!((count("berlin").await, count("paris").await), (Some(2), Some(0)));
}
