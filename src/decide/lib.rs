//! The verbs, all pure: what to do next follows from what is remembered, what is seen and what the rules say.
//!
//! [`decide`] is called once a turn. It never fails and never acts: what it cannot see it waits for, and what it wants
//! done it returns as steps, together with the debts and the journal that belong to them.

mod clock;
pub mod cluster_needs;
mod correlate;
mod customers;
mod disks;
mod effects;
mod emptiness;
mod faults;
#[cfg(test)]
mod fixture;
mod ha;
mod in_place;
mod inventory;
pub mod learning;
mod live;
mod memory;
mod notices;
mod on_request;
mod out;
mod own_guest;
mod phases;
mod placement;
mod plan;
mod preflight;
mod promised;
mod queue;
pub mod recovery;
mod requests;
mod residents;
mod resolve;
mod rounds;
mod schedule;
mod second_person;
mod shared;
mod time_box;
mod turn;
mod view;
mod way;
mod wish;
mod witness;

use std::collections::BTreeMap;
use std::time::Duration;

pub use faults::{believed, place as place_alert};
pub use on_request::{judge, might_make_room};
use pitlane_model::case::{Case, Ending, Origin, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Observed, Wish};
use pitlane_model::rules::Rules;
use pitlane_model::state::{Decision, State};
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;
pub use preflight::NEEDED_PRIVILEGES;
use recovery::Outages;
pub use resolve::{Cluster, ResolveStep, explain as explain_alert};
use rounds::RoundTurn;
pub use rounds::{draft as draft_round, plan_further as plan_round_further};
use turn::Turn;
use view::View;

/// Phases that one case may pass in one turn: a bound, so that no mistake loops for ever.
const PHASES_A_TURN_MAX: usize = 4;

/// What the next look must bring.
pub fn wish(state: &State) -> Wish {
    let mut wish = wish::wish(state);
    effects::wish_guests(state, &mut wish);
    rounds::wish(state, &mut wish);
    recovery::wish(state, &mut wish);
    wish
}

/// What to do next, from everything that is known now.
pub fn decide(state: &State, seen: &Observed, rules: &Rules) -> Decision {
    let view = View::new(state, seen, rules);
    let mut out = Decision { pace: rules.limits.turn_quiet, ..Decision::default() };
    let mut next_case = state.next_case;
    let mut turns: Vec<Turn> = state.cases.iter().map(|case| Turn::new(&view, case.clone())).collect();
    let mut round = state.round.clone().map(|round| RoundTurn::new(&view, round));
    let mut outages = Outages::observe(&view, &mut out);

    for request in &state.requests {
        requests::apply(request, &mut turns, &mut round, &mut outages, &mut next_case, &view, &mut out);
    }
    open_cases(&mut turns, &mut next_case, &view);
    outages.advance(&mut turns, &mut out);

    // A pause asked for in this turn holds from this turn on.
    let paused = match &out.pause {
        Some(Some(pause)) => Some(pause.by.to_string()),
        Some(None) if !seen.kill_file => None,
        _ => view.paused(),
    };
    if let Some(round) = &mut round {
        match &paused {
            Some(by) => round.waits(Some(Wait::Paused { by: by.clone() })),
            None => rounds::lead(round, &mut turns, &mut next_case),
        }
        round.journal(&mut out);
    }
    let (mut ahead, mut before, mut begun) = (None, 0, BTreeMap::new());
    for turn in &mut turns {
        turn.begun = begun;
        effects::observe_guests(turn);
        effects::observe_arrivals(turn, paused.is_some());
        match &paused {
            Some(by) => {
                phases::interrupt(&mut turn.case);
                turn.waits(Wait::Paused { by: by.clone() });
            }
            None => {
                let was_out = turn.case.holds_the_node();
                (turn.ahead, turn.before) = (ahead.clone(), before);
                advance(turn);
                before += usize::from(queue::waits(&turn.case));
                if !was_out && turn.case.holds_the_node() {
                    ahead = Some(turn.case.node.clone());
                }
            }
        }
        customers::follow(turn, &mut out);
        if let Some(round) = &mut round {
            rounds::follow(round, turn);
        }
        begun = std::mem::take(&mut turn.begun);
    }
    if paused.is_none() {
        out.leaked = effects::leaked_silences(&view, &turns);
    }
    show(&mut turns, &view, &mut out);
    for turn in turns {
        collect(turn, state, &mut out);
    }
    let round_is_busy = round.is_some_and(|round| round.collect(&mut out));
    let guests_are_down = outages.collect(&mut out);
    notices::of_faults(&view, &mut out);
    notices::of_pitlane(&view, &mut out);
    out.places = shared::wanted(&out, &view);
    out.pace = pace(&out, &view);
    if round_is_busy || guests_are_down {
        out.pace = out.pace.min(rules.limits.turn_busy);
    }
    out
}

/// May work on this case begin at this hour, as far as its policy's calendar says?
///
/// # Errors
/// Not now; and when, if that is known.
pub fn hour(case: &Case, state: &State, seen: &Observed, rules: &Rules) -> Result<(), Wait> {
    let view = View::new(state, seen, rules);
    preflight::hour(Some(case), view.policy(case)?, Duration::ZERO, &view)
        .map(drop)
        .map_err(|closed| closed.wait)
}

/// Faults of nodes without a case open one; faults of nodes with a case join it.
fn open_cases<'a>(turns: &mut Vec<Turn<'a>>, next_case: &mut u64, view: &'a View<'a>) {
    let Ok(faults) = view.faults() else { return };
    for fault in faults {
        let wanted = view.rules.policy(&fault.policy).is_some_and(|p| p.respond.action.opens_a_case());
        if !wanted {
            continue;
        }
        match turns.iter_mut().find(|turn| turn.case.node == fault.key.node) {
            // The person who called it off did not know of this one: it gets a case of its own when this one is closed.
            Some(turn) if called_off(&turn.case) && !turn.case.faults.contains(&fault.key) => {}
            Some(turn) => join(turn, fault),
            None => {
                let id = CaseId(*next_case);
                *next_case += 1;
                let origin = Origin::Alarm { fault: fault.key.clone() };
                let phase = Phase::Confirming { since: view.now };
                let case = requests::new_case(id, &fault.key.node, fault.policy.clone(), origin, phase, view);
                let mut turn = Turn::new(view, case);
                turn.case.faults.insert(fault.key.clone());
                turn.case.in_place = view.rules.policy(&fault.policy).and_then(in_place::wanted);
                let (node, key): (NodeName, FaultKey) = (fault.key.node.clone(), fault.key.clone());
                turn.note(Noted::AlarmOpened { node, fault: key });
                turns.push(turn);
            }
        }
    }
}

/// It ends whatever else fails, and its end silences what it knows of.
fn called_off(case: &Case) -> bool {
    matches!(
        &case.phase,
        Phase::GivingBack { why: Ending::Aborted { .. } | Ending::FalseAlarm, .. }
            | Phase::HandedOver { cancelled: Some(_), .. }
            | Phase::Proving { cancelled: Some(_), .. }
    )
}

fn join(turn: &mut Turn, fault: &Fault) {
    if turn.case.faults.insert(fault.key.clone()) {
        turn.note(Noted::FaultJoined { fault: fault.key.clone() });
    }
}

/// Lets the case go as far as it can in this turn.
fn advance(turn: &mut Turn) {
    effects::observe_silence(turn);
    in_place::turn_into_drain(turn);
    time_box::back_out(turn);
    for _ in 0..PHASES_A_TURN_MAX {
        match phases::turn(turn) {
            Err(wait) => {
                turn.waits(wait);
                break;
            }
            Ok(phase) => {
                turn.case.phase = phase;
                turn.case.wait = None;
                if !turn.case.open() {
                    break;
                }
            }
        }
    }
    time_box::mind(turn);
}

/// Puts what changed into the decision; a case that is as it was is no change.
fn collect(turn: Turn, state: &State, out: &mut Decision) {
    notices::of_case(&turn, out);
    if let Some(entry) = recovery::vendor::of(&turn) {
        notices::recovery::of_vendor(entry, &turn, out);
    }
    let Turn { case, notes, steps, .. } = turn;
    let before: Option<&Case> = state.cases.iter().find(|old| old.id == case.id);
    if before != Some(&case) {
        out.cases.push(case);
    }
    out.notes.extend(notes);
    out.steps.extend(steps);
}

fn show(turns: &mut [Turn], view: &View, out: &mut Decision) {
    out.show.faults = view.derived.faults.clone();
    out.show.repaired = view.derived.repaired.clone();
    out.show.unplaced = view.derived.unplaced.first.clone();
    out.show.unplaced_more = view.derived.unplaced.more.clone();
    out.show.alerts_unseen = view.alerts_unseen();
    let mut safe = BTreeMap::new();
    for turn in turns {
        let case = &turn.case;
        if let Some(time_box) = time_box::of(case, view).filter(|_| case.open()) {
            out.show.time_boxes.insert(case.id, time_box);
        }
        if matches!(case.phase, Phase::HandedOver { .. }) {
            let busy = case.helper_work().filter(|work| !work.is_stuck());
            let judged = match busy {
                Some(work) => Err(Wait::Working { node: case.node.clone(), doing: work.doing() }),
                None => phases::safe_to_power_off(case, view),
            };
            safe.insert(case.id, judged.map_err(|wait| wait.to_string()));
            if let Some(pull) = phases::safe_to_pull(case, view) {
                out.show.safe_to_pull.insert(case.id, pull.map_err(|wait| wait.to_string()));
            }
        }
        if matches!(case.phase, Phase::Proving { .. }) {
            out.show.proofs.insert(case.id, phases::proof(turn));
        }
        // Not judged while pitlane is paused, or while it is not its turn to be.
        if matches!(case.phase, Phase::Preparing { .. })
            && let Some((verdict, plan)) = turn.judged.take()
        {
            out.show.verdicts.insert(case.node.clone(), verdict);
            out.show.plans.extend(plan.map(|plan| (case.node.clone(), plan)));
        }
    }
    out.show.safe_to_power_off = safe;
}

/// At once when the world is about to change or a new phase needs a deeper look; else by the clock. Work that only waits for its
/// date is quiet.
fn pace(out: &Decision, view: &View) -> Period {
    let rules = view.rules;
    let unchanged = view.state.cases.iter().filter(|old| out.cases.iter().all(|case| case.id != old.id));
    let rests = |case: &Case| {
        let judged = case.wait.as_ref().is_some_and(|wait| !wait.wants_a_deeper_look());
        let missed = matches!(case.wait, Some(Wait::DateMissed { .. }));
        missed || (judged && schedule::time_left(case, view.now) > 2 * rules.limits.turn_quiet.0)
    };
    if out.cases.iter().chain(unchanged).all(|case| !case.open() || rests(case)) {
        return rules.limits.turn_quiet;
    }
    let fresh_phase =
        out.cases.iter().any(|case| case.open() && case.wait.as_ref().is_none_or(Wait::wants_a_deeper_look));
    if fresh_phase { Period::secs(0) } else { rules.limits.turn_busy }
}
