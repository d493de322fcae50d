//! Wakes the loop when a drain or a return can go on: a guest's task has ended, or HA has changed its state.
//!
//! The poll decides nothing, so one that fails costs only the seconds until the next turn. It takes one call for each
//! node with a task and one for HA, where a turn takes dozens.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaView, PveTask};
use pitlane_model::owed::GuestLocation;
use pitlane_model::step::Step;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::Wait;
use pitlane_ports::PvePort;
use tokio::time::timeout;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Each poll is a line in a node's access log, and a second matters little beside a long migration.
const SLOW_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A minute of polls.
const FRUITLESS_FAST_POLLS_MAX: u32 = 240;
/// The timeout of one poll: longer than a member needs to answer, shorter than the interval between turns.
const POLL_TIMEOUT: Duration = Duration::from_secs(5);
/// A working HA reacts to a step or to the end of a task within four of its rounds, which take ten seconds each.
const HA_REACTS_WITHIN: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub(super) struct ChangeWatch {
    /// The guests with a task whose end no poll has seen, by the node where it runs.
    busy_guests: BTreeMap<NodeName, BTreeSet<GuestId>>,
    /// What the last turn or poll saw of HA, while a case waits for it.
    ha: Option<HaView>,
    /// The last turn that took a step or found a task to watch.
    active_at: Option<Time>,
    polls_since_change: u32,
    avoid: BTreeSet<NodeName>,
}

impl ChangeWatch {
    /// Adds the tasks that the turn has started or seen. Earlier tasks stay until a poll misses them, because a turn
    /// sees only half of an end that falls between its calls.
    pub(super) fn follow_turn(&mut self, snapshot: &TurnSnapshot, successful_steps: &[&Step]) {
        let cases = &snapshot.state.cases;
        // In other phases, a guest may be away from its home for hours because a node is dead.
        let moving =
            cases.iter().filter(|case| matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. }));
        if moving.clone().next().is_none() {
            *self = Self::default();
            return;
        }
        self.avoid = cases.iter().filter(|case| case.is_holding_node()).map(|case| case.node.clone()).collect();

        let nodes = &snapshot.observed.pve.nodes;
        let mut earlier = std::mem::take(&mut self.busy_guests);
        for (node, detail) in nodes.iter().filter_map(|(node, seen)| Some((node, seen.last_value()?))) {
            let mut guests = earlier.remove(node).unwrap_or_default();
            guests.extend(list_busy_guests(&detail.tasks));
            self.busy_guests.insert(node.clone(), guests);
        }
        for (guest, node) in successful_steps.iter().filter_map(|step| step.action.guest_task()) {
            self.busy_guests.entry(node.clone()).or_default().insert(guest);
        }
        self.busy_guests.retain(|_, guests| !guests.is_empty());
        if !self.busy_guests.is_empty() || !successful_steps.is_empty() {
            self.active_at = Some(snapshot.turn_at);
        }

        self.ha = None;
        if self.active_at.is_some_and(|at| is_within_last(snapshot.turn_at, at, HA_REACTS_WITHIN)) {
            for case in moving.filter(|case| is_waiting_for_ha(case)) {
                self.ha = snapshot.observed.pve.ha.last_value().cloned();
                // HA begins its own tasks between the turns.
                if nodes.get(&case.node).is_some_and(|seen| seen.last_value().is_some()) {
                    self.busy_guests.entry(case.node.clone()).or_default();
                }
            }
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.busy_guests.is_empty() && self.ha.is_none()
    }

    /// `None` if there is nothing to poll.
    pub(super) fn poll_interval(&self) -> Option<Duration> {
        let interval =
            if self.polls_since_change < FRUITLESS_FAST_POLLS_MAX { POLL_INTERVAL } else { SLOW_POLL_INTERVAL };
        (!self.is_idle()).then_some(interval)
    }

    /// Polls once, and returns whether a turn is due.
    pub(super) async fn poll_for_change(&mut self, pve: &dyn PvePort) -> bool {
        let avoid = &self.avoid;
        let task_reads = self.busy_guests.keys().cloned().map(|node| async move {
            let tasks = timeout(POLL_TIMEOUT, pve.read_active_tasks(&node, avoid)).await;
            (node, tasks)
        });
        let (task_lists, ha) = tokio::join!(join_all(task_reads), self.read_ha_if_watched(pve));

        let mut has_changed = ha.is_some_and(|ha| self.record_ha_status(ha));
        for (node, tasks) in task_lists {
            if let (Ok(Ok(tasks)), Some(before)) = (tasks, self.busy_guests.get_mut(&node)) {
                let now = list_busy_guests(&tasks);
                has_changed |= !before.is_subset(&now);
                *before = now;
            }
        }
        self.polls_since_change = if has_changed { 0 } else { self.polls_since_change.saturating_add(1) };
        has_changed
    }

    async fn read_ha_if_watched(&self, pve: &dyn PvePort) -> Option<HaView> {
        self.ha.as_ref()?;
        timeout(POLL_TIMEOUT, pve.read_ha_status(&self.avoid)).await.ok()?.ok()
    }

    /// Returns whether it has changed. A change counts once, or it would cut short every pause after a failed turn.
    fn record_ha_status(&mut self, now: HaView) -> bool {
        let Some(before) = &mut self.ha else { return false };
        let node_states = |ha: &HaView| ha.nodes.values().map(|node| (node.state, node.lrm)).collect::<Vec<_>>();
        let has_changed = now.services != before.services || node_states(&now) != node_states(before);
        *before = now;
        has_changed
    }
}

fn list_busy_guests(tasks: &[PveTask]) -> BTreeSet<GuestId> {
    let switches_guest =
        |task: &PveTask| matches!(task.kind.as_str(), "qmstart" | "vzstart" | "qmshutdown" | "vzshutdown");
    let watched = tasks.iter().filter(|task| task.is_running() && (task.is_migration() || switches_guest(task)));
    watched.filter_map(|task| task.guest).collect()
}

fn is_waiting_for_ha(case: &Case) -> bool {
    let is_draining = matches!(case.phase, Phase::Draining { .. });
    let has_arrived = |location: &GuestLocation| is_draining && matches!(location, GuestLocation::Away { .. });
    matches!(case.wait, Some(Wait::Maintenance(_)))
        || case.owed.guests_to_return().any(|(_, debt)| debt.ha && !has_arrived(&debt.at))
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::HaService;

    use super::*;

    #[test]
    fn a_change_of_ha_wakes_the_loop_once() {
        let service = HaService {
            node: "pve1".into(),
            state: "started".to_owned(),
            target: None,
            command: false,
            maintenance_node: None,
        };
        let changed = HaView { services: [(GuestId(7), service)].into(), ..HaView::default() };
        let mut watch = ChangeWatch { ha: Some(HaView::default()), ..ChangeWatch::default() };

        assert!(watch.record_ha_status(changed.clone()));
        assert!(!watch.record_ha_status(changed));
    }
}
