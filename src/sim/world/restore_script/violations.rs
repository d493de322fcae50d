//! The safety rules for restores. They look only at what happens to the cluster, not at the script's checks, and panic
//! if:
//!
//! 1. A guest starts while another copy of it runs, even on a node that is only cut off. The exception is a silent
//!    node that a person has wrongly confirmed as off, which pitlane cannot know. Nor can it keep Proxmox or a person
//!    from starting such a guest again.
//! 2. A test copy starts with a network, a hook script, a device or a shared folder.
//! 3. A job removes a guest or a volume that is not a test copy's.
//! 4. A guest is restored twice after one approval.
//! 5. A job changes a guest other than its own. A restore test may change only its copy.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{RestoreJob, RestoreStep};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use crate::world::{SimCluster, SimGuest, SimRunState};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SimRestoreWatch {
    /// The guests that were restored since a person last approved a recovery or asked for a retry. The cluster cannot
    /// see approvals, so rule 4 applies only once [`SimCluster::record_recovery_approval`] has been called.
    restored_since_approval: Option<BTreeSet<GuestId>>,
    /// The guest of each completed restore, and whether it was restored as a test copy.
    pub restores: Vec<(GuestId, bool)>,
    /// Guests whose process kept running on a node when their configuration file was taken from it, and since when.
    detached_processes: BTreeMap<GuestId, (NodeName, Time)>,
    /// The nodes that were running when a person last confirmed them as off.
    wrongly_confirmed_off: BTreeSet<NodeName>,
    /// The guests that were taken from a running node because of such a confirmation.
    doubled_by_mistake: BTreeSet<GuestId>,
}

pub(super) struct GuestsBeforeStep {
    guests: BTreeMap<GuestId, SimGuest>,
    old_volumes: BTreeMap<GuestId, String>,
}

impl SimCluster {
    /// Allows one more restore of each guest.
    pub fn record_recovery_approval(&mut self) {
        self.restore_script.watch.restored_since_approval = Some(BTreeSet::new());
    }

    /// Returns the IDs of the test copies that exist.
    pub fn test_copy_ids(&self) -> Vec<GuestId> {
        self.guests.iter().filter(|(_, guest)| guest.test_copy.is_some()).map(|(id, _)| *id).collect()
    }

    pub(super) fn record_restore(&mut self, job: &RestoreJob) {
        let watch = &mut self.restore_script.watch;
        watch.restores.push((job.guest, job.copy.is_some()));
        if let Some(restored) = watch.restored_since_approval.as_mut().filter(|_| job.copy.is_none()) {
            restored.insert(job.guest);
        }
    }

    pub(super) fn assert_first_restore_since_approval(&mut self, id: GuestId) {
        let restored = self.restore_script.watch.restored_since_approval.as_ref();
        let is_repeated = restored.is_some_and(|restored| restored.contains(&id));
        self.panic_if_safety_violated(is_repeated, || format!("guest {id} is restored twice after one approval"));
    }

    /// Separates a guest's process from its configuration file, which is about to leave the node. The process goes on
    /// until the node loses power.
    pub(in crate::world) fn detach_running_process(&mut self, id: GuestId) {
        if let Some(guest) = self.guests.get_mut(&id).filter(|guest| guest.is_active()) {
            guest.run = SimRunState::Stopped;
            let node = guest.node.clone();
            if self.is_mistaken_for_off(&node) {
                self.restore_script.watch.doubled_by_mistake.insert(id);
            } else {
                self.restore_script.watch.doubled_by_mistake.remove(&id);
            }
            self.restore_script.watch.detached_processes.insert(id, (node, self.now));
        }
    }

    /// Proxmox finds a process again when its configuration file has returned to `node`.
    pub(super) fn reattach_running_process(&mut self, id: GuestId, node: &NodeName) {
        if self.node_of_detached_process(id) == Some(node)
            && let Some(guest) = self.guests.get_mut(&id)
        {
            guest.run = SimRunState::Running;
            self.restore_script.watch.detached_processes.remove(&id);
        }
    }

    /// A person tells pitlane that the node is off, whether or not it is.
    pub fn record_power_off_confirmation(&mut self, name: &NodeName) {
        let wrongly_confirmed = &mut self.restore_script.watch.wrongly_confirmed_off;
        if self.nodes.get(name).is_some_and(|node| node.is_powered()) {
            wrongly_confirmed.insert(name.clone());
        } else {
            wrongly_confirmed.remove(name);
        }
    }

    /// Whether a person has wrongly confirmed the node as off, and no answer of the node contradicts that.
    pub fn is_mistaken_for_off(&self, name: &NodeName) -> bool {
        let is_silent = self.nodes.get(name).is_some_and(|node| !node.is_reachable());
        is_silent && self.restore_script.watch.wrongly_confirmed_off.contains(name)
    }

    /// Returns each guest that runs twice, with the node of the process that Proxmox does not list.
    pub fn guests_running_twice(&self) -> BTreeMap<GuestId, NodeName> {
        let active = self.guests.iter().filter(|(_, guest)| guest.is_active());
        active.filter_map(|(id, _)| Some((*id, self.node_of_detached_process(*id)?.clone()))).collect()
    }

    fn node_of_detached_process(&self, id: GuestId) -> Option<&NodeName> {
        let (name, since) = self.restore_script.watch.detached_processes.get(&id)?;
        let node = self.nodes.get(name)?;
        (node.is_powered() && node.since <= *since).then_some(name)
    }

    pub(in crate::world) fn was_doubled_by_mistake(&self, id: GuestId) -> bool {
        self.restore_script.watch.doubled_by_mistake.contains(&id)
    }

    pub(in crate::world) fn assert_guest_start_is_safe(&mut self, id: GuestId) {
        if let Some(node) = self.node_of_detached_process(id).cloned() {
            let is_excused = self.is_mistaken_for_off(&node);
            self.panic_if_safety_violated(!is_excused, || format!("guest {id} starts while it still runs on {node}"));
        }
        let settings = self.guests.get(&id).map(SimGuest::unsafe_copy_settings).unwrap_or_default();
        self.panic_if_safety_violated(!settings.is_empty(), || format!("the test copy {id} starts with {settings:?}"));
    }

    pub(super) fn guests_before_step(&self) -> GuestsBeforeStep {
        GuestsBeforeStep { guests: self.guests.clone(), old_volumes: self.restore_script.faults.old_volumes.clone() }
    }

    pub(super) fn assert_step_changed_only_its_guest(&mut self, job: &RestoreJob, before: &GuestsBeforeStep) {
        let left = &self.restore_script.faults.old_volumes;
        let freed = before.old_volumes.keys().filter(|id| !left.contains_key(id));
        let freed = freed.map(|id| format!("frees an old volume with the ID {id}"));
        let changed = before.guests.iter().filter_map(|(id, old)| self.describe_forbidden_change(job, *id, old));
        if let Some(violation) = changed.chain(freed).next() {
            self.panic_if_safety_violated(true, || format!("job {} {violation}", job.id));
        }
    }

    fn describe_forbidden_change(&self, job: &RestoreJob, id: GuestId, old: &SimGuest) -> Option<String> {
        let is_own = match job.copy {
            Some(copy) => id == copy && old.test_copy.is_some(),
            None => id == job.guest,
        };
        let Some(new) = self.guests.get(&id) else {
            let is_parked = self.restore_script.parked_files.iter().any(|file| file.guest == id);
            let is_allowed = is_own && (old.test_copy.is_some() || old.is_empty_shell || is_parked);
            return (!is_allowed).then(|| format!("removes guest {id}, which is not its test copy"));
        };
        if !is_own {
            return (new != old).then(|| format!("changes guest {id}, which is in no job"));
        }
        // A forgotten volume is not freed, and a migration takes the volumes along.
        let is_accounted_for = |volume: &String| {
            job.steps.iter().any(|step| match step {
                RestoreStep::ForgetVolume { volume: forgotten } => forgotten == volume,
                _ => matches!(step, RestoreStep::Migrate { .. }),
            })
        };
        let is_kept = |volume: &String| new.local_disks.contains_key(volume) || new.volumes.unused.contains(volume);
        let mut volumes = old.local_disks.keys().chain(&old.volumes.unused);
        let freed = volumes.find(|volume| !is_kept(volume) && !is_accounted_for(volume))?;
        Some(format!("frees the volume {freed}"))
    }
}
