//! Builds the combined view of `status`, `osd tree`, `osd dump`, `quorum_status` and `mgr dump`.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{self, CephHealthCheck, CephView, OkToStop};
use pitlane_model::seen::PortError;
use pitlane_model::time::age_at;

use super::super::SimCluster;
use super::SimCeph;

/// How long a monitor that has lost quorum still lists the old quorum.
const OLD_QUORUM_SECS: u64 = 7;

impl SimCluster {
    /// Returns what one poll of Ceph reports.
    ///
    /// # Errors
    /// There is no Ceph, no monitor responds, or an election is in progress.
    pub(crate) fn read_ceph(&self) -> Result<CephView, PortError> {
        let ceph = self.ceph_or_not_configured_error()?;
        if ceph.quorum_was.is_empty() {
            return Err(PortError::TooSlow("no monitor answers".into()));
        }
        if let Some(lost) = ceph.quorum_lost {
            let mut old = ceph.view_before_quorum_loss.clone().ok_or_else(|| PortError::TooSlow("no quorum".into()))?;
            if age_at(self.now, lost).as_secs() >= OLD_QUORUM_SECS {
                old.quorum = BTreeSet::new();
            }
            return Ok(old);
        }
        if self.now < ceph.electing_until {
            return Err(PortError::TooSlow("the monitors are electing; no answer in time".into()));
        }
        Ok(self.build_ceph_view(ceph))
    }

    /// Simulates `osd ok-to-stop` for a set of OSDs. Without quorum Ceph answers from old maps, so callers must check
    /// quorum first.
    ///
    /// # Errors
    /// Without a manager the command hangs until it is killed. During a manager failover it reports "unknown state".
    pub fn query_ok_to_stop(&self, osds: &BTreeSet<pitlane_model::ids::OsdId>) -> Result<OkToStop, PortError> {
        let ceph = self.ceph_or_not_configured_error()?;
        match (&ceph.active_mgr, ceph.mgr_lost) {
            (None, _) => Err(PortError::TooSlow("no manager answers".into())),
            (_, Some(_)) => Err(PortError::Refused("EAGAIN: PGs have unknown state".into())),
            _ => Ok(ceph.report_ok_to_stop(osds)),
        }
    }

    pub(super) fn ceph_or_not_configured_error(&self) -> Result<&SimCeph, PortError> {
        self.ceph.as_ref().ok_or_else(|| PortError::NotConfigured("there is no Ceph here".into()))
    }

    pub(super) fn build_ceph_view(&self, ceph: &SimCeph) -> CephView {
        let mut members: BTreeMap<NodeName, BTreeSet<HostName>> = BTreeMap::new();
        for (host, node) in &ceph.hosts {
            members.entry(node.clone()).or_default().insert(host.clone());
        }
        let mgr_alive = |mgr: &String| ceph.mgrs.get(mgr).is_some_and(|node| self.is_ceph_reachable_on(node));
        CephView {
            quorum: ceph.quorum_was.iter().cloned().collect(),
            monitors: ceph.mons.keys().cloned().collect(),
            active_mgr: ceph.active_mgr.clone(),
            standby_mgrs: ceph
                .mgrs
                .keys()
                .filter(|mgr| Some(*mgr) != ceph.active_mgr.as_ref() && mgr_alive(mgr))
                .cloned()
                .collect(),
            checks: self.health_checks(ceph),
            pgs: ceph.reported_pg_states.clone(),
            osds: ceph.osds.iter().map(|(id, o)| (*id, self.observed_osd(ceph, *id, o))).collect(),
            osd_devices: ceph.osd_devices.clone(),
            flags: ceph.flags.keys().cloned().collect(),
            host_flags: all_host_flags(ceph),
            pools: ceph.pools.iter().map(|placed| placed.pool.clone()).collect(),
            mds: ceph
                .mds
                .keys()
                .filter(|node| self.is_ceph_reachable_on(node))
                .map(|node| metadata_server(ceph, node))
                .collect(),
            filesystems: ceph
                .mds
                .values()
                .flatten()
                .map(|name| (name.clone(), filesystem_settings(ceph, name)))
                .collect(),
            hosts: members.iter().filter_map(|(node, hosts)| Some((node.clone(), single_host(hosts)?))).collect(),
            split: members.into_iter().filter(|(_, hosts)| hosts.len() > 1).collect(),
            weightless: BTreeSet::new(),
            machines: nodes_by_daemon_name(ceph),
            noout_since: ceph.host_noout.iter().map(|(host, (_, since))| (host.clone(), *since)).collect(),
        }
    }

    fn observed_osd(&self, ceph: &SimCeph, id: OsdId, osd: &super::SimOsd) -> observed::Osd {
        let version = ceph.versions.get(&id).map_or(super::DEFAULT_CEPH_RELEASE, String::as_str).to_owned();
        observed::Osd {
            host: osd.host.clone(),
            up: osd.up,
            r#in: osd.r#in,
            version: Some(version),
            class: Some("ssd".to_owned()),
            up_from: Some(osd.up_from),
        }
    }

    /// Returns the current health checks. As in real Ceph, a dead OSD stops causing `OSD_DOWN` once it is marked out.
    fn health_checks(&self, ceph: &SimCeph) -> BTreeMap<String, CephHealthCheck> {
        let mut found: BTreeMap<String, CephHealthCheck> = ceph.checks.clone();
        let mut raise = |code: &str, summary: String| {
            let check = CephHealthCheck { severity: "HEALTH_WARN".into(), summary, muted: ceph.muted.contains(code) };
            found.insert(code.to_owned(), check);
        };
        let down: Vec<_> = ceph.osds.values().filter(|o| !o.up && o.r#in).collect();
        if !down.is_empty() {
            raise("OSD_DOWN", format!("{} osds down", down.len()));
        }
        let dead = |host: &HostName| ceph.osds.values().filter(|o| &o.host == host).all(|o| !o.up);
        let hosts: BTreeSet<&HostName> = down.iter().map(|o| &o.host).filter(|host| dead(host)).collect();
        if !hosts.is_empty() {
            raise("OSD_HOST_DOWN", format!("{} host(s) down", hosts.len()));
        }
        let away = ceph.mons.len() - ceph.quorum_was.len();
        if away > 0 {
            raise("MON_DOWN", format!("{away}/{} mons down", ceph.mons.len()));
        }
        if ceph.active_mgr.is_none() {
            raise("MGR_DOWN", "no active mgr".into());
        }
        if !ceph.host_noout.is_empty() {
            raise("OSD_FLAGS", "1 OSDs or CRUSH nodes have flags set".into());
        }
        if !ceph.flags.is_empty() {
            let flags: Vec<&str> = ceph.flags.keys().map(String::as_str).collect();
            raise("OSDMAP_FLAGS", format!("{} flag(s) set", flags.join(",")));
        }
        if ceph.reported_pg_states.iter().any(|(state, n)| *n > 0 && state.contains("degraded")) {
            raise("PG_DEGRADED", "Degraded data redundancy".into());
        }
        if ceph.reported_pg_states.iter().any(|(state, n)| *n > 0 && !state.contains("active")) {
            raise("PG_AVAILABILITY", "Reduced data availability".into());
        }
        found
    }
}

fn single_host(hosts: &BTreeSet<HostName>) -> Option<HostName> {
    if hosts.len() == 1 { hosts.first().cloned() } else { None }
}

/// Returns the node on which each monitor and manager runs. Daemons that are named after a node with OSDs are left out.
fn nodes_by_daemon_name(ceph: &SimCeph) -> BTreeMap<String, String> {
    let named: BTreeSet<&str> = ceph.hosts.values().map(NodeName::as_str).collect();
    let of = |kind: &'static str, daemons: &BTreeMap<String, NodeName>| {
        let own = daemons.iter().filter(|(name, _)| !named.contains(name.as_str()));
        own.map(|(name, node)| (format!("{kind}.{name}"), node.to_string())).collect::<Vec<_>>()
    };
    of("mon", &ceph.mons).into_iter().chain(of("mgr", &ceph.mgrs)).collect()
}

/// The active servers of a filesystem have their ranks in the order of their names.
fn metadata_server(ceph: &SimCeph, node: &NodeName) -> observed::MetadataServer {
    let name = node.to_string();
    if let Some(active) = ceph.mds_follows.get(node) {
        let active = metadata_server(ceph, active);
        let only_for = Some(active.serves.into_iter().collect());
        return observed::MetadataServer { name, serves: None, rank: active.rank, only_for };
    }

    let serves = ceph.mds.get(node).cloned().flatten();
    let earlier = ceph.mds.range(..node.clone()).filter(|(_, other)| **other == serves).count();
    let rank = serves.as_ref().and_then(|_| u32::try_from(earlier).ok());
    observed::MetadataServer { name, serves, rank, only_for: None }
}

fn filesystem_settings(ceph: &SimCeph, name: &str) -> observed::FilesystemSettings {
    observed::FilesystemSettings {
        max_mds: Some(ceph.mds.values().flatten().filter(|served| *served == name).count()),
        allow_standby_replay: Some(ceph.standby_replay.contains(name)),
    }
}

fn all_host_flags(ceph: &SimCeph) -> BTreeMap<HostName, BTreeSet<String>> {
    let mut all = ceph.host_flags.clone();
    for host in ceph.host_noout.keys() {
        all.entry(host.clone()).or_default().insert("noout".to_owned());
    }
    all
}
