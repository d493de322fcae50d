//! What HA will do, as far as its rules tell: where it could put a guest. HA says nothing when it finds no place,
//! and then nothing happens; so we find it before.

mod forecast;
mod scheduler;

use std::collections::BTreeSet;

pub use forecast::{Forecast, forecast};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Affinity, GuestKind, HaNodeState, HaRules, HaView, Opinion};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;
pub use scheduler::BasicScheduler;

/// Does HA move this guest when its node goes into maintenance? Only what is requested to run, is not ignored, and is not in
/// error: that one it leaves to people.
pub fn moves(guest: GuestId, ha: &HaView, rules: &HaRules) -> bool {
    ha.services.get(&guest).is_some_and(|service| service.state != ERROR)
        && rules.resources.get(&guest).is_some_and(|r| r.requested == "started")
}

/// HA leaves this guest where maintenance puts it: a person has switched its failback off (`nofailback` of its group in
/// Proxmox 8).
pub fn keeps_away(guest: GuestId, rules: &HaRules) -> bool {
    rules.resources.get(&guest).is_some_and(|resource| !resource.failback)
}

/// HA's word for a guest that it has given up.
const ERROR: &str = "error";

/// How a person ends it that HA has given up a guest, which HA itself never does. `None`: it has not.
pub fn given_up(guest: GuestId, kind: GuestKind, ha: &HaView) -> Option<String> {
    let service = ha.services.get(&guest)?;
    let set = format!("ha-manager set {} --state", sid(guest, kind));
    (service.state == ERROR).then(|| format!("{set} disabled, mend it, then {set} started"))
}

/// HA's name for a guest: `vm:101`, `ct:200`.
pub fn sid(guest: GuestId, kind: GuestKind) -> String {
    match kind {
        GuestKind::Qemu => format!("vm:{guest}"),
        GuestKind::Lxc => format!("ct:{guest}"),
    }
}

/// HA looks away from this guest: it moves like any other.
pub fn ignored(guest: GuestId, rules: &HaRules) -> bool {
    rules.resources.get(&guest).is_some_and(|resource| resource.requested == "ignored")
}

/// Nodes that HA may choose for `guest` once `leaving` is in maintenance.
///
/// # Errors
/// There is none, with the reason.
pub fn candidates(
    guest: GuestId,
    leaving: &NodeName,
    cluster: &Opinion,
    ha: &HaView,
    rules: &HaRules,
) -> Result<BTreeSet<NodeName>, Wait> {
    let no = |why: String| Wait::HaNoCandidate { guest, why, help: None };
    let mut open = allowed_among(guest, &usable(leaving, cluster, ha), rules).map_err(no)?;
    for rule in
        rules.guests.iter().filter(|rule| rule.kind == Affinity::Apart && rule.guests.contains(&guest))
    {
        if rules.broken.contains_key(&rule.rule) {
            continue;
        }
        let others = rule.guests.iter().filter(|other| **other != guest);
        let taken: BTreeSet<&NodeName> = others.flat_map(|other| places(*other, ha)).collect();
        open.retain(|node| !taken.contains(node));
        if open.is_empty() {
            return Err(no(format!("rule {} keeps it apart from the guests on every node left", rule.rule)));
        }
    }
    Ok(open.into_iter().cloned().collect())
}

/// Would HA leave this guest on `node`? Where its rules want it elsewhere by now, it would take the guest away again.
pub fn leaves_on(guest: GuestId, node: &NodeName, cluster: &Opinion, ha: &HaView, rules: &HaRules) -> bool {
    let none_leaves = NodeName::from("");
    candidates(guest, &none_leaves, cluster, ha, rules).is_ok_and(|open| open.contains(node))
}

/// Where a guest of HA counts: where it is and, while it moves, where it is going; that comes last. A stopped one is nowhere.
fn places(guest: GuestId, ha: &HaView) -> impl Iterator<Item = &NodeName> {
    let service = ha.services.get(&guest);
    let runs = service.filter(|service| !matches!(service.state.as_str(), "stopped" | "request_start"));
    runs.into_iter().flat_map(|service| std::iter::once(&service.node).chain(&service.target))
}

/// Nodes that are online for HA once `leaving` is in maintenance.
fn usable<'a>(leaving: &NodeName, cluster: &'a Opinion, ha: &HaView) -> BTreeSet<&'a NodeName> {
    let is_usable = |node: &&NodeName| {
        *node != leaving
            && cluster.online(node)
            && !ha.maintenance_requested(node)
            && ha.nodes.get(*node).is_none_or(|n| n.state == HaNodeState::Online)
    };
    cluster.nodes.keys().filter(is_usable).collect()
}

/// Those of the usable nodes that HA's rules about nodes leave open, whatever runs there.
///
/// Only the best priority class of an affinity rule counts among its online nodes, and a rule that is not strict
/// falls back to others only when none of its nodes is online: a free third node is never used otherwise.
///
/// # Errors
/// There is none, with the reason.
pub fn allowed_among<'a>(
    guest: GuestId,
    usable: &BTreeSet<&'a NodeName>,
    rules: &HaRules,
) -> Result<BTreeSet<&'a NodeName>, String> {
    let mut open = usable.clone();
    for rule in rules.nodes.iter().filter(|rule| rule.guests.contains(&guest)) {
        if rules.broken.contains_key(&rule.rule) {
            continue;
        }
        match open.iter().filter_map(|node| rule.nodes.get(*node)).max() {
            Some(best) => open.retain(|node| rule.nodes.get(*node) == Some(best)),
            None if rule.strict => {
                return Err(format!("rule {} allows only {}", rule.rule, list(rule.nodes.keys())));
            }
            None => {}
        }
    }
    if open.is_empty() { Err("no other node is online for HA".to_owned()) } else { Ok(open) }
}
