//! Decides what the next observation must read for a round. Reading a node's software runs apt on it, so results are
//! reused where possible.

use pitlane_model::case::Phase;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::observation::ReadPlan;
use pitlane_model::rounds::Round;
use pitlane_model::state::StoredState;
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;

use super::download::plan_download_reads;
use super::own_check::plan_check_reads;
use super::planning::NODES_PER_READ;
use super::supervision::plan_supervision_reads;

/// How old a node's software reading may be while the round is planned. It is longer than it takes to read a hundred
/// nodes.
const MAX_AGE_PLANNING: Period = Period::mins(10);
const MAX_AGE_WAITING: Period = Period::mins(2);
const MAX_AGE_CASE_OPEN: Period = Period::mins(1);
const MAX_AGE_WORKING: Period = Period::secs(0);

pub(crate) fn plan_round_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for draft in state.unfinished_rounds().filter_map(Round::draft_being_planned) {
        plan_reads_for_planning(&draft, read_plan);
    }
    let refreshing = state.unfinished_rounds().flat_map(|round| round.preparation.refreshing_nodes());
    read_plan.software.extend(refreshing.map(|node| (node.clone(), MAX_AGE_WORKING)));
    if let Some(round) = state.round.as_ref().filter(|round| round.latest_plan().is_some()) {
        plan_reads_for_work(round, state, read_plan);
    }
    plan_download_reads(state, read_plan);
    plan_check_reads(state, read_plan);
    plan_supervision_reads(state, read_plan);
    let in_doubt = state.round.iter().flat_map(|round| &round.nodes).filter(|entry| entry.is_boot_in_doubt());
    read_plan.software.extend(in_doubt.map(|entry| (entry.node.clone(), MAX_AGE_WORKING)));
}

fn plan_reads_for_planning(round: &Round, read_plan: &mut ReadPlan) {
    read_plan.software.extend(round.remaining_nodes().map(|entry| (entry.node.clone(), MAX_AGE_PLANNING)));
    // If the last reading was stale, read only one node at a time. On a slow cluster, reading several nodes takes
    // so long that the result is already stale.
    let at_once = if round.wait.as_ref().is_some_and(Wait::is_about_stale_reading) { 1 } else { NODES_PER_READ };
    let unplanned = round.remaining_nodes().filter(|entry| entry.plan.is_none()).take(at_once);
    read_plan.nodes.extend(unplanned.map(|entry| entry.node.clone()));
    // Make sure that at least one node is surveyed. A single survey is enough to learn the versions of all members.
    read_plan
        .surveys
        .extend(read_plan.nodes.iter().cloned().chain(round.remaining_nodes().take(1).map(|entry| entry.node.clone())));
}

fn plan_reads_for_work(round: &Round, state: &StoredState, read_plan: &mut ReadPlan) {
    let Some((case, work)) = state.cases.iter().find_map(|case| Some((case, case.work.as_ref()?))) else {
        let next = round.remaining_nodes().next().filter(|_| round.plan.was_approved() && !round.status.is_halted());
        return read_plan.software.extend(next.map(|entry| (entry.node.clone(), MAX_AGE_WAITING)));
    };
    let failed = matches!(work.stage, WorkStage::Failed { .. }) && state.requests.is_empty();
    let older = !work.nodes_with_new_hypervisor.is_empty() && !work.nodes_with_new_hypervisor.contains(&case.node);
    let age_max = match case.phase {
        Phase::HandedOver { .. } if !failed && work.stage != WorkStage::Over => MAX_AGE_WORKING,
        Phase::Preparing { .. } | Phase::HandedOver { .. } => MAX_AGE_CASE_OPEN,
        Phase::Proving { .. } | Phase::GivingBack { .. } if older => MAX_AGE_CASE_OPEN,
        _ => return,
    };
    read_plan.software.insert(case.node.clone(), age_max);
    read_plan.running_tasks = true;
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::rounds::WorkResult;
    use pitlane_model::rounds::RoundNodeState;
    use pitlane_model::rounds::own_check::CheckRun;
    use pitlane_model::seen::UnseenReason;
    use pitlane_model::wait::{AccessWait, CheckProgress, ReadingSource, RoundWait, RoundWaitReason};
    use serde_json::json;

    use super::*;

    fn round_with_wait(wait: Option<&Wait>) -> Round {
        let nodes = ["pve1", "pve2", "pve3"].map(|node| json!({"node": node, "state": RoundNodeState::Waiting, "cases": [], "result": WorkResult::default()}));
        let round = json!({
            "file": {"round": "december", "work": "upgrade"}, "by": "operator", "started_at": "2026-03-01T10:00:00Z",
            "yes": false, "nodes": nodes, "wait": wait, "known_faults": [], "story": [],
        });
        serde_json::from_value(round).expect("a round")
    }

    fn plan_reads_of(round: Round) -> ReadPlan {
        let mut reads = ReadPlan::default();
        plan_round_reads(&StoredState { round: Some(round), ..StoredState::default() }, &mut reads);
        reads
    }

    fn count_nodes_read_during_wait(wait: Option<&Wait>) -> usize {
        plan_reads_of(round_with_wait(wait)).nodes.len()
    }

    #[test]
    fn a_check_that_is_only_due_reads_no_node_in_every_turn() {
        let is_read_in_every_turn = |progress| {
            let reason = RoundWaitReason::OwnCheck { check: "storage".into(), node: "pve1".into(), progress };
            let mut round =
                round_with_wait(Some(&Wait::Round(RoundWait::RoundWaiting { round: "december".into(), reason })));
            let at = round.started_at;
            round.nodes[0].check.newest_run =
                Some(CheckRun::Requested { job_id: "check-1".into(), sent_at: at, unfinished_at: at });
            plan_reads_of(round).software.values().any(|age_max| *age_max == MAX_AGE_WORKING)
        };
        assert_eq!([CheckProgress::Running, CheckProgress::Due].map(is_read_in_every_turn), [true, false]);
    }

    #[test]
    fn after_a_stale_observation_only_one_node_is_read() {
        let stale = Wait::Access(AccessWait::CannotSee {
            source: ReadingSource::Cluster,
            why: UnseenReason::Stale { age: Period::secs(20) },
        });
        assert_eq!((count_nodes_read_during_wait(None), count_nodes_read_during_wait(Some(&stale))), (3, 1));
    }
}
