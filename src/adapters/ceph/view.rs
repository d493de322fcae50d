//! Combines the responses of one observation into a `CephView`.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::HostName;
use pitlane_model::observed::{CephHealthCheck, CephView, FilesystemSettings, MetadataServer, OsdDevice};

use super::error::CephError;
use super::wire::{
    CephStatusResponse, FsDumpResponse, MgrDumpResponse, OsdDumpResponse, OsdTreeResponse, QuorumStatusResponse,
    RawCrushRule, RawHealth, RawMdsInfo, RawOsdMetadata, RawPgMap, RawStandbyMds,
};
use super::{hosts, pools};

/// The responses of one observation.
pub(crate) struct CephResponses {
    pub quorum: QuorumStatusResponse,
    pub tree: OsdTreeResponse,
    pub dump: OsdDumpResponse,
    pub mgrs: MgrDumpResponse,
    pub rules: Vec<RawCrushRule>,
    pub metadata: Vec<RawOsdMetadata>,
    pub status: CephStatusResponse,
    /// `None` if the status says that there is no filesystem.
    pub filesystems: Option<FsDumpResponse>,
    /// The machines of the daemons that are not named after their host.
    pub machines: BTreeMap<String, String>,
}

impl CephResponses {
    /// # Errors
    /// Data that decisions depend on is missing or inconsistent.
    pub(crate) fn into_view(self) -> Result<CephView, CephError> {
        let mut osds = hosts::osds_from_tree(&self.tree)?;
        let mut osd_devices = BTreeMap::new();
        let up_from: BTreeMap<i64, u64> = self.dump.osds.iter().filter_map(|o| Some((o.osd, o.up_from?))).collect();
        for (id, osd) in &mut osds {
            osd.up_from = up_from.get(&i64::from(id.0)).copied();
            let metadata = self.metadata.iter().find(|m| m.id == i64::from(id.0));
            osd.version = metadata.and_then(|m| m.ceph_version_short.clone());
            if let Some(devices) = metadata.map(parse_osd_devices).filter(|devices| !devices.is_empty()) {
                osd_devices.insert(*id, devices);
            }
        }
        let (hosts, split) = hosts::map_members_to_buckets(&osds, &self.metadata, &self.tree);
        Ok(CephView {
            pools: pools::parse_pools(&self.dump, &self.rules)?,
            // Only monitors that were in quorum both at the start and at the end of the observation count.
            quorum: self.quorum.quorum_names.intersection(&self.status.quorum_names).cloned().collect(),
            monitors: self.quorum.monmap.mons.into_iter().map(|mon| mon.name).collect(),
            active_mgr: self.mgrs.active_manager().map(str::to_owned),
            standby_mgrs: self.mgrs.standbys.into_iter().map(|mgr| mgr.name).collect(),
            checks: health_checks(self.status.health),
            pgs: pg_counts_by_state(&self.status.pgmap),
            filesystems: self.filesystems.as_ref().map(filesystem_settings).unwrap_or_default(),
            mds: self.filesystems.map(metadata_servers).unwrap_or_default(),
            hosts,
            split,
            weightless: hosts::zero_weight_osds(&self.tree),
            machines: self.machines,
            noout_since: BTreeMap::new(),
            flags: cluster_flags(&self.dump),
            host_flags: bucket_osd_and_class_flags(&self.dump),
            osds,
            osd_devices,
        })
    }
}

fn parse_osd_devices(metadata: &RawOsdMetadata) -> Vec<OsdDevice> {
    let ids = metadata.device_ids.as_deref().unwrap_or_default();
    let ids: BTreeMap<&str, &str> = ids.split(',').filter_map(|pair| pair.split_once('=')).collect();
    let all = metadata.devices.as_deref().unwrap_or_default();
    let with_data = metadata.bluestore_bdev_devices.as_deref().unwrap_or(all);

    let devices = all.split(',').filter(|name| !name.is_empty()).map(|name| OsdDevice {
        name: name.to_owned(),
        id: ids.get(name).map(|id| (*id).to_owned()),
        has_data: with_data.split(',').any(|other| other == name),
    });
    devices.collect()
}

fn filesystem_settings(dump: &FsDumpResponse) -> BTreeMap<String, FilesystemSettings> {
    /// `CEPH_MDSMAP_ALLOW_STANDBY_REPLAY`. Only newer releases also print the flags by name.
    const ALLOW_STANDBY_REPLAY: u64 = 1 << 5;
    let settings = dump.filesystems.iter().map(|fs| {
        let allow_standby_replay = fs.mdsmap.flags.map(|flags| flags & ALLOW_STANDBY_REPLAY != 0);
        (fs.mdsmap.fs_name.clone(), FilesystemSettings { max_mds: fs.mdsmap.max_mds, allow_standby_replay })
    });
    settings.collect()
}

fn metadata_servers(dump: FsDumpResponse) -> Vec<MetadataServer> {
    let standby = dump.standbys.iter().map(|mds| MetadataServer {
        name: mds.name.clone(),
        only_for: filesystems_open_to(mds, &dump),
        ..MetadataServer::default()
    });
    let with_rank = dump
        .filesystems
        .iter()
        .flat_map(|fs| fs.mdsmap.info.values().map(|mds| metadata_server_with_rank(mds, &fs.mdsmap.fs_name)));
    standby.chain(with_rank).collect()
}

/// A server in standby-replay replaces only the rank that it follows, and none if that is unknown.
fn metadata_server_with_rank(mds: &RawMdsInfo, filesystem: &str) -> MetadataServer {
    let name = mds.name.clone();
    let rank = mds.rank.and_then(|rank| u32::try_from(rank).ok());
    if mds.state.starts_with("up:standby") {
        let only_for = rank.map(|_| filesystem.to_owned()).into_iter().collect();
        return MetadataServer { name, serves: None, rank, only_for: Some(only_for) };
    }
    MetadataServer { name, serves: Some(filesystem.to_owned()), rank, only_for: None }
}

/// A standby that prefers one filesystem also serves the others, unless they refuse that. `None` stands for all.
fn filesystems_open_to(standby: &RawStandbyMds, dump: &FsDumpResponse) -> Option<BTreeSet<String>> {
    /// `CEPH_MDSMAP_REFUSE_STANDBY_FOR_ANOTHER_FS`
    const REFUSE_STANDBY_FOR_ANOTHER_FS: u64 = 1 << 7;
    let preferred = standby.join_fscid.filter(|id| *id >= 0)?;
    let open = dump.filesystems.iter().filter(|fs| {
        fs.id == Some(preferred) || fs.mdsmap.flags.is_some_and(|flags| flags & REFUSE_STANDBY_FOR_ANOTHER_FS == 0)
    });
    Some(open.map(|fs| fs.mdsmap.fs_name.clone()).collect())
}

fn health_checks(health: RawHealth) -> BTreeMap<String, CephHealthCheck> {
    let check = |c: super::wire::RawHealthCheck| CephHealthCheck {
        severity: c.severity,
        summary: c.summary.message,
        muted: c.muted,
    };
    health.checks.into_iter().map(|(code, c)| (code, check(c))).collect()
}

/// Counts the placement groups in each state. Those without a listed state are counted as `unknown`.
fn pg_counts_by_state(map: &RawPgMap) -> BTreeMap<String, u64> {
    let mut states: BTreeMap<String, u64> = BTreeMap::new();
    for state in &map.pgs_by_state {
        *states.entry(state.state_name.clone()).or_default() += state.count;
    }
    let counted: u64 = states.values().sum();
    if counted < map.num_pgs {
        *states.entry("unknown".to_owned()).or_default() += map.num_pgs - counted;
    }
    states
}

fn cluster_flags(dump: &OsdDumpResponse) -> BTreeSet<String> {
    let from_text =
        || dump.flags.iter().flat_map(|f| f.split(',')).filter(|f| !f.is_empty()).map(str::to_owned).collect();
    dump.flags_set.clone().unwrap_or_else(from_text)
}

/// Returns the flags of buckets, single OSDs and device classes in one map. OSDs have keys such as `osd.4`, and classes
/// keys such as `class hdd`, which cannot clash with a bucket's name. pitlane sets flags only on buckets, so flags on
/// OSDs and classes always come from an operator.
fn bucket_osd_and_class_flags(dump: &OsdDumpResponse) -> BTreeMap<HostName, BTreeSet<String>> {
    const GROUP: [&str; 4] = ["noup", "nodown", "noin", "noout"];
    let of_class = dump.device_class_flags.iter().map(|(class, f)| (HostName::for_device_class(class).0, f.clone()));
    let of_osd = dump.osds.iter().map(|osd| {
        let flags = osd.state.iter().filter(|s| GROUP.contains(&s.as_str())).cloned().collect();
        (format!("osd.{}", osd.osd), flags)
    });
    let of_bucket = dump.crush_node_flags.iter().map(|(name, f)| (name.clone(), f.clone()));
    of_bucket
        .chain(of_class)
        .chain(of_osd)
        .filter(|(_, flags): &(String, BTreeSet<String>)| !flags.is_empty())
        .map(|(name, flags)| (HostName(name), flags))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_osd_has_the_disks_of_its_data_and_its_database() {
        let parse = |json: &str| parse_osd_devices(&serde_json::from_str::<RawOsdMetadata>(json).expect(json));
        let json = r#"{"id":0,"devices":"nvme0n1,sdb","device_ids":"nvme0n1=M_FAST","bluestore_bdev_devices":"sdb"}"#;
        let database = OsdDevice { name: "nvme0n1".into(), id: Some("M_FAST".into()), has_data: false };
        let data = OsdDevice { name: "sdb".into(), id: None, has_data: true };
        assert_eq!(parse(json), [database, data]);
        assert!(parse(r#"{"id":0,"devices":"","device_ids":""}"#).is_empty());
    }
}
