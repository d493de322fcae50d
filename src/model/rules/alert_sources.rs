//! The ways in which alerts can reach pitlane.

use serde::{Deserialize, Serialize};

use super::Rules;

/// Whether Alertmanager is polled. If it is, a webhook delivery alone never drains a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AlarmsSetup {
    #[default]
    Delivered,
    Polled,
}

/// What the configuration says about the systems that alerts may come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertSources {
    pub has_prometheus: bool,
    /// Alertmanager is polled only for the alerts of one receiver.
    pub has_receiver: bool,
    /// A token or certificate may deliver alerts.
    pub has_senders: bool,
}

impl Rules {
    /// Whether a hardware fault can reach pitlane in any way.
    pub fn has_alert_source(&self) -> bool {
        self.monitor.has_source() || self.may_get_outside_alerts()
    }

    pub fn may_get_outside_alerts(&self) -> bool {
        self.alarms == AlarmsSetup::Polled || self.alert_sources.has_senders
    }

    /// The rules of a Prometheus whose alerts cannot arrive do not matter.
    pub fn should_read_prometheus_alerting(&self) -> bool {
        self.alert_sources.has_prometheus && self.may_get_outside_alerts()
    }
}
