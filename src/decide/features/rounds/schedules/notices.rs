//! Journal entries and notifications about schedules. A date that has a round is reported by that round.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{JournalEntry, JournalEvent, UpdateEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::rounds::schedule::ScheduleEvent;
use pitlane_model::state::TurnDecision;

use crate::features::notices::{NoticeDraft, add_notice, notice_text};
use crate::view::DecisionView;

pub(super) fn report_event(schedule: &str, change: ScheduleEvent, view: &DecisionView, decision: &mut TurnDecision) {
    let advice = subject_and_advice(&change);
    let what = JournalEvent::Update(UpdateEvent::UpdateSchedule { schedule: schedule.to_owned(), change });
    let title = what.to_string().trim_end_matches('.').to_owned();
    decision.notes.push(JournalEntry { at: view.now, case: None, what });
    let Some((subject, does, todo)) = advice else { return };
    let text = notice_text(Tell, &format!("schedule/{schedule}/{subject}"), title, does, todo.to_owned());
    let draft = NoticeDraft::new(text.linking_to(ConsolePage::Schedules), view);
    // The ledger keeps an event from being repeated, so one that does come again is news.
    add_notice(draft, true, view, decision);
}

/// The end of the notification's ID, what pitlane does, and what to do.
fn subject_and_advice(event: &ScheduleEvent) -> Option<(String, &'static str, &'static str)> {
    const UNTIL_NEXT_DATE: &str = "nothing, if the next date is soon enough: pitlane update schedules. Otherwise start \
                                   a rolling update yourself: pitlane update start FILE --at TIME";
    Some(match event {
        ScheduleEvent::Blocked { day, .. } => (
            format!("blocked-{day}"),
            "tries again until that day's window closes, and then reports the date as missed.",
            "remove the cause; pitlane update schedules shows whether it remains",
        ),
        ScheduleEvent::NoWindow { day, .. } => {
            (format!("no-window-{day}"), "does not move the date to another day.", UNTIL_NEXT_DATE)
        }
        ScheduleEvent::Missed { days, .. } => {
            (format!("missed-{}", days.last()?), "does not make up for it outside the window.", UNTIL_NEXT_DATE)
        }
        ScheduleEvent::Unusable { .. } => (
            "unusable".to_owned(),
            "starts no rolling update for this schedule.",
            "put the calendar back, or save the schedule with another one: pitlane update schedule add FILE",
        ),
        ScheduleEvent::Saved { .. }
        | ScheduleEvent::Removed { .. }
        | ScheduleEvent::RebootOverdue { .. }
        | ScheduleEvent::RoundChanged { .. }
        | ScheduleEvent::StandingApprovalChanged { .. } => return None,
    })
}
