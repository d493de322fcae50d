//! What the monitor and Prometheus say about the fans, and about the way of their alerts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::alert::labels::Labels;
use crate::alert::matcher::LabelMatcher;
use crate::ids::NodeName;

/// The evidence that only the running service has. `doctor` gets it with the hardware report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnEvidence {
    /// Has no entry for a node whose BMC the monitor does not read.
    pub bmcs: BTreeMap<NodeName, BmcFans>,
    /// A recent alert came in Alertmanager's format, which Grafana uses too.
    pub has_delivered_alerts: bool,
}

/// What the monitor knows of a node's fans. A `problem` includes its remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum BmcFans {
    Read {
        fans: Vec<String>,
    },
    Pending,
    /// The BMC should answer, and does not.
    Silent {
        problem: String,
    },
    /// There is nothing to read: the node has no BMC, that rates no fan, or the helper cannot ask it.
    Unavailable {
        problem: String,
    },
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PrometheusAlerting {
    /// The series with a current state of a fan, of all targets.
    pub fans: Vec<FanSeries>,
    pub setup: AlertingSetup,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FanSeries {
    pub metric: String,
    pub labels: Labels,
    /// In a fleet, why an alert with these labels would not be given to this cluster.
    pub misrouted: Option<String>,
}

/// How Prometheus raises alerts. A field is `None` if the server does not say.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlertingSetup {
    pub rules: Vec<AlertRule>,
    /// Why there may be more rules than these.
    pub why_incomplete: Option<String>,
    pub has_alertmanager: Option<bool>,
    pub has_pitlane_job: Option<bool>,
    pub external_labels: Labels,
}

#[derive(Clone, Debug, PartialEq)]
pub struct AlertRule {
    /// With `alertname`. A value may be a template.
    pub labels: Labels,
    /// The selectors of its expression that can select a [`FanSeries`].
    pub fan_selectors: Vec<SeriesSelector>,
    /// It reacts to changes or gaps, so a fan that stays dead does not make it fire.
    pub ignores_state: bool,
    /// Its alerts may get labels that neither the series nor `labels` show, by a join or by relabelling.
    pub may_add_labels: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SeriesSelector {
    pub metric: String,
    pub matchers: Vec<LabelMatcher>,
}

impl AlertRule {
    pub fn name(&self) -> &str {
        self.labels.get("alertname").unwrap_or_default()
    }

    pub fn reads_state_of(&self, series: &FanSeries) -> bool {
        let selects = |selector: &SeriesSelector| {
            selector.metric == series.metric && selector.matchers.iter().all(|one| one.matches(&series.labels))
        };
        !self.ignores_state && self.fan_selectors.iter().any(selects)
    }
}
