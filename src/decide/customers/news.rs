//! The public course of a case: one update for each change that people outside can notice.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::maintenance::{Change, Eta, Harm, Maintenance, Stage, Update};
use pitlane_model::plan::Plan;
use pitlane_model::time::{Time, after};

use super::is_emergency;
use crate::clock::is_date_missed;
use crate::schedule::harms;
use crate::time_box;
use crate::view::View;

/// While the end is unknown, the next message comes after this. It doubles with each one, up to 16 hours.
const NEXT_MESSAGE: Duration = Duration::from_secs(30 * 60);
/// Added to a new estimate, so that it is not corrected again a minute later.
const ESTIMATE_MARGIN: Duration = Duration::from_secs(10 * 60);

/// `None`: nothing is public yet. `plan`: the approved one, if this turn has it.
pub fn follow(
    before: Option<&Maintenance>,
    plan: Option<&Plan>,
    case: &Case,
    view: &View,
) -> Option<Maintenance> {
    let harm = plan.map(|plan| harms(plan, view).into_values().max().unwrap_or_default());
    let Some(mut maintenance) = before.cloned() else {
        let latest = Update { harm: harm?, ..first(case, view) };
        let public = case.schedule.date.is_some() || case.schedule.begun();
        return public.then_some(Maintenance { case: case.id, earlier: Vec::new(), latest });
    };
    if let Some(update) = next(&maintenance, harm, case, view) {
        maintenance.add(update);
    }
    Some(maintenance)
}

/// The announcement of the case's date; or else that it begins now.
pub fn first(case: &Case, view: &View) -> Update {
    let time_box = view.policy(case).map_or(NEXT_MESSAGE, |policy| policy.respond.time_box.0);
    let date = case.schedule.awaited();
    Update {
        at: view.now,
        change: Change::Stage,
        stage: if date.is_some() { Stage::Announced } else { Stage::Moving },
        begins: date.map_or(view.now, |date| date.begins),
        ends: date
            .or(case.schedule.date.filter(|date| date.ends > view.now))
            .map_or(after(view.now, time_box), |date| date.ends),
        eta: Eta::OnTime,
        harm: Harm::Nothing,
        emergency: is_emergency(case),
    }
}

fn next(maintenance: &Maintenance, harm: Option<Harm>, case: &Case, view: &View) -> Option<Update> {
    let last = maintenance.latest;
    let (stage, harm) = (stage(case, last.stage, view), harm.unwrap_or(last.harm));
    let same = Update { at: view.now, change: Change::Stage, stage, ..last };
    let fresh = Update { harm, stage, ..first(case, view) };
    let moved = (fresh.begins, fresh.ends, stage) != (last.begins, last.ends, last.stage);
    Some(match stage {
        // A fault that returns before the case is closed begins the work again.
        _ if last.stage.over() && stage != Stage::Moving => return None,
        Stage::Announced if moved && case.schedule.date.is_some() => {
            let is_same_date = (fresh.begins, fresh.ends) == (last.begins, last.ends);
            Update { change: if is_same_date { Change::Stage } else { Change::Moved }, ..fresh }
        }
        Stage::Announced if case.schedule.date.is_none() && view.now > last.begins => {
            Update { stage: Stage::Postponed, ..same }
        }
        Stage::Done => Update {
            ends: view.now,
            eta: if last.eta == Eta::OnTime { Eta::OnTime } else { Eta::Late },
            ..same
        },
        _ if stage.under_way() && !last.stage.under_way() => fresh,
        _ if stage != last.stage => same,
        // A lesser harm is published when the work begins: a guest that is off today may run again tomorrow.
        _ if harm > last.harm => Update { change: Change::Effect, harm, ..same },
        _ if stage.under_way() && view.now >= last.ends => {
            let (eta, ends) = new_end(maintenance, case, view);
            Update { change: Change::Late, eta, ends, ..same }
        }
        _ => return None,
    })
}

fn stage(case: &Case, last: Stage, view: &View) -> Stage {
    let ends = matches!(case.phase, Phase::GivingBack { .. } | Phase::Closed { .. });
    match (&case.phase, case.schedule.awaited()) {
        _ if ends && !case.schedule.begun() => Stage::Cancelled,
        _ if ends && !case.holds_the_node() => Stage::Done,
        (_, Some(date)) if is_date_missed(date, case, view) => Stage::Postponed,
        (_, Some(_)) => Stage::Announced,
        (Phase::Draining { .. }, _) => Stage::Moving,
        (Phase::HandedOver { .. }, _) => Stage::Working,
        (Phase::Proving { .. } | Phase::GivingBack { .. }, _) => Stage::Checking,
        _ => last,
    }
}

/// An estimate only where the rest depends on no person, and the last estimate was not wrong.
fn new_end(maintenance: &Maintenance, case: &Case, view: &View) -> (Eta, Time) {
    let home = time_box::of(case, view).and_then(|time_box| time_box.home);
    if let Some(home) = home.filter(|_| maintenance.latest.eta != Eta::Late) {
        return (Eta::Late, after(home, ESTIMATE_MARGIN));
    }
    let times = maintenance.updates().filter(|update| update.change == Change::Late).count();
    (Eta::Unknown, after(view.now, NEXT_MESSAGE * (1 << times.min(5))))
}
