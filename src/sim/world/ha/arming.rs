//! Disarming and arming HA. In the resource mode `ignore`, HA's guests are ordinary ones and keep their requested states.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaDisarmament, HaNodeState, LrmMode};
use pitlane_model::on_off::OnOff;
use serde::{Deserialize, Serialize};

use super::{SimHaManager, SimHaService, SimHaServiceState};
use crate::world::{SimActor, SimCluster, SimRefusal};

/// The first release with `disarm-ha`.
const FIRST_VERSION: [u32; 2] = [9, 2];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimDisarming {
    /// Whose command took effect. A real cluster does not record this.
    pub by: SimActor,
    /// Every online node has released its watchdog.
    pub is_complete: bool,
}

impl SimHaService {
    /// Returns whether HA has to finish with this guest before it disarms.
    pub(super) fn defers_disarming(&self) -> bool {
        use SimHaServiceState::{Fence, Migrate, Recovery, Relocate};
        matches!(self.state, Migrate | Relocate | Fence | Recovery)
    }
}

impl SimHaManager {
    /// Returns whether Proxmox hands a start, shutdown or migration of the guest to HA.
    pub fn takes_requests_for(&self, guest: GuestId) -> bool {
        self.is_managed(guest) && self.disarming.is_none()
    }

    pub(crate) fn keeps_from_starting_at_boot(&self, guest: GuestId) -> bool {
        self.resources.contains_key(&guest) && self.disarming.is_none()
    }

    pub fn disarmament(&self) -> Option<HaDisarmament> {
        match self.disarming {
            Some(SimDisarming { is_complete: true, .. }) => Some(HaDisarmament::Complete),
            Some(SimDisarming { is_complete: false, .. }) => Some(HaDisarmament::UnderWay),
            None => (!self.armed).then_some(HaDisarmament::Frozen),
        }
    }

    /// Returns whether HA is disarmed by pitlane, or will be when its queue is worked off.
    pub fn is_left_disarmed_by_pitlane(&self) -> bool {
        let is_disarmed = self.disarming.is_some_and(|disarming| disarming.by == SimActor::Pitlane);
        is_disarmed || self.arming_commands.back() == Some(&(OnOff::Off, SimActor::Pitlane))
    }
}

impl SimCluster {
    pub(crate) fn has_arming_commands(&self, member: &NodeName) -> bool {
        self.nodes.get(member).is_some_and(|node| node.runs_at_least(&FIRST_VERSION))
    }

    /// Simulates `ha-manager crm-command arm-ha` and `disarm-ha ignore`, run as root on `member`. They only queue a command.
    ///
    /// # Errors
    /// The member is down, too old, or has no quorum.
    pub fn queue_arming_command(&mut self, actor: SimActor, member: &NodeName, to: OnOff) -> Result<(), SimRefusal> {
        let node = self.nodes.get(member).filter(|node| node.is_powered()).ok_or_else(SimRefusal::no_route)?;
        if !node.runs_at_least(&FIRST_VERSION) {
            return Err(SimRefusal::server_error("ERROR: unknown command 'ha-manager crm-command'"));
        }
        if !self.has_quorum(member) {
            return Err(SimRefusal::no_quorum());
        }

        self.assert_arming_change_is_safe(actor, to);
        self.record_effect(actor, if to == OnOff::On { "arm_ha" } else { "disarm_ha" }, member);
        self.ha.arming_commands.push_back((to, actor));
        Ok(())
    }

    /// An operator runs `disarm-ha ignore`.
    ///
    /// # Errors
    /// No member can queue the command.
    pub fn human_disarms_ha_ignoring_guests(&mut self) -> Result<(), SimRefusal> {
        let member = self.find_quorate_member().ok_or_else(SimRefusal::no_quorum)?;
        self.queue_arming_command(SimActor::Human, &member, OnOff::Off)
    }

    /// An operator runs `arm-ha` or `disarm-ha freeze`, which takes effect at once.
    pub fn human_arms_or_disarms_ha(&mut self, state: OnOff) {
        match state {
            OnOff::On => self.arm_ha(SimActor::Human),
            OnOff::Off => self.ha.armed = false,
        }
        self.mark_changed();
    }

    /// A command that asks for the present state is ignored, so a second disarming changes neither mode nor owner.
    pub(super) fn process_arming_commands(&mut self) {
        while let Some((to, by)) = self.ha.arming_commands.pop_front() {
            self.mark_changed();
            if to == OnOff::On {
                self.arm_ha(by);
            } else if self.ha.armed {
                self.ha.armed = false;
                self.ha.disarming = Some(SimDisarming { by, is_complete: false });
            }
        }
    }

    fn arm_ha(&mut self, by: SimActor) {
        self.ha.armed = true;
        if by == SimActor::Human {
            self.safety.cluster_stop.unguarded_nodes.clear();
        }
        if self.ha.disarming.take().is_none() {
            return;
        }

        // The ordinary passes start what is requested as started, and recover the guests of absent nodes.
        for (id, service) in &mut self.ha.services {
            let Some(guest) = self.guests.get(id) else { continue };
            if !service.defers_disarming() {
                service.node = guest.node.clone();
            }
            // The LRM reports success for a guest that runs, whoever has started it, and forgets its failed starts.
            if guest.is_active() {
                self.ha.failed_starts.remove(id);
            }

            let is_requested_off = self.ha.resources.get(id).is_some_and(|resource| resource.requested == "stopped");
            if service.state == SimHaServiceState::Stopped && is_requested_off && guest.is_active() {
                service.state = SimHaServiceState::RequestStop;
            }
        }
    }

    /// The master's pass in the mode `ignore`. It fences no node, apart from finishing what it had begun.
    pub(super) fn advance_disarming(&mut self) {
        let deferring = self.ha.services.iter().filter(|(_, service)| service.defers_disarming());
        let deferring: Vec<GuestId> = deferring.map(|(id, _)| *id).collect();
        if !deferring.is_empty() {
            self.update_ha_nodes();
            deferring.into_iter().for_each(|guest| self.update_ha_service(guest));
            return;
        }

        let Some(master) = self.ha.master.clone() else { return };
        let mut are_all_released = true;
        for name in self.nodes.keys().cloned().collect::<Vec<_>>() {
            let is_online = self.is_seen_online(&master, &name);
            let Some(member) = self.ha.nodes.get_mut(&name) else { continue };
            are_all_released &= !is_online || member.mode == LrmMode::Disarm;

            member.lost = None;
            if member.state != HaNodeState::Maintenance {
                member.state = if is_online { HaNodeState::Online } else { HaNodeState::Unknown };
            }
        }

        if let Some(disarming) = &mut self.ha.disarming {
            disarming.is_complete |= are_all_released;
        }
    }
}
