//! Placement groups: their OSDs, their states, and the effect of stopping some OSDs.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::observed::OkToStop;
use pitlane_model::time::{Time, age_at, time_after};

use super::{SimCeph, SimOsd, SimPg};

/// The delay between an OSD going down and the PG states showing that it is down.
const STATE_LAG_SECS: u64 = 6;
/// The seconds from an OSD's return until its PGs start to peer. The PGs look clean both before and after peering.
const PEERING_FROM_SECS: u64 = 1;
const PEERING_UNTIL_SECS: u64 = 4;
/// How long backfill takes, assuming that there is little data.
const RECOVERY_SECS: u64 = 30;

impl SimCeph {
    /// Places each pool's PGs by rendezvous hashing, with one copy per failure domain.
    pub(crate) fn place_pgs(&mut self, pgs_per_pool: usize) {
        for at in 0..self.pools.len() {
            let pool = &self.pools[at].pool;
            let size = pool.size as usize;
            let by_host = pool.failure_domain != "osd";
            let all: BTreeSet<OsdId> = self.osds.keys().copied().collect();
            let pgs = (0..pgs_per_pool)
                .map(|pg| {
                    let home = self.pick_osds(at, pg, size, by_host, &all);
                    SimPg { acting: home.clone(), home, moving_until: Time::MIN, lacks_copy: false, outdated: None }
                })
                .collect();
            self.pools[at].pgs = pgs;
        }
    }

    /// Returns how many PGs have this OSD in their acting set.
    pub(crate) fn pg_count(&self, osd: OsdId) -> usize {
        self.pools.iter().flat_map(|placed| &placed.pgs).filter(|pg| pg.acting.contains(&osd)).count()
    }

    fn pick_osds(
        &self,
        pool_index: usize,
        pg_index: usize,
        replica_count: usize,
        one_per_host: bool,
        candidates: &BTreeSet<OsdId>,
    ) -> Vec<OsdId> {
        let mut order: Vec<(u64, OsdId)> = candidates
            .iter()
            .map(|id| {
                let seed = (pool_index as u64) << 40 | (pg_index as u64) << 20 | u64::from(id.0);
                (crate::world::SeededRng::new(seed).next_u64(), *id)
            })
            .collect();
        order.sort_unstable();
        let mut hosts = BTreeSet::new();
        let mut chosen = Vec::new();
        for (_, id) in order {
            let fresh = self.osds.get(&id).is_some_and(|osd| hosts.insert(&osd.host));
            if chosen.len() < replica_count && (fresh || !one_per_host) {
                chosen.push(id);
            }
        }
        chosen
    }

    /// Moves PGs after OSDs were marked out or in, provided that enough OSDs remain.
    pub(crate) fn remap_pgs(&mut self, now: Time) {
        let usable: BTreeSet<OsdId> = self.osds.iter().filter(|(_, o)| o.r#in).map(|(id, _)| *id).collect();
        for at in 0..self.pools.len() {
            let pool = &self.pools[at].pool;
            let size = pool.size as usize;
            let by_host = pool.failure_domain != "osd";
            for pg in 0..self.pools[at].pgs.len() {
                let picked = self.pick_osds(at, pg, size, by_host, &usable);
                let place = &mut self.pools[at].pgs[pg];
                if picked.len() == size && picked != place.acting {
                    place.lacks_copy = place.acting.iter().any(|id| self.osds.get(id).is_none_or(|osd| !osd.up));
                    place.acting = picked;
                    place.moving_until = time_after(now, std::time::Duration::from_secs(RECOVERY_SECS));
                }
            }
        }
    }

    /// Replaces OSD `old` with `new` in every PG, and starts backfilling those PGs.
    pub(crate) fn replace_osd(&mut self, old: OsdId, new: OsdId, now: Time) {
        for pg in self.pools.iter_mut().flat_map(|pool| &mut pool.pgs) {
            let mut moved = false;
            for id in pg.home.iter_mut().chain(&mut pg.acting).filter(|id| **id == old) {
                *id = new;
                moved = true;
            }
            if moved {
                pg.lacks_copy = true;
                pg.moving_until = time_after(now, std::time::Duration::from_secs(RECOVERY_SECS));
            }
        }
        self.changed = now;
    }

    /// Lets the balancer move the first PG of each pool until that time.
    pub fn rebalance_until(&mut self, until: Time, now: Time) {
        for pg in self.pools.iter_mut().filter_map(|pool| pool.pgs.first_mut()) {
            pg.moving_until = until;
            pg.lacks_copy = false;
        }
        self.changed = now;
    }

    /// Lets `osd` miss a write to one PG that it shares with the primary OSD `primary`. Returns whether there is one.
    pub fn miss_write(&mut self, osd: OsdId, primary: OsdId, now: Time) -> bool {
        let mut pgs = self.pools.iter_mut().flat_map(|pool| &mut pool.pgs);
        let Some(pg) = pgs.find(|pg| pg.acting.first() == Some(&primary) && pg.acting.contains(&osd)) else {
            return false;
        };
        pg.outdated = Some(osd);
        self.changed = now;
        true
    }

    pub fn recover_missed_writes(&mut self, now: Time) {
        self.pools.iter_mut().flat_map(|pool| &mut pool.pgs).for_each(|pg| pg.outdated = None);
        self.changed = now;
    }

    /// Lists this host's copies first, as a CRUSH rule does for the site of its first `take` step.
    pub fn list_copies_first(&mut self, host: &HostName) {
        for pg in self.pools.iter_mut().flat_map(|pool| &mut pool.pgs) {
            pg.acting.sort_by_key(|id| self.osds.get(id).is_none_or(|osd| &osd.host != host));
        }
    }

    /// Counts the PGs by state as the manager sees them, which lags the OSD map by a few seconds.
    pub(super) fn count_pgs_by_state(&self, now: Time) -> BTreeMap<String, u64> {
        let mut states: BTreeMap<&str, u64> = BTreeMap::new();
        for placed in &self.pools {
            for pg in &placed.pgs {
                let is_incomplete = self.has_incomplete_pg && states.is_empty();
                let state =
                    if is_incomplete { "incomplete" } else { self.pg_state(pg, placed.pool.min_size as usize, now) };
                *states.entry(state).or_default() += 1;
            }
        }
        states.into_iter().map(|(state, n)| (state.to_owned(), n)).collect()
    }

    fn pg_state(&self, pg: &SimPg, min_size: usize, now: Time) -> &'static str {
        let osds: Vec<&SimOsd> = pg.acting.iter().filter_map(|id| self.osds.get(id)).collect();
        let secs = |osd: &&&SimOsd| age_at(now, osd.since).as_secs();
        let serves = |osd: &&SimOsd| osd.up || age_at(now, osd.since).as_secs() < STATE_LAG_SECS;
        let alive = osds.iter().filter(|o| serves(o)).count();
        if alive == 0 {
            return "down";
        }
        if alive < min_size {
            return "undersized+degraded+peered";
        }
        if alive < pg.acting.len() && pg.outdated.is_some() {
            return "active+recovery_wait+undersized+degraded";
        }
        if alive < pg.acting.len() {
            return "active+undersized+degraded";
        }
        // An OSD whose `since` is the Unix epoch has been up from the start, so it does not count as having returned.
        let returned = osds.iter().filter(|o| o.up && o.since > Time::UNIX_EPOCH).map(|o| secs(&o)).min();
        match returned {
            Some(secs) if (PEERING_FROM_SECS..PEERING_UNTIL_SECS).contains(&secs) => "peering",
            _ if pg.outdated.is_some() => "active+recovery_wait+degraded",
            _ if now < pg.moving_until && pg.lacks_copy => "active+undersized+degraded+remapped+backfilling",
            _ if now < pg.moving_until => "active+remapped+backfilling",
            _ => "active+clean",
        }
    }

    /// Returns the manager's `ok-to-stop` answer for a set of OSDs. Ceph 20 examines a PG only if its last complete copy
    /// is on one of them.
    pub(super) fn report_ok_to_stop(&self, osds: &BTreeSet<OsdId>) -> OkToStop {
        if self.versions.values().any(|version| version.starts_with("20.")) {
            return self.examine_pgs(osds, |copies| copies.last().is_some_and(|id| osds.contains(id)));
        }
        self.compute_ok_to_stop_answer(osds)
    }

    /// Returns the right answer to `ok-to-stop`. It considers only availability, and approves OSDs that do not exist or
    /// are already down.
    pub fn compute_ok_to_stop_answer(&self, osds: &BTreeSet<OsdId>) -> OkToStop {
        self.examine_pgs(osds, |copies| copies.iter().any(|id| osds.contains(id)))
    }

    /// `is_examined` gets the OSDs that have a PG's complete copies.
    fn examine_pgs(&self, osds: &BTreeSet<OsdId>, is_examined: impl Fn(&[OsdId]) -> bool) -> OkToStop {
        let works = |id: &OsdId| self.osds.get(id).is_some_and(|o| o.up);
        let mut ok_pgs = 0;
        let mut bad_pgs = 0;
        for placed in &self.pools {
            for pg in &placed.pgs {
                let copies: Vec<OsdId> =
                    pg.acting.iter().copied().filter(|id| works(id) && pg.outdated != Some(*id)).collect();
                if !is_examined(&copies) {
                    continue;
                }
                let left = copies.iter().filter(|id| !osds.contains(id)).count();
                if left >= placed.pool.min_size as usize { ok_pgs += 1 } else { bad_pgs += 1 }
            }
        }
        OkToStop { asked: osds.clone(), ok: bad_pgs == 0, ok_pgs, bad_pgs }
    }
}
