//! The fixture of the web tests, with fakes of the clock, the configuration and the live queries.

mod store;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_config::policy::minimal_rules;
use pitlane_model::api::access::KnownToken;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::{ActiveConfig, RefusedConfig, VerdictWithPlan};
use pitlane_model::case::{Case, Phase};
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::machines::MachineDetails;
use pitlane_model::observed::{ClusterSnapshot, Guest, GuestKind, NodeStatus, PowerState};
use pitlane_model::plan::{MoveMethod, Plan, PlannedMigration};
use pitlane_model::rates::{DrainForecast, ForecastBasis};
use pitlane_model::roles::Role;
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::rules::{
    AutomationMode, ConfirmRule, ContainerPolicy, FaultResponse, ImmovablePolicy, Policy, ProofCheck, ProofRule,
    ResponseRule, Rules, WorkOrderText,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict, VerdictCheck};
use pitlane_model::wait::{ClusterWait, Wait};
use pitlane_ports::{Clock, ConfigPort, LiveQueries};
use sha2::{Digest, Sha256};
use store::{FakeWebStore, handed_over_case};
use tokio::sync::{Notify, watch};

use crate::{AcceptedTokens, WebContext};

pub(crate) const NOON: &str = "2026-01-01T12:00:00Z";

/// Returns the time `secs` seconds after [`NOON`].
pub(crate) fn time_after_noon(secs: u64) -> Time {
    time_after(NOON.parse().expect("a valid instant"), std::time::Duration::from_secs(secs))
}

pub(crate) struct WebTestClock(Mutex<Time>);

impl WebTestClock {
    pub(crate) fn set_time(&self, now: Time) {
        *self.0.lock().expect("no test panics holding it") = now;
    }
}

impl Clock for WebTestClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("no test panics holding it")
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
        let refused = RefusedConfig { at: time_after_noon(0), mistakes: vec!["pitlane.yaml:1:1: mdoe".into()] };
        ActiveConfig {
            since: time_after_noon(0),
            needs_restart: Vec::new(),
            tickets_lack: Vec::new(),
            new_notes: Vec::new(),
            refused: Some(refused),
        }
    }
}

struct FakeLiveQueries;

#[async_trait]
impl LiveQueries for FakeLiveQueries {
    async fn query_recovery_view(&self, _: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        Ok(RecoveryView::default())
    }

    async fn preview_cluster_stop(&self, _: StopOptions) -> Result<StopPreview, PortError> {
        Err(PortError::NotConfigured("stops".into()))
    }

    async fn plan_round_or_explain_mistake(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Err(PortError::Unreachable("no member answers".into()))
    }

    async fn assess_drain(&self, node: &NodeName, _: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        if node.as_str() == "gone" {
            return Err(PortError::Unreachable("no member answers".into()));
        }
        let reasons = match node.as_str() {
            "stranger" => vec![Wait::Cluster(ClusterWait::NotAMember { node: node.clone() })],
            _ => vec![Wait::Cluster(ClusterWait::NodeOffline { node: node.clone() })],
        };
        let check = VerdictCheck {
            name: CheckName::Quorum,
            answer: CheckAnswer::Block,
            reading: "2 of 3".into(),
            age: Some(Period::secs(1)),
            reasons,
            notes: Vec::new(),
        };
        let verdict = Verdict { node: node.clone(), at: time_after_noon(0), checks: vec![check], cards: Vec::new() };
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

pub(crate) struct WebFixture {
    pub app: WebContext,
    pub store: Arc<FakeWebStore>,
    pub clock: Arc<WebTestClock>,
    snapshot_sender: watch::Sender<Arc<TurnSnapshot>>,
}

impl WebFixture {
    pub(crate) fn change_snapshot(&self, change: impl FnOnce(&mut TurnSnapshot)) {
        self.snapshot_sender.send_modify(|snapshot| change(Arc::make_mut(snapshot)));
        self.assess_again();
    }

    /// Assesses the snapshot as the next turn would, with case 7 as it is stored.
    fn assess_again(&self) {
        let mut next_turn = TurnSnapshot::clone(&self.app.last_turn.borrow());
        let stored = self.store.current_case();
        let cases = &mut Arc::make_mut(&mut next_turn.state).cases;
        cases.iter_mut().filter(|case| case.id == stored.id).for_each(|case| *case = stored.clone());
        cases.retain(Case::is_open);
        self.replace_assessment(pitlane_decide::assess_cluster(&next_turn));
    }

    pub(crate) fn replace_assessment(&self, assessment: pitlane_model::assessment::ClusterAssessment) {
        self.snapshot_sender.send_modify(|snapshot| Arc::make_mut(snapshot).display.assessment = assessment);
    }

    /// Makes the last turn report the cluster as unreachable.
    pub(crate) fn make_cluster_unreachable(&self, reason: &str) {
        let reason = PortError::Unreachable(reason.into());
        self.change_snapshot(|snapshot| snapshot.observed.pve.first = reason.into());
    }

    /// Makes case 7 wait for approval of a plan with one migration and one shutdown.
    pub(crate) fn make_case_await_approval(&mut self) {
        self.make_guest_move_await_approval("web1");
    }

    /// Makes case 7 wait for approval of a plan with one migration and one shutdown. `name` is used as the name of the
    /// migrated guest and as the reason for the shutdown.
    pub(crate) fn make_guest_move_await_approval(&mut self, name: &str) {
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
            ha_requests: Default::default(),
            timing_changes: Default::default(),
            stops: [(GuestId(102), if name == "web1" { "a passed-through device".into() } else { name.into() })].into(),
            starts_at_boot: Default::default(),
            stays: Default::default(),
            warnings: Vec::new(),
            design_limits: Vec::new(),
            in_place: Default::default(),
            part_in_place: None,
            disks: Default::default(),
            canary: None,
            forecast: Some(DrainForecast { secs: 840, stream: 1 << 30, basis: ForecastBasis::Default }),
        };
        let phase = Phase::Preparing {
            since: time_after_noon(0),
            approval: None,
            shown: Some(plan.approval_hash()),
            displaceable_guests: Default::default(),
        };
        *self.store.phase.lock().expect("no test panics holding it") = Some(phase);
        self.snapshot_sender.send_modify(|snapshot| {
            Arc::make_mut(snapshot).display.plans.insert("pve2".into(), plan);
        });
        self.assess_again();
    }

    /// Puts case 7 into `phase`.
    pub(crate) fn set_phase(&self, phase: Phase) {
        *self.store.phase.lock().expect("no test panics holding it") = Some(phase);
        self.assess_again();
    }

    /// Sets the wait of case 7, both in the store and in the last turn's snapshot.
    pub(crate) fn set_wait(&self, wait: Wait) {
        *self.store.wait.lock().expect("no test panics holding it") = Some(wait);
        self.snapshot_sender.send_modify(|snapshot| {
            Arc::make_mut(&mut Arc::make_mut(snapshot).state).cases = vec![self.store.current_case()]
        });
        self.assess_again();
    }

    /// Uses `text` for all untrusted text: guests, faults, people, reasons, notes, machine locations and the cluster.
    pub(crate) fn set_all_untrusted_text(&mut self, text: &str) {
        *self.store.untrusted_text.lock().expect("no test panics holding it") = text.to_owned();
        let case = self.store.current_case();
        let guest = Guest {
            name: text.to_owned(),
            kind: GuestKind::Qemu,
            node: "pve1".into(),
            power: PowerState::Running,
            template: false,
            memory: 1 << 30,
            memory_used: 1 << 29,
            pool: None,
            cpus: 1,
            cpu_used: 0,
            lock: None,
            ha: false,
            uptime: 60,
        };
        let row = NodeStatus {
            online: true,
            address: None,
            capacity: None,
            architecture: None,
            storages: Default::default(),
        };
        let cluster = ClusterSnapshot {
            member: "pve1".into(),
            cluster: Some(text.to_owned()),
            quorate: true,
            nodes: [("pve1".into(), row.clone()), ("pve2".into(), row)].into(),
            guests: [(GuestId(101), guest)].into(),
        };
        self.snapshot_sender.send_modify(|snapshot| {
            let snapshot = Arc::make_mut(snapshot);
            Arc::make_mut(&mut snapshot.state).cases = vec![case];
            snapshot.observed.pve.first = Seen::Known { at: time_after_noon(0), value: cluster };
        });
        self.assess_again();
        let machine = MachineDetails { place: text.to_owned(), serial: Some(text.to_owned()) };
        let mut jobs = JobSheetSettings::new("secret", Some("https://pitlane.example.org".to_owned()));
        jobs.machines = [("pve2".into(), machine)].into();
        jobs.phone = Some(text.to_owned());
        self.app.jobs = Arc::new(jobs);
    }

    /// Clears the published plans, as if a turn that makes a new plan were still running.
    pub(crate) fn clear_plans(&self) {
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

pub(crate) fn web_fixture() -> WebFixture {
    let store = Arc::new(FakeWebStore::default());
    let clock = Arc::new(WebTestClock(Mutex::new(time_after_noon(0))));
    let mut last_turn = TurnSnapshot::before_first_turn();
    Arc::make_mut(&mut last_turn.state).cases = vec![handed_over_case()];
    last_turn.turn_at = time_after_noon(0);
    last_turn.observed.at = time_after_noon(0);
    last_turn.turn_interval = Period::secs(10);
    last_turn.display.safe_to_power_off.insert(CaseId(7), Ok(time_after_noon(0)));
    let mut rules = Rules { mode: AutomationMode::Approve, ..minimal_rules(vec![manual_policy()]) };
    rules.alert_sources.has_senders = true;
    last_turn.display.assessment = pitlane_decide::assess_cluster(&last_turn);
    let (sender, last_turn) = watch::channel(Arc::new(last_turn));
    let app = WebContext {
        cluster: None,
        store: store.clone(),
        archive: store.clone(),
        records: Arc::new(pitlane_adapters::store::SqlStore::in_memory(clock.clone())),
        last_turn,
        mailing: tokio::sync::watch::channel(None).1,
        live_queries: Arc::new(FakeLiveQueries),
        doctor: None,
        clock: clock.clone(),
        rules: Arc::new(rules),
        wake: Arc::new(Notify::new()),
        registry: prometheus::Registry::new(),
        access: Arc::new(AcceptedTokens::new(token_per_role(), false)),
        sign_in: crate::sign_in::tests::service_with_session_per_role(clock.clone()),
        rate_limiter: Arc::default(),
        configuration: Some(Arc::new(RefusedConfiguration)),
        jobs: Arc::new(JobSheetSettings::new("secret", None)),
        status_page: Arc::default(),
        needed_rights: &[("VM.Audit", "/vms")],
        assess_case: pitlane_decide::assess_case,
    };
    WebFixture { app, store, clock, snapshot_sender: sender }
}
