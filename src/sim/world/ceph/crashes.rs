//! The crash reports of Ceph's daemons.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::CephHealthCheck;
use pitlane_model::observed::finished_nodes::{CephCrash, RECENT_CRASH};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;

use super::super::SimCluster;

impl SimCluster {
    /// The node's crash agent reports that `daemon` crashed at `at`. systemd has started the daemon again since.
    pub fn report_ceph_crash(&mut self, daemon: &str, node: &NodeName, at: Time) {
        let Some(ceph) = &mut self.ceph else { return };
        let id = format!("{at}_{}", ceph.crashes.len() + 1);
        ceph.crashes.push(CephCrash { id, daemon: daemon.to_owned(), host: node.to_string(), at });

        let summary = format!("{} daemons have recently crashed", ceph.crashes.len());
        let check = CephHealthCheck { severity: "HEALTH_WARN".to_owned(), summary, muted: false };
        self.set_health_check(RECENT_CRASH, Some(check));
    }

    pub(crate) fn list_ceph_crashes(&self) -> Result<Vec<CephCrash>, PortError> {
        Ok(self.ceph_or_not_configured_error()?.crashes.clone())
    }
}
