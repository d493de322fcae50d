//! Simulated Proxmox tasks: worker processes on one node, identified by UPID. A task outlives the call that started it,
//! and dies with its node.

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::migration_progress::SimMigration;
use super::static_str::StaticStr;
use super::{SimActor, SimCluster, SimNodeState, SimRefusal};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimTask {
    pub upid: Upid,
    pub node: NodeName,
    #[serde(deserialize_with = "super::static_str::deserialize_leaked_str")]
    pub kind: StaticStr,
    pub guest: Option<GuestId>,
    pub by: SimActor,
    pub started: Time,
    pub state: SimTaskState,
    pub log: Vec<String>,
    pub(crate) work: SimTaskWork,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimTaskState {
    Running,
    /// The task has ended. `status` is `OK`, `WARNINGS: 1`, `unexpected status`, or the error.
    Ended {
        at: Time,
        status: String,
    },
}

/// What a task does while it runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum SimTaskWork {
    #[serde(rename = "Moving")]
    Migration(Box<SimMigration>),
    /// Waits until `until`, then applies `then` and ends with `status`.
    Waiting { until: Time, status: String, then: TaskEndAction },
}

/// A task that only waits for `secs` seconds and then ends.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TimedTask<'a> {
    #[serde(deserialize_with = "super::static_str::deserialize_leaked_str")]
    pub kind: StaticStr,
    pub secs: u64,
    /// The exit status that the task ends with.
    pub status: &'a str,
    pub then: TaskEndAction,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum TaskEndAction {
    Nothing,
    Start,
    Stop,
    /// Releases the guest's lock, as a finished backup does.
    Unlock,
}

/// The `exitstatus` of a task that was killed, or whose node lost power.
pub(crate) const UNEXPECTED_STATUS: &str = "unexpected status";
/// Proxmox's task index keeps about this many tasks per node, and drops the oldest.
const KEPT_PER_NODE_MAX: usize = 500;

impl SimTask {
    pub fn is_running(&self) -> bool {
        self.state == SimTaskState::Running
    }

    pub fn is_migration_of_running_guest(&self) -> bool {
        matches!(&self.work, SimTaskWork::Migration(migration) if migration.was_running)
    }

    pub fn migration_target(&self) -> Option<&NodeName> {
        match &self.work {
            SimTaskWork::Migration(migration) => Some(&migration.call.target),
            SimTaskWork::Waiting { .. } => None,
        }
    }

    /// Returns the task's log, including its final status line.
    pub fn log_lines(&self) -> Vec<String> {
        let mut lines = self.log.clone();
        if matches!(&self.state, SimTaskState::Ended { status, .. } if status == "OK") {
            lines.push("TASK OK".to_owned());
        }
        lines
    }

    /// Returns the user that the task runs as: `pitlane@pve!ctl` or `root@pam`.
    pub(crate) fn user_id(&self) -> &'static str {
        user_id_of(self.by)
    }
}

fn user_id_of(actor: SimActor) -> &'static str {
    match actor {
        SimActor::Pitlane => "pitlane@pve!ctl",
        SimActor::Human | SimActor::Ha => "root@pam",
    }
}

impl SimCluster {
    /// The tasks of one node, newest first.
    ///
    /// # Errors
    /// 595 while the node is down.
    pub(crate) fn list_tasks_on(&self, called_member: &NodeName, node: &NodeName) -> Result<Vec<&SimTask>, SimRefusal> {
        self.proxy_to_node(called_member, node)?;
        let listed =
            |task: &&SimTask| &task.node == node && (task.is_running() || !self.injected_failures.ended_tasks_missing);
        Ok(self.tasks.iter().rev().filter(listed).collect())
    }

    /// Finds a task by its UPID on `node`.
    ///
    /// # Errors
    /// 400 "no such task" if the task is not on that node, and 595 while the node is down.
    pub(crate) fn find_task(
        &self,
        called_member: &NodeName,
        node: &NodeName,
        upid: &Upid,
    ) -> Result<&SimTask, SimRefusal> {
        self.proxy_to_node(called_member, node)?;
        self.tasks
            .iter()
            .find(|t| &t.upid == upid && &t.node == node)
            .ok_or_else(|| SimRefusal::invalid_param("upid", "no such task"))
    }

    pub(crate) fn start_task(
        &mut self,
        actor: SimActor,
        node: &NodeName,
        kind: StaticStr,
        guest: Option<GuestId>,
        work: SimTaskWork,
    ) -> Upid {
        let pid = 0x400 + self.rng.next_below(0xF_0000);
        let ahead = self.nodes.get(node).map_or(0, |n| n.clock_ahead);
        let pstart = self.nodes.get(node).map_or(0, |n| n.uptime_secs(self.now)) * 100;
        let start = self.now.as_second() + ahead;
        let id = guest.map(|g| g.to_string()).unwrap_or_default();
        let upid = Upid(format!("UPID:{node}:{pid:08X}:{pstart:08X}:{start:08X}:{kind}:{id}:{}:", user_id_of(actor)));
        self.tasks.push(SimTask {
            upid: upid.clone(),
            node: node.clone(),
            kind,
            guest,
            by: actor,
            started: self.now,
            state: SimTaskState::Running,
            log: Vec::new(),
            work,
        });
        self.drop_oldest_task(node);
        self.mark_changed();
        upid
    }

    /// Starts a task that ends by itself after a fixed time.
    pub(crate) fn start_timed_task(
        &mut self,
        actor: SimActor,
        node: &NodeName,
        guest: Option<GuestId>,
        timed_task: TimedTask<'_>,
    ) -> Upid {
        let until = self.secs_from_now(timed_task.secs);
        let work = SimTaskWork::Waiting { until, status: timed_task.status.to_owned(), then: timed_task.then };
        self.start_task(actor, node, timed_task.kind, guest, work)
    }

    /// Lists the task of a restore that has just ended.
    pub(super) fn record_restore_task(&mut self, node: &NodeName, guest: GuestId, kind: StaticStr) {
        let start = self.now.as_second();
        let status = "OK".to_owned();
        self.tasks.push(SimTask {
            upid: Upid(format!("UPID:{node}:00000400:00000000:{start:08X}:{kind}:{guest}:root@pam:")),
            node: node.clone(),
            kind,
            guest: Some(guest),
            by: SimActor::Human,
            started: self.now,
            state: SimTaskState::Ended { at: self.now, status: status.clone() },
            log: Vec::new(),
            work: SimTaskWork::Waiting { until: self.now, status, then: TaskEndAction::Nothing },
        });
    }

    fn drop_oldest_task(&mut self, node: &NodeName) {
        let on_node = self.tasks.iter().filter(|t| &t.node == node).count();
        if on_node > KEPT_PER_NODE_MAX
            && let Some(oldest) = self.tasks.iter().position(|t| &t.node == node && !t.is_running())
        {
            self.tasks.remove(oldest);
        }
    }

    pub(crate) fn end_task(&mut self, task_index: usize, status: &str) {
        let now = self.now;
        if matches!(self.tasks.get(task_index).map(|task| &task.work), Some(SimTaskWork::Migration(_))) {
            self.log_migration_result(task_index, status);
        }
        if let Some(task) = self.tasks.get_mut(task_index) {
            if status != "OK" {
                task.log.push(format!("TASK ERROR: {status}"));
            }
            task.state = SimTaskState::Ended { at: now, status: status.to_owned() };
        }
        self.mark_changed();
    }

    /// Kills a task's worker. It logs no final status, and a migration leaves its lock.
    pub(crate) fn kill_worker(&mut self, upid: &Upid) {
        let now = self.now;
        if let Some(task) = self.tasks.iter_mut().find(|t| &t.upid == upid && t.is_running()) {
            // Proxmox reports "unexpected status" for a task whose log has no final status line.
            task.state = SimTaskState::Ended { at: now, status: UNEXPECTED_STATUS.to_owned() };
        }
        self.mark_changed();
    }

    /// Aborts a node's running tasks cleanly, as a restart of pvedaemon does.
    pub(super) fn interrupt_tasks(&mut self, node: &NodeName) {
        for at in 0..self.tasks.len() {
            if &self.tasks[at].node == node && self.tasks[at].is_running() {
                self.roll_back_migration(at);
                self.end_task(at, "interrupted by signal");
            }
        }
    }

    /// Marks the tasks that were unfinished before the node booted as stopped.
    pub(super) fn end_tasks_after_boot(&mut self, node: &NodeName) {
        self.orphan_migrations_of_dead_node(node);
        let now = self.now;
        for task in self.tasks.iter_mut().filter(|t| &t.node == node && t.is_running()) {
            task.state = SimTaskState::Ended { at: now, status: UNEXPECTED_STATUS.to_owned() };
        }
    }

    pub(super) fn tick_tasks(&mut self) {
        for at in 0..self.tasks.len() {
            let task = &self.tasks[at];
            let alive = self.nodes.get(&task.node).is_some_and(|n| n.is_powered());
            if !task.is_running() || !alive {
                continue;
            }
            match &task.work {
                SimTaskWork::Migration(_) => {}
                SimTaskWork::Waiting { until, status, then } => {
                    if *until <= self.now {
                        let status = status.clone();
                        let then = then.clone();
                        let guest = task.guest;
                        let hook = guest.filter(|_| matches!(then, TaskEndAction::Start));
                        if let Some(why) = hook.and_then(|guest| self.start_error_message_on_current_node(guest)) {
                            self.end_task(at, &why);
                            continue;
                        }
                        self.apply_task_end_action(guest, &then);
                        self.end_task(at, &status);
                    }
                }
            }
        }
        self.tick_migrations();
    }

    pub(super) fn apply_task_end_action(&mut self, guest: Option<GuestId>, end_action: &TaskEndAction) {
        let Some(guest) = guest else { return };
        match end_action {
            TaskEndAction::Nothing => {}
            TaskEndAction::Start => self.set_run_state(guest, super::SimRunState::Running),
            TaskEndAction::Stop => {
                self.set_run_state(guest, super::SimRunState::Stopped);
                if let Some(g) = self.guests.get_mut(&guest) {
                    g.started = None;
                }
            }
            TaskEndAction::Unlock => self.set_lock(guest, None),
        }
    }

    /// Returns whether a task is running on any node that is up.
    pub fn has_running_task(&self) -> bool {
        self.tasks
            .iter()
            .any(|t| t.is_running() && self.nodes.get(&t.node).is_some_and(|n| n.state == SimNodeState::Up))
    }
}
