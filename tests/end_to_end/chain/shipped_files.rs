//! The shipped rules, routes and inhibitions together, in a real Prometheus and Alertmanager beside a real pitlane: a node that is
//! switched off for its maintenance pages nobody, and a second one that dies pages people and reaches pitlane.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::get;
use pitlane::model::time::Time;
use pitlane::sim::World;
use serde_json::Value;
use tokio::net::TcpListener;

use super::pager::Pager;
use super::shipped;
use crate::end_to_end::lab::Lab;
use crate::end_to_end::site::{MANUAL, QUICK, SOON, Site};

/// The members that the exporters report as down.
type Down = Arc<Mutex<Vec<&'static str>>>;

/// Proxmox's exporter at `/pve1` and `/pve2`, and Ceph's manager at `/ceph`.
async fn metrics(State(down): State<Down>, Path(exporter): Path<String>) -> String {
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
            // Through pve2 only pve3 is reported: that alert must not be inhibited by the target's label.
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

/// `NodeDown pve2`, or the name alone.
fn name_of(alert: &Value) -> String {
    let label = |name: &str| alert["labels"][name].as_str().unwrap_or_default();
    match label("alertname") {
        "NodeDown" => format!("NodeDown {} by {}", label("node"), label("job")),
        name => name.to_owned(),
    }
}

async fn json_at(url: &str) -> Option<Value> {
    let answer = reqwest::Client::new().get(url).timeout(SOON).send().await.ok()?;
    serde_json::from_str(&answer.text().await.ok()?).ok()
}

/// The alerts that Alertmanager has in this state.
async fn listed(lab: &Lab, state: &str) -> BTreeSet<String> {
    let all = json_at(&format!("{}/api/v2/alerts", lab.fact("alertmanager"))).await.unwrap_or_default();
    all.as_array()
        .into_iter()
        .flatten()
        .filter(|alert| alert["status"]["state"] == state)
        .map(name_of)
        .collect()
}

fn paged(pager: &Pager) -> BTreeSet<String> {
    let bodies: Vec<Value> =
        pager.told().iter().map(|body| serde_json::from_str(body).expect("JSON")).collect();
    bodies.iter().flat_map(|body| body["alerts"].as_array().into_iter().flatten()).map(name_of).collect()
}

fn are(names: &'static [&'static str]) -> impl Fn(&BTreeSet<String>) -> bool {
    move |seen| *seen == names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<String>>()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_is_off_for_maintenance_pages_nobody_and_a_second_one_does() {
    let mut site = Site::open(World::builder(3).at(Time::now()).vm(101, "pve1").build(), 5.0).await;
    let (pager, down) = (Pager::listen().await, Down::default());
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let exporter = listener.local_addr().expect("it is bound").to_string();
    let app = Router::new().route("/{exporter}", get(metrics)).with_state(Arc::clone(&down));
    tokio::spawn(async move { axum::serve(listener, app).await });
    let token = |name: &str| site.path(name).display().to_string();
    let (alerts, read) = (token("alertmanager"), token("bob"));
    let addresses = ["--exporter", &exporter, "--pager", &pager.url, "--pitlane", site.listen()];
    let args = [&addresses[..], &["--alerts-token", &alerts, "--read-token", &read][..]].concat();
    let lab = tokio::task::block_in_place(|| Lab::up("monitoring-lab", &args));

    for (name, text) in shipped() {
        site.put(&format!("policies/{name}"), &text.replace("steady_for: 2m", "steady_for: 0s"));
    }
    site.put("policies/manual.yaml", MANUAL);
    let alertmanager =
        format!("alertmanager: {{urls: [\"{}\"], receiver: pitlane}}", lab.fact("alertmanager"));
    site.configure(&format!("mode: approve\nceph: {{setup: none}}\n{QUICK}{alertmanager}\n"));
    site.start().await;
    let drain = serde_json::json!({"ask": "drain", "node": "pve2", "reason": "new firmware", "yes": true});
    site.ask("alice", &drain, "first").await.expect("it is stored");
    let sources = are(&["CephHealthInMaintenance", "CephInMaintenance", "NodeInMaintenance"]);
    site.until("the maintenance is known", SOON, async || listed(&lab, "active").await, sources).await;

    down.lock().expect("unhurt").push("pve2");
    let raised = are(&["CephHealthWarning", "CephMonDown", "CephOSDHostDown", "NodeDown pve2 by pve1"]);
    site.until("all that it raises is inhibited", SOON, async || listed(&lab, "suppressed").await, raised)
        .await;
    assert_eq!(paged(&pager), BTreeSet::new());

    down.lock().expect("unhurt").push("pve3");
    let second = are(&[
        "CephHealthWarning",
        "CephMonDown",
        "CephOSDHostDown",
        "NodeDown pve3 by pve1",
        "NodeDown pve3 by pve2",
    ]);
    site.until("people hear of pve3 and Ceph, and not of pve2", SOON, async || paged(&pager), second).await;
    let alerts = async || site.said("bob", &["alerts"]).await.out;
    let said =
        site.until("pitlane has the fault", SOON, alerts, |said| said.contains("node-down of pve3")).await;
    assert!(!said.contains("leads nowhere"), "{said}");

    let rules = json_at(&format!("{}/api/v1/rules", lab.fact("prometheus"))).await.expect("it answers");
    let groups = rules["data"]["groups"].as_array().expect("groups");
    assert_eq!(groups.len(), 4, "{rules}");
    for rule in groups.iter().flat_map(|group| group["rules"].as_array().expect("rules")) {
        assert_eq!(rule["health"], "ok", "{rule}");
    }
}
