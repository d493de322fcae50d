//! Reads how a Prometheus is set up to raise alerts, for `doctor` and `drill`.

use std::time::Duration;

use pitlane_model::alert::labels::Labels;
use pitlane_model::seen::PortError;
use reqwest::Method;
use serde_json::Value;

use super::{PrometheusClient, SensorError};

/// The calls below `api/v1` that describe the setup.
pub(super) const SETUP_PATHS: [&str; 3] = ["status/config", "rules", "alertmanagers"];
/// After a start or a reload, Prometheus finds its Alertmanagers within five seconds.
const DISCOVERY_TIME: Duration = Duration::from_secs(6);

#[derive(Clone, Debug, Default)]
pub struct AlertingSetup {
    /// The fixed labels of each alerting rule, with its `alertname`.
    pub rules: Vec<Labels>,
    pub has_alertmanager: bool,
    pub has_pitlane_job: bool,
    pub external_labels: Labels,
}

impl PrometheusClient {
    /// Returns `None` if the server does not describe its setup. Thanos, Mimir and VictoriaMetrics do not, because other
    /// programs evaluate their rules.
    pub async fn read_alerting_setup(&self) -> Option<AlertingSetup> {
        let [config_path, rules_path, alertmanagers_path] = SETUP_PATHS;
        let config = self.fetch_data(config_path).await?;
        let config = config["yaml"].as_str().filter(|yaml| yaml.contains("evaluation_interval:"))?;
        let rules = list_alerting_rules(&self.fetch_data(rules_path).await?)?;

        let mut found = self.fetch_data(alertmanagers_path).await?;
        if found["activeAlertmanagers"][0].is_null() && config.contains("\n  alertmanagers:") {
            tokio::time::sleep(DISCOVERY_TIME).await;
            found = self.fetch_data(alertmanagers_path).await?;
        }

        Some(AlertingSetup {
            rules,
            has_alertmanager: !found["activeAlertmanagers"].as_array()?.is_empty(),
            has_pitlane_job: config.lines().any(|line| line.contains("job_name:") && line.contains("pitlane")),
            external_labels: parse_external_labels(config),
        })
    }

    /// Returns the labels of each series that an instant query yields.
    ///
    /// # Errors
    /// Prometheus does not answer, or refuses the query.
    pub async fn list_series(&self, promql: &str) -> Result<Vec<Labels>, PortError> {
        match self.fetch_samples(promql).await {
            Ok(samples) => Ok(samples.into_iter().map(|sample| Labels::from_iter(sample.metric)).collect()),
            Err(SensorError::NoSample) => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        }
    }

    async fn fetch_data(&self, path: &str) -> Option<Value> {
        let request = self.client.build_request(Method::GET, self.endpoint.join(path).ok()?);
        let answer = self.client.send(request.headers(self.headers.clone())).await.ok()?;
        let mut body: Value = serde_json::from_slice(answer.body()).ok()?;
        body.get_mut("data").map(Value::take)
    }
}

fn list_alerting_rules(data: &Value) -> Option<Vec<Labels>> {
    let rules = data["groups"].as_array()?.iter().filter_map(|group| group["rules"].as_array()).flatten();
    Some(rules.filter(|rule| rule["type"] == "alerting").map(read_rule_labels).collect())
}

fn read_rule_labels(rule: &Value) -> Labels {
    let labels = rule["labels"].as_object().into_iter().flatten();
    let labels: Labels = labels.map(|(name, value)| (name, value.as_str().unwrap_or_default())).collect();
    labels.with_label("alertname", rule["name"].as_str().unwrap_or_default())
}

/// Prometheus prints its configuration in one fixed layout, however the file is written.
fn parse_external_labels(config: &str) -> Labels {
    let lines = config.lines().skip_while(|line| *line != "  external_labels:").skip(1);
    let pairs = lines.map_while(|line| line.strip_prefix("    ")).filter_map(|line| line.split_once(": "));
    pairs.map(|(name, value)| (name, value.trim_matches(['"', '\'']))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_external_labels_are_read_from_the_configuration() {
        let config = "global:\n  external_labels:\n    cluster: \"7\"\n    site: a\nalerting:\n    scheme: http\n";
        assert_eq!(parse_external_labels(config), Labels::from([("cluster", "7"), ("site", "a")]));
        assert!(parse_external_labels("global:\n  scrape_interval: 1m\n").is_empty());
    }
}
