//! Estimates when each node of a round is worked on, and when the round will end. The round chooses its next node with
//! the same code, so the forecast follows the order that it will really take.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{PrecedentOutlook, Round, RoundNode};
use crate::calendar::Calendar;
use crate::case::{Case, Phase};
use crate::ids::NodeName;
use crate::rules::rounds::assumed_duration::ASSUMED_FLAG_TIME;
use crate::time::{Time, age_at, time_after};
use crate::wait::{BudgetWait, CheckWait, Wait};

/// A node that is this late has met something unforeseen. Any end named for it would move with the clock.
const LATENESS_MAX: Duration = Duration::from_secs(1800);

/// The time from the start of a node's first migration until its last guest has returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSlot {
    pub node: NodeName,
    pub begins: Time,
    pub ends: Time,
}

impl Round {
    /// The expected time from the start of the node's first migration until its last guest has returned.
    pub fn expected_node_duration(&self, node: &RoundNode) -> Duration {
        let reboots = node.plan.as_ref().is_none_or(|plan| plan.reboot.is_some());
        let in_place = node.plan.as_ref().is_some_and(|plan| plan.in_place);
        let guess = self.file.assumed_work_duration(reboots).saturating_sub(ASSUMED_FLAG_TIME * u32::from(in_place));
        let soak_time = self.time_in_soaks(node);
        let alike = self
            .nodes
            .iter()
            .filter(|done| done.result.in_place == in_place)
            .filter(|done| done.result.failure.is_none() && done.result.back_after.is_some() == reboots);
        let measured = alike.filter_map(|done| {
            let took = age_at(done.done_at()?, done.work_began_at?).saturating_sub(self.guests_round_trip_time(done));
            // Ignore outliers, such as a node that waited hours for an operator.
            let is_usual = took < 3 * (guess + self.file.full_soak().0);
            is_usual.then(|| (took + soak_time).saturating_sub(self.time_in_soaks(done)))
        });
        measured.max().unwrap_or(guess + soak_time) + self.guests_round_trip_time(node)
    }

    /// The time to migrate the node's guests away and back. The plan may rest on a guess of a slow network, so the
    /// drains so far correct it. They only shorten it, because a short drain consists mostly of fixed waits.
    fn guests_round_trip_time(&self, node: &RoundNode) -> Duration {
        let planned_secs = |node: &RoundNode| node.plan.as_ref().map_or(0, |plan| plan.move_secs);
        let mut all_planned = 0;
        let mut all_measured = 0;
        for drained in &self.nodes {
            let Some(measured) = drained.guest_outcome.as_ref().and_then(|outcome| outcome.move_secs) else { continue };
            all_planned += planned_secs(drained);
            all_measured += measured.min(planned_secs(drained));
        }

        let corrected = planned_secs(node).saturating_mul(all_measured).checked_div(all_planned);
        2 * Duration::from_secs(corrected.unwrap_or(planned_secs(node)))
    }

    /// The node's own soak, and its wait for the soak of the node before it.
    fn time_in_soaks(&self, node: &RoundNode) -> Duration {
        let wait = self.nodes_updated_before(node).last().map_or(Duration::ZERO, |previous| {
            let moves = (self.guests_round_trip_time(previous) + self.guests_round_trip_time(node)) / 2;
            self.soak_with_guests(previous).saturating_sub(moves + ASSUMED_FLAG_TIME)
        });
        wait + self.soak_before_return(node).0
    }

    /// When the soak time that follows the round's first nodes ends. The round file's `first` sets the number of these
    /// nodes and the soak time. Returns `None` if they are not done yet.
    pub fn first_soak_end(&self) -> Option<Time> {
        let last_of_the_first = *self.completion_times().get(self.file.first.nodes.checked_sub(1)?)?;
        Some(time_after(last_of_the_first, self.file.first.soak.0))
    }

    /// When the round will end; `None` whenever [`Self::expected_timeline`] is.
    pub fn expected_end(&self, calendar: Option<&Calendar>, cases: &[Case], now: Time) -> Option<Time> {
        Some(self.end_of_timeline(&self.expected_timeline(calendar, cases, now)?, now))
    }

    pub(crate) fn end_of_timeline(&self, slots: &[NodeSlot], now: Time) -> Time {
        slots.iter().map(|slot| slot.ends).fold(self.earliest_start(now), Time::max)
    }

    /// The nodes in the order of the work, if the round continues now (or at its date) and nothing fails. Finished
    /// nodes have their real times; skipped nodes and those with nothing to do are left out. `cases` are the open
    /// cases. Returns `None` if the round waits for something without a known end, or if no window is long enough.
    pub fn expected_timeline(&self, calendar: Option<&Calendar>, cases: &[Case], now: Time) -> Option<Vec<NodeSlot>> {
        let mut slots = self.finished_slots();
        let mut left = self.nodes_with_work_left();
        left.retain(|node| !self.status.has_ended() && (!self.status.is_stopping() || node.work_began_at.is_some()));
        let forecast = Forecast::new(self, calendar, cases.iter(), now);
        let mut free_at = self.earliest_next_start(now);
        let mut done = self.completion_times().len();
        while !left.is_empty() {
            let slot = forecast.slot_of_node(left.remove(forecast.position_of_next_node(&left, free_at)), free_at)?;
            done += 1;
            let soak = if done == self.file.first.nodes { self.file.first.soak.0 } else { Duration::ZERO };
            free_at = free_at.max(time_after(slot.ends, soak));
            slots.push(slot);
        }
        let first_and_date = slots.first().zip(self.date).filter(|_| !self.has_begun());
        first_and_date.is_none_or(|(first, date)| first.begins <= date.begin_by).then_some(slots)
    }

    /// The real times of the nodes that are done, earliest first.
    pub fn finished_slots(&self) -> Vec<NodeSlot> {
        let slot = |node: &RoundNode| {
            let ends = node.done_at()?;
            Some(NodeSlot { node: node.node.clone(), begins: node.work_began_at.unwrap_or(ends), ends })
        };
        let mut slots: Vec<NodeSlot> = self.nodes.iter().filter_map(slot).collect();
        slots.sort_by_key(|slot| slot.begins);
        slots
    }

    /// Moves a node that can begin ahead of nodes that have to wait for their planned maintenance.
    pub fn go_around_planned_work<'c>(
        &mut self,
        calendar: Option<&Calendar>,
        cases: impl Iterator<Item = &'c Case>,
        now: Time,
    ) {
        let left = self.nodes_with_work_left();
        let forecast = Forecast::new(self, calendar, cases, now);
        let next = forecast.position_of_next_node(&left, self.earliest_next_start(now));
        let index_of = |node: Option<&&RoundNode>| {
            self.nodes.iter().position(|entry| node.is_some_and(|node| node.node == entry.node))
        };
        if let Some((first, next)) = index_of(left.first()).zip(index_of(left.get(next))) {
            self.nodes[first..=next].rotate_right(1);
        }
    }

    /// The node that is out, if it takes so much longer than expected that its end is unknown.
    pub(crate) fn find_overdue_node(&self, now: Time) -> Option<&RoundNode> {
        self.remaining_nodes().find(|node| {
            node.work_began_at.is_some_and(|left| age_at(now, left) > self.expected_node_duration(node) + LATENESS_MAX)
        })
    }

    fn nodes_with_work_left(&self) -> Vec<&RoundNode> {
        self.remaining_nodes().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle)).collect()
    }

    /// The round's date, or `now` if it has none or that has come.
    pub fn earliest_start(&self, now: Time) -> Time {
        self.date.map_or(now, |date| date.begins.max(now))
    }

    fn earliest_next_start(&self, now: Time) -> Time {
        let start = self.earliest_start(now).max(self.first_soak_end().unwrap_or(now));
        match self.preparation.precedent {
            Some(PrecedentOutlook::MetFrom(met)) => start.max(met),
            Some(PrecedentOutlook::Unknown) | None => start,
        }
    }
}

/// What a round's nodes have to wait for.
struct Forecast<'a> {
    round: &'a Round,
    calendar: Option<&'a Calendar>,
    own_case: Option<&'a Case>,
    other_cases: Vec<&'a Case>,
    now: Time,
}

impl<'a> Forecast<'a> {
    fn new<'c: 'a>(
        round: &'a Round,
        calendar: Option<&'a Calendar>,
        cases: impl Iterator<Item = &'c Case>,
        now: Time,
    ) -> Self {
        let is_own =
            |case: &&Case| case.belongs_to_round() && round.nodes.iter().any(|entry| entry.cases.contains(&case.id));
        let (own, mut other_cases): (Vec<&Case>, Vec<&Case>) = cases.partition(is_own);
        // Work that is under way today says nothing about a round whose date is still to come.
        if round.earliest_start(now) > now {
            other_cases.retain(|case| case.schedule.date.is_some_and(|date| date.ends > now) || case.has_missed_date());
        }
        Self { round, calendar, own_case: own.first().copied(), other_cases, now }
    }

    /// Which of these nodes comes next: the first, unless it has to wait for its planned maintenance and a later one
    /// may pass it.
    fn position_of_next_node(&self, left: &[&RoundNode], earliest: Time) -> usize {
        let is_under_way = |node: &&RoundNode| {
            node.work_began_at.is_some() || self.own_case.is_some_and(|case| case.node == node.node)
        };
        let has_case = |node: &RoundNode| self.other_cases.iter().any(|case| case.node == node.node);
        let is_passable = |pair: &&[&RoundNode]| has_case(pair[0]) && self.round.may_pass_node(pair[1], pair[0]);
        left.iter().position(is_under_way).unwrap_or_else(|| match left.windows(2).take_while(is_passable).count() {
            0 => 0,
            passable => (0..=passable)
                .min_by_key(|index| self.expected_start(left[*index], earliest).unwrap_or(Time::MAX))
                .unwrap_or(0),
        })
    }

    fn slot_of_node(&self, node: &RoundNode, earliest: Time) -> Option<NodeSlot> {
        let begins = match node.work_began_at {
            Some(_) if self.round.find_overdue_node(self.now).is_some() => return None,
            Some(work_began_at) => work_began_at,
            None => self.expected_start(node, earliest)?,
        };
        let as_usual = time_after(begins, self.round.expected_node_duration(node));
        let ends = if node.work_began_at.is_some() { self.end_of_node_at_work(node, as_usual) } else { as_usual };
        Some(NodeSlot { node: node.node.clone(), begins, ends })
    }

    /// From its soak on, only the return is left, however long the node's work was expected to take.
    fn end_of_node_at_work(&self, node: &RoundNode, as_usual: Time) -> Time {
        let Some(case) = self.case_of_node(node) else { return as_usual.max(self.now) };
        let soak = case.work.as_ref().map(|work| work.soak.0).unwrap_or_default();
        let return_time = self.round.guests_round_trip_time(node) / 2;
        let end_of_return = |begins| time_after(begins, return_time + ASSUMED_FLAG_TIME / 2);

        match &case.phase {
            Phase::Proving { soaking_since: Some(since), .. } => end_of_return(time_after(*since, soak).max(self.now)),
            Phase::GivingBack { since, .. } => end_of_return(*since).max(self.now),
            _ => as_usual.max(time_after(self.now, soak + return_time)),
        }
    }

    fn case_of_node(&self, node: &RoundNode) -> Option<&'a Case> {
        self.own_case.filter(|case| case.node == node.node)
    }

    /// When a node can be drained: at its case's date or in a calendar window, and after other cases that take
    /// precedence.
    fn expected_start(&self, node: &RoundNode, earliest: Time) -> Option<Time> {
        let node_case = self.case_of_node(node);
        let date = node_case.and_then(|case| case.schedule.date);
        let has_own_time = date.is_some() || node_case.is_some_and(|case| case.schedule.emergency);
        let awaits_other_cluster = self.round.preparation.precedent == Some(PrecedentOutlook::Unknown);
        if awaits_other_cluster || (!has_own_time && self.round.needs_own_date(node)) {
            return None;
        }
        let needs = self.round.expected_node_duration(node);
        let calendar = self.calendar.filter(|_| !has_own_time);
        let mut begins = match (date, node_case.and_then(|case| case.wait.as_ref())) {
            (Some(date), _) if date.begins > earliest => date.begins,
            (_, Some(wait)) => expected_end_of_wait(wait, earliest)?,
            _ => earliest,
        };
        // Each iteration moves the start past one more scheduled case.
        loop {
            if let Some(calendar) = calendar {
                begins = calendar.find_open_span(begins, |span| span.duration() >= needs)?.opens;
            }
            let mut free_at = begins;
            for other in &self.other_cases {
                let is_in_the_way = if other.node == node.node {
                    !self.round.may_overtake_case(node, other, begins)
                } else {
                    other.is_due_by(time_after(begins, needs))
                };
                if is_in_the_way {
                    free_at = free_at.max(other.planned_end(self.now)?);
                }
            }
            if free_at == begins {
                return Some(begins);
            }
            begins = free_at;
        }
    }
}

/// When the reasons that block a verdict will have ended; `None` if that is unknown.
fn expected_end_of_wait(wait: &Wait, earliest: Time) -> Option<Time> {
    match wait {
        Wait::Check(CheckWait::Verdict { reasons, .. }) if !wait.needs_detailed_read() => {
            reasons.iter().try_fold(earliest, |at, reason| match reason {
                Wait::Budget(BudgetWait::OutsideWindow { shut }) => Some(shut.opens.as_ref()?.at.max(at)),
                _ => None,
            })
        }
        _ => Some(earliest),
    }
}
