//! The formats of Proxmox's responses.
//!
//! Decoding is lenient about spelling: a boolean may be `1`, `"1"` or `true`, a number may be a string, unknown fields
//! are ignored, and missing ones are `None`. It is strict about meaning: an unreadable value, or `null` instead of a
//! list, fails the whole response, because a partly parsed one looks like an empty cluster. These types are not the
//! model; they keep Proxmox's field names.

mod access;
mod accounts;
mod backup_job;
mod ceph;
mod cluster;
mod disk_health;
mod guest;
mod ha;
mod hardware;
mod lenient;
mod migrate;
mod node;
mod sdn;
mod task;

pub use access::{PermissionsResponse, VersionResponse};
pub(crate) use accounts::{AccountResponse, AccountRow, RealmRow, TicketResponse};
pub use backup_job::BackupJobRow;
pub(crate) use ceph::CephHealthResponse;
pub use ceph::{CephMetadataResponse, PveCephStatusResponse};
pub(crate) use cluster::QdeviceResponse;
pub use cluster::{
    ClusterMemberRow, ClusterOptionsResponse, ClusterStatusResponse, FirewallOptionsResponse, ResourceRow,
};
pub(crate) use disk_health::{SmartAttributeRow, SmartResponse, ZfsDeviceRow, ZfsPoolRow, ZfsPoolStatusResponse};
pub use guest::{GuestRow, RawConfigValue, RawGuestConfig};
pub(crate) use ha::HaStatusRow;
pub use ha::{HaGroupRow, HaResourceRow, HaRuleRow, ManagerStatusResponse, RawServiceStatus};
pub(crate) use hardware::{DiskRow, MachineRow, NetworkRow, SanStatusResponse};
pub use lenient::{PerlBool, PerlInt, PerlList, PerlMap, PerlShortString, PerlStat, PerlString};
pub use migrate::{PreconditionsResponse, RawTargetObstacles};
pub use node::{
    BackupRow, NodeConfigResponse, NodeStatusResponse, NodeTimeResponse, ReplicationJobRow, ServiceRow,
    StorageConfigRow,
};
pub(crate) use node::{PackageRow, StorageStatusRow};
pub(crate) use sdn::{SdnZoneRow, VnetRow, VnetStatusRow};
use serde::Deserialize;
use serde::de::DeserializeOwned;
pub use task::{TaskLogRow, TaskRow};

/// The wrapper `{"data": …, "total": …}` around every response.
#[derive(Debug, Deserialize)]
pub(crate) struct ResponseEnvelope<T> {
    pub data: T,
    /// The total number of rows, regardless of any limit.
    pub total: Option<u64>,
    /// The staged changes of a node's network, as a unified diff.
    pub changes: Option<String>,
}

impl<T: DeserializeOwned> ResponseEnvelope<T> {
    /// # Errors
    /// A message that says what could not be parsed; it never quotes the body.
    pub(crate) fn from_body(body: &[u8]) -> Result<ResponseEnvelope<T>, String> {
        if body.is_empty() {
            return Err("the body is empty".to_owned());
        }
        // Validate UTF-8 once for the whole body; validating each string separately takes a fifth longer.
        let body = std::str::from_utf8(body).map_err(|e| e.to_string())?;
        serde_json::from_str(body).map_err(|e| e.to_string())
    }
}

/// A response whose content is `null` or not needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IgnoredResponse;

impl<'de> Deserialize<'de> for IgnoredResponse {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<IgnoredResponse, D::Error> {
        serde::de::IgnoredAny::deserialize(deserializer).map(|_| IgnoredResponse)
    }
}
