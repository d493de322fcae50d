//! What the one turn does that answers a drain whose plan the person has already seen.

use std::sync::Arc;

use pitlane::decide::CommandScope;
use pitlane::model::case::{Case, Phase};
use pitlane::model::ids::{NodeName, Person, PlanHash, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::time::Time;
use pitlane::ports::LiveQueries as _;
use pitlane::reconcile::{CommandRun, KeptReadings, Reconciler};
use pitlane::sim::SimulatedPorts;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::build_ports;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::setup::build_cluster_and_rules;
use pitlane_stories::story_store::StoryStore;
use tokio::sync::watch;

#[tokio::test]
async fn one_turn_starts_the_plan_that_was_shown_with_and_without_the_service() {
    for scope in [None, Some(scope_for_requests_since(Time::MIN))] {
        let case = answer_drain(scope, |shown| shown).await;
        assert!(matches!(case.phase, Phase::Draining { .. }), "{case:?}");
        assert!(!case.owed.is_settled(), "the first steps are taken");
    }
}

#[tokio::test]
async fn another_plan_than_the_one_shown_waits_for_its_approval() {
    let case = answer_drain(None, |_| PlanHash("0".repeat(64))).await;
    assert!(case.needs_approval() && case.owed.is_settled(), "{case:?}");
}

#[tokio::test]
async fn a_command_starts_nothing_until_its_own_request_is_accepted() {
    let case = answer_drain(Some(scope_for_requests_since(Time::MAX)), |shown| shown).await;
    assert!(matches!(case.phase, Phase::Preparing { .. }) && case.owed.is_settled(), "{case:?}");
}

fn scope_for_requests_since(since: Time) -> CommandScope {
    CommandScope::NodeOnceAccepted { node: "pve2".into(), since }
}

/// Without a `scope`, the service answers. `choose_hash` gets the hash of the plan that `check` shows.
async fn answer_drain(scope: Option<CommandScope>, choose_hash: fn(PlanHash) -> PlanHash) -> Case {
    let script = parse_story_script("nodes 3\nvm 101 on pve2\n").expect("a scene");
    let (world, rules) = build_cluster_and_rules(&script).expect("a scene");
    let at = world.now;
    let cluster = SimulatedPorts::new(world);
    let store = StoryStore::new(&cluster);
    let crashes = CrashInjector::never_crashing();
    let ports = build_ports(&cluster, &store, &crashes, &rules, &Arc::default(), &Default::default());

    let run = scope.map(|scope| CommandRun { scope, alerts: Vec::new(), readings: KeptReadings::default() });
    let command = run.map(watch::Sender::new);
    let reconciler =
        Reconciler::new(ports, rules, Arc::default()).with_command_run(command.as_ref().map(watch::Sender::subscribe));

    let nodes = ["pve1", "pve2", "pve3"].map(NodeName::from);
    let verdicts = reconciler.assess_nodes(&nodes).await.expect("verdicts");
    let shown = verdicts[1].plan.as_ref().expect("a plan").approval_hash();

    let ask = RequestKind::Drain {
        node: "pve2".into(),
        reason: "new firmware".into(),
        yes: false,
        shut_down: Default::default(),
        no_ticket: false,
        approved_plan: Some(choose_hash(shown)),
    };
    let request =
        OperatorRequest { id: RequestId::from("ask-1"), by: Person::from("operator"), at, ask, revision: None };
    store.submit_request(&request).await.expect("it is in memory");
    reconciler.run_turn().await.expect("a turn");

    let snapshot = Arc::clone(&reconciler.subscribe_snapshots().borrow());
    snapshot.state.cases[0].clone()
}
