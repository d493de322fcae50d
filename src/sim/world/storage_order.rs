//! The rule of `stop_judge` that no storage that pitlane knows of goes before the guests on it.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::HaDisarmament;

use super::served_storage::{SimServedStorage, SimStorageProvider};
use super::stop_judge::SimStopRule;
use super::{SimCluster, SimNetworkPath, SimNodeState, SimRunState};

/// Stands for all storages on the cluster's own Ceph.
const CEPH: &str = "Ceph";
/// How long before the deadline the nodes have to begin to go off.
const NODES_GO_OFF_SECS: u64 = 140;
const LAST_MOMENT_SECS: u64 = 15;

#[derive(Clone, Debug, Default)]
pub(super) struct StorageOrderFacts {
    judged_storages: BTreeSet<String>,
    /// pitlane lost time, because it was down or paused, or its calls failed.
    pub was_hindered: bool,
    /// The nodes shut down by themselves, so only the comparison with `poweroff` judges.
    pub has_fallen_back: bool,
    pub was_blind_at_fallback: bool,
    /// HA would have fenced the nodes that went first, or the node that had to go first carries pitlane's network.
    had_to_tell_all_at_once: bool,
    /// The guests that only their node's shutdown could stop.
    left_to_nodes: BTreeSet<GuestId>,
    nodes_told_with_guests: BTreeSet<NodeName>,
    /// The nodes on which pitlane could not read the guests, or not end their backup.
    nodes_left_to_themselves: BTreeSet<NodeName>,
}

impl SimCluster {
    /// Tells the judge that pitlane is down or paused.
    pub fn report_stop_hindrance(&mut self) {
        self.safety.stop_judge.shutdown.storage_order.was_hindered = true;
    }

    /// Tells the judge that the recipe for a UPS has given up on the stop.
    pub fn report_fallback(&mut self) {
        self.safety.stop_judge.shutdown.storage_order.has_fallen_back = true;
        self.safety.stop_judge.shutdown.storage_order.was_blind_at_fallback = self.are_calls_failing();
    }

    /// Call it before the node's shutdown begins.
    pub(super) fn record_node_order(&mut self, node: &NodeName) {
        let is_ha_used = self.ha.resources.keys().any(|id| self.ha.is_managed(*id));
        let is_known_disarmed = self.ha.disarmament() == Some(HaDisarmament::Complete) && !self.are_calls_failing();
        let may_fence = is_ha_used && !is_known_disarmed;
        let is_slow = self.injected_failures.slow_nodes.contains(node);
        let keeps_backup = self.require_helper_may_end_backup(node).is_err();
        let carries_path = matches!(
            self.injected_failures.path,
            SimNetworkPath::Through(router) if self.guests.get(&router).is_some_and(|guest| guest.node == *node)
        );

        let mut guests: Vec<GuestId> = self.guests_running_on(node).map(|(id, _)| *id).collect();
        let may_have_guests = is_slow || !guests.is_empty();
        let is_left = is_slow || (keeps_backup && guests.iter().any(|id| self.is_being_backed_up(*id)));
        guests.retain(|id| is_slow || (keeps_backup && self.is_being_backed_up(*id)) || self.is_storage_server(*id));

        let facts = &mut self.safety.stop_judge.shutdown.storage_order;
        facts.had_to_tell_all_at_once |= may_fence || (is_slow && carries_path);
        facts.left_to_nodes.extend(guests);
        if is_left {
            facts.nodes_left_to_themselves.insert(node.clone());
        }
        if may_have_guests {
            facts.nodes_told_with_guests.insert(node.clone());
        }
    }

    /// Judges each storage once, in the second in which it goes.
    pub(super) fn judge_lost_storages(&mut self) {
        if self.kill_switch || self.are_calls_failing() {
            self.report_stop_hindrance();
        }

        for (storage, hosts) in self.find_newly_lost_storages() {
            let mut harmed: Vec<GuestId> = self.guests.keys().copied().collect();
            if storage == CEPH {
                harmed.retain(|id| self.is_on_ceph(&self.guests[id]));
            } else {
                harmed.retain(|id| self.is_on_storage(*id, &storage));
            }
            harmed.retain(|id| self.is_harm_avoidable(*id, &hosts));

            let failure = (!harmed.is_empty()).then(|| format!("{storage} goes before its guests: {harmed:?}"));
            self.safety.stop_judge.record_judgement(SimStopRule::StorageOutlastsGuests, failure);
            self.safety.stop_judge.shutdown.storage_order.judged_storages.insert(storage);
        }
    }

    /// The storages that went on pitlane's orders, each with the nodes on which it has stopped.
    fn find_newly_lost_storages(&self) -> Vec<(String, Vec<NodeName>)> {
        let facts = &self.safety.stop_judge.shutdown;
        let judged = &facts.storage_order.judged_storages;
        let told = self.nodes.iter().filter(|(_, node)| node.api_closes_at.is_some());
        let off = told.filter(|(_, node)| matches!(node.state, SimNodeState::Off { clean: true }));
        let off: Vec<NodeName> = off.map(|(name, _)| name.clone()).collect();

        let mut lost = Vec::new();
        for (name, storage) in self.served.storages.iter().filter(|(name, _)| !judged.contains(*name)) {
            let host = match &storage.provider {
                SimStorageProvider::Other => None,
                SimStorageProvider::Node(node) => off.contains(node).then_some(node),
                SimStorageProvider::Guest(id) => {
                    let node = self.guests.get(id).filter(|guest| !guest.is_active()).map(|guest| &guest.node);
                    node.filter(|node| facts.asked_at.contains_key(id) || self.is_shutting_down(node))
                }
            };
            if let Some(host) = host
                && self.is_server_known(name, storage)
            {
                lost.push((name.clone(), vec![host.clone()]));
            }
        }

        if !off.is_empty() && !judged.contains(CEPH) && self.is_ceph_down() {
            lost.push((CEPH.to_owned(), off));
        }
        lost
    }

    fn is_server_known(&self, name: &str, storage: &SimServedStorage) -> bool {
        if self.safety.stop_judge.terms.declared_storages.contains(name) {
            return true;
        }

        let base = storage.base.as_ref().and_then(|base| self.served.storages.get(base));
        let Some(server) = &base.unwrap_or(storage).server else { return false };
        let mut addresses = self.served.guest_addresses.values().chain(self.served.node_addresses.values());
        addresses.any(|address| address == server)
            || self.nodes.values().any(|node| &node.address == server)
            || self.guests.values().any(|guest| &guest.name == server)
    }

    fn is_harm_avoidable(&self, id: GuestId, hosts: &[NodeName]) -> bool {
        let guest = &self.guests[&id];
        let shutdown = &self.safety.stop_judge.shutdown;
        if guest.run != SimRunState::Running || shutdown.left_out.contains(&guest.node) {
            return false;
        }

        // No shutdown ends such a guest cleanly. At the last moment, the comparison with `poweroff` judges.
        let has_stale_lock = guest.lock.is_some() && !self.is_being_backed_up(id);
        if guest.ignores_shutdown || has_stale_lock || self.is_deadline_within(LAST_MOMENT_SECS) {
            return false;
        }

        let facts = &shutdown.storage_order;
        if (facts.had_to_tell_all_at_once || facts.has_fallen_back) && self.is_shutting_down(&guest.node) {
            return false;
        }

        // Keeping these on would cost their guests the time that `poweroff` gives them, and it ends the storage no later.
        if hosts.iter().all(|host| facts.nodes_left_to_themselves.contains(host)) {
            return false;
        }

        // Nodes that stop their own guests go together, and near the deadline nothing waits for them.
        let could_not_wait = self.is_deadline_within(NODES_GO_OFF_SECS)
            || hosts.iter().any(|host| facts.nodes_told_with_guests.contains(host));
        let could_not_stop_guest = facts.was_hindered || facts.left_to_nodes.contains(&id);
        !(could_not_wait && could_not_stop_guest)
    }
}
