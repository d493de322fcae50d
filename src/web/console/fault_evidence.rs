//! The card that shows the evidence for a fault: each time the part failed, and how the fault was confirmed.

use maud::{Html, html};
use pitlane_model::api::views::{JournalLine, PartHistory};
use pitlane_model::case::Case;
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at};

use super::{formatting, words};

/// The shortest time span of the chart, so that a failure that just began does not fill its whole width.
const SPAN_MIN: jiff::SignedDuration = jiff::SignedDuration::from_hours(1);
const MARKS_MAX: usize = 100;

pub(crate) fn render_fault_evidence(case: &Case, journal: &[JournalLine], parts: &[PartHistory], now: Time) -> Html {
    let parts: Vec<&PartHistory> = parts.iter().filter(|history| case.faults.contains(&history.part)).collect();
    let first = parts.iter().filter_map(|history| history.failed.first()).map(|failure| failure.from).min();
    let Some(first) = first else { return html! {} };
    let from = first.min(now - SPAN_MIN);
    let span = age_at(now, from).as_secs().max(1);
    let told = |line: &&JournalLine| {
        matches!(
            line.note.what,
            JournalEvent::Case(CaseEvent::ConfirmedSteady { .. } | CaseEvent::ConfirmedFlapping { .. })
        )
    };
    html! {
        section.card #evidence {
            h2 { @if journal.iter().any(|line| told(&line)) { "Evidence" } @else { "When it failed" } }
            ul.gantt.day {
                @for history in &parts {
                    @let name = &case.parts.describe_faulty_part(&history.part).unwrap_or_else(|| history.part.class.clone());
                    li { b title=(name) { (name) } svg role="img" aria-label={ (name) " failed " (format_count(history.failed.len(), "time")) } {
                        rect.base y="10" width="100%" height="4" rx="2" {}
                        @for failure in history.failed.iter().rev().take(MARKS_MAX) {
                            @let lasted = age_at(failure.until.unwrap_or(now), failure.from).as_secs();
                            rect.you x=(formatting::format_percent(age_at(failure.from, from).as_secs(), span))
                                width=(formatting::format_percent(lasted.max(span / 80), span)) y="2" height="20" rx="1" {}
                        }
                    } }
                }
                li aria-hidden="true" { span {} svg {
                    text x="0%" y="13" { (formatting::format_time_of_day(from)) } text x="100%" y="13" text-anchor="end" { "now" }
                } }
            }
            @for line in journal.iter().filter(told) { p { (words::format_journal_entry(line, now)) } }
        }
    }
}
