//! Whether a migration would copy a guest's disks onto a failing disk or pool. Proxmox deletes the source afterwards.
//!
//! Proxmox does not say which disks are under a storage. So every failing disk or pool of the node counts, unless it is
//! known to carry something else.

use std::collections::BTreeSet;

use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartCounter, PartHealth, PartReading};
use pitlane_model::observed::{GuestDetail, StorageDefinition, storage_name_of_volume};
use pitlane_model::wait::Wait;

use crate::rules::disks::find_faulty_disk;
use crate::view::{DecisionView, LastReading, Reading, find_disk_serial, is_same_part_name, last_monitor_readings};

/// # Errors
/// The faults are not observed.
pub(super) fn find_fault_under_copied_disks<'v>(
    detail: &GuestDetail,
    node: &NodeName,
    leaving: &NodeName,
    view: &'v DecisionView,
) -> Result<Option<&'v FaultKey>, Wait> {
    let volumes = detail.volumes_to_copy_with_bytes();
    let storages: BTreeSet<&str> = volumes.map(|(volume, _)| storage_name_of_volume(volume)).collect();
    if storages.is_empty() {
        return Ok(None);
    }

    let survey = view.node_survey(leaving).if_known("any pool may carry the storage");
    let stores = survey.and_then(|survey| survey.stores.last_known("any pool may carry the storage"));
    let endangers_disks = |fault: &&Fault| {
        if has_alarm_class(fault, PartClass::ZfsPool) {
            let pool = &fault.key.component;
            return storages.iter().any(|name| may_lie_on_pool(stores.and_then(|stores| stores.get(*name)), pool));
        }
        let is_disk = fault.key.class == PartClass::Disk.alarm_class() || has_alarm_class(fault, PartClass::Disk);
        is_disk && !is_disk_of_osds(&fault.key, view) && !is_only_worn(&fault.key, view)
    };
    let mut faults = view.firing_faults()?.filter(|fault| fault.key.node == *node);
    Ok(faults.find(endangers_disks).map(|fault| &fault.key))
}

fn has_alarm_class(fault: &Fault, class: PartClass) -> bool {
    fault.episodes.iter().any(|episode| episode.labels.get("alarm_class") == Some(class.alarm_class()))
}

fn may_lie_on_pool(store: Option<&StorageDefinition>, pool: &str) -> bool {
    match store.map(|store| (store.kind.as_str(), &store.pool)) {
        Some(("lvm" | "lvmthin", _)) => false,
        // An alert may name no pool.
        Some(("zfspool", Some(dataset))) => pool.is_empty() || dataset.split('/').next() == Some(pool),
        _ => true,
    }
}

fn is_disk_of_osds(fault: &FaultKey, view: &DecisionView) -> bool {
    OsdId::from_daemon_name(&fault.component).is_some()
        || list_readings(fault, view).any(|disk| !disk.osds.is_empty())
        || find_faulty_disk(fault, view).is_known_and("the disk may carry a storage", |_| true)
}

/// SSDs of one batch wear out together, and keep their data meanwhile.
fn is_only_worn(fault: &FaultKey, view: &DecisionView) -> bool {
    let life_left_min = u64::from(view.rules.monitor.disks.life_left_percent);
    let is_worn = |disk: &PartReading| {
        disk.counters.get(&PartCounter::LifeLeftPercent).is_some_and(|left| *left <= life_left_min)
    };
    let has_errors = |disk: &PartReading| {
        let mut errors = disk.counters.iter().filter(|(counter, _)| **counter != PartCounter::LifeLeftPercent);
        disk.health == PartHealth::Critical || errors.any(|(_, count)| *count > 0)
    };
    list_readings(fault, view).any(is_worn) && !list_readings(fault, view).any(has_errors)
}

/// What the monitor's sources have read of the fault's disk.
fn list_readings<'a>(fault: &'a FaultKey, view: &DecisionView<'a>) -> impl Iterator<Item = &'a PartReading> {
    let seen = view.seen;
    let serial = find_disk_serial(fault, None, seen);
    let readings =
        MonitorSource::ALL.into_iter().flat_map(move |source| last_monitor_readings(seen, &fault.node, source));
    readings.filter(move |part| {
        let is_meant = is_same_part_name(&part.name, &fault.component) || serial.is_some_and(|it| part.name == it);
        part.class == PartClass::Disk && is_meant
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pool_carries_every_storage_that_is_not_known_to_lie_elsewhere() {
        for (kind, dataset, pool, may_lie_on_it) in [
            ("zfspool", Some("tank"), "tank", true),
            ("zfspool", Some("rpool/data"), "rpool", true),
            ("zfspool", Some("tank2"), "tank", false),
            ("zfspool", Some("tank"), "", true),
            ("lvmthin", None, "tank", false),
            ("dir", None, "rpool", true),
        ] {
            let backups = pitlane_model::seen::Seen::<Vec<u8>>::NotAsked;
            let store = json!({"kind": kind, "shared": false, "nodes": [], "backups": backups, "pool": dataset});
            let store: StorageDefinition = serde_json::from_value(store).expect("a storage");
            assert_eq!(may_lie_on_pool(Some(&store), pool), may_lie_on_it, "{kind} {dataset:?} on {pool}");
        }
        assert!(may_lie_on_pool(None, "tank"));
    }
}
