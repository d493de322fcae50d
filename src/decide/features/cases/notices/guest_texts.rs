//! Notices about a guest that is down or frozen while its case is open, and what the closing notice says of the guests.

use pitlane_model::text::sanitize::sanitize_name;
use std::time::Duration;

use pitlane_model::guest_watch::{GuestWatch, MoveSummary, MovedGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, JournalEvent, ReturnEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeId;
use pitlane_model::text::words::format_list;
use pitlane_model::time::is_within_last;
use pitlane_model::wait::{GuestDownCause, GuestWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, format_line, notice_text};

/// A guest that fails later than this after another one pages again: the operator may have gone back to sleep.
const SAME_INCIDENT_WITHIN: Duration = Duration::from_secs(600);

pub(super) fn notice_for_guest(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    match event {
        JournalEvent::Drain(DrainEvent::GuestUnhealthy { wait }) => {
            page_for_unhealthy_guest(wait, context).map(|page| share_page_with_neighbours(page, wait, context))
        }
        JournalEvent::Drain(DrainEvent::RunsAgain { guest, .. }) if was_paged_as_down(*guest, context) => {
            let title = format!("{}: guest {guest} runs again", context.case.node);
            let (does, todo) = match &context.case.wait {
                Some(wait @ Wait::Guest(GuestWait::ArrivalFailed { .. })) => {
                    ("still sends no further guest to its node.", wait.remedy_for_case(context.case.id).into())
                }
                _ => ("goes on.", "nothing".to_owned()),
            };
            Some(notice_text(Tell, &format!("recovered-{guest}"), title, does, todo))
        }
        JournalEvent::Return(ReturnEvent::StoppedByOwner { guest, node, has_no_task: true, .. }) => {
            let title = format!("{}: guest {guest} is off on {node}, and stays off", context.case.node);
            let does =
                "does not start it. It went off long after its move, so its owner may have shut it down from inside.";
            let todo = format!("if it should run, start it, and read the journal of {node} to see why it stopped");
            Some(notice_text(Tell, &format!("stays-off-{guest}"), title, does, todo))
        }
        _ => None,
    }
}

fn was_paged_as_down(guest: GuestId, context: &CaseContext) -> bool {
    [subject_for_down_guest(guest), subject_for_frozen_guest(guest)].iter().any(|subject| is_issued(subject, context))
}

fn is_issued(subject: &str, context: &CaseContext) -> bool {
    context.view.state.issued_notices.contains(&NoticeId::for_case(context.case.id, subject))
}

/// Whether the event is the next step in the trouble of a guest for which somebody has just been woken. A guest that
/// does not start on its target arrives stopped, fails to start, and goes back, all within two minutes.
pub(super) fn continues_open_page(event: &JournalEvent, context: &CaseContext) -> bool {
    let JournalEvent::Drain(
        DrainEvent::BroughtBack { guest, .. }
        | DrainEvent::GuestUnhealthy { wait: Wait::Guest(GuestWait::GuestDown { guest, .. }) },
    ) = event
    else {
        return false;
    };

    let earlier_pages = [subject_for_failed_arrival(*guest), subject_for_down_guest(*guest)]
        .map(|subject| NoticeId::for_case(context.case.id, &subject));
    let mut open = context.view.state.needs.iter().filter(|need| earlier_pages.contains(&need.notice));
    open.any(|need| is_within_last(context.view.now, need.since, SAME_INCIDENT_WITHIN))
}

/// A guest that fails like another one of its node, for which somebody has just been woken, wakes nobody again.
fn share_page_with_neighbours(page: NoticeText, wait: &Wait, context: &CaseContext) -> NoticeText {
    let is_shared = find_shared_trouble(wait).is_some_and(|(guest, trouble)| has_open_page(guest, &trouble, context));
    if is_shared { NoticeText { kind: Tell, ..page } } else { page }
}

enum SharedTrouble<'a> {
    Down(&'a NodeName),
    FailedArrival(&'a NodeName),
}

/// A lock or a failed start concerns its guest alone.
fn find_shared_trouble(wait: &Wait) -> Option<(GuestId, SharedTrouble<'_>)> {
    match wait {
        Wait::Guest(GuestWait::GuestDown {
            guest,
            node,
            why: GuestDownCause::Hung(_) | GuestDownCause::NotStarted,
            ..
        }) => Some((*guest, SharedTrouble::Down(node))),
        Wait::Guest(GuestWait::ArrivalFailed { guest, node, .. }) => Some((*guest, SharedTrouble::FailedArrival(node))),
        _ => None,
    }
}

/// Whether an earlier turn has paged for another guest, which still has this trouble.
fn has_open_page(guest: GuestId, trouble: &SharedTrouble, context: &CaseContext) -> bool {
    let owed = &context.case.owed;
    let find_kind = |id| Some(&context.watched_guest(id)?.trouble()?.kind);
    match *trouble {
        SharedTrouble::Down(node) => owed.unhealthy.iter().any(|(id, other)| {
            let is_recent = is_within_last(context.view.now, other.since, SAME_INCIDENT_WITHIN);
            let is_alike =
                other.node == *node && is_recent && find_kind(*id).is_some_and(|kind| find_kind(guest) == Some(kind));
            *id != guest && other.is_reported && is_alike && is_issued(&subject_for_down_guest(*id), context)
        }),
        SharedTrouble::FailedArrival(node) => owed
            .unanswered_failed_arrivals()
            .any(|(id, on)| id != guest && on == node && is_issued(&subject_for_failed_arrival(id), context)),
    }
}

fn subject_for_failed_arrival(guest: GuestId) -> String {
    format!("arrival-failed-{guest}")
}

fn subject_for_down_guest(guest: GuestId) -> String {
    format!("down-{guest}")
}

fn subject_for_frozen_guest(guest: GuestId) -> String {
    format!("frozen-{guest}")
}

fn page_for_unhealthy_guest(wait: &Wait, context: &CaseContext) -> Option<NoticeText> {
    let case = &context.case;
    let title = format!("{}: {wait}", case.node);
    let page = |cause, subject: String, does| {
        notice_text(Page(cause), &subject, title, does, wait.remedy_for_case(case.id).into())
    };

    Some(match wait {
        Wait::Guest(
            GuestWait::GuestDown { guest, why: GuestDownCause::Hung(_), .. } | GuestWait::ArrivalFailed { guest, .. },
        ) if let Some(hung) = page_for_hung_guest(*guest, context) => hung,
        Wait::Guest(GuestWait::GuestFrozen { guest, .. }) => {
            let does = "can only wait: Proxmox lets no token unlock a guest. When it is unlocked, pitlane resumes it and \
                        continues.";
            page(PageCause::GuestDown, subject_for_frozen_guest(*guest), does)
        }
        Wait::Guest(GuestWait::GuestDown { guest, why, .. }) => {
            let is_managed_by_ha = case.owed.guests.get(guest).is_some_and(|debt| debt.ha);
            let does = match why {
                GuestDownCause::Locked { .. } => "starts it when it is unlocked.",
                _ if is_managed_by_ha => "leaves its start to HA, and tells you when it runs.",
                _ => "tries a few times to start it, and tells you when it runs.",
            };
            let text = page(PageCause::GuestDown, subject_for_down_guest(*guest), does);
            with_last_move(text, *guest, why, context)
        }
        Wait::Guest(GuestWait::ArrivalFailed { guest, .. }) => {
            let does = "tries to start that guest if it is off; it may stay down. Guests that were to follow it stay where \
                        they run.";
            page(PageCause::MoveGivenUp, subject_for_failed_arrival(*guest), does)
        }
        _ => return None,
    })
}

/// A failed arrival and the hang itself have this one page, which is sent once. `None` unless the guest hangs.
fn page_for_hung_guest(id: GuestId, context: &CaseContext) -> Option<NoticeText> {
    let case = &context.case;
    let unhealthy = case.owed.unhealthy.get(&id)?;
    let debt = case.owed.guests.get(&id)?;
    let why = GuestDownCause::Hung(unhealthy.hung_state.clone()?);
    let wait =
        Wait::from(GuestWait::GuestDown { guest: id, kind: debt.kind, node: unhealthy.node.clone(), why: why.clone() });

    let title = format!("guest {id} ({}) hangs on {}; resume or restart it", sanitize_name(&debt.name), unhealthy.node);
    let mut todo = String::from(wait.remedy_for_case(case.id));
    if case.owed.unanswered_failed_arrivals().any(|(guest, _)| guest == id) {
        todo += &format!(". No further guest goes there before pitlane retry {}", case.id);
    }
    let does = "does not reset it, because that would discard its memory.";

    let text = notice_text(Page(PageCause::GuestDown), &subject_for_down_guest(id), title, does, todo);
    let text = with_last_move(text, id, &why, context);
    Some(NoticeText { facts: [vec![format_line("Why", &why.to_string())], text.facts].concat(), ..text })
}

/// The page for the guest's failed arrival has said already that it hangs.
pub(super) fn repeats_page_for_hung_guest(event: &JournalEvent, context: &CaseContext) -> bool {
    let JournalEvent::Drain(DrainEvent::GuestUnhealthy {
        wait: Wait::Guest(GuestWait::GuestDown { guest, why: GuestDownCause::Hung(_), .. }),
    }) = event
    else {
        return false;
    };
    context.case.owed.failed_arrivals.contains_key(guest) && is_issued(&subject_for_down_guest(*guest), context)
}

/// A guest that fails soon after its move may have failed because of it.
fn with_last_move(text: NoticeText, id: GuestId, why: &GuestDownCause, context: &CaseContext) -> NoticeText {
    let guest = context.watched_guest(id).filter(|guest| guest.is_down());
    let Some(last) = guest.and_then(|guest| guest.moves.last()) else { return text };

    let facts = vec![format_line("Moved", &format!("from {} to {}, just before it failed", last.from, last.to))];
    if *why != GuestDownCause::NotStarted {
        return NoticeText { facts, ..text };
    }
    let title = format!("{}: guest {id} has stopped on {} after its move", context.case.node, last.to);
    let todo = format!("read the journal of {} to see why it stopped. If it stays off: {}", last.to, text.todo);
    NoticeText { title, todo, facts, ..text }
}

/// Ends the closing notice with what was measured, and names each guest that has failed.
pub(super) fn with_summary_of_moves(text: NoticeText, context: &CaseContext) -> NoticeText {
    let moved = context.guest_watch().map(GuestWatch::list_moved_guests).unwrap_or_default();
    let Some(summary) = MoveSummary::of_guests(&moved).to_sentence() else { return text };

    let troubles: Vec<String> = moved.iter().filter_map(MovedGuest::describe_trouble).collect();
    let todo = if troubles.is_empty() {
        text.todo
    } else {
        format!("find out why {}. Apart from that: {}", format_list(troubles), text.todo)
    };

    let failed = moved.iter().filter(|guest| guest.has_failed()).map(|guest| format_line("Failed", &guest.to_string()));
    let facts = text.facts.into_iter().chain(failed).collect();
    NoticeText { todo, facts, appendix: vec![summary], ..text }
}
