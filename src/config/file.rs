//! The format of `pitlane.yaml`. After loading, references are resolved: paths include the file's directory, and
//! secrets and certificates hold the contents of their files.

use std::path::PathBuf;

use pitlane_model::ids::{BudgetName, ClusterName, NodeName};
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::rules::{AutomationMode, Budgets, LoopLimits, PackingRules};
use pitlane_model::settings::tickets::is_valid_in_correlation_id;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::alarms::{AlertmanagerSettings, PrometheusSettings};
use super::backup_servers::{self, BackupServerSettings};
use super::bmc::BmcSettings;
use super::cluster::{CephSettings, HelperSettings, ProxmoxSettings};
use super::customers::{self, CustomerSettings};
use super::http::HttpSettings;
use super::jobs::JobSettings;
use super::mapping::MappingSettings;
use super::mistakes::Mistakes;
use super::notify::NotifySettings;
use super::own_location::OwnLocationSettings;
use super::reader::CheckedDocument;
use super::section::SectionChecker;
use super::sign_in::{self, SignInSettings};
use super::status_page::{self, PublicSettings};
use super::store::{StoreSettings, default_state_dir};
use super::tickets::TicketSettings;
use super::update_schedules::UpdateSettings;
use super::{alarms, bmc, cluster, http, monitor, notify, own_location, store, tickets};

/// The service's configuration file.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane configuration")]
pub struct ConfigFile {
    /// The cluster's name, as `pvecm status` shows it. Tickets and silences are found by it, so do not change it later.
    #[serde(rename = "name")]
    #[schemars(extend("examples" = ["lab"]))]
    pub cluster: Option<String>,
    /// The most that pitlane may do. A policy can be stricter.
    #[serde(default)]
    pub mode: AutomationMode,
    /// The state directory, which holds the database. No other program may write to it.
    #[serde(default = "default_state_dir")]
    #[schemars(extend("format" = "path"))]
    pub state: PathBuf,
    /// Where pitlane itself runs, so that a drain does not stop it. Set one of the three keys. Mode `act` drains no
    /// node without it.
    #[serde(rename = "self")]
    pub own: Option<OwnLocationSettings>,
    /// A directory of policy and calendar files. Default: the shipped policies.
    #[schemars(extend("format" = "path"))]
    pub policies: Option<PathBuf>,
    /// The kill switch: while this file exists, pitlane starts nothing new.
    #[serde(default = "default_kill_file")]
    #[schemars(extend("format" = "path"))]
    pub kill_file: PathBuf,
    /// The log format. `--log-format` and `PITLANE_LOG_FORMAT` override it.
    #[serde(default)]
    pub log: LogFormat,
    pub proxmox: Option<ProxmoxSettings>,
    #[serde(rename = "hand")]
    pub helper: Option<HelperSettings>,
    #[serde(default)]
    pub ceph: CephSettings,
    /// The Proxmox Backup Servers on which pitlane lists backups itself, with a token that can only audit.
    #[serde(default)]
    pub backup_servers: Vec<BackupServerSettings>,
    pub prometheus: Option<PrometheusSettings>,
    pub alertmanager: Option<AlertmanagerSettings>,
    /// The ticket system that receives work orders, in addition to the built-in board.
    pub tickets: Option<TicketSettings>,
    #[serde(default)]
    pub bmc: BmcSettings,
    /// Built-in hardware monitoring, which needs no Prometheus. It is off until `proxmox` or `bmc` is set.
    #[serde(default)]
    pub monitor: MonitorRules,
    #[serde(default)]
    pub http: HttpSettings,
    #[serde(default)]
    pub sign_in: SignInSettings,
    pub public: Option<PublicSettings>,
    /// What technicians see on the job sheet.
    #[serde(default)]
    pub jobs: JobSettings,
    #[serde(default)]
    pub mapping: MappingSettings,
    #[serde(default)]
    pub budgets: Budgets,
    #[serde(default)]
    pub limits: LoopLimits,
    #[serde(default)]
    pub packing: PackingRules,
    /// Recovery readiness, and the recovery of guests after a node has failed.
    #[serde(default)]
    pub recovery: RecoveryRules,
    #[serde(default)]
    pub updates: UpdateSettings,
    #[serde(default)]
    pub notify: NotifySettings,
    pub customers: Option<CustomerSettings>,
    #[serde(default)]
    pub store: StoreSettings,
    /// For several clusters: a directory with one `NAME.yaml` per cluster, in this same format. This file then holds
    /// only `state`, `log`, `http`, `sign_in`, `store`, `kill_file`, `cluster_labels` and `shared_budgets`.
    #[schemars(extend("format" = "path"))]
    pub clusters: Option<PathBuf>,
    /// For several clusters: the alert labels that name a cluster; the first one present is used. An alert without any
    /// goes to the only cluster that has its node.
    #[serde(default = "default_cluster_labels")]
    pub cluster_labels: Vec<String>,
    /// For several clusters: limits that apply across clusters, in addition to each cluster's `budgets`.
    #[serde(default)]
    pub shared_budgets: Vec<SharedBudgetSettings>,
}

fn default_cluster_labels() -> Vec<String> {
    vec!["cluster".to_owned()]
}

fn default_kill_file() -> PathBuf {
    "/run/pitlane/stop".into()
}

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum LogFormat {
    #[default]
    Text,
    Json,
}

/// A limit across several clusters, such as for one row of racks or one technician.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "BudgetOfClusters")]
pub struct SharedBudgetSettings {
    /// The budget's name, shown in verdicts.
    pub name: BudgetName,
    /// How many of these nodes may be out of service at once.
    #[schemars(range(min = 1))]
    pub nodes_out_max: u32,
    /// Clusters whose nodes all count.
    #[serde(default)]
    pub clusters: Vec<ClusterName>,
    /// Individual nodes that count, by cluster name.
    #[serde(default)]
    pub nodes: std::collections::BTreeMap<ClusterName, Vec<NodeName>>,
}

/// Checks the rules that hold for every configuration file, whether of a cluster or of a fleet.
pub(crate) fn report_general_config_mistakes(document: &CheckedDocument, mistakes: &mut Mistakes) {
    let file = &mut SectionChecker::for_document(document, mistakes);
    report_missing_or_invalid_cluster_name(file);
    cluster::report_cluster_section_mistakes(file);
    backup_servers::report_backup_server_mistakes(file);
    alarms::report_alarm_section_mistakes(file);
    monitor::report_monitor_section_mistakes(file);
    notify::report_notify_section_mistakes(file);
    customers::report_customers_section_mistakes(file);
    store::report_store_section_mistakes(file);
    sign_in::report_sign_in_section_mistakes(file);
    for (key, check) in [
        ("self", own_location::report_own_location_mistakes as fn(&mut SectionChecker)),
        ("tickets", tickets::report_tickets_section_mistakes),
        ("bmc", bmc::report_bmc_section_mistakes),
        ("http", http::report_http_section_mistakes),
        ("public", status_page::report_status_page_section_mistakes),
    ] {
        if let Some(mut section) = file.subsection(key) {
            check(&mut section);
        }
    }
}

/// Requires a cluster name if tickets or silences are configured, because they are looked up by that name. The name
/// must be safe to use in every query language.
fn report_missing_or_invalid_cluster_name(file: &mut SectionChecker) {
    let tickets = file.get_str("tickets.kind").is_some_and(|kind| kind != "board");
    let user = if tickets { "tickets" } else { "alertmanager.silences" };
    if !file.has_valid_value(user) {
        return;
    }
    match file.get_str("name") {
        None if !file.is_key_in_file("name") => {
            file.report_mistake(
                user,
                "name is missing, and pitlane finds its tickets and silences by it; write the one that pvecm status \
                 shows",
            );
        }
        Some(name) if !is_valid_in_correlation_id(name) => {
            let text = format!(
                "{name:?} cannot be used in a ticket or a silence; write letters, digits, ., _ and -, 40 at most"
            );
            file.report_mistake("name", text);
        }
        _ => {}
    }
}
