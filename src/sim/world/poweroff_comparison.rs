//! Compares a stop that has a deadline with a plain `poweroff` of every node. A copy of the cluster gets that at the moment
//! of the order, has time until the deadline, and boots again. No guest may fare worse with pitlane than in the copy.
//!
//! After a low battery, the recipe's fallback is played, and a stop counts also if it was refused or pitlane was hindered.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::DEADLINE_MIN;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::time::{Time, time_after};

use super::guest_power::SHUTDOWN_TIMEOUT_SECS;
use super::served_storage::SimStorageProvider;
use super::stop_judge::SimStopRule;
use super::{SimCluster, SimGuest, SimNetworkPath, SimNode, SimNodeState, SimRunState};

/// By this time after the power returns, Proxmox and HA have started all that they will.
pub const BOOT_COMPARED_AFTER_SECS: u64 = 900;
/// The recipe asks for a low battery five minutes before the end, and gives the stop three of them.
pub const BATTERY_RESERVE: Duration = Duration::from_secs(120);
/// How long after the deadline the command has given up, and the nodes' own `upsmon` too.
pub const DEADLINE_OVERRUN_MAX: Duration = Duration::from_secs(20);
/// What the shortest deadline leaves to the clients of a slow server.
const CLIENT_SECS_MIN: u32 = 30;

/// How a guest fared with pitlane, compared with `poweroff`. The shutdown and the boot count separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SimGuestOutcome {
    SameShutdown,
    BetterShutdown,
    SameBoot,
    BetterBoot,
    Worse,
    /// Worse, because HA could not be disarmed in time and has noted the shutdown. Only pitlane's start takes that back,
    /// and its host or a node is missing.
    StoppedThroughHa,
    /// Worse, because its node is out of reach, and a person's order has no fallback.
    DeadNode,
    /// Worse, because it is slow and shares its time with the server of a storage or a router, which has to go last.
    NeededGuestWentLast,
    /// Worse, because the guest that serves its storage is at least as slow. Only asking the server would show that, and any
    /// other server would then take the storage away.
    ServerWasSlowerThanClient,
    /// Worse, because its node takes over after HA is disarmed, and applies its start order or its too short option `down`.
    /// HA would have ignored both. Or it waits behind such a guest, which HA would have shut down beside it.
    HaGuestIsStoppedLikeAnyOther,
    /// Worse, because its node is outside corosync, and HA resets it while the fallback finds out that it is needed.
    FencedBeforeFallback,
    /// Worse, because its node takes over a guest before it that ignores the shutdown, and waits for that one anew.
    WaitsBehindRepeatedShutdown,
    /// Worse, because the fallback cannot read the guest's shutdown task, and so cannot hand it over to the node.
    ShutdownIsNotHandedOver,
    /// It shuts down cleanly, but only within [`BATTERY_RESERVE`], because it took time to find that pitlane is hindered.
    NeedsBatteryReserve,
    /// Worse, but the guest was locked only in the real cluster.
    NotComparable,
}

#[derive(Clone, Debug)]
pub(super) struct PoweroffComparison {
    deadline: Time,
    /// Set after a low battery.
    battery_ends_at: Option<Time>,
    ran_at_order: BTreeSet<GuestId>,
    /// Stopped by force, or ran without power or storage. It is complete when the power ends.
    hurt: BTreeSet<GuestId>,
    ran_at_deadline: BTreeSet<GuestId>,
    /// The guests that ran on a node outside corosync when it was reset.
    fenced: BTreeSet<GuestId>,
    /// The guests that were off at the order, and have run since.
    woken: BTreeSet<GuestId>,
    /// The guests that had a lock without a task, of which the copy may know nothing.
    locked: BTreeSet<GuestId>,
    was_hindered: bool,
    /// The copy, without power. `None` in the copy itself.
    plain: Option<Box<SimCluster>>,
}

impl PoweroffComparison {
    fn power_ends_at(&self) -> Time {
        self.battery_ends_at.unwrap_or(self.deadline)
    }
}

impl SimCluster {
    /// Call it after the UPS has given its order with this deadline.
    pub fn report_low_battery(&mut self, deadline: Time) {
        self.begin_poweroff_comparison(deadline, Some(time_after(deadline, BATTERY_RESERVE)));
        self.record_guests_running_at_order();
        self.begin_node_upsmon(time_after(deadline, DEADLINE_OVERRUN_MAX));
    }

    pub(super) fn begin_poweroff_comparison(&mut self, deadline: Time, battery_ends_at: Option<Time>) {
        let running = self.guests.iter().filter(|(_, guest)| guest.has_booted() && guest.test_copy.is_none());
        self.safety.stop_judge.comparison = Some(PoweroffComparison {
            deadline,
            battery_ends_at,
            ran_at_order: running.map(|(id, _)| *id).collect(),
            hurt: BTreeSet::new(),
            ran_at_deadline: BTreeSet::new(),
            fenced: BTreeSet::new(),
            woken: BTreeSet::new(),
            locked: BTreeSet::new(),
            was_hindered: false,
            plain: None,
        });

        let mut plain = Box::new(self.clone());
        plain.safety.cluster_stop = Default::default();
        plain.safety.stop_judge.comparison.iter_mut().for_each(|copy| copy.battery_ends_at = None);
        let names: Vec<NodeName> = plain.nodes.keys().cloned().collect();
        for name in names.iter().filter(|name| self.nodes[*name].state == SimNodeState::Up) {
            plain.begin_ordered_shutdown(name);
        }
        plain.advance_to(battery_ends_at.unwrap_or(deadline));
        plain.cut_power(&names);

        if let Some(comparison) = &mut self.safety.stop_judge.comparison {
            comparison.plain = Some(plain);
        }
    }

    pub(super) fn record_guest_hurt(&mut self, id: GuestId) {
        if let Some(comparison) =
            self.safety.stop_judge.comparison.as_mut().filter(|one| self.now <= one.power_ends_at())
        {
            comparison.hurt.insert(id);
        }
    }

    /// The copy has had its power until the deadline, so a person who cuts it from a running node leaves pitlane less time.
    pub(super) fn record_early_power_cut(&mut self, names: &[NodeName]) {
        let hits_running_node = names.iter().any(|name| self.nodes.get(name).is_some_and(SimNode::is_powered));
        if let Some(comparison) = &mut self.safety.stop_judge.comparison {
            let is_early = comparison.battery_ends_at.is_none() && self.now < comparison.deadline;
            comparison.was_hindered |= is_early && hits_running_node;
        }
    }

    pub(super) fn record_guests_hurt_by_power_loss(&mut self, node: &NodeName) {
        let running: Vec<GuestId> = self.guests_running_on(node).map(|(id, _)| *id).collect();
        let is_cut_off = self.nodes.get(node).is_some_and(|node| node.cut.is_some());
        if let Some(comparison) = self.safety.stop_judge.comparison.as_mut().filter(|_| is_cut_off) {
            comparison.fenced.extend(&running);
        }
        running.into_iter().for_each(|id| self.record_guest_hurt(id));
    }

    pub(super) fn tick_poweroff_comparison(&mut self) {
        let Some(mut comparison) = self.safety.stop_judge.comparison.take() else { return };
        let booted = self.guests.iter().filter(|(_, guest)| guest.has_booted()).map(|(id, _)| *id);
        let (ran, woken): (Vec<GuestId>, Vec<GuestId>) = booted.partition(|id| comparison.ran_at_order.contains(id));
        comparison.woken.extend(woken);
        let locked = self.guests.iter().filter(|(id, guest)| guest.lock.is_some() && !self.is_being_backed_up(**id));
        comparison.locked.extend(locked.map(|(id, _)| *id));

        if self.now == comparison.deadline {
            comparison.ran_at_deadline.extend(&ran);
        }
        if self.now < comparison.power_ends_at() {
            comparison.hurt.extend(ran.into_iter().filter(|id| self.has_lost_storage(*id)));
            comparison.was_hindered |= self.now < comparison.deadline && self.is_pitlane_hindered();
            // Time must not skip the deadline.
            self.mark_changed();
        } else if self.now == comparison.power_ends_at() {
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

    /// Whether it needs more than the least time that a client gets, and the server of its storage needs at least as much.
    fn has_slower_server(&self, id: GuestId) -> bool {
        let secs_of = |id: &GuestId| self.guests.get(id).and_then(|guest| guest.shutdown_takes_secs).unwrap_or(0);
        let is_slower = |provider: &SimStorageProvider| matches!(provider, SimStorageProvider::Guest(server) if secs_of(server) >= secs_of(&id));

        let mut storages = self.served.storages.iter();
        secs_of(&id) > CLIENT_SECS_MIN
            && storages.any(|(name, storage)| is_slower(&storage.provider) && self.is_on_storage(id, name))
    }

    fn suffers_from_disarmed_ha(&self, id: GuestId) -> bool {
        let Some(guest) = self.guests.get(&id).filter(|_| !self.ha.armed) else { return false };
        if self.ha.resources.contains_key(&id) {
            let times = guest.shutdown_limit_secs.zip(guest.shutdown_takes_secs);
            return guest.start_order.is_some() || times.is_some_and(|(limit, needed)| limit <= needed);
        }

        let mut ha_guests = self.ha.resources.keys().filter_map(|other| self.guests.get(other));
        ha_guests.any(|other| goes_before(other, guest) && other.shutdown_takes_secs > Some(CLIENT_SECS_MIN))
    }

    /// Whether pitlane has not asked it, but a guest before it on its node, which no shutdown task can wait for.
    fn is_behind_repeated_shutdown(&self, id: GuestId) -> bool {
        let asked = &self.safety.stop_judge.shutdown.asked_at;
        let Some(guest) = self.guests.get(&id).filter(|_| !asked.contains_key(&id)) else { return false };
        let is_endless = |other: &SimGuest| {
            other.ignores_shutdown || other.shutdown_takes_secs.map(u64::from) > Some(SHUTDOWN_TIMEOUT_SECS)
        };

        let mut others = asked.keys().filter_map(|other| self.guests.get(other));
        others.any(|other| goes_before(other, guest) && is_endless(other))
    }

    fn is_pitlane_hindered(&self) -> bool {
        let failures = &self.injected_failures;
        let facts = &self.safety.stop_judge.shutdown.storage_order;
        facts.was_hindered
            || facts.has_fallen_back
            || matches!(failures.path, SimNetworkPath::Lost)
            || !failures.slow_nodes.is_empty()
            || self.nodes.values().any(|node| node.cut.is_some())
            || (failures.helper_lacks_backup_stop && !self.backup_runs.is_empty())
    }

    /// A person's order has no fallback. If it was refused, taken back or hindered, the person does not cut the power.
    fn compare_shutdown(&mut self, comparison: &PoweroffComparison) {
        let plain = comparison.plain.as_ref().and_then(|plain| plain.safety.stop_judge.comparison.as_ref());
        let is_in_force = self.safety.stop_judge.is_stop_in_force && self.safety.cluster_stop.order.is_some();
        let has_fallback = comparison.battery_ends_at.is_some();
        let Some(plain) = plain.filter(|_| has_fallback || (is_in_force && !comparison.was_hindered)) else { return };

        let shutdown = self.safety.stop_judge.shutdown.clone();
        let has_fallen_back = shutdown.storage_order.has_fallen_back;
        for id in &comparison.ran_at_order {
            let is_left_out = self.guests.get(id).is_some_and(|guest| shutdown.left_out.contains(&guest.node));
            let is_hurt = comparison.hurt.contains(id);
            let outcome = match (is_hurt || comparison.ran_at_deadline.contains(id), plain.hurt.contains(id)) {
                (true, true) | (false, false) => SimGuestOutcome::SameShutdown,
                (false, true) => SimGuestOutcome::BetterShutdown,
                (true, false) if is_left_out && !has_fallback => SimGuestOutcome::DeadNode,
                (true, false) if comparison.locked.contains(id) => SimGuestOutcome::NotComparable,
                (true, false) if comparison.was_hindered && !is_hurt => SimGuestOutcome::NeedsBatteryReserve,
                (true, false) if comparison.was_hindered && self.suffers_from_disarmed_ha(*id) => {
                    SimGuestOutcome::HaGuestIsStoppedLikeAnyOther
                }
                (true, false) if has_fallen_back && comparison.fenced.contains(id) => {
                    SimGuestOutcome::FencedBeforeFallback
                }
                (true, false) if comparison.was_hindered && self.is_behind_repeated_shutdown(*id) => {
                    SimGuestOutcome::WaitsBehindRepeatedShutdown
                }
                (true, false) if shutdown.storage_order.was_blind_at_fallback && shutdown.asked_at.contains_key(id) => {
                    SimGuestOutcome::ShutdownIsNotHandedOver
                }
                (true, false) if self.is_too_slow_for_timetable(*id) => SimGuestOutcome::NeededGuestWentLast,
                (true, false) if self.has_slower_server(*id) => SimGuestOutcome::ServerWasSlowerThanClient,
                (true, false) => SimGuestOutcome::Worse,
            };
            self.record_outcome(outcome, || format!("guest {id} shuts down cleanly only with poweroff"));
        }
    }

    /// Boots the copy with the nodes and storages that work now, and compares which guests run. Call it when pitlane has
    /// started all that it can, or, without its host, [`BOOT_COMPARED_AFTER_SECS`] after the power has returned.
    pub fn compare_boot_with_poweroff(&mut self) {
        let Some(comparison) = self.safety.stop_judge.comparison.clone() else { return };
        let Some(mut plain) = comparison.plain else { return };
        plain.boot_like(self);
        let woken_in_plain = plain.safety.stop_judge.comparison.take().map(|plain| plain.woken).unwrap_or_default();

        let runs_in = |world: &Self, id: &GuestId| {
            world.guests.get(id).is_some_and(|guest| guest.has_booted()) && !world.has_lost_storage(*id)
        };
        let is_noted_as_stopped =
            |world: &Self, id: &GuestId| world.ha.resources.get(id).is_some_and(|one| one.requested == "stopped");
        let awaits_start =
            self.safety.cluster_stop.order.is_some() || self.nodes.values().any(|node| !node.is_joined());
        for id in &comparison.ran_at_order {
            let outcome = match (runs_in(self, id), runs_in(&plain, id)) {
                (true, true) | (false, false) => SimGuestOutcome::SameBoot,
                (true, false) => SimGuestOutcome::BetterBoot,
                (false, true) if awaits_start && is_noted_as_stopped(self, id) => SimGuestOutcome::StoppedThroughHa,
                (false, true) if comparison.locked.contains(id) => SimGuestOutcome::NotComparable,
                (false, true) => SimGuestOutcome::Worse,
            };
            self.record_outcome(outcome, || format!("guest {id} runs again only with poweroff"));
        }

        // Proxmox tries to start these in the copy too, where a storage may just be late.
        let is_due_to_start = |id: &GuestId| match plain.ha.resources.get(id) {
            Some(resource) => resource.requested == "started",
            None => plain.guests.get(id).is_some_and(|guest| guest.onboot),
        };
        for id in comparison.woken.difference(&woken_in_plain).filter(|id| !is_due_to_start(id)) {
            self.record_outcome(SimGuestOutcome::Worse, || format!("guest {id} stays off only with poweroff"));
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

/// Whether their node's own shutdown waits for `earlier` before it asks `later`.
fn goes_before(earlier: &SimGuest, later: &SimGuest) -> bool {
    let rank_of = |guest: &SimGuest| guest.start_order.unwrap_or(u32::MAX);
    earlier.node == later.node && rank_of(earlier) > rank_of(later)
}
