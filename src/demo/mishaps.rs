//! The scenarios in which a maintenance goes wrong: a repair that fails, and a guest that hangs after its move.

use std::cell::Cell;

use pitlane_model::api::demo::{BROKEN_FAN_NODE, DemoOutcome, HANGING_GUEST};
use pitlane_model::case::Case;
use pitlane_model::ids::CaseId;
use pitlane_model::time::{Period, age_at};
use pitlane_sim::world::SimRunState;
use pitlane_sim::world::guest_life::SimGuestMishap;

use super::environment::DemoEnvironment;
use super::scenarios::describe_outcome;

const HANGS_AFTER_SECS: u64 = 4;
/// Three real minutes at the usual speed, in which the user can look at the pages.
const OWNER_RESTARTS_AFTER: Period = Period::hours(1);

/// The attempt at a repair that leaves its part broken.
#[derive(Default)]
pub(super) struct FailingRepair {
    is_next: Cell<bool>,
    /// The case, and the round of its work order.
    attempt: Cell<Option<(CaseId, u32)>>,
}

impl FailingRepair {
    /// Call it for a case whose part is still broken and whose work is reported as done.
    pub(super) fn claims_attempt_of(&self, case: &Case) -> bool {
        let attempt = (case.id, case.owed.work_order.as_ref().map_or(0, |order| order.round));
        if self.is_next.take() {
            self.attempt.set(Some(attempt));
        }
        self.attempt.get() == Some(attempt)
    }
}

impl DemoEnvironment {
    pub(super) fn break_next_repair(&self) -> DemoOutcome {
        self.actors.failing_repair.is_next.set(true);
        let text = "The next part is still broken when its repair is reported as done. A second attempt succeeds.";
        describe_outcome(text.to_owned(), "/", &["demo break-fan"])
    }

    pub(super) fn hang_guest_after_next_move(&self) -> DemoOutcome {
        if let Some(guest) = self.ports.lock_cluster().guests.get_mut(&HANGING_GUEST) {
            guest.life.suffer_after_next_move(HANGS_AFTER_SECS, SimGuestMishap::Hangs);
        }
        let text = format!(
            "Guest {HANGING_GUEST} of {BROKEN_FAN_NODE} hangs after its next move. Its owner restarts it {OWNER_RESTARTS_AFTER} later."
        );
        describe_outcome(text, "/", &["demo break-fan"])
    }

    /// The simulated nodes have no shell in which the user could do that.
    pub(super) fn restart_hung_guest(&self) -> anyhow::Result<()> {
        let hung_since = {
            let cluster = self.ports.lock_cluster();
            let hung = cluster.guests.get(&HANGING_GUEST).filter(|guest| guest.run == SimRunState::InternalError);
            hung.and_then(|guest| guest.life.mishaps.last()).map(|(at, _)| *at)
        };
        if hung_since.is_none_or(|since| age_at(self.now(), since) < OWNER_RESTARTS_AFTER.0) {
            return Ok(());
        }

        self.ports.lock_cluster().human_stops_guest(HANGING_GUEST);
        self.advance_time(2)?;
        self.ports.lock_cluster().human_starts_guest(HANGING_GUEST);
        Ok(())
    }
}
