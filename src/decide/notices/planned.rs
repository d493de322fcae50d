//! Notices to operators about planned work and its customers.

use pitlane_model::case::{Case, Phase};
use pitlane_model::customers::{AnswerChoice, Correspondence};
use pitlane_model::journal::JournalEvent;
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::wait::{ReadingSource, Wait};

use super::case_texts::{NoticeText, notice_text};
use crate::clock::{is_date_missed, is_time_unknown};
use crate::schedule::time_until_scheduled_date;
use crate::turn::CaseContext;

const DOES_NOT_BEGIN: &str = "does not begin while this is so.";

pub(super) fn planned_work_notice(event: &JournalEvent, case: &Case) -> Option<NoticeText> {
    let (id, node) = (case.id, &case.node);
    let title = || format!("{node}: {event}");
    Some(match event {
        JournalEvent::FaultBeforeTheDate { fault, emergency } => {
            let (does, todo) = match emergency {
                true => (
                    "follows the policy of the fault.",
                    "have the planned maintenance done with the repair, or plan it again afterwards".to_owned(),
                ),
                false => {
                    ("waits as before.", format!("if it cannot wait: pitlane proceed {id} --emergency --reason WHY"))
                }
            };
            notice_text(Page, &format!("before-the-date/{}/{}", fault.class, fault.component), title(), does, todo)
        }
        JournalEvent::CustomersUnknown { .. } => {
            let todo = format!("fix the list of customers, or tell them yourself. pitlane show {id} names the guests");
            notice_text(Page, "customers-unknown", title(), "tries again while the guests leave.", todo)
        }
        JournalEvent::Waits { wait: wait @ Wait::HarmNotAnnounced { .. } } => notice_text(
            Page,
            wait.name(),
            format!("{node}: {wait}"),
            "keeps its changes in place and waits.",
            wait.remedy_for_case(id),
        ),
        JournalEvent::Waits { wait } => {
            match wait {
                Wait::WorkNotAnnounced { .. }
                | Wait::OwnerUnknown { .. }
                | Wait::CannotSee { source: ReadingSource::Customers, .. }
                | Wait::DateMissed { .. } => {}
                Wait::Verdict { .. } if case.schedule.pending_date().is_some() => {}
                _ => return None,
            }
            notice_text(
                Tell,
                &notice_subject_with_work_date(case, wait.name()),
                format!("{node}, planned maintenance: {wait}"),
                DOES_NOT_BEGIN,
                wait.remedy_for_case(id),
            )
        }
        _ => return None,
    })
}

/// Notices about the upcoming date and the customers' answers. They are not derived from the journal: a case reports
/// only one wait at a time, so another wait could hide these problems.
pub(super) fn planned_date_notices(context: &CaseContext) -> Vec<NoticeText> {
    let (case, view) = (&context.case, context.view);
    let open = case.schedule.pending_date().is_some_and(|date| !is_date_missed(date, case, view));
    if !open || is_time_unknown(view) || !matches!(case.phase, Phase::Preparing { .. }) {
        return Vec::new();
    }
    let (id, node, left) = (case.id, &case.node, time_until_scheduled_date(case, view.now));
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
    let mut correspondences = Correspondence::group_by_customer(id, &view.state.letters, &view.state.answers);
    correspondences.retain(|_, correspondence| Some(correspondence.announced_date()) == case.schedule.date);
    let mut all = Vec::new();
    for (choice, title) in
        [(AnswerChoice::Later, "a customer asks for another time"), (AnswerChoice::Call, "a customer asks for a call")]
    {
        let answers = correspondences
            .values()
            .filter_map(Correspondence::current_answer)
            .filter(|answer| answer.choice == choice && answer.by.is_none());
        // At most one notice per hour, however often a customer answers.
        all.extend(
            answers.map(|answer| to_call(&format!("{}-{}", choice.name(), answer.at.as_second() / 3600), title)),
        );
    }
    let silent = |correspondence: &Correspondence| {
        correspondence.needs_a_call() && correspondence.current_answer().is_none() && case.schedule.waived_at.is_none()
    };
    let missing = correspondences.values().any(silent) || matches!(case.wait, Some(Wait::CustomersSilent { .. }));
    if missing && view.rules.customers.as_ref().is_some_and(|rules| left <= rules.call_before.0) {
        all.push(to_call("calls", "answers of customers are missing"));
    }
    // The date that customers were promised has come, and the work has not begun. So page even for a wait that normally
    // needs no operator.
    if let Some(wait) =
        case.wait.as_ref().filter(|wait| left.is_zero() && wait.is_open_ended() && !wait.is_omitted_from_journal())
    {
        all.push(notice_text(
            Page,
            &notice_subject_with_work_date(case, "due"),
            format!("{node}, planned for now: {wait}"),
            DOES_NOT_BEGIN,
            wait.remedy_for_case(id),
        ));
    }
    all
}

/// Builds the part of a notice's id that says what it is about. It includes the work's date, so that rescheduled work
/// gets new notices.
fn notice_subject_with_work_date(case: &Case, topic: &str) -> String {
    format!("planned-{}/{topic}", case.schedule.date.map_or(0, |date| date.begins.as_second()))
}
