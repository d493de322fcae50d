//! Keeps the colours and red findings of the cards between updates of the recovery catalog, so that a changed guest
//! costs only the cards of its own node.
//!
//! The plans of all nodes share the cluster's free memory and storage, so any change may give their guests other
//! targets. A card's colour rarely depends on the target. Each update therefore replays the reservations of every cached
//! node against the current capacity, and makes the node's cards again only if a guest's plan comes out differently.

#[cfg(test)]
mod copy_choice_tests;
#[cfg(test)]
mod data_loss_tests;
#[cfg(test)]
mod description_tests;
mod shared_inputs;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use pitlane_model::api::recovery::GuestCard;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{
    CardColour, FindingKind, GuestRestore, RecoveryFinding, RestoreMethod, RestorePlan, RestoreTestResult,
};
use pitlane_model::time::Time;
use shared_inputs::{SharedInputs, group_identical_nodes};

use super::cards::cards_of_outage;
use crate::features::recovery::plan::{
    LostResources, RecoveryCapacity, RecoveryFacts, RestorePlanner, hypothetical_outage,
};

/// The cards from a cluster's last catalog update. The cache makes an update cheaper and never changes its result.
#[derive(Default)]
pub struct CardCache {
    shared_inputs: Option<SharedInputs>,
    nodes: BTreeMap<NodeName, NodeCards>,
    last_work: CardWork,
}

/// What one update had to compute.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CardWork {
    pub cards_made: usize,
    /// How many guests had to be planned again although their node's cards were cached. That happens if a guest does
    /// not fit every node, or if room is short.
    pub guests_replanned: usize,
}

/// The part of a card that alerts and counts need.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CardSummary {
    pub guest: GuestId,
    pub colour: CardColour,
    /// The findings that make the card red; empty for other colours.
    pub red_findings: Vec<RecoveryFinding>,
    /// The kinds of all its findings, whatever the colour.
    pub kinds: Vec<FindingKind>,
    pub last_test: Option<(RestoreTestResult, Time)>,
}

struct NodeCards {
    /// A hash of the guests' recovery info. Storing the info itself would keep the whole catalog in memory.
    guests_hash: u64,
    loss: LostResources,
    at: Time,
    /// The plans of the node's guests, in the order of recovery.
    plans: Vec<CachedPlan>,
    summaries: Vec<CardSummary>,
}

struct CachedPlan {
    guest: GuestId,
    plan: RestorePlan,
    is_same_on_all_nodes: bool,
}

impl CardCache {
    pub fn work_done_in_last_update(&self) -> CardWork {
        self.last_work
    }

    /// Returns the summaries of all cards, in no particular order.
    pub(crate) fn update_summaries(&mut self, facts: &RecoveryFacts) -> Vec<CardSummary> {
        let capacity = RecoveryCapacity::new(facts);
        let shared_inputs = Some(SharedInputs::new(&capacity, facts));
        if shared_inputs != self.shared_inputs {
            *self = Self { shared_inputs, ..Self::default() };
        }

        let hashes = hash_guests_by_node(facts);
        let node_groups = group_identical_nodes(&capacity, facts);
        let mut work = CardWork::default();
        let mut summaries = Vec::new();

        for node in facts.nodes.keys() {
            let guests_hash = hashes.get(node).map_or(0, Hasher::finish);
            if let Some(cached) = self.nodes.get(node)
                && cached.guests_hash == guests_hash
                && cached.are_plans_unchanged(&capacity, facts, &mut work.guests_replanned)
            {
                summaries.extend_from_slice(&cached.summaries);
                continue;
            }

            let others = node_groups.iter().filter_map(|group| group.iter().copied().find(|other| *other != node));
            let made = NodeCards::new(node, guests_hash, &others.collect::<Vec<_>>(), &capacity, facts);
            work.cards_made += made.summaries.len();
            summaries.extend_from_slice(&made.summaries);
            // Later updates validate cached cards by replaying their plans. So cache these cards only if a replay
            // confirms them now.
            if made.are_plans_unchanged(&capacity, facts, &mut 0) {
                self.nodes.insert(node.clone(), made);
            } else {
                self.nodes.remove(node);
            }
        }

        self.last_work = work;
        summaries
    }
}

impl NodeCards {
    /// Makes the cards of the node's guests. `sample_targets` holds one node from each group of identical nodes that
    /// can take them.
    fn new(
        node: &NodeName,
        guests_hash: u64,
        sample_targets: &[&NodeName],
        capacity: &RecoveryCapacity,
        facts: &RecoveryFacts,
    ) -> Self {
        let outage = hypothetical_outage(node, capacity, facts);
        let loss = facts.loss_in_outage(&outage);
        let at = outage.since;
        let to_cached = |GuestRestore { recovery_info, restore_plan, .. }: &GuestRestore| {
            let planner = RestorePlanner { recovery_info, loss: &loss, at, failed: &[], capacity, facts };
            CachedPlan {
                guest: recovery_info.guest,
                plan: RestorePlan { notes: Vec::new(), ..restore_plan.clone() },
                is_same_on_all_nodes: planner.is_plan_node_independent(restore_plan, sample_targets),
            }
        };
        let plans = outage.lines.iter().map(to_cached).collect();
        let summaries = cards_of_outage(outage, capacity, facts).into_iter().map(CardSummary::from).collect();
        Self { guests_hash, loss, at, plans, summaries }
    }

    /// Whether the cached plans still hold with the current capacity.
    ///
    /// This replays both passes of [`plan::add_missing_restore_plans`]. The first plans each guest as if it were alone,
    /// which decides the order of recovery. The second plans each guest with the capacity that the earlier guests
    /// leave. `replanned_count` is increased for each guest that had to be planned again.
    fn are_plans_unchanged(
        &self,
        capacity: &RecoveryCapacity,
        facts: &RecoveryFacts,
        replanned_count: &mut usize,
    ) -> bool {
        let mut remaining = capacity.clone();
        for CachedPlan { guest, plan: cached, is_same_on_all_nodes } in &self.plans {
            let Some(guest) = facts.guests.get(guest) else { return false };
            let alone =
                RestorePlanner { recovery_info: guest, loss: &self.loss, at: self.at, failed: &[], capacity, facts };
            let in_turn = RestorePlanner { capacity: &remaining, ..alone };
            if *is_same_on_all_nodes
                && alone.preferred_node_with_room(cached).is_some()
                && let Some(target) = in_turn.preferred_node_with_room(cached)
            {
                remaining.reserve_capacity_on_node(guest, cached, &target);
                continue;
            }

            *replanned_count += 1;
            let current = in_turn.best_plan(guest.ha);
            if !has_same_recovery_rank(&alone.best_plan(guest.ha), cached) || !has_same_findings(&current, cached) {
                return false;
            }
            remaining.reserve_capacity_for_plan(guest, &current);
        }
        true
    }
}

/// Whether both plans give the guest the same place in the order of recovery.
fn has_same_recovery_rank(one: &RestorePlan, other: &RestorePlan) -> bool {
    let rank = |plan: &RestorePlan| (plan.way == RestoreMethod::Ha, plan.takes, plan.target.is_some());
    rank(one) == rank(other)
}

/// Whether both plans lead to the same colour, red findings and recovery times. The texts of the doubts are not
/// compared, because any doubt makes a card yellow.
fn has_same_findings(plan: &RestorePlan, other: &RestorePlan) -> bool {
    let RestorePlan {
        way,
        takes,
        basis,
        unrecovered_disks,
        backups_of_lost_disks,
        unattached_disks,
        intact_at_home,
        obstacle,
        remedy,
        doubts,
        data,
        target: _,
        notes: _,
        is_overbooked: _,
    } = plan;
    (way, takes, basis, unrecovered_disks, data)
        == (&other.way, &other.takes, &other.basis, &other.unrecovered_disks, &other.data)
        && (backups_of_lost_disks, unattached_disks) == (&other.backups_of_lost_disks, &other.unattached_disks)
        && intact_at_home == &other.intact_at_home
        && (obstacle, remedy, doubts.is_empty()) == (&other.obstacle, &other.remedy, other.doubts.is_empty())
}

fn hash_guests_by_node<'a>(facts: &RecoveryFacts<'a>) -> BTreeMap<&'a NodeName, DefaultHasher> {
    let mut hashers = BTreeMap::<_, DefaultHasher>::new();
    for guest in facts.guests.values() {
        guest.hash(hashers.entry(&guest.node).or_default());
    }
    hashers
}

impl From<GuestCard> for CardSummary {
    fn from(GuestCard { guest, colour, mut findings, last_test, .. }: GuestCard) -> Self {
        let mut kinds: Vec<FindingKind> = findings.iter().map(|finding| finding.kind).collect();
        // The number of doubts can differ between two plans that the cache treats as equal.
        kinds.dedup();
        findings.retain(|finding| colour == CardColour::Red && finding.kind.is_red());
        findings.shrink_to_fit();
        Self { guest, colour, red_findings: findings, kinds, last_test: last_test.map(|test| (test.result(), test.at)) }
    }
}
