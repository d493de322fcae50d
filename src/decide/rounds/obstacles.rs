//! What a round will have to wait for, as far as it is known at planning time: open cases, and customers who must be
//! asked.

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::plan::Plan;
use pitlane_model::rounds::Round;
use pitlane_model::text::words::format_list;

use crate::customers;
use crate::requests::{MANUAL_POLICY, new_case};
use crate::turn::CaseContext;
use crate::view::DecisionView;

/// Whether customers must be told before this plan starts. It runs the same check that the node's case will face. If
/// the customers cannot be listed, they count as affected.
pub(crate) fn needs_announcement(plan: &Plan, view: &DecisionView) -> bool {
    let origin = CaseOrigin::Person { by: "".into(), reason: String::new(), yes: false };
    // No real case has the number 0, so no existing letter is mistaken for one of this case.
    let case = new_case(CaseId(0), &plan.node, MANUAL_POLICY.into(), origin, Phase::new_preparing(view.now), view);
    customers::check_customer_consent(&CaseContext::new(view, case), plan).is_err()
}

/// Returns the warnings for the round's plan.
pub(crate) fn obstacle_warnings(round: &Round, view: &DecisionView) -> Vec<String> {
    let at_work = || round.remaining_nodes().filter(|entry| entry.plan.as_ref().is_some_and(|plan| !plan.idle));
    let of_case = |case: &Case| {
        let (id, node) = (case.id, &case.node);
        let is_in_the_way = case.schedule.pending_date().is_none() && round.earliest_start(view.now) == view.now;
        is_in_the_way.then(|| {
            format!(
                "{node}: case {id} {}; the rolling update waits until that case is closed",
                describe_held_flags(case)
            )
        })
    };
    let unannounced = at_work().filter(|entry| entry.plan.as_ref().is_some_and(|plan| plan.needs_announcement));
    let unannounced = unannounced.map(|entry| {
        let node = &entry.node;
        format!(
            "{node}: customers have to be told of the update, which gets a case and a date of its own, apart from any \
             other planned work; the rolling update stops at this node until you set that date; \
             when the rolling update reaches it: pitlane drain {node} --at TIME"
        )
    });
    view.state.cases.iter().filter_map(of_case).chain(unannounced).collect()
}

fn describe_held_flags(case: &Case) -> String {
    let flags = [(case.owed.noout.is_some(), "noout"), (case.owed.maintenance.is_some(), "HA maintenance")];
    let held: Vec<&str> = flags.into_iter().filter(|(held, _)| *held).map(|(_, flag)| flag).collect();
    if held.is_empty() { "is open".to_owned() } else { format!("holds {}", format_list(held)) }
}
