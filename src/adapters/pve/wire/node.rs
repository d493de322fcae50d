//! One node: its state, clock, services, storages, backups and replication jobs.

use serde::Deserialize;

use super::{Flag, Int, Items, Text};

/// `/nodes/N/status`, executed by the node itself.
#[derive(Debug, Clone, Deserialize)]
pub struct NodeStatus {
    /// `pve-manager/9.2.11/14a22df35955d97d`
    pub pveversion: Option<Text>,
    pub memory: Option<Memory>,
    pub cpuinfo: Option<CpuInfo>,
}

/// Bytes.
#[derive(Debug, Clone, Deserialize)]
pub struct Memory {
    pub total: Option<Int>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct CpuInfo {
    pub model: Option<Text>,
    pub cpus: Option<Int>,
    pub flags: Option<Text>,
}

impl NodeStatus {
    /// `9.2.11`
    pub fn version(&self) -> Option<&str> {
        self.pveversion.as_deref()?.split('/').nth(1)
    }
}

/// `/nodes/N/time`, seconds since 1970.
#[derive(Debug, Clone, Deserialize)]
pub struct NodeTime {
    pub time: Int,
}

/// A row of `/nodes/N/services`.
#[derive(Debug, Clone, Deserialize)]
pub struct ServiceRow {
    pub service: Text,
    /// 9.x and 8.4: `active`, `failed`, …
    #[serde(rename = "active-state")]
    pub active_state: Option<Text>,
    /// `running`, `dead`, `exited`, …
    pub state: Option<Text>,
    /// `enabled`, `disabled`, `not-found`, `masked`, …
    #[serde(rename = "unit-state")]
    pub unit_state: Option<Text>,
}

/// A row of `/nodes/N/storage`.
#[derive(Debug, Clone, Deserialize)]
pub struct StorageStatus {
    pub storage: Text,
    pub active: Option<Flag>,
}

impl StorageStatus {
    pub fn names_of_inactive(rows: impl Iterator<Item = Self>) -> std::collections::BTreeSet<String> {
        rows.filter(|row| row.active == Some(Flag(false))).map(|row| row.storage.0).collect()
    }
}

/// A row of `/storage`: the configuration of a storage, the same on all nodes.
#[derive(Debug, Clone, Deserialize)]
pub struct StorageConfig {
    pub storage: Text,
    #[serde(rename = "type")]
    pub kind: Text,
    #[serde(default)]
    pub content: Items,
    /// The administrator's word. Network storages are shared by their type, whatever stands here.
    pub shared: Option<Flag>,
    /// Only on these nodes; all when missing.
    pub nodes: Option<Items>,
    pub disable: Option<Flag>,
    /// The machine that serves it: NFS, CIFS, a backup server.
    pub server: Option<Text>,
    /// The same for iSCSI.
    pub portal: Option<Text>,
    /// Monitors of a Ceph that is not this cluster's own.
    pub monhost: Option<Text>,
    pub path: Option<Text>,
    pub pool: Option<Text>,
    /// Of `rbd`: the erasure-coded pool that holds the data.
    #[serde(rename = "data-pool")]
    pub data_pool: Option<Text>,
    #[serde(rename = "fs-name")]
    pub fs_name: Option<Text>,
    /// Of LVM: the volume of an iSCSI storage that it lies on.
    pub base: Option<Text>,
    /// The key's fingerprint, never the key.
    #[serde(rename = "encryption-key")]
    pub encryption_key: Option<Text>,
}

/// A row of `/nodes/N/storage/S/content?content=backup`. Rows that the token may not see are left out in silence.
#[derive(Debug, Clone, Deserialize)]
pub struct BackupRow {
    pub volid: Text,
    pub encrypted: Option<Text>,
    /// Missing for files that Proxmox cannot tell whose they are.
    pub vmid: Option<Int>,
    /// Seconds since 1970.
    pub ctime: Option<Int>,
    /// Bytes.
    pub size: Option<Int>,
    pub verification: Option<Verification>,
    pub notes: Option<Text>,
}

/// What a backup server says of one snapshot.
#[derive(Debug, Clone, Deserialize)]
pub struct Verification {
    /// `ok`, `failed`, `none`
    pub state: Option<Text>,
}

/// A row of `/nodes/N/replication`: jobs whose guest is on N.
#[derive(Debug, Clone, Deserialize)]
pub struct ReplicationJob {
    pub id: Text,
    pub guest: Option<Int>,
    pub target: Option<Text>,
    pub disable: Option<Flag>,
    /// Seconds since 1970; 0 means never.
    pub last_sync: Option<Int>,
    pub fail_count: Option<Int>,
    pub error: Option<Text>,
}
