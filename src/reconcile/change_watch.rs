//! Wakes the loop when a drain or a return can go on: a guest's task has ended, or HA has changed its state.
//!
//! The poll decides nothing, so one that fails costs only the seconds until the next turn. It takes one call for the
//! tasks and one for HA, where a turn takes dozens. Any member answers both from its own memory, and passes neither on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaView, PveTask};
use pitlane_model::owed::GuestLocation;
use pitlane_model::step::Step;
use pitlane_model::time::{Period, Time, age_at, is_within_last};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::Wait;
use pitlane_ports::PvePort;
use tokio::time::timeout;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_INTERVAL_NEAR_END: Duration = Duration::from_millis(250);
/// A second matters little beside a longer migration.
const SHORT_MIGRATION_MAX: Duration = Duration::from_secs(60);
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
    /// As the last turn has expected them.
    migration_times: BTreeMap<GuestId, Period>,
    /// Whether the last poll saw a migration that is about to end.
    is_end_near: bool,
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

        self.migration_times.clone_from(&snapshot.display.migration_times);

        let nodes = &snapshot.observed.pve.nodes;
        let mut earlier = std::mem::take(&mut self.busy_guests);
        for (node, detail) in nodes.iter().filter_map(|(node, seen)| Some((node, seen.last_value()?))) {
            let mut guests = earlier.remove(node).unwrap_or_default();
            guests.extend(list_busy_guests(&detail.tasks, node));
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

    /// The time from the last poll to the next.
    pub(super) fn poll_interval(&self) -> Duration {
        if self.is_end_near { POLL_INTERVAL_NEAR_END } else { POLL_INTERVAL }
    }

    /// Polls once, and returns whether a turn is due.
    pub(super) async fn poll_for_change(&mut self, pve: &dyn PvePort, now: Time) -> bool {
        let (tasks, ha) = tokio::join!(self.read_tasks_if_watched(pve), self.read_ha_if_watched(pve));
        let has_ha_changed = ha.is_some_and(|ha| self.record_ha_status(ha));

        self.is_end_near = tasks.iter().flatten().filter(|task| task.is_migration()).any(|task| {
            let expected = task.guest.and_then(|guest| self.migration_times.get(&guest));
            expected.is_some_and(|expected| is_near_end(age_at(now, task.started), expected.0))
        });
        tasks.is_some_and(|tasks| self.record_running_tasks(&tasks)) || has_ha_changed
    }

    async fn read_tasks_if_watched(&self, pve: &dyn PvePort) -> Option<Vec<PveTask>> {
        if self.busy_guests.is_empty() {
            return None;
        }
        timeout(POLL_TIMEOUT, pve.read_running_tasks(&self.avoid)).await.ok()?.ok()
    }

    /// Returns whether a watched task has ended.
    fn record_running_tasks(&mut self, tasks: &[PveTask]) -> bool {
        let mut has_task_ended = false;
        for (node, before) in &mut self.busy_guests {
            let now = list_busy_guests(tasks, node);
            has_task_ended |= !before.is_subset(&now);
            *before = now;
        }
        has_task_ended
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

/// Migrations take between four fifths and five quarters of their expected time, give or take a second.
fn is_near_end(elapsed: Duration, expected: Duration) -> bool {
    let earliest = expected.mul_f64(0.8).saturating_sub(POLL_INTERVAL);
    expected <= SHORT_MIGRATION_MAX && (earliest..=expected.mul_f64(1.25) + POLL_INTERVAL).contains(&elapsed)
}

fn list_busy_guests(tasks: &[PveTask], node: &NodeName) -> BTreeSet<GuestId> {
    let switches_guest =
        |task: &PveTask| matches!(task.kind.as_str(), "qmstart" | "vzstart" | "qmshutdown" | "vzshutdown");
    let watched = tasks.iter().filter(|task| task.is_running() && (task.is_migration() || switches_guest(task)));
    watched.filter(|task| task.node == *node).filter_map(|task| task.guest).collect()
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
    fn only_the_last_seconds_of_a_short_migration_are_polled_quickly() {
        let cases = [(5, 20, false), (15, 20, true), (26, 20, true), (27, 20, false), (600, 600, false)];
        for (elapsed, expected, is_near) in cases {
            let found = is_near_end(Duration::from_secs(elapsed), Duration::from_secs(expected));
            assert_eq!(found, is_near, "{elapsed} of {expected} s");
        }
    }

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
