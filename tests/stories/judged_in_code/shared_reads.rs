//! Nodes that wait for their drain or their verdict share what is read about the members.

use std::sync::Arc;

use pitlane::model::ids::{NodeName, Person, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::ports::LiveQueries;
use pitlane::reconcile::Reconciler;
use pitlane::sim::SimulatedPorts;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::build_ports;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::setup::build_cluster_and_rules;
use pitlane_stories::story_store::StoryStore;

const MEMBER_COUNT: usize = 20;

#[tokio::test]
async fn a_second_waiting_node_does_not_have_every_member_read_again() {
    let one = count_reads_of_a_later_turn(&["pve2"]).await;
    let two = count_reads_of_a_later_turn(&["pve2", "pve3"]).await;

    assert!(one > MEMBER_COUNT, "every member's condition is due, but the turn made {one} reads");
    assert!(two - one < MEMBER_COUNT, "{one} reads for one waiting node, and {two} for two");
}

#[tokio::test]
async fn the_verdicts_of_one_request_read_the_links_of_each_member_once() {
    let count_reads = async |nodes: &[NodeName]| {
        let (cluster, _, reconciler) = start_loop();
        reconciler.run_turn().await.expect("a turn");
        cluster.take_query_count();
        reconciler.assess_nodes(nodes).await.expect("verdicts");
        cluster.take_query_count()
    };

    let one = count_reads(&["pve2".into()]).await;
    let two = count_reads(&["pve2".into(), "pve3".into()]).await;

    assert!(one > MEMBER_COUNT && two - one < MEMBER_COUNT, "{one} reads for one verdict, and {two} for two");
}

fn start_loop() -> (SimulatedPorts, Arc<StoryStore>, Reconciler) {
    let script = parse_story_script(&format!("nodes {MEMBER_COUNT}\nvm 101 on pve2\nvm 102 on pve3\n"));
    let (world, rules) = build_cluster_and_rules(&script.expect("a scene")).expect("a scene");
    let cluster = SimulatedPorts::new(world);
    let store = StoryStore::new(&cluster);
    let crashes = CrashInjector::never_crashing();
    let ports = build_ports(&cluster, &store, &crashes, &rules, &Arc::default(), &Default::default());
    (cluster, store, Reconciler::new(ports, rules, Arc::default()))
}

async fn count_reads_of_a_later_turn(waiting_nodes: &[&str]) -> usize {
    let (cluster, store, reconciler) = start_loop();
    let at = cluster.lock_cluster().now;

    for node in waiting_nodes {
        let ask = RequestKind::Drain {
            node: (*node).into(),
            reason: "new firmware".into(),
            yes: false,
            shut_down: Default::default(),
            no_ticket: false,
            approved_plan: None,
        };
        let request =
            OperatorRequest { id: RequestId::from(*node), by: Person::from("operator"), at, ask, revision: None };
        store.submit_request(&request).await.expect("it is in memory");
    }
    reconciler.run_turn().await.expect("a turn");
    assert_eq!(reconciler.subscribe_snapshots().borrow().observed.surveys.len(), waiting_nodes.len());

    cluster.advance_secs(40);
    cluster.take_query_count();
    reconciler.run_turn().await.expect("a turn");
    cluster.take_query_count()
}
