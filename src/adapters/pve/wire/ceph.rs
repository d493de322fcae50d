//! Ceph's status as Proxmox reports it. The `ceph` client has its own adapter.

use serde::Deserialize;

use super::PerlInt;

/// The response of `/cluster/ceph/status`.
#[derive(Debug, Clone, Deserialize)]
pub struct PveCephStatusResponse {
    pub osdmap: Option<RawOsdCounts>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawOsdCounts {
    pub num_osds: Option<PerlInt>,
}
