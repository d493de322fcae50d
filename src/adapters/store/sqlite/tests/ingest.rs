//! Tests of storing and pruning alerts, operators' requests and unreadable alert deliveries.

use pitlane_model::alert::annotations::AlertAnnotations;

use super::*;
use crate::store::sqlite::connect;

#[tokio::test]
async fn a_request_is_made_once_and_answered_once() {
    let fixture = StoreFixture::new();
    let ask = operator_request("r1", RequestKind::Pause { reason: "visitors".into() });
    fixture.store().submit_request(&ask).await.expect("stored");
    fixture
        .store()
        .submit_request(&OperatorRequest { at: test_time_after_secs(50), ..ask.clone() })
        .await
        .expect("the same, asked again");
    let other = OperatorRequest { ask: RequestKind::Resume, ..ask.clone() };
    assert!(matches!(fixture.store().submit_request(&other).await, Err(PortError::Refused(_))));
    assert_eq!(fixture.store().load_state().await.expect("loads").requests, std::slice::from_ref(&ask));
    assert_eq!(fixture.store().find_reply(&ask.id).await, Ok(None));
    let no = RequestReply::Refused { why: "not today".into(), outdated: false };
    let answer = || TurnDecision { replies: BTreeMap::from([(ask.id.clone(), no.clone())]), ..TurnDecision::default() };
    fixture.commit(answer()).await.expect("commits");
    assert_eq!(fixture.commit(answer()).await, Err(CommitError::Conflict));
    assert_eq!(fixture.store().find_reply(&ask.id).await, Ok(Some(no.clone())));
    assert_eq!(fixture.store().load_state().await.expect("loads").requests, []);
    assert_eq!(fixture.store().find_reply(&RequestId::from("r2")).await, Ok(None));
}

#[tokio::test]
async fn unanswered_requests_are_limited() {
    let fixture = StoreFixture::new();
    let many: Vec<OperatorRequest> =
        (0..1000).map(|n| operator_request(&format!("r{n}"), RequestKind::Resume)).collect();
    let stored = futures::future::join_all(many.iter().map(|one| fixture.store().submit_request(one))).await;
    assert!(stored.iter().all(Result::is_ok));
    let one_more = fixture.store().submit_request(&operator_request("more", RequestKind::Resume)).await;
    assert!(matches!(one_more, Err(PortError::Refused(why)) if why.contains("1000")));
}

#[tokio::test]
async fn only_old_episodes_and_answered_requests_are_pruned() {
    let fixture = StoreFixture::new();
    let episodes = vec![
        alert_episode(1, 0, Some(10)),
        alert_episode(2, 0, None),
        alert_episode(3, 0, Some(10 + 5 * DAY)),
        // This alert was never resolved, but it counts as ended because it fired again later.
        alert_episode(4, 0, None),
        alert_episode(4, 60, None),
    ];
    fixture.store().ingest_alerts(episodes).await.expect("stored");
    for id in ["answered", "waiting"] {
        fixture.store().submit_request(&operator_request(id, RequestKind::Resume)).await.expect("stored");
    }
    let answered = RequestId::from("answered");
    let replies = BTreeMap::from([(answered.clone(), RequestReply::Accepted { case: None })]);
    fixture.commit(TurnDecision { replies, ..TurnDecision::default() }).await.expect("commits");
    fixture.store().load_state().await.expect("loads");
    assert_eq!(fixture.store().load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads").len(), 5, "too early");
    fixture.set_clock(test_time_after_secs(31 * DAY));
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!(state.requests.len(), 1);
    assert_eq!(fixture.store().find_reply(&answered).await, Ok(None));
    let left = fixture.store().load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads");
    let left: Vec<(&str, Time)> = left.iter().map(|e| (e.fingerprint.as_str(), e.starts_at)).collect();
    assert_eq!(left, [("2", test_time_after_secs(0)), ("3", test_time_after_secs(0)), ("4", test_time_after_secs(60))]);
}

#[tokio::test]
async fn pruning_runs_at_most_once_an_hour() {
    let fixture = StoreFixture::new();
    fixture.store().ingest_alerts(vec![alert_episode(1, 0, Some(1))]).await.expect("stored");
    let horizon = 30 * DAY + 2;
    fixture.set_clock(test_time_after_secs(horizon - 3599));
    fixture.store().load_state().await.expect("loads, and prunes");
    fixture.set_clock(test_time_after_secs(horizon));
    fixture.store().load_state().await.expect("loads");
    assert_eq!(fixture.store().load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads").len(), 1);
    fixture.set_clock(test_time_after_secs(horizon + 1));
    fixture.store().load_state().await.expect("loads");
    assert_eq!(fixture.store().load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads").len(), 0);
}

#[tokio::test]
async fn of_unreadable_deliveries_the_beginning_is_kept() {
    let fixture = StoreFixture::new();
    fixture
        .store()
        .save_unreadable_alert_delivery(&[b'x'; 100_000], "not JSON", test_time_after_secs(1))
        .await
        .expect("stored");
    let unreadable = fixture.store().list_unreadable_deliveries(5).await.expect("reads").newest;
    assert_eq!(
        (unreadable[0].size, unreadable[0].beginning.len(), unreadable[0].why.as_str()),
        (100_000, 4_096, "not JSON")
    );
}

#[test]
fn annotations_are_stored_and_do_not_become_labels() {
    let conn = in_memory_connection();
    let annotations = AlertAnnotations::new("FAN3 stands still", "https://wiki.example/fan");
    let alerts = [AlertEpisode { annotations, ..alert_episode(1, 0, None) }];
    store_alerts(&conn, &alerts);

    let loaded = episodes::load_episodes_since(&mut SqliteTransaction::new(&conn, "loading"), Time::UNIX_EPOCH);
    assert_eq!(loaded.expect("loads"), alerts);
}

fn in_memory_connection() -> Connection {
    connect::open_in_memory().expect("opens")
}

fn store_alerts(conn: &Connection, alerts: &[AlertEpisode]) -> IngestCounts {
    episodes::ingest_alerts(&mut SqliteTransaction::new(conn, "storing"), alerts).expect("stored")
}

fn arbitrary_alert_episodes() -> impl Strategy<Value = Vec<AlertEpisode>> {
    let one = (0..4u64, 0..4u64, prop::option::of(10..14u64), 0..9u64).prop_map(|(alert, start, end, delay)| {
        let episodes = alert_episode(alert, start, end);
        AlertEpisode { received_at: test_time_after_secs(start + delay), ..episodes }
    });
    prop::collection::vec(one, 0..24)
}

fn load_all_episodes(conn: &Connection) -> Vec<AlertEpisode> {
    episodes::load_episodes_since(&mut SqliteTransaction::new(conn, "reading"), Time::UNIX_EPOCH).expect("reads")
}

proptest! {
    #[test]
    fn the_order_of_deliveries_and_their_repetition_do_not_matter(
        (episodes, shuffled) in arbitrary_alert_episodes().prop_flat_map(|episodes| (Just(episodes.clone()), Just(episodes).prop_shuffle())),
        cut in 1..7usize,
    ) {
        let once = in_memory_connection();
        store_alerts(&once, &episodes);
        let expected = load_all_episodes(&once);
        let again = in_memory_connection();
        for part in shuffled.chunks(cut).chain(episodes.chunks(cut)) {
            let before = load_all_episodes(&again);
            store_alerts(&again, part);
            for known in before.iter().filter(|known| !known.is_firing()) {
                let same = |e: &&AlertEpisode| (&e.fingerprint, e.starts_at) == (&known.fingerprint, known.starts_at);
                let now = load_all_episodes(&again);
                prop_assert!(now.iter().find(same).is_some_and(|e| !e.is_firing()), "an ended episode fires again");
            }
        }
        prop_assert_eq!(load_all_episodes(&again), expected.clone());
        let third = store_alerts(&again, &episodes);
        prop_assert_eq!(third, IngestCounts { new: 0, resolved: 0, known: episodes.len() });
        // Each firing of an alert, identified by fingerprint and start time, is stored exactly once.
        let keys: BTreeSet<(Fingerprint, Time)> =
            episodes.iter().map(|e| (e.fingerprint.clone(), e.starts_at)).collect();
        prop_assert_eq!(expected.len(), keys.len());
    }
}
