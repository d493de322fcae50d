//! A store, a clock and a looker in memory, with one case that is handed over.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_config::policy::rules_of;
use pitlane_model::access::{KnownToken, Role};
use pitlane_model::alert::{Episode, Episodes};
use pitlane_model::case::{Case, Handover, Origin, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId, NodeName, RequestId};
use pitlane_model::jobs::{Jobs, Machine};
use pitlane_model::note::{Note, Noted};
use pitlane_model::observed::{Guest, GuestKind, NodeRow, Opinion, Power};
use pitlane_model::owed::{Debt, Owed, WorkOrderDebt};
use pitlane_model::plan::{How, Move, Plan};
use pitlane_model::rates::{Basis, DrainTimes, Forecast};
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::request::{Reply, Request};
use pitlane_model::round::{Round, RoundFile};
use pitlane_model::rules::{
    Confirm, ContainerPolicy, ImmovablePolicy, Mode, Policy, ProofCheck, Prove, Respond, Response, Rules,
    WorkOrderText,
};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::shown::{InForce, Judged, RefusedConfig, Shown, Unread, Unreadable};
use pitlane_model::state::{Decision, State};
use pitlane_model::step::{Attempt, Outcome, StepId};
use pitlane_model::time::{Period, Time, after};
use pitlane_model::verdict::{Answer, Check, CheckName, Verdict};
use pitlane_model::wait::Wait;
use pitlane_ports::{Archive, Clock, Configuration, Ingested, Looker, Store, Uncommitted};
use sha2::{Digest, Sha256};
use tokio::sync::{Notify, watch};

use crate::{Access, App};

pub const NOON: &str = "2026-01-01T12:00:00Z";

/// So many seconds after noon.
pub fn at(secs: u64) -> Time {
    after(NOON.parse().expect("a valid instant"), std::time::Duration::from_secs(secs))
}

pub struct HandClock(Mutex<Time>);

impl HandClock {
    pub fn set(&self, now: Time) {
        *self.0.lock().expect("no test panics holding it") = now;
    }
}

impl Clock for HandClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("no test panics holding it")
    }
}

#[derive(Default)]
pub struct World {
    requests: Mutex<Vec<Request>>,
    /// Of case 7, where it is not handed over.
    phase: Mutex<Option<Phase>>,
    /// Of case 7, where it does not follow from the phase.
    wait: Mutex<Option<Wait>>,
    /// What strangers call everything that they may name; empty: plain words.
    called: Mutex<String>,
}

impl World {
    fn called(&self) -> String {
        self.called.lock().expect("no test panics holding it").clone()
    }

    /// Case 7 in the phase that was set.
    fn case(&self) -> Case {
        let phase = self.phase.lock().expect("no test panics holding it").clone();
        let (case, called) = (case(), self.called());
        let mut case = Case { phase: phase.unwrap_or(case.phase.clone()), ..case };
        let wait = match &case.phase {
            Phase::Preparing { shown: Some(hash), .. } => Some(Wait::Approval { hash: hash.clone() }),
            _ => self.wait.lock().expect("no test panics holding it").clone(),
        };
        if !called.is_empty() {
            case.origin = Origin::Person { by: called.as_str().into(), reason: called.clone(), yes: false };
            case.faults = [FaultKey {
                node: "pve2".into(),
                class: called.as_str().into(),
                component: called.as_str().into(),
            }]
            .into();
            case.wait = Some(Wait::CephHealth { code: called.clone(), summary: called });
        }
        case.wait = wait.or(case.wait);
        case
    }

    pub fn requests(&self) -> Vec<Request> {
        self.requests.lock().expect("no test panics holding it").clone()
    }
}

fn case() -> Case {
    let debt = Debt { since: at(0), reason: "case 7".into(), alarm_at: at(3600), seen: true, unsure: false };
    let order = WorkOrderDebt {
        warning: None,
        warned: 0,
        since: at(0),
        round: 1,
        ticket: None,
        names: Default::default(),
        why: Default::default(),
    };
    Case {
        id: CaseId(7),
        node: "pve2".into(),
        policy: "manual".into(),
        origin: Origin::Person { by: "alice".into(), reason: "fan".into(), yes: false },
        opened_at: at(0),
        faults: [FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN3".into() }].into(),
        phase: Phase::HandedOver {
            since: at(0),
            handover: Handover::Died { at: at(0) },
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
            since: at(0),
            until: Some(at(905)),
            total_secs: None,
            planned: Some(Forecast { secs: 840, stream: 1 << 30, basis: Basis::Default }),
        }),
        parts: Default::default(),
        revision: 3,
    }
}

#[async_trait]
impl Store for World {
    async fn load(&self) -> Result<State, Trouble> {
        Ok(State::default())
    }

    async fn episodes(&self, _: Time) -> Result<Episodes, Trouble> {
        Ok(Episodes::default())
    }

    async fn commit(&self, _: &Decision, _: Time) -> Result<(), Uncommitted> {
        panic!("a face committed a decision")
    }

    async fn record(&self, _: &StepId, _: Time, _: &Outcome) -> Result<(), Trouble> {
        panic!("a face took a step")
    }

    async fn ingest(&self, _: Vec<Episode>) -> Result<Ingested, Trouble> {
        Ok(Ingested::default())
    }

    async fn level(
        &self,
        _: Vec<pitlane_model::alert::Listed>,
        _: Vec<pitlane_model::alert::EpisodeKey>,
        _: Time,
    ) -> Result<Ingested, Trouble> {
        panic!("a face told what fires")
    }

    async fn poison(&self, _: &[u8], _: &str, _: Time) -> Result<(), Trouble> {
        Ok(())
    }

    async fn learn(&self, _: Vec<pitlane_model::rates::Measured>) -> Result<(), Trouble> {
        panic!("a face measured something")
    }

    async fn learned(&self) -> Result<Vec<pitlane_model::rates::Measured>, Trouble> {
        Ok(Vec::new())
    }

    async fn request(&self, request: &Request) -> Result<(), Trouble> {
        let mut all = self.requests.lock().expect("no test panics holding it");
        if all.iter().all(|r| r.id != request.id) {
            all.push(request.clone());
        }
        Ok(())
    }

    async fn reply(&self, id: &RequestId) -> Result<Option<Reply>, Trouble> {
        let known = self.requests().iter().any(|r| &r.id == id);
        Ok(known.then_some(Reply::Accepted { case: Some(CaseId(7)) }))
    }
}

#[async_trait]
impl Archive for World {
    async fn cases(&self, _: usize) -> Result<Vec<Case>, Trouble> {
        Ok(vec![self.case()])
    }

    async fn case(&self, id: CaseId) -> Result<Option<Case>, Trouble> {
        Ok((id == CaseId(7)).then(|| self.case()))
    }

    async fn journal(&self, case: Option<CaseId>, after: u64, _: usize) -> Result<Vec<(u64, Note)>, Trouble> {
        let what = Noted::PersonOpened { node: "pve2".into(), by: "alice".into(), reason: "fan".into() };
        let mut all = vec![what];
        let called = self.called();
        if !called.is_empty() {
            let (by, text) = (pitlane_model::ids::Person::from(called.as_str()), called);
            let technician = || pitlane_model::ids::Person::from("technician at the machine");
            all.extend([
                Noted::PersonOpened { node: "pve2".into(), by: by.clone(), reason: text.clone() },
                Noted::Remark { by, text: text.clone() },
                Noted::Remark { by: technician(), text: text.clone() },
                Noted::ClaimedDone { by: technician(), note: text },
            ]);
        }
        let wanted = after < 1 && case != Some(CaseId(8));
        let note = |what| Note { at: at(0), case: Some(CaseId(7)), what };
        Ok((1..).zip(all.into_iter().map(note)).filter(|_| wanted).collect())
    }

    async fn newest_entry(&self) -> Result<u64, Trouble> {
        Ok(1)
    }

    async fn ledger(&self, _: CaseId) -> Result<BTreeMap<StepId, Attempt>, Trouble> {
        Ok(BTreeMap::new())
    }

    async fn unreadable(&self, newest: usize) -> Result<Unreadable, Trouble> {
        let one = Unread { at: at(0), why: "no JSON".into(), size: 5, beginning: "hello".into() };
        Ok(Unreadable { count: 1, newest: vec![one; newest.min(1)] })
    }
}

/// A configuration that was read again and found to be wrong.
struct Wrong;

#[async_trait]
impl Configuration for Wrong {
    async fn reload(&self) -> InForce {
        self.in_force()
    }

    fn in_force(&self) -> InForce {
        let refused = RefusedConfig { at: at(0), mistakes: vec!["pitlane.yaml:1:1: mdoe".into()] };
        InForce { since: at(0), needs_restart: Vec::new(), tickets_lack: Vec::new(), refused: Some(refused) }
    }
}

struct Judge;

#[async_trait]
impl Looker for Judge {
    async fn recovery(&self, _: &RecoveryQuery) -> Result<RecoveryView, Trouble> {
        Ok(RecoveryView::default())
    }

    async fn plan_round(&self, _: &RoundFile) -> Result<Result<Round, String>, Trouble> {
        Err(Trouble::Unreachable("no member answers".into()))
    }

    async fn judge(&self, node: &NodeName) -> Result<Judged, Trouble> {
        if node.as_str() == "gone" {
            return Err(Trouble::Unreachable("no member answers".into()));
        }
        let reasons = match node.as_str() {
            "stranger" => vec![Wait::NotAMember { node: node.clone() }],
            _ => vec![Wait::NodeOffline { node: node.clone() }],
        };
        let check = Check {
            name: CheckName::Quorum,
            answer: Answer::Block,
            reading: "2 of 3".into(),
            age: Some(Period::secs(1)),
            reasons,
        };
        let verdict = Verdict { node: node.clone(), at: at(0), checks: vec![check], cards: Vec::new() };
        Ok(Judged::new(verdict, None))
    }
}

fn policy() -> Policy {
    let hour = Period::hours(1);
    Policy {
        name: "manual".into(),
        matchers: Vec::new(),
        or_matchers: Vec::new(),
        class: "manual".into(),
        component_labels: Vec::new(),
        confirm: Confirm { steady_for: hour, or_episodes: 1, within: hour, clears_after: hour },
        respond: Respond {
            action: Response::Drain,
            mode: Mode::Approve,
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
        prove: Prove { soak: hour, checks: vec![ProofCheck::AlertsClear] },
        sensor: None,
        notify: Default::default(),
        memory: Default::default(),
        customers: None,
        correlate: None,
    }
}

pub struct Parts {
    pub app: App,
    pub world: Arc<World>,
    pub clock: Arc<HandClock>,
    shown: watch::Sender<Arc<Shown>>,
}

impl Parts {
    /// The last turn could not see the cluster.
    pub fn blind(&self, why: &str) {
        let why = Trouble::Unreachable(why.into());
        self.shown.send_modify(|shown| Arc::make_mut(shown).observed.pve.first = why.into());
    }

    /// Case 7 waits with a plan of one move and one guest that is shut down.
    pub fn wait_for_approval(&mut self) {
        self.wait_with_a_guest_called("web1");
    }

    /// The same, and this is what the guest is called, and why another one is shut down.
    pub fn wait_with_a_guest_called(&mut self, name: &str) {
        let step = Move {
            guest: GuestId(101),
            name: name.into(),
            kind: GuestKind::Qemu,
            to: "pve3".into(),
            how: How::Live,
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
            stops: [(
                GuestId(102),
                if name == "web1" { "a passed-through device".into() } else { name.into() },
            )]
            .into(),
            stays: Default::default(),
            warnings: Vec::new(),
            in_place: Default::default(),
            canary: None,
            forecast: Some(Forecast { secs: 840, stream: 1 << 30, basis: Basis::Default }),
        };
        let phase = Phase::Preparing {
            since: at(0),
            approval: None,
            shown: Some(plan.hash()),
            room: Default::default(),
        };
        *self.world.phase.lock().expect("no test panics holding it") = Some(phase);
        self.shown.send_modify(|shown| {
            Arc::make_mut(shown).show.plans.insert("pve2".into(), plan);
        });
    }

    /// Case 7 is in this phase.
    pub fn turn_to(&self, phase: Phase) {
        *self.world.phase.lock().expect("no test panics holding it") = Some(phase);
    }

    /// Case 7 waits for this, in the store and in the last turn.
    pub fn wait_for(&self, wait: Wait) {
        *self.world.wait.lock().expect("no test panics holding it") = Some(wait);
        self.shown.send_modify(|shown| {
            Arc::make_mut(&mut Arc::make_mut(shown).state).cases = vec![self.world.case()]
        });
    }

    /// Strangers call everything this: guests, faults, people, reasons, notes, places, the cluster itself.
    pub fn call_everything(&mut self, name: &str) {
        *self.world.called.lock().expect("no test panics holding it") = name.to_owned();
        let case = self.world.case();
        let guest = Guest {
            name: name.to_owned(),
            kind: GuestKind::Qemu,
            node: "pve1".into(),
            power: Power::Running,
            template: false,
            memory: 1 << 30,
            memory_used: 1 << 29,
            pool: None,
            cpus: 1,
            lock: None,
            ha: false,
            uptime: 60,
        };
        let row = NodeRow { online: true, address: None, capacity: None, storages: Default::default() };
        let cluster = Opinion {
            member: "pve1".into(),
            cluster: Some(name.to_owned()),
            quorate: true,
            nodes: [("pve1".into(), row.clone()), ("pve2".into(), row)].into(),
            guests: [(GuestId(101), guest)].into(),
        };
        self.shown.send_modify(|shown| {
            let shown = Arc::make_mut(shown);
            Arc::make_mut(&mut shown.state).cases = vec![case];
            shown.observed.pve.first = Seen::Known { at: at(0), value: cluster };
        });
        let machine = Machine { place: name.to_owned(), serial: Some(name.to_owned()) };
        let mut jobs = Jobs::new("secret", Some("https://pitlane.example.org".to_owned()));
        (jobs.machines, jobs.phone) = ([("pve2".into(), machine)].into(), Some(name.to_owned()));
        self.app.jobs = Arc::new(jobs);
    }

    /// The next turn makes another plan, and has not ended yet.
    pub fn forget_plans(&self) {
        self.shown.send_modify(|shown| Arc::make_mut(shown).show.plans.clear());
    }
}

/// A token of each role, whose text is the role's name.
fn tokens() -> Vec<KnownToken> {
    Role::ALL
        .map(|role| KnownToken {
            name: role.name().into(),
            role,
            sha256: Sha256::digest(role.name().as_bytes()).into(),
            clusters: None,
        })
        .to_vec()
}

pub fn parts() -> Parts {
    let world = Arc::new(World::default());
    let clock = Arc::new(HandClock(Mutex::new(at(0))));
    let mut shown = Shown::nothing();
    Arc::make_mut(&mut shown.state).cases = vec![case()];
    shown.turn_at = at(0);
    shown.observed.at = at(0);
    shown.pace = Period::secs(10);
    shown.show.safe_to_power_off.insert(CaseId(7), Ok(at(0)));
    let rules = Rules { mode: Mode::Approve, ..rules_of(vec![policy()]) };
    let (sender, shown) = watch::channel(Arc::new(shown));
    let app = App {
        cluster: None,
        store: world.clone(),
        archive: world.clone(),
        records: Arc::new(pitlane_adapters::store::MemoryStore::in_memory(clock.clone())),
        shown,
        mailing: tokio::sync::watch::channel(None).1,
        looker: Arc::new(Judge),
        clock: clock.clone(),
        rules: Arc::new(rules),
        wake: Arc::new(Notify::new()),
        registry: prometheus::Registry::new(),
        access: Arc::new(Access::new(tokens(), false)),
        pace: Arc::default(),
        configuration: Some(Arc::new(Wrong)),
        jobs: Arc::new(Jobs::new("secret", None)),
        status_page: Arc::default(),
        needed_rights: &[("VM.Audit", "/vms")],
    };
    Parts { app, world, clock, shown: sender }
}
