//! The database is unreachable for longer than any timeout during a drain: no step starts, each instance pages once,
//! and one of them continues the drain afterwards. Also checks that a shared budget holds for two clusters led by
//! different instances.

use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use serde_json::Value;
use tokio_postgres::NoTls;

use crate::end_to_end::host_failures::{assert_no_new_actions, start_mock_pager};
use crate::end_to_end::proxy::{FaultProxy, ProxyMode};
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite, small_cluster};
use pitlane_stories::postgres::{TestDatabase, shared_database, unique_cluster_name};

/// Enough for a drain or a return in a small cluster on two busy cores, including one change of leader.
const LONG_TIMEOUT: Duration = Duration::from_secs(240);
/// How long the outage goes on after both instances have paged. A page is written after a minute without the store, and
/// sending is tried every ten seconds.
const EXTRA_OUTAGE: Duration = Duration::from_secs(45);

fn simulate_repair(site: &TestSite) {
    let mut world = site.world.lock().expect("unhurt");
    let node = NodeName::from("pve1");
    world.technician_opens_node(&node);
    world.advance_secs(30);
    world.technician_closes_node(&node);
}

/// The database's URL with the proxy's address in place of its own.
fn url_via_proxy(database: &TestDatabase, proxy: &FaultProxy) -> String {
    let (before, name) = database.url().rsplit_once('/').expect("a name");
    let user = before.split('@').next().expect("a user");
    format!("{user}@{}/{name}", proxy.address)
}

async fn start_database_proxy(database: &TestDatabase) -> FaultProxy {
    let address = database.url().split('@').nth(1).and_then(|rest| rest.split('/').next());
    FaultProxy::in_front_of(address.expect("an address").parse().expect("of the lab")).await
}

async fn is_leader(site: &TestSite, prefix: &str) -> bool {
    let status = site.api_get(&format!("{prefix}/api/v1/status")).await.unwrap_or_default();
    status["ready"] == true && status["led_by"].is_null()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_database_outage_loses_nothing_and_is_reported_once() {
    let database = shared_database();
    let name = unique_cluster_name();
    let proxy = start_database_proxy(&database).await;
    let (pages, heard) = start_mock_pager().await;
    let mut both =
        [TestSite::new(small_cluster(21), 8.0).await, TestSite::new(SimCluster::builder(1).build(), 1.0).await];
    for site in &both {
        site.write_file("policies/manual.yaml", MANUAL_POLICY);
        let listen = site.listen_address();
        let reached = both[0].proxmox_section();
        let url = url_via_proxy(&database, &proxy);
        site.write_file(
            "pitlane.yaml",
            &format!(
                "name: {name}\nmode: approve\nkill_file: stop\nself: {{outside: true}}\nceph: {{setup: none}}\nhttp: {{listen: \
                 \"{listen}\", tokens_file: tokens.yaml}}\n{reached}{QUICK_CONFIG}notify: {{channels: {{oncall: {{webhook: \
                 \"{pages}\"}}}}, page: [oncall]}}\nstore: {{postgres: {{url: \"{url}\", lease: 6s}}}}\n"
            ),
        );
    }
    for site in &mut both {
        site.start_service().await;
    }
    let one_leads = async || is_leader(&both[0], "").await || is_leader(&both[1], "").await;
    both[0].wait_until("one of them leads", LONG_TIMEOUT, one_leads, |so| *so).await;
    let output = both[1].run_cli("alice", &["drain", "pve1", "--when-clear", "--yes", "--reason", "dust"]).await;
    assert!([0, 5].contains(&output.code), "{output:?}");
    let left = async || both[0].displaced_guests().len();
    both[0].wait_until("a guest has left", LONG_TIMEOUT, left, |left| *left > 0).await;

    proxy.set_mode(ProxyMode::Blackhole);
    let nobody = async || is_leader(&both[0], "").await || is_leader(&both[1], "").await;
    both[0].wait_until("nobody says that he leads", LONG_TIMEOUT, nobody, |so| !*so).await;
    assert_no_new_actions(&both[0], "begun without a lease").await;
    let told = |words: &'static str| {
        let heard = heard.clone();
        move || heard.lock().expect("unhurt").iter().filter(|page| page.to_string().contains(words)).count()
    };
    let stands = told("is stalled");
    both[0].wait_until("both tell that they stand still", LONG_TIMEOUT, async || stands(), |told| *told == 2).await;
    tokio::time::sleep(EXTRA_OUTAGE).await;
    assert_no_new_actions(&both[0], "begun without a lease").await;
    proxy.set_mode(ProxyMode::Refuse);
    tokio::time::sleep(Duration::from_secs(5)).await;
    proxy.set_mode(ProxyMode::Forward);

    let over = told("can be written again");
    both[0].wait_until("both tell that they go on", LONG_TIMEOUT, async || over(), |told| *told == 2).await;
    let safe = async || {
        let mut safe = false;
        for site in &both {
            let view = site.api_get("/api/v1/cases/1").await.unwrap_or_default();
            safe |= !view["safe_to_power_off"]["Ok"].is_null();
        }
        safe
    };
    both[0].wait_until("safe to power off", LONG_TIMEOUT, safe, |safe| *safe).await;
    simulate_repair(&both[0]);
    let output = both[0].run_cli("tom", &["done", "1", "--note", "cleaned"]).await;
    assert_eq!(output.code, 0, "{output:?}");
    both[1].wait_for_phase(1, "closed", LONG_TIMEOUT).await;
    assert!(both[0].displaced_guests().is_empty(), "{:?}", both[0].displaced_guests());
    assert_eq!((stands(), over()), (2, 2), "each instance says each once: {:?}", heard.lock().expect("unhurt"));
    let whole = both[1].run_cli("bob", &["store", "verify"]).await;
    assert!(whole.code == 0 && whole.out.contains(" 1 cases") && whole.out.contains(" 1 work orders"), "{whole:?}");
    let owed = both[1].run_cli("bob", &["--json", "owed"]).await;
    assert_eq!((owed.code, owed.out.trim()), (0, "[]"), "{owed:?}");
}

/// Two clusters with separate APIs, and two pitlane instances that each manage both.
struct TwoClusterFleet {
    database: std::sync::Arc<TestDatabase>,
    sites: [TestSite; 2],
    cluster_names: [String; 2],
}

impl TwoClusterFleet {
    async fn new() -> Self {
        let database = shared_database();
        let cluster_names = [unique_cluster_name().0, unique_cluster_name().0];
        let sites = [TestSite::new(small_cluster(31), 8.0).await, TestSite::new(small_cluster(32), 8.0).await];
        for site in &sites {
            site.write_file("policies/manual.yaml", MANUAL_POLICY);
            let listen = site.listen_address();
            let url = database.url();
            let [berlin, paris] = &cluster_names;
            site.write_file(
                "pitlane.yaml",
                &format!(
                    "kill_file: stop\nhttp: {{listen: \"{listen}\", tokens_file: tokens.yaml}}\nclusters: clusters\nshared_budgets:\n  - \
                     {{name: one-technician, nodes_out_max: 1, clusters: [{berlin}, {paris}]}}\nstore: {{postgres: {{url: \"{url}\", \
                     lease: 6s}}}}\n"
                ),
            );
            let quick = QUICK_CONFIG.replace("policies: policies", "policies: ../policies");
            for (name, api) in cluster_names.iter().zip(&sites) {
                let own = format!(
                    "mode: approve\nself: {{outside: true}}\nceph: {{setup: none}}\n{quick}{}",
                    api.proxmox_section()
                );
                site.write_file(&format!("clusters/{name}.yaml"), &own);
            }
        }
        Self { database, sites, cluster_names }
    }

    fn url_prefix(&self, cluster: usize) -> String {
        format!("/clusters/{}", self.cluster_names[cluster])
    }

    /// Waits until an instance leads the cluster, and returns its index.
    async fn wait_for_leader(&self, cluster: usize) -> usize {
        let look = async || {
            let mut leader = None;
            for (n, site) in self.sites.iter().enumerate() {
                leader = if is_leader(site, &self.url_prefix(cluster)).await { Some(n) } else { leader };
            }
            leader
        };
        self.sites[0]
            .wait_until("somebody looks after it", LONG_TIMEOUT, look, Option::is_some)
            .await
            .expect("just seen")
    }

    /// Expires the second cluster's lease until each instance leads one cluster. Whichever instance asks first gets an
    /// expired lease.
    async fn split_leadership(&self) {
        let (client, connection) = tokio_postgres::connect(self.database.url(), NoTls).await.expect("the lab answers");
        let connection = tokio::spawn(connection);
        let end = tokio::time::Instant::now() + LONG_TIMEOUT;
        while self.wait_for_leader(0).await == self.wait_for_leader(1).await {
            assert!(tokio::time::Instant::now() < end, "one of them is always the first");
            let back = "UPDATE leases SET until = now() - INTERVAL '1 second' WHERE cluster = $1";
            client.execute(back, &[&self.cluster_names[1]]).await.expect("the lab answers");
            // Wait longer than an instance needs to notice the expired lease.
            tokio::time::sleep(Duration::from_secs(8)).await;
        }
        connection.abort();
    }

    async fn request_drain(&self, cluster: usize) {
        let words =
            ["--cluster", &self.cluster_names[cluster], "drain", "pve1", "--when-clear", "--yes", "--reason", "dust"];
        let output = self.sites[0].run_cli("alice", &words).await;
        assert!([0, 5].contains(&output.code), "{output:?}");
    }

    async fn fetch_case_view(&self, cluster: usize) -> Value {
        let mut any = Value::Null;
        for site in &self.sites {
            let view = site.api_get(&format!("{}/api/v1/cases/1", self.url_prefix(cluster))).await.unwrap_or_default();
            // Only the cluster's leader reports that the node is safe to power off.
            if any.is_null() || !view["safe_to_power_off"]["Ok"].is_null() {
                any = view;
            }
        }
        any
    }

    async fn fetch_cases(&self) -> [Value; 2] {
        [self.fetch_case_view(0).await, self.fetch_case_view(1).await].map(|view| view["case"].clone())
    }

    async fn wait_for_phase(&self, cluster: usize, phase: &str) {
        let so = |view: &Value| view["case"]["phase"]["phase"] == phase;
        let what = format!("cluster {cluster} is {phase}");
        self.sites[0].wait_until(&what, LONG_TIMEOUT, async || self.fetch_case_view(cluster).await, so).await;
    }

    async fn repair_and_close_case(&self, cluster: usize) {
        let safe = |view: &Value| !view["safe_to_power_off"]["Ok"].is_null();
        self.sites[0]
            .wait_until("safe to power off", LONG_TIMEOUT, async || self.fetch_case_view(cluster).await, safe)
            .await;
        simulate_repair(&self.sites[cluster]);
        let words = ["--cluster", &self.cluster_names[cluster], "done", "1", "--note", "cleaned"];
        let output = self.sites[1].run_cli("tom", &words).await;
        assert_eq!(output.code, 0, "{output:?}");
        self.wait_for_phase(cluster, "closed").await;
        assert!(self.sites[cluster].displaced_guests().is_empty(), "{:?}", self.sites[cluster].displaced_guests());
        assert_eq!(self.sites[cluster].api.safety_violation(), None);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_shared_budget_slot_is_taken_once_across_instances() {
    let mut fleet = TwoClusterFleet::new().await;
    for site in &mut fleet.sites {
        site.start_service().await;
    }
    fleet.split_leadership().await;
    // Request both drains at once: one gets the budget slot and the other waits for it.
    tokio::join!(fleet.request_drain(0), fleet.request_drain(1));
    let out = |cases: &[Value; 2]| {
        let phases = cases.each_ref().map(|case| case["phase"]["phase"].as_str().unwrap_or_default().to_owned());
        (0..2).filter(|n| ["draining", "handed-over"].contains(&phases[*n].as_str())).collect::<Vec<usize>>()
    };
    let cases = fleet.sites[0]
        .wait_until(
            "one goes, the other one waits for it",
            LONG_TIMEOUT,
            async || fleet.fetch_cases().await,
            |cases| {
                let out = out(cases);
                out.len() == 1 && cases[1 - out[0]].to_string().contains("one-technician")
            },
        )
        .await;
    let first = out(&cases)[0];
    let second = 1 - first;

    // Restart the instance that leads the waiting cluster. The other instance then leads both, and the budget must
    // still hold.
    let waits = fleet.wait_for_leader(second).await;
    fleet.sites[waits].kill_service().await;
    fleet.sites[waits].start_service().await;
    fleet.wait_for_phase(first, "handed-over").await;
    assert_eq!(out(&fleet.fetch_cases().await), [first]);
    assert!(
        fleet.sites[second].displaced_guests().is_empty(),
        "nobody moved: {:?}",
        fleet.sites[second].displaced_guests()
    );
    fleet.repair_and_close_case(first).await;
    fleet.repair_and_close_case(second).await;
}
