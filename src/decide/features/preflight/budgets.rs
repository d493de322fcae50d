//! Checks the budgets against the nodes that are observed to be out, for any reason. Budgets only prevent starts, never
//! the return of a node.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{AlarmWait, AlarmingNodes, BudgetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::case_history::count_recent_alarm_drains;
use crate::rules::nodes_out::{nodes_out_wait, other_nodes_out};
use crate::rules::shared_budgets::exhausted_budgets;
use crate::view::{ConversionResult, DecisionView};

const DAY: Duration = Duration::from_secs(24 * 3600);

pub(super) fn check_budgets(context: &CheckContext) -> VerdictCheck {
    context.finish_check(
        CheckName::Budgets,
        &context.view.seen.pve.first,
        evaluate_budgets(context.node, context.case, context.view),
    )
}

/// The budgets that keep this case from starting.
///
/// # Errors
/// The facts needed are not observed.
pub(crate) fn blocking_budgets(case: &Case, view: &DecisionView) -> Result<Vec<Wait>, Wait> {
    Ok(evaluate_budgets(&case.node, Some(case), view)?.reasons)
}

fn evaluate_budgets(node: &NodeName, case: Option<&Case>, view: &DecisionView) -> Result<CheckResult, Wait> {
    let budgets = &view.rules.budgets;
    let out = other_nodes_out(node, view)?;
    let today = count_drains_in_last_day(case, view);
    let alarming = view.nodes_with_serious_faults()?;
    let mut result = CheckResult::new(format!(
        "{} out, {} for alerts in 24 hours, {} with alerts",
        format_count(out.len(), "node"),
        format_count(today as usize, "drain"),
        format_count(alarming.len(), "node")
    ));

    if u32::try_from(out.len()).or_fallback(u32::MAX) >= budgets.nodes_out_max {
        result.add_blocker(nodes_out_wait(out.iter().cloned().collect(), budgets.nodes_out_max, view));
    }
    // Only one node of a failure domain may be out.
    if let Some(domain) = budgets.domains.get(node)
        && let Some(same) = out.iter().find(|other| budgets.domains.get(*other) == Some(domain))
    {
        result.add_blocker(BudgetWait::DomainOut { domain: domain.clone(), out: same.clone() });
    }
    for full in exhausted_budgets(node, &out, view)? {
        result.add_blocker(full);
    }

    let case = case.filter(|case| case.in_place.is_none());
    if today >= budgets.drains_per_day_max && case.is_some_and(Case::counts_against_daily_limit) {
        result.add_blocker(BudgetWait::DailyDrainLimit { count: today, max: budgets.drains_per_day_max });
    }
    if let (Some(count), Some(bound)) = (count_recent_alarm_drains(case, view), &budgets.attempts_per_node)
        && count >= bound.max
    {
        let node = node.clone();
        let max = bound.max;
        let within = bound.within;
        result.add_blocker(BudgetWait::NodeDrainLimit { node, count, max, within });
    }

    if u32::try_from(alarming.len()).or_fallback(u32::MAX) > budgets.nodes_alarming_max {
        result.add_blocker(AlarmWait::TooManyAlarms {
            nodes: AlarmingNodes::new(alarming),
            max: budgets.nodes_alarming_max,
        });
    }

    Ok(result)
}

fn count_drains_in_last_day(case: Option<&Case>, view: &DecisionView) -> u32 {
    let recent = |at: Time| age_at(view.now, at) < DAY;
    let closed = view.state.past.iter().filter_map(|past| past.drained_at).filter(|at| recent(*at)).count();
    let open = view
        .active_cases
        .iter()
        .filter(|c| {
            Some(c.id) != case.map(|c| c.id)
                && c.is_holding_node()
                && c.in_place.is_none()
                && c.counts_against_daily_limit()
        })
        .count();
    u32::try_from(closed + open).or_fallback(u32::MAX)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;
    use pitlane_model::state::{ClosedCase, StoredState};

    use super::*;
    use crate::fixture::{NOW, observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn a_day_is_over_after_24_hours() {
        let rules = test_rules();
        let seen = observed_cluster();
        let day = DAY.as_secs();
        let drained = |ago: u64| ClosedCase {
            case: CaseId(1),
            node: "pve3".into(),
            faults: Default::default(),
            closed_at: secs_after_noon(NOW),
            drained_at: Some(secs_after_noon(NOW - ago)),
            out_since: None,
            called_off: false,
        };
        let today = |ago: &[u64]| {
            let state = StoredState { past: ago.iter().map(|ago| drained(*ago)).collect(), ..StoredState::default() };
            count_drains_in_last_day(None, &DecisionView::new(&state, &seen, &rules))
        };
        assert_eq!((today(&[day + 1, day, day - 1, 0]), today(&[day])), (2, 0));
    }
}
