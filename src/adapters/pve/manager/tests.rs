//! Tests the parsing of the HA manager's status, with unusual spellings, sparse data and unreadable responses.

use std::path::Path;

use pitlane_model::ids::GuestId;
use pitlane_model::time::Time;

use super::*;
use crate::pve::wire::ResponseEnvelope;

fn try_parse_status(body: &str) -> Result<Result<HaView, PortError>, String> {
    Ok(ha_view_from_status(ResponseEnvelope::<ManagerStatusResponse>::from_body(body.as_bytes())?.data))
}

fn parse_status(body: &str) -> HaView {
    try_parse_status(body).expect(body).expect(body)
}

#[test]
fn recorded_states_are_read() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/pve/recordings");
    let files = std::fs::read_dir(dir).expect("the recordings").map(|file| file.expect("a file").path());
    let mut seen = 0;
    for path in files.filter(|path| path.to_string_lossy().contains("manager-status")) {
        let text = std::fs::read_to_string(&path).expect("a recording");
        let recorded: serde_json::Value = serde_json::from_str(&text).expect("JSON");
        let body = &recorded["response"]["body"];
        if body.is_object() {
            let view = parse_status(&body.to_string());
            // A cluster that never used HA has an empty manager status.
            assert_eq!(view.nodes.is_empty(), path.to_string_lossy().contains("empty"), "{path:?}: {view:?}");
            seen += 1;
        }
    }
    assert!(seen >= 4, "{seen} recordings");
}

#[test]
fn a_malformed_status_is_an_error_and_one_without_quorum_is_refused() {
    for body in [
        r#"{"data":{"quorum":{}}}"#,
        r#"{"data":{"manager_status":null}}"#,
        r#"{"data":{"manager_status":{},"lrm_status":null}}"#,
        r#"{"data":{"manager_status":{"service_status":["vm:1"]}}}"#,
        r#"{"data":{"manager_status":{"node_status":{"a":{}}}}}"#,
        r#"{"data":{"manager_status":{}}"#,
    ] {
        assert!(try_parse_status(body).is_err(), "{body}");
    }
    let old = try_parse_status(r#"{"data":{"manager_status":{},"quorum":{"quorate":"0"}}}"#).expect("an answer");
    assert!(matches!(old, Err(PortError::Refused(_))), "{old:?}");
    let never_used = r#"{"data":{"manager_status":{"node_status":[]},"quorum":null}}"#;
    assert_eq!(parse_status(never_used), HaView { armed: true, ..HaView::default() });
}

#[test]
fn a_nodes_state_is_merged_from_all_three_lists() {
    let view = parse_status(
        r#"{"data":{
        "lrm_status":{"a":{"mode":"maintenance","timestamp":"1795302400","results":{"x":[1]}},"c":{"mode":null,"timestamp":0}},
        "manager_status":{"master_node":"b","timestamp":1795302398,"disarm":{"mode":"freeze"},
            "node_status":{"a":"maintenance","pve\u0031":"online","b":"fence"},
            "node_request":{"a":{"maintenance":"1"},"b":{},"d":{"maintenance":0}}},
        "quorum":{"quorate":true}}}"#,
    );
    let at = |secs| Time::from_second(secs).ok();
    assert_eq!((view.armed, view.crm_at, view.master), (false, at(1_795_302_398), Some("b".into())));
    let node = |state, maintenance_requested, lrm, lrm_at| HaNode { state, maintenance_requested, lrm, lrm_at };
    let expected = [
        ("a", node(HaNodeState::Maintenance, true, Some(LrmMode::Maintenance), at(1_795_302_400))),
        ("b", node(HaNodeState::Fence, false, None, None)),
        ("c", UNKNOWN_NODE),
        ("d", UNKNOWN_NODE),
        ("pve1", node(HaNodeState::Online, false, None, None)),
    ];
    assert_eq!(view.nodes, expected.map(|(name, row)| (name.into(), row)).into());
}

#[test]
fn services_without_a_node_are_left_out() {
    let view = parse_status(
        r#"{"data":{"manager_status":{"disarm":null,"service_status":{
        "vm:1":{"node":"a","state":"migrate","target":"b","cmd":["migrate","b"],"maintenance_node":"c","uid":"x","running":1},
        "ct:\u0032":{"node":7,"cmd":null},
        "vm:3":{"state":"started"},
        "vm:x":{"node":"a"},
        "fa:4":{"node":"a"}}}}}"#,
    );
    assert!(view.armed);
    let moving = HaService {
        node: "a".into(),
        state: "migrate".to_owned(),
        target: Some("b".into()),
        command: true,
        maintenance_node: Some("c".into()),
    };
    let still = HaService {
        node: "7".into(),
        state: "unknown".to_owned(),
        target: None,
        command: false,
        maintenance_node: None,
    };
    assert_eq!(view.services, [(GuestId(1), moving), (GuestId(2), still)].into());
}

/// In this recording pve2 is dead and pve1 is idle.
#[test]
fn a_dead_nodes_last_status_shows_whether_its_watchdog_was_active() {
    let recorded: serde_json::Value = serde_json::from_str(include_str!(
        "../../../../tests/data/pve/recordings/dead-node-ha-stuck-manager-status.json"
    ))
    .expect("a recording");
    assert_eq!(
        parse_status(&recorded["response"]["body"].to_string()).watchdogs,
        ["pve2".into(), "pve3".into()].into()
    );
}
