//! How long a node of a round takes, and when the round is over.

use std::time::Duration;

use super::{Round, RoundNode, Work};
use crate::calendar::Calendar;
use crate::case::{Case, Phase};
use crate::time::{Time, after, age};
use crate::wait::Wait;

/// Guesses, until a node of this round is measured.
const JOB: Duration = Duration::from_secs(300);
const REBOOT: Duration = Duration::from_secs(300);
/// Taking HA maintenance and noout, and giving them back.
const FLAGS: Duration = Duration::from_secs(120);

impl Round {
    /// From the first guest that leaves until the last one is home.
    pub fn needs(&self, node: &RoundNode) -> Duration {
        let reboots = node.plan.as_ref().is_none_or(|plan| plan.reboot.is_some());
        let guess = FLAGS
            + self.file.soak.0
            + JOB * u32::from(self.file.work != Work::Reboot)
            + REBOOT * u32::from(reboots);
        let alike = self
            .nodes
            .iter()
            .filter(|done| done.result.failure.is_none() && done.result.back_after.is_some() == reboots);
        let measured =
            alike.filter_map(|done| Some(age(done.done_at()?, done.left_at?).saturating_sub(moves(done))));
        // A node that waited for a person for hours says nothing about the next one.
        measured.filter(|took| *took < 3 * guess).max().unwrap_or(guess) + moves(node)
    }

    /// Until when the first nodes are watched alone; `None`: they are not done.
    pub fn first_soak_ends(&self) -> Option<Time> {
        let last_of_the_first = *self.done_at().get(self.file.first.nodes.checked_sub(1)?)?;
        Some(after(last_of_the_first, self.file.first.soak.0))
    }

    /// If it may go on now, and nothing fails. `cases`: the open ones. `None`: it has to wait for something without a known end,
    /// or the calendar has no window that is long enough.
    pub fn over_by(&self, calendar: Option<&Calendar>, cases: &[Case], now: Time) -> Option<Time> {
        let (mut at, mut soak_ends, own) = (now, self.first_soak_ends(), self.own_case(cases));
        let others: Vec<&Case> =
            cases.iter().filter(|case| own.is_none_or(|own| own.id != case.id)).collect();
        let left = self.waiting().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle));
        for (done, node) in (self.done_at().len() + 1..).zip(left) {
            let own = own.filter(|case| case.node == node.node);
            let ends = match node.left_at {
                Some(left) => after(left, self.needs(node)).max(not_home_before(node, own, now)),
                None => {
                    let earliest = soak_ends.map_or(at, |ends| ends.max(at));
                    after(self.begins(node, own, &others, calendar, earliest)?, self.needs(node))
                }
            };
            at = ends.max(at);
            if done == self.file.first.nodes {
                soak_ends = Some(after(at, self.file.first.soak.0));
            }
        }
        Some(at)
    }

    /// When a node can leave: at its case's date or in a window, and after the other cases that go first.
    fn begins(
        &self,
        node: &RoundNode,
        own: Option<&Case>,
        others: &[&Case],
        calendar: Option<&Calendar>,
        earliest: Time,
    ) -> Option<Time> {
        let date = own.and_then(|case| case.schedule.date);
        let has_own_time = date.is_some() || own.is_some_and(|case| case.schedule.emergency);
        if !has_own_time && node.plan.as_ref().is_some_and(|plan| plan.needs_announcement) {
            return None;
        }
        let (needs, calendar) = (self.needs(node), calendar.filter(|_| !has_own_time));
        let mut begins = match (date, own.and_then(|case| case.wait.as_ref())) {
            (Some(date), _) if date.begins > earliest => date.begins,
            (_, Some(wait)) => clear_at(wait, earliest)?,
            _ => earliest,
        };
        let mut dates = Vec::new();
        for other in others {
            let same_node = other.node == node.node;
            match other.wait {
                Some(Wait::DateMissed { .. }) if same_node => return None,
                Some(Wait::DateMissed { .. }) => {}
                _ => dates.push((other.schedule.awaited()?, same_node)),
            }
        }
        // Each pass moves it behind one more date.
        loop {
            if let Some(calendar) = calendar {
                begins = calendar.first(begins, |span| span.lasts() >= needs)?.opens;
            }
            let first =
                dates.iter().filter(|(date, same_node)| *same_node || date.begins <= after(begins, needs));
            match first.map(|(date, _)| date.ends).max() {
                Some(ends) if ends > begins => begins = ends,
                _ => return Some(begins),
            }
        }
    }
}

/// When a verdict's reasons are over; `None`: unknown.
fn clear_at(wait: &Wait, earliest: Time) -> Option<Time> {
    match wait {
        Wait::Verdict { reasons } if !wait.wants_a_deeper_look() => {
            reasons.iter().try_fold(earliest, |at, reason| match reason {
                Wait::OutsideWindow { shut } => Some(shut.opens.as_ref()?.at.max(at)),
                _ => None,
            })
        }
        _ => Some(earliest),
    }
}

/// A node that is out for longer than it was expected to be still has its soak and its guests' way home ahead.
fn not_home_before(node: &RoundNode, case: Option<&Case>, now: Time) -> Time {
    let soak = case.and_then(|case| case.work.as_ref()).map(|work| work.soak.0).unwrap_or_default();
    let soaked = match case.map(|case| &case.phase) {
        Some(Phase::Proving { good_since: Some(since), .. }) => after(*since, soak).max(now),
        Some(Phase::GivingBack { .. }) | None => return now,
        Some(_) => after(now, soak),
    };
    after(soaked, moves(node) / 2)
}

/// There and back.
fn moves(node: &RoundNode) -> Duration {
    2 * Duration::from_secs(node.plan.as_ref().map_or(0, |plan| plan.move_secs))
}
