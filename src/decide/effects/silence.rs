//! A leased silence in Alertmanager, for what our own work raises: node down, exporter down, OSD host down.
//!
//! It spares the person on call. Nothing waits for it to be set. It is ended before the soak, because alarms of a node that
//! was just repaired have to reach people; that wait is never longer than the lease. pitlane itself reads silenced alerts
//! all the same. A silence that a person ended or changed is left to them.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::note::Noted;
use pitlane_model::rules::Mode;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::silence::{Silence, SilenceDebt, SilenceMark, SilenceRules, Silenced, SilencesView};
use pitlane_model::state::State;
use pitlane_model::step::{Action, Outcome, StepId};
use pitlane_model::time::{Time, after, age};
use pitlane_model::wait::Wait;

use super::flags::{debt, may_still_come};
use crate::turn::Turn;
use crate::view::View;

const ON: &str = "silence-on";
const OFF: &str = "silence-off";
/// The next look comes after the step, and shows it.
const SETTLES: Duration = Duration::from_secs(15);
/// A reading that shows a silence of no case is acted on while it is this young, or each turn would end it again.
const LEAK_FRESH: Duration = Duration::from_secs(10);

/// Compares the silence that the case owes with what Alertmanager shows. In every phase: it may end without us.
pub fn observe(turn: &mut Turn) {
    let Some(mut owed) = turn.case.owed.silence.clone().filter(|owed| !owed.left) else { return };
    let view = shown(turn, &owed);
    let ours = view.and_then(|view| {
        let known = view.active(&owed.silence.mark).find(|silence| Some(&silence.id) == owed.id.as_ref());
        known.or_else(|| view.active(&owed.silence.mark).max_by_key(|silence| silence.ends_at))
    });
    if let Some(ours) = ours {
        owed.debt.seen = true;
        owed.id = Some(ours.id.clone());
        owed.shown_until = Some(ours.ends_at);
    } else if let Some(changed) = view.and_then(|view| ended_by_person(turn, &owed, view)) {
        owed.left = true;
        turn.note(Noted::SilenceLeft { node: turn.case.node.clone(), changed });
    } else if turn.view.now >= owed.until {
        let node = turn.case.node.clone();
        match owed.shown_until {
            Some(until) if until > turn.view.now => turn.note(Noted::SilenceOutlives { node, until }),
            Some(_) => turn.note(Noted::SilenceLapsed { node }),
            None => {}
        }
        turn.case.owed.silence = None;
        return;
    }
    if let Some(trouble) = not_set(turn, &owed, ours.is_some()).filter(|_| !owed.told) {
        owed.told = true;
        turn.note(Noted::SilenceNotSet { node: turn.case.node.clone(), error: trouble.to_string() });
    }
    turn.case.owed.silence = Some(owed);
}

/// Why it cannot be set or renewed. An answer that was lost is no failure where the silence is seen.
fn not_set<'a>(turn: &Turn<'a>, owed: &SilenceDebt, seen: bool) -> Option<&'a Trouble> {
    let last = turn.attempt(ON).filter(|attempt| attempt.at >= owed.debt.since)?;
    match &last.outcome {
        Outcome::Failed { trouble: Trouble::TooSlow(_) } if seen => None,
        Outcome::Failed { trouble } => Some(trouble),
        _ => None,
    }
}

/// A person ended it before its time; `true`: and put another one in its place.
fn ended_by_person(turn: &Turn, owed: &SilenceDebt, view: &SilencesView) -> Option<bool> {
    let gone = view.by_id(owed.id.as_ref()?)?;
    let early = owed.shown_until.is_some_and(|shown| gone.ends_at < shown);
    let tried_at = |subject| turn.attempt(subject).map(|attempt| attempt.at);
    let by_us =
        tried_at(OFF).is_some_and(|off| off >= owed.debt.since && tried_at(ON).is_none_or(|on| off >= on));
    let replaced =
        view.silences.iter().any(|other| other.active && other.edited && other.mark == owed.silence.mark);
    (early && !by_us).then_some(replaced)
}

/// Sets the silence while the node is out, and renews it before half of it is over. Nothing depends on its success.
pub fn hold(turn: &mut Turn) {
    let Some(rules) = &turn.view.rules.silences else {
        // Switched off meanwhile.
        let _still_set = give_back(turn);
        return;
    };
    if turn.may_take().is_err() {
        return;
    }
    let until = after(turn.view.now, rules.lease.0);
    let owed = match turn.case.owed.silence.clone() {
        Some(owed) if owed.left || !due(turn, &owed, rules) => return,
        Some(owed) => owed,
        None => owe(turn, rules, until),
    };
    let action = Action::Silence { silence: owed.silence.clone(), until };
    if turn.step(ON, action, SETTLES) {
        // Owed before it is asked for: it may be set, whatever becomes of the answer.
        turn.case.owed.silence = Some(Box::new(SilenceDebt { until: until.max(owed.until), ..*owed }));
    }
}

fn owe(turn: &mut Turn, rules: &SilenceRules, until: Time) -> Box<SilenceDebt> {
    let node = turn.case.node.clone();
    let mark = SilenceMark { cluster: rules.cluster.clone(), case: turn.case.id, node: node.clone() };
    let SilenceRules { cluster_label, label, alertnames, .. } = rules.clone();
    turn.note(Noted::SilenceAsked { node, alertnames: alertnames.clone(), lease: rules.lease });
    let owed = Box::new(SilenceDebt {
        debt: debt(turn, "our own work raises these alarms"),
        silence: Silence { mark, cluster_label, label, alertnames },
        until,
        id: None,
        shown_until: None,
        told: false,
        left: false,
    });
    turn.case.owed.silence = Some(owed.clone());
    owed
}

/// Not known to be set, seen to be lost, or soon over.
fn due(turn: &Turn, owed: &SilenceDebt, rules: &SilenceRules) -> bool {
    let lost = shown(turn, owed).is_some_and(|view| view.active(&owed.silence.mark).next().is_none());
    let ends = owed.shown_until.unwrap_or(owed.until);
    lost || turn.done(ON).is_none() || age(ends, turn.view.now) <= rules.lease.0 / 2
}

/// Ends ours, and forgets the debt when it is seen to be over, or when its time is.
///
/// # Errors
/// It may still suppress alerts, until its end at the latest.
pub fn give_back(turn: &mut Turn) -> Result<(), Wait> {
    let Some(owed) = turn.case.owed.silence.clone() else { return Ok(()) };
    if owed.left {
        turn.case.owed.silence = None;
        return Ok(());
    }
    let node = turn.case.node.clone();
    let still = Wait::SilenceStillSet { node: node.clone(), until: owed.until };
    if shown(turn, &owed).is_some_and(|view| view.active(&owed.silence.mark).next().is_none()) {
        if may_still_come(turn, &owed.debt, ON) && not_set(turn, &owed, true).is_none() {
            return Err(still);
        }
        turn.case.owed.silence = None;
        if owed.debt.seen {
            turn.note(Noted::SilenceGone { node });
        }
        return Ok(());
    }
    let planned = turn.step(OFF, Action::EndSilence { silence: owed.silence }, SETTLES);
    if planned && !turn.already_tried(OFF) {
        turn.note(Noted::SilenceReturned { node });
    }
    let blind = matches!(turn.view.seen.silences, Seen::Unknown { .. });
    let unseen = turn.view.silences().err().filter(|_| blind);
    Err(turn.failing(OFF).or(unseen).unwrap_or(still))
}

/// What Alertmanager shows, if it was read after our last step on this silence.
fn shown<'a>(turn: &Turn<'a>, owed: &SilenceDebt) -> Option<&'a SilencesView> {
    let last_step = last_step(&turn.case, owed, turn.view.state);
    let newer = turn.view.seen.silences.at().is_some_and(|at| at > last_step);
    turn.view.silences().ok().filter(|_| newer)
}

/// When a step on this silence was last tried, or since when it is owed.
fn last_step(case: &Case, owed: &SilenceDebt, state: &State) -> Time {
    let tried = |subject| state.ledger.get(&StepId::new(case.id, subject)).map(|attempt| attempt.at);
    [tried(ON), tried(OFF)].into_iter().flatten().fold(owed.debt.since, Time::max)
}

/// The next look has to read silences if this is a time, and their reading has to be newer than it.
pub fn wish(state: &State) -> Option<Time> {
    let of_case = |case: &Case| {
        let owed = case.owed.silence.as_ref().filter(|owed| !owed.left)?;
        Some(last_step(case, owed, state))
    };
    state.cases.iter().filter_map(of_case).max()
}

/// Silences of ours that no case owes: of a store that was lost, of a process that died too late, a second one of a
/// case. One that a person changed is not ours.
pub fn leaked(view: &View, turns: &[Turn]) -> BTreeSet<String> {
    let (Some(rules), Ok(seen)) = (&view.rules.silences, view.silences()) else { return BTreeSet::new() };
    // A second pitlane that only watches knows nothing of the cases of the first.
    if view.rules.mode == Mode::Observe {
        return BTreeSet::new();
    }
    if view.seen.silences.at().is_none_or(|at| age(view.now, at) > LEAK_FRESH) {
        return BTreeSet::new();
    }
    let cases = || view.state.cases.iter().chain(turns.iter().map(|turn| &turn.case));
    let has_case = |silence: &Silenced| {
        let debts = cases().filter_map(|case| case.owed.silence.as_ref());
        debts.filter(|owed| owed.silence.mark == silence.mark).any(|owed| {
            let active = |id: &String| seen.by_id(id).is_some_and(|known| known.active);
            owed.id.as_ref().filter(|id| active(id)).is_none_or(|id| *id == silence.id)
        })
    };
    let ours = seen.silences.iter().filter(|s| s.active && !s.edited && s.mark.cluster == rules.cluster);
    ours.filter(|silence| !has_case(silence)).map(|silence| silence.id.clone()).collect()
}
