//! Notices to operators about planned work and its customers.

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::journal::{CaseEvent, CustomerEvent, JournalEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::time::format_timestamp;
use pitlane_model::wait::{AccessWait, CheckWait, CustomerWait, ReadingSource, Wait};

use crate::features::case_context::CaseContext;
use crate::features::customers::AnnouncedWork;
use crate::features::notices::summarize_wait;
use crate::features::notices::{NoticeText, notice_text};
use crate::rules::planned_work::time_until_scheduled_date;
use crate::view::{is_date_missed, is_time_unknown};

const DOES_NOT_BEGIN: &str = "does not begin while this is so.";

pub(super) fn planned_work_notice(event: &JournalEvent, case: &Case) -> Option<NoticeText> {
    let id = case.id;
    let node = &case.node;
    let page = |subject: &str, does, todo| {
        notice_text(Page(PageCause::UnplannedDrain), subject, format!("{node}: {event}"), does, todo)
    };

    Some(match event {
        JournalEvent::Customer(CustomerEvent::FaultBeforeTheDate { fault, emergency }) => {
            let (does, todo) = if *emergency {
                (
                    "follows the policy of the fault.",
                    "have the planned maintenance done with the repair, or plan it again afterwards".to_owned(),
                )
            } else {
                let keep = case.command_to_keep_date().map(|command| format!("; if it can: {command}"));
                let begin = case.command_to_begin_at_once();
                ("waits as before.", format!("if it cannot wait: {begin}{}", keep.unwrap_or_default()))
            };
            page(&format!("before-the-date/{}/{}", fault.class, fault.component), does, todo)
        }
        JournalEvent::Customer(CustomerEvent::CustomersUnknown { .. }) => {
            let todo = format!("fix the list of customers, or tell them yourself. pitlane show {id} names the guests");
            page("customers-unknown", "tries again while the guests leave.", todo)
        }
        JournalEvent::Case(CaseEvent::Waits { wait }) => {
            match wait {
                Wait::Customer(
                    CustomerWait::WorkNotAnnounced { .. }
                    | CustomerWait::OwnerUnknown { .. }
                    | CustomerWait::DateMissed { .. },
                )
                | Wait::Access(AccessWait::CannotSee { source: ReadingSource::Customers, .. }) => {}
                Wait::Check(CheckWait::Verdict { .. }) if case.schedule.pending_date().is_some() => {}
                _ => return None,
            }
            notice_text(
                Tell,
                &notice_subject_with_work_date(case, wait.name()),
                format!("{node}, planned maintenance: {wait}"),
                DOES_NOT_BEGIN,
                wait.remedy_for_case(id).into(),
            )
        }
        _ => return None,
    })
}

/// Notices about the upcoming date and the customers' answers. They are not derived from the journal: a case reports
/// only one wait at a time, so another wait could hide these problems.
pub(super) fn planned_date_notices(context: &CaseContext) -> Vec<NoticeText> {
    let case = &context.case;
    let view = context.view;
    if matches!(case.phase, Phase::HandedOver { handover: Handover::Died { .. }, .. }) {
        return dropped_date_notice(case).into_iter().collect();
    }

    let open = case.schedule.pending_date().is_some_and(|date| !is_date_missed(date, case, view));
    if !open || is_time_unknown(view) || !matches!(case.phase, Phase::Preparing { .. }) {
        return Vec::new();
    }

    let id = case.id;
    let node = &case.node;
    let left = time_until_scheduled_date(case, view.now);
    let to_call = |about: &str, title: &str| {
        let todo = format!("pitlane customers calls {id} lists them; record their answers");
        notice_text(
            Tell,
            &notice_subject_with_work_date(case, about),
            format!("{node}, planned maintenance: {title}"),
            DOES_NOT_BEGIN,
            todo,
        )
    };
    let is_held_by_silence = matches!(case.wait, Some(Wait::Customer(CustomerWait::CustomersSilent { .. })));
    let reasons = AnnouncedWork::of_case(case, view).reasons_to_call_customers(is_held_by_silence, view);
    let mut all: Vec<NoticeText> = reasons.iter().map(|(topic, title)| to_call(topic, title)).collect();

    // The date that customers were promised has come, and the work has not begun. So page even for a wait that normally
    // needs no operator.
    if let Some(wait) =
        case.wait.as_ref().filter(|wait| left.is_zero() && wait.is_open_ended() && !wait.is_omitted_from_journal())
    {
        all.push(notice_text(
            Page(PageCause::WorkStuck),
            &notice_subject_with_work_date(case, "due"),
            format!("{node}, planned for now: {}", summarize_wait(wait)),
            DOES_NOT_BEGIN,
            wait.remedy_for_case(id).into(),
        ));
    }
    all
}

/// The case of a node that died before its date becomes the repair, and closes with it.
fn dropped_date_notice(case: &Case) -> Option<NoticeText> {
    if case.belongs_to_round() {
        return None;
    }
    let begins = format_timestamp(case.schedule.pending_date()?.begins);
    Some(notice_text(
        Tell,
        &notice_subject_with_work_date(case, "date-dropped"),
        format!("{}: the maintenance planned for {begins} is dropped, because the node has failed", case.node),
        "closes the case after the repair, and does not drain the node at that date.",
        "have the planned maintenance done with the repair, or plan it again afterwards".to_owned(),
    ))
}

/// Builds the part of a notice's id that says what it is about. It includes the work's date, so that rescheduled work
/// gets new notices.
fn notice_subject_with_work_date(case: &Case, topic: &str) -> String {
    format!("planned-{}/{topic}", case.schedule.date.map_or(0, |date| date.begins.as_second()))
}
