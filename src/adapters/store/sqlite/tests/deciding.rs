//! Tests of committing decisions and loading them again.

use pitlane_model::journal::{DrainEvent, JournalEvent};

use super::*;

fn closed_phase(closed_at: Time) -> Phase {
    let paid = SettledProof::from_owed(&Owed::default()).expect("nothing is owed");
    Phase::Closed { at: closed_at, ending: CaseEnding::Returned, paid }
}

#[tokio::test]
async fn what_was_committed_is_there_after_a_restart() {
    let mut fixture = StoreFixture::new();
    let pause = OperatorPause::new("anna".into(), test_time_after_secs(3), "visitors");
    fixture.store().submit_request(&operator_request("r1", RequestKind::Resume)).await.expect("stored");
    fixture
        .commit(TurnDecision {
            cases: vec![case_with_fan_fault(1, confirming_phase())],
            notes: vec![journal_entry(1, remark_event("first")), journal_entry(1, remark_event("second"))],
            steps: vec![comment_step(1, "comment/1")],
            pause: Some(Some(pause.clone())),
            ..TurnDecision::default()
        })
        .await
        .expect("commits");
    fixture.reopen_store();
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!(state.cases, [Case { revision: 1, ..case_with_fan_fault(1, confirming_phase()) }]);
    assert_eq!(state.requests, [operator_request("r1", RequestKind::Resume)]);
    assert_eq!(state.paused, Some(pause));
    assert_eq!(state.next_case, 2);
    let owed = StepAttempt { tries: 1, at: test_time_after_secs(0), outcome: StepOutcome::Owed };
    assert_eq!(state.ledger, BTreeMap::from([(StepId::new(CaseId(1), &"comment/1".into()), owed)]));
    let entries = fixture.store().read_journal(Some(CaseId(1)), 0, 10).await.expect("reads");
    assert_eq!(entries, [(1, journal_entry(1, remark_event("first"))), (2, journal_entry(1, remark_event("second")))]);
}

#[tokio::test]
async fn an_empty_store_begins_with_case_1() {
    let fixture = StoreFixture::new();
    assert_eq!(
        fixture.store().load_state().await.expect("loads"),
        StoredState { next_case: 1, ..StoredState::default() }
    );
    fixture.commit(TurnDecision::default()).await.expect("nothing is easily committed");
}

#[tokio::test]
async fn a_commit_on_an_old_revision_writes_nothing_at_all() {
    let fixture = StoreFixture::new();
    fixture.store().submit_request(&operator_request("r1", RequestKind::Resume)).await.expect("stored");
    let first = TurnDecision { cases: vec![case_with_fan_fault(1, confirming_phase())], ..TurnDecision::default() };
    fixture.commit(first).await.expect("commits");
    let before = fixture.store().load_state().await.expect("loads");
    let late = TurnDecision {
        // The new case alone would be accepted, but the existing one has the wrong revision.
        cases: vec![
            case_with_fan_fault(2, confirming_phase()),
            Case {
                revision: 7,
                ..case_with_fan_fault(1, Phase::Stranded { since: test_time_after_secs(5), cancelled: None })
            },
        ],
        notes: vec![journal_entry(1, remark_event("never said"))],
        steps: vec![comment_step(1, "comment/1")],
        replies: BTreeMap::from([(RequestId::from("r1"), RequestReply::Accepted { case: None })]),
        pause: Some(Some(OperatorPause::new("anna".into(), test_time_after_secs(3), String::new()))),
        ..TurnDecision::default()
    };
    assert_eq!(fixture.commit(late).await, Err(CommitError::Conflict));
    assert_eq!(fixture.store().load_state().await.expect("loads"), before);
    assert_eq!(fixture.store().read_journal(None, 0, 10).await.expect("reads"), []);
    assert_eq!(fixture.store().verify_journal().await.expect("whole").seq, 0);
}

#[tokio::test]
async fn revisions_count_up_and_a_number_is_given_once() {
    let fixture = StoreFixture::new();
    let put = |revision, phase| {
        let cases = vec![Case { revision, ..case_with_fan_fault(4, phase) }];
        fixture.commit(TurnDecision { cases, ..TurnDecision::default() })
    };
    put(0, confirming_phase()).await.expect("new");
    assert_eq!(put(0, confirming_phase()).await, Err(CommitError::Conflict), "the number is taken");
    put(1, Phase::Stranded { since: test_time_after_secs(1), cancelled: None }).await.expect("on what was read");
    assert_eq!(put(1, confirming_phase()).await, Err(CommitError::Conflict), "decided twice on one reading");
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!((state.cases[0].revision, state.next_case), (2, 5));
}

#[tokio::test]
async fn a_planned_step_is_owed_until_it_is_recorded_and_counts_its_tries() {
    let fixture = StoreFixture::new();
    let id = StepId::new(CaseId(1), &"comment/1".into());
    let plan = |cases| TurnDecision { cases, steps: vec![comment_step(1, "comment/1")], ..TurnDecision::default() };
    fixture.commit(plan(vec![case_with_fan_fault(1, confirming_phase())])).await.expect("commits");
    let done = StepOutcome::Done { ticket: Some(TicketRef::from("WO-1")) };
    fixture.store().record_step_outcome(&id, test_time_after_secs(9), &done).await.expect("recorded");
    let attempt = |tries, at, outcome| BTreeMap::from([(id.clone(), StepAttempt { tries, at, outcome })]);
    assert_eq!(fixture.store().load_state().await.expect("loads").ledger, attempt(1, test_time_after_secs(9), done));
    fixture.set_clock(test_time_after_secs(20));
    fixture.commit(plan(vec![])).await.expect("planned again");
    assert_eq!(
        fixture.store().read_attempt_log(CaseId(1)).await.expect("reads"),
        attempt(2, test_time_after_secs(20), StepOutcome::Owed)
    );
    let unknown = fixture
        .store()
        .record_step_outcome(&StepId::new(CaseId(1), &"never".into()), test_time_after_secs(9), &StepOutcome::Expired)
        .await;
    assert!(matches!(unknown, Err(PortError::BadResponse(why)) if why.contains("never planned")));
}

#[tokio::test]
async fn closed_cases_are_remembered_for_thirty_days_with_the_time_of_their_drain() {
    let fixture = StoreFixture::new();
    let drained = journal_entry(1, JournalEvent::Drain(DrainEvent::DrainBegins { node: "pve1".into() }));
    let first = TurnDecision {
        cases: vec![case_with_fan_fault(1, confirming_phase())],
        notes: vec![drained],
        ..TurnDecision::default()
    };
    fixture.commit(first).await.expect("commits");
    let cases = vec![
        Case { revision: 1, ..case_with_fan_fault(1, closed_phase(test_time_after_secs(100))) },
        case_with_fan_fault(2, confirming_phase()),
    ];
    let steps = vec![comment_step(1, "comment/1"), comment_step(2, "comment/1")];
    fixture.commit(TurnDecision { cases, steps, ..TurnDecision::default() }).await.expect("commits");
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!(state.cases.iter().map(|case| case.id.0).collect::<Vec<_>>(), [2]);
    assert_eq!(state.past.len(), 1);
    assert_eq!(
        (state.past[0].closed_at, state.past[0].drained_at),
        (test_time_after_secs(100), Some(test_time_after_secs(1)))
    );
    let steps: Vec<String> = state.ledger.into_keys().map(|id| id.0).collect();
    assert_eq!(steps, ["case-2/comment/1"], "steps of open cases only");
    fixture.set_clock(test_time_after_secs(101 + 30 * DAY));
    assert_eq!(fixture.store().load_state().await.expect("loads").past, []);
    let all: Vec<u64> = fixture.store().list_cases(9).await.expect("reads").iter().map(|case| case.id.0).collect();
    assert_eq!(all, [2, 1], "open ones first, and no case is ever forgotten");
    assert!(fixture.store().find_case(CaseId(1)).await.expect("reads").is_some());
    assert!(fixture.store().find_case(CaseId(3)).await.expect("reads").is_none());
}

#[tokio::test]
async fn a_list_of_cases_is_filtered_before_it_is_limited() {
    let fixture = StoreFixture::new();
    let cases = vec![
        case_with_fan_fault(1, confirming_phase()),
        Case { node: "other".into(), ..case_with_fan_fault(2, closed_phase(test_time_after_secs(200))) },
        case_with_fan_fault(3, closed_phase(test_time_after_secs(100))),
        case_with_fan_fault(4, closed_phase(test_time_after_secs(199))),
    ];
    fixture.commit(TurnDecision { cases, ..TurnDecision::default() }).await.expect("commits");

    for (filter, expected) in
        [(CaseFilter::All, vec![1, 4]), (CaseFilter::Open, vec![1]), (CaseFilter::OfNode("other".into()), vec![2])]
    {
        let listed = fixture.store().list_matching_cases(filter.clone(), 2).await.expect("reads");
        assert_eq!(Vec::from_iter(listed.iter().map(|case| case.id.0)), expected, "{filter:?}");
    }

    let at = test_time_after_secs;
    for (since, until, expected) in [
        (at(200), None, vec![1, 2]),
        (Time::MIN, None, vec![1, 4, 3, 2]),
        (at(100), Some(at(200)), vec![4, 3]),
        (at(101), Some(at(199)), vec![]),
    ] {
        let period = pitlane_model::report::ReportPeriod { since, until };
        let listed = fixture.store().list_cases_of_period(period).await.expect("reads");
        assert_eq!(Vec::from_iter(listed.iter().map(|(id, _)| id.0)), expected, "{period:?}");
    }
}

#[tokio::test]
async fn a_machine_with_an_open_case_remembers_its_earlier_ones_for_longer() {
    let fixture = StoreFixture::new();
    fixture
        .commit(TurnDecision { cases: vec![case_with_fan_fault(1, confirming_phase())], ..TurnDecision::default() })
        .await
        .expect("commits");
    let cases = vec![Case { revision: 1, ..case_with_fan_fault(1, closed_phase(test_time_after_secs(100))) }];
    fixture.commit(TurnDecision { cases, ..TurnDecision::default() }).await.expect("commits");
    assert_eq!(fixture.store().load_state().await.expect("loads").earlier, [], "no case is open: nothing is read");
    fixture.set_clock(test_time_after_secs(101 + 90 * DAY));
    let cases = vec![
        case_with_fan_fault(2, confirming_phase()),
        Case { node: "pve9".into(), ..case_with_fan_fault(3, confirming_phase()) },
    ];
    fixture.commit(TurnDecision { cases, ..TurnDecision::default() }).await.expect("commits");
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!(state.past, [], "the daily budget forgot it long ago");
    let rows: Vec<_> =
        state.earlier.iter().map(|e| (e.case.0, e.faults.len(), e.was_repair_verified, e.by_alarm)).collect();
    assert_eq!(rows, [(1, 1, true, true)]);
    // Corrupt faults must not be read as "no faults": a machine's third failure would then look like its first.
    for corrupt in
        ["json_remove(doc, '$.faults')", "json_set(doc, '$.faults', 'none')", "json_set(doc, '$.faults', json('[7]'))"]
    {
        fixture.execute_raw_sql(&format!("UPDATE cases SET doc = {corrupt} WHERE id = 1"));
        let why = fixture.store().load_state().await.expect_err("a spoilt row refuses").to_string();
        assert!(why.contains("case 1 (pve1)"), "{corrupt}: {why}");
    }
    fixture.execute_raw_sql("UPDATE cases SET doc = json_set(doc, '$.faults', json('[]')) WHERE id = 1");
    assert_eq!(fixture.store().load_state().await.expect("loads").earlier[0].faults.len(), 0, "none is no mistake");
    fixture.set_clock(test_time_after_secs(101 + 401 * DAY));
    assert_eq!(fixture.store().load_state().await.expect("loads").earlier, []);
}

#[tokio::test]
async fn every_phase_comes_back_as_it_was() {
    let fixture = StoreFixture::new();
    let read = |when| EmptyObservation { at: when, members: BTreeSet::from([NodeName::from("pve2")]) };
    let proof = DrainedProof::from_observations(read(test_time_after_secs(10)), read(test_time_after_secs(30)))
        .expect("far enough apart");
    let handover = pitlane_model::case::Handover::Drained { proof };
    let mut handed = case_with_fan_fault(
        2,
        Phase::HandedOver { since: test_time_after_secs(31), handover, claim: None, cancelled: None },
    );
    let debt = Debt {
        since: test_time_after_secs(1),
        reason: "fan".into(),
        alarm_at: test_time_after_secs(9),
        seen: true,
        unsure: false,
    };
    handed.owed.noout = Some(("host-a".into(), debt.clone()));
    handed.owed.maintenance = Some(debt);
    let cases = vec![
        case_with_fan_fault(1, Phase::Stranded { since: test_time_after_secs(1), cancelled: None }),
        handed,
        case_with_fan_fault(3, closed_phase(test_time_after_secs(4))),
    ];
    fixture.commit(TurnDecision { cases: cases.clone(), ..TurnDecision::default() }).await.expect("commits");
    for case in cases {
        let stored = fixture.store().find_case(case.id).await.expect("reads");
        assert_eq!(stored, Some(Case { revision: 1, ..case }));
    }
}

#[tokio::test]
async fn an_inconsistent_case_row_fails_the_load_and_is_named() {
    for (lie, expected) in [
        ("doc = 'not json'", "case 1 (pve1)"),
        ("doc = json_set(doc, '$.phase.phase', 'dreaming')", "case 1 (pve1)"),
        // A closed case that still owes maintenance mode.
        (
            "doc = json_set(doc, '$.phase.paid.owed.maintenance', json('{\"since\":\"2026-03-01T10:00:00Z\",\
              \"reason\":\"x\",\"alarm_at\":\"2026-03-01T10:00:00Z\",\"seen\":true}'))",
            "still has changes to undo",
        ),
        ("node = 'pve2'", "different things"),
        ("revision = 9", "different things"),
        ("phase = 'stranded'", "different things"),
        ("closed_at = NULL", "different things"),
    ] {
        let fixture = StoreFixture::new();
        let cases = vec![case_with_fan_fault(1, closed_phase(test_time_after_secs(1)))];
        fixture.commit(TurnDecision { cases, ..TurnDecision::default() }).await.expect("commits");
        // Remove the row's checksum, as if an older version had written it. Validating the document must then detect
        // the corruption on its own.
        fixture.execute_raw_sql(&format!("UPDATE cases SET seal = NULL, {lie}"));
        match fixture.store().load_state().await {
            Err(PortError::BadResponse(why)) => {
                assert!(why.contains(expected) && why.contains("case 1"), "{lie}: {why}")
            }
            other => panic!("{lie}: {other:?}"),
        }
    }
}

/// Measurements of migrations serve only forecasts, so unreadable ones must never fail a turn.
#[tokio::test]
async fn unreadable_measurements_do_not_stop_a_load() {
    let fixture = StoreFixture::new();
    let measured = pitlane_model::rates::MeasuredMigration {
        task: pitlane_model::ids::Upid("UPID:pve1:1".into()),
        guest: pitlane_model::ids::GuestId(101),
        kind: pitlane_model::observed::GuestKind::Qemu,
        from: "pve1".into(),
        to: "pve2".into(),
        started: test_time_after_secs(0),
        ended: test_time_after_secs(9),
        ran: true,
        memory: None,
        disks: None,
        dirty: None,
        downtime_ms: Some(700),
        fixed_ms: None,
    };
    fixture.store().save_measurements(vec![measured]).await.expect("kept");
    assert_eq!(fixture.store().load_state().await.expect("loads").rates.downtime_ms.value, 700);
    fixture.execute_raw_sql("INSERT INTO measured VALUES ('UPID:pve1:2', '2026-03-01', '{\"half\":')");
    assert_eq!(fixture.store().load_measurements().await.expect("the others").len(), 1);
    fixture.execute_raw_sql("DROP TABLE measured");
    fixture.set_clock(test_time_after_secs(7_200));
    let rates = fixture.store().load_state().await.expect("a turn needs no measurements").rates;
    assert_eq!(rates, pitlane_model::rates::MigrationRates::default());
}
