//! The parts of a report that cover an outage and the vendor: the promised and the actual durations.

use super::{PromisedDuration, period_between};
use crate::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use crate::recovery::GuestOutcome;
use crate::time::Time;
use crate::timeline::TimelineEntry;

pub(super) fn guest_outcomes(entries: &[JournalEntry]) -> Vec<GuestOutcome> {
    let all = entries.iter().filter_map(|entry| match &entry.what {
        JournalEvent::Recovery(RecoveryEvent::OutageOver { guests, .. }) => Some(guests.clone()),
        _ => None,
    });
    all.flatten().collect()
}

pub(super) fn vendor_updates(entries: &[JournalEntry]) -> Vec<TimelineEntry> {
    entries
        .iter()
        .filter(|entry| matches!(entry.what, JournalEvent::Recovery(RecoveryEvent::VendorNoted { .. })))
        .map(TimelineEntry::from)
        .collect()
}

pub(super) fn promised_recovery_durations(entries: &[JournalEntry], end: Time) -> Vec<PromisedDuration> {
    let of_guests = guest_outcomes(entries).into_iter().filter_map(|guest| {
        let what = format!("bringing guest {} back", guest.guest);
        let promised = guest.promised?;
        Some(PromisedDuration {
            what,
            promised,
            by: None,
            took: guest.down,
            kept: Some(guest.down.is_some_and(|down| down <= promised)),
        })
    });
    of_guests.chain(promised_vendor_delivery(entries, end)).collect()
}

/// Compares the vendor's delivery with the first time that it promised. Promising a later time does not extend the
/// deadline.
fn promised_vendor_delivery(notes: &[JournalEntry], end: Time) -> Option<PromisedDuration> {
    let entries = notes.iter().filter_map(|note| match &note.what {
        JournalEvent::Recovery(RecoveryEvent::VendorNoted { entry, .. }) => Some((note.at, entry)),
        _ => None,
    });
    let opened = entries.clone().next_back()?.1.opened_at?;
    let by = entries.clone().find_map(|(_, entry)| entry.promised_by)?;
    let delivered = entries.rev().take_while(|(_, entry)| entry.delivered).last().map(|(at, _)| at);
    Some(PromisedDuration {
        what: "the vendor's delivery".to_owned(),
        promised: period_between(opened, by),
        by: None,
        took: delivered.map(|at| period_between(opened, at)),
        kept: delivered.map(|at| at <= by).or((end > by).then_some(false)),
    })
}
