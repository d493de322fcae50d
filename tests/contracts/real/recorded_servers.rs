//! Feeds what the real exporters gave for each server to the shipped rules and sensor queries, in promtool.

use std::collections::{BTreeMap, BTreeSet};

use pitlane::config::{Mistakes, exporters, policy};
use serde_json::{Value, json};

use super::promtool::{prometheus_assets_dir, run_promtool};
use crate::contracts::recorded_servers::{CHANGES, Faults, read_recording};

/// The recorded states that a server goes through, with the number of scrapes of each.
struct ScrapeHistory<'a> {
    server: &'a str,
    states: &'a [(&'a str, usize)],
    scrape_minutes: usize,
}

impl<'a> ScrapeHistory<'a> {
    fn by_minute(server: &'a str, states: &'a [(&'a str, usize)]) -> Self {
        Self { server, states, scrape_minutes: 1 }
    }

    /// A healthy server of the same kind runs beside it, so that a rule that mixes up two servers fails.
    fn list_series(&self) -> Vec<Value> {
        let neighbour = [("healthy", self.count_scrapes())];
        let mut all = Vec::new();
        for (node, states) in [("pve1", self.states), ("pve2", &neighbour)] {
            let scrapes: Vec<_> = states.iter().map(|(state, _)| read_samples(self.server, state)).collect();
            for series in scrapes.iter().flat_map(BTreeMap::keys).collect::<BTreeSet<_>>() {
                let values = scrapes.iter().zip(states).map(|(samples, (_, count))| {
                    format!("{} ", samples.get(series).map_or("stale", String::as_str)).repeat(*count)
                });
                let (metric, labels) = series.split_once('{').unwrap_or((series, "}"));
                let series = format!(r#"{metric}{{node="{node}",instance="{node}-bmc",{labels}"#);
                all.push(json!({"series": series, "values": values.collect::<String>().trim_end()}));
            }
        }
        all
    }

    fn count_scrapes(&self) -> usize {
        self.states.iter().map(|(_, count)| count).sum()
    }

    /// Asserts that after the last scrape each query yields exactly these labels and values.
    fn assert_results(&self, results: &[(String, Vec<(String, u8)>)]) {
        let end = format!("{}m", (self.count_scrapes() - 1) * self.scrape_minutes);
        let checks = results.iter().map(|(query, samples)| {
            let samples = samples.iter().map(|(labels, value)| json!({"labels": labels, "value": value}));
            json!({"expr": query, "eval_time": end, "exp_samples": samples.collect::<Vec<_>>()})
        });
        let interval = format!("{}m", self.scrape_minutes);
        let file = json!({
            "rule_files": [prometheus_assets_dir().join("hardware.rules.yaml")],
            "evaluation_interval": interval,
            "tests": [{
                "name": format!("{} {:?}", self.server, self.states),
                "interval": interval,
                "input_series": self.list_series(),
                "promql_expr_test": checks.collect::<Vec<_>>(),
            }],
        });
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::write(dir.path().join("test.yaml"), file.to_string()).expect("writable");
        run_promtool(dir.path(), &["test", "rules", "test.yaml"]);
    }

    /// Asserts that one alert fires for each of these faults, and no other.
    fn assert_faults(&self, faults: Faults) {
        self.assert_results(&[expect_faults(r#"ALERTS{alertstate="firing"}"#, faults)]);
    }
}

fn read_samples(server: &str, state: &str) -> BTreeMap<String, String> {
    let recording = read_recording(server, state);
    let samples = recording["metrics"].lines().filter_map(|line| line.rsplit_once(' '));
    samples.map(|(series, value)| (series.to_owned(), value.to_owned())).collect()
}

/// Counts the alerts by their fault's class, and by the label that pitlane takes for the name of the part.
fn expect_faults(alerts: &str, faults: Faults) -> (String, Vec<(String, u8)>) {
    let mut query = format!(
        r#"label_replace(label_join({alerts}, "kind", "/", "alarm_class", "severity"), "alarm_class", "ecc-correctable", "kind", "ecc/warning")"#
    );
    let classes: BTreeSet<&str> = faults.iter().map(|(class, _)| *class).collect();
    for class in classes {
        // The policy for disks takes the alerts about pools.
        let labels = exporters::alert_labels_naming_component(if class == "zfs" { "disk" } else { class });
        for label in labels.expect("a known class").iter().rev() {
            query = format!(r#"label_join({query}, "candidate", ":", "alarm_class", "{label}")"#);
            query = format!(r#"label_replace({query}, "part", "$1", "candidate", "{class}:(.+)")"#);
        }
    }
    let expected =
        faults.iter().map(|(class, part)| (format!(r#"{{node="pve1",alarm_class="{class}",part="{part}"}}"#), 1));
    (format!("count by (node, alarm_class, part) ({query})"), expected.collect())
}

/// The lowest answer of the shipped policy's queries for the part: 1 if it is good, 0 if it is bad.
fn query_health(class: &str, part: &str) -> String {
    let policies = policy::load_policies(None, &mut Mistakes::default());
    let policy = policies.iter().find(|policy| policy.name.as_str() == class).expect("a shipped policy");
    let queries = policy.sensor.iter().flat_map(|sensor| &sensor.promql);
    let by_name = queries.filter(|query| query.contains("{{ component }}"));
    let filled =
        by_name.map(|query| format!("({})", query.replace("{{ node }}", "pve1").replace("{{ component }}", part)));
    format!("min({})", filled.collect::<Vec<_>>().join(" or "))
}

fn expect_health(faults: Faults, health: u8) -> Vec<(String, Vec<(String, u8)>)> {
    faults.iter().map(|(class, part)| (query_health(class, part), vec![("{}".to_owned(), health)])).collect()
}

/// Any alert that has fired, even if it is over.
const PAST_ALERTS: &str = r#"last_over_time(ALERTS{alertstate="firing"}[1d])"#;

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn the_rules_give_the_faults_of_each_server_and_the_queries_verify_its_repair() {
    for change in CHANGES {
        let [first, second] = change.states;
        let mut broken = expect_health(change.by_rules, 0);
        broken.push(expect_faults(PAST_ALERTS, change.by_rules));
        ScrapeHistory::by_minute(change.server, &[(first, 3), (second, 6)]).assert_results(&broken);

        if !change.by_rules.is_empty() {
            let mut repaired = expect_health(change.by_rules, 1);
            repaired.extend([expect_faults("ALERTS", &[]), expect_faults(PAST_ALERTS, change.by_rules)]);
            let states = [(first, 3), (second, 6), ("healthy", 45)];
            ScrapeHistory::by_minute(change.server, &states).assert_results(&repaired);
        }
    }
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn a_fault_fires_for_longer_than_the_week_that_the_rules_look_back() {
    let cases: [(&str, &str, Faults); 3] = [
        ("hpe-gen8", "dead-fan", &[("fan", "Fan 2")]),
        ("dell", "pulled-fan", &[("fan", "Fan Redundancy")]),
        ("dell", "pulled-supply", &[("psu", "PS Redundancy")]),
    ];
    for (server, state, faults) in cases {
        let states = [("healthy", 2), (state, 10 * 4)];
        ScrapeHistory { server, states: &states, scrape_minutes: 6 * 60 }.assert_faults(faults);
    }
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn a_server_that_is_switched_off_twice_raises_no_alert() {
    for server in ["dell", "hpe", "supermicro"] {
        let states = [("healthy", 3), ("off", 4), ("healthy", 3), ("off", 4), ("healthy", 3)];
        ScrapeHistory::by_minute(server, &states).assert_results(&[expect_faults(PAST_ALERTS, &[])]);
    }
}

/// The drill takes the series that these queries find for the node's fans.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn no_query_calls_a_dead_fan_good_by_its_duty_cycle_or_its_presence() {
    let unanswered = ["Fan 2 DutyCycle", "Fan 2 Presence"].map(|sensor| (query_health("fan", sensor), Vec::new()));
    ScrapeHistory::by_minute("hpe", &[("degraded-fan", 2)]).assert_results(&unanswered);
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn each_fault_that_the_kernel_shows_raises_an_alert() {
    ScrapeHistory::by_minute("kernel", &[("healthy", 2), ("broken", 8)]).assert_faults(&[
        ("fan", "fan2"),
        ("temperature", "temp1"),
        ("ecc", "0"),
        ("raid", "md0"),
        ("zfs", "rpool"),
        ("nic", "bond0"),
    ]);
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn both_smartmon_scripts_name_a_disk_by_its_path_unless_it_is_behind_a_controller() {
    let states = [("healthy", 2), ("broken", 8)];
    ScrapeHistory::by_minute("smartmon.py", &states).assert_faults(&[("disk", "/dev/sda"), ("disk", "megaraid,1")]);
    ScrapeHistory::by_minute("smartmon.sh", &states).assert_faults(&[("disk", "/dev/sda"), ("disk", "/dev/bus/0")]);
}
