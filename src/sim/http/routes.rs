//! The table of routes that the simulated API serves, with their parameters, privileges and handlers.
//!
//! It follows Proxmox's API schema parameter by parameter, and `tests/contracts/sim_schema.rs` compares the two. Any
//! other call gets a 501 response, as an unknown call does in Proxmox.

use GuestKind::{Lxc, Qemu};
use ParamType::{Bool, Int, Node, Number, OneOf, Text, Vmid};
use RoutePrivileges::{AnyToken, On};
use pitlane_model::observed::GuestKind;

use super::call::api_index;
use super::params::{ParamSpec, ParamType, optional, required};
use super::route::{RouteHandler, RoutePrivileges, SimRoute};

const SYS_AUDIT: RoutePrivileges = On("/", &["Sys.Audit"]);
const STORAGE_AUDIT: RoutePrivileges = On("/", &["Sys.Audit", "Datastore.Audit"]);
const NODE_AUDIT: RoutePrivileges = On("/nodes/{node}", &["Sys.Audit"]);
const VM_AUDIT: RoutePrivileges = On("/vms/{vmid}", &["VM.Audit"]);
const VM_MIGRATE: RoutePrivileges = On("/vms/{vmid}", &["VM.Migrate"]);
const VM_POWER: RoutePrivileges = On("/vms/{vmid}", &["VM.PowerMgmt"]);

const CEPH_FLAGS: ParamType = OneOf(&[
    "nobackfill",
    "nodeep-scrub",
    "nodown",
    "noin",
    "noout",
    "norebalance",
    "norecover",
    "noscrub",
    "notieragent",
    "noup",
    "pause",
]);
const INTERFACE_TYPES: &[&str] = &[
    "OVSBond",
    "OVSBridge",
    "OVSIntPort",
    "OVSPort",
    "alias",
    "any_bridge",
    "any_local_bridge",
    "bond",
    "bridge",
    "eth",
    "fabric",
    "include_sdn",
    "vlan",
    "vnet",
];
const NON_NEGATIVE: ParamType = Int(Some(0));
const STORAGE_TYPES: ParamType = OneOf(&[
    "btrfs",
    "cephfs",
    "cifs",
    "dir",
    "esxi",
    "iscsi",
    "iscsidirect",
    "lvm",
    "lvmthin",
    "nfs",
    "pbs",
    "rbd",
    "zfs",
    "zfspool",
]);
const MIGRATION_TYPES: ParamType = OneOf(&["secure", "insecure"]);
const SNAPSHOT: &[ParamSpec] = &[optional("current", Bool), optional("snapshot", Text)];
const TARGET: &[ParamSpec] = &[optional("target", Node)];

const fn get_route(
    path: &'static str,
    params: &'static [ParamSpec],
    privileges: RoutePrivileges,
    handler: RouteHandler,
) -> SimRoute {
    SimRoute { method: "GET", path, params, privileges, handler }
}

const fn post_route(
    path: &'static str,
    params: &'static [ParamSpec],
    privileges: RoutePrivileges,
    handler: RouteHandler,
) -> SimRoute {
    SimRoute { method: "POST", path, params, privileges, handler }
}

pub(super) static ROUTES: &[SimRoute] = &[
    get_route("/", &[], AnyToken, |_| Ok(api_index())),
    get_route("/version", &[], AnyToken, |call| call.get_version()),
    get_route("/access/permissions", &[optional("path", Text), optional("userid", Text)], AnyToken, |call| {
        call.get_permissions()
    }),
    get_route("/cluster/status", &[], SYS_AUDIT, |call| call.get_cluster_status()),
    get_route("/cluster/resources", &[optional("type", OneOf(&["vm", "storage", "node", "sdn"]))], AnyToken, |call| {
        call.get_cluster_resources()
    }),
    get_route("/cluster/ha/status/current", &[], SYS_AUDIT, |call| call.get_ha_status()),
    get_route("/cluster/ha/status/manager_status", &[], SYS_AUDIT, |call| call.get_ha_manager_status()),
    get_route("/cluster/ha/resources", &[optional("type", OneOf(&["ct", "vm"]))], SYS_AUDIT, |call| {
        call.get_ha_resources()
    }),
    get_route("/cluster/ha/resources/{sid}", &[], SYS_AUDIT, |call| call.get_ha_resource()),
    get_route(
        "/cluster/ha/rules",
        &[optional("resource", Text), optional("type", OneOf(&["node-affinity", "resource-affinity"]))],
        SYS_AUDIT,
        |call| call.get_ha_rules(),
    ),
    get_route("/cluster/ha/groups", &[], SYS_AUDIT, |call| call.get_ha_groups()),
    get_route("/cluster/backup", &[], SYS_AUDIT, |call| call.get_backup_jobs()),
    get_route("/cluster/ceph/status", &[], STORAGE_AUDIT, |call| call.get_ceph_status()),
    get_route("/cluster/ceph/flags", &[], SYS_AUDIT, |call| call.get_ceph_flags()),
    get_route("/cluster/ceph/flags/{flag}", &[required("flag", CEPH_FLAGS)], SYS_AUDIT, |call| call.get_ceph_flag()),
    SimRoute {
        method: "PUT",
        path: "/cluster/ceph/flags/{flag}",
        params: &[required("flag", CEPH_FLAGS), required("value", Bool)],
        privileges: On("/", &["Sys.Modify"]),
        handler: |call| call.set_ceph_flag(),
    },
    get_route("/cluster/config/nodes", &[], SYS_AUDIT, |call| call.get_config_nodes()),
    get_route("/cluster/config/qdevice", &[], SYS_AUDIT, |call| call.get_qdevice()),
    get_route("/cluster/options", &[], AnyToken, |call| call.get_cluster_options()),
    get_route("/cluster/tasks", &[], AnyToken, |call| call.get_cluster_tasks()),
    get_route("/storage", &[optional("type", STORAGE_TYPES)], AnyToken, |call| call.get_storage_config()),
    get_route("/nodes", &[], AnyToken, |call| call.get_nodes()),
    get_route("/nodes/{node}/status", &[], NODE_AUDIT, |call| call.get_node_status()),
    post_route(
        "/nodes/{node}/status",
        &[required("command", OneOf(&["reboot", "shutdown"]))],
        On("/nodes/{node}", &["Sys.PowerMgmt"]),
        |call| call.shut_down_node(),
    ),
    get_route("/nodes/{node}/version", &[], AnyToken, |call| call.get_version()),
    get_route("/nodes/{node}/time", &[], NODE_AUDIT, |call| call.get_node_time()),
    get_route("/nodes/{node}/services", &[], NODE_AUDIT, |call| call.get_node_services()),
    get_route(
        "/nodes/{node}/disks/list",
        &[
            optional("include-partitions", Bool),
            optional("skipsmart", Bool),
            optional("type", OneOf(&["journal_disks", "unused"])),
        ],
        NODE_AUDIT,
        |call| call.get_node_disks(),
    ),
    get_route("/nodes/{node}/network", &[optional("type", OneOf(INTERFACE_TYPES))], AnyToken, |call| {
        call.get_node_network()
    }),
    get_route(
        "/nodes/{node}/capabilities/qemu/machines",
        &[optional("arch", OneOf(&["x86_64", "aarch64"]))],
        AnyToken,
        |call| call.get_machine_versions(),
    ),
    get_route(
        "/nodes/{node}/storage",
        &[
            optional("content", Text),
            optional("enabled", Bool),
            optional("format", Bool),
            optional("storage", Text),
            optional("target", Node),
        ],
        AnyToken,
        |call| call.get_node_storages(),
    ),
    get_route(
        "/nodes/{node}/storage/{storage}/content",
        &[optional("content", Text), optional("vmid", Vmid)],
        On("/storage/{storage}", &["Datastore.Audit", "Datastore.AllocateSpace"]),
        |call| call.get_storage_content(),
    ),
    get_route("/nodes/{node}/replication", &[optional("guest", Vmid)], AnyToken, |call| call.get_replication_jobs()),
    get_route(
        "/nodes/{node}/tasks",
        &[
            optional("errors", Bool),
            optional("limit", NON_NEGATIVE),
            optional("since", Int(None)),
            optional("source", OneOf(&["archive", "active", "all"])),
            optional("start", NON_NEGATIVE),
            optional("statusfilter", Text),
            optional("typefilter", Text),
            optional("until", Int(None)),
            optional("userfilter", Text),
            optional("vmid", Vmid),
        ],
        AnyToken,
        |call| call.get_node_tasks(),
    ),
    get_route("/nodes/{node}/tasks/{upid}/status", &[], AnyToken, |call| call.get_task_status()),
    get_route(
        "/nodes/{node}/tasks/{upid}/log",
        &[optional("download", Bool), optional("limit", NON_NEGATIVE), optional("start", NON_NEGATIVE)],
        AnyToken,
        |call| call.get_task_log(),
    ),
    SimRoute {
        method: "DELETE",
        path: "/nodes/{node}/tasks/{upid}",
        params: &[],
        privileges: AnyToken,
        handler: |call| call.cancel_task(),
    },
    get_route("/nodes/{node}/ceph/status", &[], STORAGE_AUDIT, |call| call.get_ceph_status()),
    get_route("/nodes/{node}/ceph/osd", &[], STORAGE_AUDIT, |call| call.get_osd_tree()),
    get_route(
        "/nodes/{node}/ceph/cmd-safety",
        &[
            required("action", OneOf(&["stop", "destroy"])),
            required("id", Text),
            required("service", OneOf(&["osd", "mon", "mds"])),
        ],
        SYS_AUDIT,
        |call| call.get_cmd_safety(),
    ),
    get_route("/nodes/{node}/qemu", &[optional("full", Bool)], AnyToken, |call| call.get_guest_list(Qemu)),
    get_route("/nodes/{node}/lxc", &[], AnyToken, |call| call.get_guest_list(Lxc)),
    get_route("/nodes/{node}/qemu/{vmid}/config", SNAPSHOT, VM_AUDIT, |call| call.get_guest_config(Qemu)),
    get_route("/nodes/{node}/lxc/{vmid}/config", SNAPSHOT, VM_AUDIT, |call| call.get_guest_config(Lxc)),
    get_route("/nodes/{node}/qemu/{vmid}/status/current", &[], VM_AUDIT, |call| call.get_guest_status(Qemu)),
    get_route("/nodes/{node}/lxc/{vmid}/status/current", &[], VM_AUDIT, |call| call.get_guest_status(Lxc)),
    get_route("/nodes/{node}/qemu/{vmid}/migrate", TARGET, VM_MIGRATE, |call| call.get_migration_preconditions(Qemu)),
    get_route("/nodes/{node}/lxc/{vmid}/migrate", TARGET, VM_MIGRATE, |call| call.get_migration_preconditions(Lxc)),
    post_route(
        "/nodes/{node}/qemu/{vmid}/migrate",
        &[
            required("target", Node),
            optional("bwlimit", NON_NEGATIVE),
            optional("force", Bool),
            optional("migration_network", Text),
            optional("migration_type", MIGRATION_TYPES),
            optional("online", Bool),
            optional("targetstorage", Text),
            optional("with-conntrack-state", Bool),
            optional("with-local-disks", Bool),
        ],
        VM_MIGRATE,
        |call| call.migrate_guest(Qemu),
    ),
    post_route(
        "/nodes/{node}/lxc/{vmid}/migrate",
        &[
            required("target", Node),
            optional("bwlimit", Number),
            optional("online", Bool),
            optional("restart", Bool),
            optional("target-storage", Text),
            optional("timeout", Int(None)),
        ],
        VM_MIGRATE,
        |call| call.migrate_guest(Lxc),
    ),
    post_route(
        "/nodes/{node}/qemu/{vmid}/status/start",
        &[
            optional("force-cpu", Text),
            optional("machine", Text),
            optional("migratedfrom", Node),
            optional("migration_network", Text),
            optional("migration_type", MIGRATION_TYPES),
            optional("nets-host-mtu", Text),
            optional("skiplock", Bool),
            optional("stateuri", Text),
            optional("targetstorage", Text),
            optional("timeout", NON_NEGATIVE),
            optional("with-conntrack-state", Bool),
        ],
        VM_POWER,
        |call| call.start_guest(Qemu),
    ),
    post_route(
        "/nodes/{node}/lxc/{vmid}/status/start",
        &[optional("debug", Bool), optional("skiplock", Bool)],
        VM_POWER,
        |call| call.start_guest(Lxc),
    ),
    post_route(
        "/nodes/{node}/qemu/{vmid}/status/shutdown",
        &[
            optional("forceStop", Bool),
            optional("keepActive", Bool),
            optional("skiplock", Bool),
            optional("timeout", NON_NEGATIVE),
        ],
        VM_POWER,
        |call| call.shut_down_guest(Qemu),
    ),
    post_route(
        "/nodes/{node}/lxc/{vmid}/status/shutdown",
        &[optional("forceStop", Bool), optional("timeout", NON_NEGATIVE)],
        VM_POWER,
        |call| call.shut_down_guest(Lxc),
    ),
    post_route(
        "/nodes/{node}/qemu/{vmid}/status/resume",
        &[optional("nocheck", Bool), optional("skiplock", Bool)],
        VM_POWER,
        |call| call.resume_guest(Qemu),
    ),
    post_route("/nodes/{node}/lxc/{vmid}/status/resume", &[], VM_POWER, |call| call.resume_guest(Lxc)),
];

/// Returns the route that matches the method and path, with the values of its path parameters.
pub(super) fn find_route(method: &str, path: &[String]) -> Option<(&'static SimRoute, Vec<(&'static str, String)>)> {
    ROUTES.iter().filter(|route| route.method == method).find_map(|route| Some((route, route.match_path(path)?)))
}
