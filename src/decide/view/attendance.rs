//! Which approved work pitlane has not looked after for too long; see [`pitlane_model::attendance`].

use std::collections::BTreeSet;

use pitlane_model::attendance::{ATTENDANCE_STORED_EVERY, UNATTENDED_MAX, WorkKey};
use pitlane_model::case::{Case, Phase};
use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::request::REQUEST_VALID_FOR;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::step::attempts_of_case;
use pitlane_model::time::{Period, Time, age_at, is_within_last};
use pitlane_model::wait::{BudgetWait, CheckWait, RoundWait, Wait};

use super::Reading;

/// Longer than a large migration or a night's backups, so that an upgrade during them needs no new approval.
const STEPS_APART_MAX: Period = Period::hours(12);

/// Work that waits for a date or a window needs no attention before then.
pub(super) fn find_unattended_work(state: &StoredState, rules: &Rules, now: Time) -> BTreeSet<WorkKey> {
    let cases = state.cases.iter().map(|case| (WorkKey::of_case(case.id), time_awaited_by_case(case)));
    let round =
        state.round.iter().map(|round| (WorkKey::of_running_round(), time_awaited_by_round(round, state, rules)));

    let is_long_ago = |at: Time| age_at(now, at) > UNATTENDED_MAX.0 + ATTENDANCE_STORED_EVERY.0;
    let is_unattended = |(work, due_at): &(WorkKey, Option<Time>)| {
        state.attendance.attended_at.get(work).copied().is_some_and(is_long_ago) && due_at.is_none_or(is_long_ago)
    };
    let listed = cases.chain(round).chain([(WorkKey::of_recoveries(), None)]).filter(is_unattended);
    let unlisted = state.cases.iter().filter(|case| is_abandoned_by_older_release(case, state, now));
    listed.map(|(work, _)| work).chain(unlisted.map(|case| WorkKey::of_case(case.id))).collect()
}

/// Version 1.1.0 stored no attendance, so the drain's last step stands in for it.
fn is_abandoned_by_older_release(case: &Case, state: &StoredState, now: Time) -> bool {
    let Phase::Draining { since, .. } = case.phase else { return false };
    if state.attendance.attended_at.contains_key(&WorkKey::of_case(case.id)) {
        return false;
    }

    let last_step_at = attempts_of_case(&state.ledger, case.id).map(|(_, attempt)| attempt.at).fold(since, Time::max);
    age_at(now, last_step_at) > STEPS_APART_MAX.0
}

/// An order to stop the cluster is good for minutes only, because the power may be back.
pub(crate) fn is_stop_unattended(stop: &ClusterStop, now: Time) -> bool {
    !is_within_last(now, stop.advanced_at, REQUEST_VALID_FOR.0)
}

fn time_awaited_by_case(case: &Case) -> Option<Time> {
    let date = case.schedule.pending_date().filter(|_| !case.is_holding_node());
    date.map(|date| date.begins).or(case.wait.as_ref().and_then(opening_of_window))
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

#[cfg(test)]
mod tests {
    use pitlane_model::time::time_after;

    use super::*;
    use crate::fixture::{draining_phase, empty_test_plan, test_rules};

    #[test]
    fn a_drain_of_an_older_release_goes_on_after_hours_but_not_after_a_day() {
        let phase = draining_phase(0, empty_test_plan());
        let since = phase.since();
        let case = Case { phase, ..Case::trial_of_manual_drain("pve2".into(), since) };
        let state = StoredState { cases: vec![case], ..StoredState::default() };

        let count_after =
            |hours| find_unattended_work(&state, &test_rules(), time_after(since, Period::hours(hours).0)).len();
        assert_eq!([5, 20].map(count_after), [0, 1]);
    }
}
