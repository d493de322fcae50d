//! Stores when approved work was last looked after; see [`pitlane_model::attendance`].

use std::collections::BTreeSet;

use pitlane_model::attendance::{ATTENDANCE_STORED_EVERY, Attendance, WorkKey};
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::age_at;

use crate::view::DecisionView;

/// Keeps one time for each piece of `approved` work, and renews those that this turn has `attended` to.
pub(super) fn save_attendance(
    approved: Vec<WorkKey>,
    attended: &BTreeSet<WorkKey>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let stored = &view.state.attendance;
    let is_current =
        |at| view.is_cluster_watched_continuously_since(at) && age_at(view.now, at) < ATTENDANCE_STORED_EVERY.0;

    let entries = approved.into_iter().filter_map(|work| match stored.attended_at.get(&work) {
        Some(at) if is_current(*at) || !attended.contains(&work) => Some((work, *at)),
        None if view.unattended_work.contains(&work) && !attended.contains(&work) => None,
        _ => Some((work, view.now)),
    });
    let attendance = Attendance { attended_at: entries.collect() };

    if attendance != *stored {
        decision.records.push(attendance.to_write());
    }
}
