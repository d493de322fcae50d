//! The Atom feed, the calendar and the badge.

use maud::{Markup, html};
use pitlane_model::icalendar::{self, Event};
use pitlane_model::maintenance::{Maintenance, Stage};
use pitlane_model::news::Level;
use pitlane_model::plain::deceives;
use pitlane_model::time::{Time, to_the_second};

use super::{View, incident_path, statuspage, work_path};

const ENTRIES_MAX: usize = 100;

/// Each update is an entry of its own, so that readers show it as new.
struct Entry {
    id: String,
    at: Time,
    title: String,
    category: String,
    path: String,
    text: String,
}

pub fn atom(view: &View) -> String {
    let provider = &view.site.settings.provider;
    // A tag has only the host before its date; port and path go behind it.
    let (host, rest) =
        provider.site().split_at(provider.site().find([':', '/']).unwrap_or(provider.site().len()));
    let id =
        |name: &str| format!("tag:{host},2026:{}", format!("{rest}/{name}").trim_start_matches([':', '/']));
    let entries = entries(view);
    xml(html! { feed xmlns="http://www.w3.org/2005/Atom" "xml:lang"=(view.words.language.code) {
        id { (id(&format!("feed/{}", view.words.language.code))) }
        title { (provider.name) " · " (view.text("status.status")) }
        updated { (to_the_second(entries.first().map_or(view.now, |entry| entry.at))) }
        author { name { (provider.name) } }
        link rel="self" href=(view.link("feed.atom")) {}
        link href=(view.link("index.html")) {}
        @for one in entries.iter().take(ENTRIES_MAX) { entry {
            id { (id(&one.id)) }
            title { (one.title) }
            updated { (to_the_second(one.at)) }
            category term=(one.category) {}
            link href=(view.link(&one.path)) {}
            content type="text" { (one.text) }
        } }
    } })
}

/// Newest first.
fn entries(view: &View) -> Vec<Entry> {
    let (words, mut all) = (view.words, Vec::new());
    for work in &view.site.maintenances {
        all.extend(work.updates().enumerate().map(|(n, update)| Entry {
            id: format!("maintenance/{}/{n}", work.case),
            at: update.at,
            title: format!("{} · {}", words.work_title(work), words.change(update)),
            category: match update.stage {
                Stage::Cancelled => "cancelled".to_owned(),
                stage => statuspage::status(stage).replace('_', "-"),
            },
            path: work_path(work),
            text: words.whole_update(update),
        }));
    }
    for incident in view.incidents {
        all.extend(incident.posts.iter().map(|post| Entry {
            id: format!("incident/{}/{}", post.incident, post.id),
            at: post.order,
            title: format!("{} · {}", words.title(post), words.progress(post.progress)),
            category: post.progress.name().to_owned(),
            path: incident_path(incident),
            text: words.whole_post(post),
        }));
    }
    all.sort_by_key(|entry| entry.at);
    all.reverse();
    all
}

pub fn calendar(view: &View, works: &[Maintenance]) -> String {
    let settings = &view.site.settings;
    let event = |work: &Maintenance| Event {
        case: work.case,
        sequence: work.earlier.len(),
        update: work.latest,
        account: "public".to_owned(),
        objects: settings.services.iter().take(1).cloned().collect(),
        summary: format!("{} · {}", settings.provider.name, view.words.work_title(work)),
        description: view.words.whole_update(&work.latest),
        link: view.link(&work_path(work)),
    };
    icalendar::calendar(&settings.provider, &works.iter().map(event).collect::<Vec<_>>())
}

pub fn badge(view: &View) -> String {
    let level = view.site.level(None);
    let colour = match level {
        Level::Works => "#0d6b45",
        Level::Watching | Level::Maintenance => "#1f55c0",
        Level::Slow | Level::Partial => "#965000",
        Level::Down => "#b2231a",
    };
    let words = view.words.headline(level);
    let width = 7 * words.chars().count() + 16;
    xml(
        html! { svg xmlns="http://www.w3.org/2000/svg" width=(width) height="20" role="img" aria-label=(words) {
            rect width="100%" height="20" rx="4" fill=(colour) {}
            text x="50%" y="14" text-anchor="middle" fill="#fff" font-family="Verdana,sans-serif" font-size="11" { (words) }
        } },
    )
}

/// Without the characters that XML forbids: one of them makes readers refuse the whole feed.
fn xml(root: Markup) -> String {
    let forbidden = |c| c != '\n' && deceives(c) || matches!(c, '\u{fffe}' | '\u{ffff}');
    format!("<?xml version=\"1.0\" encoding=\"utf-8\"?>\n{}\n", root.into_string().replace(forbidden, " "))
}
