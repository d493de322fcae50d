//! The calls that the simulated API serves: path, parameters, privileges, and where they are executed.
//!
//! The table follows Proxmox's own schema, parameter for parameter; `tests/contracts/sim_schema.rs` holds the two
//! against each other. What is not in this table is answered 501, as an unknown call is.

use GuestKind::{Lxc, Qemu};
use Kind::{Bool, Int, Node, Number, One, Text, Vmid};
use Needs::{Anybody, On};
use pitlane_model::observed::GuestKind;

use super::call::index;
use super::params::{Kind, Param, may, must};
use super::route::{Needs, Route, Serve};

const AUDIT: Needs = On("/", &["Sys.Audit"]);
const STORE: Needs = On("/", &["Sys.Audit", "Datastore.Audit"]);
const NODE: Needs = On("/nodes/{node}", &["Sys.Audit"]);
const SEE: Needs = On("/vms/{vmid}", &["VM.Audit"]);
const MOVE: Needs = On("/vms/{vmid}", &["VM.Migrate"]);
const POWER: Needs = On("/vms/{vmid}", &["VM.PowerMgmt"]);

const FLAGS: Kind = One(&[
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
const INTERFACES: &[&str] = &[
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
const POSITIVE: Kind = Int(Some(0));
const STORAGE_TYPES: Kind = One(&[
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
const SECURITY: Kind = One(&["secure", "insecure"]);
const SNAPSHOT: &[Param] = &[may("current", Bool), may("snapshot", Text)];
const TARGET: &[Param] = &[may("target", Node)];

const fn get(path: &'static str, params: &'static [Param], needs: Needs, serve: Serve) -> Route {
    Route { method: "GET", path, params, needs, serve }
}

const fn post(path: &'static str, params: &'static [Param], needs: Needs, serve: Serve) -> Route {
    Route { method: "POST", path, params, needs, serve }
}

pub(super) static ROUTES: &[Route] = &[
    get("/", &[], Anybody, |_| Ok(index())),
    get("/version", &[], Anybody, |call| call.version()),
    get("/access/permissions", &[may("path", Text), may("userid", Text)], Anybody, |call| call.permissions()),
    get("/cluster/status", &[], AUDIT, |call| call.cluster_status()),
    get("/cluster/resources", &[may("type", One(&["vm", "storage", "node", "sdn"]))], Anybody, |call| {
        call.resources()
    }),
    get("/cluster/ha/status/current", &[], AUDIT, |call| call.ha_current()),
    get("/cluster/ha/status/manager_status", &[], AUDIT, |call| call.ha_manager_status()),
    get("/cluster/ha/resources", &[may("type", One(&["ct", "vm"]))], AUDIT, |call| call.ha_resources()),
    get("/cluster/ha/resources/{sid}", &[], AUDIT, |call| call.ha_resource()),
    get(
        "/cluster/ha/rules",
        &[may("resource", Text), may("type", One(&["node-affinity", "resource-affinity"]))],
        AUDIT,
        |call| call.ha_rules(),
    ),
    get("/cluster/ha/groups", &[], AUDIT, |call| call.ha_groups()),
    get("/cluster/backup", &[], AUDIT, |call| call.backup_jobs()),
    get("/cluster/ceph/status", &[], STORE, |call| call.ceph_status()),
    get("/cluster/ceph/flags", &[], AUDIT, |call| call.ceph_flags()),
    get("/cluster/ceph/flags/{flag}", &[must("flag", FLAGS)], AUDIT, |call| call.ceph_flag()),
    Route {
        method: "PUT",
        path: "/cluster/ceph/flags/{flag}",
        params: &[must("flag", FLAGS), must("value", Bool)],
        needs: On("/", &["Sys.Modify"]),
        serve: |call| call.set_ceph_flag(),
    },
    get("/cluster/config/nodes", &[], AUDIT, |call| call.members()),
    get("/cluster/config/qdevice", &[], AUDIT, |call| call.qdevice()),
    get("/cluster/options", &[], Anybody, |call| call.options()),
    get("/cluster/tasks", &[], Anybody, |call| call.cluster_tasks()),
    get("/storage", &[may("type", STORAGE_TYPES)], Anybody, |call| call.storages()),
    get("/nodes", &[], Anybody, |call| call.nodes()),
    get("/nodes/{node}/status", &[], NODE, |call| call.node_status()),
    post(
        "/nodes/{node}/status",
        &[must("command", One(&["reboot", "shutdown"]))],
        On("/nodes/{node}", &["Sys.PowerMgmt"]),
        |call| call.node_power(),
    ),
    get("/nodes/{node}/version", &[], Anybody, |call| call.version()),
    get("/nodes/{node}/time", &[], NODE, |call| call.node_time()),
    get("/nodes/{node}/services", &[], NODE, |call| call.node_services()),
    get(
        "/nodes/{node}/disks/list",
        &[
            may("include-partitions", Bool),
            may("skipsmart", Bool),
            may("type", One(&["journal_disks", "unused"])),
        ],
        NODE,
        |call| call.node_disks(),
    ),
    get("/nodes/{node}/network", &[may("type", One(INTERFACES))], Anybody, |call| call.node_network()),
    get(
        "/nodes/{node}/capabilities/qemu/machines",
        &[may("arch", One(&["x86_64", "aarch64"]))],
        Anybody,
        |call| call.node_machines(),
    ),
    get(
        "/nodes/{node}/storage",
        &[
            may("content", Text),
            may("enabled", Bool),
            may("format", Bool),
            may("storage", Text),
            may("target", Node),
        ],
        Anybody,
        |call| call.node_storages(),
    ),
    get(
        "/nodes/{node}/storage/{storage}/content",
        &[may("content", Text), may("vmid", Vmid)],
        On("/storage/{storage}", &["Datastore.Audit", "Datastore.AllocateSpace"]),
        |call| call.storage_content(),
    ),
    get("/nodes/{node}/replication", &[may("guest", Vmid)], Anybody, |call| call.replication()),
    get(
        "/nodes/{node}/tasks",
        &[
            may("errors", Bool),
            may("limit", POSITIVE),
            may("since", Int(None)),
            may("source", One(&["archive", "active", "all"])),
            may("start", POSITIVE),
            may("statusfilter", Text),
            may("typefilter", Text),
            may("until", Int(None)),
            may("userfilter", Text),
            may("vmid", Vmid),
        ],
        Anybody,
        |call| call.node_tasks(),
    ),
    get("/nodes/{node}/tasks/{upid}/status", &[], Anybody, |call| call.task_status()),
    get(
        "/nodes/{node}/tasks/{upid}/log",
        &[may("download", Bool), may("limit", POSITIVE), may("start", POSITIVE)],
        Anybody,
        |call| call.task_log(),
    ),
    Route {
        method: "DELETE",
        path: "/nodes/{node}/tasks/{upid}",
        params: &[],
        needs: Anybody,
        serve: |call| call.task_stop(),
    },
    get("/nodes/{node}/ceph/status", &[], STORE, |call| call.ceph_status()),
    get("/nodes/{node}/ceph/osd", &[], STORE, |call| call.osd_tree()),
    get(
        "/nodes/{node}/ceph/cmd-safety",
        &[
            must("action", One(&["stop", "destroy"])),
            must("id", Text),
            must("service", One(&["osd", "mon", "mds"])),
        ],
        AUDIT,
        |call| call.cmd_safety(),
    ),
    get("/nodes/{node}/qemu", &[may("full", Bool)], Anybody, |call| call.guests(Qemu)),
    get("/nodes/{node}/lxc", &[], Anybody, |call| call.guests(Lxc)),
    get("/nodes/{node}/qemu/{vmid}/config", SNAPSHOT, SEE, |call| call.config(Qemu)),
    get("/nodes/{node}/lxc/{vmid}/config", SNAPSHOT, SEE, |call| call.config(Lxc)),
    get("/nodes/{node}/qemu/{vmid}/status/current", &[], SEE, |call| call.current(Qemu)),
    get("/nodes/{node}/lxc/{vmid}/status/current", &[], SEE, |call| call.current(Lxc)),
    get("/nodes/{node}/qemu/{vmid}/migrate", TARGET, MOVE, |call| call.preconditions(Qemu)),
    get("/nodes/{node}/lxc/{vmid}/migrate", TARGET, MOVE, |call| call.preconditions(Lxc)),
    post(
        "/nodes/{node}/qemu/{vmid}/migrate",
        &[
            must("target", Node),
            may("bwlimit", POSITIVE),
            may("force", Bool),
            may("migration_network", Text),
            may("migration_type", SECURITY),
            may("online", Bool),
            may("targetstorage", Text),
            may("with-conntrack-state", Bool),
            may("with-local-disks", Bool),
        ],
        MOVE,
        |call| call.migrate(Qemu),
    ),
    post(
        "/nodes/{node}/lxc/{vmid}/migrate",
        &[
            must("target", Node),
            may("bwlimit", Number),
            may("online", Bool),
            may("restart", Bool),
            may("target-storage", Text),
            may("timeout", Int(None)),
        ],
        MOVE,
        |call| call.migrate(Lxc),
    ),
    post(
        "/nodes/{node}/qemu/{vmid}/status/start",
        &[
            may("force-cpu", Text),
            may("machine", Text),
            may("migratedfrom", Node),
            may("migration_network", Text),
            may("migration_type", SECURITY),
            may("nets-host-mtu", Text),
            may("skiplock", Bool),
            may("stateuri", Text),
            may("targetstorage", Text),
            may("timeout", POSITIVE),
            may("with-conntrack-state", Bool),
        ],
        POWER,
        |call| call.start(Qemu),
    ),
    post(
        "/nodes/{node}/lxc/{vmid}/status/start",
        &[may("debug", Bool), may("skiplock", Bool)],
        POWER,
        |call| call.start(Lxc),
    ),
    post(
        "/nodes/{node}/qemu/{vmid}/status/shutdown",
        &[may("forceStop", Bool), may("keepActive", Bool), may("skiplock", Bool), may("timeout", POSITIVE)],
        POWER,
        |call| call.shutdown(Qemu),
    ),
    post(
        "/nodes/{node}/lxc/{vmid}/status/shutdown",
        &[may("forceStop", Bool), may("timeout", POSITIVE)],
        POWER,
        |call| call.shutdown(Lxc),
    ),
    post(
        "/nodes/{node}/qemu/{vmid}/status/resume",
        &[may("nocheck", Bool), may("skiplock", Bool)],
        POWER,
        |call| call.resume(Qemu),
    ),
    post("/nodes/{node}/lxc/{vmid}/status/resume", &[], POWER, |call| call.resume(Lxc)),
];

/// The route for a path, and what stands in its `{name}`s.
pub(super) fn find(method: &str, path: &[String]) -> Option<(&'static Route, Vec<(&'static str, String)>)> {
    ROUTES.iter().filter(|route| route.method == method).find_map(|route| Some((route, route.fit(path)?)))
}
