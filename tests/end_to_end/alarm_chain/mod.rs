//! Tests the real alarm chain from a broken part to pitlane, including failures along the chain. Each file covers one
//! group of incidents.
//!
//! The tests use the shipped policies and rules with shortened durations, so the real exporters meet the same matchers,
//! labels and queries that operators get.

mod alertmanagers;
mod disks;
mod drill;
mod every_class;
mod fan_watch;
mod hot_room;
mod memory;
mod pager;
mod power_supplies;
mod prometheus;
mod shipped_files;
mod silences;
mod two_nodes;

use std::fs;
use std::path::Path;
use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::sim::SimCluster;
use serde_json::Value;
use tokio::task::spawn_blocking;

use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};

/// How long an alarm must be resolved, with good sensor readings, to count as a false alarm.
pub const CLEARS_AFTER: Duration = Duration::from_secs(5);
/// Keys of the shipped policies and the settings that replace them in tests: short durations, and mode `act` because
/// nobody approves.
const POLICY_OVERRIDES: [(&str, &str); 4] = [
    ("steady_for: ", "steady_for: 3s"),
    ("within: ", "within: 5s"),
    ("clears_after: ", "clears_after: 5s"),
    ("mode: ", "mode: act"),
];

/// A pitlane installation and the alarm lab that sends it alerts.
pub struct AlarmChain {
    pub site: TestSite,
    lab: LabEnvironment,
}

impl AlarmChain {
    /// Starts the lab and pitlane in mode `act`, with the shipped policies and shortened durations. `more` returns
    /// additional configuration.
    pub async fn start(
        world: SimCluster,
        lab: &'static [&'static str],
        more: impl Fn(&TestSite, &LabEnvironment) -> String,
    ) -> Self {
        Self::start_in_mode("act", world, lab, more).await
    }

    /// Starts the lab and pitlane in the given mode.
    pub async fn start_in_mode(
        mode: &str,
        world: SimCluster,
        lab: &'static [&'static str],
        more: impl Fn(&TestSite, &LabEnvironment) -> String,
    ) -> Self {
        let mut site = TestSite::new(world, 5.0).await;
        let lab = start_alarm_lab(&site, lab).await;
        for (name, text) in shipped_policies() {
            let mut text = adapt_policy_for_test(&text);
            // The inventory is read only once a minute, so keep that proof only in the policy whose test is about it.
            if name == "psu.yaml" {
                text = text.replace("action: in_place", "action: drain");
            } else {
                text = text.replace(", inventory]", "]");
            }
            site.write_file(&format!("policies/{name}"), &text);
        }
        let prometheus = lab.get_fact("prometheus");
        let more = more(&site, &lab);
        site.write_config(&format!("mode: {mode}\n{QUICK_CONFIG}prometheus: {{url: \"{prometheus}\"}}\n{more}"));
        site.start_service().await;
        Self { site, lab }
    }

    /// Runs a command of the alarm lab that breaks or repairs something.
    pub fn run_lab_command(&self, command: &str, args: &[&str]) {
        run_lab_checked(&self.lab, command, args);
    }

    pub fn lab_fact(&self, name: &str) -> String {
        self.lab.get_fact(name)
    }

    /// Waits until the node has an open case, and returns its id.
    pub async fn wait_for_case(&self, node: &str) -> u64 {
        let open = async || {
            let cases = self.site.api_get("/api/v1/cases").await?;
            let of = |case: &&Value| case["node"] == node && case["phase"] != "closed";
            cases.as_array()?.iter().find(of)?["id"].as_u64()
        };
        let case = self.site.wait_until(&format!("{node} has a case"), EVENT_TIMEOUT, open, Option::is_some).await;
        case.expect("just seen")
    }

    pub async fn fetch_case(&self, case: u64) -> Option<Value> {
        self.site.api_get(&format!("/api/v1/cases/{case}")).await.map(|view| view["case"].clone())
    }

    /// Waits until the case's wait reason, as JSON, contains `word`.
    pub async fn await_wait_reason(&self, case: u64, word: &str) -> Value {
        self.await_wait_reason_within(case, word, EVENT_TIMEOUT).await
    }

    pub async fn await_wait_reason_within(&self, case: u64, word: &str, limit: Duration) -> Value {
        let predicate =
            |case: &Option<Value>| case.as_ref().is_some_and(|case| case["wait"].to_string().contains(word));
        let what = format!("case {case} waits: {word}");
        self.site.wait_until(&what, limit, async || self.fetch_case(case).await, predicate).await.expect("just seen")
    }

    /// Reports the work as done, as the technician.
    pub async fn report_done(&self, case: u64, note: &str) {
        let said = self.site.run_cli("tom", &["done", &case.to_string(), "--note", note]).await;
        assert_eq!(said.code, 0, "{said:?}\n{}", self.site.log_tail());
    }

    /// The phases of all cases, ordered by case id.
    pub async fn case_phases(&self) -> Vec<String> {
        let cases = self.site.api_get("/api/v1/cases").await.expect("an answer");
        let mut phases: Vec<(u64, String)> = cases.as_array().expect("a list").iter().map(id_and_phase).collect();
        phases.sort();
        phases.into_iter().map(|(_, phase)| phase).collect()
    }

    /// The number of alerts of this class that Alertmanager lists, or `None` if it does not answer.
    pub async fn count_firing(&self, class: &str) -> Option<usize> {
        let url = format!("{}/api/v2/alerts?filter=alarm_class%3D%22{class}%22", self.lab_fact("alertmanager"));
        let said = reqwest::Client::new().get(url).timeout(EVENT_TIMEOUT).send().await.ok()?.text().await.ok()?;
        serde_json::from_str::<Value>(&said).ok()?.as_array().map(Vec::len)
    }

    /// Repeats `check` for the whole of `span`, to verify that something does *not* happen.
    pub async fn assert_throughout(&self, span: Duration, check: impl AsyncFn()) {
        let end = std::time::Instant::now() + span;
        let look = async || check().await;
        self.site.wait_until("it stays so", span * 2, look, |()| std::time::Instant::now() >= end).await;
    }

    /// Asserts that no safety rule was violated, all guests are home, nothing is owed and the audit log is intact.
    pub async fn assert_all_restored(&self) {
        assert_eq!(self.site.api.safety_violation(), None);
        assert!(self.site.displaced_guests().is_empty(), "{:?}", self.site.displaced_guests());
        let said = self.site.run_cli("bob", &["--json", "owed"]).await;
        assert_eq!((said.code, said.out.trim()), (0, "[]"), "{said:?}");
        let said = self.site.run_cli("bob", &["audit", "verify"]).await;
        assert!(said.code == 0 && said.out.contains("intact"), "{said:?}");
    }
}

fn id_and_phase(case: &Value) -> (u64, String) {
    (case["id"].as_u64().expect("a number"), case["phase"].as_str().expect("a word").to_owned())
}

pub fn count_guests_on(site: &TestSite, node: &str) -> usize {
    let world = site.world.lock().expect("unhurt");
    let here = |guest: &&pitlane::sim::world::SimGuest| guest.node == NodeName::from(node);
    world.guests.values().filter(here).count()
}

/// Starts the alarm lab, which sends its alerts to `site`. Startup is slow, so it runs on a blocking thread.
pub async fn start_alarm_lab(site: &TestSite, more: &[&str]) -> LabEnvironment {
    let token = site.path("alertmanager").display().to_string();
    let webhook = format!("{}/alerts/alertmanager", site.url);
    let args = ["--webhook", &webhook, "--token-file", &token];
    let args: Vec<String> = args.iter().chain(more).map(|&arg| arg.to_owned()).collect();
    let up = move || LabEnvironment::start("alarm-lab", &args.iter().map(String::as_str).collect::<Vec<_>>());
    spawn_blocking(up).await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
}

/// Runs a lab command and asserts that it succeeds.
pub fn run_lab_checked(lab: &LabEnvironment, command: &str, args: &[&str]) {
    let out = lab.run_command(command, args);
    assert!(out.status.success(), "{command} {args:?}: {}", String::from_utf8_lossy(&out.stderr));
}

/// The file name and text of each policy that ships with pitlane.
fn shipped_policies() -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("policies");
    let files = fs::read_dir(folder).expect("ours").map(|entry| entry.expect("readable").path());
    let policies = files.filter(|path| {
        // Skip policy tests and calendars.
        path.extension().is_some_and(|ext| ext == "yaml")
            && path.file_stem().is_some_and(|stem| !stem.to_string_lossy().contains('.'))
    });
    let read = |path: &std::path::PathBuf| {
        let name = path.file_name().expect("a file").to_string_lossy().into_owned();
        (name, fs::read_to_string(path).expect("ours"))
    };
    policies.map(|path| read(&path)).collect()
}

/// Adapts a shipped policy for tests. It shortens the durations and drops the `time_sync` proof, because the simulated
/// clocks run fast.
///
/// # Panics
/// If the policy lacks a key that must be replaced.
fn adapt_policy_for_test(shipped: &str) -> String {
    let mut text = shipped.replace("time_sync, ", "").replace("containers: ask", "containers: restart");
    for (key, instead) in POLICY_OVERRIDES {
        replace_setting(&mut text, key, instead);
    }
    // Policies that only record or page have no `prove` section.
    if text.contains("\nprove: ") {
        replace_setting(&mut text, "soak: ", "soak: 6s");
    }
    text
}

/// Replaces the first occurrence of `key` and its value with `instead`.
pub fn replace_setting(text: &mut String, key: &str, instead: &str) {
    let at = text.find(key).unwrap_or_else(|| panic!("no {key}in\n{text}"));
    let end = text[at..].find([',', '}', '\n']).map_or(text.len(), |end| at + end);
    text.replace_range(at..end, instead);
}
