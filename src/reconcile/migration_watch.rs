//! Wakes the loop when a migration ends. While pitlane's migrations run, their source nodes are polled once a second
//! between turns.
//!
//! The poll decides nothing. It only wakes the loop, so that no migration slot stays idle until the next turn; a failed
//! poll costs a few seconds.
//!
//! A small guest migrates within seconds. With one turn every ten seconds the network would be idle half of the time,
//! and a full read of the cluster every second would take hundreds of calls.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::PvePort;

/// How often running migrations are polled. A migration takes many times as long as this.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout of one poll: longer than a member needs to answer, shorter than the interval between turns.
const POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// Migrations that were seen running, by the node where their tasks run.
#[derive(Debug, Default)]
pub(super) struct MigrationWatch {
    running: BTreeMap<NodeName, BTreeSet<GuestId>>,
    avoid: BTreeSet<NodeName>,
}

impl MigrationWatch {
    /// Collects the nodes that guests are leaving, and the migration tasks that the last turn saw running there.
    pub(super) fn from_snapshot(snapshot: &TurnSnapshot) -> Self {
        let mut watch = Self::default();
        for case in &snapshot.state.cases {
            // Watch only cases that are draining or giving back, because only they wait for a free migration slot. In
            // other phases, a guest may be away from its home for hours because a node is dead.
            let moves = matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. });
            // HA returns its guests by itself, under its own limit of parallel migrations.
            let own = |debt: &&GuestDebt| !(debt.ha && matches!(debt.at, GuestLocation::Returning { .. }));
            for debt in case.owed.guests.values().filter(own).filter(|_| moves) {
                let from = match &debt.at {
                    GuestLocation::Leaving { to: Some(_), .. } => &debt.home,
                    GuestLocation::Returning { from, .. } => from,
                    _ => continue,
                };
                watch.running.entry(from.clone()).or_default();
            }
            if case.is_holding_node() {
                watch.avoid.insert(case.node.clone());
            }
        }
        for (node, running) in &mut watch.running {
            let detail = snapshot.observed.pve.nodes.get(node).and_then(|seen| seen.last_value());
            let tasks = detail.into_iter().flat_map(|detail| &detail.tasks).filter(|task| task.is_running());
            running.extend(tasks.filter_map(|task| task.guest.filter(|guest| task.is_migration_of(*guest))));
        }
        watch
    }

    /// Whether there is no migration to watch.
    pub(super) fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    /// Polls the source nodes once. Returns `true` if a migration that was running has ended.
    pub(super) async fn poll_any_migration_ended(&mut self, pve: &dyn PvePort) -> bool {
        let avoid = &self.avoid;
        let reads = self.running.keys().cloned().map(|node| async move {
            let seen = tokio::time::timeout(POLL_TIMEOUT, pve.read_migrating_guests(&node, avoid)).await;
            (node, seen)
        });
        let mut ended = false;
        for (node, seen) in join_all(reads).await {
            if let (Ok(Ok(now)), Some(before)) = (seen, self.running.get_mut(&node)) {
                ended |= !before.is_subset(&now);
                *before = now;
            }
        }
        ended
    }
}
