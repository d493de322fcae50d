//! A round and the planned maintenance of its nodes. The other nodes go first. A node with planned maintenance is
//! updated before its date if there is time, and otherwise afterwards.

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::rounds::{NodeSlot, Round, RoundNode, RoundPlan};
use pitlane_model::time::{Time, format_timestamp};
use pitlane_model::wait::{ApprovalWait, CustomerWait, RoundWait, Wait};

use super::round_turn::RoundContext;
use super::warnings::RoundWarning;
use crate::features::case_context::CaseContext;
use crate::features::cases::escalate_faults_and_ensure_date_holds;
use crate::rules::consent::UpdateWarning;
use crate::rules::planned_work::time_until_scheduled_date;
use crate::view::{DecisionView, Reading};

/// Puts the node that can begin first at the head of the remaining nodes.
pub(super) fn choose_next_node(context: &mut RoundContext, cases: &[CaseContext]) {
    let view = context.view;
    let calendar = view
        .rules
        .rounds
        .calendar_for(&context.round.file)
        .if_known("a round without its calendar does not begin")
        .flatten();
    context.round.go_around_planned_work(calendar, cases.iter().map(|case| &case.case), view.now);
}

/// Checks that the node, which has work to do, has no case that must come before its update.
pub(super) fn ensure_own_maintenance_leaves_time(
    context: &mut RoundContext,
    node: &NodeName,
    cases: &[CaseContext],
) -> Result<(), Wait> {
    let Some(case) = find_case_in_the_way(context, node, cases) else { return Ok(()) };
    // New packages may have appeared since the plan. The round goes only around nodes that are known to have work.
    if let Some(plan) = context.round.node_mut(node).and_then(|entry| entry.plan.as_mut()) {
        plan.idle = false;
    }
    let id = case.id;
    let node = node.clone();
    Err(match case.schedule.pending_date().filter(|date| date.begins > context.view.now) {
        Some(date) => Wait::Round(RoundWait::PlannedWorkFirst {
            round: context.round_name(),
            case: id,
            node,
            begins: date.begins,
        }),
        None => RoundWait::OtherCaseFirst { case: id, node }.into(),
    })
}

/// The node's other case, if the round may not overtake it.
pub(super) fn find_case_in_the_way<'c>(
    context: &RoundContext,
    node: &NodeName,
    cases: &'c [CaseContext],
) -> Option<&'c Case> {
    let entry = context.round.nodes.iter().find(|entry| &entry.node == node)?;
    let mut others =
        cases.iter().map(|other| &other.case).filter(|case| &case.node == node && !case.belongs_to_round());
    others.find(|case| !context.round.may_overtake_case(entry, case, context.view.now))
}

/// If a newer case is working on this case's node, returns what this case waits for meanwhile. It must not be
/// planned again then: the empty node would void its approval, and tell customers that they are not affected.
pub(crate) fn wait_if_overtaken(context: &mut CaseContext) -> Option<Wait> {
    let view = context.view;
    let case = &context.case;
    if !matches!(case.phase, Phase::Preparing { .. }) {
        return None;
    }

    let mut others = view.active_cases.iter();
    let newer = others.find(|other| other.node == case.node && other.id > case.id && other.is_working_on_node())?;
    let wait = wait_behind_newer_case(case, newer, view);

    // A date can be missed meanwhile, which matters more than the other case.
    if let Err(missed_date) = escalate_faults_and_ensure_date_holds(context) {
        return Some(missed_date);
    }
    Some(wait)
}

/// Before its date, the other case delays nothing, so the case waits for its approval or its date as usual.
fn wait_behind_newer_case(case: &Case, newer: &Case, view: &DecisionView) -> Wait {
    let is_due = time_until_scheduled_date(case, view.now).is_zero();
    let date = match case.schedule.pending_date() {
        Some(date) if !is_due => date,
        _ => return Wait::Round(RoundWait::OtherCaseFirst { case: newer.id, node: newer.node.clone() }),
    };

    match &case.wait {
        Some(wait @ Wait::Approval(ApprovalWait::Approval { .. } | ApprovalWait::SecondPerson { .. })) => wait.clone(),
        _ => CustomerWait::Scheduled { begins: date.begins }.into(),
    }
}

/// Says in the plan how the round goes around each node's planned maintenance. `one_way_guests` names the kinds of
/// guest that cannot move from an updated node to another one.
pub(super) fn add_planned_work_warnings(
    plan: &mut RoundPlan,
    round: &Round,
    one_way_guests: Option<&str>,
    view: &DecisionView,
) {
    let calendar = view.rules.rounds.calendar_for(&round.file).for_display().flatten();
    let timeline = round.expected_timeline(calendar, &view.state.cases, view.now).unwrap_or_default();
    let round_begins = round.earliest_start(view.now);

    for case in view.state.cases.iter().filter(|case| !case.belongs_to_round()) {
        let id = case.id;
        let node = &case.node;
        let Some(date) = case.schedule.pending_date() else { continue };
        let is_over_before_round = date.ends <= round_begins && !case.has_missed_date();
        if is_over_before_round {
            continue;
        }
        let Some(entry) = find_remaining_node_with_work(round, node) else { continue };

        let update_begins = timeline.iter().find(|slot| &slot.node == node).map_or(round_begins, |slot| slot.begins);
        let is_updated_first = round.may_overtake_case(entry, case, update_begins);
        let planned = format_timestamp(date.begins);
        let text = match (case.has_missed_date(), is_updated_first) {
            (true, true) => "has missed its date; the node is updated all the same".to_owned(),
            (true, false) => "has missed its date; the node is not updated until that case is closed".to_owned(),
            (false, true) => format!("is planned for {planned}; the node is updated before that date"),
            (false, false) => format!(
                "is planned for {planned}; the node is updated after that maintenance{}. To end sooner, move the \
                 date, or write except: [{node}]",
                describe_order_of_other_nodes(node, update_begins, &timeline)
            ),
        };
        RoundWarning::new(UpdateWarning::WillWait, format!("{node}: case {id} {text}")).add_to_plan(plan);

        let may_begin_before_date = timeline.first().is_none_or(|slot| slot.begins < date.begins);
        if let Some(guests) = one_way_guests
            && may_begin_before_date
            && !is_updated_first
        {
            let text = format!(
                "{node}: {guests} that leave it for case {id} cannot return from the newer Proxmox; update \
                 the cluster after that maintenance, or move them back later"
            );
            RoundWarning::new(UpdateWarning::OneWayGuestsOfPlannedWork, text).add_to_plan(plan);
        }
    }
}

fn find_remaining_node_with_work<'r>(round: &'r Round, node: &NodeName) -> Option<&'r RoundNode> {
    round.remaining_nodes().find(|entry| &entry.node == node && entry.plan.as_ref().is_some_and(|plan| !plan.idle))
}

/// Ends the sentence about a node that is updated after its maintenance.
fn describe_order_of_other_nodes(node: &NodeName, update_begins: Time, timeline: &[NodeSlot]) -> &'static str {
    if timeline.is_empty() {
        return "";
    }
    let is_last = timeline.iter().all(|slot| &slot.node == node || slot.begins < update_begins);
    if is_last { ", and the other nodes go first" } else { ", and so are the nodes that follow it" }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;
    use pitlane_model::turn_snapshot::TurnSnapshot;

    use super::*;
    use crate::fixture::{case_in_phase, secs_after_noon};

    #[test]
    fn a_node_with_two_cases_is_shown_with_the_one_that_holds_it() {
        let since = secs_after_noon(0);
        for (holder, other) in [(2, 1), (1, 2)] {
            let holds = Case { id: CaseId(holder), ..case_in_phase(Phase::Stranded { since, cancelled: None }) };
            let waits = Case { id: CaseId(other), ..case_in_phase(Phase::new_preparing(since)) };
            let situations = TurnSnapshot::before_first_turn().node_situations_with_cases(&[waits, holds]);
            assert_eq!(Vec::from_iter(situations.iter().map(|node| node.case)), [Some(CaseId(holder))]);
        }
    }
}
