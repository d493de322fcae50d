//! In-memory fakes of the store, the clock and the live queries, with one case that is handed over.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_config::policy::minimal_rules;
use pitlane_model::access::{KnownToken, Role};
use pitlane_model::alert::{AlertEpisode, AlertEpisodes};
use pitlane_model::case::{Case, CaseOrigin, Handover, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId, NodeName, RequestId};
use pitlane_model::jobs::{JobSheetSettings, MachineDetails};
use pitlane_model::note::{Note, Noted};
use pitlane_model::observed::{ClusterSnapshot, Guest, GuestKind, NodeStatus, PowerState};
use pitlane_model::owed::{Debt, Owed, WorkOrderDebt};
use pitlane_model::plan::{MoveMethod, Plan, PlannedMigration};
use pitlane_model::rates::{DrainForecast, DrainTimes, ForecastBasis};
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::round::{Round, RoundFile};
use pitlane_model::rules::{
    AutomationMode, ConfirmRule, ContainerPolicy, FaultResponse, ImmovablePolicy, Policy, ProofCheck, ProofRule,
    ResponseRule, Rules, WorkOrderText,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepAttempt, StepId, StepOutcome};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict, VerdictCheck};
use pitlane_model::views::{
    ActiveConfig, RefusedConfig, TurnSnapshot, UnreadableDeliveries, UnreadableDelivery, VerdictWithPlan,
};
use pitlane_model::wait::Wait;
use pitlane_ports::{ArchivePort, Clock, CommitError, ConfigPort, IngestCounts, LiveQueries, StorePort};
use sha2::{Digest, Sha256};
use tokio::sync::{Notify, watch};

use crate::{AcceptedTokens, WebContext};

pub const NOON: &str = "2026-01-01T12:00:00Z";

/// Returns the time `secs` seconds after `RECORDING_NOW_SECS`.
pub fn after_noon(secs: u64) -> Time {
    time_after(NOON.parse().expect("a valid instant"), std::time::Duration::from_secs(secs))
}

pub struct WebTestClock(Mutex<Time>);

impl WebTestClock {
    pub fn set_time(&self, now: Time) {
        *self.0.lock().expect("no test panics holding it") = now;
    }
}

impl Clock for WebTestClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("no test panics holding it")
    }
}

#[derive(Default)]
pub struct FakeWebStore {
    requests: Mutex<Vec<OperatorRequest>>,
    /// Overrides the phase of case 7, which is `HandedOver` by default.
    phase: Mutex<Option<Phase>>,
    /// Overrides the wait of case 7, unless its phase implies one.
    wait: Mutex<Option<Wait>>,
    /// Untrusted text to use for every name that comes from outside. If empty, ordinary names are used.
    untrusted_text: Mutex<String>,
}

impl FakeWebStore {
    fn untrusted_text(&self) -> String {
        self.untrusted_text.lock().expect("no test panics holding it").clone()
    }

    /// Returns case 7 with the overrides applied.
    fn current_case(&self) -> Case {
        let phase = self.phase.lock().expect("no test panics holding it").clone();
        let (case, untrusted) = (handed_over_case(), self.untrusted_text());
        let mut case = Case { phase: phase.unwrap_or(case.phase.clone()), ..case };
        let wait = match &case.phase {
            Phase::Preparing { shown: Some(hash), .. } => Some(Wait::Approval { hash: hash.clone() }),
            _ => self.wait.lock().expect("no test panics holding it").clone(),
        };
        if !untrusted.is_empty() {
            case.origin = CaseOrigin::Person { by: untrusted.as_str().into(), reason: untrusted.clone(), yes: false };
            case.faults = [FaultKey {
                node: "pve2".into(),
                class: untrusted.as_str().into(),
                component: untrusted.as_str().into(),
            }]
            .into();
            case.wait = Some(Wait::CephHealth { code: untrusted.clone(), summary: untrusted });
        }
        case.wait = wait.or(case.wait);
        case
    }

    pub fn stored_requests(&self) -> Vec<OperatorRequest> {
        self.requests.lock().expect("no test panics holding it").clone()
    }
}

fn handed_over_case() -> Case {
    let debt =
        Debt { since: after_noon(0), reason: "case 7".into(), alarm_at: after_noon(3600), seen: true, unsure: false };
    let order = WorkOrderDebt {
        warning: None,
        warned: 0,
        since: after_noon(0),
        round: 1,
        ticket: None,
        names: Default::default(),
        why: Default::default(),
    };
    Case {
        id: CaseId(7),
        node: "pve2".into(),
        policy: "manual".into(),
        origin: CaseOrigin::Person { by: "alice".into(), reason: "fan".into(), yes: false },
        opened_at: after_noon(0),
        faults: [FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN3".into() }].into(),
        phase: Phase::HandedOver {
            since: after_noon(0),
            handover: Handover::Died { at: after_noon(0) },
            claim: None,
            cancelled: None,
        },
        owed: Owed { maintenance: Some(debt), work_order: Some(order), ..Owed::default() },
        wait: Some(Wait::Technician),
        overran: false,
        schedule: Default::default(),
        work: None,
        late: false,
        heal: false,
        in_place: None,
        took: Some(DrainTimes {
            since: after_noon(0),
            until: Some(after_noon(905)),
            total_secs: None,
            planned: Some(DrainForecast { secs: 840, stream: 1 << 30, basis: ForecastBasis::Default }),
        }),
        parts: Default::default(),
        revision: 3,
    }
}

#[async_trait]
impl StorePort for FakeWebStore {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        Ok(StoredState::default())
    }

    async fn load_episodes(&self, _: Time) -> Result<AlertEpisodes, PortError> {
        Ok(AlertEpisodes::default())
    }

    async fn commit(&self, _: &TurnDecision, _: Time) -> Result<(), CommitError> {
        panic!("a face committed a decision")
    }

    async fn record_step_outcome(&self, _: &StepId, _: Time, _: &StepOutcome) -> Result<(), PortError> {
        panic!("a face took a step")
    }

    async fn ingest_alerts(&self, _: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        Ok(IngestCounts::default())
    }

    async fn sync_active_alerts(
        &self,
        _: Vec<pitlane_model::alert::ListedAlert>,
        _: Vec<pitlane_model::alert::EpisodeKey>,
        _: Time,
    ) -> Result<IngestCounts, PortError> {
        panic!("a face told what fires")
    }

    async fn save_unreadable(&self, _: &[u8], _: &str, _: Time) -> Result<(), PortError> {
        Ok(())
    }

    async fn save_measurements(&self, _: Vec<pitlane_model::rates::MeasuredMigration>) -> Result<(), PortError> {
        panic!("a face measured something")
    }

    async fn load_measurements(&self) -> Result<Vec<pitlane_model::rates::MeasuredMigration>, PortError> {
        Ok(Vec::new())
    }

    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError> {
        let mut all = self.requests.lock().expect("no test panics holding it");
        if all.iter().all(|r| r.id != request.id) {
            all.push(request.clone());
        }
        Ok(())
    }

    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError> {
        let known = self.stored_requests().iter().any(|r| &r.id == id);
        Ok(known.then_some(RequestReply::Accepted { case: Some(CaseId(7)) }))
    }
}

#[async_trait]
impl ArchivePort for FakeWebStore {
    async fn list_cases(&self, _: usize) -> Result<Vec<Case>, PortError> {
        Ok(vec![self.current_case()])
    }

    async fn find_case(&self, id: CaseId) -> Result<Option<Case>, PortError> {
        Ok((id == CaseId(7)).then(|| self.current_case()))
    }

    async fn read_journal(&self, case: Option<CaseId>, after: u64, _: usize) -> Result<Vec<(u64, Note)>, PortError> {
        let what = Noted::PersonOpened { node: "pve2".into(), by: "alice".into(), reason: "fan".into() };
        let mut all = vec![what];
        let untrusted = self.untrusted_text();
        if !untrusted.is_empty() {
            let (by, text) = (pitlane_model::ids::Person::from(untrusted.as_str()), untrusted);
            let technician = || pitlane_model::ids::Person::from("technician at the machine");
            all.extend([
                Noted::PersonOpened { node: "pve2".into(), by: by.clone(), reason: text.clone() },
                Noted::Remark { by, text: text.clone() },
                Noted::Remark { by: technician(), text: text.clone() },
                Noted::ClaimedDone { by: technician(), note: text },
            ]);
        }
        let wanted = after < 1 && case != Some(CaseId(8));
        let entry = |what| Note { at: after_noon(0), case: Some(CaseId(7)), what };
        Ok((1..).zip(all.into_iter().map(entry)).filter(|_| wanted).collect())
    }

    async fn last_journal_sequence(&self) -> Result<u64, PortError> {
        Ok(1)
    }

    async fn read_attempt_log(&self, _: CaseId) -> Result<BTreeMap<StepId, StepAttempt>, PortError> {
        Ok(BTreeMap::new())
    }

    async fn list_unreadable(&self, newest: usize) -> Result<UnreadableDeliveries, PortError> {
        let one = UnreadableDelivery { at: after_noon(0), why: "no JSON".into(), size: 5, beginning: "hello".into() };
        Ok(UnreadableDeliveries { count: 1, newest: vec![one; newest.min(1)] })
    }
}

/// A configuration whose last reload was refused because of a mistake.
struct RefusedConfiguration;

#[async_trait]
impl ConfigPort for RefusedConfiguration {
    async fn reload_config(&self) -> ActiveConfig {
        self.active_config()
    }

    fn active_config(&self) -> ActiveConfig {
        let refused = RefusedConfig { at: after_noon(0), mistakes: vec!["pitlane.yaml:1:1: mdoe".into()] };
        ActiveConfig {
            since: after_noon(0),
            needs_restart: Vec::new(),
            tickets_lack: Vec::new(),
            refused: Some(refused),
        }
    }
}

struct FakeLiveQueries;

#[async_trait]
impl LiveQueries for FakeLiveQueries {
    async fn query_recovery(&self, _: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        Ok(RecoveryView::default())
    }

    async fn plan_round(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Err(PortError::Unreachable("no member answers".into()))
    }

    async fn assess_node(&self, node: &NodeName) -> Result<VerdictWithPlan, PortError> {
        if node.as_str() == "gone" {
            return Err(PortError::Unreachable("no member answers".into()));
        }
        let reasons = match node.as_str() {
            "stranger" => vec![Wait::NotAMember { node: node.clone() }],
            _ => vec![Wait::NodeOffline { node: node.clone() }],
        };
        let check = VerdictCheck {
            name: CheckName::Quorum,
            answer: CheckAnswer::Block,
            reading: "2 of 3".into(),
            age: Some(Period::secs(1)),
            reasons,
        };
        let verdict = Verdict { node: node.clone(), at: after_noon(0), checks: vec![check], cards: Vec::new() };
        Ok(VerdictWithPlan::new(verdict, None))
    }
}

fn manual_policy() -> Policy {
    let hour = Period::hours(1);
    Policy {
        name: "manual".into(),
        matchers: Vec::new(),
        or_matchers: Vec::new(),
        class: "manual".into(),
        component_labels: Vec::new(),
        confirm: ConfirmRule { steady_for: hour, or_episodes: 1, within: hour, clears_after: hour },
        respond: ResponseRule {
            action: FaultResponse::Drain,
            mode: AutomationMode::Approve,
            when: None,
            time_box: hour,
            locate: false,
            second_person: false,
            canary: false,
            on_overrun: Default::default(),
            move_within: None,
            containers: ContainerPolicy::Ask,
            immovable: ImmovablePolicy::Block,
            hookscripts_everywhere: false,
        },
        work_order: WorkOrderText {
            title: "{{ node }}: maintenance".into(),
            checklist: vec!["clean {{ component }}".into()],
        },
        prove: ProofRule { soak: hour, checks: vec![ProofCheck::AlertsClear] },
        sensor: None,
        notify: Default::default(),
        memory: Default::default(),
        customers: None,
        correlate: None,
    }
}

pub struct WebFixture {
    pub app: WebContext,
    pub store: Arc<FakeWebStore>,
    pub clock: Arc<WebTestClock>,
    snapshot_sender: watch::Sender<Arc<TurnSnapshot>>,
}

impl WebFixture {
    /// Makes the last turn report the cluster as unreachable.
    pub fn make_cluster_unreachable(&self, why: &str) {
        let why = PortError::Unreachable(why.into());
        self.snapshot_sender.send_modify(|snapshot| Arc::make_mut(snapshot).observed.pve.first = why.into());
    }

    /// Makes case 7 wait for approval of a plan with one migration and one shutdown.
    pub fn wait_for_approval(&mut self) {
        self.wait_for_approval_with_guest("web1");
    }

    /// Like `wait_for_approval`, with `name` as the name of the migrated guest and as the reason for the shutdown.
    pub fn wait_for_approval_with_guest(&mut self, name: &str) {
        let step = PlannedMigration {
            guest: GuestId(101),
            name: name.into(),
            kind: GuestKind::Qemu,
            to: "pve3".into(),
            how: MoveMethod::Live,
            from: None,
            after: Vec::new(),
            expected: None,
        };
        let plan = Plan {
            node: "pve2".into(),
            maintenance: true,
            noout: None,
            moves: vec![step],
            ha: Default::default(),
            ha_expected: Default::default(),
            stops: [(GuestId(102), if name == "web1" { "a passed-through device".into() } else { name.into() })].into(),
            stays: Default::default(),
            warnings: Vec::new(),
            in_place: Default::default(),
            canary: None,
            forecast: Some(DrainForecast { secs: 840, stream: 1 << 30, basis: ForecastBasis::Default }),
        };
        let phase = Phase::Preparing {
            since: after_noon(0),
            approval: None,
            shown: Some(plan.approval_hash()),
            room: Default::default(),
        };
        *self.store.phase.lock().expect("no test panics holding it") = Some(phase);
        self.snapshot_sender.send_modify(|snapshot| {
            Arc::make_mut(snapshot).display.plans.insert("pve2".into(), plan);
        });
    }

    /// Puts case 7 into `phase`.
    pub fn set_phase(&self, phase: Phase) {
        *self.store.phase.lock().expect("no test panics holding it") = Some(phase);
    }

    /// Sets the wait of case 7, both in the store and in the last turn's snapshot.
    pub fn set_wait(&self, wait: Wait) {
        *self.store.wait.lock().expect("no test panics holding it") = Some(wait);
        self.snapshot_sender.send_modify(|snapshot| {
            Arc::make_mut(&mut Arc::make_mut(snapshot).state).cases = vec![self.store.current_case()]
        });
    }

    /// Uses `name` for all untrusted text: guests, faults, people, reasons, notes, machine locations and the cluster.
    pub fn set_all_untrusted_text(&mut self, name: &str) {
        *self.store.untrusted_text.lock().expect("no test panics holding it") = name.to_owned();
        let case = self.store.current_case();
        let guest = Guest {
            name: name.to_owned(),
            kind: GuestKind::Qemu,
            node: "pve1".into(),
            power: PowerState::Running,
            template: false,
            memory: 1 << 30,
            memory_used: 1 << 29,
            pool: None,
            cpus: 1,
            lock: None,
            ha: false,
            uptime: 60,
        };
        let row = NodeStatus { online: true, address: None, capacity: None, storages: Default::default() };
        let cluster = ClusterSnapshot {
            member: "pve1".into(),
            cluster: Some(name.to_owned()),
            quorate: true,
            nodes: [("pve1".into(), row.clone()), ("pve2".into(), row)].into(),
            guests: [(GuestId(101), guest)].into(),
        };
        self.snapshot_sender.send_modify(|snapshot| {
            let snapshot = Arc::make_mut(snapshot);
            Arc::make_mut(&mut snapshot.state).cases = vec![case];
            snapshot.observed.pve.first = Seen::Known { at: after_noon(0), value: cluster };
        });
        let machine = MachineDetails { place: name.to_owned(), serial: Some(name.to_owned()) };
        let mut jobs = JobSheetSettings::new("secret", Some("https://pitlane.example.org".to_owned()));
        (jobs.machines, jobs.phone) = ([("pve2".into(), machine)].into(), Some(name.to_owned()));
        self.app.jobs = Arc::new(jobs);
    }

    /// Clears the published plans, as if a turn that makes a new plan were still running.
    pub fn clear_plans(&self) {
        self.snapshot_sender.send_modify(|snapshot| Arc::make_mut(snapshot).display.plans.clear());
    }
}

/// Returns one token per role. Each token's secret is the role's name.
fn token_per_role() -> Vec<KnownToken> {
    Role::ALL
        .map(|role| KnownToken {
            name: role.name().into(),
            role,
            sha256: Sha256::digest(role.name().as_bytes()).into(),
            clusters: None,
        })
        .to_vec()
}

pub fn web_fixture() -> WebFixture {
    let store = Arc::new(FakeWebStore::default());
    let clock = Arc::new(WebTestClock(Mutex::new(after_noon(0))));
    let mut last_turn = TurnSnapshot::before_first_turn();
    Arc::make_mut(&mut last_turn.state).cases = vec![handed_over_case()];
    last_turn.turn_at = after_noon(0);
    last_turn.observed.at = after_noon(0);
    last_turn.turn_interval = Period::secs(10);
    last_turn.display.safe_to_power_off.insert(CaseId(7), Ok(after_noon(0)));
    let rules = Rules { mode: AutomationMode::Approve, ..minimal_rules(vec![manual_policy()]) };
    let (sender, last_turn) = watch::channel(Arc::new(last_turn));
    let app = WebContext {
        cluster: None,
        store: store.clone(),
        archive: store.clone(),
        records: Arc::new(pitlane_adapters::store::MemoryStore::in_memory(clock.clone())),
        last_turn,
        mailing: tokio::sync::watch::channel(None).1,
        live_queries: Arc::new(FakeLiveQueries),
        clock: clock.clone(),
        rules: Arc::new(rules),
        wake: Arc::new(Notify::new()),
        registry: prometheus::Registry::new(),
        access: Arc::new(AcceptedTokens::new(token_per_role(), false)),
        rate_limiter: Arc::default(),
        configuration: Some(Arc::new(RefusedConfiguration)),
        jobs: Arc::new(JobSheetSettings::new("secret", None)),
        status_page: Arc::default(),
        needed_rights: &[("VM.Audit", "/vms")],
    };
    WebFixture { app, store, clock, snapshot_sender: sender }
}
