//! Answers the requests of `tests/cluster/node` from the simulated cluster. Its guests have no data, so their checksums
//! prove nothing here.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{AffinityKind, GuestKind, NodeAffinity, ResourceAffinity};
use pitlane::model::on_off::OnOff;
use pitlane::sim::SimCluster;
use pitlane::sim::world::node_changes::{SimInterfaceChange, SimNodeChange};
use pitlane::sim::world::{GIB, PartitionKind, SimActor, SimNodeState, SimTaskState};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixListener;

pub const SPARE_BRIDGE: &str = "vmbr1";
/// This file exists while the suite's pool does.
pub const POOL_FILE: &str = "/run/suite-pool";
const CHECKSUM: &str = "none";

#[derive(Deserialize)]
struct NodeRequest {
    node: NodeName,
    request: String,
    guest: Option<GuestId>,
    storage: Option<String>,
    #[serde(flatten)]
    rule: Option<RuleRequest>,
}

#[derive(Deserialize)]
struct RuleRequest {
    name: String,
    guests: BTreeSet<GuestId>,
    nodes: Vec<NodeName>,
    is_negative: bool,
}

/// Listens for `pages/bin/simulated-node` until the test ends.
pub fn serve_node_requests(world: Arc<Mutex<SimCluster>>) {
    let listener = UnixListener::bind("/run/simulated-node").expect("our own machine");
    tokio::spawn(async move {
        while let Ok((mut connection, _)) = listener.accept().await {
            let mut line = String::new();
            BufReader::new(&mut connection).read_line(&mut line).await.expect("one line");
            let request = serde_json::from_str(&line).expect("a request");
            let answer = answer_request(&mut world.lock().expect("unhurt"), &request);
            if let Some(answer) = answer {
                connection.write_all(answer.to_string().as_bytes()).await.expect("it waits for the answer");
            }
        }
    });
}

/// Returns `None` for a node that is off.
fn answer_request(world: &mut SimCluster, request: &NodeRequest) -> Option<Value> {
    let node = &request.node;
    match request.request.as_str() {
        "power_off" => world.node_dies(node),
        "power_on" => world.node_boots(node),
        "cut_network" => world.partition_node(node, PartitionKind::Corosync),
        "restore_network" => world.heal_partition(node),
        _ if !world.nodes[node].is_reachable() => return None,
        "survey" => return Some(survey(world, node)),
        "read_state" => return Some(read_state(world, node)),
        "read_noout" => return Some(json!(list_noout(world))),
        "list_traces_of_pitlane" => return Some(json!(list_traces_of_pitlane())),
        "has_finished_booting" => return Some(json!(world.nodes[node].state == SimNodeState::Up)),
        "is_ha_settled" | "resume_cluster_file_system" => return Some(json!(true)),
        "list_options_of_node_rules" => return Some(json!(["affinity"])),
        "checksum_guest" => return Some(json!(CHECKSUM)),
        "create_vm" | "create_container" => {
            create_guest(world, request);
            return Some(json!(CHECKSUM));
        }
        "publish_package" => {
            publish_package(world, node);
            return Some(json!(true));
        }
        _ => change_node(world, request),
    }
    Some(Value::Null)
}

fn change_node(world: &mut SimCluster, request: &NodeRequest) {
    let now = world.now;
    let node = world.nodes.get_mut(&request.node).expect("a member");
    let set_bridge =
        |is_active| SimNodeChange::Interface(SPARE_BRIDGE.to_owned(), SimInterfaceChange::Active(is_active));
    match request.request.as_str() {
        "create_pool" => fs::write(POOL_FILE, "").expect("our own machine"),
        "remove_pool" => fs::remove_file(POOL_FILE).expect("it was created"),
        "remove_bridge_at_boot" => node.changes_at_boot.push(set_bridge(false)),
        "disable_ha_daemon_at_boot" => node.changes_at_boot.push(SimNodeChange::StopService("pve-ha-lrm".to_owned())),
        "repair_node" => {
            node.apply_change(&set_bridge(true), now);
            world.set_service_running(&request.node, "pve-ha-lrm", true);
        }
        "reboot" => {
            world.node_dies(&request.node);
            world.node_boots(&request.node);
        }
        "add_to_ha" => add_to_ha(world, request),
        "add_ha_rule" => add_ha_rule(world, request.rule.as_ref().expect("the request describes it")),
        "release_guests_from_ha" => {
            world.ha.node_rules.clear();
            world.ha.avoid_rules.clear();
            world.ha.guest_rules.clear();
            world.ha.resources.clear();
            world.ha.services.clear();
        }
        "disarm_watchdog" => world.ha.nodes.get_mut(&request.node).expect("a member").watchdog = false,
        "remove_guests" => world.guests.retain(|_, guest| guest.node != request.node),
        "clear_flags" => clear_flags(world),
        "await_idle_guests" | "remove_volumes_and_files" | "hang_cluster_file_system" => {}
        unknown => panic!("the simulated node does not know {unknown}"),
    }
}

fn survey(world: &SimCluster, node: &NodeName) -> Value {
    json!({
        "name": node, "cluster_name": "lab", "members": world.nodes.keys().collect::<Vec<_>>(),
        "online": list_online_members(world, node), "guests": world.guests.keys().collect::<Vec<_>>(),
        "has_pool": Path::new(POOL_FILE).exists(), "has_pitlane_user": !list_traces_of_pitlane().is_empty(),
        "has_ceph": world.ceph.is_some(), "has_virtualization": true,
        "storages": {
            "ceph-vm": {"type": "rbd", "shared": 1, "content": "images,rootdir"},
            "local-lvm": {"type": "lvmthin", "shared": 0, "content": "images,rootdir"},
        },
        "volumes": [], "bridges_without_address": [SPARE_BRIDGE],
        "maintenance": list_nodes_in_maintenance(world), "noout": list_noout(world),
        "versions": {"Proxmox VE": "simulated"},
    })
}

fn read_state(world: &SimCluster, node: &NodeName) -> Value {
    let configured = || world.guests.iter().filter(|(_, guest)| &guest.node == node);
    let tasks = || world.tasks.iter().filter(|task| &task.node == node && task.guest.is_some());
    let locked = configured().filter(|(_, guest)| guest.lock.is_some()).map(|(id, _)| *id);
    let busy = locked.chain(tasks().filter(|task| task.is_running()).filter_map(|task| task.guest));
    let mut processes: Vec<GuestId> = world.guests_running_on(node).map(|(id, _)| *id).collect();
    processes.extend(world.guests_running_twice().into_iter().filter(|(_, on)| on == node).map(|(id, _)| id));
    let errors = tasks().filter_map(|task| match &task.state {
        SimTaskState::Ended { status, .. } if status != "OK" => Some((&task.upid.0, status)),
        _ => None,
    });
    let upgrades = world.effects.iter().filter(|effect| effect.kind == "upgrade" && effect.subject == node.as_str());
    json!({
        "boot_id": world.nodes[node].since, "online": list_online_members(world, node),
        "maintenance": list_nodes_in_maintenance(world), "processes": processes,
        "configured": configured().map(|(id, _)| id).collect::<Vec<_>>(), "busy": busy.collect::<Vec<_>>(),
        "tasks": tasks().map(|task| &task.upid).collect::<Vec<_>>(), "installations": upgrades.count(),
        "task_errors": errors.collect::<BTreeMap<_, _>>(),
    })
}

fn list_online_members<'a>(world: &'a SimCluster, node: &NodeName) -> Vec<&'a NodeName> {
    world.nodes.keys().filter(|other| world.has_quorum(node) && world.is_seen_online(node, other)).collect()
}

pub fn list_nodes_in_maintenance(world: &SimCluster) -> Vec<&NodeName> {
    world.nodes.keys().filter(|node| world.ha.is_maintenance_requested(node)).collect()
}

pub fn list_noout(world: &SimCluster) -> Vec<String> {
    world.ceph.iter().flat_map(|ceph| ceph.host_noout.keys()).map(ToString::to_string).collect()
}

/// The files of the `pveum` stub, and the scripts and keys that `pitlane init` really writes in the sandbox.
pub fn list_traces_of_pitlane() -> Vec<String> {
    let entries = ["/var/lib/pveum", "/usr/local/sbin"].into_iter().flat_map(fs::read_dir).flatten().flatten();
    let files = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    let keys = fs::read_to_string("/etc/pve/priv/authorized_keys").unwrap_or_default();
    files.chain(keys.lines().map(str::to_owned)).filter(|trace| trace.to_lowercase().contains("pitlane")).collect()
}

fn create_guest(world: &mut SimCluster, request: &NodeRequest) {
    let id = request.guest.expect("the request names it");
    world.human_creates_guest(id, &request.node, Vec::new());
    let guest = world.guests.get_mut(&id).expect("it was just created");
    guest.bridge = Some(SPARE_BRIDGE.to_owned());
    if request.request == "create_container" {
        guest.kind = GuestKind::Lxc;
    }
    if request.storage.as_deref() == Some("local-lvm") {
        guest.local_disks.insert(format!("local-lvm:vm-{id}-disk-0"), GIB);
    }
}

fn add_to_ha(world: &mut SimCluster, request: &NodeRequest) {
    let GuestId(id) = request.guest.expect("the request names it");
    let managed = SimCluster::builder(3).with_vm(id, request.node.as_str()).with_ha_guests(&[id]).build().ha;
    world.ha.resources.extend(managed.resources);
    world.ha.services.extend(managed.services);
}

fn add_ha_rule(world: &mut SimCluster, request: &RuleRequest) {
    let rule = request.name.clone();
    let guests = request.guests.clone();
    if request.nodes.is_empty() {
        let kind = if request.is_negative { AffinityKind::Apart } else { AffinityKind::Together };
        world.ha.guest_rules.push(ResourceAffinity { rule, guests, kind });
        return;
    }

    let nodes = request.nodes.iter().map(|node| (node.clone(), 0)).collect();
    let rules = if request.is_negative { &mut world.ha.avoid_rules } else { &mut world.ha.node_rules };
    rules.push(NodeAffinity { rule, guests, nodes, strict: false });
}

/// Like the real request, it goes back to version 1 and counts the installations anew.
fn publish_package(world: &mut SimCluster, node: &NodeName) {
    let system = &mut world.nodes.get_mut(node).expect("a member").system;
    system.software.packages.insert("cluster-suite".to_owned(), "1".to_owned());
    system.offer_package("cluster-suite", "2");
    world.effects.retain(|effect| effect.kind != "upgrade");
}

fn clear_flags(world: &mut SimCluster) {
    for node in world.nodes.keys().cloned().collect::<Vec<_>>() {
        if world.ha.is_maintenance_requested(&node) {
            world.set_maintenance(SimActor::Human, &node, &node, OnOff::Off).expect("it has quorum");
        }
        world.human_sets_noout(&node.as_str().into(), OnOff::Off);
    }
}
