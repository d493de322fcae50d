//! Finds what keeps the alerts of Prometheus from reaching a policy: no rules, no Alertmanager, or a foreign cluster label.

use std::sync::Arc;

use pitlane_adapters::sensors::{AlertingSetup, PrometheusClient};
use pitlane_config::ClusterConfig;
use pitlane_model::alert::drill::is_drill_alert;
use pitlane_model::alert::labels::Labels;
use pitlane_model::rules::Policy;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_ports::Clock;

use crate::service::wiring;

pub(crate) const NO_HARDWARE_RULES: &str = "Prometheus has no rule that raises an alert for a policy; add the shipped \
    prometheus/*.rules.yaml to rule_files in prometheus.yml";
pub(crate) const NO_ALERTMANAGER: &str =
    "Prometheus sends its alerts to no Alertmanager; name yours under alerting in prometheus.yml";

/// A site with another source of alerts may use Prometheus only for sensors, and Alertmanager only for silences.
pub(crate) fn needs_prometheus_alerts(config: &ClusterConfig) -> bool {
    let has_other_source = config.rules.monitor.is_enabled() || config.rules.monitor.webhook;
    match &config.alertmanager {
        Some(alertmanager) => alertmanager.receiver.is_some() || !has_other_source,
        None => config.prometheus.is_some() && !has_other_source,
    }
}

/// Returns each problem with its remedy. The check of the sensors reports a Prometheus that does not answer.
pub(super) async fn find_alerting_problems(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Vec<String> {
    if !needs_prometheus_alerts(config) {
        return Vec::new();
    }
    let Ok(Some(prometheus)) = wiring::build_prometheus_client(config, &clock) else { return Vec::new() };
    let Some(setup) = prometheus.read_alerting_setup().await else { return Vec::new() };

    let mut problems = Vec::new();
    if !has_hardware_rule(&setup, &config.rules.policies) {
        problems.push(NO_HARDWARE_RULES.to_owned());
    }
    if !setup.has_alertmanager {
        problems.push(NO_ALERTMANAGER.to_owned());
    }
    problems.extend(describe_foreign_cluster_label(config, &prometheus, &setup).await);
    problems
}

/// A rule with `alarm_class` counts in any case, because its other labels may come from the series.
pub(crate) fn has_hardware_rule(setup: &AlertingSetup, policies: &[Policy]) -> bool {
    let mut rules = setup.rules.iter().filter(|rule| !is_drill_alert(rule));
    rules.any(|rule| rule.get("alarm_class").is_some() || policies.iter().any(|policy| policy.matches_alert(rule)))
}

/// Reports the label only if no node's alert could be taken for this cluster's, because sites may share a Prometheus.
pub(crate) async fn describe_foreign_cluster_label(
    config: &ClusterConfig,
    prometheus: &PrometheusClient,
    setup: &AlertingSetup,
) -> Option<String> {
    let query = r#"count by (cluster) (up{node!=""}) or on () count by (cluster) (up) or on () vector(0)"#;
    let targets: Vec<Labels> = prometheus.list_series(query).await.ok()?;

    let mut foreign = None;
    for target in &targets {
        let labels = if target.is_empty() { &setup.external_labels } else { target };
        foreign = Some(config.rules.mapping.site.foreign_cluster_name(labels)?);
    }

    let name = sanitize_name(foreign?);
    Some(format!(
        "Prometheus gives its alerts the label cluster={name}, so they are ignored as another cluster's; add {name} to \
         mapping.clusters"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rule_of_the_drill_is_no_hardware_rule() {
        for (name, expected) in [("PitlaneDrill", false), ("FanFailed", true)] {
            let rules = vec![Labels::from([("alertname", name), ("alarm_class", "fan")])];
            assert_eq!(has_hardware_rule(&AlertingSetup { rules, ..AlertingSetup::default() }, &[]), expected);
        }
    }
}
