//! Tests what the PostgreSQL store guarantees beyond the other stores: several concurrent instances, leases, and
//! surviving a database outage.

mod leases;

use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::store::{PostgresFleet, PostgresOptions, SqlStore, StoreError};
use pitlane::model::alert::AlertEpisode;
use pitlane::model::alert::labels::Labels;
use pitlane::model::ids::{CaseId, ClusterName, Fingerprint, Person, RequestId};
use pitlane::model::journal::{JournalEntry, JournalEvent, PersonEvent};
use pitlane::model::notice::{ChannelName, Notice, NoticeId, NoticeUrgency};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::rules::shared_budget::BudgetSlot;
use pitlane::model::seen::PortError;
use pitlane::model::state::TurnDecision;
use pitlane::model::step::{StepId, WorkOrder};
use pitlane::model::time::Time;
use pitlane::ports::{
    ArchivePort, Clock, CommitError, FileLock, Lease, LeaseCheck, LeasePort, NoLease, NoticeOutbox, RenewalResult,
    SharedBudgetPort, SlotClaimResult, StorePort, TicketPort, WakeSignals,
};

use pitlane_stories::postgres::{LONG_LEASE, TestDatabase, open_store_as_leader, shared_database, unique_cluster_name};

pub struct FixedStoreClock;

impl Clock for FixedStoreClock {
    fn now(&self) -> Time {
        "2026-03-01T10:00:00Z".parse().expect("a time")
    }
}

pub fn fixed_clock() -> Arc<dyn Clock> {
    Arc::new(FixedStoreClock)
}

/// Runs a statement directly on the database, bypassing pitlane.
async fn execute_sql(database: &TestDatabase, statement: &str) {
    let (client, connection) = tokio_postgres::connect(database.url(), tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    client.batch_execute(statement).await.expect(statement);
}

pub fn decision_with_remarks(words: &[&str]) -> TurnDecision {
    let what = |word: &&str| {
        JournalEvent::Person(PersonEvent::Remark { by: Person::from("anna"), text: (*word).to_owned(), plain: true })
    };
    let entry = |word| JournalEntry { at: FixedStoreClock.now(), case: None, what: what(word) };
    TurnDecision { notes: words.iter().map(entry).collect(), ..TurnDecision::default() }
}

fn page_notice(id: &str) -> Notice {
    Notice {
        id: NoticeId(id.into()),
        at: FixedStoreClock.now(),
        urgency: NoticeUrgency::Page,
        title: String::new(),
        body: String::new(),
        node: None,
        case: None,
        to: vec![ChannelName("mail".into())].into_iter().collect(),
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

fn alert_episode(alert: &str, ends_at: Option<Time>) -> AlertEpisode {
    AlertEpisode {
        fingerprint: Fingerprint::from(alert),
        labels: Labels::from([("node", "pve\u{0}\u{1}1")]),
        starts_at: FixedStoreClock.now(),
        received_at: FixedStoreClock.now(),
        ends_at,
        annotations: Default::default(),
    }
}

fn is_fenced<T: std::fmt::Debug>(result: Result<T, PortError>) -> bool {
    matches!(result, Err(PortError::Refused(text)) if text.contains("lease"))
}

/// Waits until the lease is granted, and returns it with the time that took.
async fn wait_for_lease(fleet: &PostgresFleet, cluster: &ClusterName) -> (Arc<dyn Lease>, Duration) {
    let began = Instant::now();
    loop {
        if let Some(lease) = fleet.leases().try_acquire_lease(cluster).await.expect("answers") {
            return (lease, began.elapsed());
        }
        assert!(began.elapsed() < Duration::from_secs(60), "nobody renews it, and it does not become free");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn clusters_do_not_see_each_other() {
    let database = shared_database();
    let fleet = database.connect_instance(LONG_LEASE).await;
    let (one, _a) = open_store_as_leader(&fleet, &unique_cluster_name(), fixed_clock()).await;
    let (other, _b) = open_store_as_leader(&fleet, &unique_cluster_name(), fixed_clock()).await;
    one.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
    one.commit_decision(
        &TurnDecision { notices: vec![page_notice("n")], ..decision_with_remarks(&["x", "y"]) },
        FixedStoreClock.now(),
    )
    .await
    .expect("holds it");
    let nothing = other.load_state().await.expect("loads");
    assert_eq!((nothing.issued_notices.len(), nothing.next_case), (0, 1));
    assert!(other.load_alert_episodes(Time::MIN).await.expect("reads").is_empty());
    assert!(other.read_journal(None, 0, 9).await.expect("reads").is_empty());
    assert_eq!(
        one.load_alert_episodes(Time::MIN).await.expect("reads")[..],
        [alert_episode("a", None)],
        "every character came back"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn two_instances_ingest_the_same_deliveries_concurrently() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let first = database.connect_instance(LONG_LEASE).await;
    let second = database.connect_instance(LONG_LEASE).await;
    let store =
        |fleet: &PostgresFleet| fleet.cluster_store(&cluster, Arc::new(NoLease), fixed_clock()).expect("has a name");
    let first = store(&first);
    let second = store(&second);
    let episodes = |batch: usize| {
        (0..20).map(|alert| alert_episode(&format!("{}", batch / 4 * 7 + alert), None)).collect::<Vec<_>>()
    };
    let mut running = Vec::new();
    for batch in 0..40 {
        let store = if batch % 2 == 0 { first.clone() } else { second.clone() };
        let mut episodes = episodes(batch);
        if batch % 3 == 0 {
            episodes.reverse();
        }
        running.push(tokio::spawn(async move { store.ingest_alerts(episodes).await }));
    }
    let mut new = 0;
    let mut known = 0;
    for one in running {
        let count = one.await.expect("ends").expect("is stored");
        new += count.new;
        known += count.known;
    }
    let stored = first.load_alert_episodes(Time::MIN).await.expect("reads").len();
    assert_eq!((new, new + known), (stored, 40 * 20), "each is new once");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_loop_is_woken_for_what_is_new_and_for_nothing_else() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let fleet = database.connect_instance(LONG_LEASE).await;
    let store = fleet.cluster_store(&cluster, Arc::new(NoLease), fixed_clock()).expect("has a name");
    let wakes = async || {
        let of = [cluster.clone(), unique_cluster_name()];
        fleet.wake_counts_by_cluster(&of).await.expect("reads").get(&cluster).copied().unwrap_or_default()
    };
    assert_eq!(wakes().await, 0);
    store.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
    assert_eq!(wakes().await, 1);
    store.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
    assert_eq!(wakes().await, 1, "known already");
    let request = OperatorRequest {
        id: RequestId("r".into()),
        by: "anna".into(),
        at: FixedStoreClock.now(),
        ask: RequestKind::Resume,
        revision: None,
    };
    for _ in 0..2 {
        store.submit_request(&request).await.expect("stores");
        assert_eq!(wakes().await, 2);
    }
    store.ingest_alerts(vec![alert_episode("a", Some(FixedStoreClock.now()))]).await.expect("stores");
    assert_eq!(wakes().await, 3, "it is over");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn concurrent_claims_are_granted_up_to_the_number_of_budget_slots() {
    let database = shared_database();
    let budget = unique_cluster_name().0;
    let mut running = Vec::new();
    for _ in 0..3 {
        let fleet = database.connect_instance(LONG_LEASE).await;
        for _ in 0..4 {
            let cluster = unique_cluster_name();
            let fleet = fleet.clone();
            let budget = budget.clone();
            running.push(tokio::spawn(async move {
                let lease = fleet.leases().try_acquire_lease(&cluster).await.expect("answers").expect("is free");
                let place = BudgetSlot {
                    budget: budget.as_str().into(),
                    cluster,
                    node: "pve1".into(),
                    case: Some(CaseId(1)),
                    since: FixedStoreClock.now(),
                };
                let budgets = fleet.shared_budgets(lease.clone());
                let result = budgets.claim_slot(&place, 3).await;
                if result == Ok(SlotClaimResult::Granted) {
                    assert_eq!(budgets.claim_slot(&place, 3).await, Ok(SlotClaimResult::Granted), "its own again");
                }
                (result, place, lease)
            }));
        }
    }
    let mut granted = Vec::new();
    let mut others = Vec::new();
    for one in running {
        match one.await.expect("ends") {
            (Ok(SlotClaimResult::Granted), place, lease) => granted.push((place, lease)),
            (result, place, lease) => {
                assert_eq!(result, Ok(SlotClaimResult::Full));
                others.push((place, lease));
            }
        }
    }
    assert_eq!((granted.len(), others.len()), (3, 9));
    let fleet = database.connect_instance(LONG_LEASE).await;
    let ours = async || {
        let places = fleet.shared_budgets(Arc::new(NoLease)).list_slots().await.expect("reads");
        places.into_iter().filter(|place| place.budget.0 == budget).collect::<Vec<_>>()
    };
    let (place, lease) = &granted[0];
    assert!(ours().await.contains(place));
    assert!(
        is_fenced(fleet.shared_budgets(Arc::new(NoLease)).release_slot(place).await),
        "only its holder gives it back"
    );
    for _ in 0..2 {
        fleet.shared_budgets(lease.clone()).release_slot(place).await.expect("gives back");
        assert_eq!(ours().await.len(), 2);
    }
    let (next, lease) = &others[0];
    assert_eq!(fleet.shared_budgets(lease.clone()).claim_slot(next, 3).await, Ok(SlotClaimResult::Granted));
}

/// An empty database on the shared server, for a test that would disturb the others.
async fn create_own_database(server: &TestDatabase) -> PostgresOptions {
    let name = unique_cluster_name().0.replace('-', "_");
    execute_sql(server, &format!("CREATE DATABASE {name}")).await;
    let (address, _) = server.url().rsplit_once('/').expect("an address");
    PostgresOptions { url: format!("{address}/{name}"), ..server.instance_settings(LONG_LEASE) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn concurrent_starts_create_the_schema_once_and_respect_a_newer_one() {
    let up = shared_database();
    let settings = create_own_database(&up).await;
    let mut running = Vec::new();
    for life in 0..6 {
        let settings = PostgresOptions { holder: format!("life-{life}"), ..settings.clone() };
        running.push(tokio::spawn(async move { PostgresFleet::connect(&settings).await }));
    }
    let mut fleets = Vec::new();
    for one in running {
        fleets.push(one.await.expect("ends").expect("connects"));
    }
    let cluster = unique_cluster_name();
    let (store, lease) = open_store_as_leader(&fleets[0], &cluster, fixed_clock()).await;
    store.commit_decision(&decision_with_remarks(&["x"]), FixedStoreClock.now()).await.expect("holds it");

    let (client, connection) = tokio_postgres::connect(&settings.url, tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    // A newer schema that this version can still use.
    client.batch_execute("UPDATE schema SET version = version + 1").await.expect("writes");
    assert_eq!(lease.renew().await, Ok(RenewalResult::Held));
    PostgresFleet::connect(&settings).await.expect("works beside it");
    // A newer schema that this version must refuse.
    client.batch_execute("UPDATE schema SET version = version + 1, oldest_reader = version + 1").await.expect("writes");
    let result = PostgresFleet::connect(&settings).await.map(drop);
    assert!(matches!(&result, Err(StoreError::NewerDatabase { .. })), "{result:?}");
    assert!(lease.renew().await.is_err_and(|why| why.to_string().contains("newer pitlane")));
    assert_eq!(lease.time_left(), Duration::ZERO, "whoever knows the tables leads now");
    assert!(fleets[1].leases().try_acquire_lease(&cluster).await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn released_versions_are_refused_only_once_this_one_leads() {
    let database = shared_database();
    let settings = create_own_database(&database).await;
    let fleet = PostgresFleet::connect(&settings).await.expect("connects");
    let (client, connection) = tokio_postgres::connect(&settings.url, tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    let oldest_reader =
        async || client.query_one("SELECT oldest_reader FROM schema", &[]).await.expect("reads").get::<_, i64>(0);
    let cluster = unique_cluster_name();
    let older_leader =
        "INSERT INTO leases (cluster, holder, term, until) VALUES ($1, 'older', 1, now() + INTERVAL '1 hour')";
    client.execute(older_leader, &[&cluster.to_string()]).await.expect("writes");
    assert!(fleet.leases().try_acquire_lease(&cluster).await.expect("asks").is_none());
    assert_eq!(oldest_reader().await, 1);

    client.batch_execute("UPDATE leases SET until = now() - INTERVAL '1 second'").await.expect("writes");
    assert!(fleet.leases().try_acquire_lease(&cluster).await.expect("asks").is_some());
    assert_eq!(oldest_reader().await, 7);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn dropped_connections_are_reopened_and_commits_stay_atomic() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let settings = create_own_database(&database).await;
    let fleet = PostgresFleet::connect(&settings).await.expect("connects");
    let (store, _lease) = open_store_as_leader(&fleet, &cluster, fixed_clock()).await;
    let writing = {
        let store = store.clone();
        tokio::spawn(async move {
            let mut kept = 0_u64;
            let mut unknown = 0_u64;
            for n in 0..60 {
                match store
                    .commit_decision(
                        &decision_with_remarks(&[&format!("{n} a"), &format!("{n} b")]),
                        FixedStoreClock.now(),
                    )
                    .await
                {
                    Ok(()) => kept += 1,
                    Err(CommitError::Store(PortError::TooSlow(_))) => unknown += 1,
                    Err(other) => {
                        assert!(matches!(other, CommitError::Store(PortError::Unreachable(_))), "{other:?}")
                    }
                }
            }
            (kept, unknown)
        })
    };
    let (client, connection) = tokio_postgres::connect(&settings.url, tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    while !writing.is_finished() {
        let cut = "SELECT pg_terminate_backend(l.pid) FROM pg_locks AS l JOIN pg_stat_activity AS a ON a.pid = l.pid
            WHERE a.datname = current_database() AND a.query LIKE '%journal%' AND a.pid <> pg_backend_pid()";
        client.batch_execute(cut).await.expect("is the lab's owner");
        tokio::time::sleep(Duration::from_millis(3)).await;
    }
    let (kept, unknown) = writing.await.expect("ends");
    let entries = store.verify_journal().await.expect("the chain holds").seq;
    assert_eq!(entries % 2, 0, "both or none");
    assert!((2 * kept..=2 * (kept + unknown)).contains(&entries), "{kept} kept, {unknown} unknown, {entries} entries");
    assert!(kept > 0);
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_row_that_somebody_changed_is_refused_and_named() {
    let database = shared_database();
    let fleet = database.connect_instance(LONG_LEASE).await;
    let changed = async |statement: &str| -> SqlStore {
        let cluster = unique_cluster_name();
        let (store, lease) = open_store_as_leader(&fleet, &cluster, fixed_clock()).await;
        std::mem::forget(lease);
        let request = OperatorRequest {
            id: RequestId("r".into()),
            by: "anna".into(),
            at: FixedStoreClock.now(),
            ask: RequestKind::Resume,
            revision: None,
        };
        store.submit_request(&request).await.expect("stores");
        store.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
        let pause = pitlane::model::pause::OperatorPause::new("anna".into(), FixedStoreClock.now(), "x");
        store
            .commit_decision(
                &TurnDecision { pause: Some(Some(pause)), ..decision_with_remarks(&["x", "y"]) },
                FixedStoreClock.now(),
            )
            .await
            .expect("holds it");
        store.inspect_contents().await.expect("is whole");
        execute_sql(&database, &format!("{statement} AND cluster = '{cluster}'")).await;
        store
    };
    for (statement, want) in [
        ("UPDATE meta SET key = 'pausf' WHERE key = 'pause'", "the store's own record"),
        ("DELETE FROM meta WHERE key = 'seal'", "the store's own record"),
        ("UPDATE requests SET doc = replace(doc, 'anna', 'anne') WHERE id = 'r'", "request r"),
    ] {
        let store = changed(statement).await;
        let result = store.load_state().await.expect_err(statement).to_string();
        assert!(result.contains(want), "{statement}: {result}");
        assert!(store.inspect_contents().await.is_err());
    }
    let store =
        changed("UPDATE episodes SET starts_at = replace(starts_at, '10:', '11:') WHERE fingerprint = 'a'").await;
    assert!(store.load_alert_episodes(Time::MIN).await.is_err_and(|why| why.to_string().contains("alert a")));
    for (statement, want) in [
        ("UPDATE journal SET doc = replace(doc, '\"x\"', '\"z\"') WHERE seq = 1", "entry 1"),
        ("DELETE FROM journal WHERE seq = 2", "entry 1: it is the last one"),
        ("DELETE FROM journal WHERE seq = 1", "entry 1: it is missing"),
    ] {
        let result = changed(statement).await.verify_journal().await.expect_err(statement).to_string();
        assert!(result.contains(want), "{statement}: {result}");
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn an_import_does_not_overwrite_an_existing_cluster() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let fleet = database.connect_instance(LONG_LEASE).await;
    let (store, lease) = open_store_as_leader(&fleet, &cluster, fixed_clock()).await;
    store.commit_decision(&decision_with_remarks(&["x"]), FixedStoreClock.now()).await.expect("holds it");
    let dir = tempfile::tempdir().expect("a directory");
    drop(pitlane::adapters::store::open_store(dir.path(), fixed_clock()).expect("opens"));
    let result = fleet.import_cluster(dir.path(), &cluster, "x").await;
    assert!(matches!(&result, Err(StoreError::ClusterExists { .. })), "{result:?}");
    assert_eq!(store.verify_journal().await.expect("holds").seq, 1);
    // A cluster without a lease holder also counts as existing once an alert was ingested for it.
    let other = unique_cluster_name();
    let inbox = fleet.cluster_store(&other, Arc::new(NoLease), fixed_clock()).expect("has a name");
    inbox.ingest_alerts(vec![alert_episode("a", None)]).await.expect("stores");
    let result = fleet.import_cluster(dir.path(), &other, "x").await;
    assert!(matches!(&result, Err(StoreError::ClusterExists { .. })), "{result:?}");
    assert!(
        fleet.leases().try_acquire_lease(&other).await.expect("answers").is_some(),
        "nothing of the attempt stayed"
    );
    let open =
        pitlane::adapters::store::open_store(dir.path(), fixed_clock()).expect("is not marked, and nobody holds it");
    let result = fleet.import_cluster(dir.path(), &unique_cluster_name(), "x").await;
    assert!(matches!(&result, Err(StoreError::Locked { .. })), "{result:?}");
    drop((open, lease));
}
