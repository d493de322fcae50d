//! HA's resources and affinity rules, in the form in which HA applies them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};

/// HA's resources, and the rules that it applies to them. Disabled and broken rules are left out, and the groups of
/// Proxmox 8 are converted to the same form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaRules {
    pub resources: BTreeMap<GuestId, HaResource>,
    pub nodes: Vec<NodeAffinity>,
    pub guests: Vec<ResourceAffinity>,
    /// The error message of each rule that Proxmox marks as broken and silently ignores.
    pub broken: BTreeMap<String, String>,
    /// HA migrates guests by itself to balance the load (`ha-auto-rebalance`).
    pub auto_rebalance: bool,
    #[serde(default)]
    pub datacenter: DatacenterOptions,
    /// The guests for which these rules may not tell where HA puts them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub doubts: BTreeMap<GuestId, HaRuleDoubt>,
}

impl HaRules {
    /// Adds what follows from the "keep together" rules. Proxmox lists the rules as they were written, and HA does this
    /// before it applies them.
    pub fn extend_rules_to_partners(&mut self) {
        let (together, apart): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.guests).into_iter().partition(|rule| rule.kind == AffinityKind::Together);
        let groups = merge_overlapping_rules(together);

        for group in &groups {
            for rule in self.nodes.iter_mut().filter(|rule| !rule.guests.is_disjoint(&group.guests)) {
                rule.guests.extend(&group.guests);
            }
        }

        let implied: Vec<_> = apart.iter().flat_map(|rule| rule.copies_for_partners(&groups)).collect();
        self.guests = [groups, apart, implied].concat();
    }

    /// The rules of this kind that name the guest.
    pub fn guest_rules_of(&self, guest: GuestId, kind: AffinityKind) -> impl Iterator<Item = &ResourceAffinity> {
        self.guests.iter().filter(move |rule| rule.kind == kind && rule.guests.contains(&guest))
    }

    /// The other guests in those rules.
    pub fn guests_related_to(&self, guest: GuestId, kind: AffinityKind) -> BTreeSet<GuestId> {
        let named = self.guest_rules_of(guest, kind).flat_map(|rule| &rule.guests);
        named.copied().filter(|other| *other != guest).collect()
    }

    /// A guest has at most one, because Proxmox marks two that share a guest as broken.
    pub fn node_rule_of(&self, guest: GuestId) -> Option<&NodeAffinity> {
        self.nodes.iter().find(|rule| rule.guests.contains(&guest))
    }
}

fn merge_overlapping_rules(rules: Vec<ResourceAffinity>) -> Vec<ResourceAffinity> {
    let mut groups: Vec<ResourceAffinity> = Vec::new();
    for mut rule in rules {
        let overlapping: Vec<_> = groups.extract_if(.., |group| !group.guests.is_disjoint(&rule.guests)).collect();
        for group in overlapping {
            rule.rule = format!("{}+{}", group.rule, rule.rule);
            rule.guests.extend(group.guests);
        }
        groups.push(rule);
    }
    groups
}

/// Why pitlane cannot tell from HA's rules where a guest will go. The text says what was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaRuleDoubt {
    /// A type of rule or another value is unknown, so HA may not move the guest at all.
    UnknownValue(String),
    /// The guest's migration preconditions differ from what pitlane concludes from the rules.
    Contradicted(String),
}

/// The datacenter options that affect migrations and restores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatacenterOptions {
    /// How HA chooses among the nodes that its rules allow (`crs: ha=`).
    #[serde(default)]
    pub scheduler: HaScheduler,
    /// True if the basic scheduler counts only the guests that HA manages. ha-manager does so before version 5.1.2.
    #[serde(default)]
    pub counts_managed_only: bool,
    /// Migrations that HA runs at a time from one node; `None`: Proxmox's default.
    pub workers: Option<u32>,
    /// Bytes per second that one migration may use; `None`: no limit.
    pub bwlimit: Option<u64>,
    /// `None` if `next-id` only suggests IDs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enforced_ids: Option<EnforcedGuestIds>,
}

/// The IDs that `next-id` with `enforce=1` allows for a new guest (since 9.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnforcedGuestIds {
    pub lower: u32,
    /// The first ID above the range.
    pub upper: u32,
    /// An ID that Proxmox has recorded as used is refused.
    pub is_unique: bool,
}

impl EnforcedGuestIds {
    /// Whether a guest can be created again under the ID that it had.
    pub fn may_reuse(self, id: GuestId) -> bool {
        !self.is_unique && (self.lower..self.upper).contains(&id.0)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaScheduler {
    /// Chooses the node with the fewest running guests, ignoring memory.
    #[default]
    Basic,
    /// Chooses by the configured (`static`) or live (`dynamic`) use of memory and processors.
    Weighing,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HaResource {
    /// The requested state. Maintenance mode moves only guests that are `started`.
    pub requested: String,
    /// If false, the guest stays where maintenance or an operator put it, as long as the node affinity rules allow.
    pub failback: bool,
}

/// A node affinity rule. HA uses only the online listed nodes with the highest priority. A rule that is not strict
/// allows other nodes only if no listed node is online.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAffinity {
    pub rule: String,
    pub guests: BTreeSet<GuestId>,
    /// The priority of each node in the rule.
    pub nodes: BTreeMap<NodeName, i64>,
    pub strict: bool,
}

impl NodeAffinity {
    /// Turns a rule whose nodes are to be avoided into one that prefers all other members alike, as HA does.
    pub fn inverted<'a>(self, members: impl IntoIterator<Item = &'a NodeName>) -> Self {
        let others = members.into_iter().filter(|node| !self.nodes.contains_key(*node));
        Self { nodes: others.map(|node| (node.clone(), 0)).collect(), ..self }
    }

    /// Whether a guest without failback may stay on the node.
    pub fn is_node_allowed(&self, node: &NodeName) -> bool {
        !self.strict || self.nodes.contains_key(node)
    }

    /// The nodes among which HA chooses, whatever runs there.
    pub fn preferred_nodes<'a>(&self, online: &BTreeSet<&'a NodeName>) -> BTreeSet<&'a NodeName> {
        let allowed = online.iter().copied().filter(|node| self.is_node_allowed(node));
        let best = online.iter().filter_map(|node| self.nodes.get(*node)).max();
        allowed.filter(|node| self.nodes.get(*node) == best).collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceAffinity {
    pub rule: String,
    pub guests: BTreeSet<GuestId>,
    pub kind: AffinityKind,
}

impl ResourceAffinity {
    /// For each guest that is kept together with a member of this rule, a copy in which it takes that member's place.
    fn copies_for_partners(&self, groups: &[Self]) -> Vec<Self> {
        let mut copies = Vec::new();
        for group in groups.iter().filter(|group| !group.guests.is_disjoint(&self.guests)) {
            for partner in group.guests.difference(&self.guests) {
                let guests = self.guests.difference(&group.guests).chain([partner]).copied().collect();
                copies.push(Self { rule: self.rule.clone(), guests, kind: self.kind });
            }
        }
        copies
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AffinityKind {
    Together,
    Apart,
}
