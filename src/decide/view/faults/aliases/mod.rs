//! Joins the faults that several sources report about one part under different names.
//!
//! The joined fault keeps one of the reported keys, so a stored key always is the name that an alert gave. The case
//! remembers the other names, because what connects them (a device path, an OSD) is gone once the disk is replaced.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::observation::Observed;

use super::has_own_alert;
use crate::view::part_names::{find_disk_serial, normalize_part_name};

/// For each fault that is another name of a part, the fault that stands for that part.
pub(crate) type FaultAliases = BTreeMap<FaultKey, FaultKey>;

/// Finds the aliases among `faults`, which are sorted by key.
///
/// Faults that only Alertmanager reports are not joined: its exporters are expected to agree on a name.
pub(super) fn find_aliases(faults: &[Fault], open_cases: &[Case], seen: &Observed) -> FaultAliases {
    let remembered = open_cases.iter().flat_map(Case::fault_aliases);
    let mut aliases: FaultAliases = remembered.map(|(alias, fault)| (alias.clone(), fault.clone())).collect();

    for of_class in faults.chunk_by(|a, b| a.key.node == b.key.node && a.key.class == b.key.class) {
        // An "own" alert comes from the built-in monitor or the plain webhook.
        let Some(own) = of_class.iter().find(|fault| has_own_alert(fault)) else { continue };
        let case = open_cases.iter().find(|case| case.node == own.key.node);
        let identify =
            |key: &FaultKey| normalize_part_name(find_disk_serial(key, case, seen).unwrap_or(&key.component));

        let mut by_part: BTreeMap<String, Vec<&Fault>> = BTreeMap::new();
        for fault in of_class {
            by_part.entry(identify(&fault.key)).or_default().push(fault);
        }

        for (part, same) in by_part.iter().filter(|(_, same)| same.iter().any(|fault| has_own_alert(fault))) {
            let mut in_case = case.iter().flat_map(|case| &case.faults).filter(|key| key.class == own.key.class);
            let Some(main) = in_case.find(|key| identify(key) == *part).or_else(|| first_reported(same)) else {
                continue;
            };
            let main = aliases.get(main).unwrap_or(main).clone();
            // A fault that the case already has keeps its key, because its work order and its steps name it.
            let is_alias = |key: &&FaultKey| **key != main && case.is_none_or(|case| !case.faults.contains(*key));
            for key in same.iter().map(|fault| &fault.key).filter(is_alias) {
                aliases.entry(key.clone()).or_insert_with(|| main.clone());
            }
        }
    }
    aliases
}

/// Moves the episodes of each alias to the fault that it stands for. The result is sorted by key.
pub(super) fn join_aliases(faults: Vec<Fault>, aliases: &FaultAliases) -> Vec<Fault> {
    if aliases.is_empty() {
        return faults;
    }
    let (others, mains): (Vec<_>, Vec<_>) = faults.into_iter().partition(|fault| aliases.contains_key(&fault.key));
    let mut joined: BTreeMap<FaultKey, Fault> = mains.into_iter().map(|fault| (fault.key.clone(), fault)).collect();
    for Fault { key, policy, episodes, .. } in others {
        let key = aliases.get(&key).cloned().unwrap_or(key);
        let main = joined.entry(key.clone()).or_insert_with(|| Fault {
            key,
            policy,
            episodes: Vec::new(),
            place: Default::default(),
        });
        main.episodes.extend(episodes);
        main.episodes.sort_by_key(|episode| episode.starts_at);
    }
    joined.into_values().collect()
}

fn first_reported<'a>(faults: &[&'a Fault]) -> Option<&'a FaultKey> {
    let first = faults.iter().min_by_key(|fault| fault.episodes.iter().map(|episode| episode.received_at).min());
    first.map(|fault| &fault.key)
}
