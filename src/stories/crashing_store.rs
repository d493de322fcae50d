//! The store's part of [`CrashingPorts`], with a crash point before and after every write of a turn.

use std::sync::atomic::Ordering;

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::ids::RequestId;
use pitlane_model::monitor::record::MonitorRecord;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::record::{Record, RecordFilter, RecordWrite};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::seen::PortError;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_ports::{CommitError, IngestCounts, RecordPort, StorePort};

use crate::crash_injection::CrashingPorts;

#[async_trait]
impl StorePort for CrashingPorts {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        self.store.load_state().await
    }

    async fn load_state_read_only(&self) -> Result<StoredState, PortError> {
        self.store.load_state_read_only().await
    }

    async fn read_change_counter(&self) -> Result<Option<u64>, PortError> {
        self.store.read_change_counter().await
    }

    async fn load_alert_episodes(&self, since: Time) -> Result<AlertEpisodes, PortError> {
        self.store.load_alert_episodes(since).await
    }

    async fn commit_decision(&self, decision: &TurnDecision, at: Time) -> Result<(), CommitError> {
        let writing = async {
            let written = self.store.commit_decision(decision, at).await;
            if written.is_ok() {
                self.store.record_notices(&decision.notices);
            }
            written
        };
        let written = self.with_crash_points(writing).await;
        self.ports.advance_secs(self.crashes.commit_stall_secs.load(Ordering::SeqCst));
        written
    }

    async fn record_step_outcome(&self, step: &StepId, at: Time, outcome: &StepOutcome) -> Result<(), PortError> {
        self.store.record_step_outcome(step, at, outcome).await?;
        if let StepOutcome::Done { ticket: Some(ticket) } = outcome {
            self.crashes.opened_tickets.lock().expect("unhurt").insert(step.clone(), ticket.clone());
        }
        Ok(())
    }

    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        self.with_crash_points(self.store.ingest_alerts(episodes)).await
    }

    async fn sync_active_alerts(
        &self,
        listed: Vec<ListedAlert>,
        gone: Vec<EpisodeKey>,
        at: Time,
    ) -> Result<IngestCounts, PortError> {
        self.with_crash_points(self.store.sync_active_alerts(listed, gone, at)).await
    }

    async fn save_unreadable_alert_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        self.store.save_unreadable_alert_delivery(body, why, at).await
    }

    async fn save_measurements(&self, measured: Vec<MeasuredMigration>) -> Result<(), PortError> {
        self.with_crash_points(self.store.save_measurements(measured)).await
    }

    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError> {
        self.store.load_measurements().await
    }

    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError> {
        self.store.submit_request(request).await
    }

    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError> {
        self.store.find_reply(id).await
    }
}

#[async_trait]
impl RecordPort for CrashingPorts {
    async fn read_records_as_json(&self, kind: &'static str, select: RecordFilter) -> Result<Vec<String>, PortError> {
        self.store.read_records_as_json(kind, select).await
    }

    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError> {
        self.with_crash_points(self.store.write_records(writes)).await
    }

    async fn compare_and_write_record(&self, expected: Option<String>, write: RecordWrite) -> Result<bool, PortError> {
        if write.kind == MonitorRecord::KIND {
            return self.with_crash_points(self.store.compare_and_write_record(expected, write)).await;
        }
        self.store.compare_and_write_record(expected, write).await
    }

    async fn erase_deleted_records(&self) -> Result<(), PortError> {
        self.store.erase_deleted_records().await
    }
}
