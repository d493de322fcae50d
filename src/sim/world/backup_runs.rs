//! Running backup jobs. Each node has one `vzdump` task, which locks its guests one after the other.

use std::collections::{BTreeMap, VecDeque};

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::GuestKind;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimNode, SimRunState};

const BACKUP_LOCK: &str = "backup";

/// One node's part of a job.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SimBackupRun {
    node: NodeName,
    task: Upid,
    secs_per_guest: u64,
    locked_guest: Option<GuestId>,
    waiting: VecDeque<GuestId>,
    next_at: Time,
}

impl SimCluster {
    /// Starts a backup that locks the guest for `secs` seconds.
    pub fn human_starts_backup(&mut self, guest: GuestId, secs: u64) {
        self.start_backup_job(&[guest], secs);
    }

    /// Starts a job on all nodes of these guests at once.
    pub fn start_backup_job(&mut self, guests: &[GuestId], secs_per_guest: u64) {
        let mut by_node: BTreeMap<NodeName, VecDeque<GuestId>> = BTreeMap::new();
        for id in guests {
            let Some(guest) = self.guests.get(id) else { continue };
            by_node.entry(guest.node.clone()).or_default().push_back(*id);
        }

        for (node, mut waiting) in by_node {
            waiting.make_contiguous().sort_unstable();
            // Proxmox names a guest in the task only if it is the only one.
            let named = (waiting.len() == 1).then(|| waiting[0]);
            let secs = secs_per_guest * waiting.len() as u64;
            let status =
                if self.nodes.get(&node).is_some_and(|node| node.do_backups_fail) { "job errors" } else { "OK" };
            let task = TimedTask { kind: "vzdump", secs, status, then: TaskEndAction::Nothing };
            let task = self.start_timed_task(SimActor::Human, &node, named, task);
            let next_at = self.now;
            self.backup_runs.push(SimBackupRun { node, task, secs_per_guest, locked_guest: None, waiting, next_at });
        }
        self.tick_backup_runs();
    }

    /// Simulates `vzdump -stop`. It needs no quorum, and leaves a lock that no running job holds.
    pub fn end_backup(&mut self, actor: SimActor, node: &NodeName) {
        self.assert_end_of_backup_is_ordered(actor, node);
        self.record_effect(actor, "end_backup", node);
        self.interrupt_backup_runs(node);
    }

    pub(super) fn interrupt_backup_runs(&mut self, node: &NodeName) {
        while let Some(index) =
            self.tasks.iter().position(|task| task.kind == "vzdump" && &task.node == node && task.is_running())
        {
            self.end_task(index, "interrupted by signal");
        }
        self.tick_backup_runs();
    }

    pub(super) fn is_being_backed_up(&self, guest: GuestId) -> bool {
        self.backup_runs.iter().any(|run| run.locked_guest == Some(guest))
    }

    pub(super) fn tick_backup_runs(&mut self) {
        for mut run in std::mem::take(&mut self.backup_runs) {
            if !self.tasks.iter().any(|task| task.is_running() && task.upid == run.task) {
                self.release_backed_up_guest(&mut run);
                continue;
            }

            if run.next_at <= self.now && self.nodes.get(&run.node).is_some_and(SimNode::is_powered) {
                self.release_backed_up_guest(&mut run);
                self.back_up_next_guest(&mut run);
            }
            self.backup_runs.push(run);
        }
    }

    fn back_up_next_guest(&mut self, run: &mut SimBackupRun) {
        run.next_at = self.secs_from_now(run.secs_per_guest);
        let Some(id) = run.waiting.pop_front() else { return };
        let Some(guest) = self.guests.get_mut(&id) else { return };
        if guest.node != run.node || guest.lock.is_some() {
            return;
        }

        if guest.kind == GuestKind::Qemu && !guest.is_active() {
            guest.started = Some(self.now);
            self.set_run_state(id, SimRunState::Prelaunch);
        }
        self.set_lock(id, Some(BACKUP_LOCK));
        run.locked_guest = Some(id);
    }

    fn release_backed_up_guest(&mut self, run: &mut SimBackupRun) {
        let Some(id) = run.locked_guest.take() else { return };
        let Some(guest) = self.guests.get(&id).filter(|guest| guest.node == run.node) else { return };

        if guest.run == SimRunState::Prelaunch {
            self.apply_task_end_action(Some(id), &TaskEndAction::Stop);
        }
        self.apply_task_end_action(Some(id), &TaskEndAction::Unlock);
    }
}
