//! The notices about what a technician writes.

use pitlane_model::case::Case;
use pitlane_model::conversation::ConversationEntry;
use pitlane_model::conversation::ProblemKind;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::text::words::format_count;

use crate::features::notices::{NoticeText, notice_text};

/// The notice for an entry of the conversation, if it has one.
pub(super) fn conversation_notice(entry: &ConversationEntry, case: &Case) -> Option<NoticeText> {
    let ConversationEntry::Message { number, text, report, photos, notifies: true } = entry else { return None };
    let id = case.id;
    let node = &case.node;
    let subject = format!("message-{number}");
    let text = if text.is_empty() { format_count(photos.len(), "photo") } else { text.clone() };
    let answer = format!("answer on the case's page, or pitlane answer {id} TEXT");
    let writes = format!("{node}: the technician writes: {text}");

    let (title, does) = match report {
        Some(problem) => (
            match problem {
                ProblemKind::CannotFinish => format!("{node}: the technician cannot finish: {text}"),
                _ => format!("{node}: the technician reports {problem}: {text}"),
            },
            "undoes nothing and moves no guest back until an operator lets the work go on.",
        ),
        None if case.conversation.hold().is_some() => {
            (writes, "keeps the work stopped. The technician waits at the server.")
        }
        None => return Some(notice_text(Tell, &subject, writes, "goes on.", answer)),
    };
    Some(notice_text(Page(PageCause::Question), &subject, title, does, format!("{answer} with --stop or --go-on")))
}
