//! The observed state of Ceph. Decisions use health codes and states instead of severities. Severities mislead: Ceph
//! reports the loss of two of three copies only as HEALTH_WARN.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{HostName, NodeName, OsdId};
use crate::time::Time;

/// The combined output of `status`, `osd tree`, `osd dump`, `quorum_status` and `mgr dump` from one poll.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CephView {
    /// The monitors in quorum. Without a majority, all other fields may be stale.
    pub quorum: BTreeSet<String>,
    pub monitors: BTreeSet<String>,
    pub active_mgr: Option<String>,
    pub standby_mgrs: BTreeSet<String>,
    /// The active health checks by code, including muted ones.
    pub checks: BTreeMap<String, CephHealthCheck>,
    /// The number of placement groups in each state, such as `active+clean+scrubbing`.
    pub pgs: BTreeMap<String, u64>,
    pub osds: BTreeMap<OsdId, Osd>,
    /// The disks that each OSD used at its last start. An OSD that reports none has no entry.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub osd_devices: BTreeMap<OsdId, Vec<OsdDevice>>,
    /// Cluster-wide flags.
    pub flags: BTreeSet<String>,
    /// Flags on host buckets: `node2` → {`noout`}.
    pub host_flags: BTreeMap<HostName, BTreeSet<String>>,
    pub pools: Vec<CephPool>,
    /// Metadata servers, where there is a filesystem.
    #[serde(default)]
    pub mds: Vec<MetadataServer>,
    /// The settings of each CephFS filesystem, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub filesystems: BTreeMap<String, FilesystemSettings>,
    /// The CRUSH host bucket of each member. Members without OSDs, or with OSDs in several buckets, are absent.
    pub hosts: BTreeMap<NodeName, HostName>,
    /// Members whose OSDs are in several buckets: `pve1` → {`pve1`, `pve1-ssd`}.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub split: BTreeMap<NodeName, BTreeSet<HostName>>,
    /// OSDs with a CRUSH weight of zero, which hold no data: new ones and those that an operator emptied.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub weightless: BTreeSet<OsdId>,
    /// The host name or address of each daemon whose name does not reveal its machine, such as `mon.a`. Present only if
    /// Ceph reports one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub machines: BTreeMap<String, String>,
    /// When noout was first seen on a host. Ceph does not record this, so a flag that was set before the first
    /// observation has no entry.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub noout_since: BTreeMap<HostName, Time>,
}

impl CephView {
    /// Whether a majority of the known monitors is in quorum. Check this first: without quorum, all other data may be
    /// stale.
    pub fn has_quorum(&self) -> bool {
        self.quorum.len() * 2 > self.monitors.len() && !self.quorum.is_empty()
    }

    pub fn osds_on_host<'a>(&'a self, host: &'a HostName) -> impl Iterator<Item = (&'a OsdId, &'a Osd)> {
        self.osds.iter().filter(move |(_, osd)| &osd.host == host)
    }

    pub fn has_noout(&self, host: &HostName) -> bool {
        self.host_flags.get(host).is_some_and(|flags| flags.contains("noout"))
    }

    /// All CRUSH host buckets of a member.
    pub fn crush_buckets_of_node<'a>(&'a self, node: &NodeName) -> impl Iterator<Item = &'a HostName> {
        self.hosts.get(node).into_iter().chain(self.split.get(node).into_iter().flatten())
    }

    /// Every member that has OSDs, with each of its buckets.
    pub fn nodes_with_crush_buckets(&self) -> impl Iterator<Item = (&NodeName, &HostName)> {
        let split = self.split.iter().flat_map(|(node, hosts)| hosts.iter().map(move |host| (node, host)));
        self.hosts.iter().chain(split)
    }

    /// OSDs that are down although Ceph still relies on them, so copies are or will soon be missing.
    pub fn missing_osds(&self) -> Vec<OsdId> {
        let clean = self.unclean_pg_counts_by_state().is_empty();
        let missing = |osd: &Osd| !osd.up && (osd.r#in || !clean);
        self.osds.iter().filter(|(_, osd)| missing(osd)).map(|(id, _)| *id).collect()
    }

    /// OSDs that are down and out while every placement group is clean. They are no danger.
    pub fn harmless_down_osds(&self) -> Vec<OsdId> {
        let missing = self.missing_osds();
        self.osds.iter().filter(|(id, osd)| !osd.up && !missing.contains(id)).map(|(id, _)| *id).collect()
    }

    /// Host buckets that could not be matched to a member. While one exists, a member that is absent from `hosts` may
    /// still have OSDs.
    pub fn crush_hosts_without_member(&self) -> BTreeSet<&HostName> {
        let matched: BTreeSet<&HostName> = self.nodes_with_crush_buckets().map(|(_, host)| host).collect();
        self.osds.values().map(|osd| &osd.host).filter(|host| !matched.contains(host)).collect()
    }

    /// The PG states in which a copy may be missing. Scrubbing, snapshot trimming and misplaced data lack none; `laggy`
    /// and `stale` may.
    pub fn unclean_pg_counts_by_state(&self) -> BTreeMap<&str, u64> {
        let unclean = self.pgs.iter().filter(|(state, n)| **n > 0 && !has_every_copy(state));
        unclean.map(|(state, n)| (state.as_str(), *n)).collect()
    }

    /// The placement groups that have every copy, and are being moved or wait for that.
    pub fn count_misplaced_pgs(&self) -> u64 {
        self.pgs.iter().filter(|(state, _)| has_every_copy(state) && state.contains("backfill")).map(|(_, n)| n).sum()
    }
}

/// A backfill that replaces a lost copy also has the word `degraded` or `undersized`.
fn has_every_copy(pg_state: &str) -> bool {
    const WHOLE: [&str; 3] = ["clean", "backfill_wait", "backfilling"];
    const HARMLESS: [&str; 7] =
        ["active", "remapped", "scrubbing", "deep", "snaptrim", "snaptrim_wait", "forced_backfill"];
    let words: Vec<&str> = pg_state.split('+').collect();
    words.contains(&"active")
        && words.iter().any(|word| WHOLE.contains(word))
        && words.iter().all(|word| WHOLE.contains(word) || HARMLESS.contains(word))
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephHealthCheck {
    /// `HEALTH_WARN` or `HEALTH_ERR`, or `HEALTH_OK` for a notice.
    pub severity: String,
    pub summary: String,
    pub muted: bool,
}

impl CephHealthCheck {
    /// Whether Ceph's own status ignores the check: it is muted, or only a notice.
    pub fn is_ignored_by_ceph(&self) -> bool {
        self.muted || self.severity == "HEALTH_OK"
    }

    /// The summary, marked if the check is muted, so that it is not confusing next to `HEALTH_OK`.
    pub fn summary_with_muted_marker(&self) -> String {
        if self.muted { format!("{} (muted)", self.summary) } else { self.summary.clone() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Osd {
    pub host: HostName,
    pub up: bool,
    /// The OSD's reweight is above zero.
    pub r#in: bool,
    /// The version reported at startup, such as `18.2.7`; `None` if the OSD never started or reports none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The device class, such as `ssd` or `hdd`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// The epoch of the OSD map in which it was last marked up. It changes after a restart, and after the monitors have
    /// marked a running OSD down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_from: Option<u64>,
}

/// A disk with an OSD's data, database or log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OsdDevice {
    /// The kernel's name, such as `sdb`. It may pass on to another disk once the OSD has stopped.
    pub name: String,
    /// Ceph's ID of the disk, such as `VENDOR_MODEL_SERIAL`.
    pub id: Option<String>,
    pub has_data: bool,
}

impl OsdDevice {
    pub fn has_serial(&self, serial: &str) -> bool {
        let model = self.id.as_deref().and_then(|id| id.strip_suffix(serial));
        model.is_some_and(|model| model.is_empty() || model.ends_with('_'))
    }

    pub fn has_path(&self, path: Option<&str>) -> bool {
        path.and_then(|path| path.strip_prefix("/dev/")) == Some(self.name.as_str())
    }
}

/// A metadata server. Proxmox names it after its node; with any other name, its machine is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetadataServer {
    pub name: String,
    /// The filesystem that it serves; `None` for a standby.
    pub serves: Option<String>,
    /// The rank that it holds, or that it follows in standby-replay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
    /// The filesystems to which a standby is limited; `None` if every one may use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only_for: Option<BTreeSet<String>>,
}

impl MetadataServer {
    /// Whether Ceph lets this server take over from an active one.
    pub fn may_replace(&self, active: &Self) -> bool {
        let Some(filesystem) = &active.serves else { return false };
        let fits_filesystem = self.only_for.as_ref().is_none_or(|names| names.contains(filesystem));
        let fits_rank = self.rank.is_none() || self.rank == active.rank;
        self.serves.is_none() && fits_filesystem && fits_rank
    }
}

/// The settings that let several metadata servers work on one filesystem. `None` means that Ceph does not report one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilesystemSettings {
    pub max_mds: Option<usize>,
    pub allow_standby_replay: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephPool {
    pub name: String,
    pub kind: PoolKind,
    /// Copies, or shards of an erasure-coded pool.
    pub size: u32,
    pub min_size: u32,
    /// CRUSH bucket type that copies are spread over: `host`, `osd`, `rack`, …
    pub failure_domain: String,
    /// The maximum number of copies per host, if the CRUSH rule sets one. Otherwise it follows from the failure domain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_host: Option<u32>,
    /// The device class to which the pool's CRUSH rule is restricted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
}

/// CRUSH's built-in bucket types from `host` upwards. Copies that are spread over these never share a host.
const HOST_AND_ABOVE: [&str; 11] =
    ["host", "chassis", "rack", "row", "pdu", "pod", "room", "datacenter", "zone", "region", "root"];

pub fn is_host_level_or_above(failure_domain: &str) -> bool {
    HOST_AND_ABOVE.contains(&failure_domain)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PoolKind {
    Replicated,
    /// An erasure-coded pool. `data` is the number of shards needed to read an object, which Ceph calls k.
    Erasure {
        data: u32,
    },
}

/// The answer of `osd ok-to-stop` for a set of OSDs. Ceph checks only that the data stays available, not that it stays
/// redundant. It also approves OSDs that do not exist and hosts that are already down.
///
/// Ceph 20 examines a placement group only if one of these OSDs is the last in its list of copies. So a no is right, but
/// a yes and its count prove nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OkToStop {
    pub asked: BTreeSet<OsdId>,
    pub ok: bool,
    pub ok_pgs: u64,
    pub bad_pgs: u64,
}
