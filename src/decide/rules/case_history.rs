//! Looks at a machine's earlier cases: whether a part fails again after a repair, and how often a node was drained for
//! an alarm.
//!
//! If a part fails again, the work order asks for a replacement. If a node was drained too often, a person is called
//! in. This module opens no case and never affects returning a node to service.

use std::time::Duration;

use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::fault::FaultKey;
use pitlane_model::fault::recurring::RecurringFault;
use pitlane_model::ids::CaseId;
use pitlane_model::state::ArchivedCase;
use pitlane_model::time::age_at;

use crate::view::{ConversionResult, DecisionView, Reading, is_same_fault};

/// The case's faults that an earlier case already repaired. Only repairs within the period `memory.within` of the
/// fault's policy count.
pub(crate) fn recurring_faults(case: &Case, view: &DecisionView) -> Vec<RecurringFault> {
    let one = |fault: &FaultKey| {
        let memory = &view.fault_policy(case, fault).for_display()?.memory;
        let is_recent_repair = |earlier: &&ArchivedCase| {
            earlier.was_repair_verified
                && earlier.faults.iter().any(|repaired| is_same_fault(repaired, fault))
                && is_within_window(view, earlier.closed_at, memory.within.0)
        };

        let cases: Vec<CaseId> =
            view.state.earlier.iter().filter(|e| e.case != case.id).filter(is_recent_repair).map(|e| e.case).collect();
        let times = u32::try_from(cases.len()).or_fallback(u32::MAX).saturating_add(1);
        let needs_replacement = times >= memory.returns;
        (times > 1).then(|| RecurringFault {
            fault: fault.clone(),
            times,
            within: memory.within,
            cases,
            needs_replacement,
        })
    };
    case.faults.iter().filter_map(one).collect()
}

/// How often the case's node was drained for an alarm within the period of the budget `attempts_per_node`. `None` if
/// that budget is not configured or a person requested the case.
pub(crate) fn count_recent_alarm_drains(case: Option<&Case>, view: &DecisionView) -> Option<u32> {
    let bound = view.rules.budgets.attempts_per_node.as_ref()?;
    let case = case.filter(|case| matches!(case.origin, CaseOrigin::Alarm { .. }))?;
    let counts = |earlier: &&ArchivedCase| {
        earlier.by_alarm
            && earlier.node == case.node
            && earlier.drained_at.is_some_and(|at| is_within_window(view, at, bound.within.0))
    };
    Some(u32::try_from(view.state.earlier.iter().filter(counts).count()).or_fallback(u32::MAX))
}

fn is_within_window(view: &DecisionView, at: pitlane_model::time::Time, window: Duration) -> bool {
    age_at(view.now, at) <= window
}
