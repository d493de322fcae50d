//! Notices about a case: its journal entries, steps that keep failing, and a `noout` that cannot be cleared.

mod case_texts;
mod conversation;
mod downtime;
mod facts;
mod gathering;
mod guest_texts;
mod handover;
mod planned;
mod repetition;
mod unread_warnings;
mod updates;
mod wait_texts;

use std::time::Duration;

use case_texts::notice_for_event;
use guest_texts::{continues_open_page, notice_for_guest, with_summary_of_moves};
use pitlane_model::case::{Phase, Worker};
use pitlane_model::ids::GuestId;
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeId;
use pitlane_model::observed::PowerState;
use pitlane_model::recovery::Outage;
use pitlane_model::rules::AutomationMode;
use pitlane_model::state::TurnDecision;
use pitlane_model::step::{StepOutcome, attempts_of_case};
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::age_at;
use pitlane_model::wait::{DrainWait, Wait};
use updates::notice_for_round_case;

use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeDraft, NoticeText, add_notice, notice_text, raise_need};
use crate::view::Reading;

/// A step that has failed this often has been retried for ten minutes, and causes a page.
const PAGE_AFTER_TRIES: u32 = 8;

/// A noout that cannot be cleared for this long causes a page.
const NOOUT_HELD_MAX: Duration = Duration::from_secs(3600);

pub(crate) fn add_case_notices(context: &CaseContext, decision: &mut TurnDecision) {
    let case = &context.case;
    downtime::add_downtime_notice(context, decision);
    repetition::keep_needs_through_gap(context, decision);
    let mut drafts = Vec::new();
    let mut may_repeat = Vec::new();
    for entry in &context.journal {
        let wait = if let JournalEvent::Case(CaseEvent::Waits { wait }) = &entry.what { Some(wait) } else { None };
        // Only a guest's first failed moves are reported. A separate notice is sent if pitlane gives the move up.
        let tries_max = context.view.rules.limits.migration_tries_max;
        if matches!(wait, Some(Wait::Drain(DrainWait::MoveFails { tries, .. })) if *tries > tries_max) {
            continue;
        }
        if wait.is_some_and(|wait| {
            wait.is_refusal_for_late_answers() || repetition::find_notice_delay(wait, case).is_some()
        }) {
            continue;
        }
        let Some(text) = find_notice_text(&entry.what, context) else { continue };

        let over = matches!(entry.what, JournalEvent::Case(CaseEvent::Closed { .. }));
        let text = if over { with_summary_of_moves(with_guests_still_down(text, context), context) } else { text };
        let mut draft = NoticeDraft { over, ..draft_case_notice(context, text) };
        if continues_open_page(&entry.what, context) {
            raise_need(&draft, context.view, decision);
            draft.text.kind = Tell;
        }
        let is_news = wait.is_none_or(|wait| repetition::may_repeat_notice(wait, &draft.text, context));
        may_repeat.push(is_news && !guest_texts::repeats_page_for_hung_guest(&entry.what, context));
        drafts.push(draft);
    }
    gathering::gather_drafts_of_one_cause(&mut drafts, context);
    for (draft, may_repeat) in drafts.into_iter().zip(may_repeat) {
        add_notice(draft, may_repeat, context.view, decision);
    }

    let delayed = repetition::find_refusal_after_late_answers(context)
        .or_else(|| repetition::find_wait_with_due_notice(context))
        .and_then(|wait| find_notice_text(&CaseEvent::Waits { wait: wait.clone() }.into(), context));
    let lasting = planned::planned_date_notices(context)
        .into_iter()
        .chain(unread_warnings::unchecked_needs_notice(context))
        .chain(delayed);
    for text in lasting.chain(handover::delayed_handover_notice(context)).chain(lasting_case_pages(context)) {
        add_notice(draft_case_notice(context, text), false, context.view, decision);
    }

    // A wait pages when it is journaled, and needs an operator for as long as it lasts.
    let waits = case.wait.clone().map(|wait| JournalEvent::Case(CaseEvent::Waits { wait }));
    if let Some(text) = waits.and_then(|event| find_notice_text(&event, context)).filter(|text| text.kind != Tell) {
        raise_need(&draft_case_notice(context, text), context.view, decision);
    }
}

fn find_notice_text(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    let text = most_specific_text(event, context)?;

    // The node's outage pages, and names the guests.
    let is_paged_by_outage =
        context.has_outage_with_guests_down() && context.view.rules.mode != AutomationMode::Observe;
    let is_repeated = is_paged_by_outage && matches!(event, JournalEvent::Case(CaseEvent::NodeDied { .. }));
    Some(if is_repeated { NoticeText { kind: Tell, ..text } } else { text })
}

/// A warning about staged network changes comes first, then a rolling update's text, then that of planned work.
fn most_specific_text(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    if let Some(warning) = unread_warnings::staged_network_notice(event, context) {
        return Some(warning);
    }

    let case = &context.case;
    let usual = planned::planned_work_notice(event, case)
        .or_else(|| handover::notice_for_handover(event, context))
        .or_else(|| notice_for_guest(event, context))
        .or_else(|| notice_for_event(event, case));
    match case.worker() {
        Worker::Technician => usual,
        Worker::Helper(work) => notice_for_round_case(event, context, work, usual),
    }
}

/// The pages that do not come from the journal, which records a first failure but not that it lasts.
fn lasting_case_pages(context: &CaseContext) -> Vec<NoticeText> {
    let case = &context.case;
    let mut pages = Vec::new();

    for (step, attempt) in attempts_of_case(&context.view.state.ledger, case.id) {
        let StepOutcome::Failed { trouble: error } = &attempt.outcome else { continue };
        if attempt.tries >= PAGE_AFTER_TRIES
            && case.is_open()
            && let Some(key) = step.step_key_if_in_case(case.id)
        {
            let text = notice_text(
                Page(PageCause::WorkStuck),
                &format!("effect/{key}"),
                format!("{}: {key} keeps failing", case.node),
                &format!("retries every five minutes. The last answer: {error}."),
                format!("fix the cause; pitlane owed prints the commands to do it manually. pitlane show {}", case.id),
            );
            pages.push(text);
        }
    }

    if let (Phase::GivingBack { since, .. }, Some((host, _))) = (&case.phase, &case.owed.noout)
        && age_at(context.view.now, *since) >= NOOUT_HELD_MAX
    {
        let text = notice_text(
            Page(PageCause::WorkStuck),
            "noout-held",
            format!("{}: noout on {host} cannot be cleared", case.node),
            "keeps noout, because OSDs are down or placement groups are not clean.",
            format!("look at ceph health detail; pitlane heal {} lets Ceph copy without this host", case.id),
        );
        pages.push(text);
    }

    pages
}

/// A node's outage can outlast its case. The closing notice must then not say that there is nothing to do.
fn with_guests_still_down(text: NoticeText, context: &CaseContext) -> NoticeText {
    let node = &context.case.node;
    let is_running = |id: GuestId| {
        let listed = context.view.listed_guest(id);
        listed.is_known_and("the guest is named as down", |guest| guest.power == PowerState::Running)
    };
    let outages = context.view.state.outages.iter().filter(|outage| &outage.node == node);
    let open = outages.flat_map(Outage::guests_still_down).map(|restore| restore.recovery_info.guest);
    let down: Vec<GuestId> = open.filter(|id| !is_running(*id)).collect();
    if down.is_empty() {
        return text;
    }
    NoticeText {
        title: format!("{}; {} still down", text.title, format_guest_ids(&down)),
        todo: format!("pitlane recovery {node} shows the next step for each guest that is down"),
        ..text
    }
}

pub(crate) fn draft_case_notice(context: &CaseContext, text: NoticeText) -> NoticeDraft {
    let CaseContext { case, view, .. } = context;
    let subject = NoticeId::for_case(case.id, &text.subject).0;
    let facts = [facts::describe_case(context), text.facts].concat();
    let text = NoticeText { subject, facts, ..text };
    let policy = view.case_policy(case).if_known("the notice goes to the default channels");
    let draft = NoticeDraft::new(text, view).under_policy(policy, view);

    // A case that still owes something must send its notices, even if the mode has changed to `observe`.
    let mode = if case.owed.is_settled() { draft.mode } else { draft.mode.max(AutomationMode::Approve) };
    NoticeDraft { node: Some(case.node.clone()), case: Some(case.id), mode, ..draft }
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::CaseEnding;
    use pitlane_model::state::StoredState;
    use pitlane_model::time::Period;

    use super::*;
    use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, test_rules};
    use crate::view::DecisionView;

    #[test]
    fn a_channel_whose_incident_is_open_learns_that_the_case_is_closed() {
        let mut rules = test_rules();
        let seen = observed_cluster();
        rules.notify.page = vec!["pager".into(), "phone".into()];
        rules.notify.tell = vec!["chat".into()];
        rules.notify.incidents = ["pager".into()].into();
        let issued_notices = ["case-1/died", "case-1/overrun", "case-10/died", "case-2/died"];
        let issued_notices = issued_notices.map(|id| NoticeId(id.to_owned())).into();
        let state = StoredState { issued_notices, ..StoredState::default() };
        let view = DecisionView::new(&state, &seen, &rules);
        let mut context =
            CaseContext::new(&view, case_in_phase(Phase::Stranded { since: secs_after_noon(0), cancelled: None }));
        context.record_event(CaseEvent::Closed { ending: CaseEnding::Returned, took: Period::mins(5), stay: 0 });
        let mut decision = TurnDecision::default();
        add_case_notices(&context, &mut decision);
        let [closed] = decision.notices.as_slice() else { panic!("{:?}", decision.notices) };
        assert_eq!(closed.to, ["chat".into(), "pager".into()]);
        assert_eq!(
            closed.ends.iter().map(|id| id.0.as_str()).collect::<Vec<_>>(),
            ["case-1/died", "case-1/overrun", "case-1/closed"]
        );
    }
}
