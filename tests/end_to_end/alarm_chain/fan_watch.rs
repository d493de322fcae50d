//! Holds the drill against the truth, with a real Prometheus and Alertmanager: it passes exactly if a dead fan then opens a
//! case. `doctor`, the status and the notifications must agree with it.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::http::Uri;
use futures::StreamExt as _;
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

use super::pager::MockPager;
use super::{adapt_policy_for_test, shipped_policies};
use crate::contracts::redfish_server::{PASSWORD, RedfishServer, ServedVendor};
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, QUICK_CONFIG, TestSite, free_port, small_cluster};

/// Alertmanager is polled every 30 s.
const CASE_OPENS_WITHIN: Duration = Duration::from_secs(50);
const SETUPS_AT_ONCE: usize = 6;

/// The metrics of pve1, depending on whether its fan is dead.
type Exporter = fn(bool) -> String;

fn tachometer(is_dead: bool) -> String {
    format!("ipmi_fan_speed_state{{name=\"FAN2\"}} {}\n", 2 * u8::from(is_dead))
}

fn proliant(is_dead: bool) -> String {
    let state = 2 * u8::from(is_dead);
    format!(
        "ipmi_sensor_state{{name=\"Fan 2\",type=\"Fan\"}} {state}\nipmi_sensor_state{{name=\"Fans\",type=\"Fan\"}} {state}\n\
         ipmi_sensor_state{{name=\"Fan 2 Presence\",type=\"Fan\"}} 0\nipmi_fan_speed_state{{name=\"Fan 2 DutyCycle\"}} 0\n"
    )
}

fn refused_login(_is_dead: bool) -> String {
    "ipmi_up{collector=\"ipmi\"} 0\n".to_owned()
}

#[derive(Clone, Copy)]
enum Source {
    /// Only this configuration.
    Config(&'static str),
    Bmc,
    BmcWithWrongPassword,
    SilentBmc,
    /// The exporter, the cuts of `monitoring-lab`, and the keys of `alertmanager` besides its address.
    Prometheus(Exporter, &'static str, &'static str),
}

const RECEIVER: &str = "receiver: pitlane";

/// Each setup with the links at which the drill fails, and words that it must say.
const SETUPS: [(&str, Source, &str, &str); 17] = [
    ("no source", Source::Config(""), "sensor", "--monitor"),
    ("only disks", Source::Config("monitor: {proxmox: true}\n"), "sensor", "--monitor"),
    ("a BMC", Source::Bmc, "", "the built-in monitor reads"),
    ("a BMC that refuses", Source::BmcWithWrongPassword, "sensor", "bmc.nodes"),
    ("a silent BMC", Source::SilentBmc, "sensor", "bmc.nodes"),
    ("the whole way", Source::Prometheus(tachometer, "", RECEIVER), "", "Prometheus reads 1 fan of pve1: FAN2"),
    ("the exporter cannot log in", Source::Prometheus(refused_login, "", RECEIVER), "sensor", "its login to the BMC"),
    ("an own rule", Source::Prometheus(tachometer, "own-fan-rule", RECEIVER), "policy", "IpmiFanCritical"),
    ("an own cluster label", Source::Prometheus(tachometer, "target-label", RECEIVER), "policy", "mapping.clusters"),
    ("polling alone", Source::Prometheus(tachometer, "polling,node", ""), "", "the rule FanFailed reads the fans"),
    ("polling, no Alertmanager", Source::Prometheus(tachometer, "polling,alerting", ""), "alerting", "no Alertmanager"),
    ("no scrape job", Source::Prometheus(tachometer, "job", RECEIVER), "", "the alert has arrived"),
    ("no scrape job or route", Source::Prometheus(tachometer, "job,route", RECEIVER), "route", "continue: true"),
    ("an inhibition", Source::Prometheus(tachometer, "inhibition", RECEIVER), "", "only the poll finds it"),
    ("2,000 other rules", Source::Prometheus(tachometer, "many-other-rules", RECEIVER), "rules", "rule_files"),
    ("a ProLiant", Source::Prometheus(proliant, "", RECEIVER), "", "Prometheus reads 1 fan of pve1: Fan 2"),
    (
        "a ProLiant, a rule for tachometers",
        Source::Prometheus(proliant, "tachometer-rule", RECEIVER),
        "rules",
        "rule_files",
    ),
];

struct FanSite {
    site: TestSite,
    bmc: RedfishServer,
    pager: MockPager,
    /// The exporter of pve1, and whether its fan is dead.
    exporter: Arc<Mutex<(Exporter, bool)>>,
    lab: Option<LabEnvironment>,
}

impl FanSite {
    async fn start(source: Source) -> Self {
        let mut fan_site = Self {
            site: TestSite::new(small_cluster(1), 1.0).await,
            bmc: RedfishServer::start(ServedVendor::Dell).await,
            pager: MockPager::start().await,
            exporter: Arc::new(Mutex::new((tachometer, false))),
            lab: None,
        };
        for (name, text) in shipped_policies() {
            fan_site.site.write_file(&format!("policies/{name}"), &adapt_policy_for_test(&text));
        }

        let sections = fan_site.connect_source(source).await;
        fan_site.configure(&sections);
        fan_site.site.start_service().await;
        fan_site
    }

    fn configure(&self, sections: &str) {
        self.site.write_config(&format!(
            "name: lab\nmode: approve\nceph: {{setup: none}}\n{QUICK_CONFIG}{sections}\
             notify: {{channels: {{team: {{webhook: '{}'}}}}, page: [team], tell: [team]}}\n",
            self.pager.url
        ));
    }

    /// Returns its sections of the configuration.
    async fn connect_source(&mut self, source: Source) -> String {
        let bmc = match source {
            Source::Config(sections) => return sections.to_owned(),
            Source::Prometheus(exporter, cuts, keys) => return self.start_prometheus(exporter, cuts, keys).await,
            Source::Bmc | Source::BmcWithWrongPassword => self.bmc.format_config("bmc-password"),
            Source::SilentBmc => {
                format!("{{redfish: 'https://127.0.0.1:{}', user: reader, password_file: bmc-password}}", free_port())
            }
        };
        let password = if matches!(source, Source::BmcWithWrongPassword) { "wrong" } else { PASSWORD };
        self.site.write_file("bmc-password", password);
        format!("monitor: {{bmc: true, poll_every: 2s}}\nbmc: {{nodes: {{pve1: {bmc}}}}}\n")
    }

    async fn start_prometheus(&mut self, exporter: Exporter, cuts: &str, alertmanager_keys: &str) -> String {
        self.exporter.lock().expect("unhurt").0 = exporter;
        let state = Arc::clone(&self.exporter);
        let metrics = axum::Router::new().fallback(async move |uri: Uri| match uri.path() {
            "/pve2" => tachometer(false),
            "/ceph" => String::new(),
            _ => {
                let (exporter, is_dead) = *state.lock().expect("unhurt");
                exporter(is_dead)
            }
        });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("bound").to_string();
        tokio::spawn(async move { axum::serve(listener, metrics).await });

        let [alerts, read] = ["alertmanager", "bob"].map(|token| self.site.path(token).display().to_string());
        let addresses = ["--exporter", &address, "--pager", &self.pager.url, "--pitlane", self.site.listen_address()];
        let args = [&addresses[..], &["--alerts-token", &alerts, "--read-token", &read, "--cut", cuts][..]].concat();
        let lab = self.lab.insert(tokio::task::block_in_place(|| LabEnvironment::start("monitoring-lab", &args)));
        format!(
            "prometheus: {{url: '{}'}}\nmapping: {{map: {{bmc7: pve1}}}}\nalertmanager: {{urls: ['{}'], {alertmanager_keys}}}\n",
            lab.get_fact("prometheus"),
            lab.get_fact("alertmanager"),
        )
    }

    async fn run_drill(&self) -> CliOutput {
        self.site.run_cli("alice", &["drill", "pve1", "--yes", "--timeout", "40s"]).await
    }

    async fn does_dead_fan_open_case(&self) -> bool {
        self.exporter.lock().expect("unhurt").1 = true;
        self.bmc.lock_state().set_fan_running(3, false);

        let end = Instant::now() + CASE_OPENS_WITHIN;
        let has_case = async || self.site.api_get("/api/v1/cases").await.is_some_and(|cases| !cases[0].is_null());
        let is_decided = |has_case: &bool| *has_case || Instant::now() >= end;
        self.site.wait_until("a case opens or the time is up", CASE_OPENS_WITHIN * 2, has_case, is_decided).await
    }

    async fn wait_for_warnings(&self, is_expected: impl Fn(&str) -> bool) {
        let read = async || self.site.api_get("/api/v1/status").await.unwrap_or_default()["watch_warnings"].to_string();
        self.site.wait_until("the status agrees", EVENT_TIMEOUT, read, |warnings| is_expected(warnings)).await;
    }

    fn count_loss_notices(&self) -> usize {
        self.pager.received_pages().iter().filter(|page| page.contains("may go unnoticed")).count()
    }
}

fn is_about_pve1(warnings: &str) -> bool {
    warnings.contains("pve1") || warnings.contains("the fans are")
}

async fn hold_drill_against_truth((name, source, failing_link, words): (&str, Source, &str, &str)) {
    let fan_site = FanSite::start(source).await;

    let drill = fan_site.run_drill().await;

    let failed = drill.out.lines().filter(|line| line.contains("FAILED")).filter_map(|line| line.split(' ').next());
    assert_eq!(failed.collect::<String>(), failing_link, "{name}: {drill:?}");
    assert!(drill.out.starts_with("sensor") && drill.out.contains(words), "{name}: {drill:?}");
    assert!(!drill.out.contains("skipped") && !drill.out.contains("not checked"), "{name}: {drill:?}");

    // Only an alert shows where Alertmanager's routes lead.
    if failing_link != "route" {
        let doctor = fan_site.site.run_cli("alice", &["doctor"]).await;
        assert_eq!(doctor.out.contains("would report a failed fan of pve1"), drill.code == 0, "{name}: {doctor:?}");
        fan_site.wait_for_warnings(|warnings| is_about_pve1(warnings) == (drill.code != 0)).await;
    }
    assert_eq!(fan_site.does_dead_fan_open_case().await, drill.code == 0, "{name}: {drill:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_drill_passes_exactly_if_a_dead_fan_opens_a_case() {
    // Each has a thread of its own, because starting a lab blocks.
    let run = |setup| spawn_blocking(move || Handle::current().block_on(hold_drill_against_truth(setup)));
    let runs = futures::stream::iter(SETUPS).map(run);
    let results: Vec<_> = runs.buffer_unordered(SETUPS_AT_ONCE).collect().await;
    assert!(results.iter().all(Result::is_ok), "{results:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn where_grafana_raises_the_alerts_the_drill_says_that_the_sensor_was_not_tested() {
    let fan_site = FanSite::start(Source::Prometheus(tachometer, "rules,alerting", "")).await;
    let prometheus = fan_site.lab.as_ref().expect("it runs").get_fact("prometheus");
    fan_site.configure(&format!("prometheus: {{url: '{prometheus}'}}\n"));
    assert_eq!(fan_site.site.run_cli("alice", &["reload"]).await.code, 0);

    let drill = fan_site.run_drill().await;

    assert!(drill.code == 0 && !drill.out.contains("rule_files"), "{drill:?}");
    assert_eq!(drill.out.lines().last(), Some("The drill has passed, but the sensor was not tested."));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_exporter_that_falls_silent_is_reported_once_whatever_restarts_there_are() {
    let mut fan_site = FanSite::start(Source::Prometheus(tachometer, "", RECEIVER)).await;
    assert_eq!(fan_site.run_drill().await.code, 0);
    fan_site.wait_for_warnings(|warnings| !is_about_pve1(warnings)).await;

    fan_site.site.kill_service().await;
    fan_site.exporter.lock().expect("unhurt").0 = refused_login;
    fan_site.site.start_service().await;

    let count = async || fan_site.count_loss_notices();
    fan_site.site.wait_until("the operators are told", EVENT_TIMEOUT, count, |count| *count > 0).await;
    fan_site.wait_for_warnings(is_about_pve1).await;
    fan_site.site.kill_service().await;
    fan_site.site.start_service().await;

    // A loss lasts after ten turns of two seconds.
    let end = Instant::now() + Duration::from_secs(35);
    let check = async || assert_eq!(fan_site.count_loss_notices(), 1);
    fan_site.site.wait_until("it stays so", EVENT_TIMEOUT, check, |()| Instant::now() >= end).await;
}
