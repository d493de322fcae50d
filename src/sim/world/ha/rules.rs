//! What HA's rules mean for one guest. They are stored as they were written, and interpreted here without the model's
//! code, so that the tests compare two readings.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaNodeState, NodeAffinity};
use serde::{Deserialize, Serialize};

use super::super::SimCluster;
use super::SimHaManager;

/// From this release of Proxmox VE on, node affinity rules also block a migration by hand.
const NODE_RULES_BLOCK_SINCE: [u32; 2] = [9, 2];
/// The rank of a node that a rule which is not strict allows only as a last resort.
const FALLBACK_RANK: i64 = -1;

/// Why HA refuses a migration by hand to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimHaBlock {
    NodeRule,
    /// This guest is on the node, and the two are kept apart.
    Apart(GuestId),
}

impl SimHaManager {
    /// Returns the guests that are linked to this one by "keep together" rules, also through other guests.
    pub fn guests_kept_together(&self, guest: GuestId) -> BTreeSet<GuestId> {
        let mut found = BTreeSet::new();
        let mut unvisited = vec![guest];
        while let Some(next) = unvisited.pop() {
            let partners = self.guests_sharing_rule(next, AffinityKind::Together);
            unvisited.extend(partners.filter(|partner| *partner != guest && found.insert(*partner)));
        }
        found
    }

    /// Returns the guests that a "keep separate" rule names beside this guest, their partners, and those that such a
    /// rule names beside one of this guest's partners.
    pub(super) fn guests_kept_apart(&self, guest: GuestId) -> BTreeSet<GuestId> {
        let mut found = BTreeSet::new();
        for other in self.guests_sharing_rule(guest, AffinityKind::Apart) {
            found.insert(other);
            found.extend(self.guests_kept_together(other));
        }
        for partner in self.guests_kept_together(guest) {
            found.extend(self.guests_sharing_rule(partner, AffinityKind::Apart));
        }
        found
    }

    /// Returns the online nodes on which the guest may run, with their ranks. The node rule of a partner counts too.
    pub(super) fn rank_online_nodes(&self, guest: GuestId) -> BTreeMap<&NodeName, i64> {
        let partners = self.guests_kept_together(guest);
        let applies = |rule: &&NodeAffinity| {
            !self.broken.contains_key(&rule.rule)
                && (rule.guests.contains(&guest) || !rule.guests.is_disjoint(&partners))
        };
        let preferring = self.node_rules.iter().find(applies);
        let avoiding = self.avoid_rules.iter().find(applies);

        let rank = |node: &NodeName| {
            let (rule, listed_rank) = match (preferring, avoiding) {
                (Some(rule), _) => (rule, rule.nodes.get(node).copied()),
                (None, Some(rule)) => (rule, (!rule.nodes.contains_key(node)).then_some(0)),
                (None, None) => return Some(0),
            };
            listed_rank.or((!rule.strict).then_some(FALLBACK_RANK))
        };
        let online = self.nodes.iter().filter(|(_, member)| member.state == HaNodeState::Online);
        online.filter_map(|(node, _)| Some((node, rank(node)?))).collect()
    }

    pub(super) fn highest_ranked_nodes(&self, guest: GuestId) -> BTreeSet<NodeName> {
        let ranks = self.rank_online_nodes(guest);
        let top = ranks.values().max();
        ranks.iter().filter(|(_, rank)| Some(*rank) == top).map(|(node, _)| (*node).clone()).collect()
    }

    fn guests_sharing_rule(&self, guest: GuestId, kind: AffinityKind) -> impl Iterator<Item = GuestId> {
        let valid = self.guest_rules.iter().filter(move |rule| {
            rule.kind == kind && rule.guests.contains(&guest) && !self.broken.contains_key(&rule.rule)
        });
        valid.flat_map(|rule| &rule.guests).copied().filter(move |other| *other != guest)
    }
}

impl SimCluster {
    /// Returns what blocks a migration of the guest by hand. Unlike the scheduler, this counts stopped guests too.
    pub fn ha_blocks_of_migration(&self, guest: GuestId, target: &NodeName) -> Vec<SimHaBlock> {
        let ha = &self.ha;
        let is_online = ha.nodes.get(target).is_some_and(|member| member.state == HaNodeState::Online);
        if !ha.is_managed(guest) || !is_online {
            return Vec::new();
        }

        let source = self.guests.get(&guest).and_then(|guest| self.nodes.get(&guest.node));
        let is_open = if ha.resources.get(&guest).is_some_and(|resource| resource.failback) {
            ha.highest_ranked_nodes(guest).contains(target)
        } else {
            ha.rank_online_nodes(guest).contains_key(target)
        };
        let is_blocked_by_node_rule =
            !is_open && source.is_some_and(|node| node.runs_at_least(&NODE_RULES_BLOCK_SINCE));

        let is_on_target = |other: &GuestId| {
            let service = ha.services.get(other).filter(|_| ha.is_managed(*other));
            service.is_some_and(|service| &service.node == target && service.target.is_none())
        };
        let blocking_guests = ha.guests_kept_apart(guest).into_iter().filter(is_on_target).map(SimHaBlock::Apart);
        is_blocked_by_node_rule.then_some(SimHaBlock::NodeRule).into_iter().chain(blocking_guests).collect()
    }
}
