//! Renders every file of the status page from a [`StatusPageData`] and the current time. pitlane's public listener and
//! the static copy at another site serve identical bytes.

mod day_bars;
mod details;
mod feeds;
mod front;
mod history;
mod parts;
mod statuspage;

use maud::{Html, html};
use pitlane_model::json::ToJson;
use pitlane_model::status_page::maintenance::PublicMaintenance;
use pitlane_model::status_page::{
    POSTS_DIR, STATE_FILE, StatusIncident, StatusPageData, StatusPageFiles, StatusWording,
};
use pitlane_model::text::translations::LanguageTexts;
use pitlane_model::time::Time;

use crate::console::STYLE;
use crate::public::PublicLayout;

pub fn render_site_files(site: &StatusPageData, now: Time) -> StatusPageFiles {
    let incidents = site.incidents();
    let renderer = SiteRenderer { site, incidents: &incidents, words: site.settings.default_wording(), now };
    let mut files = StatusPageFiles::from([
        (STATE_FILE.to_owned(), site.to_json().unwrap_or_default()),
        ("badge.svg".to_owned(), feeds::render_status_badge(&renderer)),
    ]);
    files.extend(
        site.posts_and_tombstones()
            .map(|post| (format!("{POSTS_DIR}/{}.json", post.id), post.to_json().unwrap_or_default())),
    );
    files.extend(statuspage::render_statuspage_files(&renderer));
    for language in renderer.all_languages() {
        let translated =
            SiteRenderer { words: StatusWording { language, ..renderer.words }, ..renderer }.render_language_files();
        files.extend(translated.into_iter().map(|(path, text)| (renderer.language_prefix(language) + &path, text)));
    }
    files
}

/// The context for rendering the site in one language at one point in time.
#[derive(Clone, Copy)]
struct SiteRenderer<'a> {
    site: &'a StatusPageData,
    incidents: &'a [StatusIncident<'a>],
    words: StatusWording<'a>,
    now: Time,
}

/// A file's path and its contents.
type SiteFile = (String, String);

impl<'a> SiteRenderer<'a> {
    /// Renders the files that exist once per language.
    fn render_language_files(&self) -> Vec<SiteFile> {
        let mut files = vec![
            front::render_front_page(self),
            ("style.css".to_owned(), STYLE.to_owned()),
            ("feed.atom".to_owned(), feeds::render_atom_feed(self)),
            ("maintenance.ics".to_owned(), feeds::render_maintenance_calendar(self, &self.site.maintenances)),
        ];
        files.extend(self.site.settings.provider.logo.clone().map(|logo| ("logo.svg".to_owned(), logo)));
        for maintenance in &self.site.maintenances {
            files.push(details::render_maintenance_page(self, maintenance));
            files.push((
                format!("m/{}.ics", maintenance.case),
                feeds::render_maintenance_calendar(self, std::slice::from_ref(maintenance)),
            ));
        }
        files.extend(self.incidents.iter().map(|incident| details::render_incident_page(self, incident)));
        files.extend(
            self.site.withdrawn_incident_ids().into_iter().map(|id| details::render_withdrawn_incident_page(self, id)),
        );
        files.extend(history::render_history_pages(self));
        files
    }

    fn all_languages(&self) -> impl Iterator<Item = &'a LanguageTexts> {
        [&self.site.settings.language].into_iter().chain(&self.site.settings.other_languages)
    }

    /// The path prefix of a language: empty for the default language, otherwise like `fr/`.
    fn language_prefix(&self, language: &LanguageTexts) -> String {
        if language.code == self.site.settings.language.code { String::new() } else { format!("{}/", language.code) }
    }

    fn translate_key(&self, key: &'a str) -> &'a str {
        self.words.language.template_for_key(key)
    }

    fn page_layout(&self) -> PublicLayout<'a> {
        PublicLayout {
            provider: &self.site.settings.provider,
            language: self.words.language,
            zone: self.words.time_zone(),
            root: "",
        }
    }

    fn render_page_file(&self, path: &str, title: &str, main: Html) -> SiteFile {
        let up = |path: &str| "../".repeat(path.matches('/').count());
        let root = up(path);
        let top = up(&(self.language_prefix(self.words.language) + path));
        let footer = html! {
            a href={ (root) "feed.atom" } { (self.translate_key("status.feed")) }
            a href={ (root) "maintenance.ics" } { (self.translate_key("status.calendar")) }
            a href={ (top) "api/v2/summary.json" } { "JSON" }
            @for other in self.all_languages().filter(|other| other.code != self.words.language.code) {
                a href={ (top) (self.language_prefix(other)) (path) } lang=(other.code) { (other.template_for_key("status.language")) }
            }
            @if self.site.settings.copy_url.is_some() { a href=(self.absolute_url("index.html")) { (self.translate_key("status.copy")) } }
        };
        (
            path.to_owned(),
            PublicLayout { root: &root, ..self.page_layout() }.render_page_at(path, title, main, footer).into_string(),
        )
    }

    /// Builds an absolute URL for feeds. If the status page has a static copy at another site, the URL points there,
    /// because that copy stays up when pitlane is down.
    fn absolute_url(&self, path: &str) -> String {
        let settings = &self.site.settings;
        let base = settings.copy_url.as_ref().unwrap_or(&settings.provider.url);
        format!("{base}/{}{path}", self.language_prefix(self.words.language))
    }
}

fn maintenance_path(maintenance: &PublicMaintenance) -> String {
    format!("m/{}.html", maintenance.case)
}

fn incident_path(incident: &StatusIncident) -> String {
    format!("i/{}.html", incident.id())
}
