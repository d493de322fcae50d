//! A hanging turn must produce no heartbeat, even while the rest of the process responds, so that systemd's watchdog
//! restarts the service.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use pitlane::model::ids::{Person, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::seen::PortError;
use pitlane::model::step::StepOutcome;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::ReadingSource;
use pitlane::ports::{LiveQueries, LoopMetrics};
use pitlane::reconcile::Reconciler;
use pitlane::sim::SimulatedPorts;
use tokio_util::sync::CancellationToken;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::build_ports;
use pitlane_stories::script;
use pitlane_stories::setup::build_cluster_and_rules;
use pitlane_stories::story_store::StoryStore;

/// Counts the loop's metric events, each of which feeds the watchdog in the real service.
#[derive(Default)]
struct HeartbeatCounter {
    total: AtomicUsize,
    waits: AtomicUsize,
}

impl HeartbeatCounter {
    fn heartbeat_count(&self) -> usize {
        self.total.load(Ordering::SeqCst)
    }

    fn count_heartbeat(&self) {
        self.total.fetch_add(1, Ordering::SeqCst);
    }
}

impl LoopMetrics for HeartbeatCounter {
    fn record_turn_start(&self) {
        self.count_heartbeat();
    }
    fn record_idle_tick(&self) {
        self.waits.fetch_add(1, Ordering::SeqCst);
        self.count_heartbeat();
    }
    fn record_turn(&self, _took: Duration, _shown: &TurnSnapshot) {
        self.count_heartbeat();
    }
    fn record_read(&self, _source: ReadingSource, _outcome: Result<(), &PortError>) {
        self.count_heartbeat();
    }
    fn record_step(&self, _action_name: &str, _outcome: &StepOutcome) {
        self.count_heartbeat();
    }
}

/// Starts a loop on a small cluster with one pending drain request. The loop hangs at the crash points in
/// `hang_points`.
async fn start_loop(
    hang_points: &[usize],
) -> (Arc<Reconciler>, Arc<HeartbeatCounter>, Arc<CrashInjector>, tokio::task::JoinHandle<()>) {
    let script = script::parse_story_script("nodes 3\nvm 101 on pve2\n").expect("a scene");
    let (world, rules) = build_cluster_and_rules(&script).expect("a scene");
    let now = world.now;
    let ports = SimulatedPorts::new(world);
    let store = StoryStore::new(&ports);
    let kind = RequestKind::Drain {
        node: "pve2".into(),
        reason: "new firmware".into(),
        yes: true,
        shut_down: Default::default(),
        no_ticket: false,
        approved_plan: None,
    };
    let request = OperatorRequest {
        id: RequestId("ask-1".to_owned()),
        by: Person::from("alice"),
        at: now,
        ask: kind,
        revision: None,
    };
    store.submit_request(&request).await.expect("it is in memory");
    let crashes = CrashInjector::crashing_at(hang_points.iter().copied());
    let heartbeats = Arc::new(HeartbeatCounter::default());
    let mut world = build_ports(&ports, &store, &crashes, &rules, &Arc::default(), &Default::default());
    world.meter = heartbeats.clone();
    let loops = Arc::new(Reconciler::new(world, rules, Arc::default()));
    let turning = loops.clone();
    let task = tokio::spawn(async move { turning.run(CancellationToken::new()).await });
    (loops, heartbeats, crashes, task)
}

#[tokio::test]
async fn a_turn_that_hangs_gives_no_sign_of_life() {
    let (loops, heartbeats, crashes, task) = start_loop(&[0]).await;
    let reached = tokio::time::timeout(Duration::from_secs(30), crashes.wait_for_crash()).await;
    reached.expect("the first commit hangs");
    let hung = heartbeats.heartbeat_count();
    assert!(hung > 0, "the turn began, and looked");
    // Requests from the console are still answered, but must not count as heartbeats.
    for _ in 0..10 {
        loops.assess_node(&"pve3".into()).await.expect("a judgement");
    }
    assert_eq!(heartbeats.heartbeat_count(), hung, "a turn that hangs was held to be alive");
    assert!(!task.is_finished(), "it hangs, and did not end");
    task.abort();
}

#[tokio::test]
async fn a_healthy_loop_gives_signs_of_life() {
    let (_loops, heartbeats, _scythe, task) = start_loop(&[]).await;
    let waits = async {
        while heartbeats.waits.load(Ordering::SeqCst) < 2 {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), waits).await.expect("it waits between two turns, and says so");
    task.abort();
}
