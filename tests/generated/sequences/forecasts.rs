//! A forecast must not end before a known blocker does, and there must be none if the end depends on a person.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::case::schedule::WorkDate;
use pitlane_model::rounds::Round;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{ApprovalWait, BudgetWait, CheckWait, CustomerWait, RepairWait, RoundWait, Wait};

use super::SequenceProperty;
use super::run::SequenceRun;

pub(super) fn check_forecasts(run: &mut SequenceRun) {
    let snapshot = run.turn_snapshot();
    for case in &snapshot.state.cases {
        let home = snapshot.display.time_boxes.get(&case.id).and_then(|time_box| time_box.home);
        if let (Some(home), Some(Wait::Repair(RepairWait::Soaking { until }))) = (home, &case.wait) {
            run.findings.record_check(SequenceProperty::ForecastFollowsBlockers, home >= *until, || {
                format!("case {} is home at {home}, and soaks until {until}", case.id)
            });
        }
    }
    let (Some(round), Some(view)) = (&snapshot.state.round, run.round_view()) else { return };
    for (until, what) in timed_blockers(round, &snapshot.state.cases, snapshot.observed.at) {
        run.findings.record_check(
            SequenceProperty::ForecastFollowsBlockers,
            view.over_by.is_none_or(|end| end >= until),
            || format!("\"{}\", but {what} until {until}", view.line),
        );
    }
    if let Some(why) = why_end_is_unknown(round, &snapshot.state.cases) {
        run.findings.record_check(SequenceProperty::NoForecastBehindAPerson, view.over_by.is_none(), || {
            format!("\"{}\", but {why}", view.line)
        });
    }
}

/// What the round has to wait for, and until when.
fn timed_blockers(round: &Round, cases: &[Case], now: Time) -> Vec<(Time, String)> {
    let mut all = Vec::new();
    if let Some(Wait::Round(RoundWait::FirstSoak { until })) = round.wait {
        all.push((until, "the first nodes are watched".to_owned()));
    }
    let has_work = |case: &&Case| {
        round
            .remaining_nodes()
            .any(|entry| entry.node == case.node && entry.plan.as_ref().is_some_and(|plan| !plan.idle))
    };
    for case in cases.iter().filter(has_work) {
        // A healthy node is updated before maintenance that is far enough away, or that has missed its date.
        let may_be_overtaken = |date: &WorkDate| {
            let is_far = age_at(date.begins, now) > Duration::from_secs(12 * 3600);
            !case.belongs_to_round() && case.faults.is_empty() && (is_far || case.has_missed_date())
        };
        if let Some(date) = case.schedule.pending_date().filter(|date| !may_be_overtaken(date)) {
            all.push((date.begins, format!("case {} of {} waits for its date", case.id, case.node)));
        }
        if let Some(Wait::Repair(RepairWait::Soaking { until })) = case.wait {
            all.push((until, format!("{} soaks", case.node)));
        }
    }
    all
}

/// The reason, if any, why the end of an approved round cannot be forecast.
fn why_end_is_unknown(round: &Round, cases: &[Case]) -> Option<String> {
    round.plan.approved_plan()?;
    let own = cases.iter().find(|case| case.belongs_to_round());
    let waits = round.wait.iter().chain(own.and_then(|case| case.wait.as_ref()));
    let mut waits = waits.flat_map(|wait| match wait {
        Wait::Check(CheckWait::Verdict { reasons, .. }) => reasons.iter().collect(),
        other => vec![other],
    });
    let is_open_ended = |wait: &&Wait| match wait {
        Wait::Round(RoundWait::OtherCaseFirst { case, .. }) => cases.iter().any(|other| {
            let waits_for_a_person = other.needs_a_person() || other.wait == Some(Wait::Repair(RepairWait::Technician));
            other.id == *case && other.schedule.date.is_none() && waits_for_a_person
        }),
        Wait::Budget(BudgetWait::NodesOut { out, .. }) => {
            out.iter().any(|node| cases.iter().all(|case| &case.node != node))
        }
        _ => matches!(
            wait,
            Wait::Approval(ApprovalWait::Paused { .. })
                | Wait::Round(RoundWait::RoundHalted { .. })
                | Wait::Customer(CustomerWait::WorkNotAnnounced { .. })
        ),
    };
    waits.find(is_open_ended).map(Wait::to_string)
}
