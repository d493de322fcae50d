//! Ceph's status as Proxmox reports it. The `ceph` client has its own adapter.

use serde::Deserialize;

use super::{PerlInt, PerlMap, PerlString};

/// The response of `/cluster/ceph/status`.
#[derive(Debug, Clone, Deserialize)]
pub struct PveCephStatusResponse {
    pub osdmap: Option<RawOsdCounts>,
}

impl PveCephStatusResponse {
    pub(crate) fn count_osds(&self) -> u64 {
        let count = self.osdmap.as_ref().and_then(|map| map.num_osds);
        count.and_then(|count| u64::try_from(count.0).ok()).unwrap_or(0)
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawOsdCounts {
    pub num_osds: Option<PerlInt>,
}

/// The response of `/cluster/ceph/metadata`.
#[derive(Debug, Clone, Deserialize)]
pub struct CephMetadataResponse {
    pub osd: Vec<RawDaemonHost>,
    #[serde(default)]
    pub mon: PerlMap<RawDaemonHost>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawDaemonHost {
    /// Missing for a daemon that has never run.
    pub hostname: Option<PerlString>,
}

/// The health checks in the response of `/cluster/ceph/status`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct CephHealthResponse {
    pub health: RawHealthDetail,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct RawHealthDetail {
    /// By code, including the muted ones.
    pub checks: PerlMap<RawCheckDetail>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct RawCheckDetail {
    #[serde(default)]
    pub detail: Vec<RawDetailLine>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct RawDetailLine {
    pub message: String,
}
