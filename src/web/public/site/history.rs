//! What is over: a page for each month.

use jiff::civil::Date;
use maud::{Markup, html};
use pitlane_model::maintenance::Stage;
use pitlane_model::time::{Time, age};

use super::{File, View, incident_path, work_path};

/// A maintenance or an incident that is over.
pub struct PastEvent {
    at: Time,
    month: Date,
    path: String,
    title: String,
    summary: String,
}

/// Newest first.
pub fn past(view: &View) -> Vec<PastEvent> {
    let (words, language) = (view.words, view.words.language);
    let event = |at, path, title, how: String| {
        let date = words.zone().to_datetime(at).date();
        PastEvent {
            at,
            month: date.first_of_month(),
            path,
            title,
            summary: format!("{} · {how}", language.date(date)),
        }
    };
    let works = view.site.maintenances.iter().filter(|work| work.latest.stage.over()).map(|work| {
        let last = &work.latest;
        let (at, how) = match last.stage {
            Stage::Cancelled => (last.at, words.stage(last.stage)),
            _ => (
                last.begins,
                format!("{} · {}", language.duration(age(last.ends, last.begins)), words.harm(last)),
            ),
        };
        event(at, work_path(work), words.work_title(work), how)
    });
    let incidents = view.incidents.iter().filter_map(|incident| {
        let took = language.duration(age(incident.ended()?, incident.began));
        let how = format!("{took} · {}", words.progress(incident.latest.progress));
        Some(event(incident.began, incident_path(incident), words.title(incident.latest), how))
    });
    let mut all: Vec<_> = works.chain(incidents).collect();
    all.sort_by_key(|event| std::cmp::Reverse(event.at));
    all
}

pub fn list(events: &[PastEvent], root: &str) -> Markup {
    html! { ul.list { @for event in events {
        li { b { a href={ (root) (event.path) } { (event.title) } } br; small { (event.summary) } }
    } } }
}

/// The first page has the newest month, and links to the others.
pub fn pages(view: &View) -> Vec<File> {
    let (past, title) = (past(view), view.text("status.history"));
    let months: Vec<&[PastEvent]> = past.chunk_by(|a, b| a.month == b.month).collect();
    let name = |events: &[PastEvent]| view.words.language.month(events[0].month);
    let file = |events: &[PastEvent]| events[0].month.strftime("%Y-%m.html").to_string();
    let month = |events: &[PastEvent]| html! { h1 { (title) } section.card { h2 { (name(events)) } (list(events, "../")) } };
    let first = html! { @match months.split_first() {
        Some((newest, older)) => { (month(newest)) p.row { @for events in older { a.btn href=(file(events)) { (name(events)) } } } }
        None => { h1 { (title) } section.card { p { (view.text("status.none_before")) } } }
    } };
    let pages = months
        .iter()
        .map(|events| view.page(&format!("history/{}", file(events)), &name(events), month(events)));
    pages.chain([view.page("history/index.html", title, first)]).collect()
}
