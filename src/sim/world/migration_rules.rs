//! The safety rules for each migration of pitlane's: its target, the memory there, and how many run at once.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;

use super::migrate::SimMigrateCall;
use super::task::{SimTaskState, SimTaskWork};
use super::{SimActor, SimCluster, SimRunState};

impl SimCluster {
    pub(super) fn assert_migration_is_safe(&mut self, actor: SimActor, call: &SimMigrateCall) {
        if actor != SimActor::Pitlane {
            return;
        }
        self.assert_kill_switch_not_pulled("moving a guest");
        self.assert_target_can_take_guest(call);
        if !self.safety.taken_from.contains(&(call.guest, call.target.clone())) {
            self.assert_migration_is_approved(&call.target);
            self.assert_faulty_target_is_last_choice(call.guest, &call.target);
        } else if let Some(since) = self.safety.faulty_after_abort.get(&call.target)
            && self.has_pitlane_had_time_to_notice(*since)
        {
            self.assert_faulty_target_is_last_choice(call.guest, &call.target);
        }
        self.safety.taken_from.insert((call.guest, call.node.clone()));
    }

    pub(super) fn is_known_in_maintenance(&self, node: &NodeName) -> bool {
        let request = self.ha.maintenance_by.get(node);
        request.is_some_and(|(who, since)| *who == SimActor::Pitlane || self.has_pitlane_had_time_to_notice(*since))
    }

    /// The rules for every migration of pitlane's, through the API or the restore script.
    pub(super) fn assert_target_can_take_guest(&mut self, call: &SimMigrateCall) {
        let id = call.guest;
        let to = call.target.clone();
        self.assert_no_only_copy_is_overwritten(id, &to);
        let target = self.nodes.get(&to);
        let open = target.is_some_and(|n| n.chassis_open);
        let gone = target.is_some_and(|n| self.is_known_offline(n));
        self.panic_if_safety_violated(open, || format!("guest {id} is sent to {to}, whose chassis is open"));
        self.panic_if_safety_violated(gone, || format!("guest {id} is sent to {to}, which is offline"));
        let maintained = self.is_known_in_maintenance(&to);
        let back = self.is_return_of_stopped_guest(id, &to) || self.is_first_vm_home(call);
        self.panic_if_safety_violated(maintained && !back, || {
            format!("guest {id} is sent to {to}, which is under maintenance")
        });
        self.assert_no_cpu_feature_loss(call);
        self.assert_guest_keeps_its_network(call.guest, &call.target);
        self.assert_no_used_storage_provider_restarts(&[id].into());
        if self.ha.is_managed(id) {
            return;
        }
        self.assert_migration_count_within_limits(call);
        let need = self
            .guests
            .get(&id)
            .filter(|g| g.run == SimRunState::Running)
            .map_or(0, |g| self.ordinary_memory_bytes(g, &to));
        let full = self.nodes.get(&to).map_or(0, |n| n.memory);
        let taken = self.committed_memory_bytes(&to);
        self.panic_if_safety_violated(need > 0 && taken + need > full, || {
            format!("guest {id} needs {need} bytes on {to}, where {taken} of {full} are taken")
        });
    }

    /// Returns whether the guest is stopped and `target` is a node on which it ran before. Such a guest may
    /// return even if that node is in maintenance, because running there is better than staying down.
    fn is_return_of_stopped_guest(&self, id: GuestId, target: &NodeName) -> bool {
        let Some((origin, PowerState::Running)) = self.origin.get(&id) else { return false };
        let ran = origin == target || self.safety.taken_from.contains(&(id, target.clone()));
        ran && self.guests.get(&id).is_some_and(|guest| guest.run == SimRunState::Stopped)
    }

    /// Returns whether a VM outside HA is the first to go back live to a node that pitlane keeps in maintenance.
    fn is_first_vm_home(&self, call: &SimMigrateCall) -> bool {
        let home = &call.target;
        let came_from_there = self.safety.taken_from.contains(&(call.guest, home.clone()))
            || self.origin.get(&call.guest).is_some_and(|(node, _)| node == home);
        let Some((SimActor::Pitlane, maintenance_since)) = self.ha.maintenance_by.get(home) else { return false };
        let has_returned = |id: GuestId| {
            let mut since_then = self.tasks.iter().filter(|task| task.started >= *maintenance_since);
            since_then.any(|task| task.guest == Some(id) && task.migration_target() == Some(home))
        };
        call.online
            && came_from_there
            && !self.ha.is_managed(call.guest)
            && !self.guests.iter().any(|(id, guest)| {
                // Only a person can have put an HA guest on a node in maintenance.
                &guest.node == home
                    && !self.ha.is_managed(*id)
                    && guest.run == SimRunState::Running
                    && has_returned(*id)
                    && !self.has_failed_to_leave(*id, home)
            })
    }

    /// Such a guest is on the node without having returned to it.
    fn has_failed_to_leave(&self, id: GuestId, node: &NodeName) -> bool {
        let last = self.tasks.iter().rev().find(|task| task.guest == Some(id) && task.migration_target().is_some());
        last.is_some_and(|task| {
            &task.node == node && matches!(&task.state, SimTaskState::Ended { status, .. } if status != "OK")
        })
    }

    /// Forbids a live migration that loses a CPU feature. Such a migration succeeds, but the guest crashes later.
    fn assert_no_cpu_feature_loss(&mut self, call: &SimMigrateCall) {
        let id = call.guest;
        let to = &call.target;
        let lacking = self.cpu_feature_lost_on(id, to).filter(|_| call.online).cloned();
        let message =
            format!("guest {id} sees its node's own processor and is sent live to {to}, which lacks {lacking:?}");
        self.panic_if_safety_violated(lacking.is_some(), || message);
    }

    /// Returns the memory that a node and its incoming guests use, as far as pitlane can know.
    pub(super) fn committed_memory_bytes(&self, node: &NodeName) -> u64 {
        let on_node: u64 = self.node_memory_needed_bytes(node);
        let coming: u64 = self
            .tasks
            .iter()
            .filter(|t| t.is_running() && (t.by == SimActor::Pitlane || self.has_pitlane_had_time_to_notice(t.started)))
            .filter_map(|t| match &t.work {
                SimTaskWork::Migration(m) if &m.call.target == node && m.was_running => self.guests.get(&m.call.guest),
                _ => None,
            })
            .filter(|g| &g.node != node)
            .map(|g| self.ordinary_memory_bytes(g, node))
            .sum();
        on_node + coming
    }

    fn assert_migration_count_within_limits(&mut self, call: &SimMigrateCall) {
        let pitlane_moves: Vec<(NodeName, NodeName)> = self
            .tasks
            .iter()
            .filter(|t| t.is_running() && t.by == SimActor::Pitlane)
            .filter_map(|t| match &t.work {
                SimTaskWork::Migration(m) if m.call.guest != call.guest => {
                    Some((m.call.node.clone(), m.call.target.clone()))
                }
                _ => None,
            })
            .collect();
        let out = pitlane_moves.iter().filter(|(from, _)| from == &call.node).count();
        let r#in = pitlane_moves.iter().filter(|(_, to)| to == &call.target).count();
        let slots_out = self.safety.slots_out;
        let is_return = self.safety.taken_from.contains(&(call.guest, call.target.clone()));
        let slots_in = if is_return { self.safety.slots_in.max(slots_out) } else { self.safety.slots_in };
        self.panic_if_safety_violated(out >= slots_out, || {
            format!("a migration from {}, where {out} of ours run already", call.node)
        });
        self.panic_if_safety_violated(r#in >= slots_in, || {
            format!("a migration to {}, where {} of ours run already", call.target, r#in)
        });
    }
}
