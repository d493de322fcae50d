//! The service's side of `pitlane drill`. Each request tests one link, and any instance can answer it. The loop takes no
//! part in a drill, so nothing in the cluster can change.

mod alert_path;
pub(super) mod intake;
mod preview;
mod sensor;
pub(super) mod ticket;

use std::sync::Arc;

use pitlane_adapters::sensors::PrometheusClient;
use pitlane_config::ClusterConfig;
use pitlane_model::api::drill::{DrillLink, DrillRequest, DrillResult};
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_list;

use super::leadership::Leadership;
use super::{ClusterContext, notify, wiring};

pub(super) struct Drill {
    pub config: ClusterConfig,
    pub context: ClusterContext,
    pub leadership: Arc<Leadership>,
    pub request: DrillRequest,
}

impl Drill {
    pub(super) async fn test_link(self) -> DrillResult {
        let link = self.request.link;
        let result = match link {
            DrillLink::Sensor => self.test_sensor().await,
            DrillLink::Scrape | DrillLink::Rules | DrillLink::Alerting | DrillLink::Route | DrillLink::Webhook => {
                self.test_alert_path().await
            }
            DrillLink::Policy => self.preview_policy().await,
            DrillLink::Channels => Ok(self.test_channels().await),
            DrillLink::Ticket => self.test_ticket().await,
        };
        result.unwrap_or_else(|error| describe_port_error(link, &error))
    }

    fn connect_prometheus(&self) -> Result<Option<PrometheusClient>, PortError> {
        wiring::build_prometheus_client(&self.config, &self.context.clock).map_err(configuration_error)
    }

    async fn test_channels(&self) -> DrillResult {
        let results = notify::send_test_notices(&self.config).await;
        if results.is_empty() {
            return DrillResult::Skipped("notify.channels is not configured".into());
        }

        let mut failures = Vec::new();
        for (name, sent) in &results {
            failures.extend(sent.as_ref().err().map(|why| format!("{name}: {why}; check notify.channels.{name}")));
        }
        if !failures.is_empty() {
            return DrillResult::Failed(failures.join(". "));
        }

        let names = format_list(results.iter().map(|(name, _)| name));
        DrillResult::Passed(format!("a test notification was sent to {names}"))
    }
}

fn describe_port_error(link: DrillLink, error: &PortError) -> DrillResult {
    let section = match link {
        DrillLink::Scrape | DrillLink::Rules => "prometheus",
        DrillLink::Alerting | DrillLink::Route => "alertmanager",
        DrillLink::Webhook => "store",
        DrillLink::Sensor | DrillLink::Policy => "proxmox",
        DrillLink::Channels => "notify",
        DrillLink::Ticket => "tickets",
    };
    let text = format!("{}; check that system, and the section {section} in pitlane.yaml", error.message());

    // A drill often follows a restart of Prometheus and Alertmanager.
    let may_be_starting = link.is_on_alert_path() && matches!(error, PortError::Unreachable(_));
    if may_be_starting { DrillResult::Waiting(text) } else { DrillResult::Failed(text) }
}

fn configuration_error(error: impl std::fmt::Display) -> PortError {
    PortError::NotConfigured(error.to_string())
}
