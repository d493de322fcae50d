//! The steps that take a guest from a failed node, and the mark that allows the later steps. The rules are those of
//! `Takeover.pm` and `TakeoverMarks.pm` in the real script.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestIdentity;
use pitlane_model::recovery::RestoreRefusal;
use pitlane_model::time::{Period, Time, age_at};
use serde::{Deserialize, Serialize};

use super::{RunningJob, StepResult, refuse};
use crate::world::{SimCluster, SimGuest, SimRunState, guest_programs};

/// How long a mark allows the steps of a recovery, and those of a failback.
pub(super) const VALID_FOR_RECOVERY: Period = Period::hours(7 * 24);
pub(super) const VALID_FOR_FAILBACK: Period = Period::hours(180 * 24);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct TakeoverMark {
    pub original_node: NodeName,
    identity: GuestIdentity,
    taken_at: Time,
    /// The original node is alive, and gave the guest up because it cannot read a disk.
    pub was_given_up: bool,
    was_parked: bool,
    pub was_unparked: bool,
    pub was_restored: bool,
    pub was_started: bool,
    pub has_returned: bool,
    /// The restore has switched `onboot` off, and the start switches it on.
    #[serde(default)]
    pub starts_at_boot: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ParkedFile {
    pub guest: GuestId,
    suffix: String,
    pub config: SimGuest,
}

impl SimCluster {
    fn new_mark(&self, id: GuestId, guest: &SimGuest) -> TakeoverMark {
        TakeoverMark {
            original_node: guest.node.clone(),
            identity: self.guest_identity(id, guest),
            taken_at: self.now,
            was_given_up: false,
            was_parked: false,
            was_unparked: false,
            was_restored: false,
            was_started: false,
            has_returned: false,
            starts_at_boot: false,
        }
    }

    /// A file that a person has parked counts as a mark.
    fn find_mark(&self, id: GuestId, valid_for: Period) -> Option<TakeoverMark> {
        let from_file = || Some(TakeoverMark { was_parked: true, ..self.new_mark(id, self.parked.get(&id)?) });
        let mark = self.restore_script.marks.get(&id).cloned().or_else(from_file)?;
        (!mark.has_returned && age_at(self.now, mark.taken_at) <= valid_for.0).then_some(mark)
    }

    pub(super) fn save_mark(&mut self, id: GuestId, mark: TakeoverMark) {
        self.restore_script.marks.insert(id, mark);
    }

    pub(super) fn require_mark(&self, id: GuestId, valid_for: Period) -> StepResult<TakeoverMark> {
        self.require_not_ha_guest(id)?;
        let missing = || refuse(RestoreRefusal::NotOurs, format!("guest {id} was not taken from a failed node"));
        self.find_mark(id, valid_for).map_or_else(missing, Ok)
    }

    /// Returns the mark of the job's guest, which must be on the job's node.
    pub(super) fn require_marked_guest(&self, job: &RunningJob, valid_for: Period) -> StepResult<TakeoverMark> {
        let id = job.request.guest;
        let mark = self.require_mark(id, valid_for)?;
        let guest = self.config_in_directory(id, &job.request.node)?;
        self.refuse_if(guest.is_empty_shell, RestoreRefusal::GuestChanged, || {
            format!("guest {id} is the empty remainder of a restore")
        })?;
        self.refuse_if(!self.is_marked_guest(id, guest, &mark), RestoreRefusal::NotOurs, || {
            format!("guest {id} is not the one that was taken from {}", mark.original_node)
        })?;
        Ok(mark)
    }

    fn is_marked_guest(&self, id: GuestId, guest: &SimGuest, mark: &TakeoverMark) -> bool {
        self.guest_identity(id, guest) == mark.identity
    }

    fn require_not_ha_guest(&self, id: GuestId) -> StepResult<()> {
        self.refuse_if(self.ha.is_managed(id), RestoreRefusal::HaGuest, || format!("HA manages guest {id}"))
    }

    /// Whether the original node cannot be running the guest, nor have newer data than when the guest was taken.
    fn is_released(&self, job: &RunningJob, mark: &TakeoverMark) -> bool {
        let is_home = mark.was_unparked && mark.original_node == job.request.node;
        mark.was_given_up || is_home || !self.is_seen_online(&job.request.node, &mark.original_node)
    }

    pub(super) fn require_released(&self, job: &RunningJob, mark: &TakeoverMark) -> StepResult<()> {
        self.refuse_if(!self.is_released(job, mark), RestoreRefusal::NodeOnline, || {
            format!("{}, from which guest {} was taken, is online", mark.original_node, job.request.guest)
        })
    }

    /// Refuses unless the guest may be taken from the node. Returns the mark that it would get.
    pub(super) fn authorize_takeover(&self, job: &RunningJob, node: &NodeName) -> StepResult<TakeoverMark> {
        let id = job.request.guest;
        self.require_not_ha_guest(id)?;
        let guest = self.config_in_directory(id, node)?;
        let is_left_by_earlier_attempt = |mark: &TakeoverMark| {
            if guest.is_empty_shell {
                mark.was_parked
            } else {
                (node != &mark.original_node || mark.was_restored) && self.is_marked_guest(id, guest, mark)
            }
        };
        let earlier = self.find_mark(id, VALID_FOR_RECOVERY).filter(is_left_by_earlier_attempt);
        let is_lost_restore = guest.is_empty_shell && !self.is_seen_online(&job.request.node, node);
        let unstarted = earlier.clone().filter(|mark| !mark.was_started);
        if let Some(mark) = unstarted.filter(|mark| is_lost_restore || self.is_released(job, mark)) {
            return Ok(mark);
        }
        let mark = self.new_mark(id, guest);
        if !self.is_seen_online(&job.request.node, node) {
            return Ok(mark);
        }
        let is_own_node = node == &job.request.node;
        if is_own_node && self.has_unreadable_disk(guest) {
            return Ok(TakeoverMark { was_given_up: true, ..mark });
        }
        let earlier = earlier.filter(|_| is_own_node);
        self.refuse_if(earlier.is_none(), RestoreRefusal::NodeOnline, || format!("{node} is online"))?;
        Ok(earlier.unwrap_or(mark))
    }

    fn has_unreadable_disk(&self, guest: &SimGuest) -> bool {
        let down = self.node_capabilities(&guest.node).storages_down;
        let lacks_disk = guest.local_disks.keys().any(|volume| guest.volumes.missing.contains(volume));
        lacks_disk || self.guest_storages(guest).iter().any(|storage| down.contains(storage))
    }

    pub(super) fn stop_guest_for_job(&mut self, job: &mut RunningJob, node: &NodeName) -> StepResult<()> {
        let id = job.request.guest;
        self.authorize_takeover(job, node)?;
        let guest = self.config_in_directory(id, node)?;
        if node != &job.request.node || !guest.is_active() {
            return Ok(());
        }
        self.refuse_if(!self.has_unreadable_disk(guest), RestoreRefusal::NodeOnline, || {
            format!("{node} can read all disks of the recovered guest {id}, so it is not stopped")
        })?;
        if !self.restore_script.faults.faults_of_guest(id).ignores_stop {
            self.set_run_state(id, SimRunState::Stopped);
            job.log_change(format!("stopped on {node}"));
        }
        Ok(())
    }

    pub(super) fn disable_replication(&mut self, job: &mut RunningJob, only: Option<&String>) {
        let id = job.request.guest;
        for replication in self.backups.jobs.iter_mut().filter(|one| one.guest == id && !one.disabled) {
            if only.is_none_or(|name| name == &replication.job) {
                replication.disabled = true;
                job.log_change(format!("disabled replication {}", replication.job));
            }
        }
    }

    /// Does all that precedes the renaming of the configuration file. The script cannot tell whether a guest still runs
    /// on an offline node.
    fn take_guest(&mut self, job: &mut RunningJob, node: &NodeName, mark: TakeoverMark) -> StepResult<()> {
        let id = job.request.guest;
        if self.is_seen_online(&job.request.node, node) {
            self.require_stopped(id, node)?;
        }
        self.disable_replication(job, None);
        self.save_mark(id, TakeoverMark { was_started: false, was_unparked: false, ..mark });
        self.detach_running_process(id);
        Ok(())
    }

    pub(super) fn move_config(&mut self, job: &mut RunningJob, from: &NodeName, to: &NodeName) -> StepResult<()> {
        let own = &job.request.node;
        self.refuse_if((from == own) == (to == own), RestoreRefusal::NotAllowed, || {
            "a guest is moved only to or from the node that runs the job".to_owned()
        })?;
        let mark = self.authorize_takeover(job, from)?;
        self.refuse_if(!self.is_seen_online(own, to), RestoreRefusal::NotAllowed, || format!("{to} is not online"))?;
        self.take_guest(job, from, mark)?;
        guest_programs::move_config_file(self, job.request.guest, to);
        job.log_change(format!("moved from {from} to {to}"));
        Ok(())
    }

    fn parked_file_index(&self, id: GuestId, node: &NodeName, suffix: &str) -> Option<usize> {
        let mut files = self.restore_script.parked_files.iter();
        files.position(|file| file.guest == id && &file.config.node == node && file.suffix == suffix)
    }

    pub(super) fn park_config(&mut self, job: &mut RunningJob, node: &NodeName, suffix: &str) -> StepResult<()> {
        let id = job.request.guest;
        let mut mark = self.authorize_takeover(job, node)?;
        self.refuse_if(self.parked_file_index(id, node, suffix).is_some(), RestoreRefusal::WouldOverwrite, || {
            format!("{id}.conf.parked-{suffix} exists on {node}")
        })?;
        // The first parked configuration names the old volumes, also during later attempts.
        let first_parked = self.parked.get(&id).filter(|_| mark.was_parked).cloned();
        mark.was_parked |= !self.config_in_directory(id, node)?.is_empty_shell;
        self.take_guest(job, node, mark)?;
        let config = self.config_in_directory(id, node)?.clone();
        self.restore_script.parked_files.push(ParkedFile { guest: id, suffix: suffix.to_owned(), config });
        guest_programs::park_guest(self, id);
        self.parked.extend(first_parked.map(|guest| (id, guest)));
        job.log_change(format!("parked on {node}"));
        Ok(())
    }

    pub(super) fn unpark_config(&mut self, job: &mut RunningJob, node: &NodeName, suffix: &str) -> StepResult<()> {
        let id = job.request.guest;
        let index = self.parked_file_index(id, node, suffix);
        let parked_by_script = index.map(|index| &self.restore_script.parked_files[index].config);
        // The simulation does not keep the name of a file that a person has parked.
        let Some(config) = parked_by_script.or(self.parked.get(&id)).filter(|guest| &guest.node == node).cloned()
        else {
            return refuse(RestoreRefusal::ConfigGone, format!("{node} has no file {id}.conf.parked-{suffix}"));
        };
        self.require_free_id(id)?;
        let mut mark = self.require_mark(id, VALID_FOR_FAILBACK)?;
        self.refuse_if(mark.was_started || !self.is_marked_guest(id, &config, &mark), RestoreRefusal::NotOurs, || {
            format!("guest {id} does not wait for its recovery")
        })?;
        if node == &mark.original_node {
            mark.was_parked = false;
            mark.was_given_up = false;
            mark.was_restored = false;
        }
        self.save_mark(id, TakeoverMark { was_unparked: true, starts_at_boot: false, taken_at: self.now, ..mark });
        if let Some(index) = index {
            self.restore_script.parked_files.remove(index);
        }
        self.guests.insert(id, config);
        self.reattach_running_process(id, node);
        job.log_change(format!("unparked on {node}"));
        Ok(())
    }
}
