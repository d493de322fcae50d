//! The shutdown of nodes, the loss of the cluster's power, and the cold start that follows when all nodes were off.

use std::collections::VecDeque;

use jiff::SignedDuration;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::ha::ArmingStep;
use super::node::ROWS_EXPIRE_SECS;
use super::served_storage::SimStorageProvider;
use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimNode, SimNodeState, SimRefusal};

/// How long after quorum a node begins to start its `onboot` guests.
const STARTALL_AFTER_SECS: u64 = 15;
/// The uptime at which a node's delay of its guests begins.
const SERVICES_START_SECS: u64 = 20;
/// The last master could not release its lock, so the next one waits until that expires.
const NO_MASTER_SECS: u64 = 120;

/// How far a node has got in a cold start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum SimColdBoot {
    /// The API does not start without quorum.
    AwaitsQuorum,
    ArmsHa(ArmingStep),
    /// `startall` has no task yet.
    AwaitsBootDelay,
    StartsGuests {
        next_at: Time,
        guests: VecDeque<GuestId>,
    },
}

impl SimNode {
    /// Returns whether the machine refuses connections to its API, at the end of a shutdown or early in a cold start.
    pub(crate) fn is_api_port_closed(&self, now: Time) -> bool {
        self.api_closes_at.is_some_and(|at| at <= now) || matches!(self.cold_boot, Some(SimColdBoot::AwaitsQuorum))
    }
}

impl SimCluster {
    /// Simulates `POST /nodes/N/status command=shutdown`. It needs no quorum and returns at once; the node goes off later.
    ///
    /// # Errors
    /// The node cannot be reached or is not a member, or a privilege is missing.
    pub fn shut_down_node(
        &mut self,
        actor: SimActor,
        called_member: &NodeName,
        name: &NodeName,
    ) -> Result<(), SimRefusal> {
        let is_shutting_down = self.proxy_to_node(called_member, name)?.state != SimNodeState::Up;
        self.require_privilege(actor, &format!("/nodes/{name}"), "Sys.PowerMgmt")?;
        self.assert_power_off_is_safe(actor, name);
        self.record_effect(actor, "node_shutdown", name);
        if is_shutting_down {
            return Ok(());
        }

        self.record_node_order(name);
        self.begin_ordered_shutdown(name);
        Ok(())
    }

    /// A person shuts the node down from its shell.
    ///
    /// # Errors
    /// The node cannot be reached, or is not a member.
    pub fn human_shuts_node_down(&mut self, name: &NodeName) -> Result<(), SimRefusal> {
        self.proxy_to_node(name, name)?;
        self.record_effect(SimActor::Human, "node_shutdown", name);

        // Running guests are signalled to stop, which takes them a few seconds.
        let secs = if self.guests_running_on(name).next().is_some() { 20 } else { 5 };
        self.interrupt_backup_runs(name);
        self.shut_node_down_within(name, secs);
        Ok(())
    }

    fn shut_node_down_within(&mut self, name: &NodeName, secs: u64) {
        let off_at = self.secs_from_now(secs);
        self.start_bulk_task(name, "stopall", secs - 1);

        // Each guest gets a shutdown task that looks as if a person had started it. HA stops its own guests.
        let running: Vec<(GuestId, GuestKind)> = self
            .guests_running_on(name)
            .filter(|(id, guest)| !self.ha.takes_requests_for(**id) && guest.lock.is_none())
            .map(|(id, guest)| (*id, guest.kind))
            .collect();
        for (id, kind) in running {
            let kind = if kind == GuestKind::Lxc { "vzshutdown" } else { "qmshutdown" };
            let short_task = TimedTask { kind, secs: secs - 2, status: "OK", then: TaskEndAction::Stop };
            self.start_timed_task(SimActor::Human, name, Some(id), short_task);
        }

        self.nodes.entry(name.clone()).and_modify(|node| node.state = SimNodeState::ShuttingDown { off_at });
    }

    /// The nodes lose power at the same moment. If no other node is on, their next boot is a cold start.
    pub fn cut_power(&mut self, names: &[NodeName]) {
        self.record_early_power_cut(names);
        for name in names {
            self.node_dies(name);
        }
        self.begin_cold_start_if_all_are_off();
    }

    pub(super) fn begin_cold_start_if_all_are_off(&mut self) {
        if !self.nodes.values().all(|node| matches!(node.state, SimNodeState::Off { .. })) {
            return;
        }
        let now = self.now;

        for node in self.nodes.values_mut() {
            node.cold_boot = Some(SimColdBoot::AwaitsQuorum);
            node.awaits_quorum = false;
        }
        self.ha.master_lost = Some(now);
        self.ha.no_master_until = Some(Time::MAX);
        if let Some(ceph) = &mut self.ceph {
            ceph.begin_cold_start(now);
        }

        // A node that has just booted has no earlier report of a storage that it could go on showing.
        let long_ago = now - SignedDuration::from_secs(ROWS_EXPIRE_SECS.cast_signed());
        for storage in self.served.storages.values_mut() {
            if storage.provider != SimStorageProvider::Other {
                storage.down_since = Some(long_ago);
            }
        }
    }

    pub(super) fn tick_cold_boots(&mut self) {
        let booting = self.nodes.iter().filter(|(_, node)| node.cold_boot.is_some() && node.state == SimNodeState::Up);
        for name in booting.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            let next = match self.nodes[&name].cold_boot.clone() {
                Some(SimColdBoot::AwaitsQuorum) if self.has_quorum(&name) => Some(self.join_cold_cluster(&name)),
                Some(SimColdBoot::ArmsHa(step)) => {
                    let next = self.advance_arming_at_boot(&name, step);
                    Some(next.map_or_else(|| self.begin_startall_after_delay(&name), SimColdBoot::ArmsHa))
                }
                Some(SimColdBoot::AwaitsBootDelay) => Some(self.begin_startall_after_delay(&name)),
                Some(SimColdBoot::StartsGuests { next_at, guests }) if next_at <= self.now => {
                    self.start_guests_until_delay(&name, guests)
                }
                waiting => waiting,
            };

            if !matches!(next, None | Some(SimColdBoot::AwaitsQuorum)) {
                self.mark_changed();
            }
            self.nodes.entry(name).and_modify(|node| node.cold_boot = next);
        }
    }

    fn join_cold_cluster(&mut self, name: &NodeName) -> SimColdBoot {
        if self.ha.no_master_until == Some(Time::MAX) {
            self.ha.no_master_until = Some(self.secs_from_now(NO_MASTER_SECS));
        }
        self.begin_arming_at_boot(name).map_or_else(|| self.begin_startall_after_delay(name), SimColdBoot::ArmsHa)
    }

    fn begin_startall_after_delay(&mut self, name: &NodeName) -> SimColdBoot {
        let node = &self.nodes[name];
        if node.boot_delay_secs > 0 && node.uptime_secs(self.now) < SERVICES_START_SECS + node.boot_delay_secs {
            return SimColdBoot::AwaitsBootDelay;
        }
        self.start_bulk_task(name, "startall", 1);

        let onboot = self.guests.iter().filter(|(_, guest)| &guest.node == name && guest.onboot && !guest.template);
        let mut ordered: Vec<_> = onboot.map(|(id, guest)| (guest.start_order.unwrap_or(u32::MAX), *id)).collect();
        ordered.sort_unstable();
        let guests = ordered.into_iter().map(|(_, id)| id).collect();
        SimColdBoot::StartsGuests { next_at: self.secs_from_now(STARTALL_AFTER_SECS), guests }
    }

    /// Goes on with Proxmox's `startall`, which waits for no storage and tries nothing twice. Returns what is left of it.
    fn start_guests_until_delay(&mut self, name: &NodeName, mut guests: VecDeque<GuestId>) -> Option<SimColdBoot> {
        while let Some(id) = guests.pop_front() {
            let Some(guest) = self.guests.get(&id).filter(|guest| &guest.node == name) else { continue };
            if guest.is_active() || guest.lock.is_some() || self.ha.keeps_from_starting_at_boot(id) {
                continue;
            }

            let delay_secs = guest.start_delay_secs.unwrap_or(0);
            if self.try_start_guest(SimActor::Human, id) && delay_secs > 0 {
                return Some(SimColdBoot::StartsGuests { next_at: self.secs_from_now(delay_secs.into()), guests });
            }
        }
        None
    }
}
