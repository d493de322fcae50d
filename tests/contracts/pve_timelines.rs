//! Replays two recorded timelines, HA maintenance and the death of a node, through the model, with one line for each
//! relevant change. Times are the recording's, in whole seconds.

use std::{fs, path::PathBuf};

use pitlane::{
    adapters::pve::{manager, snapshot, wire::ResourceRow},
    model::{
        ids::{GuestId, NodeName},
        observed::{ClusterSnapshot, HaView},
    },
};
use serde::de::DeserializeOwned;
use serde_json::Value;

struct TimelineSample {
    at: u64,
    poll: String,
    body: Value,
}

fn read_samples(file: &str) -> Vec<TimelineSample> {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data/pve/recordings").join(file);
    let recording: Value = serde_json::from_slice(&fs::read(path).expect("a recording")).expect("JSON");
    let samples = recording["samples_on_change"].as_array().expect("samples").iter();
    let good = samples.filter(|sample| sample["http"] == 200);
    good.map(|sample| TimelineSample {
        at: sample["t"].as_f64().expect("a time") as u64,
        poll: sample["poll"].as_str().expect("a poll").to_owned(),
        body: sample["body"].clone(),
    })
    .collect()
}

fn decode_body<T: DeserializeOwned>(body: &Value) -> T {
    serde_json::from_value(body.clone()).expect("every sample decodes")
}

/// Replays a timeline's polls, and returns a line for each change in what `describe` returns.
fn describe_changes(file: &str, describe: impl Fn(&ClusterSnapshot, &HaView) -> String) -> Vec<String> {
    let member = NodeName::from("pve1");
    let mut status = None;
    let mut resources = None;
    let mut ha = None;
    let mut lines: Vec<String> = Vec::new();
    let mut last = String::new();
    for sample in read_samples(file) {
        match sample.poll.as_str() {
            "cluster-status" => status = Some(decode_body(&sample.body)),
            "cluster-resources" => resources = Some(decode_body::<Vec<ResourceRow>>(&sample.body)),
            "ha-manager-status" => {
                ha = Some(manager::ha_view_from_status(decode_body(&sample.body)).expect("pve1 keeps quorum"));
            }
            _ => continue,
        }
        let (Some(status), Some(resources), Some(ha)) = (&status, &resources, &ha) else { continue };
        let opinion = snapshot::build_snapshot(&member, status, resources).expect("whole answers");
        let description = describe(&opinion, ha);
        if description != last {
            lines.push(format!("{} {description}", sample.at));
            last = description;
        }
    }
    lines
}

fn describe_guest(snapshot: &ClusterSnapshot, ha: &HaView, guest: u32) -> String {
    let list = &snapshot.guests[&GuestId(guest)];
    let service = &ha.services[&GuestId(guest)];
    let target = service.target.as_ref().map(|target| format!(">{target}")).unwrap_or_default();
    format!("{guest}@{} {:?} ha={}{target}:{}", list.node, list.power, service.node, service.state)
}

#[test]
fn ha_maintenance_is_asked_for_then_in_effect_then_the_guest_leaves_and_returns() {
    let node = NodeName::from("pve2");
    let lines = describe_changes("ha-maintenance-timeline.json", |snapshot, ha| {
        let asked = if ha.is_maintenance_requested(&node) { "asked" } else { "-" };
        let effect = if ha.is_in_maintenance(&node) { "in-effect" } else { "-" };
        format!("{asked} {effect} {}", describe_guest(snapshot, ha, 106))
    });
    // Maintenance takes effect before the guest moves, and the configuration moves before HA's state follows. After it
    // is switched off, maintenance lasts nine more seconds.
    let expected = [
        "0 - - 106@pve2 Running ha=pve2:started",
        "13 asked - 106@pve2 Running ha=pve2:started",
        "22 asked in-effect 106@pve2 Running ha=pve2>pve1:migrate",
        "30 asked in-effect 106@pve1 Running ha=pve2>pve1:migrate",
        "42 asked in-effect 106@pve1 Running ha=pve1:started",
        "73 - in-effect 106@pve1 Running ha=pve1:started",
        "82 - - 106@pve1 Running ha=pve1>pve2:migrate",
        "91 - - 106@pve2 Running ha=pve1>pve2:migrate",
        "102 - - 106@pve2 Running ha=pve2:started",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn a_dead_node_is_offline_long_before_ha_gives_it_up() {
    let node = NodeName::from("pve3");
    let lines = describe_changes("node-death-timeline.json", |snapshot, ha| {
        let state = ha.nodes.get(&node).map(|node| node.state);
        let online = if snapshot.is_online(&node) { "online" } else { "offline" };
        format!("{online} {state:?} {}", describe_guest(snapshot, ha, 107))
    });
    // The dead node's guest is listed as running on it for two minutes, and the HA manager calls the node online for
    // ten seconds after it went offline.
    let expected = [
        "0 online Some(Online) 107@pve3 Running ha=pve3:started",
        "9 offline Some(Online) 107@pve3 Running ha=pve3:started",
        "19 offline Some(Unknown) 107@pve3 Running ha=pve3:started",
        "69 offline Some(Fence) 107@pve3 Running ha=pve3:fence",
        "140 offline Some(Unknown) 107@pve3 Running ha=pve1:started",
        "140 offline Some(Unknown) 107@pve1 Running ha=pve1:started",
        "162 online Some(Unknown) 107@pve1 Running ha=pve1:started",
        "170 online Some(Online) 107@pve1 Running ha=pve1:started",
    ];
    assert_eq!(lines, expected);
}
