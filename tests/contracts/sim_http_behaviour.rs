//! Tests that the simulated API behaves like Proxmox's HTTP server and like a failing cluster: delays, empty responses,
//! dead and disconnected members, and tokens.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::net::tls::crypto_provider;
use pitlane::sim::SimCluster;
use pitlane::sim::http::{ErrorTextPlacement, SimApiOptions, SimApiToken};
use pitlane::sim::world::PartitionKind;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::contracts::sim_world::{ApiLab, SECRET, limited_token, recorded_cluster};

fn pve_node(number: u32) -> NodeName {
    NodeName::from(format!("pve{number}"))
}

#[tokio::test]
async fn unauthenticated_calls_are_delayed_and_reveal_nothing() {
    let options = SimApiOptions { speed: 20.0, ..SimApiOptions::default() };
    let lab = ApiLab::start_with_options(recorded_cluster(), options).await;
    let wrong = SimApiToken::new("pitlane@pve!ctl", "another secret", &[]);
    let ghost = SimApiToken::new("ghost@pve!ctl", SECRET, &[]);
    for (token, reason) in
        [(None, "No ticket"), (Some(&wrong), "Authentication failed!"), (Some(&ghost), "Authentication failed!")]
    {
        let began = Instant::now();
        // The response does not even reveal whether a path exists.
        for path in ["/version", "/cluster/nonsense"] {
            let response = lab.send_request("GET", "pve1", path, &[], token).await;
            assert_eq!((response.status, response.reason.as_str(), response.body), (401, reason, json!("")));
            assert_eq!((response.connection.as_str(), response.content_type.as_str()), ("close", ""));
        }
        assert!(began.elapsed() >= Duration::from_millis(300), "2 × 3 s at 20 times the speed");
    }
}

#[tokio::test]
async fn rights_hide_rows_and_refuse_the_rest() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let ask = async |path: &str| lab.send_request("GET", "pve1", path, &[], Some(&limited_token())).await;
    let rows = ask("/cluster/resources").await.body["data"].clone();
    let ids: Vec<&str> = rows.as_array().expect("a list").iter().filter_map(|row| row["id"].as_str()).collect();
    assert_eq!(ids, ["qemu/100", "node/pve1", "node/pve2", "node/pve3"], "silently shorter");
    assert_eq!(rows[1].get("mem"), None, "a node's use is not shown");
    assert_eq!(ask("/nodes/pve2/qemu").await.body["data"].as_array().map(Vec::len), Some(1));
    assert_eq!(ask("/nodes/pve1/qemu/101/config").await.reason, "Permission check failed (/vms/101, VM.Audit)");
    assert_eq!(ask("/storage").await.body["data"], json!([]));
    let permissions = ask("/access/permissions").await.body["data"].clone();
    assert_eq!(permissions.as_object().map(|map| map.keys().collect::<Vec<_>>()), Some(vec![&"/vms/100".to_owned()]));

    // If a test removes a privilege while it runs, the next call is refused.
    lab.change_cluster(|world| drop(world.token.insert("/".to_owned(), ["Sys.Audit".to_owned()].into())));
    let response = lab.get("pve1", "/nodes/pve2/qemu/100/status/current").await;
    assert_eq!((response.status, response.reason.as_str()), (403, "Permission check failed (/vms/100, VM.Audit)"));
    let empty = lab.get("pve1", "/cluster/resources?type=vm").await;
    assert_eq!((empty.status, &empty.body["data"]), (200, &json!([])));
}

#[tokio::test]
async fn a_dead_member_answers_nobody_and_the_others_say_595() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    assert_eq!(lab.get("pve3", "/version").await.status, 200);
    lab.change_cluster(|world| world.node_dies(&pve_node(3)));
    let base = &lab.api.endpoints[&pve_node(3)];
    let direct = lab.client.get(format!("{base}/api2/json/version")).send().await;
    assert!(direct.is_err(), "nobody there: {direct:?}");
    let through = lab.get("pve1", "/nodes/pve3/status").await;
    assert_eq!((through.status, through.reason.as_str(), through.body), (595, "No route to host", json!("")));
    let online = async |lab: &ApiLab| {
        let rows = lab.get("pve1", "/cluster/status").await.body["data"].clone();
        let rows = rows.as_array().expect("rows").clone();
        rows.into_iter().find(|row| row["name"] == "pve3").expect("pve3")["online"].clone()
    };
    assert_eq!(online(&lab).await, 1, "not noticed yet");
    lab.api.advance_secs(10).expect("alive");
    assert_eq!(online(&lab).await, 0);
    let rows = lab.get("pve1", "/cluster/resources").await.body["data"].clone();
    let find = |id: &str| rows.as_array().expect("rows").iter().find(|row| row["id"] == id).cloned().expect("a row");
    assert_eq!(find("qemu/109")["status"], "running", "its guests keep their last word");
    assert_eq!((&find("node/pve3")["status"], find("node/pve3").get("mem")), (&json!("offline"), None));

    lab.change_cluster(|world| world.node_boots(&pve_node(3)));
    lab.api.advance_secs(70).expect("alive");
    assert_eq!(lab.get("pve3", "/version").await.status, 200, "it listens on its old port");
}

#[tokio::test]
async fn a_daemon_that_is_down_refuses_at_once() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    lab.change_cluster(|world| world.set_service_running(&pve_node(3), "pveproxy", false));
    let response = lab.get("pve1", "/nodes/pve3/status").await;
    assert_eq!((response.status, response.reason.as_str(), response.body), (595, "Connection refused", json!("")));
}

#[tokio::test]
async fn a_disconnected_member_responds_and_reports_no_quorum() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    lab.change_cluster(|world| world.partition_node(&pve_node(1), PartitionKind::Network));
    lab.api.advance_secs(10).expect("alive");
    let status = lab.get("pve1", "/cluster/status").await;
    assert_eq!((status.status, &status.body["data"][0]["quorate"]), (200, &json!(0)));
    assert_eq!(lab.get("pve2", "/cluster/status").await.body["data"][0]["quorate"], 1);
    assert_eq!(lab.get("pve1", "/cluster/resources").await.status, 200);
    let current = lab.get("pve1", "/cluster/ha/status/current").await;
    assert_eq!(current.body["data"][0]["status"], "No quorum on node 'pve1'!");
    assert_eq!(lab.get("pve1", "/nodes/pve2/status").await.reason, "No route to host");
    for path in ["/cluster/ceph/status", "/cluster/ceph/flags/noout"] {
        let response = lab.get("pve1", path).await;
        assert_eq!((response.status, response.reason.as_str()), (500, "got timeout"), "{path}");
    }
    let token = SimApiToken::for_pitlane(SECRET);
    let path = "/nodes/pve1/qemu/101/migrate";
    let response = lab.send_request("POST", "pve1", path, &[("target", "pve2"), ("online", "1")], Some(&token)).await;
    assert_eq!((response.status, response.reason.as_str()), (500, "cluster not ready - no quorum?"));
}

#[tokio::test]
async fn a_disconnected_member_shows_stale_guests_until_it_is_back() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let place = async |via: &str| {
        let rows = lab.get(via, "/cluster/resources?type=vm").await.body["data"].clone();
        let rows = rows.as_array().expect("rows").clone();
        rows.into_iter().find(|row| row["vmid"] == 109).expect("the guest")["node"].clone()
    };
    lab.change_cluster(|world| world.partition_node(&pve_node(1), PartitionKind::Network));
    let token = SimApiToken::for_pitlane(SECRET);
    let path = "/nodes/pve3/qemu/109/migrate";
    let response = lab.send_request("POST", "pve2", path, &[("target", "pve2"), ("online", "1")], Some(&token)).await;
    assert_eq!(response.status, 200, "the majority works on: {response:?}");
    lab.api.advance_secs(30).expect("alive");
    assert_eq!((place("pve1").await, place("pve2").await), (json!("pve3"), json!("pve2")));
    lab.change_cluster(|world| world.heal_partition(&pve_node(1)));
    assert_eq!(place("pve1").await, "pve2");
}

/// Every test that runs the whole service checks for a violation at its end.
#[tokio::test]
async fn an_unsafe_call_stops_the_simulation_and_is_recorded() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    assert_eq!(lab.api.safety_violation(), None);
    lab.change_cluster(|world| world.nodes.get_mut(&pve_node(2)).expect("a member").chassis_open = true);
    let token = SimApiToken::for_pitlane(SECRET);
    let path = "/nodes/pve3/qemu/109/migrate";
    let response = lab.send_request("POST", "pve3", path, &[("target", "pve2"), ("online", "1")], Some(&token)).await;
    assert_eq!(response.status, 500, "{response:?}");
    let violation = lab.api.safety_violation().expect("it stopped");
    assert!(violation.contains("guest 109 is sent to pve2, whose chassis is open"), "{violation}");
}

#[tokio::test]
async fn without_ceph_it_says_so() {
    let lab = ApiLab::start_paused(SimCluster::builder(3).with_vm(100, "pve1").build()).await;
    let response = lab.get("pve1", "/cluster/ceph/status").await;
    let text = "pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'";
    assert_eq!((response.status, response.reason.as_str()), (500, text));
}

#[tokio::test]
async fn older_servers_have_the_text_in_the_reason_only() {
    let options = SimApiOptions {
        speed: 0.0,
        error_text_placement: ErrorTextPlacement::InReasonOnly,
        ..SimApiOptions::default()
    };
    let lab = ApiLab::start_with_options(recorded_cluster(), options).await;
    let response = lab.get("pve1", "/nodes/pve1/qemu/999/config").await;
    assert_eq!(response.reason, "Configuration file 'nodes/pve1/qemu-server/999.conf' does not exist");
    assert_eq!(response.body, json!({ "data": null }));
}

#[tokio::test]
async fn a_body_on_get_and_an_oversized_body_are_refused() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let token = SimApiToken::for_pitlane(SECRET);
    let response = lab.send_request("GET", "pve1", "/version", &[("a", "b")], Some(&token)).await;
    assert_eq!((response.status, response.reason.as_str()), (501, "Unexpected content for method 'GET'"));
    let large = "x".repeat(600 * 1024);
    let response =
        lab.send_request("PUT", "pve1", "/cluster/ceph/flags/noout", &[("value", &large)], Some(&token)).await;
    assert_eq!(response.status, 501);
}

#[tokio::test]
async fn plain_http_is_sent_to_https() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let addr = lab.api.endpoints[&pve_node(1)].trim_start_matches("https://").to_owned();
    let mut stream = tokio::net::TcpStream::connect(&addr).await.expect("it listens");
    stream.write_all(b"GET / HTTP/1.1\r\n\r\n").await.expect("written");
    let mut text = String::new();
    stream.read_to_string(&mut text).await.expect("an answer");
    assert!(text.starts_with("HTTP/1.1 301 ") && text.contains(&format!("Location: https://{addr}/")), "{text}");
}

#[tokio::test]
async fn every_member_has_its_own_leaf_and_shows_all_fingerprints() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let rows = lab.get("pve2", "/nodes").await.body["data"].clone();
    let shown: BTreeMap<NodeName, String> = rows
        .as_array()
        .expect("rows")
        .iter()
        .map(|row| {
            let text = |key: &str| row[key].as_str().unwrap_or_default().to_owned();
            (NodeName::from(text("node")), text("ssl_fingerprint"))
        })
        .collect();
    assert_eq!(shown, lab.api.fingerprints);
    assert_eq!(lab.api.fingerprints.values().collect::<std::collections::BTreeSet<_>>().len(), 3);
    let status = lab.get("pve2", "/cluster/status").await.body["data"].clone();
    let local: Vec<&Value> = status.as_array().expect("rows").iter().filter(|row| row["local"] == 1).collect();
    assert_eq!(local.len(), 1);
    assert_eq!(local[0]["name"], "pve2", "the local flag is the asked member's");
}

#[tokio::test]
async fn a_migration_runs_in_simulated_time_and_its_task_reports_it() {
    let lab =
        ApiLab::start_with_options(recorded_cluster(), SimApiOptions { speed: 100.0, ..SimApiOptions::default() })
            .await;
    let token = SimApiToken::for_pitlane(SECRET);
    let path = "/nodes/pve2/qemu/100/migrate";
    let response = lab.send_request("POST", "pve1", path, &[("target", "pve3"), ("online", "1")], Some(&token)).await;
    let upid = response.body["data"].as_str().expect("a task").to_owned();
    let deadline = Instant::now() + Duration::from_secs(20);
    loop {
        let status = lab.get("pve1", &format!("/nodes/pve2/tasks/{upid}/status")).await.body["data"].clone();
        assert_eq!((&status["user"], &status["tokenid"]), (&json!("pitlane@pve"), &json!("ctl")));
        if status["status"] == "stopped" {
            assert_eq!(status["exitstatus"], "OK");
            break;
        }
        assert!(Instant::now() < deadline, "it never ended: {status}");
    }
    assert_eq!(lab.get("pve1", "/nodes/pve3/qemu/100/status/current").await.body["data"]["status"], "running");
    let log = lab.get("pve1", &format!("/nodes/pve2/tasks/{upid}/log?limit=500")).await.body;
    let lines = log["data"].as_array().expect("lines");
    assert_eq!(lines.last().expect("a line")["t"], "TASK OK");
    assert_eq!(log["total"], json!(lines.len()));
    assert_eq!(lab.world.lock().expect("alive").guests[&GuestId(100)].node, pve_node(3));
}

#[tokio::test]
async fn after_an_unsafe_call_every_member_responds_with_an_error() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let token = SimApiToken::for_pitlane(SECRET);
    let response =
        lab.send_request("POST", "pve1", "/nodes/pve1/status", &[("command", "shutdown")], Some(&token)).await;
    assert_eq!(response.status, 500);
    let violation = lab.api.safety_violation().expect("it stopped");
    assert!(violation.contains("with guests on it"), "{violation}");
    assert_eq!(lab.get("pve2", "/version").await.status, 500, "and it stays stopped");
}

#[tokio::test]
async fn stopping_the_api_closes_its_ports() {
    // Try several times, because another test may occasionally take the port as soon as it is free.
    let mut listens = true;
    for _ in 0..5 {
        let lab = ApiLab::start_paused(recorded_cluster()).await;
        assert_eq!(lab.get("pve1", "/version").await.status, 200);
        let addr = lab.api.endpoints[&pve_node(1)].trim_start_matches("https://").to_owned();
        let closed = tokio::time::timeout(Duration::from_secs(10), lab.api.stop()).await;
        assert!(closed.is_ok(), "open connections do not hold it");
        listens &= tokio::net::TcpStream::connect(&addr).await.is_ok();
    }
    assert!(!listens, "nobody listens any more");
}

#[tokio::test]
async fn a_speed_that_is_not_a_number_is_refused() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let refused =
        pitlane::sim::http::serve_sim_api(lab.world, SimApiOptions { speed: f64::NAN, ..SimApiOptions::default() })
            .await;
    assert!(refused.is_err());
}

mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_connection_serves_a_hundred_requests_and_is_closed_when_idle() {
        let lab = ApiLab::start_paused(recorded_cluster()).await;
        let path = "/version";
        let mut closed_at = None;
        for number in 1..=100 {
            if lab.get("pve1", path).await.connection == "close" {
                closed_at = Some(number);
            }
        }
        assert_eq!(closed_at, Some(100), "one pooled connection was used");

        // Use a raw socket, because an HTTP client would reconnect silently.
        let addr = lab.api.endpoints[&pve_node(1)].trim_start_matches("https://").to_owned();
        let mut roots = rustls::RootCertStore::empty();
        let authority = rustls::pki_types::pem::PemObject::from_pem_slice(lab.api.ca_pem.as_bytes());
        roots.add(authority.expect("a certificate")).expect("a root");
        let tls = rustls::ClientConfig::builder_with_provider(crypto_provider().into())
            .with_safe_default_protocol_versions()
            .expect("TLS versions")
            .with_root_certificates(roots)
            .with_no_client_auth();
        let tls = tokio_rustls::TlsConnector::from(std::sync::Arc::new(tls));
        let stream = tokio::net::TcpStream::connect(&addr).await.expect("it listens");
        let mut stream = tls.connect("localhost".try_into().expect("a name"), stream).await.expect("TLS");
        let request = format!(
            "GET /api2/json/version HTTP/1.1\r\nHost: x\r\nAuthorization: {}\r\n\r\n",
            SimApiToken::for_pitlane(SECRET).authorization_header()
        );
        stream.write_all(request.as_bytes()).await.expect("written");
        let began = Instant::now();
        let mut all = Vec::new();
        let ended = tokio::time::timeout(Duration::from_secs(20), stream.read_to_end(&mut all)).await;
        assert!(ended.is_ok(), "the server closes it");
        let text = String::from_utf8_lossy(&all);
        assert!(text.starts_with("HTTP/1.1 200 OK\r\n") && text.contains("Keep-Alive"), "{text}");
        assert!((4..15).contains(&began.elapsed().as_secs()), "after five seconds: {:?}", began.elapsed());
    }
}
