//! Instances that compare and write one record at the same time, as they do with a session.

use futures::future::join_all;
use pitlane::model::record::{RecordFilter, RecordWrite};
use pitlane::ports::{NoLease, RecordPort};

use super::postgres_store::fixed_clock;
use pitlane_stories::postgres::{LONG_LEASE, shared_database, unique_cluster_name};

fn write_of(doc: String) -> RecordWrite {
    RecordWrite { kind: "test".to_owned(), key: "one".to_owned(), case: None, pending: false, doc: Some(doc) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn exactly_one_of_several_instances_creates_or_replaces_a_record() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let mut stores = Vec::new();
    for _ in 0..3 {
        let instance = database.connect_instance(LONG_LEASE).await;
        stores.push(instance.cluster_store(&cluster, std::sync::Arc::new(NoLease), fixed_clock()).expect("named"));
    }
    let mut expected = None;
    for round in 0..10 {
        let attempts = stores
            .iter()
            .enumerate()
            .map(|(n, store)| store.compare_and_write_record(expected.clone(), write_of(format!("[{round},{n}]"))));
        let results: Vec<bool> = join_all(attempts).await.into_iter().map(|won| won.expect("answers")).collect();
        assert_eq!(results.iter().filter(|won| **won).count(), 1, "round {round}: {results:?}");
        let winner = results.iter().position(|won| *won).expect("just counted");
        expected = stores[0].read_records_as_json("test", RecordFilter::All).await.expect("readable").pop();
        assert_eq!(expected, Some(format!("[{round},{winner}]")));
    }
}
