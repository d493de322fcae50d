//! The simulated ports of the built-in hardware monitor.

use std::collections::BTreeMap;

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::disk::DiskProperties;
use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::pool::{MemberState, PoolMember};
use pitlane_model::monitor::reading::{PartClass, PartCounter, PartHealth, PartReading, PartReadings};
use pitlane_model::observed::{HardwarePart, PartKind};
use pitlane_model::patches::FirmwareVersions;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_ports::{BmcMonitorPort, DiskMonitorPort};

use super::{SimulatedPorts, pick_reachable_member};
use crate::SimCluster;
use crate::world::disk_health::{SimZfsMember, SimZfsPool, SimZfsState};
use crate::world::{PortCall, SimBmc, SimMachine, SimNode};

/// Small, so that stories reach a second page.
const LOG_PAGE_ENTRIES_MAX: usize = 20;
const SUMMARY_CLASSES: [PartClass; 3] = [PartClass::Fan, PartClass::PowerSupply, PartClass::Temperature];
const DETAIL_CLASSES: [PartClass; 3] = [PartClass::Memory, PartClass::StorageController, PartClass::Disk];

#[async_trait]
impl DiskMonitorPort for SimulatedPorts {
    async fn list_disks(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        self.run_query(PortCall::DiskList, |world| {
            let parts = reach_machine(world, node)?.os_inventory.parts.iter();
            let disks = parts.filter(|(key, part)| key.kind == PartKind::Disk && !part.is_foreign);
            Ok(disks.map(|(_, disk)| to_disk_reading(disk, PartHealth::Unknown, "listed")).collect())
        })
        .map(to_complete_readings)
    }

    async fn read_smart(&self, node: &NodeName, disk: &PartReading) -> Result<PartReading, PortError> {
        self.run_query(PortCall::DiskSmart, |world| {
            reach_machine(world, node)?;
            let smart = world.smart_data(node, &disk.name);
            let smart = smart.ok_or_else(|| PortError::Refused(format!("{node} has no disk {}", disk.name)))?;
            let text = smart.health_word().to_owned();
            if smart.hangs {
                return Ok(PartReading { health: PartHealth::Unknown, text, ..disk.clone() });
            }
            let counters = [
                (PartCounter::PendingSectors, smart.pending_sectors),
                (PartCounter::ReallocatedSectors, smart.reallocated_sectors),
                (PartCounter::MediaErrors, smart.media_errors),
                (PartCounter::LifeLeftPercent, smart.life_left_percent),
            ];
            let health = if smart.has_failed { PartHealth::Critical } else { PartHealth::Good };
            Ok(PartReading { health, text, counters: counters.into(), ..disk.clone() })
        })
    }

    async fn read_zfs_pools(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        self.run_query(PortCall::ZfsPools, |world| read_pools_of(world, node))
    }

    async fn read_ceph_device_warnings(&self) -> Result<BTreeMap<NodeName, PartReadings>, PortError> {
        self.run_query(PortCall::CephDevices, |world| {
            if world.ceph.is_none() {
                return Err(PortError::NotFound("Ceph is not installed".to_owned()));
            }
            world.read_ceph()?;
            let mut warnings: BTreeMap<NodeName, PartReadings> = BTreeMap::new();
            for (node, disk) in world.ceph_device_warnings() {
                let reading = to_disk_reading(disk, PartHealth::Warning, "Ceph expects it to fail soon");
                warnings.entry(node.clone()).or_default().parts.push(reading);
            }
            Ok(warnings)
        })
    }
}

#[async_trait]
impl BmcMonitorPort for SimulatedPorts {
    async fn read_summary(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        self.run_query(PortCall::BmcSummary, |world| {
            let all = read_bmc_parts(world, node)?;
            let has_health = |health| all.iter().any(|part| part.health == health);
            let worst = [PartHealth::Critical, PartHealth::Warning].into_iter().find(|health| has_health(*health));
            let health = worst.unwrap_or(PartHealth::Good);
            let system = PartReading::new(PartClass::System, "System", health, format!("{health:?}"));
            Ok(all.into_iter().filter(|part| SUMMARY_CLASSES.contains(&part.class)).chain([system]).collect())
        })
        .map(to_complete_readings)
    }

    async fn read_firmware(&self, node: &NodeName) -> Result<FirmwareVersions, PortError> {
        self.run_query(PortCall::BmcInventory, |world| Ok(world.reach_bmc_for_reading(node)?.firmware.clone()))
    }

    async fn read_details(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        self.run_query(PortCall::BmcDetails, |world| {
            Ok(read_bmc_parts(world, node)?.into_iter().filter(|part| DETAIL_CLASSES.contains(&part.class)).collect())
        })
        .map(to_complete_readings)
    }

    async fn read_event_log(&self, node: &NodeName, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
        self.run_query(PortCall::BmcEventLog, |world| Ok(read_log_page(world.reach_bmc_for_reading(node)?, position)))
    }
}

pub(super) fn read_pools_of(world: &SimCluster, node: &NodeName) -> Result<PartReadings, PortError> {
    let pools = &reach_machine(world, node)?.disk_health.zfs_pools;
    if pools.is_empty() {
        return Err(PortError::NotFound(format!("ZFS is not installed on {node}")));
    }
    Ok(to_complete_readings(pools.iter().map(|(name, pool)| to_pool_reading(name, pool, world.now)).collect()))
}

fn reach_machine<'a>(world: &'a SimCluster, node: &NodeName) -> Result<&'a SimMachine, PortError> {
    world.proxy_to_node(pick_reachable_member(world, |_| false)?, node)?;
    world.machines.get(node).ok_or_else(|| PortError::BadResponse(format!("{node} lists nothing")))
}

fn to_complete_readings(parts: Vec<PartReading>) -> PartReadings {
    PartReadings { parts, unread: BTreeMap::new() }
}

fn to_disk_reading(disk: &HardwarePart, health: PartHealth, text: &str) -> PartReading {
    PartReading {
        model: Some(disk.model.clone()),
        serial: disk.serial.clone(),
        device: disk.path.clone(),
        osds: disk.osds.clone(),
        disk: DiskProperties { size_bytes: disk.size, is_solid_state: true, is_smart_off: false },
        ..PartReading::new(PartClass::Disk, disk.serial.clone().unwrap_or_default(), health, text)
    }
}

fn to_pool_reading(name: &str, pool: &SimZfsPool, now: Time) -> PartReading {
    let state = pool.state_at(now);
    let faulty = pool.members.iter().find(|member| member.state != SimZfsState::Online || member.checksum_errors > 0);
    let health = match state {
        SimZfsState::Online if faulty.is_none() => PartHealth::Good,
        SimZfsState::Online | SimZfsState::Degraded => PartHealth::Warning,
        SimZfsState::Faulted | SimZfsState::Offline | SimZfsState::Removed => PartHealth::Critical,
    };
    let detail = match faulty {
        Some(member) if member.state == SimZfsState::Online => format!(": {} has checksum errors", member.path),
        Some(member) => format!(": {} is {}", member.path, member.state.as_str()),
        None if pool.is_resilvering_at(now) => ": resilver in progress".to_owned(),
        None => String::new(),
    };
    let reading = PartReading::new(PartClass::ZfsPool, name, health, format!("{}{detail}", state.as_str()));
    let device = faulty.map(|member| member.path.clone());
    let serial = faulty.filter(|member| member.path.contains(&member.serial)).map(|member| member.serial.clone());
    let members = pool.members.iter().map(to_pool_member).collect();
    PartReading { device, serial, members, is_rebuilding: pool.is_resilvering_at(now), ..reading }
}

fn to_pool_member(member: &SimZfsMember) -> PoolMember {
    let state = match member.state {
        SimZfsState::Online if member.checksum_errors == 0 => MemberState::Sound,
        state if state.is_in_use() => MemberState::Failing,
        _ => MemberState::Unused,
    };
    // The letter of a disk that is not in use may be another disk's.
    let is_identified = member.state.is_in_use() || member.path.contains(&member.serial);
    let path = member.path.clone();
    let serial = is_identified.then(|| member.serial.clone());
    PoolMember { name: path.clone(), path, group: "mirror-0".to_owned(), state, serial }
}

fn to_part_class(kind: PartKind) -> Option<PartClass> {
    match kind {
        PartKind::Fan => Some(PartClass::Fan),
        PartKind::PowerSupply => Some(PartClass::PowerSupply),
        PartKind::Sensor => Some(PartClass::Temperature),
        PartKind::Memory => Some(PartClass::Memory),
        PartKind::Disk => Some(PartClass::Disk),
        PartKind::Board => Some(PartClass::StorageController),
        PartKind::Nic | PartKind::Cpu => None,
    }
}

fn read_bmc_parts(world: &SimCluster, node: &NodeName) -> Result<Vec<PartReading>, PortError> {
    let bmc = world.reach_bmc_for_reading(node)?;
    let is_powered = world.nodes.get(node).is_some_and(SimNode::is_powered);
    let present = bmc.parts.parts.iter().filter_map(|(key, part)| {
        let (health, text) = match part.good {
            // Only the power supplies work while the server is off.
            _ if !is_powered && key.kind != PartKind::PowerSupply => (PartHealth::Unknown, "no reading"),
            None => (PartHealth::Unknown, part.text.as_str()),
            Some(true) => (PartHealth::Good, part.text.as_str()),
            Some(false) if bmc.degraded.contains(key) => (PartHealth::Warning, part.text.as_str()),
            Some(false) => (PartHealth::Critical, part.text.as_str()),
        };
        let reading = PartReading::new(to_part_class(key.kind)?, &key.slot, health, text);
        Some(PartReading { serial: part.serial.clone(), identity: part.identity.clone(), ..reading })
    });
    let empty = bmc.empty_slots.iter().filter(|key| !bmc.parts.parts.contains_key(key));
    let empty = empty
        .filter_map(|key| Some(PartReading::new(to_part_class(key.kind)?, &key.slot, PartHealth::Absent, "Absent")));
    Ok(present.chain(empty).collect())
}

fn read_log_page(bmc: &SimBmc, position: Option<&LogPosition>) -> LogPage {
    let log = &bmc.event_log;
    // A real adapter recognizes a cleared log by comparing entries. The number of clearings stands in for that.
    let mark = log.times_cleared.to_string();
    let start = match position {
        None => log.entries.len(),
        Some(position) if position.mark != mark => 0,
        Some(position) => position.last_id.as_ref().and_then(|id| id.parse().ok()).unwrap_or(0),
    };
    let end = log.entries.len().min(start + LOG_PAGE_ENTRIES_MAX);
    let events = log.entries.iter().zip(1_usize..).take(end).skip(start).filter_map(|(entry, id)| {
        Some(LogEvent {
            id: id.to_string(),
            created: Some(entry.created),
            class: to_part_class(entry.part.kind)?,
            part: entry.part.slot.clone(),
            health: entry.health,
            text: format!("{} is {}", entry.part, format!("{:?}", entry.health).to_lowercase()),
        })
    });
    let last = end.checked_sub(1).and_then(|index| log.entries.get(index));
    let position =
        LogPosition { last_id: last.map(|_| end.to_string()), last_created: last.map(|entry| entry.created), mark };
    LogPage { events: events.collect(), position, has_more: end < log.entries.len() }
}
