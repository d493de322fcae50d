//! Maps the component that an alert names to a disk and its OSDs. Exporters name a disk `sdb`, `/dev/sdb`, `nvme1` or
//! by its serial number, Ceph's own alerts name the daemon, and a BMC names the bay.
//!
//! The match must be exact: if two disks fit, neither is taken, and a disk without an OSD is reported as such.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::{MonitorSource, PartReading};
use pitlane_model::observed::{HardwarePart, PartInventory, PartKind};
use pitlane_model::seen::Seen;
use pitlane_model::wait::{AccessWait, CephWait, DiskWait, ReadingSource, Wait};

use super::disk_osds::NodeOsds;
use crate::view::{DecisionView, find_disk_serial, has_vanished, is_same_part_name, last_monitor_readings};

/// How old the parts list may be. It is read once a minute, and disks keep their names while the machine runs.
const INVENTORY_AGE_MAX: Duration = Duration::from_secs(150);

/// An identified disk and the OSDs on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OsdDisk {
    /// The OSDs whose data, database or log is on the disk; there is at least one.
    pub osds: BTreeSet<OsdId>,
    /// For the technician: name, model, serial, as far as they are known.
    pub text: String,
    /// The serial number in `text`.
    pub serial: Option<String>,
    /// The running system does not list the disk; the monitor remembers it.
    pub has_vanished: bool,
}

/// The disk that the fault is about.
///
/// # Errors
/// The disk is not observed or cannot be identified, it has no OSD, or its OSD belongs to another host.
pub(crate) fn find_faulty_disk(key: &FaultKey, view: &DecisionView) -> Result<OsdDisk, Wait> {
    match OsdId::from_daemon_name(&key.component) {
        Some(osd) => find_disk_by_osd(key, osd, view),
        None => find_disk_by_name(key, view),
    }
}

/// Checks that every OSD of the disk is up and in, because a disk that has died completely raises no alerts either.
///
/// # Errors
/// Ceph is not observed, or some of the OSDs are down.
pub(crate) fn check_osds_up(disk: &OsdDisk, view: &DecisionView) -> Result<(), Wait> {
    let ceph = view.ceph_status()?;
    let is_up_and_in = |id: &&OsdId| ceph.osds.get(id).is_some_and(|osd| osd.up && osd.r#in);
    let down: Vec<OsdId> = disk.osds.iter().filter(|id| !is_up_and_in(id)).copied().collect();
    if down.is_empty() { Ok(()) } else { Err(CephWait::OsdsDown { osds: down }.into()) }
}

pub(super) fn listed_parts<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<&'a PartInventory, Wait> {
    let listed = match view.seen.inventory.get(node) {
        Some(lists) => &lists.proxmox,
        None => &Seen::NotAsked,
    };
    let cannot_see = |why| Wait::Access(AccessWait::CannotSee { source: ReadingSource::Inventory, why });
    listed.fresh_value(view.now, INVENTORY_AGE_MAX).map_err(cannot_see)
}

/// Finds the disk in the running system's parts list.
fn find_disk_by_name(key: &FaultKey, view: &DecisionView) -> Result<OsdDisk, Wait> {
    let parts = listed_parts(&key.node, view)?;

    let (serial, part) = match find_disk_known_only_by_wwn(key, parts, view)? {
        Some(known) => match parts.parts.iter().find(|(_, part)| part.identity.wwn == known.identity.wwn) {
            Some((slot, part)) => (slot.slot.as_str(), part),
            None => return find_unlisted_disk(key, |disk| disk.name == known.name, parts, view),
        },
        None => match find_listed_disk_by_name_or_serial(key, parts, view) {
            Some(found) => found,
            None => {
                let serial = known_serial(key, view);
                return find_unlisted_disk(key, |disk| has_unique_serial(disk, serial), parts, view);
            }
        },
    };

    if part.identity.is_ambiguous {
        return Err(disks_alike_wait(key));
    }
    let osds = NodeOsds::from_view(&key.node, view)?.find_on_listed_disk(key, part, parts)?;
    check_osds_on_node(key, &osds, view)?;

    let text = describe_listed_disk(key, serial, part);
    Ok(OsdDisk { osds, text, serial: part.serial.clone(), has_vanished: false })
}

fn find_listed_disk_by_name_or_serial<'a>(
    key: &FaultKey,
    parts: &'a PartInventory,
    view: &DecisionView,
) -> Option<(&'a str, &'a HardwarePart)> {
    if let Some(found) = find_disk_slot_and_part(parts, &key.component) {
        return Some(found);
    }

    let serial = known_serial(key, view)?;
    let mut disks = parts.parts.iter().filter(|(slot, _)| slot.kind == PartKind::Disk);
    let (slot, part) = disks.find(|(slot, _)| is_same_part_name(&slot.slot, serial))?;
    Some((slot.slot.as_str(), part))
}

fn known_serial<'a>(key: &FaultKey, view: &DecisionView<'a>) -> Option<&'a str> {
    let case = view.state.cases.iter().find(|case| case.node == key.node);
    find_disk_serial(key, case, view.seen)
}

fn has_unique_serial(disk: &PartReading, serial: Option<&str>) -> bool {
    serial.is_some() && disk.serial.as_deref() == serial && !disk.identity.has_shared_serial
}

fn describe_listed_disk(key: &FaultKey, serial: &str, part: &HardwarePart) -> String {
    let path = part.path.as_deref().unwrap_or(&key.component);
    let number = match (&part.serial, &part.identity.wwn) {
        (None, Some(wwn)) => format!("WWN {wwn}"),
        _ => format!("serial {serial}"),
    };
    if part.model.is_empty() { format!("{path} ({number})") } else { format!("{path} ({}, {number})", part.model) }
}

/// The monitor's disk that the fault names, if only its WWN identifies it: its serial number is shared or missing.
fn find_disk_known_only_by_wwn<'a>(
    key: &FaultKey,
    parts: &PartInventory,
    view: &DecisionView<'a>,
) -> Result<Option<&'a PartReading>, Wait> {
    if let Some(disk) = find_disk_with_shared_serial(key, view)? {
        return Ok(Some(disk));
    }

    let monitored = last_monitor_readings(view.seen, &key.node, MonitorSource::DiskList);
    let named = monitored.iter().find(|disk| disk.name == key.component && disk.identity.wwn.is_some());
    let Some(disk) = named else { return Ok(None) };

    let lacks_serial = disk.serial.is_none()
        || parts.parts.values().any(|part| part.serial.is_none() && part.identity.wwn == disk.identity.wwn);
    Ok(lacks_serial.then_some(disk))
}

/// The monitor's disk that the fault names, if it shares its serial number with another.
///
/// # Errors
/// It has no WWN, or the fault names only the shared serial number.
fn find_disk_with_shared_serial<'a>(key: &FaultKey, view: &DecisionView<'a>) -> Result<Option<&'a PartReading>, Wait> {
    let disks = last_monitor_readings(view.seen, &key.node, MonitorSource::DiskList);
    let is_shared = |serial: &str| disks.iter().filter(|disk| disk.serial.as_deref() == Some(serial)).count() > 1;
    let mut twins =
        disks.iter().filter(|disk| disk.identity.has_shared_serial || disk.serial.as_deref().is_some_and(is_shared));
    match twins.clone().find(|disk| disk.name == key.component) {
        Some(disk) if disk.identity.wwn.is_some() && !disk.identity.is_ambiguous => Ok(Some(disk)),
        Some(_) => Err(disks_alike_wait(key)),
        None if twins.any(|disk| disk.serial.as_ref() == Some(&key.component)) => Err(disks_alike_wait(key)),
        None => Ok(None),
    }
}

fn disks_alike_wait(key: &FaultKey) -> Wait {
    DiskWait::DisksAlike { node: key.node.clone(), disk: key.component.clone() }.into()
}

/// Finds a disk that has dropped off its bus, among those that the monitor remembers.
fn find_unlisted_disk(
    key: &FaultKey,
    is_meant: impl Fn(&PartReading) -> bool,
    listed: &PartInventory,
    view: &DecisionView,
) -> Result<OsdDisk, Wait> {
    let remembered = |source| last_monitor_readings(view.seen, &key.node, source).iter();
    // The fault names a ZFS pool, not a disk.
    if remembered(MonitorSource::ZfsPools).any(|pool| pool.name == key.component) {
        return Err(DiskWait::NoOsdOn { node: key.node.clone(), disk: key.component.clone() }.into());
    }

    let disk = remembered(MonitorSource::DiskList)
        .find(|disk| has_vanished(disk) && is_meant(disk))
        // An OSD id is used again, so it may belong to a healthy disk by now.
        .filter(|disk| listed.parts.values().all(|part| part.osds.is_disjoint(&disk.osds)))
        .ok_or_else(|| DiskWait::DiskUnknown { node: key.node.clone(), disk: key.component.clone() })?;
    let osds = NodeOsds::from_view(&key.node, view)?.find_on_vanished_disk(disk, listed);
    check_osds_on_node(key, &osds, view)?;

    let known = [
        disk.model.clone(),
        disk.serial.as_ref().map(|serial| format!("serial {serial}")),
        (disk.identity.has_shared_serial || disk.serial.is_none())
            .then(|| format!("WWN {}", disk.identity.wwn.as_deref().unwrap_or("unknown"))),
        disk.device.as_ref().map(|path| format!("last seen as {path}")),
    ];
    let text = format!("the missing disk ({})", known.into_iter().flatten().collect::<Vec<_>>().join(", "));
    Ok(OsdDisk { osds, text, serial: disk.serial.clone(), has_vanished: true })
}

/// Checks that the disk has OSDs, and with Ceph that each belongs to this node's host.
fn check_osds_on_node(key: &FaultKey, osds: &BTreeSet<OsdId>, view: &DecisionView) -> Result<(), Wait> {
    if osds.is_empty() {
        return Err(DiskWait::NoOsdOn { node: key.node.clone(), disk: key.component.clone() }.into());
    }
    osds.iter().try_for_each(|osd| check_osd_on_node(key, *osd, view))
}

/// Finds a disk by path, name or serial number, or by its controller, which is how some exporters name an NVMe drive.
fn find_disk_slot_and_part<'a>(parts: &'a PartInventory, name: &str) -> Option<(&'a str, &'a HardwarePart)> {
    if let Some((key, part)) = parts.find_disk(name) {
        return Some((&key.slot, part));
    }
    let controller = name.strip_prefix("/dev/").unwrap_or(name);
    let digits = controller.strip_prefix("nvme").filter(|rest| !rest.is_empty())?;
    if !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let namespace = format!("/dev/{controller}n");
    let mut of_it = parts.parts.iter().filter(|(key, part)| {
        key.kind == PartKind::Disk && part.path.as_deref().is_some_and(|path| path.starts_with(&namespace))
    });
    match (of_it.next(), of_it.next()) {
        (Some((key, part)), None) => Some((&key.slot, part)),
        _ => None,
    }
}

/// Finds the disk with the OSD's data. Ceph knows the OSD's host and devices even if the disk has become unreadable.
fn find_disk_by_osd(key: &FaultKey, osd: OsdId, view: &DecisionView) -> Result<OsdDisk, Wait> {
    check_osd_on_node(key, osd, view)?;
    let node_osds = NodeOsds::from_view(&key.node, view)?;

    let mut osds = BTreeSet::new();
    match listed_parts(&key.node, view) {
        Ok(listed) => {
            for disk in listed.parts.values().filter(|part| part.osds.contains(&osd)) {
                osds.extend(node_osds.find_on_listed_disk(key, disk, listed)?);
            }
        }
        Err(wait) if !node_osds.has_all_devices() => return Err(wait),
        // If unknown, Ceph's word is enough: it has the disks of every OSD.
        Err(_) => {}
    }
    if osds.is_empty() {
        osds = node_osds.find_on_data_disk_of(osd);
    }
    check_osds_on_node(key, &osds, view)?;

    Ok(OsdDisk { osds, text: format!("the disk of OSD {osd}"), serial: None, has_vanished: false })
}

fn check_osd_on_node(key: &FaultKey, osd: OsdId, view: &DecisionView) -> Result<(), Wait> {
    let unknown = || Wait::Disk(DiskWait::DiskUnknown { node: key.node.clone(), disk: key.component.clone() });
    let host = view.crush_host(&key.node)?.ok_or_else(unknown)?;
    let osd_row = view.ceph_status()?.osds.get(&osd).ok_or_else(unknown)?;
    if &osd_row.host != host {
        return Err(DiskWait::DiskElsewhere { osd, host: osd_row.host.clone() }.into());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use pitlane_model::monitor::reading::PartHealth;
    use pitlane_model::observed::{CephView, NodeInventories, Osd, PartKey};
    use pitlane_model::rules::{CephSetup, Rules};
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{
        self, NOW, disk_with_shared_serial, observed_cluster, secs_after_noon, set_monitor_readings, test_rules,
    };

    #[test]
    fn a_shared_serial_number_never_leads_to_the_disk_that_is_left() {
        let at = secs_after_noon(NOW);
        let mut survivor =
            HardwarePart { serial: Some("SAME".into()), osds: [OsdId(1)].into(), ..HardwarePart::default() };
        survivor.identity.wwn = Some("b".to_owned());
        let parts = [(PartKey::new(PartKind::Disk, "SAME"), survivor)].into();
        let proxmox = Seen::known(PartInventory { parts, ..PartInventory::default() }, at);
        let mut seen = observed_cluster();
        seen.inventory.insert("pve2".into(), NodeInventories { asked_at: at, proxmox, bmc: Seen::NotAsked });
        let gone = PartReading {
            health: PartHealth::Critical,
            osds: BTreeSet::new(),
            ..fixture::disk_with_shared_serial("a", 0)
        };
        let disks = vec![gone, disk_with_shared_serial("b", 1)];
        set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, disks);
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let find = |name: &str| {
            find_faulty_disk(&FaultKey { node: "pve2".into(), class: "disk".into(), component: name.into() }, &view)
        };
        assert!(matches!(find("SAME (WWN a)"), Err(Wait::Disk(DiskWait::NoOsdOn { .. }))));
        assert!(matches!(find("SAME"), Err(Wait::Disk(DiskWait::DisksAlike { .. }))));
    }

    #[test]
    fn a_disk_without_a_serial_number_leads_to_its_osd_by_its_wwn() {
        let at = secs_after_noon(NOW);
        let mut ceph = CephView {
            quorum: ["a".into()].into(),
            monitors: ["a".into()].into(),
            hosts: [("pve2".into(), "pve2".into())].into(),
            ..CephView::default()
        };
        let mut listed = PartInventory::default();
        for (device, wwn, osd) in [("/dev/sda", "a", OsdId(1)), ("/dev/sdb", "b", OsdId(2))] {
            let mut disk = HardwarePart { path: Some(device.into()), osds: [osd].into(), ..HardwarePart::default() };
            disk.identity.wwn = Some(wwn.to_owned());
            listed.parts.insert(PartKey::new(PartKind::Disk, device), disk);
            ceph.osds.insert(
                osd,
                Osd { host: "pve2".into(), up: true, r#in: true, version: None, class: None, up_from: None },
            );
        }
        let mut seen = observed_cluster();
        seen.ceph = Seen::known(ceph, at);
        let proxmox = Seen::known(listed, at);
        seen.inventory.insert("pve2".into(), NodeInventories { asked_at: at, proxmox, bmc: Seen::NotAsked });
        // The alert has kept the name of a device that is another disk's.
        let mut faulty = PartReading { serial: None, ..fixture::disk_reading("sda", "/dev/sdb", PartHealth::Unknown) };
        faulty.identity.wwn = Some("b".to_owned());
        set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, vec![faulty]);
        let state = StoredState::default();
        let rules = Rules { ceph: CephSetup::Hyperconverged, ..fixture::test_rules() };
        let key = FaultKey { node: "pve2".into(), class: "disk".into(), component: "sda".into() };
        let disk = find_faulty_disk(&key, &DecisionView::new(&state, &seen, &rules)).expect("it is identified");
        assert_eq!(disk.osds, BTreeSet::from([OsdId(2)]));
        assert_eq!(disk.text, "/dev/sdb (WWN b)");
    }
}
