//! Tests that PostgreSQL prunes old data as SQLite does: oldest first, and with the journal's hash chain intact.

use std::time::Duration;

use pitlane::adapters::store::RetentionPeriods;
use pitlane::model::case::{Case, CaseOrigin, Phase};
use pitlane::model::ids::CaseId;
use pitlane::model::journal::JournalEntry;
use pitlane::model::state::TurnDecision;
use pitlane::model::time::Time;
use pitlane::ports::{Clock as _, StorePort as _};

use super::postgres_store::{FixedStoreClock, decision_with_remarks, fixed_clock};
use pitlane_stories::postgres::{LONG_LEASE, open_store_as_leader, shared_database, unique_cluster_name};

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn old_entries_are_pruned_if_configured_and_the_hash_chain_stays_valid() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let fleet = database.connect_instance(LONG_LEASE).await;
    let (store, lease) = open_store_as_leader(&fleet, &cluster, fixed_clock()).await;
    let long_ago: Time = "2024-01-01T00:00:00Z".parse().expect("a time");
    let aged = |words: &[&str], case: Option<CaseId>, at: Time| {
        decision_with_remarks(words)
            .notes
            .into_iter()
            .map(move |entry| JournalEntry { at, case, ..entry })
            .collect::<Vec<_>>()
    };
    let entries = [
        aged(&["old a", "old b"], None, long_ago),
        aged(&["of an open case"], Some(CaseId(1)), long_ago),
        aged(&["old, and behind that"], None, long_ago),
        aged(&["young"], None, FixedStoreClock.now()),
    ];
    let decision = TurnDecision { notes: entries.concat(), cases: vec![open_case(1)], ..TurnDecision::default() };
    store.commit_decision(&decision, FixedStoreClock.now()).await.expect("holds it");
    let whole = store.verify_journal().await.expect("holds");
    let lines = store.export_journal_lines(None, 0, 9).await.expect("reads");
    let day = Duration::from_secs(24 * 3600);
    store.set_retention(RetentionPeriods { closed_cases: Some(400 * day), journal: Some(400 * day) });
    store.load_state().await.expect("loads");
    let head = store.verify_journal().await.expect("holds");
    assert_eq!((head.begins_after, head.entry_count(), &head.hash), (2, 3, &whole.hash), "an open case keeps its own");
    assert_eq!(
        store.export_journal_lines(None, 0, 9).await.expect("reads"),
        lines[2..],
        "what is left says what it said"
    );
    assert_eq!(store.inspect_contents().await.expect("is whole").journal, head);
    store.commit_decision(&decision_with_remarks(&["next"]), FixedStoreClock.now()).await.expect("holds it");
    assert_eq!(store.verify_journal().await.expect("holds").seq, 6);
    drop(lease);
}

fn open_case(id: u64) -> Case {
    let origin = CaseOrigin::Person { by: "anna".into(), reason: "dust".into(), yes: false };
    let phase = Phase::Confirming { since: FixedStoreClock.now() };
    Case::new(CaseId(id), "pve1".into(), "fan".into(), origin, phase, FixedStoreClock.now())
}
