//! Finds out which of Prometheus's rules read the state of a fan. It looks for the selectors of the known metrics, and
//! does not evaluate the expression around them.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use pitlane_model::alert::labels::Labels;
use pitlane_model::fan_watch::{AlertRule, SeriesSelector};
use regex::Regex;
use serde::Deserialize;

/// Yields every series in which a fan's failure would show. `>= 0` drops a fan without a reading (NaN). A ProLiant's duty
/// cycle has no thresholds, and a sensor of presence or redundancy is no fan.
pub(super) const FAN_STATES_QUERY: &str = r#"ipmi_fan_speed_state{name!~".+ DutyCycle"} >= 0
    or ipmi_sensor_state{type="Fan", name!~"(?i).*(pres|prsnt|redund).*|fans"} >= 0
    or node_hwmon_fan_alarm or idrac_sensors_fan_health or redfish_chassis_fan_health"#;

/// A metric of [`FAN_STATES_QUERY`], and the text between its braces. A colon would make it part of a recorded series' name.
static FAN_SELECTOR: LazyLock<Regex> = LazyLock::new(|| {
    let metrics = "ipmi_fan_speed_state|ipmi_sensor_state|node_hwmon_fan_alarm|idrac_sensors_fan_health|redfish_chassis_fan_health";
    let pattern = format!(r#"(?:^|[^\w:])({metrics})\b(?:\s*\{{((?:[^"}}]|"(?:[^"\\]|\\.)*")*)\}})?"#);
    Regex::new(&pattern).expect("a valid pattern")
});
static MATCHER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\w+\s*[=!~]+\s*"(?:[^"\\]|\\.)*""#).expect("a valid pattern"));

/// The `data` of `/api/v1/rules`, without the alerts and annotations that make it large.
#[derive(Deserialize)]
pub(super) struct RuleGroups {
    groups: Vec<RuleGroup>,
}

#[derive(Deserialize)]
struct RuleGroup {
    #[serde(default)]
    rules: Vec<ListedRule>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ListedRule {
    #[serde(rename = "type")]
    kind: String,
    name: String,
    query: String,
    labels: Option<BTreeMap<String, String>>,
    health: String,
}

impl RuleGroups {
    /// Leaves out a rule whose evaluation fails, because it raises nothing.
    pub(super) fn into_alert_rules(self, relabels_alerts: bool) -> Vec<AlertRule> {
        let rules = self.groups.into_iter().flat_map(|group| group.rules);
        let working = rules.filter(|rule| rule.kind == "alerting" && rule.health != "err");
        working.map(|rule| describe_rule(rule, relabels_alerts)).collect()
    }
}

fn describe_rule(ListedRule { name, query, labels, .. }: ListedRule, relabels_alerts: bool) -> AlertRule {
    let labels = Labels::from(labels.unwrap_or_default()).with_label("alertname", &name);
    let joins_or_sets_node = ["group_left", "group_right", r#", "node","#].iter().any(|word| query.contains(word));
    AlertRule {
        fan_selectors: FAN_SELECTOR.captures_iter(&query).map(|found| parse_selector(&found)).collect(),
        ignores_state: ["changes(", "absent"].iter().any(|function| query.starts_with(function)),
        may_add_labels: relabels_alerts || joins_or_sets_node || labels.values().any(|value| value.contains("{{")),
        labels,
    }
}

/// Prometheus prints an expression with double quotes, as Alertmanager's matchers have them.
fn parse_selector(found: &regex::Captures) -> SeriesSelector {
    let matchers = MATCHER.find_iter(found.get(2).map_or("", |braces| braces.as_str()));
    SeriesSelector {
        metric: found[1].to_owned(),
        matchers: matchers.filter_map(|matcher| matcher.as_str().parse().ok()).collect(),
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::fan_watch::FanSeries;

    use super::*;

    #[test]
    fn a_rule_reads_a_fan_only_if_a_selector_matches_its_series() {
        let labels = Labels::from([("type", "Fan"), ("name", "Fan 2"), ("job", "ipmi")]);
        let fan = FanSeries { metric: "ipmi_sensor_state".into(), labels, misrouted: None };
        for (query, expected) in [
            ("ipmi_sensor_state > 0", true),
            (r#"up == 0 or ipmi_sensor_state{name!~"a{2}|\"",type="Fan"} > 0"#, true),
            (r#"ipmi_sensor_state{type="Power Supply"} > 0"#, false),
            (r#"ipmi_sensor_state{job="other",type="Fan"} > 0"#, false),
            (r#"ipmi_sensor_state{type="Memory"} > 0 or (ipmi_sensor_state{name=~"Fan .*"} == 2)"#, true),
            ("ipmi_fan_speed_state > 0", false),
            ("ipmi_sensor_state_total > 0 or site:ipmi_sensor_state > 0", false),
            ("changes(ipmi_sensor_state[30m]) > 3", false),
            ("absent(ipmi_sensor_state)", false),
        ] {
            let rule = describe_rule(ListedRule { query: query.into(), ..ListedRule::default() }, false);
            assert_eq!(rule.reads_state_of(&fan), expected, "{query}");
        }
    }

    #[test]
    fn only_alerting_rules_that_work_are_listed() {
        let rules = r#"{"groups": [{"rules": [
            {"type": "alerting", "name": "Works", "query": "up", "labels": null, "health": "ok"},
            {"type": "alerting", "name": "Fails", "query": "up", "health": "err"},
            {"type": "recording", "name": "site:up", "query": "up"}]}]}"#;
        let rules = serde_json::from_str::<RuleGroups>(rules).expect("JSON").into_alert_rules(false);
        assert_eq!(rules.iter().map(AlertRule::name).collect::<Vec<_>>(), ["Works"]);
    }
}
