//! Maps the component that an alert names to a disk and its OSDs. Exporters name a disk `sdb`, `/dev/sdb`, `nvme1` or
//! by its serial number, and Ceph's own alerts name the daemon.
//!
//! The match must be exact: if two disks fit, neither is taken, and a disk without an OSD is reported as such.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::fault::FaultKey;
use pitlane_model::ids::OsdId;
use pitlane_model::observed::{HardwarePart, PartInventory, PartKind};
use pitlane_model::seen::Seen;
use pitlane_model::wait::{ReadingSource, Wait};

use super::view::DecisionView;

/// How old the parts list may be. It is read once a minute, and disks keep their names while the machine runs.
const INVENTORY_AGE_MAX: Duration = Duration::from_secs(150);

/// An identified disk and the OSDs on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OsdDisk {
    /// The OSDs on the disk; there is at least one.
    pub osds: BTreeSet<OsdId>,
    /// For the technician: name, bay, model, serial, as far as they are known.
    pub text: String,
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
    if down.is_empty() { Ok(()) } else { Err(Wait::OsdsDown { osds: down }) }
}

/// Finds the disk in the running system's parts list, which says which OSDs are on which disk.
fn find_disk_by_name(key: &FaultKey, view: &DecisionView) -> Result<OsdDisk, Wait> {
    let unknown = || Wait::DiskUnknown { node: key.node.clone(), disk: key.component.clone() };
    let listed = match view.seen.inventory.get(&key.node) {
        Some(lists) => &lists.proxmox,
        None => &Seen::NotAsked,
    };
    let cannot_see = |why| Wait::CannotSee { source: ReadingSource::Inventory, why };
    let parts = listed.fresh_value(view.now, INVENTORY_AGE_MAX).map_err(cannot_see)?;
    let (serial, part) = find_disk_slot_and_part(parts, &key.component).ok_or_else(unknown)?;
    if part.osds.is_empty() {
        return Err(Wait::NoOsdOn { node: key.node.clone(), disk: key.component.clone() });
    }
    // Check with Ceph that each OSD belongs to this node's host.
    for osd in &part.osds {
        find_disk_by_osd(key, *osd, view)?;
    }
    let path = part.path.as_deref().unwrap_or(&key.component);
    let known = [part.model.clone(), format!("serial {serial}")];
    let known = known.into_iter().filter(|word| !word.is_empty());
    Ok(OsdDisk { osds: part.osds.clone(), text: format!("{path} ({})", known.collect::<Vec<_>>().join(", ")) })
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

/// Finds the disk by its OSD. Ceph knows the OSD's host even if the disk has become unreadable.
fn find_disk_by_osd(key: &FaultKey, osd: OsdId, view: &DecisionView) -> Result<OsdDisk, Wait> {
    let unknown = || Wait::DiskUnknown { node: key.node.clone(), disk: key.component.clone() };
    let host = view.crush_host(&key.node)?.ok_or_else(unknown)?;
    let osd_row = view.ceph_status()?.osds.get(&osd).ok_or_else(unknown)?;
    if &osd_row.host != host {
        return Err(Wait::DiskElsewhere { osd, host: osd_row.host.clone() });
    }
    Ok(OsdDisk { osds: [osd].into(), text: format!("the disk of OSD {osd}") })
}
