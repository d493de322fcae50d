//! Tests of committing several writes in one transaction: which of them succeed and which fail.

use super::*;

#[tokio::test]
async fn one_write_that_fails_does_not_harm_those_committed_with_it() {
    let fixture = StoreFixture::new();
    let writes = (0..200u64).map(|n| {
        let store = fixture.store().clone();
        async move {
            if n % 3 == 0 {
                let cases = vec![Case { revision: 5, ..case_with_fan_fault(n + 1, confirming_phase()) }];
                store
                    .commit_decision(&TurnDecision { cases, ..TurnDecision::default() }, test_time_after_secs(0))
                    .await
                    .is_ok()
            } else {
                store.ingest_alerts(vec![alert_episode(n, 0, None)]).await.is_ok()
            }
        }
    });
    let answers = futures::future::join_all(writes).await;
    for (n, ok) in answers.iter().enumerate() {
        assert_eq!(*ok, n % 3 != 0, "write {n}");
    }
    let stored = fixture.store().load_alert_episodes(test_time_after_secs(0)).await.expect("reads").len();
    assert_eq!(stored, answers.iter().filter(|ok| **ok).count());
}

#[tokio::test]
async fn when_a_transaction_is_lost_every_write_in_it_fails() {
    let fixture = StoreFixture::new();
    // Roll back in the middle of the transaction, as SQLite does on a full disk.
    let database = fixture.store().database();
    let lost =
        database.run_transaction(TransactionMode::Decide, "losing it", |tx| tx.execute(query!("ROLLBACK"))).await;
    assert!(matches!(lost, Err(StoreError::Uncommitted(_))));
    fixture.store().ingest_alerts(vec![alert_episode(1, 0, None)]).await.expect("and the next one works");
}

#[tokio::test]
async fn the_write_count_changes_on_writes_but_not_on_reads() {
    let fixture = StoreFixture::new();
    let store = fixture.store();
    let count = async || store.read_change_counter().await.expect("the store works").expect("it counts");
    store.load_state().await.expect("a state, and what is pruned at first");
    let before = count().await;
    store.load_state().await.expect("a state");
    store.load_alert_episodes(test_time_after_secs(0)).await.expect("reads");
    assert_eq!(count().await, before);
    store.ingest_alerts(vec![alert_episode(1, 0, None)]).await.expect("stored");
    let written = count().await;
    assert_ne!(written, before);
    // Even a write that is refused changes the count.
    store
        .record_delivery(&NoticeId("n".into()), &ChannelName("mail".into()), test_time_after_secs(0), &Ok(()))
        .await
        .ok();
    assert_ne!(count().await, written);
}
