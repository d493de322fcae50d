//! Finds a backup and copies its data in simulated time. Restores from the same backup storage share its rate.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestBackup, GuestKind};
use pitlane_model::recovery::{BackupSearch, RestoreRefusal};
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::{RunningJob, StepFailure, StepResult, fail_command, refuse};
use crate::world::{SimCluster, SimGuest, SimRunState};

const DEFAULT_BYTES_PER_SEC: u64 = 200 << 20;
/// The size with which a storage lists an unfinished backup.
const UNFINISHED_BYTES: u64 = 1;
/// Where the restore of a backup that failed its verification meets the damage.
const DAMAGE_AT_PERCENT: u8 = 50;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ChosenBackup {
    #[serde(default)]
    pub at: Time,
    storage: String,
    bytes: u64,
    /// The percentage at which a restore fails, and why.
    defect: Option<(u8, String)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Transfer {
    backup: ChosenBackup,
    copied_bytes: u64,
}

impl Transfer {
    /// The number of bytes after which the transfer is complete, or fails.
    fn end_bytes(&self) -> u64 {
        let bytes = self.backup.bytes;
        self.backup.defect.as_ref().map_or(bytes, |(percent, _)| (bytes * u64::from(*percent)).div_ceil(100))
    }

    pub(super) fn has_ended(&self) -> bool {
        self.copied_bytes >= self.end_bytes()
    }
}

impl SimCluster {
    /// The configuration that a backup would hold if it were made now.
    pub(in crate::world) fn guest_in_backups(&self, id: GuestId) -> Option<&SimGuest> {
        self.guests.get(&id).filter(|guest| !guest.is_empty_shell).or(self.parked.get(&id))
    }

    pub(super) fn find_backup(&self, job: &mut RunningJob, search: &BackupSearch) -> StepResult<()> {
        let id = job.request.guest;
        let storage = &search.storage;
        if self.backups.stores.get(storage).is_none_or(|store| store.hangs) {
            return refuse(RestoreRefusal::BackupStorageAway, format!("could not activate storage '{storage}'"));
        }
        let is_wanted = |backup: &GuestBackup| match &search.volume {
            Some(volume) => &backup.volume == volume,
            None => {
                backup.bytes != UNFINISHED_BYTES
                    && backup.verified != Some(false)
                    && search.not_before.is_none_or(|earliest| backup.at >= earliest)
            }
        };
        let mut listed = self.all_backups_on(storage, &job.request.node);
        listed.retain(|backup| backup.guest == id && is_wanted(backup));
        let other = listed.first().map(|backup| backup.volume.clone());
        let reason = match &other {
            Some(other) => format!("{other} is the backup of another guest that had the ID {id}"),
            None => format!("{storage} has no such backup of guest {id}"),
        };
        let found = listed
            .into_iter()
            .filter(|backup| self.has_identifier(backup, search))
            .max_by_key(|backup| (!search.avoided.contains(&backup.volume), backup.at));
        let Some(found) = found else {
            job.status.backup_of_other_guest = other;
            return Err(StepFailure { refusal: Some(RestoreRefusal::BackupUnusable), reason });
        };
        let defect = if found.key.is_some() {
            Some((0, "missing key".to_owned()))
        } else if found.verified == Some(false) || found.bytes == UNFINISHED_BYTES {
            Some((DAMAGE_AT_PERCENT, "unable to read a chunk".to_owned()))
        } else {
            None
        };
        job.backup = Some(ChosenBackup { at: found.at, storage: storage.clone(), bytes: found.bytes, defect });
        job.status.backup = Some(found.volume);
        Ok(())
    }

    /// Whether the backup's configuration has one of the identifiers.
    fn has_identifier(&self, backup: &GuestBackup, search: &BackupSearch) -> bool {
        let Some(content) = self.backup_content(backup.guest, backup.at) else { return false };
        let identity = content.setup.identity;
        let mut own = identity.uuid.iter().chain(&identity.macs);
        search.identifiers.is_empty()
            || own.any(|own| search.identifiers.iter().any(|wanted| wanted.eq_ignore_ascii_case(own)))
    }

    /// Begins a restore. As in Proxmox, an empty and locked guest holds the ID from the start.
    pub(super) fn begin_transfer(&mut self, job: &mut RunningJob, id: GuestId, storage: &str) -> StepResult<()> {
        let node = &job.request.node;
        let kind = job.request.kind;
        let Some(mut backup) = job.backup.clone() else { return fail_command("no backup was chosen") };
        if self.guests.contains_key(&id) {
            return fail_command(format!("unable to restore {id}: it already exists"));
        }
        let status = self.nodes.get(node).and_then(|node| node.storages.get(storage));
        let Some(status) = status.filter(|status| !status.inactive) else {
            return fail_command(format!("storage '{storage}' is not online"));
        };
        if let Some(free) = status.free.filter(|free| *free < backup.bytes) {
            backup.defect = Some((percent_of(free, backup.bytes), "no space left on device".to_owned()));
            self.record_space_demand(id, node, storage, backup.bytes);
        }
        if let Some(percent) = self.restore_script.faults.take_restore_failure(job.request.guest) {
            backup.defect = Some((percent, self.restore_script.faults.restore_error_of(job.request.guest)));
        }
        let shell = SimGuest {
            name: format!("{} {id}", if kind == GuestKind::Lxc { "CT" } else { "VM" }),
            kind,
            run: SimRunState::Stopped,
            started: None,
            memory: 0,
            memory_used: 0,
            lock: Some("create".to_owned()),
            onboot: false,
            is_empty_shell: true,
            ..SimGuest::new_vm(id, node, self.now)
        };
        self.guests.insert(id, shell);
        job.transfer = Some(Transfer { backup, copied_bytes: 0 });
        job.status.percent = Some(0);
        Ok(())
    }

    /// Ends a restore whose transfer has ended, and frees the ID for the restored guest. A failed restore leaves an
    /// empty VM, but no container.
    pub(super) fn end_transfer(&mut self, job: &mut RunningJob, id: GuestId) -> StepResult<()> {
        let defect = job.transfer.take().and_then(|transfer| transfer.backup.defect);
        self.set_lock(id, None);
        if defect.is_none() || job.request.kind == GuestKind::Lxc {
            self.guests.retain(|other, guest| *other != id || !guest.is_empty_shell);
        }
        if let Some((percent, cause)) = defect {
            return fail_command(format!("the restore failed at {percent} %: {cause}"));
        }
        job.status.restore_millis = Some(age_at(self.now, job.step_began).as_secs() * 1000);
        Ok(())
    }

    /// Advances all transfers by one second.
    pub(super) fn copy_backup_data(&mut self) {
        let script = &mut self.restore_script;
        let mut readers: BTreeMap<String, u64> = BTreeMap::new();
        for transfer in script.running.iter().filter_map(|job| job.transfer.as_ref()) {
            *readers.entry(transfer.backup.storage.clone()).or_default() += 1;
        }
        for job in &mut script.running {
            let Some(transfer) = &mut job.transfer else { continue };
            let storage = &transfer.backup.storage;
            if self.backups.stores.get(storage).is_some_and(|store| !store.hangs) {
                let rate = script.rates.get(storage).copied().unwrap_or(DEFAULT_BYTES_PER_SEC) / readers[storage];
                transfer.copied_bytes = (transfer.copied_bytes + rate).min(transfer.end_bytes());
                job.status.percent = Some(percent_of(transfer.copied_bytes, transfer.backup.bytes));
            }
        }
    }

    /// Changes the free space of a storage, on every node if it is shared.
    pub(in crate::world) fn change_free_space(&mut self, node: &NodeName, storage: &str, change: impl Fn(u64) -> u64) {
        for (name, member) in &mut self.nodes {
            if let Some(status) = member.storages.get_mut(storage).filter(|status| status.shared || name == node) {
                status.free = status.free.map(&change);
            }
        }
    }
}

fn percent_of(part: u64, whole: u64) -> u8 {
    (part * 100).checked_div(whole).map_or(100, |percent| percent.min(100) as u8)
}
