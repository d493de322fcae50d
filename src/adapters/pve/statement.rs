//! All calls of [`calls`], made once each: what the contract tests hold against Proxmox's schema, and what `pitlane calls`
//! tells of Proxmox.
//!
//! It must hold every call: `tests/contracts/reach.rs` compares the names.

use pitlane_model::observed::GuestKind;
use pitlane_model::reach::{self, Effect, System};

use super::calls::{self, GuestAt, LxcMove, QemuMove, TaskFilter};
use super::request::{Call, Parameter};

/// The newest version that the calls are for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Newest {
    Eight,
    Nine,
}

/// A call without the type of its answer.
#[derive(Clone, Debug)]
pub struct Plain {
    /// The function of [`calls`] that made it.
    pub name: &'static str,
    pub method: String,
    pub path: String,
    pub parameters: Vec<Parameter>,
}

impl Plain {
    fn of<T>(name: &'static str, call: Call<T>) -> Self {
        Self { name, method: call.method.to_string(), path: call.path, parameters: call.parameters }
    }
}

macro_rules! plain {
    ($($name:ident($($given:expr),*)),* $(,)?) => {
        vec![$(Plain::of(stringify!($name), calls::$name($($given),*))),*]
    };
}

const NODE: &str = "NODE";
const VMID: u32 = 999_999_999;
const UPID: &str = "UPID:NODE:0000012B:00043B30:6B02228B:qmigrate:100:pitlane@pve!ctl:";

/// Every call with every optional parameter. What an 8.4 node is never sent stands only in those of 9.
pub fn all(newest: Newest) -> Vec<Plain> {
    let nine = newest == Newest::Nine;
    let upid = UPID.parse().expect("the name of a task, see above");
    let qemu = GuestAt { node: NODE, kind: GuestKind::Qemu, vmid: VMID };
    let lxc = GuestAt { node: NODE, kind: GuestKind::Lxc, vmid: VMID };
    let conntrack = nine.then_some(true);
    let (online, with_local_disks) = (true, true);
    let live = QemuMove { target: "pve2", online, with_local_disks, conntrack };
    let restart = LxcMove { target: "pve2", restart: true, shutdown_secs_max: 60 };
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

/// The right that a call needs, as Proxmox's schema and its notes have it.
pub fn needs(name: &str) -> &'static str {
    match name {
        "version" | "permissions" | "node_version" | "node_network" | "node_machines" => {
            "anybody who is logged in"
        }
        "node_bridges" => "anybody; SDN.Audit on /sdn/zones/localnetwork/BRIDGE, or the row is missing",
        "cluster_resources" => {
            "anybody; VM.Audit on /vms/VMID, Sys.Audit on /nodes/NODE, or the row is missing"
        }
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

/// What pitlane can say to Proxmox, its reading of 9.x.
pub fn statement() -> Vec<reach::Call> {
    let vmid = VMID.to_string();
    let upid = UPID.replace(':', "%3A").replace('@', "%40").replace('!', "%21");
    let describe = |call: Plain| {
        let path = call.path.replace(&upid, "UPID").replace(&vmid, "VMID");
        let effect = if call.method == "GET" { Effect::Read } else { Effect::Change };
        let parameters = call.parameters.into_iter().map(|(name, _)| name.to_owned()).collect();
        let path = format!("/api2/json{path}");
        reach::Call {
            parameters,
            ..reach::Call::new(System::Proxmox, call.method, path, effect, needs(call.name))
        }
    };
    let mut all: Vec<reach::Call> = all(Newest::Nine).into_iter().map(describe).collect();
    all.sort();
    all.dedup();
    all
}
