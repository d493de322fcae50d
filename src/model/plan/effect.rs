//! What a plan does to guests and other nodes, summarized for the person who approves it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{MoveMethod, Plan};
use crate::ids::{GuestId, NodeName};
use crate::observed::{ClusterSnapshot, GuestKind, PowerState};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanEffect {
    /// The guests on the drained node, and the guests that move off other nodes to make room for them.
    pub guests: BTreeMap<GuestId, AffectedGuest>,
    /// The nodes that receive guests or make room, except those that HA chooses.
    pub nodes: BTreeMap<NodeName, NodeMemoryChange>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AffectedGuest {
    pub name: String,
    pub fate: GuestFate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestFate {
    KeepsRunning,
    /// The guest is off for as long as it takes to stop and start.
    Restarts,
    OffDuringTheWork,
    WasOff,
}

/// A node's total memory, and its use before and after the plan, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeMemoryChange {
    pub memory: u64,
    pub before: u64,
    pub after: u64,
}

impl PlanEffect {
    /// Summarizes what a plan does. `cluster` is the latest snapshot; without it, some guest names and all memory
    /// figures are missing.
    pub fn from_plan(plan: &Plan, cluster: Option<&ClusterSnapshot>) -> Self {
        let known = |id: &GuestId| cluster.and_then(|cluster| cluster.guests.get(id));
        let name = |id: &GuestId| known(id).map_or_else(|| id.to_string(), |guest| guest.name.clone());
        let mut effect = Self::default();
        for step in &plan.moves {
            effect
                .guests
                .insert(step.guest, AffectedGuest { name: step.name.clone(), fate: GuestFate::from_method(step.how) });
            let moves = known(&step.guest).filter(|_| step.how != MoveMethod::Offline);
            let memory = moves.map_or(0, |guest| guest.memory_used);
            let capacity = cluster.and_then(|cluster| cluster.nodes.get(&step.to)?.capacity);
            if let Some(there) = capacity {
                let before = there.memory_used;
                let new = NodeMemoryChange { memory: there.memory, before, after: before };
                effect.nodes.entry(step.to.clone()).or_insert(new).after += memory;
            }
            // `step.from` is set only for a guest that leaves another node to make room there. That node's memory use
            // changes too.
            let left = step.from.as_ref().and_then(|from| Some((from, cluster?.nodes.get(from)?.capacity?)));
            if let Some((from, there)) = left {
                let before = there.memory_used;
                let filled = NodeMemoryChange { memory: there.memory, before, after: before };
                let filled = effect.nodes.entry(from.clone()).or_insert(filled);
                filled.after = filled.after.saturating_sub(memory);
            }
        }
        for id in plan.ha.keys() {
            // A running container restarts even when HA migrates it.
            let fate = match known(id) {
                Some(guest) if guest.power == PowerState::Stopped => GuestFate::WasOff,
                Some(guest) if guest.kind == GuestKind::Lxc => GuestFate::Restarts,
                _ => GuestFate::KeepsRunning,
            };
            effect.guests.insert(*id, AffectedGuest { name: name(id), fate });
        }
        let stay = plan.stops.keys().map(|id| (id, GuestFate::OffDuringTheWork));
        for (id, fate) in stay.chain(plan.stays.keys().map(|id| (id, GuestFate::WasOff))) {
            effect.guests.insert(*id, AffectedGuest { name: name(id), fate });
        }
        effect
    }

    pub fn count_guests(&self, fate: GuestFate) -> usize {
        self.guests.values().filter(|guest| guest.fate == fate).count()
    }
}

impl GuestFate {
    pub const ALL: [Self; 4] = [Self::KeepsRunning, Self::Restarts, Self::OffDuringTheWork, Self::WasOff];

    fn from_method(method: MoveMethod) -> Self {
        match method {
            MoveMethod::Offline => Self::WasOff,
            method if method.is_restart() => Self::Restarts,
            _ => Self::KeepsRunning,
        }
    }
}
