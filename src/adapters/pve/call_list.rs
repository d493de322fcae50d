//! Instantiates each call of [`calls`] once. The contract tests check this list against Proxmox's schema, and `pitlane
//! calls` prints it.
//!
//! It must contain every call; `tests/contracts/call_catalog.rs` compares the names.

use pitlane_model::api::call_catalog::{self, CallEffect, ExternalSystem};
use pitlane_model::observed::GuestKind;

use super::calls::{self, GuestOnNode, LxcMigrationOptions, QemuMigrationOptions, TaskFilter};
use super::request::{CallParameter, PveCall};

/// The newest Proxmox major version that the calls must support.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PveMajorVersion {
    Eight,
    Nine,
}

/// A call without its response type.
#[derive(Clone, Debug)]
pub struct UntypedCall {
    /// The name of the function in [`calls`] that built it.
    pub name: &'static str,
    pub method: String,
    pub path: String,
    pub parameters: Vec<CallParameter>,
    /// The privilege that the call needs according to Proxmox's schema, as `pitlane calls` prints it.
    pub privilege: &'static str,
    pub sends_token: bool,
}

impl UntypedCall {
    fn from_call<T>(name: &'static str, call: PveCall<T>, privilege: &'static str) -> Self {
        Self {
            name,
            method: call.method.to_string(),
            path: call.path,
            parameters: call.parameters,
            privilege,
            sends_token: call.sends_token,
        }
    }
}

/// Builds one call of [`calls`], and records its function's name and the privilege that it needs.
macro_rules! example {
    ($name:ident($($argument:expr),*), $privilege:expr) => {
        UntypedCall::from_call(stringify!($name), calls::$name($($argument),*), $privilege)
    };
}

const AUDIT_CLUSTER: &str = "Sys.Audit on /";
const ANY_USER: &str = "anybody who is logged in";
const AUDIT_NODE: &str = "Sys.Audit on /nodes/NODE";
const AUDIT_GUEST: &str = "VM.Audit on /vms/VMID";
const MIGRATE_GUEST: &str = "VM.Migrate on /vms/VMID";
const POWER_GUEST: &str = "VM.PowerMgmt on /vms/VMID";
const SWITCH_MAINTENANCE: &str = "Sys.Modify on /; only with proxmox.maintenance_api";
const LIST_STORAGES: &str = "anybody; Datastore.Audit on /storage/STORAGE, or the row is missing";
const LIST_GUESTS: &str = "anybody; VM.Audit on /vms/VMID, or the row is missing";
const LIST_NODE_TASKS: &str = "anybody for its own; Sys.Audit on /nodes/NODE for those of others";
const LIST_BACKUPS: &str = "Datastore.Audit on /storage/STORAGE; each backup also Datastore.AllocateSpace there and VM.Backup on /vms/VMID, or it is missing";
const READ_BACKUP: &str =
    "Datastore.AllocateSpace on /storage/STORAGE and VM.Backup on /vms/VMID; not called without them";
const LIST_RESOURCES: &str = "anybody; VM.Audit on /vms/VMID, Sys.Audit on /nodes/NODE, or the row is missing";
const LIST_SDN: &str = "anybody; SDN.Audit on /sdn/zones/ZONE, or the row is missing";
const LIST_BRIDGES: &str = "anybody; SDN.Audit on /sdn/zones/localnetwork/BRIDGE, or the row is missing";

const NODE: &str = "NODE";
const VMID: u32 = 999_999_999;
const UPID: &str = "UPID:NODE:0000012B:00043B30:6B02228B:qmigrate:100:pitlane@pve!ctl:";

/// Returns an example of every call, with all optional parameters set. Calls and parameters that an 8.4 node never gets
/// are included only if `newest_version` is 9.
pub fn example_calls(newest_version: PveMajorVersion) -> Vec<UntypedCall> {
    let nine = newest_version == PveMajorVersion::Nine;
    let upid = UPID.parse().expect("the name of a task, see above");
    let qemu = GuestOnNode { node: NODE, kind: GuestKind::Qemu, vmid: VMID };
    let lxc = GuestOnNode { node: NODE, kind: GuestKind::Lxc, vmid: VMID };
    let conntrack = nine.then_some(true);
    let online = true;
    let with_local_disks = true;
    let live = QemuMigrationOptions { target: "pve2", online, with_local_disks, conntrack };
    let restart = LxcMigrationOptions { target: "pve2", restart: true, shutdown_secs_max: 60 };
    let filter = TaskFilter { vmid: Some(100), since_secs: Some(1), limit: Some(5) };
    let mut all = vec![
        example!(api_version(), ANY_USER),
        example!(cluster_status(), AUDIT_CLUSTER),
        example!(cluster_resources(), LIST_RESOURCES),
        example!(cluster_tasks(), "anybody for its own; Sys.Audit on / for those of others"),
        example!(cluster_members(), AUDIT_CLUSTER),
        example!(qdevice_status(), AUDIT_CLUSTER),
        example!(cluster_options(), AUDIT_CLUSTER),
        example!(cluster_firewall_options(), AUDIT_CLUSTER),
        example!(backup_jobs(), AUDIT_CLUSTER),
        example!(storage_configs(), LIST_STORAGES),
        example!(token_permissions(), ANY_USER),
        example!(realms(), "anybody; only with sign_in.proxmox"),
        example!(
            create_ticket("USER", "PASSWORD", Some("CHALLENGE")),
            "a person's password; only with sign_in.proxmox"
        ),
        example!(user_accounts(), "Sys.Audit on /access/groups; only for doctor, with sign_in.proxmox"),
        example!(user_account("USER"), "Sys.Audit on /access/groups"),
        example!(user_permissions("USER"), "Sys.Audit on /access; only with sign_in.proxmox"),
        example!(ha_manager_status(), AUDIT_CLUSTER),
        example!(ha_current_status(), AUDIT_CLUSTER),
        example!(ha_resources(), AUDIT_CLUSTER),
        example!(ha_groups(), AUDIT_CLUSTER),
        example!(ceph_status(), "Sys.Audit or Datastore.Audit on /"),
        example!(node_ceph_status(NODE), "Sys.Audit or Datastore.Audit on /"),
        example!(ceph_metadata(), "Sys.Audit or Datastore.Audit on /"),
        example!(ceph_health(), "Sys.Audit or Datastore.Audit on /"),
        example!(node_status(NODE), AUDIT_NODE),
        example!(shutdown_node(NODE), "Sys.PowerMgmt on /nodes/NODE"),
        example!(node_config(NODE), AUDIT_CLUSTER),
        example!(node_version(NODE), ANY_USER),
        example!(package_versions(NODE), AUDIT_NODE),
        example!(node_time(NODE), AUDIT_NODE),
        example!(node_services(NODE), AUDIT_NODE),
        example!(storage_backups(NODE, "STORAGE"), LIST_BACKUPS),
        example!(backup_config(NODE, "VOLUME"), READ_BACKUP),
        example!(replication_jobs(NODE), LIST_GUESTS),
        example!(node_disks(NODE), "Sys.Audit on / or on /nodes/NODE"),
        example!(disk_smart(NODE, "/dev/sda"), AUDIT_CLUSTER),
        example!(zfs_pools(NODE), AUDIT_CLUSTER),
        example!(zfs_pool_status(NODE, "POOL"), AUDIT_CLUSTER),
        example!(node_network(NODE), ANY_USER),
        example!(node_bridges(NODE), LIST_BRIDGES),
        example!(sdn_zones(), LIST_SDN),
        example!(sdn_vnets(), LIST_SDN),
        example!(sdn_zone_status(NODE, "ZONE"), "SDN.Audit on /sdn/zones/ZONE"),
        example!(node_machines(NODE), ANY_USER),
        example!(node_storages(NODE), LIST_STORAGES),
        example!(node_tasks(NODE, &filter), LIST_NODE_TASKS),
        example!(task_log(&upid, 0, 50), LIST_NODE_TASKS),
        example!(cancel_task(&upid), "anybody for its own"),
        example!(migrate_qemu(NODE, VMID, &live), MIGRATE_GUEST),
        example!(migrate_lxc(NODE, VMID, &restart), MIGRATE_GUEST),
        example!(migration_preconditions(qemu), MIGRATE_GUEST),
        example!(guest_running_config(qemu), AUDIT_GUEST),
        example!(guest_firewall_options(qemu), AUDIT_GUEST),
    ];
    for guest in [qemu, lxc] {
        all.extend([
            example!(node_guests(guest.node, guest.kind), LIST_GUESTS),
            example!(node_guest_summaries(guest.node, guest.kind), LIST_GUESTS),
            example!(guest_config(guest), AUDIT_GUEST),
            example!(guest_status(guest), AUDIT_GUEST),
            example!(start_guest(guest), POWER_GUEST),
            example!(resume_guest(guest), POWER_GUEST),
            example!(shutdown_guest(guest, 60), POWER_GUEST),
            example!(stop_guest(guest, true), POWER_GUEST),
        ]);
    }
    if nine {
        all.extend([example!(san_status(), AUDIT_CLUSTER), example!(multipath_status(), AUDIT_CLUSTER)]);
        all.push(example!(set_node_maintenance(NODE, true), SWITCH_MAINTENANCE));
        all.push(example!(probe_node_maintenance(NODE), SWITCH_MAINTENANCE));
        all.extend([example!(migration_preconditions(lxc), MIGRATE_GUEST), example!(ha_rules(), AUDIT_CLUSTER)]);
    }
    all
}

/// Returns every call that pitlane can make to Proxmox 9.x.
pub fn list_possible_proxmox_calls() -> Vec<call_catalog::ExternalCall> {
    let vmid = VMID.to_string();
    let upid = UPID.replace(':', "%3A").replace('@', "%40").replace('!', "%21");
    let describe = |call: UntypedCall| {
        let path = call.path.replace(&upid, "UPID").replace(&vmid, "VMID");
        // A call without the token has no privilege to change anything: it checks a password.
        let effect = if call.method == "GET" || !call.sends_token { CallEffect::Read } else { CallEffect::Change };
        let parameters = call.parameters.into_iter().map(|(name, _)| name.to_owned()).collect();
        let path = format!("/api2/json{path}");
        call_catalog::ExternalCall {
            parameters,
            ..call_catalog::ExternalCall::new(ExternalSystem::Proxmox, call.method, path, effect, call.privilege)
        }
    };
    let mut all: Vec<call_catalog::ExternalCall> =
        example_calls(PveMajorVersion::Nine).into_iter().map(describe).collect();
    all.sort();
    all.dedup();
    all
}
