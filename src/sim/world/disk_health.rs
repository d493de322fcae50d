//! The health of a simulated node's disks: SMART data, ZFS pools and Ceph's device warnings.
//!
//! The disks themselves are in [`SimMachine::os_inventory`](super::SimMachine). Everything here refers to them by serial
//! number, and every setter accepts a serial number, `/dev/sdb` or `sdb`.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{CephHealthCheck, HardwarePart, PartKey, PartKind};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::SimCluster;
use super::machine::healthy_ssd;

/// The health check that Ceph raises for devices that it expects to fail.
pub const DEVICE_HEALTH_CHECK: &str = "DEVICE_HEALTH";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimDiskHealth {
    /// By serial number. A disk without an entry is healthy.
    pub smart: BTreeMap<String, SimSmartData>,
    /// By name. A node without pools has no ZFS tools either.
    pub zfs_pools: BTreeMap<String, SimZfsPool>,
    /// The serial numbers of the disks that Ceph expects to fail.
    pub ceph_warnings: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimSmartData {
    /// The disk's own assessment says `FAILED!`.
    pub has_failed: bool,
    /// smartctl gets no answer, which Proxmox reports as `UNKNOWN`.
    pub hangs: bool,
    pub pending_sectors: u64,
    pub reallocated_sectors: u64,
    pub media_errors: u64,
    /// 100 for a new disk.
    pub life_left_percent: u64,
}

/// A pool that is one mirror.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimZfsPool {
    pub members: Vec<SimZfsMember>,
    /// When the running resilver ends. The pool is degraded until then.
    pub resilvers_until: Option<Time>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimZfsMember {
    pub serial: String,
    /// The disk's path when it joined the pool, such as `/dev/sda`.
    pub path: String,
    pub state: SimZfsState,
    pub checksum_errors: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimZfsState {
    Online,
    Degraded,
    Faulted,
    Offline,
    Removed,
}

impl Default for SimSmartData {
    fn default() -> Self {
        Self {
            has_failed: false,
            hangs: false,
            pending_sectors: 0,
            reallocated_sectors: 0,
            media_errors: 0,
            life_left_percent: 99,
        }
    }
}

impl SimSmartData {
    /// The word that Proxmox reports as the disk's `health`.
    pub fn health_word(&self) -> &'static str {
        match (self.hangs, self.has_failed) {
            (true, _) => "UNKNOWN",
            (false, true) => "FAILED!",
            (false, false) => "PASSED",
        }
    }
}

impl SimZfsState {
    /// The word that `zpool status` prints.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Online => "ONLINE",
            Self::Degraded => "DEGRADED",
            Self::Faulted => "FAULTED",
            Self::Offline => "OFFLINE",
            Self::Removed => "REMOVED",
        }
    }

    pub fn is_in_use(self) -> bool {
        matches!(self, Self::Online | Self::Degraded)
    }
}

impl SimZfsPool {
    pub fn is_resilvering_at(&self, now: Time) -> bool {
        self.resilvers_until.is_some_and(|end| now < end)
    }

    pub fn state_at(&self, now: Time) -> SimZfsState {
        let online = self.members.iter().filter(|member| member.state == SimZfsState::Online).count();
        match online {
            0 => SimZfsState::Faulted,
            _ if online < self.members.len() || self.is_resilvering_at(now) => SimZfsState::Degraded,
            _ => SimZfsState::Online,
        }
    }
}

impl SimCluster {
    /// Finds a disk of `node` by serial number or path.
    pub fn find_disk(&self, node: &NodeName, disk: &str) -> Option<&HardwarePart> {
        self.machines.get(node)?.os_inventory.find_disk(disk).map(|(_, part)| part)
    }

    /// Returns `None` if the node has no such disk.
    pub fn smart_data(&self, node: &NodeName, disk: &str) -> Option<SimSmartData> {
        let serial = self.find_disk(node, disk)?.serial.as_ref()?;
        Some(self.machines.get(node)?.disk_health.smart.get(serial).cloned().unwrap_or_default())
    }

    /// Changes a disk's SMART data. Returns `None` if the node has no such disk, as do the other setters.
    pub fn change_smart_data(
        &mut self,
        node: &NodeName,
        disk: &str,
        change: impl FnOnce(&mut SimSmartData),
    ) -> Option<()> {
        let serial = self.find_disk(node, disk)?.serial.clone()?;
        let machine = self.machines.get_mut(node)?;
        let part = machine.os_inventory.parts.get_mut(&PartKey::new(PartKind::Disk, &serial))?;
        let smart = machine.disk_health.smart.entry(serial).or_default();
        change(smart);
        part.good = (!smart.hangs).then_some(!smart.has_failed);
        part.text = smart.health_word().to_owned();
        Some(())
    }

    /// Adds a healthy disk that holds no OSD.
    pub fn add_disk(&mut self, node: &NodeName, serial: &str, path: &str) {
        let parts = &mut self.machines.entry(node.clone()).or_default().os_inventory.parts;
        parts.insert(PartKey::new(PartKind::Disk, serial), healthy_ssd(serial.to_owned(), path.to_owned()));
    }

    pub fn plug_in_usb_stick(&mut self, node: &NodeName, serial: &str) {
        let stick = HardwarePart { is_foreign: true, ..healthy_ssd(serial.to_owned(), "/dev/sdu".to_owned()) };
        let parts = &mut self.machines.entry(node.clone()).or_default().os_inventory.parts;
        parts.insert(PartKey::new(PartKind::Disk, serial), stick);
    }

    /// A disk drops off the bus, or is pulled. Its OSDs stop, and its ZFS pools lose it.
    pub fn disk_vanishes(&mut self, node: &NodeName, disk: &str) -> Option<()> {
        let part = self.find_disk(node, disk)?.clone();
        let serial = part.serial?;
        self.change_zfs_member(node, &serial, |member| member.state = SimZfsState::Removed);
        self.machines.get_mut(node)?.os_inventory.parts.remove(&PartKey::new(PartKind::Disk, &serial));
        for osd in part.osds {
            self.set_osd_failed(osd, true);
        }
        self.update_device_health_check();
        Some(())
    }

    /// Creates a healthy mirror of disks that the node has.
    pub fn add_zfs_mirror(&mut self, node: &NodeName, pool: &str, disks: &[&str]) -> Option<()> {
        let members = disks.iter().map(|disk| self.new_zfs_member(node, disk)).collect::<Option<_>>()?;
        let pools = &mut self.machines.get_mut(node)?.disk_health.zfs_pools;
        pools.insert(pool.to_owned(), SimZfsPool { members, resilvers_until: None });
        Some(())
    }

    /// Like [`Self::add_zfs_mirror`], with the links and partitions that Proxmox's installer uses.
    pub fn add_boot_mirror(&mut self, node: &NodeName, disks: &[&str]) -> Option<()> {
        self.add_zfs_mirror(node, "rpool", disks)?;
        for member in &mut self.machines.get_mut(node)?.disk_health.zfs_pools.get_mut("rpool")?.members {
            member.path = format!("/dev/disk/by-id/ata-SSD_{}-part3", member.serial);
        }
        Some(())
    }

    /// Changes the state or the error counter of a disk in its pool. The disk may have vanished.
    pub fn change_zfs_member(
        &mut self,
        node: &NodeName,
        disk: &str,
        change: impl FnOnce(&mut SimZfsMember),
    ) -> Option<()> {
        let pools = self.machines.get_mut(node)?.disk_health.zfs_pools.values_mut();
        pools.flat_map(|pool| &mut pool.members).find(|member| member.has_name(disk)).map(change)
    }

    /// Simulates `zpool replace`. The pool stays degraded while it resilvers.
    pub fn replace_zfs_member(&mut self, node: &NodeName, old: &str, new: &str, resilver_secs: u64) -> Option<()> {
        let new_member = self.new_zfs_member(node, new)?;
        let end = self.secs_from_now(resilver_secs);
        let mut pools = self.machines.get_mut(node)?.disk_health.zfs_pools.values_mut();
        let pool = pools.find(|pool| pool.members.iter().any(|member| member.has_name(old)))?;
        *pool.members.iter_mut().find(|member| member.has_name(old))? = new_member;
        pool.resilvers_until = Some(end);
        Some(())
    }

    /// Sets whether Ceph expects a disk to fail. This also raises or clears [`DEVICE_HEALTH_CHECK`].
    pub fn set_ceph_device_warning(&mut self, node: &NodeName, disk: &str, is_warned: bool) -> Option<()> {
        let serial = self.find_disk(node, disk)?.serial.clone()?;
        let warnings = &mut self.machines.get_mut(node)?.disk_health.ceph_warnings;
        warnings.retain(|warned| *warned != serial);
        warnings.extend(is_warned.then_some(serial));
        self.update_device_health_check();
        Some(())
    }

    /// Lists the disks that Ceph expects to fail, with their nodes.
    pub fn ceph_device_warnings(&self) -> impl Iterator<Item = (&NodeName, &HardwarePart)> {
        self.machines.iter().flat_map(|(node, machine)| {
            let warned = machine.disk_health.ceph_warnings.iter();
            warned.filter_map(move |serial| machine.os_inventory.find_disk(serial).map(|(_, disk)| (node, disk)))
        })
    }

    pub(super) fn update_device_health_check(&mut self) {
        let count = self.ceph_device_warnings().count();
        let check = (count > 0).then(|| CephHealthCheck {
            severity: "HEALTH_WARN".to_owned(),
            summary: format!("{count} device(s) expected to fail soon"),
            muted: false,
        });
        self.set_health_check(DEVICE_HEALTH_CHECK, check);
    }

    fn new_zfs_member(&self, node: &NodeName, disk: &str) -> Option<SimZfsMember> {
        let part = self.find_disk(node, disk)?;
        let serial = part.serial.clone()?;
        let path = part.path.clone()?;
        Some(SimZfsMember { serial, path, state: SimZfsState::Online, checksum_errors: 0 })
    }
}

impl SimZfsMember {
    fn has_name(&self, disk: &str) -> bool {
        self.serial == disk || self.path == disk || self.path.strip_prefix("/dev/") == Some(disk)
    }
}
