//! Decides whether a node's own dead OSDs and monitors explain all that Ceph lacks. They would stop with the node
//! anyway, so they must not keep it from its repair: with three hosts, Ceph never gets clean without them.

use pitlane_model::ceph_codes::is_code_for_down_osds;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::wait::{CephWait, Wait};

use crate::view::{DecisionView, is_serving_io, is_stuck_undersized};

/// For so long after a boot, daemons that are down may still be starting. Nobody should be asked to approve that.
const DAEMON_START_SECS: u64 = 180;

/// The Ceph daemons that are down on a node that runs.
#[derive(Debug)]
pub(crate) struct DeadDaemons {
    pub osds: Vec<OsdId>,
    /// Names such as `mon.pve1`.
    monitors: Vec<String>,
}

impl DeadDaemons {
    pub(crate) fn is_cause_of(&self, health_code: &str) -> bool {
        if health_code == "MON_DOWN" {
            return !self.monitors.is_empty();
        }
        !self.osds.is_empty() && (health_code == "PG_DEGRADED" || is_code_for_down_osds(health_code))
    }

    pub(crate) fn to_warning(&self, node: &NodeName) -> CephWait {
        let osds = self.osds.iter().map(|id| format!("osd.{id}"));
        CephWait::OwnDaemonsDown { node: node.clone(), daemons: osds.chain(self.monitors.iter().cloned()).collect() }
    }
}

/// Returns `None` if nothing is down, or if Ceph lacks more than the node's daemons explain. The verdict still has to
/// judge the other health codes, and to count the monitors and copies that remain.
///
/// # Errors
/// Ceph or the cluster cannot be observed.
pub(crate) fn find_excused_daemons(node: &NodeName, view: &DecisionView) -> Result<Option<DeadDaemons>, Wait> {
    let ceph = view.ceph_status()?;
    let osds = ceph.missing_osds();
    let monitors: Vec<String> = ceph.monitors.difference(&ceph.quorum).map(|name| format!("mon.{name}")).collect();
    if osds.is_empty() && monitors.is_empty() {
        return Ok(None);
    }

    let uptime = view.cluster()?.nodes.get(node).filter(|row| row.online).and_then(|row| row.uptime_secs());
    if uptime.is_none_or(|secs| secs < DAEMON_START_SECS) {
        return Ok(None);
    }

    let own_host = ceph.hosts.get(node);
    if ceph.osds.iter().any(|(id, osd)| osds.contains(id) && Some(&osd.host) != own_host) {
        return Ok(None);
    }
    for monitor in &monitors {
        if view.find_member_of_daemon(monitor)? != Some(node) {
            return Ok(None);
        }
    }

    let unclean = ceph.unclean_pg_counts_by_state();
    let has_running_osd = ceph.osds.values().any(|osd| osd.up && Some(&osd.host) == own_host);
    let are_pgs_explained = if osds.is_empty() {
        unclean.is_empty()
    } else if has_running_osd {
        // A recovery may depend on a copy on this node, and Ceph 20's `ok-to-stop` can overlook that.
        unclean.keys().all(|state| is_stuck_undersized(state))
    } else {
        unclean.keys().all(|state| is_serving_io(state))
    };
    Ok(are_pgs_explained.then_some(DeadDaemons { osds, monitors }))
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::HostName;
    use pitlane_model::observed::{CephView, Osd};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, observed_cluster, secs_after_noon, test_rules};

    const DEGRADED: &str = "active+undersized+degraded";

    /// Each of three nodes has a monitor and two OSDs. Those of pve2 are 2 and 3.
    fn excused_on_pve2(down_osds: &[u32], down_monitor: Option<&str>, pg_state: &str) -> Option<DeadDaemons> {
        let names = ["pve1", "pve2", "pve3"];
        let osd = |id: u32| Osd {
            host: HostName::from(names[id as usize / 2]),
            up: !down_osds.contains(&id),
            r#in: true,
            version: None,
            class: None,
            up_from: None,
        };
        let ceph = CephView {
            monitors: names.map(str::to_owned).into(),
            quorum: names.into_iter().filter(|name| Some(*name) != down_monitor).map(str::to_owned).collect(),
            hosts: names.map(|name| (NodeName::from(name), HostName::from(name))).into(),
            osds: (0..6).map(|id| (OsdId(id), osd(id))).collect(),
            pgs: [(pg_state.to_owned(), 32)].into(),
            ..CephView::default()
        };

        let state = StoredState::default();
        let rules = test_rules();
        let mut seen = observed_cluster();
        seen.ceph = Seen::known(ceph, secs_after_noon(NOW));
        let view = DecisionView::new(&state, &seen, &rules);
        find_excused_daemons(&"pve2".into(), &view).expect("it is seen")
    }

    #[test]
    fn nothing_is_excused_while_a_daemon_is_down_elsewhere() {
        assert!(excused_on_pve2(&[2, 3], Some("pve2"), DEGRADED).is_some());
        assert!(excused_on_pve2(&[2, 3], Some("pve1"), DEGRADED).is_none());
        assert!(excused_on_pve2(&[2, 3, 4], None, DEGRADED).is_none());
        assert!(excused_on_pve2(&[4, 5], None, DEGRADED).is_none());
    }

    #[test]
    fn every_placement_group_must_be_active_and_undamaged() {
        for state in ["undersized+peered", "stale+active+clean", "unknown", "active+recovery_unfound+degraded"] {
            assert!(excused_on_pve2(&[2, 3], None, state).is_none(), "{state}");
        }
    }

    #[test]
    fn a_recovery_is_waited_for_only_while_an_osd_of_the_node_runs() {
        let rebuilding = "active+undersized+degraded+remapped+backfilling";
        assert!(excused_on_pve2(&[2, 3], None, rebuilding).is_some());
        assert!(excused_on_pve2(&[2], None, rebuilding).is_none());
        assert!(excused_on_pve2(&[2], None, DEGRADED).is_some());
    }

    #[test]
    fn a_daemon_explains_only_what_its_kind_causes() {
        let codes = ["MON_DOWN", "OSD_HOST_DOWN", "PG_DEGRADED", "OBJECT_UNFOUND"];
        let osds = excused_on_pve2(&[2, 3], None, DEGRADED).expect("they are excused");
        assert_eq!(codes.map(|code| osds.is_cause_of(code)), [false, true, true, false]);

        let monitor = excused_on_pve2(&[], Some("pve2"), "active+clean").expect("it is excused");
        assert_eq!(codes.map(|code| monitor.is_cause_of(code)), [true, false, false, false]);
        assert!(excused_on_pve2(&[], Some("pve2"), DEGRADED).is_none());
    }
}
