//! Keeps the lists of backups that the last verdicts have read. A drain reads them again seconds after its plan was
//! shown, and a list that is late then must not change that plan.

use std::collections::BTreeMap;
use std::sync::Mutex;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{NodeSurvey, StorageDefinition};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};

use crate::survey::REREAD_AFTER;

/// The storages with their lists, by the surveyed node and the storage's name.
#[derive(Default)]
pub(crate) struct RecentBackupLists(Mutex<BTreeMap<(NodeName, String), StorageDefinition>>);

impl RecentBackupLists {
    /// Keeps the lists that were read, and puts a recent one in the place of each that timed out.
    pub(crate) fn replace_late_lists(&self, surveys: &mut BTreeMap<NodeName, NodeSurvey>, now: Time) {
        let mut recent = self.0.lock_ignoring_poison();
        recent.retain(|_, storage| listed_at(storage).is_some_and(|at| age_at(now, at) < REREAD_AFTER));

        for (node, survey) in surveys {
            let Seen::Known { value: storages, .. } = &mut survey.stores else { continue };
            for (name, storage) in storages {
                let key = (node.clone(), name.clone());
                let kept = recent.get(&key);
                if matches!(storage.backups, Seen::Unknown { why: PortError::TooSlow(_) }) {
                    if let Some(kept) = kept {
                        storage.clone_from(kept);
                    }
                } else if listed_at(storage) > kept.and_then(listed_at) {
                    recent.insert(key, storage.clone());
                }
            }
        }
    }
}

fn listed_at(storage: &StorageDefinition) -> Option<Time> {
    match storage.backups {
        Seen::Known { at, .. } => Some(at),
        Seen::Unknown { .. } | Seen::NotAsked => None,
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::GuestBackup;

    use super::*;

    /// Passes a survey with this list through `recent` after so many seconds, and returns whether its list is known.
    fn is_known_after(recent: &RecentBackupLists, secs: i64, list: Result<Vec<GuestBackup>, PortError>) -> bool {
        let now = Time::from_second(secs).expect("a time");
        let backups = list.map_or_else(Seen::from, |list| Seen::known(list, now));
        let stores = Seen::known([("pbs".to_owned(), StorageDefinition { backups, ..Default::default() })].into(), now);
        let survey = NodeSurvey { asked_at: now, replicas: Seen::NotAsked, stores, machines: BTreeMap::new() };
        let mut surveys = BTreeMap::from([(NodeName::from("pve3"), survey)]);

        recent.replace_late_lists(&mut surveys, now);
        let storages = surveys.values().filter_map(|survey| survey.stores.last_value());
        storages.flat_map(BTreeMap::values).all(|storage| listed_at(storage).is_some())
    }

    #[test]
    fn only_a_late_list_is_replaced_and_only_by_a_recent_one() {
        let late = || Err(PortError::TooSlow("no answer within 3s".to_owned()));
        let recent = RecentBackupLists::default();
        assert!(!is_known_after(&recent, 0, late()));
        assert!(is_known_after(&recent, 10, Ok(Vec::new())));
        assert!(is_known_after(&recent, 15, late()));
        assert!(!is_known_after(&recent, 20, Err(PortError::Refused("no privilege".to_owned()))));
        assert!(!is_known_after(&recent, 310, late()));
    }
}
