//! Which backups are read next, and through which nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{BackupCopy, FailedAttempt, GuestRecoveryInfo, GuestRestore, Outage, RecoveryCatalog};
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;

use super::retries::count_failed_attempts;
use super::{planned_volume, prune_descriptions};
use crate::features::recovery::plan::backups::{BackupChoice, BackupFlaw, LostResources};
use crate::features::recovery::plan::capacity::RecoveryCapacity;
use crate::features::recovery::plan::facts::RecoveryFacts;
use crate::features::recovery::plan::restore_planner::RestorePlanner;
use crate::view::{DecisionView, LastReading};

/// How many nodes' scripts are tried in one attempt. The next attempt takes others.
const SCRIPTS_TRIED_MAX: usize = 3;
/// How many backups are searched for a disk that the newest leaves out: a week of nightly ones.
const BACKUPS_SEARCHED_MAX: usize = 7;

#[derive(Debug, Default)]
pub struct DescriptionReadPlan {
    /// The reads that are due, the most urgent first.
    pub reads: Vec<DescriptionRead>,
    /// How long it is until the next read is due; `None` if nothing is left to read.
    pub next_due_in: Option<Duration>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescriptionRead {
    pub guest: GuestId,
    pub kind: GuestKind,
    /// As in [`BackupCopy::store`].
    pub store: String,
    pub volume: String,
    pub is_for_outage: bool,
    /// To be tried in this order.
    pub sources: Vec<DescriptionSource>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DescriptionSource {
    Api(NodeName),
    Script(NodeName),
}

/// Plans the reads of the backups that would be used, and drops the descriptions and failures of others. A description
/// may change which backup would be used, so call this again after the reads.
pub fn plan_description_reads(
    catalog: &mut RecoveryCatalog,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> DescriptionReadPlan {
    let view = DecisionView::new(state, observed, rules);
    let mut reads = Vec::new();
    let mut oldest_used = BTreeMap::new();
    {
        let facts = RecoveryFacts::new(catalog, &view);
        let capacity = RecoveryCapacity::new(&facts);
        let restores = index_open_restores(state);
        let readers = find_readers_by_storage(&capacity, &facts);
        for guest in facts.guests.values() {
            let restore = restores.get(&guest.guest).copied();
            let used = find_used_backups(guest, restore, &capacity, &facts);
            oldest_used.extend(used.iter().map(|copy| (guest.guest, copy.backup.at)).min());
            for copy in used.into_iter().filter(|copy| !guest.descriptions.contains_key(&copy.backup.volume)) {
                reads.push(DescriptionRead {
                    guest: guest.guest,
                    kind: guest.kind,
                    store: copy.store.clone(),
                    volume: copy.backup.volume.clone(),
                    is_for_outage: restore.is_some(),
                    sources: readers
                        .get(&copy.store)
                        .map_or_else(Vec::new, |nodes| choose_sources(copy, nodes, &facts)),
                });
            }
        }
    }
    for (id, guest) in &mut catalog.guests {
        prune_descriptions(guest, oldest_used.get(id).copied());
    }
    let failures = &mut catalog.cluster.description_failures;
    let unread: BTreeSet<&String> = reads.iter().flat_map(|read| [&read.store, &read.volume]).collect();
    failures.retain(|key, _| unread.contains(key));

    reads.retain(|read| !read.sources.is_empty());
    let next_due_in = reads.iter().map(|read| read.time_until_due(failures, view.now)).min();
    reads.retain(|read| read.time_until_due(failures, view.now).is_zero());
    // Node by node, because a new description outdates the cached cards of its guest's whole node.
    reads.sort_by_cached_key(|read| {
        let node = catalog.guests.get(&read.guest).map(|guest| &guest.node);
        (!read.is_for_outage, count_failed_attempts(failures, &read.volume), node)
    });
    DescriptionReadPlan { reads, next_due_in }
}

fn index_open_restores(state: &StoredState) -> BTreeMap<GuestId, (&Outage, &GuestRestore)> {
    let mut restores = BTreeMap::new();
    for outage in &state.outages {
        for restore in outage.lines.iter().filter(|restore| restore.progress.is_open()) {
            restores.insert(restore.recovery_info.guest, (outage, restore));
        }
    }
    restores
}

/// The backups that the guest's outage, restore test and card use. Newer ones that seem to be another guest's count
/// too, because their descriptions may settle whose they are. So do those that gave way because they could not be read.
fn find_used_backups<'g>(
    guest: &'g GuestRecoveryInfo,
    restore: Option<(&Outage, &GuestRestore)>,
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts,
) -> Vec<&'g BackupCopy> {
    let choose = |loss: &LostResources, failed: &[FailedAttempt]| -> Vec<String> {
        let planner = RestorePlanner { recovery_info: guest, loss, at: facts.view.now, failed, capacity, facts };
        let choice = planner.choose_backup();
        let doubtful = choice.passed_over.iter().filter(|(_, flaw)| {
            matches!(flaw, BackupFlaw::Doubtful(_) | BackupFlaw::Foreign(_) | BackupFlaw::OtherIdentity(_))
        });
        let searched = find_backups_to_search(guest, &choice);
        let unread = guest.backups.iter().filter(|copy| {
            facts.cluster.description_failures.contains_key(&copy.backup.volume)
                && Some(copy.backup.at) >= choice.usable.first().map(|usable| usable.backup.at)
        });
        doubtful
            .map(|(copy, _)| *copy)
            .chain(unread)
            .chain(choice.best)
            .chain(searched)
            .map(|copy| copy.backup.volume.clone())
            .collect()
    };

    let mut volumes = BTreeSet::<String>::new();
    if let Some((outage, restore)) = restore {
        volumes.extend(planned_volume(restore).cloned());
        volumes.extend(restore.chosen_backup.as_ref().map(|choice| choice.volume.clone()));
        volumes.extend(choose(&facts.loss_in_outage(outage), restore.failed.avoided()));
    }
    if !guest.template {
        for lost_storages in [BTreeSet::new(), guest.setup.disk_storages()] {
            volumes.extend(choose(&facts.loss_of_node(&guest.node, lost_storages), &[]));
        }
    }

    guest.backups.iter().filter(|copy| volumes.contains(&copy.backup.volume)).collect()
}

/// The backups that may hold a disk which the newest one leaves out, so that a plan can offer them. Backups that were
/// read stay in the result, because their descriptions would otherwise be dropped and read again.
fn find_backups_to_search<'c>(guest: &GuestRecoveryInfo, choice: &BackupChoice<'c>) -> Vec<&'c BackupCopy> {
    let is_read = |copy: &BackupCopy| guest.descriptions.contains_key(&copy.backup.volume);
    // Until it is read, a backup with a further disk may seem too large to be this guest's.
    let candidates = choice
        .selectable
        .iter()
        .filter(|(copy, flaw)| matches!(flaw, None | Some(BackupFlaw::Doubtful(_))) || is_read(copy));
    let recent: Vec<_> = candidates.take(BACKUPS_SEARCHED_MAX).collect();
    let Some((newest_read, _)) = recent.iter().find(|(copy, flaw)| flaw.is_none() && is_read(copy)) else {
        return Vec::new();
    };

    let newest = guest.content_of_listed_backup(newest_read);
    let mut searched = Vec::new();
    for disk in guest.setup.disks.iter().filter(|disk| !disk.is_firmware_state() && newest.has_left_out(disk)) {
        for (copy, flaw) in &recent {
            searched.push(*copy);
            if flaw.is_none() && is_read(copy) && !guest.content_of_listed_backup(copy).has_left_out(disk) {
                break;
            }
        }
    }
    searched
}

/// The nodes in service that have each storage whose backups are listed.
fn find_readers_by_storage<'a>(
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts<'a>,
) -> BTreeMap<&'a String, Vec<&'a NodeName>> {
    let mut readers = BTreeMap::new();
    for (name, store) in &facts.cluster.stores {
        if store.backups.last_known("a storage that does not answer is not asked for more").is_some() {
            let nodes = facts.nodes.keys().filter(|node| store.is_available_on(node) && capacity.is_in_service(node));
            readers.insert(name, nodes.collect());
        }
    }
    readers
}

/// The API goes first, because it needs no login and starts no Perl.
fn choose_sources(copy: &BackupCopy, readers: &[&NodeName], facts: &RecoveryFacts) -> Vec<DescriptionSource> {
    let failures = &facts.cluster.description_failures;
    let attempts =
        count_failed_attempts(failures, &copy.store).max(count_failed_attempts(failures, &copy.backup.volume));
    let Some(first) = (attempts as usize).checked_rem(readers.len()) else { return Vec::new() };
    let mut sources = Vec::new();
    if may_api_read_backup(copy, facts) {
        sources.push(DescriptionSource::Api(readers[first].clone()));
    }
    if facts.rules.has_restore_key {
        let nodes = readers[first..].iter().chain(&readers[..first]).take(SCRIPTS_TRIED_MAX);
        sources.extend(nodes.map(|node| DescriptionSource::Script((*node).clone())));
    }
    sources
}

/// Proxmox asks for the same privileges as for listing the backup.
pub(super) fn may_api_read_backup(copy: &BackupCopy, facts: &RecoveryFacts) -> bool {
    let storage = storage_name_of_volume(&copy.store);
    facts.backup_stores().describe_missing_backup_privilege(storage, copy.backup.guest).is_none()
}
