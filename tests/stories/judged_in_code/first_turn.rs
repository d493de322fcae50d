//! What the front ends are shown between the start of the service and the end of its first turn.

use std::sync::Arc;

use pitlane::model::ids::{Person, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::time::Time;
use pitlane::reconcile::Reconciler;
use pitlane::sim::SimulatedPorts;
use tokio_util::sync::CancellationToken;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::build_ports;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::setup::build_cluster_and_rules;
use pitlane_stories::story_store::StoryStore;

#[tokio::test]
async fn an_open_case_is_shown_before_the_first_turn_after_a_restart() {
    let script = parse_story_script("nodes 3\nvm 101 on pve2\n").expect("a scene");
    let (world, rules) = build_cluster_and_rules(&script).expect("a scene");
    let at = world.now;
    let cluster = SimulatedPorts::new(world);
    let store = StoryStore::new(&cluster);
    let start_service = || {
        let crashes = CrashInjector::never_crashing();
        let ports = build_ports(&cluster, &store, &crashes, &rules, &Arc::default(), &Default::default());
        Reconciler::new(ports, rules.clone(), Arc::default())
    };
    let ask = RequestKind::Drain {
        node: "pve2".into(),
        reason: "new firmware".into(),
        yes: true,
        shut_down: Default::default(),
        no_ticket: false,
        approved_plan: None,
    };
    let request =
        OperatorRequest { id: RequestId("ask-1".to_owned()), by: Person::from("operator"), at, ask, revision: None };
    store.submit_request(&request).await.expect("it is in memory");
    start_service().run_turn().await.expect("a turn");

    let restarted = start_service();
    let snapshots = restarted.subscribe_snapshots();
    let stop = CancellationToken::new();
    stop.cancel();
    restarted.run(stop).await;

    let shown = Arc::clone(&snapshots.borrow());
    assert_eq!(shown.turn_at, Time::MIN, "no turn has run");
    assert_eq!(shown.state.cases.iter().map(|case| case.node.as_str()).collect::<Vec<_>>(), ["pve2"]);
    assert!(!snapshots.has_changed().expect("the loop exists"), "those who wait for a turn are not woken");
}
