//! The ports through which the built-in monitor reads hardware. Each call asks the system and waits for its answer, so
//! only background tasks use them, never a turn.

use std::collections::BTreeMap;

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::event_log::{LogPage, LogPosition};
use pitlane_model::monitor::reading::{PartReading, PartReadings};
use pitlane_model::patches::FirmwareVersions;
use pitlane_model::seen::PortError;

/// Disks and pools, through Proxmox.
#[async_trait]
pub trait DiskMonitorPort: Send + Sync {
    /// Lists the node's disks without running smartctl, so their health is unknown.
    async fn list_disks(&self, node: &NodeName) -> Result<PartReadings, PortError>;

    /// Reads the SMART data of one disk from [`Self::list_disks`].
    async fn read_smart(&self, node: &NodeName, disk: &PartReading) -> Result<PartReading, PortError>;

    /// Reads the state and error counters of each pool. [`PortError::NotFound`] means that ZFS is not installed.
    async fn read_zfs_pools(&self, node: &NodeName) -> Result<PartReadings, PortError>;

    /// Reads Ceph's device warnings for the whole cluster. A node without one has no entry. [`PortError::NotFound`] means
    /// that Ceph is not installed.
    async fn read_ceph_device_warnings(&self) -> Result<BTreeMap<NodeName, PartReadings>, PortError>;
}

/// A node's BMC, over Redfish or IPMI. A node without one yields [`PortError::NotConfigured`], and a BMC that does not offer
/// a reading [`PortError::NotFound`]. A read through the root helper that does not reach the BMC yields
/// [`PortError::InBand`].
#[async_trait]
pub trait BmcMonitorPort: Send + Sync {
    /// Reads overall health, fans, power supplies and temperatures with few requests. IPMI has all its sensors here.
    async fn read_summary(&self, node: &NodeName) -> Result<PartReadings, PortError>;

    /// Reads memory, storage controllers and their disks, which can take minutes.
    async fn read_details(&self, node: &NodeName) -> Result<PartReadings, PortError>;

    /// Reads the entries after `position`. Without one it returns no events, only the position of the log's end. After the
    /// log was cleared, the new entries follow any position.
    async fn read_event_log(&self, node: &NodeName, position: Option<&LogPosition>) -> Result<LogPage, PortError>;

    /// Reads the server's maker and model, and the versions of its BIOS and BMC.
    async fn read_firmware(&self, node: &NodeName) -> Result<FirmwareVersions, PortError>;
}
