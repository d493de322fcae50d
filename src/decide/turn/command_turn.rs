//! The turn of a command that runs without the service. It uses the steps of [`crate::decide`], but only those that
//! the command asks for: no fault opens a case, and no rolling update, recovery or restore test begins or goes on.

use std::collections::BTreeSet;

use pitlane_model::attendance::WorkKey;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;

use super::cluster_turn::{ClusterTurn, DecidedTurn};
use super::stop_turn::{StopTurnScope, decide_stop_turn};
use crate::features::cluster_stop::plan_stop_reads;
use crate::gate::ClearedActions;
use crate::view::DecisionView;

/// How much a command lets its own loop do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandScope {
    /// Finds out what to show. The decision must be stored in a copy of the store only.
    Look,
    /// Answers requests. So a request is known before its case goes on, and a refused one changes nothing.
    Requests,
    /// Like `Node` from the turn that accepts a decision about the node's case, and like `Requests` until then. Only a
    /// decision that was requested at `since` or later counts.
    NodeOnceAccepted { node: NodeName, since: Time },
    /// Answers requests, and advances the case of this node.
    Node(NodeName),
    /// Answers requests, and advances the stop or the start of the whole cluster.
    ClusterStop,
}

impl CommandScope {
    /// Whether this scope waits for a decision, and one of `cases` has it.
    pub fn is_awaited_decision_in(&self, cases: &[Case]) -> bool {
        let Self::NodeOnceAccepted { node, since } = self else { return false };
        let is_decided = |case: &Case| case.last_decision.as_ref().is_some_and(|decision| decision.at >= *since);
        cases.iter().any(|case| &case.node == node && is_decided(case))
    }
}

/// Like [`crate::decide`], within `scope`.
pub fn decide_for_command(
    scope: &CommandScope,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> DecidedTurn {
    if let CommandScope::NodeOnceAccepted { node, .. } = scope {
        let advanced = decide_for_command(&CommandScope::Node(node.clone()), state, observed, rules);
        if scope.is_awaited_decision_in(&state.cases) || scope.is_awaited_decision_in(&advanced.decision.cases) {
            return advanced;
        }
        return decide_for_command(&CommandScope::Requests, state, observed, rules);
    }

    let mut view = DecisionView::new(state, observed, rules);
    if plan_stop_reads(state).is_some() {
        let scope = match scope {
            CommandScope::Look => StopTurnScope::Look,
            CommandScope::Requests | CommandScope::NodeOnceAccepted { .. } | CommandScope::Node(_) => {
                StopTurnScope::Requests
            }
            CommandScope::ClusterStop => StopTurnScope::Work,
        };
        return decide_stop_turn(scope, &view);
    }

    let is_in_scope =
        |case: &Case| matches!(scope, CommandScope::Node(node) if &case.node == node) && !case.needs_service();
    // A command that takes up a drain is itself the new yes, however late it comes, unless people have undone the drain.
    let is_drain = |case: &Case| {
        !case.belongs_to_round() && matches!(case.phase, Phase::Preparing { .. } | Phase::Draining { .. })
    };
    view.unattended_work = &view.unattended_work - &keys_of_cases(state, is_drain);

    let mut turn = ClusterTurn::from_view(&view).without_service();
    turn.withdraw_old_approvals(|case| is_in_scope(case) || is_drain(case));
    turn.attend_only_to(&keys_of_cases(state, is_in_scope));
    if *scope != CommandScope::Look {
        turn.apply_requests();
    }
    turn.advance_outages();
    turn.watch_moved_guests();
    // The other scopes must change nothing in the cluster, so their actions are dropped.
    if !matches!(scope, CommandScope::Node(_)) {
        turn.report_watched_guests();
        let decision = turn.into_decision().decision;
        return DecidedTurn { decision, actions: ClearedActions::default() };
    }
    turn.advance_cases(is_in_scope);
    turn.report_watched_guests();
    turn.into_decision()
}

fn keys_of_cases(state: &StoredState, is_chosen: impl Fn(&Case) -> bool) -> BTreeSet<WorkKey> {
    state.cases.iter().filter(|case| is_chosen(case)).map(|case| WorkKey::of_case(case.id)).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_model::attendance::Attendance;
    use pitlane_model::owed::Debt;

    use super::*;
    use crate::fixture::{draining_phase, empty_test_plan, observed_cluster, test_rules};

    #[test]
    fn a_late_command_takes_up_a_drain_unless_it_is_undone() {
        let seen = observed_cluster();
        let asks_again = |maintenance: Option<Debt>| {
            let phase = draining_phase(0, empty_test_plan());
            let mut case = Case { phase, ..Case::trial_of_manual_drain("pve2".into(), seen.at) };
            case.owed.maintenance = maintenance;
            let attendance = Attendance::of_restored_store([case.id].into_iter());
            let state = StoredState { cases: vec![case], attendance, ..StoredState::default() };

            let turn = decide_for_command(&CommandScope::Node("pve2".into()), &state, &seen, &test_rules());
            turn.decision.cases.iter().any(|case| case.has_old_approval)
        };

        let ended_by_hand =
            Debt { since: seen.at, reason: String::new(), alarm_at: seen.at, seen: true, unsure: false };
        assert!(!asks_again(None));
        assert!(asks_again(Some(ended_by_hand)));
    }
}
