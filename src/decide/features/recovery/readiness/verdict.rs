//! Builds the recovery cards of a verdict. A card says what would be left of a guest if its node or its storage were
//! lost now.
//!
//! The cards use the verdict's own readings, so they need no recovery catalog. If a catalog exists, it adds each
//! guest's history, and the lists of backups that a verdict would otherwise wait for.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, StorageDefinition};
use pitlane_model::recovery::{BackupCopy, GuestHistory, KnownGuest, LastBackup, RecoverabilityCard, RestoreTime};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::wait::{ReadingSource, Wait};

use super::catalog_lists::{CatalogBackupLists, has_current_backup_lists};
use crate::features::recovery::guest_identity::fill_history_and_match_stored_guest;
use crate::features::recovery::plan::{
    BackupOwner, BackupStores, LostResources, RestoreTestIndex, estimate_restore_time, find_backups_sharing_damage,
};
use crate::rules::cluster_needs::storage_names_served_by_node;
use crate::rules::replication::summarize_replica;
use crate::view::{DecisionView, LastReading, unread_source_wait};

/// Returns the cards of a node's guests, without templates.
///
/// # Errors
/// The backups have not been read yet, or the cluster cannot be observed.
pub(crate) fn guest_cards_for_verdict(node: &NodeName, view: &DecisionView) -> Result<Vec<RecoverabilityCard>, Wait> {
    let survey = view.node_survey(node)?;
    let cluster = view.cluster()?;
    let limits = &view.rules.limits.recovery;
    let privileges = view.fresh_value_or_wait(ReadingSource::Privileges, &view.seen.pve.privileges)?;

    let served = survey
        .stores
        .last_known("the card says that it could not be listed")
        .map(|stores| storage_names_served_by_node(node, stores, cluster, view))
        .unwrap_or_default();
    if survey.lacks_hidden_backups && !has_current_backup_lists(node, view.seen, view.rules) {
        return Err(unread_source_wait(ReadingSource::Survey));
    }
    let stored_lists = CatalogBackupLists::for_survey(node, survey, view.seen);
    let tests = &RestoreTestIndex::new(&view.state.trials);
    let catalog = view.seen.recovery_catalog.last_known("no backup is known to be unreadable");
    let read_failures = catalog.map(|catalog| &catalog.cluster.description_failures);

    let mut cards = Vec::new();
    for (id, guest) in cluster.guests_on(node).filter(|(_, guest)| !guest.template) {
        let detail = view.guest_detail(*id)?;
        let loss = LostResources { node: node.clone(), served: served.clone(), storages: detail.storages.clone() };
        let stored = stored_lists.as_ref().and_then(|lists| Some((lists, lists.backups_of_guest(*id)?)));
        let read_at = stored.as_ref().map_or(survey.stores.observed_at(), |(lists, _)| Some(lists.listed_at));
        let backup = match value_or_why_unknown(&survey.stores) {
            Ok(stores) => {
                let (stores, mut copies) =
                    stored.map_or((stores, Vec::new()), |(lists, copies)| (&lists.stores, copies));
                copies.extend(listed_backups(*id, stores));
                let stores = BackupStores { stores, privileges, limits, tests, read_failures, view };
                let owner = backup_owner(*id, guest, detail, view);
                let choice = stores.choose_backup(&owner, guest.pool.as_deref(), &copies, &loss, |_| None);
                stores.summarize_last_backup(*id, guest.pool.as_deref(), &choice, &loss, view.now)
            }
            Err(why) => {
                let unanswered = !matches!(survey.stores, Seen::Unknown { why: PortError::Refused(_) });
                LastBackup::Unseen { why, unanswered }
            }
        };

        let jobs = survey
            .replicas
            .last_known("the card says that it could not be listed")
            .into_iter()
            .flatten()
            .filter(|job| job.guest == *id);
        cards.push(RecoverabilityCard {
            guest: *id,
            name: guest.name.clone(),
            restore: guest_restore_time(&backup, detail, view),
            backup,
            read_at,
            replicas: jobs.map(|job| summarize_replica(job, node, survey.asked_at, view)).collect(),
            replicas_unseen: value_or_why_unknown(&survey.replicas).err(),
        });
    }
    Ok(cards)
}

fn value_or_why_unknown<T>(reading: &Seen<T>) -> Result<&T, String> {
    match reading {
        Seen::Known { value, .. } => Ok(value),
        Seen::Unknown { why } => Err(why.to_string()),
        Seen::NotAsked => Err("it was not read yet".to_owned()),
    }
}

fn listed_backups(guest: GuestId, stores: &BTreeMap<String, StorageDefinition>) -> Vec<BackupCopy> {
    let mut copies = Vec::new();
    for (name, store) in stores {
        let own = store
            .backups
            .last_known("the card says that it could not be listed")
            .into_iter()
            .flatten()
            .filter(|backup| backup.guest == guest);
        let sharing_damage = find_backups_sharing_damage(own.clone());
        copies.extend(own.map(|backup| BackupCopy {
            store: name.clone(),
            backup: backup.clone(),
            may_share_damage: sharing_damage.contains(&backup.volume),
        }));
    }
    copies
}

/// The facts about the guest against which its backups are checked. The guest may have been replaced since its recovery
/// info was read, so its current identity is compared with the stored one.
fn backup_owner(id: GuestId, listed_guest: &Guest, detail: &GuestDetail, view: &DecisionView) -> BackupOwner {
    let mut guest = KnownGuest {
        name: sanitize_name(&listed_guest.name),
        kind: listed_guest.kind,
        identity: detail.identity.clone(),
        created_at: None,
        history: GuestHistory::default(),
        disappeared_at: None,
    };
    let catalog = view.seen.recovery_catalog.last_known("the guest's present identity counts");
    if let Some(catalog) = catalog {
        fill_history_and_match_stored_guest(id, &mut guest, catalog, view.now);
    }
    let owner = BackupOwner::new(guest, detail.backup_bytes, !detail.devices.is_empty());
    match catalog.and_then(|catalog| catalog.guests.get(&id)) {
        Some(stored) => owner.with_descriptions(&stored.descriptions),
        None => owner,
    }
}

fn guest_restore_time(backup: &LastBackup, detail: &GuestDetail, view: &DecisionView) -> RestoreTime {
    let unknown = |basis: &str| RestoreTime { at_least: None, basis: basis.to_owned() };
    let found = match backup {
        LastBackup::Good { found } | LastBackup::Old { found } | LastBackup::Doubtful { found, .. } => found,
        LastBackup::Unseen { .. } => return unknown("its backups are not known"),
        _ => return unknown("there is no backup to restore from"),
    };
    let to = detail.storages.first().map_or("", String::as_str);
    estimate_restore_time(detail.backup_bytes.max(found.bytes), &found.store, to, view)
}
