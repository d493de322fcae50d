//! Changes to the simulated Ceph: flags, manager failover, operator actions and disk failures.

use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::observed::CephHealthCheck;
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;

use super::super::{SimActor, SimCluster};

impl SimCluster {
    /// Simulates `osd set-group noout HOST` and `unset-group`, which are idempotent.
    ///
    /// # Errors
    /// The host bucket is unknown, or the monitors have no quorum and the command times out.
    pub fn set_noout(&mut self, actor: SimActor, host: &HostName, state: OnOff) -> Result<(), PortError> {
        self.fail_without_ceph_quorum()?;
        let known = self.ceph.as_ref().is_some_and(|c| c.hosts.contains_key(host));
        if !known {
            return Err(PortError::Refused(format!("Error EINVAL: no such bucket {host}")));
        }
        self.assert_noout_change_is_safe(actor, host, state);
        let now = self.now;
        let Some(ceph) = &mut self.ceph else { return Ok(()) };
        let kind = match state {
            OnOff::On => {
                ceph.host_noout.entry(host.clone()).or_insert((actor, now));
                "noout_on"
            }
            OnOff::Off => {
                ceph.host_noout.remove(host);
                ceph.noout_gone.insert(host.clone(), now);
                "noout_off"
            }
        };
        self.record_effect(actor, kind, host);
        Ok(())
    }

    /// Simulates `mgr fail NAME`, after which a standby takes over. Failing a standby changes nothing.
    ///
    /// # Errors
    /// The monitors have no quorum, so the command times out.
    pub fn fail_mgr(&mut self, actor: SimActor, mgr: &str) -> Result<(), PortError> {
        self.fail_without_ceph_quorum()?;
        self.assert_actor_obeys_kill_switch(actor, "failing the Ceph manager");
        self.record_effect(actor, "fail_mgr", mgr);
        let alive: Vec<String> = self.ceph.as_ref().map_or_else(Vec::new, |c| {
            c.mgrs.iter().filter(|(_, n)| self.is_ceph_reachable_on(n)).map(|(m, _)| m.clone()).collect()
        });
        if let Some(ceph) = &mut self.ceph
            && ceph.active_mgr.as_deref() == Some(mgr)
            && let Some(next) = alive.into_iter().find(|m| m != mgr)
        {
            ceph.active_mgr = Some(next);
            ceph.mgr_lost = None;
        }
        Ok(())
    }

    fn fail_without_ceph_quorum(&self) -> Result<(), PortError> {
        let ceph = self.ceph_or_not_configured_error()?;
        if !ceph.has_quorum() || self.now < ceph.electing_until {
            return Err(PortError::TooSlow("the monitors did not answer in time".into()));
        }
        Ok(())
    }

    /// An operator sets or clears noout on a host.
    pub fn human_sets_noout(&mut self, host: &HostName, state: OnOff) {
        // The error is ignored: without quorum, the operator's command times out too.
        let _ = self.set_noout(SimActor::Human, host, state);
    }

    /// An operator sets or clears a cluster-wide flag.
    pub fn human_sets_flag(&mut self, flag: &str, state: OnOff) {
        let now = self.now;
        if let Some(ceph) = &mut self.ceph {
            match state {
                OnOff::On => {
                    ceph.flags.insert(flag.to_owned(), (SimActor::Human, now));
                }
                OnOff::Off => {
                    ceph.flags.remove(flag);
                }
            }
        }
        self.mark_changed();
    }

    /// Every manager daemon stops, and none comes back.
    #[cfg(test)]
    pub(crate) fn stop_all_mgrs(&mut self) {
        if let Some(ceph) = &mut self.ceph {
            ceph.mgrs.clear();
        }
        self.mark_changed();
    }

    /// Marks an OSD's disk as failed, or as replaced.
    pub fn set_osd_failed(&mut self, osd: OsdId, failed: bool) {
        if let Some(osd) = self.ceph.as_mut().and_then(|c| c.osds.get_mut(&osd)) {
            osd.failed = failed;
        }
        self.mark_changed();
    }

    /// A person runs `osd out`. The OSD keeps running, and its data moves elsewhere if there is room.
    pub fn human_marks_osd_out(&mut self, osd: OsdId) {
        let now = self.now;
        if let Some(ceph) = &mut self.ceph
            && let Some(osd) = ceph.osds.get_mut(&osd)
        {
            osd.r#in = false;
            osd.auto_out = false;
            ceph.remap_pgs(now);
            ceph.changed = now;
        }
        self.mark_changed();
    }

    /// Moves an OSD into a second host bucket of its machine, such as `pve1-ssd`.
    pub fn move_osd_to_bucket(&mut self, osd: OsdId, bucket: &HostName) {
        if let Some(ceph) = &mut self.ceph
            && let Some(node) = ceph.osds.get(&osd).and_then(|osd| ceph.hosts.get(&osd.host)).cloned()
            && let Some(osd) = ceph.osds.get_mut(&osd)
        {
            osd.host = bucket.clone();
            ceph.hosts.insert(bucket.clone(), node);
        }
    }

    /// Renames a monitor or manager, so that it is not named after its node.
    pub fn rename_daemon(&mut self, old_name: &str, new_name: &str) {
        let Some(ceph) = &mut self.ceph else { return };
        for daemons in [&mut ceph.mons, &mut ceph.mgrs] {
            if let Some(node) = daemons.remove(old_name) {
                daemons.insert(new_name.to_owned(), node);
            }
        }
        for name in ceph.active_mgr.iter_mut().chain(&mut ceph.quorum_was).filter(|name| *name == old_name) {
            new_name.clone_into(name);
        }
        ceph.quorum_was.sort();
    }

    /// Stops or restarts a monitor daemon while its host keeps running.
    pub fn set_mon_stopped(&mut self, mon: &str, stopped: bool) {
        if let Some(ceph) = &mut self.ceph {
            if stopped {
                ceph.stopped_mons.insert(mon.to_owned());
            } else {
                ceph.stopped_mons.remove(mon);
            }
        }
        self.mark_changed();
    }

    /// Raises a health check, or clears it if `check` is `None`.
    pub fn set_health_check(&mut self, code: &str, check: Option<CephHealthCheck>) {
        if let Some(ceph) = &mut self.ceph {
            match check {
                Some(check) => ceph.checks.insert(code.to_owned(), check),
                None => ceph.checks.remove(code),
            };
        }
    }
}
