//! Tests the store through its own functions. Changes by other programs are imitated with direct SQL.

mod automatic_backups;
mod backups;
mod board;
mod corruption;
mod deciding;
mod erasing;
mod ingest;
mod journal;
mod retention;
mod writing;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use pitlane_model::alert::labels::Labels;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes};
use pitlane_model::case::{Case, CaseEnding, CaseOrigin, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, Fingerprint, NodeName, Person, RequestId, TicketRef};
use pitlane_model::journal::{JournalEntry, JournalEvent, PersonEvent};
use pitlane_model::notice::{ChannelName, NoticeId};
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::owed::{Debt, Owed};
use pitlane_model::pause::OperatorPause;
use pitlane_model::proof::{DrainedProof, EmptyObservation, SettledProof};
use pitlane_model::rates::MigrationRates;
use pitlane_model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{Step, StepAction, StepAttempt, StepId, StepOutcome, WorkOrder};
use pitlane_model::time::{Time, time_after};
use pitlane_ports::{ArchivePort, CaseFilter, CommitError, IngestCounts, NoticeOutbox, StorePort, TicketPort};
use proptest::prelude::*;
use rusqlite::Connection;
use tempfile::TempDir;

use super::super::hash_chain::JournalHead;
use super::super::pruning::RetentionPeriods;
use super::super::sql::{TransactionMode, query};
use super::super::{episodes, state};
use super::transaction::SqliteTransaction;
use super::*;

struct ManualClock(Mutex<Time>);

impl Clock for ManualClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("no test panics with the clock in hand")
    }
}

fn test_time_after_secs(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

const DAY: u64 = 24 * 3600;

struct StoreFixture {
    dir: TempDir,
    clock: Arc<ManualClock>,
    store: Option<SqlStore>,
}

impl StoreFixture {
    fn new() -> Self {
        let mut fixture = Self {
            dir: tempfile::tempdir().expect("a directory"),
            clock: Arc::new(ManualClock(Mutex::new(test_time_after_secs(0)))),
            store: None,
        };
        fixture.reopen_store();
        fixture
    }

    fn reopen_store(&mut self) {
        self.store = None;
        self.store = Some(open_store(self.dir.path(), self.clock.clone()).expect("opens"));
    }

    fn store(&self) -> &SqlStore {
        self.store.as_ref().expect("open")
    }

    fn set_clock(&self, now: Time) {
        *self.clock.0.lock().expect("whole") = now;
    }

    async fn commit(&self, decision: TurnDecision) -> Result<(), CommitError> {
        self.store().commit_decision(&decision, self.clock.now()).await
    }

    /// Runs SQL directly on the file, as somebody with shell access could.
    fn execute_raw_sql(&self, statement: &str) {
        let conn = Connection::open(self.dir.path().join(open::DATABASE_FILE)).expect("opens");
        conn.busy_timeout(Duration::from_secs(5)).expect("waits");
        conn.execute_batch(statement).expect(statement);
    }
}

fn case_with_fan_fault(id: u64, phase: Phase) -> Case {
    let fault = FaultKey { node: "pve1".into(), class: "fan".into(), component: "FAN3".into() };
    let origin = CaseOrigin::Alarm { fault: fault.clone() };
    Case {
        faults: BTreeSet::from([fault]),
        ..Case::new(CaseId(id), "pve1".into(), "fan".into(), origin, phase, test_time_after_secs(0))
    }
}

fn confirming_phase() -> Phase {
    Phase::Confirming { since: test_time_after_secs(0) }
}

fn journal_entry(case_id: u64, event: JournalEvent) -> JournalEntry {
    JournalEntry { at: test_time_after_secs(1), case: Some(CaseId(case_id)), what: event }
}

fn remark_event(text: &str) -> JournalEvent {
    PersonEvent::Remark { by: Person::from("anna"), text: text.into(), plain: true }.into()
}

fn comment_step(case_id: u64, subject: &str) -> Step {
    Step {
        id: StepId::new(CaseId(case_id), &subject.into()),
        case: CaseId(case_id),
        node: "pve1".into(),
        action: StepAction::Comment { text: "words".into() },
        not_after: test_time_after_secs(60),
    }
}

fn operator_request(id: &str, kind: RequestKind) -> OperatorRequest {
    OperatorRequest {
        id: RequestId::from(id),
        by: Person::from("anna"),
        at: test_time_after_secs(2),
        ask: kind,
        revision: None,
    }
}

fn alert_episode(alert_number: u64, start_secs: u64, end_secs: Option<u64>) -> AlertEpisode {
    AlertEpisode {
        fingerprint: Fingerprint::from(alert_number.to_string()),
        labels: Labels::from([("node", format!("pve{alert_number}"))]),
        starts_at: test_time_after_secs(start_secs),
        received_at: test_time_after_secs(start_secs + 1),
        ends_at: end_secs.map(test_time_after_secs),
        annotations: Default::default(),
    }
}

/// Before 3.51.3, a write that meets another connection's checkpoint can corrupt a database in WAL mode.
#[test]
fn the_bundled_sqlite_has_the_fix_for_the_wal_reset() {
    assert!(rusqlite::version_number() >= 3_051_003, "{}", rusqlite::version());
}
