//! Reads a survey: the backups, replication jobs and processors that the verdict on one node needs.
//!
//! Shared storages are read through a member that stays in service. A node's own storages are read on that node. Each
//! part of the survey can fail on its own, so that a hanging backup server does not hide the processors. An idle turn
//! never reads a survey.

mod capabilities;
mod vnets;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub(super) use capabilities::SharedMemberReading;
use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{
    GuestBackup, NodeSurvey, ReplicationJob, ScheduledBackupJob, StorageDefinition, storage_name_of_volume,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use serde::de::DeserializeOwned;
use tokio::sync::OnceCell;
use tokio::time::{Instant, timeout_at};

use super::backup_rows::{backup_from_row, datastore_from_row};
use super::client::{MemberRoute, PveResponse};
use super::{calls, proxmox::ProxmoxAdapter, request::PveCall, views::is_flag_set, wire};

/// The deadline for a slow backup list. Proxmox waits 120 s for a backup server, and its own error is more informative
/// than our timeout.
pub(super) const BACKUP_LIST_TIMEOUT: Duration = Duration::from_secs(125);

/// The storage types that are always shared, whatever the configuration says.
const SHARED_STORAGE_TYPES: [&str; 10] =
    ["pbs", "nfs", "cifs", "cephfs", "rbd", "iscsi", "iscsidirect", "nvmeof", "zfs", "glusterfs"];

/// How a survey lists backups.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BackupLists {
    Skipped,
    /// All lists share the deadline of an observation.
    WithinObservation,
    WithLongTimeout,
}

pub(super) async fn read_node_survey(
    pve: &ProxmoxAdapter,
    node: &NodeName,
    avoided_nodes: &BTreeSet<NodeName>,
    lists: BackupLists,
) -> NodeSurvey {
    let at = pve.clock.now();
    let backup_list_timeout = (lists == BackupLists::WithLongTimeout).then_some(BACKUP_LIST_TIMEOUT);
    let surveyor = SurveyReader { backup_list_timeout, ..SurveyReader::new(pve, node, avoided_nodes) };
    let (replicas, stores, machines) =
        tokio::join!(surveyor.read_replicas(), surveyor.read_storages(lists), surveyor.join_or_begin_member_reading());
    NodeSurvey {
        asked_at: at,
        replicas: observation_from_result(replicas, at),
        stores: observation_from_result(stores, at),
        lacks_hidden_backups: false,
        machines,
    }
}

fn observation_from_result<T>(result: Result<T, PortError>, read_at: Time) -> Seen<T> {
    match result {
        Ok(value) => Seen::known(value, read_at),
        Err(why) => why.into(),
    }
}

pub(super) struct SurveyReader<'a> {
    pve: &'a ProxmoxAdapter,
    route: MemberRoute,
    node: &'a NodeName,
    /// The deadline for the whole survey.
    until: Instant,
    /// The earlier deadline for reads that others depend on: the online members and the backup lists.
    listed_until: Instant,
    backup_list_timeout: Option<Duration>,
    online: OnceCell<Result<BTreeSet<NodeName>, PortError>>,
}

impl<'a> SurveyReader<'a> {
    pub(super) fn new(pve: &'a ProxmoxAdapter, node: &'a NodeName, avoided_nodes: &BTreeSet<NodeName>) -> Self {
        let until = Instant::now() + pve.observation_timeout;
        let route = MemberRoute::excluding_nodes(avoided_nodes);
        // Stop reading the backup lists when a tenth of the time is left. A list that hangs then becomes unknown, and the
        // rest can still be assembled.
        let listed_until = until - pve.observation_timeout / 10;
        Self { pve, route, node, until, listed_until, backup_list_timeout: None, online: OnceCell::new() }
    }

    async fn call_before_deadline<T: DeserializeOwned>(
        &self,
        call: &PveCall<T>,
        deadline: Instant,
    ) -> Result<T, PortError> {
        Ok(self.fetch_before_deadline(call, deadline).await?.value)
    }

    async fn fetch_before_deadline<T: DeserializeOwned>(
        &self,
        call: &PveCall<T>,
        deadline: Instant,
    ) -> Result<PveResponse<T>, PortError> {
        let limit = deadline.saturating_duration_since(Instant::now());
        match timeout_at(deadline, self.pve.client.send_call(call, &self.route)).await {
            Ok(answer) => Ok(answer?),
            Err(_) => {
                Err(PortError::TooSlow(format!("{call}: too slow, no answer within {:.0} s", limit.as_secs_f64())))
            }
        }
    }

    /// Returns the online members, which are read only once per survey.
    async fn online_members(&self) -> &Result<BTreeSet<NodeName>, PortError> {
        self.online.get_or_init(|| self.read_online_members()).await
    }

    async fn read_online_members(&self) -> Result<BTreeSet<NodeName>, PortError> {
        let status = self.call_before_deadline(&calls::cluster_status(), self.listed_until).await?;
        let up = status.member_rows().filter(|row| is_flag_set(row.online));
        Ok(up.filter_map(|row| row.name.as_ref().map(|name| NodeName::from(name.0.as_str()))).collect())
    }

    async fn read_replicas(&self) -> Result<Vec<ReplicationJob>, PortError> {
        let rows = self.call_before_deadline(&calls::replication_jobs(self.node.as_str()), self.until).await?;
        Ok(super::replication_rows::replicas_from_rows(&rows))
    }

    async fn read_storages(&self, lists: BackupLists) -> Result<BTreeMap<String, StorageDefinition>, PortError> {
        let rows = self.call_before_deadline(&calls::storage_configs(), self.until).await?;
        let enabled = rows.iter().filter(|row| row.disable != Some(wire::PerlBool(true)));
        let mut stores: BTreeMap<String, StorageDefinition> =
            enabled.clone().map(|row| (row.storage.0.clone(), storage_definition_from_row(row))).collect();
        if lists == BackupLists::Skipped {
            return Ok(stores);
        }

        let keeps = |row: &&wire::StorageConfigRow| row.content.0.iter().any(|kind| &**kind == "backup");
        let mut names: Vec<String> = enabled.filter(keeps).map(|row| row.storage.0.clone()).collect();
        let lists = match self.online_members().await {
            Err(why) => names.into_iter().map(|name| (name, why.clone().into())).collect(),
            Ok(online) => {
                let others = local_storages_of_other_nodes(self.node, &names, &stores, online);
                names
                    .retain(|name| stores.get(name).is_some_and(|store| is_storage_name_unambiguous(self.node, store)));
                names.extend(others.iter().map(|(name, _)| name.clone()));
                stores.extend(others);
                self.skip_hidden_backup_lists(&mut names, &mut stores).await;
                // A backup server is the slowest, so it comes last and gets the remaining time.
                names.sort_by_key(|name| stores.get(name).map(|store| (store.kind == "pbs", store.shared)));
                self.read_backup_lists(names, &stores, online).await
            }
        };
        for (name, backups) in lists {
            if let Some(store) = stores.get_mut(&name) {
                store.backups = backups;
            }
        }
        self.add_backup_jobs(&mut stores).await;
        Ok(stores)
    }

    /// Takes the storages out of `names` on which the token would see no backup, and gives them that empty list.
    async fn skip_hidden_backup_lists(
        &self,
        names: &mut Vec<String>,
        stores: &mut BTreeMap<String, StorageDefinition>,
    ) {
        if !self.pve.has_other_backup_sources {
            return;
        }
        let Ok(granted) = self.call_before_deadline(&calls::token_permissions(), self.listed_until).await else {
            return;
        };
        let privileges = super::views::build_privileges(&granted);
        for name in names.extract_if(.., |name| !privileges.may_list_some_backups(storage_name_of_volume(name))) {
            stores.entry(name).and_modify(|store| store.backups = Seen::known(Vec::new(), self.pve.clock.now()));
        }
    }

    /// Adds the backup jobs and their notes templates to the storages. If the jobs cannot be read, backups are judged by
    /// their age, and a backup's notes may be mistaken for another guest's name. At worst that adds a warning.
    async fn add_backup_jobs(&self, stores: &mut BTreeMap<String, StorageDefinition>) {
        let has_notes = |store: &StorageDefinition| {
            (self.pve.has_other_backup_sources && store.backups != Seen::NotAsked)
                || store.backups.last_value().into_iter().flatten().any(|one| one.notes.is_some())
        };
        if stores.values().all(|store| store.backups == Seen::NotAsked) {
            return;
        }
        let until = self.backup_list_timeout.map_or(self.until, |_| Instant::now() + self.pve.observation_timeout);
        let Ok(jobs) = self.call_before_deadline(&calls::backup_jobs(), until).await else { return };
        let zone = self.read_time_zone(until).await;
        for (name, store) in stores.iter_mut().filter(|(_, store)| store.backups != Seen::NotAsked) {
            let writing = jobs.iter().filter(|row| row.storage.as_deref() == Some(name.as_str()));
            let scheduled = writing.filter_map(|row| {
                let schedule = row.schedule.as_ref()?.0.clone();
                Some(ScheduledBackupJob { job: super::setup::backup_job_from_row(row), schedule, zone: zone.clone() })
            });
            store.backup_jobs = Some(scheduled.collect());
        }
        for (name, store) in stores.iter_mut().filter(|(_, store)| has_notes(store)) {
            let writing =
                jobs.iter().filter(|job| job.storage.as_deref().is_none_or(|to| to == storage_name_of_volume(name)));
            store.notes_templates = writing.filter_map(|job| Some(job.notes_template.as_ref()?.0.clone())).collect();
        }
    }

    async fn read_time_zone(&self, deadline: Instant) -> Option<String> {
        let online = self.online_members().await.as_ref().ok()?;
        let member = online.get(self.node).or(online.first())?;
        let clock = self.call_before_deadline(&calls::node_time(member.as_str()), deadline).await.ok()?;
        Some(clock.timezone?.0)
    }

    async fn read_backup_lists(
        &self,
        storage_names: Vec<String>,
        stores: &BTreeMap<String, StorageDefinition>,
        online: &BTreeSet<NodeName>,
    ) -> Vec<(String, Seen<Vec<GuestBackup>>)> {
        let named: Vec<(&str, &StorageDefinition)> =
            storage_names.iter().filter_map(|name| Some((name.as_str(), stores.get(name)?))).collect();
        let (groups, unlistable) = storages_by_member_and_unlistable(self.node, &named, online);
        let unreachable = || PortError::Unreachable("no node that has it is online".to_owned()).into();
        let mut lists: Vec<_> = unlistable.into_iter().map(|name| (name.to_owned(), unreachable())).collect();
        // A loop instead of a closure, because the compiler cannot prove that a closure's future is `Send`.
        let mut reads = Vec::new();
        for (member, storage_names) in groups {
            reads.push(self.read_backups_on_member(member, storage_names));
        }
        lists.extend(join_all(reads).await.into_iter().flatten());
        lists
    }

    /// Reads the lists in sequence, so that a hanging server cannot occupy both call slots of a member that the
    /// observation also uses. Each list gets an equal share of the remaining time, so that those after a hanging one
    /// are still read.
    async fn read_backups_on_member(
        &self,
        member: &NodeName,
        storage_names: Vec<&str>,
    ) -> Vec<(String, Seen<Vec<GuestBackup>>)> {
        let mut lists = Vec::new();
        for (done, name) in storage_names.iter().enumerate() {
            let at = self.pve.clock.now();
            let now = Instant::now();
            let until = self
                .backup_list_timeout
                .map_or(deadline_for_next_read(now, self.listed_until, storage_names.len() - done), |each| now + each);
            let mut call = calls::storage_backups(member.as_str(), storage_name_of_volume(name));
            call.deadline = self.backup_list_timeout;
            let listed = self.call_before_deadline(&call, until).await;
            let backups = listed.map(|rows| rows.iter().filter_map(backup_from_row).collect());
            lists.push(((*name).to_owned(), observation_from_result(backups, at)));
        }
        lists
    }
}

/// Whether the storage's name alone identifies it. The name is ambiguous if several other nodes each have a local
/// storage of that name.
fn is_storage_name_unambiguous(node: &NodeName, store: &StorageDefinition) -> bool {
    store.shared || store.nodes.len() < 2 || store.nodes.contains(node)
}

/// Returns the other nodes' local storages, which may hold backups of guests that used to run there. They are named
/// like `local@pve2`; no real storage name contains an @.
fn local_storages_of_other_nodes(
    node: &NodeName,
    names: &[String],
    stores: &BTreeMap<String, StorageDefinition>,
    online: &BTreeSet<NodeName>,
) -> Vec<(String, StorageDefinition)> {
    // A storage that exists on only one node keeps its plain name.
    let own = names.iter().filter_map(|name| Some((name, stores.get(name)?)));
    let own = own.filter(|(_, store)| !store.shared && store.nodes.len() != 1);
    let at = |(name, store): (&String, &StorageDefinition)| {
        let has = |member: &&NodeName| *member != node && store.is_available_on(member);
        let one = |member: &NodeName| {
            (format!("{name}@{member}"), StorageDefinition { nodes: [member.clone()].into(), ..store.clone() })
        };
        online.iter().filter(has).map(one).collect::<Vec<_>>()
    };
    own.flat_map(at).collect()
}

/// Returns the deadline for the next read, when the remaining reads share the remaining time equally.
fn deadline_for_next_read(now: Instant, deadline: Instant, remaining_reads: usize) -> Instant {
    let each = deadline.saturating_duration_since(now) / u32::try_from(remaining_reads).unwrap_or(u32::MAX).max(1);
    now + each
}

/// Assigns each storage to the member on which its backups are listed, and also returns the storages that no member can
/// list. Shared storages are spread over the members in turn.
fn storages_by_member_and_unlistable<'a>(
    node: &'a NodeName,
    stores: &[(&'a str, &StorageDefinition)],
    online: &'a BTreeSet<NodeName>,
) -> (BTreeMap<&'a NodeName, Vec<&'a str>>, Vec<&'a str>) {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    let mut unlistable = Vec::new();
    let mut rotation = 0;
    for (name, store) in stores {
        match choose_member_to_read_storage(node, store, online, rotation) {
            Some(member) => groups.entry(member).or_default().push(*name),
            None => unlistable.push(*name),
        }
        rotation += usize::from(store.shared);
    }
    (groups, unlistable)
}

/// Chooses the member on which a storage is read. A shared storage is read on a member that stays in service, and a
/// local one on its own node. The members take turns, so that hanging storages cannot use up one member's limit of
/// concurrent calls.
fn choose_member_to_read_storage<'a>(
    node: &'a NodeName,
    store: &StorageDefinition,
    online: &'a BTreeSet<NodeName>,
    round_robin_index: usize,
) -> Option<&'a NodeName> {
    let has = |name: &&NodeName| store.is_available_on(name);
    if !store.shared {
        let owner = if store.nodes.len() == 1 { online.iter().find(has) } else { Some(node) };
        return owner.filter(has).filter(|owner| online.contains(*owner));
    }
    let staying: Vec<&NodeName> = online.iter().filter(has).filter(|name| *name != node).collect();
    match staying.len() {
        0 => Some(node).filter(has),
        n => Some(staying[round_robin_index % n]),
    }
}

pub(super) fn storage_definition_from_row(row: &wire::StorageConfigRow) -> StorageDefinition {
    let kind = row.kind.0.clone();
    let server = row.server_addresses();
    let shared = SHARED_STORAGE_TYPES.contains(&kind.as_str()) || row.shared == Some(wire::PerlBool(true));
    let base = match (kind.as_str(), &row.monhost, &server, &row.path) {
        ("rbd" | "cephfs", Some(monitors), _, _) => Some(format!("the Ceph of {}", monitors.0)),
        ("rbd" | "cephfs", None, _, _) => Some("this cluster's Ceph".to_owned()),
        (_, _, Some(server), _) => Some(format!("the server {server}")),
        (_, _, _, Some(path)) if shared => Some(format!("the path {}", path.0)),
        _ => None,
    };
    let nodes = row.nodes.iter().flat_map(|all| all.0.iter().map(|name| NodeName::from(&**name)));
    let pool = row.pool.as_ref().filter(|_| kind == "zfspool").map(|pool| pool.0.clone());
    let content = row.content_types().collect();
    let key = row.encryption_key.as_ref().map(|key| key.0.clone());
    let on_storage =
        row.base.as_deref().map(|volume| pitlane_model::observed::storage_name_of_volume(volume).to_owned());
    let ceph = super::layout::ceph_storage_from_row(row);
    StorageDefinition {
        kind,
        shared,
        nodes: nodes.collect(),
        server,
        base,
        backups: Seen::NotAsked,
        origin: Default::default(),
        datastore: datastore_from_row(row),
        notes_templates: BTreeSet::new(),
        backup_jobs: None,
        content,
        path: row.path.as_ref().map(|path| path.0.clone()),
        pool,
        key,
        on_storage,
        ceph,
    }
}

#[cfg(test)]
mod tests;
