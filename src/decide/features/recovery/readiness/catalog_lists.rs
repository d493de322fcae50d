//! The lists of backups that a verdict takes from the recovery catalog. Through the helper, each list costs a node
//! seconds of processor time, and the service reads them all in the background anyway.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{NodeSurvey, PveTask, StorageDefinition, storage_name_of_volume};
use pitlane_model::recovery::{BackupCopy, RecoveryCatalog};
use pitlane_model::rules::{BackupRequired, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, is_within_last, time_before};

use crate::view::LastReading;

/// The catalog's lists are read every 15 minutes, and reading them may take several minutes more.
const LIST_MAX_AGE: Duration = Duration::from_secs(20 * 60);
/// A task's end is dated by its node's clock.
const CLOCK_SLACK: Duration = Duration::from_secs(5);

/// Whether the catalog has every list that the node's survey lacks, with all its guests and their latest backups.
pub fn has_current_backup_lists(node: &NodeName, observed: &Observed, rules: &Rules) -> bool {
    let Some(survey) = observed.surveys.get(node) else { return false };
    let hidden_lists = list_storages_with_hidden_backups(survey, observed);
    if hidden_lists.is_empty() {
        return true;
    }
    // A backup may have been deleted since, and here that decides the verdict.
    if rules.limits.recovery.required == BackupRequired::Yes {
        return false;
    }

    let lists = CatalogBackupLists::for_survey(node, survey, observed);
    let cluster = observed.pve.first.last_known("the backups are listed anew");
    let detail = observed.pve.nodes.get(node).and_then(|seen| seen.last_known("the backups are listed anew"));
    let (Some(lists), Some(cluster), Some(detail)) = (lists, cluster, detail) else { return false };

    let mut guests = cluster.guests_on(node).filter(|(_, guest)| !guest.template);
    hidden_lists.iter().all(|name| lists.names.values().any(|taken| taken == *name))
        && guests.all(|(id, _)| lists.backups_of_guest(*id).is_some())
        && !detail.tasks.iter().any(|task| may_have_added_backup(task, lists.listed_at))
}

fn may_have_added_backup(task: &PveTask, listed_at: Time) -> bool {
    task.kind == "vzdump" && task.ended.as_ref().is_none_or(|end| end.at >= time_before(listed_at, CLOCK_SLACK))
}

fn list_storages_with_hidden_backups<'a>(survey: &'a NodeSurvey, observed: &Observed) -> Vec<&'a String> {
    let stores = survey.stores.last_known("the card says that it could not be listed");
    let privileges = observed.pve.privileges.last_known("the verdict waits for them");
    let (Some(stores), Some(privileges), true) = (stores, privileges, survey.lacks_hidden_backups) else {
        return Vec::new();
    };

    let backup_stores = stores.iter().filter(|(_, store)| store.backups != Seen::NotAsked).map(|(name, _)| name);
    backup_stores.filter(|name| !privileges.may_list_all_backups(storage_name_of_volume(name))).collect()
}

/// The catalog's lists of those storages that a survey has not asked, or that were too slow for it.
pub(super) struct CatalogBackupLists<'a> {
    catalog: &'a RecoveryCatalog,
    /// The survey's name of each such storage, by its name in the catalog.
    names: BTreeMap<String, String>,
    /// All storages of the survey. Those from the catalog count as listed, but hold no backups here.
    pub stores: BTreeMap<String, StorageDefinition>,
    /// The time of the oldest list.
    pub listed_at: Time,
}

impl<'a> CatalogBackupLists<'a> {
    /// `None` if the catalog adds nothing to the survey.
    pub(super) fn for_survey(node: &NodeName, survey: &NodeSurvey, observed: &'a Observed) -> Option<Self> {
        let catalog = observed.recovery_catalog.last_known("the card says that it could not be listed")?;
        let surveyed = survey.stores.last_known("the card says that it could not be listed")?;
        let hidden_lists = list_storages_with_hidden_backups(survey, observed);

        let mut names = BTreeMap::new();
        let mut replaced = BTreeMap::new();
        for (name, store) in surveyed {
            let was_too_slow = matches!(store.backups, Seen::Unknown { why: PortError::TooSlow(_) });
            if !was_too_slow && !hidden_lists.contains(&name) {
                continue;
            }

            let catalog_name = name_in_catalog(name, store, node);
            let Some(stored) = catalog.cluster.stores.get(&catalog_name) else { continue };
            if stored.backups.observed_at().is_some_and(|at| is_within_last(observed.at, at, LIST_MAX_AGE)) {
                let mut listed = store.clone();
                listed.backups.clone_from(&stored.backups);
                listed.origin.clone_from(&stored.origin);
                replaced.insert(name.clone(), listed);
                names.insert(catalog_name, name.clone());
            }
        }

        let listed_at = replaced.values().filter_map(|store| store.backups.observed_at()).min()?;
        let stores = surveyed.clone().into_iter().chain(replaced).collect();
        Some(Self { catalog, names, stores, listed_at })
    }

    /// The guest's backups on these storages. `None` if the guest was not in the catalog when they were listed.
    pub(super) fn backups_of_guest(&self, id: GuestId) -> Option<Vec<BackupCopy>> {
        let guest = self.catalog.guests.get(&id).filter(|guest| guest.created_at <= self.catalog.cluster.read_at)?;
        let rename =
            |copy: &BackupCopy| Some(BackupCopy { store: self.names.get(&copy.store)?.clone(), ..copy.clone() });
        Some(guest.backups.iter().filter_map(rename).collect())
    }
}

/// A survey has the node's own local storage under its plain name, and the catalog as `NAME@NODE`.
fn name_in_catalog(name: &str, store: &StorageDefinition, node: &NodeName) -> String {
    if store.shared || store.nodes.len() == 1 { name.to_owned() } else { format!("{name}@{node}") }
}
