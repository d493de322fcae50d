//! Tests of the journal's hash chain.

use super::*;

#[tokio::test]
async fn verification_detects_every_kind_of_tampering() {
    let five_entries = || TurnDecision {
        notes: (1..=5).map(|n| journal_entry(1, remark_event(&format!("line {n}")))).collect(),
        ..TurnDecision::default()
    };
    for (tampering, seq) in [
        ("UPDATE journal SET doc = replace(doc, 'line 3', 'line X') WHERE seq = 3", 3),
        ("UPDATE journal SET at = '2020-01-01T00:00:00.000000000Z' WHERE seq = 2", 2),
        ("UPDATE journal SET case_id = NULL WHERE seq = 4", 4),
        ("DELETE FROM journal WHERE seq = 2", 2),
        ("DELETE FROM journal WHERE seq = 5", 4),
        ("UPDATE journal SET seq = -seq; UPDATE journal SET seq = 6 + seq", 1),
    ] {
        let fixture = StoreFixture::new();
        fixture.commit(five_entries()).await.expect("commits");
        assert_eq!(fixture.store().verify_journal().await.expect("whole").seq, 5);
        fixture.execute_raw_sql(&format!(
            "DROP TRIGGER journal_is_not_changed; DROP TRIGGER journal_is_not_cut; {tampering}"
        ));
        let found = open_store_read_only(fixture.dir.path(), fixture.clock.clone(), false)
            .expect("opens beside the service")
            .verify_journal()
            .await;
        match found {
            Err(StoreError::Journal { seq: at, .. }) => assert_eq!(at, seq, "{tampering}"),
            other => panic!("{tampering}: {other:?}"),
        }
        // Appending more entries does not hide the tampering.
        fixture.commit(five_entries()).await.expect("a broken journal must not keep flags from being given back");
        assert!(fixture.store().verify_journal().await.is_err(), "{tampering}");
    }
}

#[tokio::test]
async fn the_journal_cannot_be_changed_by_mistake() {
    let fixture = StoreFixture::new();
    fixture
        .commit(TurnDecision { notes: vec![journal_entry(1, remark_event("a line"))], ..TurnDecision::default() })
        .await
        .expect("commits");
    let conn = Connection::open(fixture.dir.path().join(open::DATABASE_FILE)).expect("opens");
    for mistake in ["DELETE FROM journal", "UPDATE journal SET doc = ''"] {
        assert!(conn.execute_batch(mistake).is_err(), "{mistake}");
    }
}

#[test]
fn a_reader_needs_a_database_that_is_there() {
    let dir = tempfile::tempdir().expect("a directory");
    let refused = open_store_read_only(dir.path(), Arc::new(ManualClock(Mutex::new(test_time_after_secs(0)))), false)
        .err()
        .expect("nothing to read")
        .to_string();
    assert!(refused.contains("has the service run"), "{refused}");
    assert!(!Path::new(&dir.path().join(open::DATABASE_FILE)).exists(), "reading creates nothing");
}
