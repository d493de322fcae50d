//! What HA does with a guest that does not start, at the default limits: it tries twice on a node (`max_restart` 1), then on
//! one other node (`max_relocate` 1), and then leaves the guest in `error`.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use serde::{Deserialize, Serialize};

use super::super::{Actor, World};
use super::{Service, ServiceState};

const TRIES_PER_NODE: u32 = 2;
const RELOCATIONS_MAX: usize = 1;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct FailedStarts {
    /// On the node where the guest is.
    tries: u32,
    /// Nodes that HA has given up.
    nodes: Vec<NodeName>,
}

impl World {
    /// The local manager's part.
    pub(super) fn start_by_ha(&mut self, guest: GuestId) {
        if self.has_used_up_tries(guest) {
            return;
        }
        if self.try_start(Actor::Ha, guest) {
            self.ha.failed_starts.remove(&guest);
        } else {
            self.ha.failed_starts.entry(guest).or_default().tries += 1;
        }
    }

    pub(super) fn has_used_up_tries(&self, guest: GuestId) -> bool {
        self.ha.failed_starts.get(&guest).is_some_and(|failed| failed.tries >= TRIES_PER_NODE)
    }

    /// The master's part, once the local manager has used up its tries.
    pub(super) fn relocate_or_give_up(&mut self, guest: GuestId, service: Service) -> Service {
        let mut nodes = self.ha.failed_starts.remove(&guest).unwrap_or_default().nodes;
        nodes.push(service.node.clone());
        if nodes.len() > RELOCATIONS_MAX {
            return Service { state: ServiceState::Error, ..service };
        }
        let mut untried: BTreeSet<NodeName> = self.ha.candidates(guest);
        untried.retain(|node| !nodes.contains(node));
        self.ha.failed_starts.insert(guest, FailedStarts { tries: 0, nodes });
        match self.least_loaded(guest, untried) {
            Some(target) => Service { state: ServiceState::Relocate, target: Some(target), ..service },
            // No other node: it tries again where the guest is.
            None => service,
        }
    }
}
