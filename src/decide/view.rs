//! What a decision may look at: the state, one look, the rules, and the instant that the look ended.
//!
//! Every accessor refuses what is unknown, stale or read from a member without quorum; the caller gets a [`Wait`].

mod ceph;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

pub use ceph::Mark;
pub(super) use ceph::nowhere;
use pitlane_model::case::Case;
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::software::Software;
use pitlane_model::observed::{
    AlarmsView, GuestDetail, HaRules, HaView, NodeDetail, Observed, Opinion, Survey,
};
use pitlane_model::rates::Rates;
use pitlane_model::rules::{AlarmsSetup, Policy, Rules};
use pitlane_model::seen::{Blind, Seen, Trouble};
use pitlane_model::silence::SilencesView;
use pitlane_model::state::State;
use pitlane_model::time::{Period, Time, age};
use pitlane_model::wait::{Source, Wait};

use super::correlate::{self, Storm};
use super::faults::{self, Derived};
use super::resolve::Cluster;

/// Twice the pace of the polls: one of them may be lost.
const ALARMS_FRESH: Duration = Duration::from_secs(60);

/// Twice as long as one is kept: what changes within minutes is not in it.
const SURVEY_FRESH: Duration = Duration::from_secs(600);

/// The world as one decision sees it.
#[derive(Clone)]
pub struct View<'a> {
    pub state: &'a State,
    pub seen: &'a Observed,
    pub rules: &'a Rules,
    pub now: Time,
    /// What the alerts come to. Nothing while the members cannot be seen: an alert names a node only if it is known who is
    /// a member.
    pub derived: Rc<Derived>,
    /// Faults that are one thing, and no hardware.
    pub storms: Rc<[Storm]>,
    /// Moves that begin in this very turn, from where to where: neither the readings nor the state know of them, and the next
    /// case has to.
    pub begun: BTreeMap<GuestId, (NodeName, NodeName)>,
}

impl<'a> View<'a> {
    pub fn new(state: &'a State, seen: &'a Observed, rules: &'a Rules) -> Self {
        let (now, begun) = (seen.at, BTreeMap::new());
        let blind = Self { state, seen, rules, now, derived: Rc::default(), storms: Rc::default(), begun };
        match blind.cluster() {
            Ok(members) => {
                let cluster = Cluster { members, ceph: seen.ceph.any_age() };
                let mut derived = faults::derive(seen, cluster, rules, &state.past);
                let storms = correlate::storms(&std::mem::take(&mut derived.all_told), rules, now);
                Self { derived: derived.into(), storms: storms.into(), ..blind }
            }
            Err(wait) => Self { derived: faults::unseen(seen, wait).into(), ..blind },
        }
    }

    /// This cluster was watched without a break since then. What was good before a break may have been bad in it.
    pub fn watched(&self, since: Time) -> bool {
        // An instant still to come is from before our clock was set back.
        since >= self.seen.watching_since && since <= self.now
    }

    pub fn fresh<T>(&self, source: Source, seen: &'a Seen<T>) -> Result<&'a T, Wait> {
        seen.fresh(self.now, self.rules.limits.fresh_for.0).map_err(|why| Wait::CannotSee { source, why })
    }

    /// What the first member says. Only with quorum: without it a member answers old data.
    pub fn cluster(&self) -> Result<&'a Opinion, Wait> {
        quorate(self.fresh(Source::Cluster, &self.seen.pve.first)?)
    }

    /// What a second member says; `None` where fewer than two members beside `without` are online.
    pub fn second(&self, without: &NodeName) -> Result<Option<&'a Opinion>, Wait> {
        let others =
            self.cluster()?.nodes.iter().filter(|(name, row)| row.online && *name != without).count();
        if others < 2 {
            return Ok(None);
        }
        quorate(self.fresh(Source::SecondMember, &self.seen.pve.second)?).map(Some)
    }

    pub fn ha(&self) -> Result<&'a HaView, Wait> {
        self.fresh(Source::Ha, &self.seen.pve.ha)
    }

    pub fn ha_rules(&self) -> Result<&'a HaRules, Wait> {
        self.fresh(Source::HaRules, &self.seen.pve.ha_rules)
    }

    pub fn node(&self, node: &NodeName) -> Result<&'a NodeDetail, Wait> {
        match self.seen.pve.nodes.get(node) {
            Some(seen) => self.fresh(Source::Node, seen),
            None => Err(not_asked(Source::Node)),
        }
    }

    pub fn guest(&self, guest: GuestId) -> Result<&'a GuestDetail, Wait> {
        match self.seen.pve.guests.get(&guest) {
            Some(Seen::Unknown { why: Trouble::NotYet(_) }) => Err(Wait::GuestMoving { guest }),
            Some(seen) => self.fresh(Source::Guest, seen),
            None => Err(not_asked(Source::Guest)),
        }
    }

    /// The look keeps none that is older than the round allows.
    pub fn software(&self, node: &NodeName) -> Result<&'a Software, Wait> {
        let (source, seen) = (Source::Software, self.seen.software.get(node));
        seen.ok_or_else(|| not_asked(source))?
            .fresh(self.now, Duration::MAX)
            .map_err(|why| Wait::CannotSee { source, why })
    }

    /// Backups, replication and processors, as they were read for this node.
    pub fn survey(&self, node: &NodeName) -> Result<&'a Survey, Wait> {
        let survey = self.seen.surveys.get(node).ok_or_else(|| not_asked(Source::Survey))?;
        let old = age(self.now, survey.asked_at);
        if old <= SURVEY_FRESH {
            return Ok(survey);
        }
        let why = Blind::Stale { age: Period::secs(old.as_secs()) };
        Err(Wait::CannotSee { source: Source::Survey, why })
    }

    /// Our token sees every guest. Without the right to, lists are shorter in silence, and an empty list means nothing.
    ///
    /// # Errors
    /// It does not, or that is unknown.
    pub fn sees_guests(&self) -> Result<(), Wait> {
        let (privilege, path) = ("VM.Audit", "/vms");
        if self.fresh(Source::Privileges, &self.seen.pve.privileges)?.allows(privilege, path) {
            return Ok(());
        }
        Err(Wait::MissingPrivilege { privilege: privilege.to_owned(), path: path.to_owned() })
    }

    /// What Alertmanager lists. Old for longer than other facts: it is asked every 30 s at most, and what it lists is
    /// as old as a scrape and an evaluation anyway.
    pub fn alarms(&self) -> Result<&'a AlarmsView, Wait> {
        let fresh = self.seen.alarms.fresh(self.now, ALARMS_FRESH);
        fresh.map_err(|why| Wait::CannotSee { source: Source::Alarms, why })
    }

    /// What Alertmanager shows of our silences; as old as what it lists may be.
    pub fn silences(&self) -> Result<&'a SilencesView, Wait> {
        let fresh = self.seen.silences.fresh(self.now, ALARMS_FRESH);
        fresh.map_err(|why| Wait::CannotSee { source: Source::Alarms, why })
    }

    /// Why not every alert may be known or placed, with what to do.
    pub fn alerts_unseen(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.derived.unseen.clone());
        if self.rules.alarms != AlarmsSetup::Delivered {
            all.extend(self.alarms().err());
        }
        let mut all: Vec<String> = all.iter().map(|wait| format!("{wait}; {}", wait.remedy())).collect();
        if let Ok(AlarmsView { whole: false, silent, .. }) = self.alarms() {
            all.push(format!("not every Alertmanager tells all that fires: {}", silent.join("; ")));
        }
        all
    }

    pub fn faults(&self) -> Result<&[Fault], Wait> {
        match &self.derived.unseen {
            Some(wait) => Err(wait.clone()),
            None => Ok(&self.derived.faults),
        }
    }

    pub fn fault(&self, key: &FaultKey) -> Result<Option<&Fault>, Wait> {
        // They are in the order of their keys: a case may have a hundred thousand.
        let faults = self.faults()?;
        Ok(faults.binary_search_by(|fault| fault.key.cmp(key)).ok().map(|at| &faults[at]))
    }

    /// An alarm of the case's node that speaks against its return: of the case itself, or of a kind that drains nodes.
    pub fn failing(&self, case: &Case) -> Result<Option<&Fault>, Wait> {
        Ok(self.all_failing(case)?.into_iter().next())
    }

    /// Every such alarm.
    pub fn all_failing(&self, case: &Case) -> Result<Vec<&Fault>, Wait> {
        let drains = |fault: &Fault| {
            self.rules.policy(&fault.policy).is_some_and(|policy| policy.respond.action.opens_a_case())
        };
        let of_case = |fault: &&Fault| {
            fault.key.node == case.node
                && fault.fires()
                && (case.faults.contains(&fault.key) || drains(fault))
        };
        Ok(self.faults()?.iter().filter(of_case).collect())
    }

    pub fn policy(&self, case: &Case) -> Result<&'a Policy, Wait> {
        self.rules.policy(&case.policy).ok_or_else(|| Wait::PolicyGone { policy: case.policy.clone() })
    }

    /// The policy that speaks for one fault of a case; see [`Rules::policy_of`].
    pub fn policy_of(&self, case: &Case, fault: &FaultKey) -> Result<&'a Policy, Wait> {
        self.rules
            .policy_of(&case.policy, &fault.class)
            .ok_or_else(|| Wait::PolicyGone { policy: case.policy.clone() })
    }

    /// How fast guests move: as measured, or the defaults. For forecasts and orders, never for what is safe.
    pub fn rates(&self) -> &'a Rates {
        &self.state.rates
    }

    /// Nodes that are out or going out because of another case of ours.
    pub fn held_by_others(&self, node: &NodeName) -> BTreeSet<&'a NodeName> {
        self.state.cases.iter().filter(|c| &c.node != node && c.holds_the_node()).map(|c| &c.node).collect()
    }

    /// Nodes that are off already or may be switched off at any moment, because of another case of ours.
    pub fn off_with_others(&self, node: &NodeName) -> BTreeSet<&NodeName> {
        let whole = self.state.cases.iter().filter(|c| c.in_place.is_none());
        whole.filter(|c| &c.node != node && c.holds_the_node()).map(|c| &c.node).collect()
    }

    /// Which person or file has paused pitlane, if it is paused.
    pub fn paused(&self) -> Option<String> {
        if self.seen.kill_file {
            return Some("the kill file".to_owned());
        }
        self.state.paused.as_ref().map(|pause| pause.by.to_string())
    }
}

fn quorate(opinion: &Opinion) -> Result<&Opinion, Wait> {
    if opinion.quorate { Ok(opinion) } else { Err(Wait::NoQuorum { member: opinion.member.clone() }) }
}

pub fn not_asked(source: Source) -> Wait {
    Wait::CannotSee { source, why: Blind::NotAsked }
}
