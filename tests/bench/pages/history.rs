//! Gives a stopped demo a long history, by copying the case that it has played.

use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use pitlane::adapters::store;
use pitlane::model::case::Case;
use pitlane::model::guest_watch::GuestWatch;
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::journal::JournalEntry;
use pitlane::model::json::ToJson;
use pitlane::model::record::Record;
use pitlane::model::state::TurnDecision;
use pitlane::model::time::{Time, time_before};
use pitlane::ports::{ArchivePort, Clock, RecordPort, StorePort};
use pitlane_readers::FromJson;
use regex::{Captures, Regex};

/// 2,000 cases then cover three years.
const BETWEEN_CASES: Duration = Duration::from_secs(13 * 3600);

static TIMESTAMP: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\d{4}-\d\d-\d\dT[\d:.]+Z").expect("a valid pattern"));

struct StoppedClock(Time);

impl Clock for StoppedClock {
    fn now(&self) -> Time {
        self.0
    }
}

/// `now` is the time by the demo's clock. The copies go round the nodes.
pub async fn copy_first_case(demo_dir: &Path, now: Time, cases: u32, nodes: u32) {
    let store = store::open_store(&demo_dir.join("state"), Arc::new(StoppedClock(now))).expect("the demo has ended");
    let records: &dyn RecordPort = &store;
    let case = store.find_case(CaseId(1)).await.expect("readable").expect("the demo's case");
    let journal = store.read_journal(Some(case.id), 0, 1_000).await.expect("readable");
    let mut watch: GuestWatch = records.find_record(case.id.to_string()).await.expect("readable").expect("its watch");
    watch.guests.values_mut().for_each(|guest| guest.arrival = None);

    for number in 2..=cases {
        let id = CaseId(number.into());
        let node = NodeName::from(format!("pve{}", number % nodes + 1));
        let age = BETWEEN_CASES * (cases + 1 - number);

        let notes = journal.iter().map(|(_, entry)| JournalEntry { case: Some(id), ..make_older(entry, age) });
        let decision = TurnDecision {
            cases: vec![Case { id, node: node.clone(), revision: 0, ..make_older(&case, age) }],
            notes: notes.collect(),
            records: vec![GuestWatch { case: id, node, ..make_older(&watch, age) }.to_write()],
            ..TurnDecision::default()
        };
        store.commit_decision(&decision, now).await.expect("stored");
    }
}

fn make_older<T: ToJson + FromJson>(value: &T, age: Duration) -> T {
    let shift = |found: &Captures| time_before(found[0].parse().expect("a time"), age).to_string();
    let json = value.to_json_value().to_string();
    T::from_json(TIMESTAMP.replace_all(&json, shift).as_bytes()).expect("only its times have changed")
}
