//! The notices about what a technician writes.

use pitlane_model::case::Case;
use pitlane_model::conversation::ConversationEntry;
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::text::words::format_count;

use crate::features::notices::{NoticeText, notice_text};

/// The notice for an entry of the conversation, if it has one.
pub(super) fn conversation_notice(entry: &ConversationEntry, case: &Case) -> Option<NoticeText> {
    let ConversationEntry::Message { number, text, report, photos, notifies: true } = entry else { return None };
    let id = case.id;
    let node = &case.node;
    let subject = format!("message-{number}");
    let text = if text.is_empty() { format_count(photos.len(), "photo") } else { text.clone() };
    let decide = format!("answer on the case's page, or pitlane answer {id} TEXT with --stop or --go-on");
    Some(match report {
        Some(problem) => notice_text(
            Page,
            &subject,
            format!("{node}: the technician reports {problem}: {text}"),
            "undoes nothing and moves no guest back until an operator lets the work go on.",
            decide,
        ),
        None if case.conversation.hold().is_some() => notice_text(
            Page,
            &subject,
            format!("{node}: the technician writes: {text}"),
            "keeps the work stopped. The technician waits at the server.",
            decide,
        ),
        None => notice_text(
            Tell,
            &subject,
            format!("{node}: the technician writes: {text}"),
            "goes on.",
            format!("answer on the case's page, or pitlane answer {id} TEXT"),
        ),
    })
}
