//! Decides which nodes are due for a reading of their software or firmware.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use pitlane_decide::patches::last_work_or_boot;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::patches::NodePatchState;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::turn_snapshot::TurnSnapshot;

use crate::TurnInputs;

const READ_EVERY: Duration = Duration::from_secs(3600);
/// A node that reports a wrong uptime seems to have just booted in every turn.
const PAUSE_MIN: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct ReadSchedule {
    /// This process's last attempt on each node, and the time until the next.
    attempts: BTreeMap<NodeName, (Time, Duration)>,
    /// The configuration under which the attempts were made.
    inputs: Weak<TurnInputs>,
}

impl ReadSchedule {
    /// `stored_success_at` says when a node was read, unless that reading cannot be used.
    pub(super) fn list_due_nodes(
        &mut self,
        inputs: &Arc<TurnInputs>,
        snapshot: &TurnSnapshot,
        cluster: &ClusterSnapshot,
        stored_success_at: impl Fn(&NodePatchState) -> Option<Time>,
    ) -> Vec<NodeName> {
        if !self.inputs.ptr_eq(&Arc::downgrade(inputs)) {
            // A reload may have fixed what made a reading fail.
            *self = Self { attempts: BTreeMap::new(), inputs: Arc::downgrade(inputs) };
        }
        let now = inputs.ports.clock.now();
        let is_due = |node: &&NodeName| {
            let stored = snapshot.state.patches.nodes.get(*node).and_then(&stored_success_at);
            let last = self.attempts.get(*node).copied().or(stored.map(|at| (at, READ_EVERY)));
            last.is_none_or(|(at, pause)| {
                let is_outdated = last_work_or_boot(snapshot, node).is_some_and(|changed| changed > at);
                !is_within_last(now, at, if is_outdated { PAUSE_MIN } else { pause })
            })
        };
        cluster.nodes.keys().filter(is_due).cloned().collect()
    }

    pub(super) fn record_attempt(&mut self, node: NodeName, at: Time, retry_after: Option<Duration>) {
        self.attempts.insert(node, (at, retry_after.unwrap_or(READ_EVERY)));
    }
}
