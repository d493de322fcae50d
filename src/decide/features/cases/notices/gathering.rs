//! One cause gives one message, however many guests it concerns.

use std::collections::BTreeMap;

use pitlane_model::ids::GuestId;
use pitlane_model::notice::NoticeId;
use pitlane_model::text::words::format_guest_ids;

use crate::features::case_context::CaseContext;
use crate::features::notices::NoticeDraft;

/// The start of the subject for a guest that cannot be moved back. A case sends one such message.
pub(super) const STAYS_AWAY: &str = "stays-away-";

/// Of drafts that differ only in their guest, the first names the others, and has their advice too. The others reach
/// nobody.
pub(super) fn gather_drafts_of_one_cause(drafts: &mut [NoticeDraft], context: &CaseContext) {
    let mut by_cause: BTreeMap<String, Vec<(usize, GuestId)>> = BTreeMap::new();
    for (position, draft) in drafts.iter().enumerate() {
        if let Some((guest, cause)) = find_guest_and_cause(draft, context) {
            by_cause.entry(cause).or_default().push((position, guest));
        }
    }

    for group in by_cause.values() {
        let [(first, _), others @ ..] = group.as_slice() else { continue };
        for (position, _) in others {
            let advice = drafts[*position].text.todo.clone();
            drafts[*position].remove_recipients();
            if !drafts[*first].text.todo.contains(&advice) {
                drafts[*first].text.todo += &format!("\n{advice}");
            }
        }
        if !others.is_empty() {
            let guests: Vec<GuestId> = others.iter().map(|(_, guest)| *guest).collect();
            drafts[*first].text.title += &format!(". The same holds for {}", format_guest_ids(&guests));
        }
    }

    let prefix = NoticeId::for_case(context.case.id, STAYS_AWAY).0;
    if context.view.state.issued_notices.iter().any(|id| id.0.starts_with(&prefix)) {
        let repeated = drafts.iter_mut().filter(|draft| draft.text.subject.starts_with(&prefix));
        repeated.for_each(NoticeDraft::remove_recipients);
    }
}

/// The subject of a notice about a guest ends with its ID. The cause is all that remains without the guest.
fn find_guest_and_cause(draft: &NoticeDraft, context: &CaseContext) -> Option<(GuestId, String)> {
    let (topic, number) = draft.text.subject.rsplit_once('-')?;
    let (guest, debt) = context.case.owed.guests.iter().find(|(id, _)| id.to_string() == number)?;
    let title = draft.text.title.replace(&format!("({})", debt.name), "").replace(&format!(" {guest}"), "");
    Some((*guest, format!("{topic} {} {title}", draft.text.kind.urgency().name())))
}
