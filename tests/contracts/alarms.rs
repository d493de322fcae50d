//! Passes every recorded delivery of a real Alertmanager through the parser and the store: in order, twice, backwards,
//! and as two peers of an HA pair would deliver it. The episodes must be the same each time.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::alertmanager::{compute_fingerprint, parse_delivery};
use pitlane::adapters::store;
use pitlane::model::alert::AlertEpisodes;
use pitlane::model::alert::matcher::Labels;
use pitlane::model::time::{Time, time_after};
use pitlane::ports::StorePort;
use serde_json::Value;

use super::webhook_server::TestWallClock;

/// For each recording: its name, and its numbers of deliveries, episodes, and episodes still firing at the end. They
/// were counted without pitlane's code.
const EXPECTED: [(&str, usize, usize, usize); 23] = [
    ("api-status", 0, 0, 0),
    ("auth-basic", 2, 1, 0),
    ("auth-tls", 2, 1, 0),
    ("bmc-hang", 27, 9, 0),
    ("every-class", 27, 19, 2),
    ("flap-4s", 43, 18, 0),
    ("grouped-100", 3, 100, 0),
    ("ha-slow-receiver", 3, 1, 0),
    ("ha-split", 4, 1, 0),
    ("odd-labels", 18, 9, 0),
    ("prometheus-dies", 5, 3, 0),
    ("receiver-404", 19, 1, 0),
    ("receiver-429", 16, 1, 0),
    ("receiver-500", 36, 1, 0),
    ("repeat-interval", 5, 1, 0),
    ("restart-nobody-resends", 1, 1, 1),
    ("restart-sigterm", 2, 1, 0),
    ("send-resolved-false", 1, 1, 1),
    ("silence-api", 1, 1, 1),
    ("silence-during-fault", 4, 2, 0),
    ("single-firing-resolved", 8, 2, 0),
    ("stale-firing", 8, 1, 0),
    ("two-nodes-at-once", 22, 8, 0),
];

/// One recorded webhook request, with its arrival time and exact bytes.
#[derive(Clone)]
struct RecordedDelivery {
    at: Time,
    wire: Vec<u8>,
}

#[tokio::test]
async fn any_order_gives_the_same_episodes() {
    for (name, deliveries, episodes, firing) in EXPECTED {
        let delivered = read_deliveries(name);
        assert_eq!(delivered.len(), deliveries, "{name}");
        let expected = replay_into_store(&delivered).await;
        assert_eq!(expected.len(), episodes, "{name}: episodes");
        assert_eq!(expected.iter().filter(|e| e.is_firing()).count(), firing, "{name}: still firing");

        let twice: Vec<RecordedDelivery> = delivered.iter().chain(&delivered).cloned().collect();
        assert_eq!(replay_into_store(&twice).await, expected, "{name}: twice");
        let backwards: Vec<RecordedDelivery> = delivered.iter().rev().cloned().collect();
        assert_eq!(replay_into_store(&backwards).await, expected, "{name}: backwards");
        for lag in [1, 3] {
            assert_eq!(
                replay_into_store(&interleave_as_pair(&delivered, lag)).await,
                expected,
                "{name}: a peer {lag} deliveries behind"
            );
        }
    }
}

#[test]
fn every_recording_has_expected_counts() {
    let mut found: Vec<String> = std::fs::read_dir(recordings_dir())
        .expect("the recordings are there")
        .map(|entry| entry.expect("readable").file_name().to_string_lossy().into_owned())
        .filter_map(|name| name.strip_suffix(".json").map(str::to_owned))
        .collect();
    found.sort();
    let mut rows: Vec<&str> = EXPECTED.iter().map(|row| row.0).collect();
    rows.sort_unstable();
    assert_eq!(found, rows);
}

#[test]
fn our_fingerprint_matches_alertmanagers() {
    let mut seen = 0;
    for (name, ..) in EXPECTED {
        for alert in read_recording(name)["deliveries"].as_array().into_iter().flatten().flat_map(alerts_of_delivery) {
            let labels: Labels = serde_json::from_value(alert["labels"].clone()).expect("texts");
            assert_eq!(alert["fingerprint"], compute_fingerprint(&labels).as_str(), "{name}: {labels:?}");
            seen += 1;
        }
    }
    assert!(seen > 500, "only {seen} alerts compared");
}

#[test]
fn without_its_fingerprint_an_alert_is_the_same_episode() {
    for delivery in read_deliveries("odd-labels").iter().chain(&read_deliveries("every-class")) {
        let delivered = parse_delivery(&delivery.wire, delivery.at).expect("a delivery");
        assert_eq!(delivered.unreadable.count, 0);
        let mut body: Value = serde_json::from_slice(&delivery.wire).expect("JSON");
        for alert in body["alerts"].as_array_mut().expect("a list") {
            alert.as_object_mut().expect("an object").remove("fingerprint");
        }
        let bare = parse_delivery(body.to_string().as_bytes(), delivery.at).expect("a delivery");
        assert_eq!(bare.episodes, delivered.episodes);
    }
}

#[tokio::test]
async fn a_flapping_fan_shows_as_many_starts_as_alertmanager_let_through() {
    let episodes = replay_into_store(&read_deliveries("flap-4s")).await;
    let mut starts: Vec<Time> = episodes
        .iter()
        .filter(|e| &e.labels["alertname"] == "IpmiFanSpeedBad" && &e.labels["name"] == "FAN5")
        .map(|e| e.starts_at)
        .collect();
    starts.dedup();
    assert_eq!(starts.len(), 8, "{starts:?}");
}

#[tokio::test]
async fn an_ended_episode_that_is_delivered_as_firing_again_stays_ended() {
    let delivered = read_deliveries("stale-firing");
    let dir = tempfile::tempdir().expect("a directory");
    let store = store::open_store(dir.path(), Arc::new(TestWallClock)).expect("opens");
    let mut ended = false;
    for delivery in &delivered {
        store
            .ingest_alerts(parse_delivery(&delivery.wire, delivery.at).expect("reads").episodes)
            .await
            .expect("stores");
        let now = store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads");
        assert!(!(ended && now[0].is_firing()), "it came back");
        ended = !now[0].is_firing();
    }
    assert!(ended);
}

/// Interleaves the deliveries as two peers would send them, with the second `lag` deliveries behind.
fn interleave_as_pair(delivered: &[RecordedDelivery], lag: usize) -> Vec<RecordedDelivery> {
    let late = (0..delivered.len() + lag).flat_map(|n| {
        let first = delivered.get(n);
        let second = n.checked_sub(lag).and_then(|n| delivered.get(n));
        first.into_iter().chain(second)
    });
    late.cloned().collect()
}

async fn replay_into_store(delivered: &[RecordedDelivery]) -> AlertEpisodes {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store::open_store(dir.path(), Arc::new(TestWallClock)).expect("opens");
    for delivery in delivered {
        let parsed = parse_delivery(&delivery.wire, delivery.at).expect("a delivery");
        assert_eq!((parsed.unreadable.count, parsed.truncated), (0, 0));
        store.ingest_alerts(parsed.episodes).await.expect("stores");
    }
    store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads")
}

fn read_deliveries(name: &str) -> Vec<RecordedDelivery> {
    let document = read_recording(name);
    let began: Time = document["t0"].as_str().and_then(|text| text.parse().ok()).expect("t0");
    let deliveries = document["deliveries"].as_array().expect("a list");
    deliveries
        .iter()
        .map(|delivery| {
            let wire = to_go_json(&delivery["body"]);
            assert_eq!(delivery["content_length"], wire.len(), "{name}: these are not the bytes that came");
            let since = delivery["t"].as_f64().expect("seconds");
            RecordedDelivery { at: time_after(began, Duration::from_secs_f64(since)), wire }
        })
        .collect()
}

/// Serializes JSON exactly as Go does.
fn to_go_json(body: &Value) -> Vec<u8> {
    let text = body.to_string().replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026");
    (text + "\n").into_bytes()
}

fn alerts_of_delivery(delivery: &Value) -> impl Iterator<Item = &Value> {
    delivery["body"]["alerts"].as_array().into_iter().flatten()
}

fn read_recording(name: &str) -> Value {
    let file = recordings_dir().join(name).with_extension("json");
    let text = std::fs::read(&file).unwrap_or_else(|e| panic!("{}: {e}", file.display()));
    serde_json::from_slice(&text).expect("a recording is JSON")
}

fn recordings_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/alarms")
}
