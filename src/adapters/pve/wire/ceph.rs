//! Ceph's status as Proxmox reports it. The `ceph` client has its own adapter.

use serde::Deserialize;

use super::{PerlInt, PerlMap};

/// The response of `/cluster/ceph/status`.
#[derive(Debug, Clone, Deserialize)]
pub struct PveCephStatusResponse {
    pub osdmap: Option<RawOsdCounts>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawOsdCounts {
    pub num_osds: Option<PerlInt>,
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
