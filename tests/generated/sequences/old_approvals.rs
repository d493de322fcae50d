//! After an absence, pitlane disturbs no guest and starts no node job until a person says yes again. This judge reads
//! only the simulated world and the script.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::time::Time;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{SimActor, SimEffect, SimTaskState};

use super::{SequenceFindings, SequenceProperty};

#[derive(Default)]
pub(super) struct OldApprovalWatch {
    /// Where each guest was before the work. To move it from any other node counts as giving it back.
    pub homes: BTreeMap<GuestId, NodeName>,
    /// The guests that a person has chosen to leave on another node. Later work gives them back to that one.
    resettled: BTreeSet<GuestId>,
    /// Set from pitlane's return until the next yes.
    judged_up_to: Option<WorldPosition>,
}

/// A position in the simulation's records.
#[derive(Clone, Copy)]
struct WorldPosition {
    at: Time,
    effect_count: usize,
    restore_count: usize,
}

impl OldApprovalWatch {
    /// Call it while no guest is on its way. One whose return has failed is not at home, and a retry may still move it.
    pub(super) fn before_work(world: &SimCluster) -> Self {
        let at_home = world.guests.iter().filter(|(id, _)| !has_last_move_back_failed(**id, world));
        let homes = at_home.map(|(id, guest)| (*id, guest.node.clone())).collect();
        Self { homes, ..Self::default() }
    }

    pub(super) fn watch_from_now(&mut self, world: &SimCluster) {
        let restore_count = world.restore_script.watch.restores.len();
        self.judged_up_to = Some(WorldPosition { at: world.now, effect_count: world.effects.len(), restore_count });
    }

    pub(super) fn follow_line(&mut self, line: &str, world: &SimCluster) {
        if line.ends_with("leave-guests") {
            let away = world.guests.iter().filter(|(id, guest)| self.homes.get(id) != Some(&guest.node));
            self.resettled.extend(away.map(|(id, _)| *id));
        }
        if line == "round resume" || line.split(' ').any(|word| word == "approve") {
            self.judged_up_to = None;
        }
    }

    pub(super) fn judge_turn(&mut self, world: &SimCluster, findings: &mut SequenceFindings) {
        let Some(since) = self.judged_up_to else { return };
        let effect = world.effects[since.effect_count..].iter().find(|effect| self.is_disturbance(effect, world));
        let started = effect
            .map(|effect| format!("{} {}", effect.kind, effect.subject))
            .or_else(|| self.find_move_from_home(world, since))
            .or_else(|| find_recovery(world, since));

        findings.record_check(SequenceProperty::OldYesStartsNothing, started.is_none(), || started.unwrap_or_default());
        self.watch_from_now(world);
    }

    fn is_disturbance(&self, effect: &SimEffect, world: &SimCluster) -> bool {
        match effect.kind {
            _ if effect.by != SimActor::Pitlane => false,
            "upgrade" | "installation" | "script" | "reboot" | "node_shutdown" | "force_stop" => true,
            "maintenance_on" => {
                let node = NodeName::from(effect.subject.as_str());
                world.guests_running_on(&node).any(|(id, _)| world.ha.is_managed(*id))
            }
            "shutdown" => world
                .guests
                .iter()
                .any(|(id, guest)| id.to_string() == effect.subject && self.is_home(*id, &guest.node)),
            _ => false,
        }
    }

    fn find_move_from_home(&self, world: &SimCluster, since: WorldPosition) -> Option<String> {
        let own_tasks = world.tasks.iter().filter(|task| task.by == SimActor::Pitlane && task.started >= since.at);
        let mut moves = own_tasks.filter(|task| task.kind.ends_with("migrate"));
        let guest = moves.find_map(|task| task.guest.filter(|id| self.is_home(*id, &task.node)))?;
        Some(format!("guest {guest} is moved away"))
    }

    fn is_home(&self, guest: GuestId, node: &NodeName) -> bool {
        self.homes.get(&guest) == Some(node) && !self.resettled.contains(&guest)
    }
}

/// Whether pitlane has moved the guest from another node, and its last try to move it again has failed.
fn has_last_move_back_failed(guest: GuestId, world: &SimCluster) -> bool {
    let own_tasks = world.tasks.iter().filter(|task| task.by == SimActor::Pitlane && task.guest == Some(guest));
    let moves: Vec<_> = own_tasks.filter(|task| task.kind.ends_with("migrate")).collect();
    let [first, .., last] = moves[..] else { return false };
    first.node != last.node && matches!(&last.state, SimTaskState::Ended { status, .. } if status != "OK")
}

fn find_recovery(world: &SimCluster, since: WorldPosition) -> Option<String> {
    let script = &world.restore_script;
    if let Some((guest, _)) = script.watch.restores[since.restore_count..].iter().find(|(_, is_copy)| !*is_copy) {
        return Some(format!("guest {guest} is restored"));
    }

    let (_, job) = script.history.iter().find(|(at, text)| *at >= since.at && text.contains("moved from"))?;
    Some(format!("a guest is recovered: {job}"))
}
