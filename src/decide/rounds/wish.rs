//! What the next look must bring for a round. A look at a node's software runs apt there, so it is used again where it can be.

use pitlane_model::case::Phase;
use pitlane_model::observed::Wish;
use pitlane_model::round::WorkStage;
use pitlane_model::state::State;
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;

use super::planning::AT_ONCE;

/// Longer than the looks at a hundred nodes take.
const WHILE_PLANNING: Period = Period::mins(10);
const WHILE_WAITING: Period = Period::mins(2);
const WHILE_OPEN: Period = Period::mins(1);
const AT_WORK: Period = Period::secs(0);

pub fn wish(state: &State, wish: &mut Wish) {
    let Some(round) = &state.round else { return };
    if round.plan().is_none() {
        wish.software.extend(round.waiting().map(|entry| (entry.node.clone(), WHILE_PLANNING)));
        // On a slow cluster, a look at several nodes is too old when it ends.
        let at_once = if round.wait.as_ref().is_some_and(Wait::is_stale) { 1 } else { AT_ONCE };
        let unplanned = round.waiting().filter(|entry| entry.plan.is_none()).take(at_once);
        wish.nodes.extend(unplanned.map(|entry| entry.node.clone()));
        // Any survey tells the versions of all members.
        wish.surveys.extend(
            wish.nodes.iter().cloned().chain(round.waiting().take(1).map(|entry| entry.node.clone())),
        );
        return;
    }
    let Some((case, work)) = state.cases.iter().find_map(|case| Some((case, case.work.as_ref()?))) else {
        let next = round.waiting().next().filter(|_| round.approved.is_some() && round.halt.is_none());
        return wish.software.extend(next.map(|entry| (entry.node.clone(), WHILE_WAITING)));
    };
    let failed = matches!(work.stage, WorkStage::Failed { .. }) && state.requests.is_empty();
    let older = !work.newer.is_empty() && !work.newer.contains(&case.node);
    let age_max = match case.phase {
        Phase::HandedOver { .. } if !failed && work.stage != WorkStage::Over => AT_WORK,
        Phase::Preparing { .. } | Phase::HandedOver { .. } => WHILE_OPEN,
        Phase::Proving { .. } | Phase::GivingBack { .. } if older => WHILE_OPEN,
        _ => return,
    };
    wish.software.insert(case.node.clone(), age_max);
    wish.running_tasks = true;
}

#[cfg(test)]
mod tests {
    use pitlane_model::round::{NodeStanding, WorkResult};
    use pitlane_model::seen::Blind;
    use pitlane_model::wait::Source;
    use serde_json::json;

    use super::*;

    fn nodes_read_after(wait: Option<&Wait>) -> usize {
        let nodes = ["pve1", "pve2", "pve3"].map(|node| json!({"node": node, "state": NodeStanding::Waiting, "cases": [], "result": WorkResult::default()}));
        let round = json!({
            "file": {"round": "december", "work": "upgrade"}, "by": "operator", "started_at": "2026-03-01T10:00:00Z",
            "yes": false, "nodes": nodes, "wait": wait, "known_faults": [], "story": [],
        });
        let state = State { round: serde_json::from_value(round).expect("a round"), ..State::default() };
        let mut wished = Wish::default();
        wish(&state, &mut wished);
        wished.nodes.len()
    }

    #[test]
    fn after_a_look_that_took_too_long_one_node_is_read() {
        let stale = Wait::CannotSee { source: Source::Cluster, why: Blind::Stale { age: Period::secs(20) } };
        assert_eq!((nodes_read_after(None), nodes_read_after(Some(&stale))), (3, 1));
    }
}
