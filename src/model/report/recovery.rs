//! The report's part about an outage and the vendor: what was promised, and how long it took.

use super::{Line, Promise, span};
use crate::note::{Note, Noted};
use crate::recovery::GuestOutcome;
use crate::time::Time;

pub(super) fn outcomes(notes: &[Note]) -> Vec<GuestOutcome> {
    let all = notes.iter().filter_map(|note| match &note.what {
        Noted::OutageOver { guests, .. } => Some(guests.clone()),
        _ => None,
    });
    all.flatten().collect()
}

pub(super) fn vendor(notes: &[Note]) -> Vec<Line> {
    notes.iter().filter(|note| matches!(note.what, Noted::VendorNoted { .. })).map(Line::from).collect()
}

pub(super) fn promises(notes: &[Note], end: Time) -> Vec<Promise> {
    let of_guests = outcomes(notes).into_iter().filter_map(|guest| {
        let (what, promised) = (format!("bringing guest {} back", guest.guest), guest.promised?);
        Some(Promise {
            what,
            promised,
            by: None,
            took: guest.down,
            kept: Some(guest.down.is_some_and(|down| down <= promised)),
        })
    });
    of_guests.chain(of_vendor(notes, end)).collect()
}

/// The first promise counts: a vendor who names a later time has broken it.
fn of_vendor(notes: &[Note], end: Time) -> Option<Promise> {
    let entries = notes.iter().filter_map(|note| match &note.what {
        Noted::VendorNoted { entry, .. } => Some((note.at, entry)),
        _ => None,
    });
    let opened = entries.clone().next_back()?.1.opened_at?;
    let by = entries.clone().find_map(|(_, entry)| entry.promised_by)?;
    let delivered = entries.rev().take_while(|(_, entry)| entry.delivered).last().map(|(at, _)| at);
    Some(Promise {
        what: "the vendor's delivery".to_owned(),
        promised: span(opened, by),
        by: None,
        took: delivered.map(|at| span(opened, at)),
        kept: delivered.map(|at| at <= by).or((end > by).then_some(false)),
    })
}
