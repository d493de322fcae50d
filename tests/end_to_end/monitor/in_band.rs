//! The monitor with nothing configured about BMCs, behind a real sshd and the real helper. In place of the kernel's
//! driver, wrappers lead FreeIPMI to OpenIPMI's simulator over the network.

use std::fs;
use std::time::{Duration, Instant};

use pitlane::model::api::hardware::{HardwareReport, NodeHardwareView};
use pitlane::model::ids::NodeName;
use pitlane::model::in_band::InBandObstacle;
use pitlane::model::monitor::reading::PartHealth;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use super::ipmi::{set_fan_running, start_ipmi_lab};
use super::{MonitoredSite, copy_shipped_policies};
use crate::end_to_end::alarm_chain::replace_setting;
use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::lab::{LabEnvironment, write_script};
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};

/// The helper's first two arguments select the kernel's driver. While the file `slow` exists, no sensors are listed.
pub const LAN_WRAPPER: &str = r#"shift 2
case "$*" in *--sdr-cache-directory*) while [ -e "$PITLANE_HAND_ROOT/slow" ]; do sleep 0.2; done ;; esac
read -r address user password <"$PITLANE_HAND_ROOT/dev/ipmi0"
exec "/usr/sbin/${0##*/}" -D LAN_2_0 -W opensesspriv -l user -h "$address" -u "$user" -p "$password" "$@""#;
/// A case reads the parts list at most once a minute.
pub(super) const CASE_STEP_TIMEOUT: Duration = Duration::from_secs(240);

/// pve1 has a quick BMC, pve2 has none, and that of pve3 lists no sensors until it is released.
pub(super) struct InBandSite {
    pub monitored: MonitoredSite,
    helpers: HelperLabs,
    pub quick_bmc: LabEnvironment,
    _slow_bmc: LabEnvironment,
}

impl InBandSite {
    /// pitlane is not started yet.
    pub(super) async fn new(poll_every: Duration) -> Self {
        let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").build();
        let site = TestSite::new(world, 1.0).await;
        copy_shipped_policies(&site);
        for file in ["policies/fan.yaml", "policies/psu.yaml"] {
            let mut policy = fs::read_to_string(site.path(file)).expect("it was just copied");
            for key in ["steady_for: ", "within: ", "soak: "] {
                replace_setting(&mut policy, key, &format!("{key}3s"));
            }
            site.write_file(file, &policy);
        }

        let helpers = HelperLabs::start(&site, &["pve1", "pve2", "pve3"], None);
        for program in ["ipmi-sensors", "ipmi-raw", "ipmi-sel", "ipmi-fru", "bmc-info"] {
            write_script(&site.path("bin").join(program), LAN_WRAPPER);
        }
        let [quick_bmc, _slow_bmc] = ["pve1", "pve3"].map(|node| {
            let lab = start_ipmi_lab(&[]);
            let login = ["ipmi", "user", "password"].map(|name| lab.get_fact(name)).join(" ");
            site.write_file(&format!("root-{node}/dev/ipmi0"), &format!("{login}\n"));
            lab
        });
        site.write_file("root-pve3/slow", "");

        site.write_config(&format!(
            "mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{bmc_in_band: true, poll_every: {}s}}\n{}",
            poll_every.as_secs(),
            helpers.config_section()
        ));
        Self { monitored: MonitoredSite { site, poll_every }, helpers, quick_bmc, _slow_bmc }
    }

    pub(super) async fn start_service(&mut self) {
        let started = Time::now();
        self.monitored.site.start_service().await;
        self.monitored.wait_for_poll_after(started).await;
    }

    pub(super) fn release_slow_bmc(&self) {
        fs::remove_file(self.monitored.site.path("root-pve3/slow")).expect("our own directory");
    }

    async fn wait_for_hardware(&self, node: &str, what: &str, is_met: impl Fn(&NodeHardwareView) -> bool) {
        let site = &self.monitored.site;
        let fetch = async || {
            let report = site.api_get(&format!("/api/v1/nodes/{node}/hardware")).await?;
            serde_json::from_value::<HardwareReport>(report).expect("a hardware report").nodes.pop()
        };
        site.wait_until(what, EVENT_TIMEOUT, fetch, |view| view.as_ref().is_some_and(&is_met)).await;
    }

    fn list_alerts(&self) -> Vec<String> {
        let episodes = self.monitored.read_stored_episodes().into_iter();
        episodes.map(|episode| format!("{} {}", episode.class, episode.component)).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_dead_fan_becomes_a_drain_a_ticket_and_a_verified_repair_without_any_bmc_address() {
    let mut in_band = InBandSite::new(Duration::from_secs(2)).await;
    in_band.start_service().await;
    let site = &in_band.monitored.site;

    let has_no_device = |view: &NodeHardwareView| {
        view.not_watched.iter().any(|gap| gap.in_band_obstacle == Some(InBandObstacle::NoDevice))
    };
    in_band.wait_for_hardware("pve2", "pve2 is not watched", has_no_device).await;

    let logins = in_band.helpers.count_logins("pve1");
    for _ in 0..3 {
        in_band.monitored.wait_for_poll_after(Time::now()).await;
    }
    // The time at which the connection is replaced may fall into the test.
    assert!(in_band.helpers.count_logins("pve1") <= logins + 1, "the reads share a connection");

    set_fan_running(&in_band.quick_bmc, "FAN3", false);
    let plan = async || Some(site.api_get("/api/v1/cases/1").await?["case"]["phase"]["shown"].as_str()?.to_owned());
    let plan = site.wait_until("a drain is proposed", CASE_STEP_TIMEOUT, plan, Option::is_some).await;
    let output = site.run_cli("alice", &["approve", "1", "--plan", &plan.expect("it was just seen")]).await;
    assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());

    site.wait_until("the ticket is open", CASE_STEP_TIMEOUT, async || site.work_orders(), |all| all.len() == 1).await;
    let query = "SELECT doc FROM work_orders";
    let ticket: String = in_band.monitored.open_store().query_row(query, [], |row| row.get(0)).expect("a query");
    assert!(
        ticket.contains("Serial number, as its BMC reports it: SER-BOARD-1\\nServer: pve1\\nModel: Lab Board"),
        "{ticket}"
    );

    in_band.release_slow_bmc();
    in_band.wait_for_hardware("pve3", "the slow BMC is read", |view| view.health == PartHealth::Good).await;

    site.world.lock().expect("unhurt").technician_opens_node(&NodeName::from("pve1"));
    set_fan_running(&in_band.quick_bmc, "FAN3", true);
    site.world.lock().expect("unhurt").technician_closes_node(&NodeName::from("pve1"));
    let output = site.run_cli("tom", &["done", "1", "--note", "new fan"]).await;
    assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());

    site.wait_for_phase(1, "closed", CASE_STEP_TIMEOUT).await;
    let journal = site.case_journal(1).await;
    assert!(journal.contains("parts from the BMC") && journal.contains("Verified: all health checks"), "{journal}");
    assert_eq!(in_band.list_alerts(), ["fan FAN3"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn commands_read_in_band_without_the_service_and_wait_for_no_first_list() {
    let in_band = InBandSite::new(Duration::from_secs(60)).await;
    let site = &in_band.monitored.site;

    let output = site.run_cli("alice", &["check", "pve2"]).await;
    let warnings: Vec<&str> = output.err.lines().filter(|line| line.contains("may have a fault")).collect();
    assert!(matches!(warnings[..], [only] if only.contains("pve3")), "{output:?}");
    assert_eq!(output.code, 0, "{output:?}");

    for (node, expected) in [("pve1", "FAN1"), ("pve2", "the node has no BMC")] {
        let output = site.run_cli("alice", &["hardware", node, "--capture", &format!("{node}.json")]).await;
        assert!(output.out.contains(expected) && !output.err.contains("Warning"), "{output:?}");
    }
    let replayed = site.run_cli("alice", &["hardware", "--from", "pve1.json"]).await;
    assert!(replayed.out.contains("FAN1"), "{replayed:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_first_list_of_150_seconds_is_read_and_delays_no_alert_and_no_verdict() {
    let mut in_band = InBandSite::new(Duration::from_secs(60)).await;
    in_band.start_service().await;
    let began = Instant::now();
    let site = &in_band.monitored.site;

    set_fan_running(&in_band.quick_bmc, "FAN3", false);
    let alerts = async || in_band.list_alerts();
    site.wait_until("the dead fan is an alert", Duration::from_secs(90), alerts, |all| !all.is_empty()).await;
    println!("the dead fan was an alert after {:.0?}", began.elapsed());

    let asked = Instant::now();
    let output = site.run_cli("alice", &["check", "pve3"]).await;
    println!("the verdict on the node with the slow BMC took {:.1?}", asked.elapsed());
    assert!(output.out.contains("pve3") && asked.elapsed() < Duration::from_secs(15), "{output:?}");

    tokio::time::sleep(Duration::from_secs(150).saturating_sub(began.elapsed())).await;
    in_band.release_slow_bmc();
    in_band.wait_for_hardware("pve3", "the slow BMC is read", |view| view.health == PartHealth::Good).await;
    assert_eq!(in_band.list_alerts(), ["fan FAN3"]);
}
