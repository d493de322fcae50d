//! Proxmox's immediate response to a request to migrate a guest. The course of a migration is simulated in
//! `migration_progress.rs`.

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::GuestKind;
use serde::{Deserialize, Serialize};

use super::ha::SimHaBlock;
use super::migration_progress::{PREPARE_SECS, SimMigration, SimMigrationStage};
use super::task::{SimTaskWork, TaskEndAction};
use super::{SimActor, SimCluster, SimRefusal, SimRunState};

/// The parameters of `POST /nodes/N/{qemu,lxc}/ID/migrate`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimMigrateCall {
    pub guest: GuestId,
    pub kind: GuestKind,
    /// The node in the request path, where the caller expects the guest to be.
    pub node: NodeName,
    pub target: NodeName,
    /// Allows a VM to be migrated while it runs.
    pub online: bool,
    pub with_local_disks: bool,
    /// Allows a container to be shut down and started again for the migration.
    pub restart: bool,
}

/// How long a new migration waits for the guest's lock while another migration holds it.
const LOCK_WAIT_SECS: u64 = 10;

/// The response of `GET …/migrate`. As in Proxmox, dead nodes and nodes in maintenance count as allowed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimPreconditions {
    pub running: bool,
    pub allowed: Vec<NodeName>,
    /// The nodes that are not allowed, each with the reason: a missing storage or mapping, or a negative affinity rule.
    pub not_allowed: Vec<(NodeName, SimTargetObstacle)>,
    pub blocked_by_ha: Vec<(NodeName, Vec<SimHaBlock>)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimTargetObstacle {
    Storage(String),
    /// The keys of the mapped resources that the node lacks, such as `hostpci0`.
    Unmapped(Vec<String>),
    /// The node is too old for the guest's `uid`.
    NoGuestUids,
}

impl SimCluster {
    /// Requests a migration. The returned UPID means only that a task was started.
    ///
    /// # Errors
    /// The guest is locked, there is no quorum, a node is wrong, or a privilege is missing. As in Proxmox, most other
    /// failures appear only in the task.
    pub fn request_migration(
        &mut self,
        actor: SimActor,
        via: &NodeName,
        call: &SimMigrateCall,
    ) -> Result<Upid, SimRefusal> {
        self.proxy_to_node(via, &call.node)?;
        self.require_privilege(actor, &format!("/vms/{}", call.guest), "VM.Migrate")?;
        let guest = self.find_guest_on(&call.node, call.guest, Some(call.kind))?;
        if call.target == call.node {
            return Err(SimRefusal::invalid_param("target", "target is local node."));
        }
        if !self.nodes.contains_key(&call.target) {
            return Err(SimRefusal::server_error(format!("no such cluster node '{}'", call.target)));
        }
        if !self.has_quorum(&call.node) {
            return Err(SimRefusal::no_quorum());
        }
        let managed = self.ha.takes_requests_for(call.guest);
        if let Some(lock) = guest.lock.as_ref().filter(|_| !managed) {
            return Err(SimRefusal::guest_locked(lock));
        }
        if !managed {
            self.refuse_live_migration_to_non_replica(call)?;
        }
        self.assert_migration_is_safe(actor, call);
        self.record_effect(actor, "migrate", call.guest);
        if managed {
            return Ok(self.queue_ha_migration(actor, call));
        }
        let kind = match call.kind {
            GuestKind::Qemu => "qmigrate",
            GuestKind::Lxc => "vzmigrate",
        };
        Ok(self.start_migration_task(actor, kind, call))
    }

    /// Starts the migration task, for both the API and HA.
    pub(super) fn start_migration_task(
        &mut self,
        actor: SimActor,
        task_type: &'static str,
        call: &SimMigrateCall,
    ) -> Upid {
        let busy = self.running_migration(call.guest).is_some();
        let stage = if busy || self.is_replicating(call.guest) {
            SimMigrationStage::LockWait { until: self.secs_from_now(LOCK_WAIT_SECS) }
        } else {
            SimMigrationStage::Prepare {
                until: self.secs_from_now(PREPARE_SECS),
                connect_deadline: self.secs_from_now(12),
            }
        };
        let fault = self.migration_faults.get_mut(&call.guest).filter(|_| !busy).and_then(|q| q.pop_front());
        let found = if fault.is_none() { self.predict_failure_log_line_and_fault(actor, call) } else { None };
        let (line, fault) = found.map_or((None, fault), |(line, how)| (line, Some(how)));
        let work = SimTaskWork::Migration(Box::new(SimMigration {
            call: call.clone(),
            stage,
            left: 0,
            stepped: self.now,
            memory: 0,
            disks: 0,
            sent: 0,
            copy_since: None,
            was_running: self.guests.get(&call.guest).is_some_and(|g| g.run == SimRunState::Running),
            locked: false,
            fault,
        }));
        let upid = self.start_task(actor, &call.node, task_type, Some(call.guest), work);
        if let Some(line) = line {
            self.log_timestamped(self.tasks.len() - 1, self.now, &line);
        }
        upid
    }

    pub(super) fn is_replicating(&self, guest: GuestId) -> bool {
        self.guests.get(&guest).and_then(|g| g.replicating_until).is_some_and(|until| self.now < until)
    }

    /// Starts a replication run, which holds the guest's migration lock for `secs` seconds.
    #[cfg(test)]
    pub(crate) fn human_starts_replication(&mut self, guest: GuestId, secs: u64) {
        let until = self.secs_from_now(secs);
        if let Some(g) = self.guests.get_mut(&guest) {
            g.replicating_until = Some(until);
        }
    }

    /// Returns the running migration task of this guest, if any.
    pub fn running_migration(&self, guest: GuestId) -> Option<&super::SimTask> {
        self.tasks
            .iter()
            .find(|t| t.is_running() && t.guest == Some(guest) && matches!(t.work, SimTaskWork::Migration(_)))
    }

    /// Simulates `DELETE /nodes/N/tasks/UPID`. The task ends within 4 s, and one that has already ended is left as it
    /// is.
    ///
    /// # Errors
    /// The node cannot be reached, or there is no such task.
    pub fn cancel_task(
        &mut self,
        actor: SimActor,
        via: &NodeName,
        node: &NodeName,
        upid: &Upid,
    ) -> Result<(), SimRefusal> {
        self.find_task(via, node, upid)?;
        self.assert_actor_obeys_kill_switch(actor, "cancelling a task");
        self.record_effect(actor, "cancel_task", upid);
        self.interrupt_task(upid);
        Ok(())
    }

    pub(super) fn interrupt_task(&mut self, upid: &Upid) {
        let Some(at) = self.tasks.iter().position(|t| &t.upid == upid && t.is_running()) else { return };
        let secs = 1 + self.rng.next_below(4);
        let until = self.secs_from_now(secs);
        let guest = self.tasks[at].guest;
        match &mut self.tasks[at].work {
            SimTaskWork::Migration(moving) => moving.stage = SimMigrationStage::Cancelled { until },
            SimTaskWork::Waiting { until: end, status, then } => {
                // A guest that has begun to shut down does not notice that nobody waits for it.
                if matches!(then, TaskEndAction::Stop) {
                    self.slow_shutdowns.extend(guest.map(|guest| (guest, *end)));
                }
                *end = until;
                *status = "interrupted by signal".to_owned();
                *then = TaskEndAction::Nothing;
            }
        }
    }

    /// Simulates `GET /nodes/N/{qemu,lxc}/ID/migrate`.
    ///
    /// # Errors
    /// Status 500 if the guest is locked or there is no quorum. This status describes the cluster's state; it does not
    /// mean that the API is down.
    pub fn migration_preconditions(
        &self,
        via: &NodeName,
        node: &NodeName,
        guest: GuestId,
    ) -> Result<SimPreconditions, SimRefusal> {
        self.proxy_to_node(via, node)?;
        let g = self.find_guest_on(node, guest, None)?;
        if let Some(lock) = &g.lock {
            return Err(SimRefusal::guest_locked(lock));
        }
        if !self.has_quorum(node) {
            return Err(SimRefusal::no_quorum());
        }
        let mut found = SimPreconditions { running: g.is_active(), ..SimPreconditions::default() };
        for other in self.nodes.keys().filter(|n| *n != node) {
            let storage = g.storage_on.as_ref().filter(|(_, on)| !on.contains(other));
            let unmapped = self.device_keys_without_mapping(g, other);
            let blocks = self.ha_blocks_of_migration(guest, other);
            if let (Some((storage, _)), GuestKind::Qemu) = (storage, g.kind) {
                found.not_allowed.push((other.clone(), SimTargetObstacle::Storage(storage.clone())));
            } else if !unmapped.is_empty() {
                found.not_allowed.push((other.clone(), SimTargetObstacle::Unmapped(unmapped)));
            } else if g.hardware.has_uid && !self.nodes[other].has_guest_uids() {
                found.not_allowed.push((other.clone(), SimTargetObstacle::NoGuestUids));
            } else if blocks.is_empty() {
                found.allowed.push(other.clone());
            }
            if !blocks.is_empty() {
                found.blocked_by_ha.push((other.clone(), blocks));
            }
        }
        Ok(found)
    }
}
