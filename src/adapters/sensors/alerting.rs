//! Reads the fans that Prometheus has, and how it is set up to raise their alerts.

use std::time::Duration;

use pitlane_model::alert::labels::Labels;
use pitlane_model::fan_watch::{AlertingSetup, FanSeries, PrometheusAlerting};
use pitlane_model::seen::PortError;
use reqwest::Method;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::alert_rules::{FAN_STATES_QUERY, RuleGroups};
use super::{PrometheusClient, SensorError};

const CONFIG_PATH: &str = "status/config";
const RULES_PATH: &str = "rules";
const ALERTMANAGERS_PATH: &str = "alertmanagers";
/// The calls below `api/v1` that describe the setup.
pub(super) const SETUP_PATHS: [&str; 3] = [CONFIG_PATH, RULES_PATH, ALERTMANAGERS_PATH];
/// After a start or a reload, Prometheus finds its Alertmanagers within five seconds.
const DISCOVERY_TIME: Duration = Duration::from_secs(6);
/// Thanos, Mimir and VictoriaMetrics answer queries, and leave the rules to other programs.
const NOT_PROMETHEUS: &str = "this server does not list all rules, as only Prometheus itself does";

/// Says why an alert with these labels would not be given to this cluster of a fleet.
pub type FleetRouting = Box<dyn Fn(&Labels) -> Result<(), String> + Send + Sync>;

#[derive(Deserialize)]
struct SetupResponse<T> {
    data: T,
}

#[derive(Deserialize)]
struct LoadedConfig {
    yaml: String,
}

#[derive(Deserialize)]
struct FoundAlertmanagers {
    #[serde(rename = "activeAlertmanagers")]
    active: Vec<IgnoredAny>,
}

impl PrometheusClient {
    #[must_use]
    pub fn with_fleet_routing(self, routing: FleetRouting) -> Self {
        Self { fleet_routing: Some(routing), ..self }
    }

    pub(super) async fn fetch_fan_alerting(&self) -> Result<PrometheusAlerting, PortError> {
        let (series, setup) = tokio::join!(self.list_series(FAN_STATES_QUERY), self.read_alerting_setup());
        let mut series = series?;
        series.sort();

        let to_fan = |labels: Labels| FanSeries {
            metric: labels.get("__name__").unwrap_or_default().to_owned(),
            misrouted: self.explain_misrouting(&labels, &setup.external_labels),
            labels: labels.iter().filter(|(name, _)| *name != "__name__").collect(),
        };
        Ok(PrometheusAlerting { fans: series.into_iter().map(to_fan).collect(), setup })
    }

    fn explain_misrouting(&self, labels: &Labels, external_labels: &Labels) -> Option<String> {
        let routing = self.fleet_routing.as_ref()?;
        routing(&external_labels.iter().chain(labels.iter()).collect()).err()
    }

    async fn read_alerting_setup(&self) -> AlertingSetup {
        let (config, groups) = tokio::join!(self.fetch_config(), self.fetch_data::<RuleGroups>(RULES_PATH));
        let why_incomplete = match (&config, &groups) {
            (Ok(_), Ok(_)) => None,
            (Ok(_), Err(why)) => Some(format!("they cannot be read ({why})")),
            (Err(why), _) => Some(why.clone()),
        };

        let config = config.ok();
        let relabels_alerts = config.as_ref().is_some_and(|config| config.contains("alert_relabel_configs:"));
        let rules = groups.map(|groups| groups.into_alert_rules(relabels_alerts)).unwrap_or_default();
        let Some(config) = config else { return AlertingSetup { rules, why_incomplete, ..AlertingSetup::default() } };

        AlertingSetup {
            rules,
            why_incomplete,
            has_alertmanager: self.has_alertmanager(&config).await,
            has_pitlane_job: Some(config.lines().any(|line| line.contains("job_name:") && line.contains("pitlane"))),
            external_labels: parse_external_labels(&config),
        }
    }

    /// The error says why the rules cannot be known to be complete.
    async fn fetch_config(&self) -> Result<String, String> {
        match self.fetch_data::<LoadedConfig>(CONFIG_PATH).await {
            Ok(LoadedConfig { yaml }) if yaml.contains("evaluation_interval:") => Ok(yaml),
            Ok(_) | Err(SensorError::BadResponse(_)) => Err(NOT_PROMETHEUS.to_owned()),
            Err(why) => Err(format!("the setup cannot be read ({why})")),
        }
    }

    async fn has_alertmanager(&self, config: &str) -> Option<bool> {
        let mut found: FoundAlertmanagers = self.fetch_data(ALERTMANAGERS_PATH).await.ok()?;
        if found.active.is_empty() && config.contains("\n  alertmanagers:") {
            tokio::time::sleep(DISCOVERY_TIME).await;
            found = self.fetch_data(ALERTMANAGERS_PATH).await.ok()?;
        }
        Some(!found.active.is_empty())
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

    async fn fetch_data<T: DeserializeOwned>(&self, path: &str) -> Result<T, SensorError> {
        let url = self.endpoint.join(path).map_err(|_| SensorError::Url(self.endpoint.clone()))?;
        let (status, body) = self.send_request(self.client.build_request(Method::GET, url)).await?;
        let response: SetupResponse<T> = serde_json::from_slice(&body)
            .map_err(|why| SensorError::BadResponse(format!("{path} gives no data ({status}): {why}")))?;
        Ok(response.data)
    }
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
