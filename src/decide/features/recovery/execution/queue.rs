//! Decides which approved guests may begin now. The rules are those of `forecast`: guests wait for the guests that they
//! need, and a backup server or target storage serves one restore at a time.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{GuestRestore, JobPurpose, Outage, RestoreMethod, RestoreStep};
use pitlane_model::time::age_at;

use super::jobs::nodes_for_recovery;
use super::put_back::{is_half_restored, needs_put_back};
use super::scripts::has_been_silent_for_long;
use crate::features::recovery::plan::{
    HA_RESTART_TIMEOUT, RecoveryFacts, RestoreLane, is_waiting_for_backups, must_wait_for_other_restore, read_jobs_of,
    restore_lanes, serves_guest, storages_used_by,
};
use crate::view::Reading;

/// The most jobs that run on one node, so that a hundred guests do not start at the same moment.
const JOBS_PER_NODE_MAX: usize = 10;

/// The index of an outage, and that of a guest in it.
pub(super) type LinePosition = (usize, usize);

/// For each queued guest, what it waits for, or `None` if it may begin. Pauses and evidence are not considered.
pub(super) fn find_waits(outages: &[Outage], facts: &RecoveryFacts) -> BTreeMap<LinePosition, Option<String>> {
    let mut queue = RecoveryQueue { facts, lanes: BTreeMap::new(), jobs: Vec::new() };
    let mut waits = BTreeMap::new();

    for restore in outages.iter().flat_map(|outage| &outage.lines) {
        if is_restoring(restore, facts) {
            queue.occupy_lanes(restore);
        }
        // The guest of a job on a node that has failed is left to the plan of that node.
        let is_online = |node: &NodeName| facts.nodes.get(node).is_some_and(|row| row.online);
        let jobs = restore.execution.run.iter().map(|run| (run.current.guest, &run.current.node));
        queue.jobs.extend(jobs.filter(|(_, node)| is_online(node)));
    }

    for (outage_index, outage) in outages.iter().enumerate() {
        for (index, restore) in outage.lines.iter().enumerate().filter(|(_, restore)| restore.execution.is_queued()) {
            let wait = queue.wait_for_backup_storage(restore).or_else(|| queue.find_lasting_wait(restore, outage));
            let wait = wait.or_else(|| {
                // The guest keeps its place, so that a later restore does not delay it.
                let wait = queue.find_brief_wait(restore, outage);
                queue.occupy_lanes(restore);
                wait
            });
            if wait.is_none() {
                queue
                    .jobs
                    .extend(restore.restore_plan.target.as_ref().map(|target| (restore.recovery_info.guest, target)));
            }
            waits.insert((outage_index, index), wait);
        }
    }
    waits
}

/// Whether a job or a person is restoring the guest.
fn is_restoring(restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let execution = &restore.execution;
    let is_online = |node: &NodeName| facts.nodes.get(node).is_some_and(|row| row.online);
    let Some(run) = &execution.run else {
        let listed = facts
            .view
            .cluster()
            .if_known("no job begins without a fresh guest list")
            .and_then(|cluster| cluster.guests.get(&restore.recovery_info.guest));
        let is_locked = listed.is_some_and(|row| is_half_restored(row) && is_online(&row.node));
        return is_locked && restore.progress.is_open() && execution.parked.is_none();
    };
    is_online(&run.current.node) && run.remaining_steps().any(|step| matches!(step, RestoreStep::Restore { .. }))
}

struct RecoveryQueue<'a> {
    facts: &'a RecoveryFacts<'a>,
    /// The last guest that uses each lane or is about to.
    lanes: BTreeMap<RestoreLane, GuestId>,
    /// The guest and node of each job that runs or begins in this turn.
    jobs: Vec<(GuestId, &'a NodeName)>,
}

impl RecoveryQueue<'_> {
    fn lanes_needed_by(&self, restore: &GuestRestore) -> Vec<RestoreLane> {
        if restore.execution.was_placed_by_job { Vec::new() } else { restore_lanes(restore, self.facts) }
    }

    fn occupy_lanes(&mut self, restore: &GuestRestore) {
        let lanes = self.lanes_needed_by(restore);
        self.lanes.extend(lanes.into_iter().map(|lane| (lane, restore.recovery_info.guest)));
    }

    /// The guest keeps the lane of its backup server, so that the others do not fail one after the other.
    fn wait_for_backup_storage(&mut self, restore: &GuestRestore) -> Option<String> {
        let retry_at = restore.execution.next_storage_retry()?;
        // A restore that broke off has parked the guest's file, which is put back before the next attempt.
        if self.facts.view.now >= retry_at && restore.execution.parked.is_none() {
            return None;
        }
        let server =
            self.lanes_needed_by(restore).into_iter().find(|lane| matches!(lane, RestoreLane::BackupServer(_)))?;
        self.lanes.insert(server, restore.recovery_info.guest);
        Some("the storage of its backup to answer".to_owned())
    }

    /// A wait that may never end. Other guests go ahead meanwhile.
    fn find_lasting_wait(&self, restore: &GuestRestore, outage: &Outage) -> Option<String> {
        let facts = self.facts;
        let view = self.facts.view;
        let mut nodes = nodes_for_recovery(restore, outage);
        let mut servers = guests_ahead(restore, outage).filter(|other| serves_guest(other, restore, facts));
        if needs_put_back(restore, outage) {
            Some("its configuration file to be put back".to_owned())
        } else if let Some(node) = nodes.find(|node| read_jobs_of(node, view).is_err()) {
            Some(format!("pitlane-restore on {node} to answer"))
        } else if view.cluster().is_ok() && view.ha_status().is_err() {
            Some("HA's status, which says whether its target is in maintenance".to_owned())
        } else if let Some(server) = servers.next() {
            Some(format!("guest {}, which serves its storage", server.recovery_info.guest))
        } else {
            inactive_served_storage(restore, facts).map(|storage| format!("storage {storage} to become available"))
        }
    }

    fn find_brief_wait(&self, restore: &GuestRestore, outage: &Outage) -> Option<String> {
        let facts = self.facts;
        let target = restore.restore_plan.target.as_ref()?;
        let needed = guests_ahead(restore, outage)
            .find(|other| must_wait_for_other_restore(restore, other, facts) && is_on_its_way(other, outage, facts));
        let ahead = self.lanes_needed_by(restore).iter().find_map(|lane| self.lanes.get(lane).copied());
        if is_waiting_for_backups(restore, outage, facts) {
            Some("the backups to be read again".to_owned())
        } else if let Some(other) = needed {
            Some(format!("guest {} to run", other.recovery_info.guest))
        } else if let Some(other) = ahead {
            Some(format!("the restore of guest {other}"))
        } else if self.jobs.iter().any(|(guest, _)| *guest == restore.recovery_info.guest) {
            Some("its job in the plan of another node".to_owned())
        } else {
            let running = self.jobs.iter().filter(|(_, node)| *node == target).count();
            (running >= JOBS_PER_NODE_MAX).then(|| format!("other guests to start on {target}"))
        }
    }
}

fn guests_ahead<'o>(restore: &GuestRestore, outage: &'o Outage) -> impl Iterator<Item = &'o GuestRestore> {
    let guest = restore.recovery_info.guest;
    let earlier = outage.lines.iter().take_while(move |other| other.recovery_info.guest != guest);
    earlier.filter(|other| other.recovery_info.was_running && other.progress.is_open())
}

/// Whether the guest will run without anybody's help. A guest that has failed or needs a person stops no other.
fn is_on_its_way(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> bool {
    let execution = &restore.execution;
    let now = facts.view.now;
    if restore.restore_plan.way == RestoreMethod::Ha {
        let is_in_time = outage.availability.offline_since().is_some_and(|at| age_at(now, at) < HA_RESTART_TIMEOUT);
        return is_in_time && restore.progress.running_since().is_none();
    }
    let is_silent = |node: &NodeName| has_been_silent_for_long(node, outage, now);
    match &execution.run {
        Some(run) => run.purpose == JobPurpose::Recover && !is_silent(&run.current.node),
        None => execution.is_queued() && !nodes_for_recovery(restore, outage).any(is_silent),
    }
}

/// A storage that the guest needs on its target, and whose server is a guest that may still be booting.
fn inactive_served_storage<'r>(restore: &'r GuestRestore, facts: &RecoveryFacts) -> Option<&'r str> {
    let storages = &facts.nodes.get(restore.restore_plan.target.as_ref()?)?.storages;
    storages_used_by(restore).into_iter().find(|name| {
        facts.servers.get(name).is_some_and(|server| server.guest != restore.recovery_info.guest)
            && storages.get(*name).is_some_and(|storage| storage.inactive)
    })
}
