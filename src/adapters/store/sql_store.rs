//! Implements the store's ports for one cluster on top of any database, so that the guarantees of [`StorePort`] are
//! implemented only once.

use pitlane_model::report::ReportPeriod;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::api::views::{CaseListEntry, UnreadableDeliveries};
use pitlane_model::case::Case;
use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::ids::{CaseId, NodeName, RequestId};
use pitlane_model::journal::JournalEntry;
use pitlane_model::locks::MutexExt;
use pitlane_model::notice::{ChannelName, NoticeId, UndeliveredNotice};
use pitlane_model::rates::{MeasuredMigration, MigrationRates};
use pitlane_model::record::{RecordFilter, RecordWrite};
use pitlane_model::recovery::{Outage, TestCopy};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::seen::PortError;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepAttempt, StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_model::webhook::{ReportEffect, WebhookReport};
use pitlane_ports::{ArchivePort, CaseFilter, Clock, CommitError, IngestCounts, NoticeOutbox, RecordPort, StorePort};

use super::document_cache::DocumentCache;
use super::episode_cache::EpisodeCache;
use super::error::StoreError;
use super::hash_chain::JournalHead;
use super::inspect::{self, InspectionReport};
use super::pruning::{self, RetentionPeriods};
use super::rates::RatesCache;
use super::sql::{SqlDatabase, SqlTransaction, TransactionMode};
use super::work_orders::TicketBoard;
use super::{episodes, journal, measurements, notices, records, requests, state, steps, unreadable, webhook_alerts};

/// One cluster's store in SQLite, PostgreSQL or memory. Cheap to clone.
#[derive(Clone)]
pub struct SqlStore {
    shared: Arc<SqlStoreInner>,
}

struct SqlStoreInner {
    database: Arc<dyn SqlDatabase>,
    clock: Arc<dyn Clock>,
    documents: DocumentCache,
    episodes: EpisodeCache,
    rates: RatesCache,
    retention: Mutex<RetentionPeriods>,
}

impl SqlStore {
    pub(super) fn new(database: impl SqlDatabase, clock: Arc<dyn Clock>) -> Self {
        Self {
            shared: Arc::new(SqlStoreInner {
                database: Arc::new(database),
                clock,
                documents: Default::default(),
                episodes: Default::default(),
                rates: Default::default(),
                retention: Default::default(),
            }),
        }
    }

    pub(super) fn database(&self) -> &dyn SqlDatabase {
        &*self.shared.database
    }

    /// Returns the built-in ticket system, which uses the same database.
    pub fn ticket_board(&self) -> TicketBoard {
        TicketBoard { database: Arc::clone(&self.shared.database), clock: Arc::clone(&self.shared.clock) }
    }

    /// Sets how long closed cases and the journal are kept. The default is forever.
    pub fn set_retention(&self, periods: RetentionPeriods) {
        *self.shared.retention.lock_ignoring_poison() = periods;
    }

    /// How many rows [`StorePort::load_alert_episodes`] has read from the database so far.
    pub fn episode_rows_read(&self) -> u64 {
        self.shared.episodes.rows_read_count()
    }

    /// Verifies the journal's hash chain and returns its head, which can be recorded elsewhere for later comparison.
    ///
    /// # Errors
    /// [`StoreError::Journal`] names the first entry that breaks the chain.
    pub async fn verify_journal(&self) -> Result<JournalHead, StoreError> {
        self.database()
            .run_transaction(TransactionMode::ReadAll, "verifying the journal", |tx| {
                journal::verify_chain(tx, |_| Ok(()))
            })
            .await
    }

    /// Exports up to `limit` journal entries numbered above `after_seq`, as JSON lines with their hashes. If `case` is
    /// given, only its entries are exported.
    ///
    /// # Errors
    /// The database could not be read.
    pub async fn export_journal_lines(
        &self,
        case: Option<CaseId>,
        after_seq: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, StoreError> {
        let read = move |tx: &mut dyn SqlTransaction| journal::export_numbered_json_lines(tx, case, after_seq, limit);
        self.database().run_transaction(TransactionMode::Read, "reading the journal", read).await
    }

    /// Reads and verifies everything that is stored for the cluster, without changing it.
    ///
    /// # Errors
    /// The first problem found.
    pub async fn inspect_contents(&self) -> Result<InspectionReport, StoreError> {
        self.database().run_transaction(TransactionMode::ReadAll, "inspecting the store", inspect::inspect_store).await
    }

    /// Returns the stored state, and whether pruning is due.
    async fn read_state_and_pruning_due(&self, now: Time) -> Result<(StoredState, bool), StoreError> {
        let cache = self.shared.documents.clone();
        let load = move |tx: &mut dyn SqlTransaction| {
            let (state, meta) = state::load_state(tx, now, &cache)?;
            Ok((state, pruning::is_pruning_due(&meta, now)))
        };
        self.database().run_transaction(TransactionMode::Read, "loading", load).await
    }

    /// Prunes expired rows. A failure is only logged: old rows take space but do not affect decisions.
    async fn prune_expired(&self, now: Time) {
        let keep = *self.shared.retention.lock_ignoring_poison();
        let forget = move |tx: &mut dyn SqlTransaction| pruning::prune_expired(tx, keep, now);
        match self.database().run_transaction(TransactionMode::Decide, "pruning old entries", forget).await {
            // `Fenced` means that this instance does not hold the lease. Pruning is then left to the instance that
            // does.
            Ok(()) | Err(StoreError::Fenced(_)) => {}
            Err(error) => tracing::warn!("old entries could not be pruned: {}", error.full_message()),
        }
    }

    /// The migration rates. Unreadable measurements count as absent, because a forecast must never fail a turn.
    async fn load_migration_rates(&self, now: Time) -> MigrationRates {
        if let Some(known) = self.shared.rates.cached_rates(now) {
            return known;
        }
        match self
            .database()
            .run_transaction(TransactionMode::Read, "reading measurements", measurements::load_measurements)
            .await
        {
            Ok(all) => self.shared.rates.recompute_rates(&all, now),
            Err(error) => {
                tracing::warn!("measurements could not be read: {}", error.full_message());
                MigrationRates::default()
            }
        }
    }
}

#[async_trait]
impl StorePort for SqlStore {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        let now = self.shared.clock.now();
        // This call fails while the disk refuses writes. The load then fails too, so the loop makes no decision that it
        // could not save.
        self.database().write_count().await?;
        let (mut state, pruning_due) = self.read_state_and_pruning_due(now).await?;
        if pruning_due {
            self.prune_expired(now).await;
            // Read again, so that the decision does not use rows that were just deleted.
            state = self.read_state_and_pruning_due(now).await?.0;
        }
        Ok(StoredState { rates: self.load_migration_rates(now).await, ..state })
    }

    async fn load_state_read_only(&self) -> Result<StoredState, PortError> {
        let now = self.shared.clock.now();
        let (state, _) = self.read_state_and_pruning_due(now).await?;
        Ok(StoredState { rates: self.load_migration_rates(now).await, ..state })
    }

    async fn read_change_counter(&self) -> Result<Option<u64>, PortError> {
        Ok(self.database().write_count().await?)
    }

    async fn load_alert_episodes(&self, since: Time) -> Result<AlertEpisodes, PortError> {
        let SqlStoreInner { database, clock, episodes, .. } = &*self.shared;
        Ok(episodes.load_episodes(database.as_ref(), since, clock.monotonic_elapsed()).await?)
    }

    async fn commit_decision(&self, decision: &TurnDecision, at: Time) -> Result<(), CommitError> {
        let decision = TurnDecision {
            cases: decision.cases.clone(),
            notes: decision.notes.clone(),
            notices: decision.notices.clone(),
            records: decision.records.clone(),
            steps: decision.steps.clone(),
            replies: decision.replies.clone(),
            pause: decision.pause.clone(),
            ..TurnDecision::default()
        };
        // Skip the transaction and its disk sync if there is nothing to write.
        if decision == TurnDecision::default() {
            return Ok(());
        }
        let cache = self.shared.documents.clone();
        let write = move |tx: &mut dyn SqlTransaction| state::save_decision(tx, &decision, at, &cache);
        Ok(self.database().run_transaction(TransactionMode::Decide, "committing a decision", write).await?)
    }

    async fn record_step_outcome(&self, step: &StepId, at: Time, outcome: &StepOutcome) -> Result<(), PortError> {
        let step = step.clone();
        let outcome = outcome.clone();
        let write = move |tx: &mut dyn SqlTransaction| steps::record_step_outcome(tx, &step, at, &outcome);
        Ok(self.database().run_transaction(TransactionMode::Decide, "recording a step", write).await?)
    }

    async fn ingest_alerts(&self, alerts: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        if alerts.is_empty() {
            return Ok(IngestCounts::default());
        }
        let write = move |tx: &mut dyn SqlTransaction| episodes::ingest_alerts(tx, &alerts);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "storing alerts", write).await?)
    }

    async fn sync_active_alerts(
        &self,
        listed: Vec<ListedAlert>,
        gone: Vec<EpisodeKey>,
        at: Time,
    ) -> Result<IngestCounts, PortError> {
        if listed.is_empty() && gone.is_empty() {
            return Ok(IngestCounts::default());
        }
        // Storing the polled alerts requires the lease, so that a former holder's outdated list cannot overwrite a
        // newer one.
        let write = move |tx: &mut dyn SqlTransaction| episodes::sync_active_alerts(tx, &listed, &gone, at);
        Ok(self.database().run_transaction(TransactionMode::Decide, "storing what fires", write).await?)
    }

    async fn apply_webhook_report(&self, report: WebhookReport, now: Time) -> Result<ReportEffect, PortError> {
        let write = move |tx: &mut dyn SqlTransaction| webhook_alerts::apply_report(tx, &report, now);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "storing a report", write).await?)
    }

    async fn save_unreadable_alert_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        let stored = unreadable::truncate_body_to_stored_length(body).to_vec();
        let size = body.len();
        let why = why.to_owned();
        let write =
            move |tx: &mut dyn SqlTransaction| unreadable::save_unreadable_delivery(tx, &stored, size, &why, at);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "storing an unreadable delivery", write).await?)
    }

    async fn save_measurements(&self, measured: Vec<MeasuredMigration>) -> Result<(), PortError> {
        if measured.is_empty() {
            return Ok(());
        }
        let write = move |tx: &mut dyn SqlTransaction| measurements::save_measurements(tx, &measured);
        let stored = self.database().run_transaction(TransactionMode::Ingest, "keeping measurements", write).await;
        self.shared.rates.invalidate();
        Ok(stored?)
    }

    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError> {
        Ok(self
            .database()
            .run_transaction(TransactionMode::Read, "reading measurements", measurements::load_measurements)
            .await?)
    }

    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError> {
        let request = request.clone();
        let write = move |tx: &mut dyn SqlTransaction| requests::save_request(tx, &request);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "storing a request", write).await?)
    }

    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError> {
        let id = id.clone();
        let read = move |tx: &mut dyn SqlTransaction| requests::load_reply(tx, &id);
        Ok(self.database().run_transaction(TransactionMode::Read, "reading a reply", read).await?)
    }
}

#[async_trait]
impl NoticeOutbox for SqlStore {
    async fn list_undelivered(&self) -> Result<Vec<UndeliveredNotice>, PortError> {
        Ok(self
            .database()
            .run_transaction(TransactionMode::Read, "reading the outbox", notices::load_undelivered_notices)
            .await?)
    }

    async fn record_delivery(
        &self,
        id: &NoticeId,
        channel: &ChannelName,
        at: Time,
        sent: &Result<(), PortError>,
    ) -> Result<(), PortError> {
        let id = id.clone();
        let channel = channel.clone();
        let sent = sent.clone();
        let write = move |tx: &mut dyn SqlTransaction| notices::record_delivery_attempt(tx, &id, &channel, at, &sent);
        Ok(self.database().run_transaction(TransactionMode::Decide, "recording a delivery", write).await?)
    }
}

#[async_trait]
impl RecordPort for SqlStore {
    async fn read_records_as_json(&self, kind: &'static str, select: RecordFilter) -> Result<Vec<String>, PortError> {
        let read = move |tx: &mut dyn SqlTransaction| records::load_documents(tx, kind, &select);
        Ok(self.database().run_transaction(TransactionMode::Read, "reading records", read).await?)
    }

    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError> {
        let write = move |tx: &mut dyn SqlTransaction| records::save_records(tx, &writes);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "writing records", write).await?)
    }

    async fn compare_and_write_record(&self, expected: Option<String>, write: RecordWrite) -> Result<bool, PortError> {
        let write =
            move |tx: &mut dyn SqlTransaction| records::compare_and_save_record(tx, expected.as_deref(), &write);
        Ok(self.database().run_transaction(TransactionMode::Ingest, "replacing a record", write).await?)
    }

    async fn erase_deleted_records(&self) -> Result<(), PortError> {
        Ok(self.database().erase_deleted_rows().await?)
    }
}

#[async_trait]
impl ArchivePort for SqlStore {
    async fn list_matching_cases(&self, filter: CaseFilter, limit: usize) -> Result<Vec<Case>, PortError> {
        let cache = self.shared.documents.clone();
        let list = move |tx: &mut dyn SqlTransaction| state::list_cases(tx, &filter, limit, &cache, |case| case);
        Ok(self.database().run_transaction(TransactionMode::Read, "listing cases", list).await?)
    }

    async fn list_case_entries(
        &self,
        filter: CaseFilter,
        limit: usize,
        now: Time,
    ) -> Result<Vec<CaseListEntry>, PortError> {
        let cache = self.shared.documents.clone();
        let list = move |tx: &mut dyn SqlTransaction| {
            state::list_cases(tx, &filter, limit, &cache, |case| CaseListEntry::from_case(&case, now))
        };
        Ok(self.database().run_transaction(TransactionMode::Read, "listing cases", list).await?)
    }

    async fn list_cases_of_period(&self, period: ReportPeriod) -> Result<Vec<(CaseId, NodeName)>, PortError> {
        let list = move |tx: &mut dyn SqlTransaction| super::cases::list_cases_of_period(tx, period);
        Ok(self.database().run_transaction(TransactionMode::Read, "listing a period's cases", list).await?)
    }

    async fn list_outage_ends(&self, period: ReportPeriod) -> Result<Vec<JournalEntry>, PortError> {
        let list = move |tx: &mut dyn SqlTransaction| super::journal::list_outage_ends(tx, period);
        Ok(self.database().run_transaction(TransactionMode::Read, "listing a period's outages", list).await?)
    }

    async fn list_outages(&self) -> Result<Vec<Outage>, PortError> {
        Ok(self.database().run_transaction(TransactionMode::Read, "listing outages", state::list_outages).await?)
    }

    async fn find_cluster_stop(&self) -> Result<Option<ClusterStop>, PortError> {
        Ok(self.database().run_transaction(TransactionMode::Read, "reading the stop", state::find_cluster_stop).await?)
    }

    async fn list_test_copies(&self) -> Result<Vec<TestCopy>, PortError> {
        Ok(self
            .database()
            .run_transaction(TransactionMode::Read, "listing test copies", state::list_test_copies)
            .await?)
    }

    async fn find_case(&self, id: CaseId) -> Result<Option<Case>, PortError> {
        let cache = self.shared.documents.clone();
        Ok(self
            .database()
            .run_transaction(TransactionMode::Read, "reading a case", move |tx| state::load_case(tx, id, &cache))
            .await?)
    }

    async fn read_journal(
        &self,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, JournalEntry)>, PortError> {
        let read = move |tx: &mut dyn SqlTransaction| journal::read_numbered_journal_entries(tx, case, after, limit);
        Ok(self.database().run_transaction(TransactionMode::Read, "reading the journal", read).await?)
    }

    async fn last_journal_sequence(&self) -> Result<u64, PortError> {
        Ok(self
            .database()
            .run_transaction(TransactionMode::Read, "reading the journal's end", journal::read_last_seq)
            .await?)
    }

    async fn verify_and_summarize_journal(&self) -> Result<String, PortError> {
        let head = self.verify_journal().await?;
        let gone = match head.begins_after {
            0 => String::new(),
            last => format!(" Those up to number {last} were pruned (store.keep)."),
        };
        Ok(format!(
            "The journal is intact: {} entries, the last one's hash is {}.{gone}",
            head.entry_count(),
            head.hash
        ))
    }

    async fn export_numbered_journal_lines(
        &self,
        case: Option<CaseId>,
        after_sequence: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError> {
        Ok(self.export_journal_lines(case, after_sequence, limit).await?)
    }

    async fn read_attempt_log(&self, case: CaseId) -> Result<BTreeMap<StepId, StepAttempt>, PortError> {
        let read =
            move |tx: &mut dyn SqlTransaction| steps::parse_attempts(&tx.query_rows(steps::case_steps_query(case))?);
        Ok(self.database().run_transaction(TransactionMode::Read, "reading the ledger", read).await?)
    }

    async fn list_unreadable_deliveries(&self, newest: usize) -> Result<UnreadableDeliveries, PortError> {
        let read = move |tx: &mut dyn SqlTransaction| unreadable::load_unreadable_deliveries(tx, newest);
        Ok(self.database().run_transaction(TransactionMode::Read, "listing unreadable deliveries", read).await?)
    }
}
