//! A stop and a cold start of the whole cluster with real Ceph daemons; Proxmox is simulated.

use std::time::Duration;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimActor;
use pitlane::sim::world::stop_rules::SimStopOrder;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::ceph_real::run_ceph_admin;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{MANUAL_POLICY, REAL_CEPH_CONFIG, TestSite};
use crate::end_to_end::ups::{allow_and_expect_stop, are_all_nodes_off, switch_all_nodes_on};

/// Enough for all of Ceph to start, on two busy cores.
const LONG_TIMEOUT: Duration = Duration::from_secs(240);

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn no_guest_starts_before_its_pool_is_active_and_no_flag_is_left() {
    let lab = spawn_blocking(|| LabEnvironment::start("ceph-lab", &["--host-prefix", "pve"])).await;
    let ceph = lab.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
    let site = start_site_with(&ceph).await;

    site.submit_request("alice", &json!({"ask": "cluster", "do": "stop", "power_off": true}), "stop")
        .await
        .expect("stored");
    site.wait_until("the nodes are off", LONG_TIMEOUT, async || are_all_nodes_off(&site), |are_off| *are_off).await;
    assert_eq!(read_host_flags(&ceph), json!({"pve1": ["noout"], "pve2": ["noout"], "pve3": ["noout"]}));
    for host in ["1", "2", "3"] {
        run_lab_checked(&ceph, "kill-host", &[host]);
    }

    // The monitors come back alone. They still list every OSD as up, and repeat the dead manager's last report.
    switch_all_nodes_on(&site);
    site.submit_request("alice", &json!({"ask": "cluster", "do": "start"}), "start").await.expect("stored");
    wait_for_reason(&site, "Ceph", |wait| wait["source"] == "ceph").await;
    for monitor in ["mon.pve1", "mon.pve2", "mon.pve3"] {
        run_lab_checked(&ceph, "start-daemon", &[monitor]);
    }
    wait_for_reason(&site, "a manager", |wait| wait["wait"] == "pgs-inactive").await;
    assert_eq!(count_starts(&site), 0);

    // One host has a manager, but only one of the two copies that the pool needs.
    run_lab_checked(&ceph, "start-host", &["1"]);
    let names_states = |wait: &Value| wait["states"].as_str().is_some_and(|states| !states.contains("manager"));
    wait_for_reason(&site, "placement groups", names_states).await;
    assert_eq!(count_starts(&site), 0);

    for host in ["2", "3"] {
        run_lab_checked(&ceph, "start-host", &[host]);
    }
    site.wait_until("a guest is started", LONG_TIMEOUT, async || count_starts(&site), |starts| *starts > 0).await;
    let states = run_ceph_admin(&ceph, &["status"])["pgmap"]["pgs_by_state"].clone();
    let is_active = |state: &Value| state["state_name"].as_str().is_some_and(|name| name.starts_with("active"));
    assert!(states.as_array().expect("a list").iter().all(is_active), "{states}");

    let is_started = |stop: &Value| stop["phase"]["name"] == "started";
    site.wait_until("the cluster is started", LONG_TIMEOUT, async || read_stop(&site).await, is_started).await;
    assert_eq!(read_host_flags(&ceph), json!({}));
    assert!(!run_ceph_admin(&ceph, &["osd", "dump"])["flags"].to_string().contains("no"));
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
}

async fn start_site_with(ceph: &LabEnvironment) -> TestSite {
    let mut builder = SimCluster::builder(3).starting_at(Time::now());
    for (id, node) in [(101, "pve1"), (201, "pve2"), (301, "pve3")] {
        builder = builder.with_guest(id, node, |guest| guest.onboot = false);
    }
    let mut world = builder.build();
    allow_and_expect_stop(&mut world, SimStopOrder { powers_off: true, ..Default::default() });

    let mut site = TestSite::new(world, 3.0).await;
    let [program, conf, keyring] = ["program", "conf", "keyring"].map(|fact| ceph.get_fact(fact));
    let client = format!("{{program: {program}, conf: {conf}, keyring: {keyring}}}");
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{REAL_CEPH_CONFIG}ceph: {{client: {client}}}\n"));
    site.start_service().await;
    site
}

fn read_host_flags(ceph: &LabEnvironment) -> Value {
    run_ceph_admin(ceph, &["osd", "dump"])["crush_node_flags"].clone()
}

fn count_starts(site: &TestSite) -> usize {
    site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane).get("start").copied().unwrap_or(0)
}

async fn read_stop(site: &TestSite) -> Value {
    site.api_get("/api/v1/cluster-stop").await.map_or(Value::Null, |view| view["stop"].clone())
}

async fn wait_for_reason(site: &TestSite, subject: &str, is_expected: impl Fn(&Value) -> bool) {
    let what = format!("the start waits for {subject}");
    site.wait_until(&what, LONG_TIMEOUT, async || read_stop(site).await["wait"].clone(), is_expected).await;
}
