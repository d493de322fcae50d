//! Ceph's JSON formats, for releases 16 to 20.
//!
//! Fields that pitlane does not need may be missing or new. Fields that decisions depend on are required: a missing
//! list of OSDs is an error, never an empty list.
//!
//! The overall health level is deliberately not read. Neither is the OSD map summary in `status`, which is flat in
//! release 16 and nested before. `osd tree` and `osd dump` have more detail than that summary.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, de};

use super::command::CephCommand;
use super::error::CephError;

/// Parses a command's output. The client prints a line feed before some outputs.
pub(crate) fn parse_output<T: DeserializeOwned>(command: &CephCommand, text: &str) -> Result<T, CephError> {
    serde_json::from_str(text.trim())
        .map_err(|e| CephError::BadResponse { command: command.command_line(), why: e.to_string() })
}

#[derive(Debug, Deserialize)]
pub(crate) struct QuorumStatusResponse {
    /// The monitors in quorum. Ceph shows a lost quorum only by listing none or a minority here.
    pub quorum_names: BTreeSet<String>,
    pub monmap: RawMonMap,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawMonMap {
    pub mons: Vec<RawDaemon>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawDaemon {
    pub name: String,
    /// An address such as `192.0.2.11:6789/0`; only monitors have one.
    #[serde(default)]
    pub public_addr: Option<String>,
}

impl RawDaemon {
    pub(crate) fn ip_address(&self) -> Option<String> {
        let (host, _) = self.public_addr.as_deref()?.rsplit_once(':')?;
        Some(host.trim_matches(['[', ']']).to_owned())
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct CephStatusResponse {
    pub health: RawHealth,
    pub quorum_names: BTreeSet<String>,
    pub pgmap: RawPgMap,
    /// The filesystem map. If it is missing, it is unknown whether there is a filesystem.
    pub fsmap: Option<RawFsMap>,
}

impl CephStatusResponse {
    /// Whether the status explicitly lists no filesystem. A missing field proves nothing.
    pub(crate) fn serves_no_filesystem(&self) -> bool {
        self.fsmap.as_ref().and_then(|map| map.by_rank.as_ref()).is_some_and(Vec::is_empty)
    }
}

/// The part of the filesystem map that shows whether `fs dump` is needed.
#[derive(Debug, Deserialize)]
pub(crate) struct RawFsMap {
    pub by_rank: Option<Vec<serde_json::Value>>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct FsDumpResponse {
    pub standbys: Vec<RawStandbyMds>,
    pub filesystems: Vec<RawFilesystem>,
}

impl FsDumpResponse {
    /// Returns the names of all metadata servers, active or standby.
    pub(crate) fn mds_names(&self) -> Vec<&str> {
        let serving = self.filesystems.iter().flat_map(|fs| fs.mdsmap.info.values().map(|mds| &mds.name));
        self.standbys.iter().map(|mds| &mds.name).chain(serving).map(String::as_str).collect()
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawStandbyMds {
    pub name: String,
    /// The ID of the filesystem that it prefers (`mds_join_fs`), or -1.
    pub join_fscid: Option<i64>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawFilesystem {
    pub id: Option<i64>,
    pub mdsmap: RawMdsMap,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawMdsMap {
    pub fs_name: String,
    pub max_mds: Option<usize>,
    pub flags: Option<u64>,
    /// The metadata servers, keyed by their ID.
    pub info: BTreeMap<String, RawMdsInfo>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawMdsInfo {
    pub name: String,
    /// The server's state, such as `up:active`, `up:standby-replay` or `up:rejoin`.
    pub state: String,
    pub rank: Option<i64>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawHealth {
    pub checks: BTreeMap<String, RawHealthCheck>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawHealthCheck {
    pub severity: String,
    pub summary: RawCheckSummary,
    #[serde(default)]
    pub muted: bool,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawCheckSummary {
    pub message: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawPgMap {
    /// The number of placement groups in each state. Ceph omits the field while there is no pool.
    #[serde(default)]
    pub pgs_by_state: Vec<RawPgState>,
    pub num_pgs: u64,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawPgState {
    pub state_name: String,
    pub count: u64,
}

#[derive(Debug, Deserialize)]
pub(crate) struct OsdTreeResponse {
    pub nodes: Vec<RawTreeNode>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawTreeNode {
    /// Bucket IDs count downwards from -1, and OSD IDs upwards from 0.
    pub id: i64,
    pub name: String,
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(default)]
    pub children: Vec<i64>,
    /// OSDs only: `up`, `down`, `destroyed`.
    pub status: Option<String>,
    /// The OSD's reweight factor, where 0 means that it is out. Buckets have none.
    pub reweight: Option<f64>,
    /// OSDs only: the CRUSH weight; with 0 the OSD gets no data.
    pub crush_weight: Option<f64>,
    /// The OSD's device class, such as `ssd` or `hdd`. Buckets have none.
    #[serde(default)]
    pub device_class: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct OsdDumpResponse {
    /// The cluster flags as text, such as `noout,sortbitwise`. Newer releases also send them as `flags_set`.
    pub flags: Option<String>,
    pub flags_set: Option<BTreeSet<String>>,
    /// The flags of each CRUSH bucket. The field is required, because without it flags set by others would go
    /// unnoticed.
    pub crush_node_flags: BTreeMap<String, BTreeSet<String>>,
    #[serde(default)]
    pub device_class_flags: BTreeMap<String, BTreeSet<String>>,
    /// A version number that changes with every change of the CRUSH map.
    pub crush_version: Option<u64>,
    pub osds: Vec<RawOsd>,
    pub pools: Vec<RawPool>,
    #[serde(default)]
    pub erasure_code_profiles: BTreeMap<String, BTreeMap<String, String>>,
}

/// The part of `osd dump` that is needed to read a host's flag back.
#[derive(Debug, Deserialize)]
pub(crate) struct OsdFlagsResponse {
    pub crush_node_flags: BTreeMap<String, BTreeSet<String>>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawOsd {
    pub osd: i64,
    /// The map epoch of the OSD's last start.
    pub up_from: Option<u64>,
    /// The OSD's states and flags, such as `exists`, `up` and `noout`.
    #[serde(default)]
    pub state: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RawPool {
    pub pool_name: String,
    /// 1 for a replicated pool, 3 for an erasure-coded one.
    #[serde(rename = "type")]
    pub kind: u32,
    pub size: u32,
    pub min_size: u32,
    pub crush_rule: i64,
    #[serde(default)]
    pub erasure_code_profile: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct MgrDumpResponse {
    pub available: bool,
    pub active_name: String,
    pub standbys: Vec<RawDaemon>,
}

impl MgrDumpResponse {
    /// Returns the active manager's name, or `None` while a new manager is still starting and cannot answer yet.
    pub(crate) fn active_manager(&self) -> Option<&str> {
        (self.available && !self.active_name.is_empty()).then_some(self.active_name.as_str())
    }

    pub(crate) fn has_standby(&self, name: &str) -> bool {
        self.standbys.iter().any(|s| s.name == name)
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct RawOsdMetadata {
    pub id: i64,
    /// The machine on which the OSD runs. It is absent for an OSD that never started.
    pub hostname: Option<String>,
    /// The OSD's Ceph version, such as `16.2.15`.
    pub ceph_version_short: Option<String>,
    /// The whole disks below its data, database and log, such as `nvme0n1,sdb`.
    pub devices: Option<String>,
    /// Such as `nvme0n1=MODEL_SERIAL,sdb=MODEL_SERIAL`. A disk without an ID is left out.
    pub device_ids: Option<String>,
    /// Those of `devices` that hold its data.
    pub bluestore_bdev_devices: Option<String>,
}

/// One entry of `mon metadata`, `mgr metadata` or `mds metadata`.
#[derive(Debug, Deserialize)]
pub(crate) struct RawDaemonMetadata {
    pub name: String,
    pub hostname: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RawCrushRule {
    pub rule_id: i64,
    pub steps: Vec<RawRuleStep>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RawRuleStep {
    pub op: String,
    #[serde(default)]
    pub num: i64,
    #[serde(default, rename = "type")]
    pub kind: String,
    /// For a `take` step: the bucket and, after a tilde, the device class, such as `default~hdd`.
    #[serde(default)]
    pub item_name: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct OkToStopResponse {
    pub ok_to_stop: bool,
    #[serde(deserialize_with = "deserialize_osd_ids")]
    pub osds: BTreeSet<u32>,
    pub num_ok_pgs: u64,
    pub num_not_ok_pgs: u64,
}

/// Deserializes OSD IDs, which Ceph writes either as numbers or as strings of digits.
fn deserialize_osd_ids<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<u32>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum RawOsdId {
        Number(u32),
        Digits(String),
    }
    Vec::<RawOsdId>::deserialize(deserializer)?
        .into_iter()
        .map(|id| match id {
            RawOsdId::Number(n) => Ok(n),
            RawOsdId::Digits(d) => d.parse().map_err(de::Error::custom),
        })
        .collect()
}
