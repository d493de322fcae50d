//! Compares a stop that has a deadline with a plain `poweroff` of every node. A copy of the cluster gets that at the moment
//! of the order, loses its power at the deadline, and boots again. No guest may fare worse with pitlane than in the copy.

use std::collections::BTreeSet;

use pitlane_model::cluster_stop::DEADLINE_MIN;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::time::Time;

use super::stop_judge::SimStopRule;
use super::{SimCluster, SimNetworkPath, SimNodeState, SimRunState};

/// By this time after the power returns, Proxmox and HA have started all that they will.
pub const BOOT_COMPARED_AFTER_SECS: u64 = 900;

/// How a guest fared with pitlane, compared with `poweroff`. The shutdown and the boot count separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SimGuestOutcome {
    SameShutdown,
    BetterShutdown,
    SameBoot,
    BetterBoot,
    Worse,
    /// Worse, because HA is disarmed and pitlane's host is not back.
    HaGuestAwaitsPitlane,
    /// Worse, because the boot starts a guest that the disarmed HA would have kept stopped.
    StoppedHaGuestIsStarted,
    /// Worse, because a node is out of reach or stays off.
    DeadNode,
    /// Worse, because it is slow and shares its time with the server of a storage or a router, which has to go last.
    NeededGuestWentLast,
    /// Worse, because pitlane was down or paused, could not read or call a node, or a node was outside corosync.
    PitlaneWasHindered,
    /// Worse, but the guest was locked only in the real cluster.
    NotComparable,
}

#[derive(Clone, Debug)]
pub(super) struct PoweroffComparison {
    deadline: Time,
    ran_at_order: BTreeSet<GuestId>,
    /// Stopped by force, or ran without power or storage. It is complete at the deadline.
    hurt: BTreeSet<GuestId>,
    /// The guests that were off at the order, and have run since.
    woken: BTreeSet<GuestId>,
    /// The guests that had a lock without a task, of which the copy may know nothing.
    locked: BTreeSet<GuestId>,
    was_hindered: bool,
    /// The copy, without power. `None` in the copy itself.
    plain: Option<Box<SimCluster>>,
}

impl SimCluster {
    pub(super) fn begin_poweroff_comparison(&mut self, deadline: Time) {
        let running = self.guests.iter().filter(|(_, guest)| guest.has_booted() && guest.test_copy.is_none());
        self.safety.stop_judge.comparison = Some(PoweroffComparison {
            deadline,
            ran_at_order: running.map(|(id, _)| *id).collect(),
            hurt: BTreeSet::new(),
            woken: BTreeSet::new(),
            locked: BTreeSet::new(),
            was_hindered: false,
            plain: None,
        });

        let mut plain = Box::new(self.clone());
        plain.safety.cluster_stop = Default::default();
        let names: Vec<NodeName> = plain.nodes.keys().cloned().collect();
        for name in names.iter().filter(|name| self.nodes[*name].state == SimNodeState::Up) {
            plain.begin_ordered_shutdown(name);
        }
        plain.advance_to(deadline);
        plain.cut_power(&names);

        if let Some(comparison) = &mut self.safety.stop_judge.comparison {
            comparison.plain = Some(plain);
        }
    }

    pub(super) fn record_guest_hurt(&mut self, id: GuestId) {
        if let Some(comparison) = self.safety.stop_judge.comparison.as_mut().filter(|one| self.now <= one.deadline) {
            comparison.hurt.insert(id);
        }
    }

    pub(super) fn record_guests_hurt_by_power_loss(&mut self, node: &NodeName) {
        let running: Vec<GuestId> = self.guests_running_on(node).map(|(id, _)| *id).collect();
        running.into_iter().for_each(|id| self.record_guest_hurt(id));
    }

    pub(super) fn tick_poweroff_comparison(&mut self) {
        let Some(mut comparison) = self.safety.stop_judge.comparison.take() else { return };
        let booted = self.guests.iter().filter(|(_, guest)| guest.has_booted()).map(|(id, _)| *id);
        let (ran, woken): (Vec<GuestId>, Vec<GuestId>) = booted.partition(|id| comparison.ran_at_order.contains(id));
        comparison.woken.extend(woken);
        let locked = self.guests.iter().filter(|(id, guest)| guest.lock.is_some() && !self.is_being_backed_up(**id));
        comparison.locked.extend(locked.map(|(id, _)| *id));

        if self.now < comparison.deadline {
            comparison.hurt.extend(ran.into_iter().filter(|id| self.has_lost_storage(*id)));
            comparison.was_hindered |= self.is_pitlane_hindered();
            // Time must not skip the deadline.
            self.mark_changed();
        } else if self.now == comparison.deadline {
            comparison.hurt.extend(ran);
            self.compare_shutdown(&comparison);
        }
        self.safety.stop_judge.comparison = Some(comparison);
    }

    fn has_lost_storage(&self, id: GuestId) -> bool {
        let guest = &self.guests[&id];
        let mut shares = self.served.storages.iter();
        let lacks_share = shares.any(|(name, storage)| storage.down_since.is_some() && self.is_on_storage(id, name));
        guest.run == SimRunState::Running && (lacks_share || (self.is_on_ceph(guest) && self.is_ceph_down()))
    }

    /// Whether its shutdown needs more than half of the shortest deadline.
    fn is_too_slow_for_timetable(&self, id: GuestId) -> bool {
        let secs = self.guests.get(&id).and_then(|guest| guest.shutdown_takes_secs).unwrap_or(0);
        let has_router = !self.safety.stop_judge.terms.first_guests.is_empty();
        (self.is_storage_server(id) || has_router) && u64::from(secs) * 2 > DEADLINE_MIN.0.as_secs()
    }

    fn is_pitlane_hindered(&self) -> bool {
        let failures = &self.injected_failures;
        self.safety.stop_judge.shutdown.storage_order.was_hindered
            || matches!(failures.path, SimNetworkPath::Lost)
            || !failures.slow_nodes.is_empty()
            || self.nodes.values().any(|node| node.cut.is_some())
            || (failures.helper_lacks_backup_stop && !self.backup_runs.is_empty())
    }

    /// A stop that was refused or taken back has met no power failure.
    fn compare_shutdown(&mut self, comparison: &PoweroffComparison) {
        let plain = comparison.plain.as_ref().and_then(|plain| plain.safety.stop_judge.comparison.as_ref());
        let is_in_force = self.safety.stop_judge.is_stop_in_force && self.safety.cluster_stop.order.is_some();
        let Some(plain) = plain.filter(|_| is_in_force) else { return };

        for id in &comparison.ran_at_order {
            let is_left_out =
                self.guests.get(id).is_some_and(|guest| self.safety.stop_judge.shutdown.left_out.contains(&guest.node));
            let outcome = match (comparison.hurt.contains(id), plain.hurt.contains(id)) {
                (true, true) | (false, false) => SimGuestOutcome::SameShutdown,
                (false, true) => SimGuestOutcome::BetterShutdown,
                (true, false) if is_left_out => SimGuestOutcome::DeadNode,
                (true, false) if comparison.locked.contains(id) => SimGuestOutcome::NotComparable,
                (true, false) if comparison.was_hindered => SimGuestOutcome::PitlaneWasHindered,
                (true, false) if self.is_too_slow_for_timetable(*id) => SimGuestOutcome::NeededGuestWentLast,
                (true, false) => SimGuestOutcome::Worse,
            };
            self.record_outcome(outcome, || format!("guest {id} shuts down cleanly only with poweroff"));
        }
    }

    /// Boots the copy with the nodes and storages that work now, and compares which guests run. Call it when pitlane has
    /// started all that it can, or, without its host, [`BOOT_COMPARED_AFTER_SECS`] after the power has returned.
    pub fn compare_boot_with_poweroff(&mut self, has_pitlane_started: bool) {
        let Some(comparison) = self.safety.stop_judge.comparison.clone() else { return };
        let Some(mut plain) = comparison.plain else { return };
        plain.boot_like(self);
        let woken_in_plain = plain.safety.stop_judge.comparison.take().map(|plain| plain.woken).unwrap_or_default();

        let runs_in = |world: &Self, id: &GuestId| {
            world.guests.get(id).is_some_and(|guest| guest.has_booted()) && !world.has_lost_storage(*id)
        };
        let is_any_node_off = self.nodes.values().any(|node| !node.is_joined());
        for id in &comparison.ran_at_order {
            let is_ha_guest = self.ha.resources.contains_key(id);
            let outcome = match (runs_in(self, id), runs_in(&plain, id)) {
                (true, true) | (false, false) => SimGuestOutcome::SameBoot,
                (true, false) => SimGuestOutcome::BetterBoot,
                (false, true) if is_ha_guest && !has_pitlane_started => SimGuestOutcome::HaGuestAwaitsPitlane,
                (false, true) if is_ha_guest && is_any_node_off => SimGuestOutcome::DeadNode,
                (false, true) if comparison.locked.contains(id) => SimGuestOutcome::NotComparable,
                (false, true) => SimGuestOutcome::Worse,
            };
            self.record_outcome(outcome, || format!("guest {id} runs again only with poweroff"));
        }

        for id in comparison.woken.difference(&woken_in_plain) {
            let starts_at_boot = self.ha.resources.contains_key(id) && self.guests[id].onboot;
            let outcome =
                if starts_at_boot { SimGuestOutcome::StoppedHaGuestIsStarted } else { SimGuestOutcome::Worse };
            self.record_outcome(outcome, || format!("guest {id} stays off only with poweroff"));
        }
    }

    fn boot_like(&mut self, other: &Self) {
        for (name, storage) in &mut self.served.storages {
            storage.is_off = other.served.storages.get(name).is_some_and(|storage| storage.is_off);
        }
        if let Some((ceph, other_ceph)) = self.ceph.as_mut().zip(other.ceph.as_ref()) {
            ceph.has_incomplete_pg = other_ceph.has_incomplete_pg;
        }

        for (name, node) in other.nodes.iter().filter(|(_, node)| node.is_powered()) {
            if node.cut.is_none() {
                self.heal_partition(name);
            }
            self.node_boots(name);
        }
        self.advance_secs(BOOT_COMPARED_AFTER_SECS);
    }

    fn record_outcome(&mut self, outcome: SimGuestOutcome, describe: impl FnOnce() -> String) {
        let judge = &mut self.safety.stop_judge;
        *judge.outcome_counts.entry(outcome).or_default() += 1;
        judge.record_judgement(SimStopRule::NoWorseThanPoweroff, (outcome == SimGuestOutcome::Worse).then(describe));
    }
}
