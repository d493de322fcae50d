//! Death at a chosen boundary: before and after every commit, before and after every effect.
//!
//! The process "dies" by never going on: the turn's future is dropped where it stands, and a new loop begins with
//! nothing but what was stored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane::model::alert::{Episode, EpisodeKey, Episodes, Listed};
use pitlane::model::fault::FaultKey;
use pitlane::model::ids::{CaseId, GuestId, HostName, NodeName, RequestId, TicketRef, Upid};
use pitlane::model::notice::Notice;
use pitlane::model::observed::layout::{Addresses, ClusterLayout};
use pitlane::model::observed::software::Software;
use pitlane::model::observed::{
    AlarmsView, BackupJob, BmcView, CephView, Guest, GuestKind, GuestSetup, HelperView, Inventory,
    LocateTarget, OkToStop, PveView, Reading, Replica, Survey, Task, TaskLog, WorkOrderView,
};
use pitlane::model::rates::Measured;
use pitlane::model::record::{RecordWrite, Select};
use pitlane::model::request::{Reply, Request};
use pitlane::model::round::Job;
use pitlane::model::rules::SensorQuery;
use pitlane::model::seen::{Seen, Trouble};
use pitlane::model::silence::{Silence, SilencesView};
use pitlane::model::state::{Decision, State};
use pitlane::model::step::{Outcome, StepId, Switch, WorkOrder};
use pitlane::model::time::Time;
use pitlane::ports::{
    Alarms, Bmc, Ceph, EndSilence, Helper, Ingested, Migration, Notifier, Pve, Records, Sensors, Store,
    Tickets, Uncommitted,
};
use pitlane::sim::SimulatedPorts;
use tokio::sync::Notify;

use crate::stories::kept::Kept;

/// Counts boundaries, and strikes at the chosen ones.
#[derive(Debug, Default)]
pub struct Scythe {
    passed: AtomicUsize,
    strikes: BTreeSet<usize>,
    fell: Notify,
    /// Seconds that pass while a decision is written down: a disk that hangs, or a machine that was suspended.
    pub stall: AtomicU64,
    /// Steps that are recorded to have opened a ticket, over all lives.
    opened: Mutex<BTreeMap<StepId, TicketRef>>,
}

impl Scythe {
    pub fn idle() -> Arc<Self> {
        Arc::default()
    }

    /// Strikes at these boundaries, counted from 0 over all lives.
    pub fn at(strikes: impl IntoIterator<Item = usize>) -> Arc<Self> {
        Arc::new(Self { strikes: strikes.into_iter().collect(), ..Self::default() })
    }

    pub fn deaths(&self) -> usize {
        self.strikes.len()
    }

    /// How many boundaries were passed so far.
    pub fn passed(&self) -> usize {
        self.passed.load(Ordering::SeqCst)
    }

    /// Ends when the process has died.
    pub async fn fell(&self) {
        self.fell.notified().await;
    }

    async fn pass(&self) {
        let boundary = self.passed.fetch_add(1, Ordering::SeqCst);
        if self.strikes.contains(&boundary) {
            self.fell.notify_one();
            std::future::pending::<()>().await;
        }
    }
}

/// All ports, with boundaries around whatever changes something.
pub struct Deadly {
    ports: SimulatedPorts,
    store: Arc<Kept>,
    scythe: Arc<Scythe>,
    /// In this life.
    remembered: Mutex<BTreeMap<CaseId, TicketRef>>,
}

impl Deadly {
    pub fn new(ports: SimulatedPorts, store: Arc<Kept>, scythe: Arc<Scythe>) -> Self {
        Self { ports, store, scythe, remembered: Mutex::default() }
    }

    pub async fn around<T>(&self, effect: impl Future<Output = T>) -> T {
        self.scythe.pass().await;
        let done = effect.await;
        self.scythe.pass().await;
        done
    }
}

#[async_trait]
impl Pve for Deadly {
    async fn look(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView {
        Pve::look(&self.ports, nodes, guests, avoid).await
    }

    async fn clocks_ahead(&self, avoid: &BTreeSet<NodeName>, within: std::time::Duration) -> Vec<i64> {
        self.ports.clocks_ahead(avoid, within).await
    }

    async fn inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<Inventory> {
        Pve::inventory(&self.ports, node, avoid).await
    }

    async fn survey(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey {
        Pve::survey(&self.ports, node, avoid).await
    }

    async fn survey_patiently(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey {
        self.ports.survey_patiently(node, avoid).await
    }

    async fn guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, Trouble> {
        self.ports.guest_setup(id, guest, avoid).await
    }

    async fn replication(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<Replica>, Trouble> {
        self.ports.replication(node, avoid).await
    }

    async fn storages_down(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, Trouble> {
        self.ports.storages_down(node, avoid).await
    }

    async fn ha_rules(
        &self,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<pitlane::model::observed::HaRules, Trouble> {
        self.ports.ha_rules(avoid).await
    }

    async fn backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, Trouble> {
        self.ports.backup_jobs(avoid).await
    }

    async fn layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, Trouble> {
        self.ports.layout(avoid).await
    }

    async fn interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Addresses, Trouble> {
        self.ports.interface_addresses(node, avoid).await
    }

    async fn moves_running(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<GuestId>, Trouble> {
        self.ports.moves_running(node, avoid).await
    }

    async fn running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<Task>, Trouble> {
        self.ports.running_tasks(avoid).await
    }

    async fn migrate(&self, order: &Migration) -> Result<Upid, Trouble> {
        self.around(self.ports.migrate(order)).await
    }

    async fn cancel(&self, on: &NodeName, task: &Upid, avoid: &NodeName) -> Result<(), Trouble> {
        self.around(self.ports.cancel(on, task, avoid)).await
    }

    async fn task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, Trouble> {
        self.ports.task_log(task, avoid).await
    }

    async fn start(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble> {
        self.around(self.ports.start(guest, kind, on, avoid)).await
    }

    async fn shutdown(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble> {
        self.around(self.ports.shutdown(guest, kind, on, avoid)).await
    }
}

#[async_trait]
impl Helper for Deadly {
    async fn show(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        self.ports.show(avoid).await
    }

    async fn software(&self, node: &NodeName) -> Result<Software, Trouble> {
        self.ports.software(node).await
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble> {
        self.around(self.ports.begin_job(node, id, job)).await
    }

    async fn maintenance(&self, node: &NodeName, to: Switch) -> Result<(), Trouble> {
        self.around(self.ports.maintenance(node, to)).await
    }

    async fn noout(&self, host: &HostName, to: Switch, avoid: &NodeName) -> Result<(), Trouble> {
        self.around(Helper::noout(&self.ports, host, to, avoid)).await
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &NodeName) -> Result<(), Trouble> {
        self.around(Helper::fail_mgr(&self.ports, mgr, avoid)).await
    }
}

#[async_trait]
impl Ceph for Deadly {
    async fn may_stop(&self, osds: &BTreeSet<pitlane::model::ids::OsdId>, view: &CephView) -> Seen<OkToStop> {
        Ceph::may_stop(&self.ports, osds, view).await
    }

    async fn look(&self) -> Seen<CephView> {
        Ceph::look(&self.ports).await
    }

    async fn ok_to_stop(&self, host: &HostName, view: &CephView) -> Seen<OkToStop> {
        self.ports.ok_to_stop(host, view).await
    }

    async fn noout(&self, host: &HostName, to: Switch) -> Result<(), Trouble> {
        self.around(Ceph::noout(&self.ports, host, to)).await
    }

    async fn fail_mgr(&self, mgr: &str) -> Result<(), Trouble> {
        self.around(Ceph::fail_mgr(&self.ports, mgr)).await
    }
}

#[async_trait]
impl Sensors for Deadly {
    async fn read(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<Reading> {
        self.ports.read(fault, query).await
    }
}

#[async_trait]
impl Alarms for Deadly {
    async fn poll(&self) -> Seen<AlarmsView> {
        self.ports.poll().await
    }

    async fn silences(&self) -> Seen<SilencesView> {
        self.ports.silences().await
    }

    async fn silence(&self, silence: &Silence, until: Time) -> Result<(), Trouble> {
        self.around(self.ports.silence(silence, until)).await
    }

    async fn end_silence(&self, which: &EndSilence) -> Result<(), Trouble> {
        self.around(self.ports.end_silence(which)).await
    }
}

#[async_trait]
impl Bmc for Deadly {
    async fn look(&self, node: &NodeName) -> Seen<BmcView> {
        Bmc::look(&self.ports, node).await
    }

    async fn inventory(&self, node: &NodeName) -> Seen<Inventory> {
        Bmc::inventory(&self.ports, node).await
    }

    async fn locate(&self, node: &NodeName, target: &LocateTarget, to: Switch) -> Result<(), Trouble> {
        self.around(self.ports.locate(node, target, to)).await
    }
}

#[async_trait]
impl Tickets for Deadly {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        self.around(self.ports.open(key, case, order)).await
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.around(self.ports.reopen(key, case, text)).await
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.around(self.ports.comment(key, case, text)).await
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.around(self.ports.close(key, case, text)).await
    }

    async fn remember(&self, case: CaseId, ticket: &TicketRef) {
        self.remembered.lock().expect("unhurt").insert(case, ticket.clone());
    }

    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        let opened =
            self.scythe.opened.lock().expect("unhurt").get(&StepId::new(case, "work-order")).cloned();
        let remembered = self.remembered.lock().expect("unhurt").get(&case).cloned();
        assert_eq!(remembered, opened, "the ticket system must be reminded of case {case}'s ticket");
        Tickets::look(&self.ports, case).await
    }
}

#[async_trait]
impl Notifier for Deadly {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        self.around(self.ports.send(notice)).await
    }
}

#[async_trait]
impl Store for Deadly {
    async fn load(&self) -> Result<State, Trouble> {
        self.store.load().await
    }

    async fn snapshot(&self) -> Result<State, Trouble> {
        self.store.snapshot().await
    }

    async fn written(&self) -> Result<Option<u64>, Trouble> {
        self.store.written().await
    }

    async fn episodes(&self, since: Time) -> Result<Episodes, Trouble> {
        self.store.episodes(since).await
    }

    async fn commit(&self, decision: &Decision, at: Time) -> Result<(), Uncommitted> {
        let writing = async {
            let written = self.store.commit(decision, at).await;
            if written.is_ok() {
                self.store.told(&decision.notices);
            }
            written
        };
        let written = self.around(writing).await;
        self.ports.advance_secs(self.scythe.stall.load(Ordering::SeqCst));
        written
    }

    async fn record(&self, step: &StepId, at: Time, outcome: &Outcome) -> Result<(), Trouble> {
        self.store.record(step, at, outcome).await?;
        if let Outcome::Done { ticket: Some(ticket) } = outcome {
            self.scythe.opened.lock().expect("unhurt").insert(step.clone(), ticket.clone());
        }
        Ok(())
    }

    async fn ingest(&self, told: Vec<Episode>) -> Result<Ingested, Trouble> {
        self.store.ingest(told).await
    }

    async fn level(&self, listed: Vec<Listed>, gone: Vec<EpisodeKey>, at: Time) -> Result<Ingested, Trouble> {
        self.around(self.store.level(listed, gone, at)).await
    }

    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble> {
        self.store.poison(body, why, at).await
    }

    async fn learn(&self, measured: Vec<Measured>) -> Result<(), Trouble> {
        self.around(self.store.learn(measured)).await
    }

    async fn learned(&self) -> Result<Vec<Measured>, Trouble> {
        self.store.learned().await
    }

    async fn request(&self, request: &Request) -> Result<(), Trouble> {
        self.store.request(request).await
    }

    async fn reply(&self, id: &RequestId) -> Result<Option<Reply>, Trouble> {
        self.store.reply(id).await
    }
}

#[async_trait]
impl Records for Deadly {
    async fn documents(&self, kind: &'static str, select: Select) -> Result<Vec<String>, Trouble> {
        self.store.documents(kind, select).await
    }

    async fn write(&self, writes: Vec<RecordWrite>) -> Result<(), Trouble> {
        self.around(self.store.write(writes)).await
    }
}
