//! Every file of the status page, made from a [`Site`] and the time. The listener and the static copy have the same bytes.

mod details;
mod feeds;
mod front;
mod history;
mod parts;
mod statuspage;

use maud::{Markup, html};
use pitlane_model::maintenance::Maintenance;
use pitlane_model::news::{Files, Incident, POSTS_DIR, STATE_FILE, Site, Wording};
use pitlane_model::texts::Language;
use pitlane_model::time::Time;
use serde_json::json;

use super::Frame;
use crate::console::STYLE;

pub fn render(site: &Site, now: Time) -> Files {
    let incidents = site.incidents();
    let view = View { site, incidents: &incidents, words: site.settings.wording(), now };
    let mut files = Files::from([
        (STATE_FILE.to_owned(), json!(site).to_string()),
        ("badge.svg".to_owned(), feeds::badge(&view)),
    ]);
    files.extend(
        site.posts.iter().map(|post| (format!("{POSTS_DIR}/{}.json", post.id), json!(post).to_string())),
    );
    files.extend(statuspage::files(&view));
    for language in view.languages() {
        let translated = View { words: Wording { language, ..view.words }, ..view }.files();
        files.extend(translated.into_iter().map(|(path, text)| (view.directory(language) + &path, text)));
    }
    files
}

/// The site in one language, at one time.
#[derive(Clone, Copy)]
struct View<'a> {
    site: &'a Site,
    incidents: &'a [Incident<'a>],
    words: Wording<'a>,
    now: Time,
}

/// A path and its contents.
type File = (String, String);

impl<'a> View<'a> {
    /// What each language has.
    fn files(&self) -> Vec<File> {
        let mut files = vec![
            front::page(self),
            ("style.css".to_owned(), STYLE.to_owned()),
            ("feed.atom".to_owned(), feeds::atom(self)),
            ("maintenance.ics".to_owned(), feeds::calendar(self, &self.site.maintenances)),
        ];
        for work in &self.site.maintenances {
            files.push(details::maintenance(self, work));
            files.push((format!("m/{}.ics", work.case), feeds::calendar(self, std::slice::from_ref(work))));
        }
        files.extend(self.incidents.iter().map(|incident| details::incident(self, incident)));
        files.extend(history::pages(self));
        files
    }

    fn languages(&self) -> impl Iterator<Item = &'a Language> {
        [&self.site.settings.language].into_iter().chain(&self.site.settings.other_languages)
    }

    /// Empty for the default language, else like `fr/`.
    fn directory(&self, language: &Language) -> String {
        if language.code == self.site.settings.language.code {
            String::new()
        } else {
            format!("{}/", language.code)
        }
    }

    fn text(&self, key: &'a str) -> &'a str {
        self.words.language.text(key)
    }

    fn frame(&self) -> Frame<'a> {
        Frame {
            provider: &self.site.settings.provider,
            language: self.words.language,
            zone: self.words.zone(),
            root: "",
        }
    }

    fn page(&self, path: &str, title: &str, main: Markup) -> File {
        let up = |path: &str| "../".repeat(path.matches('/').count());
        let (root, top) = (up(path), up(&(self.directory(self.words.language) + path)));
        let footer = html! {
            a href={ (root) "feed.atom" } { (self.text("status.feed")) }
            a href={ (root) "maintenance.ics" } { (self.text("status.calendar")) }
            a href={ (top) "api/v2/summary.json" } { "JSON" }
            @for other in self.languages().filter(|other| other.code != self.words.language.code) {
                a href={ (top) (self.directory(other)) (path) } lang=(other.code) { (other.text("status.language")) }
            }
            @if self.site.settings.copy_url.is_some() { a href=(self.link("index.html")) { (self.text("status.copy")) } }
        };
        (
            path.to_owned(),
            Frame { root: &root, ..self.frame() }.page_at(path, title, main, footer).into_string(),
        )
    }

    /// A whole address, for feeds. It leads to the copy if there is one, because that also answers in a fire.
    fn link(&self, path: &str) -> String {
        let settings = &self.site.settings;
        let base = settings.copy_url.as_ref().unwrap_or(&settings.provider.url);
        format!("{base}/{}{path}", self.directory(self.words.language))
    }
}

fn work_path(work: &Maintenance) -> String {
    format!("m/{}.html", work.case)
}

fn incident_path(incident: &Incident) -> String {
    format!("i/{}.html", incident.id())
}
