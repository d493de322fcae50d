//! Checks the example Prometheus rules and the shipped policies' sensor queries with Prometheus' own `promtool`.

use std::path::{Path, PathBuf};
use std::process::Command;

use pitlane::config::{Mistakes, policy, shipped};
use serde_json::Value;

pub(super) fn prometheus_assets_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/prometheus")
}

/// Runs promtool, and panics with its whole output if it fails.
pub(super) fn run_promtool(dir: &Path, args: &[&str]) {
    let out = Command::new("promtool").args(args).current_dir(dir).output();
    let out = out.unwrap_or_else(|why| panic!("promtool (Debian's prometheus; tests/lab/install): {why}"));
    let output = [out.stdout, out.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat();
    assert!(out.status.success(), "promtool {args:?}: {output}");
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn the_rules_that_operators_copy_are_right_and_do_what_they_say() {
    for name in ["hardware", "maintenance", "pitlane"] {
        run_promtool(&prometheus_assets_dir(), &["check", "rules", &format!("{name}.rules.yaml")]);
        run_promtool(&prometheus_assets_dir(), &["test", "rules", &format!("{name}.test.yaml")]);
    }
}

/// Asserts that Prometheus can parse each of these queries.
fn assert_queries_parse(queries: &[String]) {
    let mut rules = "groups:\n  - name: queries\n    rules:\n".to_owned();
    for (count, query) in queries.iter().enumerate() {
        let quoted = serde_json::to_string(query).expect("a text");
        rules.push_str(&format!("      - {{record: query_{count}, expr: {quoted}}}\n"));
    }
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::write(dir.path().join("queries.yaml"), rules).expect("writable");
    run_promtool(dir.path(), &["check", "rules", "queries.yaml"]);
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn prometheus_understands_every_shipped_sensor() {
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(None, &mut mistakes);
    let sensors = policies.iter().filter_map(|policy| policy.sensor.as_ref());
    let fill = |query: &String| query.replace("{{ node }}", "pve1").replace("{{ component }}", "FAN3");
    let queries: Vec<String> = sensors.flat_map(|sensor| &sensor.promql).map(fill).collect();
    assert!(queries.len() >= 8, "only {} sensors", queries.len());
    assert_queries_parse(&queries);
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn prometheus_accepts_the_job_that_reads_our_metrics() {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/integrations/alertmanager.md"))
        .expect("it is there");
    let job = &page[page.find("scrape_configs:").expect("the manual shows it")..];
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::write(dir.path().join("job.yaml"), &job[..job.find("```").expect("its end")]).expect("writable");
    run_promtool(dir.path(), &["check", "config", "--syntax-only", "job.yaml"]);
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn prometheus_understands_every_query_of_the_dashboard() {
    let text = std::fs::read_to_string(prometheus_assets_dir().join("../grafana/pitlane.json")).expect("it is there");
    let dashboard: Value = serde_json::from_str(&text).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels").iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().expect("queries"));
    let queries = targets.map(|target| target["expr"].as_str().expect("a query"));
    let queries: Vec<String> = queries.map(|query| query.replace("$__rate_interval", "2m")).collect();
    assert!(queries.len() >= 8, "only {} queries", queries.len());
    assert_queries_parse(&queries);
}

/// When a network card drops off its bus, its series end and its bond loses a member, but the kernel still reports the
/// bond as complete.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn no_query_by_name_reports_a_vanished_network_card_as_good() {
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(None, &mut mistakes);
    let nic = policies.iter().find(|policy| policy.name.as_str() == "nic").expect("it is shipped");
    let by_name = nic.sensor.iter().flat_map(|sensor| &sensor.promql).filter(|q| q.contains("{{ component }}"));
    let all: Vec<&String> = by_name.collect();
    assert!(all.len() >= 3, "{all:?}");
    // eno1 is healthy. eno2 exists for ten minutes without new errors, and then disappears.
    let series = [
        (r#"node_network_carrier{node="pve1",device="eno1"}"#, "1x60"),
        (r#"node_network_carrier{node="pve1",device="eno2"}"#, "1x10 stale"),
        (r#"node_network_receive_errs_total{node="pve1",device="eno1"}"#, "7x60"),
        (r#"node_network_receive_errs_total{node="pve1",device="eno2"}"#, "9x10 stale"),
        (r#"node_bonding_slaves{node="pve1",master="bond0"}"#, "2x10 1x49"),
        (r#"node_bonding_active{node="pve1",master="bond0"}"#, "2x10 1x49"),
    ];
    let mut test = "rule_files: []\nevaluation_interval: 1m\ntests:\n  - interval: 1m\n    input_series:\n".to_owned();
    for (name, values) in series {
        test.push_str(&format!("      - {{series: '{name}', values: '{values}'}}\n"));
    }
    test.push_str("    promql_expr_test:\n");
    for (part, good) in [("eno1", Some(1)), ("eno2", None), ("bond0", Some(0))] {
        for query in &all {
            let of_bonds = query.contains("bonding");
            let of_a_bmc = query.contains("idrac") || query.contains("redfish");
            let sees = !of_a_bmc && of_bonds == (part == "bond0");
            let query = query.replace("{{ node }}", "pve1").replace("{{ component }}", part);
            let labels = match part {
                "bond0" => r#"{node="pve1",master="bond0"}"#.to_owned(),
                _ => format!(r#"{{node="pve1",device="{part}"}}"#),
            };
            let samples = match good.filter(|_| sees) {
                Some(value) => format!("[{{labels: '{labels}', value: {value}}}]"),
                None => "[]".to_owned(),
            };
            let quoted = serde_json::to_string(&query).expect("a text");
            test.push_str(&format!("      - {{expr: {quoted}, eval_time: 13m, exp_samples: {samples}}}\n"));
        }
    }
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::write(dir.path().join("nic.yaml"), test).expect("writable");
    run_promtool(dir.path(), &["test", "rules", "nic.yaml"]);
}

/// Neither an unavailable reading nor stale output of a stopped script may report a part as good or bad.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn what_was_not_read_is_neither_good_nor_bad() {
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(None, &mut mistakes);
    let queries = |name: &str, metric: &str| -> Vec<String> {
        let policy = policies.iter().find(|policy| policy.name.as_str() == name).expect("it is shipped");
        let all = policy.sensor.iter().flat_map(|sensor| &sensor.promql);
        let fill = |query: &String| query.replace("{{ node }}", "pve1").replace("{{ component }}", "PS1");
        all.filter(|query| query.contains(metric)).map(fill).collect()
    };
    let supplies = queries("psu", "ipmi_sensor_state");
    let disks = queries("disk", "smartmon_device");
    assert_eq!((supplies.len(), disks.len()), (1, 1));
    let supply = r#"{node="pve1",type="Power Supply",name="PS1"}"#;
    let disk = r#"{node="pve1",instance="pve1:9100",disk="sda"}"#;
    let file = r#"{node="pve1",instance="pve1:9100",file="/var/lib/node_exporter/smartmon.prom"}"#;
    let good = |labels: &str| format!("[{{labels: '{labels}', value: 1}}]");
    let mut test = "rule_files: [readings.yaml]\nevaluation_interval: 1m\ntests:\n".to_owned();
    for (state, written_at, psu, smart) in
        [("0", "0+60", good(supply), good(disk)), ("1", "0+0", "[]".to_owned(), "[]".to_owned())]
    {
        test.push_str(&format!(
            "  - interval: 1m\n    input_series:\n      - {{series: 'reading{supply}', values: '{state}x300'}}\n      \
             - {{series: 'smartmon_device_smart_healthy{disk}', values: '1x300'}}\n      \
             - {{series: 'node_textfile_mtime_seconds{file}', values: '{written_at}x300'}}\n    promql_expr_test:\n"
        ));
        for (query, samples) in [(&supplies[0], psu), (&disks[0], smart)] {
            let quoted = serde_json::to_string(query).expect("a text");
            test.push_str(&format!("      - {{expr: {quoted}, eval_time: 200m, exp_samples: {samples}}}\n"));
        }
    }
    let dir = tempfile::tempdir().expect("a directory");
    // promtool's input cannot express NaN, so a recording rule turns 0 into 0, and 1 into NaN.
    let readings = "groups:\n  - name: readings\n    rules:\n      - {record: ipmi_sensor_state, expr: 'reading / (1 - reading) * 0'}\n";
    std::fs::write(dir.path().join("readings.yaml"), readings).expect("writable");
    std::fs::write(dir.path().join("not-read.yaml"), test).expect("writable");
    run_promtool(dir.path(), &["test", "rules", "not-read.yaml"]);
}

/// When the technician reports the work as done, the old module's errors are less than an hour old.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn memory_reads_good_once_a_reboot_has_reset_the_count_of_corrected_errors() {
    let policies = policy::load_policies(None, &mut Mistakes::default());
    let memory = policies.iter().find(|policy| policy.name.as_str() == "ecc-correctable").expect("it is shipped");
    let queries = memory.sensor.iter().flat_map(|sensor| &sensor.promql).filter(|query| query.contains("edac"));
    let labels = r#"{node="pve1",controller="0"}"#;
    let mut tests = Vec::new();
    for query in queries.map(|query| query.replace("{{ node }}", "pve1").replace("{{ component }}", "0")) {
        for (at, good) in [("9m", 0), ("15m", 1), ("25m", 0)] {
            let samples = [serde_json::json!({"labels": labels, "value": good})];
            tests.push(serde_json::json!({"expr": query, "eval_time": at, "exp_samples": samples}));
        }
    }
    assert_eq!(tests.len(), 6);
    let series = format!("node_edac_correctable_errors_total{labels}");
    let input = [serde_json::json!({"series": series, "values": "0+3x10 0x10 1x10"})];
    let file = serde_json::json!({"tests": [{"interval": "1m", "input_series": input, "promql_expr_test": tests}]});
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::write(dir.path().join("memory.yaml"), file.to_string()).expect("writable");
    run_promtool(dir.path(), &["test", "rules", "memory.yaml"]);
}

/// Without a rule, no alert would ever be raised for a policy's class.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn every_shipped_class_has_its_rule() {
    let text =
        std::fs::read_to_string(prometheus_assets_dir().join("hardware.rules.yaml")).expect("the rules are there");
    for (path, policy) in shipped::POLICIES {
        let classes: Vec<&str> = policy.match_indices("alarm_class").map(|(at, _)| &policy[at..]).collect();
        let raised = classes.iter().any(|rest| {
            let value = rest.split('"').nth(1).unwrap_or_default();
            value.split('|').any(|class| text.contains(&format!("alarm_class: {class},")))
        });
        assert!(raised || path.ends_with("manual.yaml"), "{path}: no rule raises its class");
    }
}
