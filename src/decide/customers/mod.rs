//! What people outside learn of a case, and whether their answers let it begin.
//!
//! News and letters are the difference between how the case stands and what was last written. They are committed with the case, so
//! a process that ends loses none.

mod audience;
mod gate;
mod letters;
mod news;

use std::time::Duration;

use audience::Audience;
pub(super) use gate::agree;
use pitlane_model::case::{Case, Origin, Phase};
use pitlane_model::customers::Outlook;
use pitlane_model::note::Noted;
use pitlane_model::plan::Plan;
use pitlane_model::record::Record as _;
use pitlane_model::state::Decision;

use super::clock::is_time_unknown;
use super::schedule::time_left;
use super::turn::Turn;

/// Publishes what has changed in this turn, and writes the letters that are due.
pub(super) fn follow(turn: &mut Turn, out: &mut Decision) {
    // In mode observe only the end of what was announced before, and work that has begun, are news.
    let muted = turn.may_take().is_err() && time_left(&turn.case, turn.view.now) > Duration::ZERO;
    out.show.outlooks.extend(outlook(turn).map(|outlook| (turn.case.id, outlook)));
    // Without a request only the time can have changed for work that waits for its date.
    let is_waiting =
        matches!(turn.case.phase, Phase::Preparing { .. }) && turn.view.state.requests.is_empty();
    if !turn.view.rules.public || muted || (is_waiting && is_time_unknown(turn.view)) {
        return;
    }
    let plan = approved_plan(turn).cloned();
    let before = turn.view.state.maintenances.iter().find(|known| known.case == turn.case.id);
    if let Some(maintenance) = news::follow(before, plan.as_ref(), &turn.case, turn.view) {
        if before != Some(&maintenance) {
            out.records.push(maintenance.put());
        }
        let audience = plan.and_then(|plan| Audience::of(&plan, &turn.case, turn.view));
        let begins = maintenance.latest.stage.under_way()
            && before.is_none_or(|before| !before.latest.stage.under_way());
        if begins && let Some(Err(why)) = &audience {
            turn.note(Noted::CustomersUnknown { why: why.to_string() });
        }
        letters::write(turn, &maintenance.latest, audience.and_then(Result::ok).as_ref(), out);
    }
}

/// A sick node waits for no answer.
fn is_emergency(case: &Case) -> bool {
    case.schedule.emergency || matches!(case.origin, Origin::Alarm { .. })
}

/// `None`: there is none in this turn, and what was last written about the effect holds.
fn approved_plan<'t>(turn: &'t Turn) -> Option<&'t Plan> {
    match &turn.case.phase {
        Phase::Draining { clearance, .. } => Some(clearance.plan()),
        _ => turn.judged.as_ref()?.1.as_ref().filter(|_| turn.approved && !turn.case.schedule.begun()),
    }
}

fn outlook(turn: &Turn) -> Option<Outlook> {
    let (case, view) = (&turn.case, turn.view);
    let plan = turn.judged.as_ref()?.1.as_ref().filter(|_| matches!(case.phase, Phase::Preparing { .. }))?;
    let audience = Audience::of(plan, case, view)?.ok()?;
    Some(Outlook {
        drafts: letters::drafts(&news::first(case, view), &audience, case, view),
        awaited: gate::awaited(&audience, case, view).into_keys().cloned().collect(),
        undisturbed: audience.owners.len() - audience.recipients().count(),
        unowned: audience.unowned,
    })
}
