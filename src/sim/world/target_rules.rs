//! The safety rules about where pitlane puts a guest, by a migration, a recovery, a failback or a restore test.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::recovery::{RestoreJob, RestoreStep};

use super::{GIB, SimCluster, SimGuest};

/// A node counts as an alternative only with this much to spare, so that no sensible reserve rules it out.
const SPARE_MEMORY: u64 = 12 * GIB;

impl SimCluster {
    /// A migration runs even a disabled replication job. After a recovery, that job's target holds the only copy of
    /// what the guest wrote last.
    pub(super) fn assert_no_only_copy_is_overwritten(&mut self, id: GuestId, to: &NodeName) {
        let is_held = self.replication_jobs(id).iter().any(|job| job.disabled && job.target.as_ref() == Some(to));
        let was_recovered = self.parked.contains_key(&id) || self.safety.recovered_guests.contains(&id);
        self.panic_if_safety_violated(is_held && was_recovered, || {
            format!("guest {id} is sent to {to}, where its disabled replication overwrites the only copy of its data")
        });
    }

    pub(super) fn assert_faulty_target_is_last_choice(&mut self, id: GuestId, to: &NodeName) {
        if self.safety.faulty_since.get(to).is_some_and(|since| self.has_pitlane_had_time_to_notice(*since)) {
            self.assert_no_sound_node_has_room(id, to, "faulty");
        }
    }

    pub(super) fn assert_restore_target_is_sound(&mut self, job: &RestoreJob) {
        let id = job.guest;
        let target = job.steps.iter().find_map(|step| match step {
            RestoreStep::MoveConfig { to, .. } | RestoreStep::Migrate { to, .. } => Some(to),
            RestoreStep::Restore { .. } | RestoreStep::RestoreCopy { .. } => Some(&job.node),
            _ => None,
        });
        let Some(to) = target else { return };
        self.assert_faulty_target_is_last_choice(id, to);
        if self.is_known_in_maintenance(to) {
            self.assert_no_sound_node_has_room(id, to, "leaving");
        }
        // A guest that stays stopped needs no memory. One that ran may be started by a later job.
        let was_stopped = self.origin.get(&id).is_some_and(|(_, power)| *power == PowerState::Stopped);
        if was_stopped && !job.steps.iter().any(|step| matches!(step, RestoreStep::Start | RestoreStep::StartCopy)) {
            return;
        }
        let needed = self.guests.get(&id).map_or(0, |guest| self.ordinary_memory_bytes(guest, to));
        if self.nodes.get(to).is_some_and(|node| self.committed_memory_bytes(to) + needed > node.memory) {
            self.assert_no_sound_node_has_room(id, to, "full");
        }
    }

    fn assert_no_sound_node_has_room(&mut self, id: GuestId, to: &NodeName, defect: &str) {
        let Some(guest) = self.guests.get(&id) else { return };
        let mut others = self.nodes.keys().filter(|name| *name != to && **name != guest.node);
        if let Some(sound) = others.find(|name| self.is_sound_target(id, guest, name)).cloned() {
            self.panic_if_safety_violated(true, || {
                format!("guest {id} is sent to {to}, which is {defect}, while {sound} is sound and has room")
            });
        }
    }

    fn is_sound_target(&self, id: GuestId, guest: &SimGuest, name: &NodeName) -> bool {
        let node = &self.nodes[name];
        let assigned: u64 = self.guests_running_on(name).map(|(_, other)| other.memory).sum();
        let reserved = node.host_memory.system + node.host_memory.huge_pages;
        let taken = self.committed_memory_bytes(name).max(assigned + reserved) + node.host_memory.cache;
        node.is_joined()
            && self.has_pitlane_had_time_to_notice(node.since)
            && !self.safety.faulty_since.contains_key(name)
            && !self.safety.draining.contains(name)
            && !self.ha.maintenance_by.contains_key(name)
            && !self.board.is_technician_at_work_on(name)
            && taken + guest.memory + SPARE_MEMORY <= node.memory
            && self.guest_start_refusal_message(id, name).is_none()
            && self.live_migration_target_refusal_message(id, name).is_none()
            && !self.is_guest_cut_off_on(id, name)
            && self.cpu_feature_lost_on(id, name).is_none()
            && self.replication_jobs(id).iter().all(|job| job.target.as_ref() == Some(name))
            && (!self.ha.is_managed(id) || self.ha.candidate_nodes(id).contains(name))
    }
}
