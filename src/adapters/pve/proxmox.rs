//! The implementation of the Proxmox port, which observes one cluster and acts on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::monitor::reading::{PartReading, judge_zfs_pools};
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::layout::{AddressSet, ClusterLayout};
use pitlane_model::observed::maintenance_api::{MaintenanceCallSupport, MaintenanceRequests};
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::observed::{
    BackupJob, ClusterSnapshot, Guest, GuestDetail, GuestKind, GuestLiveState, GuestSetup, HaView, NetworkAndServices,
    NodeActivity, NodeCapabilities, NodeSurvey, PartInventory, PveTask, PveView, ReplicationJob, TaskLog,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::patches::ListedPackages;
use pitlane_model::recovery::BackupDescription;
use pitlane_model::seen::{PortError, Seen};
use pitlane_net::tls::TlsTrust;
use pitlane_ports::{Clock, DiskMonitorPort, MaintenanceCallError, MigrationRequest, PvePort};

use super::calls;
use super::client::{MemberRoute, PveCallLimits, PveClient};
use super::discovery::{DiscoveryTrust, MemberDiscovery};
use super::disk_health::DiskHealthScanner;
use super::endpoint::PveEndpoint;
use super::error::PveError;
use super::https::{HttpsTransport, PveConnectionLimits};
use super::monitor::disk_calls::DiskCallSender;
use super::observe_details::WantedDetails;
use super::pins::PinMonitor;
use super::request::ApiToken;
use super::survey::{BackupLists, SharedMemberReading};
use super::transport::HttpTransport;
use super::wire::ClusterStatusResponse;

/// A configured member of the cluster.
#[derive(Debug, Clone)]
pub struct ProxmoxMember {
    pub node: NodeName,
    /// The base URL, such as `https://10.0.0.11:8006`.
    pub url: String,
    pub trust: TlsTrust,
}

/// How one cluster is reached.
#[derive(Debug, Clone)]
pub struct ProxmoxOptions {
    /// The members, in the order in which they are tried. With only one member, the cluster's state cannot be compared
    /// with a second member's view. The cluster is then also unreachable while that member is under maintenance.
    pub members: Vec<ProxmoxMember>,
    /// Which discovered members are trusted.
    pub discovery_trust: DiscoveryTrust,
    pub token: ApiToken,
    pub limits: PveCallLimits,
    pub connection: PveConnectionLimits,
    /// The deadline for a whole observation; what has not arrived by then is unknown.
    pub observation_timeout: Duration,
    /// Whether the helper or a Backup Server may list backups. A survey then does not ask for lists that would be empty
    /// for this token: Proxmox reads all backups before it hides them, and that time is needed for the other source.
    pub has_other_backup_sources: bool,
}

impl ProxmoxOptions {
    /// Creates options with the default limits. An observation times out before the main loop's own 11 s deadline.
    /// Otherwise one slow response, or a node with more than a hundred guests, would discard everything else that was
    /// read.
    pub fn new(members: Vec<ProxmoxMember>, token: ApiToken) -> ProxmoxOptions {
        ProxmoxOptions {
            members,
            discovery_trust: DiscoveryTrust::default(),
            token,
            limits: PveCallLimits::default(),
            connection: PveConnectionLimits::default(),
            observation_timeout: Duration::from_secs(10),
            has_other_backup_sources: false,
        }
    }
}

/// The adapter for one Proxmox cluster.
pub struct ProxmoxAdapter {
    pub(super) client: Arc<PveClient>,
    pub(super) disk_calls: Arc<DiskCallSender>,
    pub(super) disk_health: DiskHealthScanner,
    /// The disks of each node as the monitor last listed them. They give a name to the disks that Ceph and ZFS report.
    pub(super) listed_disks: Mutex<BTreeMap<NodeName, Vec<PartReading>>>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) token_id: String,
    pub(super) observation_timeout: Duration,
    pub(super) has_other_backup_sources: bool,
    /// Each node's clock minus ours in seconds, as last read. It is needed because tasks are dated by the node's clock.
    pub(super) clock_offsets: Mutex<BTreeMap<NodeName, i64>>,
    pub(super) member_reading: SharedMemberReading,
    discovery: Option<MemberDiscovery>,
    pins: PinMonitor,
}

impl ProxmoxAdapter {
    /// Creates an adapter that uses HTTPS. Nothing is sent yet.
    ///
    /// # Errors
    /// [`PveError::Setup`] when a member's trusted certificates cannot be loaded.
    pub fn with_https(settings: ProxmoxOptions, clock: Arc<dyn Clock>) -> Result<ProxmoxAdapter, PveError> {
        let https = Arc::new(build_https_transport(&settings)?);
        let configured: Vec<PveEndpoint> = settings.members.iter().map(member_endpoint).collect();
        let others = MemberDiscovery::new(https.clone(), settings.discovery_trust.clone(), &configured);
        let pins = https.pins.clone();
        Ok(ProxmoxAdapter { discovery: Some(others), pins, ..ProxmoxAdapter::with_transport(https, settings, clock) })
    }

    /// Creates an adapter on any transport, without member discovery.
    pub fn with_transport(
        transport: Arc<dyn HttpTransport>,
        settings: ProxmoxOptions,
        clock: Arc<dyn Clock>,
    ) -> ProxmoxAdapter {
        let endpoints = settings.members.iter().map(member_endpoint).collect();
        let token_id = settings.token.id().to_owned();
        let client = Arc::new(PveClient::new(endpoints, transport, settings.token, settings.limits));
        let disk_calls = Arc::new(DiskCallSender::new(client.clone()));
        ProxmoxAdapter {
            token_id,
            client,
            disk_health: DiskHealthScanner::new(disk_calls.clone()),
            disk_calls,
            listed_disks: Mutex::default(),
            clock,
            observation_timeout: settings.observation_timeout,
            has_other_backup_sources: settings.has_other_backup_sources,
            clock_offsets: Mutex::default(),
            member_reading: SharedMemberReading::default(),
            discovery: None,
            pins: PinMonitor::default(),
        }
    }

    /// Checks the current certificate of each pinned member, including the discovered ones.
    pub async fn read_certificate_pins(&self) -> BTreeMap<NodeName, PinState> {
        if let Ok(status) = self.client.send_call(&calls::cluster_status(), &MemberRoute::default()).await {
            self.discover_members(&status.value);
        }
        self.pins.refresh_all_pin_states().await
    }

    /// Updates the discovered members from the cluster's status.
    pub(super) fn discover_members(&self, status: &ClusterStatusResponse) {
        if let Some(others) = &self.discovery {
            others.update_members(&self.client, status);
        }
    }
}

pub(super) fn build_https_transport(settings: &ProxmoxOptions) -> Result<HttpsTransport, PveError> {
    let with_trust = settings.members.iter().map(|member| (member_endpoint(member), &member.trust));
    let with_trust: Vec<(PveEndpoint, &TlsTrust)> = with_trust.collect();
    HttpsTransport::new(with_trust.iter().map(|(e, trust)| (e, *trust)), settings.connection)
}

fn member_endpoint(member: &ProxmoxMember) -> PveEndpoint {
    PveEndpoint::new(member.node.as_str(), member.url.as_str())
}

#[async_trait]
impl PvePort for ProxmoxAdapter {
    async fn observe_cluster(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView {
        let none = &BTreeSet::new();
        let wanted = WantedDetails { nodes, services: nodes, guests, run_states: none, skipped_guests: none };
        super::observe::observe_cluster(self, wanted, avoid).await
    }

    async fn observe_by_plan(&self, read_plan: &ReadPlan, avoid: &BTreeSet<NodeName>) -> PveView {
        let wanted = WantedDetails {
            nodes: &read_plan.nodes,
            services: &read_plan.services,
            guests: &read_plan.guests,
            run_states: &read_plan.run_states,
            skipped_guests: &read_plan.skipped_guests,
        };
        super::observe::observe_cluster(self, wanted, avoid).await
    }

    async fn read_guests(
        &self,
        cluster: &ClusterSnapshot,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        super::observe::ObservationReader::new(self, avoid).read_guests_alone(cluster, guests).await
    }

    async fn read_guest_status(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestLiveState, PortError> {
        let at_node = super::calls::GuestOnNode { node: node.as_str(), kind, vmid: guest.0 };
        Ok(super::observe::ObservationReader::new(self, avoid).read_state_unless_listed(at_node, None).await?)
    }

    async fn read_node_workload(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Result<NodeWorkload, PortError> {
        super::observe::ObservationReader::new(self, avoid).read_node_workload(node).await
    }

    fn skip_reasons_by_member(&self) -> BTreeMap<NodeName, String> {
        self.discovery.as_ref().map(MemberDiscovery::exclusion_reasons_by_member).unwrap_or_default()
    }

    async fn find_endpoint_failure(&self, node: &NodeName) -> Option<PortError> {
        super::observe::find_endpoint_failure(self, node).await
    }

    async fn probe_node_api(&self, node: &NodeName) -> Option<String> {
        super::probe::probe_node(&self.client, node).await
    }

    async fn probe_uptime_secs(&self, node: &NodeName) -> Option<u64> {
        super::probe::probe_uptime_secs(&self.client, node).await
    }

    async fn read_member_clock_offsets_secs(&self, avoid: &BTreeSet<NodeName>, within: Duration) -> Vec<i64> {
        super::clocks::read_clock_offsets_secs(self, avoid, within).await
    }

    fn certificate_pins(&self) -> BTreeMap<NodeName, PinState> {
        self.pins.latest_states()
    }

    async fn read_inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<PartInventory> {
        super::inventory::read_inventory(self, node, avoid).await
    }

    async fn survey_node(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        super::survey::read_node_survey(self, node, avoid, BackupLists::WithinObservation).await
    }

    async fn survey_node_without_backups(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        super::survey::read_node_survey(self, node, avoid, BackupLists::Skipped).await
    }

    async fn survey_node_with_long_timeout(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        super::survey::read_node_survey(self, node, avoid, BackupLists::WithLongTimeout).await
    }

    async fn read_guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        let at = calls::GuestOnNode { node: guest.node.as_str(), kind: guest.kind, vmid: id.0 };
        let mut setup = super::setup::parse_guest_setup(
            guest.kind,
            &self.client.send_call(&calls::guest_config(at), &route).await?.value,
        );
        // Proxmox returns no migration preconditions for a locked guest. The guest's card then says that it is unknown
        // which nodes have its mapped devices.
        if !setup.requirements.mappings.is_empty()
            && let Ok(preconditions) = self.client.send_call(&calls::migration_preconditions(at), &route).await
        {
            super::requirements::record_nodes_lacking_mappings(&mut setup.requirements, &preconditions.value);
        }
        Ok(setup)
    }

    async fn read_replication_jobs(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<ReplicationJob>, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        let rows = self.client.send_call(&calls::replication_jobs(node.as_str()), &route).await?.value;
        Ok(super::replication_rows::replicas_from_rows(&rows))
    }

    async fn read_node_capabilities(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<NodeCapabilities, PortError> {
        let reader = super::survey::SurveyReader::new(self, node, avoid);
        let migration_cidr = reader.read_migration_cidr().await;
        let (capabilities, pools) = tokio::join!(
            reader.read_node_capabilities(node.as_str(), migration_cidr.as_deref()),
            tokio::time::timeout(self.observation_timeout / 2, DiskMonitorPort::read_zfs_pools(self, node)),
        );
        Ok(NodeCapabilities { zfs_pools: pools.ok().and_then(judge_zfs_pools), ..capabilities? })
    }

    async fn read_network_and_services(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
        needs_services: bool,
    ) -> NetworkAndServices {
        super::survey::SurveyReader::new(self, node, avoid)
            .read_network_and_services(node.as_str(), needs_services)
            .await
    }

    async fn read_inactive_storages(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        let rows = self.client.send_call(&calls::node_storages(node.as_str()), &route).await?.value;
        Ok(super::wire::StorageStatusRow::inactive_storage_names(rows.into_iter()))
    }

    async fn detect_ceph_on_nodes(
        &self,
        nodes: &BTreeSet<NodeName>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<NodeName, Result<bool, PortError>> {
        super::ceph_detection::detect_ceph_on_nodes(self, nodes, avoid).await
    }

    async fn read_ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<pitlane_model::observed::HaRules, PortError> {
        super::observe::read_ha_rules(self, avoid).await
    }

    async fn read_backup_description(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        super::backup_description::read_backup_description(&self.client, node, kind, volume).await
    }

    async fn read_backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        Ok(self
            .client
            .send_call(&calls::backup_jobs(), &route)
            .await?
            .value
            .iter()
            .map(super::setup::backup_job_from_row)
            .collect())
    }

    async fn read_cluster_layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, PortError> {
        super::layout::read_cluster_layout(self, avoid).await
    }

    async fn read_interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<AddressSet, PortError> {
        super::layout::read_interface_addresses(self, node, avoid).await
    }

    async fn read_package_versions(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<ListedPackages, PortError> {
        self.fetch_package_versions(node, avoid).await
    }

    async fn read_ha_status(&self, avoid: &BTreeSet<NodeName>) -> Result<HaView, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        super::manager::ha_view_from_status(self.client.send_call(&calls::ha_manager_status(), &route).await?.value)
    }

    async fn read_running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<PveTask>, PortError> {
        let route = MemberRoute::excluding_nodes(avoid);
        let rows = self.client.send_call(&calls::cluster_tasks(), &route).await?.value;
        Ok(rows
            .iter()
            .filter_map(|row| super::detail::task_from_row(&"a node".into(), row))
            .filter(PveTask::is_running)
            .collect())
    }

    async fn read_token_expiry(&self, avoid: &BTreeSet<NodeName>) -> Result<Option<TokenExpiry>, PortError> {
        self.fetch_token_expiry(avoid).await
    }

    async fn read_maintenance_call_support(&self, node: &NodeName) -> Result<MaintenanceCallSupport, PortError> {
        self.probe_maintenance_call(node).await
    }

    async fn read_maintenance_requests(&self, avoid: &BTreeSet<NodeName>) -> Result<MaintenanceRequests, PortError> {
        self.fetch_maintenance_requests(avoid).await
    }

    async fn set_ha_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError> {
        self.request_maintenance(node, to).await
    }

    async fn migrate(&self, order: &MigrationRequest) -> Result<Upid, PortError> {
        self.request_migration(order).await
    }

    async fn cancel_task(&self, on: &NodeName, task: &Upid, avoid: Option<&NodeName>) -> Result<(), PortError> {
        self.request_task_cancellation(on, task, avoid).await
    }

    async fn read_task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, PortError> {
        self.read_task_log(task, avoid).await
    }

    async fn start_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.request_guest_start(guest, kind, on, avoid).await
    }

    async fn shut_down_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.request_guest_shutdown(guest, kind, on, avoid).await
    }

    async fn force_guest_off(&self, guest: GuestId, kind: GuestKind, on: &NodeName) -> Result<(), PortError> {
        self.request_forced_stop(guest, kind, on).await
    }

    async fn read_node_activity(&self, node: &NodeName) -> Result<NodeActivity, PortError> {
        super::node_activity::read_node_activity(&self.client, node).await
    }

    async fn read_qemu_states(&self, node: &NodeName) -> Result<BTreeMap<GuestId, String>, PortError> {
        super::node_activity::read_qemu_states(&self.client, node).await
    }

    async fn shut_down_node(&self, node: &NodeName) -> Result<(), PortError> {
        self.client.send_call(&calls::shutdown_node(node.as_str()), &MemberRoute::preferring_node(node)).await?;
        Ok(())
    }
}
