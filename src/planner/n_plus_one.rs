//! N+1: checks whether the HA guests of any one node could restart elsewhere if that node failed.
//!
//! The check places the largest guest first, and tries two strategies: the node with the most room (worst fit) and the
//! smallest gap (best fit). HA itself finds no better placement. The check may report a failure although a placement
//! exists, which errs on the safe side.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use super::instance::{GuestIndex, NodeIndex, PlannerInstance};
use super::load::{AffinityIndex, ClusterLoad};

/// The HA guests of all nodes, sorted once per placement for repeated N+1 checks.
#[derive(Clone, Debug)]
pub(crate) struct HaGuests {
    remaining: Vec<NodeIndex>,
    /// Each node's position in name order, used to break ties.
    rank: Vec<u32>,
    /// The guests that HA would restart, largest first, then by name.
    order: Vec<GuestIndex>,
}

impl HaGuests {
    pub(crate) fn from_instance(inst: &PlannerInstance) -> Self {
        let mut names: Vec<NodeIndex> = (0..inst.nodes.len()).collect();
        names.sort_by(|a, b| inst.nodes[*a].id.cmp(&inst.nodes[*b].id));
        let mut rank = vec![0; names.len()];
        for (place, node) in names.iter().enumerate() {
            rank[*node] = place as u32;
        }
        let mut order: Vec<GuestIndex> =
            (0..inst.guests.len()).filter(|g| inst.guests[*g].ha && inst.guests[*g].running).collect();
        order.sort_by(|a, b| {
            let x = &inst.guests[*a];
            let y = &inst.guests[*b];
            y.memory.cmp(&x.memory).then_with(|| x.id.cmp(&y.id))
        });
        Self { remaining: inst.remaining_nodes().collect(), rank, order }
    }

    /// Returns the remaining nodes whose HA guests could not all restart elsewhere if that node failed.
    pub(crate) fn nodes_failing_n_plus_one(&self, load: &ClusterLoad, affinity: &AffinityIndex) -> Vec<NodeIndex> {
        let mut lost: Vec<Vec<GuestIndex>> = vec![Vec::new(); load.inst.nodes.len()];
        for guest in &self.order {
            if let Some(there) = lost.get_mut(load.place[*guest]) {
                there.push(*guest);
            }
        }
        let free = |node: &NodeIndex| load.memory[*node].max(0);
        let total: i64 = self.remaining.iter().map(free).sum();
        let mut found = RestartSearch::new(self, load, affinity);
        let mut fails = Vec::new();
        for node in &self.remaining {
            let sum: i64 = lost[*node].iter().map(|g| load.inst.guests[*g].memory).sum();
            let fits = lost[*node].is_empty()
                || (sum <= total - free(node)
                    && (found.try_restarting_on_emptiest_nodes(*node, &lost[*node])
                        || found.try_restarting_on_tightest_nodes(*node, &lost[*node])));
            if !fits {
                fails.push(*node);
            }
        }
        fails
    }

    /// Returns the guests that could not restart anywhere if `failed_node` failed. Worst fit and best fit are both
    /// tried, and the shorter list is returned.
    pub(crate) fn unrestartable_guests(
        &self,
        load: &ClusterLoad,
        affinity: &AffinityIndex,
        failed_node: NodeIndex,
    ) -> Vec<GuestIndex> {
        let there: Vec<GuestIndex> = self.order.iter().copied().filter(|g| load.place[*g] == failed_node).collect();
        let mut finder = RestartSearch::new(self, load, affinity);
        let mut least = there.clone();
        for fit in [RestartSearch::try_restarting_on_emptiest_nodes, RestartSearch::try_restarting_on_tightest_nodes] {
            let mut tried = there.clone();
            let mut without = Vec::new();
            // A guest that does not fit is left out, and the others are tried again.
            while !fit(&mut finder, failed_node, &tried) {
                let Some(largest) = (0..tried.len()).find(|n| !fit(&mut finder, failed_node, &tried[..=*n])) else {
                    break;
                };
                without.push(tried.remove(largest));
            }
            if without.len() < least.len() {
                least = without;
            }
        }
        least.sort_unstable();
        least
    }
}

struct RestartSearch<'a> {
    ha_guests: &'a HaGuests,
    load: &'a ClusterLoad<'a>,
    ties: &'a AffinityIndex,
    /// The restart nodes chosen so far in the current attempt, for the guests that have anti-affinity rules.
    extra: Vec<(GuestIndex, NodeIndex)>,
    heap: BinaryHeap<NodeByFreeMemory>,
    skipped: Vec<NodeByFreeMemory>,
}

/// A node in worst-fit order: most free memory first, then by name.
#[derive(Clone, Copy, PartialEq, Eq)]
struct NodeByFreeMemory {
    free: i64,
    rank: u32,
    node: NodeIndex,
}

impl Ord for NodeByFreeMemory {
    fn cmp(&self, other: &Self) -> Ordering {
        self.free.cmp(&other.free).then(other.rank.cmp(&self.rank))
    }
}

impl PartialOrd for NodeByFreeMemory {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<'a> RestartSearch<'a> {
    fn new(ha_guests: &'a HaGuests, load: &'a ClusterLoad<'a>, affinity: &'a AffinityIndex) -> Self {
        Self { ha_guests, load, ties: affinity, extra: Vec::new(), heap: BinaryHeap::new(), skipped: Vec::new() }
    }

    fn node_by_free_memory(&self, node: NodeIndex) -> NodeByFreeMemory {
        NodeByFreeMemory { free: self.load.memory[node], rank: self.ha_guests.rank[node], node }
    }

    fn surviving_nodes(&self, failed_node: NodeIndex) -> impl Iterator<Item = NodeIndex> + 'a {
        let remaining = &self.ha_guests.remaining;
        remaining.iter().copied().filter(move |node| *node != failed_node)
    }

    fn try_restarting_on_emptiest_nodes(&mut self, failed_node: NodeIndex, guests_to_restart: &[GuestIndex]) -> bool {
        self.extra.clear();
        let all: Vec<NodeByFreeMemory> =
            self.surviving_nodes(failed_node).map(|n| self.node_by_free_memory(n)).collect();
        self.heap = BinaryHeap::from(all);
        for guest in guests_to_restart {
            let need = self.load.inst.guests[*guest].memory;
            let mut done = false;
            self.skipped.clear();
            while let Some(top) = self.heap.pop() {
                if top.free < need {
                    self.skipped.push(top);
                    break;
                }
                if self.may_restart_on(*guest, top.node) {
                    self.heap.push(NodeByFreeMemory { free: top.free - need, ..top });
                    self.record_restart(*guest, top.node);
                    done = true;
                    break;
                }
                self.skipped.push(top);
            }
            self.heap.extend(self.skipped.drain(..));
            if !done {
                return false;
            }
        }
        true
    }

    fn try_restarting_on_tightest_nodes(&mut self, failed_node: NodeIndex, guests_to_restart: &[GuestIndex]) -> bool {
        self.extra.clear();
        let mut all: Vec<NodeByFreeMemory> =
            self.surviving_nodes(failed_node).map(|n| self.node_by_free_memory(n)).collect();
        for guest in guests_to_restart {
            let need = self.load.inst.guests[*guest].memory;
            let best = (0..all.len())
                .filter(|i| all[*i].free >= need && self.may_restart_on(*guest, all[*i].node))
                .min_by_key(|i| (all[*i].free, all[*i].rank));
            let Some(best) = best else { return false };
            all[best].free -= need;
            self.record_restart(*guest, all[best].node);
        }
        true
    }

    fn record_restart(&mut self, guest: GuestIndex, node: NodeIndex) {
        if self.ties.guests_kept_apart_from(self.load.inst, guest).next().is_some() {
            self.extra.push((guest, node));
        }
    }

    fn may_restart_on(&self, guest: GuestIndex, node: NodeIndex) -> bool {
        let g = &self.load.inst.guests[guest];
        g.restarts.as_ref().is_none_or(|nodes| nodes.binary_search(&node).is_ok())
            && self.load.has_devices_for(guest, node)
            && !self
                .ties
                .guests_kept_apart_from(self.load.inst, guest)
                .any(|other| self.load.place[other] == node || self.extra.contains(&(other, node)))
    }
}
