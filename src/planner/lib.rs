//! The planner decides where every guest goes and in which order. The plan is safe at every instant, and nearly as fast
//! as the network allows.
//!
//! It is pure: the same [`PlannerInstance`] gives the same [`PlannerResult`] on every machine. It knows nothing of
//! Proxmox or files; the live cluster and the offline file are both converted to an instance. Every result has passed
//! [`check_plan`], which shares no code with the search.

mod check;
pub mod instance;
mod load;
mod lower_bound;
mod n_plus_one;
mod options;
mod order;
mod outcome;
mod place;
mod schedule;
mod sorted;

pub use check::{MoveAdmission, PlanCheckResult, PlanViolation, check_plan};
pub use instance::PlannerInstance;
use instance::{GuestIndex, NodeIndex, PlanKind, PlannerMoveMethod};
use load::{AffinityIndex, ClusterLoad, NOWHERE};
pub(crate) use lower_bound::plan_duration_lower_bound_secs;
use n_plus_one::HaGuests;
pub use options::{HaMoveModel, PlannerOptions, SearchEffort};
use order::OrderedMove;
pub use outcome::{PlannedMove, PlannerForecast, PlannerResult, UnplacedGuest, UnplacedReason};
use place::{FitStrategy, PlacementBoard, UnitIndex, memory_imbalance};
use schedule::MoveTimetable;

/// The error for a plan that failed the planner's own check. It indicates a bug in the planner, caught before the plan
/// is shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the plan breaks its own rules: {first}, and {more} more")]
pub struct InvalidPlan {
    pub first: PlanViolation,
    pub more: usize,
}

/// Plans the drain or the return.
///
/// # Errors
/// The plan that was found did not pass the check.
pub fn plan_moves(inst: &PlannerInstance, options: &PlannerOptions) -> Result<PlannerResult, InvalidPlan> {
    sorted::plan_in_name_order(inst, options, |inst, options| propose_and_check_plan(inst, inst, options))
}

/// Plans so that changing measurements do not change any guest's target. A plan that a person approves therefore has
/// the same targets in every turn.
///
/// Targets are computed from `placement_input` alone. Start times and durations are computed from `timing_input`. The
/// two inputs differ only in measured values (memory to send, rates). In both, nodes and guests must be sorted by name.
///
/// # Errors
/// The plan that was found did not pass the check.
pub fn plan_with_stable_targets(
    placement_input: &PlannerInstance,
    timing_input: &PlannerInstance,
    options: &PlannerOptions,
) -> Result<PlannerResult, InvalidPlan> {
    propose_and_check_plan(placement_input, timing_input, options)
}

/// The nodes whose HA guests could not all restart elsewhere if that node failed, with every guest where it is.
pub fn list_nodes_without_spare(inst: &PlannerInstance) -> Vec<instance::NodeIndex> {
    let load = load::ClusterLoad::from_instance(inst);
    HaGuests::from_instance(inst).nodes_failing_n_plus_one(&load, &AffinityIndex::from_instance(inst))
}

fn propose_and_check_plan(
    placement_input: &PlannerInstance,
    timing_input: &PlannerInstance,
    options: &PlannerOptions,
) -> Result<PlannerResult, InvalidPlan> {
    let mut planned = propose_plan(placement_input, timing_input, options);
    // Execution holds back moves that would slow guests down, unless that changes the duration or breaks a rule.
    planned.guard_dirty = true;
    let guarded = check_plan(timing_input, &planned, MoveAdmission::Guarded);
    let as_planned = (guarded.makespan - planned.forecast.makespan).abs() <= 0.01;
    planned.guard_dirty = guarded.violations.is_empty() && as_planned;
    let plain = if planned.guard_dirty { guarded } else { check_plan(timing_input, &planned, MoveAdmission::Guarded) };
    let blind = check_plan(timing_input, &planned, MoveAdmission::Unguarded);
    let mut broken = plain.violations.into_iter().chain(blind.violations);
    match broken.next() {
        Some(first) => Err(InvalidPlan { first, more: broken.count() }),
        None => Ok(planned),
    }
}

fn propose_plan(
    placement_input: &PlannerInstance,
    timing_input: &PlannerInstance,
    options: &PlannerOptions,
) -> PlannerResult {
    let ties = AffinityIndex::from_instance(placement_input);
    let ha_guests = HaGuests::from_instance(placement_input);
    let mut board = place::place_all_guests(
        placement_input,
        &ties,
        plan_duration_lower_bound_secs(placement_input, |_| true),
        &ha_guests,
        options,
    );
    let moves = order_moves_resolving_deadlocks(&mut board, &options.running);
    // A canary (a first trial migration) is needed only if no guest has moved yet; after that, migration is known to
    // work.
    let first = options.running.is_empty() && options.keep.is_empty();
    let canary = if options.canary && first { schedule::choose_canary(timing_input, &moves) } else { None };
    let (stops, left) = stopped_and_unplaced_guests(timing_input, &board);
    let moved = |at: GuestIndex| !left.iter().any(|l| l.guest == at);
    let bound = plan_duration_lower_bound_secs(timing_input, moved);
    let effort = match options.effort {
        _ if options.is_network_guessed => None,
        SearchEffort::FullIfComplete if !left.is_empty() => Some(SearchEffort::Quick),
        effort => Some(effort),
    };
    let table = build_timetable(timing_input, &moves, bound, canary, &options.ha_moves, effort);
    let failing = ha_guests.nodes_failing_n_plus_one(&board.load, &ties);
    let fragile: Vec<_> =
        failing.into_iter().map(|node| (node, ha_guests.unrestartable_guests(&board.load, &ties, node))).collect();
    let forecast = PlannerForecast {
        makespan: table.makespan,
        bound,
        throttled: table.throttled,
        imbalance: memory_imbalance(&board),
        n_plus_one_fails: fragile.len(),
        made_room: moves.iter().filter(|m| !timing_input.must_move(m.guest)).count(),
    };
    PlannerResult { moves: table.moves, stops, left, fragile, forecast, guard_dirty: false, canary }
}

/// Schedules the moves. If HA moves guests, the timetable has two consecutive parts. The first holds the moves that
/// must end before the node is put into HA's maintenance mode. The second holds HA's moves, followed by pitlane's
/// remaining moves.
fn build_timetable(
    inst: &PlannerInstance,
    moves: &[OrderedMove],
    lower_bound_secs: f64,
    canary: Option<GuestIndex>,
    foreign: &HaMoveModel,
    effort: Option<SearchEffort>,
) -> MoveTimetable {
    let theirs = |m: &OrderedMove| foreign.guests.binary_search(&m.guest).is_ok();
    if !moves.iter().any(theirs) {
        return schedule::schedule_moves(inst, foreign, moves, lower_bound_secs, canary, effort);
    }
    let before = |m: &OrderedMove| !theirs(m) && (m.running || !inst.must_move(m.guest) || canary == Some(m.guest));
    let (first, rest): (Vec<OrderedMove>, Vec<OrderedMove>) = moves.iter().cloned().partition(before);
    let mut whole = schedule::schedule_moves(inst, foreign, &first, lower_bound_secs, canary, effort);
    let mut rest = schedule::schedule_moves(inst, foreign, &rest, lower_bound_secs, None, effort);
    let ends = rest.moves.iter().filter(|m| foreign.guests.binary_search(&m.guest).is_ok()).map(|m| m.ends);
    rest.makespan = rest.makespan.max(ends.fold(0.0, f64::max) + foreign.confirm_secs);
    whole.append_after_delay(rest, foreign.delay);
    whole
}

/// Returns the planned moves in an order that can be carried out. If a move fits into no order, one other target is
/// tried for it. If that does not help, the move is cancelled.
fn order_moves_resolving_deadlocks(
    board: &mut PlacementBoard,
    running_moves: &[(GuestIndex, NodeIndex)],
) -> Vec<OrderedMove> {
    let mut turned: Vec<UnitIndex> = Vec::new();
    let mut given_up: Vec<UnitIndex> = Vec::new();
    loop {
        let mut moves: Vec<(GuestIndex, NodeIndex)> = Vec::new();
        for (unit, at) in board.at.iter().enumerate() {
            if *at != NOWHERE && *at != board.units[unit].home && !board.units[unit].pinned {
                moves.extend(board.units[unit].guests.iter().map(|g| (*g, *at)));
            }
        }
        let (ordered, stuck) = order::ordered_moves_and_stuck_guests(board.inst, board.ties, running_moves, &moves);
        if stuck.is_empty() {
            return ordered;
        }
        let mut units: Vec<UnitIndex> = stuck.iter().filter_map(|g| board.unit_of_guest(*g)).collect();
        units.sort_unstable();
        units.dedup();
        if !try_break_wait_cycle(board, &units, &mut turned) {
            cancel_stuck_moves(board, &units, &mut given_up);
        }
    }
}

/// Breaks a cycle of guests that wait for each other, by sending one to a node that none of them leaves. Returns
/// whether that was possible.
fn try_break_wait_cycle(
    board: &mut PlacementBoard,
    stuck_units: &[UnitIndex],
    redirected_units: &mut Vec<UnitIndex>,
) -> bool {
    let left: Vec<NodeIndex> = stuck_units.iter().map(|unit| board.units[*unit].home).collect();
    for unit in stuck_units.iter().copied() {
        if redirected_units.contains(&unit) {
            continue;
        }
        redirected_units.push(unit);
        for node in board.units[unit].targets.clone() {
            if node != board.at[unit] && !left.contains(&node) && board.fits_on(unit, node) {
                board.assign_unit(unit, node);
                return true;
            }
        }
    }
    false
}

/// Cancels the moves that fit into no order. A guest that needed the room freed by such a move stays where it is,
/// unless it fits on another node.
fn cancel_stuck_moves(board: &mut PlacementBoard, stuck_units: &[UnitIndex], abandoned_units: &mut Vec<UnitIndex>) {
    for unit in stuck_units.iter().copied() {
        board.unassign_unit(unit);
        abandoned_units.push(unit);
    }
    let to_move = board.to_move;
    for unit in stuck_units.iter().copied().filter(|unit| *unit >= to_move) {
        board.assign_unit(unit, board.units[unit].home);
    }
    for unit in 0..board.to_move {
        let at = board.at[unit];
        if at != NOWHERE && board.load.memory[at] < 0 {
            board.unassign_unit(unit);
            abandoned_units.push(unit);
        }
    }
    for unit in board.unplaced_units() {
        if !abandoned_units.contains(&unit)
            && let Some(node) = place::find_best_node(board, unit, FitStrategy::Even)
        {
            board.assign_unit(unit, node);
        }
    }
}

/// The guests that the plan shuts down, and those that it leaves on their node, with the reason.
fn stopped_and_unplaced_guests(
    inst: &PlannerInstance,
    board: &PlacementBoard,
) -> (Vec<GuestIndex>, Vec<UnplacedGuest>) {
    let mut stops = Vec::new();
    let mut left = Vec::new();
    // Put unplaced guests back on their nodes, so that anti-affinity rules take them into account.
    let mut end: ClusterLoad = board.load.clone();
    for (at, guest) in inst.guests.iter().enumerate() {
        if end.place[at] == NOWHERE {
            end.assign_guest(at, guest.node);
        }
    }
    let target = |at: GuestIndex| match inst.kind {
        PlanKind::Drain => None,
        PlanKind::Return => inst.guests[at].home,
    };
    for at in inst.guests_to_move() {
        let guest = &inst.guests[at];
        if end.place[at] != guest.node {
            continue;
        }
        if guest.may_stop && inst.kind == PlanKind::Drain {
            stops.push(at);
            continue;
        }
        let refused = |node: NodeIndex| end.refusal_reason(board.ties, at, node);
        let nodes: Vec<(NodeIndex, Option<UnplacedReason>)> = match target(at) {
            Some(home) => vec![(home, refused(home))],
            None => (0..inst.nodes.len()).filter(|n| *n != guest.node).map(|n| (n, refused(n))).collect(),
        };
        let open = nodes.iter().any(|(_, why)| why.is_none());
        let bundled = board.ties.guests_kept_together_with(inst, at).len() > 1;
        let why = match nodes.iter().filter_map(|(_, why)| *why).max() {
            _ if guest.way == PlannerMoveMethod::No => UnplacedReason::Immovable,
            _ if open && bundled => UnplacedReason::Together,
            _ if open => UnplacedReason::NPlusOne,
            Some(why) => why,
            None => UnplacedReason::NodeClosed,
        };
        let report = target(at).is_none() && !(open && why == UnplacedReason::Together);
        let blockers = nodes.into_iter().filter(|_| report);
        let blockers = blockers.map(|(node, why)| (node, why.unwrap_or(UnplacedReason::NPlusOne))).collect();
        left.push(UnplacedGuest { guest: at, blockers, why });
    }
    (stops, left)
}

#[cfg(test)]
mod tests;
