//! One process manages two clusters whose nodes have the same names. Alerts and requests reach the right cluster, a
//! hanging cluster does not delay the other, and a shared budget holds across both, even if the process is killed.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use pitlane::adapters::store::SqliteFleet;
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::observed::GuestKind;
use pitlane::model::rules::shared_budget::BudgetSlot;
use pitlane::model::time::Time;
use pitlane::ports::{SharedBudgetPort as _, SlotClaimResult};
use pitlane::sim::SimCluster;
use serde_json::{Value, json};

use crate::end_to_end::host_failures::start_mock_pager;
use crate::end_to_end::network::site_behind_proxies;
use crate::end_to_end::proxy::{FaultProxy, ProxyMode};
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite};

/// Enough for a drain or a return in a small cluster on two busy cores.
const LONG_TIMEOUT: Duration = Duration::from_secs(240);

fn test_cluster(seed: u64) -> SimCluster {
    SimCluster::builder(3)
        .with_seed(seed)
        .starting_at(Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(201, "pve2")
        .with_guest(302, "pve3", |guest| guest.kind = GuestKind::Lxc)
        .build()
}

/// Two clusters managed by one process, which runs at the `berlin` site. The API of `paris` is reached through proxies.
struct FleetFixture {
    berlin: TestSite,
    paris: TestSite,
    paris_proxies: Vec<FaultProxy>,
}

impl FleetFixture {
    async fn new() -> Self {
        let berlin = TestSite::new(test_cluster(1), 8.0).await;
        let (paris, paris_proxies) = site_behind_proxies(test_cluster(2)).await;
        berlin.write_file("policies/manual.yaml", MANUAL_POLICY);
        let listen = berlin.listen_address();
        berlin.write_file(
            "pitlane.yaml",
            &format!(
                "state: state\nkill_file: stop\nhttp: {{listen: \"{listen}\", tokens_file: tokens.yaml}}\nclusters: clusters\n\
                 shared_budgets:\n  - {{name: one-technician, nodes_out_max: 1, clusters: [berlin, paris]}}\n"
            ),
        );
        let quick = QUICK_CONFIG.replace("policies: policies", "policies: ../policies");
        for (name, site) in [("berlin", &berlin), ("paris", &paris)] {
            let own = format!(
                "mode: approve\nself: {{outside: true}}\nceph: {{setup: none}}\n{quick}{}",
                site.proxmox_section()
            );
            berlin.write_file(&format!("clusters/{name}.yaml"), &own);
        }
        Self { berlin, paris, paris_proxies }
    }

    fn cluster_site(&self, cluster: &str) -> &TestSite {
        if cluster == "berlin" { &self.berlin } else { &self.paris }
    }

    async fn fetch_json(&self, cluster: &str, path: &str) -> Option<Value> {
        self.berlin.api_get(&format!("/clusters/{cluster}/api/v1{path}")).await
    }

    /// Waits until the cluster's first case is in this phase, and returns the case view.
    async fn wait_for_phase(&self, cluster: &str, phase: &str) -> Value {
        let look = async || self.fetch_json(cluster, "/cases/1").await;
        let predicate = |view: &Option<Value>| view.as_ref().is_some_and(|v| v["case"]["phase"]["phase"] == phase);
        self.berlin
            .wait_until(&format!("{cluster} is {phase}"), LONG_TIMEOUT, look, predicate)
            .await
            .expect("it was just seen")
    }

    async fn request_drain(&self, cluster: &str) {
        let output = self
            .berlin
            .run_cli("alice", &["--cluster", cluster, "drain", "pve1", "--when-clear", "--yes", "--reason", "dust"])
            .await;
        assert!([0, 5].contains(&output.code), "{output:?}");
    }

    /// Plays the technician once the node is safe to power off, reports the work as done, and waits until all guests
    /// are home.
    async fn repair_and_close_case(&self, cluster: &str) {
        self.wait_for_phase(cluster, "handed-over").await;
        let site = self.cluster_site(cluster);
        let safe = async || {
            self.fetch_json(cluster, "/cases/1").await.is_some_and(|v| !v["safe_to_power_off"]["Ok"].is_null())
        };
        self.berlin.wait_until("safe to power off", LONG_TIMEOUT, safe, |safe| *safe).await;
        {
            let mut world = site.world.lock().expect("unhurt");
            let node = NodeName::from("pve1");
            world.technician_opens_node(&node);
            world.advance_secs(30);
            world.technician_closes_node(&node);
        }
        let output = self.berlin.run_cli("tom", &["--cluster", cluster, "done", "1", "--note", "cleaned"]).await;
        assert_eq!(output.code, 0, "{output:?}");
        self.wait_for_phase(cluster, "closed").await;
        assert!(site.displaced_guests().is_empty(), "{cluster}: {:?}", site.displaced_guests());
    }

    async fn kill_and_restart(&mut self) {
        self.berlin.kill_service().await;
        self.berlin.spawn_service();
        let look = async || self.fetch_json("berlin", "/status").await;
        self.berlin.wait_until("it is back", LONG_TIMEOUT, look, Option::is_some).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn two_clusters_share_a_process_and_a_technician_and_nothing_else() {
    let mut fleet = FleetFixture::new().await;
    fleet.berlin.start_service().await;
    let ready = async || fleet.berlin.api_get("/api/v1/clusters").await;
    let both = |lines: &Option<Value>| {
        lines.as_ref().and_then(Value::as_array).is_some_and(|all| all.iter().all(|line| line["well"] == true))
    };
    fleet.berlin.wait_until("both are looked after", LONG_TIMEOUT, ready, both).await;

    // The shared budget admits only the first drain. The second case names the cluster that it waits for.
    fleet.request_drain("berlin").await;
    fleet.wait_for_phase("berlin", "draining").await;
    fleet.request_drain("paris").await;
    let waits = async || fleet.fetch_json("paris", "/cases/1").await;
    let told = |view: &Option<Value>| {
        view.as_ref()
            .is_some_and(|view| view.to_string().contains("one-technician") && view.to_string().contains("berlin"))
    };
    fleet.berlin.wait_until("paris waits for berlin", LONG_TIMEOUT, waits, told).await;
    fleet.kill_and_restart().await;
    fleet.wait_for_phase("berlin", "handed-over").await;
    assert_eq!(fleet.fetch_json("paris", "/cases/1").await.expect("known")["case"]["phase"]["phase"], "preparing");
    assert!(fleet.paris.displaced_guests().is_empty(), "nobody moved in paris: {:?}", fleet.paris.displaced_guests());

    let owed = fleet.berlin.run_cli("bob", &["owed", "--offline"]).await;
    assert!(owed.code == 0 && owed.out.starts_with("# cluster berlin\n# case 1, pve1"), "{owed:?}");

    // Once berlin's node is back, the budget slot is free and the drain in paris starts by itself, exactly once.
    fleet.repair_and_close_case("berlin").await;
    fleet.kill_and_restart().await;
    fleet.repair_and_close_case("paris").await;

    // The Debian package runs this before a purge. An unreadable store must not count as owing nothing, even if its
    // cluster is not configured.
    let owed = fleet.berlin.run_cli("bob", &["owed", "--offline", "--json"]).await;
    assert_eq!((owed.code, owed.out.trim()), (0, "[]"), "{owed:?}");
    fleet.berlin.write_file("state/clusters/rome/pitlane.db", "damaged");
    let owed = fleet.berlin.run_cli("bob", &["owed", "--offline"]).await;
    assert!(owed.code != 0 && owed.out.is_empty() && owed.err.contains("cluster rome"), "{owed:?}");

    for (cluster, site) in [("berlin", &fleet.berlin), ("paris", &fleet.paris)] {
        assert_eq!(site.api.safety_violation(), None, "{cluster}");
        let owed = fleet.berlin.run_cli("bob", &["--cluster", cluster, "--json", "owed"]).await;
        assert_eq!((owed.code, owed.out.trim()), (0, "[]"), "{owed:?}");
        let whole = fleet.berlin.run_cli("bob", &["--cluster", cluster, "audit", "verify"]).await;
        assert!(whole.code == 0 && whole.out.contains("intact"), "{whole:?}");
    }
    let output = fleet.berlin.run_cli("bob", &["status"]).await;
    assert!(output.code != 0 && output.err.contains("--cluster NAME"), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn alerts_reach_the_right_cluster_and_a_hanging_cluster_delays_no_other() {
    let mut fleet = FleetFixture::new().await;
    fleet.berlin.start_service().await;
    let well = async || fleet.fetch_json("berlin", "/status").await;
    fleet
        .berlin
        .wait_until("berlin is seen", LONG_TIMEOUT, well, |s| s.as_ref().is_some_and(|s| s["ready"] == true))
        .await;

    let alert = |labels: Value| {
        json!({"status": "firing", "labels": labels, "annotations": {}, "startsAt": Time::now().to_string(),
               "endsAt": "0001-01-01T00:00:00Z", "fingerprint": "00112233445566aa", "generatorURL": ""})
    };
    let fan = |cluster: &str| json!({"alertname": "FanFailed", "node": "pve2", "cluster": cluster});
    let sent = fleet
        .deliver_alerts(json!([alert(fan("berlin")), alert(json!({"alertname": "FanFailed", "node": "pve2"}))]))
        .await;
    assert!([200, 503].contains(&sent), "{sent}");
    let hears =
        async |cluster: &str| fleet.fetch_json(cluster, "/status").await.unwrap_or_default()["unplaced"].to_string();
    let heard = async || hears("berlin").await;
    fleet
        .berlin
        .wait_until("berlin hears of its fan, for which it has no policy", LONG_TIMEOUT, heard, |heard| {
            heard.contains("00112233445566aa")
        })
        .await;
    assert!(!hears("paris").await.contains("00112233445566aa"), "it is berlin's");
    let refused = async || {
        let sent = fleet.deliver_alerts(json!([alert(json!({"alertname": "FanFailed", "node": "pve2"}))])).await;
        (sent, fleet.berlin.run_cli("bob", &["alerts", "--unreadable"]).await.out)
    };
    fleet
        .berlin
        .wait_until("an alert that names no cluster is kept for people", LONG_TIMEOUT, refused, |(sent, out)| {
            *sent == 200 && out.contains("berlin and paris each have such a node")
        })
        .await;

    // The API of paris hangs. The cluster list reports that, and berlin's turns continue.
    fleet.paris_proxies.iter().for_each(|proxy| proxy.set_mode(ProxyMode::Blackhole));
    let list_clusters = async || fleet.berlin.api_get("/api/v1/clusters").await.unwrap_or_default();
    let lines = fleet.berlin.wait_until("paris is told to be unseen", LONG_TIMEOUT, list_clusters, |lines| {
        lines.as_array().is_some_and(|all| all.iter().any(|line| line["name"] == "paris" && line["well"] == false))
    });
    lines.await;
    let turn = async || fleet.fetch_json("berlin", "/status").await.unwrap_or_default()["turn_at"].clone();
    let before = turn().await;
    fleet.berlin.wait_until("berlin turns", Duration::from_secs(20), turn, |at| !at.is_null() && *at != before).await;
    fleet.request_drain("berlin").await;
    fleet.wait_for_phase("berlin", "draining").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_cluster_with_unusable_state_pages_once_and_the_others_keep_running() {
    let mut fleet = FleetFixture::new().await;
    let (url, heard) = start_mock_pager().await;
    let oslo = format!(
        "mode: act\nself: {{outside: true}}\nceph: {{setup: none}}\n{}{}notify: {{channels: {{oncall: {{webhook: \"{url}\"}}}}, \
         page: [oncall]}}\n",
        QUICK_CONFIG.replace("policies: policies", "policies: ../policies"),
        fleet.berlin.proxmox_section().replace("127.0.0.1", "localhost"),
    );
    fleet.berlin.write_file("clusters/oslo.yaml", &oslo);
    // Make oslo's state unusable by putting a file where its directory belongs.
    fleet.berlin.write_file("state/clusters/oslo", "");
    let state = fleet.berlin.path("state");
    fs::set_permissions(&state, Permissions::from_mode(0o700)).expect("our own directory");
    // Cluster rome was removed from the configuration while it still held a budget slot.
    let places = SqliteFleet::open(&state).expect("opens");
    let place = |cluster: &str| BudgetSlot {
        budget: "one-technician".into(),
        cluster: cluster.into(),
        node: "pve1".into(),
        case: Some(CaseId(7)),
        since: Time::now(),
    };
    for cluster in ["rome", "oslo"] {
        assert_eq!(places.claim_slot(&place(cluster), 2).await, Ok(SlotClaimResult::Granted));
    }
    fleet.berlin.start_service().await;
    let held = places.list_slots().await.expect("reads");
    assert_eq!(held.iter().map(|place| place.cluster.as_str()).collect::<Vec<_>>(), ["oslo"], "{held:?}");

    let pages = || heard.lock().expect("unhurt").clone();
    let woken = async || pages();
    let output = fleet.berlin.wait_until("somebody is woken", LONG_TIMEOUT, woken, |pages| !pages.is_empty()).await;
    assert_eq!(output[0]["title"], "oslo: not served: its state cannot be used", "{output:?}");
    assert!(output[0]["body"].as_str().is_some_and(|body| body.contains("it is a file")), "{output:?}");
    let lines = fleet.berlin.api_get("/api/v1/clusters").await.unwrap_or_default();
    let well: Vec<_> = lines.as_array().into_iter().flatten().map(|line| (&line["name"], &line["well"])).collect();
    assert_eq!(json!(well), json!([["berlin", true], ["oslo", false], ["paris", true]]), "{lines}");
    // Wait past the first retry, to check that it does not page again.
    tokio::time::sleep(Duration::from_secs(12)).await;
    assert_eq!(pages().len(), 1, "{:?}", pages());
}

impl FleetFixture {
    async fn deliver_alerts(&self, alerts: Value) -> u16 {
        let body = json!({"version": "4", "groupKey": "g", "status": "firing", "receiver": "pitlane", "groupLabels": {},
                          "commonLabels": {}, "commonAnnotations": {}, "externalURL": "", "truncatedAlerts": 0, "alerts": alerts});
        let url = format!("{}/alerts/alertmanager", self.berlin.url);
        let post =
            reqwest::Client::new().post(url).bearer_auth("alertmanager").header("content-type", "application/json");
        post.body(body.to_string()).send().await.expect("an answer").status().as_u16()
    }
}
