//! Keeps decisions from relying on the current time while the machine's clock may be wrong. The time itself is
//! corrected before the decision gets it ([`pitlane_model::clock`]).

use pitlane_model::case::schedule::WorkDate;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::wait::{CustomerWait, Wait};

use super::DecisionView;
use super::reading::LastReading;

/// Whether the process started while the cluster was unreachable, and nothing has confirmed the machine's clock since.
pub(crate) fn is_time_unknown(view: &DecisionView) -> bool {
    view.seen.clock.unconfirmed && view.cluster().is_err()
}

/// Whether the scheduled work has missed its date. While the clock may be wrong, the previous result is returned
/// instead.
pub(crate) fn is_date_missed(date: WorkDate, case: &Case, view: &DecisionView) -> bool {
    if is_clock_trusted(view) && !is_time_unknown(view) {
        return date.is_missed(view.now);
    }
    let published = view.state.maintenances.iter().find(|known| known.case == case.id).map(|known| known.latest);
    matches!(case.wait, Some(Wait::Customer(CustomerWait::DateMissed { begins, .. })) if begins == date.begins)
        || published.is_some_and(|update| update.stage == MaintenanceStage::Postponed && update.begins == date.begins)
}

/// If our clock differs from the members' by more than this, one of them is wrong and no deadline is enforced.
const MAX_CLOCK_SKEW_SECS: i64 = 60;

/// Whether pitlane's clock can be trusted. It must agree with the clocks of the members that were read, and it must not
/// have been set since a member last confirmed it. Machines under repair are ignored, because their clock may be the
/// broken part.
pub(crate) fn is_clock_trusted(view: &DecisionView) -> bool {
    // In seconds: how far pitlane's clock has jumped since a member confirmed it, and how far the machine's is from it.
    let off = view.seen.own_clock_jump_secs.unsigned_abs().max(view.seen.clock.machine_ahead.unsigned_abs());
    let set = off > MAX_CLOCK_SKEW_SECS.unsigned_abs();
    let repaired = |node: &NodeName| {
        let with_technician = |case: &&Case| matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
        view.state.cases.iter().filter(with_technician).any(|case| &case.node == node)
    };
    let read = view.seen.pve.nodes.iter().filter(|(node, _)| !repaired(node));
    let read = read.filter_map(|(_, seen)| seen.last_known("an unread member says nothing about the clock"));
    read.map(|detail| detail.clock_ahead).all(|ahead| ahead.abs() <= MAX_CLOCK_SKEW_SECS) && !set
}
