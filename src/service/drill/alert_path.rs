//! Follows a drill's alert through Prometheus and Alertmanager to the webhook.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use pitlane_adapters::sensors::PrometheusClient;
use pitlane_config::ClusterConfig;
use pitlane_model::alert::ListedAlert;
use pitlane_model::alert::drill::{DRILL_ALERT_NAME, DRILL_ID_LABEL, is_drill_alert};
use pitlane_model::api::drill::DrillResult::{self, Failed, Passed, Skipped, Waiting};
use pitlane_model::api::drill::ReceivedDrillAlert;
use pitlane_model::seen::{PortError, Seen};

use super::{Drill, configuration_error};
use crate::service::checks::alerting::{self, NO_ALERTMANAGER, NO_HARDWARE_RULES};
use crate::service::wiring;

const PROMETHEUS_UNSET: &str = "prometheus.url is not configured";
const NO_JOB: &str = "Prometheus has no scrape job for pitlane; add one to scrape_configs in prometheus.yml";
const NOT_SCRAPED: &str =
    "Prometheus has not scraped pitlane; check the address and the token of its job in scrape_configs";
const NO_DRILL_RULE: &str = "the rule PitlaneDrill does not fire; add this version's pitlane.rules.yaml to rule_files";
const NOT_SENT: &str = "Alertmanager does not have the alert; check the address under alerting in prometheus.yml";
const NOT_ROUTED: &str = "no route takes the alert to pitlane's receiver; put its route first in alertmanager.yml, or give \
    the earlier routes continue: true";
const SUPPRESSED: &str = "Alertmanager holds the alert back; end the silence or the inhibition that matches it";
const WRONG_TOKEN: &str =
    "Alertmanager's token was refused; put one with the role alerts into the receiver's credentials_file";
const NOT_DELIVERED: &str = "Alertmanager has not delivered the alert; check the receiver's url and token file in \
    alertmanager.yml. A long group_wait or group_interval needs a longer --timeout";

impl Drill {
    pub(super) async fn test_scrape(&self) -> Result<DrillResult, PortError> {
        let Some(prometheus) = self.connect_prometheus()? else { return Ok(Skipped(PROMETHEUS_UNSET.into())) };
        let query = format!(r#"pitlane_drill{{drill="{}"}}"#, self.request.id);
        if !prometheus.list_series(&query).await?.is_empty() {
            return Ok(Passed("Prometheus reads pitlane's metrics".into()));
        }

        let is_never_scraped = prometheus.list_series("pitlane_leads").await?.is_empty();
        if is_never_scraped && prometheus.read_alerting_setup().await.is_some_and(|setup| !setup.has_pitlane_job) {
            return Ok(Failed(NO_JOB.into()));
        }
        Ok(Waiting(NOT_SCRAPED.into()))
    }

    pub(super) async fn test_rules(&self) -> Result<DrillResult, PortError> {
        let Some(prometheus) = self.connect_prometheus()? else { return Ok(Skipped(PROMETHEUS_UNSET.into())) };
        if let Some(setup) = prometheus.read_alerting_setup().await {
            if !alerting::has_hardware_rule(&setup, &self.config.rules.policies) {
                return Ok(Failed(NO_HARDWARE_RULES.into()));
            }
            if !setup.rules.iter().any(is_drill_alert) {
                return Ok(Failed(NO_DRILL_RULE.into()));
            }
        }

        let query = format!(r#"ALERTS{{alertstate="firing",drill="{}"}}"#, self.request.id);
        // Not every program that evaluates rules stores the series ALERTS.
        if prometheus.list_series(&query).await?.is_empty() && self.find_received_alert().await?.is_none() {
            return Ok(Waiting(NO_DRILL_RULE.into()));
        }
        Ok(Passed(format!("the rule {DRILL_ALERT_NAME} fires")))
    }

    pub(super) async fn test_alerting(&self) -> Result<DrillResult, PortError> {
        if let Some(prometheus) = self.connect_prometheus()?
            && prometheus.read_alerting_setup().await.is_some_and(|setup| !setup.has_alertmanager)
        {
            return Ok(Failed(NO_ALERTMANAGER.into()));
        }

        let mut for_all_receivers = self.config.clone();
        let Some(alertmanager) = &mut for_all_receivers.file.alertmanager else {
            return Ok(Skipped("alertmanager.urls is not configured".into()));
        };
        alertmanager.receiver = None;
        Ok(match self.find_listed_alert(&for_all_receivers).await? {
            Some(_) => Passed("Alertmanager has the alert".into()),
            None => Waiting(NOT_SENT.into()),
        })
    }

    pub(super) async fn test_route(&self) -> Result<DrillResult, PortError> {
        let Some(receiver) = self.config.alertmanager.as_ref().and_then(|settings| settings.receiver.as_ref()) else {
            return Ok(Skipped("alertmanager.receiver is not configured".into()));
        };
        Ok(match self.find_listed_alert(&self.config).await? {
            Some(alert) if alert.suppressed => Failed(SUPPRESSED.into()),
            Some(_) => Passed(format!("it is routed to the receiver {receiver}")),
            None => Failed(NOT_ROUTED.into()),
        })
    }

    pub(super) async fn test_webhook(&self) -> Result<DrillResult, PortError> {
        Ok(match self.find_received_alert().await? {
            Some(_) => Passed("the alert has arrived".into()),
            None if self.context.metrics.drill.was_token_refused.load(Ordering::SeqCst) => Failed(WRONG_TOKEN.into()),
            None => Waiting(NOT_DELIVERED.into()),
        })
    }

    /// The nodes' targets may have a label that the drill's own alert lacks.
    pub(super) async fn describe_foreign_cluster_label(&self) -> Option<String> {
        let prometheus = self.connect_prometheus().ok()?.filter(|_| alerting::needs_prometheus_alerts(&self.config))?;
        let setup = prometheus.read_alerting_setup().await?;
        alerting::describe_foreign_cluster_label(&self.config, &prometheus, &setup).await
    }

    pub(super) async fn find_received_alert(&self) -> Result<Option<ReceivedDrillAlert>, PortError> {
        self.context.stored.records.find_record(self.request.id.clone()).await
    }

    async fn find_listed_alert(&self, config: &ClusterConfig) -> Result<Option<ListedAlert>, PortError> {
        let port = wiring::build_filtered_alarm_port(config, self.context.clock.clone(), Arc::new(is_drill_alert));
        let Some(port) = port.map_err(configuration_error)? else { return Ok(None) };
        let listed = match port.poll_alerts().await {
            Seen::Known { value, .. } => value.listed,
            Seen::Unknown { why } => return Err(why),
            Seen::NotAsked => return Ok(None),
        };

        let id = Some(self.request.id.as_str());
        Ok(listed.into_iter().find(|alert| alert.episode.labels.get(DRILL_ID_LABEL) == id))
    }

    fn connect_prometheus(&self) -> Result<Option<PrometheusClient>, PortError> {
        wiring::build_prometheus_client(&self.config, &self.context.clock).map_err(configuration_error)
    }
}
