//! Finds the bay and the serial number of a fault's part. A wrong bay is worse than none, so if two parts fit, neither
//! is taken.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Phase};
use pitlane_model::disk_identity::is_same_disk_serial;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartReading};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{PartInventory, PartKind, PartSource};
use pitlane_model::part_place::{PartPlace, UnnamedPoolMember};
use pitlane_model::text::sanitize::sanitize_name;

use crate::view::{
    LastReading, baseline_inventory, find_disk_serial, has_vanished, is_same_part_name, last_monitor_readings,
    monitor_classes_of, only_item,
};

/// Stores the places of the case's faults. Once the work order is written, another serial number is the spare part's.
/// Only a pool's place always follows its worst member, because the disk named before may now hold the last copy.
pub(crate) fn record_part_places(case: &mut Case, seen: &Observed) {
    case.parts.places.retain(|fault, _| case.faults.contains(fault));
    for fault in case.faults.clone() {
        let found = find_part_place(&fault, Some(&*case), seen);
        let mut place = case.parts.place_of(&fault);
        // Only the work order's title needs a place that repeats the fault's name.
        let repeats_name = found.bay.is_none() && found.serial.as_ref() == Some(&fault.component);
        if repeats_name && place.is_empty() && matches!(case.phase, Phase::Confirming { .. }) {
            continue;
        }

        let is_corrected = found.serial.is_some() && case.owed.work_order.is_none();
        if is_pool_place_outdated(&fault, &place, &found, seen) {
            place = found;
            case.parts.places.remove(&fault);
            if case.owed.work_order.is_some() && !place.is_empty() {
                case.parts.moved_since_work_order.push((fault.clone(), place.clone()));
            }
        } else if found.serial == place.serial {
            let bays = place.bay.as_deref().zip(found.bay.as_deref());
            let has_moved = bays.is_some_and(|(old, new)| old != new);
            if found.bay.is_some() {
                place = found;
            }
            if has_moved && case.owed.work_order.is_some() {
                case.parts.moved_since_work_order.push((fault.clone(), place.clone()));
            }
        } else if place.is_empty() || is_corrected {
            place = found;
        }

        if !place.is_empty() {
            case.parts.places.insert(fault, place);
        }
    }
}

pub(crate) fn find_pool_reading<'a>(fault: &FaultKey, seen: &'a Observed) -> Option<&'a PartReading> {
    find_named_reading(fault, seen).filter(|part| part.class == PartClass::ZfsPool)
}

/// Whether the fault is a pool's, and `found` must replace the recorded `place`.
fn is_pool_place_outdated(fault: &FaultKey, place: &PartPlace, found: &PartPlace, seen: &Observed) -> bool {
    let Some(pool) = find_pool_reading(fault, seen) else { return false };
    if found.serial.is_some() {
        return found.serial != place.serial;
    }
    if place.serial.is_none() {
        return found != place;
    }
    let disks = last_monitor_readings(seen, &fault.node, MonitorSource::DiskList);
    let has_left = !disks.is_empty() && disks.iter().filter(|disk| disk.serial == place.serial).all(has_vanished);
    // The other member may have failed and returned between two polls, so that the resilver reads from this disk.
    if pool.is_rebuilding && !has_left {
        return true;
    }
    // The reading loses the serial number of a disk that has left, but the member's path may still identify it.
    let wwn = disks.iter().find(|disk| disk.serial == place.serial).and_then(|disk| disk.identity.wwn.as_deref());
    let Some(path) = &pool.device else { return false };
    !place.serial.as_deref().into_iter().chain(wwn).any(|name| path.contains(name))
}

/// The monitor keeps a reading of a part that has left, so that is found too. A pool has the place of its faulty disk.
pub(crate) fn find_part_place(fault: &FaultKey, case: Option<&Case>, seen: &Observed) -> PartPlace {
    let named = find_named_reading(fault, seen);
    let named_serial = named.and_then(|part| part.serial.as_deref());
    let serial = find_disk_serial(fault, case, seen).or(named_serial);
    let own_bay = named.filter(|_| named_serial == serial).and_then(|part| part.identity.bay.as_deref());
    let may_be_disk = named.is_none_or(|part| matches!(part.class, PartClass::Disk | PartClass::ZfsPool));
    let bay = match (own_bay, serial) {
        (None, Some(serial)) if may_be_disk => find_bay_of_disk(serial, &fault.node, case, seen),
        _ => own_bay,
    };
    let is_bay_unconfirmed = if own_bay.is_some() {
        named.is_some_and(|part| part.identity.is_bay_unconfirmed)
    } else {
        serial.zip(bay).is_some_and(|(serial, bay)| may_have_left_bay(serial, bay, &fault.node, case, seen))
    };
    let unnamed_member = if serial.is_none() { named.and_then(explain_unnamed_member) } else { None };
    PartPlace { bay: bay.map(sanitize_name), is_bay_unconfirmed, serial: serial.map(sanitize_name), unnamed_member }
}

fn explain_unnamed_member(part: &PartReading) -> Option<UnnamedPoolMember> {
    if part.class != PartClass::ZfsPool {
        None
    } else if part.is_rebuilding {
        Some(UnnamedPoolMember::Resilvering)
    } else {
        part.device.is_some().then_some(UnnamedPoolMember::Unidentified)
    }
}

fn find_named_reading<'a>(fault: &FaultKey, seen: &'a Observed) -> Option<&'a PartReading> {
    let classes = monitor_classes_of(&fault.class)?;
    let sources = [MonitorSource::BmcSummary, MonitorSource::BmcDetails, MonitorSource::ZfsPools];
    let readings = sources.into_iter().flat_map(|source| last_monitor_readings(seen, &fault.node, source));
    let named =
        readings.filter(|part| classes.contains(&part.class) && is_same_part_name(&part.name, &fault.component));
    only_item(named).filter(|part| !part.identity.is_ambiguous)
}

/// Only a BMC knows bays, and only the serial number connects its disks with those of Proxmox.
fn find_bay_of_disk<'a>(serial: &str, node: &NodeName, case: Option<&'a Case>, seen: &'a Observed) -> Option<&'a str> {
    let is_wanted = |other: Option<&str>| other.is_some_and(|other| is_same_disk_serial(other, serial));
    let is_the_disk = |part: &&PartReading| part.class == PartClass::Disk && is_wanted(part.serial.as_deref());
    // Several disks report this serial number, so it identifies no bay.
    if last_monitor_readings(seen, node, MonitorSource::DiskList).iter().filter(is_the_disk).count() > 1 {
        return None;
    }

    let monitored = last_monitor_readings(seen, node, MonitorSource::BmcDetails).iter().filter(is_the_disk);
    let monitored_bays: BTreeSet<&str> = monitored.filter_map(|disk| disk.identity.bay.as_deref()).collect();
    if !monitored_bays.is_empty() {
        return only_item(monitored_bays.into_iter());
    }

    // Without the monitor, a bay is named only if the case has recorded one for this disk.
    let recorded_bays = bays_recorded_in_case(serial, case?);
    if recorded_bays.is_empty() {
        return None;
    }

    // Only the parts list shows that the disk has changed bays since.
    let listed = seen.inventory.get(node).and_then(|lists| lists.bmc.last_known("the recorded bay stays"));
    let listed_bay = only_item(bays_in_inventory(serial, listed).into_iter());
    listed_bay.or_else(|| only_item(recorded_bays.into_iter()))
}

/// The disk's bays in the places of the case's faults or, failing that, its only bay in the case's baseline.
fn bays_recorded_in_case<'a>(serial: &str, case: &'a Case) -> BTreeSet<&'a str> {
    let places = case.parts.places.values();
    let of_disk = places.filter(|place| place.serial.as_deref().is_some_and(|own| is_same_disk_serial(own, serial)));
    let bays: BTreeSet<&str> = of_disk.filter_map(|place| place.bay.as_deref()).collect();
    if !bays.is_empty() {
        return bays;
    }

    let in_baseline = bays_in_inventory(serial, baseline_inventory(case, PartSource::Bmc));
    if in_baseline.len() == 1 { in_baseline } else { BTreeSet::new() }
}

fn bays_in_inventory<'a>(serial: &str, inventory: Option<&'a PartInventory>) -> BTreeSet<&'a str> {
    let disks = inventory.into_iter().flat_map(|list| &list.parts).filter(|(key, _)| key.kind == PartKind::Disk);
    let same = disks.filter(|(_, disk)| disk.serial.as_deref().is_some_and(|own| is_same_disk_serial(own, serial)));
    same.filter_map(|(_, disk)| disk.identity.bay.as_deref()).collect()
}

/// The case keeps the doubt while the monitor does not list the disk, as after a restart.
fn may_have_left_bay(serial: &str, bay: &str, node: &NodeName, case: Option<&Case>, seen: &Observed) -> bool {
    let is_wanted = |other_serial: Option<&str>, other_bay: Option<&str>| {
        other_bay == Some(bay) && other_serial.is_some_and(|other| is_same_disk_serial(other, serial))
    };
    let drives = last_monitor_readings(seen, node, MonitorSource::BmcDetails);
    if let Some(drive) = drives.iter().find(|one| is_wanted(one.serial.as_deref(), one.identity.bay.as_deref())) {
        return drive.identity.is_bay_unconfirmed;
    }
    let mut places = case.into_iter().flat_map(|case| case.parts.places.values());
    places.any(|place| place.is_bay_unconfirmed && is_wanted(place.serial.as_deref(), place.bay.as_deref()))
}

#[cfg(test)]
mod tests {
    use pitlane_model::monitor::reading::PartHealth;
    use pitlane_model::owed::WorkOrderDebt;

    use super::*;
    use crate::fixture::{case_in_phase, disk_reading, observed_cluster, secs_after_noon, set_monitor_readings};

    #[test]
    fn a_place_that_repeats_the_name_does_not_change_an_unconfirmed_case() {
        let since = secs_after_noon(0);
        let mut seen = observed_cluster();
        let disk = disk_reading("ZA1B2C3D", "/dev/sdb", PartHealth::Warning);
        set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, vec![disk]);
        for (name, phase, places) in [
            ("ZA1B2C3D", Phase::Confirming { since }, 0),
            ("sdb", Phase::Confirming { since }, 1),
            ("ZA1B2C3D", Phase::Stranded { since, cancelled: None }, 1),
        ] {
            let mut case = case_in_phase(phase);
            case.faults.insert(FaultKey { node: "pve2".into(), class: "disk".into(), component: name.into() });
            record_part_places(&mut case, &seen);
            assert_eq!(case.parts.places.len(), places, "{name}");
        }
    }

    fn pool_case_with_work_order() -> (Case, FaultKey) {
        let since = secs_after_noon(0);
        let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "rpool".into() };
        let mut case = case_in_phase(Phase::Stranded { since, cancelled: None });
        case.faults = [fault.clone()].into();
        case.owed.work_order = Some(WorkOrderDebt {
            since,
            round: 1,
            ticket: None,
            why: String::new(),
            warning: None,
            warned: 0,
            has_repair_failed: false,
            mentioned_faults: case.faults.clone(),
        });
        (case, fault)
    }

    #[test]
    fn a_resilver_withdraws_the_named_disk_unless_it_has_left() {
        const WITHDRAWN: &str = "rpool (resilvering, take no disk out)";
        for (listed, device, shown, corrections) in [
            (Some("D1"), Some("nvme-SSD_D1"), WITHDRAWN, 1),
            (Some("D1"), None, WITHDRAWN, 1),
            (None, None, WITHDRAWN, 1),
            (Some("D3"), None, "rpool (serial D1)", 0),
        ] {
            let (mut case, fault) = pool_case_with_work_order();
            case.parts.places.insert(fault.clone(), PartPlace { serial: Some("D1".into()), ..PartPlace::default() });
            let mut seen = observed_cluster();
            let disk = listed.map(|serial| disk_reading(serial, "/dev/sda", PartHealth::Unknown));
            set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, Vec::from_iter(disk));
            let mut pool = PartReading::new(PartClass::ZfsPool, "rpool", PartHealth::Warning, "DEGRADED");
            pool.device = device.map(str::to_owned);
            pool.is_rebuilding = true;
            set_monitor_readings(&mut seen, MonitorSource::ZfsPools, 0, vec![pool.clone()]);
            record_part_places(&mut case, &seen);
            record_part_places(&mut case, &seen);
            assert_eq!(case.parts.place_of(&fault).describe_part("rpool"), shown, "{listed:?}, {device:?}");
            assert_eq!(case.parts.moved_since_work_order.len(), corrections, "{listed:?}, {device:?}");

            pool.is_rebuilding = false;
            pool.device = Some("/dev/sda3".into());
            set_monitor_readings(&mut seen, MonitorSource::ZfsPools, 0, vec![pool]);
            record_part_places(&mut case, &seen);
            assert_eq!(case.parts.place_of(&fault).describe_part("rpool"), "rpool (bay unknown)");
        }
    }

    #[test]
    fn the_place_of_a_pool_follows_its_worst_member_after_the_work_order_is_written() {
        let (mut case, fault) = pool_case_with_work_order();
        let mut seen = observed_cluster();
        for (device, serial, named, corrections) in [
            (Some("nvme-SSD_D1"), Some("D1"), Some("D1"), 1),
            (Some("nvme-SSD_D2"), Some("D2"), Some("D2"), 2),
            (Some("nvme-SSD_D2"), None, Some("D2"), 2),
            (None, None, Some("D2"), 2),
            (Some("/dev/sdc3"), None, None, 3),
            (Some("/dev/sdc3"), None, None, 3),
        ] {
            let mut pool = PartReading::new(PartClass::ZfsPool, "rpool", PartHealth::Warning, "DEGRADED");
            pool.device = device.map(str::to_owned);
            pool.serial = serial.map(str::to_owned);
            set_monitor_readings(&mut seen, MonitorSource::ZfsPools, 0, vec![pool]);
            record_part_places(&mut case, &seen);
            assert_eq!(case.parts.place_of(&fault).serial.as_deref(), named, "{device:?}");
            assert_eq!(case.parts.moved_since_work_order.len(), corrections, "{device:?}");
        }
    }
}
