//! Ceph after all nodes were off. The monitors first need their quorum. They then repeat the old manager's last report,
//! although no PG is active yet.

use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::SimCeph;

/// For how long after their quorum the monitors repeat the old report.
const OLD_REPORT_SECS: u64 = 30;
/// How long after the monitors' quorum the PGs have peered.
const PEERED_AFTER_SECS: u64 = 60;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum SimCephColdStart {
    AwaitsQuorum,
    Peering { since: Time },
}

impl SimCeph {
    pub(crate) fn begin_cold_start(&mut self, now: Time) {
        self.cold_start = Some(SimCephColdStart::AwaitsQuorum);
        for osd in self.osds.values_mut().filter(|osd| osd.up) {
            osd.up = false;
            osd.since = now;
            osd.differs = None;
        }
    }

    pub(crate) fn is_starting_cold(&self) -> bool {
        self.cold_start.is_some()
    }

    /// Returns whether a PG has too few OSDs to serve data. The seconds in which a returning OSD peers do not count.
    pub(crate) fn has_pg_below_min_size(&self, now: Time) -> bool {
        self.count_pgs_by_state(now).keys().any(|state| !state.starts_with("active") && state != "peering")
    }

    pub(super) fn tick_cold_start_and_report_change(&mut self, now: Time) -> bool {
        let Some(stage) = self.cold_start else { return false };
        if !self.has_quorum() {
            self.cold_start = Some(SimCephColdStart::AwaitsQuorum);
            return false;
        }

        let SimCephColdStart::Peering { since } = stage else {
            self.cold_start = Some(SimCephColdStart::Peering { since: now });
            // The time until a down OSD is marked out begins with the quorum.
            self.osds.values_mut().filter(|osd| !osd.up).for_each(|osd| osd.since = now);
            return true;
        };

        match age_at(now, since).as_secs() {
            0..OLD_REPORT_SECS => {}
            OLD_REPORT_SECS..PEERED_AFTER_SECS => {
                let count = self.pools.iter().map(|pool| pool.pgs.len() as u64).sum();
                self.reported_pg_states = [("unknown".to_owned(), count)].into();
            }
            _ => self.cold_start = None,
        }
        true
    }
}
