//! Responses about one node: its status, clock, services, storages, backups and replication jobs.

use serde::Deserialize;

use super::{PerlBool, PerlInt, PerlList, PerlStat, PerlString};

/// The response of `/nodes/N/status`, which the node itself provides.
#[derive(Debug, Clone, Deserialize)]
pub struct NodeStatusResponse {
    /// The uptime in seconds.
    pub uptime: Option<PerlInt>,
    /// The version of Proxmox VE, such as `pve-manager/9.2.11/14a22df35955d97d`.
    pub pveversion: Option<PerlString>,
    pub memory: Option<RawNodeMemory>,
    pub rootfs: Option<RawFileSystem>,
    pub cpuinfo: Option<RawCpuInfo>,
    #[serde(rename = "current-kernel")]
    pub current_kernel: Option<RawKernel>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawKernel {
    pub release: Option<PerlString>,
}

/// The size and use of a file system, in bytes.
#[derive(Debug, Clone, Deserialize)]
pub struct RawFileSystem {
    pub total: Option<PerlStat>,
    pub used: Option<PerlStat>,
    /// The free space without the blocks that the file system reserves.
    pub avail: Option<PerlStat>,
}

/// A row of `/nodes/N/apt/versions`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct PackageRow {
    #[serde(rename = "Package")]
    pub name: PerlString,
    #[serde(rename = "CurrentState")]
    pub state: Option<PerlString>,
    #[serde(rename = "OldVersion")]
    pub installed: Option<PerlString>,
    #[serde(rename = "Version")]
    pub candidate: Option<PerlString>,
}

/// A node's memory, in bytes.
#[derive(Debug, Clone, Deserialize)]
pub struct RawNodeMemory {
    pub total: Option<PerlInt>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawCpuInfo {
    pub sockets: Option<PerlInt>,
    pub model: Option<PerlString>,
    pub cpus: Option<PerlInt>,
    pub flags: Option<PerlString>,
    /// Whether hardware virtualization is available.
    pub hvm: Option<PerlBool>,
}

impl NodeStatusResponse {
    /// The Proxmox VE version number, such as `9.2.11`.
    pub fn version(&self) -> Option<&str> {
        self.pveversion.as_deref()?.split('/').nth(1)
    }
}

/// The response of `/nodes/N/config`.
#[derive(Debug, Clone, Deserialize)]
pub struct NodeConfigResponse {
    #[serde(rename = "startall-onboot-delay")]
    pub boot_delay_secs: Option<PerlInt>,
}

/// The response of `/nodes/N/time`: the node's clock in seconds since 1970.
#[derive(Debug, Clone, Deserialize)]
pub struct NodeTimeResponse {
    pub time: PerlInt,
    pub timezone: Option<PerlString>,
}

/// A row of `/nodes/N/services`.
#[derive(Debug, Clone, Deserialize)]
pub struct ServiceRow {
    pub service: PerlString,
    /// The systemd unit's state, such as `active` or `failed`. Proxmox 8.4 and 9.x send it.
    #[serde(rename = "active-state")]
    pub active_state: Option<PerlString>,
    /// The service's state, such as `running`, `dead` or `exited`.
    pub state: Option<PerlString>,
    /// The state of the unit file, such as `enabled`, `disabled`, `not-found` or `masked`.
    #[serde(rename = "unit-state")]
    pub unit_state: Option<PerlString>,
}

impl ServiceRow {
    pub(crate) fn is_running(&self) -> bool {
        self.active_state.as_deref() == Some("active") || self.state.as_deref() == Some("running")
    }
}

/// A row of `/nodes/N/storage`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct StorageStatusRow {
    pub storage: PerlString,
    pub active: Option<PerlBool>,
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    pub total: Option<PerlStat>,
    pub used: Option<PerlStat>,
}

impl StorageStatusRow {
    pub(crate) fn inactive_storage_names(rows: impl Iterator<Item = Self>) -> std::collections::BTreeSet<String> {
        rows.filter(|row| row.active == Some(PerlBool(false))).map(|row| row.storage.0).collect()
    }
}

/// A row of `/storage`: the configuration of a storage, the same on all nodes.
#[derive(Debug, Clone, Deserialize)]
pub struct StorageConfigRow {
    pub storage: PerlString,
    #[serde(rename = "type")]
    pub kind: PerlString,
    #[serde(default)]
    pub content: PerlList,
    /// Whether the administrator marked the storage as shared. Network storages are shared because of their type,
    /// whatever this says.
    pub shared: Option<PerlBool>,
    /// The nodes on which the storage is available; all nodes if absent.
    pub nodes: Option<PerlList>,
    pub disable: Option<PerlBool>,
    /// The host that serves an NFS, CIFS or backup server storage.
    pub server: Option<PerlString>,
    /// The host that serves an iSCSI storage.
    pub portal: Option<PerlString>,
    /// The addresses of an NVMe over Fabrics subsystem.
    pub portals: Option<PerlList>,
    /// The monitors of an external Ceph cluster.
    pub monhost: Option<PerlString>,
    pub path: Option<PerlString>,
    pub pool: Option<PerlString>,
    /// For `rbd`: the erasure-coded pool that holds the data.
    #[serde(rename = "data-pool")]
    pub data_pool: Option<PerlString>,
    #[serde(rename = "fs-name")]
    pub fs_name: Option<PerlString>,
    /// For an LVM storage on top of an iSCSI or NVMe storage: the volume that it uses.
    pub base: Option<PerlString>,
    /// For `pbs`: where on the server the backups are.
    pub datastore: Option<PerlString>,
    pub namespace: Option<PerlString>,
    pub port: Option<PerlString>,
    /// For `pbs`: the fingerprint of the server's certificate.
    pub fingerprint: Option<PerlString>,
    /// The fingerprint of the encryption key, never the key itself.
    #[serde(rename = "encryption-key")]
    pub encryption_key: Option<PerlString>,
}

impl StorageConfigRow {
    /// The server's address, or its addresses separated by commas.
    pub(crate) fn server_addresses(&self) -> Option<String> {
        let single = self.server.as_ref().or(self.portal.as_ref()).map(|server| server.0.clone());
        single.or_else(|| self.portals.as_ref().map(|portals| portals.0.join(","))).filter(|text| !text.is_empty())
    }

    /// The content types. Since 9.3 a storage may allow only the disks of VMs or of containers, under other names.
    pub(crate) fn content_types(&self) -> impl Iterator<Item = String> {
        self.content.0.iter().map(|kind| match kind.as_str() {
            "vm-vol" => "images".to_owned(),
            "ct-vol" => "rootdir".to_owned(),
            other => other.to_owned(),
        })
    }
}

/// A row of `/nodes/N/storage/S/content?content=backup`. Proxmox silently omits rows that the API token may not see.
#[derive(Debug, Clone, Deserialize)]
pub struct BackupRow {
    pub volid: PerlString,
    pub encrypted: Option<PerlString>,
    /// The guest's ID. It is absent if Proxmox cannot tell which guest the file belongs to.
    pub vmid: Option<PerlInt>,
    /// The backup's creation time, in seconds since 1970.
    pub ctime: Option<PerlInt>,
    /// The backup's size in bytes.
    pub size: Option<PerlInt>,
    pub verification: Option<RawVerification>,
    pub notes: Option<PerlString>,
}

/// A backup server's verification result for one snapshot.
#[derive(Debug, Clone, Deserialize)]
pub struct RawVerification {
    /// The result of the verification: `ok`, `failed` or `none`.
    pub state: Option<PerlString>,
    pub upid: Option<PerlString>,
}

/// A row of `/nodes/N/replication`: jobs whose guest is on N.
#[derive(Debug, Clone, Deserialize)]
pub struct ReplicationJobRow {
    pub id: PerlString,
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    pub guest: Option<PerlInt>,
    pub target: Option<PerlString>,
    pub disable: Option<PerlBool>,
    /// The time of the last replication, in seconds since 1970; 0 means never.
    pub last_sync: Option<PerlInt>,
    pub last_try: Option<PerlInt>,
    pub next_sync: Option<PerlInt>,
    pub schedule: Option<PerlString>,
    /// Set while the job runs.
    pub pid: Option<PerlInt>,
    pub fail_count: Option<PerlInt>,
    pub error: Option<PerlString>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_storage_for_only_some_volume_types_still_holds_disks() {
        let json = r#"{"storage":"fabric","type":"nvmeof","content":"vm-vol,ct-vol,vm-state","portals":""}"#;
        let row: StorageConfigRow = serde_json::from_str(json).expect("a storage");
        assert_eq!(row.content_types().collect::<Vec<_>>(), ["images", "rootdir", "vm-state"]);
        assert_eq!(row.server_addresses(), None);
    }
}
