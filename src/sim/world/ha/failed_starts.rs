//! What HA does with a guest that does not start, at the default limits: it tries twice on a node (`max_restart` 1), then on
//! one other node (`max_relocate` 1), and then leaves the guest in `error`.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use serde::{Deserialize, Serialize};

use super::super::task::{TaskEndAction, TimedTask};
use super::super::{SimActor, SimCluster};
use super::{SimHaService, SimHaServiceState};

const TRIES_PER_NODE: u32 = 2;
const RELOCATIONS_MAX: usize = 1;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct FailedStarts {
    /// The failed starts on the guest's current node.
    tries: u32,
    /// The nodes on which HA has given up starting the guest.
    nodes: Vec<NodeName>,
}

impl SimCluster {
    /// Tries to start the guest as the LRM does, and counts the attempt if it fails.
    pub(super) fn attempt_ha_guest_start(&mut self, guest: GuestId) {
        if self.has_exhausted_start_attempts(guest) {
            return;
        }
        if self.try_start_guest(SimActor::Ha, guest) {
            self.ha.failed_starts.remove(&guest);
            self.record_start_task_of_ha(guest);
        } else {
            self.ha.failed_starts.entry(guest).or_default().tries += 1;
        }
    }

    /// The LRM starts a guest through the API's own code, which leaves the usual task.
    fn record_start_task_of_ha(&mut self, id: GuestId) {
        let Some(guest) = self.guests.get(&id) else { return };
        let kind = if guest.kind == GuestKind::Qemu { "qmstart" } else { "vzstart" };
        let task = TimedTask { kind, secs: 0, status: "OK", then: TaskEndAction::Nothing };
        self.start_timed_task(SimActor::Ha, &guest.node.clone(), Some(id), task);
    }

    pub(super) fn has_exhausted_start_attempts(&self, guest: GuestId) -> bool {
        self.ha.failed_starts.get(&guest).is_some_and(|failed| failed.tries >= TRIES_PER_NODE)
    }

    /// Decides, as the master does, what happens to a guest after the LRM has used up its tries.
    pub(super) fn relocate_or_give_up(&mut self, guest: GuestId, service: SimHaService) -> SimHaService {
        let mut nodes = self.ha.failed_starts.remove(&guest).unwrap_or_default().nodes;
        nodes.push(service.node.clone());
        if nodes.len() > RELOCATIONS_MAX {
            return SimHaService { state: SimHaServiceState::Error, ..service };
        }
        let mut untried: BTreeSet<NodeName> = self.ha.candidate_nodes(guest);
        untried.retain(|node| !nodes.contains(node));
        self.ha.failed_starts.insert(guest, FailedStarts { tries: 0, nodes });
        match self.least_loaded_node(guest, untried) {
            Some(target) => SimHaService { state: SimHaServiceState::Relocate, target: Some(target), ..service },
            // There is no other node, so HA tries again on the current one.
            None => service,
        }
    }
}
