//! Runs the drill and `doctor` in mode `act` beside a real Prometheus and Alertmanager, with one link cut at a time.

use std::time::Duration;

use serde_json::json;

use super::pager::MockPager;
use super::{AlarmChain, adapt_policy_for_test, shipped_policies};
use crate::contracts::tickets_systems::TicketFixture;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite, free_port, small_cluster};

const DRILL: [&str; 5] = ["drill", "pve1", "--yes", "--timeout", "40s"];

/// Serves one healthy fan at every path, and returns its address.
async fn start_fan_exporter() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    let metrics = axum::Router::new().fallback(async || "ipmi_fan_speed_state{name=\"FAN1\"} 0\n");
    tokio::spawn(async move { axum::serve(listener, metrics).await });
    address
}

async fn start_chain(cut: &str) -> AlarmChain {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let pager = MockPager::start().await;
    let exporter = start_fan_exporter().await;
    site.write_file("revoked", "revoked\n");
    let alerts = site.path(if cut == "token" { "revoked" } else { "alertmanager" }).display().to_string();
    let read = site.path(if cut == "scrape-token" { "revoked" } else { "bob" }).display().to_string();
    let addresses = ["--exporter", &exporter, "--pager", &pager.url, "--pitlane", site.listen_address()];
    let args = [&addresses[..], &["--alerts-token", &alerts, "--read-token", &read, "--cut", cut][..]].concat();
    let lab = tokio::task::block_in_place(|| LabEnvironment::start("monitoring-lab", &args));

    let (tickets, mut section) = TicketFixture::start_for_site(&site).await;
    if cut == "tickets" {
        section = section.replace(tickets.config.url.as_str(), &format!("http://127.0.0.1:{}/", free_port()));
    }
    for (name, text) in shipped_policies() {
        site.write_file(&format!("policies/{name}"), &adapt_policy_for_test(&text));
    }
    site.write_config(&format!(
        "name: lab\nmode: act\nceph: {{setup: none}}\n{QUICK_CONFIG}{section}prometheus: {{url: '{}'}}\n\
         alertmanager: {{urls: ['{}'], receiver: pitlane}}\n\
         notify: {{channels: {{team: {{webhook: '{}'}}}}, page: [team]}}\n",
        lab.get_fact("prometheus"),
        lab.get_fact("alertmanager"),
        pager.url,
    ));
    site.start_service().await;
    AlarmChain { site, lab }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn each_cut_is_named_with_its_remedy() {
    for (cut, link, remedy, is_seen_by_doctor) in [
        ("scrape-token", "scrape", "scrape_configs", false),
        ("rules", "rules", "rule_files", true),
        ("label", "policy", "mapping.clusters", true),
        ("node", "sensor", "give them the label node", false),
        ("alerting", "alerting", "no Alertmanager", true),
        ("route", "route", "continue: true", false),
        ("token", "webhook", "token was refused", false),
        ("tickets", "ticket", "tickets", true),
    ] {
        let chain = start_chain(cut).await;

        let drill = chain.site.run_cli("alice", &DRILL).await;
        let failed: Vec<&str> = drill.out.lines().filter(|line| line.contains("FAILED")).collect();
        assert_eq!((drill.code, failed.len()), (1, 1), "{cut}: {drill:?}");
        assert!(failed[0].starts_with(link) && failed[0].contains(remedy), "{cut}: {drill:?}");

        if is_seen_by_doctor {
            assert!(read_missing(&chain.site).await.contains(remedy), "{cut}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_site_with_another_source_of_alerts_needs_no_rules() {
    let chain = start_chain("rules").await;
    let url = chain.lab_fact("prometheus");
    chain
        .site
        .write_config(&format!("ceph: {{setup: none}}\nprometheus: {{url: '{url}'}}\nmonitor: {{webhook: true}}\n"));

    let doctor = chain.site.run_cli("alice", &["doctor"]).await;

    assert!(doctor.out.contains("Works") && !doctor.out.contains("rule_files"), "{doctor:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_whole_chain_passes_and_no_case_opens_even_after_a_kill() {
    let mut chain = start_chain("nothing").await;

    let drill = chain.site.run_cli("alice", &DRILL).await;
    println!("{}", drill.out);
    assert!(drill.code == 0 && !drill.out.contains("skipped") && !drill.out.contains("Warning"), "{drill:?}");
    assert!(!read_missing(&chain.site).await.contains("Prometheus"));

    // The policy would confirm a real alert after three seconds.
    assert_eq!(chain.count_firing("fan").await, Some(1));
    chain.assert_throughout(Duration::from_secs(6), async || assert!(chain.case_phases().await.is_empty())).await;
    chain.site.kill_service().await;
    chain.site.start_service().await;

    let count = async || chain.count_firing("fan").await;
    chain.site.wait_until("the alert ends", EVENT_TIMEOUT, count, |count| *count == Some(0)).await;
    assert_eq!(chain.site.api_get("/api/v1/cases").await, Some(json!([])));
    assert!(chain.site.displaced_guests().is_empty());
}

async fn read_missing(site: &TestSite) -> String {
    let doctor = site.run_cli("alice", &["--json", "doctor"]).await;
    serde_json::from_str::<serde_json::Value>(&doctor.out).expect("JSON")["missing"].to_string()
}
