//! For `doctor`: checks that the systems needed only for alerts and repairs are reachable: every BMC, Alertmanager, the
//! customer list and the identity providers.

use std::collections::BTreeMap;
use std::sync::Arc;

use pitlane_config::{ClusterConfig, CustomerNames, Mistake, TableReport};
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::Clock;

use crate::service::customer_list::CustomerListSource;
use crate::service::identity_providers::probe_identity_providers;
use crate::service::wiring;

/// The result of each check, keyed by its section of the configuration.
pub(crate) type ReachabilityResults = BTreeMap<String, Result<(), PortError>>;

pub(crate) async fn probe_reachability_of_systems(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> ReachabilityResults {
    let (providers, alertmanager, mut answers) = tokio::join!(
        probe_identity_providers(config),
        probe_alertmanagers_if_configured(config, clock.clone()),
        probe_bmc_reachability(config, clock.clone())
    );
    answers.extend(providers);
    answers.extend(alertmanager.map(|answer| ("alertmanager".to_owned(), answer)));
    answers
}

/// Fetches the customer list if it has a URL. A file was already read with the configuration.
pub(crate) async fn probe_customer_list_url(
    config: &ClusterConfig,
) -> Option<(TableReport, Vec<Mistake>, Option<CustomerNames>)> {
    config.customers.as_ref()?.url.as_ref()?;
    let (result, notes) = match CustomerListSource::from_config(config, false).transpose()? {
        Ok(source) => source.describe_list().await,
        Err(error) => (Err(error.to_string()), Vec::new()),
    };
    let names = result.as_ref().ok().map(|(list, _)| CustomerNames::from(list));
    Some((TableReport::new("customers.url", result.map(|(_, summary)| summary)), notes, names))
}

pub(crate) async fn test_monitoring_servers(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Result<(), PortError> {
    let prometheus = wiring::build_prometheus_client(config, &clock);
    if let Some(prometheus) = prometheus.map_err(|why| PortError::NotConfigured(why.to_string()))? {
        prometheus.list_series("vector(1)").await?;
    }
    probe_alertmanagers_if_configured(config, clock).await.unwrap_or(Ok(()))
}

pub(crate) async fn probe_alertmanagers_if_configured(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<Result<(), PortError>> {
    let alertmanagers = match wiring::build_alarm_port(config, clock) {
        Ok(alertmanagers) => alertmanagers?,
        Err(error) => return Some(Err(PortError::NotConfigured(error.to_string()))),
    };
    Some(match alertmanagers.poll_alerts().await {
        // Report every Alertmanager that does not respond. A poll works with only one of them, but it resolves alerts
        // only when all respond.
        Seen::Known { value, .. } if !value.whole => Err(PortError::Unreachable(value.silent.join("; "))),
        seen => observation_to_result(seen),
    })
}

async fn probe_bmc_reachability(config: &ClusterConfig, clock: Arc<dyn Clock>) -> ReachabilityResults {
    let results = tokio::try_join!(
        super::test_bmc_logins(
            &config.bmc.nodes,
            &config.rules.recovery.machines,
            config.rules.monitor.is_watching_bmcs(),
            clock.clone()
        ),
        super::bmc::test_power_accounts(config, clock)
    );
    match results {
        Ok((reading, power)) => {
            let reading = reading.into_iter().map(|(node, result)| (format!("bmc.nodes.{node}"), result));
            reading.chain(power.into_iter().map(|(node, result)| (format!("bmc.nodes.{node}.power"), result))).collect()
        }
        Err(why) => [("bmc".to_owned(), Err(why))].into(),
    }
}

fn observation_to_result<T>(observation: Seen<T>) -> Result<(), PortError> {
    match observation {
        Seen::Unknown { why } => Err(why),
        Seen::Known { .. } | Seen::NotAsked => Ok(()),
    }
}
