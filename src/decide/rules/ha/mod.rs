//! Predicts from HA's rules where HA could put a guest. If HA finds no node it silently does nothing, so pitlane has to
//! detect that in advance.

mod forecast;
mod partners;
mod scheduler;

use std::collections::BTreeSet;
use std::time::Duration;

pub(crate) use forecast::{HaForecast, forecast_ha_moves};
pub(crate) use partners::{find_partners_holding_guest, would_ha_return_guest_to};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    AffinityKind, ClusterSnapshot, GuestKind, HaNodeState, HaRules, HaView, ResourceAffinity,
};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{HaWait, Wait};
pub(crate) use scheduler::BasicScheduler;

use crate::view::Reading;

/// Proxmox itself considers a manager with an older timestamp dead.
pub(crate) const DEAD_AFTER_SECS: u64 = 30;
/// How long HA's manager takes from a command, or from a node's return, to the moves that follow from it.
pub(crate) const TWO_HA_CYCLES: Duration = Duration::from_secs(20);

/// Whether HA moves this guest when its node enters maintenance. It moves only guests whose requested state is
/// "started" and that are not in the error state.
pub(crate) fn is_moved_by_ha(guest: GuestId, ha: &HaView, rules: &HaRules) -> bool {
    ha.services.get(&guest).is_some_and(|service| service.state != ERROR_STATE)
        && rules.resources.get(&guest).is_some_and(|r| r.requested == "started")
}

/// Whether HA has fenced the guest's node and has found no other node to start it on.
pub(crate) fn is_waiting_for_recovery_node(guest: GuestId, ha: &HaView) -> bool {
    ha.services.get(&guest).is_some_and(|service| service.state == "recovery")
}

/// Whether a person has disabled the guest's failback (`nofailback` of its group in Proxmox 8). HA then leaves it where
/// maintenance put it.
pub(crate) fn is_failback_disabled(guest: GuestId, rules: &HaRules) -> bool {
    rules.resources.get(&guest).is_some_and(|resource| !resource.failback)
}

/// The HA state of a guest that HA has given up on.
const ERROR_STATE: &str = "error";

/// The commands that take a guest out of HA's error state, which HA never leaves by itself. `None` if the guest is not
/// in that state.
pub(crate) fn commands_to_clear_ha_error(guest: GuestId, kind: GuestKind, ha: &HaView) -> Option<String> {
    let service = ha.services.get(&guest)?;
    let set = format!("ha-manager set {} --state", ha_resource_id(guest, kind));
    (service.state == ERROR_STATE).then(|| format!("{set} disabled, fix it, then {set} started"))
}

/// HA's name for a guest: `vm:101`, `ct:200`.
pub(crate) fn ha_resource_id(guest: GuestId, kind: GuestKind) -> String {
    match kind {
        GuestKind::Qemu => format!("vm:{guest}"),
        GuestKind::Lxc => format!("ct:{guest}"),
    }
}

/// Whether HA ignores this guest, so that it moves like a guest without HA.
pub(crate) fn is_ignored_by_ha(guest: GuestId, rules: &HaRules) -> bool {
    rules.resources.get(&guest).is_some_and(|resource| resource.requested == "ignored")
}

/// The nodes that HA may choose for `guest` once `leaving_node` is in maintenance.
///
/// # Errors
/// There is no such node; the error says why.
pub(crate) fn candidate_nodes(
    guest: GuestId,
    leaving_node: &NodeName,
    cluster: &ClusterSnapshot,
    ha: &HaView,
    rules: &HaRules,
) -> Result<BTreeSet<NodeName>, Wait> {
    let usable = usable_nodes(leaving_node, cluster, ha);
    let open = candidates_among(guest, &usable, ha, rules)
        .map_err(|why| Wait::Ha(HaWait::HaNoCandidate { guest, why, help: None }))?;
    Ok(open.into_iter().cloned().collect())
}

/// The usable nodes that the node affinity rule prefers, without those that hold a guest which this one is kept apart
/// from.
fn candidates_among<'a>(
    guest: GuestId,
    usable_nodes: &BTreeSet<&'a NodeName>,
    ha: &HaView,
    rules: &HaRules,
) -> Result<BTreeSet<&'a NodeName>, String> {
    let mut open = nodes_allowed_by_node_affinity(guest, usable_nodes, rules)?;
    for rule in trusted_guest_rules(guest, AffinityKind::Apart, rules) {
        let others = rule.guests.iter().filter(|other| **other != guest);
        let taken: BTreeSet<&NodeName> = others.flat_map(|other| nodes_where_ha_counts_guest(*other, ha)).collect();
        open.retain(|node| !taken.contains(node));
        if open.is_empty() {
            return Err(format!("rule {} keeps it apart from the guests on every node left", rule.rule));
        }
    }
    Ok(open)
}

/// No rule counts for a guest whose rules are in doubt, because HA may choose any node for it.
fn trusted_guest_rules(guest: GuestId, kind: AffinityKind, rules: &HaRules) -> impl Iterator<Item = &ResourceAffinity> {
    let is_trusted = !rules.doubts.contains_key(&guest);
    rules.guest_rules_of(guest, kind).filter(move |_| is_trusted)
}

/// Whether HA would leave this guest on `node`. If its rules prefer another node, HA would move the guest away again.
pub(crate) fn ha_lets_guest_stay(
    guest: GuestId,
    node: &NodeName,
    cluster: &ClusterSnapshot,
    ha: &HaView,
    rules: &HaRules,
) -> bool {
    // No node has the empty name, so all nodes stay candidates.
    let none_leaves = NodeName::from("");
    candidate_nodes(guest, &none_leaves, cluster, ha, rules)
        .is_known_and("HA has no node for the guest", |open| open.contains(node))
}

/// Whether HA leaves a guest on `node` for good after a requested migration, and moves no other guest for that. It would
/// take the guest on to a node that a rule ranks higher, or that it left for an earlier maintenance.
pub(crate) fn would_ha_keep_guest_on(
    guest: GuestId,
    node: &NodeName,
    cluster: &ClusterSnapshot,
    ha: &HaView,
    rules: &HaRules,
) -> bool {
    if rules.doubts.contains_key(&guest) || rules.guests.iter().any(|rule| rule.guests.contains(&guest)) {
        return false;
    }

    let rule = rules.node_rule_of(guest);
    if is_failback_disabled(guest, rules) {
        return rule.is_none_or(|rule| rule.is_node_allowed(node));
    }
    let remembers_node = ha.services.get(&guest).is_some_and(|service| service.maintenance_node.is_some());
    !remembers_node && rule.is_none_or(|rule| rule.preferred_nodes(&cluster.nodes.keys().collect()).contains(node))
}

/// The nodes on which HA counts a guest: its current node, followed by its target while it moves. A stopped guest
/// counts nowhere.
fn nodes_where_ha_counts_guest(guest: GuestId, ha: &HaView) -> impl Iterator<Item = &NodeName> {
    let service = ha.services.get(&guest);
    let runs = service.filter(|service| !matches!(service.state.as_str(), "stopped" | "request_start"));
    runs.into_iter().flat_map(|service| std::iter::once(&service.node).chain(&service.target))
}

/// Nodes that are online for HA once `leaving_node` is in maintenance.
fn usable_nodes<'a>(leaving_node: &NodeName, cluster: &'a ClusterSnapshot, ha: &HaView) -> BTreeSet<&'a NodeName> {
    let is_usable = |node: &&NodeName| {
        *node != leaving_node
            && cluster.is_online(node)
            && !ha.is_maintenance_requested(node)
            && ha.nodes.get(*node).is_none_or(|n| n.state == HaNodeState::Online)
    };
    cluster.nodes.keys().filter(is_usable).collect()
}

/// The usable nodes that HA's node affinity rule allows, regardless of what runs there. If the guest's rules are in
/// doubt, these are all usable nodes.
///
/// # Errors
/// There is no such node; the error says why.
pub(crate) fn nodes_allowed_by_node_affinity<'a>(
    guest: GuestId,
    usable_nodes: &BTreeSet<&'a NodeName>,
    rules: &HaRules,
) -> Result<BTreeSet<&'a NodeName>, String> {
    let rule = rules.node_rule_of(guest).filter(|_| !rules.doubts.contains_key(&guest));
    let open = rule.map_or_else(|| usable_nodes.clone(), |rule| rule.preferred_nodes(usable_nodes));
    match rule {
        _ if !open.is_empty() => Ok(open),
        Some(rule) if rule.strict => Err(format!("rule {} allows only {}", rule.rule, format_list(rule.nodes.keys()))),
        _ => Err("no other node is online for HA".to_owned()),
    }
}
