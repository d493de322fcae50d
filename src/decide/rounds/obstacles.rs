//! What a round will have to wait for, as far as that is known when it is planned: open cases, and customers who must be asked.

use pitlane_model::case::{Case, Origin, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::plan::Plan;
use pitlane_model::round::Round;
use pitlane_model::time::to_the_second;
use pitlane_model::wait::Wait;
use pitlane_model::words::list;

use crate::customers;
use crate::requests::{MANUAL, new_case};
use crate::turn::Turn;
use crate::view::View;

/// Asks the customers' gate what it will ask of the node's case. Customers who cannot be listed count as concerned.
pub fn needs_announcement(plan: &Plan, view: &View) -> bool {
    let origin = Origin::Person { by: "".into(), reason: String::new(), yes: false };
    // No case has the number 0, so no letter is taken for this one's.
    let case = new_case(CaseId(0), &plan.node, MANUAL.into(), origin, Phase::preparing(view.now), view);
    customers::agree(&Turn::new(view, case), plan).is_err()
}

/// For the round's plan.
pub fn warnings(round: &Round, view: &View) -> Vec<String> {
    let at_work = || round.waiting().filter(|entry| entry.plan.as_ref().is_some_and(|plan| !plan.idle));
    let of_case = |case: &Case| {
        let (id, node) = (case.id, &case.node);
        let Some(date) = case.schedule.awaited() else {
            return Some(format!(
                "{node}: case {id} {}; the round waits until that case is closed",
                holds(case)
            ));
        };
        at_work().any(|entry| &entry.node == node).then(|| match case.wait {
            Some(Wait::DateMissed { .. }) => {
                format!(
                    "{node}: case {id} has missed its date; the round stops at this node until it is closed"
                )
            }
            _ => format!(
                "{node}: case {id} is planned for {}; the round stops at this node until that work is over. \
                 Name the other nodes first in order, or write except: [{node}]",
                to_the_second(date.begins)
            ),
        })
    };
    let unannounced =
        at_work().filter(|entry| entry.plan.as_ref().is_some_and(|plan| plan.needs_announcement));
    let unannounced = unannounced.map(|entry| {
        let node = &entry.node;
        format!(
            "{node}: customers have to be told, so the round stops at this node until its case has a date; \
             when the round is there: pitlane drain {node} --at TIME"
        )
    });
    view.state.cases.iter().filter_map(of_case).chain(unannounced).collect()
}

fn holds(case: &Case) -> String {
    let flags = [(case.owed.noout.is_some(), "noout"), (case.owed.maintenance.is_some(), "HA maintenance")];
    let held: Vec<&str> = flags.into_iter().filter(|(held, _)| *held).map(|(_, flag)| flag).collect();
    if held.is_empty() { "is open".to_owned() } else { format!("holds {}", list(held)) }
}
