//! The drill without Prometheus: its question, its alert at the webhook, and its ticket.

use axum::http::StatusCode;
use pitlane::model::time::Time;
use serde_json::{Value, json};

use crate::contracts::tickets_systems::TicketFixture;
use crate::contracts::webhook_server::serve_on_loopback;
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite, free_port, small_cluster};

const DRILL: [&str; 3] = ["drill", "pve1", "--yes"];

async fn start_site() -> (TestSite, TicketFixture) {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let (tickets, section) = TicketFixture::start_for_site(&site).await;
    site.write_config(&format!("name: lab\nmode: act\nceph: {{setup: none}}\nmonitor: {{webhook: true}}\n{section}"));
    site.start_service().await;
    (site, tickets)
}

async fn post(site: &TestSite, token: &str, path: &str, body: Value) -> u16 {
    let request = reqwest::Client::new().post(format!("{}{path}", site.url)).bearer_auth(token);
    request.body(body.to_string()).send().await.expect("an answer").status().as_u16()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drill_needs_a_yes_and_skips_what_is_not_configured() {
    let (site, tickets) = start_site().await;
    assert_eq!(site.run_cli("alice", &["drill", "pve1"]).await.code, 3);
    assert_eq!(site.run_cli("bob", &DRILL).await.code, 3);
    assert_eq!(site.run_cli("alice", &["drill", "pve9", "--yes"]).await.code, 2);
    assert_eq!(post(&site, "alice", "/api/v1/drill", json!({"id": "x", "node": "pve1", "link": "ticket"})).await, 400);
    assert!(tickets.stored_tickets().is_empty());

    let drill = site.run_cli("alice", &DRILL).await;

    let links: Vec<&str> = drill.out.lines().filter_map(|line| line.split(' ').next()).collect();
    assert_eq!((drill.code, links), (0, vec!["sensor", "policy", "ticket", "The"]), "{drill:?}");
    assert!(drill.out.ends_with("The drill has passed, but the sensor was not tested.\n"), "{drill:?}");
    assert!(drill.out.contains("the policy fan would"), "{drill:?}");
    let stored = tickets.stored_tickets();
    assert!(stored.len() == 1 && stored[0].title.starts_with("TEST") && stored[0].status == "closed", "{stored:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_site_that_only_drains_by_hand_gets_one_line_and_fails_only_the_drill() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let tokens = std::fs::read_to_string(site.path("tokens.yaml")).expect("the tokens");
    site.write_file("tokens.yaml", &tokens.replace("role: alerts", "role: read"));
    site.write_config("name: lab\nceph: {setup: none}\n");
    site.start_service().await;

    let drill = site.run_cli("alice", &["--json", "drill", "pve1", "--yes"]).await;
    let links = serde_json::from_str::<Value>(&drill.out).expect("JSON")["links"].take();
    let results: Vec<&str> =
        links.as_array().expect("a list").iter().filter_map(|link| link["result"].as_str()).collect();
    assert_eq!(drill.code, 1);
    assert_eq!(results.join(" "), "failed skipped skipped skipped skipped skipped passed skipped skipped");

    for command in ["status", "doctor"] {
        let output = site.run_cli("alice", &[command]).await;
        assert_eq!((output.code, output.out.matches("is not watched").count()), (0, 1), "{output:?}");
        assert!(!output.out.contains("fan"), "{output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_that_cannot_be_read_are_not_called_good() {
    let fan =
        json!({"metric": {"__name__": "ipmi_fan_speed_state", "node": "pve1", "name": "FAN1"}, "value": [0, "0"]});
    let answer = move |request: axum::extract::Request| {
        let is_of_tenant = request.headers().get("X-Scope-OrgID").is_some_and(|tenant| tenant == "lab");
        let fans =
            Vec::from_iter(request.uri().query().filter(|query| query.contains("ipmi_fan")).map(|_| fan.clone()));
        let (status, body) = match request.uri().path() {
            _ if !is_of_tenant => (StatusCode::UNAUTHORIZED, json!("no org id")),
            "/api/v1/query" => {
                (StatusCode::OK, json!({"status": "success", "data": {"resultType": "vector", "result": fans}}))
            }
            "/api/v2/alerts" => (StatusCode::OK, json!([])),
            _ => (StatusCode::BAD_GATEWAY, json!("no upstream")),
        };
        std::future::ready((status, body.to_string()))
    };
    let address = serve_on_loopback(axum::Router::new().fallback(answer)).await;
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let tenant = "headers: {X-Scope-OrgID: lab}";
    site.write_config(&format!(
        "ceph: {{setup: none}}\nprometheus: {{url: 'http://{address}', {tenant}}}\n\
         alertmanager: {{urls: ['http://{address}'], {tenant}}}\n"
    ));
    site.start_service().await;

    let drill = site.run_cli("alice", &DRILL).await;
    let doctor = site.run_cli("alice", &["doctor"]).await;

    assert!(drill.code == 0 && drill.out.contains("passed, but the hardware rules were not checked"), "{drill:?}");
    assert!(doctor.out.contains("the hardware rules were not checked"), "{doctor:?}");
    assert!(doctor.out.contains("alertmanager answers") && !doctor.out.contains("Nothing is missing."), "{doctor:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_real_alert_of_a_delivery_becomes_a_fault() {
    let (site, _tickets) = start_site().await;
    let alerts = [("PitlaneDrill", "pve1"), ("FanFailed", "pve2")].map(|(name, node)| {
        let labels = json!({"alertname": name, "node": node, "alarm_class": "fan", "severity": "warning"});
        json!({"status": "firing", "startsAt": Time::now(), "labels": labels})
    });

    let delivery = json!({"version": "4", "status": "firing", "alerts": alerts});
    assert_eq!(post(&site, "alertmanager", "/alerts/alertmanager", delivery).await, 200);

    let read = async || site.api_get("/api/v1/status").await.unwrap_or_default();
    let status = site.wait_until("a fault", EVENT_TIMEOUT, read, |status| !status["faults"][0].is_null()).await;
    assert!(status["faults"][1].is_null() && status["unplaced"][0].is_null(), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_ticket_that_was_left_open_is_closed_after_a_kill() {
    let (mut site, tickets) = start_site().await;
    tickets.lose_next_create_response();
    assert_eq!(site.run_cli("alice", &DRILL).await.code, 1);
    site.kill_service().await;
    assert_eq!(tickets.stored_tickets()[0].status, "opened");

    site.start_service().await;

    let read = async || tickets.stored_tickets();
    site.wait_until("it is closed", EVENT_TIMEOUT, read, |all| all.len() == 1 && all[0].status == "closed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dead_mail_server_for_tickets_fails_the_checks() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    let smtp =
        format!("{{host: 127.0.0.1, port: {}, tls: none, from: a@example.org, to: [b@example.org]}}", free_port());
    site.write_config(&format!("name: lab\nceph: {{setup: none}}\ntickets: {{kind: mail, smtp: {smtp}}}\n"));

    for command in [&["doctor"][..], &["config", "check", "--send"]] {
        let output = site.run_cli("alice", command).await;
        assert!(output.code == 1 && output.out.contains("tickets.smtp"), "{output:?}");
    }
}
