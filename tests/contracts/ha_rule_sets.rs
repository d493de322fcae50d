//! Compares the adapter and the simulation with the answers of Proxmox's own rule code to random sets of HA rules.
//! `tests/data/pve/ha-rule-sets.md` describes the data.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use pitlane::adapters::pve::ha_rules::{HaResponses, HaRestrictions, build_ha_rules};
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{AffinityKind, HaNodeState, HaRuleDoubt, HaRules};
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimRunState;
use pitlane::sim::world::ha::SimHaBlock;
use serde::Deserialize;
use serde_json::{Map, Value, from_value, json};

/// The node whose maintenance the answers `preferred` and `candidates` assume.
const LEAVING: &str = "pve1";

#[derive(Deserialize)]
struct RuleSet {
    seed: u64,
    nodes: BTreeMap<NodeName, HaNodeState>,
    rules: Vec<Value>,
    guests: Vec<RecordedGuest>,
}

#[derive(Deserialize)]
struct RecordedGuest {
    sid: String,
    node: NodeName,
    state: String,
    failback: Option<u8>,
    #[serde(default)]
    dependent: Vec<String>,
    #[serde(default)]
    blocking: BTreeMap<NodeName, Vec<String>>,
    #[serde(default)]
    preferred: BTreeSet<NodeName>,
    #[serde(default)]
    candidates: BTreeSet<NodeName>,
}

#[test]
fn the_adapter_finds_the_nodes_that_proxmox_prefers() {
    assert_no_guest_differs(|set, guest| {
        let online =
            set.nodes.iter().filter(|(node, state)| **state == HaNodeState::Online && node.as_str() != LEAVING);
        let online: BTreeSet<&NodeName> = online.map(|(node, _)| node).collect();
        let rules = set.read_by_adapter();
        let found = rules.node_rule_of(guest.id()).map_or(online.clone(), |rule| rule.preferred_nodes(&online));
        (found != guest.preferred.iter().collect()).then(|| format!("{found:?} instead of {:?}", guest.preferred))
    });
}

#[test]
fn the_rules_explain_proxmoxs_migration_preconditions() {
    assert_no_guest_differs(|set, guest| set.find_doubt(guest).map(|doubt| format!("{doubt:?}")));
}

/// Which node rule such a chain's guests get depends on the order of a Perl hash, so no reading can be right.
#[test]
fn a_chain_that_proxmox_merges_only_in_part_is_put_in_doubt() {
    let sets: Vec<RuleSet> = read_rule_sets().into_iter().filter(RuleSet::has_partly_merged_chain).collect();
    assert!(!sets.is_empty());
    for set in &sets {
        assert!(set.managed_guests().any(|guest| set.find_doubt(guest).is_some()), "seed {}", set.seed);
    }
}

#[test]
fn the_simulation_has_proxmoxs_candidates() {
    assert_no_guest_differs(|set, guest| {
        let mut world = set.simulate();
        world.ha.nodes.get_mut(LEAVING).expect("a member").state = HaNodeState::Maintenance;
        let found = world.ha.candidate_nodes(guest.id());
        (found != guest.candidates).then(|| format!("{found:?} instead of {:?}", guest.candidates))
    });
}

#[test]
fn the_simulation_blocks_what_proxmox_blocks() {
    assert_no_guest_differs(|set, guest| {
        let world = set.simulate();
        set.nodes.keys().filter(|node| **node != guest.node).find_map(|node| {
            let causes = guest.blocking.get(node).into_iter().flatten();
            let block = |cause: &String| match cause.as_str() {
                "node-affinity" => SimHaBlock::NodeRule,
                sid => SimHaBlock::Apart(parse_sid(sid)),
            };
            let expected: Vec<SimHaBlock> = causes.map(block).collect();
            let found = world.ha_blocks_of_migration(guest.id(), node);
            let is_same = found.len() == expected.len() && found.iter().all(|block| expected.contains(block));
            (!is_same).then(|| format!("{node}: {found:?} instead of {expected:?}"))
        })
    });
}

fn read_rule_sets() -> Vec<RuleSet> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/pve/ha-rule-sets.jsonl");
    let text = fs::read_to_string(path).expect("the rule sets");
    text.lines().map(|line| serde_json::from_str(line).expect("a rule set")).collect()
}

fn assert_no_guest_differs(find_difference: impl Fn(&RuleSet, &RecordedGuest) -> Option<String>) {
    let mut sets = read_rule_sets();
    sets.retain(|set| !set.has_partly_merged_chain());
    assert!(sets.len() >= 290);

    let mut differences = Vec::new();
    for set in &sets {
        for guest in set.managed_guests() {
            let difference = find_difference(set, guest);
            differences.extend(difference.map(|text| format!("seed {}, {}: {text}", set.seed, guest.sid)));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

impl RuleSet {
    fn managed_guests(&self) -> impl Iterator<Item = &RecordedGuest> {
        self.guests.iter().filter(|guest| guest.state != "ignored")
    }

    /// Whether, by Proxmox's own answers, a guest has two partners that are not each other's.
    fn has_partly_merged_chain(&self) -> bool {
        self.managed_guests().any(|guest| {
            let mut partners = self.managed_guests().filter(|other| guest.dependent.contains(&other.sid));
            partners.any(|partner| partner.dependent.len() != guest.dependent.len())
        })
    }

    fn find_doubt(&self, guest: &RecordedGuest) -> Option<HaRuleDoubt> {
        let response = from_value(guest.preconditions()).expect("preconditions");
        let restrictions = HaRestrictions::from_preconditions(guest.id(), &guest.node, &response).expect("an HA guest");
        restrictions.find_doubt(&self.read_by_adapter(), &self.simulate().ha_view(), Some("9.2.11"))
    }

    fn read_by_adapter(&self) -> HaRules {
        let row = |guest: &RecordedGuest| json!({"sid": guest.sid, "state": guest.state, "failback": guest.failback});
        build_ha_rules(&HaResponses {
            resources: from_value(self.guests.iter().map(row).collect()).expect("resources"),
            rules: from_value(json!(self.rules)).expect("rules"),
            groups: Vec::new(),
            options: from_value(json!({})).expect("options"),
            members: self.nodes.keys().cloned().collect(),
        })
    }

    fn simulate(&self) -> SimCluster {
        let mut builder = SimCluster::builder(self.nodes.len() as u32);
        for guest in &self.guests {
            let run = if guest.state == "stopped" { SimRunState::Stopped } else { SimRunState::Running };
            builder = builder.with_guest(guest.id().0, guest.node.as_str(), |built| built.run = run);
            builder = builder.with_ha_guests(&[guest.id().0]);
        }

        for rule in self.rules.iter().filter(|rule| rule["disable"].is_null() && rule["errors"].is_null()) {
            let text = |key: &str| rule[key].as_str().expect("a text");
            let guests: Vec<u32> = text("resources").split(',').map(|sid| parse_sid(sid).0).collect();
            let is_strict = rule["strict"] == 1;
            builder = match (text("type"), text("affinity")) {
                ("node-affinity", "positive") => {
                    let nodes: Vec<_> = text("nodes").split(',').map(parse_node_with_priority).collect();
                    builder.with_node_affinity_rule(text("rule"), &guests, &nodes, is_strict)
                }
                ("node-affinity", _) => {
                    let nodes: Vec<_> = text("nodes").split(',').collect();
                    builder.with_avoiding_rule(text("rule"), &guests, &nodes, is_strict)
                }
                (_, "positive") => builder.with_guest_affinity_rule(text("rule"), AffinityKind::Together, &guests),
                _ => builder.with_guest_affinity_rule(text("rule"), AffinityKind::Apart, &guests),
            };
        }

        let mut world = builder.build();
        for guest in &self.guests {
            let resource = world.ha.resources.get_mut(&guest.id()).expect("a resource");
            resource.requested.clone_from(&guest.state);
            resource.failback = guest.failback != Some(0);
        }
        for (node, state) in &self.nodes {
            world.ha.nodes.get_mut(node).expect("a member").state = *state;
        }
        world
    }
}

impl RecordedGuest {
    fn id(&self) -> GuestId {
        parse_sid(&self.sid)
    }

    /// The answers in the form in which the API sends them.
    fn preconditions(&self) -> Value {
        let row = |cause: &String| match cause.as_str() {
            "node-affinity" => json!({"sid": self.sid, "cause": cause}),
            sid => json!({"sid": sid, "cause": "resource-affinity"}),
        };
        let blocked = self.blocking.iter().map(|(node, causes)| {
            (node.to_string(), json!({"blocking-ha-resources": causes.iter().map(row).collect::<Value>()}))
        });
        json!({"dependent-ha-resources": self.dependent, "not_allowed_nodes": blocked.collect::<Map<_, _>>()})
    }
}

fn parse_sid(sid: &str) -> GuestId {
    GuestId(sid[3..].parse().expect("a guest's ID"))
}

fn parse_node_with_priority(entry: &str) -> (&str, i64) {
    entry.split_once(':').map_or((entry, 0), |(node, priority)| (node, priority.parse().expect("a priority")))
}
