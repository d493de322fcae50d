//! Tests that outages stored by released versions are read as the right state and written back unchanged, for every
//! combination of fields.

use serde_json::{Value, json};

use super::*;

const EARLIER: &str = "2026-12-25T18:40:00Z";
const LATER: &str = "2026-12-25T18:45:00Z";
const LAST: &str = "2026-12-25T18:50:00Z";

/// An outage as version 0.1.0 stores it. All of its state fields have their initial values.
const RELEASED: &str = concat!(
    r#"{"node":"pve2","since":"2026-12-25T18:39:21.136Z","offline_since":null,"storages":["tank"],"declared":["tank"],"#,
    r#""unpaged_since":"2026-12-25T18:39:22Z","seen_at":"2026-12-25T18:39:23Z","announced":false,"case":1,"#,
    r#""begun_by":null,"seen_off_by":null,"proved":false,"lines":[],"posted":[],"over_at":"2026-12-25T18:39:24Z","#,
    r#""returned_at":"2026-12-25T18:39:25Z","closed":false}"#
);

/// One guest's restore in the layout of version 0.1.0, as an entry of an outage's `lines`.
const RELEASED_RESTORE: &str = r#"{
    "will":{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,
        "template":false,"memory":2147483648,"pool":null,"owner":"acme",
        "setup":{"disks":[],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},
            "tags":[],"customer":null},
        "replicas":[],"backups":[],"created_at":null,"paged":{},"red_since":null},
    "way":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/201/2026-12-25T00:00:00Z","to":"tank","target":"pve3",
        "takes":"4m","basis":"as measured","data":{"as-of":"2026-12-25T00:00:00Z"},"obstacle":null,"notes":[]},
    "was_ha":true,"folder":"pve3","failed":["pbs"],"forecast":"5m","started_at":null,"running_since":null,"end":null}"#;

fn parse_time(text: &str) -> Time {
    text.parse().expect("a time")
}

fn json_with_fields_replaced(base_json: &str, changes: &[&Value]) -> Value {
    let mut document: Value = serde_json::from_str(base_json).expect("JSON");
    for (key, value) in changes.iter().flat_map(|fields| fields.as_object().expect("an object")) {
        document[key] = value.clone();
    }
    document
}

#[test]
fn an_outage_is_written_with_the_released_fields_in_their_order() {
    let outage: Outage = serde_json::from_str(RELEASED).expect("an outage");
    assert_eq!(serde_json::to_string(&outage).expect("JSON"), RELEASED);
}

#[test]
fn every_state_of_an_outage_is_read_and_written_unchanged() {
    let offline = |by: Option<&str>, proof_journaled| NodeAvailability::Offline {
        since: parse_time(EARLIER),
        seen_off_by: by.map(Person::from),
        proof_journaled,
    };
    let availabilities = [
        (json!({}), NodeAvailability::Online),
        (json!({"offline_since": EARLIER}), offline(None, false)),
        (json!({"offline_since": EARLIER, "proved": true}), offline(None, true)),
        (json!({"offline_since": EARLIER, "seen_off_by": "ben"}), offline(Some("ben"), false)),
        (json!({"offline_since": EARLIER, "seen_off_by": "ben", "proved": true}), offline(Some("ben"), true)),
    ];
    let responses = [
        (json!({}), OutageResponse::Unreported),
        (json!({"announced": true}), OutageResponse::Reported),
        (json!({"announced": true, "begun_by": "anna"}), OutageResponse::Begun { by: "anna".into() }),
        (json!({"announced": true, "closed": true}), OutageResponse::Closed { begun_by: None }),
        (
            json!({"announced": true, "begun_by": "anna", "closed": true}),
            OutageResponse::Closed { begun_by: Some("anna".into()) },
        ),
    ];
    for (availability_fields, availability) in &availabilities {
        for (response_fields, response) in &responses {
            let document = json_with_fields_replaced(RELEASED, &[availability_fields, response_fields]);
            let outage: Outage = serde_json::from_str(&document.to_string()).expect("an outage");
            assert_eq!((&outage.availability, &outage.response), (availability, response), "{document}");
            assert_eq!(serde_json::to_value(&outage).expect("JSON"), document);
        }
    }
}

#[test]
fn every_state_of_a_restore_is_read_and_written_unchanged() {
    let started_at = parse_time(EARLIER);
    let since = parse_time(LATER);
    let open_states = [
        (json!({}), RestoreProgress::Waiting),
        (json!({"started_at": EARLIER}), RestoreProgress::Started { at: started_at }),
        (json!({"running_since": LATER}), RestoreProgress::Running { started_at: None, since }),
        (
            json!({"started_at": EARLIER, "running_since": LATER}),
            RestoreProgress::Running { started_at: Some(started_at), since },
        ),
    ];
    let results = [
        ("elsewhere", RestoreResult::Elsewhere),
        ("at-home", RestoreResult::AtHome),
        ("marked", RestoreResult::Marked),
        ("skipped", RestoreResult::Skipped),
    ];
    for (fields, open) in open_states {
        assert_eq!(restore_progress_after_json_round_trip(&[&fields]), open);
        for (word, result) in results {
            let started_at = open.started_at();
            let running_since = open.running_since();
            let ended = RestoreProgress::Ended { result, at: parse_time(LAST), started_at, running_since };
            let mut progress = restore_progress_after_json_round_trip(&[&fields, &json!({"end": [word, LAST]})]);
            assert_eq!(progress, ended);
            progress.reopen_if_skipped();
            assert_eq!(progress, if result == RestoreResult::Skipped { open } else { ended });
        }
    }
}

/// Reads a restore with these fields, checks that it is written back unchanged, and returns its state.
fn restore_progress_after_json_round_trip(changes: &[&Value]) -> RestoreProgress {
    let restore = json_with_fields_replaced(RELEASED_RESTORE, changes);
    let document = json_with_fields_replaced(RELEASED, &[&json!({"lines": [restore]})]);
    let outage: Outage = serde_json::from_str(&document.to_string()).expect("an outage");
    let written = serde_json::to_value(&outage).expect("JSON");
    // Nested objects (the recovery info and the plan) are not compared. They may gain fields, and the conversion under
    // test does not change them.
    for (key, value) in restore.as_object().expect("an object").iter().filter(|(_, value)| !value.is_object()) {
        assert_eq!(written["lines"][0].get(key), Some(value), "{key} of {restore}");
    }
    assert_eq!(serde_json::from_str::<Outage>(&written.to_string()).expect("an outage"), outage);
    outage.lines[0].progress
}

#[test]
fn a_reopened_outage_returns_to_the_state_in_which_it_was_closed() {
    for before in [OutageResponse::Reported, OutageResponse::Begun { by: "anna".into() }] {
        let mut response = before.clone();
        response.close();
        response.mark_reported();
        assert!(response.is_closed());
        response.reopen();
        assert_eq!(response, before);
    }
}
