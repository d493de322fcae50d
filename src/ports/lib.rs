//! What the loop needs from outside. An adapter implements one of these; the simulated cluster implements all.
//!
//! Every call ends: adapters keep their own deadlines, the loop keeps one above them. An error here is a [`Trouble`]:
//! what a person needs to know, without the library that it came from.

mod clock;
mod customers;
mod leases;
mod news;
mod random;
mod records;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
pub use clock::CorrectedClock;
pub use customers::{CustomerChannel, Customers, Mailing};
pub use leases::{Fence, FileLock, Lease, LeaseCheck, LeaseHolder, Leases, NoLease, Renewed, Wakes};
use pitlane_model::alert::{Episode, EpisodeKey, Episodes, Listed};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId, HostName, NodeName, OsdId, RequestId, TicketRef, Upid};
use pitlane_model::note::Note;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, Undelivered};
use pitlane_model::observed::layout::{Addresses, ClusterLayout};
use pitlane_model::observed::software::Software;
use pitlane_model::observed::{
    AlarmsView, BackupJob, BmcView, CephView, Guest, GuestKind, GuestSetup, HaRules, HelperView, Inventory,
    LocateTarget, OkToStop, PveView, Reading, Replica, Survey, Task, TaskLog, WorkOrderView,
};
use pitlane_model::plan::How;
use pitlane_model::rates::Measured;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::request::{Reply, Request};
use pitlane_model::round::{Job, Round, RoundFile};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::shared::Place;
use pitlane_model::silence::{Silence, SilenceMark, SilencesView};
use pitlane_model::state::{Decision, State};
use pitlane_model::step::{Outcome, StepId, Switch, WorkOrder};
use pitlane_model::time::Time;
pub use random::random_hex;
pub use records::Records;

/// Proxmox VE, through its HTTP API.
#[async_trait]
pub trait Pve: Send + Sync {
    /// One look. `nodes`: to be read in full. `guests`: to be read in full wherever they are. `avoid`: nodes under
    /// maintenance, never to be asked through. With no nodes at most four calls are made. Parts that could not be
    /// read say so; the call never fails.
    async fn look(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView;

    /// Members that are known and never asked, with the reason: for people.
    fn not_asked(&self) -> BTreeMap<NodeName, String> {
        BTreeMap::new()
    }

    /// Seconds by which each member that answers in time is ahead of our clock. One call each, to a few members.
    async fn clocks_ahead(&self, avoid: &BTreeSet<NodeName>, within: Duration) -> Vec<i64>;

    /// What the members with a pinned certificate showed last. Does not wait, and makes no API call.
    fn certificate_pins(&self) -> BTreeMap<NodeName, PinState> {
        BTreeMap::new()
    }

    /// Disks, network cards, memory and processors of a node, as its running system sees them. Slow; ask seldom.
    /// `avoid`: nodes never to be asked through.
    async fn inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<Inventory>;

    /// What only a judgement of the node needs: backups, replication, processors. Slow; ask seldom. Parts that could
    /// not be read say so; the call never fails. `avoid`: nodes never to be asked through.
    async fn survey(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey;

    /// The same, but each list of backups may take as long as Proxmox waits for it. Never within a turn.
    async fn survey_patiently(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey;

    /// For a guest's will, in one call.
    async fn guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, Trouble>;

    /// The jobs of this node's guests, in one call.
    async fn replication(&self, node: &NodeName, avoid: &BTreeSet<NodeName>)
    -> Result<Vec<Replica>, Trouble>;

    /// The storages that this node cannot use, as it finds at this moment.
    async fn storages_down(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, Trouble>;

    async fn ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<HaRules, Trouble>;

    async fn backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, Trouble>;

    /// The configuration of the storages and of corosync, in three calls.
    async fn layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, Trouble>;

    /// The addresses of the node's network interfaces, in one call.
    async fn interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Addresses, Trouble>;

    /// Guests whose migrations run on this node now, in one cheap call: what wakes the loop between two looks.
    async fn moves_running(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<GuestId>, Trouble>;

    /// The tasks that run on any member, in one call.
    async fn running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<Task>, Trouble>;

    /// Asks for a migration. The answer is the task's id; that it was accepted, not that it happened.
    ///
    /// # Errors
    /// [`Trouble::TooSlow`]: it may have begun all the same.
    async fn migrate(&self, order: &Migration) -> Result<Upid, Trouble>;

    /// Cancels a task of ours. Best effort; what it left behind is seen by the next look.
    async fn cancel(&self, on: &NodeName, task: &Upid, avoid: &NodeName) -> Result<(), Trouble>;

    /// The log of a task that has ended: its first and its last lines. For learning only.
    async fn task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, Trouble>;

    /// Starts a stopped guest, or resumes a paused one. Accepted, not done: look.
    async fn start(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble>;

    /// Asks a running guest to shut down, never by force. Accepted, not done: look.
    async fn shutdown(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble>;
}

/// One guest's move, as Proxmox is asked for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Migration {
    pub guest: GuestId,
    pub kind: GuestKind,
    pub from: NodeName,
    pub to: NodeName,
    pub how: How,
    /// Never to be asked through: the node under maintenance.
    pub avoid: NodeName,
}

/// The root helper on the members: what Proxmox's API cannot do.
#[async_trait]
pub trait Helper: Send + Sync {
    /// Asks a member other than those in `avoid`.
    async fn show(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView>;
    async fn maintenance(&self, node: &NodeName, to: Switch) -> Result<(), Trouble>;
    async fn noout(&self, host: &HostName, to: Switch, avoid: &NodeName) -> Result<(), Trouble>;
    async fn fail_mgr(&self, mgr: &str, avoid: &NodeName) -> Result<(), Trouble>;
    /// For rounds, with a key of their own: asks the node itself.
    async fn software(&self, node: &NodeName) -> Result<Software, Trouble>;
    /// Accepted, not done: look. The node runs each id once.
    async fn begin_job(&self, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble>;
}

/// Ceph, through its own client with a narrow key.
#[async_trait]
pub trait Ceph: Send + Sync {
    /// Quorum first, in the same round as everything else.
    async fn look(&self) -> Seen<CephView>;
    /// One joint question for all OSDs of the host, resolved from the tree.
    async fn ok_to_stop(&self, host: &HostName, view: &CephView) -> Seen<OkToStop>;
    /// One joint question for exactly these OSDs. One that the tree does not show is refused: Ceph says yes to it.
    async fn may_stop(&self, osds: &BTreeSet<OsdId>, view: &CephView) -> Seen<OkToStop>;
    async fn noout(&self, host: &HostName, to: Switch) -> Result<(), Trouble>;
    async fn fail_mgr(&self, mgr: &str) -> Result<(), Trouble>;
}

/// Where the truth about a part can be read.
#[async_trait]
pub trait Sensors: Send + Sync {
    async fn read(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<Reading>;
}

/// Alertmanager, asked what fires at this moment.
#[async_trait]
pub trait Alarms: Send + Sync {
    /// The union of all members, silenced and inhibited alerts included. What they list, who did not answer, nothing
    /// else: following one poll with another is the loop's. Unknown only where no member answered.
    async fn poll(&self) -> Seen<AlarmsView>;

    /// Everything with a mark of pitlane's, of all clusters. What is gossiped is known from one member that answers.
    async fn silences(&self) -> Seen<SilencesView>;

    /// Makes ours end at `until`: the one that is there, or else a new one. It is looked for first, so that doing it
    /// twice sets one.
    ///
    /// # Errors
    /// [`Trouble::TooSlow`]: it may be set all the same.
    async fn silence(&self, silence: &Silence, until: Time) -> Result<(), Trouble>;

    /// Ends ours now: all with this mark, or of all of them the one with this id. One that a person changed stays.
    async fn end_silence(&self, which: &EndSilence) -> Result<(), Trouble>;
}

/// Which silence of ours is to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EndSilence {
    Of(SilenceMark),
    Id(String),
}

/// The machines' management controllers (Redfish, IPMI). A node without a configured one is
/// [`Trouble::NotConfigured`]; one that does not answer is unknown.
#[async_trait]
pub trait Bmc: Send + Sync {
    /// Power and locate LEDs, as they were last read, and never from before the last [`Bmc::locate`].
    async fn look(&self, node: &NodeName) -> Seen<BmcView>;
    /// Every part that the controller lists, as it was last read. A slow controller takes minutes, so it is read in the
    /// background: [`Trouble::NotYet`] until the first list is there. What it cannot read is named in the list.
    async fn inventory(&self, node: &NodeName) -> Seen<Inventory>;
    /// Asked, not seen: look.
    async fn locate(&self, node: &NodeName, target: &LocateTarget, to: Switch) -> Result<(), Trouble>;
}

/// A ticket system. Every call carries the step's id; doing one twice is doing it once.
#[async_trait]
pub trait Tickets: Send + Sync {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble>;
    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble>;
    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble>;
    /// One that was never written is closed.
    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble>;
    /// What the case's record says: this ticket was opened, perhaps by an earlier process. Called before each look, so that a
    /// system that does not show the ticket is not taken for one that never had it.
    async fn remember(&self, _case: CaseId, _ticket: &TicketRef) {}
    async fn look(&self, case: CaseId) -> Seen<WorkOrderView>;
}

/// Receives deliveries of alerts: the store of a cluster, or the sorter for several clusters.
#[async_trait]
pub trait Inbox: Send + Sync {
    /// As [`Store::ingest`].
    async fn ingest(&self, episodes: Vec<Episode>) -> Result<Ingested, Trouble>;

    /// As [`Store::poison`].
    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble>;
}

#[async_trait]
impl<S: Store + ?Sized> Inbox for S {
    async fn ingest(&self, episodes: Vec<Episode>) -> Result<Ingested, Trouble> {
        Store::ingest(self, episodes).await
    }

    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble> {
        Store::poison(self, body, why, at).await
    }
}

/// What is remembered. One writer; a commit is all or nothing.
#[async_trait]
pub trait Store: Send + Sync {
    async fn load(&self) -> Result<State, Trouble>;

    /// As [`Store::load`], but it deletes nothing that is old, and succeeds while the store takes no writes.
    async fn snapshot(&self) -> Result<State, Trouble> {
        self.load().await
    }

    /// A number that changes with every write by any process, and is durable when it is returned. While it is the same,
    /// [`Store::load`] and [`Store::episodes`] say the same, but for what is forgotten with time. `None`: this store does not count.
    ///
    /// # Errors
    /// As [`Store::load`]: the store does not take writes.
    async fn written(&self) -> Result<Option<u64>, Trouble> {
        Ok(None)
    }

    /// Episodes that still fire, and those that ended after `since`.
    async fn episodes(&self, since: Time) -> Result<Episodes, Trouble>;

    /// Cases (compare-and-swap on the revision), notes, planned steps, replies and pause: in one transaction.
    ///
    /// # Errors
    /// [`Uncommitted::Conflict`]: another process decided meanwhile; load, look and decide again.
    async fn commit(&self, decision: &Decision, at: Time) -> Result<(), Uncommitted>;

    /// What became of a step.
    async fn record(&self, step: &StepId, at: Time, outcome: &Outcome) -> Result<(), Trouble>;

    /// Durable when it returns. Within an episode only firing → resolved is kept.
    async fn ingest(&self, episodes: Vec<Episode>) -> Result<Ingested, Trouble>;

    /// The level: `listed` fires, as [`Episode::level`] has it; `gone` ended at `at`, if no end is known yet.
    /// Durable when it returns.
    async fn level(&self, listed: Vec<Listed>, gone: Vec<EpisodeKey>, at: Time) -> Result<Ingested, Trouble>;

    /// A delivery that we could not read, kept for people. Durable when it returns.
    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble>;

    /// Keeps measurements, each task once; the newest [`MEASURED_MAX`] of them.
    async fn learn(&self, measured: Vec<Measured>) -> Result<(), Trouble>;

    /// What is kept of them, oldest first.
    async fn learned(&self) -> Result<Vec<Measured>, Trouble>;

    /// Durable when it returns; the same id twice is one request.
    async fn request(&self, request: &Request) -> Result<(), Trouble>;

    /// What became of a request; `None` while it is not decided.
    async fn reply(&self, id: &RequestId) -> Result<Option<Reply>, Trouble>;
}

/// Notices that are written and not yet delivered.
#[async_trait]
pub trait Outbox: Send + Sync {
    /// Oldest first; a thousand at most.
    async fn undelivered(&self) -> Result<Vec<Undelivered>, Trouble>;

    /// What became of one try. Durable when it returns.
    async fn delivered(
        &self,
        id: &NoticeId,
        channel: &ChannelName,
        at: Time,
        sent: &Result<(), Trouble>,
    ) -> Result<(), Trouble>;
}

/// What clusters share: the places in the budgets that count over several of them.
#[async_trait]
pub trait Fleet: Send + Sync {
    /// Every place that is taken, of every cluster.
    async fn places(&self) -> Result<Vec<Place>, Trouble>;

    /// Takes a place, if fewer than `max` other nodes have one in its budget. Taking one's own again is granted, and keeps when
    /// it was taken. Durable when it returns; of several at the same time no more than `max` are granted.
    async fn claim(&self, place: &Place, max: u32) -> Result<Claimed, Trouble>;

    /// Gives the place of this node back. One that is not there was given back already.
    async fn release(&self, place: &Place) -> Result<(), Trouble>;
}

/// A way to people. The notice's id is the idempotency key: sending twice is sending once, as far as the other side can.
#[async_trait]
pub trait Notifier: Send + Sync {
    /// # Errors
    /// [`Trouble::TooSlow`]: it may have arrived all the same.
    async fn send(&self, notice: &Notice) -> Result<(), Trouble>;

    /// For a person who tests: here it is a failure if any of several recipients did not get it.
    ///
    /// # Errors
    /// As [`Notifier::send`].
    async fn try_out(&self, notice: &Notice) -> Result<(), Trouble> {
        self.send(notice).await
    }
}

/// What became of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claimed {
    Granted,
    /// So many others have one.
    Full,
}

/// What a delivery changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ingested {
    pub new: usize,
    pub resolved: usize,
    pub known: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Uncommitted {
    #[error("somebody else decided meanwhile")]
    Conflict,
    #[error("{0}")]
    Trouble(Trouble),
}

/// What the faces read from the store.
#[async_trait]
pub trait Archive: Send + Sync {
    /// Newest first, open ones before closed ones.
    async fn cases(&self, limit: usize) -> Result<Vec<pitlane_model::case::Case>, Trouble>;
    async fn case(&self, id: CaseId) -> Result<Option<pitlane_model::case::Case>, Trouble>;
    /// A case's story (`None`: everything), oldest first, after the given sequence number.
    async fn journal(
        &self,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Note)>, Trouble>;
    /// The sequence number of the journal's last entry; 0: it has none.
    async fn newest_entry(&self) -> Result<u64, Trouble>;
    async fn ledger(&self, case: CaseId) -> Result<BTreeMap<StepId, pitlane_model::step::Attempt>, Trouble>;
    /// How many deliveries were unreadable, and the newest of them.
    async fn unreadable(&self, newest: usize) -> Result<pitlane_model::shown::Unreadable, Trouble>;
}

/// The configuration of a running service, for faces: they ask for it to be read again, they never read it.
#[async_trait]
pub trait Configuration: Send + Sync {
    /// Reads all files again. What is wrong changes nothing; what is right counts from the next turn on.
    async fn reload(&self) -> pitlane_model::shown::InForce;
    fn in_force(&self) -> pitlane_model::shown::InForce;
}

/// A fresh judgement on request: the loop looks and judges, and touches nothing.
#[async_trait]
pub trait Looker: Send + Sync {
    /// Ends within 15 s. What could not be seen is in the verdict; an error means that there is none.
    async fn judge(&self, node: &NodeName) -> Result<pitlane_model::shown::Judged, Trouble>;

    /// From the stored wills. Only a node's plan looks at the cluster, and is shown also if that fails.
    async fn recovery(&self, query: &RecoveryQuery) -> Result<RecoveryView, Trouble>;

    /// Takes some seconds for every few nodes. The inner error: what is wrong with the file.
    async fn plan_round(&self, file: &RoundFile) -> Result<Result<Round, String>, Trouble>;
}

/// What time it is. Stories bring their own.
pub trait Clock: Send + Sync {
    fn now(&self) -> Time;

    /// How long this clock has run, by a count that cannot be set: what `now` differs from it by, it was set.
    fn ran(&self) -> Duration {
        static BEGAN: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
        BEGAN.get_or_init(std::time::Instant::now).elapsed()
    }

    /// `None`: this clock is believed as it is.
    fn corrected(&self) -> Option<&CorrectedClock> {
        None
    }
}

/// Where the loop counts. Numbers are for machines; people read the journal.
pub trait Meter: Send + Sync {
    /// A turn begins.
    fn begins(&self) {}
    /// The loop is alive and waits for its next turn: called every few seconds, by the loop itself.
    fn waits(&self) {}
    fn turn(&self, took: Duration, shown: &pitlane_model::shown::Shown);
    fn look(&self, source: pitlane_model::wait::Source, outcome: Result<(), &Trouble>);
    fn step(&self, action: &pitlane_model::step::Action, outcome: &Outcome);
}
