//! The interface for commands that use adapters directly, without a running service. The root crate implements it, so
//! that the command line depends on no adapter.

use pitlane_config::ChannelSettings;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_config::{BmcNode, ClusterConfig, HelperMemberSettings, MailSettings, ProxmoxSettings, StoreLocation};
use pitlane_decide::cluster_needs::ClusterDesign;
use pitlane_decide::{WatchEvidence, judge_fan_watch};
use pitlane_model::api::call_catalog::ExternalCall;
use pitlane_model::api::coverage::SensorCoverage;
use pitlane_model::api::hardware::HardwareReport;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::rights::{CephRights, TokenRights};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::fan_watch::{ClusterWatch, OwnEvidence, PrometheusAlerting};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::node_state::NodeSituation;
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::observed::maintenance_api::MaintenanceCallSupport;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::observed::{HelperVersion, StorageDefinition, TokenPrivileges};
use pitlane_model::seen::PortError;
use pitlane_model::settings::mail::{MailTest, MailTestFailure};
use pitlane_model::verdict::Verdict;
use pitlane_ports::ArchivePort;
use serde::Serialize;

use super::{
    ApiConnection, CapturedHardware, CliError, CommandLoop, DiscoveredCluster, DiscoveryError, GlobalArgs, LoopCaller,
    StatusPageCopy, StoreCommand,
};

/// The operations that the command line runs in its own process, without the service.
#[async_trait]
pub trait LocalBackend: Send + Sync {
    /// Prepares to run the configured cluster's loop in this process. Nothing is started yet.
    fn prepare_command_loop(&self, global: &GlobalArgs, caller: LoopCaller) -> Result<Arc<dyn CommandLoop>, CliError>;

    /// Fails if the configured state directory, and so its service, belongs to another cluster's configuration.
    fn ensure_state_is_not_shared(&self, global: &GlobalArgs) -> Result<(), CliError>;

    /// Opens the store for reading; the service may keep running.
    async fn open_archive(&self, location: &StoreLocation) -> Result<Arc<dyn ArchivePort>, PortError>;

    /// Verifies the journal's hash chain, and returns a summary for the operator.
    async fn verify_and_summarize_journal(&self, location: &StoreLocation) -> Result<String, PortError>;

    /// Exports the journal entries numbered above `after_seq`. Each is returned as its number and a JSON line with its
    /// hashes.
    async fn export_numbered_journal_lines(
        &self,
        location: &StoreLocation,
        case: Option<CaseId>,
        after_seq: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError>;

    /// Runs a `pitlane store` subcommand, and returns its result as text and as JSON.
    async fn run_store_command(
        &self,
        location: &StoreLocation,
        command: &StoreCommand,
    ) -> Result<CommandOutput, CliError>;

    /// Queries a cluster that is not configured yet, through one of its members.
    async fn discover_cluster(&self, connection: &ApiConnection) -> Result<DiscoveredCluster, DiscoveryError>;

    /// For `init`: asks which node answers at a URL. The token is sent only to a trusted server.
    async fn fetch_node_name(&self, connection: &ApiConnection) -> Result<NodeName, DiscoveryError>;

    /// For `init`: whether the SSH server at this address has the host key in `known_hosts`.
    async fn is_host_key_proven(&self, member: &HelperMemberSettings, known_hosts: &Path, key_file: &Path) -> bool;

    /// For `config check --send`: queries the configured systems, and sends a test notice to every channel.
    async fn test_connections(&self, config: &ClusterConfig) -> ConnectionTestResults;

    /// For `doctor`: queries the configured systems, and sends no notice.
    async fn diagnose_systems(&self, config: &ClusterConfig) -> Diagnosis;

    /// For `init`: signs in to a BMC that is not configured yet, and checks that the account may read its sensors.
    async fn test_bmc_login(&self, node: &NodeName, bmc: &BmcNode) -> Result<(), PortError>;

    /// For `init`: tests a mail server that is not configured yet.
    async fn test_mail_settings(&self, mail: &MailSettings, test: MailTest) -> Result<(), MailTestFailure>;

    /// For `init`: sends a test notice to a channel that is not configured yet.
    async fn test_channel(&self, config: &ClusterConfig, channel: ChannelSettings) -> Result<(), PortError>;

    /// For `init`: whether the configuration's Prometheus and Alertmanagers answer, as far as it has them.
    async fn test_monitoring_servers(&self, config: &ClusterConfig) -> Result<(), PortError>;

    /// Checks the certificate of each server whose fingerprint is pinned in the configuration. The results are keyed by
    /// member name or configuration key.
    async fn certificate_pin_states_by_server(&self, config: &ClusterConfig) -> BTreeMap<String, PinState>;

    /// Observes the cluster once, in this process, and computes the verdict for each node. `location` is the
    /// store in which a service on this machine keeps its cases.
    async fn compute_verdicts(
        &self,
        config: &ClusterConfig,
        location: Option<&StoreLocation>,
    ) -> Result<LocalVerdicts, CliError>;

    /// Computes recovery cards and plans from the store, without the service. `config` is `None` if the configuration
    /// cannot be used.
    async fn offline_recovery_view(
        &self,
        location: &StoreLocation,
        config: Option<&ClusterConfig>,
        query: &RecoveryQuery,
    ) -> Result<RecoveryView, CliError>;

    /// Reads a node's BMC and disks once, and anonymizes their answers.
    async fn capture_hardware(&self, config: &ClusterConfig, node: &NodeName) -> Result<CapturedHardware, CliError>;

    /// Runs the monitor on the answers in a capture.
    async fn read_hardware_capture(&self, file: &Path) -> Result<HardwareReport, CliError>;

    /// Tells every node to shut down by itself, and returns each one's answer.
    async fn power_off_all_nodes(
        &self,
        proxmox: &ProxmoxSettings,
    ) -> Result<BTreeMap<NodeName, Result<(), PortError>>, CliError>;

    /// Opens the static copy of a status page in `dir`.
    fn open_status_page_copy(&self, dir: &Path) -> Box<dyn StatusPageCopy>;

    /// Lists every call that this program can make to other systems.
    fn list_possible_external_calls(&self) -> Vec<ExternalCall>;
}

/// The checks that both `doctor` and `config check --send` make. A system that is not configured has no result.
pub struct SystemChecks {
    pub token_rights: Option<Result<TokenRights, PortError>>,
    pub ceph_rights: Option<Result<CephRights, PortError>>,
    /// The helper's version on each configured member.
    pub helpers: Vec<(NodeName, Result<HelperVersion, PortError>)>,
    /// Which nodes the policies' sensor queries cover.
    pub sensors: Option<Result<SensorCoverage, PortError>>,
    /// `None` if the cluster cannot be read.
    pub fan_watch: Option<FanWatchReadings>,
    /// The result of checking the ticket system. `None` if only the built-in board is used.
    pub tickets: Option<TicketCheckResult>,
}

/// What a command reads itself to judge whether a failed fan would be noticed.
pub struct FanWatchReadings {
    pub members: ClusterSnapshot,
    /// `None` if no alert of Prometheus could arrive.
    pub prometheus: Option<Result<PrometheusAlerting, PortError>>,
}

impl FanWatchReadings {
    /// Another check reports an Alertmanager that does not answer.
    pub(crate) fn judge(&self, own: Option<&OwnEvidence>, config: &ClusterConfig) -> ClusterWatch {
        let prometheus = self.prometheus.as_ref().map(Result::as_ref);
        let evidence = WatchEvidence { members: &self.members, own, prometheus, alertmanager_failure: None };
        let mut watch = judge_fan_watch(&evidence, &config.rules);
        watch.nodes.retain(|node, _| self.members.is_online(node));
        watch
    }
}

/// What `config check --send` found.
pub struct ConnectionTestResults {
    pub systems: SystemChecks,
    /// Whether each channel accepted the test notice.
    pub channels: Vec<(ChannelName, Result<(), PortError>)>,
    /// Whether every Alertmanager responds and has the receiver; `None` if none is configured.
    pub alertmanager: Option<Result<(), PortError>>,
    /// `None` if the cluster cannot be read.
    pub design: Option<ClusterDesign>,
}

/// What `doctor` found out about the configured systems.
pub struct Diagnosis {
    pub systems: SystemChecks,
    /// Whether every BMC and Alertmanager respond, keyed by configuration section.
    pub reachability: BTreeMap<String, Result<(), PortError>>,
    pub judged: JudgedCluster,
    /// `None` if no cluster is configured.
    pub proxmox_api: Option<ProxmoxApiChecks>,
    /// What would make sessions of the identity provider last longer.
    pub session_hint: Option<String>,
    /// The state of each pinned certificate, keyed by member name or configuration key.
    pub pins: BTreeMap<String, PinState>,
    /// The same for the mail relays.
    pub relay_pins: BTreeMap<String, PinState>,
    /// The names of firing alerts about members that Alertmanager does not route to pitlane. It is filled only if the
    /// configured receiver gets no alerts at all.
    pub unrouted_alerts: BTreeSet<String>,
    /// `None` if the storages cannot be read.
    pub backups: Option<BackupChecks>,
    /// What `customers.url` serves, with the notes about it.
    pub customer_list: Option<(pitlane_config::TableReport, Vec<pitlane_config::Mistake>)>,
    pub names: pitlane_config::ReportedNames,
    /// Whether `pitlane-restore` can serve a recovery on each node; empty without `hand.restore_key`.
    pub restore_scripts: Vec<(NodeName, Result<(), PortError>)>,
    /// Empty without `hand.work_key`.
    pub update_scripts: Vec<UpdateScriptAnswer>,
}

impl Diagnosis {
    /// Nothing is missing just because a node is off.
    pub(crate) fn without_offline_nodes(mut self) -> Self {
        let offline = &self.judged.offline_nodes;
        self.systems.helpers.retain(|(node, _)| !offline.contains(node));
        self.restore_scripts.retain(|(node, _)| !offline.contains(node));
        self.update_scripts.retain(|(node, _)| !offline.contains(node));
        self
    }
}

/// The verdicts that a command has computed without the service.
pub struct LocalVerdicts {
    pub verdicts: Vec<VerdictWithPlan>,
    /// What the store and the cluster say about each node.
    pub situations: Vec<NodeSituation>,
}

/// The verdicts of all online nodes, and what was read for them.
#[derive(Default)]
pub struct JudgedCluster {
    /// Why the nodes could not be judged at all.
    pub failure: Option<PortError>,
    pub verdicts: Vec<Verdict>,
    pub offline_nodes: BTreeSet<NodeName>,
    pub endpoint_failures: BTreeMap<NodeName, PortError>,
    /// The Proxmox API token's privileges on each path; `None` if the cluster does not respond.
    pub privileges: Option<TokenPrivileges>,
    /// `None` if the cluster cannot be read.
    pub design: Option<ClusterDesign>,
    /// The checks of targets that lack their readings, each with its nodes and its remedy.
    pub skipped_checks: Vec<String>,
}

/// What `pitlane-work` says on one node.
pub type UpdateScriptAnswer = (NodeName, Result<NodeSoftware, PortError>);

/// The result of listing the backups of every storage.
pub struct BackupChecks {
    /// The node whose local storages have no `@NODE` in their names.
    pub node: NodeName,
    pub privileges: TokenPrivileges,
    /// The storages that may hold backups.
    pub stores: BTreeMap<String, StorageDefinition>,
    /// The storages that fell back on Proxmox's API, each with the failure of its other source.
    pub failed_sources: BTreeMap<String, PortError>,
    /// What the token for each Backup Server may do beyond auditing.
    pub excess_privileges: BTreeMap<String, Vec<String>>,
}

/// What Proxmox says about the token's expiry and about HA maintenance through its API, and what is new in it.
pub struct ProxmoxApiChecks {
    pub token_expiry: Result<Option<TokenExpiry>, PortError>,
    /// Empty unless `proxmox.maintenance_api` is set.
    pub maintenance_calls: BTreeMap<NodeName, Result<MaintenanceCallSupport, PortError>>,
    /// The fields and types that Proxmox lists and this version does not know, as phrases.
    pub unknown_fields: BTreeSet<String>,
}

/// A command's result, as text and as JSON.
#[derive(Clone, Debug)]
pub struct CommandOutput {
    pub text: String,
    pub json: serde_json::Value,
}

/// The result of checking a ticket system's setup.
#[derive(Clone, Debug, Default, Serialize)]
pub struct TicketCheckResult {
    pub saw: Vec<String>,
    /// One message for each thing that is missing or wrong, with its remedy.
    pub lacks: Vec<String>,
}
