//! What must not be concluded from the time while it is in doubt. The time itself is corrected before a decision gets it
//! ([`pitlane_model::clock`]).

use pitlane_model::case::Case;
use pitlane_model::maintenance::Stage;
use pitlane_model::schedule::WorkDate;
use pitlane_model::wait::Wait;

use super::time_box::clock_agrees;
use super::view::View;

/// The process began while the cluster could not be seen, and nothing has confirmed the machine's clock since.
pub(super) fn is_time_unknown(view: &View) -> bool {
    view.seen.clock.unconfirmed && view.cluster().is_err()
}

/// While the clocks disagree, the last judgement stands.
pub(super) fn is_date_missed(date: WorkDate, case: &Case, view: &View) -> bool {
    if clock_agrees(view) && !is_time_unknown(view) {
        return date.missed(view.now);
    }
    let published =
        view.state.maintenances.iter().find(|known| known.case == case.id).map(|known| known.latest);
    matches!(case.wait, Some(Wait::DateMissed { begins, .. }) if begins == date.begins)
        || published.is_some_and(|update| update.stage == Stage::Postponed && update.begins == date.begins)
}
