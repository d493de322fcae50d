//! The traits through which the loop reaches outside systems. Each adapter implements one; the simulated cluster
//! implements all.
//!
//! Every call terminates: adapters have their own deadlines, and the loop has a longer one. Errors are [`PortError`]s,
//! which say what an operator needs to know without exposing a library's error type.

mod clock;
mod customers;
mod leases;
mod random;
mod records;
mod status_page;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
pub use clock::CorrectedClock;
pub use customers::{CustomerChannel, CustomerSource, LetterPorts};
pub use leases::{
    FencingToken, FileLock, Lease, LeaseCheck, LeaseHolder, LeasePort, NoLease, RenewalResult, WakeSignals,
};
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId, HostName, NodeName, OsdId, RequestId, TicketRef, Upid};
use pitlane_model::note::Note;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, UndeliveredNotice};
use pitlane_model::observed::layout::{AddressSet, ClusterLayout};
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::{
    AlarmsView, BackupJob, BmcView, CephView, Guest, GuestKind, GuestSetup, HaRules, HelperView, LocateTarget,
    NodeSurvey, OkToStop, PartInventory, PveTask, PveView, ReplicationJob, SensorReading, TaskLog, WorkOrderView,
};
use pitlane_model::plan::MoveMethod;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::round::{HelperJob, Round, RoundFile};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::shared_budget::BudgetSlot;
use pitlane_model::silence::{DesiredSilence, SilenceMark, SilencesView};
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{OnOff, StepId, StepOutcome, WorkOrder};
use pitlane_model::time::Time;
pub use random::random_hex;
pub use records::RecordPort;

/// Proxmox VE, through its HTTP API.
#[async_trait]
pub trait PvePort: Send + Sync {
    /// Observes the cluster. `nodes` and `guests` are read in detail, and no call is sent through a node in `avoid`.
    /// Without `nodes`, at most four API calls are made. This never fails: parts that could not be read are marked as
    /// unknown.
    async fn observe_cluster(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView;

    /// The known members that are never queried, each with the reason.
    fn skipped_members(&self) -> BTreeMap<NodeName, String> {
        BTreeMap::new()
    }

    /// The seconds by which the clock of each member that answers in time is ahead of pitlane's. It makes one call each
    /// to a few members.
    async fn read_clock_offsets(&self, avoid: &BTreeSet<NodeName>, within: Duration) -> Vec<i64>;

    /// The last certificate check of each member with a pinned certificate. This makes no API call and does not wait.
    fn certificate_pins(&self) -> BTreeMap<NodeName, PinState> {
        BTreeMap::new()
    }

    /// Reads a node's disks, network cards, memory and processors as its operating system sees them. This is slow, so
    /// call it rarely. No call is sent through a node in `avoid`.
    async fn read_inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<PartInventory>;

    /// Reads what only a verdict needs: backups, replication and processors. This is slow, so call it rarely. It never
    /// fails: parts that could not be read are marked as unknown. No call is sent through a node in `avoid`.
    async fn survey_node(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey;

    /// Like `survey_node`, but waits for each list of backups as long as Proxmox does. Never call this within a turn.
    async fn survey_node_slowly(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey;

    /// Reads the configuration for a guest's recovery info, in one call.
    async fn read_guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, PortError>;

    /// Reads the replication jobs of this node's guests, in one call.
    async fn read_replication_jobs(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<ReplicationJob>, PortError>;

    /// Asks the node which storages it cannot currently use.
    async fn read_inactive_storages(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, PortError>;

    async fn read_ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<HaRules, PortError>;

    async fn read_backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, PortError>;

    /// Reads the configuration of the storages and of corosync, in three calls.
    async fn read_cluster_layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, PortError>;

    /// Reads the addresses of the node's network interfaces, in one call.
    async fn read_interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<AddressSet, PortError>;

    /// Lists the guests with a running migration on this node, in one cheap call. The loop polls this between turns to
    /// wake up early.
    async fn read_migrating_guests(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<GuestId>, PortError>;

    /// Lists the running tasks of all members, in one call.
    async fn read_running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<PveTask>, PortError>;

    /// Requests a migration and returns its task ID. Success means that it was accepted, not that it has finished.
    ///
    /// # Errors
    /// After [`PortError::TooSlow`], the migration may have started anyway.
    async fn migrate(&self, order: &MigrationRequest) -> Result<Upid, PortError>;

    /// Cancels a task that pitlane started, on a best-effort basis. The next observation shows what it left behind.
    async fn cancel_task(&self, on: &NodeName, task: &Upid, avoid: &NodeName) -> Result<(), PortError>;

    /// Reads the first and last lines of a finished task's log. It is used only to measure migration speeds.
    async fn read_task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, PortError>;

    /// Starts a stopped guest or resumes a paused one. Success only means that the request was accepted.
    async fn start_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError>;

    /// Asks a running guest to shut down, never by force. Success only means that the request was accepted.
    async fn shut_down_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError>;
}

/// The parameters of one migration request to Proxmox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationRequest {
    pub guest: GuestId,
    pub kind: GuestKind,
    pub from: NodeName,
    pub to: NodeName,
    pub how: MoveMethod,
    /// The node under maintenance, through which the request must not be sent.
    pub avoid: NodeName,
}

/// The root helper on the members, which does what Proxmox's API cannot.
#[async_trait]
pub trait HelperPort: Send + Sync {
    /// Reads the helper's status from a member that is not in `avoid`.
    async fn read_helper_status(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView>;
    async fn set_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), PortError>;
    async fn set_noout(&self, host: &HostName, to: OnOff, avoid: &NodeName) -> Result<(), PortError>;
    async fn fail_mgr(&self, mgr: &str, avoid: &NodeName) -> Result<(), PortError>;
    /// Reads the node's software state from the node itself, with the separate key for rounds.
    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError>;
    /// Starts a job. Success only means that it was accepted. The node runs each ID only once.
    async fn begin_job(&self, node: &NodeName, id: &str, job: &HelperJob) -> Result<(), PortError>;
}

/// Ceph, accessed through its own client with a restricted key.
#[async_trait]
pub trait CephPort: Send + Sync {
    /// Observes Ceph. The monitors' quorum is read first, in the same poll as everything else.
    async fn observe_ceph(&self) -> Seen<CephView>;
    /// Asks `osd ok-to-stop` for all OSDs of the host together, as listed in the OSD tree.
    async fn check_host_ok_to_stop(&self, host: &HostName, view: &CephView) -> Seen<OkToStop>;
    /// Asks `osd ok-to-stop` for exactly these OSDs together. An OSD that is not in the tree is refused here, because
    /// Ceph would approve it.
    async fn check_osds_ok_to_stop(&self, osds: &BTreeSet<OsdId>, view: &CephView) -> Seen<OkToStop>;
    async fn set_noout(&self, host: &HostName, to: OnOff) -> Result<(), PortError>;
    async fn fail_mgr(&self, mgr: &str) -> Result<(), PortError>;
}

/// Reads the actual state of a part, independently of alerts.
#[async_trait]
pub trait SensorPort: Send + Sync {
    async fn read_sensor(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<SensorReading>;
}

/// Alertmanager's API for current alerts and silences.
#[async_trait]
pub trait AlarmPort: Send + Sync {
    /// Lists the alerts of all instances, including silenced and inhibited ones, and the instances that did not answer.
    /// The loop compares successive polls. The result is unknown only if no instance answered.
    async fn poll_alerts(&self) -> Seen<AlarmsView>;

    /// Lists the silences with a pitlane mark, of all clusters. One answering instance suffices, because instances
    /// share their silences.
    async fn list_silences(&self) -> Seen<SilencesView>;

    /// Makes pitlane's silence end at `until`, creating it if needed. An existing one is looked up first, so the call
    /// is idempotent.
    ///
    /// # Errors
    /// After [`PortError::TooSlow`], the silence may have been set anyway.
    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError>;

    /// Ends pitlane's silences that have this mark or ID. A silence that a person edited is left alone.
    async fn end_silence(&self, which: &SilenceSelector) -> Result<(), PortError>;
}

/// Selects which of pitlane's silences to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SilenceSelector {
    Mark(SilenceMark),
    Id(String),
}

/// The machines' management controllers (Redfish, IPMI). A node without a configured BMC yields
/// [`PortError::NotConfigured`]; a BMC that does not answer yields an unknown reading.
#[async_trait]
pub trait BmcPort: Send + Sync {
    /// The most recent reading of power and locate LEDs, never from before the last [`BmcPort::set_locate_led`].
    async fn observe_bmc(&self, node: &NodeName) -> Seen<BmcView>;
    /// The most recent list of the parts that the BMC knows. A slow BMC takes minutes, so the list is read in the
    /// background and this yields [`PortError::NotYet`] until the first one is complete. The list names the kinds of
    /// part that could not be read.
    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory>;
    /// Switches a locate LED. Only a later observation confirms the result.
    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, to: OnOff) -> Result<(), PortError>;
}

/// A ticket system. Every change carries its step's ID, which makes it idempotent.
#[async_trait]
pub trait TicketPort: Send + Sync {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError>;
    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError>;
    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError>;
    /// Closes the case's work order. This succeeds if none was ever created.
    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError>;
    /// Tells the adapter that this ticket was opened for the case, perhaps by an earlier process. It is called before
    /// each observation, so that a ticket which the system does not show is not mistaken for one that never existed.
    async fn register_known_ticket(&self, _case: CaseId, _ticket: &TicketRef) {}
    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView>;
}

/// Receives alert deliveries. It is implemented by a cluster's store, and by the router for several clusters.
#[async_trait]
pub trait AlertInbox: Send + Sync {
    /// See [`StorePort::ingest_alerts`].
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError>;

    /// See [`StorePort::save_unreadable`].
    async fn save_unreadable(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError>;
}

#[async_trait]
impl<S: StorePort + ?Sized> AlertInbox for S {
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        StorePort::ingest_alerts(self, episodes).await
    }

    async fn save_unreadable(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        StorePort::save_unreadable(self, body, why, at).await
    }
}

/// pitlane's persistent state. It has one writer, and every commit is atomic.
#[async_trait]
pub trait StorePort: Send + Sync {
    async fn load_state(&self) -> Result<StoredState, PortError>;

    /// Like [`StorePort::load_state`], but it prunes no old data and also succeeds while the store rejects writes.
    async fn load_state_read_only(&self) -> Result<StoredState, PortError> {
        self.load_state().await
    }

    /// A counter that changes with every write by any process and is durable when returned. While it is unchanged,
    /// [`StorePort::load_state`] and [`StorePort::load_episodes`] return the same data, except for what expires.
    /// Returns `None` if this store has no such counter.
    ///
    /// # Errors
    /// Fails like [`StorePort::load_state`] if the store rejects writes.
    async fn write_counter(&self) -> Result<Option<u64>, PortError> {
        Ok(None)
    }

    /// Loads the episodes that are still firing or ended after `since`.
    async fn load_episodes(&self, since: Time) -> Result<AlertEpisodes, PortError>;

    /// Stores cases (with compare-and-swap on the revision), journal entries, planned steps, replies and the pause in
    /// one transaction.
    ///
    /// # Errors
    /// [`CommitError::Conflict`] means that another process committed first. The caller must load, observe and decide
    /// again.
    async fn commit(&self, decision: &TurnDecision, at: Time) -> Result<(), CommitError>;

    async fn record_step_outcome(&self, step: &StepId, at: Time, outcome: &StepOutcome) -> Result<(), PortError>;

    /// Stores delivered alerts durably. Within an episode, only the change from firing to resolved is applied.
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError>;

    /// Durably applies a poll of Alertmanager. The `listed` alerts are merged by [`AlertEpisode::merge_listing`], and
    /// the `gone` episodes end at `at` unless they already have an end.
    async fn sync_active_alerts(
        &self,
        listed: Vec<ListedAlert>,
        gone: Vec<EpisodeKey>,
        at: Time,
    ) -> Result<IngestCounts, PortError>;

    /// Durably stores a delivery that could not be parsed, for later inspection.
    async fn save_unreadable(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError>;

    /// Stores measured migrations, once per task, and keeps the newest [`MEASURED_MAX`].
    async fn save_measurements(&self, measured: Vec<MeasuredMigration>) -> Result<(), PortError>;

    /// Loads the stored measurements, oldest first.
    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError>;

    /// Stores a request durably. A request with a known ID is ignored.
    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError>;

    /// The reply to a request, or `None` if it is not decided yet.
    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError>;
}

/// The queue of notices that are stored but not yet delivered.
#[async_trait]
pub trait NoticeOutbox: Send + Sync {
    /// Lists at most a thousand undelivered notices, oldest first.
    async fn list_undelivered(&self) -> Result<Vec<UndeliveredNotice>, PortError>;

    /// Durably records the result of one delivery attempt.
    async fn record_delivery(
        &self,
        id: &NoticeId,
        channel: &ChannelName,
        at: Time,
        sent: &Result<(), PortError>,
    ) -> Result<(), PortError>;
}

/// The slots of the budgets that several clusters share.
#[async_trait]
pub trait SharedBudgetPort: Send + Sync {
    /// Lists the occupied slots of all clusters.
    async fn list_slots(&self) -> Result<Vec<BudgetSlot>, PortError>;

    /// Durably claims a slot if fewer than `max` other nodes hold one in its budget. Claiming a held slot again
    /// succeeds and keeps its original time. Concurrent claims never exceed `max`.
    async fn claim_slot(&self, place: &BudgetSlot, max: u32) -> Result<SlotClaimResult, PortError>;

    /// Releases this node's slot. Releasing a slot that is not held succeeds.
    async fn release_slot(&self, place: &BudgetSlot) -> Result<(), PortError>;
}

/// A channel for notices. The notice's ID is the idempotency key, so a repeated send has no effect if the receiver
/// supports that.
#[async_trait]
pub trait Notifier: Send + Sync {
    /// # Errors
    /// After [`PortError::TooSlow`], the notice may have arrived anyway.
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError>;

    /// Sends a test notice. Unlike a normal send, this fails if any one of several recipients is rejected.
    ///
    /// # Errors
    /// See [`Notifier::send_notice`].
    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.send_notice(notice).await
    }
}

/// The result of claiming a slot in a shared budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlotClaimResult {
    Granted,
    /// Other nodes hold all slots of the budget.
    Full,
}

/// How many episodes of a delivery were new, resolved or already known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct IngestCounts {
    pub new: usize,
    pub resolved: usize,
    pub known: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitError {
    #[error("somebody else decided meanwhile")]
    Conflict,
    #[error("{0}")]
    Store(PortError),
}

/// Read access to the store for the front ends.
#[async_trait]
pub trait ArchivePort: Send + Sync {
    /// Lists cases, open before closed ones and newest first.
    async fn list_cases(&self, limit: usize) -> Result<Vec<pitlane_model::case::Case>, PortError>;
    async fn find_case(&self, id: CaseId) -> Result<Option<pitlane_model::case::Case>, PortError>;
    /// Reads the journal entries after sequence number `after`, oldest first, of one case or, with `None`, of all.
    async fn read_journal(&self, case: Option<CaseId>, after: u64, limit: usize)
    -> Result<Vec<(u64, Note)>, PortError>;
    /// The sequence number of the journal's last entry, or 0 if it is empty.
    async fn last_journal_sequence(&self) -> Result<u64, PortError>;
    async fn read_attempt_log(
        &self,
        case: CaseId,
    ) -> Result<BTreeMap<StepId, pitlane_model::step::StepAttempt>, PortError>;
    /// The number of unreadable deliveries, and the newest of them.
    async fn list_unreadable(&self, newest: usize) -> Result<pitlane_model::views::UnreadableDeliveries, PortError>;
}

/// The configuration of a running service. Front ends can request a reload but never read the files themselves.
#[async_trait]
pub trait ConfigPort: Send + Sync {
    /// Reads all files again. An invalid configuration changes nothing; a valid one applies from the next turn.
    async fn reload_config(&self) -> pitlane_model::views::ActiveConfig;
    fn active_config(&self) -> pitlane_model::views::ActiveConfig;
}

/// Queries that observe the cluster on request and never change it.
#[async_trait]
pub trait LiveQueries: Send + Sync {
    /// Computes a fresh verdict and plan within 15 s. Failed reads appear in the verdict; an error means that there is
    /// no verdict.
    async fn assess_node(&self, node: &NodeName) -> Result<pitlane_model::views::VerdictWithPlan, PortError>;

    /// Builds the recovery view from the stored recovery info. Only a node's plan reads the cluster, and it is shown
    /// even if that read fails.
    async fn query_recovery(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError>;

    /// Plans a round, which takes some seconds for every few nodes. The inner error says what is wrong with the file.
    async fn plan_round(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError>;
}

/// The source of the current time. Stories provide their own.
pub trait Clock: Send + Sync {
    fn now(&self) -> Time;

    /// The time for which this clock has run, by a monotonic count. If `now` advances differently, the clock was set.
    fn monotonic_elapsed(&self) -> Duration {
        static STARTED_AT: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
        STARTED_AT.get_or_init(std::time::Instant::now).elapsed()
    }

    /// The correction behind this clock; `None` if the clock is trusted as it is.
    fn as_corrected(&self) -> Option<&CorrectedClock> {
        None
    }
}

/// Receives the loop's metrics. Explanations for people belong in the journal.
pub trait LoopMetrics: Send + Sync {
    fn record_turn_start(&self) {}
    /// Called by the loop every few seconds while it waits for the next turn, to show that it is alive.
    fn record_idle_tick(&self) {}
    fn record_turn(&self, took: Duration, snapshot: &pitlane_model::views::TurnSnapshot);
    fn record_read(&self, source: pitlane_model::wait::Source, outcome: Result<(), &PortError>);
    fn record_step(&self, action: &pitlane_model::step::StepAction, outcome: &StepOutcome);
}
