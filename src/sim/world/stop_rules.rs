//! The safety rules for a stop and a start of the whole cluster. The simulation panics when pitlane:
//!
//! - disarms HA, ends a backup, forces a guest off or switches a node off without an order that covers it;
//! - switches a node off while a guest runs anywhere that does not go with its node, unless the order has a deadline;
//! - starts a guest on Ceph while a PG is inactive;
//! - arms HA that a person has disarmed, or while a node is absent that no order has named;
//! - switches a node off as if HA were out of the way, and a node is then fenced.
//!
//! A cluster cannot see orders, so a test reports them.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::on_off::OnOff;
use serde::{Deserialize, Serialize};

use super::served_storage::SimStorageProvider;
use super::{SimActor, SimCluster};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimStopOrder {
    pub powers_off: bool,
    pub has_deadline: bool,
    /// The guest in which pitlane runs. It goes down with its node.
    pub own_guest: Option<GuestId>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimStopFacts {
    /// All that people have ordered since the last start.
    pub(crate) order: Option<SimStopOrder>,
    was_start_ordered: bool,
    /// `pitlane cluster poweroff` needs no order, and no pause holds it.
    #[serde(default)]
    pub is_poweroff_command_running: bool,
    /// The nodes that were offline at the order to stop, and those that an order to start goes without.
    may_stay_absent: BTreeSet<NodeName>,
    /// The nodes that pitlane has switched off while HA was disarmed or unused, until they are back or given up.
    pub(super) unguarded_nodes: BTreeSet<NodeName>,
}

impl SimStopFacts {
    pub(super) fn covers_guest(&self, guest: GuestId) -> bool {
        self.order.is_some_and(|order| order.own_guest != Some(guest))
    }

    pub(super) fn has_deadline(&self) -> bool {
        self.order.is_some_and(|order| order.has_deadline)
    }
}

impl SimCluster {
    /// Tells the safety rules that people have ordered a stop. A further order adds to the one in force.
    pub fn report_stop_order(&mut self, order: SimStopOrder) {
        let offline = self.nodes.iter().filter(|(_, node)| !node.is_joined());
        let offline: BTreeSet<NodeName> = offline.map(|(name, _)| name.clone()).collect();
        let facts = &mut self.safety.cluster_stop;
        if facts.order.is_none() {
            facts.may_stay_absent = offline;
        }

        let earlier = facts.order.unwrap_or_default();
        let has_deadline = order.has_deadline || earlier.has_deadline;
        let powers_off = order.powers_off || earlier.powers_off || has_deadline;
        facts.order = Some(SimStopOrder { powers_off, has_deadline, ..order });
    }

    /// Tells the safety rules that a person has ordered the start, which ends the order to stop.
    pub fn report_start_order(&mut self, without: &BTreeSet<NodeName>) {
        let facts = &mut self.safety.cluster_stop;
        facts.order = None;
        facts.was_start_ordered = true;
        facts.may_stay_absent.extend(without.iter().cloned());
        facts.unguarded_nodes.retain(|node| !without.contains(node));
    }

    pub(super) fn assert_power_off_is_safe(&mut self, actor: SimActor, node: &NodeName) {
        if actor != SimActor::Pitlane || self.safety.cluster_stop.is_poweroff_command_running {
            return;
        }
        self.assert_kill_switch_not_pulled("shutting down a node");
        let Some(order) = self.safety.cluster_stop.order else {
            return self.assert_no_active_guests_on_node(node, "is shut down");
        };
        self.panic_if_safety_violated(!order.powers_off, || {
            format!("{node} is switched off, and no order asks for it")
        });

        let mut running = self.guests_known_to_run_except(order.own_guest);
        running.retain(|id| !self.may_go_down_with_node(*id));
        self.panic_if_safety_violated(!running.is_empty() && !order.has_deadline, || {
            format!("{node} is switched off while guests run: {running:?}")
        });

        let is_ha_unused = !self.ha.resources.keys().any(|id| self.ha.is_managed(*id));
        if self.ha.disarming.is_some() || is_ha_unused {
            self.safety.cluster_stop.unguarded_nodes.insert(node.clone());
        }
    }

    /// Whether the guest is in `recovery.first`, and has no storage that goes with another node or guest.
    fn may_go_down_with_node(&self, id: GuestId) -> bool {
        let mut inside =
            self.served.storages.iter().filter(|(_, storage)| storage.provider != SimStorageProvider::Other);
        self.safety.stop_judge.terms.first_guests.contains(&id)
            && !self.is_on_ceph(&self.guests[&id])
            && !inside.any(|(name, _)| self.is_on_storage(id, name))
    }

    pub(super) fn assert_end_of_backup_is_ordered(&mut self, actor: SimActor, node: &NodeName) {
        self.assert_actor_obeys_kill_switch(actor, "ending a backup");
        let is_unordered = actor == SimActor::Pitlane && !self.safety.cluster_stop.has_deadline();
        self.panic_if_safety_violated(is_unordered, || format!("the backup on {node} is ended without a deadline"));
    }

    fn guests_known_to_run_except(&self, own_guest: Option<GuestId>) -> Vec<GuestId> {
        let mut running = Vec::new();
        for (id, guest) in self.guests.iter().filter(|(id, guest)| guest.is_active() && own_guest != Some(**id)) {
            let is_in_cluster = self.nodes.get(&guest.node).is_some_and(|node| !self.is_known_offline(node));
            if is_in_cluster && guest.started.is_none_or(|at| self.has_pitlane_had_time_to_notice(at)) {
                running.push(*id);
            }
        }
        running
    }

    pub(super) fn assert_force_is_ordered(&mut self, actor: SimActor, guest: GuestId) {
        if actor != SimActor::Pitlane {
            return;
        }
        self.assert_kill_switch_not_pulled("forcing a guest off");

        let facts = &self.safety.cluster_stop;
        let is_ordered = facts.has_deadline() && facts.covers_guest(guest);
        self.panic_if_safety_violated(!is_ordered, || format!("guest {guest} is forced off without a deadline for it"));
    }

    pub(super) fn assert_start_waits_for_ceph(&mut self, actor: SimActor, guest: GuestId) {
        let Some(ceph) = &self.ceph else { return };
        if actor != SimActor::Pitlane
            || !self.safety.cluster_stop.was_start_ordered
            || !self.is_on_ceph(&self.guests[&guest])
        {
            return;
        }

        let is_down = self.is_ceph_down();
        let is_inactive = ceph.is_starting_cold() || (is_down && self.has_pitlane_had_time_to_notice(ceph.changed));
        self.panic_if_safety_violated(is_inactive, || format!("guest {guest} is started while PGs are inactive"));
    }

    pub(super) fn assert_arming_change_is_safe(&mut self, actor: SimActor, to: OnOff) {
        if actor != SimActor::Pitlane {
            return;
        }
        self.assert_kill_switch_not_pulled("arming or disarming HA");
        if to == OnOff::Off {
            let is_ordered = self.safety.cluster_stop.order.is_some();
            return self.panic_if_safety_violated(!is_ordered, || "HA is disarmed, and nobody ordered it".to_owned());
        }

        let is_foreign = !self.ha.armed && self.ha.disarming.is_none_or(|disarming| disarming.by != SimActor::Pitlane);
        self.panic_if_safety_violated(is_foreign, || "HA is armed, and a human had disarmed it".to_owned());

        let absent = self.nodes.iter().filter(|(_, node)| self.is_known_offline(node) || node.api_closes_at.is_some());
        let mut absent: Vec<NodeName> = absent.map(|(name, _)| name.clone()).collect();
        absent.retain(|name| !self.safety.cluster_stop.may_stay_absent.contains(name));
        self.panic_if_safety_violated(!absent.is_empty(), || format!("HA is armed while nodes are absent: {absent:?}"));
    }

    pub(super) fn assert_fencing_is_not_pitlanes_doing(&mut self, node: &NodeName) {
        // A node outside corosync cannot learn that HA is disarmed, whatever pitlane does.
        if self.nodes.get(node).is_some_and(|member| member.cut.is_some()) {
            return;
        }

        let switched_off = self.safety.cluster_stop.unguarded_nodes.clone();
        self.panic_if_safety_violated(!switched_off.is_empty(), || {
            format!("{node} is fenced after pitlane switched nodes off: {switched_off:?}")
        });
    }
}
