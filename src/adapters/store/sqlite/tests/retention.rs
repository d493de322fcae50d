//! Tests of pruning closed cases and old journal entries after the configured retention period.

use pitlane_model::ids::GuestId;
use pitlane_model::record::{Record as _, RecordFilter, RecordWrite};
use pitlane_model::recovery::{PastRestoreTest, RestoreTest};
use pitlane_model::rounds::{Round, RoundEnd, RoundEnding};
use pitlane_model::status_page::maintenance::PublicMaintenance;
use pitlane_ports::RecordPort as _;

use super::*;

fn closed_case(id: u64) -> Case {
    let paid = SettledProof::from_owed(&Owed::default()).expect("nothing is owed");
    case_with_fan_fault(id, Phase::Closed { at: test_time_after_secs(10), ending: CaseEnding::FalseAlarm, paid })
}

/// A store with three cases and a work order for each: case 1 and its work order are closed, case 2 is closed with an
/// open work order, and case 3 is open.
async fn store_with_three_cases() -> StoreFixture {
    let fixture = StoreFixture::new();
    let order =
        WorkOrder { node: "pve1".into(), title: "a fan".into(), body: "see there".into(), checklist: Vec::new() };
    let story = TurnDecision {
        cases: vec![closed_case(1), closed_case(2), case_with_fan_fault(3, confirming_phase())],
        notes: [1, 2, 1, 3, 1].iter().map(|id| journal_entry(*id, remark_event(&format!("of case {id}")))).collect(),
        steps: vec![comment_step(1, "comment/1"), comment_step(3, "comment/3")],
        ..TurnDecision::default()
    };
    fixture.commit(story).await.expect("commits");
    let board = fixture.store().ticket_board();
    for id in 1..=3 {
        board.open_work_order(&StepId::new(CaseId(id), &"open".into()), CaseId(id), &order).await.expect("opens");
    }
    board.add_comment(&StepId::new(CaseId(1), &"comment/1".into()), CaseId(1), "words").await.expect("said");
    board.close_work_order(&StepId::new(CaseId(1), &"close".into()), CaseId(1), "over").await.expect("closes");
    fixture
}

const RETENTION: RetentionPeriods =
    RetentionPeriods { closed_cases: Some(Duration::from_secs(400 * DAY)), journal: Some(Duration::from_secs(1)) };

async fn stored_case_ids(fixture: &StoreFixture) -> Vec<u64> {
    let mut all: Vec<u64> = fixture.store().list_cases(9).await.expect("reads").iter().map(|case| case.id.0).collect();
    all.sort_unstable();
    all
}

#[tokio::test]
async fn nothing_is_pruned_without_a_retention_period_or_while_decisions_read_it() {
    let fixture = store_with_three_cases().await;
    fixture.set_clock(test_time_after_secs(4000 * DAY));
    fixture.store().load_state().await.expect("loads, and prunes");
    assert_eq!(
        (stored_case_ids(&fixture).await.len(), fixture.store().verify_journal().await.expect("whole").entry_count()),
        (3, 5)
    );
    let fixture = store_with_three_cases().await;
    fixture.store().set_retention(RETENTION);
    fixture.set_clock(test_time_after_secs(400 * DAY));
    fixture.store().load_state().await.expect("loads, and prunes");
    assert_eq!(
        (stored_case_ids(&fixture).await.len(), fixture.store().verify_journal().await.expect("whole").entry_count()),
        (3, 5)
    );
}

#[tokio::test]
async fn expired_data_is_pruned_and_open_cases_are_kept() {
    let fixture = store_with_three_cases().await;
    fixture.store().set_retention(RETENTION);
    let before = fixture.store().verify_journal().await.expect("whole");
    fixture.set_clock(test_time_after_secs(401 * DAY));
    let state = fixture.store().load_state().await.expect("loads, and prunes");
    assert_eq!((stored_case_ids(&fixture).await, state.next_case), (vec![2, 3], 4), "a number is never given twice");
    assert_eq!(fixture.store().ticket_board().list_sheets(9).await.expect("reads").len(), 2);
    assert_eq!(fixture.store().read_attempt_log(CaseId(1)).await.expect("reads"), BTreeMap::new());
    // The fourth entry belongs to an open case, so it and all later entries are kept.
    let head = fixture.store().verify_journal().await.expect("whole");
    assert_eq!(head, JournalHead { begins_after: 3, ..before });
    fixture
        .commit(TurnDecision { notes: vec![journal_entry(3, remark_event("more"))], ..TurnDecision::default() })
        .await
        .expect("commits");
    let head = fixture.store().verify_journal().await.expect("whole");
    assert_eq!((head.seq, head.entry_count()), (6, 3));
    let reader = open_store_read_only(fixture.dir.path(), fixture.clock.clone(), false).expect("opens");
    assert_eq!(inspect_state_dir(fixture.dir.path()).expect("whole").journal, head);
    let lines: Vec<serde_json::Value> = reader
        .export_journal_lines(None, 0, 9)
        .await
        .expect("reads")
        .iter()
        .map(|(_, line)| serde_json::from_str(line).expect("a line of JSON"))
        .collect();
    assert_eq!(lines.iter().map(|line| line["seq"].as_u64()).collect::<Vec<_>>(), [Some(4), Some(5), Some(6)]);
    assert!(lines.windows(2).all(|pair| pair[1]["before"] == pair[0]["hash"]));
    assert_eq!(lines[2]["hash"], head.hash);
    assert_eq!(lines[0]["before"].as_str().map(str::len), Some(64), "what went before is still named");
    let of_three = reader.export_journal_lines(Some(CaseId(3)), 4, 9).await.expect("reads");
    assert_eq!(of_three.iter().map(|(seq, _)| *seq).collect::<Vec<_>>(), [6]);
    // An SQL trigger prevents deleting journal entries other than by pruning. If the trigger is bypassed, verifying the
    // journal detects the gap.
    let conn = Connection::open(fixture.dir.path().join(open::DATABASE_FILE)).expect("opens");
    assert!(conn.execute_batch("DELETE FROM journal WHERE seq = 4").is_err());
    fixture.execute_raw_sql("DROP TRIGGER journal_is_not_cut; DELETE FROM journal WHERE seq = 4");
    assert!(matches!(fixture.store().verify_journal().await, Err(StoreError::Journal { seq: 4, .. })));
}

#[tokio::test]
async fn entries_that_do_not_fit_the_chain_are_evidence_and_stay() {
    let fixture = store_with_three_cases().await;
    fixture.execute_raw_sql(
        "DROP TRIGGER journal_is_not_changed; UPDATE journal SET doc = replace(doc, 'case', 'CASE') WHERE seq = 2",
    );
    fixture.store().set_retention(RETENTION);
    fixture.set_clock(test_time_after_secs(401 * DAY));
    fixture.store().load_state().await.expect("loads");
    assert!(matches!(fixture.store().verify_journal().await, Err(StoreError::Journal { seq: 2, .. })));
    let lines = open_store_read_only(fixture.dir.path(), fixture.clock.clone(), false)
        .expect("opens")
        .export_journal_lines(None, 0, 9)
        .await
        .expect("reads");
    assert_eq!(lines.len(), 5);
    assert_eq!(stored_case_ids(&fixture).await, [2, 3], "the rest goes on");
}

#[tokio::test]
async fn pruning_continues_in_the_next_turn_if_rows_remain() {
    let fixture = StoreFixture::new();
    let over: Vec<AlertEpisode> = (0..7_000).map(|n| alert_episode(n, 0, Some(10))).collect();
    fixture.store().ingest_alerts(over).await.expect("stored");
    fixture.set_clock(test_time_after_secs(31 * DAY));
    for left in [2_000, 0] {
        fixture.store().load_state().await.expect("loads, and prunes");
        assert_eq!(fixture.store().load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads").len(), left);
    }
}

#[tokio::test]
async fn records_are_pruned_400_days_after_their_case_and_tampering_is_detected() {
    for (days, expected) in [(400, &["closed", "none", "open"][..]), (401, &["none", "open"])] {
        let fixture = store_with_three_cases().await;
        let record = |(key, case): (&str, Option<u64>)| RecordWrite {
            kind: "test".into(),
            key: key.into(),
            case: case.map(CaseId),
            pending: false,
            doc: Some(key.into()),
        };
        fixture
            .store()
            .write_records([("closed", Some(1)), ("open", Some(3)), ("none", None)].map(record).into())
            .await
            .expect("written");
        fixture.set_clock(test_time_after_secs(days * DAY));
        fixture.store().load_state().await.expect("loads, and prunes");
        assert_eq!(fixture.store().read_records_as_json("test", RecordFilter::All).await.expect("read"), expected);
        fixture.execute_raw_sql("UPDATE records SET doc = 'other' WHERE key = 'open'");
        assert!(
            fixture.store().read_records_as_json("test", RecordFilter::All).await.is_err()
                && fixture.store().inspect_contents().await.is_err()
        );
    }
}

#[tokio::test]
async fn the_history_of_restore_tests_is_kept_for_more_than_13_months_and_the_newest_test_for_good() {
    for (days, kept) in [(428, 1), (431, 0)] {
        let fixture = store_with_three_cases().await;
        let test = RestoreTest {
            guest: GuestId(101),
            from: "pbs".into(),
            to: "tank".into(),
            bytes: 1,
            took: None,
            at: test_time_after_secs(10),
            by: "mara".into(),
            automatic: None,
        };
        fixture.store().write_records(test.to_writes_with_history().into()).await.expect("written");
        fixture.set_clock(test_time_after_secs(days * DAY));
        assert_eq!(fixture.store().load_state().await.expect("loads, and prunes").trials, [test]);
        let history = fixture.store().read_records_as_json(PastRestoreTest::KIND, RecordFilter::All).await;
        assert_eq!(history.expect("read").len(), kept, "after {days} days");
    }
}

#[tokio::test]
async fn a_rounds_announcement_keeps_its_number_is_loaded_until_its_end_and_pruned_400_days_later() {
    let at = test_time_after_secs(10);
    let mut round: Round = serde_json::from_value(serde_json::json!({
        "file": {"round": "december", "work": "upgrade"}, "by": "operator", "started_at": at, "yes": false,
        "nodes": [], "known_faults": [], "story": [], "announcement": {"number": 4},
    }))
    .expect("a round");
    let maintenance: PublicMaintenance = serde_json::from_value(serde_json::json!({"case": 4, "earlier": [], "latest": {
        "at": at, "change": "stage", "stage": "announced", "begins": at, "ends": at, "eta": "on-time", "harm": "off",
        "emergency": false,
    }}))
    .expect("a maintenance");
    let unfinished = round.to_write();
    round.end_with(RoundEnd { at, how: RoundEnding::Stopped });
    for (days, kept) in [(400, 1), (401, 0)] {
        let fixture = store_with_three_cases().await;
        let records = vec![unfinished.clone(), maintenance.to_write()];
        fixture.commit(TurnDecision { records, ..TurnDecision::default() }).await.expect("commits");
        let state = fixture.store().load_state_read_only().await.expect("loads");
        assert_eq!((state.next_case, state.maintenances.len()), (5, 1));
        fixture.store().write_records(vec![round.to_write()]).await.expect("written");
        fixture.set_clock(test_time_after_secs(days * DAY));
        assert_eq!(fixture.store().load_state().await.expect("loads, and prunes").maintenances, []);
        for (kind, expected) in [(PublicMaintenance::KIND, kept), (Round::KIND, 1)] {
            let stored = fixture.store().read_records_as_json(kind, RecordFilter::All).await.expect("read");
            assert_eq!(stored.len(), expected, "{kind} after {days} days");
        }
    }
}
