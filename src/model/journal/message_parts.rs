//! Builds the parts of journal sentences that need more logic than a format string.

use crate::customers::LetterOccasion;
use crate::observed::PartSource;
use crate::text::words::{format_count, format_list};
use crate::time::Period;

pub(super) fn describe_occasion(occasion: LetterOccasion) -> &'static str {
    match occasion {
        LetterOccasion::Announced => "the announcement",
        LetterOccasion::Reminder => "a reminder",
        LetterOccasion::Moved => "the maintenance has a new date",
        LetterOccasion::Changed => "the effect on their guests has changed",
        LetterOccasion::Postponed => "the maintenance is postponed",
        LetterOccasion::Cancelled => "the maintenance is cancelled",
        LetterOccasion::Begun => "the work has begun",
        LetterOccasion::Late => "the maintenance takes longer",
        LetterOccasion::Finished => "the maintenance is over",
        LetterOccasion::Outage => "their guests are down",
        LetterOccasion::OutageUpdate => "news of the outage",
        LetterOccasion::Recovered => "their guests were down, and the recovery is over",
    }
}

/// Names the sources that could not be read, and then those that were read only in part.
pub(super) fn describe_unread_sources(
    unread_with_reasons: &[(PartSource, String)],
    part_counts: &[(PartSource, usize)],
) -> String {
    let is_partly_read = |source: &PartSource| part_counts.iter().any(|(seen, _)| seen == source);
    let clause = |amount: &str, partly: bool| {
        let sources = unread_with_reasons.iter().filter(|(source, _)| is_partly_read(source) == partly);
        let sources: Vec<String> = sources.map(|(source, why)| format!("{source} ({why})")).collect();
        if sources.is_empty() { String::new() } else { format!("; {amount} from {}", format_list(sources)) }
    };
    clause("nothing", false) + &clause("not everything", true)
}

pub(super) fn describe_whether_operator_is_paged(has_no_channel: bool) -> &'static str {
    if has_no_channel { "Nobody is paged, because notify.page is empty" } else { "The on-call person is paged" }
}

/// Describes a clock's offset, such as `2h ahead`. From an hour on, it is rounded to minutes, because the seconds are
/// measurement noise.
pub fn describe_clock_offset(secs_ahead: i64) -> String {
    let size = secs_ahead.unsigned_abs();
    let size = if size < 3570 { size } else { size.saturating_add(30) / 60 * 60 };
    format!("{} {}", Period::secs(size), if secs_ahead < 0 { "behind" } else { "ahead" })
}

pub(super) fn describe_remaining_debt(guests_away: usize) -> String {
    match guests_away {
        0 => "Nothing is left to undo.".to_owned(),
        guests_away => format!("{} not moved back; nothing else is left to undo.", format_count(guests_away, "guest")),
    }
}

/// Says that a part was replaced. `old_serial` is empty if the old part's serial number was not known.
pub(super) fn describe_replacement(old_serial: &str, new_serial: &str) -> String {
    if old_serial.is_empty() {
        format!("is a new one: {new_serial}")
    } else {
        format!("was replaced: {new_serial} instead of {old_serial}")
    }
}
