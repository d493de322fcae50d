//! What a guest's migration preconditions say about HA's rules, and whether pitlane concludes the same from the rules.
//!
//! The preconditions are about a migration by hand, now. They do not say where HA puts the guest in maintenance: with
//! failback on, they block every node below the preferred one. But Proxmox computes them from the rules as HA applies
//! them, so a difference shows that pitlane misreads a rule.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaNodeState, HaRuleDoubt, HaRules, HaView};
use pitlane_model::text::words::format_list;

use super::parse_release;
use crate::pve::views::guest_id_from_sid;
use crate::pve::wire::PreconditionsResponse;

/// From this release on, the preconditions also name the nodes that a node affinity rule blocks.
const NAMES_NODE_RULES_SINCE: [u32; 2] = [9, 2];

/// HA's restrictions on a migration of one guest by hand.
#[derive(Clone, Debug)]
pub struct HaRestrictions {
    guest: GuestId,
    /// The guests that would migrate along.
    partners: BTreeSet<GuestId>,
    /// The nodes that a node affinity rule blocks.
    blocked_nodes: BTreeSet<NodeName>,
    /// The guests that it must stay apart from, with their nodes.
    blocking_guests: BTreeSet<(NodeName, GuestId)>,
    /// The nodes for which the response need not name a block: the guest's own, and those with only other obstacles.
    unanswered_nodes: BTreeSet<NodeName>,
    unknown_cause: Option<String>,
}

impl HaRestrictions {
    /// `None` if HA does not manage the guest, or the release says nothing about HA's rules.
    pub fn from_preconditions(guest: GuestId, node: &NodeName, response: &PreconditionsResponse) -> Option<Self> {
        let partners = response.dependent_ha_resources.as_ref()?.0.iter().filter_map(|sid| guest_id_from_sid(sid));
        let mut found = Self {
            guest,
            partners: partners.collect(),
            blocked_nodes: BTreeSet::new(),
            blocking_guests: BTreeSet::new(),
            unanswered_nodes: [node.clone()].into(),
            unknown_cause: None,
        };

        for (name, obstacles) in response.not_allowed_nodes.iter() {
            let target = NodeName::from(name.as_str());
            if obstacles.blocking_ha_resources.is_empty() && !obstacles.is_empty() {
                found.unanswered_nodes.insert(target.clone());
            }
            for block in &obstacles.blocking_ha_resources {
                match block.cause.as_deref() {
                    Some("node-affinity") => found.blocked_nodes.extend([target.clone()]),
                    Some("resource-affinity") | None => {
                        found.blocking_guests.extend(guest_id_from_sid(&block.sid).map(|id| (target.clone(), id)));
                    }
                    Some(cause) => found.unknown_cause = Some(cause.to_owned()),
                }
            }
        }
        Some(found)
    }

    /// Returns `None` if the rules explain these restrictions. `release` is that of the guest's node, if it was read.
    pub fn find_doubt(&self, rules: &HaRules, ha: &HaView, release: Option<&str>) -> Option<HaRuleDoubt> {
        if let Some(cause) = &self.unknown_cause {
            return Some(HaRuleDoubt::UnknownValue(format!("the obstacle {cause}")));
        }

        let online = ha.nodes.iter().filter(|(_, node)| node.state == HaNodeState::Online);
        let online: BTreeSet<&NodeName> = online.map(|(name, _)| name).collect();
        self.compare_partners(rules, ha)
            .or_else(|| self.compare_blocking_guests(rules, ha, &online))
            .or_else(|| self.compare_blocked_nodes(rules, &online, release))
            .map(HaRuleDoubt::Contradicted)
    }

    fn compare_partners(&self, rules: &HaRules, ha: &HaView) -> Option<String> {
        let expected = self.managed_guests_related_by(AffinityKind::Together, rules, ha);
        let difference = self.partners.symmetric_difference(&expected).next()?;
        Some(if expected.contains(difference) {
            format!("a rule seems to name guest {difference} as a partner, but Proxmox would not migrate it along")
        } else {
            format!("Proxmox would migrate guest {difference} along, which no rule explains")
        })
    }

    fn compare_blocking_guests(&self, rules: &HaRules, ha: &HaView, online: &BTreeSet<&NodeName>) -> Option<String> {
        // Here a stopped guest blocks its node, and one that is moving blocks none.
        let place_of = |id: GuestId| {
            let service = ha.services.get(&id).filter(|service| service.target.is_none())?;
            let is_answered = online.contains(&service.node) && !self.unanswered_nodes.contains(&service.node);
            is_answered.then(|| (service.node.clone(), id))
        };
        let others = self.managed_guests_related_by(AffinityKind::Apart, rules, ha);
        let expected: BTreeSet<_> = others.into_iter().filter_map(place_of).collect();

        let difference @ (node, other) = self.blocking_guests.symmetric_difference(&expected).next()?;
        Some(if expected.contains(difference) {
            format!("a rule seems to block {node} because of guest {other}, but Proxmox allows it")
        } else {
            format!("Proxmox blocks {node} because of guest {other}, which no rule explains")
        })
    }

    fn compare_blocked_nodes(
        &self,
        rules: &HaRules,
        online: &BTreeSet<&NodeName>,
        release: Option<&str>,
    ) -> Option<String> {
        let names_node_rules =
            release.and_then(parse_release).is_some_and(|numbers| numbers >= NAMES_NODE_RULES_SINCE.to_vec());
        if self.blocked_nodes.is_empty() && !names_node_rules {
            return None;
        }

        let Some(rule) = rules.node_rule_of(self.guest) else {
            return (!self.blocked_nodes.is_empty())
                .then(|| format!("Proxmox blocks {}, which no rule explains", format_list(&self.blocked_nodes)));
        };
        let answered = || online.iter().copied().filter(|node| !self.unanswered_nodes.contains(*node));
        let preferred = rule.preferred_nodes(online);
        let with_failback: BTreeSet<_> = answered().filter(|node| !preferred.contains(node)).cloned().collect();
        let without_failback: BTreeSet<_> = answered().filter(|node| !rule.is_node_allowed(node)).cloned().collect();

        // The preconditions ignore the `nofailback` of a group, so with failback off either answer is right.
        let has_failback = rules.resources.get(&self.guest).is_none_or(|resource| resource.failback);
        let expected = if has_failback { &with_failback } else { &without_failback };
        if self.blocked_nodes == *expected || self.blocked_nodes == with_failback {
            return None;
        }
        let blocked = describe_nodes(&self.blocked_nodes);
        Some(format!("rule {} seems to block {}, but Proxmox blocks {blocked}", rule.rule, describe_nodes(expected)))
    }

    fn managed_guests_related_by(&self, kind: AffinityKind, rules: &HaRules, ha: &HaView) -> BTreeSet<GuestId> {
        let mut guests = rules.guests_related_to(self.guest, kind);
        guests.retain(|id| ha.services.get(id).is_some_and(|service| service.state != "ignored"));
        guests
    }
}

fn describe_nodes(nodes: &BTreeSet<NodeName>) -> String {
    if nodes.is_empty() { "no node".to_owned() } else { format_list(nodes) }
}
