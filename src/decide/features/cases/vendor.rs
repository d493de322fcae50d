//! Tracks the hardware vendor's support ticket for a case: its number and its promised times.

use pitlane_model::ids::Person;
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{VendorCase, VendorEntry};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::format_timestamp;

use super::notices::draft_case_notice;
use crate::features::case_context::CaseContext;
use crate::features::notices::{add_notice, notice_text};
use crate::view::is_time_unknown;

/// Returns the vendor entry of the case, including any update made in this turn.
pub(crate) fn current_vendor_entry<'t>(context: &'t CaseContext) -> Option<&'t VendorEntry> {
    let noted = context.journal.iter().rev().find_map(|note| match &note.what {
        JournalEvent::Recovery(RecoveryEvent::VendorNoted { entry, .. }) => Some(entry),
        _ => None,
    });
    noted.or_else(|| context.view.state.vendor_entry(context.case.id))
}

pub(crate) fn update_vendor_entry(
    context: &mut CaseContext,
    operator: Person,
    update: &VendorEntry,
    decision: &mut TurnDecision,
) -> Result<(), Message> {
    let entry = current_vendor_entry(context).cloned().unwrap_or_default().with_update(update, context.view.now);
    let before_opening = |at: Option<_>| at.is_some() && at < entry.opened_at;
    let mistakes = [
        (entry.number.is_none(), "the vendor's case number is missing"),
        (entry.opened_at > Some(context.view.now), "the vendor's case cannot be opened in the future"),
        (
            before_opening(entry.promised_by) || before_opening(entry.next_at),
            "a time is earlier than the opening of the vendor's case",
        ),
    ];
    let mistakes: Vec<_> = mistakes.into_iter().filter_map(|(wrong, text)| wrong.then_some(text)).collect();
    if !mistakes.is_empty() {
        return Err(message!("{}; see pitlane vendor --help", mistakes.join("; ")));
    }
    decision.records.push(VendorCase { case: context.case.id, entry: entry.clone() }.to_write());
    context.record_event(RecoveryEvent::VendorNoted { by: operator, entry });
    Ok(())
}

/// Adds reminders about the hardware vendor's support ticket. They page a person only while guests are down.
pub(crate) fn add_vendor_notices(entry: &VendorEntry, context: &CaseContext, decision: &mut TurnDecision) {
    if is_time_unknown(context.view) {
        return;
    }

    let urgency = if context.has_outage_with_guests_down() { Page(PageCause::VendorLate) } else { Tell };
    let number = entry.number.as_deref().unwrap_or_default();
    let next = entry.next.as_deref().unwrap_or("the vendor");

    for (subject, at, title) in [
        ("late", entry.promised_by, format!("the vendor is late with case {number}")),
        ("ask", entry.next_at, format!("time to ask {next} about case {number}")),
    ] {
        let Some(at) = at.filter(|at| *at <= context.view.now && !entry.delivered && context.case.is_open()) else {
            continue;
        };

        let todo = format!("ask {next}, and note the answer with pitlane vendor {}", context.case.id);
        let subject = format!("vendor/{subject}/{}", format_timestamp(at));
        let text = notice_text(
            urgency,
            &subject,
            format!("{}: {title}", context.case.node),
            &format!("waits. {}.", capitalize_first(&entry.to_string())),
            todo,
        );
        add_notice(draft_case_notice(context, text), false, context.view, decision);
    }
}
