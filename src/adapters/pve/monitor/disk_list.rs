//! Names the disks in Proxmox's list, and picks those that are the node's own hardware.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::disk_identity::{is_placeholder_wwn, normalize_wwn};
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::disk::DiskProperties;
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading};
use pitlane_model::part_identity::PartIdentity;
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;

use crate::pve::wire::{DiskRow, PerlString};

/// The most disks in one node's list: several full enclosures, each disk with two paths.
const DISKS_MAX: usize = 1024;
/// What Proxmox writes for a value that it does not know.
const UNKNOWN_VALUES: [&str; 3] = ["unknown", "n/a", ""];
/// Parts of the model names of a BMC's virtual media.
const VIRTUAL_MEDIA_MODELS: [&str; 5] =
    ["virtual floppy", "virtual hdisk", "virtual cd", "virtual media", "lun 00 media"];
/// How `VENDOR MODEL` begins for the LUNs of storage arrays. Proxmox leaves out iSCSI, but not Fibre Channel.
const STORAGE_ARRAY_LUNS: [&str; 14] = [
    "3pardata ",
    "compelnt ",
    "dellemc me",
    "dellemc powerstore",
    "dgc ",
    "emc symmetrix",
    "fujitsu eternus",
    "hitachi open-",
    "hpe msa",
    "huawei xsg",
    "ibm 2145",
    "netapp lun",
    "nimble ",
    "pure flasharray",
];
/// How the model begins for namespaces of NVMe over Fabrics.
const FABRIC_MODELS: [&str; 6] =
    ["linux", "ceph bdev", "spdk bdev", "netapp ontap", "pure storage", "dellemc-powerstore"];

pub(in crate::pve) fn check_disk_count(node: &NodeName, rows: &[DiskRow]) -> Result<(), PortError> {
    if rows.len() > DISKS_MAX {
        return Err(PortError::BadResponse(format!("{node} lists {} disks; the limit is {DISKS_MAX}", rows.len())));
    }
    Ok(())
}

/// Returns one reading for each physical disk, under the name that the parts list gives it.
pub(super) fn disk_readings_from_rows(rows: &[DiskRow]) -> Vec<PartReading> {
    let mut disks: Vec<(&DiskRow, PartReading)> = Vec::new();
    for (name, row) in name_disks(rows).filter(|(_, row)| is_own_hardware(row)) {
        if let Some((_, disk)) = disks.iter_mut().find(|(other, _)| is_same_disk(row, other)) {
            disk.osds.extend(osds_on_disk(row));
            continue;
        }
        let reading = PartReading {
            model: known_text(row.model.as_ref()),
            serial: known_text(row.serial.as_ref()),
            identity: identify_disk(row, rows),
            device: Some(sanitize_name(&row.devpath)),
            osds: osds_on_disk(row),
            disk: DiskProperties {
                size_bytes: row.size.and_then(|size| size.0).map(|size| size as u64),
                is_solid_state: is_nvme(row) || row.kind.as_deref() == Some("ssd"),
                is_smart_off: false,
            },
            ..PartReading::new(PartClass::Disk, name, PartHealth::Unknown, "present")
        };
        disks.push((row, reading));
    }
    disks.into_iter().map(|(_, reading)| reading).collect()
}

/// Names each row by its serial number, because `/dev/sda` may be another disk after a reboot. A disk without one is
/// named by its WWN, or else `sda`. Disks that share one get their WWN or device added, and further paths to one disk
/// are numbered.
pub(in crate::pve) fn name_disks(rows: &[DiskRow]) -> impl Iterator<Item = (String, &DiskRow)> {
    let mut uses = BTreeMap::<String, usize>::new();
    rows.iter().map(move |row| {
        let identity = identify_disk(row, rows);
        let wwn_or_device = identity.wwn.map_or_else(|| device_name(row), |wwn| format!("WWN {wwn}"));
        let name = match known_text(row.serial.as_ref()) {
            Some(serial) if identity.has_shared_serial => format!("{serial} ({wwn_or_device})"),
            Some(serial) => serial,
            None => wwn_or_device,
        };
        let count = uses.entry(name.clone()).or_default();
        *count += 1;
        (number_name(name, *count), row)
    })
}

fn device_name(row: &DiskRow) -> String {
    sanitize_name(row.devpath.rsplit('/').next().unwrap_or_default())
}

pub(in crate::pve) fn number_name(name: String, number: usize) -> String {
    if number == 1 { name } else { format!("{name}#{number}") }
}

/// What tells the disk of `row` from those of the other `rows`.
pub(in crate::pve) fn identify_disk(row: &DiskRow, rows: &[DiskRow]) -> PartIdentity {
    let wwn = known_text(row.wwn.as_ref()).map(|wwn| normalize_wwn(&wwn));
    let mut identity = PartIdentity { wwn, ..PartIdentity::default() };
    let Some(serial) = known_text(row.serial.as_ref()) else {
        let is_shared = rows.iter().any(|other| other.devpath != row.devpath && other.wwn == row.wwn);
        if is_shared || !has_real_wwn(row) {
            return PartIdentity::default();
        }
        // Stored records and `monitor.ignore` may name the disk by its device.
        identity.numbered_name = Some(device_name(row));
        return identity;
    };
    let with_serial = || rows.iter().filter(|other| other.serial == row.serial);
    let twins = || with_serial().filter(|other| other.devpath != row.devpath && !is_same_disk(row, other));
    if twins().next().is_none() {
        return identity;
    }
    if twins().any(|twin| twin.wwn == row.wwn) {
        identity.wwn = None;
    }
    let number = 1 + with_serial().take_while(|other| other.devpath != row.devpath).count();
    identity.numbered_name = Some(number_name(serial, number));
    identity.has_shared_serial = true;
    identity.is_ambiguous = identity.wwn.is_none();
    identity
}

pub(in crate::pve) fn known_text(text: Option<&PerlString>) -> Option<String> {
    Some(sanitize_name(text?)).filter(|text| !UNKNOWN_VALUES.contains(&text.to_ascii_lowercase().as_str()))
}

pub(in crate::pve) fn osds_on_disk(row: &DiskRow) -> BTreeSet<OsdId> {
    let ids = row.osdid.iter().chain(row.osdids.iter().flatten());
    ids.filter_map(|id| u32::try_from(id.0).ok().map(OsdId)).collect()
}

/// Removable media and the LUNs of a storage array come and go without a fault in the node. Whatever holds an OSD
/// counts all the same.
pub(in crate::pve) fn is_own_hardware(row: &DiskRow) -> bool {
    // udev writes `_` for a space.
    let normalize = |text: Option<&PerlString>| known_text(text).unwrap_or_default().to_lowercase().replace('_', " ");
    let vendor = normalize(row.vendor.as_ref());
    let model = normalize(row.model.as_ref());
    let is_removable =
        row.kind.as_deref() == Some("usb") || VIRTUAL_MEDIA_MODELS.iter().any(|media| model.contains(media));
    // A disk's WWN begins with 5, and that of a logical volume with 6. Those of a RAID controller have a single path.
    let is_multipath_volume = row.wwn.as_deref().is_some_and(|wwn| wwn.starts_with("0x6")) && is_multipath_member(row);
    let product = format!("{vendor} {model}");
    let is_remote = is_multipath_volume
        || STORAGE_ARRAY_LUNS.iter().any(|lun| product.starts_with(lun))
        || (is_nvme(row) && FABRIC_MODELS.iter().any(|fabric| model.starts_with(fabric)));
    !(is_removable || is_remote) || !osds_on_disk(row).is_empty()
}

/// Whether two rows are paths to one disk, or namespaces of one NVMe drive. The serial number alone does not say so:
/// some controllers and enclosures report their own for every disk.
fn is_same_disk(row: &DiskRow, other: &DiskRow) -> bool {
    let is_known_and_equal = |a: Option<&PerlString>, b: Option<&PerlString>| a == b && known_text(a).is_some();
    is_known_and_equal(row.serial.as_ref(), other.serial.as_ref())
        && match (nvme_controller(row), nvme_controller(other)) {
            (Some(controller), Some(other_controller)) if controller == other_controller => true,
            // Paths to one disk cannot lead to different OSDs.
            _ if has_other_osds(row, other) => false,
            // A SATA disk has one port.
            _ if known_text(row.vendor.as_ref()).is_some_and(|vendor| vendor.trim() == "ATA")
                && !is_multipath_member(row) =>
            {
                false
            }
            _ => row.wwn == other.wwn && has_real_wwn(row) && row.size == other.size,
        }
}

fn has_real_wwn(row: &DiskRow) -> bool {
    known_text(row.wwn.as_ref()).is_some_and(|wwn| !is_placeholder_wwn(&normalize_wwn(&wwn)))
}

fn is_multipath_member(row: &DiskRow) -> bool {
    matches!(row.used.as_deref(), Some("mpath_member" | "Device Mapper"))
}

fn has_other_osds(row: &DiskRow, other: &DiskRow) -> bool {
    let own = osds_on_disk(row);
    let others = osds_on_disk(other);
    !own.is_empty() && !others.is_empty() && own.is_disjoint(&others)
}

fn is_nvme(row: &DiskRow) -> bool {
    nvme_controller(row).is_some()
}

/// Returns `0` for `/dev/nvme0n2`.
fn nvme_controller(row: &DiskRow) -> Option<&str> {
    row.devpath.strip_prefix("/dev/nvme")?.split('n').next()
}
