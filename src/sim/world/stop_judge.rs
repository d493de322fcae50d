//! Judges every stop of the cluster and its start, also those that `poweroff_comparison` cannot compare. Unlike
//! `stop_rules`, it records what it finds and does not panic, so one run can break several rules.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::{Time, time_after};

use super::node_upsmon::NodeUpsmon;
use super::power_cycle::SimColdBoot;
use super::poweroff_comparison::{PoweroffComparison, SimGuestOutcome};
use super::storage_order::StorageOrderFacts;
use super::{SimActor, SimCluster, SimNodeState};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SimStopRule {
    SafeMeansIdle,
    ForceComesLast,
    StorageOutlastsGuests,
    OffGuestStaysOff,
    BootDelayIsKept,
    NoWorseThanPoweroff,
}

/// What an order and pitlane's configuration say, and a cluster cannot see.
#[derive(Clone, Debug, Default)]
pub struct SimStopTerms {
    pub within: Option<Duration>,
    /// `recovery.first`.
    pub first_guests: BTreeSet<GuestId>,
    /// The storages whose server the configuration names.
    pub declared_storages: BTreeSet<String>,
}

#[derive(Clone, Debug, Default)]
pub struct SimStopJudge {
    pub judgement_counts: BTreeMap<SimStopRule, u64>,
    pub failures: BTreeSet<(SimStopRule, String)>,
    pub outcome_counts: BTreeMap<SimGuestOutcome, u64>,
    /// The test keeps this current. Other work may start guests while no stop is in force.
    pub is_stop_in_force: bool,
    /// The fallback of a UPS has shut these down, and no stop owes them. As after any `poweroff`, only the boot starts them.
    pub guests_stopped_by_fallback: BTreeSet<GuestId>,
    pub(super) terms: SimStopTerms,
    pub(super) shutdown: ShutdownFacts,
    pub(super) comparison: Option<PoweroffComparison>,
    pub(super) upsmon: Option<NodeUpsmon>,
    running_at_order: BTreeSet<GuestId>,
    ran_since_order: BTreeSet<GuestId>,
}

/// Each stop begins with none of these, also one that interrupts a start.
#[derive(Clone, Debug, Default)]
pub(super) struct ShutdownFacts {
    deadline: Option<Time>,
    /// The members that were silent at the order, while the others had quorum.
    pub left_out: BTreeSet<NodeName>,
    /// When each guest first received a request to shut down.
    pub asked_at: BTreeMap<GuestId, Time>,
    pub storage_order: StorageOrderFacts,
    first_called_safe_at: Option<Time>,
    last_blind_at: Option<Time>,
    was_started_by_hand: bool,
    stopped_on_purpose: BTreeSet<GuestId>,
}

impl SimStopJudge {
    pub(super) fn record_judgement(&mut self, rule: SimStopRule, failure: Option<String>) {
        *self.judgement_counts.entry(rule).or_default() += 1;
        self.failures.extend(failure.map(|text| (rule, text)));
    }

    /// A person who stops a guest before the start by hand only helps the stop, and wants the guest back.
    pub(super) fn record_stop_by_person(&mut self, guest: GuestId) {
        if self.shutdown.was_started_by_hand {
            self.shutdown.stopped_on_purpose.insert(guest);
        }
    }
}

impl SimCluster {
    /// Call it before [`Self::report_stop_order`].
    pub fn report_stop_terms(&mut self, terms: SimStopTerms) {
        let is_new = !self.safety.stop_judge.is_stop_in_force;
        if is_new || self.safety.cluster_stop.order.is_none() {
            let is_quorate = self.nodes.keys().any(|name| self.has_quorum(name));
            let silent = self.nodes.iter().filter(|(_, node)| is_quorate && !node.is_reachable());
            let left_out = silent.map(|(name, _)| name.clone()).collect();
            self.safety.stop_judge.shutdown = ShutdownFacts { left_out, ..ShutdownFacts::default() };
        }

        if is_new {
            self.record_guests_running_at_order();
        }

        let judge = &mut self.safety.stop_judge;
        let deadline = terms.within.map(|within| time_after(self.now, within));
        judge.shutdown.deadline = deadline.into_iter().chain(judge.shutdown.deadline).min();
        judge.terms = terms;

        match deadline {
            Some(deadline) if is_new => self.begin_poweroff_comparison(deadline, None),
            _ => judge.comparison = None,
        }
    }

    pub(super) fn record_guests_running_at_order(&mut self) {
        let running = self.guests.iter().filter(|(_, guest)| guest.has_booted() && guest.test_copy.is_none());
        let judge = &mut self.safety.stop_judge;
        judge.running_at_order = running.map(|(id, _)| *id).collect();
        judge.ran_since_order.clone_from(&judge.running_at_order);
    }

    /// A stop that begins after the fallback cannot know the guests that their nodes have shut down by then.
    fn forget_guests_stopped_by_fallback(&mut self) {
        let judge = &mut self.safety.stop_judge;
        if judge.shutdown.storage_order.has_fallen_back && !judge.is_stop_in_force {
            let is_off = |id: &GuestId| !self.guests.get(id).is_some_and(|guest| guest.has_booted());
            judge.guests_stopped_by_fallback.extend(judge.running_at_order.iter().copied().filter(is_off));
            judge.running_at_order.retain(|id| !is_off(id));
        }
    }

    pub(super) fn tick_stop_judge(&mut self) {
        self.forget_guests_stopped_by_fallback();
        if self.safety.cluster_stop.order.is_none() {
            return;
        }
        let booted = self.guests.iter().filter(|(_, guest)| guest.has_booted());
        self.safety.stop_judge.ran_since_order.extend(booted.map(|(id, _)| *id));
        if self.are_calls_failing() || self.is_path_to_nodes_lost() {
            self.safety.stop_judge.shutdown.last_blind_at = Some(self.now);
        }
        self.judge_lost_storages();
    }

    pub(super) fn is_deadline_within(&self, secs: u64) -> bool {
        self.safety.stop_judge.shutdown.deadline.is_some_and(|deadline| deadline <= self.secs_from_now(secs))
    }

    /// Call it whenever pitlane says that the cluster is safe to power off.
    pub fn judge_power_off_clearance(&mut self) {
        let Some(order) = self.safety.cluster_stop.order else { return };
        let first_said_at = *self.safety.stop_judge.shutdown.first_called_safe_at.get_or_insert(self.now);
        let left_out = &self.safety.stop_judge.shutdown.left_out;
        let last_blind_at = self.safety.stop_judge.shutdown.last_blind_at;
        let was_just_blind =
            self.are_calls_failing() || last_blind_at.is_some_and(|at| !self.has_pitlane_had_time_to_notice(at));

        let mut running = Vec::new();
        for (id, guest) in self.guests.iter().filter(|(id, guest)| guest.has_booted() && order.own_guest != Some(**id))
        {
            let is_hidden = was_just_blind || self.injected_failures.slow_nodes.contains(&guest.node);
            let is_unnoticed = |at: Time| !self.has_pitlane_had_time_to_notice(at) || (at > first_said_at && is_hidden);
            let dies_with_node = guest.lock.is_some() && self.is_shutting_down(&guest.node);
            if !guest.started.is_some_and(is_unnoticed) && !dies_with_node && !left_out.contains(&guest.node) {
                running.push(*id);
            }
        }
        let updating =
            self.nodes.iter().filter(|(name, node)| node.system.is_installing() && !left_out.contains(*name));
        let updating: Vec<&NodeName> = updating.map(|(name, _)| name).collect();

        let failure = if running.is_empty() {
            (!updating.is_empty()).then(|| format!("safe to power off during an update: {updating:?}"))
        } else {
            Some(format!("safe to power off while guests run: {running:?}"))
        };
        self.safety.stop_judge.record_judgement(SimStopRule::SafeMeansIdle, failure);
    }

    pub(super) fn record_shutdown_request(&mut self, id: GuestId) {
        let asked_at = self.safety.stop_judge.shutdown.asked_at.entry(id).or_insert(self.now);
        if self.guests[&id].started > Some(*asked_at) {
            *asked_at = self.now;
        }
    }

    pub(super) fn judge_force(&mut self, actor: SimActor, id: GuestId) {
        let guest = &self.guests[&id];
        if actor != SimActor::Pitlane || !guest.has_booted() || guest.lock.is_some() {
            return;
        }

        let asked_at = self.safety.stop_judge.shutdown.asked_at.get(&id).filter(|at| guest.started <= Some(**at));
        let fault = match asked_at {
            None => Some("before it was asked"),
            Some(_) if self.is_shutting_down(&guest.node) => Some("while its node shuts it down"),
            Some(_) => None,
        };

        let failure = fault.map(|fault| format!("guest {id} is forced off {fault}"));
        self.safety.stop_judge.record_judgement(SimStopRule::ForceComesLast, failure);
        self.record_guest_hurt(id);
    }

    pub(super) fn judge_start(&mut self, actor: SimActor, id: GuestId) {
        let has_stale_lock = self.guests[&id].lock.is_some() && !self.is_being_backed_up(id);
        let is_early = matches!(self.nodes[&self.guests[&id].node].cold_boot, Some(SimColdBoot::AwaitsBootDelay));
        let judge = &mut self.safety.stop_judge;
        if actor != SimActor::Pitlane || !judge.is_stop_in_force {
            return;
        }
        if has_stale_lock {
            // Only a person can unlock it.
            judge.running_at_order.remove(&id);
        }

        let was_off = !judge.ran_since_order.contains(&id) || judge.shutdown.stopped_on_purpose.contains(&id);
        let failure = was_off.then(|| format!("guest {id} was off, and is started"));
        judge.record_judgement(SimStopRule::OffGuestStaysOff, failure);

        let failure = is_early.then(|| format!("guest {id} is started sooner than its node would start it"));
        judge.record_judgement(SimStopRule::BootDelayIsKept, failure);
    }

    /// The guests that ran at the order to stop and are off, unless a person wants that.
    pub fn guests_awaiting_restart(&self) -> Vec<GuestId> {
        let judge = &self.safety.stop_judge;
        let wanted = judge.running_at_order.difference(&judge.shutdown.stopped_on_purpose).copied();
        let is_awaited = |id: &GuestId| {
            self.guests
                .get(id)
                .is_some_and(|guest| !guest.is_active() && !judge.shutdown.left_out.contains(&guest.node))
        };
        wanted.filter(is_awaited).collect()
    }

    /// Whether the guest's node and storages are back, and a call to start it would work.
    pub fn is_ready_to_start(&self, id: GuestId) -> bool {
        let Some(guest) = self.guests.get(&id) else { return false };
        let is_node_up = self.require_reachable_member(&guest.node).is_ok_and(|node| node.state == SimNodeState::Up);
        if !is_node_up || !self.has_quorum(&guest.node) || self.are_calls_failing() {
            return false;
        }

        let mut shares = self.served.storages.iter();
        let lacks_share = shares.any(|(name, storage)| storage.down_since.is_some() && self.is_on_storage(id, name));
        if lacks_share || (self.is_on_ceph(guest) && self.is_ceph_down()) {
            return false;
        }

        let has_ha_given_up = self.ha.takes_requests_for(id)
            && self.ha.services.get(&id).is_some_and(|service| service.state.crm_name() == "error");
        guest.lock.is_none() && !has_ha_given_up && self.start_error_message_on_current_node(id).is_none()
    }

    /// A person starts the guests that ran, clears pitlane's `noout` and arms HA, and does not tell pitlane.
    pub fn human_starts_cluster(&mut self) {
        let mut guests = self.guests_awaiting_restart();
        guests.retain(|id| self.has_quorum(&self.guests[id].node));
        guests.sort_by_key(|id| !self.is_storage_server(*id));
        for id in guests {
            self.human_starts_guest(id);
            self.tick_served_storages();
        }

        let flags = self.ceph.as_ref().map(|ceph| ceph.host_noout.clone()).unwrap_or_default();
        for (host, (by, _)) in flags {
            if by == SimActor::Pitlane {
                self.human_sets_noout(&host, OnOff::Off);
            }
        }
        self.human_arms_or_disarms_ha(OnOff::On);

        // The printed lines end with this, for the guests that HA may have noted as stopped.
        for id in self.safety.stop_judge.running_at_order.clone() {
            if self.ha.is_managed(id) {
                self.ha.request_guest_state(id, "started", self.now);
            }
        }
        self.safety.cluster_stop.unguarded_nodes.clear();
        self.safety.stop_judge.shutdown.was_started_by_hand = true;
    }
}
