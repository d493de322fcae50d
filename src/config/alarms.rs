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

/// Where sensors are read.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct PrometheusSettings {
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
    /// Certificate authorities (PEM) to believe, in place of the system's.
    #[serde(rename = "ca_file")]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 of the one certificate that the server may show, in place of authorities.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    #[serde(flatten)]
    pub client_certificate: ClientCertificateSettings,
}

/// Alertmanager, asked what fires at this moment. Without it only what is delivered is known, and a delivered alarm
/// is believed without asking back.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct AlertmanagerSettings {
    /// Every member of the pair: alerts are not gossiped between them.
    #[schemars(with = "Vec<AlertmanagerUrl>", length(min = 1, max = 8), extend("uniqueItems" = true))]
    pub urls: Vec<String>,
    /// The receiver that delivers to pitlane, as Alertmanager's configuration names it. Without it every alert that it knows
    /// is read.
    pub receiver: Option<String>,
    /// Certificate authorities (PEM) to believe, in place of the system's.
    #[serde(rename = "ca_file")]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 of the certificates that they may show, in place of authorities.
    #[serde(default)]
    #[schemars(with = "Vec<Sha256>")]
    pub fingerprints: Vec<String>,
    #[serde(flatten)]
    pub client_certificate: ClientCertificateSettings,
    #[serde(flatten)]
    pub login: LoginSettings,
    /// Silences while a node is drained and serviced. Without it none is ever set.
    pub silences: Option<SilenceSettings>,
}

/// A short silence for a node that is out, renewed while it is, ended before its repair is proved. Needs `name`, by
/// which ours are told from those of other clusters.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SilenceSettings {
    /// How long one lasts when nobody renews it, 10m to 4h: long enough to be renewed in time, and soon over by itself.
    #[serde(default = "default_silence_lease", rename = "for")]
    #[schemars(extend("formatMinimum" = LEASE_MIN.to_string(), "formatMaximum" = LEASE_MAX.to_string()))]
    lease: Period,
    /// What the work itself raises, by its whole name: no patterns. Alerts of other names are never silenced.
    #[schemars(length(min = 1, max = ALERTNAMES_MAX), extend("examples" = [["NodeDown", "TargetDown"]], "uniqueItems" = true))]
    alertnames: Vec<String>,
    /// The label that holds the member's name. Without it the first of `mapping.node_labels`.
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
