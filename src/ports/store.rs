//! The ports to pitlane's store: the state that the loop commits, and the archive that the front ends read.

use pitlane_model::report::ReportPeriod;
use std::collections::BTreeMap;

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::api::views::{CaseListEntry, OwedView, UnreadableDeliveries};
use pitlane_model::case::Case;
use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::ids::{CaseId, NodeName, RequestId};
use pitlane_model::journal::JournalEntry;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::recovery::{Outage, TestCopy};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::seen::PortError;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepAttempt, StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_model::webhook::{ReportEffect, WebhookReport};

use crate::IngestCounts;

/// pitlane's persistent state. It has one writer, and every commit is atomic.
#[async_trait]
pub trait StorePort: Send + Sync {
    async fn load_state(&self) -> Result<StoredState, PortError>;

    /// Like [`StorePort::load_state`], but it prunes no old data and also succeeds while the store rejects writes.
    async fn load_state_read_only(&self) -> Result<StoredState, PortError> {
        self.load_state().await
    }

    /// Reads a counter that changes whenever any process writes to the store. The returned value is already durable.
    /// While it is unchanged, [`StorePort::load_state`] and [`StorePort::load_alert_episodes`] return the same data, apart
    /// from data that expires with time. Returns `None` if this store has no such counter.
    ///
    /// # Errors
    /// Fails like [`StorePort::load_state`] if the store rejects writes.
    async fn read_change_counter(&self) -> Result<Option<u64>, PortError> {
        Ok(None)
    }

    /// Loads the alerts that are still firing or ended after `since`.
    async fn load_alert_episodes(&self, since: Time) -> Result<AlertEpisodes, PortError>;

    /// Stores cases (with compare-and-swap on the revision), journal entries, planned steps, replies and the pause in
    /// one transaction.
    ///
    /// # Errors
    /// [`CommitError::Conflict`] means that another process committed first. The caller must load, observe and decide
    /// again.
    async fn commit_decision(&self, decision: &TurnDecision, now: Time) -> Result<(), CommitError>;

    async fn record_step_outcome(&self, step: &StepId, now: Time, outcome: &StepOutcome) -> Result<(), PortError>;

    /// Stores delivered alerts durably. An alert that is already stored can only change from firing to resolved.
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError>;

    /// Durably applies a poll of Alertmanager. The `listed` alerts are merged by [`AlertEpisode::merge_listing`]. The
    /// alerts in `vanished` end at `ended_at`, unless they already have an end.
    async fn sync_active_alerts(
        &self,
        listed: Vec<ListedAlert>,
        vanished: Vec<EpisodeKey>,
        ended_at: Time,
    ) -> Result<IngestCounts, PortError>;

    /// Durably applies another monitoring system's report, by [`WebhookReport::apply_to`]. It needs no lease, and
    /// concurrent reports about one alert are applied one after the other.
    ///
    /// # Errors
    /// The default refuses, for the stores that no webhook writes to.
    async fn apply_webhook_report(&self, _report: WebhookReport, _now: Time) -> Result<ReportEffect, PortError> {
        Err(PortError::NotConfigured("this store takes no reports of other monitoring systems".to_owned()))
    }

    /// Durably stores an alert delivery that could not be parsed, for later inspection.
    async fn save_unreadable_alert_delivery(
        &self,
        body: &[u8],
        reason: &str,
        received_at: Time,
    ) -> Result<(), PortError>;

    /// Stores measured migrations, once per task, and keeps the newest [`MEASURED_MAX`].
    async fn save_measurements(&self, measurements: Vec<MeasuredMigration>) -> Result<(), PortError>;

    /// Loads the stored measurements, oldest first.
    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError>;

    /// Stores a request durably. A request with a known ID is ignored.
    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError>;

    /// The reply to a request, or `None` if it is not decided yet.
    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError>;
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitError {
    #[error("another decision was stored in the meantime")]
    Conflict,
    #[error("{0}")]
    Store(PortError),
}

/// Which cases are listed. The store applies it, because a site has thousands of closed cases after some years.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaseFilter {
    All,
    Open,
    OfNode(NodeName),
}

/// Read access to the store for the front ends.
#[async_trait]
pub trait ArchivePort: Send + Sync {
    /// Lists cases, open before closed ones and newest first.
    async fn list_matching_cases(&self, filter: CaseFilter, limit: usize) -> Result<Vec<Case>, PortError>;
    async fn list_cases(&self, limit: usize) -> Result<Vec<Case>, PortError> {
        self.list_matching_cases(CaseFilter::All, limit).await
    }
    /// The same cases as short entries. A store can make them one by one, and so never hold a thousand whole cases.
    async fn list_case_entries(
        &self,
        filter: CaseFilter,
        limit: usize,
        now: Time,
    ) -> Result<Vec<CaseListEntry>, PortError> {
        let cases = self.list_matching_cases(filter, limit).await?;
        Ok(cases.iter().map(|case| CaseListEntry::from_case(case, now)).collect())
    }
    /// Lists every case of a period in the same order, without reading its document.
    async fn list_cases_of_period(&self, period: ReportPeriod) -> Result<Vec<(CaseId, NodeName)>, PortError>;
    /// The journal's entries about the end of an outage, oldest first. An outage need not have a case.
    async fn list_outage_ends(&self, period: ReportPeriod) -> Result<Vec<JournalEntry>, PortError>;
    /// Lists the copies of restore tests that are not known to be removed.
    async fn list_test_copies(&self) -> Result<Vec<TestCopy>, PortError>;
    /// Lists the outages that are not finished, oldest first.
    async fn list_outages(&self) -> Result<Vec<Outage>, PortError>;
    /// The last stop of the whole cluster, which may have ended.
    async fn find_cluster_stop(&self) -> Result<Option<ClusterStop>, PortError>;
    /// Lists everything that is owed. A stop comes first, because nothing else can be undone while the nodes are off.
    async fn list_debts(&self, cases_max: usize) -> Result<Vec<OwedView>, PortError> {
        let stop = self.find_cluster_stop().await?;
        let cases = self.list_matching_cases(CaseFilter::Open, cases_max).await?;
        let others = OwedView::list_for(&cases, &self.list_test_copies().await?, &self.list_outages().await?);
        Ok(stop.iter().filter_map(OwedView::from_cluster_stop).chain(others).collect())
    }
    async fn find_case(&self, id: CaseId) -> Result<Option<Case>, PortError>;
    /// Reads the journal entries after `after_sequence` with their sequence numbers, oldest first. If `case` is `None`,
    /// the entries of all cases are read.
    async fn read_journal(
        &self,
        case: Option<CaseId>,
        after_sequence: u64,
        limit: usize,
    ) -> Result<Vec<(u64, JournalEntry)>, PortError>;
    /// The sequence number of the journal's last entry, or 0 if it is empty.
    async fn last_journal_sequence(&self) -> Result<u64, PortError>;
    /// Verifies the journal's hash chain, and returns a summary for the operator.
    ///
    /// # Errors
    /// [`PortError::BadResponse`] if an entry was changed, removed or damaged. Other errors mean that it is not known.
    async fn verify_and_summarize_journal(&self) -> Result<String, PortError>;
    /// Exports the entries after `after_sequence`, each as its number and a JSON line with its hashes.
    async fn export_numbered_journal_lines(
        &self,
        case: Option<CaseId>,
        after_sequence: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError>;
    async fn read_attempt_log(&self, case: CaseId) -> Result<BTreeMap<StepId, StepAttempt>, PortError>;
    /// Returns how many alert deliveries could not be parsed, and the newest of them.
    async fn list_unreadable_deliveries(&self, limit: usize) -> Result<UnreadableDeliveries, PortError>;
}
