//! Recognizes a part under the names that different sources give it: `FAN3` and `Fan 3`, or a disk's serial number, its
//! device path, its OSD and its bay.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::disk_identity::is_same_disk_serial;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{PartInventory, PartKind, PartSource};

use super::reading::LastReading;

/// Makes spellings such as `PS1 Status` and `ps1_status` compare equal. `Fan 1-1` and `Fan 11` stay different.
pub(crate) fn normalize_part_name(name: &str) -> String {
    let mut normalized = String::with_capacity(name.len());
    for word in name.split(|c: char| !c.is_alphanumeric()) {
        if normalized.ends_with(|c: char| c.is_ascii_digit()) && word.starts_with(|c: char| c.is_ascii_digit()) {
            normalized.push('.');
        }
        normalized.extend(word.chars().map(|c| c.to_ascii_lowercase()));
    }
    normalized
}

pub(crate) fn is_same_part_name(first: &str, second: &str) -> bool {
    normalize_part_name(first) == normalize_part_name(second)
}

/// Whether two keys differ at most in how they spell the part.
pub(crate) fn is_same_fault(first: &FaultKey, second: &FaultKey) -> bool {
    first.node == second.node && first.class == second.class && is_same_part_name(&first.component, &second.component)
}

/// The monitor's classes that a policy's class refers to. `None` for a class that a site has named itself.
pub(crate) fn monitor_classes_of(fault_class: &str) -> Option<&'static [PartClass]> {
    Some(match fault_class {
        "fan" => &[PartClass::Fan],
        "psu" | "power" => &[PartClass::PowerSupply],
        "temperature" => &[PartClass::Temperature],
        "ecc" | "ecc-correctable" | "memory" => &[PartClass::Memory],
        "storage-controller" => &[PartClass::StorageController],
        "disk" | "raid" | "zfs" => &[PartClass::Disk, PartClass::ZfsPool],
        "nic" | "cpu" => &[],
        _ => return None,
    })
}

/// The parts that one source of the monitor listed last, however long ago.
pub(crate) fn last_monitor_readings<'a>(
    seen: &'a Observed,
    node: &NodeName,
    source: MonitorSource,
) -> &'a [PartReading] {
    let status = seen.hardware.get(node).and_then(|hardware| hardware.sources.get(&source));
    status.map_or(&[], |status| &status.readings.parts)
}

/// Whether the fault names a disk or bay that the monitor reads through the BMC.
pub(crate) fn is_disk_monitored_by_bmc(fault: &FaultKey, seen: &Observed) -> bool {
    [MonitorSource::BmcSummary, MonitorSource::BmcDetails]
        .into_iter()
        .flat_map(|source| last_monitor_readings(seen, &fault.node, source))
        .any(|part| part.class == PartClass::Disk && is_same_part_name(&part.name, &fault.component))
}

/// Whether an entry of [`MonitorSource::DiskList`] is a disk that has dropped out of Proxmox's list.
pub(crate) fn has_vanished(listed_disk: &PartReading) -> bool {
    matches!(listed_disk.health, PartHealth::Critical | PartHealth::Absent)
}

/// The serial number of the disk that a fault names. `None` if no list has such a disk, or if two disks fit.
///
/// Paths, OSD ids and bays pass on to other disks. So a fault that `case` already has is looked up in the lists from
/// before the work first, and any other fault in the current lists.
pub(crate) fn find_disk_serial<'a>(fault: &FaultKey, case: Option<&'a Case>, seen: &'a Observed) -> Option<&'a str> {
    if monitor_classes_of(&fault.class).is_some_and(|classes| !classes.contains(&PartClass::Disk)) {
        return None;
    }

    let current = current_disk_lists(&fault.node, seen);
    let earlier = earlier_disk_lists(&fault.node, case, seen);
    let lists: Vec<Vec<DiskNames>> = if case.is_some_and(|case| case.faults.contains(fault)) {
        earlier.into_iter().chain(current).collect()
    } else {
        current.into_iter().chain(earlier).collect()
    };

    // The first list that has the name decides, even if two of its disks fit.
    let name = &fault.component;
    let list = lists.iter().find(|list| list.iter().any(|disk| disk.has_name(name)))?;
    let serials: BTreeSet<&str> = list.iter().filter(|disk| disk.has_name(name)).map(|disk| disk.serial).collect();
    let serial = only_item(serials.into_iter())?;

    // A BMC may report another form of the number, and the callers search Proxmox's lists.
    let of_proxmox = lists.iter().flatten().filter(|disk| disk.path.is_some());
    let forms: BTreeSet<&str> =
        of_proxmox.map(|disk| disk.serial).filter(|form| is_same_disk_serial(form, serial)).collect();
    Some(only_item(forms.into_iter()).unwrap_or(serial))
}

/// The lists of the disks that the node has, in the order in which they are searched.
fn current_disk_lists<'a>(node: &NodeName, seen: &'a Observed) -> [Vec<DiskNames<'a>>; 4] {
    let listed = monitored_disks(seen, node, MonitorSource::DiskList).filter(|disk| !has_vanished(disk));
    let bays = monitored_disks(seen, node, MonitorSource::BmcDetails);
    [
        listed.filter_map(DiskNames::from_reading).collect(),
        DiskNames::from_inventory(last_inventory(seen, node, PartSource::Proxmox)),
        bays.filter_map(DiskNames::from_reading).collect(),
        DiskNames::from_inventory(last_inventory(seen, node, PartSource::Bmc)),
    ]
}

/// The lists of the disks that the node had, in the order in which they are searched.
fn earlier_disk_lists<'a>(node: &NodeName, case: Option<&'a Case>, seen: &'a Observed) -> [Vec<DiskNames<'a>>; 3] {
    let vanished = monitored_disks(seen, node, MonitorSource::DiskList).filter(|disk| has_vanished(disk));
    [
        DiskNames::from_inventory(case.and_then(|case| baseline_inventory(case, PartSource::Proxmox))),
        DiskNames::from_inventory(case.and_then(|case| baseline_inventory(case, PartSource::Bmc))),
        vanished.filter_map(DiskNames::from_reading).collect(),
    ]
}

fn monitored_disks<'a>(
    seen: &'a Observed,
    node: &NodeName,
    source: MonitorSource,
) -> impl Iterator<Item = &'a PartReading> {
    last_monitor_readings(seen, node, source).iter().filter(|part| part.class == PartClass::Disk)
}

fn last_inventory<'a>(seen: &'a Observed, node: &NodeName, source: PartSource) -> Option<&'a PartInventory> {
    seen.inventory.get(node)?.for_source(source).last_known("the other lists are searched")
}

pub(crate) fn baseline_inventory(case: &Case, source: PartSource) -> Option<&PartInventory> {
    case.parts.baseline.get(&source).map(|baseline| &baseline.inventory)
}

/// The names of one disk in one list.
struct DiskNames<'a> {
    /// For a disk that has only a WWN, its name in Proxmox's list.
    serial: &'a str,
    slot: &'a str,
    path: Option<&'a str>,
    osds: &'a BTreeSet<OsdId>,
}

impl<'a> DiskNames<'a> {
    fn from_reading(disk: &'a PartReading) -> Option<Self> {
        if disk.identity.has_shared_serial {
            return None;
        }
        let is_named_by_wwn = disk.device.is_some() && disk.identity.wwn.is_some();
        let serial = disk.serial.as_deref().or(is_named_by_wwn.then_some(disk.name.as_str()))?;
        Some(Self { serial, slot: &disk.name, path: disk.device.as_deref(), osds: &disk.osds })
    }

    fn from_inventory(inventory: Option<&'a PartInventory>) -> Vec<Self> {
        let parts = inventory.into_iter().flat_map(|inventory| &inventory.parts);
        let disks = parts
            .filter(|(key, disk)| key.kind == PartKind::Disk && !disk.identity.has_shared_serial)
            .filter_map(|(key, disk)| {
                Some(Self {
                    serial: disk.serial.as_deref().or(disk.identity.wwn.is_some().then_some(key.slot.as_str()))?,
                    slot: &key.slot,
                    path: disk.path.as_deref(),
                    osds: &disk.osds,
                })
            });
        disks.collect()
    }

    fn has_name(&self, name: &str) -> bool {
        let device = self.path.map(|path| path.strip_prefix("/dev/").unwrap_or(path));
        // Some exporters name an NVMe drive by its controller: `nvme1` for `nvme1n1`.
        let is_controller = |device: &str| {
            name.starts_with("nvme") && device.strip_prefix(name).is_some_and(|rest| rest.starts_with('n'))
        };
        !name.is_empty()
            && (is_same_part_name(self.serial, name)
                || is_same_part_name(self.slot, name)
                || device.is_some_and(|device| device == name || is_controller(device))
                || OsdId::from_daemon_name(name).is_some_and(|osd| self.osds.contains(&osd)))
    }
}

pub(crate) fn only_item<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{disk_reading, observed_cluster, set_monitor_readings};

    #[test]
    fn a_bay_leads_to_the_serial_number_as_proxmox_reports_it() {
        let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "Bay 2".into() };
        for (listed, expected) in [("WD-WCC4N7", "WD-WCC4N7"), ("WD-WCC4N8", "WCC4N7")] {
            let mut seen = observed_cluster();
            let disk = disk_reading(listed, "/dev/sdb", PartHealth::Unknown);
            set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, vec![disk]);
            let mut drive = PartReading::new(PartClass::Disk, "Bay 2", PartHealth::Warning, "");
            drive.serial = Some("WCC4N7".into());
            set_monitor_readings(&mut seen, MonitorSource::BmcDetails, 0, vec![drive]);
            assert_eq!(find_disk_serial(&fault, None, &seen), Some(expected));
        }
    }

    #[test]
    fn spelling_is_ignored_but_the_boundary_between_numbers_is_not() {
        for (first, second, is_same) in [
            ("FAN3", "Fan 3", true),
            ("PS1 Status", "ps1_status", true),
            ("Fan 1-1", "FAN1_1", true),
            ("Fan 1-1", "Fan 11", false),
            ("FAN3", "FAN3A", false),
        ] {
            assert_eq!(is_same_part_name(first, second), is_same, "{first}, {second}");
        }
    }
}
