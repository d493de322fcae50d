//! The first page: one sentence, what goes on now, the services, planned work, and what was before.

use jiff::ToSpan as _;
use jiff::civil::Date;
use maud::{Markup, html};
use pitlane_model::maintenance::Stage;
use pitlane_model::news::Incident;

use super::parts::mark;
use super::{File, View, history, incident_path, work_path};

const DAYS: usize = 60;
/// Of each open incident; its own page has all.
const POSTS_SHOWN: usize = 3;
const PAST_SHOWN: usize = 5;

pub fn page(view: &View) -> File {
    let View { site, words, now, .. } = *view;
    let (level, past) = (site.level(None), history::past(view));
    let main = html! {
        section class={ "call " (mark(level).class()) } { (mark(level).icon()) div {
            h1 { (words.headline(level)) }
            @if let (None, Some(work)) = (site.open_incidents().next(), site.under_way().next()) {
                p { (words.stage(work.latest.stage)) }
            }
            (view.freshness(site.next_update(now)))
        } }
        @for incident in site.open_incidents() { section.card {
            div.head { h2 { a href=(incident_path(&incident)) { (words.title(incident.latest)) } } (view.incident_tag(&incident)) }
            (view.outlook(&incident))
            (view.posts(&incident.posts, POSTS_SHOWN))
        } }
        @for work in site.under_way() { section.card {
            div.head { h2 { a href=(work_path(work)) { (words.work_title(work)) } } (view.work_tag(work)) }
            (view.steps(work))
            p { (words.ends(view.work_ends(work), now)) " " (words.harm(&work.latest)) }
        } }
        (services(view))
        (planned(view))
        @if !past.is_empty() { section.card {
            h2 { (view.text("status.before")) }
            (history::list(&past[..past.len().min(PAST_SHOWN)], ""))
        } }
    };
    view.page("index.html", &words.headline(level), main)
}

fn services(view: &View) -> Markup {
    html! { section.card {
        div.head {
            h2 { (view.text("status.services")) }
            small { (view.words.language.say("status.last_days", &[("n", &DAYS.to_string())])) }
        }
        ul.list { @for service in &view.site.settings.services { li {
            @let level = view.site.level(Some(service));
            div.head { b { (view.words.service(service)) } (mark(level).say(&view.words.level(level))) }
            (days(view, service))
        } } }
    } }
}

/// A bar for each day. Days with an incident are higher.
fn days(view: &View, service: &str) -> Markup {
    let (language, date) = (view.words.language, |at| view.words.zone().to_datetime(at).date());
    let span = |incident: &Incident| date(incident.began)..=date(incident.ended().unwrap_or(view.now));
    let incidents =
        view.incidents.iter().filter(|incident| incident.posts.iter().any(|post| post.affects(service)));
    let spans: Vec<_> = incidents.map(span).collect();
    let bad = |day: &Date| spans.iter().any(|span| span.contains(day));
    let days: Vec<Date> = date(view.now).series((-1).day()).take(DAYS).collect();
    let named: Vec<_> = days.iter().copied().filter(bad).map(|day| language.date(day)).collect();
    let key = if named.is_empty() { "status.days_good" } else { "status.days_bad" };
    html! { svg.days role="img" aria-label=(language.say(key, &[("days", &named.join("; "))])) {
        @for (n, day) in days.iter().rev().enumerate() {
            @let x = format!("{:.2}%", n as f64 * 100.0 / DAYS as f64);
            @if bad(day) { rect.you x=(x) width="1.2%" height="20" rx="2" { title { (language.date(*day)) } } }
            @else { rect.good x=(x) width="1.2%" y="4" height="12" rx="2" {} }
        }
    } }
}

fn planned(view: &View) -> Markup {
    html! { section.card {
        h2 { (view.text("status.planned")) }
        @if view.site.planned().next().is_none() { p.dim { (view.text("status.none_planned")) } }
        @else { ul.list { @for work in view.site.planned() { li {
            b { a href=(work_path(work)) { (view.words.work_title(work)) } } br;
            @if work.latest.stage == Stage::Postponed { (view.words.stage(Stage::Postponed)) }
            @else { (view.frame().window(work.latest.begins, work.latest.ends)) }
            br; small { (view.words.harm(&work.latest)) }
        } } } }
    } }
}
