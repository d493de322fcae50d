//! Tests the shipped rules, routes and inhibitions together in a real Prometheus and Alertmanager. A node that is
//! switched off for maintenance pages nobody; a second node that dies pages people and reaches pitlane.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::get;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;
use tokio::net::TcpListener;

use super::pager::MockPager;
use super::shipped_policies;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

/// The members that the exporters report as down.
type DownNodes = Arc<Mutex<Vec<&'static str>>>;

/// Mocks the Proxmox exporter at `/pve1` and `/pve2`, and the Ceph manager's exporter at `/ceph`.
async fn serve_metrics(State(down): State<DownNodes>, Path(exporter): Path<String>) -> String {
    let down = down.lock().expect("unhurt").clone();
    let mut lines = Vec::new();
    for (osd, node) in ["pve1", "pve2", "pve3"].into_iter().enumerate() {
        let up = u8::from(!down.contains(&node));
        if exporter == "ceph" {
            lines.extend([
                format!(r#"ceph_osd_metadata{{ceph_daemon="osd.{osd}",hostname="{node}"}} 1"#),
                format!(r#"ceph_osd_up{{ceph_daemon="osd.{osd}"}} {up}"#),
                format!(r#"ceph_mon_metadata{{ceph_daemon="mon.{node}",hostname="{node}"}} 1"#),
                format!(r#"ceph_mon_quorum_status{{ceph_daemon="mon.{node}"}} {up}"#),
            ]);
        } else if exporter == "pve1" || node == "pve3" {
            // The exporter on pve2 reports only pve3. That alert must not be inhibited just because its scrape target
            // is in maintenance.
            lines.push(format!(r#"pve_up{{id="node/{node}"}} {up}"#));
        }
    }
    if exporter == "ceph" {
        let warns = u8::from(!down.is_empty());
        lines.push(format!(r#"ceph_health_detail{{name="OSD_HOST_DOWN"}} {warns}"#));
        lines.push(format!("ceph_health_status {warns}"));
    }
    lines.join("\n") + "\n"
}

/// `NodeDown pve2 by pve1` for a `NodeDown` alert, otherwise just the alert's name.
fn describe_alert(alert: &Value) -> String {
    let label = |name: &str| alert["labels"][name].as_str().unwrap_or_default();
    match label("alertname") {
        "NodeDown" => format!("NodeDown {} by {}", label("node"), label("job")),
        name => name.to_owned(),
    }
}

async fn fetch_json(url: &str) -> Option<Value> {
    let answer = reqwest::Client::new().get(url).timeout(EVENT_TIMEOUT).send().await.ok()?;
    serde_json::from_str(&answer.text().await.ok()?).ok()
}

async fn alerts_in_state(lab: &LabEnvironment, state: &str) -> BTreeSet<String> {
    let all = fetch_json(&format!("{}/api/v2/alerts", lab.get_fact("alertmanager"))).await.unwrap_or_default();
    all.as_array().into_iter().flatten().filter(|alert| alert["status"]["state"] == state).map(describe_alert).collect()
}

fn paged_alerts(pager: &MockPager) -> BTreeSet<String> {
    let bodies: Vec<Value> =
        pager.received_pages().iter().map(|body| serde_json::from_str(body).expect("JSON")).collect();
    bodies.iter().flat_map(|body| body["alerts"].as_array().into_iter().flatten()).map(describe_alert).collect()
}

fn equals_names(names: &'static [&'static str]) -> impl Fn(&BTreeSet<String>) -> bool {
    move |seen| *seen == names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<String>>()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_node_that_is_off_for_maintenance_pages_nobody_and_a_second_one_does() {
    let mut site =
        TestSite::new(SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").build(), 5.0).await;
    let pager = MockPager::start().await;
    let down = DownNodes::default();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let exporter = listener.local_addr().expect("it is bound").to_string();
    let app = Router::new().route("/{exporter}", get(serve_metrics)).with_state(Arc::clone(&down));
    tokio::spawn(async move { axum::serve(listener, app).await });
    let token = |name: &str| site.path(name).display().to_string();
    let alerts = token("alertmanager");
    let read = token("bob");
    let addresses = ["--exporter", &exporter, "--pager", &pager.url, "--pitlane", site.listen_address()];
    let args = [&addresses[..], &["--alerts-token", &alerts, "--read-token", &read][..]].concat();
    let lab = tokio::task::block_in_place(|| LabEnvironment::start("monitoring-lab", &args));

    for (name, text) in shipped_policies() {
        site.write_file(&format!("policies/{name}"), &text.replace("steady_for: 2m", "steady_for: 0s"));
    }
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let alertmanager = format!("alertmanager: {{urls: [\"{}\"], receiver: pitlane}}", lab.get_fact("alertmanager"));
    site.write_config(&format!("mode: approve\nceph: {{setup: none}}\n{QUICK_CONFIG}{alertmanager}\n"));
    site.start_service().await;
    let drain = serde_json::json!({"ask": "drain", "node": "pve2", "reason": "new firmware", "yes": true});
    site.submit_request("alice", &drain, "first").await.expect("it is stored");
    let sources = equals_names(&["CephHealthInMaintenance", "CephInMaintenance", "NodeInMaintenance"]);
    site.wait_until("the maintenance is known", EVENT_TIMEOUT, async || alerts_in_state(&lab, "active").await, sources)
        .await;

    down.lock().expect("unhurt").push("pve2");
    let raised = equals_names(&["CephHealthWarning", "CephMonDown", "CephOSDHostDown", "NodeDown pve2 by pve1"]);
    site.wait_until(
        "all that it raises is inhibited",
        EVENT_TIMEOUT,
        async || alerts_in_state(&lab, "suppressed").await,
        raised,
    )
    .await;
    assert_eq!(paged_alerts(&pager), BTreeSet::new());

    // Alertmanager knows nothing of pitlane's `mapping`, as the manual warns.
    let alerts_url = format!("{}/api/v2/alerts", lab.get_fact("alertmanager"));
    let by_address = serde_json::json!([{"labels": {"alertname": "InstanceDown", "instance": "pve2:9100"}}]);
    reqwest::Client::new().post(alerts_url).json(&by_address).send().await.expect("it answers");
    let unlabelled = equals_names(&["InstanceDown"]);
    site.wait_until("an alert without the label node pages", EVENT_TIMEOUT, async || paged_alerts(&pager), unlabelled)
        .await;

    down.lock().expect("unhurt").push("pve3");
    let second = equals_names(&[
        "CephHealthWarning",
        "CephMonDown",
        "CephOSDHostDown",
        "InstanceDown",
        "NodeDown pve3 by pve1",
        "NodeDown pve3 by pve2",
    ]);
    site.wait_until(
        "people hear of pve3 and Ceph, and not of pve2",
        EVENT_TIMEOUT,
        async || paged_alerts(&pager),
        second,
    )
    .await;
    let alerts = async || site.run_cli("bob", &["alerts"]).await.out;
    let said = site
        .wait_until("pitlane has the fault", EVENT_TIMEOUT, alerts, |said| said.contains("node-down of pve3"))
        .await;
    assert!(!said.contains("matches no node or policy"), "{said}");

    let rules = fetch_json(&format!("{}/api/v1/rules", lab.get_fact("prometheus"))).await.expect("it answers");
    let groups = rules["data"]["groups"].as_array().expect("groups");
    assert_eq!(groups.len(), 4, "{rules}");
    for rule in groups.iter().flat_map(|group| group["rules"].as_array().expect("rules")) {
        assert_eq!(rule["health"], "ok", "{rule}");
    }
}
