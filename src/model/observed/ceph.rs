//! What Ceph shows. Its levels say little (two of three copies gone is HEALTH_WARN), so codes and states count.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{HostName, NodeName, OsdId};
use crate::time::Time;

/// `status`, `osd tree`, `osd dump`, `quorum_status`, `mgr dump`, put together in one round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CephView {
    /// Monitors in quorum. Empty or a minority: everything else here may be old, whatever it says.
    pub quorum: BTreeSet<String>,
    pub monitors: BTreeSet<String>,
    pub active_mgr: Option<String>,
    pub standby_mgrs: BTreeSet<String>,
    /// Health code → what it says. Muted codes stay here.
    pub checks: BTreeMap<String, HealthCheck>,
    /// PG state (`active+clean+scrubbing`) → how many.
    pub pgs: BTreeMap<String, u64>,
    pub osds: BTreeMap<OsdId, Osd>,
    /// Cluster-wide flags.
    pub flags: BTreeSet<String>,
    /// Flags on host buckets: `node2` → {`noout`}.
    pub host_flags: BTreeMap<HostName, BTreeSet<String>>,
    pub pools: Vec<Pool>,
    /// Metadata servers, where there is a filesystem.
    #[serde(default)]
    pub mds: Vec<Mds>,
    /// Which host bucket is which member. A member without OSDs is not in it, nor is one whose OSDs are in several.
    pub hosts: BTreeMap<NodeName, HostName>,
    /// Members whose OSDs stand in several buckets: `pve1` → {`pve1`, `pve1-ssd`}.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub split: BTreeMap<NodeName, BTreeSet<HostName>>,
    /// OSDs whose CRUSH weight is zero: new ones, and those that a person emptied. They hold nothing.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub weightless: BTreeSet<OsdId>,
    /// Daemons that do not bear the name of a machine with OSDs (`mon.a`) → the host name or address of their machine, as far
    /// as Ceph says it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub machines: BTreeMap<String, String>,
    /// When noout was seen to appear on a host. Ceph does not keep it, so what was there at the first look has no time.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub noout_since: BTreeMap<HostName, Time>,
}

impl CephView {
    /// A majority of the known monitors agrees. Asked for first: without it every other answer may be old.
    pub fn quorate(&self) -> bool {
        self.quorum.len() * 2 > self.monitors.len() && !self.quorum.is_empty()
    }

    pub fn osds_of<'a>(&'a self, host: &'a HostName) -> impl Iterator<Item = (&'a OsdId, &'a Osd)> {
        self.osds.iter().filter(move |(_, osd)| &osd.host == host)
    }

    pub fn has_noout(&self, host: &HostName) -> bool {
        self.host_flags.get(host).is_some_and(|flags| flags.contains("noout"))
    }

    /// All buckets of a member, also where they are several.
    pub fn hosts_of<'a>(&'a self, node: &NodeName) -> impl Iterator<Item = &'a HostName> {
        self.hosts.get(node).into_iter().chain(self.split.get(node).into_iter().flatten())
    }

    /// Every member that has OSDs, with each of its buckets.
    pub fn buckets(&self) -> impl Iterator<Item = (&NodeName, &HostName)> {
        let split = self.split.iter().flat_map(|(node, hosts)| hosts.iter().map(move |host| (node, host)));
        self.hosts.iter().chain(split)
    }

    /// OSDs that are down, and Ceph still counts on them: copies are missing, or are about to be.
    pub fn missing(&self) -> Vec<OsdId> {
        let clean = self.unclean_pgs().is_empty();
        let missing = |osd: &Osd| !osd.up && (osd.r#in || !clean);
        self.osds.iter().filter(|(_, osd)| missing(osd)).map(|(id, _)| *id).collect()
    }

    /// OSDs that are down and out, while every placement group is clean without them: dead, and no danger.
    pub fn dead(&self) -> Vec<OsdId> {
        let missing = self.missing();
        self.osds.iter().filter(|(id, osd)| !osd.up && !missing.contains(id)).map(|(id, _)| *id).collect()
    }

    /// Host buckets that no member could be matched with. While there is one, a member that is missing in `hosts` is
    /// not known to be without OSDs: they may stand there.
    pub fn unmatched_hosts(&self) -> BTreeSet<&HostName> {
        let matched: BTreeSet<&HostName> = self.buckets().map(|(_, host)| host).collect();
        self.osds.values().map(|osd| &osd.host).filter(|host| !matched.contains(host)).collect()
    }

    /// PG states that are not active and clean; scrubbing and snapshot trimming are clean, `laggy` and `stale` are not.
    /// `active+clean+remapped` has all its copies, only not where CRUSH would like them: small clusters stay so for ever.
    pub fn unclean_pgs(&self) -> BTreeMap<&str, u64> {
        const FINE: [&str; 7] =
            ["active", "clean", "remapped", "scrubbing", "deep", "snaptrim", "snaptrim_wait"];
        let fine = |state: &str| {
            let words: BTreeSet<&str> = state.split('+').collect();
            words.contains("active")
                && words.contains("clean")
                && words.iter().all(|word| FINE.contains(word))
        };
        self.pgs
            .iter()
            .filter(|(state, n)| **n > 0 && !fine(state))
            .map(|(state, n)| (state.as_str(), *n))
            .collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HealthCheck {
    /// `HEALTH_WARN` or `HEALTH_ERR`.
    pub severity: String,
    pub summary: String,
    pub muted: bool,
}

impl HealthCheck {
    /// The summary, with a word that the check is muted: `HEALTH_OK` beside it would be confusing.
    pub fn text_with_muted(&self) -> String {
        if self.muted { format!("{} (muted)", self.summary) } else { self.summary.clone() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Osd {
    pub host: HostName,
    pub up: bool,
    /// Reweight above zero.
    pub r#in: bool,
    /// The version that it reported when it started: `18.2.7`. `None`: it never started, or reports none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// `ssd`, `hdd`, …; `None`: it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
}

/// A metadata server. Proxmox gives it its node's name; with another name its machine is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mds {
    pub name: String,
    /// The filesystem that it serves; `None`: it stands by.
    pub serves: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pool {
    pub name: String,
    pub kind: PoolKind,
    /// Copies, or shards of an erasure-coded pool.
    pub size: u32,
    pub min_size: u32,
    /// CRUSH bucket type that copies are spread over: `host`, `osd`, `rack`, …
    pub failure_domain: String,
    /// The rule says so: at most so many copies on one host. `None`: it follows from the failure domain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_host: Option<u32>,
    /// The only device class that its rule takes OSDs of.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
}

/// CRUSH's own types of buckets that hold a host, or are one: copies that are spread over them never share a host.
const HOST_AND_ABOVE: [&str; 11] =
    ["host", "chassis", "rack", "row", "pdu", "pod", "room", "datacenter", "zone", "region", "root"];

pub fn spreads_over_hosts(failure_domain: &str) -> bool {
    HOST_AND_ABOVE.contains(&failure_domain)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PoolKind {
    Replicated,
    /// `data`: shards needed to read (k).
    Erasure {
        data: u32,
    },
}

/// The answer of `osd ok-to-stop` for a whole set. It is about availability, never about redundancy, and says yes
/// for OSDs that do not exist and hosts that are down already.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OkToStop {
    pub asked: BTreeSet<OsdId>,
    pub ok: bool,
    pub ok_pgs: u64,
    pub bad_pgs: u64,
    /// It counted no placement group, and `osd df` says as well that these OSDs hold none.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub empty: bool,
}
