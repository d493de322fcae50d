//! Refreshes the recovery catalog: decides what to read, and merges the readings into the stored catalog. Whatever
//! cannot be read keeps its stored value.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::customers::CustomerList;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    AddressSet, BackupJob, ClusterLayout, ClusterSnapshot, Guest, GuestSetup, HaRules, NodeSurvey, PowerState,
    ReplicationJob, StorageDefinition, storage_name_of_volume,
};
use pitlane_model::recovery::{
    BackupCopy, ClusterSetup, GuestRecoveryInfo, GuestRestore, KnownGuest, RecoveryCatalog, RestoreMethod,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at, is_within_last};

use super::red_cards::may_next_list_have_own_backup;
use crate::features::recovery::execution::save_found_disks;
use crate::features::recovery::guest_identity::{
    fill_history_and_match_stored_guest, last_config_read_time, record_added_disks, record_missing_guests,
    record_volume_origins,
};
use crate::features::recovery::plan::{
    BackupOwner, BackupOwnership, backup_lists_requested_at, find_backups_sharing_damage, is_backup_reading_due,
    save_cluster_layout,
};
use crate::rules::capacity::memory_use_to_save;
use crate::rules::guest_locks::may_run_only_for_backup;
use crate::rules::placement::storages::inactive_storages;
use crate::view::{DecisionView, LastReading, Reading};

/// How often backups and replication are read. It matches Proxmox's default replication schedule.
const COPY_POLL_INTERVAL: Duration = Duration::from_secs(15 * 60);
/// After two missed polls, the stored lists of backups count as unknown.
const LISTS_MAX_AGE: Duration = Duration::from_secs(35 * 60);
/// How often all guest configurations are read, at one call per guest. The cluster's resource list does not show a new
/// or moved disk.
const CONFIG_POLL_INTERVAL: Duration = Duration::from_secs(3600);
/// The number of backups kept per guest and storage: the best one, and others in case its restore fails.
const BACKUPS_KEPT: usize = 3;

pub struct CatalogReadPlan {
    /// Whether to read the backups, the backup jobs, and the replication of all nodes.
    pub copies: bool,
    pub all_configs: bool,
    /// The nodes whose replication is read, each with the guests whose configuration is read.
    pub nodes: BTreeMap<NodeName, Vec<GuestId>>,
}

#[derive(Default)]
pub struct CatalogReadings {
    /// A node survey, with the node that it was made for.
    pub survey: Option<(NodeName, NodeSurvey)>,
    /// The cluster layout, with the addresses of the members that answered.
    pub layout: Option<(ClusterLayout, BTreeMap<NodeName, AddressSet>)>,
    pub jobs: Option<Vec<BackupJob>>,
    pub ha_rules: Option<HaRules>,
    pub replicas: BTreeMap<NodeName, Vec<ReplicationJob>>,
    pub configs: BTreeMap<GuestId, GuestSetup>,
    pub all_configs: bool,
    pub customers: Option<Arc<CustomerList>>,
}

impl CatalogReadPlan {
    /// With `retries_failed_lists`, the backups are read before their time if a storage could not be listed.
    pub fn new(
        catalog: &RecoveryCatalog,
        cluster: &ClusterSnapshot,
        state: &StoredState,
        now: Time,
        retries_failed_lists: bool,
    ) -> Self {
        let copies = Self::is_backup_poll_due(catalog.cluster.read_at, state, now)
            || needs_early_backup_read(catalog, cluster, retries_failed_lists);

        // While operators wait for the backup lists, routine reads are postponed to the next poll.
        let is_list_awaited = backup_lists_requested_at(state).is_some();
        let is_routine_poll = copies && !is_list_awaited;
        let are_configs_recent =
            catalog.cluster.setups_read_at.is_some_and(|at| is_within_last(now, at, CONFIG_POLL_INTERVAL));
        let all_configs = is_routine_poll && !are_configs_recent;

        let watched: BTreeSet<_> = restores_with_shared_disks(catalog, state)
            .filter(|restore| restore.recovered_at().is_some())
            .map(|restore| restore.recovery_info.guest)
            .collect();

        let mut nodes = BTreeMap::<NodeName, Vec<GuestId>>::new();
        for (id, listed) in &cluster.guests {
            if !is_config_readable(listed, cluster) {
                continue;
            }

            // A guest with a red card is read more often, so that the card turns green soon after the fix.
            let has_red_card = catalog.guests.get(id).is_some_and(|recovery_info| recovery_info.red_since.is_some());
            let is_config_due = all_configs
                || may_saved_config_be_outdated(*id, listed, catalog, now)
                || (is_routine_poll && has_red_card)
                || (!is_list_awaited && watched.contains(id));
            if is_config_due {
                nodes.entry(listed.node.clone()).or_default().push(*id);
            } else if copies {
                // The node's replication is read even if no configuration is.
                nodes.entry(listed.node.clone()).or_default();
            }
        }

        Self { copies, all_configs, nodes }
    }

    /// Whether something has to be read before the next regular poll.
    pub fn has_early_reads(catalog: &RecoveryCatalog, state: &StoredState) -> bool {
        restores_with_shared_disks(catalog, state).next().is_some()
            || catalog.guests.values().any(may_next_list_have_own_backup)
    }

    pub fn is_backup_poll_due(read_at: Option<Time>, state: &StoredState, now: Time) -> bool {
        !read_at.is_some_and(|at| is_within_last(now, at, COPY_POLL_INTERVAL))
            || is_backup_reading_due(state, read_at, now)
    }
}

/// Whether the backups have to be read before their regular poll.
fn needs_early_backup_read(catalog: &RecoveryCatalog, cluster: &ClusterSnapshot, retries_failed_lists: bool) -> bool {
    let setup = &catalog.cluster;
    let has_failed_list = setup.stores.values().any(|store| matches!(store.backups, Seen::Unknown { .. }));
    if retries_failed_lists && has_failed_list {
        return true;
    }

    // A guest that reappears or is read for the first time may already have backups, and its card would be red until
    // they are listed.
    for (id, listed) in &cluster.guests {
        let is_back_or_unread = setup.destroyed_guests.contains_key(id) || setup.unread_guests.contains(id);
        if is_back_or_unread && is_config_readable(listed, cluster) {
            return true;
        }
    }

    catalog.guests.values().any(may_next_list_have_own_backup)
}

/// Also true for a guest that the catalog lacks.
fn may_saved_config_be_outdated(id: GuestId, listed: &Guest, catalog: &RecoveryCatalog, now: Time) -> bool {
    let Some(recovery_info) = catalog.guests.get(&id) else { return true };
    let read_at = last_config_read_time(recovery_info, &catalog.cluster);
    differs_from_listed_guest(recovery_info, listed) || has_guest_started_since_read(listed, read_at, now)
}

/// The restores that may leave a volume on shared storage. It can be attached again while the guest runs, and must then
/// leave the list of what can be deleted.
fn restores_with_shared_disks<'a>(
    catalog: &'a RecoveryCatalog,
    state: &'a StoredState,
) -> impl Iterator<Item = &'a GuestRestore> {
    let open = state.outages.iter().filter(|outage| !outage.response.is_closed());
    open.flat_map(|outage| &outage.lines).filter(move |restore| {
        let mut disks = restore.recovery_info.setup.disks.iter();
        restore.is_from_backup() && disks.any(|disk| catalog.cluster.is_storage_shared(disk.storage_name()))
    })
}

/// Whether the guest's configuration can be read now. The configuration is incomplete while the guest is being created,
/// cloned or migrated.
fn is_config_readable(listed: &Guest, cluster: &ClusterSnapshot) -> bool {
    cluster.is_online(&listed.node)
        && listed.power != PowerState::Unknown
        && !matches!(listed.lock.as_deref(), Some("create" | "clone" | "migrate"))
}

/// Whether the guest has started since its configuration was read. It may then be another guest with the same ID, name
/// and size.
fn has_guest_started_since_read(listed: &Guest, read_at: Option<Time>, now: Time) -> bool {
    listed.power == PowerState::Running && read_at.is_some_and(|at| listed.uptime < age_at(now, at).as_secs())
}

fn differs_from_listed_guest(recovery_info: &GuestRecoveryInfo, listed: &Guest) -> bool {
    (&recovery_info.node, &recovery_info.name, recovery_info.kind, recovery_info.memory)
        != (&listed.node, &listed.name, listed.kind, listed.memory)
}

/// Returns the updated catalog, or `None` if the cluster's guest list cannot be trusted or the storages have never been
/// read.
pub(crate) fn updated_catalog(
    old_catalog: &RecoveryCatalog,
    mut readings: CatalogReadings,
    view: &DecisionView,
) -> Option<RecoveryCatalog> {
    let cluster = view.ensure_guests_visible().and(view.cluster()).if_known("the catalog keeps what it has")?;
    let mut new = old_catalog.clone();

    new.guests.retain(|id, _| cluster.guests.contains_key(id) || view.state.is_in_outage(*id));
    for (id, listed) in &cluster.guests {
        if is_config_readable(listed, cluster)
            && let Some(recovery_info) = updated_guest_info(*id, listed, old_catalog, &mut readings, cluster, view)
        {
            new.guests.insert(*id, recovery_info);
        }
    }
    for outage in view.state.outages.iter().filter(|outage| outage.is_node_offline()) {
        save_found_disks(&mut new, outage);
    }
    record_missing_guests(old_catalog, &mut new, cluster, view.now);

    // If unknown, the storages keep their saved backup lists until those expire.
    if let Some((node, NodeSurvey { stores: Seen::Known { value: stores, .. }, machines, .. })) = readings.survey {
        let setup = &mut new.cluster;
        setup.read_at = Some(view.now);
        if readings.all_configs {
            setup.setups_read_at = Some(view.now);
        }

        setup.update_nodes(&cluster.nodes);
        setup.privileges = view.seen.pve.privileges.last_known("the catalog keeps what it has")?.clone();
        if let Some(jobs) = readings.jobs {
            setup.jobs = Some(jobs);
        }
        if let Some(ha_rules) = readings.ha_rules {
            setup.ha_rules = Some(ha_rules);
        }
        for (member, machine) in &machines {
            if let Some(machine) = machine.last_known("the catalog keeps what it has") {
                setup.update_node_capabilities(member.clone(), machine);
            }
        }

        save_storages(setup, stores, &node);
        assign_backups_to_guests(&mut new, view.state);
    } else if new.cluster.read_at.is_some_and(|at| age_at(view.now, at) > LISTS_MAX_AGE) {
        expire_backup_lists(&mut new.cluster);
    }

    if let Some((layout, interfaces)) = readings.layout {
        save_cluster_layout(&mut new.cluster, layout, interfaces, view);
    }

    let were_storages_ever_read = new.cluster.read_at.is_some();
    were_storages_ever_read.then_some(new)
}

/// Saves the storages as `node` sees them, and when the backups of each were last listed.
fn save_storages(setup: &mut ClusterSetup, stores: BTreeMap<String, StorageDefinition>, node: &NodeName) {
    setup.stores = qualify_local_storages_with_node(stores, node, setup);

    setup.listed_at.retain(|name, _| setup.stores.contains_key(name));
    for (name, store) in &setup.stores {
        if let Some(at) = store.backups.observed_at() {
            setup.listed_at.insert(name.clone(), at);
        }
    }
}

/// The storages themselves cannot be read, so no list was even asked for.
fn expire_backup_lists(setup: &mut ClusterSetup) {
    for store in setup.stores.values_mut() {
        if store.backups.last_known("a list that is unknown stays so").is_some() {
            store.backups = PortError::Unreachable("Proxmox does not list its storages".to_owned()).into();
        }
    }
}

/// Returns `None` if the guest's configuration was not read and no saved one fits the listed guest.
fn updated_guest_info(
    id: GuestId,
    listed: &Guest,
    catalog: &RecoveryCatalog,
    readings: &mut CatalogReadings,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
) -> Option<GuestRecoveryInfo> {
    let old = catalog.guests.get(&id);
    let read_config = readings.configs.remove(&id);
    let is_read_alone = read_config.is_some() && !readings.all_configs;

    // The memory use is saved only with the configuration, so that it does not rewrite the catalog at every update.
    let (setup, memory_used) = match (read_config, old) {
        (Some(setup), _) => (setup, memory_use_to_save(listed, &view.rules.packing)),
        (None, Some(old)) if !differs_from_listed_guest(old, listed) => (old.setup.clone(), old.memory_used),
        (None, _) => return None,
    };
    let mut recovery_info =
        GuestRecoveryInfo { memory_used, setup, ..GuestRecoveryInfo::from_listed_guest(id, listed) };

    // The ID may have passed to another guest, which inherits nothing.
    let mut known = KnownGuest::from(&recovery_info);
    let is_same_guest = fill_history_and_match_stored_guest(id, &mut known, catalog, view.now);
    recovery_info.created_at = known.created_at;
    recovery_info.history = known.history;
    if is_read_alone {
        recovery_info.history.setup_read_at = Some(view.now);
    }
    if is_same_guest && let Some(old) = old {
        record_added_disks(&mut recovery_info, old, &catalog.cluster);
        record_volume_origins(&mut recovery_info, old, &catalog.cluster);

        if may_run_only_for_backup(listed.kind, listed.lock.as_deref()) {
            recovery_info.was_running &= old.was_running;
        }
        // A guest that stopped because its storage is gone still counts as one that should run.
        let was_running = recovery_info.was_running
            || (old.was_running && old.has_disk_on(&inactive_storages(&listed.node, cluster)));
        let stopped_at = if was_running {
            None
        } else if old.was_running {
            Some(view.now)
        } else {
            old.stopped_at
        };

        let GuestRecoveryInfo { owner, replicas, backups, descriptions, paged, red_since, .. } = old.clone();
        recovery_info = GuestRecoveryInfo {
            was_running,
            stopped_at,
            owner,
            replicas,
            backups,
            descriptions,
            paged,
            red_since,
            ..recovery_info
        };
    }

    if let Some(jobs) = readings.replicas.get(&listed.node) {
        recovery_info.replicas = jobs.iter().filter(|job| job.guest == id).cloned().collect();
    }

    match (&view.rules.customers, &readings.customers) {
        (None, _) => recovery_info.owner = None,
        (Some(rules), Some(list)) => {
            recovery_info.owner = list
                .find_owner(
                    id,
                    listed.pool.as_deref(),
                    &recovery_info.setup.tags,
                    recovery_info.setup.customer.as_deref(),
                    rules,
                )
                .map(|owner| owner.id.clone());
        }
        // The customer list was not read, so the saved owner stays.
        (Some(_), None) => {}
    }

    Some(recovery_info)
}

/// Stores the backups of a node-local storage under the key `NAME@NODE`. A survey lists only one node's local backups,
/// under the plain storage name. It omits offline nodes, so their entries are taken from `old_setup` and marked as
/// unreachable.
fn qualify_local_storages_with_node(
    mut stores: BTreeMap<String, StorageDefinition>,
    node: &NodeName,
    old_setup: &ClusterSetup,
) -> BTreeMap<String, StorageDefinition> {
    let own = stores
        .iter_mut()
        .filter(|(_, store)| !store.shared && store.nodes.len() != 1 && store.backups != Seen::NotAsked);
    let own: Vec<_> = own
        .map(|(name, store)| {
            let backups = std::mem::take(&mut store.backups);
            (format!("{name}@{node}"), StorageDefinition { backups, nodes: [node.clone()].into(), ..store.clone() })
        })
        .collect();
    stores.extend(own);

    for (name, store) in &old_setup.stores {
        // One failed reading of the jobs must not make every weekly backup overdue.
        if let Some(unread) = stores.get_mut(name).filter(|new| new.backup_jobs.is_none()) {
            unread.backup_jobs.clone_from(&store.backup_jobs);
        }

        let offline =
            store.nodes.first().filter(|node| old_setup.nodes.get(*node).is_some_and(|listed| !listed.online));
        if let Some(node) = offline
            && stores.contains_key(storage_name_of_volume(name))
        {
            let backups = PortError::Unreachable(format!("{node} is offline")).into();
            stores.entry(name.clone()).or_insert(StorageDefinition { backups, ..store.clone() });
        }
    }
    stores
}

/// Moves the backup lists from the storages to the guests. If a storage did not answer, the guests keep the backups
/// that it listed last time.
fn assign_backups_to_guests(RecoveryCatalog { cluster, guests }: &mut RecoveryCatalog, state: &StoredState) {
    let silent =
        |name: &String| cluster.stores.get(name).is_some_and(|store| matches!(store.backups, Seen::Unknown { .. }));
    for recovery_info in guests.values_mut() {
        recovery_info.backups.retain(|copy| silent(&copy.store));
        recovery_info.history.has_unsaved_backups = false;
    }
    let owners: BTreeMap<_, _> =
        guests.iter().map(|(id, recovery_info)| (*id, BackupOwner::from_recovery_info(recovery_info))).collect();
    let restores = state.outages.iter().flat_map(|outage| &outage.lines);
    let chosen: BTreeSet<_> =
        restores.flat_map(|restore| &restore.chosen_backup).map(|choice| &choice.volume).collect();
    let choosing = guests_that_may_need_any_backup(state);
    for (name, store) in &mut cluster.stores {
        // If unknown, the guests keep the backups that were listed before.
        let Seen::Known { value: listed, .. } = &mut store.backups else { continue };
        let mut listed = std::mem::take(listed);
        // This needs the whole list, of which only the newest backups are kept.
        let sharing_damage = find_backups_sharing_damage(&listed);
        let mut counts = HashMap::<_, usize>::new();
        listed.sort_by_key(|backup| Reverse(backup.at));
        for backup in listed {
            let recovery_info = guests
                .get_mut(&backup.guest)
                .filter(|recovery_info| backup.guest_kind().is_none_or(|kind| kind == recovery_info.kind));
            let Some((recovery_info, owner)) = recovery_info.zip(owners.get(&backup.guest)) else {
                continue;
            };
            // The limit on kept backups applies to each category separately, so that unusable backups cannot push out
            // usable ones.
            let classified = owner.classify_backup(&backup, Some(store));
            let ownership = discriminant(&classified);
            let mut rejections = state.test_ledger.rejected_backups.of_guest(backup.guest, recovery_info.created_at);
            let is_rejected = rejections.any(|rejection| rejection.volume == backup.volume);
            let category =
                (backup.guest, ownership, is_rejected, backup.is_unfinished(), backup.verified, backup.key.clone());
            let count = counts.entry(category).or_default();
            *count += 1;
            // Without its description, another guest's backup would come back as a candidate with the next list.
            let is_described = recovery_info.descriptions.contains_key(&backup.volume);
            let may_be_chosen = choosing.contains(&backup.guest)
                && backup.verified != Some(false)
                && !matches!(classified, BackupOwnership::Foreign(_));
            if *count <= BACKUPS_KEPT || may_be_chosen || is_described || chosen.contains(&backup.volume) {
                let may_share_damage = sharing_damage.contains(&backup.volume);
                recovery_info.backups.push(BackupCopy { store: name.clone(), backup, may_share_damage });
            } else if ownership == discriminant(&BackupOwnership::Own) {
                recovery_info.history.has_unsaved_backups = true;
            }
        }
    }
}

/// The guests that wait for their recovery and do not have all their disks. An operator may choose a backup of any age.
fn guests_that_may_need_any_backup(state: &StoredState) -> BTreeSet<GuestId> {
    let may_need_backup = |restore: &&GuestRestore| {
        let plan = &restore.restore_plan;
        let keeps_disks =
            matches!(plan.way, RestoreMethod::Ha | RestoreMethod::Move) && plan.unrecovered_disks.is_empty();
        restore.progress.is_open() && !keeps_disks
    };
    let restores = state.outages.iter().flat_map(|outage| &outage.lines);
    restores.filter(may_need_backup).map(|restore| restore.recovery_info.guest).collect()
}
