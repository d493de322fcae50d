//! Finds the disks that Ceph expects to fail, in the details of its health checks. A muted check counts as well: muting
//! does not repair the disk.
//!
//! `DEVICE_HEALTH_TOOMANY` names no disk. It concerns disks that `DEVICE_HEALTH` lists.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;

use crate::pve::wire::CephHealthResponse;

const WARNINGS_MAX: usize = 1024;
pub(in crate::pve) const DEVICE_CHECKS: [&str; 2] = ["DEVICE_HEALTH", "DEVICE_HEALTH_IN_USE"];
pub(in crate::pve) const MODULE_CHECKS: [&str; 2] = ["MGR_MODULE_DEPENDENCY", "MGR_MODULE_ERROR"];
pub(in crate::pve) const MODULE_FAILURE: &str = "Module 'devicehealth' ";

/// One line of a check's details.
#[derive(Debug, Default)]
pub(super) struct DeviceWarning {
    /// Ceph's id of the device, `VENDOR_MODEL_SERIAL`.
    device_id: Option<String>,
    pub host: Option<NodeName>,
    path: Option<String>,
    osds: BTreeSet<OsdId>,
    text: String,
}

/// # Errors
/// The details cannot be understood, or Ceph does not check its devices. Neither means that they are healthy.
pub(super) fn parse_device_warnings(response: &CephHealthResponse) -> Result<Vec<DeviceWarning>, PortError> {
    let checks = &response.health.checks;
    let mut warnings = Vec::new();
    for code in DEVICE_CHECKS {
        let Some(check) = checks.get(code) else { continue };
        if check.detail.is_empty() || check.detail.len() > WARNINGS_MAX {
            let count = check.detail.len();
            return Err(PortError::BadResponse(format!("Ceph's {code} names {count} devices; see ceph health detail")));
        }
        for line in &check.detail {
            let warning = parse_failing_device(&line.message).or_else(|| parse_osd_in_use(&line.message));
            let unknown = || format!("Ceph's {code} names no device in: {}", sanitize_name(&line.message));
            warnings.push(warning.ok_or_else(|| PortError::BadResponse(unknown()))?);
        }
    }
    let module_checks = MODULE_CHECKS.into_iter().filter_map(|code| checks.get(code));
    let mut module_failures = module_checks.flat_map(|check| &check.detail);
    if warnings.is_empty() && module_failures.any(|line| line.message.starts_with(MODULE_FAILURE)) {
        let why = "Ceph's manager module devicehealth has failed, so Ceph checks no device; see ceph health detail";
        return Err(PortError::Refused(why.to_owned()));
    }
    Ok(warnings)
}

/// Parses `ID (HOST:sdb,HOST:sdc); daemons osd.3,mon.a; life expectancy between TIME and TIME`.
fn parse_failing_device(line: &str) -> Option<DeviceWarning> {
    let (device, rest) = line.split_once("); daemons ")?;
    let (device_id, locations) = device.rsplit_once(" (")?;
    let location = locations.split(',').next().and_then(|location| location.split_once(':'));
    let daemons = rest.split(';').next().unwrap_or_default();
    let day = rest.rsplit_once(" and ").and_then(|(_, time)| time.get(..10)?.parse::<jiff::civil::Date>().ok());
    Some(DeviceWarning {
        device_id: Some(sanitize_name(device_id)),
        // A node's name is its host name without the domain.
        host: location.and_then(|(host, _)| host.split('.').next()).map(|host| NodeName::from(sanitize_name(host))),
        path: location.map(|(_, device)| sanitize_name(&format!("/dev/{device}"))),
        osds: daemons.split(',').filter_map(OsdId::from_daemon_name).collect(),
        text: format!("Ceph expects it to fail {}", day.map_or_else(|| "soon".to_owned(), |day| format!("by {day}"))),
    })
}

/// Parses `osd.3 is marked out but still has 12 PG(s)`.
fn parse_osd_in_use(line: &str) -> Option<DeviceWarning> {
    let osd = OsdId::from_daemon_name(line.split(' ').next()?)?;
    let text = "Ceph expects it to fail soon, and it still holds data".to_owned();
    Some(DeviceWarning { osds: [osd].into(), text, ..DeviceWarning::default() })
}

/// Gives each warning the name that its disk has in `listed_disks`, so that it is the same part as in SMART's readings.
pub(super) fn place_device_warnings(
    warnings: &[DeviceWarning],
    listed_disks: &BTreeMap<NodeName, Vec<PartReading>>,
) -> BTreeMap<NodeName, PartReadings> {
    let mut placed: BTreeMap<NodeName, PartReadings> = BTreeMap::new();
    for warning in warnings {
        let mut earlier = placed.values().flat_map(|readings| &readings.parts);
        if warning.device_id.is_none() && earlier.any(|disk| !disk.osds.is_disjoint(&warning.osds)) {
            continue;
        }
        let Some((node, mut disk)) = find_listed_disk(warning, listed_disks).or_else(|| unlisted_disk(warning)) else {
            continue;
        };
        // Ceph also names the OSDs that have only their database on the disk.
        disk.osds.extend(&warning.osds);
        let parts = &mut placed.entry(node).or_default().parts;
        if parts.iter().all(|part| part.name != disk.name) {
            parts.push(PartReading { health: PartHealth::Warning, text: warning.text.clone(), ..disk });
        }
    }
    placed
}

fn find_listed_disk(
    warning: &DeviceWarning,
    listed_disks: &BTreeMap<NodeName, Vec<PartReading>>,
) -> Option<(NodeName, PartReading)> {
    let nodes = listed_disks.iter().filter(|(node, _)| warning.host.as_ref().is_none_or(|host| host == *node));
    let disks = nodes.flat_map(|(node, disks)| disks.iter().map(move |disk| (node, disk)));
    let matching = disks.filter(|(_, disk)| match (&warning.device_id, &disk.serial) {
        (None, _) => !disk.osds.is_disjoint(&warning.osds),
        (Some(id), Some(serial)) => id.strip_suffix(serial.as_str()).is_some_and(|model| model.ends_with('_')),
        (Some(_), None) => warning.path.is_some() && disk.device == warning.path,
    });
    // The disk that Ceph means may be gone, and have left another one with its serial number.
    let matching = matching
        .filter(|(_, disk)| disk.osds.is_empty() || warning.osds.is_empty() || !disk.osds.is_disjoint(&warning.osds));
    // The path decides only between disks with the same serial number, because Ceph's may be from before a reboot.
    let (node, disk) =
        matching.min_by_key(|(_, disk)| (disk.osds.is_disjoint(&warning.osds), disk.device != warning.path))?;
    Some((node.clone(), disk.clone()))
}

/// A disk that Proxmox does not list. Its serial number is the end of Ceph's id.
fn unlisted_disk(warning: &DeviceWarning) -> Option<(NodeName, PartReading)> {
    let serial = warning.device_id.as_deref()?.rsplit('_').next()?;
    let disk = PartReading::new(PartClass::Disk, serial, PartHealth::Unknown, "");
    Some((warning.host.clone()?, PartReading { serial: Some(serial.to_owned()), ..disk }))
}
