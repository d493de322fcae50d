//! How the stores keep the reports of other monitoring systems: from several instances at once, and for months.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use pitlane::model::record::RecordFilter;
use pitlane::model::time::Time;
use pitlane::model::webhook::{
    ReportEffect, ReportedProblem, ReportedSeverity, ReportedState, WebhookAlert, WebhookReport,
};
use pitlane::ports::{Clock, NoLease, RecordPort, StorePort};

use super::postgres_store::{FixedStoreClock, fixed_clock};
use pitlane_stories::postgres::{LONG_LEASE, shared_database, unique_cluster_name};

fn bad_report(id: &str, severity: ReportedSeverity) -> WebhookReport {
    let host = "pve1".into();
    let kind = "fan".into();
    let part = "FAN3".into();
    let problem = ReportedProblem { host, address: None, kind, part, severity, text: String::new() };
    WebhookReport { id: id.into(), state: ReportedState::Bad(problem), sequence: None }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn concurrent_retries_at_two_instances_are_one_firing_whose_severity_rises() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let mut stores = Vec::new();
    for _ in 0..2 {
        let instance = database.connect_instance(LONG_LEASE).await;
        stores.push(instance.cluster_store(&cluster, Arc::new(NoLease), fixed_clock()).expect("has a name"));
    }
    let now = FixedStoreClock.now();
    let retries = (0..12_u64).zip(stores.iter().cycle()).map(|(millis, store)| {
        store.apply_webhook_report(bad_report("a:1", ReportedSeverity::Warning), now + Duration::from_millis(millis))
    });
    let effects: Vec<ReportEffect> =
        join_all(retries).await.into_iter().map(|effect| effect.expect("stores")).collect();
    assert_eq!(effects.iter().filter(|effect| **effect == ReportEffect::Fired).count(), 1, "{effects:?}");
    for severity in [ReportedSeverity::Warning, ReportedSeverity::Critical] {
        stores[0].apply_webhook_report(bad_report("a:1", severity), now).await.expect("stores");
        let episodes = stores[1].load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads");
        assert_eq!(episodes.iter().map(|episode| &episode.labels["severity"]).collect::<Vec<_>>(), [severity.name()]);
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn pruning_keeps_an_alert_that_was_never_repeated_and_forgets_a_resolved_one() {
    let dir = tempfile::tempdir().expect("a directory");
    let store = pitlane::adapters::store::open_store(dir.path(), fixed_clock()).expect("opens");
    let long_ago = FixedStoreClock.now() - Duration::from_secs(500 * 24 * 3600);
    let good = WebhookReport { id: "a:2".into(), state: ReportedState::Good, sequence: None };
    for report in [bad_report("a:1", ReportedSeverity::Warning), bad_report("a:2", ReportedSeverity::Warning), good] {
        store.apply_webhook_report(report, long_ago).await.expect("stores");
    }
    store.load_state().await.expect("loads, and prunes");
    let episodes = store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("reads");
    assert!(episodes.len() == 1 && episodes[0].is_firing(), "{episodes:?}");
    let records: Vec<WebhookAlert> = (&store as &dyn RecordPort).read_records(RecordFilter::All).await.expect("reads");
    assert_eq!(records.iter().map(|alert| alert.id.as_str()).collect::<Vec<_>>(), ["a:1"]);
}
