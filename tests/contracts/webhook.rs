//! Tests the alert webhook with deliveries from Alertmanager, unauthenticated requests, and malformed or oversized
//! bodies.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::mpsc;
use std::time::Duration;

use pitlane::adapters::alertmanager::{IntakeLimits, IntakeOutcome};
use pitlane::adapters::store;
use pitlane::model::time::Time;
use pitlane::ports::{ArchivePort, IngestCounts, StorePort};

use super::webhook_server::{
    ChildWebhook, OPERATOR_TOKEN, RawHttpClient, TOKEN, TestWallClock, deliver_alerts, serve_if_child, serve_in_process,
};

const MIB: usize = 1 << 20;

fn alert_json(name: &str) -> String {
    format!(
        r#"{{"status":"firing","labels":{{"alertname":"{name}","node":"pve1"}},"annotations":{{}},"startsAt":"2026-03-01T10:00:00Z","endsAt":"0001-01-01T00:00:00Z","fingerprint":"{name}"}}"#
    )
}

fn webhook_body(alerts: &[String]) -> String {
    format!(r#"{{"version":"4","status":"firing","alerts":[{}],"truncatedAlerts":0}}"#, alerts.join(","))
}

async fn count_episodes(store: &store::SqlStore) -> usize {
    store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads").len()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_token_is_refused_before_the_body_is_read() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    for token in
        [None, Some("wrong"), Some(""), Some("a token for test"), Some("a token for tests!"), Some(OPERATOR_TOKEN)]
    {
        let mut caller = RawHttpClient::connect_to(served.address).expect("connects");
        caller.send_headers(token, "Content-Length: 1000000").expect("sends");
        // No byte of the body was sent, so the response cannot have waited for it.
        assert_eq!(caller.read_status().expect("an answer"), 401, "{token:?}");
    }
    assert_eq!(deliver_alerts(served.address, webhook_body(&[alert_json("a")])).await, 200);
    assert_eq!(count_episodes(&served.store).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_changed_alert_wakes_the_loop() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    let was_woken = async || {
        let heard = served.wake.notified();
        futures::future::poll_immediate(heard).await.is_some()
    };
    let resolved = alert_json("a").replace("firing", "resolved");
    for (delivery, is_change) in [
        (webhook_body(&[alert_json("a")]), true),
        (webhook_body(&[alert_json("a")]), false),
        (webhook_body(std::slice::from_ref(&resolved)), true),
        (webhook_body(&[alert_json("a")]), false),
        ("not JSON".into(), false),
    ] {
        assert_eq!(deliver_alerts(served.address, delivery.clone()).await, 200);
        assert_eq!(was_woken().await, is_change, "{delivery}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_read_is_kept_and_does_not_block() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    assert_eq!(deliver_alerts(served.address, "{\"alerts\": [").await, 200);
    let mixed = webhook_body(&[alert_json("a"), r#"{"status":"firing"}"#.into(), alert_json("b"), "[]".into()]);
    assert_eq!(deliver_alerts(served.address, mixed).await, 200);
    assert_eq!(count_episodes(&served.store).await, 2);
    let answers = served.answers.lock().expect("whole").clone();
    let ingested = IngestCounts { new: 2, ..IngestCounts::default() };
    assert_eq!(answers, [IntakeOutcome::Unreadable, IntakeOutcome::Stored(ingested)]);
    let kept = served.store.list_unreadable_deliveries(9).await.expect("reads").newest;
    assert_eq!(kept.len(), 2);
    assert_eq!(kept[0].beginning, "{\"status\":\"firing\"}\n[]\n");
    assert!(kept[0].why.contains("2 alerts") && kept[0].why.contains("labels"), "{}", kept[0].why);
    assert_eq!(kept[1].beginning, "{\"alerts\": [");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_that_cannot_be_stored_gets_503() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    let meddle = rusqlite::Connection::open(dir.path().join("pitlane.db")).expect("opens");
    meddle.execute_batch("ALTER TABLE episodes RENAME TO elsewhere").expect("breaks it");
    assert_eq!(deliver_alerts(served.address, webhook_body(&[alert_json("a")])).await, 503);
    assert!(futures::future::poll_immediate(served.wake.notified()).await.is_none(), "woken for nothing");
    meddle.execute_batch("ALTER TABLE elsewhere RENAME TO episodes").expect("mends it");
    assert_eq!(deliver_alerts(served.address, webhook_body(&[alert_json("a")])).await, 200);
    assert_eq!(count_episodes(&served.store).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn ten_thousand_alerts_in_one_body_are_taken() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    let alerts: Vec<String> = (0..10_000)
        .map(|n| {
            let padded = format!("\"summary\":\"{}\"", "x".repeat(250));
            alert_json(&format!("alert-{n}")).replace("\"annotations\":{}", &format!("\"annotations\":{{{padded}}}"))
        })
        .collect();
    let body = webhook_body(&alerts);
    assert!(body.len() > 4 * MIB, "as large as the recorded one");
    assert_eq!(deliver_alerts(served.address, body).await, 200);
    assert_eq!(count_episodes(&served.store).await, 10_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_bodies_share_a_memory_limit() {
    let dir = tempfile::tempdir().expect("a directory");
    let limits = IntakeLimits { body_bytes_max: 90_000, in_flight_bytes_max: 100_000, ..IntakeLimits::default() };
    let served = serve_in_process(dir.path(), limits).await;
    let whole = webhook_body(&[alert_json("a").replace("pve1", &"x".repeat(80_000))]).into_bytes();
    let mut slow = RawHttpClient::connect_to(served.address).expect("connects");
    slow.send_headers(Some(TOKEN), &format!("Content-Length: {}", whole.len())).expect("sends");
    slow.send_bytes(&whole[..10]).expect("sends");
    let taken = async {
        while served.intake.bytes_in_flight() < whole.len() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), taken).await.expect("its room is taken with its head");
    let other = webhook_body(&[alert_json("b").replace("pve1", &"x".repeat(80_000))]);
    assert_eq!(deliver_alerts(served.address, other.clone()).await, 503, "both do not fit together");
    slow.send_bytes(&whole[10..]).expect("sends");
    assert_eq!(slow.read_status().expect("an answer"), 200);
    assert_eq!(deliver_alerts(served.address, other).await, 200, "its room is free again");
    assert_eq!(deliver_alerts(served.address, vec![b' '; 90_001]).await, 413);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_body_that_never_ends_is_given_up() {
    let dir = tempfile::tempdir().expect("a directory");
    let limits = IntakeLimits { arrives_within: Duration::from_millis(100), ..IntakeLimits::default() };
    let served = serve_in_process(dir.path(), limits).await;
    let mut slow = RawHttpClient::connect_to(served.address).expect("connects");
    slow.send_headers(Some(TOKEN), "Content-Length: 1000").expect("sends");
    slow.send_bytes(b"{").expect("sends");
    assert_eq!(slow.read_status().expect("an answer"), 503);
    assert!(matches!(served.answers.lock().expect("whole")[..], [IntakeOutcome::NotNow(_)]));
}

#[test]
fn a_hundred_megabytes_are_refused_in_bounded_memory() {
    serve_if_child();
    let dir = tempfile::tempdir().expect("a directory");
    let child = ChildWebhook::spawn_child(dir.path());
    let before = child.peak_memory_bytes();
    let mut caller = RawHttpClient::connect_to(child.address).expect("connects");
    assert_eq!(caller.deliver_body(&vec![b' '; 100_000_000]).expect("an answer"), 413);
    let declared = child.peak_memory_bytes() - before;
    assert!(declared < 16 * MIB, "{declared} bytes for a body whose length alone says no");

    // A body without a declared length is buffered up to the size limit. Eight concurrent bodies share enough memory
    // for two.
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                let status = send_chunked_body(&child, 100).expect("an answer");
                assert!([413, 503].contains(&status), "{status}");
            });
        }
    });
    let undeclared = child.peak_memory_bytes() - before;
    assert!(undeclared > 32 * MIB, "{undeclared} bytes: the bodies never arrived, so this shows nothing");
    assert!(undeclared < 192 * MIB, "{undeclared} bytes for eight bodies of 100 MiB");
    child.kill();
}

fn send_chunked_body(child: &ChildWebhook, mebibytes: usize) -> std::io::Result<u16> {
    let mut caller = RawHttpClient::connect_to(child.address)?;
    caller.send_headers(Some(TOKEN), "Transfer-Encoding: chunked")?;
    let mut chunk = format!("{MIB:x}\r\n").into_bytes();
    chunk.resize(chunk.len() + MIB, b' ');
    chunk.extend_from_slice(b"\r\n");
    for _ in 0..mebibytes {
        // After a 503 in mid-upload the server may close the connection early; its response can still be read.
        if caller.send_bytes(&chunk).is_err() {
            break;
        }
    }
    let _ = caller.send_bytes(b"0\r\n\r\n");
    // A connection reset may discard the response. A reset counts as a refusal too.
    caller.read_status().or(Ok(503))
}

#[test]
fn what_was_acknowledged_survives_kill_9() {
    serve_if_child();
    let dir = tempfile::tempdir().expect("a directory");
    let mut acknowledged = BTreeSet::new();
    for (round, acks) in [1, 2, 13, 40, 150].into_iter().enumerate() {
        let child = ChildWebhook::spawn_child(dir.path());
        let address = child.address;
        let (said, heard) = mpsc::channel();
        let senders: Vec<_> = (0..4)
            .map(|sender| {
                let said = said.clone();
                std::thread::spawn(move || {
                    let Ok(mut caller) = RawHttpClient::connect_to(address) else { return };
                    for n in 0.. {
                        let name = format!("{round}-{sender}-{n}");
                        match caller.deliver_body(webhook_body(&[alert_json(&name)]).as_bytes()) {
                            Ok(200) => said.send(name).unwrap_or(()),
                            // The server process was killed.
                            _ => return,
                        }
                    }
                })
            })
            .collect();
        drop(said);
        acknowledged.extend(heard.iter().take(acks));
        child.kill();
        for sender in senders {
            sender.join().expect("a sender ends by itself");
        }
        acknowledged.extend(heard.iter());
    }
    let runtime = tokio::runtime::Runtime::new().expect("starts");
    let found: BTreeSet<String> = runtime.block_on(async {
        let store = store::open_store(dir.path(), std::sync::Arc::new(TestWallClock)).expect("opens after kill -9");
        let episodes = store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads");
        episodes.iter().map(|episode| episode.fingerprint.to_string()).collect()
    });
    let lost: Vec<&String> = acknowledged.difference(&found).collect();
    assert!(acknowledged.len() >= 206, "{} acknowledged", acknowledged.len());
    assert!(lost.is_empty(), "acknowledged and lost: {lost:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_that_leaves_alerts_out_asks_for_a_poll() {
    let dir = tempfile::tempdir().expect("a directory");
    let served = serve_in_process(dir.path(), IntakeLimits::default()).await;
    let whole = webhook_body(&[alert_json("a")]);
    assert_eq!(deliver_alerts(served.address, whole.clone()).await, 200);
    assert!(futures::future::poll_immediate(served.wake.notified()).await.is_some(), "news wake the loop");
    assert!(!served.missed.load(Ordering::SeqCst));
    // The same alerts again, but the delivery reports that others were truncated.
    assert_eq!(
        deliver_alerts(served.address, whole.replace(r#""truncatedAlerts":0"#, r#""truncatedAlerts":35"#)).await,
        200
    );
    assert!(served.missed.load(Ordering::SeqCst));
    assert!(futures::future::poll_immediate(served.wake.notified()).await.is_some(), "a poll at once");
    let told = IngestCounts { known: 1, ..IngestCounts::default() };
    assert_eq!(
        served.answers.lock().expect("whole").last(),
        Some(&IntakeOutcome::Truncated { ingested: told, left_out: 35 })
    );
}
