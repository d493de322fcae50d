//! The table of routes that the simulated API serves, with their parameters, privileges and handlers.
//!
//! It follows Proxmox's API schema parameter by parameter, and `tests/contracts/sim_schema.rs` compares the two. Any
//! other call gets a 501 response, as an unknown call does in Proxmox.

use GuestKind::{Lxc, Qemu};
use ParamType::{Bool, Int, Node, Number, OneOf, Text, Vmid};
use RoutePrivileges::{AnyToken, On, World};
use pitlane_model::observed::GuestKind;

use super::call::api_index_response;
use super::params::{ParamSpec, ParamType, optional_param, required_param};
use super::route::{RouteHandler, RoutePrivileges, SimRoute};

/// Only newer nodes have this route.
pub(super) const MAINTENANCE_PATH: &str = "/nodes/{node}/maintenance";

const NODE_OPTIONS: ParamType = OneOf(&[
    "acme",
    "acmedomain0",
    "acmedomain1",
    "acmedomain2",
    "acmedomain3",
    "acmedomain4",
    "acmedomain5",
    "ballooning-target",
    "description",
    "location",
    "startall-onboot-delay",
    "wakeonlan",
]);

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
    "nvmeof",
    "pbs",
    "rbd",
    "zfs",
    "zfspool",
]);
const MIGRATION_TYPES: ParamType = OneOf(&["secure", "insecure"]);
const SNAPSHOT: &[ParamSpec] = &[optional_param("current", Bool), optional_param("snapshot", Text)];
const TARGET: &[ParamSpec] = &[optional_param("target", Node)];

const fn route_for_get(
    path: &'static str,
    params: &'static [ParamSpec],
    privileges: RoutePrivileges,
    handler: RouteHandler,
) -> SimRoute {
    SimRoute { method: "GET", path, params, privileges, handler }
}

const fn route_for_post(
    path: &'static str,
    params: &'static [ParamSpec],
    privileges: RoutePrivileges,
    handler: RouteHandler,
) -> SimRoute {
    SimRoute { method: "POST", path, params, privileges, handler }
}

pub(super) static ROUTES: &[SimRoute] = &[
    route_for_get("/", &[], AnyToken, |_| Ok(api_index_response())),
    route_for_get("/version", &[], AnyToken, |call| call.get_version()),
    route_for_get(
        "/access/permissions",
        &[optional_param("path", Text), optional_param("userid", Text)],
        AnyToken,
        |call| call.get_permissions(),
    ),
    route_for_get("/access/domains", &[], World, |call| call.get_realms()),
    route_for_get(
        "/access/users",
        &[optional_param("enabled", Bool), optional_param("full", Bool)],
        AnyToken,
        |call| call.get_accounts(),
    ),
    route_for_get("/access/users/{userid}", &[], On("/access/groups", &["User.Modify", "Sys.Audit"]), |call| {
        call.get_account()
    }),
    route_for_post(
        "/access/ticket",
        &[
            required_param("username", Text),
            required_param("password", Text),
            optional_param("realm", Text),
            optional_param("otp", Text),
            optional_param("path", Text),
            optional_param("privs", Text),
            optional_param("new-format", Bool),
            optional_param("tfa-challenge", Text),
        ],
        World,
        |call| call.create_ticket(),
    ),
    route_for_get("/cluster/status", &[], SYS_AUDIT, |call| call.get_cluster_status()),
    route_for_get(
        "/cluster/resources",
        &[optional_param("type", OneOf(&["vm", "storage", "node", "sdn"]))],
        AnyToken,
        |call| call.get_cluster_resources(),
    ),
    route_for_get("/cluster/ha/status/current", &[], SYS_AUDIT, |call| call.get_ha_status()),
    route_for_get("/cluster/ha/status/manager_status", &[], SYS_AUDIT, |call| call.get_ha_manager_status()),
    route_for_get("/cluster/ha/resources", &[optional_param("type", OneOf(&["ct", "vm"]))], SYS_AUDIT, |call| {
        call.get_ha_resources()
    }),
    route_for_get("/cluster/ha/resources/{sid}", &[], SYS_AUDIT, |call| call.get_ha_resource()),
    route_for_get(
        "/cluster/ha/rules",
        &[optional_param("resource", Text), optional_param("type", OneOf(&["node-affinity", "resource-affinity"]))],
        SYS_AUDIT,
        |call| call.get_ha_rules(),
    ),
    route_for_get("/cluster/ha/groups", &[], SYS_AUDIT, |call| call.get_ha_groups()),
    route_for_get("/cluster/backup", &[], SYS_AUDIT, |call| call.get_backup_jobs()),
    route_for_get(
        "/cluster/ceph/metadata",
        &[optional_param("scope", OneOf(&["all", "versions"]))],
        STORAGE_AUDIT,
        |call| call.get_ceph_metadata(),
    ),
    route_for_get("/cluster/ceph/status", &[], STORAGE_AUDIT, |call| call.get_ceph_status()),
    route_for_get("/cluster/ceph/flags", &[], SYS_AUDIT, |call| call.get_ceph_flags()),
    route_for_get("/cluster/ceph/flags/{flag}", &[required_param("flag", CEPH_FLAGS)], SYS_AUDIT, |call| {
        call.get_ceph_flag()
    }),
    SimRoute {
        method: "PUT",
        path: "/cluster/ceph/flags/{flag}",
        params: &[required_param("flag", CEPH_FLAGS), required_param("value", Bool)],
        privileges: On("/", &["Sys.Modify"]),
        handler: |call| call.set_ceph_flag(),
    },
    route_for_get("/cluster/config/nodes", &[], SYS_AUDIT, |call| call.get_config_nodes()),
    route_for_get("/cluster/config/qdevice", &[], SYS_AUDIT, |call| call.get_qdevice()),
    route_for_get("/cluster/options", &[], AnyToken, |call| call.get_cluster_options()),
    route_for_get("/cluster/firewall/options", &[], SYS_AUDIT, |call| call.get_firewall_options()),
    route_for_get("/cluster/tasks", &[], AnyToken, |call| call.get_cluster_tasks()),
    route_for_get("/storage", &[optional_param("type", STORAGE_TYPES)], AnyToken, |call| call.get_storage_config()),
    route_for_get("/nodes", &[], AnyToken, |call| call.get_nodes()),
    route_for_get("/nodes/{node}/apt/versions", &[], NODE_AUDIT, |call| call.get_package_versions()),
    route_for_get("/nodes/{node}/status", &[], NODE_AUDIT, |call| call.get_node_status()),
    route_for_post(
        "/nodes/{node}/status",
        &[required_param("command", OneOf(&["reboot", "shutdown"]))],
        On("/nodes/{node}", &["Sys.PowerMgmt"]),
        |call| call.shut_down_node(),
    ),
    SimRoute {
        method: "PUT",
        path: MAINTENANCE_PATH,
        params: &[required_param("maintenance-mode", OneOf(&["enable", "disable"]))],
        privileges: On("/", &["Sys.Modify"]),
        handler: |call| call.set_node_maintenance(),
    },
    route_for_get("/nodes/{node}/version", &[], AnyToken, |call| call.get_version()),
    route_for_get("/nodes/{node}/config", &[optional_param("property", NODE_OPTIONS)], SYS_AUDIT, |call| {
        call.get_node_config()
    }),
    route_for_get("/nodes/{node}/time", &[], NODE_AUDIT, |call| call.get_node_time()),
    route_for_get("/nodes/{node}/services", &[], NODE_AUDIT, |call| call.get_node_services()),
    route_for_get(
        "/nodes/{node}/disks/list",
        &[
            optional_param("include-partitions", Bool),
            optional_param("skipsmart", Bool),
            optional_param("type", OneOf(&["journal_disks", "unused"])),
        ],
        NODE_AUDIT,
        |call| call.get_node_disks(),
    ),
    route_for_get(
        "/nodes/{node}/disks/smart",
        &[required_param("disk", Text), optional_param("healthonly", Bool)],
        SYS_AUDIT,
        |call| call.get_disk_smart(),
    ),
    route_for_get("/nodes/{node}/disks/zfs", &[], SYS_AUDIT, |call| call.get_zfs_pools()),
    route_for_get("/nodes/{node}/disks/zfs/{name}", &[], SYS_AUDIT, |call| call.get_zfs_pool_status()),
    route_for_get("/nodes/{node}/network", &[optional_param("type", OneOf(INTERFACE_TYPES))], AnyToken, |call| {
        call.get_node_network()
    }),
    route_for_get(
        "/nodes/{node}/capabilities/qemu/machines",
        &[optional_param("arch", OneOf(&["x86_64", "aarch64"]))],
        AnyToken,
        |call| call.get_qemu_machine_versions(),
    ),
    route_for_get(
        "/nodes/{node}/storage",
        &[
            optional_param("content", Text),
            optional_param("enabled", Bool),
            optional_param("format", Bool),
            optional_param("storage", Text),
            optional_param("target", Node),
        ],
        AnyToken,
        |call| call.get_node_storages(),
    ),
    route_for_get(
        "/nodes/{node}/storage/{storage}/content",
        &[optional_param("content", Text), optional_param("vmid", Vmid)],
        On("/storage/{storage}", &["Datastore.Audit", "Datastore.AllocateSpace"]),
        |call| call.get_storage_content(),
    ),
    route_for_get("/nodes/{node}/vzdump/extractconfig", &[required_param("volume", Text)], AnyToken, |call| {
        call.get_backup_config()
    }),
    route_for_get("/nodes/{node}/replication", &[optional_param("guest", Vmid)], AnyToken, |call| {
        call.get_replication_jobs()
    }),
    route_for_get(
        "/nodes/{node}/tasks",
        &[
            optional_param("errors", Bool),
            optional_param("limit", NON_NEGATIVE),
            optional_param("since", Int(None)),
            optional_param("source", OneOf(&["archive", "active", "all"])),
            optional_param("start", NON_NEGATIVE),
            optional_param("statusfilter", Text),
            optional_param("typefilter", Text),
            optional_param("until", Int(None)),
            optional_param("userfilter", Text),
            optional_param("vmid", Vmid),
        ],
        AnyToken,
        |call| call.get_node_tasks(),
    ),
    route_for_get("/nodes/{node}/tasks/{upid}/status", &[], AnyToken, |call| call.get_task_status()),
    route_for_get(
        "/nodes/{node}/tasks/{upid}/log",
        &[
            optional_param("download", Bool),
            optional_param("limit", NON_NEGATIVE),
            optional_param("start", NON_NEGATIVE),
        ],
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
    route_for_get("/nodes/{node}/ceph/status", &[], STORAGE_AUDIT, |call| call.get_ceph_status()),
    route_for_get("/nodes/{node}/ceph/osd", &[], STORAGE_AUDIT, |call| call.get_osd_tree()),
    route_for_get(
        "/nodes/{node}/ceph/cmd-safety",
        &[
            required_param("action", OneOf(&["stop", "destroy"])),
            required_param("id", Text),
            required_param("service", OneOf(&["osd", "mon", "mds"])),
        ],
        SYS_AUDIT,
        |call| call.get_ceph_command_safety(),
    ),
    route_for_get("/nodes/{node}/qemu", &[optional_param("full", Bool)], AnyToken, |call| call.get_guest_list(Qemu)),
    route_for_get("/nodes/{node}/lxc", &[], AnyToken, |call| call.get_guest_list(Lxc)),
    route_for_get("/nodes/{node}/qemu/{vmid}/config", SNAPSHOT, VM_AUDIT, |call| call.get_guest_config(Qemu)),
    route_for_get("/nodes/{node}/lxc/{vmid}/config", SNAPSHOT, VM_AUDIT, |call| call.get_guest_config(Lxc)),
    route_for_get("/nodes/{node}/qemu/{vmid}/firewall/options", &[], VM_AUDIT, |call| call.get_firewall_options()),
    route_for_get("/nodes/{node}/qemu/{vmid}/status/current", &[], VM_AUDIT, |call| call.get_guest_status(Qemu)),
    route_for_get("/nodes/{node}/lxc/{vmid}/status/current", &[], VM_AUDIT, |call| call.get_guest_status(Lxc)),
    route_for_get("/nodes/{node}/qemu/{vmid}/migrate", TARGET, VM_MIGRATE, |call| {
        call.get_migration_preconditions(Qemu)
    }),
    route_for_get("/nodes/{node}/lxc/{vmid}/migrate", TARGET, VM_MIGRATE, |call| call.get_migration_preconditions(Lxc)),
    route_for_post(
        "/nodes/{node}/qemu/{vmid}/migrate",
        &[
            required_param("target", Node),
            optional_param("bwlimit", NON_NEGATIVE),
            optional_param("force", Bool),
            optional_param("migration_network", Text),
            optional_param("migration_type", MIGRATION_TYPES),
            optional_param("online", Bool),
            optional_param("targetstorage", Text),
            optional_param("with-conntrack-state", Bool),
            optional_param("with-local-disks", Bool),
        ],
        VM_MIGRATE,
        |call| call.migrate_guest(Qemu),
    ),
    route_for_post(
        "/nodes/{node}/lxc/{vmid}/migrate",
        &[
            required_param("target", Node),
            optional_param("bwlimit", Number),
            optional_param("online", Bool),
            optional_param("restart", Bool),
            optional_param("target-storage", Text),
            optional_param("timeout", Int(None)),
        ],
        VM_MIGRATE,
        |call| call.migrate_guest(Lxc),
    ),
    route_for_post(
        "/nodes/{node}/qemu/{vmid}/status/start",
        &[
            optional_param("force-cpu", Text),
            optional_param("machine", Text),
            optional_param("migratedfrom", Node),
            optional_param("migration_network", Text),
            optional_param("migration_type", MIGRATION_TYPES),
            optional_param("nets-host-mtu", Text),
            optional_param("skiplock", Bool),
            optional_param("stateuri", Text),
            optional_param("targetstorage", Text),
            optional_param("timeout", NON_NEGATIVE),
            optional_param("with-conntrack-state", Bool),
        ],
        VM_POWER,
        |call| call.start_guest(Qemu),
    ),
    route_for_post(
        "/nodes/{node}/lxc/{vmid}/status/start",
        &[optional_param("debug", Bool), optional_param("skiplock", Bool)],
        VM_POWER,
        |call| call.start_guest(Lxc),
    ),
    route_for_post(
        "/nodes/{node}/qemu/{vmid}/status/shutdown",
        &[
            optional_param("forceStop", Bool),
            optional_param("keepActive", Bool),
            optional_param("skiplock", Bool),
            optional_param("timeout", NON_NEGATIVE),
        ],
        VM_POWER,
        |call| call.shut_down_guest(Qemu),
    ),
    route_for_post(
        "/nodes/{node}/lxc/{vmid}/status/shutdown",
        &[optional_param("forceStop", Bool), optional_param("timeout", NON_NEGATIVE)],
        VM_POWER,
        |call| call.shut_down_guest(Lxc),
    ),
    route_for_post(
        "/nodes/{node}/qemu/{vmid}/status/stop",
        &[
            optional_param("keepActive", Bool),
            optional_param("migratedfrom", Node),
            optional_param("overrule-shutdown", Bool),
            optional_param("skiplock", Bool),
            optional_param("timeout", NON_NEGATIVE),
        ],
        VM_POWER,
        |call| call.force_guest_off(Qemu),
    ),
    route_for_post(
        "/nodes/{node}/lxc/{vmid}/status/stop",
        &[optional_param("overrule-shutdown", Bool), optional_param("skiplock", Bool)],
        VM_POWER,
        |call| call.force_guest_off(Lxc),
    ),
    route_for_post(
        "/nodes/{node}/qemu/{vmid}/status/resume",
        &[optional_param("nocheck", Bool), optional_param("skiplock", Bool)],
        VM_POWER,
        |call| call.resume_guest(Qemu),
    ),
    route_for_post("/nodes/{node}/lxc/{vmid}/status/resume", &[], VM_POWER, |call| call.resume_guest(Lxc)),
];

/// Returns the route that matches the method and path, with the values of its path parameters.
pub(super) fn find_route_with_path_params(
    method: &str,
    path: &[String],
) -> Option<(&'static SimRoute, Vec<(&'static str, String)>)> {
    ROUTES
        .iter()
        .filter(|route| route.method == method)
        .find_map(|route| Some((route, route.path_params_if_matching(path)?)))
}
