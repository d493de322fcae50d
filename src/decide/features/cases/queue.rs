//! Limits which cases are read in detail while no node may leave. Reading a node and its guests takes a few hundred
//! calls, and planning some hundredths of a second, in every turn. That is too much for a hundred nodes of which only
//! one or two can leave at a time.
//!
//! A case that a person requested is never queued.

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::wait::{BudgetWait, CheckWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::preflight::blocking_budgets;

/// This many waiting cases are always read and planned, so that people see what would be done and one can begin at
/// once.
const ALWAYS_PLANNED_CASES: usize = 8;

/// Whether the case was opened by an alarm, has not changed the cluster, and is waiting to begin.
pub(crate) fn is_queueable(case: &Case) -> bool {
    let preparing = matches!(case.phase, Phase::Preparing { .. });
    preparing && matches!(case.origin, CaseOrigin::Alarm { .. }) && case.owed.is_settled()
}

/// Checks whether this case is read and planned in detail. Every case is, as soon as a node may leave.
///
/// # Errors
/// The budgets allow no further node out, and enough other cases are ahead.
pub(crate) fn ensure_not_held_in_queue(context: &CaseContext) -> Result<(), Wait> {
    if context.queue_position < ALWAYS_PLANNED_CASES || !is_queueable(&context.case) {
        return Ok(());
    }
    if let Some(first) = context.starting_node.clone() {
        return Err(BudgetWait::OtherDrainFirst { first }.into());
    }
    let mut reasons = match blocking_budgets(&context.case, context.view) {
        Ok(reasons) => reasons,
        Err(unseen) => vec![unseen],
    };
    if reasons.is_empty() {
        return Ok(());
    }
    reasons.push(BudgetWait::Queued { before: context.queue_position }.into());
    Err(CheckWait::verdict(reasons).into())
}

/// Whether the case was queued in the last turn and still needs no detailed read.
pub(crate) fn is_queued(case: &Case, cases_ahead: usize) -> bool {
    let behind = match &case.wait {
        Some(Wait::Check(CheckWait::Verdict { reasons, .. })) => {
            reasons.iter().any(|wait| matches!(wait, Wait::Budget(BudgetWait::Queued { .. })))
        }
        Some(Wait::Budget(BudgetWait::OtherDrainFirst { .. })) => true,
        _ => false,
    };
    behind && cases_ahead >= ALWAYS_PLANNED_CASES && is_queueable(case)
}

#[cfg(test)]
mod tests {
    use pitlane_model::fault::FaultKey;
    use pitlane_model::ids::CaseId;
    use pitlane_model::state::StoredState;
    use pitlane_model::wait::ApprovalWait;

    use super::*;
    use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, set_nodes_offline, test_rules};
    use crate::plan_reads;
    use crate::view::DecisionView;

    fn alarm_case(id: u64, node: &str, wait: Option<Wait>) -> Case {
        let fault = FaultKey { node: node.into(), class: "psu".into(), component: "PS1".into() };
        let origin = CaseOrigin::Alarm { fault };
        Case {
            id: CaseId(id),
            node: node.into(),
            origin,
            wait,
            ..case_in_phase(Phase::new_preparing(secs_after_noon(0)))
        }
    }

    /// The message that says why `case` waits when it has `queue_position` in the queue. `starting_node` is a node
    /// whose drain begins in this turn.
    fn queue_wait_message(
        case: Case,
        offline_nodes: &[&str],
        queue_position: usize,
        starting_node: Option<&str>,
    ) -> Option<String> {
        let state = StoredState::default();
        let mut rules = test_rules();
        let mut seen = observed_cluster();
        rules.budgets.nodes_out_max = 1;
        set_nodes_offline(&mut seen, offline_nodes);
        let view = DecisionView::new(&state, &seen, &rules);
        let context = CaseContext {
            queue_position,
            starting_node: starting_node.map(Into::into),
            ..CaseContext::new(&view, case)
        };
        ensure_not_held_in_queue(&context).err().map(|wait| wait.to_string())
    }

    #[test]
    fn the_ninth_is_not_planned_while_no_node_may_leave() {
        let ninth = || alarm_case(9, "pve2", None);
        let behind = "cannot be drained now: already out: pve3 (at most 1 at once); 8 cases before it".to_owned();
        assert_eq!(queue_wait_message(ninth(), &["pve3"], ALWAYS_PLANNED_CASES, None), Some(behind));
        assert_eq!(
            queue_wait_message(ninth(), &["pve3"], ALWAYS_PLANNED_CASES - 1, None),
            None,
            "eight are looked at always"
        );
        assert_eq!(queue_wait_message(ninth(), &[], ALWAYS_PLANNED_CASES, None), None, "a node may leave");
        let ahead =
            queue_wait_message(ninth(), &[], ALWAYS_PLANNED_CASES, Some("pve4")).expect("one begins after the other");
        assert!(ahead.contains("pve4 starts first"), "{ahead}");
        let requested = Case { origin: case_in_phase(Phase::new_preparing(secs_after_noon(0))).origin, ..ninth() };
        assert_eq!(queue_wait_message(requested, &["pve3"], ALWAYS_PLANNED_CASES, Some("pve4")), None, "a person asks");
    }

    #[test]
    fn a_queued_case_is_not_read_until_it_moves_up() {
        let queued = Wait::Check(CheckWait::verdict(vec![Wait::Budget(BudgetWait::Queued { before: 8 })]));
        let cases = (1..=10).map(|n| alarm_case(n, &format!("pve{n}"), Some(queued.clone())));
        let mut state = StoredState { cases: cases.collect(), ..StoredState::default() };
        let read_nodes =
            |state: &StoredState| plan_reads(state).nodes.iter().map(ToString::to_string).collect::<Vec<_>>();
        assert_eq!(read_nodes(&state), (1..=8).map(|n| format!("pve{n}")).collect::<Vec<_>>());
        state.cases[8].wait = Some(Wait::Approval(ApprovalWait::ObserveOnly));
        assert_eq!(read_nodes(&state).len(), 9, "whoever was judged stays looked at");
        state.cases.remove(0);
        assert_eq!(read_nodes(&state).len(), 8, "and who moved up is looked at");
    }
}
