//! Keeps decisions from relying on the current time while the machine's clock may be wrong. The time itself is
//! corrected before the decision gets it ([`pitlane_model::clock`]).

use pitlane_model::case::Case;
use pitlane_model::case::schedule::WorkDate;
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::wait::{CustomerWait, Wait};

use super::time_box::is_clock_trusted;
use super::view::DecisionView;

/// Whether the process started while the cluster was unreachable, and nothing has confirmed the machine's clock since.
pub(super) fn is_time_unknown(view: &DecisionView) -> bool {
    view.seen.clock.unconfirmed && view.cluster().is_err()
}

/// Whether the scheduled work has missed its date. While the clock may be wrong, the previous result is returned
/// instead.
pub(super) fn is_date_missed(date: WorkDate, case: &Case, view: &DecisionView) -> bool {
    if is_clock_trusted(view) && !is_time_unknown(view) {
        return date.is_missed(view.now);
    }
    let published = view.state.maintenances.iter().find(|known| known.case == case.id).map(|known| known.latest);
    matches!(case.wait, Some(Wait::Customer(CustomerWait::DateMissed { begins, .. })) if begins == date.begins)
        || published.is_some_and(|update| update.stage == MaintenanceStage::Postponed && update.begins == date.begins)
}
