//! Follows a drill's alert through Prometheus and Alertmanager to the webhook. A site that polls Alertmanager needs neither
//! a scrape job for pitlane nor the webhook, so these links are tested only where the site has them.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane_adapters::alertmanager::Alertmanagers;
use pitlane_config::ClusterConfig;
use pitlane_model::alert::ListedAlert;
use pitlane_model::alert::drill::{DRILL_ALERT_NAME, DRILL_ID_LABEL, is_drill_alert, to_drill_alert};
use pitlane_model::alert::labels::Labels;
use pitlane_model::api::drill::DrillResult::{self, Failed, NotChecked, Passed, Skipped, Waiting};
use pitlane_model::api::drill::{DrillLink, ReceivedDrillAlert};
use pitlane_model::fan_watch::{AlertingSetup, FanSource, FanWatch, WatchProblem};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::time_after;
use pitlane_ports::AlarmPort as _;

use super::{Drill, configuration_error};
use crate::service::wiring;

/// Each request of the drill renews a posted alert. The time allows for a clock of Alertmanager that is a little ahead.
const POSTED_ALERT_LIFETIME: Duration = Duration::from_secs(120);

const NO_PROMETHEUS_ALERTS: &str = "alerts from Prometheus are not configured";
const NO_JOB: &str = "the way to the webhook needs a scrape job for pitlane to be tested; add one to scrape_configs in \
    prometheus.yml, or set alertmanager.urls";
const NOT_SCRAPED: &str =
    "Prometheus has not scraped pitlane; check the address and the token of its job in scrape_configs";
const NO_DRILL_RULE: &str = "the rule PitlaneDrill does not fire; add this version's pitlane.rules.yaml to rule_files. \
    Long intervals need a longer --timeout";
const NOT_SENT: &str = "Alertmanager does not have the alert; check the address under alerting in prometheus.yml";
const NOT_ROUTED: &str = "no route takes the alert to pitlane's receiver; put its route first in alertmanager.yml, or give \
    the earlier routes continue: true";
const WRONG_TOKEN: &str =
    "Alertmanager's token was refused; put one with the role alerts into the receiver's credentials_file";
const NOT_DELIVERED: &str = "Alertmanager has not delivered the alert; check the receiver's url and token file in \
    alertmanager.yml. A long group_wait or group_interval needs a longer --timeout";

struct AlertPath<'a> {
    drill: &'a Drill,
    watch: &'a FanWatch,
    setup: &'a AlertingSetup,
    setup_problems: &'a [WatchProblem],
    has_job: bool,
}

impl Drill {
    pub(super) async fn test_alert_path(&self) -> Result<DrillResult, PortError> {
        if !self.config.rules.may_get_outside_alerts() {
            return Ok(Skipped(NO_PROMETHEUS_ALERTS.into()));
        }
        let fresh = self.read_fan_watch().await?;
        if !fresh.watch.has_prometheus_alerts {
            return Ok(Skipped(NO_PROMETHEUS_ALERTS.into()));
        }
        self.context.metrics.drill.raise_or_renew(self.request.id.clone(), self.request.node.to_string());

        let watch = self.find_own_watch(&fresh)?;
        let unknown = AlertingSetup::default();
        let setup = match fresh.alerting.as_deref() {
            None => &unknown,
            Some(Ok(alerting)) => &alerting.setup,
            Some(Err(_)) if !watch.is_watched() => return Ok(Skipped("Prometheus cannot be read".into())),
            Some(Err(why)) => return Err(why.clone()),
        };
        let has_job = setup.has_pitlane_job == Some(true) || self.has_series("pitlane_leads").await?;

        let path = AlertPath { drill: self, watch, setup, setup_problems: &fresh.watch.setup_problems, has_job };
        match self.request.link {
            DrillLink::Scrape => path.test_scrape().await,
            DrillLink::Rules => path.test_rules().await,
            DrillLink::Alerting => path.test_alerting().await,
            DrillLink::Route => path.test_route().await,
            _ => path.test_webhook().await,
        }
    }

    async fn has_series(&self, query: &str) -> Result<bool, PortError> {
        let Some(prometheus) = self.connect_prometheus()? else { return Ok(false) };
        Ok(!prometheus.list_series(query).await?.is_empty())
    }

    async fn has_received_alert(&self) -> Result<bool, PortError> {
        let alert: Option<ReceivedDrillAlert> =
            self.context.stored.records.find_record(self.request.id.clone()).await?;
        Ok(alert.is_some())
    }

    async fn find_listed_alert(&self, config: &ClusterConfig) -> Result<Option<ListedAlert>, PortError> {
        let listed = match self.connect_alertmanagers(config)?.poll_alerts().await {
            Seen::Known { value, .. } => value.listed,
            Seen::Unknown { why } => return Err(why),
            Seen::NotAsked => return Ok(None),
        };

        let id = Some(self.request.id.as_str());
        Ok(listed.into_iter().find(|alert| alert.episode.labels.get(DRILL_ID_LABEL) == id))
    }

    fn connect_alertmanagers(&self, config: &ClusterConfig) -> Result<Alertmanagers, PortError> {
        let client = wiring::build_alertmanagers(config, self.context.clock.clone(), Arc::new(is_drill_alert));
        client.map_err(configuration_error)?.ok_or_else(|| configuration_error("alertmanager.urls is not configured"))
    }
}

impl AlertPath<'_> {
    async fn test_scrape(&self) -> Result<DrillResult, PortError> {
        if !self.has_job && self.is_polled() {
            return Ok(Skipped("Prometheus does not scrape pitlane, and polling does not need that".into()));
        }
        if !self.has_job {
            return Ok(NotChecked(NO_JOB.into()));
        }

        let query = format!(r#"pitlane_drill{{drill="{}"}}"#, self.drill.request.id);
        if !self.drill.has_series(&query).await? {
            return Ok(Waiting(NOT_SCRAPED.into()));
        }
        Ok(Passed("Prometheus reads pitlane's metrics".into()))
    }

    async fn test_rules(&self) -> Result<DrillResult, PortError> {
        let problem = self.watch.problem();
        let lacks_all_rules = problem.is_some() && self.setup_problems.contains(&WatchProblem::NoRule);
        if lacks_all_rules || problem == Some(&WatchProblem::NoRule) {
            return Ok(Failed(WatchProblem::NoRule.to_string()));
        }

        let mut facts = Vec::new();
        if let Some(alert) = self.real_alert() {
            facts.push(format!("the rule {} reads the fans", &alert["alertname"]));
        }
        if self.is_raised_by_prometheus() {
            let query = format!(r#"ALERTS{{alertstate="firing",drill="{}"}}"#, self.drill.request.id);
            // Not every program that evaluates rules stores the series ALERTS.
            if !self.drill.has_series(&query).await? && !self.drill.has_received_alert().await? {
                return Ok(Waiting(NO_DRILL_RULE.into()));
            }
            facts.push(format!("the rule {DRILL_ALERT_NAME} fires"));
        } else if self.has_job && !self.is_polled() {
            return Ok(Failed(NO_DRILL_RULE.into()));
        }

        Ok(match problem {
            Some(problem @ WatchProblem::RulesUnknown(_)) => NotChecked(problem.to_string()),
            _ if facts.is_empty() => Skipped("no rule has to raise the alert of this node's fans".into()),
            _ => Passed(facts.join(", and ")),
        })
    }

    async fn test_alerting(&self) -> Result<DrillResult, PortError> {
        if self.setup_problems.contains(&WatchProblem::NoAlertmanager) {
            return Ok(Failed(WatchProblem::NoAlertmanager.to_string()));
        }

        let mut for_all_receivers = self.drill.config.clone();
        let Some(alertmanager) = &mut for_all_receivers.file.alertmanager else {
            return Ok(Skipped("alertmanager.urls is not configured".into()));
        };
        alertmanager.receiver = None;
        let listed = self.drill.find_listed_alert(&for_all_receivers).await?;

        Ok(match listed {
            Some(_) => Passed("Alertmanager has the alert".into()),
            None if self.is_raised_by_prometheus() => Waiting(NOT_SENT.into()),
            None if self.setup.has_alertmanager == Some(true) => {
                Passed("Prometheus sends its alerts on, and Alertmanager answers pitlane's poll".into())
            }
            None => NotChecked("Alertmanager answers, but pitlane cannot see whether it gets the alerts".into()),
        })
    }

    async fn test_route(&self) -> Result<DrillResult, PortError> {
        let Some(receiver) = self.receiver() else {
            return Ok(Skipped("alertmanager.receiver is not configured".into()));
        };
        if let Err(why) = self.post_alert_unless_raised().await {
            return Ok(NotChecked(format!("Alertmanager takes no test alert from pitlane: {}", why.message())));
        }

        let routed = format!("it is routed to the receiver {receiver}");
        Ok(match self.drill.find_listed_alert(&self.drill.config).await? {
            Some(alert) if alert.suppressed => {
                Passed(format!("{routed}; a silence or an inhibition holds it back, so only the poll finds it"))
            }
            Some(_) => Passed(routed),
            None => Failed(NOT_ROUTED.into()),
        })
    }

    async fn test_webhook(&self) -> Result<DrillResult, PortError> {
        if self.drill.has_received_alert().await? {
            return Ok(Passed("the alert has arrived".into()));
        }
        if self.drill.context.metrics.drill.was_token_refused.load(Ordering::SeqCst) {
            return Ok(Failed(WRONG_TOKEN.into()));
        }
        if !self.is_delivery_expected().await? {
            return Ok(Skipped("Alertmanager is not expected to deliver the test alert".into()));
        }
        Ok(Waiting(NOT_DELIVERED.into()))
    }

    async fn is_delivery_expected(&self) -> Result<bool, PortError> {
        if !self.is_polled() {
            return Ok(self.is_raised_by_prometheus());
        }
        let has_webhook = self.receiver().is_some() && self.drill.config.rules.alert_sources.has_senders;
        // The link `route` reports an alert that cannot be posted.
        if !has_webhook || self.post_alert_unless_raised().await.is_err() {
            return Ok(false);
        }
        Ok(!self.drill.find_listed_alert(&self.drill.config).await?.is_some_and(|alert| alert.suppressed))
    }

    /// Only an alert shows where the routes lead. If Prometheus cannot raise it, it is given to Alertmanager directly.
    async fn post_alert_unless_raised(&self) -> Result<(), PortError> {
        if self.is_raised_by_prometheus() {
            return Ok(());
        }

        let drill = self.drill;
        let labels = self.real_alert().cloned().unwrap_or_else(|| drill.assume_fan_alert());
        let summary = format!("TEST: a drill for {}; nothing is wrong", drill.request.node);
        let until = time_after(drill.context.clock.now(), POSTED_ALERT_LIFETIME);
        let alertmanagers = drill.connect_alertmanagers(&drill.config)?;
        alertmanagers.post_test_alert(&to_drill_alert(&labels, &drill.request.id), &summary, until).await
    }

    /// The alert that Prometheus would raise for a fan of the node.
    fn real_alert(&self) -> Option<&Labels> {
        self.watch.alert.as_ref().ok().filter(|_| self.watch.watching_source() == Some(FanSource::Prometheus))
    }

    fn is_raised_by_prometheus(&self) -> bool {
        let has_rule = self.setup.rules.iter().any(|rule| is_drill_alert(&rule.labels));
        self.has_job && (has_rule || self.setup.why_incomplete.is_some())
    }

    fn is_polled(&self) -> bool {
        self.drill.config.alertmanager.is_some()
    }

    fn receiver(&self) -> Option<&str> {
        self.drill.config.alertmanager.as_ref()?.receiver.as_deref()
    }
}
