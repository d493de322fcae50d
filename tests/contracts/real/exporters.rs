//! Checks every row of the tables in `tests/data/exporters.md`: the example rule raises an alert, the alert resolves to the
//! part, and the exporter's metric then shows whether the part is good.

use std::collections::BTreeMap;
use std::process::Command;

use pitlane::config::{Mistakes, policy};
use serde_json::{Value, json};

use super::promtool::{prometheus_assets_dir, run_promtool};

/// For each metric, another series that the rule or sensor compares it with, and that series' values for a broken and a
/// good part.
const COMPANION_SERIES: [(&str, &str, [u8; 2]); 3] = [
    ("node_md_disks", r#"node_md_disks_required{node="pve1",device="md0"}"#, [2, 2]),
    ("node_zfs_zpool_state", r#"node_zfs_zpool_state{node="pve1",zpool="rpool",state="online"}"#, [0, 1]),
    ("node_bonding_active", r#"node_bonding_slaves{node="pve1",master="bond0"}"#, [2, 2]),
];

struct ExporterRow {
    metric: String,
    /// The metric with its labels, including the `node` label.
    series: String,
    labels: BTreeMap<String, String>,
    /// An hour of samples in promtool's notation, for a broken part and for a good one.
    values: [String; 2],
    named_by: String,
    rule: String,
    policy: String,
}

impl ExporterRow {
    fn parse(line: &str) -> Option<Self> {
        let mut cells =
            line.strip_prefix("| `")?.split(" | ").map(|cell| cell.trim_matches(['`', ' ', '|']).to_owned());
        let [broken, good, named_by, rule, policy] = std::array::from_fn(|_| cells.next().expect("five cells"));
        let (metric, rest) = broken.split_once('{').expect("labels");
        let (inside, value) = rest.split_once('}').expect("the labels' end");
        let pairs = inside.split("\",").filter_map(|pair| pair.split_once('='));
        let mut labels: BTreeMap<_, _> =
            pairs.map(|(name, value)| (name.to_owned(), value.trim_matches('"').to_owned())).collect();
        labels.insert("node".to_owned(), "pve1".to_owned());
        let broken = if value.ends_with("grows") { "0+3x60".to_owned() } else { format!("{}x60", value.trim()) };
        Some(Self {
            metric: metric.to_owned(),
            series: format!(r#"{metric}{{node="pve1",{inside}}}"#),
            labels,
            values: [broken, format!("{good}x60")],
            named_by,
            rule,
            policy,
        })
    }

    fn part_name(&self) -> &str {
        &self.labels[&self.named_by]
    }

    /// Returns the labels of the alert that Prometheus sends.
    fn alert_labels(&self, rules: &[Value]) -> BTreeMap<String, String> {
        let rule = rules.iter().find(|rule| rule["alert"] == *self.rule).expect("a rule to copy");
        let mut labels = self.labels.clone();
        if rule["expr"].as_str().is_some_and(|expr| expr.contains("ignoring(state)")) {
            labels.remove("state");
        }
        let added = rule["labels"].as_object().expect("labels").iter();
        labels.extend(added.map(|(name, value)| (name.clone(), value.as_str().expect("a text").to_owned())));
        labels
    }

    /// Returns a query for the lowest value that these sensor queries give for the part, which is 0 if any reports it
    /// as bad.
    fn lowest_value_query<'a>(&self, queries: impl Iterator<Item = &'a String>) -> String {
        let asked = queries.map(|query| {
            let query = query.replace("{{ node }}", "pve1").replace("{{ component }}", self.part_name());
            format!("({query})")
        });
        format!("min({})", asked.collect::<Vec<_>>().join(" or "))
    }

    /// Returns a promtool test in which the part is broken, or good, for an hour.
    fn promtool_test_case(&self, good: bool, rules: &[Value], sensors: &[String]) -> Value {
        let at = usize::from(good);
        let mut series = vec![json!({"series": self.series, "values": self.values[at]})];
        let companions = COMPANION_SERIES.iter().filter(|(metric, ..)| *metric == self.metric);
        series.extend(
            companions.map(|(_, series, values)| json!({"series": series, "values": format!("{}x60", values[at])})),
        );
        let alerts = if good { json!([]) } else { json!([{"exp_labels": self.alert_labels(rules)}]) };
        // If some queries select the part by name, only those can report it as good.
        let named = |query: &&String| query.contains("{{ component }}");
        let counts = |query: &&String| !good || named(query) || !sensors.iter().any(|query| named(&query));
        let reading = json!({
            "expr": self.lowest_value_query(sensors.iter().filter(counts)),
            "eval_time": "50m",
            "exp_samples": [{"labels": "{}", "value": at}],
        });
        json!({
            "name": format!("{} {}", self.series, self.values[at]),
            "interval": "1m",
            "input_series": series,
            "alert_rule_test": [{"alertname": self.rule, "eval_time": "50m", "exp_alerts": alerts}],
            // A policy about the room has no sensor query.
            "promql_expr_test": if sensors.is_empty() { json!([]) } else { json!([reading]) },
        })
    }
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn each_exporter_raises_an_alert_that_names_the_part_and_then_tells_whether_it_is_good() {
    let samples = include_str!("../../data/exporters.md");
    let rows: Vec<ExporterRow> = samples.lines().filter_map(ExporterRow::parse).collect();
    assert!(rows.len() > 20, "only {} lines", rows.len());

    let rules = std::fs::read_to_string(prometheus_assets_dir().join("hardware.rules.yaml")).expect("the rules");
    let mut file: Value = serde_saphyr::from_str(&rules).expect("YAML");
    let rules = file["groups"][0]["rules"].as_array_mut().expect("rules");
    for rule in rules.iter_mut() {
        rule.as_object_mut().expect("a rule").remove("annotations");
    }
    let rules = rules.clone();
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(None, &mut mistakes);
    let sensors = |row: &ExporterRow| {
        let policy = policies.iter().find(|policy| policy.name.as_str() == row.policy).expect("a shipped policy");
        policy.sensor.as_ref().map(|sensor| sensor.promql.clone()).unwrap_or_default()
    };
    let hours =
        rows.iter().flat_map(|row| [false, true].map(|good| row.promtool_test_case(good, &rules, &sensors(row))));
    let tests = json!({"rule_files": ["rules.yaml"], "evaluation_interval": "1m", "tests": hours.collect::<Vec<_>>()});
    let dir = tempfile::tempdir().expect("a directory");
    let write = |name, value: Value| std::fs::write(dir.path().join(name), value.to_string()).expect("writable");
    write("rules.yaml", file);
    write("test.yaml", tests);
    run_promtool(dir.path(), &["test", "rules", "test.yaml"]);

    for row in &rows {
        let alert = json!([{"labels": row.alert_labels(&rules), "startsAt": "2026-01-01T00:00:00Z", "status": {"state": "active"}}]);
        write("alert.json", alert);
        let mut resolve = Command::new(env!("CARGO_BIN_EXE_pitlane"));
        resolve.args(["resolve", "--json", "--members", "pve1,pve2,pve3"]).arg(dir.path().join("alert.json"));
        let out = resolve.output().expect("it runs");
        let output: Value = serde_json::from_slice(&out.stdout).expect("JSON");
        let found =
            ["node", "policy", "component", "component_by"].map(|key| output[0][key].as_str().unwrap_or_default());
        let part = row.part_name().trim_start_matches("/dev/");
        assert_eq!(found, ["pve1", &row.policy, part, &row.named_by], "{}", row.series);
    }
}
