//! Tests how pitlane interprets the everyday Ceph states that were recorded from a real cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::Arc;

use pitlane::model::ceph_codes::{HEALTH_CODES, HealthImpact, health_impact};
use pitlane::model::ids::OsdId;
use pitlane::model::observed::{CephView, OkToStop};
use pitlane::ports::CephPort;
use serde_json::{Value, json};

use crate::contracts::ceph_healthy::mgr_dump;
use crate::contracts::ceph_replay::{CephReplay, scripted_output};

fn repo_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the body of a recording from the real cluster, whether it came through Proxmox or from `ceph` itself.
fn recorded_body(name: &str) -> Value {
    let path = repo_root().join("tests/data/pve/recordings").join(format!("{name}.json"));
    let text = fs::read_to_string(&path).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    let file: Value = serde_json::from_str(&text).expect("a recording");
    let body = &file["response"]["body"];
    body.get("data").unwrap_or(body).clone()
}

/// Converts Proxmox's nested OSD tree, whose ids are strings, to the flat form of `osd tree`.
fn flatten_osd_tree(node: &Value, into: &mut Vec<Value>) {
    let children = node["children"].as_array().cloned().unwrap_or_default();
    let id = |node: &Value| node["id"].as_str().and_then(|id| id.parse::<i64>().ok());
    if let Some(own) = id(node) {
        let ids: Vec<i64> = children.iter().filter_map(id).collect();
        into.push(json!({
            "id": own, "name": node["name"], "type": node["type"], "children": ids, "status": node["status"],
            "reweight": node["reweight"], "crush_weight": node["crush_weight"],
        }));
    }
    children.iter().for_each(|child| flatten_osd_tree(child, into));
}

/// Returns a replay of the cluster that was recorded under this tag.
fn replay_of_tag(tag: &str) -> Arc<CephReplay> {
    let replay = Arc::new(CephReplay::new_healthy());
    let status = recorded_body(&format!("ceph-{tag}-status"));
    let dump = recorded_body(&format!("ceph-{tag}-osd-dump"));
    let mut nodes = Vec::new();
    flatten_osd_tree(&recorded_body(&format!("ceph-{tag}-osd"))["root"], &mut nodes);
    let hosts = [(0, "pve1"), (1, "pve2"), (2, "pve3"), (3, "pve3")];
    let metadata: Value =
        hosts.iter().map(|(id, host)| json!({"id": id, "hostname": host, "ceph_version_short": "18.2.7"})).collect();
    let quorum = json!({"quorum_names": status["quorum_names"], "monmap": status["monmap"]});
    let mut rules = replay.next_json("osd crush rule dump");
    for id in 0..4 {
        let mut rule = rules[0].clone();
        rule["rule_id"] = json!(id);
        rules.as_array_mut().expect("rules").push(rule);
    }
    for (command, answer) in [
        ("status", status),
        ("osd dump", dump),
        ("osd tree", json!({"nodes": nodes, "stray": []})),
        ("osd metadata", metadata),
        ("quorum_status", quorum),
        ("osd crush rule dump", rules),
        ("mgr dump", mgr_dump("pve1", &["pve2"])),
        ("osd ok-to-stop 3", recorded_body(&format!("ceph-{tag}-ok-to-stop-3"))),
    ] {
        replay.set_outputs(command, [scripted_output(0, &answer, "")]);
    }
    replay
}

async fn read_view(replay: &Arc<CephReplay>) -> CephView {
    let seen = replay.new_client().observe_ceph(&[].into()).await;
    seen.last_value().cloned().unwrap_or_else(|| panic!("{seen:?}"))
}

async fn query_ok_to_stop(replay: &Arc<CephReplay>, osd: u32, view: &CephView) -> OkToStop {
    let seen = replay.new_client().check_osds_ok_to_stop(&[OsdId(osd)].into(), view, &[].into()).await;
    seen.last_value().cloned().unwrap_or_else(|| panic!("{seen:?}"))
}

#[tokio::test(start_paused = true)]
async fn a_dead_osd_is_not_missing_once_ceph_has_recovered() {
    let replay = replay_of_tag("dead-osd-out");
    let view = read_view(&replay).await;
    assert_eq!((view.missing_osds(), view.harmless_down_osds()), (vec![], vec![OsdId(3)]));
    let answer = query_ok_to_stop(&replay, 3, &view).await;
    assert!(answer.ok && answer.ok_pgs == 0, "{answer:?}");

    let mut in_still = view.clone();
    in_still.osds.get_mut(&OsdId(3)).expect("it is there").r#in = true;
    assert_eq!(
        (in_still.missing_osds(), in_still.harmless_down_osds()),
        (vec![OsdId(3)], vec![]),
        "Ceph still waits for it"
    );
    let mut healing = view;
    healing.pgs.insert("active+undersized+degraded".to_owned(), 1);
    assert_eq!(healing.missing_osds(), [OsdId(3)], "copies are missing");
}

#[tokio::test(start_paused = true)]
async fn an_osd_without_weight_is_recognised_as_empty() {
    let replay = replay_of_tag("zero-weight-osd");
    let view = read_view(&replay).await;
    assert_eq!(view.weightless, BTreeSet::from([OsdId(3)]));
    assert!(view.missing_osds().is_empty() && view.harmless_down_osds().is_empty());
    let answer = query_ok_to_stop(&replay, 3, &view).await;
    assert!(answer.ok && answer.ok_pgs == 0, "{answer:?}");
}

#[test]
fn everyday_health_codes_do_not_block_a_drain() {
    for tag in ["too-few-pgs", "dead-osd-out", "zero-weight-osd"] {
        let status = recorded_body(&format!("ceph-{tag}-status"));
        for (code, check) in status["health"]["checks"].as_object().expect("checks") {
            let muted = check["muted"] == true;
            assert_eq!(health_impact(code, muted, &BTreeSet::new()), HealthImpact::Warning, "{tag}: {code}");
        }
    }
}

/// Monitors a, b and c and a manager x are located by their metadata, or else by the monitors' addresses.
#[tokio::test(start_paused = true)]
async fn daemons_with_names_of_their_own_are_found_on_their_machines() {
    let replay = Arc::new(CephReplay::new_healthy());
    let rename = |answer: &mut Value| {
        for (n, mon) in answer["monmap"]["mons"].as_array_mut().into_iter().flatten().enumerate() {
            mon["name"] = json!(["a", "b", "c"][n]);
            mon["public_addr"] = json!(format!("192.0.2.1{}:6789/0", n + 1));
        }
        answer["quorum_names"] = json!(["a", "b", "c"]);
    };
    for command in ["quorum_status", "status"] {
        let mut answer = replay.next_json(command);
        rename(&mut answer);
        replay.set_outputs(command, [scripted_output(0, &answer, "")]);
    }
    replay.set_outputs("mgr dump", [scripted_output(0, &mgr_dump("x", &["node2"]), "")]);
    let told = json!([{"name": "a", "hostname": "node1.example.org"}, {"name": "b", "hostname": "node2"}]);
    replay.set_outputs("mon metadata", [scripted_output(0, &told, "")]);
    replay.set_outputs("mgr metadata", [scripted_output(13, &Value::Null, "Error EACCES: access denied")]);
    let found = read_view(&replay).await.machines;
    let want = [("mon.a", "node1"), ("mon.b", "node2"), ("mon.c", "192.0.2.13")];
    assert_eq!(found, want.map(|(daemon, machine)| (daemon.to_owned(), machine.to_owned())).into());
}

/// Daemon metadata is requested only if the names do not identify the hosts, because a call costs a third of a second
/// of CPU.
#[tokio::test(start_paused = true)]
async fn daemon_metadata_is_not_requested_for_daemons_named_after_their_nodes() {
    let replay = Arc::new(CephReplay::new_healthy());
    assert!(read_view(&replay).await.machines.is_empty());
    assert!(!replay.commands_run().iter().any(|asked| asked.ends_with(" metadata") && asked != "osd metadata"));
}

/// The severities of each health check that Ceph's daemons send.
fn sent_health_checks() -> BTreeMap<&'static str, &'static str> {
    let lines = include_str!("../data/ceph/health-checks.txt").lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split_once(' ').expect("a code and its severities")).collect()
}

#[test]
fn the_table_has_the_health_codes_that_the_daemons_send() {
    let sent: BTreeSet<&str> = sent_health_checks().into_keys().collect();
    let listed: BTreeSet<&str> = HEALTH_CODES.iter().map(|code| code.name).collect();
    assert_eq!(sent.symmetric_difference(&listed).collect::<Vec<_>>(), [""; 0].each_ref());
}

#[test]
fn notices_block_no_drain_and_only_these_errors_let_it_pass() {
    let codes_where = |severity: &str, blocks: bool| -> Vec<&str> {
        let is_blocker = |code: &str| health_impact(code, false, &BTreeSet::new()) >= HealthImpact::No;
        let checks = sent_health_checks().into_iter();
        checks
            .filter(|(code, sent)| sent.contains(severity) && is_blocker(code) == blocks)
            .map(|(code, _)| code)
            .collect()
    };
    assert_eq!(codes_where("OK", true), [""; 0]);
    assert_eq!(
        codes_where("ERR", false),
        [
            "AUTH_INSECURE_SERVICE_KEY_TYPE",
            "AUTH_INSECURE_SERVICE_TICKETS",
            "DAEMON_OLD_VERSION",
            "MDS_CLIENTS_BROKEN_ROOTSQUASH",
            "MGR_MODULE_ERROR",
            "OSD_UNREACHABLE"
        ]
    );
}

/// The table in `docs/reference/ceph-health-codes.md` must match the code. `PITLANE_BLESS=1` rewrites it.
#[test]
fn the_ceph_document_lists_every_health_code_with_its_effect() {
    let path = repo_root().join("docs/reference/ceph-health-codes.md");
    let page = fs::read_to_string(&path).expect("the page");
    let head = "| code | Ceph's severity | counts as | what it says | what helps |\n|---|---|---|---|---|\n";
    let severities = sent_health_checks();
    let (before, _) = page.split_once(head).expect("the head of the table");
    let row = |code: &pitlane::model::ceph_codes::CephHealthCode| {
        let severity = severities[code.name];
        format!(
            "| `{}` | {severity} | {} | {} | {} |\n",
            code.name,
            code.impact.description(),
            code.meaning,
            code.remedy
        )
    };
    let table: String = HEALTH_CODES.iter().map(row).collect();
    let now = format!("{before}{head}{table}");
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(&path, &now).expect("writable");
        return;
    }
    assert!(page == now, "docs/reference/ceph-health-codes.md is stale; PITLANE_BLESS=1 writes it");
    let by_counts: BTreeMap<HealthImpact, usize> = HEALTH_CODES.iter().fold(BTreeMap::new(), |mut all, code| {
        *all.entry(code.impact).or_default() += 1;
        all
    });
    assert_eq!(by_counts.len(), HealthImpact::ALL.len(), "each kind has its codes: {by_counts:?}");
}
