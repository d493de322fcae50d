//! Instantiates each call of [`calls`] once. The contract tests check this list against Proxmox's schema, and `pitlane
//! calls` prints it.
//!
//! It must contain every call; `tests/contracts/call_catalog.rs` compares the names.

use pitlane_model::call_catalog::{self, CallEffect, ExternalSystem};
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
}

impl UntypedCall {
    fn from_call<T>(name: &'static str, call: PveCall<T>) -> Self {
        Self { name, method: call.method.to_string(), path: call.path, parameters: call.parameters }
    }
}

macro_rules! plain {
    ($($name:ident($($given:expr),*)),* $(,)?) => {
        vec![$(UntypedCall::from_call(stringify!($name), calls::$name($($given),*))),*]
    };
}

const NODE: &str = "NODE";
const VMID: u32 = 999_999_999;
const UPID: &str = "UPID:NODE:0000012B:00043B30:6B02228B:qmigrate:100:pitlane@pve!ctl:";

/// Returns every call with every optional parameter. Calls and parameters that are never sent to an 8.4 node appear
/// only for version 9.
pub fn example_calls(newest: PveMajorVersion) -> Vec<UntypedCall> {
    let nine = newest == PveMajorVersion::Nine;
    let upid = UPID.parse().expect("the name of a task, see above");
    let qemu = GuestOnNode { node: NODE, kind: GuestKind::Qemu, vmid: VMID };
    let lxc = GuestOnNode { node: NODE, kind: GuestKind::Lxc, vmid: VMID };
    let conntrack = nine.then_some(true);
    let (online, with_local_disks) = (true, true);
    let live = QemuMigrationOptions { target: "pve2", online, with_local_disks, conntrack };
    let restart = LxcMigrationOptions { target: "pve2", restart: true, shutdown_secs_max: 60 };
    let filter = TaskFilter { active_only: false, vmid: Some(100), since_secs: Some(1), limit: Some(5) };
    let active = TaskFilter { active_only: true, ..filter };
    let mut all = plain![
        version(),
        cluster_status(),
        cluster_resources(),
        cluster_tasks(),
        cluster_members(),
        qdevice(),
        cluster_options(),
        backup_jobs(),
        storages(),
        permissions(),
        ha_manager_status(),
        ha_resources(),
        ha_groups(),
        ceph_status(),
        node_status(NODE),
        node_version(NODE),
        node_time(NODE),
        node_services(NODE),
        backups(NODE, "STORAGE"),
        replication_jobs(NODE),
        node_disks(NODE),
        node_network(NODE),
        node_bridges(NODE),
        node_machines(NODE),
        node_storages(NODE),
        tasks(NODE, &filter),
        tasks(NODE, &active),
        task_log(&upid, 0, 50),
        cancel_task(&upid),
        migrate_qemu(NODE, VMID, &live),
        migrate_lxc(NODE, VMID, &restart),
        preconditions(qemu),
        guest_running_config(qemu),
    ];
    for at in [qemu, lxc] {
        all.extend(plain![
            guests(at.node, at.kind),
            guest_config(at),
            guest_current(at),
            start(at),
            resume(at),
            shutdown(at, 60),
        ]);
    }
    if nine {
        all.extend(plain![preconditions(lxc), ha_rules()]);
    }
    all
}

/// Returns the privilege that a call needs, according to Proxmox's schema. `name` is the name of its function in
/// [`calls`].
pub fn required_privilege(name: &str) -> &'static str {
    match name {
        "version" | "permissions" | "node_version" | "node_network" | "node_machines" => "anybody who is logged in",
        "node_bridges" => "anybody; SDN.Audit on /sdn/zones/localnetwork/BRIDGE, or the row is missing",
        "cluster_resources" => "anybody; VM.Audit on /vms/VMID, Sys.Audit on /nodes/NODE, or the row is missing",
        "storages" | "node_storages" => "anybody; Datastore.Audit on /storage/STORAGE, or the row is missing",
        "backups" => {
            "Datastore.Audit on /storage/STORAGE; each backup also Datastore.AllocateSpace there and VM.Backup on /vms/VMID, or it is missing"
        }
        "backup_jobs" => "Sys.Audit on /",
        "ceph_status" => "Sys.Audit or Datastore.Audit on /",
        "node_status" | "node_time" | "node_services" => "Sys.Audit on /nodes/NODE",
        "node_disks" => "Sys.Audit on / or on /nodes/NODE",
        "replication_jobs" | "guests" => "anybody; VM.Audit on /vms/VMID, or the row is missing",
        "guest_config" | "guest_running_config" | "guest_current" => "VM.Audit on /vms/VMID",
        "preconditions" | "migrate_qemu" | "migrate_lxc" => "VM.Migrate on /vms/VMID",
        "start" | "resume" | "shutdown" => "VM.PowerMgmt on /vms/VMID",
        "tasks" | "task_log" => "anybody for its own; Sys.Audit on /nodes/NODE for those of others",
        "cluster_tasks" => "anybody for its own; Sys.Audit on / for those of others",
        "cancel_task" => "anybody for its own",
        _ => "Sys.Audit on /",
    }
}

/// Returns every call that pitlane can make to Proxmox 9.x.
pub fn list_calls() -> Vec<call_catalog::ExternalCall> {
    let vmid = VMID.to_string();
    let upid = UPID.replace(':', "%3A").replace('@', "%40").replace('!', "%21");
    let describe = |call: UntypedCall| {
        let path = call.path.replace(&upid, "UPID").replace(&vmid, "VMID");
        let effect = if call.method == "GET" { CallEffect::Read } else { CallEffect::Change };
        let parameters = call.parameters.into_iter().map(|(name, _)| name.to_owned()).collect();
        let path = format!("/api2/json{path}");
        call_catalog::ExternalCall {
            parameters,
            ..call_catalog::ExternalCall::new(
                ExternalSystem::Proxmox,
                call.method,
                path,
                effect,
                required_privilege(call.name),
            )
        }
    };
    let mut all: Vec<call_catalog::ExternalCall> =
        example_calls(PveMajorVersion::Nine).into_iter().map(describe).collect();
    all.sort();
    all.dedup();
    all
}
