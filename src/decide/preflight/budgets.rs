//! How much is out already, for any reason? Counted on what is seen. Budgets stop starting, never giving back.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::time::{Time, age};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};
use crate::out::others_out;
use crate::view::View;
use crate::{memory, shared};

const DAY: Duration = Duration::from_secs(24 * 3600);

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Budgets, &q.view.seen.pve.first, find(q.node, q.case, q.view))
}

/// Budgets that keep this case from beginning.
///
/// # Errors
/// It cannot be seen.
pub fn holding(case: &Case, view: &View) -> Result<Vec<Wait>, Wait> {
    Ok(find(&case.node, Some(case), view)?.reasons)
}

fn find(node: &NodeName, case: Option<&Case>, view: &View) -> Result<CheckResult, Wait> {
    let budgets = &view.rules.budgets;
    let out = others_out(node, view)?;
    let today = drains_today(case, view);
    let alarming = alarming(view)?;
    let mut result = CheckResult::new(format!(
        "{} out, {} in 24 hours, {} alarming",
        count(out.len(), "node"),
        count(today as usize, "drain"),
        count(alarming.len(), "node")
    ));
    if u32::try_from(out.len()).unwrap_or(u32::MAX) >= budgets.nodes_out_max {
        result.block(Wait::NodesOut { out: out.iter().cloned().collect(), max: budgets.nodes_out_max });
    }
    if let Some(domain) = budgets.domains.get(node)
        && let Some(same) = out.iter().find(|other| budgets.domains.get(*other) == Some(domain))
    {
        result.block(Wait::DomainOut { domain: domain.clone(), out: same.clone() });
    }
    for full in shared::full(node, &out, view)? {
        result.block(full);
    }
    // A round has its own approval for all its drains.
    if today >= budgets.drains_per_day_max && case.is_none_or(|case| case.work.is_none()) {
        result.block(Wait::DrainsToday { count: today, max: budgets.drains_per_day_max });
    }
    if let (Some(count), Some(bound)) = (memory::attempts(case, view), &budgets.attempts_per_node)
        && count >= bound.max
    {
        let (node, max, within) = (node.clone(), bound.max, bound.within);
        result.block(Wait::AttemptsSpent { node, count, max, within });
    }
    if u32::try_from(alarming.len()).unwrap_or(u32::MAX) > budgets.nodes_alarming_max {
        result.block(Wait::ManyAlarm { nodes: alarming, max: budgets.nodes_alarming_max });
    }
    Ok(result)
}

fn drains_today(case: Option<&Case>, view: &View) -> u32 {
    let recent = |at: Time| age(view.now, at) < DAY;
    let closed = view.state.past.iter().filter_map(|past| past.drained_at).filter(|at| recent(*at)).count();
    let open = view
        .state
        .cases
        .iter()
        .filter(|c| {
            Some(c.id) != case.map(|c| c.id) && c.holds_the_node() && c.in_place.is_none() && c.work.is_none()
        })
        .count();
    u32::try_from(closed + open).unwrap_or(u32::MAX)
}

fn alarming(view: &View) -> Result<BTreeSet<NodeName>, Wait> {
    Ok(view.faults()?.iter().filter(|fault| fault.fires()).map(|fault| fault.key.node.clone()).collect())
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;
    use pitlane_model::state::{ClosedCase, State};

    use super::*;
    use crate::fixture::{NOW, at, rules, world};

    #[test]
    fn a_day_is_over_after_24_hours() {
        let (rules, seen) = (rules(), world());
        let day = DAY.as_secs();
        let drained = |ago: u64| ClosedCase {
            case: CaseId(1),
            node: "pve3".into(),
            faults: Default::default(),
            closed_at: at(NOW),
            drained_at: Some(at(NOW - ago)),
            called_off: false,
        };
        let today = |ago: &[u64]| {
            let state = State { past: ago.iter().map(|ago| drained(*ago)).collect(), ..State::default() };
            drains_today(None, &View::new(&state, &seen, &rules))
        };
        assert_eq!((today(&[day + 1, day, day - 1, 0]), today(&[day])), (2, 0));
    }
}
