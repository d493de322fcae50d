//! The revisions that the status lists, so that a program can tie its decision to what it has read.

use std::collections::BTreeMap;

use crate::case::Case;
use crate::case::schedule::find_requested_case;
use crate::ids::NodeName;
use crate::pause::OperatorPause;
use crate::recovery::Outage;
use crate::revision::Revision;
use crate::state::StoredState;

/// The keys are part of the API: `pause`, `node/NAME` for a drain, `case/NUMBER`, and so on.
pub fn list_revisions(state: &StoredState, members: &[NodeName]) -> BTreeMap<String, Revision> {
    let mut subjects = vec![("pause".to_owned(), OperatorPause::facts_of(state.paused.as_ref()))];
    for node in members {
        let case = find_requested_case(&state.cases, node);
        subjects.push((format!("node/{node}"), Case::facts_of_node(node, case)));
    }
    for case in &state.cases {
        subjects.push((format!("case/{}", case.id), case.facts().with_objections(case.id, &state.answers)));
    }
    for node in members.iter().chain(state.outages.iter().map(|outage| &outage.node)) {
        subjects.push((format!("recovery/{node}"), Outage::all_facts_of_node(node, &state.outages)));
    }
    for round in state.unfinished_rounds() {
        let facts = match round.announcement_number() {
            Some(number) => round.facts().with_objections(number, &state.answers),
            None => round.facts(),
        };
        subjects.push((format!("update/{}", round.name()), facts));
    }
    for name in state.schedules.saved.keys() {
        subjects.push((format!("schedule/{name}"), state.schedules.facts_of_schedule(name)));
    }
    subjects.into_iter().map(|(key, facts)| (key, facts.revision())).collect()
}
