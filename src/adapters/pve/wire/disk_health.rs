//! A disk's SMART data, and a node's ZFS pools.

use serde::Deserialize;

use super::{PerlInt, PerlStat, PerlString};

/// The response of `/nodes/N/disks/smart`. If smartctl fails, it has only `health`, which is then `UNKNOWN`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct SmartResponse {
    pub health: PerlString,
    /// For ATA disks.
    pub attributes: Option<Vec<SmartAttributeRow>>,
    /// For NVMe and SAS disks.
    pub text: Option<PerlString>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct SmartAttributeRow {
    pub id: PerlInt,
    pub name: PerlString,
    /// The normalized value, which falls as the disk gets worse.
    pub value: Option<PerlStat>,
    /// `NOW` or `Past` if the value is or was below its threshold, otherwise `-`.
    pub fail: Option<PerlString>,
    pub raw: Option<PerlString>,
}

/// A row of `/nodes/N/disks/zfs`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct ZfsPoolRow {
    pub name: PerlString,
    pub health: PerlString,
}

/// The response of `/nodes/N/disks/zfs/POOL`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct ZfsPoolStatusResponse {
    pub state: PerlString,
    /// The last or the running scrub or resilver.
    pub scan: Option<PerlString>,
    pub errors: Option<PerlString>,
    /// The pool itself, followed by the sections such as `logs`, `cache` and `spares`.
    pub children: Option<Vec<ZfsDeviceRow>>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct ZfsDeviceRow {
    pub name: PerlString,
    pub state: Option<PerlString>,
    pub read: Option<PerlStat>,
    pub write: Option<PerlStat>,
    pub cksum: Option<PerlStat>,
    pub msg: Option<PerlString>,
    pub children: Option<Vec<ZfsDeviceRow>>,
}
