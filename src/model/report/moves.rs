//! What a report says of the moves and interruptions of guests. Every count comes from its one list of guests.

use super::{CaseReport, GuestImpact};
use crate::guest_watch::MoveSummary;

impl CaseReport {
    pub fn summarize_moves(&self) -> MoveSummary {
        let moved_while_off = self.unmeasured_guests().filter(|one| one.moved_while_off).count();
        let unmeasured = self.unmeasured_guests().count() - moved_while_off;
        MoveSummary { moved_while_off, unmeasured, ..MoveSummary::of_guests(&self.moved_guests) }
    }

    /// The guests that have moved, and are not in `moved_guests`.
    pub fn unmeasured_guests(&self) -> impl Iterator<Item = &GuestImpact> {
        let is_measured = |one: &GuestImpact| self.moved_guests.iter().any(|guest| guest.guest == one.guest);
        self.touched.iter().filter(move |one| one.moved && !is_measured(one))
    }

    pub fn interrupted_guests(&self) -> impl Iterator<Item = &GuestImpact> {
        self.touched.iter().filter(|one| one.is_interrupted())
    }
}

impl GuestImpact {
    /// Why there is no pause for its move.
    pub fn describe_unmeasured_move(&self) -> &'static str {
        if self.moved_while_off { "moved while it was off" } else { "moved, and its pause was not measured" }
    }
}
