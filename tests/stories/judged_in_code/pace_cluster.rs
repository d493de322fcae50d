//! Runs the real loop and the real Proxmox adapter against a simulated cluster that follows tokio's paused clock.
//!
//! Only calls and sleeps take time. Nothing uses a socket or another thread, so the machine's speed does not count.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use pitlane::adapters::ceph::{CephClient, CephTimeouts};
use pitlane::adapters::pve::{ApiToken, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, TlsTrust};
use pitlane::model::api::views::VerdictWithPlan;
use pitlane::model::case::{Case, Phase};
use pitlane::model::ids::{CaseId, NodeName, Person, RequestId};
use pitlane::model::locks::MutexExt;
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::rules::Rules;
use pitlane::model::state::StoredState;
use pitlane::model::time::{Time, age_at, time_after};
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::ports::{CephPort, LiveQueries as _};
use pitlane::reconcile::Reconciler;
use pitlane::sim::SimulatedPorts;
use pitlane::sim::world::SimTaskState;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::build_ports;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::setup::build_cluster_and_rules;
use pitlane_stories::story_store::StoryStore;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::pace_ports::{CallBehaviour, TOKEN_SECRET, TimedPorts};

pub(super) const DRAINED_NODE: &str = "pve2";
const TICK: Duration = Duration::from_millis(100);
const SOAK: Duration = Duration::from_secs(10);
/// Nobody knows the second in which HA begins.
const BRIEF_OVERLAP: Duration = Duration::from_secs(5);
const WORK_TIMEOUT: Duration = Duration::from_secs(900);

pub(super) struct TimedCluster {
    pub rules: Rules,
    pub simulation: SimulatedPorts,
    timed_ports: Arc<TimedPorts>,
    store: Arc<StoryStore>,
    reconciler: Reconciler,
    wake: Arc<Notify>,
}

pub(super) struct Measurement {
    pub took: Duration,
    pub calls: Vec<String>,
    /// How long each finished migration took, in the order in which they began.
    pub migrations: Vec<Duration>,
    pub first_migration_after: Option<Duration>,
    /// The most migrations that ran at once for more than a few seconds.
    pub most_at_once: usize,
}

impl Measurement {
    pub(super) fn count_calls(&self, suffix: &str) -> usize {
        self.calls.iter().filter(|call| call.ends_with(suffix)).count()
    }

    pub(super) fn count_calls_beginning_with(&self, prefix: &str) -> usize {
        self.calls.iter().filter(|call| call.starts_with(prefix)).count()
    }
}

impl TimedCluster {
    /// `setup` has the setup lines of a story.
    pub(super) fn new(setup: &str, behaviour: CallBehaviour) -> Self {
        Self::with_rules(setup, behaviour, |_| ())
    }

    pub(super) fn with_rules(setup: &str, behaviour: CallBehaviour, change_rules: fn(&mut Rules)) -> Self {
        let (nodes, other_lines) = setup.split_once('\n').expect("several lines");
        let script = format!("{nodes}\nsoak {}s\n{other_lines}", SOAK.as_secs());
        let script = parse_story_script(&script).expect("a valid script");
        let (world, mut rules) = build_cluster_and_rules(&script).expect("a valid setup");
        change_rules(&mut rules);
        let members = world.nodes.keys().map(|node| ProxmoxMember {
            node: node.clone(),
            url: format!("https://{node}.invalid:8006"),
            trust: TlsTrust::System,
        });
        let options = ProxmoxOptions::new(members.collect(), ApiToken::new("pitlane@pve!ctl", TOKEN_SECRET));

        let simulation = SimulatedPorts::new(world);
        let timed_ports = Arc::new(TimedPorts::new(&simulation, behaviour));
        let store = StoryStore::in_memory(&simulation);
        let crashes = CrashInjector::never_crashing();
        let mut ports = build_ports(&simulation, &store, &crashes, &rules, &Arc::default(), &Default::default());
        ports.pve = Arc::new(ProxmoxAdapter::with_transport(timed_ports.clone(), options, ports.clock.clone()));
        ports.helper = Some(timed_ports.clone());
        let ceph = CephClient::new(timed_ports.clone(), ports.clock.clone(), CephTimeouts::default());
        ports.ceph = ports.ceph.is_some().then(|| Arc::new(ceph) as Arc<dyn CephPort>);

        let wake = Arc::new(Notify::new());
        let reconciler = Reconciler::new(ports, rules.clone(), wake.clone());
        Self { rules, simulation, timed_ports, store, reconciler, wake }
    }

    /// Lets the cluster's time pass until `work` ends.
    pub(super) async fn run_without_loop<T>(&self, mut work: LocalBoxFuture<'_, T>) -> T {
        let began = Instant::now();
        let origin = self.simulation.lock_cluster().now;
        loop {
            if let Ok(result) = timeout(TICK, &mut work).await {
                return result;
            }

            let mut world = self.simulation.lock_cluster();
            world.advance_to(time_after(origin, began.elapsed()));
            assert_eq!(world.safety.violations, Vec::<String>::new());
        }
    }

    /// `work` begins when the service has made the readings that follow its start.
    pub(super) async fn run_with_loop<T>(&self, work: LocalBoxFuture<'_, T>) -> T {
        let delayed_work = async {
            sleep(Duration::from_secs(20)).await;
            work.await
        };
        let both = async {
            tokio::select! {
                biased;
                result = delayed_work => result,
                () = self.reconciler.run(CancellationToken::new()) => panic!("the loop has ended"),
            }
        };
        self.run_without_loop(Box::pin(both)).await
    }

    pub(super) async fn assess_nodes(&self, nodes: &[NodeName]) -> (Vec<VerdictWithPlan>, Measurement) {
        let (verdicts, measurement) = self.measure(self.reconciler.assess_nodes(nodes)).await;
        (verdicts.expect("the store is in memory"), measurement)
    }

    /// Asks for the verdict and confirms its plan. Returns what the verdict took.
    pub(super) async fn request_drain(&self) -> Measurement {
        let (verdicts, measurement) = self.assess_nodes(&[NodeName::from(DRAINED_NODE)]).await;
        let VerdictWithPlan { verdict, plan, .. } = &verdicts[0];
        assert!(verdict.is_clear(), "{:?}", verdict.blocking_reasons());

        let ask = RequestKind::Drain {
            node: DRAINED_NODE.into(),
            reason: "new firmware".into(),
            yes: false,
            shut_down: BTreeSet::new(),
            no_ticket: false,
            approved_plan: Some(plan.as_ref().expect("a plan").approval_hash()),
        };
        self.submit_request("drain", ask).await;
        measurement
    }

    pub(super) async fn wait_for_handover(&self) -> Measurement {
        self.wait_for_cases(|cases| cases.iter().any(|case| matches!(case.phase, Phase::HandedOver { .. }))).await
    }

    pub(super) async fn wait_for_turn(&self, is_reached: impl Fn(&TurnSnapshot) -> bool) -> Measurement {
        let mut snapshots = self.reconciler.subscribe_snapshots();
        let wait = async { snapshots.wait_for(|snapshot| is_reached(snapshot)).await.is_ok() };
        let (outcome, measurement) = self.measure(timeout(WORK_TIMEOUT, wait)).await;

        let waits: Vec<_> = snapshots.borrow().state.cases.iter().map(|case| case.wait.clone()).collect();
        assert_eq!(outcome, Ok(true), "the case still waits: {waits:?}");
        measurement
    }

    pub(super) fn last_turn(&self) -> Arc<TurnSnapshot> {
        Arc::clone(&self.reconciler.subscribe_snapshots().borrow())
    }

    pub(super) fn change_behaviour(&self, behaviour: CallBehaviour) {
        *self.timed_ports.behaviour.lock_ignoring_poison() = behaviour;
    }

    /// Returns the stored state of that moment.
    pub(super) async fn cancel_case(&self) -> StoredState {
        self.submit_request("cancel", RequestKind::Abort { case: CaseId(1), reason: String::new() }).await;
        self.store.load_state().await.expect("the store is in memory")
    }

    pub(super) async fn report_done(&self) {
        let ask = RequestKind::Done {
            case: CaseId(1),
            note: "installed".into(),
            hands_off: false,
            leave_guests: false,
            leave_containers: false,
        };
        self.submit_request("done", ask).await;
    }

    /// Reports the work as done after a while. Measures from the end of the soak until the case is closed.
    pub(super) async fn return_node(&self) -> Measurement {
        sleep(Duration::from_secs(30)).await;
        self.report_done().await;

        self.wait_for_cases(|cases| find_soak_start(cases).is_some()).await;
        let soak_end = time_after(find_soak_start(&self.last_turn().state.cases).expect("it soaks"), SOAK);
        let now = self.simulation.lock_cluster().now;
        sleep(age_at(soak_end, now)).await;
        self.wait_for_cases(|cases| !cases.iter().any(Case::is_open)).await
    }

    pub(super) async fn count_turns_within(&self, period: Duration) -> (usize, Measurement) {
        let mut snapshots = self.reconciler.subscribe_snapshots();
        let mut turn_times = BTreeSet::new();
        let record_turns = async {
            while snapshots.changed().await.is_ok() {
                turn_times.insert(snapshots.borrow().turn_at);
            }
        };
        let (_, measurement) = self.measure(timeout(period, record_turns)).await;
        (turn_times.len(), measurement)
    }

    async fn submit_request(&self, id: &str, ask: RequestKind) {
        let at = self.simulation.lock_cluster().now;
        let request =
            OperatorRequest { id: RequestId::from(id), by: Person::from("operator"), at, ask, revision: None };
        self.store.submit_request(&request).await.expect("the store is in memory");
        self.wake.notify_one();
    }

    async fn wait_for_cases(&self, is_reached: fn(&[Case]) -> bool) -> Measurement {
        self.wait_for_turn(|snapshot| is_reached(&snapshot.state.cases)).await
    }

    pub(super) async fn measure<T>(&self, work: impl Future<Output = T>) -> (T, Measurement) {
        self.timed_ports.take_calls();
        let began = Instant::now();
        let since = self.simulation.lock_cluster().now;
        let result = work.await;

        let world = self.simulation.lock_cluster();
        let tasks = world.tasks.iter().filter(|task| task.started >= since && task.migration_target().is_some());
        let first_migration_after = tasks.clone().map(|task| age_at(task.started, since)).min();
        let mut spans = Vec::new();
        for task in tasks {
            if let SimTaskState::Ended { at, .. } = &task.state {
                spans.push(task.started..*at);
            }
        }
        let migrations = spans.iter().map(|span| age_at(span.end, span.start)).collect();
        let count_lasting_from = |start: Time| {
            spans
                .iter()
                .filter(|span| span.contains(&start) && span.contains(&time_after(start, BRIEF_OVERLAP)))
                .count()
        };
        let most_at_once = spans.iter().map(|span| count_lasting_from(span.start)).max().unwrap_or(0);

        let calls = self.timed_ports.take_calls();
        (result, Measurement { took: began.elapsed(), calls, migrations, first_migration_after, most_at_once })
    }
}

fn find_soak_start(cases: &[Case]) -> Option<Time> {
    cases.iter().find_map(|case| match case.phase {
        Phase::Proving { soaking_since, .. } => soaking_since,
        _ => None,
    })
}
