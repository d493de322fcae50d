//! Interprets Proxmox's rendering of `zpool status`.

use pitlane_model::monitor::pool::{MemberState, PoolMember, split_partition};
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading};
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_list;

use crate::pve::wire::{PerlStat, ZfsDeviceRow, ZfsPoolRow, ZfsPoolStatusResponse};

/// The states of a device that does not work as it should. Proxmox also puts other words in the place of the state, so
/// the good states cannot be listed instead.
const FAULTY_STATES: [&str; 5] = ["DEGRADED", "FAULTED", "OFFLINE", "REMOVED", "UNAVAIL"];
const DISK_LINKS: &str = "/dev/disk/by-id/";
const WWN_LINK_PREFIXES: [&str; 3] = ["wwn-0x", "nvme-eui.", "scsi-3"];

/// A device that is faulty or has errors.
struct FaultyDevice<'a> {
    path: &'a str,
    is_leaf: bool,
    /// ZFS still reads from it. A last copy with too many errors becomes `DEGRADED` instead of `FAULTED`.
    is_working: bool,
    is_online: bool,
    description: String,
}

/// `disks` are the node's disks, among which the faulty member is looked up.
pub(super) fn pool_reading_from_status(
    name: &str,
    status: &ZfsPoolStatusResponse,
    disks: &[PartReading],
) -> PartReading {
    let mut faulty = Vec::new();
    for device in status.children.iter().flatten() {
        collect_faulty_devices(device, &mut faulty);
    }
    faulty.sort_by_key(|device| (device.is_working, device.is_online));
    // Such as `2 data errors, use '-v' for a list`.
    let data_errors = status.errors.as_deref().filter(|errors| errors.starts_with(|c: char| c.is_ascii_digit()));
    let data_errors = data_errors.and_then(|errors| errors.split(',').next());
    let details: Vec<&str> =
        data_errors.into_iter().chain(faulty.iter().map(|device| device.description.as_str())).collect();
    let health = match health_of_state(&status.state) {
        PartHealth::Good if !details.is_empty() => PartHealth::Warning,
        health => health,
    };
    let is_rebuilding =
        status.scan.as_deref().is_some_and(|scan| scan.starts_with("resilver") && scan.contains("in progress"));
    let state = format!("{}{}", &*status.state, if is_rebuilding { ", resilver in progress" } else { "" });
    let text = if details.is_empty() { state } else { format!("{state}: {}", details.join("; ")) };
    let member = faulty.iter().find(|device| device.is_leaf);
    // A resilver may be reading the last copy from a member that works.
    let replaceable = member.filter(|device| !(is_rebuilding && device.is_working));
    PartReading {
        device: member.map(|device| sanitize_name(device.path)),
        serial: replaceable.and_then(|device| find_serial_in_path(device.path, disks)),
        is_rebuilding,
        members: status.children.iter().flatten().flat_map(|device| list_members(device, None, disks)).collect(),
        ..PartReading::new(PartClass::ZfsPool, sanitize_name(name), health, sanitize_name(&text))
    }
}

/// The reading of a pool whose status is not known. After a `failure`, `ONLINE` is not good enough: the error counters
/// may be what raised its alert.
pub(super) fn pool_reading_from_row(row: &ZfsPoolRow, failure: Option<&PortError>) -> PartReading {
    let health = match health_of_state(&row.health) {
        PartHealth::Good if failure.is_some() => PartHealth::Unknown,
        health => health,
    };
    let why = failure.map_or("Proxmox does not accept the pool's name", PortError::message);
    let text = format!("{}; its devices cannot be read: {why}", &*row.health);
    PartReading::new(PartClass::ZfsPool, sanitize_name(&row.name), health, sanitize_name(&text))
}

fn health_of_state(state: &str) -> PartHealth {
    match state {
        "ONLINE" => PartHealth::Good,
        "DEGRADED" => PartHealth::Warning,
        "FAULTED" | "SUSPENDED" | "UNAVAIL" | "REMOVED" | "OFFLINE" => PartHealth::Critical,
        _ => PartHealth::Unknown,
    }
}

/// Names a mirror or the pool itself only if nothing below it explains its state or its errors. The JSON parser limits
/// the depth.
fn collect_faulty_devices<'a>(device: &'a ZfsDeviceRow, found: &mut Vec<FaultyDevice<'a>>) {
    let children = device.children.as_deref().unwrap_or_default();
    let found_before = found.len();
    for child in children {
        collect_faulty_devices(child, found);
    }
    if found.len() > found_before {
        return;
    }
    let path = path_of_device(device);
    let state = device.state.as_deref().filter(|state| FAULTY_STATES.contains(state));
    // The numbers are not shown, because Proxmox turns `1.2K` into 1.2.
    let counters = [("read", device.read), ("write", device.write), ("checksum", device.cksum)];
    let is_above_zero = |count: &Option<PerlStat>| count.and_then(|count| count.0).is_some_and(|count| count > 0.0);
    let errors: Vec<&str> = counters.iter().filter(|(_, count)| is_above_zero(count)).map(|(kind, _)| *kind).collect();
    let name = path.strip_prefix(DISK_LINKS).unwrap_or(path);
    let description = match (state, errors.is_empty()) {
        (None, true) => return,
        (None, false) => format!("{name} has {} errors", format_list(errors)),
        (Some(state), true) => format!("{name} is {state}"),
        (Some(state), false) => format!("{name} is {state} with {} errors", format_list(errors)),
    };
    let is_working = matches!(state, None | Some("DEGRADED"));
    found.push(FaultyDevice {
        path,
        is_leaf: children.is_empty(),
        is_working,
        is_online: state.is_none(),
        description,
    });
}

/// A device that is gone is listed by its GUID, with `was PATH` behind it.
fn path_of_device(device: &ZfsDeviceRow) -> &str {
    device.msg.as_deref().and_then(|message| message.strip_prefix("was ")).unwrap_or(&device.name)
}

/// The leaves at and below `device` that are in a mirror or raidz. `group` is the one that contains `device`.
fn list_members(device: &ZfsDeviceRow, group: Option<&str>, disks: &[PartReading]) -> Vec<PoolMember> {
    let name: &str = &device.name;
    let children = device.children.as_deref().unwrap_or_default();
    if children.is_empty() {
        return Vec::from_iter(group.map(|group| member_from_leaf(device, group, disks)));
    }

    let group = if name.starts_with("mirror-") || name.starts_with("raidz") { group.or(Some(name)) } else { group };
    // A pool may have a name such as `raidz-pool`.
    let group = group.filter(|group| group.rsplit_once('-').is_some_and(|(_, number)| number.parse::<u32>().is_ok()));
    let mut members: Vec<_> = children.iter().flat_map(|child| list_members(child, group, disks)).collect();
    if group.is_some() && name.starts_with("replacing") {
        members.iter_mut().for_each(|member| member.state = MemberState::Replacing);
    }
    members
}

fn member_from_leaf(device: &ZfsDeviceRow, group: &str, disks: &[PartReading]) -> PoolMember {
    let mut faulty = Vec::new();
    collect_faulty_devices(device, &mut faulty);
    let state = match faulty.first() {
        None if device.state.as_deref() == Some("ONLINE") => MemberState::Sound,
        Some(faulty) if !faulty.is_working => MemberState::Unused,
        _ => MemberState::Failing,
    };

    let path = path_of_device(device);
    // While ZFS has a device open, its name in `/dev` cannot pass on to another disk.
    let is_open_disk =
        |disk: &&PartReading| state != MemberState::Unused && disk.device.as_deref() == Some(split_partition(path).0);
    let serial = find_serial_in_path(path, disks).or_else(|| disks.iter().find(is_open_disk)?.serial.clone());
    PoolMember {
        name: sanitize_name(&device.name),
        path: sanitize_name(path),
        group: sanitize_name(group),
        state,
        serial,
    }
}

/// Finds the disk that a path such as `/dev/disk/by-id/ata-MODEL_SERIAL-part3` names. `/dev/sdb3` is not resolved,
/// because the letter of a disk that is gone may belong to another one.
fn find_serial_in_path(path: &str, disks: &[PartReading]) -> Option<String> {
    let link = path.strip_prefix(DISK_LINKS)?;
    let link = link.rsplit_once("-part").map_or(link, |(disk, _)| disk);
    if let Some(wwn) = WWN_LINK_PREFIXES.iter().find_map(|prefix| link.strip_prefix(*prefix)) {
        // Of a WWN with 32 digits, Proxmox lists the first half as the WWN and the whole as the serial number.
        let has_wwn =
            |disk: &&PartReading| disk.identity.wwn.as_deref() == Some(wwn) || disk.serial.as_deref() == Some(wwn);
        return disks.iter().find(has_wwn)?.serial.clone();
    }
    // udev appends the namespace to the links of NVMe drives.
    let is_in_link =
        |serial: &&String| [format!("_{serial}"), format!("_{serial}_1")].iter().any(|end| link.ends_with(end));
    let listed = disks.iter().filter_map(|disk| disk.serial.as_ref()).find(is_in_link).cloned();
    listed.or_else(|| link.strip_prefix("ata-")?.rsplit_once('_').map(|(_, serial)| sanitize_name(serial)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_with_a_wwn_names_only_the_disk_that_has_it() {
        let disks = [("S1", "5000a1"), ("S2", "5000a2"), ("6000a3b4", "6000")].map(|(serial, wwn)| {
            let mut disk = PartReading::new(PartClass::Disk, serial, PartHealth::Unknown, "");
            disk.serial = Some(serial.into());
            disk.identity.wwn = Some(wwn.into());
            disk
        });
        for (link, serial) in [
            ("wwn-0x5000a2-part3", Some("S2")),
            ("nvme-eui.5000a1", Some("S1")),
            ("scsi-35000a2-part3", Some("S2")),
            ("scsi-36000a3b4", Some("6000a3b4")),
            ("wwn-0x5000a", None),
        ] {
            assert_eq!(find_serial_in_path(&format!("{DISK_LINKS}{link}"), &disks).as_deref(), serial, "{link}");
        }
    }

    #[test]
    fn the_members_of_recorded_pools_are_those_of_the_mirror() {
        use MemberState::{Failing, Sound, Unused};
        for (answer, states) in [
            (include_str!("../../../../tests/data/pve/disks/zfs-online.json"), &[Sound, Sound][..]),
            (include_str!("../../../../tests/data/pve/disks/zfs-checksum.json"), &[Sound, Failing]),
            (include_str!("../../../../tests/data/pve/disks/zfs-offline.json"), &[Sound, Unused]),
            (include_str!("../../../../tests/data/pve/disks/zfs-missing.json"), &[Sound, Unused]),
            (include_str!("../../../../tests/data/pve/disks/zfs-spare-in-use.json"), &[Sound, Unused, Sound]),
        ] {
            let status: ZfsPoolStatusResponse = serde_json::from_str(answer).expect("it is a status");
            let members = pool_reading_from_status("tank", &status, &[]).members;
            assert_eq!(members.iter().map(|member| member.state).collect::<Vec<_>>(), states, "{answer}");
            assert!(members.iter().all(|member| member.group == "mirror-0"), "{answer}");
            assert_eq!(members[1].path, "/srv/disk-b");
        }
    }

    #[test]
    fn the_last_copy_of_a_mirror_is_not_the_disk_to_replace() {
        for (first, second, scan, serial) in [
            ("DEGRADED", "FAULTED", "none requested", Some("D2")),
            ("DEGRADED", "ONLINE", "none requested", Some("D1")),
            ("DEGRADED", "ONLINE", "resilver in progress", None),
        ] {
            let children = [("D1", first), ("D2", second)].map(
                |(disk, state)| serde_json::json!({"name": format!("{DISK_LINKS}ata-SSD_{disk}"), "state": state}),
            );
            let answer = serde_json::json!({"state": "DEGRADED", "scan": scan, "children": children});
            let status: ZfsPoolStatusResponse = serde_json::from_str(&answer.to_string()).expect("it is a status");
            assert_eq!(pool_reading_from_status("rpool", &status, &[]).serial.as_deref(), serial, "{second}, {scan}");
        }
    }
}
