//! How long a node of a round takes, and when the round is over.

use std::time::Duration;

use super::{Round, RoundNode, Work};
use crate::model::calendar::Calendar;
use crate::model::time::{Time, after, age};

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

    /// If it may go on now, and nothing fails. `None`: the calendar has no window that is long enough.
    pub fn over_by(&self, calendar: Option<&Calendar>, now: Time) -> Option<Time> {
        let (mut at, mut soak_ends) = (now, self.first_soak_ends());
        let left = self.waiting().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle));
        for (done, node) in (self.done_at().len() + 1..).zip(left) {
            let (needs, earliest) = (self.needs(node), soak_ends.map_or(at, |ends| ends.max(at)));
            let begins = match (node.left_at, calendar) {
                (Some(left), _) => left,
                (None, Some(calendar)) => calendar.first(earliest, |span| span.lasts() >= needs)?.opens,
                (None, None) => earliest,
            };
            at = after(begins, needs).max(at);
            if done == self.file.first.nodes {
                soak_ends = Some(after(at, self.file.first.soak.0));
            }
        }
        Some(at)
    }
}

/// There and back.
fn moves(node: &RoundNode) -> Duration {
    2 * Duration::from_secs(node.plan.as_ref().map_or(0, |plan| plan.move_secs))
}
