//! What is remembered of a machine's earlier cases: a part that fails again after it was served, and how often a node was
//! taken out for an alarm.
//!
//! It makes the work order ask for another part and, where a node was tried often enough, for a person. It opens nothing,
//! and it never has a say in giving back.

use std::time::Duration;

use pitlane_model::case::{Case, Origin};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::CaseId;
use pitlane_model::returned::Returned;
use pitlane_model::state::ArchivedCase;
use pitlane_model::time::age;

use super::view::View;

/// Each fault of the case that an earlier case of the window served.
pub fn returned(case: &Case, view: &View) -> Vec<Returned> {
    let one = |fault: &FaultKey| {
        let memory = &view.policy_of(case, fault).ok()?.memory;
        let served = |earlier: &&ArchivedCase| {
            earlier.served
                && earlier.faults.contains(fault)
                && recent(view, earlier.closed_at, memory.within.0)
        };
        let cases: Vec<CaseId> =
            view.state.earlier.iter().filter(|e| e.case != case.id).filter(served).map(|e| e.case).collect();
        let times = u32::try_from(cases.len()).unwrap_or(u32::MAX).saturating_add(1);
        let enough = times >= memory.returns;
        (times > 1).then(|| Returned { fault: fault.clone(), times, within: memory.within, cases, enough })
    };
    case.faults.iter().filter_map(one).collect()
}

/// How often an alarm took the case's node out within the window; `None`: that is not bounded, or a person asked.
pub fn attempts(case: Option<&Case>, view: &View) -> Option<u32> {
    let bound = view.rules.budgets.attempts_per_node.as_ref()?;
    let case = case.filter(|case| matches!(case.origin, Origin::Alarm { .. }))?;
    let counts = |earlier: &&ArchivedCase| {
        earlier.by_alarm
            && earlier.node == case.node
            && earlier.drained_at.is_some_and(|at| recent(view, at, bound.within.0))
    };
    Some(u32::try_from(view.state.earlier.iter().filter(counts).count()).unwrap_or(u32::MAX))
}

fn recent(view: &View, at: pitlane_model::time::Time, within: Duration) -> bool {
    age(view.now, at) <= within
}
