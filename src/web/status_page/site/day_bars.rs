//! The history of one service on the front page: a bar for each day.

use std::ops::RangeInclusive;

use jiff::ToSpan as _;
use jiff::civil::Date;
use maud::{Html, html};
use pitlane_model::status_page::{DayObservation, HISTORY_DAYS};
use pitlane_model::time::Time;

use super::SiteRenderer;

#[derive(Clone, Copy, PartialEq, Eq)]
enum DayMark {
    Incident,
    /// Servers were off or restarted, by maintenance or by a failure for which no incident was opened.
    Interrupted,
    Good,
    NotObserved,
}

/// Renders the bars, oldest first. Their heights differ as well as their colours.
pub(super) fn render_day_bars(renderer: &SiteRenderer, service: &str) -> Html {
    let language = renderer.words.language;
    let days = mark_days(renderer, service);
    let title = |key, day: Date| language.render_text(key, &[("days", &language.format_date(day))]);
    html! { svg.days role="img" aria-label=(describe_days(renderer, &days)) {
        @for (n, (day, mark)) in days.iter().rev().enumerate() {
            @let x = format!("{:.2}%", n as f64 * 100.0 / HISTORY_DAYS as f64);
            @match mark {
                DayMark::Incident => { rect.you x=(x) width="1.2%" height="20" rx="2" { title { (title("status.days_bad", *day)) } } }
                DayMark::Interrupted => { rect.pit x=(x) width="1.2%" y="2" height="16" rx="2" { title { (title("status.days_off", *day)) } } }
                DayMark::Good => { rect.good x=(x) width="1.2%" y="4" height="12" rx="2" {} }
                DayMark::NotObserved => { rect.idle x=(x) width="1.2%" y="8" height="4" rx="2" {} }
            }
        }
    } }
}

/// Explains the colours of the bars.
pub(super) fn render_day_legend(renderer: &SiteRenderer) -> Html {
    let entries = [
        ("ok", "status.days_good"),
        ("you", "status.legend.incident"),
        ("pit", "status.legend.off"),
        ("idle", "status.legend.unknown"),
    ];
    html! { p.row { @for (class, key) in entries { small {
        svg.key aria-hidden="true" { rect class=(class) width="12" height="12" rx="3" {} } " " (renderer.translate_key(key))
    } } } }
}

/// The last days with their marks, newest first.
fn mark_days(renderer: &SiteRenderer, service: &str) -> Vec<(Date, DayMark)> {
    let SiteRenderer { site, incidents, now, .. } = *renderer;
    let date = |at: Time| renderer.words.time_zone().to_datetime(at).date();
    let incident_days: Vec<RangeInclusive<Date>> = incidents
        .iter()
        .filter(|incident| incident.posts.iter().any(|post| post.affects_service(service)))
        .map(|incident| date(incident.began)..=date(incident.resolved_at().unwrap_or(now)))
        .collect();
    let mut maintenance_days: Vec<RangeInclusive<Date>> = Vec::new();
    for work in &site.maintenances {
        let ends = work.updates().skip(1).map(|next| next.at).chain([now]);
        let harmful = work.updates().zip(ends).filter(|(update, _)| update.is_interrupting_guests());
        maintenance_days.extend(harmful.map(|(update, end)| date(update.at)..=date(end)));
    }
    // The first service stands for the guests.
    let is_of_guests = site.settings.services.first().is_some_and(|first| first == service);
    let mark = |day: Date| match site.observed.days.get(&day) {
        _ if incident_days.iter().any(|days| days.contains(&day)) => DayMark::Incident,
        _ if is_of_guests && maintenance_days.iter().any(|days| days.contains(&day)) => DayMark::Interrupted,
        Some(DayObservation::GuestsDown) if is_of_guests => DayMark::Interrupted,
        Some(_) => DayMark::Good,
        None => DayMark::NotObserved,
    };
    date(now).series((-1).day()).take(HISTORY_DAYS).map(|day| (day, mark(day))).collect()
}

/// Says in words what the bars show, for screen readers.
fn describe_days(renderer: &SiteRenderer, days: &[(Date, DayMark)]) -> String {
    let language = renderer.words.language;
    let marked = |wanted: DayMark| days.iter().filter(move |(_, mark)| *mark == wanted).map(|(day, _)| *day);
    let mut parts = Vec::new();
    for (mark, key) in [(DayMark::Incident, "status.days_bad"), (DayMark::Interrupted, "status.days_off")] {
        let named: Vec<String> = marked(mark).map(|day| language.format_date(day)).collect();
        if !named.is_empty() {
            parts.push(language.render_text(key, &[("days", &named.join("; "))]));
        }
    }
    let unknown = marked(DayMark::NotObserved).count();
    if parts.is_empty() && unknown < days.len() {
        parts.push(renderer.translate_key("status.days_good").to_owned());
    }
    if unknown > 0 {
        parts.push(language.render_text("status.days_unknown", &[("n", &unknown.to_string())]));
    }
    parts.join(". ")
}
