//! Applies what technicians and operators write to each other, and the other entries of a job sheet.

use std::time::Duration;

use pitlane_model::case::{ConversationState, OpenMessage, SheetLink};
use pitlane_model::conversation::{
    ConversationAction, ConversationEntry, ConversationSide, ProblemKind, SHEET_USER, WorkDecision,
};
use pitlane_model::ids::Person;
use pitlane_model::journal::PersonEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::text::words::format_count;
use pitlane_model::time::age_at;

use crate::features::case_context::CaseContext;
use crate::features::cases::withdraw_done_claim;

/// The most reports that may wait for an operator. Refusing a further one is safe, because the work is stopped anyway.
const OPEN_REPORTS_MAX: usize = 20;
/// The most ordinary messages of one case. Reports and answers are accepted beyond it.
const MESSAGES_MAX: u32 = 500;
/// After a note has paged the operators, further calls by the same person do not page for this long.
const CALL_PAGES_AGAIN_AFTER: Duration = Duration::from_secs(600);

pub(super) fn apply_conversation_action(
    context: &mut CaseContext,
    by: Person,
    action: &ConversationAction,
) -> Result<(), Message> {
    let id = context.case.id;
    let now = context.view.now;
    // An operator must be able to end a hold even if the work order was closed in the same moment.
    let was_held = context.case.conversation.hold().is_some();
    if context.case.owed.work_order.is_none() && !was_held {
        return Err(message!(
            "case {id} has no work order, so it has no technician and no job sheet; [pitlane note {id} TEXT] adds a note"
        ));
    }

    let state = &mut context.case.conversation;
    let entry = match action {
        ConversationAction::Say { text, report, photos } => accept_message(context, text.trim(), *report, photos)?,
        ConversationAction::Answer { text, then, seen } => accept_answer(context, &by, text.trim(), *then, *seen)?,
        ConversationAction::LogWork { text } | ConversationAction::Tick { step: text } if text.trim().is_empty() => {
            return Err(message!("the text is empty; write what was done"));
        }
        ConversationAction::LogWork { text } => ConversationEntry::WorkLogged { text: text.trim().to_owned() },
        ConversationAction::Tick { step } => ConversationEntry::StepTicked { step: step.clone() },
        ConversationAction::CheckSerial { right, typed } => {
            ConversationEntry::SerialChecked { right: *right, typed: typed.clone() }
        }
        ConversationAction::Read { side, up_to } => {
            let up_to = (*up_to).min(state.newest);
            let read_before = match side {
                ConversationSide::Technician => &mut state.read_by_technician,
                ConversationSide::Operator => &mut state.read_by_operator,
            };
            if up_to <= *read_before {
                return Ok(());
            }
            *read_before = up_to;
            state.question.take_if(|question| *side == ConversationSide::Operator && question.number <= up_to);
            ConversationEntry::Read { side: *side, up_to }
        }
        ConversationAction::NewLink => {
            let renewals = state.link.map_or(0, |link| link.renewals) + 1;
            state.link = Some(SheetLink { renewals, since: now });
            ConversationEntry::LinkReplaced
        }
    };

    let is_report = matches!(entry, ConversationEntry::Message { report: Some(_), .. });
    context.record_event(PersonEvent::Conversation { by, entry });
    if is_report || (!was_held && context.case.conversation.hold().is_some()) {
        withdraw_done_claim(context);
    }
    Ok(())
}

fn accept_message(
    context: &mut CaseContext,
    text: &str,
    report: Option<ProblemKind>,
    photos: &[String],
) -> Result<ConversationEntry, Message> {
    let state = &mut context.case.conversation;
    let number = state.newest + 1;
    let sent_photos = format_count(photos.len(), "photo");
    let summary = if text.is_empty() && !photos.is_empty() { sent_photos.as_str() } else { text };
    let open = OpenMessage::new(number, report, summary);

    // Operators get no second notice while an earlier one of the same kind is unanswered.
    let notifies = match report {
        Some(_) if state.reports.len() >= OPEN_REPORTS_MAX => {
            return Err(message!("{OPEN_REPORTS_MAX} reports wait for an answer already; call the operator"));
        }
        Some(_) => {
            let is_new_kind = state.reports.iter().all(|earlier| earlier.report != report);
            state.reports.push(open);
            is_new_kind
        }
        None if summary.is_empty() => return Err(message!("the message is empty; write something, or add a photo")),
        None if state.newest >= MESSAGES_MAX => {
            return Err(message!("the case has {MESSAGES_MAX} messages, which is the limit; call the operator"));
        }
        // Photos without words only document the work, unless an operator has stopped it and waits for news.
        None if text.is_empty() && state.stopped_by.is_none() => false,
        None => state.question.replace(open).is_none() && state.reports.is_empty(),
    };

    state.newest = number;
    Ok(ConversationEntry::Message { number, text: text.to_owned(), report, photos: photos.to_vec(), notifies })
}

fn accept_answer(
    context: &mut CaseContext,
    by: &Person,
    text: &str,
    decision: Option<WorkDecision>,
    seen: Option<u32>,
) -> Result<ConversationEntry, Message> {
    let id = context.case.id;
    let state = &mut context.case.conversation;
    if text.is_empty() && decision.is_none() {
        return Err(message!("the answer is empty; write something, or decide whether the work goes on"));
    }
    if let Some(seen) = seen.filter(|seen| *seen > state.newest) {
        return Err(message!(
            "case {id} has no message {seen}; [pitlane conversation {id}] shows the messages with their numbers"
        ));
    }
    if decision == Some(WorkDecision::GoOn)
        && let Some(unseen) = describe_unseen_objection(state, by, seen)
    {
        return Err(message!(
            "the work stays stopped, because {unseen}; read it, and answer again ([pitlane answer {id} TEXT --go-on \
             --seen {}])",
            state.newest
        ));
    }

    let seen = match (seen, state.reports.get(1)) {
        (Some(seen), _) => seen,
        // A decision that names no message answers only the oldest report.
        (None, Some(further)) if decision.is_some() => further.number.saturating_sub(1),
        (None, _) => state.newest,
    };

    if let Some(decision) = decision {
        state.reports.retain(|report| report.number > seen);
        state.stopped_by = (decision == WorkDecision::Stop).then(|| by.clone());
    }
    state.question.take_if(|question| question.number <= seen);
    state.last_call = None;
    state.read_by_operator = state.read_by_operator.max(seen);
    state.newest += 1;
    Ok(ConversationEntry::Answer { number: state.newest, text: text.to_owned(), then: decision, seen })
}

/// Describes a report, or another operator's stop, that may have arrived while `by` was writing "go on".
fn describe_unseen_objection(state: &ConversationState, by: &Person, seen: Option<u32>) -> Option<String> {
    let report = match seen {
        Some(seen) => state.reports.iter().find(|report| report.number > seen),
        // The operator means either the stop or the oldest report.
        None if state.stopped_by.is_some() => state.reports.first(),
        None => state.reports.get(1),
    };
    if let Some(OpenMessage { number, excerpt, .. }) = report {
        return Some(format!("message {number} is a further report: {excerpt:?}"));
    }
    let other = state.stopped_by.as_ref().filter(|other| *other != by)?;
    seen.is_none_or(|seen| seen < state.newest).then(|| format!("{other} has stopped it in the conversation"))
}

/// Adds a note to the journal. With `calls_operators`, they are paged, unless the same person has just done so.
pub(super) fn record_note(context: &mut CaseContext, by: Person, text: &str, calls_operators: bool) {
    let text = text.to_owned();
    // Only the job sheet of earlier versions sends notes under this name. One may be stored from before an upgrade.
    let plain = by.as_str() != SHEET_USER;
    if !calls_operators {
        return context.record_event(PersonEvent::Remark { by, text, plain });
    }
    let now = context.view.now;
    let last_call = &mut context.case.conversation.last_call;
    let repeated = last_call
        .as_ref()
        .is_some_and(|(caller, at)| *caller == by && *at <= now && age_at(now, *at) < CALL_PAGES_AGAIN_AFTER);
    if !repeated {
        *last_call = Some((by.clone(), now));
    }
    context.record_event(PersonEvent::HelpRequested { by, text, plain, repeated });
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Phase;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, test_rules};
    use crate::view::DecisionView;

    fn report_damage(context: &mut CaseContext, text: &str) {
        accept_message(context, text, Some(ProblemKind::MoreDamage), &[]).expect("a report is accepted");
    }

    fn answer(context: &mut CaseContext, by: &str, decision: WorkDecision, seen: Option<u32>) -> Result<(), String> {
        accept_answer(context, &Person::from(by), "", Some(decision), seen).map(drop).map_err(String::from)
    }

    #[test]
    fn an_answer_to_a_message_that_does_not_exist_releases_nothing() {
        let rules = test_rules();
        let state = StoredState::default();
        let observed = observed_cluster();
        let view = DecisionView::new(&state, &observed, &rules);
        let context = &mut CaseContext::new(&view, case_in_phase(Phase::new_preparing(secs_after_noon(0))));

        report_damage(context, "smoke");
        for decision in [WorkDecision::GoOn, WorkDecision::Stop] {
            let refusal = answer(context, "anna", decision, Some(2)).expect_err("there is only message 1");
            assert!(refusal.contains("has no message 2"), "{refusal}");
        }
        assert_eq!(context.case.conversation.awaited_text(), Some("smoke"));
    }

    #[test]
    fn a_decision_never_overrides_what_its_operator_may_not_have_seen() {
        let rules = test_rules();
        let state = StoredState::default();
        let observed = observed_cluster();
        let view = DecisionView::new(&state, &observed, &rules);
        let context = &mut CaseContext::new(&view, case_in_phase(Phase::new_preparing(secs_after_noon(0))));

        report_damage(context, "a bent cage");
        answer(context, "anna", WorkDecision::Stop, Some(1)).expect("a stop is accepted");
        for seen in [Some(1), None] {
            let refusal = answer(context, "ben", WorkDecision::GoOn, seen).expect_err("ben has not seen the stop");
            assert!(refusal.contains("anna has stopped it") && refusal.contains("--seen 2"), "{refusal}");
        }

        report_damage(context, "smoke");
        let refusal = answer(context, "anna", WorkDecision::GoOn, None).expect_err("anna may only mean her stop");
        assert!(refusal.contains("smoke"), "{refusal}");

        report_damage(context, "water");
        answer(context, "anna", WorkDecision::Stop, None).expect("a stop is accepted");
        assert_eq!(context.case.conversation.awaited_text(), Some("water"));

        answer(context, "ben", WorkDecision::GoOn, Some(5)).expect("ben has seen everything");
        assert!(context.case.conversation.hold().is_none());
    }
}
