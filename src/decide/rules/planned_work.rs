//! What cases, rolling updates and letters to customers share about planned work: its date, and its harm to each guest.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::GuestId;
use pitlane_model::plan::{GuestFate, Plan, PlanEffect};
use pitlane_model::time::{Period, Time, age_at};

use crate::view::{DecisionView, Reading};

/// Emergency work, and work caused by an alarm, does not wait for customers' answers.
pub(crate) fn is_emergency(case: &Case) -> bool {
    case.schedule.emergency || matches!(case.origin, CaseOrigin::Alarm { .. })
}

/// A date further ahead than this is taken for a mistyped year.
pub(crate) const MAX_LEAD_TIME: Period = Period::hours(180 * 24);

/// Returns the time until the case's date, or zero if it has none.
pub(crate) fn time_until_scheduled_date(case: &Case, now: Time) -> Duration {
    let date = case.schedule.pending_date().filter(|_| matches!(case.phase, Phase::Preparing { .. }));
    date.map_or(Duration::ZERO, |date| age_at(date.begins, now))
}

/// Returns the guests that this plan affects noticeably, with the harm to each.
pub(crate) fn harm_by_guest(plan: &Plan, view: &DecisionView) -> BTreeMap<GuestId, GuestHarm> {
    let guests =
        PlanEffect::from_plan(plan, view.cluster().if_known("a plan is only made in a turn that sees the cluster"))
            .guests
            .into_iter();
    guests.map(|(id, guest)| (id, harm_of_fate(guest.fate))).filter(|(_, harm)| *harm > GuestHarm::Nothing).collect()
}

pub(crate) fn harm_of_fate(fate: GuestFate) -> GuestHarm {
    match fate {
        GuestFate::KeepsRunning | GuestFate::WasOff => GuestHarm::Nothing,
        GuestFate::Restarts => GuestHarm::Restart,
        GuestFate::OffDuringTheWork => GuestHarm::Off,
    }
}
