//! Runs one case from alarm to close with real components: a BMC's fan, the IPMI exporter, Prometheus, Alertmanager,
//! pitlane, Ceph's daemons, and sshd with the root helper. Only Proxmox is simulated, behind its HTTP API.
//!
//! pitlane has no Ceph client, and a network of its own. It reaches only Prometheus, and the nodes' SSH and API ports.

use std::path::Path;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{SimActor, SimRunState};
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::end_to_end::alarm_chain::{run_lab_checked, start_alarm_lab};
use crate::end_to_end::ceph_real::run_ceph_admin;
use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::namespaces::{MachineNetwork, prepare_host_network, rerun_in_namespaces};
use crate::end_to_end::site::{EVENT_TIMEOUT, REAL_CEPH_CONFIG, TestSite};

/// The shipped fan policy with shortened durations. It omits the `time_sync` proof, because the simulated clocks run
/// fast.
const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"', 'severity=~"warning|critical"']
component_labels: [component, name, sensor, fan]
confirm: {steady_for: 5s, or_episodes: 3, within: 15s, clears_after: 60s}
respond: {action: drain, mode: approve, time_box: 4h, containers: ask}
work_order:
  title: "{{ node }}: {{ component }} failing intermittently"
  checklist: [clean the fan and its duct, spin test for five minutes]
sensor:
  promql: 'ipmi_fan_speed_state{node="{{ node }}", name="{{ component }}"} == bool 0'
prove: {soak: 15s, checks: [alerts_clear, sensors_ok, node_services, osds_up, pgs_clean]}
"#;

fn pve1_name() -> NodeName {
    NodeName::from("pve1")
}

/// Three members, a dozen guests.
fn test_cluster() -> SimCluster {
    let stopped = |guest: &mut pitlane::sim::world::SimGuest| guest.run = SimRunState::Stopped;
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve1")
        .with_vm(104, "pve1")
        .with_container(105, "pve1")
        .with_guest(106, "pve1", stopped)
        .with_vm(201, "pve2")
        .with_vm(202, "pve2")
        .with_container(203, "pve2")
        .with_vm(301, "pve3")
        .with_vm(302, "pve3")
        .with_guest(303, "pve3", stopped)
        .with_ha_guests(&[103, 104, 202, 302])
        .with_ceph(2)
        .build()
}

async fn start_lab(kind: &'static str, args: Vec<String>) -> LabEnvironment {
    let lab = spawn_blocking(move || LabEnvironment::start(kind, &args.iter().map(String::as_str).collect::<Vec<_>>()));
    lab.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
}

fn ceph_host_flags(ceph: &LabEnvironment) -> Value {
    run_ceph_admin(ceph, &["osd", "dump"])["crush_node_flags"].clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn a_failed_fan_leads_to_drain_repair_and_return() {
    if rerun_in_namespaces().is_some() {
        return;
    }
    prepare_host_network();
    let host = MachineNetwork::new(0);
    let mut site = TestSite::new(test_cluster(), 3.0).await;
    site.url = format!("http://{}:9690", host.listen_address());

    let prefix = ["--host-prefix", "pve"].map(str::to_owned);
    let (ceph, alarms) =
        tokio::join!(start_lab("ceph-lab", prefix.into()), start_alarm_lab(&site, &["--interval", "2s"]));
    let real_ceph = Path::new(&ceph.get_fact("bin")).join("ceph");
    let helpers = HelperLabs::start(&site, &["pve1", "pve2", "pve3"], Some(&real_ceph));
    site.write_file("policies/fan.yaml", FAN_POLICY);
    let prometheus = alarms.get_fact("prometheus");
    let helper_section = helpers.config_section();
    site.write_config(&format!(
        "mode: approve\n{REAL_CEPH_CONFIG}{helper_section}prometheus: {{url: \"{prometheus}\"}}\n"
    ));

    let urls = site.api.endpoints.values().chain([&prometheus]);
    let http_ports = urls.map(|url| url.rsplit_once(':').expect("a port").1.to_owned());
    host.allow_only_cluster_ports(&http_ports.chain(helpers.ports()).collect::<Vec<_>>());
    assert_ceph_is_out_of_reach(&host, &real_ceph);
    let _service = site.spawn_with_wrapper(&host.nsenter_prefix());
    assert_eq!(ceph_host_flags(&ceph), json!({}), "a fresh Ceph");

    run_lab_checked(&alarms, "fan", &["pve1", "3", "0"]);
    let case = async || site.api_get("/api/v1/cases/1").await;
    let shown = |view: &Option<Value>| view.as_ref().is_some_and(|v| v["case"]["phase"]["shown"].is_string());
    let view = site.wait_until("a plan is shown", EVENT_TIMEOUT * 3, case, shown).await.expect("just seen");
    assert!(site.displaced_guests().is_empty(), "nobody leaves before somebody agrees");
    let hash = view["case"]["phase"]["shown"].as_str().expect("a hash").to_owned();
    let output = site.run_cli("alice", &["approve", "1", "--plan", &hash]).await;
    assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());

    let safe = |view: &Option<Value>| {
        view.as_ref()
            .is_some_and(|v| !v["safe_to_power_off"]["Ok"].is_null() && v["case"]["owed"]["work_order"].is_object())
    };
    site.wait_until("the node may be switched off", EVENT_TIMEOUT * 2, case, safe).await;
    assert_out_of_service(&site, &ceph).await;
    simulate_fan_repair(&site, &ceph, &alarms).await;

    let output = site.run_cli("tom", &["done", "1", "--note", "new fan", "--wait", "--timeout", "5m"]).await;
    assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());
    assert_back_in_service(&site, &ceph).await;
}

fn assert_ceph_is_out_of_reach(host: &MachineNetwork, client: &Path) {
    let mut command = std::process::Command::new("env");
    command.args(host.nsenter_prefix()).arg(client).args(["--connect-timeout", "3", "status"]);
    let output = command.output().expect("it starts");
    assert!(String::from_utf8_lossy(&output.stderr).contains("timed out"), "{output:?}");
}

/// Asserts that the real Ceph has noout on the host, HA has the node in maintenance mode, and no guest runs on it.
async fn assert_out_of_service(site: &TestSite, ceph: &LabEnvironment) {
    assert_eq!(ceph_host_flags(ceph), json!({"pve1": ["noout"]}), "one host's, not the cluster's");
    let flags = run_ceph_admin(ceph, &["osd", "dump"])["flags_set"].to_string();
    assert!(!flags.contains("noout"), "{flags}");
    let active = run_ceph_admin(ceph, &["mgr", "dump"])["active_name"].clone();
    assert_ne!(active, "pve1", "the manager is not where the technician works");
    let world = site.world.lock().expect("unhurt");
    assert_eq!(world.ha.maintenance_by.get(&pve1_name()).map(|(by, _)| *by), Some(SimActor::Pitlane));
    let running_guests: Vec<_> =
        world.guests.iter().filter(|(_, g)| g.node == pve1_name() && g.run != SimRunState::Stopped).collect();
    assert!(running_guests.is_empty(), "{running_guests:?}");
    drop(world);
    assert_eq!(site.work_orders(), [(1, "open".to_owned())]);
}

/// The technician switches the machine off, which stops its OSDs and monitor, replaces the fan, and switches it on
/// again.
async fn simulate_fan_repair(site: &TestSite, ceph: &LabEnvironment, alarms: &LabEnvironment) {
    // The simulated cluster panics if a guest is still running on the node.
    site.world.lock().expect("unhurt").technician_opens_node(&pve1_name());
    run_lab_checked(ceph, "kill-host", &["1"]);
    run_lab_checked(alarms, "fan", &["pve1", "3", "8000"]);
    let off = async || site.api_get("/api/v1/cases/1").await.map(|v| v["safe_to_power_off"].clone());
    let down = async || {
        let osds = run_ceph_admin(ceph, &["osd", "dump"])["osds"].as_array().cloned().unwrap_or_default();
        osds.iter().filter(|osd| osd["up"] == 0 && osd["in"] == 1).count()
    };
    site.wait_until("Ceph misses two OSDs and keeps them in", EVENT_TIMEOUT, down, |osds| *osds == 2).await;
    site.wait_until("the case is still told", EVENT_TIMEOUT, off, Option::is_some).await;
    assert_eq!(ceph_host_flags(ceph), json!({"pve1": ["noout"]}), "held all the while");
    run_lab_checked(ceph, "start-host", &["1"]);
    site.world.lock().expect("unhurt").technician_closes_node(&pve1_name());
}

async fn assert_back_in_service(site: &TestSite, ceph: &LabEnvironment) {
    let journal = site.case_journal(1).await;
    println!("{journal}");
    assert_eq!(ceph_host_flags(ceph), json!({}), "given back\n{journal}");
    assert_eq!(site.api.safety_violation(), None);
    assert!(site.displaced_guests().is_empty(), "{:?}\n{journal}", site.displaced_guests());
    let maintained = site.world.lock().expect("unhurt").ha.maintenance_by.clone();
    assert!(maintained.is_empty(), "{maintained:?}");
    assert_eq!(site.work_orders(), [(1, "closed".to_owned())]);
    let output = site.run_cli("bob", &["--json", "owed"]).await;
    assert_eq!((output.code, output.out.trim()), (0, "[]"), "{output:?}");
    let output = site.run_cli("bob", &["audit", "verify"]).await;
    assert!(output.code == 0 && output.out.contains("intact"), "{output:?}");
    let mut rest = journal.as_str();
    for expected in [
        "An alert opens a case for pve1",
        "alice approves plan",
        "HA maintenance mode is requested for pve1",
        "Ceph is asked to set noout on pve1",
        "pve1 is empty, ",
        "Work order",
        "tom says that the work is done",
        "Verified: all health checks passed for 15s",
        "noout on pve1 is cleared",
        "HA maintenance of pve1 is over",
        "The work order is closed",
        "Nothing is left to undo",
    ] {
        let at = rest.find(expected).unwrap_or_else(|| panic!("not told in its place: {expected}\n{journal}"));
        rest = &rest[at..];
    }
}
