//! The Atom feed, the calendar and the badge.

use maud::{Html, html};
use pitlane_model::status_page::Level;
use pitlane_model::status_page::icalendar::{self, CalendarEvent};
use pitlane_model::status_page::maintenance::{MaintenanceStage, PublicMaintenance};
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::time::{Time, format_timestamp};

use super::{SiteRenderer, incident_path, maintenance_path, statuspage};

const ENTRIES_MAX: usize = 100;

/// One update of a maintenance or an incident. Each has its own entry, so that feed readers show it as new.
struct FeedEntry {
    id: String,
    at: Time,
    title: String,
    category: String,
    path: String,
    text: String,
}

pub(crate) fn render_atom_feed(renderer: &SiteRenderer) -> String {
    let provider = &renderer.site.settings.provider;
    // A `tag:` URI has the form `tag:HOST,DATE:REST`. `HOST` may not contain a port or a path, so those go into `REST`.
    let (host, rest) =
        provider.site_id().split_at(provider.site_id().find([':', '/']).unwrap_or(provider.site_id().len()));
    let id = |name: &str| format!("tag:{host},2026:{}", format!("{rest}/{name}").trim_start_matches([':', '/']));
    let entries = collect_feed_entries(renderer);
    to_xml_document(html! { feed xmlns="http://www.w3.org/2005/Atom" "xml:lang"=(renderer.words.language.code) {
        id { (id(&format!("feed/{}", renderer.words.language.code))) }
        title { (provider.name) " · " (renderer.translate_key("status.status")) }
        updated { (format_timestamp(entries.first().map_or(renderer.now, |entry| entry.at))) }
        author { name { (provider.name) } }
        link rel="self" href=(renderer.absolute_url("feed.atom")) {}
        link href=(renderer.absolute_url("index.html")) {}
        @for one in entries.iter().take(ENTRIES_MAX) { entry {
            id { (id(&one.id)) }
            title { (one.title) }
            updated { (format_timestamp(one.at)) }
            category term=(one.category) {}
            link href=(renderer.absolute_url(&one.path)) {}
            content type="text" { (one.text) }
        } }
    } })
}

/// Collects a feed entry for each maintenance update and each incident post, newest first.
fn collect_feed_entries(renderer: &SiteRenderer) -> Vec<FeedEntry> {
    let words = renderer.words;
    let mut all = Vec::new();
    for work in &renderer.site.maintenances {
        all.extend(work.updates().enumerate().map(|(n, update)| FeedEntry {
            id: format!("maintenance/{}/{n}", work.case),
            at: update.at,
            title: format!("{} · {}", words.maintenance_title(work), words.describe_change(update)),
            category: match update.stage {
                MaintenanceStage::Cancelled => "cancelled".to_owned(),
                stage => statuspage::statuspage_maintenance_status(stage).replace('_', "-"),
            },
            path: maintenance_path(work),
            text: words.full_update_text(update),
        }));
    }
    for incident in renderer.incidents {
        all.extend(incident.posts.iter().map(|post| FeedEntry {
            id: format!("incident/{}/{}", post.incident, post.id),
            at: post.order,
            title: format!("{} · {}", words.post_title(post), words.progress_label(post.progress)),
            category: post.progress.name().to_owned(),
            path: incident_path(incident),
            text: words.full_post_text(post),
        }));
    }
    all.sort_by_key(|entry| entry.at);
    all.reverse();
    all
}

pub(crate) fn render_maintenance_calendar(renderer: &SiteRenderer, maintenances: &[PublicMaintenance]) -> String {
    let settings = &renderer.site.settings;
    let event = |work: &PublicMaintenance| CalendarEvent {
        case: work.case,
        sequence: work.earlier.len(),
        update: work.latest,
        account: "public".to_owned(),
        objects: settings.services.iter().take(1).cloned().collect(),
        summary: format!("{} · {}", settings.provider.name, renderer.words.maintenance_title(work)),
        description: renderer.words.full_update_text(&work.latest),
        link: renderer.absolute_url(&maintenance_path(work)),
    };
    icalendar::render_icalendar(&settings.provider, &maintenances.iter().map(event).collect::<Vec<_>>())
}

pub(crate) fn render_status_badge(renderer: &SiteRenderer) -> String {
    let level = renderer.site.service_status_level(None);
    let colour = match level {
        Level::Works => "#0d6b45",
        Level::Watching | Level::Maintenance => "#1f55c0",
        Level::Slow | Level::Partial => "#965000",
        Level::Down => "#b2231a",
    };
    let words = renderer.words.headline(level);
    let width = 7 * words.chars().count() + 16;
    to_xml_document(
        html! { svg xmlns="http://www.w3.org/2000/svg" width=(width) height="20" role="img" aria-label=(words) {
            rect width="100%" height="20" rx="4" fill=(colour) {}
            text x="50%" y="14" text-anchor="middle" fill="#fff" font-family="Verdana,sans-serif" font-size="11" { (words) }
        } },
    )
}

/// Serializes a document, replacing the characters that XML forbids: a single one makes readers reject the whole feed.
fn to_xml_document(root: Html) -> String {
    let forbidden = |c| c != '\n' && is_deceptive_char(c) || matches!(c, '\u{fffe}' | '\u{ffff}');
    format!("<?xml version=\"1.0\" encoding=\"utf-8\"?>\n{}\n", root.into_string().replace(forbidden, " "))
}
