//! Converts Proxmox's responses to the model's details of one node or one guest, without any I/O.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::description::is_optional_service;
use pitlane_model::observed::{
    GuestDetail, GuestKind, GuestLiveState, GuestVitals, NodeDetail, PowerState, PveTask, ShutdownState, StorageStatus,
    TaskEnd,
};
use pitlane_model::time::Time;

use super::{
    bindings,
    views::{guest_id_from_vmid, is_flag_set, parse_power, time_from_secs},
    wire,
};

/// The responses of one node about itself.
pub(crate) struct NodeResponses {
    pub qemu: Vec<wire::GuestRow>,
    pub lxc: Vec<wire::GuestRow>,
    pub tasks: Vec<wire::TaskRow>,
    pub services: Option<Vec<wire::ServiceRow>>,
    pub time: wire::NodeTimeResponse,
    pub version: wire::VersionResponse,
}

/// Builds a node's details from its responses. `now` is pitlane's own time at the moment when the node's clock was
/// read.
pub(crate) fn node_detail(name: &NodeName, responses: &NodeResponses, now: Time) -> NodeDetail {
    let rows = responses.qemu.iter().chain(&responses.lxc);
    let live = rows.filter_map(|row| Some((guest_id_from_vmid(row.vmid)?, parse_power(Some(&row.status))))).collect();
    let clock_ahead = responses.time.time.0 - now.as_second();
    let tasks: Vec<PveTask> = responses
        .tasks
        .iter()
        .filter_map(|row| task_from_row(name, row))
        .map(|task| shift_task_to_own_clock(task, clock_ahead))
        .collect();
    // `stopall` runs at the start of every node shutdown, and otherwise only on an operator's request.
    let going_down = tasks.iter().any(|task| task.is_running() && task.kind == "stopall");
    NodeDetail {
        live,
        tasks,
        services: responses.services.as_ref().map(|rows| rows.iter().filter_map(service_name_and_is_running).collect()),
        clock_ahead,
        version: responses.version.version.0.clone(),
        maintained: if going_down { ShutdownState::ShuttingDown } else { ShutdownState::No },
    }
}

/// Converts a task's times from its node's clock to ours. An offset of a second or two is only the request's latency,
/// and is ignored.
fn shift_task_to_own_clock(mut task: PveTask, clock_ahead_secs: i64) -> PveTask {
    const SAME_CLOCK_SECS: i64 = 3;
    if clock_ahead_secs.abs() > SAME_CLOCK_SECS {
        let shift = jiff::SignedDuration::from_secs(clock_ahead_secs);
        let our_time = |at: Time| at.saturating_sub(shift).unwrap_or(at);
        task.started = our_time(task.started);
        if let Some(end) = &mut task.ended {
            end.at = our_time(end.at);
        }
    }
    task
}

/// Returns the service's name and whether it runs, or `None` if it is not installed, or optional and switched off.
fn service_name_and_is_running(row: &wire::ServiceRow) -> Option<(String, bool)> {
    if matches!(row.unit_state.as_deref(), Some("not-found" | "masked")) {
        return None;
    }
    if row.unit_state.as_deref() == Some("disabled") && !row.is_running() && is_optional_service(&row.service.0) {
        return None;
    }
    Some((row.service.0.clone(), row.is_running()))
}

/// Returns `None` for a row whose task ID or start time cannot be parsed.
pub(crate) fn task_from_row(member: &NodeName, row: &wire::TaskRow) -> Option<PveTask> {
    let name: super::ParsedUpid = row.upid.parse().ok()?;
    let started = Time::from_second(name.start_secs).ok()?;
    let ended = row
        .exit_status()
        .map(|status| TaskEnd { at: time_from_secs(row.endtime).unwrap_or(started), status: status.to_owned() });
    let node = row.node.as_ref().map_or_else(|| member.clone(), |node| NodeName::from(node.0.as_str()));
    let guest = name.id.parse().ok().map(GuestId);
    Some(PveTask { upid: Upid(row.upid.0.clone()), node, kind: name.kind, guest, started, ended })
}

/// Converts a guest's status to its live state. `row` is either the guest's own status response or its row in the
/// node's guest list. Using the list saves one call per guest.
pub(crate) fn live_state(kind: GuestKind, row: &wire::GuestRow) -> GuestLiveState {
    let owned = |text: &Option<wire::PerlString>| text.as_ref().map(|text| text.0.clone());
    GuestLiveState {
        power: match parse_power(Some(&row.status)) {
            PowerState::Unknown => parse_power(row.qmpstatus.as_deref()),
            known => known,
        },
        qemu: (kind == GuestKind::Qemu).then(|| owned(&row.qmpstatus)).flatten(),
        lock: owned(&row.lock),
        machine: owned(&row.running_machine),
        vitals: (kind == GuestKind::Lxc).then(|| read_vitals(row)),
    }
}

pub(crate) fn read_vitals(row: &wire::GuestRow) -> GuestVitals {
    let count = |stat: wire::PerlStat| stat.0.filter(|value| *value >= 0.0).map(|value| value as u64);
    GuestVitals {
        uptime_secs: count(row.uptime).unwrap_or(0),
        // QEMU has zero until the first report.
        heartbeat: row.ballooninfo.as_ref().and_then(|info| count(*info.get("last_update")?)).filter(|secs| *secs > 0),
        is_balloon_read: row.ballooninfo.is_some(),
        received_bytes: count(row.netin),
        sent_bytes: count(row.netout),
        written_bytes: count(row.diskwrite),
    }
}

/// Collects the facts that decide whether a guest can migrate. `preconditions` is `None` if the Proxmox version or a
/// lock prevented reading them; then only the configuration is used.
pub fn guest_detail(
    kind: GuestKind,
    live: Option<GuestLiveState>,
    config: &wire::RawGuestConfig,
    preconditions: Option<&wire::PreconditionsResponse>,
    storages: &BTreeMap<String, StorageStatus>,
) -> GuestDetail {
    let bindings_of_guest = bindings::find_guest_bindings(kind, config, storages);
    let setup = super::setup::parse_guest_setup(kind, config);
    let running = live.as_ref().and_then(|live| live.machine.clone());
    let mut detail = GuestDetail {
        live,
        onboot: config.is_option_enabled("onboot"),
        local_disks: bindings_of_guest.local_disks,
        local_cdrom: bindings_of_guest.local_cdrom,
        storages: bindings_of_guest.storages,
        macs: bindings_of_guest.macs,
        addresses: setup.ip_addresses().map(str::to_owned).collect(),
        cdrom_drive: bindings_of_guest.cdrom_drive,
        unreplicated: bindings_of_guest.unreplicated,
        hookscript: bindings_of_guest.hookscript,
        bridges: bindings_of_guest.bridges,
        backup_bytes: setup.backup_bytes(),
        identity: setup.identity,
        requirements: setup.requirements,
        tags: setup.tags,
        customer: setup.customer,
        ..GuestDetail::default()
    };
    detail.requirements.machine = running.or(detail.requirements.machine.take());
    let mut devices: BTreeSet<String> = bindings_of_guest.devices;
    if let Some(preconditions) = preconditions {
        add_preconditions(&mut detail, &mut devices, preconditions);
    }
    // Proxmox's migration preconditions do not list a container's disks. So if the container has a snapshot, assume
    // that it includes all local disks.
    if let (GuestKind::Lxc, Some(parent)) = (kind, config.get("parent")) {
        let mounts = detail.local_disks.keys().map(|volume| (volume.clone(), [parent.to_owned()].into()));
        detail.snapshots = mounts.collect();
    }
    if kind == GuestKind::Lxc {
        detail.add_unused_local_volumes(storages);
    }
    detail.devices = devices.into_iter().collect();
    detail
}

fn add_preconditions(
    detail: &mut GuestDetail,
    devices: &mut BTreeSet<String>,
    preconditions: &wire::PreconditionsResponse,
) {
    super::requirements::record_nodes_lacking_mappings(&mut detail.requirements, preconditions);
    devices.extend(preconditions.local_resources.iter().map(|device| device.0.clone()));
    // A mapped device that supports live migration does not tie the guest to its node. Proxmox reports separately for
    // each target node whether it has the device.
    for (key, mapped) in preconditions.mapped_resource_info.iter() {
        if mapped.live_migration == Some(wire::PerlBool(true)) {
            devices.remove(key);
        }
    }
    for disk in &preconditions.local_disks {
        let volume = &disk.volid.0;
        if is_flag_set(disk.is_cloudinit) || is_flag_set(disk.cdrom) && bindings::is_cloudinit_drive(volume) {
            continue;
        }
        let snapshots: BTreeSet<String> = disk.referenced_in_snapshot.keys().cloned().collect();
        // Do not record snapshots for a volume with saved RAM. A migration copies such a volume even if a snapshot
        // refers to it.
        if !snapshots.is_empty() && !is_flag_set(disk.is_vmstate) {
            detail.snapshots.insert(volume.clone(), snapshots);
        }
        if is_flag_set(disk.cdrom) {
            detail.local_cdrom.get_or_insert_with(|| volume.clone());
            continue;
        }
        if disk.replicate == Some(wire::PerlBool(false)) {
            detail.unreplicated.insert(volume.clone());
        }
        // The size stays 0, which means unknown, only if the configuration has none either.
        let size = detail.local_disks.entry(volume.clone()).or_default();
        if let Some(listed) = disk.size.and_then(|size| u64::try_from(size.0).ok()).filter(|size| *size > 0) {
            *size = listed;
        }
    }
    for (node, obstacles) in preconditions.not_allowed_nodes.iter() {
        // HA's blocks hold only for a migration by hand, now. Its rules say where it moves the guest in maintenance.
        let obstacles = wire::RawTargetObstacles { blocking_ha_resources: Vec::new(), ..obstacles.clone() };
        if !obstacles.is_empty() {
            detail.refused.insert(NodeName::from(node.as_str()), describe_migration_obstacles(&obstacles));
        }
    }
}

pub(crate) fn describe_migration_obstacles(obstacles: &wire::RawTargetObstacles) -> String {
    let storages = obstacles.unavailable_storages.0.iter().map(|name| format!("storage {name} is not available there"));
    let devices = obstacles.unavailable_resources.0.iter().map(|name| format!("device {name} is not mapped there"));
    let guests = obstacles.blocking_ha_resources.iter().map(|resource| {
        let cause = resource.cause.as_deref().unwrap_or("HA");
        format!("{} forbids it ({cause})", &*resource.sid)
    });
    let unknown = obstacles.unknown_obstacles().map(|name| format!("Proxmox rules it out ({name})"));
    storages.chain(devices).chain(unknown).chain(guests).collect::<Vec<_>>().join(", ")
}

impl NodeResponses {
    /// Returns the state of every guest that the node lists.
    pub(crate) fn live_states(&self) -> BTreeMap<GuestId, GuestLiveState> {
        let of = |kind, rows: &[wire::GuestRow]| -> Vec<(GuestId, GuestLiveState)> {
            rows.iter().filter_map(|row| Some((guest_id_from_vmid(row.vmid)?, live_state(kind, row)))).collect()
        };
        of(GuestKind::Qemu, &self.qemu).into_iter().chain(of(GuestKind::Lxc, &self.lxc)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_unused_local_volume_of_a_container_is_copied() {
        let config = serde_json::from_str(r#"{"unused0":"tank:subvol-1-disk-1"}"#).expect("a configuration");
        for shared in [false, true] {
            let storages = [("tank".to_owned(), StorageStatus { shared, free: None, inactive: false })].into();
            let detail = guest_detail(GuestKind::Lxc, None, &config, None, &storages);
            assert_eq!(detail.local_disks.is_empty(), shared);
        }
    }

    #[test]
    fn an_unknown_obstacle_rules_its_node_out() {
        let config = serde_json::from_str("{}").expect("a configuration");
        let listed = r#"{"not_allowed_nodes":{"pve2":{"missing-bridges":["vmbr7"]},"pve3":{"missing-bridges":[]},
            "pve4":{"wrong-arch":1},"pve5":{}}}"#;
        let listed = serde_json::from_str(listed).expect("a response");
        let refused = guest_detail(GuestKind::Qemu, None, &config, Some(&listed), &BTreeMap::new()).refused;
        assert_eq!(refused.keys().map(NodeName::as_str).collect::<Vec<_>>(), ["pve2", "pve4"]);
        assert!(refused[&NodeName::from("pve2")].contains("missing-bridges"), "{refused:?}");
    }

    #[test]
    fn a_disk_that_is_listed_without_a_size_keeps_the_configured_one() {
        let config = serde_json::from_str(r#"{"scsi0":"tank:vm-1-disk-0,size=8G"}"#).expect("a configuration");
        let listed = serde_json::from_str(r#"{"local_disks":[{"volid":"tank:vm-1-disk-0"}]}"#).expect("a response");
        let detail = guest_detail(GuestKind::Qemu, None, &config, Some(&listed), &BTreeMap::new());
        assert_eq!(detail.bytes_to_copy(), 8 << 30);
    }
}
