//! Only the holder of a cluster's lease writes its decisions.

use super::*;

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn writes_of_a_former_lease_holder_are_refused_and_leave_no_trace() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let first = database.connect_instance(Duration::from_secs(2)).await;
    let second = database.connect_instance(LONG_LEASE).await;
    let (past, lease) = open_store_as_leader(&first, &cluster, fixed_clock()).await;
    let key = StepId::new(CaseId(1), &"comment/x".into());
    past.commit_decision(
        &TurnDecision { notices: vec![page_notice("n")], ..decision_with_remarks(&["first"]) },
        FixedStoreClock.now(),
    )
    .await
    .expect("holds it");
    assert!(second.leases().try_acquire_lease(&cluster).await.expect("answers").is_none(), "somebody has it");
    let (now_its, _) = wait_for_lease(&second, &cluster).await;
    assert_eq!(now_its.fencing_token().expect("good").term, 2);
    assert_eq!(
        (lease.time_left(), lease.fencing_token()),
        (Duration::ZERO, None),
        "it stopped by its own count before"
    );
    assert_eq!(lease.renew().await, Ok(RenewalResult::Lost));

    // A holder whose clock has stopped, so it still considers its lease valid. Only the database can stop it.
    struct StaleLease(pitlane::ports::FencingToken);
    impl LeaseCheck for StaleLease {
        fn fencing_token(&self) -> Option<pitlane::ports::FencingToken> {
            Some(self.0.clone())
        }
        fn time_left(&self) -> Duration {
            Duration::MAX
        }
    }
    let held = second.leases().list_holders().await.expect("reads").into_iter().find(|held| held.cluster == cluster);
    let mut fence = held.expect("held").fence;
    assert_eq!(Some(&fence), now_its.fencing_token().as_ref());
    fence.term -= 1;
    let zombie = first.cluster_store(&cluster, Arc::new(StaleLease(fence)), fixed_clock()).expect("has a name");
    for past in [&past, &zombie] {
        let result = past.commit_decision(&decision_with_remarks(&["second"]), FixedStoreClock.now()).await;
        assert!(matches!(&result, Err(CommitError::Store(PortError::Refused(_)))), "{result:?}");
        let done = pitlane::model::step::StepOutcome::Expired;
        assert!(is_fenced(past.record_step_outcome(&key, FixedStoreClock.now(), &done).await));
        assert!(is_fenced(
            past.record_delivery(&NoticeId("n".into()), &ChannelName("mail".into()), FixedStoreClock.now(), &Ok(()))
                .await
        ));
        assert!(is_fenced(
            past.sync_active_alerts(vec![], vec![alert_episode("a", None).key()], FixedStoreClock.now()).await
        ));
        let order = WorkOrder { node: "pve1".into(), title: String::new(), body: String::new(), checklist: vec![] };
        assert!(is_fenced(past.ticket_board().open_work_order(&key, CaseId(1), &order).await));
        assert!(is_fenced(past.ticket_board().add_comment(&key, CaseId(1), "words").await));
        // Ingesting alerts needs no lease.
        past.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
        past.save_unreadable_alert_delivery(b"?", "no JSON", FixedStoreClock.now()).await.expect("stores");
    }
    let store = second.cluster_store(&cluster, now_its, fixed_clock()).expect("has a name");
    assert_eq!(store.read_journal(None, 0, 9).await.expect("reads").len(), 1);
    assert_eq!(store.list_undelivered().await.expect("reads")[0].tries, 0);
    assert_eq!(store.list_unreadable_deliveries(9).await.expect("reads").count, 2);
    assert!(store.ticket_board().list_sheets(9).await.expect("reads").is_empty());
    store.commit_decision(&decision_with_remarks(&["third"]), FixedStoreClock.now()).await.expect("holds it");
    assert_eq!(store.verify_journal().await.expect("holds").seq, 2);
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_lease_goes_on_while_it_is_renewed_and_is_free_at_once_when_given_up() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let first = database.connect_instance(Duration::from_secs(3)).await;
    let second = database.connect_instance(LONG_LEASE).await;
    let lease = first.leases().try_acquire_lease(&cluster).await.expect("answers").expect("is free");
    assert!(
        first.leases().try_acquire_lease(&cluster).await.expect("answers").is_none(),
        "not even oneself takes it twice"
    );
    for _ in 0..8 {
        tokio::time::sleep(Duration::from_millis(500)).await;
        assert_eq!(lease.renew().await, Ok(RenewalResult::Held));
        assert!(second.leases().try_acquire_lease(&cluster).await.expect("answers").is_none(), "somebody has it");
    }
    lease.release_lease().await.expect("answers");
    assert_eq!(lease.time_left(), Duration::ZERO);
    let (next, waited) = wait_for_lease(&second, &cluster).await;
    assert!(waited < Duration::from_secs(2), "{waited:?}");
    assert_eq!((next.fencing_token().expect("good").term, lease.renew().await), (2, Ok(RenewalResult::Lost)));
    lease.release_lease().await.expect("is not there any more");
    assert_eq!(next.renew().await, Ok(RenewalResult::Held), "what is given up late is nobody else's");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_store_without_a_lease_decides_nothing() {
    let database = shared_database();
    let fleet = database.connect_instance(LONG_LEASE).await;
    for lease in [Arc::new(NoLease) as Arc<dyn LeaseCheck>, Arc::new(FileLock)] {
        let store = fleet.cluster_store(&unique_cluster_name(), lease, fixed_clock()).expect("has a name");
        let result = store.commit_decision(&decision_with_remarks(&["x"]), FixedStoreClock.now()).await;
        assert!(matches!(&result, Err(CommitError::Store(PortError::Refused(_)))), "{result:?}");
        assert!(store.load_state().await.is_ok(), "it can be looked at");
    }
    assert!(
        fleet.cluster_store(&ClusterName(String::new()), Arc::new(FileLock), fixed_clock()).is_err(),
        "it needs a name"
    );
}
