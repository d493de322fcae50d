//! The vendor's clock of a case.

use pitlane_model::ids::Person;
use pitlane_model::note::Noted;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{VendorCase, VendorEntry};
use pitlane_model::state::Decision;

use crate::turn::Turn;

/// With what was noted in this turn.
pub fn of<'t>(turn: &'t Turn) -> Option<&'t VendorEntry> {
    let noted = turn.notes.iter().rev().find_map(|note| match &note.what {
        Noted::VendorNoted { entry, .. } => Some(entry),
        _ => None,
    });
    noted.or_else(|| turn.view.state.vendor(turn.case.id))
}

pub fn note(turn: &mut Turn, by: Person, news: &VendorEntry, out: &mut Decision) -> Result<(), String> {
    let entry = of(turn).cloned().unwrap_or_default().updated(news, turn.view.now);
    let before_opening = |at: Option<_>| at.is_some() && at < entry.opened_at;
    let mistakes = [
        (entry.number.is_none(), "the vendor's case number is missing"),
        (entry.opened_at > Some(turn.view.now), "the vendor's case cannot be opened in the future"),
        (
            before_opening(entry.promised_by) || before_opening(entry.next_at),
            "a time lies before the opening of the vendor's case",
        ),
    ];
    let mistakes: Vec<_> = mistakes.into_iter().filter_map(|(wrong, text)| wrong.then_some(text)).collect();
    if !mistakes.is_empty() {
        return Err(format!("{}; see pitlane vendor --help", mistakes.join("; ")));
    }
    out.records.push(VendorCase { case: turn.case.id, entry: entry.clone() }.put());
    turn.note(Noted::VendorNoted { by, entry });
    Ok(())
}
