//! The SQLite and PostgreSQL stores must behave alike: after the same operations, both return the same results and hold
//! the same data.

use pitlane::model::report::ReportPeriod;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::store::{self, PostgresFleet};
use pitlane::model::alert::labels::Labels;
use pitlane::model::alert::{AlertEpisode, ListedAlert};
use pitlane::model::case::{Case, CaseEnding, CaseOrigin, Phase};
use pitlane::model::ids::{CaseId, Fingerprint, GuestId, Person, RequestId, Upid};
use pitlane::model::journal::{DrainEvent, JournalEntry, JournalEvent, PersonEvent};
use pitlane::model::notice::{ChannelName, Notice, NoticeId, NoticeUrgency};
use pitlane::model::observed::GuestKind;
use pitlane::model::owed::Owed;
use pitlane::model::pause::OperatorPause;
use pitlane::model::proof::SettledProof;
use pitlane::model::rates::{MEASURED_MAX, MeasuredMigration, MeasuredTransfer};
use pitlane::model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane::model::seen::PortError;
use pitlane::model::state::TurnDecision;
use pitlane::model::step::{Step, StepAction, StepId, StepOutcome};
use pitlane::model::time::{Time, time_after};
use pitlane::ports::{ArchivePort, CaseFilter, Clock, CommitError, NoticeOutbox, StorePort};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use pitlane_stories::postgres::{LONG_LEASE, open_store_as_leader, shared_database, unique_cluster_name};

/// An operation on a store. Ids come from small ranges, so that operations often touch the same records.
#[derive(Clone, Debug)]
enum StoreOperation {
    Commit {
        cases: Vec<(u64, u64, u8)>,
        notes: u8,
        steps: Vec<u8>,
        replies: Vec<u8>,
        pause: Option<bool>,
    },
    RecordOutcome {
        case: u64,
        step: u8,
        done: bool,
    },
    Deliver {
        notice: u8,
        channel: u8,
        arrived: bool,
    },
    Ingest(Vec<(u8, u8, Option<u8>)>),
    /// The active alerts as (alert, start, last update), and the alerts that are no longer listed as (alert, start).
    SyncActiveAlerts(Vec<(u8, u8, u8)>, Vec<(u8, u8)>),
    Request {
        id: u8,
        ask: u8,
    },
    /// Migration measurements as (task, end time).
    SaveMeasurements(Vec<(u8, u8)>),
}

/// A clock fixed at second 60, which is later than every commit of these tests.
struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Time {
        time_at(60)
    }
}

fn time_at(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

fn arbitrary_operations() -> impl Strategy<Value = Vec<StoreOperation>> {
    let case = (1..4u64, 0..4u64, 0..3u8);
    let commit = (
        prop::collection::vec(case, 0..3),
        0..3u8,
        prop::collection::vec(0..3u8, 0..3),
        prop::collection::vec(0..3u8, 0..2),
        prop::option::weighted(0.2, any::<bool>()),
    );
    let reported = (0..3u8, 0..3u8, prop::option::of(3..6u8));
    let operation = prop_oneof![
        4 => commit.prop_map(|(cases, notes, steps, replies, pause)| StoreOperation::Commit { cases, notes, steps, replies, pause }),
        2 => (0..3u8, 0..2u8, any::<bool>())
            .prop_map(|(notice, channel, arrived)| StoreOperation::Deliver { notice, channel, arrived }),
        1 => (1..4u64, 0..3u8, any::<bool>()).prop_map(|(case, step, done)| StoreOperation::RecordOutcome { case, step, done }),
        1 => prop::collection::vec(reported, 0..5).prop_map(StoreOperation::Ingest),
        1 => (prop::collection::vec((0..3u8, 0..3u8, 2..7u8), 0..3), prop::collection::vec((0..3u8, 0..3u8), 0..3))
            .prop_map(|(listed, gone)| StoreOperation::SyncActiveAlerts(listed, gone)),
        2 => (0..3u8, 0..2u8).prop_map(|(id, ask)| StoreOperation::Request { id, ask }),
        1 => prop::collection::vec((0..4u8, 0..6u8), 0..4).prop_map(StoreOperation::SaveMeasurements),
    ];
    prop::collection::vec(operation, 1..24)
}

/// Each generated case gets its own file and cluster name. The PostgreSQL database and instance are shared, so they are
/// set up only once.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn sqlite_and_postgres_return_and_store_the_same() {
    let database = shared_database();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("starts");
    let fleet = runtime.block_on(database.connect_instance(LONG_LEASE));
    let config = ProptestConfig { cases: 12, failure_persistence: None, ..ProptestConfig::default() };
    let run = |operations: Vec<StoreOperation>| runtime.block_on(check_stores_agree(&operations, &fleet));
    if let Err(failed) = TestRunner::new(config).run(&arbitrary_operations(), run) {
        panic!("{failed}");
    }
}

async fn check_stores_agree(operations: &[StoreOperation], fleet: &PostgresFleet) -> Result<(), TestCaseError> {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = store::open_store(dir.path(), Arc::new(FixedClock)).expect("opens");
    let (remote, lease) = open_store_as_leader(fleet, &unique_cluster_name(), Arc::new(FixedClock)).await;
    for (n, operation) in operations.iter().enumerate() {
        prop_assert_eq!(
            apply_operation(&remote, operation).await,
            apply_operation(&disk, operation).await,
            "{:?}",
            operation
        );
        // A full comparison costs a dozen transactions. Every sixth operation is often enough to locate a divergence.
        if n % 6 == 5 || n + 1 == operations.len() {
            prop_assert_eq!(dump_store(&remote).await, dump_store(&disk).await, "{:?}", operation);
        }
    }
    let head = disk.verify_journal().await.expect("the chain holds");
    prop_assert_eq!(remote.verify_journal().await.expect("the chain holds"), head.clone());
    remote.inspect_contents().await.expect("every row can be read");
    drop((remote, lease));
    check_import_into_postgres(fleet, disk, dir.path(), head).await
}

/// Checks that importing the SQLite file into PostgreSQL keeps all data, and that the file cannot be used afterwards.
async fn check_import_into_postgres(
    fleet: &PostgresFleet,
    disk: store::SqlStore,
    dir: &Path,
    head: store::JournalHead,
) -> Result<(), TestCaseError> {
    let before = dump_store(&disk).await;
    drop(disk);
    let cluster = unique_cluster_name();
    let moved = fleet.import_cluster(dir, &cluster, "the tests").await.expect("is whole, and not there yet");
    prop_assert_eq!(&moved.holds.journal, &head);
    let (remote, _lease) = open_store_as_leader(fleet, &cluster, Arc::new(FixedClock)).await;
    prop_assert_eq!(dump_store(&remote).await, before);
    prop_assert_eq!(remote.verify_journal().await.expect("the chain holds"), head);
    let again = fleet.import_cluster(dir, &unique_cluster_name(), "elsewhere").await;
    let refused = [again.map(drop), store::open_store(dir, Arc::new(FixedClock)).map(drop)];
    let moved = refused.iter().all(|result| matches!(result, Err(store::StoreError::Moved { .. })));
    prop_assert!(moved, "{:?}", refused);
    Ok(())
}

/// Applies the operation and returns a summary of the result, without error messages.
async fn apply_operation<S: StorePort + NoticeOutbox>(store: &S, operation: &StoreOperation) -> String {
    match operation {
        StoreOperation::Commit { cases, notes, steps, replies, pause } => {
            let decision = TurnDecision {
                cases: cases.iter().map(|(id, revision, phase)| sample_case(*id, *revision, *phase)).collect(),
                notes: (0..*notes).map(|n| sample_journal_entry(cases.first().map(|case| case.0), n)).collect(),
                notices: (0..*notes).map(|n| sample_notice(cases.first().map(|case| case.0), n)).collect(),
                // Steps belong to a case of the same decision.
                steps: cases.iter().zip(steps).map(|(case, subject)| sample_step(case.0, *subject)).collect(),
                replies: replies.iter().map(|id| (request_id(*id), RequestReply::Accepted { case: None })).collect(),
                pause: pause.map(|pull| pull.then(|| OperatorPause::new("anna".into(), time_at(1), "x"))),
                ..TurnDecision::default()
            };
            match store.commit_decision(&decision, time_at(2)).await {
                Ok(()) => "committed".into(),
                Err(CommitError::Conflict) => "conflict".into(),
                Err(CommitError::Store(error)) => error.metric_label().into(),
            }
        }
        StoreOperation::Deliver { notice, channel, arrived } => {
            let sent = if *arrived { Ok(()) } else { Err(PortError::Unreachable("away".into())) };
            let id = NoticeId(format!("notice-{notice}"));
            let result =
                store.record_delivery(&id, &ChannelName(format!("channel-{channel}")), time_at(3), &sent).await;
            result.map_or_else(|error| error.metric_label().into(), |()| "delivered".into())
        }
        StoreOperation::RecordOutcome { case, step, done } => {
            let outcome = if *done { StepOutcome::Done { ticket: None } } else { StepOutcome::Expired };
            let result = store.record_step_outcome(&step_id(*case, *step), time_at(3), &outcome).await;
            result.map_or_else(|error| error.metric_label().into(), |()| "recorded".into())
        }
        StoreOperation::Ingest(reported) => {
            let reported = reported.iter().map(|(alert, start, end)| sample_episode(*alert, *start, *end)).collect();
            format!("{:?}", store.ingest_alerts(reported).await.expect("stores"))
        }
        StoreOperation::SyncActiveAlerts(listed, gone) => {
            let listed = listed.iter().map(|(alert, start, updated)| ListedAlert {
                episode: sample_episode(*alert, *start, None),
                updated_at: time_at(u64::from(*updated)),
                suppressed: false,
            });
            let gone = gone.iter().map(|(alert, start)| sample_episode(*alert, *start, None).key());
            format!(
                "{:?}",
                store.sync_active_alerts(listed.collect(), gone.collect(), time_at(5)).await.expect("stores")
            )
        }
        StoreOperation::SaveMeasurements(reported) => {
            let reported = reported.iter().map(|(task, end)| sample_measurement(u16::from(*task), *end));
            store.save_measurements(reported.collect()).await.expect("stores");
            "learned".into()
        }
        StoreOperation::Request { id, ask: kind } => {
            let kind = if *kind == 0 { RequestKind::Resume } else { RequestKind::Pause { reason: "x".into() } };
            let request = OperatorRequest {
                id: request_id(*id),
                by: Person::from("anna"),
                at: time_at(u64::from(*id)),
                ask: kind,
                revision: None,
            };
            let result = store.submit_request(&request).await;
            result.map_or_else(|error| error.metric_label().into(), |()| "asked".into())
        }
    }
}

/// Runs every query of the store and returns the results as one string.
async fn dump_store<S: StorePort + ArchivePort + NoticeOutbox>(store: &S) -> String {
    let state = store.load_state().await.expect("loads");
    let episodes = store.load_alert_episodes(time_at(4)).await.expect("reads");
    let mut cases = Vec::new();
    for filter in [CaseFilter::All, CaseFilter::Open, CaseFilter::OfNode("pve1".into())] {
        cases.push(store.list_matching_cases(filter, 2).await.expect("reads"));
    }
    let mut periods = Vec::new();
    for until in [None, Some(time_at(9))] {
        periods.push(store.list_cases_of_period(ReportPeriod { since: time_at(2), until }).await.expect("reads"));
    }
    let cases = (cases, periods);
    let journal = store.read_journal(None, 1, 5).await.expect("reads");
    let case_journal = store.read_journal(Some(CaseId(1)), 0, 9).await.expect("reads");
    let ledger = store.read_attempt_log(CaseId(2)).await.expect("reads");
    let undelivered = store.list_undelivered().await.expect("reads");
    let learned = store.load_measurements().await.expect("reads");
    let mut replies = Vec::new();
    for id in 0..3 {
        replies.push(store.find_reply(&request_id(id)).await.expect("reads"));
    }
    format!(
        "{state:#?}{episodes:#?}{cases:#?}{journal:#?}{case_journal:#?}{ledger:#?}{replies:#?}{undelivered:#?}{learned:#?}"
    )
}

fn sample_case(id: u64, revision: u64, phase: u8) -> Case {
    let phase = match phase {
        0 => Phase::Confirming { since: time_at(0) },
        1 => Phase::Stranded { since: time_at(1), cancelled: None },
        _ => {
            let paid = SettledProof::from_owed(&Owed::default()).expect("nothing is owed");
            Phase::Closed { at: time_at(2), ending: CaseEnding::Returned, paid }
        }
    };
    let origin = CaseOrigin::Person { by: "anna".into(), reason: "dust".into(), yes: false };
    Case { revision, ..Case::new(CaseId(id), "pve1".into(), "fan".into(), origin, phase, time_at(0)) }
}

/// A notice for one or two channels. The same id can recur with a different title.
fn sample_notice(case: Option<u64>, n: u8) -> Notice {
    Notice {
        id: NoticeId(format!("notice-{n}")),
        at: time_at(u64::from(n)),
        urgency: NoticeUrgency::Page,
        title: format!("for case {case:?}"),
        body: String::new(),
        node: None,
        case: case.map(CaseId),
        to: (0..=n.min(1)).map(|n| ChannelName(format!("channel-{n}"))).collect(),
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

fn sample_journal_entry(case: Option<u64>, n: u8) -> JournalEntry {
    let what = match n {
        0 => JournalEvent::Drain(DrainEvent::DrainBegins { node: "pve1".into() }),
        _ => JournalEvent::Person(PersonEvent::Remark { by: "anna".into(), text: format!("remark {n}"), plain: true }),
    };
    JournalEntry { at: time_at(u64::from(n)), case: case.map(CaseId), what }
}

fn sample_step(case: u64, subject: u8) -> Step {
    Step {
        id: step_id(case, subject),
        case: CaseId(case),
        node: "pve1".into(),
        action: StepAction::Comment { text: "words".into() },
        not_after: time_at(9),
    }
}

fn step_id(case: u64, subject: u8) -> StepId {
    StepId::new(CaseId(case), &format!("comment/{subject}").into())
}

fn sample_measurement(task: u16, end: u8) -> MeasuredMigration {
    MeasuredMigration {
        task: Upid(format!("UPID:pve1:{task:04}")),
        guest: GuestId(100 + u32::from(task)),
        kind: GuestKind::Qemu,
        from: "pve1".into(),
        to: "pve2".into(),
        started: time_at(0),
        ended: time_at(u64::from(end)),
        ran: true,
        memory: Some(MeasuredTransfer { bytes: 1 << 30, millis: 1_000, rate: Some(u64::from(task) << 20) }),
        disks: None,
        dirty: None,
        downtime_ms: Some(u64::from(end)),
        fixed_ms: None,
    }
}

/// The store keeps one measurement per task, and only the newest `MEASURED_MAX` of them.
#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn measurements_are_stored_once_and_the_oldest_are_dropped() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = store::open_store(dir.path(), Arc::new(FixedClock)).expect("opens");
    let database = shared_database();
    let (remote, _lease) = open_store_as_leader(
        &database.connect_instance(LONG_LEASE).await,
        &unique_cluster_name(),
        Arc::new(FixedClock),
    )
    .await;
    let max = MEASURED_MAX as u16;
    for from in [0, 100, 100] {
        let reported: Vec<MeasuredMigration> =
            (from..from + max).map(|n| sample_measurement(n, u8::from(n >= 100))).collect();
        disk.save_measurements(reported.clone()).await.expect("stores");
        remote.save_measurements(reported).await.expect("stores");
    }
    let kept = disk.load_measurements().await.expect("reads");
    assert_eq!(kept, remote.load_measurements().await.expect("reads"));
    assert_eq!(kept.len(), MEASURED_MAX);
    assert_eq!((kept[0].task.as_str(), kept[499].task.as_str()), ("UPID:pve1:0100", "UPID:pve1:0599"));
    let rates = disk.load_state().await.expect("loads").rates;
    assert_eq!(rates, remote.load_state().await.expect("loads").rates);
    assert_eq!(rates.migrations, 500);
}

fn request_id(id: u8) -> RequestId {
    RequestId(format!("request-{id}"))
}

fn sample_episode(alert: u8, start: u8, end: Option<u8>) -> AlertEpisode {
    AlertEpisode {
        fingerprint: Fingerprint::from(alert.to_string()),
        labels: Labels::from([("node", "pve1")]),
        starts_at: time_at(start.into()),
        received_at: time_at(start.into()),
        ends_at: end.map(|end| time_at(end.into())),
        annotations: Default::default(),
    }
}

/// Checks on both stores how an episode changes when the polled alert list includes or omits it.
#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_polled_alert_list_overrides_webhooks() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = store::open_store(dir.path(), Arc::new(FixedClock)).expect("opens");
    let database = shared_database();
    let (remote, _lease) = open_store_as_leader(
        &database.connect_instance(LONG_LEASE).await,
        &unique_cluster_name(),
        Arc::new(FixedClock),
    )
    .await;
    for store in [&disk as &dyn StorePort, &remote] {
        let listed = |updated: u64| {
            vec![ListedAlert { episode: sample_episode(1, 0, None), updated_at: time_at(updated), suppressed: true }]
        };
        let key = sample_episode(1, 0, None).key();
        let ends = async || store.load_alert_episodes(time_at(0)).await.expect("reads").first().map(|e| e.ends_at);
        let result = store.sync_active_alerts(listed(1), Vec::new(), time_at(1)).await.expect("stores");
        assert_eq!((result.new, result.resolved, result.known), (1, 0, 0), "listed, and never delivered");
        assert_eq!(ends().await, Some(None));
        store.ingest_alerts(vec![sample_episode(1, 0, Some(4))]).await.expect("stores");
        store.sync_active_alerts(listed(3), Vec::new(), time_at(5)).await.expect("stores");
        assert_eq!(ends().await, Some(Some(time_at(4))), "a list older than the end");
        let result = store.sync_active_alerts(listed(5), Vec::new(), time_at(6)).await.expect("stores");
        assert_eq!((result.new, ends().await), (1, Some(None)), "a list newer than the end");
        store.ingest_alerts(vec![sample_episode(1, 0, None)]).await.expect("stores");
        let result = store.sync_active_alerts(Vec::new(), vec![key.clone()], time_at(9)).await.expect("stores");
        assert_eq!((result.resolved, ends().await), (1, Some(Some(time_at(9)))), "listed nowhere any more");
        store.ingest_alerts(vec![sample_episode(1, 0, None)]).await.expect("stores");
        let result = store.sync_active_alerts(Vec::new(), vec![key], time_at(12)).await.expect("stores");
        assert_eq!((result.resolved, ends().await), (0, Some(Some(time_at(9)))), "over is over, and told once");
    }
}

/// Alertmanager never reports the end of a firing if the alert fires again before the next delivery. If two Prometheus
/// servers give one alert two start times, it reports the end of only one.
#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn one_label_set_has_one_alert_at_a_time() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = store::open_store(dir.path(), Arc::new(FixedClock)).expect("opens");
    let database = shared_database();
    let (remote, _lease) = open_store_as_leader(
        &database.connect_instance(LONG_LEASE).await,
        &unique_cluster_name(),
        Arc::new(FixedClock),
    )
    .await;
    for store in [&disk as &dyn StorePort, &remote] {
        let tell = async |reported: &[(u8, u8, Option<u8>)]| {
            let reported = reported.iter().map(|(alert, start, end)| sample_episode(*alert, *start, *end)).collect();
            store.ingest_alerts(reported).await.expect("stores");
            let all = store.load_alert_episodes(time_at(0)).await.expect("reads");
            // An end that is inferred from a later start is offset by one nanosecond, so compare whole seconds.
            let second = |end: Time| Time::from_second(end.as_second()).expect("in range");
            all.iter().map(|one| (one.starts_at, one.ends_at.map(second))).collect::<Vec<_>>()
        };
        let ghost = (time_at(1), Some(time_at(5)));
        let fired_again = (time_at(5), Some(time_at(6)));
        assert_eq!(tell(&[(1, 1, None)]).await, [(time_at(1), None)]);
        assert_eq!(tell(&[(1, 5, Some(6))]).await, [ghost, fired_again], "a new start ends the old one");
        assert_eq!(tell(&[(1, 1, None)]).await, [ghost, fired_again], "an echo");
        let joined = tell(&[(1, 9, None), (1, 8, None), (1, 8, Some(12))]).await;
        assert!(joined.iter().all(|(_, end)| end.is_some()), "one end for both: {joined:?}");
    }
}
