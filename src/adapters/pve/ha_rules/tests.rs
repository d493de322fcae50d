use serde_json::{Value, from_value, json};

use super::*;

fn build_from(resources: Value, rules: Value) -> HaRules {
    build_ha_rules(&HaResponses {
        resources: from_value(resources).expect("resources"),
        rules: from_value(rules).expect("rules"),
        groups: Vec::new(),
        options: from_value(json!({"crs": {"ha": "dynamic", "ha-auto-rebalance": 1}})).expect("options"),
        members: Vec::new(),
    })
}

#[test]
fn older_releases_count_only_ha_managed_guests() {
    for (release, managed_only) in
        [("9.2.11", false), ("9.1.7", false), ("9.1.6", true), ("8.4-1", true), ("10.0", false), ("?", false)]
    {
        assert_eq!(scheduler_counts_only_ha_guests(release), managed_only, "{release}");
    }
}

#[test]
fn a_rule_with_errors_is_ignored_and_reported() {
    let rules = json!([
        {"rule": "a", "type": "resource-affinity", "affinity": "negative", "resources": "vm:1,vm:2",
         "errors": {"resources": ["shares two", "or more"]}},
        {"rule": "b", "type": "node-affinity", "resources": "vm:1", "nodes": "n1:2,n2", "strict": 1},
        {"rule": "c", "type": "resource-affinity", "affinity": "positive", "resources": "vm:1,vm:2", "disable": 1},
    ]);
    let rules = build_from(json!([]), rules);
    assert_eq!(rules.broken["a"], "shares two; or more");
    assert!(rules.guests.is_empty() && rules.nodes.len() == 1 && rules.auto_rebalance);
}

#[test]
fn an_unknown_value_puts_only_its_guests_in_doubt() {
    let resources = json!([{"sid": "vm:1", "state": "paused"}, {"sid": "vm:5", "state": "enabled"}]);
    let rules = json!([
        {"rule": "a", "type": "rack-affinity", "affinity": "negative", "resources": "vm:2"},
        {"rule": "b", "type": "node-affinity", "affinity": "neutral", "resources": "vm:3", "nodes": "n1"},
        {"rule": "c", "type": "resource-affinity", "affinity": "near", "resources": "ct:4"},
        {"rule": "d", "type": "rack-affinity", "resources": "vm:5", "disable": 1},
    ]);
    let rules = build_from(resources, rules);

    let expected = [
        (1, "the requested state paused"),
        (2, "the type rack-affinity of rule a"),
        (3, "the affinity neutral of rule b"),
        (4, "the affinity near of rule c"),
    ];
    assert_eq!(rules.doubts, expected.map(|(id, what)| (GuestId(id), HaRuleDoubt::UnknownValue(what.into()))).into());
    assert!(rules.guests.is_empty() && rules.nodes.is_empty());
}
