//! The labels that tell pitlane's own alerts from those of Alertmanager, and a silent BMC from a faulty part.

use crate::alert::labels::Labels;

/// Names where an alert comes from. Alerts of Alertmanager do not have it.
pub const ORIGIN_LABEL: &str = "pitlane_origin";
/// The `alertname` of the monitor's alert about a BMC that does not answer.
pub const BMC_UNREACHABLE_ALERT: &str = "BmcUnreachable";
/// The `component` of that alert.
pub const BMC_CONNECTION_PART: &str = "connection";
/// The label of that alert that says why a BMC that answers is not read, for example because it is another node's.
pub const BMC_REFUSAL_LABEL: &str = "refusal";

/// Whether the alert says only that a BMC does not answer, be it the monitor's or an exporter's.
pub fn is_about_silent_bmc(labels: &Labels) -> bool {
    labels.get("alertname") == Some(BMC_UNREACHABLE_ALERT) || labels.get("alarm_class") == Some("bmc_unreachable")
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlertOrigin {
    Alertmanager,
    /// The built-in monitor.
    Monitor,
    /// The webhook for other monitoring systems.
    Webhook,
}

impl AlertOrigin {
    pub fn of_labels(labels: &Labels) -> Self {
        let is_named = |origin: &Self| origin.label_value() == labels.get(ORIGIN_LABEL);
        [Self::Monitor, Self::Webhook].into_iter().find(is_named).unwrap_or(Self::Alertmanager)
    }

    pub fn label_value(self) -> Option<&'static str> {
        match self {
            Self::Alertmanager => None,
            Self::Monitor => Some("monitor"),
            Self::Webhook => Some("webhook"),
        }
    }
}
