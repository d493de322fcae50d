//! Simulated Ceph: OSDs, monitors, managers and flags. It tracks both the true state and the partly outdated state that
//! Ceph reports.

use serde::{Deserialize, Serialize};

mod actions;
mod cold_start;
mod crashes;
mod pgs;
mod view;

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::finished_nodes::CephCrash;
use pitlane_model::observed::{CephHealthCheck, CephPool, CephView, OsdDevice};
use pitlane_model::time::{Time, age_at, time_after};

use super::{PartitionKind, SimActor, SimCluster, SimNodeState};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimCeph {
    /// The member that each CRUSH host bucket belongs to.
    pub hosts: BTreeMap<HostName, NodeName>,
    pub osds: BTreeMap<OsdId, SimOsd>,
    /// The member that each monitor runs on.
    pub mons: BTreeMap<String, NodeName>,
    /// Monitors whose daemon is stopped while their host keeps running.
    #[serde(default)]
    pub stopped_mons: BTreeSet<String>,
    /// The member that each manager runs on.
    pub mgrs: BTreeMap<String, NodeName>,
    pub active_mgr: Option<String>,
    pub pools: Vec<SimPool>,
    /// The cluster-wide flags, with who first set each and when. Real Ceph does not record that.
    pub flags: BTreeMap<String, (SimActor, Time)>,
    /// The hosts with noout, with who first set it and when.
    pub host_noout: BTreeMap<HostName, (SimActor, Time)>,
    /// Per-host flags other than noout.
    #[serde(default)]
    pub host_flags: BTreeMap<HostName, BTreeSet<String>>,
    /// Extra health checks that a test has raised, whether harmless or serious.
    pub checks: BTreeMap<String, CephHealthCheck>,
    pub muted: BTreeSet<String>,
    #[serde(default)]
    pub(crate) crashes: Vec<CephCrash>,
    /// `mon_osd_down_out_interval`, in seconds.
    pub out_after: u64,
    /// The PG counts by state that the active manager last reported to the monitors.
    #[serde(rename = "shown")]
    pub(crate) reported_pg_states: BTreeMap<String, u64>,
    pub(crate) mgr_lost: Option<Time>,
    pub(crate) electing_until: Time,
    pub(crate) quorum_lost: Option<Time>,
    pub(crate) quorum_was: Vec<String>,
    /// When the set of running monitors last changed.
    pub(crate) mons_since: Time,
    #[serde(rename = "last")]
    pub(crate) view_before_quorum_loss: Option<CephView>,
    /// When a daemon last started, stopped or moved. PG states settle within [`SETTLED_AFTER_SECS`] after this time.
    pub(crate) changed: Time,
    /// When noout was last cleared on each host. From then on, the timer that marks the host's down OSDs out runs anew.
    pub(crate) noout_gone: BTreeMap<HostName, Time>,
    /// The Ceph version of each OSD that does not run the default release.
    #[serde(default)]
    pub versions: BTreeMap<OsdId, String>,
    /// The disks of the OSDs that report theirs.
    #[serde(default)]
    pub osd_devices: BTreeMap<OsdId, Vec<OsdDevice>>,
    /// The metadata servers by node. An active one has the name of its file system, and a standby has `None`.
    #[serde(default)]
    pub mds: BTreeMap<NodeName, Option<String>>,
    /// For each standby that is in standby-replay, the active server that it follows.
    #[serde(default)]
    pub mds_follows: BTreeMap<NodeName, NodeName>,
    /// The file systems that have `allow_standby_replay` set.
    #[serde(default)]
    pub standby_replay: BTreeSet<String>,
    /// Set from the moment when all nodes are off until the PGs have peered.
    #[serde(default)]
    pub(crate) cold_start: Option<cold_start::SimCephColdStart>,
    /// One PG stays inactive, whichever OSDs run.
    #[serde(default)]
    pub(crate) has_incomplete_pg: bool,
}

/// The Ceph version that all daemons run, unless a test upgrades them.
pub(crate) const DEFAULT_CEPH_RELEASE: &str = "18.2.7";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimOsd {
    pub host: HostName,
    /// The state in the OSD map. A dead OSD stays up there for a few more seconds.
    pub up: bool,
    pub r#in: bool,
    /// The disk or daemon is broken, so the OSD does not come back with its host.
    pub failed: bool,
    /// When `up` last changed.
    pub since: Time,
    /// Grows each time the OSD is marked up, as the epoch of that name does.
    #[serde(default)]
    pub up_from: u64,
    /// The OSD was marked out automatically, so it is marked in again when it comes back.
    pub(crate) auto_out: bool,
    /// When the daemon's true state (up or down) began to differ from its state in the OSD map.
    pub(crate) differs: Option<Time>,
}

impl SimOsd {
    /// Returns an OSD that has not started yet.
    pub(super) fn new_down(host: HostName, since: Time) -> Self {
        Self { host, up: false, r#in: true, failed: false, since, up_from: 0, auto_out: false, differs: None }
    }
}

/// A pool with the placement of its PGs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimPool {
    pub pool: CephPool,
    pub pgs: Vec<SimPg>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimPg {
    /// The OSDs that CRUSH chooses while all OSDs are in.
    pub home: Vec<OsdId>,
    pub acting: Vec<OsdId>,
    /// The PG is backfilling until this time.
    pub(crate) moving_until: Time,
    /// The backfill replaces a copy that is lost, instead of moving one.
    #[serde(default)]
    pub(crate) lacks_copy: bool,
    /// An OSD of `acting` that runs, but has missed writes and waits for their recovery.
    #[serde(default)]
    pub(crate) outdated: Option<OsdId>,
}

/// A machine without power does not refuse connections, so its OSDs count as up for about half a minute.
const DOWN_AFTER_POWER_LOSS_SECS: u64 = 30;
const DOWN_AFTER_SHUTDOWN_SECS: u64 = 10;
/// If only the daemon dies, its host refuses connections and the OSD is marked down at once.
const DOWN_AFTER_CRASH_SECS: u64 = 1;
/// How long after its host is back an OSD is marked up.
const UP_AFTER_SECS: u64 = 18;
/// How long a standby manager takes to replace one that died without warning.
const MGR_FAILOVER_SECS: u64 = 47;
const MGR_HANDOVER_SECS: u64 = 2;
/// For how long after a change the simulation keeps recomputing the PG states. This is longer than peering and recovery
/// take.
const SETTLED_AFTER_SECS: u64 = 60;
/// How long the monitor election takes after a power loss. Ceph does not respond during an election.
const ELECTION_POWER_LOSS_SECS: u64 = 12;
const ELECTION_SHUTDOWN_SECS: u64 = 6;

impl SimCeph {
    /// Returns when the next down OSD will be marked out, if any.
    pub(crate) fn next_auto_out_time(&self) -> Option<Time> {
        self.osds.values().filter(|o| !o.up && o.r#in).filter_map(|o| self.auto_out_time(o)).min()
    }

    /// Returns when this down OSD will be marked out, or `None` while noout prevents that.
    fn auto_out_time(&self, osd: &SimOsd) -> Option<Time> {
        if self.flags.contains_key("noout") || self.host_noout.contains_key(&osd.host) {
            return None;
        }
        let from = self.noout_gone.get(&osd.host).copied().unwrap_or(osd.since).max(osd.since);
        Some(time_after(from, std::time::Duration::from_secs(self.out_after)))
    }

    pub fn host_bucket_of(&self, node: &NodeName) -> Option<&HostName> {
        self.hosts.iter().find(|(_, n)| *n == node).map(|(host, _)| host)
    }

    /// Returns whether more than half of the monitors are running and reachable.
    pub fn has_quorum(&self) -> bool {
        self.quorum_lost.is_none()
    }
}

impl SimCluster {
    /// Makes one PG inactive, or repairs it.
    ///
    /// # Errors
    /// The cluster has no Ceph.
    pub fn set_pg_incomplete(&mut self, is_incomplete: bool) -> Result<(), &'static str> {
        let ceph = self.ceph.as_mut().ok_or("there is no Ceph")?;
        ceph.has_incomplete_pg = is_incomplete;
        ceph.changed = self.now;
        self.mark_changed();
        Ok(())
    }

    /// Returns whether the cluster has a Ceph that cannot serve all of its data.
    pub(super) fn is_ceph_down(&self) -> bool {
        self.ceph.as_ref().is_some_and(|ceph| !ceph.has_quorum() || ceph.has_pg_below_min_size(self.now))
    }

    pub(super) fn tick_ceph(&mut self) {
        let Some(mut ceph) = self.ceph.take() else { return };
        let before = (ceph.active_mgr.clone(), ceph.quorum_was.clone());
        let mut changed = self.tick_mons_and_report_change(&mut ceph);
        changed |= ceph.tick_cold_start_and_report_change(self.now);
        if ceph.has_quorum() {
            changed |= self.tick_osds_and_report_change(&mut ceph);
            self.tick_mgr(&mut ceph);
        }
        changed |= before != (ceph.active_mgr.clone(), ceph.quorum_was.clone());
        if changed {
            ceph.changed = self.now;
        }
        self.update_reported_pg_states(&mut ceph);
        self.ceph = Some(ceph);
        if changed {
            self.mark_changed();
        }
    }

    /// Returns whether the other members can reach this member's Ceph daemons.
    pub(super) fn is_ceph_reachable_on(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|n| n.is_powered() && n.cut != Some(PartitionKind::Network))
    }

    fn was_shut_down_cleanly(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|n| n.state == (SimNodeState::Off { clean: true }))
    }

    fn tick_mons_and_report_change(&self, ceph: &mut SimCeph) -> bool {
        let lives = |mon: &str, node: &NodeName| self.is_ceph_reachable_on(node) && !ceph.stopped_mons.contains(mon);
        let alive: Vec<String> =
            ceph.mons.iter().filter(|(mon, node)| lives(mon, node)).map(|(mon, _)| mon.clone()).collect();
        if alive == ceph.quorum_was {
            return false;
        }
        let lost: Vec<&String> = ceph.quorum_was.iter().filter(|mon| !alive.contains(mon)).collect();
        if let Some(mon) = lost.first() {
            // The election is shorter if the loss is noticed at once: after a clean shutdown, or when a running host
            // refuses connections.
            let clean =
                ceph.mons.get(*mon).is_some_and(|n| self.was_shut_down_cleanly(n) || self.is_ceph_reachable_on(n));
            ceph.electing_until =
                self.secs_from_now(if clean { ELECTION_SHUTDOWN_SECS } else { ELECTION_POWER_LOSS_SECS });
        }
        let majority = alive.len() * 2 > ceph.mons.len();
        if !majority && ceph.has_quorum() {
            // Without quorum, the remaining monitors keep reporting the state from just before its loss.
            ceph.view_before_quorum_loss = Some(self.build_ceph_view(ceph));
        }
        ceph.quorum_lost = if majority { None } else { ceph.quorum_lost.or(Some(self.now)) };
        ceph.quorum_was = alive;
        ceph.mons_since = self.now;
        true
    }

    fn tick_osds_and_report_change(&self, ceph: &mut SimCeph) -> bool {
        let now = self.now;
        let mut changed = false;
        let mut moved = false;
        for osd in ceph.osds.values_mut() {
            let node = ceph.hosts.get(&osd.host);
            let lives = !osd.failed && node.is_some_and(|n| self.is_ceph_reachable_on(n));
            if osd.up == lives {
                osd.differs = None;
                continue;
            }
            changed = true;
            let waited = age_at(now, *osd.differs.get_or_insert(now)).as_secs();
            let delay_secs = match (osd.up, node) {
                (false, _) => UP_AFTER_SECS,
                (true, Some(n)) if self.is_ceph_reachable_on(n) => DOWN_AFTER_CRASH_SECS,
                (true, Some(n)) if self.was_shut_down_cleanly(n) => DOWN_AFTER_SHUTDOWN_SECS,
                (true, _) => DOWN_AFTER_POWER_LOSS_SECS,
            };
            if waited >= delay_secs {
                osd.up = lives;
                osd.up_from += u64::from(lives);
                osd.since = now;
                osd.differs = None;
                if lives && osd.auto_out {
                    osd.r#in = true;
                    osd.auto_out = false;
                    moved = true;
                }
            }
        }
        let out: Vec<OsdId> = ceph
            .osds
            .iter()
            .filter(|(_, o)| !o.up && o.r#in && ceph.auto_out_time(o).is_some_and(|at| at <= now))
            .map(|(id, _)| *id)
            .collect();
        for id in &out {
            if let Some(osd) = ceph.osds.get_mut(id) {
                osd.r#in = false;
                osd.auto_out = true;
            }
        }
        if moved || !out.is_empty() {
            ceph.remap_pgs(now);
        }
        changed || !out.is_empty()
    }

    fn tick_mgr(&self, ceph: &mut SimCeph) {
        let node = ceph.active_mgr.as_ref().and_then(|mgr| ceph.mgrs.get(mgr));
        if node.is_some_and(|n| self.is_ceph_reachable_on(n)) {
            ceph.mgr_lost = None;
            return;
        }
        let waited = age_at(self.now, *ceph.mgr_lost.get_or_insert(self.now)).as_secs();
        let announced = node.is_none_or(|n| self.was_shut_down_cleanly(n));
        if waited >= if announced { MGR_HANDOVER_SECS } else { MGR_FAILOVER_SECS } {
            let active = ceph.active_mgr.clone();
            ceph.active_mgr = ceph
                .mgrs
                .iter()
                .find(|(mgr, node)| Some(*mgr) != active.as_ref() && self.is_ceph_reachable_on(node))
                .map(|(mgr, _)| mgr.clone());
            if ceph.active_mgr.is_some() {
                ceph.mgr_lost = None;
            }
        }
    }

    /// Updates the reported PG states. Without a working manager, the monitors keep showing its last report.
    fn update_reported_pg_states(&self, ceph: &mut SimCeph) {
        if ceph.is_starting_cold() {
            return;
        }
        let settled =
            !ceph.reported_pg_states.is_empty() && age_at(self.now, ceph.changed).as_secs() > SETTLED_AFTER_SECS;
        if !settled && ceph.has_quorum() && ceph.mgr_lost.is_none() && ceph.active_mgr.is_some() {
            ceph.reported_pg_states = ceph.count_pgs_by_state(self.now);
        }
    }
}
