//! Reads disks, ZFS pools and Ceph's device warnings for the built-in hardware monitor.
//!
//! [`disk_calls`] sends the calls apart from those of a turn. The other modules convert the responses.

pub(super) mod ceph_devices;
pub(super) mod disk_calls;
pub(super) mod disk_list;
pub(super) mod smart;
mod smart_attributes;
mod zfs;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::disk::DiskProperties;
use pitlane_model::monitor::reading::{PartClass, PartReading, PartReadings};
use pitlane_model::seen::PortError;
use pitlane_ports::DiskMonitorPort;

use self::disk_calls::{DiskCallError, DiskCallQueue};
use super::client::MemberRoute;
use super::error::{PveError, PveRefusal};
use super::{calls, proxmox::ProxmoxAdapter, wire::ZfsPoolRow};

/// The most pools of one node that are read. Each takes a call.
const POOLS_MAX: usize = 32;
/// How long Ceph's warnings wait for a node's first disk list. Without it, a disk is named by Ceph's own id.
const FIRST_LIST_WAIT: Duration = Duration::from_secs(5);

#[async_trait]
impl DiskMonitorPort for ProxmoxAdapter {
    async fn list_disks(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        let call = calls::node_disks(node.as_str());
        let rows = self.disk_calls.send_disk_call(DiskCallQueue::Lists, &call, &MemberRoute::default()).await?;
        disk_list::check_disk_count(node, &rows)?;
        let parts = disk_list::disk_readings_from_rows(&rows);
        self.listed_disks.lock_ignoring_poison().insert(node.clone(), parts.clone());
        Ok(PartReadings { parts, ..PartReadings::default() })
    }

    async fn read_smart(&self, node: &NodeName, disk: &PartReading) -> Result<PartReading, PortError> {
        let no_path = || PortError::NotFound(format!("disk {} of {node} has no device path", disk.name));
        let device = disk.device.as_deref().ok_or_else(no_path)?;
        let response = self.disk_calls.read_smart_data(node.as_str(), device, &MemberRoute::default()).await?;
        let report = smart::SmartReport::from_response(&response, disk.model.as_deref());
        Ok(PartReading {
            disk: DiskProperties { is_smart_off: report.is_smart_off(), ..disk.disk },
            health: report.health,
            text: report.describe(),
            counters: report.counters,
            ..disk.clone()
        })
    }

    async fn read_zfs_pools(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        let call = calls::zfs_pools(node.as_str());
        let rows = self.disk_calls.send_disk_call(DiskCallQueue::Lists, &call, &MemberRoute::default()).await;
        let rows = rows.map_err(|error| {
            error.into_not_found_if(PveRefusal::ZfsNotInstalled, format!("ZFS is not installed on {node}"))
        })?;
        let mut readings = PartReadings::default();
        if rows.len() > POOLS_MAX {
            let why = format!("{node} has {} pools, and only the first {POOLS_MAX} are read", rows.len());
            readings.unread.insert(PartClass::ZfsPool, why);
        }
        for row in rows.iter().take(POOLS_MAX) {
            readings.parts.push(self.read_zfs_pool(node, row).await);
        }
        Ok(readings)
    }

    async fn read_ceph_device_warnings(&self) -> Result<BTreeMap<NodeName, PartReadings>, PortError> {
        let call = calls::ceph_health();
        let response = self.disk_calls.send_disk_call(DiskCallQueue::Ceph, &call, &MemberRoute::default()).await;
        let response = response.map_err(|error| {
            error.into_not_found_if(PveRefusal::CephNotConfigured, "Ceph is not installed".to_owned())
        })?;
        let warnings = ceph_devices::parse_device_warnings(&response)?;
        // Only members are asked, since Ceph may have hosts of its own.
        let members = self.client.endpoints();
        let unlisted: BTreeSet<NodeName> = {
            let listed = self.listed_disks.lock_ignoring_poison();
            let hosts = warnings.iter().filter_map(|warning| warning.host.clone());
            let is_member = |host: &NodeName| members.iter().any(|member| member.node == host.as_str());
            hosts.filter(|host| !listed.contains_key(host) && is_member(host)).collect()
        };
        join_all(unlisted.iter().map(|node| tokio::time::timeout(FIRST_LIST_WAIT, self.list_disks(node)))).await;
        Ok(ceph_devices::place_device_warnings(&warnings, &self.listed_disks.lock_ignoring_poison()))
    }
}

impl ProxmoxAdapter {
    async fn read_zfs_pool(&self, node: &NodeName, row: &ZfsPoolRow) -> PartReading {
        let call = calls::zfs_pool_status(node.as_str(), &row.name);
        match self.disk_calls.send_disk_call(DiskCallQueue::Lists, &call, &MemberRoute::default()).await {
            Ok(status) => {
                let listed = self.listed_disks.lock_ignoring_poison();
                zfs::pool_reading_from_status(
                    &row.name,
                    &status,
                    listed.get(node).map(Vec::as_slice).unwrap_or_default(),
                )
            }
            // Proxmox accepts fewer names than ZFS does, so the state is all that can ever be known of this pool.
            Err(DiskCallError::Failed(PveError::BadParameters { .. })) => zfs::pool_reading_from_row(row, None),
            Err(error) => zfs::pool_reading_from_row(row, Some(&error.into())),
        }
    }
}
