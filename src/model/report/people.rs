//! What people gave as the reason of a case, and what they wrote about its work.

use std::collections::BTreeSet;

use super::{LINES_MAX, Line};
use crate::jobs::DONE;
use crate::note::{Note, Noted};
use crate::plain::one_line;
use crate::words;

/// `fan FAN3 and fan FAN4`, or a person's reason.
pub(super) fn why(notes: &[Note]) -> String {
    let mut faults = BTreeSet::new();
    for note in notes {
        match &note.what {
            Noted::PersonOpened { reason, .. } if !reason.trim().is_empty() => return one_line(reason),
            Noted::RecoveryBegun { cause, .. } => return one_line(cause),
            Noted::AlarmOpened { fault, .. } | Noted::FaultJoined { fault } => {
                faults.insert(one_line(&format!("{} {}", fault.class, fault.component)).trim().to_owned());
            }
            _ => {}
        }
    }
    if faults.is_empty() { "maintenance".to_owned() } else { words::list(faults) }
}

/// A tick on the technician's sheet is no text.
pub(super) fn written(notes: &[Note]) -> Vec<Line> {
    let text = |note: &Note| match &note.what {
        Noted::ClaimedDone { note, .. } if !note.trim().is_empty() => Some(note.clone()),
        Noted::Remark { text, .. } | Noted::Calls { text, .. }
            if !text.starts_with(DONE) && !text.starts_with("Photos: ") =>
        {
            Some(text.clone())
        }
        _ => None,
    };
    notes.iter().filter_map(|note| Some(Line { at: note.at, text: text(note)? })).take(LINES_MAX).collect()
}
