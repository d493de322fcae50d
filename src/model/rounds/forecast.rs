//! Estimates how long each node of a round takes, and when the round will end.

use std::time::Duration;

use super::{Round, RoundNode, RoundWork};
use crate::calendar::Calendar;
use crate::case::{Case, Phase};
use crate::time::{Time, age_at, time_after};
use crate::wait::Wait;

/// The assumed duration of the helper's job on a node, used until a node of this round has been measured.
const ASSUMED_JOB_TIME: Duration = Duration::from_secs(300);
const ASSUMED_REBOOT_TIME: Duration = Duration::from_secs(300);
/// The time to set and release HA maintenance and noout.
const ASSUMED_FLAG_TIME: Duration = Duration::from_secs(120);

impl Round {
    /// The expected time from the start of the node's first migration until its last guest has returned.
    pub fn expected_node_duration(&self, node: &RoundNode) -> Duration {
        let reboots = node.plan.as_ref().is_none_or(|plan| plan.reboot.is_some());
        let guess = ASSUMED_FLAG_TIME
            + self.file.soak.0
            + ASSUMED_JOB_TIME * u32::from(self.file.work != RoundWork::Reboot)
            + ASSUMED_REBOOT_TIME * u32::from(reboots);
        let alike = self
            .nodes
            .iter()
            .filter(|done| done.result.failure.is_none() && done.result.back_after.is_some() == reboots);
        let measured = alike.filter_map(|done| {
            Some(age_at(done.done_at()?, done.left_at?).saturating_sub(guests_round_trip_time(done)))
        });
        // Ignore outliers, such as a node that waited hours for an operator.
        measured.filter(|took| *took < 3 * guess).max().unwrap_or(guess) + guests_round_trip_time(node)
    }

    /// When the soak time that follows the round's first nodes ends. The round file's `first` sets the number of these
    /// nodes and the soak time. Returns `None` if they are not done yet.
    pub fn first_soak_end(&self) -> Option<Time> {
        let last_of_the_first = *self.completion_times().get(self.file.first.nodes.checked_sub(1)?)?;
        Some(time_after(last_of_the_first, self.file.first.soak.0))
    }

    /// When the round will end if it continues now and nothing fails. `cases` are the open cases. Returns `None` if it
    /// waits for something without a known end, or if no calendar window is long enough.
    pub fn expected_end(&self, calendar: Option<&Calendar>, cases: &[Case], now: Time) -> Option<Time> {
        let (mut at, mut soak_ends, own) = (now, self.first_soak_end(), self.current_case(cases));
        let others: Vec<&Case> = cases.iter().filter(|case| own.is_none_or(|own| own.id != case.id)).collect();
        let left = self.remaining_nodes().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle));
        for (done, node) in (self.completion_times().len() + 1..).zip(left) {
            let own = own.filter(|case| case.node == node.node);
            let ends = match node.left_at {
                Some(left) => {
                    time_after(left, self.expected_node_duration(node)).max(earliest_node_finish_time(node, own, now))
                }
                None => {
                    let earliest = soak_ends.map_or(at, |ends| ends.max(at));
                    time_after(
                        self.expected_start(node, own, &others, calendar, earliest)?,
                        self.expected_node_duration(node),
                    )
                }
            };
            at = ends.max(at);
            if done == self.file.first.nodes {
                soak_ends = Some(time_after(at, self.file.first.soak.0));
            }
        }
        Some(at)
    }

    /// When a node can be drained: at its case's date or in a calendar window, and after other cases that take
    /// precedence.
    fn expected_start(
        &self,
        node: &RoundNode,
        node_case: Option<&Case>,
        other_cases: &[&Case],
        calendar: Option<&Calendar>,
        earliest: Time,
    ) -> Option<Time> {
        let date = node_case.and_then(|case| case.schedule.date);
        let has_own_time = date.is_some() || node_case.is_some_and(|case| case.schedule.emergency);
        if !has_own_time && node.plan.as_ref().is_some_and(|plan| plan.needs_announcement) {
            return None;
        }
        let (needs, calendar) = (self.expected_node_duration(node), calendar.filter(|_| !has_own_time));
        let mut begins = match (date, node_case.and_then(|case| case.wait.as_ref())) {
            (Some(date), _) if date.begins > earliest => date.begins,
            (_, Some(wait)) => expected_end_of_wait(wait, earliest)?,
            _ => earliest,
        };
        let mut dates = Vec::new();
        for other in other_cases {
            let same_node = other.node == node.node;
            match other.wait {
                Some(Wait::DateMissed { .. }) if same_node => return None,
                Some(Wait::DateMissed { .. }) => {}
                _ => dates.push((other.schedule.pending_date()?, same_node)),
            }
        }
        // Each iteration moves the start past one more scheduled case.
        loop {
            if let Some(calendar) = calendar {
                begins = calendar.find_open_span(begins, |span| span.duration() >= needs)?.opens;
            }
            let first = dates.iter().filter(|(date, same_node)| *same_node || date.begins <= time_after(begins, needs));
            match first.map(|(date, _)| date.ends).max() {
                Some(ends) if ends > begins => begins = ends,
                _ => return Some(begins),
            }
        }
    }
}

/// When the reasons that block a verdict will have ended; `None` if that is unknown.
fn expected_end_of_wait(wait: &Wait, earliest: Time) -> Option<Time> {
    match wait {
        Wait::Verdict { reasons } if !wait.needs_detailed_read() => {
            reasons.iter().try_fold(earliest, |at, reason| match reason {
                Wait::OutsideWindow { shut } => Some(shut.opens.as_ref()?.at.max(at)),
                _ => None,
            })
        }
        _ => Some(earliest),
    }
}

/// The earliest time at which an overdue node can be finished, given its remaining soak and the return of its guests.
fn earliest_node_finish_time(node: &RoundNode, case: Option<&Case>, now: Time) -> Time {
    let soak = case.and_then(|case| case.work.as_ref()).map(|work| work.soak.0).unwrap_or_default();
    let soaked = match case.map(|case| &case.phase) {
        Some(Phase::Proving { good_since: Some(since), .. }) => time_after(*since, soak).max(now),
        Some(Phase::GivingBack { .. }) | None => return now,
        Some(_) => time_after(now, soak),
    };
    time_after(soaked, guests_round_trip_time(node) / 2)
}

/// The time to migrate the node's guests away and back.
fn guests_round_trip_time(node: &RoundNode) -> Duration {
    2 * Duration::from_secs(node.plan.as_ref().map_or(0, |plan| plan.move_secs))
}
