//! pitlane's Proxmox client, reading the simulated API over TLS, must see the same cluster as the in-memory simulated
//! ports.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::pve::{ApiToken, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, TlsTrust};
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{GuestKind, NodeSurvey, PveView};
use pitlane::model::on_off::OnOff;
use pitlane::model::plan::MoveMethod;
use pitlane::ports::{MigrationRequest, PvePort};
use pitlane::sim::http::SimApiOptions;
use pitlane::sim::world::SimActor;
use pitlane::sim::{SimCluster, SimulatedPorts};
use serde_json::{Value, json};

use crate::contracts::sim_world::{ApiLab, SECRET, recorded_cluster};
use pitlane_stories::script;
use pitlane_stories::setup::build_cluster_and_rules;

/// pitlane's client with the members' certificates pinned. It tries `pve2` first, because `pve1` is the node under
/// maintenance.
pub fn tls_client(lab: &ApiLab) -> ProxmoxAdapter {
    tls_client_for_members(lab, &["pve2", "pve3", "pve1"])
}

pub fn tls_client_for_members(lab: &ApiLab, names: &[&str]) -> ProxmoxAdapter {
    let member = |name: &str| {
        let node = NodeName::from(name);
        let pin = lab.api.fingerprints[&node].parse().expect("a fingerprint");
        ProxmoxMember { url: lab.api.endpoints[&node].clone(), node, trust: TlsTrust::Pinned(vec![pin]) }
    };
    let token = ApiToken::new("pitlane@pve!ctl", SECRET);
    let settings = ProxmoxOptions::new(names.iter().copied().map(member).collect(), token);
    ProxmoxAdapter::with_https(settings, Arc::new(direct_ports(lab))).expect("the settings are good")
}

fn direct_ports(lab: &ApiLab) -> SimulatedPorts {
    SimulatedPorts::from(Arc::clone(&lab.world))
}

/// The view as JSON, without the fields in which the client and the ports may differ.
fn comparable_view(view: &PveView) -> Value {
    let mut view = serde_json::to_value(view).expect("a view is JSON");
    remove_ignored_fields(&mut view);
    view
}

/// Fields in which the client and the ports may differ: read times, the members that answered, error texts, a node's
/// used memory (each computes its own sum), and the paths for which Proxmox lists a token's privileges.
const IGNORED_FIELDS: [&str; 6] = ["at", "asked_at", "member", "text", "memory_used", "granted"];

fn remove_ignored_fields(value: &mut Value) {
    match value {
        Value::Object(map) => {
            // In the recordings an offline node keeps its capacity, architecture and storages for five minutes, while
            // the port omits them at once. This is harmless, because no guest is placed on an offline node.
            if map.get("online") == Some(&json!(false)) {
                map.retain(|key, _| !matches!(key.as_str(), "capacity" | "architecture" | "storages"));
            }
            // Compare which nodes are refused, but not the messages.
            if let Some(Value::Object(refused)) = map.get_mut("refused") {
                refused.values_mut().for_each(|words| *words = Value::Null);
            }
            map.retain(|key, _| !IGNORED_FIELDS.contains(&key.as_str()));
            map.values_mut().for_each(remove_ignored_fields);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_ignored_fields),
        _ => {}
    }
}

fn comparable_survey(survey: &NodeSurvey) -> Value {
    let mut survey = serde_json::to_value(survey).expect("a survey is JSON");
    remove_ignored_fields(&mut survey);
    survey
}

async fn assert_views_match(lab: &ApiLab, what: &str) {
    let nodes = BTreeSet::from([NodeName::from("pve1")]);
    let guests: BTreeSet<GuestId> = [101, 102, 103, 104, 200].map(GuestId).into();
    let over_tls = tls_client(lab).observe_cluster(&nodes, &guests, &nodes).await;
    let direct = direct_ports(lab).observe_cluster(&nodes, &guests, &nodes).await;
    let over_tls = comparable_view(&over_tls);
    let direct = comparable_view(&direct);
    let node = NodeName::from("pve1");
    let surveyed = comparable_survey(&tls_client(lab).survey_node(&node, &nodes).await);
    let straight = self::comparable_survey(&direct_ports(lab).survey_node(&node, &nodes).await);
    let mut differences = Vec::new();
    collect_differences("", &direct, &over_tls, &mut differences);
    collect_differences("survey", &straight, &surveyed, &mut differences);
    assert!(differences.is_empty(), "{what}:\n{}", differences.join("\n"));
}

fn collect_differences(at: &str, one: &Value, two: &Value, into: &mut Vec<String>) {
    match (one, two) {
        (Value::Object(a), Value::Object(b)) => {
            let keys: BTreeSet<&String> = a.keys().chain(b.keys()).collect();
            for key in keys {
                let a = a.get(key).unwrap_or(&Value::Null);
                let b = b.get(key).unwrap_or(&Value::Null);
                collect_differences(&format!("{at}.{key}"), a, b, into);
            }
        }
        _ if one != two => into.push(format!("{at}: port {one}, API {two}")),
        _ => {}
    }
}

#[tokio::test]
async fn a_quiet_cluster_looks_the_same_through_port_and_api() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    assert_views_match(&lab, "a quiet cluster").await;
}

#[tokio::test]
async fn what_guests_need_and_nodes_offer_looks_the_same_through_port_and_api() {
    let cluster = "nodes 3\nvm 101 on pve1\nvm 102 on pve1\nvm 103 on pve1 ha\nvm 104 on pve1\nct 200 on pve1\n";
    for lines in [
        "shared-storage nas on pve1 pve2; give 101 storage nas; storage nas dies on pve2",
        "storage ceph-vm fails on pve2",
        "node pve2 uses 44; node pve2 caches 8; node pve3 threads 8; node pve3 level 2; cpu x86-64-v3 101",
        "give 101 sockets 2 cores 8 vcpus 4; give 102 volume-of 9999; give 200 volume-of 9999",
        "node pve1 sockets 2; give 101 setting affinity 0-3; give 101 pending args -S; give 102 setting invented 1",
        "give 200 setting lxc.mount.entry /srv srv none bind; give 200 setting unused0 local-lvm:vm-200-disk-7",
        "give 101 cicustom on pve1; give 102 hookscript on pve1; give 104 vnc-clipboard",
        "mapping gpu live on pve1 pve2; give 101 hostpci0 mapping gpu",
        "mapping all on pve1 pve2 pve3; give 102 usb0 mapping all; give 104 virtiofs0 mapping all",
        "node pve1 runs 8.4.14; node pve2 runs 8.4.14; strict two 103 on pve1 pve2; give 104 vnc-clipboard",
        "node pve3 runs 8.4.14; strict two 103 on pve1 pve2",
        "ct 105 on pve1 ha; vm 301 on pve3 ha; together pair 103 105; apart twins 103 301; avoids slow 105 on pve2",
    ] {
        let script = script::parse_story_script(&format!("{cluster}{}", lines.replace(';', "\n"))).expect("a script");
        let lab = ApiLab::start_paused(build_cluster_and_rules(&script).expect("a setting").0).await;
        assert_views_match(&lab, lines).await;
    }
}

#[tokio::test]
async fn a_changing_cluster_looks_the_same_through_port_and_api() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let change = |change: &dyn Fn(&mut SimCluster)| change(&mut lab.world.lock().expect("alive"));
    change(&|world| world.human_sets_maintenance(&"pve1".into(), OnOff::On));
    for step in 0..12 {
        lab.api.advance_secs(7).expect("alive");
        assert_views_match(&lab, &format!("maintenance, {} s", (step + 1) * 7)).await;
    }
    change(&|world| world.human_starts_backup(GuestId(103), 30));
    assert_views_match(&lab, "a backup runs").await;
    change(&|world| world.human_sets_maintenance(&"pve1".into(), OnOff::Off));
    change(&|world| world.node_dies(&"pve3".into()));
    for step in 0..6 {
        lab.api.advance_secs(40).expect("alive");
        assert_views_match(&lab, &format!("pve3 dead for {} s", (step + 1) * 40)).await;
    }
}

#[tokio::test]
async fn a_guest_is_moved_and_a_move_is_cancelled_over_tls() {
    let lab =
        ApiLab::start_with_options(recorded_cluster(), SimApiOptions { speed: 50.0, ..SimApiOptions::default() }).await;
    let client = tls_client(&lab);
    let order = |to: &str| MigrationRequest {
        guest: GuestId(100),
        kind: GuestKind::Qemu,
        from: "pve2".into(),
        to: to.into(),
        how: MoveMethod::Live,
        avoid: "pve1".into(),
    };
    let task = client.migrate(&order("pve3")).await.expect("accepted");
    client.cancel_task(&"pve2".into(), &task, Some(&"pve1".into())).await.expect("cancelled");
    let until = async |what: &str, done: &dyn Fn(&SimCluster) -> bool| {
        let deadline = Instant::now() + Duration::from_secs(20);
        while !done(&lab.world.lock().expect("alive")) {
            assert!(Instant::now() < deadline, "{what}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    until("the task never ended", &|world| !world.has_running_task()).await;
    client.migrate(&order("pve3")).await.expect("accepted");
    until("the guest never came", &|world| world.guests[&GuestId(100)].node == "pve3".into()).await;
    let world = lab.world.lock().expect("alive");
    assert_eq!(json!(world.count_effects_by(SimActor::Pitlane)), json!({ "migrate": 2, "cancel_task": 1 }));
}
