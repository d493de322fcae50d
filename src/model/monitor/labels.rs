//! The label that tells pitlane's own alerts from those of Alertmanager.

use crate::alert::labels::Labels;

/// Names where an alert comes from. Alerts of Alertmanager do not have it.
pub const ORIGIN_LABEL: &str = "pitlane_origin";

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
