//! Why pitlane believes that a part is broken: each time that it failed, and what that was taken for.

use maud::{Markup, html};
use pitlane_model::case::Case;
use pitlane_model::note::Noted;
use pitlane_model::shown::{PartHistory, StoryLine};
use pitlane_model::time::{Time, age};
use pitlane_model::words::count;

use super::{when, words};

/// The least that is shown: a failure of this minute is no line from edge to edge.
const SPAN_MIN: jiff::SignedDuration = jiff::SignedDuration::from_hours(1);
const MARKS_MAX: usize = 100;

pub fn why(case: &Case, story: &[StoryLine], parts: &[PartHistory], now: Time) -> Markup {
    let parts: Vec<&PartHistory> =
        parts.iter().filter(|history| case.faults.contains(&history.part)).collect();
    let first = parts.iter().filter_map(|history| history.failed.first()).map(|failure| failure.from).min();
    let Some(first) = first else { return html! {} };
    let from = first.min(now - SPAN_MIN);
    let span = age(now, from).as_secs().max(1);
    let told = |line: &&StoryLine| matches!(line.note.what, Noted::Steady { .. } | Noted::Flapping { .. });
    html! {
        section.card data-live="belief" {
            h2 { @if story.iter().any(|line| told(&line)) { "Why pitlane believes it" } @else { "When it failed" } }
            ul.gantt.day {
                @for history in &parts {
                    @let name = if history.part.component.is_empty() { &history.part.class } else { &history.part.component };
                    li { b title=(name) { (name) } svg role="img" aria-label={ (name) " failed " (count(history.failed.len(), "time")) } {
                        rect.base y="10" width="100%" height="4" rx="2" {}
                        @for failure in history.failed.iter().rev().take(MARKS_MAX) {
                            @let lasted = age(failure.until.unwrap_or(now), failure.from).as_secs();
                            rect.you x=(when::percent(age(failure.from, from).as_secs(), span))
                                width=(when::percent(lasted.max(span / 80), span)) y="2" height="20" rx="1" {}
                        }
                    } }
                }
                li aria-hidden="true" { span {} svg {
                    text x="0%" y="13" { (when::hour(from)) } text x="100%" y="13" text-anchor="end" { "now" }
                } }
            }
            @for line in story.iter().filter(told) { p { (words::line(line, now)) } }
        }
    }
}
