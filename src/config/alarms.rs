//! The sections `prometheus` and `alertmanager`: where sensors and alarms are read, and which alerts may be silenced.

use std::collections::HashMap;

use pitlane_model::alert::labels::LabelName;
use pitlane_model::alert::silence::{ALERTNAMES_MAX, LEASE_MAX, LEASE_MIN, SilenceRules};
use pitlane_model::rules::NodeMapping;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::Deserialize;

use super::connection::{
    ClientCertificateSettings, LoginSettings, report_login_setting_mistakes, report_tls_setting_mistakes,
};
use super::files::Pem;
use super::formats::{AlertmanagerUrl, Sha256};
use super::section::SectionChecker;

/// The Prometheus server from which pitlane reads hardware sensors.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct PrometheusSettings {
    /// The base URL of Prometheus, or of a compatible server such as Thanos or Mimir.
    #[schemars(extend(
        "format" = "url",
        "examples" = ["http://127.0.0.1:9090"],
        "pages" = ["/graph", "/query", "/alerts", "/targets", "/api/v1", "/api/v1/query"]
    ))]
    pub url: String,
    #[serde(flatten)]
    pub login: LoginSettings,
    /// Headers to send with each query, for example `X-Scope-OrgID: lab` to Mimir.
    #[serde(default)]
    pub headers: HashMap<String, String>,
    /// A PEM file with the CA certificates to trust instead of the system's.
    #[serde(rename = "ca_file")]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 fingerprint of the only server certificate to accept, instead of a CA.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    #[serde(flatten)]
    pub client_certificate: ClientCertificateSettings,
}

/// The Alertmanager that pitlane polls for firing alerts. Without it, pitlane knows only what the webhook delivers, and
/// cannot cross-check an alert.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct AlertmanagerSettings {
    /// The URL of every Alertmanager instance. List all of them, because instances do not share alerts.
    #[schemars(with = "Vec<AlertmanagerUrl>", length(min = 1, max = 8), extend("uniqueItems" = true))]
    pub urls: Vec<String>,
    /// The name of the receiver that delivers to pitlane, as in Alertmanager's configuration. Without it, all alerts
    /// are read.
    pub receiver: Option<String>,
    /// A PEM file with the CA certificates to trust instead of the system's.
    #[serde(rename = "ca_file")]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 fingerprints of the certificates to accept, instead of a CA.
    #[serde(default)]
    #[schemars(with = "Vec<Sha256>")]
    pub fingerprints: Vec<String>,
    #[serde(flatten)]
    pub client_certificate: ClientCertificateSettings,
    #[serde(flatten)]
    pub login: LoginSettings,
    /// Headers to send with each call, for example `X-Scope-OrgID: lab` to Mimir.
    #[serde(default)]
    pub headers: HashMap<String, String>,
    /// Silences the listed alerts of a node during its maintenance. Without this section, pitlane creates no silences.
    /// Needs `name`.
    pub silences: Option<SilenceSettings>,
}

/// A short silence that is renewed while a node is out of service, and expired before the health checks run. Needs
/// `name`, which tells this cluster's silences from those of others.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SilenceSettings {
    /// How long a silence lasts if pitlane stops renewing it; 10m to 4h.
    #[serde(default = "default_silence_lease", rename = "for")]
    #[schemars(extend("formatMinimum" = LEASE_MIN.to_string(), "formatMaximum" = LEASE_MAX.to_string()))]
    lease: Period,
    /// The exact names of the alerts that maintenance itself causes; no patterns. Other alerts are never silenced.
    #[schemars(length(min = 1, max = ALERTNAMES_MAX), extend("examples" = [["NodeDown", "TargetDown"]], "uniqueItems" = true))]
    alertnames: Vec<String>,
    /// The label that holds the node's name. Default: the first of `mapping.node_labels`.
    #[schemars(with = "Option<LabelName>")]
    label: Option<String>,
}

fn default_silence_lease() -> Period {
    Period::mins(30)
}

impl SilenceSettings {
    pub(crate) fn to_rules(&self, cluster: String, mapping: &NodeMapping) -> SilenceRules {
        let label = self.label.as_ref().or(mapping.node_labels.first());
        SilenceRules {
            cluster,
            cluster_label: None,
            lease: self.lease,
            label: label.cloned().unwrap_or_else(|| "node".to_owned()),
            alertnames: self.alertnames.clone(),
        }
    }
}

/// Checks the rules that span several keys of `prometheus` and `alertmanager`.
pub(crate) fn report_alarm_section_mistakes(checker: &mut SectionChecker) {
    if let Some(mut prometheus) = checker.subsection("prometheus") {
        report_login_setting_mistakes(&mut prometheus, "url");
        report_tls_setting_mistakes(&mut prometheus, "fingerprint");
    }
    let Some(mut alertmanager) = checker.subsection("alertmanager") else { return };
    report_login_setting_mistakes(&mut alertmanager, "urls");
    report_tls_setting_mistakes(&mut alertmanager, "fingerprints");
    let Some(mut silences) = alertmanager.subsection("silences") else { return };
    for (i, name) in silences.get_list("alertnames").iter().enumerate() {
        if let Some(name) = name.as_str().filter(|name| !is_alert_name(name)) {
            let text = format!("{name:?} is not a valid alert name; write it as its rule has it, without patterns");
            silences.report_mistake(&format!("alertnames.{i}"), text);
        }
    }
}

/// Alert names are free text, but a name that looks like a regular expression is rejected: it would match nothing.
fn is_alert_name(name: &str) -> bool {
    let pattern = |c: char| "*+?|^$[]{}\\".contains(c) || c.is_control();
    !name.trim().is_empty() && name.trim() == name && name.chars().count() <= 200 && !name.contains(pattern)
}
