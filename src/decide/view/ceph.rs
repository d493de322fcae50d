//! Ceph as a decision may use it: whose OSDs stand where, which of them are missed, on which machine a daemon runs, and
//! whether a mark on a host means that a person is at work there.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::{Blind, Trouble};
use pitlane_model::time::age;
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::list;

use super::{View, not_asked};

/// People who set noout by hand switch the machine off soon after. A mark that is older and has led to nothing was forgotten.
const MARK_MEANT: Duration = Duration::from_secs(3600);

/// Whose flags stand on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// A case of ours holds the node.
    Ours,
    /// A person is at work there, or is about to be.
    Theirs,
    /// noout on a node that runs with all its OSDs. No person seems to be at work there.
    Forgotten,
}

impl<'a> View<'a> {
    pub fn has_ceph(&self) -> bool {
        self.rules.ceph == CephSetup::Hyperconverged
    }

    /// What Ceph shows, if its monitors have quorum: without it everything it shows may be old.
    pub fn ceph(&self) -> Result<&'a CephView, Wait> {
        let ceph = self.fresh(Source::Ceph, &self.seen.ceph)?;
        if ceph.quorate() {
            Ok(ceph)
        } else {
            Err(Wait::CephNoQuorum { have: ceph.quorum.len(), monitors: ceph.monitors.len() })
        }
    }

    /// The node's CRUSH host; `None` for a node that carries no OSD, or without Ceph.
    ///
    /// # Errors
    /// Its OSDs stand in several; or the member of some host is unknown: it may be this one.
    pub fn host(&self, node: &NodeName) -> Result<Option<&'a HostName>, Wait> {
        if !self.has_ceph() {
            return Ok(None);
        }
        let ceph = self.ceph()?;
        if let Some(hosts) = ceph.split.get(node) {
            return Err(Wait::HostSplit { node: node.clone(), hosts: hosts.iter().cloned().collect() });
        }
        match ceph.hosts.get(node) {
            None if !ceph.unmatched_hosts().is_empty() => Err(Wait::HostUnknown { node: node.clone() }),
            host => Ok(host),
        }
    }

    /// As [`View::host`]; `None`, too, where its OSDs stand in several: one check says so, and the others have their own answer.
    pub fn one_host(&self, node: &NodeName) -> Result<Option<&'a HostName>, Wait> {
        match self.host(node) {
            Err(Wait::HostSplit { .. }) => Ok(None),
            host => host,
        }
    }

    pub fn ok_to_stop(&self, host: &HostName) -> Result<&'a OkToStop, Wait> {
        match self.seen.ok_to_stop.get(host) {
            Some(seen) => self.fresh(Source::OkToStop, seen),
            None => Err(not_asked(Source::OkToStop)),
        }
    }

    /// The joint answer about exactly these OSDs of a node that is served in place.
    pub fn may_stop(&self, node: &NodeName, osds: &BTreeSet<OsdId>) -> Result<&'a OkToStop, Wait> {
        match self.seen.may_stop.get(node) {
            Some(seen) => {
                let answer = self.fresh(Source::OkToStop, seen)?;
                // It was asked before the last disk was found: the next look asks about all of them.
                if osds.is_subset(&answer.asked) { Ok(answer) } else { Err(not_asked(Source::OkToStop)) }
            }
            None => Err(not_asked(Source::OkToStop)),
        }
    }

    /// OSDs of the case's node that have to come back and are not up and in. Those that were out before it left, dead or
    /// emptied, do not count as missing.
    ///
    /// # Errors
    /// It cannot be seen.
    pub fn osds_missing(&self, case: &Case) -> Result<Vec<OsdId>, Wait> {
        let Some(host) = self.host(&case.node)? else { return Ok(Vec::new()) };
        let missing = self.ceph()?.osds_of(host).filter(|(id, osd)| {
            let works = osd.up && osd.r#in;
            !works && (osd.r#in || !case.parts.osds_out.contains(id))
        });
        Ok(missing.map(|(id, _)| *id).collect())
    }

    /// Every placement group has all its copies.
    ///
    /// # Errors
    /// Some have not, or it cannot be seen.
    pub fn pgs_clean(&self) -> Result<(), Wait> {
        let unclean = self.ceph()?.unclean_pgs();
        if unclean.is_empty() {
            return Ok(());
        }
        Err(Wait::PgsUnclean { states: list(unclean.iter().map(|(state, n)| format!("{n} {state}"))) })
    }

    /// The same, as far as it is this node's doing: while its own OSDs are all there and another host's are down, nothing gets
    /// clean by waiting for it, and its noout protects nothing.
    ///
    /// # Errors
    /// Some have not, or it cannot be seen.
    pub fn pgs_clean_but_for_others(&self, node: &NodeName) -> Result<(), Wait> {
        // A case whose own OSDs are unknown waits for all.
        let Ok(Some(own)) = self.one_host(node) else { return self.pgs_clean() };
        let ceph = self.ceph()?;
        let missing: BTreeSet<&HostName> =
            ceph.osds.values().filter(|osd| !(osd.up && osd.r#in)).map(|osd| &osd.host).collect();
        let of_others = !missing.is_empty() && !missing.contains(own);
        if of_others && ceph.unclean_pgs().keys().all(|state| lacks(state)) {
            Ok(())
        } else {
            self.pgs_clean()
        }
    }

    /// What the flags on a member's host mean; `None`: it has none.
    ///
    /// # Errors
    /// It cannot be seen.
    pub fn mark(&self, node: &NodeName, host: &HostName) -> Result<Option<Mark>, Wait> {
        let ceph = self.ceph()?;
        let Some(flags) = ceph.host_flags.get(host).filter(|flags| !flags.is_empty()) else {
            return Ok(None);
        };
        let holds = |case: &Case| {
            &case.node == node && case.holds_the_node()
                || case.owed.noout.as_ref().is_some_and(|(noout_host, _)| noout_host == host)
        };
        if self.state.cases.iter().any(holds) {
            return Ok(Some(Mark::Ours));
        }
        let whole = ceph.osds_of(host).all(|(_, osd)| osd.up || !osd.r#in);
        let fresh = ceph.noout_since.get(host).is_some_and(|since| age(self.now, *since) < MARK_MEANT);
        let forgotten = flags.iter().eq(["noout"]) && whole && !fresh && self.cluster()?.online(node);
        Ok(Some(if forgotten { Mark::Forgotten } else { Mark::Theirs }))
    }

    /// Monitors in quorum that stay when the node is off. Another node that we handed over is on still, and may be switched
    /// off at any moment.
    ///
    /// # Errors
    /// Ceph cannot be seen, or it depends on monitors whose machine is unknown.
    pub fn monitors_without(&self, node: &NodeName) -> Result<usize, Wait> {
        let ceph = self.ceph()?;
        let (mut stay, mut unknown) = (0, Vec::new());
        for monitor in &ceph.quorum {
            match self.leaves(&format!("mon.{monitor}"), node)? {
                Some(true) => {}
                Some(false) => stay += 1,
                None => unknown.push(monitor),
            }
        }
        let majority = |monitors: usize| monitors * 2 > ceph.monitors.len();
        if !majority(stay) && majority(stay + unknown.len()) {
            return Err(nowhere("monitor", &unknown));
        }
        Ok(stay)
    }

    /// Does this daemon of Ceph (`mgr.x`) stop when the node is off? `None`: unknown where it runs. Proxmox names
    /// daemons after their node; of others Ceph knows the machine.
    ///
    /// # Errors
    /// Ceph or the cluster cannot be seen.
    pub fn leaves(&self, daemon: &str, node: &NodeName) -> Result<Option<bool>, Wait> {
        let host = self.ceph()?.machines.get(daemon);
        let name = daemon.split_once('.').map_or(daemon, |(_, name)| name);
        let machine = host.map_or(name, String::as_str);
        let mut members = self.cluster()?.nodes.iter();
        let member =
            members.find(|(name, row)| name.as_str() == machine || row.address.as_deref() == Some(machine));
        Ok(match member {
            Some((member, _)) => Some(member == node || self.off_with_others(node).contains(member)),
            // A machine of its own. An address that no member has may be a member's in another network.
            None if host.is_some() && machine.parse::<IpAddr>().is_err() => Some(false),
            None => None,
        })
    }
}

/// It is unknown whether these daemons stay.
pub(crate) fn nowhere<T: std::fmt::Display>(kind: &str, names: &[T]) -> Wait {
    let why = format!("it does not say on which machine {kind} {} runs", list(names));
    Wait::CannotSee { source: Source::Ceph, why: Blind::Unknown(Trouble::Nonsense(why)) }
}

/// A placement group that serves, lacks a copy, and is not getting one.
fn lacks(state: &str) -> bool {
    const SETTLED: [&str; 4] = ["active", "undersized", "degraded", "remapped"];
    let words: Vec<&str> = state.split('+').collect();
    ["active", "undersized"].iter().all(|word| words.contains(word))
        && words.iter().all(|word| SETTLED.contains(word))
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Phase;
    use pitlane_model::observed::{Observed, Osd};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture::{NOW, at, case, change_members, rules, world};

    fn with(ceph: CephView) -> Observed {
        let mut seen = world();
        let quorum = ["a", "b", "c"].map(str::to_owned);
        let ceph = CephView { quorum: quorum.clone().into(), monitors: quorum.into(), ..ceph };
        seen.ceph = Seen::known(ceph, at(NOW));
        seen
    }

    #[test]
    fn a_monitor_counts_where_its_machine_is() {
        let monitors = |machines: &[(&str, &str)]| {
            let machines =
                machines.iter().map(|(name, on)| (format!("mon.{name}"), (*on).to_owned())).collect();
            let (state, rules, mut seen) =
                (State::default(), rules(), with(CephView { machines, ..CephView::default() }));
            change_members(&mut seen, |opinion| {
                opinion.nodes.get_mut(&NodeName::from("pve2")).expect("a member").address =
                    Some("192.0.2.12".into());
            });
            View::new(&state, &seen, &rules).monitors_without(&"pve2".into())
        };
        assert_eq!(monitors(&[("a", "pve1"), ("b", "192.0.2.12"), ("c", "storage7")]), Ok(2));
        assert_eq!(
            monitors(&[("a", "pve2"), ("b", "192.0.2.12")]),
            Ok(0),
            "whatever c is, it is no majority"
        );
        for blind in [&[("a", "pve1")][..], &[("a", "pve1"), ("b", "10.9.9.9")], &[]] {
            assert!(matches!(monitors(blind), Err(Wait::CannotSee { .. })), "{blind:?}: never elsewhere");
        }
    }

    /// What a mark on pve3 means: since when, whether its OSD is up, and who holds the node.
    fn mark(since: Option<u64>, up: bool, has_case: bool) -> Option<Mark> {
        let host = HostName::from("pve3");
        let osd = Osd { host: host.clone(), up, r#in: true, version: None, class: None };
        let seen = with(CephView {
            osds: [(OsdId(4), osd)].into(),
            hosts: [("pve3".into(), host.clone())].into(),
            host_flags: [(host.clone(), ["noout".to_owned()].into())].into(),
            noout_since: since.map(|ago| (host.clone(), at(NOW - ago))).into_iter().collect(),
            ..CephView::default()
        });
        let mut state = State::default();
        if has_case {
            let stranded = Phase::Stranded { since: at(0), cancelled: None };
            state.cases.push(Case { node: "pve3".into(), ..case(stranded) });
        }
        let rules = rules();
        View::new(&state, &seen, &rules).mark(&"pve3".into(), &host).expect("it is seen")
    }

    #[test]
    fn a_mark_on_a_sound_node_is_forgotten_unless_it_is_new() {
        let hour = MARK_MEANT.as_secs();
        assert_eq!(mark(None, true, false), Some(Mark::Forgotten), "it was there when we first looked");
        assert_eq!(
            [hour - 1, hour].map(|ago| mark(Some(ago), true, false)),
            [Some(Mark::Theirs), Some(Mark::Forgotten)]
        );
        assert_eq!(mark(None, false, false), Some(Mark::Theirs), "its OSD is down: somebody is at work");
        assert_eq!(mark(None, true, true), Some(Mark::Ours));
    }
}
