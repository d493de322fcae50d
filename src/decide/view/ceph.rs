//! Ceph queries for decisions: which CRUSH host belongs to a node, which OSDs are missing, where a daemon runs, and
//! whether a flag on a host means that an operator is working there.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, CephWait, ReadingSource, Wait};

use super::{CEPH_REUSED_FOR, DecisionView, unread_source_wait};

/// Operators who set noout by hand switch the machine off soon after. If nothing has happened after this long, the flag
/// counts as forgotten.
const NOOUT_FORGOTTEN_AFTER: Duration = Duration::from_secs(3600);

/// Who is responsible for the flags on a CRUSH host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HostFlagOwner {
    /// A case of pitlane holds the node.
    Pitlane,
    /// An operator is working on the node, or is about to.
    Operator,
    /// noout is set on a node that runs with all its OSDs, and nobody seems to be working on it.
    Forgotten,
}

impl<'a> DecisionView<'a> {
    pub(crate) fn has_ceph(&self) -> bool {
        self.rules.ceph == CephSetup::Hyperconverged
    }

    /// Returns Ceph's status, but only if its monitors have quorum; without it, everything may be out of date.
    pub(crate) fn ceph_status(&self) -> Result<&'a CephView, Wait> {
        let mut max_age = self.rules.limits.fresh_for.0;
        if self.seen.is_ceph_reused {
            max_age += CEPH_REUSED_FOR;
        }

        let ceph = self.seen.ceph.fresh_value(self.now, max_age);
        let ceph = ceph.map_err(|why| AccessWait::CannotSee { source: ReadingSource::Ceph, why })?;
        if ceph.has_quorum() {
            Ok(ceph)
        } else {
            Err(CephWait::CephNoQuorum { have: ceph.quorum.len(), monitors: ceph.monitors.len() }.into())
        }
    }

    /// Returns the node's CRUSH host, or `None` if the node has no OSDs or there is no Ceph.
    ///
    /// # Errors
    /// The node's OSDs are spread over several hosts, or some host matches no member and may be this node's.
    pub(crate) fn crush_host(&self, node: &NodeName) -> Result<Option<&'a HostName>, Wait> {
        if !self.has_ceph() {
            return Ok(None);
        }
        let ceph = self.ceph_status()?;
        if let Some(hosts) = ceph.split.get(node) {
            return Err(CephWait::HostSplit { node: node.clone(), hosts: hosts.iter().cloned().collect() }.into());
        }
        match ceph.hosts.get(node) {
            None if !ceph.crush_hosts_without_member().is_empty() => {
                Err(Wait::Ceph(CephWait::HostUnknown { node: node.clone() }))
            }
            host => Ok(host),
        }
    }

    /// Like [`DecisionView::crush_host`], but returns `None` instead of an error if the node's OSDs are spread over
    /// several hosts. One check of the verdict reports that problem, so the other checks need not repeat it.
    pub(crate) fn crush_host_unless_split(&self, node: &NodeName) -> Result<Option<&'a HostName>, Wait> {
        match self.crush_host(node) {
            Err(Wait::Ceph(CephWait::HostSplit { .. })) => Ok(None),
            host => host,
        }
    }

    pub(crate) fn host_ok_to_stop(&self, host: &HostName) -> Result<&'a OkToStop, Wait> {
        match self.seen.ok_to_stop.get(host) {
            Some(seen) => self.fresh_value_or_wait(ReadingSource::OkToStop, seen),
            None => Err(unread_source_wait(ReadingSource::OkToStop)),
        }
    }

    /// Returns Ceph's `ok-to-stop` answer for these OSDs together, on a node whose disks are replaced in place.
    pub(crate) fn osds_ok_to_stop(&self, node: &NodeName, osds: &BTreeSet<OsdId>) -> Result<&'a OkToStop, Wait> {
        match self.seen.may_stop.get(node) {
            Some(seen) => {
                let answer = self.fresh_value_or_wait(ReadingSource::OkToStop, seen)?;
                // The answer counts only if it covers all of these OSDs. If a failed disk was found after Ceph was
                // asked, wait for the next observation, which asks about all of them.
                if osds.is_subset(&answer.asked) {
                    Ok(answer)
                } else {
                    Err(unread_source_wait(ReadingSource::OkToStop))
                }
            }
            None => Err(unread_source_wait(ReadingSource::OkToStop)),
        }
    }

    /// Returns the OSDs of the case's node that should be up and in, but are not. OSDs that were already out before the
    /// drain do not count, nor do those that may stay dead.
    ///
    /// # Errors
    /// Ceph cannot be observed.
    pub(crate) fn missing_osds(&self, case: &Case) -> Result<Vec<OsdId>, Wait> {
        let Some(host) = self.crush_host(&case.node)? else { return Ok(Vec::new()) };
        let missing = self.ceph_status()?.osds_on_host(host).filter(|(id, osd)| {
            let works = osd.up && osd.r#in;
            !works && !may_osd_stay_dead(case, **id) && (osd.r#in || !case.parts.osds_out_before_drain.contains(id))
        });
        Ok(missing.map(|(id, _)| *id).collect())
    }

    /// Checks that every placement group has all its copies.
    ///
    /// # Errors
    /// Some are not clean, or Ceph cannot be observed.
    pub(crate) fn ensure_pgs_clean(&self) -> Result<(), Wait> {
        let unclean = self.ceph_status()?.unclean_pg_counts_by_state();
        if unclean.is_empty() {
            return Ok(());
        }
        Err(Wait::Ceph(CephWait::PgsUnclean {
            states: format_list(unclean.iter().map(|(state, n)| format!("{n} {state}"))),
        }))
    }

    /// Checks that the placement groups are clean, but tolerates copies that are missing on other hosts. If this node's
    /// OSDs are all up and another host's are down, waiting would not help, and keeping noout on this node would
    /// protect nothing. The same holds for the copies on the node's own OSDs that may stay dead or destroyed.
    ///
    /// # Errors
    /// Some placement groups are not clean, or Ceph cannot be observed.
    pub(crate) fn ensure_pgs_clean_for_return(&self, case: &Case) -> Result<(), Wait> {
        let ceph = self.ceph_status()?;
        let is_working = |id: &OsdId| ceph.osds.get(id).is_some_and(|osd| osd.up && osd.r#in);
        let keeps_dead_osd =
            case.parts.osds_down_before_drain.iter().any(|id| may_osd_stay_dead(case, *id) && !is_working(id));
        let keeps_bay_empty =
            is_repair_over(case) && case.in_place.as_ref().is_some_and(|repair| !repair.destroyed_osds.is_empty());
        if (keeps_dead_osd || keeps_bay_empty)
            && ceph.unclean_pg_counts_by_state().keys().all(|state| is_serving_io(state))
        {
            return Ok(());
        }

        // If unknown, all placement groups must be clean.
        let Ok(Some(own)) = self.crush_host_unless_split(&case.node) else { return self.ensure_pgs_clean() };
        let missing: BTreeSet<&HostName> =
            ceph.osds.values().filter(|osd| !(osd.up && osd.r#in)).map(|osd| &osd.host).collect();
        let of_others = !missing.is_empty() && !missing.contains(own);
        if of_others && ceph.unclean_pg_counts_by_state().keys().all(|state| is_stuck_undersized(state)) {
            Ok(())
        } else {
            self.ensure_pgs_clean()
        }
    }

    /// Returns who is responsible for the flags on a member's host, or `None` if it has no flags.
    ///
    /// # Errors
    /// Ceph or the cluster cannot be observed.
    pub(crate) fn host_flag_owner(&self, node: &NodeName, host: &HostName) -> Result<Option<HostFlagOwner>, Wait> {
        let ceph = self.ceph_status()?;
        let Some(flags) = ceph.host_flags.get(host).filter(|flags| !flags.is_empty()) else {
            return Ok(None);
        };
        let holds = |case: &Case| {
            &case.node == node && case.is_holding_node()
                || case.owed.noout.as_ref().is_some_and(|(noout_host, _)| noout_host == host)
        };
        if self.state.cases.iter().any(holds) {
            return Ok(Some(HostFlagOwner::Pitlane));
        }
        let whole = ceph.osds_on_host(host).all(|(_, osd)| osd.up || !osd.r#in);
        let fresh = ceph.noout_since.get(host).is_some_and(|since| age_at(self.now, *since) < NOOUT_FORGOTTEN_AFTER);
        let forgotten = flags.iter().eq(["noout"]) && whole && !fresh && self.cluster()?.is_online(node);
        Ok(Some(if forgotten { HostFlagOwner::Forgotten } else { HostFlagOwner::Operator }))
    }

    /// Counts the monitors in quorum that remain when the node is off. Nodes of other cases count as off too, because
    /// they may be switched off at any moment.
    ///
    /// # Errors
    /// Ceph cannot be observed, or the majority depends on monitors whose machine is unknown.
    pub(crate) fn count_monitors_without_node(&self, node: &NodeName) -> Result<usize, Wait> {
        let ceph = self.ceph_status()?;
        let mut stay = 0;
        let mut unknown = Vec::new();
        for monitor in &ceph.quorum {
            match self.would_daemon_stop_with_node(&format!("mon.{monitor}"), node)? {
                Some(true) => {}
                Some(false) => stay += 1,
                None => unknown.push(monitor),
            }
        }
        let majority = |monitors: usize| monitors * 2 > ceph.monitors.len();
        if !majority(stay) && majority(stay + unknown.len()) {
            return Err(unknown_daemon_host_wait("monitor", &unknown));
        }
        Ok(stay)
    }

    /// Returns whether a Ceph daemon such as `mgr.x` stops when the node is off, or `None` if its machine is unknown.
    /// Proxmox names daemons after their node; for other daemons Ceph reports the machine.
    ///
    /// # Errors
    /// Ceph or the cluster cannot be observed.
    pub(crate) fn would_daemon_stop_with_node(&self, daemon: &str, node: &NodeName) -> Result<Option<bool>, Wait> {
        let host = self.ceph_status()?.machines.get(daemon);
        Ok(match self.find_member_of_daemon(daemon)? {
            Some(member) => Some(member == node || self.nodes_off_for_other_cases(node).contains(member)),
            // If the host name matches no member, the daemon runs on a separate machine. An unknown IP address proves
            // nothing, because it may be a member's address in another network.
            None if host.is_some_and(|host| host.parse::<IpAddr>().is_err()) => Some(false),
            None => None,
        })
    }

    /// The member that runs a daemon such as `mon.a`; `None` if Ceph names no member's name or address.
    pub(crate) fn find_member_of_daemon(&self, daemon: &str) -> Result<Option<&NodeName>, Wait> {
        let name = daemon.split_once('.').map_or(daemon, |(_, name)| name);
        let machine = self.ceph_status()?.machines.get(daemon).map_or(name, String::as_str);
        let mut members = self.cluster()?.nodes.iter();
        let member = members.find(|(name, row)| name.as_str() == machine || row.address.as_deref() == Some(machine));
        Ok(member.map(|(name, _)| name))
    }
}

/// Only the health checks wait for an OSD that was down before the drain, and only until a person gives it up or cancels
/// the work. The node then returns as it left.
fn may_osd_stay_dead(case: &Case, osd: OsdId) -> bool {
    is_repair_over(case) && case.parts.osds_down_before_drain.contains(&osd)
}

fn is_repair_over(case: &Case) -> bool {
    case.parts.osds_given_up.is_some()
        || matches!(case.phase, Phase::Proving { cancelled: Some(_), .. } | Phase::GivingBack { .. })
}

/// Returns the wait for daemons whose machine is unknown.
pub(crate) fn unknown_daemon_host_wait<T: std::fmt::Display>(kind: &str, names: &[T]) -> Wait {
    let why = format!("it does not say on which host {kind} {} runs", format_list(names));
    AccessWait::CannotSee { source: ReadingSource::Ceph, why: UnseenReason::Unknown(PortError::BadResponse(why)) }
        .into()
}

/// Whether a placement group in this state is active, lacks a copy, and is not recovering one.
pub(crate) fn is_stuck_undersized(state: &str) -> bool {
    const SETTLED: [&str; 4] = ["active", "undersized", "degraded", "remapped"];
    let words: Vec<&str> = state.split('+').collect();
    ["active", "undersized"].iter().all(|word| words.contains(word)) && words.iter().all(|word| SETTLED.contains(word))
}

/// Whether a placement group in this state is active, and at worst lacks copies or is getting new ones.
pub(crate) fn is_serving_io(state: &str) -> bool {
    const SETTLED: [&str; 5] = ["active", "clean", "undersized", "degraded", "remapped"];
    const REBUILDING: [&str; 6] =
        ["recovering", "recovery_wait", "forced_recovery", "backfilling", "backfill_wait", "forced_backfill"];
    const ROUTINE: [&str; 4] = ["scrubbing", "deep", "snaptrim", "snaptrim_wait"];
    let words: Vec<&str> = state.split('+').collect();
    words.contains(&"active")
        && words.iter().all(|word| SETTLED.contains(word) || REBUILDING.contains(word) || ROUTINE.contains(word))
}

#[cfg(test)]
mod tests {
    use pitlane_model::observation::Observed;
    use pitlane_model::observed::Osd;
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, case_in_phase, change_snapshots, observed_cluster, secs_after_noon, test_rules};

    fn observed_with_ceph(ceph: CephView) -> Observed {
        let mut seen = observed_cluster();
        let quorum = ["a", "b", "c"].map(str::to_owned);
        let ceph = CephView { quorum: quorum.clone().into(), monitors: quorum.into(), ..ceph };
        seen.ceph = Seen::known(ceph, secs_after_noon(NOW));
        seen
    }

    #[test]
    fn a_monitor_counts_where_its_machine_is() {
        let monitors = |machines: &[(&str, &str)]| {
            let machines = machines.iter().map(|(name, on)| (format!("mon.{name}"), (*on).to_owned())).collect();
            let state = StoredState::default();
            let rules = test_rules();
            let mut seen = observed_with_ceph(CephView { machines, ..CephView::default() });
            change_snapshots(&mut seen, |snapshot| {
                snapshot.nodes.get_mut(&NodeName::from("pve2")).expect("a member").address = Some("192.0.2.12".into());
            });
            DecisionView::new(&state, &seen, &rules).count_monitors_without_node(&"pve2".into())
        };
        assert_eq!(monitors(&[("a", "pve1"), ("b", "192.0.2.12"), ("c", "storage7")]), Ok(2));
        assert_eq!(monitors(&[("a", "pve2"), ("b", "192.0.2.12")]), Ok(0), "whatever c is, it is no majority");
        for unlocated in [&[("a", "pve1")][..], &[("a", "pve1"), ("b", "10.9.9.9")], &[]] {
            assert!(
                matches!(monitors(unlocated), Err(Wait::Access(AccessWait::CannotSee { .. }))),
                "{unlocated:?}: never elsewhere"
            );
        }
    }

    /// Returns the owner of noout on pve3, given the flag's age in seconds, whether the OSD is up, and whether a case
    /// holds the node.
    fn flag_owner_on_pve3(flag_age_secs: Option<u64>, is_osd_up: bool, has_case: bool) -> Option<HostFlagOwner> {
        let host = HostName::from("pve3");
        let osd = Osd { host: host.clone(), up: is_osd_up, r#in: true, version: None, class: None, up_from: None };
        let seen = observed_with_ceph(CephView {
            osds: [(OsdId(4), osd)].into(),
            hosts: [("pve3".into(), host.clone())].into(),
            host_flags: [(host.clone(), ["noout".to_owned()].into())].into(),
            noout_since: flag_age_secs.map(|ago| (host.clone(), secs_after_noon(NOW - ago))).into_iter().collect(),
            ..CephView::default()
        });
        let mut state = StoredState::default();
        if has_case {
            let stranded = Phase::Stranded { since: secs_after_noon(0), cancelled: None };
            state.cases.push(Case { node: "pve3".into(), ..case_in_phase(stranded) });
        }
        let rules = test_rules();
        DecisionView::new(&state, &seen, &rules).host_flag_owner(&"pve3".into(), &host).expect("it is seen")
    }

    #[test]
    fn noout_on_a_healthy_node_counts_as_forgotten_unless_it_is_recent() {
        let hour = NOOUT_FORGOTTEN_AFTER.as_secs();
        assert_eq!(
            flag_owner_on_pve3(None, true, false),
            Some(HostFlagOwner::Forgotten),
            "it was there when we first looked"
        );
        assert_eq!(
            [hour - 1, hour].map(|ago| flag_owner_on_pve3(Some(ago), true, false)),
            [Some(HostFlagOwner::Operator), Some(HostFlagOwner::Forgotten)]
        );
        assert_eq!(
            flag_owner_on_pve3(None, false, false),
            Some(HostFlagOwner::Operator),
            "its OSD is down: somebody is at work"
        );
        assert_eq!(flag_owner_on_pve3(None, true, true), Some(HostFlagOwner::Pitlane));
    }
}
