//! What a plan does to guests and to other nodes, in the terms of whoever has to agree to it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{How, Plan};
use crate::ids::{GuestId, NodeName};
use crate::observed::{GuestKind, Opinion, Power};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effect {
    /// Every guest that is on the node, or makes room for one.
    pub guests: BTreeMap<GuestId, Affected>,
    /// Nodes that guests go to, or make room on. Without those that HA chooses.
    pub nodes: BTreeMap<NodeName, Filled>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Affected {
    pub name: String,
    pub fate: Fate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    KeepsRunning,
    /// Off for as long as it takes to stop and to start.
    Restarts,
    OffDuringTheWork,
    WasOff,
}

/// Memory in use, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Filled {
    pub memory: u64,
    pub before: u64,
    pub after: u64,
}

impl Effect {
    /// `cluster`: as it was seen last; without it names and memory are missing.
    pub fn of(plan: &Plan, cluster: Option<&Opinion>) -> Self {
        let known = |id: &GuestId| cluster.and_then(|cluster| cluster.guests.get(id));
        let name = |id: &GuestId| known(id).map_or_else(|| id.to_string(), |guest| guest.name.clone());
        let mut effect = Self::default();
        for step in &plan.moves {
            effect.guests.insert(step.guest, Affected { name: step.name.clone(), fate: Fate::of(step.how) });
            let moves = known(&step.guest).filter(|_| step.how != How::Offline);
            let memory = moves.map_or(0, |guest| guest.memory_used);
            let capacity = cluster.and_then(|cluster| cluster.nodes.get(&step.to)?.capacity);
            if let Some(there) = capacity {
                let before = there.memory_used;
                let new = Filled { memory: there.memory, before, after: before };
                effect.nodes.entry(step.to.clone()).or_insert(new).after += memory;
            }
            // A guest that makes room leaves another node than this one.
            let left = step.from.as_ref().and_then(|from| Some((from, cluster?.nodes.get(from)?.capacity?)));
            if let Some((from, there)) = left {
                let before = there.memory_used;
                let filled = Filled { memory: there.memory, before, after: before };
                let filled = effect.nodes.entry(from.clone()).or_insert(filled);
                filled.after = filled.after.saturating_sub(memory);
            }
        }
        for id in plan.ha.keys() {
            // HA moves containers with a restart, too.
            let fate = match known(id) {
                Some(guest) if guest.power == Power::Stopped => Fate::WasOff,
                Some(guest) if guest.kind == GuestKind::Lxc => Fate::Restarts,
                _ => Fate::KeepsRunning,
            };
            effect.guests.insert(*id, Affected { name: name(id), fate });
        }
        let stay = plan.stops.keys().map(|id| (id, Fate::OffDuringTheWork));
        for (id, fate) in stay.chain(plan.stays.keys().map(|id| (id, Fate::WasOff))) {
            effect.guests.insert(*id, Affected { name: name(id), fate });
        }
        effect
    }

    pub fn count(&self, fate: Fate) -> usize {
        self.guests.values().filter(|guest| guest.fate == fate).count()
    }
}

impl Fate {
    pub const ALL: [Self; 4] = [Self::KeepsRunning, Self::Restarts, Self::OffDuringTheWork, Self::WasOff];

    fn of(how: How) -> Self {
        match how {
            How::Offline => Self::WasOff,
            how if how.restarts() => Self::Restarts,
            _ => Self::KeepsRunning,
        }
    }
}
