//! The history of finished incidents and maintenance, with one page per month.

use std::collections::BTreeSet;

use jiff::civil::Date;
use maud::{Html, html};
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::time::{Time, age_at};

use super::{SiteFile, SiteRenderer, incident_path, maintenance_path};

/// A maintenance or an incident that is over.
pub(crate) struct PastEvent {
    at: Time,
    month: Date,
    path: String,
    title: String,
    summary: String,
}

/// Collects the maintenances and incidents that are over, newest first.
pub(crate) fn collect_past_events(renderer: &SiteRenderer) -> Vec<PastEvent> {
    let words = renderer.words;
    let language = renderer.words.language;
    let event = |at, path, title, how: String| {
        let date = words.time_zone().to_datetime(at).date();
        PastEvent {
            at,
            month: date.first_of_month(),
            path,
            title,
            summary: format!("{} · {how}", language.format_date(date)),
        }
    };
    let works = renderer.site.maintenances.iter().filter(|work| work.latest.stage.is_over()).map(|work| {
        let last = &work.latest;
        let (at, how) = match last.stage {
            MaintenanceStage::Cancelled => (last.at, words.describe_stage(last)),
            _ => (
                last.begins,
                format!("{} · {}", language.format_duration(age_at(last.ends, last.begins)), words.describe_harm(last)),
            ),
        };
        event(at, maintenance_path(work), words.maintenance_title(work), how)
    });
    let incidents = renderer.incidents.iter().filter_map(|incident| {
        let took = language.format_duration(age_at(incident.resolved_at()?, incident.began));
        let how = format!("{took} · {}", words.progress_label(incident.latest.progress));
        Some(event(incident.began, incident_path(incident), words.post_title(incident.latest), how))
    });
    let mut all: Vec<_> = works.chain(incidents).collect();
    all.sort_by_key(|event| std::cmp::Reverse(event.at));
    all
}

pub(crate) fn render_event_list(events: &[PastEvent], root_path: &str) -> Html {
    html! { ul.list { @for event in events {
        li { b { a href={ (root_path) (event.path) } { (event.title) } } br; small { (event.summary) } }
    } } }
}

/// Renders one page per month, and an index that shows the newest month and links to the others.
pub(crate) fn render_history_pages(renderer: &SiteRenderer) -> Vec<SiteFile> {
    let past = collect_past_events(renderer);
    let title = renderer.translate_key("status.history");
    let months: Vec<&[PastEvent]> = past.chunk_by(|a, b| a.month == b.month).collect();
    let name = |events: &[PastEvent]| renderer.words.language.format_month(events[0].month);
    let file = |events: &[PastEvent]| events[0].month.strftime("%Y-%m.html").to_string();
    let month = |events: &[PastEvent]| html! { h1 { (title) } section.card { h2 { (name(events)) } (render_event_list(events, "../")) } };
    let since = renderer.words.time_zone().to_datetime(renderer.site.observed.since.unwrap_or(renderer.now)).date();
    let language = renderer.words.language;
    let observed_since = language.render_text("status.observed_since", &[("date", &language.format_date(since))]);
    let first = html! { @match months.split_first() {
        Some((newest, older)) => { (month(newest)) p.row { @for events in older { a.btn href=(file(events)) { (name(events)) } } } }
        None => { h1 { (title) } section.card { p { (renderer.translate_key("status.none_before")) " " (observed_since) } } }
    } };
    let pages = months
        .iter()
        .map(|events| renderer.render_page_file(&format!("history/{}", file(events)), &name(events), month(events)));
    pages
        .chain(render_emptied_months(renderer, &past))
        .chain([renderer.render_page_file("history/index.html", title, first)])
        .collect()
}

/// Renders an empty page for each month that had only withdrawn incidents. Nothing links to it, but it overwrites the
/// month's old page in the static copy.
fn render_emptied_months(renderer: &SiteRenderer, past: &[PastEvent]) -> Vec<SiteFile> {
    let month_of = |at: Time| renderer.words.time_zone().to_datetime(at).date().first_of_month();
    let mut months: BTreeSet<Date> =
        renderer.site.withdrawn.iter().map(|tombstone| month_of(tombstone.began.unwrap_or(tombstone.at))).collect();
    months.retain(|month| past.iter().all(|event| event.month != *month));
    let render_month = |month: Date| {
        let name = renderer.words.language.format_month(month);
        let main = html! { h1 { (name) } section.card { p { (renderer.translate_key("status.none_before")) } } };
        renderer.render_page_file(&month.strftime("history/%Y-%m.html").to_string(), &name, main)
    };
    months.into_iter().map(render_month).collect()
}
