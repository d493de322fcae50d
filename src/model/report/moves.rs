//! What a report says of the measured moves.

use super::{CaseReport, GuestImpact};
use crate::guest_watch::{MoveSummary, MovedGuest, SignOfLife};
use crate::observed::GuestKind;

impl CaseReport {
    /// The journal alone would miss the restarts of HA's containers, and those after a crash.
    #[must_use]
    pub fn with_moved_guests(mut self, moved_guests: Vec<MovedGuest>) -> Self {
        self.moved_guests = moved_guests;

        let has_restarted =
            |guest: &&MovedGuest| guest.kind == GuestKind::Lxc || guest.sign_of_life() == SignOfLife::Stopped;
        self.guests.restarted = self.guests.restarted.max(self.moved_guests.iter().filter(has_restarted).count());
        self
    }

    pub fn summarize_moves(&self) -> MoveSummary {
        MoveSummary::of_guests(&self.moved_guests)
    }

    /// The guests that were off for longer than their measured moves show.
    pub fn interrupted_guests(&self) -> impl Iterator<Item = &GuestImpact> {
        let is_measured =
            |id| self.moved_guests.iter().any(|guest| guest.guest == id && guest.total_pause_ms().is_some());
        let has_failed_move = self.guests.moves_failed > 0;
        self.touched.iter().filter(move |one| {
            !one.off.0.is_zero() || (!one.restarting.0.is_zero() && (has_failed_move || !is_measured(one.guest)))
        })
    }
}
