//! The port to Proxmox VE.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::layout::{AddressSet, ClusterLayout};
use pitlane_model::observed::maintenance_api::{MaintenanceCallSupport, MaintenanceRequests};
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::observed::{
    BackupJob, ClusterSnapshot, Guest, GuestDetail, GuestKind, GuestLiveState, GuestSetup, HaRules, HaView,
    NetworkAndServices, NodeActivity, NodeCapabilities, NodeSurvey, PartInventory, PveTask, PveView, ReplicationJob,
    TaskLog,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::patches::ListedPackages;
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::BackupDescription;
use pitlane_model::seen::{PortError, Seen};

/// Proxmox VE, through its HTTP API.
#[async_trait]
pub trait PvePort: Send + Sync {
    /// Observes the cluster. `nodes` and `guests` are read in detail, and no call is sent through a node in `avoid`.
    /// Without `nodes`, at most four API calls are made. This never fails: parts that could not be read are marked as
    /// unknown.
    async fn observe_cluster(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView;

    /// Observes the plan's nodes and guests. Only the nodes in the plan's `services` have theirs. An adapter that
    /// needs a further call for a VM's run state makes it for the plan's `run_states`.
    async fn observe_by_plan(&self, read_plan: &ReadPlan, avoid: &BTreeSet<NodeName>) -> PveView {
        let mut view = self.observe_cluster(&read_plan.nodes, &read_plan.guests, avoid).await;
        for (node, seen) in &mut view.nodes {
            if let Seen::Known { value: detail, .. } = seen
                && !read_plan.services.contains(node)
            {
                detail.services = None;
            }
        }
        if let Some(cluster) = view.first.last_value() {
            view.guests.retain(|id, _| !(read_plan.skipped_guests.contains(id) && cluster.guests.contains_key(id)));
        }
        view
    }

    /// Reads the details and the run states of guests that `cluster` lists.
    async fn read_guests(
        &self,
        cluster: &ClusterSnapshot,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>>;

    /// Reads a guest's status with its vitals, in one call.
    async fn read_guest_status(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestLiveState, PortError>;

    /// Reads a node's details without its services, and the status of its guests. No guest needs a call of its own.
    async fn read_node_workload(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Result<NodeWorkload, PortError>;

    /// The known members that are never queried, each with the reason.
    fn skip_reasons_by_member(&self) -> BTreeMap<NodeName, String> {
        BTreeMap::new()
    }

    /// Asks a few members for their time, with one call each. For each member that answers in time, returns how many
    /// seconds its clock is ahead of pitlane's.
    async fn read_member_clock_offsets_secs(&self, avoid: &BTreeSet<NodeName>, timeout: Duration) -> Vec<i64>;

    /// Makes the call with which a verdict begins, at the node's own endpoint. Returns `None` if that works, or if
    /// pitlane does not depend on an endpoint of this node.
    async fn find_endpoint_failure(&self, node: &NodeName) -> Option<PortError>;

    /// Asks the node's own API for a sign of life, and returns the address that answered. The caller limits the time.
    async fn probe_node_api(&self, node: &NodeName) -> Option<String>;

    /// Asks a node outside the cluster for its uptime. The caller limits the time.
    async fn probe_uptime_secs(&self, node: &NodeName) -> Option<u64>;

    /// The last certificate check of each member with a pinned certificate. This makes no API call and does not wait.
    fn certificate_pins(&self) -> BTreeMap<NodeName, PinState> {
        BTreeMap::new()
    }

    /// Reads a node's disks, network cards, memory and processors as its operating system sees them. This is slow, so
    /// call it rarely. No call is sent through a node in `avoid`.
    async fn read_inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<PartInventory>;

    /// Reads what only a verdict needs: backups, replication and processors. This is slow, so call it rarely. It never
    /// fails: parts that could not be read are marked as unknown. No call is sent through a node in `avoid`.
    async fn survey_node(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey;

    /// Like `survey_node`, but waits for each list of backups until Proxmox itself times out. Never call this within a
    /// turn.
    async fn survey_node_with_long_timeout(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey;

    /// Like `survey_node`, but lists no backups.
    async fn survey_node_without_backups(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        let mut survey = self.survey_node(node, avoid).await;
        if let Seen::Known { value: storages, .. } = &mut survey.stores {
            storages.values_mut().for_each(|storage| storage.backups = Seen::NotAsked);
        }
        survey
    }

    /// Reads the configuration for a guest's recovery info, in one call.
    async fn read_guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, PortError>;

    /// Reads the replication jobs of this node's guests, in one call.
    async fn read_replication_jobs(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<ReplicationJob>, PortError>;

    /// Reads what one node offers, as a survey does for every member.
    async fn read_node_capabilities(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<NodeCapabilities, PortError>;

    /// Reads only the node's network, and its services if needed. Listing those costs the node a second.
    async fn read_network_and_services(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
        needs_services: bool,
    ) -> NetworkAndServices;

    /// Asks the node which storages it cannot currently use.
    async fn read_inactive_storages(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, PortError>;

    /// Finds out for each node whether it runs OSDs, or a monitor of a Ceph that has OSDs. Nodes that are offline may be
    /// left out.
    async fn detect_ceph_on_nodes(
        &self,
        nodes: &BTreeSet<NodeName>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<NodeName, Result<bool, PortError>>;

    async fn read_ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<HaRules, PortError>;

    /// Reads the guest configuration in a backup, on this node. This takes seconds, so never call it within a turn.
    async fn read_backup_description(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError>;

    async fn read_backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, PortError>;

    /// Reads the configuration of the storages and of corosync, in three calls.
    async fn read_cluster_layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, PortError>;

    /// Reads the addresses of the node's network interfaces, in one call.
    async fn read_interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<AddressSet, PortError>;

    /// Reads the node's running kernel and the versions of Proxmox's main packages. This takes seconds, so never call it
    /// within a turn.
    async fn read_package_versions(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<ListedPackages, PortError>;

    /// Reads HA's status in one call, without asking for quorum. It serves only to wake the loop.
    async fn read_ha_status(&self, avoid: &BTreeSet<NodeName>) -> Result<HaView, PortError>;

    /// Lists the running tasks of all members, in one call.
    async fn read_running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<PveTask>, PortError>;

    /// Reads when the API token expires, in one call; `None` if it never does.
    async fn read_token_expiry(&self, avoid: &BTreeSet<NodeName>) -> Result<Option<TokenExpiry>, PortError>;

    /// Asks whether [`Self::set_ha_maintenance`] would reach the node. This changes nothing.
    async fn read_maintenance_call_support(&self, node: &NodeName) -> Result<MaintenanceCallSupport, PortError>;

    /// Reads HA's maintenance requests, including those that its manager has not read yet, in one call.
    async fn read_maintenance_requests(&self, avoid: &BTreeSet<NodeName>) -> Result<MaintenanceRequests, PortError>;

    /// Asks HA to begin or end the node's maintenance. Success only means that the request is queued.
    async fn set_ha_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError>;

    /// Requests a migration and returns its task ID. Success means that it was accepted, not that it has finished.
    ///
    /// # Errors
    /// After [`PortError::TooSlow`], the migration may have started anyway.
    async fn migrate(&self, request: &MigrationRequest) -> Result<Upid, PortError>;

    /// Tries to cancel a task that pitlane started. The next observation shows the state in which the task ended.
    /// Without `avoided_node`, the task's own node is asked first.
    async fn cancel_task(&self, node: &NodeName, task: &Upid, avoided_node: Option<&NodeName>)
    -> Result<(), PortError>;

    /// Reads the first and last lines of a task's log, also while the task runs.
    async fn read_task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, PortError>;

    /// Starts a stopped guest or resumes a paused one. Success only means that the request was accepted. The guest's
    /// own node is never avoided.
    async fn start_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoided_node: &NodeName,
    ) -> Result<(), PortError>;

    /// Asks a running guest to shut down, never by force. Success only means that the request was accepted. The guest's
    /// own node is never avoided.
    async fn shut_down_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoided_node: &NodeName,
    ) -> Result<(), PortError>;

    /// Pulls a guest's plug, and ends its shutdown task. Only a stop of the whole cluster with a deadline does this.
    async fn force_guest_off(&self, guest: GuestId, kind: GuestKind, node: &NodeName) -> Result<(), PortError>;

    /// Asks the node about itself, at its own address if that answers. It works without quorum.
    async fn read_node_activity(&self, node: &NodeName) -> Result<NodeActivity, PortError>;

    /// Reads QEMU's own status of the node's VMs, such as `paused`. A VM that hangs delays the answer by seconds.
    async fn read_qemu_states(&self, node: &NodeName) -> Result<BTreeMap<GuestId, String>, PortError>;

    /// Shuts the node down, through its own address if that answers. It works without quorum.
    async fn shut_down_node(&self, node: &NodeName) -> Result<(), PortError>;
}

/// Why HA maintenance was not switched through the API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MaintenanceCallError {
    /// The request certainly did not reach HA: the node is too old or unreachable, or the token lacks the privilege.
    NotExecuted(String),
    /// The request was refused with a reason, or its outcome is unknown.
    Failed(PortError),
}

/// The parameters of one migration request to Proxmox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationRequest {
    pub guest: GuestId,
    pub kind: GuestKind,
    pub from: NodeName,
    pub to: NodeName,
    pub how: MoveMethod,
    /// The node under maintenance, through which the request must not be sent.
    pub avoid: NodeName,
}
