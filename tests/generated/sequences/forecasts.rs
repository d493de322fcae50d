//! No forecast ends before a known blocker does, and none is given where the end depends on a person.

use pitlane::model::case::Case;
use pitlane::model::round::Round;
use pitlane::model::time::Time;
use pitlane::model::wait::Wait;

use super::Property;
use super::run::Run;

pub fn check(run: &mut Run) {
    let shown = run.shown();
    for case in &shown.state.cases {
        let home = shown.show.time_boxes.get(&case.id).and_then(|time_box| time_box.home);
        if let (Some(home), Some(Wait::Soaking { until })) = (home, &case.wait) {
            run.findings.expect(Property::ForecastFollowsBlockers, home >= *until, || {
                format!("case {} is home at {home}, and soaks until {until}", case.id)
            });
        }
    }
    let (Some(round), Some(view)) = (&shown.state.round, run.round_view()) else { return };
    for (until, what) in blockers(round, &shown.state.cases) {
        run.findings.expect(
            Property::ForecastFollowsBlockers,
            view.over_by.is_none_or(|end| end >= until),
            || format!("\"{}\", but {what} until {until}", view.line),
        );
    }
    if let Some(why) = open_end(round, &shown.state.cases) {
        run.findings.expect(Property::NoForecastBehindAPerson, view.over_by.is_none(), || {
            format!("\"{}\", but {why}", view.line)
        });
    }
}

/// What the round has to wait for, and until when.
fn blockers(round: &Round, cases: &[Case]) -> Vec<(Time, String)> {
    let mut all = Vec::new();
    if let Some(Wait::FirstSoak { until }) = round.wait {
        all.push((until, "the first nodes are watched".to_owned()));
    }
    let has_work = |case: &&Case| {
        round
            .waiting()
            .any(|entry| entry.node == case.node && entry.plan.as_ref().is_some_and(|plan| !plan.idle))
    };
    for case in cases.iter().filter(has_work) {
        if let Some(date) = case.schedule.awaited() {
            all.push((date.begins, format!("case {} of {} waits for its date", case.id, case.node)));
        }
        if let Some(Wait::Soaking { until }) = case.wait {
            all.push((until, format!("{} soaks", case.node)));
        }
    }
    all
}

/// Why nobody can know when an approved round ends.
fn open_end(round: &Round, cases: &[Case]) -> Option<String> {
    round.approved.as_ref()?;
    let own = cases.iter().find(|case| case.work.is_some());
    let waits = round.wait.iter().chain(own.and_then(|case| case.wait.as_ref()));
    let mut waits = waits.flat_map(|wait| match wait {
        Wait::Verdict { reasons } => reasons.iter().collect(),
        other => vec![other],
    });
    let is_open_ended = |wait: &&Wait| match wait {
        Wait::OtherCaseFirst { case, .. } => cases.iter().any(|other| {
            let waits_for_a_person = other.needs_a_person() || other.wait == Some(Wait::Technician);
            other.id == *case && other.schedule.date.is_none() && waits_for_a_person
        }),
        Wait::NodesOut { out, .. } => out.iter().any(|node| cases.iter().all(|case| &case.node != node)),
        _ => matches!(wait, Wait::Paused { .. } | Wait::RoundHalted { .. } | Wait::CustomersNotAsked { .. }),
    };
    waits.find(is_open_ended).map(Wait::to_string)
}
