//! Compares the simulated Proxmox API with recordings of a real cluster: JSON fields, their types and error messages
//! must match. Each accepted difference is listed here with its reason, and must be removed from the list once it is
//! gone.

use std::collections::{BTreeMap, BTreeSet};

use pitlane::model::ids::GuestId;
use pitlane::model::observed::ReplicationJob;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{SimGuest, SimRunState};
use serde_json::Value;

use crate::contracts::sim_shape::{ResponseShape, RowClassifier};
use crate::contracts::sim_world::{ApiLab, PveRecording, load_recordings, recorded_cluster};

/// Accepted differences between the simulated API and the recordings, each with the reason why it does not affect a
/// client.
const ACCEPTED_DIFFERENCES: &[(&str, &str)] = &[
    ("/nodes/{node}/lxc missing data[stopped].tags", TAGS_REASON),
    ("/nodes/{node}/lxc/{vmid}/status/current missing data.tags", TAGS_REASON),
    ("/nodes/{node}/qemu extra data[stopped].lock", "no locked guest was off when a node was asked for its list"),
    (
        "/nodes/{node}/qemu/{vmid}/status/current extra data.diskwrite",
        "it comes from QEMU's block statistics, which these recordings lack",
    ),
    ("/nodes/{node}/ceph/status missing data.pgmap.unknown_pgs_ratio", "recorded a minute after Ceph was made"),
    ("/nodes/{node}/disks/list data[].osdid-list: array, seen as {\"null\"}", DISKS_REASON),
    ("/nodes/{node}/disks/list data[].wearout: number, seen as {\"string\"}", DISKS_REASON),
    (
        "/nodes/{node}/qemu/{vmid}/migrate extra data.not_allowed_nodes{}.blocking-ha-resources",
        "recorded with pve-ha-manager 5.2.0, which names no node rule there; ha_rule_sets.rs has the answers of the released code",
    ),
    ("/storage missing data[].path", "directories have a path; most of the world's storages are RBD and LVM"),
    ("/storage extra data[].server", BACKUP_SERVER_REASON),
    ("/storage extra data[].datastore", BACKUP_SERVER_REASON),
];
const BACKUP_SERVER_REASON: &str = "the lab had no backup server; Proxmox's configuration names it so";
const DISKS_REASON: &str =
    "recorded of a virtual disk without an OSD, which wears not; the world's disks are SSDs with OSDs";
const TAGS_REASON: &str = "the world's guests have no tags";

/// Replaces the names and ids in a path with placeholders such as `{node}`, so that the result identifies the API call.
fn path_template(path: &str) -> String {
    let mut parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    if parts.first() == Some(&"nodes") && parts.len() > 1 {
        parts[1] = "{node}";
        if matches!(parts.get(2), Some(&"qemu" | &"lxc")) && parts.len() > 3 {
            parts[3] = "{vmid}";
        }
        if parts.get(2) == Some(&"storage") && parts.len() > 3 {
            parts[3] = "{storage}";
        }
        if parts.get(2) == Some(&"tasks") && parts.len() > 3 {
            parts[3] = "{upid}";
        }
    }
    if parts.starts_with(&["cluster", "ha", "resources"]) && parts.len() > 3 {
        parts[3] = "{sid}";
    }
    if parts.starts_with(&["cluster", "ceph", "flags"]) && parts.len() > 3 {
        parts[3] = "{flag}";
    }
    format!("/{}", parts.join("/"))
}

/// Returns the function that tells apart the kinds of row in the response to `call`.
fn row_classifier(call: &str) -> RowClassifier {
    fn str_field<'a>(row: &'a Value, key: &str) -> &'a str {
        row[key].as_str().unwrap_or_default()
    }
    match call {
        "/cluster/resources" => |row| format!("{} {}", str_field(row, "type"), str_field(row, "status")),
        "/cluster/status" | "/cluster/ha/status/current" => |row| str_field(row, "type").to_owned(),
        "/nodes" | "/nodes/{node}/qemu" | "/nodes/{node}/lxc" => |row| str_field(row, "status").to_owned(),
        "/cluster/tasks" | "/nodes/{node}/tasks" => |row| {
            let runs = if row["status"] == "RUNNING" { "running" } else { "ended" };
            let by = if str_field(row, "upid").contains('!') { "token" } else { "user" };
            format!("{runs} by {by}")
        },
        _ => |row| match row["type"].as_str() {
            // The OSD tree: roots, hosts and OSDs are rows of one list.
            Some(kind @ ("root" | "host" | "osd")) => kind.to_owned(),
            _ => String::new(),
        },
    }
}

/// Names the variant of a response whose whole shape depends on state: a running guest has fields that a stopped one
/// lacks.
fn response_variant(call: &str, data: &Value) -> String {
    let word = |key: &str| data[key].as_str().unwrap_or_default().to_owned();
    match call {
        "/nodes/{node}/qemu/{vmid}/status/current" | "/nodes/{node}/lxc/{vmid}/status/current" => word("status"),
        "/nodes/{node}/tasks/{upid}/status" => {
            let by = if word("upid").contains('!') { "token" } else { "user" };
            format!("{} {by}", word("status"))
        }
        "/nodes/{node}/ceph/cmd-safety" => data["safe"].to_string(),
        // Without HA the manager status is almost empty.
        "/cluster/ha/status/manager_status" => data["lrm_status"].is_object().to_string(),
        _ => String::new(),
    }
}

/// Drops the free-form keys of a response: optional settings in a guest's configuration, and the paths in a permission
/// list.
fn comparable_data(call: &str, data: &Value) -> Value {
    const COMMON_GUEST_KEYS: [&str; 7] = ["digest", "memory", "ostype", "scsihw", "boot", "smbios1", "name"];
    match (call, data) {
        (call, Value::Object(map)) if call.ends_with("/config") => {
            let kept = map.iter().filter(|(key, _)| COMMON_GUEST_KEYS.contains(&key.as_str()));
            kept.map(|(key, value)| (key.clone(), value.clone())).collect()
        }
        // Ceph's daemons report a hundred free-form keys each.
        ("/cluster/ceph/metadata", _) => {
            let monitors = data["mon"].as_object().into_iter().flat_map(|by_name| by_name.values());
            let daemons = data["osd"].as_array().into_iter().flatten().chain(monitors);
            daemons.map(|daemon| daemon["hostname"].clone()).collect()
        }
        ("/access/permissions", Value::Object(map)) => {
            let flags = |value: &Value| value.as_object().map(|map| map.values().cloned().collect());
            map.values().map(|value| flags(value).unwrap_or(Value::Null)).collect()
        }
        _ => data.clone(),
    }
}

type ShapesByCall = BTreeMap<(String, String), ResponseShape>;

/// The shapes of the real cluster's successful GET responses. Recordings made with restricted tokens are skipped.
fn recorded_shapes() -> ShapesByCall {
    let mut shapes = ShapesByCall::new();
    for recording in load_recordings() {
        let narrow = recording.file.starts_with("limited-") || recording.file.starts_with("privsep-");
        if recording.method != "GET" || recording.status != 200 || narrow {
            continue;
        }
        let call = path_template(&recording.path);
        let data = comparable_data(&call, &recording.body["data"]);
        let shape = shapes.entry((call.clone(), response_variant(&call, &data))).or_default();
        shape.add_example(&data, row_classifier(&call));
    }
    shapes
}

/// Adds the guests that the recordings use for common situations, such as local disks, CD images and locks.
fn add_recorded_guests(world: &mut SimCluster) {
    let local = |volume: &str| [(format!("local:{volume}"), 32 << 20)].into();
    let mut add = |id: u32, like: u32, change: &dyn Fn(&mut SimGuest)| {
        let mut guest = world.guests[&GuestId(like)].clone();
        guest.node = "pve1".into();
        change(&mut guest);
        world.guests.insert(GuestId(id), guest);
    };
    add(120, 109, &|g| g.cloudinit = Some("local:120/vm-120-cloudinit.qcow2".to_owned()));
    for (id, like) in [(121, 109), (122, 102), (123, 109)] {
        add(id, like, &|g| g.local_cdrom = Some("local:iso/tool.iso".to_owned()));
    }
    add(124, 109, &|g| {
        g.local_disks = local("124/vm-124-disk-0.qcow2");
        g.snapshots = ["before-update".to_owned()].into();
    });
    add(125, 109, &|g| g.local_disks = local("126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2"));
    add(126, 105, &|g| g.local_disks = local("126/base-126-disk-0.qcow2"));
    add(127, 109, &|g| g.local_disks = local("127/vm-127-disk-0.raw"));
    add(128, 109, &|g| {
        g.hookscript = Some(("local:snippets/hook.pl".to_owned(), ["pve1".into()].into()));
    });
    add(129, 102, &|g| g.lock = Some("suspended".to_owned()));
    add(201, 200, &|g| g.local_disks = local("201/vm-201-disk-0.raw"));
    // This guest's migration was aborted at the last moment.
    add(140, 109, &|g| {
        g.node = "pve2".into();
        g.run = SimRunState::Postmigrate;
        g.lock = Some("migrate".to_owned());
    });
    let job = world.backups.jobs[0].clone();
    world.backups.jobs.push(ReplicationJob { job: "127-0".to_owned(), guest: GuestId(127), ..job });
}

/// Rewrites a recorded request's path for the simulated cluster, whose guests and tasks may be on other nodes.
fn translate_path(lab: &ApiLab, recording: &PveRecording) -> String {
    let world = lab.world.lock().expect("the world lives");
    let mut parts: Vec<String> = recording.path.split('/').map(str::to_owned).collect();
    if parts.get(1).is_some_and(|part| part == "nodes") && parts.len() > 4 {
        if matches!(parts[3].as_str(), "qemu" | "lxc")
            && let Some(guest) = parts[4].parse().ok().and_then(|id| world.guests.get(&GuestId(id)))
        {
            parts[2] = guest.node.to_string();
        }
        if parts[3] == "tasks" {
            let by_token = parts[4].contains('!');
            let running = recording.body["data"]["status"] == "running";
            let found = world
                .tasks
                .iter()
                .find(|task| task.is_running() == running && task.upid.as_str().contains('!') == by_token);
            let task = found.expect("the world has tasks of all kinds");
            parts[2] = task.node.to_string();
            parts[4] = task.upid.to_string();
        }
    }
    let query: Vec<String> = match &recording.query {
        Value::String(written) => written.split('&').map(str::to_owned).collect(),
        Value::Object(map) => {
            let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            map.iter().map(|(name, value)| format!("{name}={}", plain(value))).collect()
        }
        _ => Vec::new(),
    };
    let mark = if query.is_empty() { "" } else { "?" };
    format!("{}{mark}{}", parts.join("/"), query.join("&"))
}

/// Starts a simulated API with HA in use and with running and finished tasks, owned by users and by tokens.
async fn start_lab_with_tasks() -> ApiLab {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    {
        let mut world = lab.world.lock().expect("the world lives");
        add_recorded_guests(&mut world);
        world.human_starts_backup(GuestId(106), 5);
        world.human_starts_backup(GuestId(107), 900);
    }
    for (at, guest, target, pause) in [("pve2", 100, "pve1", 60), ("pve3", 109, "pve2", 1)] {
        let path = format!("/nodes/{at}/qemu/{guest}/migrate");
        let token = pitlane::sim::http::SimApiToken::for_pitlane(crate::contracts::sim_world::SECRET);
        let response =
            lab.send_request("POST", "pve3", &path, &[("target", target), ("online", "1")], Some(&token)).await;
        assert_eq!(response.status, 200, "{response:?}");
        lab.api.advance_secs(pause).expect("the world lives");
    }
    lab
}

#[tokio::test]
async fn simulated_responses_match_the_recorded_shapes() {
    let lab = start_lab_with_tasks().await;
    let shapes = recorded_shapes();
    let mut found: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut compared = BTreeSet::new();
    for recording in load_recordings().iter().filter(|recording| recording.method == "GET" && recording.status == 200) {
        let call = path_template(&recording.path);
        let path = translate_path(&lab, recording);
        let response = lab.get("pve1", &path).await;
        if response.status == 501 {
            continue; // Not implemented; `sim_schema.rs` lists the calls that are.
        }
        let data = &comparable_data(&call, &response.body["data"]);
        if response.status != 200 {
            found
                .entry(format!("{call} answers {} {}", response.status, response.reason))
                .or_default()
                .insert(recording.file.clone());
            continue;
        }
        compared.insert(call.clone());
        let Some(shape) = shapes.get(&(call.clone(), response_variant(&call, data))) else { continue };
        for difference in shape.find_differences(data, row_classifier(&call)) {
            found.entry(format!("{call} {difference}")).or_default().insert(recording.file.clone());
        }
    }
    assert!(compared.len() >= 30, "only {} calls were compared: {compared:?}", compared.len());
    let accepted: BTreeSet<String> = ACCEPTED_DIFFERENCES.iter().map(|(what, _)| (*what).to_owned()).collect();
    let unexpected: Vec<_> = found.iter().filter(|(what, _)| !accepted.contains(*what)).collect();
    let gone: Vec<_> = accepted.iter().filter(|what| !found.contains_key(*what)).collect();
    let lines = |list: &[(&String, &BTreeSet<String>)]| {
        list.iter()
            .map(|(what, files)| format!("{what}  ({})\n", files.first().map_or("", |file| file)))
            .collect::<String>()
    };
    assert!(unexpected.is_empty() && gone.is_empty(), "not argued:\n{}argued and gone: {gone:#?}", lines(&unexpected));
}

/// Recorded errors that are not replayed here: they need another cluster state, or a call that the simulated API lacks.
const SKIPPED_ERRORS: &[(&str, &str)] = &[
    ("ceph-", "Ceph's monitors are down: `sim_manners.rs`"),
    ("noquorum-", "the member is cut off: `sim_manners.rs`"),
    ("error-595-", "a machine or a daemon is down: `sim_manners.rs`"),
    ("error-dead-node-", "a machine is down: `sim_manners.rs`"),
    ("dead-node-", "a machine is down: `sim_manners.rs`"),
    ("get-nodes-apt-update", "packages are not served"),
    ("error-596-", "a frozen daemon is not simulated"),
    ("error-401-", "without a token: `sim_manners.rs`"),
    ("get-cluster-ceph-status-notinstalled", "without Ceph: `sim_manners.rs`"),
    ("error-bulk-", "bulk calls are not served, and pitlane never makes them"),
    ("minimal-node-migrateall", "bulk calls are not served"),
    ("get-qemu-agent-", "guest agents are not served"),
    ("ha-resource-", "HA resources are only read"),
    ("post-ceph-restart-bulk", "bulk calls are not served"),
];

#[tokio::test]
async fn simulated_errors_match_the_recorded_messages() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    add_recorded_guests(&mut lab.world.lock().expect("the world lives"));
    let mut replayed = 0;
    for recording in load_recordings().into_iter().filter(|recording| recording.status >= 400) {
        if SKIPPED_ERRORS.iter().any(|(file, _)| recording.file.starts_with(file)) {
            continue;
        }
        let response = lab.replay_recording(&recording).await;
        let file = &recording.file;
        assert_eq!((response.status, &response.reason), (recording.status, &recording.reason), "{file}");
        assert_eq!(response.body, recording.body, "{file}");
        assert_eq!((response.connection.as_str(), response.server.as_str()), ("close", "pve-api-daemon/3.0"), "{file}");
        replayed += 1;
    }
    assert!(replayed >= 28, "only {replayed} errors were replayed");
    assert_eq!(lab.api.safety_violation(), None);
}
