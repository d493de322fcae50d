//! Sets a downtime in other monitoring systems while a node is drained and worked on.
//!
//! A downtime also hides the recovery that the health checks wait for. So it ends as soon as the work is reported as
//! done, the case is aborted or the node fails. Nothing waits for it, and safety never depends on it.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::notice::{Notice, NoticeDowntime, NoticeId, NoticeUrgency};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, time_after};
use pitlane_model::webhook::HOST_LABEL;

use crate::features::case_context::CaseContext;
use crate::rules::time_box::compute_time_box;
use crate::view::{DecisionView, Reading};

/// A downtime ends by itself at the case's time limit, but not sooner than this: work that is reopened near the limit
/// needs one too.
const DOWNTIME_MIN: Duration = Duration::from_secs(3600);

/// The stored ids of earlier notices say whether a downtime is set, so a repeated turn adds nothing.
pub(crate) fn add_downtime_notice(context: &CaseContext, decision: &mut TurnDecision) {
    let case = &context.case;
    let view = context.view;
    if view.rules.notify.downtimes.is_empty() {
        return;
    }

    let start_id = |number: usize| NoticeId(format!("downtime/case-{}/{number}", case.id));
    let end_id = |number: usize| NoticeId(format!("{}/end", start_id(number)));
    // A case may have several downtimes. The current one is the first that has not been ended.
    let mut number = 1;
    while view.state.issued_notices.contains(&end_id(number)) {
        number += 1;
    }
    let is_set = view.state.issued_notices.contains(&start_id(number));

    let (id, ends, title) = match (is_set, needs_downtime(case)) {
        (false, true) if context.ensure_not_observe_only().is_ok() => {
            (start_id(number), Vec::new(), "is under maintenance")
        }
        (true, false) => (end_id(number), vec![start_id(number)], "is monitored again"),
        _ => return,
    };

    let until = find_time_limit(case, view).unwrap_or(view.now).max(time_after(view.now, DOWNTIME_MIN));
    let title = format!("{} {title} (case {})", case.node, case.id);
    decision.notices.push(Notice {
        id,
        at: view.now,
        urgency: NoticeUrgency::Tell,
        body: title.clone(),
        title,
        node: Some(case.node.clone()),
        case: Some(case.id),
        to: view.rules.notify.downtimes.iter().cloned().collect(),
        ends,
        links_to: None,
        downtime: Some(NoticeDowntime { hosts: list_host_names(case, view), until }),
    });
}

/// A case has a time box only from its first change to the cluster, which may come after the drain's first turn.
fn find_time_limit(case: &Case, view: &DecisionView) -> Option<Time> {
    let known = compute_time_box(case, view).map(|time_box| time_box.ends).or(case.schedule.date.map(|date| date.ends));
    known.or_else(|| Some(time_after(view.now, view.case_policy(case).for_display()?.respond.time_box.0)))
}

/// A node that keeps its guests during a disk repair gets no downtime, and neither does one that died: their alerts are
/// real.
fn needs_downtime(case: &Case) -> bool {
    match &case.phase {
        Phase::Draining { clearance, .. } => clearance.plan().in_place.is_empty(),
        Phase::HandedOver { handover: Handover::Drained { .. }, claim: None, cancelled: None, .. } => true,
        _ => false,
    }
}

/// The names under which a monitoring system may know the node and its BMC.
fn list_host_names(case: &Case, view: &DecisionView) -> BTreeSet<String> {
    let mapping = &view.rules.mapping;
    let mut names = BTreeSet::from([case.node.to_string()]);
    names.extend(mapping.site.domains.iter().map(|domain| format!("{}.{domain}", case.node)));
    let aliases =
        mapping.map.iter().chain(mapping.bmc_hosts.iter().filter(|(name, _)| !mapping.map.contains_key(*name)));
    names.extend(aliases.filter(|(_, node)| **node == case.node).map(|(name, _)| name.clone()));
    let faults = view.derived.faults.iter().chain(&view.derived.repaired).filter(|fault| fault.key.node == case.node);
    for episode in faults.flat_map(|fault| &fault.episodes) {
        if AlertOrigin::of_labels(&episode.labels) == AlertOrigin::Webhook {
            names.extend(episode.labels.get(HOST_LABEL).or(episode.labels.get("instance")).map(str::to_owned));
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::CaseEnding;
    use pitlane_model::rules::{AutomationMode, Rules};
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{
        case_in_phase, draining_phase, empty_test_plan, observed_cluster, secs_after_noon, test_rules,
    };

    /// Runs one turn in each phase, and returns the id of the notice that each adds.
    fn notice_ids_in_phases(mut rules: Rules, phases: Vec<Phase>) -> Vec<String> {
        rules.notify.downtimes = ["zabbix".into()].into();
        let mut state = StoredState::default();
        let seen = observed_cluster();
        let mut ids = Vec::new();
        for phase in phases {
            let view = DecisionView::new(&state, &seen, &rules);
            let mut decision = TurnDecision::default();
            add_downtime_notice(&CaseContext::new(&view, case_in_phase(phase)), &mut decision);
            ids.push(decision.notices.iter().map(|notice| notice.id.0.replace("downtime/case-1/", "")).collect());
            state.issued_notices.extend(decision.notices.into_iter().map(|notice| notice.id));
        }
        ids
    }

    #[test]
    fn a_downtime_is_set_once_and_ends_when_the_case_is_aborted_or_the_node_fails() {
        let since = secs_after_noon(0);
        let draining = || draining_phase(0, empty_test_plan());
        let why = CaseEnding::Aborted { by: "alice".into(), reason: String::new() };
        let aborted = Phase::GivingBack { since, why, clean_since: None, handover: None, return_moves: Vec::new() };
        let failed = || Phase::Stranded { since, cancelled: None };
        let phases = vec![Phase::Confirming { since }, draining(), draining(), failed(), failed(), draining(), aborted];
        assert_eq!(notice_ids_in_phases(test_rules(), phases), ["", "1", "", "1/end", "", "2", "2/end"]);
        assert_eq!(
            notice_ids_in_phases(Rules { mode: AutomationMode::Observe, ..test_rules() }, vec![draining()]),
            [""]
        );
    }
}
