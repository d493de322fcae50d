//! Hands a wait to an operator when it was expected to end by itself and does not. New kinds of wait are covered
//! without being listed here.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AlarmWait, ApprovalWait, CheckWait, RepairWait, Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::view::{DecisionView, Reading, is_clock_trusted};

/// Under a shorter time limit, ordinary migrations would count as stalled.
const MIN_PHASE_LIMIT: Duration = Duration::from_secs(3600);

/// Stores the wait of the case's phase, or one that calls an operator if the case has stalled.
pub(crate) fn set_or_escalate_wait(context: &mut CaseContext, wait: Wait) {
    let wait = omit_reads_that_never_come(wait, context.case.wait.as_ref());
    if has_owner_or_known_end(&wait) || !is_phase_overdue(&context.case, context.view) {
        context.set_wait(wait);
        return;
    }
    let advice =
        if wait.is_open_ended() { format!("; {}", wait.remedy_for_case(context.case.id)) } else { String::new() };
    let stalled = Wait::Work(WorkWait::WorkHangs { node: context.case.node.clone(), at: format!("{wait}{advice}") });
    context.set_wait(stalled.clone());
    // The stall is journaled once, but its cause may change.
    context.case.wait = Some(stalled);
}

/// These waits say who has to act, or when they end.
fn has_owner_or_known_end(wait: &Wait) -> bool {
    wait.needs_operator_action()
        || matches!(
            wait,
            Wait::Approval(ApprovalWait::ObserveOnly)
                | Wait::Alarm(AlarmWait::SecondFailure { .. })
                | Wait::Repair(RepairWait::Soaking { .. })
        )
}

/// Whether one phase of pitlane's own work has taken longer than the whole maintenance may.
fn is_phase_overdue(case: &Case, view: &DecisionView) -> bool {
    if !matches!(case.phase, Phase::Draining { .. } | Phase::Proving { .. } | Phase::GivingBack { .. }) {
        return false;
    }
    // A running soak has an end, even while a reading is missing.
    if matches!(case.phase, Phase::Proving { soaking_since: Some(_), .. }) {
        return false;
    }
    let policy = view.case_policy(case).if_known("the shortest limit applies");
    let usual = policy.map_or(Duration::ZERO, |policy| policy.respond.time_box.0 + case.soak_period(policy).0);
    let announced = case.schedule.date.map_or(Duration::ZERO, |date| age_at(date.ends, date.begins));
    age_at(view.now, case.phase.since()) > usual.max(announced).max(MIN_PHASE_LIMIT) && is_clock_trusted(view)
}

/// Failed checks call nobody while one of them awaits a read. Some reads are never made, such as those of an offline
/// node. If another turn has changed nothing, a reason that needs an operator is therefore shown without them.
fn omit_reads_that_never_come(wait: Wait, previous: Option<&Wait>) -> Wait {
    if !wait.needs_detailed_read() {
        return wait;
    }
    let Some(previous) = previous else { return wait };
    let Some(shortened) = operator_wait_without_reads(&wait) else { return wait };

    // The previous turn has stored either form of the same wait.
    let previous_key = previous.deduplication_key();
    let is_unchanged = previous_key == wait.deduplication_key() || previous_key == shortened.deduplication_key();
    if is_unchanged { shortened } else { wait }
}

/// The failed checks without those that only await a read; `None` unless one of the others needs an operator.
fn operator_wait_without_reads(wait: &Wait) -> Option<Wait> {
    let mut shortened = wait.clone();
    let Wait::Check(
        CheckWait::Verdict { reasons, .. }
        | CheckWait::NotInPlaceNow { reasons }
        | CheckWait::UpdateInPlaceBlocked { reasons },
    ) = &mut shortened
    else {
        return None;
    };

    reasons.retain(|reason| !reason.needs_detailed_read());
    let needs_operator = reasons.iter().any(Wait::needs_operator_action);
    needs_operator.then_some(shortened)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::state::StoredState;
    use pitlane_model::time::time_before;
    use pitlane_model::wait::DrainWait;

    use super::*;
    use crate::fixture::{case_in_phase, draining_phase, empty_test_plan, observed_cluster, test_rules};

    #[test]
    fn a_wait_that_should_end_by_itself_needs_a_person_once_its_phase_is_overdue() {
        let state = StoredState::default();
        let observed = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &observed, &rules);
        let moving = Wait::Drain(DrainWait::GuestMoving { guest: GuestId(7) });
        let observing = Wait::Approval(ApprovalWait::ObserveOnly);
        for (wait, hours, needs_person) in [(&moving, 1, false), (&moving, 48, true), (&observing, 48, false)] {
            let mut phase = draining_phase(0, empty_test_plan());
            if let Phase::Draining { since, .. } = &mut phase {
                *since = time_before(view.now, Duration::from_secs(hours * 3600));
            }
            let mut context = CaseContext::new(&view, case_in_phase(phase));
            set_or_escalate_wait(&mut context, wait.clone());
            assert_eq!(context.case.needs_a_person(), needs_person, "{wait} for {hours} hours");
        }
    }
}
