//! The notice that a node or a part is handed over. It names the ticket, so it waits briefly for the ticket system.

use std::time::Duration;

use pitlane_model::case::{Case, Handover, Phase, Worker};
use pitlane_model::journal::{JournalEvent, RepairEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::owed::undo_commands::{commands_to_undo, describe_undo_without_own_node};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;

use super::facts::name_faulty_part;
use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, format_line, notice_text};
use crate::rules::time_box::describe_work_deadline;

/// How long the notice waits for a ticket system that has neither answered nor failed.
const TICKET_WAIT_MAX: Duration = Duration::from_secs(60);

/// Notices reach chats and mailing lists, where anybody who saw the sheet's link could report the work as done.
const WHERE_THE_SHEET_IS: &str = "\nThe job sheet's link is secret; it is in the work order and on the case's page.";

/// The notice for a journal entry of a hand-over, unless it has to wait for the ticket.
pub(super) fn notice_for_handover(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    let is_handover = matches!(event, JournalEvent::Repair(RepairEvent::HandedOver { .. }));
    if !is_handover || (may_wait_for_ticket(context) && is_ticket_expected(context)) {
        return None;
    }
    Some(compose_handover_notice(context))
}

/// The notice that may have waited for the ticket. It is offered in every turn, and its id lets it go out only once.
pub(super) fn delayed_handover_notice(context: &CaseContext) -> Option<NoticeText> {
    let is_due = match context.case.phase {
        Phase::HandedOver { handover: Handover::InPlace { .. }, .. } => is_handover_of_part_news(context),
        _ => may_wait_for_ticket(context),
    };
    (is_due && !is_ticket_expected(context)).then(|| compose_handover_notice(context))
}

/// A part is handed over with its work order. Whoever has approved that knows of it, and has nothing to do or undo if a
/// ticket goes out and no flag is set.
fn is_handover_of_part_news(context: &CaseContext) -> bool {
    let case = &context.case;
    let is_expected = case.last_decision.is_some() && context.view.rules.work_orders.has_ticket_system;
    case.owed.work_order.is_some()
        && case.pending_cancellation().is_none()
        && !(is_expected && case.is_changing_part_without_flags())
}

/// If pitlane goes off with the node, there may be no later turn.
fn may_wait_for_ticket(context: &CaseContext) -> bool {
    let case = &context.case;
    let rules = context.view.rules;
    let is_work_due =
        matches!(case.phase, Phase::HandedOver { handover: Handover::Drained { .. }, cancelled: None, .. });
    let is_for_technician = matches!(case.worker(), Worker::Technician);
    is_work_due && is_for_technician && rules.work_orders.has_ticket_system && !case.may_take_pitlane_down(rules)
}

fn is_ticket_expected(context: &CaseContext) -> bool {
    let Some(order) = &context.case.owed.work_order else { return false };
    let has_failed = context.step_failure(&StepKey::OPEN_WORK_ORDER).is_some();
    context.view.rules.work_orders.has_ticket_system
        && order.ticket.is_none()
        && !has_failed
        && age_at(context.view.now, order.since) < TICKET_WAIT_MAX
}

fn compose_handover_notice(context: &CaseContext) -> NoticeText {
    let case = &context.case;
    let rules = context.view.rules;
    let id = case.id;
    let node = &case.node;
    let work = name_faulty_part(case).map_or_else(|| "the work".to_owned(), |part| format!("the work on {part}"));
    let has_link = rules.site_features().technicians && rules.work_orders.has_sheet_link && !case.is_ticket_declined;
    let sheet = if has_link { WHERE_THE_SHEET_IS } else { "" };

    let text = if let Some(part) = case.name_part_in_place() {
        notice_text(
            Tell,
            "handed-over",
            format!("{node}: {part} may be swapped; the node stays in service"),
            "verifies the repair when the work is done.",
            format!("before pulling it, ask: pitlane show {id}. When done: pitlane done {id}{sheet}"),
        )
    } else if case.may_take_pitlane_down(rules) {
        notice_text(
            Tell,
            "handed-over",
            format!("{node} is handed over for {work}, and pitlane goes off with it"),
            "watches neither the cluster nor the time limit while the node is off.",
            format!(
                "before switching it off, ask: pitlane show {id}. When it is back: pitlane done {id}{sheet}\n{}",
                describe_undo_without_own_node(node, &case.owed).trim_end()
            ),
        )
    } else {
        notice_text(
            Tell,
            "handed-over",
            format!("{node} is handed over for {work}"),
            "keeps the node out until the work is done and the health checks pass.",
            format!("before switching it off, ask: pitlane show {id}. When done: pitlane done {id}{sheet}"),
        )
    };
    let is_undo_told = case.in_place.is_none() && case.may_take_pitlane_down(rules);
    let appendix = describe_undo(case).filter(|_| !is_undo_told).into_iter().collect();
    NoticeText { facts: describe_ticket_and_deadline(context), appendix, ..text }
}

/// `None` if there is no command to run.
fn describe_undo(case: &Case) -> Option<String> {
    let commands = commands_to_undo(&case.node, &case.owed);
    let has_command = commands.iter().any(|line| !line.starts_with('#'));
    has_command.then(|| {
        format!("Only if pitlane is unavailable, these commands undo its changes:\n  {}", commands.join("\n  "))
    })
}

fn describe_ticket_and_deadline(context: &CaseContext) -> Vec<String> {
    let deadline = format_line("Deadline", &describe_work_deadline(&context.case, context.view));
    if !context.view.rules.work_orders.has_ticket_system || context.case.is_ticket_declined {
        return vec![deadline];
    }

    let ticket = context.case.owed.work_order.as_ref().and_then(|order| order.ticket.as_ref());
    vec![format_line("Ticket", ticket.map_or("not opened yet", |ticket| ticket.0.as_str())), deadline]
}

#[cfg(test)]
mod tests {
    use pitlane_model::journal::DiskEvent;
    use pitlane_model::rules::Rules;
    use pitlane_model::seen::PortError;
    use pitlane_model::state::{StoredState, TurnDecision};
    use pitlane_model::step::{StepAttempt, StepId, StepOutcome};

    use super::*;
    use crate::features::cases::add_case_notices;
    use crate::fixture::{NOW, case_with_work_order, observed_cluster, secs_after_noon, test_rules};
    use crate::view::DecisionView;

    fn handed_over_case() -> Case {
        case_with_work_order(Handover::InPlace { osds: Default::default(), host_osds_at_handover: Default::default() })
    }

    fn rules_with_ticket_system() -> Rules {
        let mut rules = test_rules();
        rules.work_orders.has_ticket_system = true;
        rules
    }

    /// The text of the notices of one turn, which are then remembered as sent.
    fn run_turn(case: &Case, state: &mut StoredState, rules: &Rules, hands_over: bool) -> String {
        let seen = observed_cluster();
        let before = state.clone();
        let view = DecisionView::new(&before, &seen, rules);
        let mut context = CaseContext::new(&view, case.clone());
        if hands_over {
            context.record_event(DiskEvent::HandedOverInPlace { node: "pve2".into(), osds: Default::default() });
        }

        let mut decision = TurnDecision::default();
        add_case_notices(&context, &mut decision);
        state.issued_notices.extend(decision.notices.iter().map(|notice| notice.id.clone()));
        decision.notices.iter().map(|notice| notice.body.as_str()).collect()
    }

    #[test]
    fn the_notice_waits_for_the_ticket_and_is_sent_once() {
        let rules = rules_with_ticket_system();
        let mut state = StoredState::default();
        let mut case = handed_over_case();
        assert_eq!(run_turn(&case, &mut state, &rules, true), "");

        case.owed.work_order.as_mut().expect("a work order").ticket = Some("OPS-7".into());
        let text = run_turn(&case, &mut state, &rules, false);
        assert!(text.contains("Ticket: OPS-7\nDeadline: 20"), "{text}");
        assert_eq!(run_turn(&case, &mut state, &rules, false), "");
    }

    #[test]
    fn a_dead_or_silent_ticket_system_does_not_hold_the_notice_back() {
        let rules = rules_with_ticket_system();
        let mut case = handed_over_case();
        let outcome = StepOutcome::Failed { trouble: PortError::Unreachable("no route".into()) };
        let attempt = StepAttempt { tries: 1, at: secs_after_noon(NOW), outcome };
        let mut state = StoredState::default();
        state.ledger.insert(StepId::new(case.id, &StepKey::OPEN_WORK_ORDER), attempt);
        assert!(run_turn(&case, &mut state, &rules, false).contains("Ticket: not opened yet"));

        case.owed.work_order.as_mut().expect("a work order").since = secs_after_noon(NOW - 60);
        assert!(run_turn(&case, &mut StoredState::default(), &rules, false).contains("Ticket: not opened yet"));
    }

    #[test]
    fn the_job_sheet_is_mentioned_only_if_technicians_get_its_link() {
        for (has_technicians, has_sheet_link) in [(false, true), (true, false), (true, true)] {
            let mut rules = Rules { has_technicians, ..test_rules() };
            rules.work_orders.has_sheet_link = has_sheet_link;
            let text = run_turn(&handed_over_case(), &mut StoredState::default(), &rules, true);
            assert_eq!(text.contains("job sheet"), has_technicians && has_sheet_link, "{text}");
            assert!(!text.contains("technician"), "{text}");
        }
    }
}
