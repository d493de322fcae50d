//! Implements the commands that need no running service. They run in the process of the command-line client.

use pitlane_config::ChannelSettings;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_adapters::pve::ProxmoxAdapter;
use pitlane_adapters::store;
use pitlane_cli::{
    ApiConnection, CapturedHardware, CliError, CommandLoop, CommandOutput, ConnectionTestResults, Diagnosis,
    DiscoveredCluster, DiscoveryError, GlobalArgs, LocalBackend, LocalVerdicts, LoopCaller, StatusPageCopy,
    StoreCommand,
};
use pitlane_config::{BmcNode, ClusterConfig, HelperMemberSettings, MailSettings, ProxmoxSettings, StoreLocation};
use pitlane_model::api::call_catalog::ExternalCall;
use pitlane_model::api::hardware::HardwareReport;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::machines::MachineDirectory;
use pitlane_model::seen::PortError;
use pitlane_model::settings::mail::{MailTest, MailTestFailure};
use pitlane_ports::ArchivePort;

use super::{
    SystemClock, checks, command_failed_error, discover, hardware_capture, notify, recovery, standalone, status_page,
    store_command, store_handles, wiring,
};

pub(crate) struct InProcessBackend;

#[async_trait]
impl LocalBackend for InProcessBackend {
    fn prepare_command_loop(&self, global: &GlobalArgs, caller: LoopCaller) -> Result<Arc<dyn CommandLoop>, CliError> {
        Ok(Arc::new(super::command_loop::InProcessLoop::prepare(global, caller)?))
    }

    fn ensure_state_is_not_shared(&self, global: &GlobalArgs) -> Result<(), CliError> {
        super::state_owner::ensure_state_is_not_shared(&global.config)
    }

    async fn open_archive(&self, state: &StoreLocation) -> Result<Arc<dyn ArchivePort>, PortError> {
        Ok(match state {
            StoreLocation::Dir(dir) => Arc::new(store::open_store_read_only(dir, Arc::new(SystemClock), true)?),
            StoreLocation::Database { database, cluster, .. } => {
                Arc::new(store_handles::open_postgres_reader(database, cluster).await?)
            }
        })
    }

    async fn verify_and_summarize_journal(&self, state: &StoreLocation) -> Result<String, PortError> {
        match state {
            StoreLocation::Dir(dir) => {
                store::open_store_read_only(dir, Arc::new(SystemClock), false)?.verify_and_summarize_journal().await
            }
            StoreLocation::Database { database, cluster, .. } => {
                store_handles::open_postgres_reader(database, cluster).await?.verify_and_summarize_journal().await
            }
        }
    }

    async fn export_numbered_journal_lines(
        &self,
        state: &StoreLocation,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError> {
        Ok(match state {
            StoreLocation::Dir(dir) => {
                store::open_store_read_only(dir, Arc::new(SystemClock), false)?
                    .export_journal_lines(case, after, limit)
                    .await?
            }
            StoreLocation::Database { database, cluster, .. } => {
                store_handles::open_postgres_reader(database, cluster)
                    .await?
                    .export_journal_lines(case, after, limit)
                    .await?
            }
        })
    }

    async fn run_store_command(
        &self,
        state: &StoreLocation,
        command: &StoreCommand,
    ) -> Result<CommandOutput, CliError> {
        store_command::run_store_command(state, command).await
    }

    async fn discover_cluster(&self, at: &ApiConnection) -> Result<DiscoveredCluster, DiscoveryError> {
        discover::discover_cluster(at, Arc::new(SystemClock)).await
    }

    async fn fetch_node_name(&self, connection: &ApiConnection) -> Result<NodeName, DiscoveryError> {
        discover::fetch_node_name(connection).await
    }

    async fn is_host_key_proven(&self, member: &HelperMemberSettings, known_hosts: &Path, key_file: &Path) -> bool {
        discover::is_host_key_proven(member, known_hosts, key_file, Arc::new(SystemClock)).await
    }

    async fn test_connections(&self, config: &ClusterConfig) -> ConnectionTestResults {
        checks::test_connections(config, Arc::new(SystemClock)).await
    }

    async fn diagnose_systems(&self, config: &ClusterConfig) -> Diagnosis {
        checks::diagnose_systems(config, Arc::new(SystemClock)).await
    }

    async fn test_bmc_login(&self, node: &NodeName, bmc: &BmcNode) -> Result<(), PortError> {
        let only = BTreeMap::from([(node.clone(), bmc.clone())]);
        checks::test_bmc_logins(&only, &MachineDirectory::default(), true, Arc::new(SystemClock))
            .await?
            .into_values()
            .collect()
    }

    async fn test_mail_settings(&self, mail: &MailSettings, test: MailTest) -> Result<(), MailTestFailure> {
        let smtp = notify::build_smtp_config(mail, "smtp").map_err(|why| MailTestFailure::Server(why.to_string()))?;
        pitlane_adapters::smtp::test_mail_settings(smtp, test).await
    }

    async fn test_channel(&self, config: &ClusterConfig, channel: ChannelSettings) -> Result<(), PortError> {
        let mut config = config.clone();
        config.file.notify.channels = [("chat".into(), channel)].into();
        notify::send_test_notices(&config).await.into_iter().try_for_each(|(_, sent)| sent)
    }

    async fn test_monitoring_servers(&self, config: &ClusterConfig) -> Result<(), PortError> {
        checks::test_monitoring_servers(config, Arc::new(SystemClock)).await
    }

    async fn certificate_pin_states_by_server(&self, config: &ClusterConfig) -> BTreeMap<String, PinState> {
        checks::probe_pin_states_by_server(config, Arc::new(SystemClock)).await
    }

    async fn compute_verdicts(
        &self,
        config: &ClusterConfig,
        state: Option<&StoreLocation>,
    ) -> Result<LocalVerdicts, CliError> {
        standalone::compute_verdicts(config, state).await
    }

    async fn offline_recovery_view(
        &self,
        state: &StoreLocation,
        config: Option<&ClusterConfig>,
        query: &RecoveryQuery,
    ) -> Result<RecoveryView, CliError> {
        recovery::offline_recovery_view(state, config, query).await
    }

    async fn capture_hardware(&self, config: &ClusterConfig, node: &NodeName) -> Result<CapturedHardware, CliError> {
        hardware_capture::capture_hardware(config, node).await
    }

    async fn read_hardware_capture(&self, file: &Path) -> Result<HardwareReport, CliError> {
        hardware_capture::read_hardware_capture(file).await
    }

    async fn power_off_all_nodes(
        &self,
        proxmox: &ProxmoxSettings,
    ) -> Result<BTreeMap<NodeName, Result<(), PortError>>, CliError> {
        let pve = ProxmoxAdapter::with_https(wiring::proxmox_settings(proxmox)?, Arc::new(SystemClock))
            .map_err(|error| command_failed_error("proxmox", error))?;
        let configured = proxmox.endpoints.iter().map(|endpoint| endpoint.node.clone()).collect();
        Ok(pitlane_reconcile::power_off_all_nodes(&pve, &configured).await)
    }

    fn open_status_page_copy(&self, dir: &Path) -> Box<dyn StatusPageCopy> {
        Box::new(status_page::LocalStatusPageCopy::open_and_lock(dir))
    }

    fn list_possible_external_calls(&self) -> Vec<ExternalCall> {
        pitlane_adapters::list_possible_external_calls()
    }
}
