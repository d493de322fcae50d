//! The decision logic, all of it pure: what to do next follows from the stored state, the observation and the rules.
//!
//! [`decide`] is called once per turn. It never fails and never acts. It waits for whatever it cannot observe, and
//! returns the steps to take, together with their debts and journal entries.

mod case_history;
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
mod migratability;
mod nodes_out;
mod notices;
mod on_request;
mod own_guest;
mod part_health;
mod phases;
mod placement;
mod plan;
mod preflight;
mod promised;
mod queue;
mod read_plan;
pub mod recovery;
mod requests;
mod residents;
mod resolve;
mod rounds;
mod schedule;
mod second_person;
mod shared_budgets;
mod time_box;
mod turn;
mod view;

use std::collections::BTreeMap;
use std::time::Duration;

pub use faults::{fault_confirmation, map_alert_to_fault};
pub use on_request::{judge_node, room_making_candidates};
use pitlane_model::case::{Case, CaseEnding, CaseOrigin, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Observed, ReadPlan};
use pitlane_model::rules::Rules;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;
pub use preflight::REQUIRED_PRIVILEGES;
use recovery::OutageTracker;
pub use resolve::{ResolveStep, ResolverCluster, explain_resolution};
use rounds::RoundContext;
pub use rounds::{continue_planning, draft_round};
use turn::CaseContext;
use view::DecisionView;

/// The most phases that one case may pass in one turn, so that a bug cannot cause an endless loop.
const PHASES_PER_TURN_MAX: usize = 4;

/// What the next turn has to read.
pub fn plan_reads(state: &StoredState) -> ReadPlan {
    let mut wish = read_plan::plan_reads(state);
    effects::plan_guest_reads(state, &mut wish);
    rounds::plan_round_reads(state, &mut wish);
    recovery::plan_outage_reads(state, &mut wish);
    wish
}

/// Decides what to do next, from the stored state, the observation and the rules.
pub fn decide(state: &StoredState, seen: &Observed, rules: &Rules) -> TurnDecision {
    let view = DecisionView::new(state, seen, rules);
    let mut out = TurnDecision { pace: rules.limits.turn_quiet, ..TurnDecision::default() };
    let mut next_case = state.next_case;
    let mut turns: Vec<CaseContext> = state.cases.iter().map(|case| CaseContext::new(&view, case.clone())).collect();
    let mut round = state.round.clone().map(|round| RoundContext::new(&view, round));
    let mut outages = OutageTracker::from_observation(&view, &mut out);

    for request in &state.requests {
        requests::apply_request(request, &mut turns, &mut round, &mut outages, &mut next_case, &view, &mut out);
    }
    open_cases(&mut turns, &mut next_case, &view);
    outages.advance_outages(&mut turns, &mut out);

    // A pause that is requested in this turn already applies to this turn.
    let paused = match &out.pause {
        Some(Some(pause)) => Some(pause.by.to_string()),
        Some(None) if !seen.kill_file => None,
        _ => view.paused_by(),
    };
    if let Some(round) = &mut round {
        match &paused {
            Some(by) => round.set_wait(Some(Wait::Paused { by: by.clone() })),
            None => rounds::advance_round(round, &mut turns, &mut next_case),
        }
        round.flush_events(&mut out);
    }
    let (mut ahead, mut before, mut begun) = (None, 0, BTreeMap::new());
    for turn in &mut turns {
        turn.new_moves = begun;
        effects::observe_guests(turn);
        effects::observe_arrivals(turn, paused.is_some());
        match &paused {
            Some(by) => {
                phases::reset_soak_timer(&mut turn.case);
                turn.set_wait(Wait::Paused { by: by.clone() });
            }
            None => {
                let was_out = turn.case.is_holding_node();
                (turn.starting_node, turn.queue_position) = (ahead.clone(), before);
                advance_case(turn);
                before += usize::from(queue::is_queueable(&turn.case));
                if !was_out && turn.case.is_holding_node() {
                    ahead = Some(turn.case.node.clone());
                }
            }
        }
        customers::inform_customers(turn, &mut out);
        if let Some(round) = &mut round {
            rounds::update_round_from_case(round, turn);
        }
        begun = std::mem::take(&mut turn.new_moves);
    }
    if paused.is_none() {
        out.leaked = effects::leaked_silences(&view, &turns);
    }
    fill_display_state(&mut turns, &view, &mut out);
    for turn in turns {
        collect_case_changes(turn, state, &mut out);
    }
    let round_is_busy = round.is_some_and(|round| round.finish_turn(&mut out));
    let guests_are_down = outages.finish_turn(&mut out);
    notices::add_fault_notices(&view, &mut out);
    notices::add_self_health_notices(&view, &mut out);
    out.places = shared_budgets::wanted_budget_slots(&out, &view);
    out.pace = next_turn_interval(&out, &view);
    if round_is_busy || guests_are_down {
        out.pace = out.pace.min(rules.limits.turn_busy);
    }
    out
}

/// Checks whether the policy's calendar allows work on this case to begin at this time.
///
/// # Errors
/// The calendar forbids it. The reason includes the next allowed time, if that is known.
pub fn check_calendar(case: &Case, state: &StoredState, seen: &Observed, rules: &Rules) -> Result<(), Wait> {
    let view = DecisionView::new(state, seen, rules);
    preflight::find_open_window(Some(case), view.case_policy(case)?, Duration::ZERO, &view)
        .map(drop)
        .map_err(|closed| closed.wait)
}

/// Opens a case for each fault on a node without one. A fault on a node that has a case joins that case.
fn open_cases<'a>(turns: &mut Vec<CaseContext<'a>>, next_case: &mut u64, view: &'a DecisionView<'a>) {
    let Ok(faults) = view.all_faults() else { return };
    for fault in faults {
        let wanted = view.rules.find_policy(&fault.policy).is_some_and(|p| p.respond.action.needs_case());
        if !wanted {
            continue;
        }
        match turns.iter_mut().find(|turn| turn.case.node == fault.key.node) {
            // Whoever cancelled the case did not know of this fault, so it gets its own case after this one has closed.
            Some(turn) if is_cancelled(&turn.case) && !turn.case.faults.contains(&fault.key) => {}
            Some(turn) => join_fault(turn, fault),
            None => {
                let id = CaseId(*next_case);
                *next_case += 1;
                let origin = CaseOrigin::Alarm { fault: fault.key.clone() };
                let phase = Phase::Confirming { since: view.now };
                let case = requests::new_case(id, &fault.key.node, fault.policy.clone(), origin, phase, view);
                let mut turn = CaseContext::new(view, case);
                turn.case.faults.insert(fault.key.clone());
                turn.case.in_place = view.rules.find_policy(&fault.policy).and_then(in_place::initial_state);
                let (node, key): (NodeName, FaultKey) = (fault.key.node.clone(), fault.key.clone());
                turn.record_event(Noted::AlarmOpened { node, fault: key });
                turns.push(turn);
            }
        }
    }
}

/// Whether the case ends regardless of further faults. Closing it suppresses the faults that it contains.
fn is_cancelled(case: &Case) -> bool {
    matches!(
        &case.phase,
        Phase::GivingBack { why: CaseEnding::Aborted { .. } | CaseEnding::FalseAlarm, .. }
            | Phase::HandedOver { cancelled: Some(_), .. }
            | Phase::Proving { cancelled: Some(_), .. }
    )
}

fn join_fault(turn: &mut CaseContext, fault: &Fault) {
    if turn.case.faults.insert(fault.key.clone()) {
        turn.record_event(Noted::FaultJoined { fault: fault.key.clone() });
    }
}

/// Advances the case through as many phases as possible in this turn.
fn advance_case(turn: &mut CaseContext) {
    effects::observe_silence(turn);
    in_place::turn_into_drain(turn);
    time_box::abort_if_late(turn);
    for _ in 0..PHASES_PER_TURN_MAX {
        match phases::run_phase(turn) {
            Err(wait) => {
                turn.set_wait(wait);
                break;
            }
            Ok(phase) => {
                turn.case.phase = phase;
                turn.case.wait = None;
                if !turn.case.is_open() {
                    break;
                }
            }
        }
    }
    time_box::report_passed_limits(turn);
}

/// Adds the case's notices, journal entries and steps to the decision, and the case itself if it has changed.
fn collect_case_changes(turn: CaseContext, state: &StoredState, out: &mut TurnDecision) {
    notices::add_case_notices(&turn, out);
    if let Some(entry) = recovery::vendor::current_vendor_entry(&turn) {
        notices::recovery::add_vendor_notices(entry, &turn, out);
    }
    let CaseContext { case, journal, steps, .. } = turn;
    let before: Option<&Case> = state.cases.iter().find(|old| old.id == case.id);
    if before != Some(&case) {
        out.cases.push(case);
    }
    out.notes.extend(journal);
    out.steps.extend(steps);
}

fn fill_display_state(turns: &mut [CaseContext], view: &DecisionView, out: &mut TurnDecision) {
    out.display.faults = view.derived.faults.clone();
    out.display.repaired = view.derived.repaired.clone();
    out.display.unplaced = view.derived.unplaced.first.clone();
    out.display.unplaced_more = view.derived.unplaced.more.clone();
    out.display.alerts_unseen = view.alert_visibility_problems();
    let mut safe = BTreeMap::new();
    for turn in turns {
        let case = &turn.case;
        if let Some(time_box) = time_box::compute_time_box(case, view).filter(|_| case.is_open()) {
            out.display.time_boxes.insert(case.id, time_box);
        }
        if matches!(case.phase, Phase::HandedOver { .. }) {
            let busy = case.active_helper_work().filter(|work| !work.is_stuck());
            let judged = match busy {
                Some(work) => Err(Wait::Working { node: case.node.clone(), doing: work.describe_activity() }),
                None => phases::check_safe_to_power_off(case, view),
            };
            safe.insert(case.id, judged.map_err(|wait| wait.to_string()));
            if let Some(pull) = phases::check_safe_to_pull(case, view) {
                out.display.safe_to_pull.insert(case.id, pull.map_err(|wait| wait.to_string()));
            }
        }
        if matches!(case.phase, Phase::Proving { .. }) {
            out.display.proofs.insert(case.id, phases::proof_check_results(turn));
        }
        // A case has no verdict in this turn while pitlane is paused or the case is queued behind others.
        if matches!(case.phase, Phase::Preparing { .. })
            && let Some((verdict, plan)) = turn.verdict_with_plan.take()
        {
            out.display.verdicts.insert(case.node.clone(), verdict);
            out.display.plans.extend(plan.map(|plan| (case.node.clone(), plan)));
        }
    }
    out.display.safe_to_power_off = safe;
}

/// The time until the next turn: zero if the cluster is about to change or a new phase needs a detailed read, otherwise
/// the busy or the quiet interval. Work that only waits for its date counts as quiet.
fn next_turn_interval(out: &TurnDecision, view: &DecisionView) -> Period {
    let rules = view.rules;
    let unchanged = view.state.cases.iter().filter(|old| out.cases.iter().all(|case| case.id != old.id));
    let is_dormant = |case: &Case| {
        let judged = case.wait.as_ref().is_some_and(|wait| !wait.wants_a_deeper_look());
        let missed = matches!(case.wait, Some(Wait::DateMissed { .. }));
        missed || (judged && schedule::time_until_date(case, view.now) > 2 * rules.limits.turn_quiet.0)
    };
    if out.cases.iter().chain(unchanged).all(|case| !case.is_open() || is_dormant(case)) {
        return rules.limits.turn_quiet;
    }
    let fresh_phase =
        out.cases.iter().any(|case| case.is_open() && case.wait.as_ref().is_none_or(Wait::wants_a_deeper_look));
    if fresh_phase { Period::secs(0) } else { rules.limits.turn_busy }
}
