//! Every request that pitlane can send to a Proxmox cluster.
//!
//! Nothing else can be sent, so this is also the list of what a token must allow. Parameters that only newer versions
//! know are `Option`s, because an older node refuses a whole call that has an unknown parameter.
//! `tests/contracts/call_catalog.rs` checks that every call here is in use.

use http::Method;
pub use pitlane_model::observed::GuestKind;

use super::{request::PveCall, upid::ParsedUpid, wire::*};

/// Returns the API path segment for VMs or containers. The two subtrees are almost identical.
fn guest_kind_segment(kind: GuestKind) -> &'static str {
    match kind {
        GuestKind::Qemu => "qemu",
        GuestKind::Lxc => "lxc",
    }
}

/// A guest, and the node on which it is addressed.
#[derive(Debug, Clone, Copy)]
pub struct GuestOnNode<'a> {
    pub node: &'a str,
    pub kind: GuestKind,
    pub vmid: u32,
}

impl GuestOnNode<'_> {
    fn guest_call<T>(self, method: Method, rest: &[&str]) -> PveCall<T> {
        let vmid = self.vmid.to_string();
        PveCall::on_node(method, self.node, &[&[guest_kind_segment(self.kind), vmid.as_str()], rest].concat())
    }
}

// --- The cluster ---

pub fn api_version() -> PveCall<VersionResponse> {
    PveCall::get(&["version"])
}
pub fn cluster_status() -> PveCall<ClusterStatusResponse> {
    PveCall::get(&["cluster", "status"])
}
/// Lists guests, nodes and storages in one response.
pub fn cluster_resources() -> PveCall<Vec<ResourceRow>> {
    PveCall::get(&["cluster", "resources"])
}
/// Counts each node's paths to each LUN. A member older than 9.3 answers 501.
pub(crate) fn san_status() -> PveCall<SanStatusResponse> {
    PveCall::get(&["cluster", "san", "status"])
}
/// The same call, where some versions of Proxmox's storage library have it.
pub(crate) fn multipath_status() -> PveCall<SanStatusResponse> {
    PveCall::get(&["cluster", "multipath", "status"])
}
/// Lists the running and recent tasks of all members.
pub(crate) fn cluster_tasks() -> PveCall<Vec<TaskRow>> {
    PveCall::get(&["cluster", "tasks"])
}
pub fn cluster_members() -> PveCall<Vec<ClusterMemberRow>> {
    PveCall::get(&["cluster", "config", "nodes"])
}
pub(crate) fn qdevice_status() -> PveCall<QdeviceResponse> {
    PveCall::get(&["cluster", "config", "qdevice"])
}
pub fn cluster_options() -> PveCall<ClusterOptionsResponse> {
    PveCall::get(&["cluster", "options"])
}
pub(crate) fn cluster_firewall_options() -> PveCall<FirewallOptionsResponse> {
    PveCall::get(&["cluster", "firewall", "options"])
}
pub fn backup_jobs() -> PveCall<Vec<BackupJobRow>> {
    PveCall::get(&["cluster", "backup"])
}
pub fn storage_configs() -> PveCall<Vec<StorageConfigRow>> {
    PveCall::get(&["storage"])
}
/// Lists the token's own permissions; it needs no privilege.
pub fn token_permissions() -> PveCall<PermissionsResponse> {
    PveCall::get(&["access", "permissions"])
}

// --- Signing in ---

pub(crate) fn realms() -> PveCall<Vec<RealmRow>> {
    PveCall::get(&["access", "domains"]).without_token()
}
/// Checks a password. With the `challenge` from a first call, `secret` is the second factor instead.
pub(crate) fn create_ticket(user_id: &str, secret: &str, challenge: Option<&str>) -> PveCall<TicketResponse> {
    PveCall::new(Method::POST, &["access", "ticket"])
        .without_token()
        .with_param("username", user_id)
        .with_param("password", secret)
        .with_optional_param("tfa-challenge", challenge)
}
pub(crate) fn user_accounts() -> PveCall<Vec<AccountRow>> {
    PveCall::get(&["access", "users"]).with_param("full", 1)
}
pub(crate) fn user_account(user_id: &str) -> PveCall<AccountResponse> {
    PveCall::get(&["access", "users", user_id])
}
/// Lists an account's privileges on `/`.
pub(crate) fn user_permissions(user_id: &str) -> PveCall<PermissionsResponse> {
    token_permissions().with_param("userid", user_id).with_param("path", "/")
}

// --- HA ---

pub fn ha_manager_status() -> PveCall<ManagerStatusResponse> {
    PveCall::get(&["cluster", "ha", "status", "manager_status"])
}
/// Lists HA's daemons and guests. Since 9.3 it also shows maintenance requests that are still queued.
pub(crate) fn ha_current_status() -> PveCall<Vec<HaStatusRow>> {
    PveCall::get(&["cluster", "ha", "status", "current"])
}
pub(super) const MAINTENANCE_MODE: &str = "maintenance-mode";
/// Queues a request to begin or end HA maintenance. A node older than 9.3 answers 501.
pub(crate) fn set_node_maintenance(node: &str, enable: bool) -> PveCall<IgnoredResponse> {
    let mode = if enable { "enable" } else { "disable" };
    PveCall::on_node(Method::PUT, node, &["maintenance"]).with_param(MAINTENANCE_MODE, mode)
}
/// The same call with a mode that does not exist. A node that would take the call answers 400.
pub(crate) fn probe_node_maintenance(node: &str) -> PveCall<IgnoredResponse> {
    PveCall::on_node(Method::PUT, node, &["maintenance"]).with_param(MAINTENANCE_MODE, "probe")
}
pub fn ha_resources() -> PveCall<Vec<HaResourceRow>> {
    PveCall::get(&["cluster", "ha", "resources"])
}
/// Lists the HA rules. Only Proxmox 9.x has this call; 8.x answers 501.
pub fn ha_rules() -> PveCall<Vec<HaRuleRow>> {
    PveCall::get(&["cluster", "ha", "rules"])
}
/// Lists the HA groups of Proxmox 8.x. Version 9.x answers 500 once the groups have been migrated to rules.
pub fn ha_groups() -> PveCall<Vec<HaGroupRow>> {
    PveCall::get(&["cluster", "ha", "groups"])
}

// --- Ceph ---

pub fn ceph_status() -> PveCall<PveCephStatusResponse> {
    PveCall::get(&["cluster", "ceph", "status"])
}
/// Like [`ceph_status`], but asks this node, because a member without Ceph's packages cannot answer.
pub(crate) fn node_ceph_status(node: &str) -> PveCall<PveCephStatusResponse> {
    PveCall::on_node(Method::GET, node, &["ceph", "status"])
}
pub fn ceph_metadata() -> PveCall<CephMetadataResponse> {
    PveCall::get(&["cluster", "ceph", "metadata"])
}
/// Reads the part of the status that holds `ceph health detail`.
pub(crate) fn ceph_health() -> PveCall<CephHealthResponse> {
    PveCall::get(&["cluster", "ceph", "status"])
}

// --- A node ---

pub fn node_status(node: &str) -> PveCall<NodeStatusResponse> {
    PveCall::on_node(Method::GET, node, &["status"])
}
/// Shuts the node down. It begins two seconds later, has no task, and needs no quorum.
pub(crate) fn shutdown_node(node: &str) -> PveCall<IgnoredResponse> {
    PveCall::on_node(Method::POST, node, &["status"]).with_param("command", "shutdown")
}
pub fn node_config(node: &str) -> PveCall<NodeConfigResponse> {
    PveCall::on_node(Method::GET, node, &["config"])
}
pub fn node_version(node: &str) -> PveCall<VersionResponse> {
    PveCall::on_node(Method::GET, node, &["version"])
}
/// Lists Proxmox's main packages. The list of all pending packages would need Sys.Modify.
pub(crate) fn package_versions(node: &str) -> PveCall<Vec<PackageRow>> {
    PveCall::on_node(Method::GET, node, &["apt", "versions"])
}
pub fn node_time(node: &str) -> PveCall<NodeTimeResponse> {
    PveCall::on_node(Method::GET, node, &["time"])
}
pub fn node_services(node: &str) -> PveCall<Vec<ServiceRow>> {
    PveCall::on_node(Method::GET, node, &["services"])
}
/// Lists the backups on a storage, as this node sees it.
pub fn storage_backups(node: &str, storage: &str) -> PveCall<Vec<BackupRow>> {
    PveCall::on_node(Method::GET, node, &["storage", storage, "content"]).with_param("content", "backup")
}
/// Reads the guest configuration that is stored in a backup, as text.
pub(crate) fn backup_config(node: &str, volume: &str) -> PveCall<String> {
    PveCall::on_node(Method::GET, node, &["vzdump", "extractconfig"]).with_param("volume", volume)
}
pub fn replication_jobs(node: &str) -> PveCall<Vec<ReplicationJobRow>> {
    PveCall::on_node(Method::GET, node, &["replication"])
}
/// Lists the disks without their health. Proxmox would otherwise run smartctl on each in turn, for up to 10 s.
pub(crate) fn node_disks(node: &str) -> PveCall<Vec<DiskRow>> {
    PveCall::on_node(Method::GET, node, &["disks", "list"]).with_param("skipsmart", 1)
}
/// Runs smartctl on one disk, which wakes it if it sleeps.
pub(crate) fn disk_smart(node: &str, device_path: &str) -> PveCall<SmartResponse> {
    PveCall::on_node(Method::GET, node, &["disks", "smart"]).with_param("disk", device_path)
}
pub(crate) fn zfs_pools(node: &str) -> PveCall<Vec<ZfsPoolRow>> {
    PveCall::on_node(Method::GET, node, &["disks", "zfs"])
}
pub(crate) fn zfs_pool_status(node: &str, pool: &str) -> PveCall<ZfsPoolStatusResponse> {
    PveCall::on_node(Method::GET, node, &["disks", "zfs", pool])
}
/// Lists the configured network interfaces, and whether each exists.
pub(crate) fn node_network(node: &str) -> PveCall<Vec<NetworkRow>> {
    PveCall::on_node(Method::GET, node, &["network"])
}
/// Lists bridges and virtual networks, on both 8.4 and 9.x. Proxmox omits those for which the token lacks the privilege
/// SDN.Audit.
pub(crate) fn node_bridges(node: &str) -> PveCall<Vec<NetworkRow>> {
    node_network(node).with_param("type", "any_bridge")
}
/// Lists the SDN zones as they were last applied.
pub(crate) fn sdn_zones() -> PveCall<Vec<SdnZoneRow>> {
    PveCall::get(&["cluster", "sdn", "zones"]).with_param("running", "1")
}
pub(crate) fn sdn_vnets() -> PveCall<Vec<VnetRow>> {
    PveCall::get(&["cluster", "sdn", "vnets"]).with_param("running", "1")
}
pub(crate) fn sdn_zone_status(node: &str, zone: &str) -> PveCall<Vec<VnetStatusRow>> {
    PveCall::on_node(Method::GET, node, &["sdn", "zones", zone, "content"])
}
/// Lists the storages that guests can use. This request makes the node check each storage.
pub(crate) fn node_storages(node: &str) -> PveCall<Vec<super::wire::StorageStatusRow>> {
    PveCall::on_node(Method::GET, node, &["storage"])
        .with_param("enabled", "1")
        .with_param("content", "images,rootdir,iso,snippets")
}
/// Lists the QEMU machine versions that the node can run.
pub(crate) fn node_machines(node: &str) -> PveCall<Vec<MachineRow>> {
    PveCall::on_node(Method::GET, node, &["capabilities", "qemu", "machines"])
}
/// Lists a node's guests without asking QEMU, so a VM that hangs on its storage does not delay the answer.
pub(crate) fn node_guest_summaries(node: &str, kind: GuestKind) -> PveCall<Vec<GuestRow>> {
    PveCall::on_node(Method::GET, node, &[guest_kind_segment(kind)])
}
/// Lists a node's guests, with QEMU's own status for each running VM.
pub fn node_guests(node: &str, kind: GuestKind) -> PveCall<Vec<GuestRow>> {
    let call = node_guest_summaries(node, kind);
    if kind == GuestKind::Qemu { call.with_param("full", 1) } else { call }
}

// --- A guest ---

/// Reads the configuration that a running guest was started with.
pub(crate) fn guest_running_config(at: GuestOnNode<'_>) -> PveCall<RawGuestConfig> {
    guest_config(at).with_param("current", "1")
}
/// Reads the configuration including pending changes, which the guest's next start applies.
pub fn guest_config(at: GuestOnNode<'_>) -> PveCall<RawGuestConfig> {
    at.guest_call(Method::GET, &["config"])
}
pub(crate) fn guest_firewall_options(at: GuestOnNode<'_>) -> PveCall<FirewallOptionsResponse> {
    at.guest_call(Method::GET, &["firewall", "options"])
}
pub fn guest_status(at: GuestOnNode<'_>) -> PveCall<GuestRow> {
    at.guest_call(Method::GET, &["status", "current"])
}
/// Reads what stands in the way of migrating a guest. On Proxmox 8.x this call exists only for VMs.
pub fn migration_preconditions(at: GuestOnNode<'_>) -> PveCall<PreconditionsResponse> {
    at.guest_call(Method::GET, &["migrate"])
}

/// The options of a VM migration.
#[derive(Debug, Clone, Copy, Default)]
pub struct QemuMigrationOptions<'a> {
    pub target: &'a str,
    /// Migrates live. It must be set for a running guest, or Proxmox answers 500.
    pub online: bool,
    /// Copies the disks that only the source node has.
    pub with_local_disks: bool,
    /// Only on 9.x: migrates the firewall's connection tracking state, so that established connections survive.
    pub conntrack: Option<bool>,
}

/// Starts a VM's migration and returns the task ID. For an HA-managed guest, the task only queues the migration.
pub fn migrate_qemu(node: &str, vmid: u32, how: &QemuMigrationOptions<'_>) -> PveCall<PerlString> {
    GuestOnNode { node, kind: GuestKind::Qemu, vmid }
        .guest_call(Method::POST, &["migrate"])
        .with_param("target", how.target)
        .with_optional_param("online", how.online.then_some(1))
        .with_optional_param("with-local-disks", how.with_local_disks.then_some(1))
        .with_optional_param("with-conntrack-state", how.conntrack.map(u8::from))
}

/// The options of a container migration, which is never live: a running container is shut down, moved and started.
#[derive(Debug, Clone, Copy, Default)]
pub struct LxcMigrationOptions<'a> {
    pub target: &'a str,
    /// Shuts the container down and starts it on the target. It must be set for a running container.
    pub restart: bool,
    /// The seconds that the container gets to shut down.
    pub shutdown_secs_max: u32,
}

pub fn migrate_lxc(node: &str, vmid: u32, how: &LxcMigrationOptions<'_>) -> PveCall<PerlString> {
    GuestOnNode { node, kind: GuestKind::Lxc, vmid }
        .guest_call(Method::POST, &["migrate"])
        .with_param("target", how.target)
        .with_optional_param("restart", how.restart.then_some(1))
        .with_param("timeout", how.shutdown_secs_max)
}

/// Starts a guest. Proxmox answers 200 with a task ID even if the guest is locked or already running; only the task
/// shows the failure.
pub fn start_guest(at: GuestOnNode<'_>) -> PveCall<PerlString> {
    at.guest_call(Method::POST, &["status", "start"])
}
pub fn resume_guest(at: GuestOnNode<'_>) -> PveCall<PerlString> {
    at.guest_call(Method::POST, &["status", "resume"])
}
/// Asks the guest to shut down, without force.
pub fn shutdown_guest(at: GuestOnNode<'_>, secs_max: u32) -> PveCall<PerlString> {
    at.guest_call(Method::POST, &["status", "shutdown"]).with_param("timeout", secs_max)
}
pub(super) const OVERRULE_SHUTDOWN: &str = "overrule-shutdown";
/// Cuts the guest's power, which only a cluster stop with a deadline does. A running shutdown task holds the guest's
/// lock, so the stop fails unless it overrules that task.
pub(crate) fn stop_guest(at: GuestOnNode<'_>, overrules_shutdown: bool) -> PveCall<PerlString> {
    at.guest_call(Method::POST, &["status", "stop"])
        .with_optional_param(OVERRULE_SHUTDOWN, overrules_shutdown.then_some(1))
}

// --- Tasks ---

/// Selects which tasks of a node to list. The request always includes the API parameter `source`, because Proxmox
/// otherwise omits running tasks.
#[derive(Debug, Clone, Copy, Default)]
pub struct TaskFilter {
    pub vmid: Option<u32>,
    /// Lists only tasks that started at or after this Unix time, by the node's clock.
    pub since_secs: Option<i64>,
    pub limit: Option<u32>,
}

pub fn node_tasks(node: &str, filter: &TaskFilter) -> PveCall<Vec<TaskRow>> {
    PveCall::on_node(Method::GET, node, &["tasks"])
        .with_param("source", "all")
        .with_optional_param("vmid", filter.vmid)
        .with_optional_param("since", filter.since_secs)
        .with_optional_param("limit", filter.limit)
}
/// Reads log lines from `start` on; the response's `total` is the number of all lines.
pub fn task_log(upid: &ParsedUpid, start: u32, limit: u32) -> PveCall<Vec<TaskLogRow>> {
    let call = PveCall::on_node(Method::GET, &upid.node, &["tasks", &upid.to_string(), "log"]);
    call.with_param("start", start).with_param("limit", limit)
}
/// Stops a task with a termination signal, then SIGKILL after about five seconds. The caller must check afterwards that
/// it has ended.
pub fn cancel_task(upid: &ParsedUpid) -> PveCall<IgnoredResponse> {
    PveCall::on_node(Method::DELETE, &upid.node, &["tasks", &upid.to_string()])
}
