//! Tests how the Proxmox port holds its reading of HA's rules against the migration preconditions of guest 101 on pve1.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{HaRuleDoubt, PveView};
use pitlane::ports::PvePort;
use serde_json::{Value, json};

use crate::contracts::pve_scripted::{ScriptedCluster, ScriptedReply, healthy_cluster, scripted_adapter};

const GUEST: GuestId = GuestId(101);
const PRECONDITIONS: &str = "GET /nodes/pve1/qemu/101/migrate";

fn node_rule(affinity: &str, nodes: &str) -> Value {
    json!([{"rule": "home", "type": "node-affinity", "affinity": affinity, "resources": "vm:101", "nodes": nodes}])
}

fn blocking(nodes: &[&str], sid: &str, cause: &str) -> ScriptedReply {
    let block = json!({"blocking-ha-resources": [{"sid": sid, "cause": cause}]});
    let blocked: Value = nodes.iter().map(|node| (node.to_string(), block.clone())).collect();
    ScriptedReply::Data(json!({"running": 1, "dependent-ha-resources": [], "not_allowed_nodes": blocked}))
}

fn cluster_with(rules: Value, preconditions: ScriptedReply) -> ScriptedCluster {
    healthy_cluster()
        .with_reply("GET /cluster/ha/rules", ScriptedReply::Data(rules))
        .with_reply(PRECONDITIONS, preconditions)
}

async fn observe_pve1(cluster: ScriptedCluster) -> (Arc<ScriptedCluster>, PveView) {
    let cluster = Arc::new(cluster);
    let nodes = BTreeSet::from([NodeName::from("pve1")]);
    let view = scripted_adapter(&cluster).observe_cluster(&nodes, &BTreeSet::new(), &nodes).await;
    (cluster, view)
}

fn doubts_in(view: &PveView) -> Vec<(GuestId, HaRuleDoubt)> {
    view.ha_rules.last_value().expect("the rules are read").doubts.clone().into_iter().collect()
}

#[tokio::test(start_paused = true)]
async fn blocks_that_a_rule_explains_refuse_no_node_and_cost_no_call() {
    for (rules, blocked) in
        [(node_rule("positive", "pve1"), &["pve2", "pve3"][..]), (node_rule("negative", "pve3"), &["pve3"])]
    {
        let (cluster, view) = observe_pve1(cluster_with(rules, blocking(blocked, "vm:101", "node-affinity"))).await;
        assert_eq!(doubts_in(&view), []);
        assert!(view.guests[&GUEST].last_value().expect("the guest is read").refused.is_empty());
        assert_eq!(cluster.count_requests(PRECONDITIONS), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_difference_that_lasts_puts_the_guests_rules_in_doubt() {
    let by_node_rule = |nodes| blocking(nodes, "vm:101", "node-affinity");
    let with_partner = ScriptedReply::Data(json!({"dependent-ha-resources": ["vm:106"]}));
    for (rules, preconditions, why) in [
        (
            node_rule("positive", "pve1,pve2"),
            by_node_rule(&["pve2"]),
            "rule home seems to block pve3, but Proxmox blocks pve2",
        ),
        (node_rule("negative", "pve3"), by_node_rule(&[]), "rule home seems to block pve3, but Proxmox blocks no node"),
        (json!([]), by_node_rule(&["pve2"]), "Proxmox blocks pve2, which no rule explains"),
        (
            json!([]),
            blocking(&["pve2"], "vm:106", "resource-affinity"),
            "Proxmox blocks pve2 because of guest 106, which no rule explains",
        ),
        (json!([]), with_partner, "Proxmox would migrate guest 106 along, which no rule explains"),
    ] {
        let (cluster, view) = observe_pve1(cluster_with(rules, preconditions)).await;
        assert_eq!(doubts_in(&view), [(GUEST, HaRuleDoubt::Contradicted(why.to_owned()))]);
        assert_eq!(cluster.count_requests(PRECONDITIONS), 2);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rule_that_is_added_between_two_calls_raises_no_doubt() {
    let cluster = cluster_with(node_rule("negative", "pve3"), blocking(&["pve3"], "vm:101", "node-affinity"))
        .with_first_reply("GET /cluster/ha/rules", ScriptedReply::Data(json!([])));
    let (cluster, view) = observe_pve1(cluster).await;
    assert_eq!(doubts_in(&view), []);
    assert_eq!(cluster.count_requests(PRECONDITIONS), 2);
}

#[tokio::test(start_paused = true)]
async fn an_older_release_need_not_name_node_rules() {
    let cluster = cluster_with(node_rule("positive", "pve1"), blocking(&[], "", ""))
        .with_reply("GET /nodes/pve1/version", ScriptedReply::Data(json!({"version": "9.1.7", "release": "9.1"})));
    assert_eq!(doubts_in(&observe_pve1(cluster).await.1), []);
}

#[tokio::test(start_paused = true)]
async fn an_unknown_cause_makes_the_guest_unknown() {
    let (_, view) = observe_pve1(cluster_with(json!([]), blocking(&["pve2"], "vm:101", "rack-affinity"))).await;
    assert_eq!(doubts_in(&view), [(GUEST, HaRuleDoubt::UnknownValue("the obstacle rack-affinity".to_owned()))]);
}
