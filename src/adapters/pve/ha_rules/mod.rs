//! Converts HA's resources, rules and groups to the rules that HA applies.

mod cross_check;
mod restrictions;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    AffinityKind, DatacenterOptions, HaResource, HaRuleDoubt, HaRules, HaScheduler, NodeAffinity, ResourceAffinity,
};
pub use restrictions::HaRestrictions;

use super::views::{guest_id_from_sid, is_flag_set};
use super::wire::{ClusterOptionsResponse, HaGroupRow, HaResourceRow, HaRuleRow, PerlList};

/// The states that can be requested for a resource.
pub const REQUESTED_STATES: [&str; 5] = ["started", "enabled", "stopped", "disabled", "ignored"];

/// What Proxmox lists about HA's configuration.
pub struct HaResponses {
    pub resources: Vec<HaResourceRow>,
    pub rules: Vec<HaRuleRow>,
    pub groups: Vec<HaGroupRow>,
    pub options: ClusterOptionsResponse,
    /// The cluster's nodes. They matter only if a rule avoids nodes.
    pub members: Vec<NodeName>,
}

/// Combines the HA resources with the rules of Proxmox 9 and any remaining groups of Proxmox 8.
pub fn build_ha_rules(responses: &HaResponses) -> HaRules {
    let options = &responses.options;
    let datacenter = DatacenterOptions {
        scheduler: if options.uses_basic_scheduler() { HaScheduler::Basic } else { HaScheduler::Weighing },
        // Which guests the scheduler counts depends on the release of the HA master. That release is read separately.
        counts_managed_only: false,
        workers: options.max_ha_workers(),
        bwlimit: options.max_migration_bytes_per_sec(),
        enforced_ids: options.enforced_guest_ids(),
    };
    let mut rules = HaRules { auto_rebalance: options.has_auto_rebalance(), datacenter, ..HaRules::default() };

    for resource in &responses.resources {
        add_resource(&mut rules, resource, &responses.groups);
    }
    rules.nodes.extend(responses.groups.iter().map(|group| rule_from_group(group, &responses.resources)));
    for row in responses.rules.iter().filter(|row| !is_flag_set(row.disable)) {
        add_rule(&mut rules, row, &responses.members);
    }

    rules.extend_rules_to_partners();
    rules
}

/// Whether HA's basic scheduler counts only HA-managed guests in this Proxmox release. That is true before 9.1.7, which
/// is the first release with ha-manager 5.1.2 or later.
pub(super) fn scheduler_counts_only_ha_guests(release: &str) -> bool {
    parse_release(release).is_some_and(|numbers| numbers < vec![9, 1, 7])
}

fn parse_release(release: &str) -> Option<Vec<u32>> {
    let numbers: Vec<u32> = release.split(['.', '-', '~']).map_while(|n| n.parse().ok()).collect();
    (!numbers.is_empty()).then_some(numbers)
}

fn add_resource(rules: &mut HaRules, resource: &HaResourceRow, groups: &[HaGroupRow]) {
    let Some(id) = guest_id_from_sid(&resource.sid) else { return };
    let group = groups.iter().find(|group| resource.group.as_ref() == Some(&group.group));
    let failback = resource.failback.map_or(!group.is_some_and(|group| is_flag_set(group.nofailback)), |flag| flag.0);

    let requested = resource.state.as_deref().unwrap_or("started");
    if !REQUESTED_STATES.contains(&requested) {
        rules.doubts.insert(id, HaRuleDoubt::UnknownValue(format!("the requested state {requested}")));
    }

    // `enabled` is the old name for `started`.
    let requested = if requested == "enabled" { "started" } else { requested }.to_owned();
    rules.resources.insert(id, HaResource { requested, failback });
}

fn rule_from_group(group: &HaGroupRow, resources: &[HaResourceRow]) -> NodeAffinity {
    let members = resources.iter().filter(|resource| resource.group.as_ref() == Some(&group.group));
    NodeAffinity {
        rule: group.group.0.clone(),
        guests: members.filter_map(|resource| guest_id_from_sid(&resource.sid)).collect(),
        nodes: parse_node_priorities(&group.nodes),
        strict: is_flag_set(group.restricted),
    }
}

fn add_rule(rules: &mut HaRules, row: &HaRuleRow, members: &[NodeName]) {
    let name = &row.rule.0;
    if !row.errors.is_empty() {
        // Proxmox silently ignores a rule that has errors.
        let messages: Vec<&str> = row.errors.values().flat_map(|texts| texts.as_slice()).map(|text| &**text).collect();
        rules.broken.insert(name.clone(), messages.join("; "));
        return;
    }

    let guests: BTreeSet<GuestId> = row.resources.0.iter().filter_map(|sid| guest_id_from_sid(sid)).collect();
    let node_rule = || NodeAffinity {
        rule: name.clone(),
        guests: guests.clone(),
        nodes: parse_node_priorities(&row.nodes),
        strict: is_flag_set(row.strict),
    };
    let guest_rule = |kind| ResourceAffinity { rule: name.clone(), guests: guests.clone(), kind };
    let doubts = |what: String| guests.iter().map(move |id| (*id, HaRuleDoubt::UnknownValue(what.clone())));

    match (&*row.kind, row.affinity.as_deref()) {
        ("node-affinity", None | Some("positive")) => rules.nodes.push(node_rule()),
        ("node-affinity", Some("negative")) => rules.nodes.push(node_rule().inverted(members)),
        ("resource-affinity", Some("positive")) => rules.guests.push(guest_rule(AffinityKind::Together)),
        ("resource-affinity", Some("negative")) => rules.guests.push(guest_rule(AffinityKind::Apart)),
        ("node-affinity" | "resource-affinity", affinity) => {
            rules.doubts.extend(doubts(format!("the affinity {} of rule {name}", affinity.unwrap_or("(none)"))));
        }
        (kind, _) => rules.doubts.extend(doubts(format!("the type {kind} of rule {name}"))),
    }
}

/// Parses entries such as `pve1:2`, which has priority 2. Without a number the priority is 0.
fn parse_node_priorities(nodes: &PerlList) -> BTreeMap<NodeName, i64> {
    let split = nodes.0.iter().map(|item| match item.split_once(':') {
        Some((name, priority)) => (name, priority.parse().unwrap_or(0)),
        None => (item.as_str(), 0),
    });
    split.map(|(name, priority)| (NodeName::from(name), priority)).collect()
}
