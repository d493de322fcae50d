//! Which approved work pitlane has not looked after for too long; see [`pitlane_model::attendance`].

use std::collections::BTreeSet;

use pitlane_model::attendance::{ATTENDANCE_STORED_EVERY, UNATTENDED_MAX, WorkKey};
use pitlane_model::case::Case;
use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::request::REQUEST_VALID_FOR;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_model::wait::{BudgetWait, CheckWait, RoundWait, Wait};

use super::Reading;

/// Work that waits for a date or a window needs no attention before then.
pub(super) fn find_unattended_work(state: &StoredState, rules: &Rules, now: Time) -> BTreeSet<WorkKey> {
    let cases = state.cases.iter().map(|case| (WorkKey::of_case(case.id), time_awaited_by_case(case)));
    let round =
        state.round.iter().map(|round| (WorkKey::of_running_round(), time_awaited_by_round(round, state, rules)));

    let is_long_ago = |at: Time| age_at(now, at) > UNATTENDED_MAX.0 + ATTENDANCE_STORED_EVERY.0;
    let is_unattended = |(work, due_at): &(WorkKey, Option<Time>)| {
        state.attendance.attended_at.get(work).copied().is_some_and(is_long_ago) && due_at.is_none_or(is_long_ago)
    };
    cases.chain(round).chain([(WorkKey::of_recoveries(), None)]).filter(is_unattended).map(|(work, _)| work).collect()
}

/// An order to stop the cluster is good for minutes only, because the power may be back.
pub(crate) fn is_stop_unattended(stop: &ClusterStop, now: Time) -> bool {
    !is_within_last(now, stop.advanced_at, REQUEST_VALID_FOR.0)
}

fn time_awaited_by_case(case: &Case) -> Option<Time> {
    case.schedule.pending_date().map(|date| date.begins).or(case.wait.as_ref().and_then(opening_of_window))
}

fn time_awaited_by_round(round: &Round, state: &StoredState, rules: &Rules) -> Option<Time> {
    if let Some(Wait::Round(RoundWait::FirstSoak { until })) = round.wait {
        let calendar = rules.rounds.calendar_for(&round.file).if_known("no node begins without its calendar").flatten();
        return calendar.and_then(|calendar| calendar.next_opening(until)).or(Some(until));
    }

    let by_case = round.current_case(&state.cases).and_then(time_awaited_by_case);
    round.wait.as_ref().and_then(opening_of_window).max(by_case)
}

fn opening_of_window(wait: &Wait) -> Option<Time> {
    match wait {
        Wait::Budget(BudgetWait::OutsideWindow { shut }) => shut.opens.as_ref().map(|opening| opening.at),
        Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons }) => {
            reasons.iter().find_map(opening_of_window)
        }
        _ => None,
    }
}
