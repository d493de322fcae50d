//! Two instances share one real PostgreSQL and manage one cluster. The leader is killed during a drain, and stopped for
//! longer than its lease during the return. The other instance continues the case, and every step happens once.

use std::process::Command;
use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use serde_json::Value;

use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite, small_cluster};
use crate::frontends::sign_in::{get_session_page, sign_in_with_token};
use pitlane_stories::postgres::{TestDatabase, shared_database, unique_cluster_name};

/// Enough for a drain or a return in a small cluster on two busy cores, including one change of leader.
const LONG_TIMEOUT: Duration = Duration::from_secs(240);

/// Two pitlane instances. Both manage the first site's simulated cluster; the second site's is unused.
struct InstancePair {
    sites: [TestSite; 2],
}

impl InstancePair {
    async fn new(database: &TestDatabase) -> Self {
        let sites =
            [TestSite::new(small_cluster(11), 8.0).await, TestSite::new(SimCluster::builder(1).build(), 1.0).await];
        let name = unique_cluster_name().0;
        let url = database.url();
        for site in &sites {
            site.write_file("policies/manual.yaml", MANUAL_POLICY);
            let listen = site.listen_address();
            let reached = sites[0].proxmox_section();
            let text = format!(
                "name: {name}\nmode: approve\nkill_file: stop\nself: {{outside: true}}\nceph: {{setup: none}}\nhttp: {{listen: \
                 \"{listen}\", tokens_file: tokens.yaml}}\n{reached}{QUICK_CONFIG}store: {{postgres: {{url: \"{url}\", lease: 6s}}}}\n"
            );
            site.write_file("pitlane.yaml", &text);
        }
        Self { sites }
    }

    /// Waits until an instance leads the cluster, and returns its index.
    async fn wait_for_leader(&self) -> usize {
        let look = async || {
            for (n, site) in self.sites.iter().enumerate() {
                let status = site.api_get("/api/v1/status").await.unwrap_or_default();
                if status["ready"] == true && status["led_by"].is_null() {
                    return Some(n);
                }
            }
            None
        };
        self.sites[0].wait_until("one of them leads", LONG_TIMEOUT, look, Option::is_some).await.expect("just seen")
    }

    async fn wait_for_phase(&self, by: usize, phase: &str) -> Value {
        self.sites[by].wait_for_phase(1, phase, LONG_TIMEOUT).await
    }

    fn send_signal(&self, which: usize, name: &str) {
        let pid = self.sites[which].service_pid().to_string();
        let sent = Command::new("kill").args([&format!("-{name}"), &pid]).status().expect("kill is there");
        assert!(sent.success());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_standby_takes_over_from_a_killed_or_stopped_leader() {
    let database = shared_database();
    let mut pair = InstancePair::new(&database).await;
    pair.sites[0].start_service().await;
    assert_eq!(pair.wait_for_leader().await, 0);
    pair.sites[1].start_service().await;

    // Send the request to the standby instance.
    let words = ["drain", "pve1", "--when-clear", "--yes", "--reason", "dust"];
    let output = pair.sites[1].run_cli("alice", &words).await;
    assert!([0, 5].contains(&output.code), "{output:?}");
    pair.wait_for_phase(1, "draining").await;

    // Kill the leader during the drain. After its restart it must stay on standby.
    pair.sites[0].kill_service().await;
    assert_eq!(pair.wait_for_leader().await, 1);
    pair.sites[0].start_service().await;
    pair.wait_for_phase(0, "handed-over").await;
    assert_eq!(pair.wait_for_leader().await, 1, "nothing was taken from it");
    let safe = async || {
        let view = pair.sites[1].api_get("/api/v1/cases/1").await.unwrap_or_default();
        !view["safe_to_power_off"]["Ok"].is_null()
    };
    pair.sites[1].wait_until("safe to power off", LONG_TIMEOUT, safe, |safe| *safe).await;
    let elsewhere = pair.sites[0].api_get("/api/v1/cases/1").await.expect("it is in the archive");
    assert!(
        elsewhere["safe_to_power_off"]["Err"].as_str().is_some_and(|why| why.contains("ask it")),
        "who does not look says nothing is safe: {elsewhere}"
    );
    {
        let mut world = pair.sites[0].world.lock().expect("unhurt");
        let node = NodeName::from("pve1");
        world.technician_opens_node(&node);
        world.advance_secs(30);
        world.technician_closes_node(&node);
    }
    let output = pair.sites[0].run_cli("tom", &["done", "1", "--note", "cleaned"]).await;
    assert_eq!(output.code, 0, "{output:?}");

    // Stop the leader during the return for longer than its lease, and resume it once the other instance has taken
    // over.
    pair.wait_for_phase(1, "giving-back").await;
    pair.send_signal(1, "STOP");
    let first = async || {
        let status = pair.sites[0].api_get("/api/v1/status").await.unwrap_or_default();
        status["ready"] == true && status["led_by"].is_null()
    };
    pair.sites[0].wait_until("the first one goes on", LONG_TIMEOUT, first, |leads| *leads).await;
    pair.send_signal(1, "CONT");
    pair.wait_for_phase(0, "closed").await;
    let waits = async || pair.sites[1].api_get("/api/v1/status").await.unwrap_or_default()["led_by"].is_string();
    pair.sites[1].wait_until("the one that slept waits", LONG_TIMEOUT, waits, |waits| *waits).await;

    let cluster = &pair.sites[0];
    assert_eq!(cluster.api.safety_violation(), None);
    assert!(cluster.displaced_guests().is_empty(), "{:?}", cluster.displaced_guests());
    let owed = pair.sites[1].run_cli("bob", &["--json", "owed"]).await;
    assert_eq!((owed.code, owed.out.trim()), (0, "[]"), "{owed:?}");
    let whole = pair.sites[1].run_cli("bob", &["store", "verify"]).await;
    assert!(whole.code == 0 && whole.out.contains(" 1 cases") && whole.out.contains(" 1 work orders"), "{whole:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_session_from_one_instance_works_on_the_other_until_that_revokes_it() {
    let database = shared_database();
    let mut pair = InstancePair::new(&database).await;
    for site in &mut pair.sites {
        site.start_service().await;
    }
    let [first, second] = &pair.sites;
    let cookie = sign_in_with_token(first.listen_address(), "bob");
    assert!(get_session_page(second.listen_address(), &cookie).contains("this browser"));
    assert!(get_session_page(first.listen_address(), &cookie).contains("this browser"));
    let output = second.run_cli("alice", &["session", "revoke", "--person", "bob"]).await;
    assert_eq!(output.code, 0, "{output:?}");
    assert!(get_session_page(first.listen_address(), &cookie).contains("ended=revoked"));
}
