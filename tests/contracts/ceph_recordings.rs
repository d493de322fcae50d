//! Replays every recorded call through the Ceph client, on top of the healthy cluster, and compares the results with
//! `ceph_recordings.expected`. Its columns are the recording, the call's position in it, the command, and the result of
//! the poll, `ok-to-stop` query or write.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use pitlane::model::ids::{HostName, OsdId};
use pitlane::model::observed::{CephView, OkToStop, Osd, PoolKind};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::Seen;
use pitlane::ports::CephPort;
use serde_json::{Value, json};

use crate::contracts::ceph_healthy::mgr_dump;
use crate::contracts::ceph_replay::{CephReplay, output_of_recorded_call, read_recording, scripted_output};

const POLLED_COMMANDS: [&str; 4] = ["status", "osd tree", "quorum_status", "osd crush rule dump"];

fn tests_dir() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests")
}

fn recording_names() -> Vec<String> {
    let mut names: Vec<String> = fs::read_dir(tests_dir().join("data/ceph"))
        .expect("the recordings")
        .map(|entry| entry.expect("an entry").file_name().into_string().expect("plain names"))
        .filter(|name| name.ends_with(".json"))
        .collect();
    names.sort();
    names
}

/// Summarizes a view in one line: the cluster's size, and what differs from a healthy cluster.
fn summarize_view(seen: &Seen<CephView>) -> String {
    let view = match seen {
        Seen::Known { value, .. } => value,
        Seen::Unknown { why } => return format!("UNKNOWN {why}"),
        Seen::NotAsked => return "not asked".into(),
    };
    let mut text = format!("{}/{} mons", view.quorum.len(), view.monitors.len());
    let osds = |pick: fn(&Osd) -> bool| {
        view.osds.iter().filter(|(_, osd)| pick(osd)).map(|(id, _)| id.to_string()).collect::<Vec<_>>().join(" ")
    };
    let _ = write!(text, ", {} osds on {} hosts", view.osds.len(), view.hosts.len());
    for (what, which) in [("down", osds(|o| !o.up)), ("out", osds(|o| !o.r#in))] {
        if !which.is_empty() {
            let _ = write!(text, ", {what}: {which}");
        }
    }
    let checks: Vec<&str> = view.checks.keys().map(String::as_str).collect();
    if !checks.is_empty() {
        let _ = write!(text, ", checks {}", checks.join(" "));
    }
    if view.flags.contains("noout") {
        text.push_str(", noout for all");
    }
    for (host, flags) in &view.host_flags {
        let _ = write!(text, ", {host}: {}", flags.iter().cloned().collect::<Vec<_>>().join(" "));
    }
    for (state, n) in view.unclean_pg_counts_by_state() {
        let _ = write!(text, ", {n} {state}");
    }
    for host in view.crush_hosts_without_member() {
        let _ = write!(text, ", {host} is nobody's");
    }
    text
}

/// Overlays one recorded call on the healthy cluster, and runs the operation that makes that call. Returns `None` for a
/// command that pitlane never runs.
pub async fn replay_call(command: &str, call: &Value) -> Option<String> {
    let replay = Arc::new(CephReplay::new_healthy());
    let words: Vec<&str> = command.split(' ').collect();
    if POLLED_COMMANDS.contains(&command) {
        replay.set_outputs(command, [output_of_recorded_call(call)]);
        return Some(summarize_view(&replay.new_client().observe_ceph(&[].into()).await));
    }
    match words.as_slice() {
        // The recordings keep only the flags of `osd dump`, so overlay them on the full dump.
        ["osd", "dump"] => {
            let mut dump = replay.next_json("osd dump");
            for (key, value) in call["stdout"].as_object()? {
                dump[key] = value.clone();
            }
            replay.set_outputs("osd dump", [scripted_output(0, &dump, "")]);
            Some(summarize_view(&replay.new_client().observe_ceph(&[].into()).await))
        }
        ["health", "detail"] => {
            let mut status = replay.next_json("status");
            status["health"] = call["stdout"].clone();
            replay.set_outputs("status", [scripted_output(0, &status, "")]);
            Some(summarize_view(&replay.new_client().observe_ceph(&[].into()).await))
        }
        ["osd", "ok-to-stop", ids @ ..] => {
            let ids: Vec<OsdId> = ids.iter().map(|id| id.parse().ok().map(OsdId)).collect::<Option<_>>()?;
            // Build a host that has exactly the OSDs that were queried, including nonexistent ones.
            let host = HostName::from("asked");
            let osd = || Osd { host: host.clone(), up: true, r#in: true, version: None, class: None, up_from: None };
            let view = CephView { osds: ids.iter().map(|id| (*id, osd())).collect(), ..CephView::default() };
            replay.set_outputs(command, [output_of_recorded_call(call)]);
            Some(match replay.new_client().check_host_ok_to_stop(&host, &view, &[].into()).await {
                Seen::Known { value: OkToStop { ok, ok_pgs, bad_pgs, .. }, .. } => {
                    format!("{}: {ok_pgs} good, {bad_pgs} bad", if ok { "YES" } else { "NO" })
                }
                Seen::Unknown { why } => format!("UNKNOWN {why}"),
                Seen::NotAsked => "not asked".into(),
            })
        }
        ["osd", set @ ("set-group" | "unset-group"), "noout", host] => {
            let to = if *set == "set-group" { OnOff::On } else { OnOff::Off };
            let mut before = replay.next_json("osd dump");
            let mut after = before.clone();
            let (was, is) = if to == OnOff::On {
                (json!({}), json!({*host: ["noout"]}))
            } else {
                (json!({*host: ["noout"]}), json!({}))
            };
            before["crush_node_flags"] = was;
            after["crush_node_flags"] = is;
            // A write without an exit code hung for lack of quorum, so reading it back hangs too.
            let after = if call["rc"].is_null() { None } else { scripted_output(0, &after, "") };
            replay.set_outputs("osd dump", [scripted_output(0, &before, ""), after]);
            replay.set_outputs(command, [output_of_recorded_call(call)]);
            let end = replay.new_client().set_noout(&HostName((*host).into()), to, &[].into()).await;
            let asked = replay.commands_run().iter().any(|c| c == command);
            Some(format!(
                "{}{}",
                if asked { "" } else { "(not asked) " },
                end.map_or_else(|t| t.to_string(), |()| "done".into())
            ))
        }
        ["mgr", "fail", name] => {
            replay.set_outputs(
                "mgr dump",
                [
                    scripted_output(0, &mgr_dump(name, &["node2"]), ""),
                    scripted_output(0, &mgr_dump("node2", &[name]), ""),
                ],
            );
            replay.set_outputs(command, [output_of_recorded_call(call)]);
            Some(
                replay.new_client().fail_mgr(name, &[].into()).await.map_or_else(|t| t.to_string(), |()| "done".into()),
            )
        }
        ["mgr", "stat"] => {
            let stat = &call["stdout"];
            let mut dump = replay.next_json("mgr dump");
            for key in ["available", "active_name"] {
                dump[key] = stat[key].clone();
            }
            replay.set_outputs("mgr dump", [scripted_output(0, &dump, "")]);
            let view = replay.new_client().observe_ceph(&[].into()).await;
            Some(format!("active manager {:?}", view.last_value().and_then(|v| v.active_mgr.as_deref())))
        }
        _ => None,
    }
}

/// Adds the rows for recording 11: what each set of capabilities allows, and three invalid keys.
async fn add_capability_rows(file: &Value, table: &mut String) {
    const TRIED: [(&str, &str); 4] = [
        ("okosd", "osd ok-to-stop 0"),
        ("setgroup", "osd set-group noout node2"),
        ("unsetgroup", "osd unset-group noout node2"),
        ("mgrfail", "mgr fail node1"),
    ];
    for trial in file["trials"].as_array().into_iter().flatten() {
        for (key, command) in TRIED {
            let result = &trial["results"][key];
            let call = match (result["rc"].as_i64(), key) {
                (Some(rc), _) => json!({"rc": rc, "stdout_text": "\n", "stderr": result["err"]}),
                (None, "okosd") => {
                    let body = json!({"ok_to_stop": true, "osds": [0], "num_ok_pgs": 17, "num_not_ok_pgs": 0});
                    json!({"rc": 0, "stdout": body})
                }
                (None, _) => json!({"rc": 0, "stdout_text": "\n"}),
            };
            let line = replay_call(command, &call).await.expect("it is ours");
            let label = trial["label"].as_str().expect("a label");
            let _ = writeln!(table, "11 {label} | {command} | {line}");
        }
    }
    for call in file["bad_credentials"].as_array().into_iter().flatten() {
        let line = replay_call("quorum_status", call).await.expect("it is ours");
        let name = call["command"].as_str().and_then(|c| c.split(' ').nth(2)).expect("a name");
        let _ = writeln!(table, "11 {name} | quorum_status | {line}");
    }
}

#[tokio::test(start_paused = true)]
async fn every_recording_is_understood_as_the_table_says() {
    let mut table = String::new();
    for name in recording_names() {
        let mut not_ours = 0;
        let file = read_recording(&name);
        for (n, call) in file["calls"].as_array().into_iter().flatten().enumerate() {
            let Some(command) = call["command"].as_str().and_then(|c| c.strip_prefix("ceph ")) else {
                continue;
            };
            let command = command.trim_start_matches(|c: char| !c.is_ascii_alphabetic() || c == '-');
            let command = command
                .strip_prefix("connect-timeout ")
                .map_or(command, |rest| rest.split_once(' ').map_or(rest, |(_, command)| command));
            match replay_call(command, call).await {
                Some(line) => {
                    let _ = writeln!(table, "{}.{n:02} | {command} | {line}", &name[..2]);
                }
                None => not_ours += 1,
            }
        }
        add_capability_rows(&file, &mut table).await;
        let _ = writeln!(table, "{} | {not_ours} calls that we never make", &name[..2]);
    }
    let path = tests_dir().join("contracts/ceph_recordings.expected");
    let expected = fs::read_to_string(&path).unwrap_or_default();
    for (want, have) in expected.lines().zip(table.lines()) {
        assert_eq!(have, want, "in {}", path.display());
    }
    assert_eq!(table, expected, "{} has more or fewer lines", path.display());
}

/// The timelines hold summaries of `status`, each of which is expanded to a full status here. Without quorum the view
/// must be unknown, whatever the health says.
#[tokio::test(start_paused = true)]
async fn at_every_moment_of_every_timeline_a_lost_quorum_is_unknown() {
    let mut seen = BTreeMap::<bool, usize>::new();
    for name in recording_names() {
        let file = read_recording(&name);
        let mut moments = Vec::new();
        collect_summaries(&file, &mut moments);
        for moment in moments {
            let replay = Arc::new(CephReplay::new_healthy());
            let quorum = moment["quorum"].as_u64().or(moment["quorum"].as_array().map(|q| q.len() as u64));
            let quorum = usize::try_from(quorum.expect("a number or a list")).expect("few");
            // The recorded labs with four hosts had one monitor, and the others had three.
            let monitors =
                if name.contains("4hosts") || name.starts_with("22") || name.starts_with("15") { 1 } else { 3 };
            let named = |n: usize| (1..=n).map(|i| format!("node{i}")).collect::<Vec<_>>();
            let mut status = replay.next_json("status");
            status["quorum_names"] = json!(named(quorum));
            status["health"]["status"] = moment["health"].clone();
            if let Some(pgs) = moment["pgs"].as_object() {
                let states: Vec<Value> = pgs.iter().map(|(s, n)| json!({"state_name": s, "count": n})).collect();
                status["pgmap"]["pgs_by_state"] = json!(states);
            }
            let mut first = replay.next_json("quorum_status");
            first["monmap"]["mons"] = named(monitors).iter().map(|n| json!({"name": n})).collect();
            first["quorum_names"] = json!(named(monitors));
            replay.set_outputs("quorum_status", [scripted_output(0, &first, "")]);
            replay.set_outputs("status", [scripted_output(0, &status, "")]);
            let known = replay.new_client().observe_ceph(&[].into()).await.last_value().is_some();
            assert_eq!(known, quorum * 2 > monitors, "{name}: {moment}");
            *seen.entry(known).or_default() += 1;
        }
    }
    assert!(seen[&false] >= 8 && seen[&true] >= 100, "{seen:?}: the recordings have both in plenty");
}

/// Collects the status summaries, which can be at any depth and have both `health` and `quorum`.
fn collect_summaries<'a>(value: &'a Value, moments: &mut Vec<&'a Value>) {
    match value {
        // A full `status` is not a summary.
        Value::Object(map) if map.contains_key("fsid") => {}
        Value::Object(map) if map.contains_key("health") && map.contains_key("quorum") => moments.push(value),
        Value::Object(map) => map.values().for_each(|v| collect_summaries(v, moments)),
        Value::Array(list) => list.iter().for_each(|v| collect_summaries(v, moments)),
        _ => {}
    }
}

/// Recording 18 has an erasure-coded pool with the profile e21 and its own CRUSH rule.
#[tokio::test(start_paused = true)]
async fn pools_are_read_with_their_size_and_failure_domain() {
    let replay = Arc::new(CephReplay::new_healthy());
    let file = read_recording("18-ok-to-stop-by-pool-kind.json");
    let calls = file["calls"].as_array().expect("calls");
    let detail = calls.iter().find(|c| c["command"] == "ceph osd pool ls detail").expect("a list of pools");
    let mut dump = replay.next_json("osd dump");
    dump["pools"] = detail["stdout"].clone();
    dump["erasure_code_profiles"]["e21"] = json!({"k": "2", "m": "1", "crush-failure-domain": "host"});
    let mut rules = replay.next_json("osd crush rule dump");
    let indep = json!({"rule_id": 2, "rule_name": "pec", "steps": [
        {"op": "set_chooseleaf_tries", "num": 5}, {"op": "take", "item": -1, "item_name": "default"},
        {"op": "chooseleaf_indep", "num": 0, "type": "host"}, {"op": "emit"}]});
    rules.as_array_mut().expect("a list of rules").push(indep);
    replay.set_outputs("osd dump", [scripted_output(0, &dump, "")]);
    replay.set_outputs("osd crush rule dump", [scripted_output(0, &rules, "")]);
    let seen = replay.new_client().observe_ceph(&[].into()).await;
    let pools = &seen.last_value().expect("known").pools;
    let pool = |name: &str| pools.iter().find(|p| p.name == name).unwrap_or_else(|| panic!("no pool {name}"));
    assert_eq!((pool("lab").kind, pool("lab").size, pool("lab").min_size), (PoolKind::Replicated, 3, 2));
    assert_eq!((pool("pec").kind, pool("pec").size), (PoolKind::Erasure { data: 2 }, 3));
    assert_eq!(pool("pec").failure_domain, "host");
    // The requirements of a pool whose profile is missing from the map are unknown, so the whole poll fails.
    dump["erasure_code_profiles"].as_object_mut().expect("a map").remove("e21");
    replay.set_outputs("osd dump", [scripted_output(0, &dump, "")]);
    let unknown = replay.new_client().observe_ceph(&[].into()).await;
    assert!(
        summarize_view(&unknown).contains("pool pec has no readable erasure profile"),
        "{}",
        summarize_view(&unknown)
    );
}

/// Metadata servers are queried only if there is a file system, and the active one is distinguished from the standby.
#[tokio::test(start_paused = true)]
async fn metadata_servers_are_listed_by_name() {
    let replay = Arc::new(CephReplay::new_healthy());
    let mut status = replay.next_json("status");
    status["fsmap"] = serde_json::json!({ "epoch": 6, "by_rank": [], "up:standby": 0 });
    replay.set_outputs("status", [scripted_output(0, &status, "")]);
    let view = replay.new_client().observe_ceph(&[].into()).await.last_value().cloned().expect("a view");
    assert_eq!((view.mds.len(), replay.commands_run().contains(&"fs dump".to_owned())), (0, false));

    let serving = serde_json::json!({ "filesystem_id": 1, "rank": 0, "name": "node2", "status": "up:active" });
    status["fsmap"] = serde_json::json!({ "epoch": 6, "by_rank": [serving], "up:standby": 1 });
    replay.set_outputs("status", [scripted_output(0, &status, "")]);
    let view = replay.new_client().observe_ceph(&[].into()).await.last_value().cloned().expect("a view");
    let servers: Vec<_> = view.mds.iter().map(|mds| (mds.name.as_str(), mds.serves.as_deref())).collect();
    assert_eq!(servers, [("node1", None), ("node2", Some("labfs"))]);
}

/// The recorded filesystem has the ID 1 and its rank 0 on node2. Each row describes the standby on node1.
#[tokio::test(start_paused = true)]
async fn a_standby_replaces_only_what_ceph_would_give_it() {
    let follows =
        |rank: Option<u32>| serde_json::json!({ "name": "node1", "state": "up:standby-replay", "rank": rank });
    let prefers = |id: i64| serde_json::json!({ "name": "node1", "state": "up:standby", "join_fscid": id });
    let usual_flags = 18;
    let refuses_standby_of_others = usual_flags + 128;
    for (standby, flags, expected) in [
        (follows(Some(0)), usual_flags, true),
        (follows(Some(1)), usual_flags, false),
        (follows(None), usual_flags, false),
        (prefers(2), usual_flags, true),
        (prefers(2), refuses_standby_of_others, false),
        (prefers(1), refuses_standby_of_others, true),
        (prefers(-1), refuses_standby_of_others, true),
    ] {
        let replay = Arc::new(CephReplay::new_healthy());
        let mut status = replay.next_json("status");
        let mut dump = replay.next_json("fs dump");
        status["fsmap"]["by_rank"] = serde_json::json!([{ "rank": 0 }]);
        dump["filesystems"][0]["mdsmap"]["flags"] = flags.into();
        if standby["state"] == "up:standby" {
            dump["standbys"][0] = standby.clone();
        } else {
            dump["standbys"] = serde_json::json!([]);
            dump["filesystems"][0]["mdsmap"]["info"]["gid_1"] = standby.clone();
        }
        replay.set_outputs("status", [scripted_output(0, &status, "")]);
        replay.set_outputs("fs dump", [scripted_output(0, &dump, "")]);

        let view = replay.new_client().observe_ceph(&[].into()).await.last_value().cloned().expect("a view");
        let server = |name: &str| view.mds.iter().find(|mds| mds.name == name).expect("a server");
        assert_eq!(server("node1").may_replace(server("node2")), expected, "{standby}, flags {flags}");
    }
}

/// A setting that Ceph leaves out stays unknown, and is not taken for its default.
#[tokio::test(start_paused = true)]
async fn the_settings_for_several_metadata_servers_are_read() {
    for (change, expected) in [
        (serde_json::json!({}), (Some(1), Some(false))),
        (serde_json::json!({ "max_mds": 2, "flags": 50 }), (Some(2), Some(true))),
        (serde_json::json!({ "max_mds": null, "flags": null }), (None, None)),
    ] {
        let replay = Arc::new(CephReplay::new_healthy());
        let mut status = replay.next_json("status");
        let mut dump = replay.next_json("fs dump");
        status["fsmap"]["by_rank"] = serde_json::json!([{ "rank": 0 }]);
        let map = dump["filesystems"][0]["mdsmap"].as_object_mut().expect("a map");
        map.extend(change.as_object().cloned().expect("a map"));
        replay.set_outputs("status", [scripted_output(0, &status, "")]);
        replay.set_outputs("fs dump", [scripted_output(0, &dump, "")]);
        let view = replay.new_client().observe_ceph(&[].into()).await.last_value().cloned().expect("a view");
        let settings = view.filesystems["labfs"];
        assert_eq!((settings.max_mds, settings.allow_standby_replay), expected);
    }
}

/// If the status does not say whether there is a file system, the metadata servers must be queried.
#[tokio::test(start_paused = true)]
async fn fs_dump_is_queried_if_the_status_lacks_the_fsmap() {
    let healthy = CephReplay::new_healthy().next_json("status");
    assert_eq!(healthy["fsmap"]["by_rank"], serde_json::json!([]), "this one has none, and says so");
    for part in ["fsmap", "by_rank"] {
        let replay = Arc::new(CephReplay::new_healthy());
        let mut status = healthy.clone();
        let map = if part == "fsmap" { &mut status } else { &mut status["fsmap"] };
        map.as_object_mut().expect("a map").remove(part);
        replay.set_outputs("status", [scripted_output(0, &status, "")]);
        let view = replay.new_client().observe_ceph(&[].into()).await.last_value().cloned().expect("a view");
        let serving: Vec<_> = view.mds.iter().filter_map(|mds| mds.serves.as_deref()).collect();
        assert_eq!(serving, ["labfs"], "without {part}");
        // If that query also gets no response, the whole poll is unknown.
        replay.set_outputs("fs dump", [None]);
        let unknown = replay.new_client().observe_ceph(&[].into()).await;
        assert!(summarize_view(&unknown).contains("fs dump"), "without {part}: {}", summarize_view(&unknown));
    }
}
