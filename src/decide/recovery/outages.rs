//! The outages in one turn: a new one is noticed, people are told, and each is forgotten when its way home is done.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::note::{Note, Noted};
use pitlane_model::observed::Opinion;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{LineEnd, Outage};
use pitlane_model::request::Ask;
use pitlane_model::state::{Decision, State};
use pitlane_model::step::Switch;
use pitlane_model::time::{Period, age};
use pitlane_model::wait::Wait;

use super::facts::Facts;
use super::rooms::Rooms;
use super::wills::inactive_storages;
use super::{backup_reading, home, lines, news, plan, witnesses};
use crate::notices;
use crate::turn::Turn;
use crate::view::View;

/// Corosync drops a member for some seconds now and then, and a storage's row comes late after a boot.
const TOLD_AFTER: Duration = Duration::from_secs(60);
/// Proxmox lists a storage as available for so long after its last report.
const STORAGE_ROW_LASTS: Duration = Duration::from_secs(300);
/// If no person has taken the outage on, guests that are still off so long after the node's return are meant to be.
const STARTS_WITHIN: Duration = Duration::from_secs(3600);
/// After that the red cards tell of replication that is still held.
const WAY_HOME_MAX: Duration = Duration::from_secs(7 * 24 * 3600);
/// An older outage does not keep the turns short.
const BUSY_MAX: Duration = Duration::from_secs(2 * 24 * 3600);

pub struct Outages<'a> {
    pub(super) view: &'a View<'a>,
    /// `None`: the wills were not read in this turn.
    pub(super) facts: Option<Facts<'a>>,
    /// Oldest first.
    pub(super) all: Vec<Outage>,
}

pub fn needs_wills(state: &State, cluster: Option<&Opinion>) -> bool {
    !state.outages.is_empty()
        || state.requests.iter().any(|request| matches!(request.ask, Ask::Recovery(_)))
        || cluster.is_some_and(|cluster| suspects(cluster).next().is_some())
}

fn suspects(cluster: &Opinion) -> impl Iterator<Item = &NodeName> {
    let ill = cluster
        .nodes
        .keys()
        .filter(|node| !cluster.online(node) || !inactive_storages(node, cluster).is_empty());
    ill.filter(|node| cluster.guests_on(node).next().is_some())
}

impl<'a> Outages<'a> {
    /// With what this turn's look shows of nodes, storages and guests.
    pub fn observe(view: &'a View<'a>, out: &mut Decision) -> Self {
        let facts = view.seen.wills.any_age().map(|wills| Facts::new(wills, view));
        let mut all = if view.rules.recovery.enabled { view.state.outages.clone() } else { Vec::new() };
        if let (Some(facts), Ok(cluster)) = (&facts, view.sees_guests().and(view.cluster())) {
            for node in suspects(cluster) {
                if !all.iter().any(|outage| &outage.node == node && !outage.is_past()) {
                    let unnoticed = if cluster.online(node) { STORAGE_ROW_LASTS } else { Duration::ZERO };
                    all.push(Outage::new(node.clone(), view.now.checked_sub(unnoticed).unwrap_or(view.now)));
                }
            }
            for outage in all.iter_mut().filter(|outage| !outage.is_past()) {
                lines::observe(outage, cluster, facts, out);
            }
            all.iter_mut().for_each(|outage| backup_reading::observe(outage, facts));
            all.retain(|outage| outage.announced || (outage.cause_lasts() && outage.down().next().is_some()));
        }
        super::lost_quorum::watch(&mut all, view);
        Self { view, facts, all }
    }

    /// After the requests: plans what is not planned, journals, and tells each case of its outage.
    pub fn advance(&mut self, turns: &mut [Turn], out: &mut Decision) {
        for outage in self.all.iter_mut().filter(|outage| !outage.is_past()) {
            let turn = turns.iter_mut().find(|turn| {
                turn.case.node == outage.node
                    && (turn.case.holds_the_node() || outage.case == Some(turn.case.id))
            });
            outage.case = turn.as_ref().map(|turn| turn.case.id);
            if let Some(turn) = turn {
                turn.down = outage.cause_lasts().then(|| outage.down().map(|line| line.will.guest).collect());
                for line in outage.lines.iter().filter(|line| home::needs_a_person(line, self.facts.as_ref()))
                {
                    turn.case.owed.guests.remove(&line.will.guest);
                }
            }
        }
        for turn in turns {
            if self.all.iter().any(|outage| home::delays_drain(outage, turn))
                && let Phase::Preparing { shown, .. } = &mut turn.case.phase
            {
                *shown = None;
                turn.held_back = Some(Wait::RecoveryOpen { node: turn.case.node.clone() });
            }
        }
        let (Some(facts), Ok(cluster)) = (&self.facts, self.view.cluster()) else { return };
        let mut rooms = Rooms::new(facts);
        for line in
            self.all.iter_mut().filter(|outage| outage.cause_lasts()).flat_map(|outage| &mut outage.lines)
        {
            if line.end.is_none() && line.started_at.is_none() && !rooms.still_takes(line) {
                line.forget_way();
            }
            rooms.book(line);
        }
        for outage in &mut self.all {
            if outage.cause_lasts() {
                replan(outage, &mut rooms, facts);
            }
            journal(outage, facts, out);
            for line in outage
                .lines
                .iter()
                .filter(|line| outage.is_shown() && outage.cause_lasts() && home::is_unheld(line, facts))
            {
                notices::recovery::replication_turns(outage, line, self.view, out);
            }
        }
        self.all.retain(|outage| !done(outage, cluster, facts));
    }

    /// After the cases' turns: news for people outside, and the records. `true`: the next turn should come soon.
    pub fn collect(mut self, out: &mut Decision) -> bool {
        if let Some(facts) = &self.facts {
            for n in 0..self.all.len() {
                let (earlier, rest) = self.all.split_at_mut(n);
                news::publish(&mut rest[0], earlier, facts, out);
            }
        }
        let counts = &self.view.state.card_counts;
        out.records
            .extend((!self.view.rules.recovery.enabled && counts.read_at.is_some()).then(|| counts.remove()));
        let before = &self.view.state.outages;
        let gone = before.iter().filter(|old| self.all.iter().all(|outage| outage.key() != old.key()));
        out.records.extend(gone.map(Outage::remove));
        out.records.extend(self.all.iter().filter(|outage| !before.contains(outage)).map(Outage::put));
        self.all.iter().any(|outage| outage.over_at.is_none() && age(self.view.now, outage.since) < BUSY_MAX)
    }
}

pub(super) fn note(outage: &Outage, what: Noted, view: &View, out: &mut Decision) {
    notices::recovery::of_outage(outage, &what, view, out);
    out.notes.push(Note { at: view.now, case: outage.case, what });
}

/// The order changes only when guests join.
fn replan(outage: &mut Outage, rooms: &mut Rooms, facts: &Facts) {
    let stored = facts.view.state.outages.iter().find(|old| old.key() == outage.key());
    let grown = stored.is_none_or(|old| old.lines.len() != outage.lines.len());
    plan::complete(outage, rooms, facts, grown);
    if outage.down().any(|line| line.forecast.is_none()) {
        let back = news::expected(outage, &[], facts);
        for line in outage.lines.iter_mut().filter(|line| line.end.is_none()) {
            line.forecast = line
                .forecast
                .or(back.get(&line.will.guest).map(|at| Period::whole_minutes(age(*at, outage.since))));
        }
    }
}

fn journal(outage: &mut Outage, facts: &Facts, out: &mut Decision) {
    let (view, node) = (facts.view, outage.node.clone());
    let due = outage.unpaged_since.take_if(|since| age(view.now, *since) >= TOLD_AFTER).is_some();
    if due && outage.cause_lasts() && outage.down().next().is_some() {
        outage.announced = true;
        note(outage, Noted::OutageSeen { node, headline: outage.headline() }, view, out);
    }
    if outage.announced {
        follow_proof(outage, view, out);
        follow_end(outage, facts, out);
    }
}

/// Notes when the node is proved to be off, and when that proof is lost.
fn follow_proof(outage: &mut Outage, view: &View, out: &mut Decision) {
    let node = outage.node.clone();
    outage.seen_off_by.take_if(|_| witnesses::power(&node, view) == Ok(Switch::On));
    let proof = witnesses::proof(outage, view);
    let changed = outage.proved != proof.is_some();
    outage.proved = proof.is_some();
    if changed && outage.offline() && outage.down().next().is_some() {
        let what = match proof {
            Some(witness) => Noted::OffProved { node, witness },
            None => Noted::OffUnproved { node },
        };
        note(outage, what, view, out);
    }
}

/// Notes when the cause is gone, and when no guest is down. Either can come first.
fn follow_end(outage: &mut Outage, facts: &Facts, out: &mut Decision) {
    let (view, node) = (facts.view, outage.node.clone());
    if outage.cause_lasts() {
        outage.returned_at = None;
    } else if outage.returned_at.is_none() {
        outage.returned_at = Some(view.now);
        note(outage, Noted::OutageCauseGone { node: node.clone() }, view, out);
    }
    if outage.begun_by.is_none() && outage.returned_at.is_some_and(|at| age(view.now, at) >= STARTS_WITHIN) {
        for line in outage.lines.iter_mut().filter(|line| line.started_at.is_none() && line.folder == node) {
            line.end.get_or_insert((LineEnd::Skipped, view.now));
        }
    }
    if outage.down().next().is_some() {
        outage.over_at = None;
    } else if outage.over_at.is_none() {
        outage.over_at = Some(view.now);
        let ran = outage.lines.iter().filter(|line| line.will.runs);
        let guests = ran.map(|line| line.outcome(outage.since, facts.rules.promise(&line.will))).collect();
        note(outage, Noted::OutageOver { node, guests }, view, out);
    }
}

/// Never in the turn in which it is over: that turn has its last news.
fn done(outage: &Outage, cluster: &Opinion, facts: &Facts) -> bool {
    let now = facts.view.now;
    let home = |returned| {
        outage.closed || age(now, returned) >= WAY_HOME_MAX || home::of(outage, cluster, facts).is_empty()
    };
    outage.over_at.is_some_and(|at| at != now)
        && (outage.returned_at.is_some_and(home) || !cluster.nodes.contains_key(&outage.node))
}
