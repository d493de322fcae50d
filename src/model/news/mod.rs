//! Everything that the status page is made of: maintenances, which pitlane writes, and incidents, which people write.

mod draft;
mod incident;
mod names;
mod post;
mod reminder;
mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use draft::{Draft, ShiftDraft};
pub use incident::Incident;
pub use names::names_in;
pub use post::{ID_BYTES, Impact, Level, NAME_MAX, Post, Progress, Sentence, Shift, TEXT_MAX};
pub use reminder::{CopyStatus, Reminder, reminders};
use serde::{Deserialize, Serialize};
pub use wording::Wording;

use super::maintenance::{Harm, Maintenance};
use super::public::Provider;
use super::texts::{Language, Texts};
use super::time::{Time, after, age};

/// A resolved incident leaves the page after this, like a maintenance.
const SHOWN_FOR: Duration = Duration::from_secs(400 * 24 * 3600);
/// After this time without a post, the lead is no longer named.
const SHIFT_MAX: Duration = Duration::from_secs(24 * 3600);
/// pitlane itself updates a maintenance in the first turn after its promised end.
const TURN_MAX: Duration = Duration::from_secs(120);

/// The files of a site: path → contents.
pub type Files = BTreeMap<String, String>;
/// The file that holds the [`Site`].
pub const STATE_FILE: &str = "state.json";
/// Each post has a file of its own in here as well, so two people who push at once cannot overwrite each other's posts.
pub const POSTS_DIR: &str = "posts";

/// All of it is public, and it is enough to make every page again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Site {
    pub settings: PageSettings,
    pub maintenances: Vec<Maintenance>,
    /// Oldest first.
    pub posts: Vec<Post>,
    /// When the last shift began, and its lead.
    pub shift: Option<(Time, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageSettings {
    pub provider: Provider,
    pub language: Language,
    pub other_languages: Vec<Language>,
    /// Maintenances count for the first one.
    pub services: Vec<String>,
    /// Where visitors find the static copy.
    pub copy_url: Option<String>,
}

/// What operators see.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NewsView {
    /// By the service's clock.
    pub now: Time,
    pub site: Site,
    /// Newest first.
    pub shifts: Vec<Shift>,
    /// `None`: no copy is configured.
    pub copy: Option<CopyStatus>,
}

impl PageSettings {
    pub fn new(provider: Provider, texts: &Texts, other_languages: &[String], services: &[String]) -> Self {
        let of_the_page = |code: &String| texts.language(code).of_the_status_page();
        let others = other_languages.iter().filter(|code| **code != provider.language);
        let (language, other_languages) =
            (of_the_page(&provider.language), others.map(of_the_page).collect());
        let services = if services.is_empty() {
            vec![language.text("status.servers").to_owned()]
        } else {
            services.to_vec()
        };
        Self { provider, language, other_languages, services, copy_url: None }
    }

    /// In the default language.
    pub fn wording(&self) -> Wording<'_> {
        Wording { settings: self, language: &self.language }
    }
}

impl Site {
    pub fn new(
        settings: PageSettings,
        maintenances: Vec<Maintenance>,
        posts: Vec<Post>,
        shifts: &[Shift],
        now: Time,
    ) -> Self {
        let shift = shifts.iter().map(|shift| (shift.at, shift.lead.clone())).max();
        let mut site = Self { settings, maintenances, posts: Vec::new(), shift };
        site.maintenances.sort_by_key(|work| (work.latest.begins, work.case));
        site.add(posts);
        let recent = |incident: &Incident| incident.latest.open() || age(now, incident.latest.at) < SHOWN_FOR;
        let shown: BTreeSet<String> =
            site.incidents().into_iter().filter(recent).map(|one| one.id().to_owned()).collect();
        site.posts.retain(|post| shown.contains(&post.incident));
        site
    }

    /// Adds the posts that it lacks. Authors, corrected texts and former titles are taken out.
    pub fn add(&mut self, posts: Vec<Post>) {
        let mut known: BTreeSet<String> = self.posts.iter().map(|post| post.id.clone()).collect();
        self.posts.extend(posts.into_iter().filter(|post| known.insert(post.id.clone())));
        self.posts.sort_by(|a, b| (a.order, &a.id).cmp(&(b.order, &b.id)));
        let corrected = self.corrected();
        let titles: BTreeMap<_, _> =
            self.incidents().iter().map(|one| (one.id().to_owned(), one.latest.title.clone())).collect();
        for post in &mut self.posts {
            (post.by, post.title) = (None, titles.get(&post.incident).cloned().flatten());
            if corrected.contains(&post.id) {
                (post.text, post.lead) = (String::new(), None);
            }
        }
    }

    fn corrected(&self) -> BTreeSet<String> {
        self.posts.iter().filter_map(|post| post.corrects.clone()).collect()
    }

    /// Newest first.
    pub fn incidents(&self) -> Vec<Incident<'_>> {
        let (corrected, mut posts) = (self.corrected(), BTreeMap::<&str, Vec<&Post>>::new());
        for post in self.posts.iter().filter(|post| !corrected.contains(&post.id)) {
            posts.entry(&post.incident).or_default().push(post);
        }
        let mut all: Vec<_> = posts.into_values().filter_map(Incident::of).collect();
        all.sort_by_key(|incident| std::cmp::Reverse(incident.began));
        all
    }

    pub fn open_incidents(&self) -> impl Iterator<Item = Incident<'_>> {
        self.incidents().into_iter().filter(|incident| incident.latest.open())
    }

    pub fn under_way(&self) -> impl Iterator<Item = &Maintenance> {
        self.maintenances.iter().filter(|work| work.latest.stage.under_way())
    }

    pub fn planned(&self) -> impl Iterator<Item = &Maintenance> {
        self.maintenances.iter().filter(|work| !work.latest.stage.under_way() && !work.latest.stage.over())
    }

    /// The state of one service, or of all.
    pub fn level(&self, service: Option<&String>) -> Level {
        let incidents =
            self.open_incidents().filter(|one| service.is_none_or(|name| one.latest.affects(name)));
        let first = service.is_none() || service == self.settings.services.first();
        let works = self.under_way().filter(|work| first && work.latest.harm > Harm::Nothing);
        incidents
            .map(|one| one.latest.level())
            .chain(works.map(|_| Level::Maintenance))
            .max()
            .unwrap_or(Level::Works)
    }

    /// Who leads the present shift.
    pub fn lead(&self, now: Time) -> Option<&str> {
        let of_posts = self.posts.iter().filter_map(|post| Some((post.order, post.lead.as_deref()?)));
        let of_shift = self.shift.iter().map(|(at, lead)| (*at, lead.as_str()));
        let (at, lead) = of_posts.chain(of_shift).max_by_key(|(at, _)| *at)?;
        (age(now, at) < SHIFT_MAX).then_some(lead)
    }

    /// The nearest update that a person has to write.
    pub fn next_post(&self, now: Time) -> Option<Promise> {
        self.open_incidents().filter_map(|incident| incident.promise(now)).min_by_key(|promise| promise.by)
    }

    /// The update that the first page promises. Incidents come first: while pitlane is gone, people still keep their
    /// promises, and a maintenance stands still.
    pub fn next_update(&self, now: Time) -> Option<Promise> {
        self.next_post(now).or_else(|| self.promises(now).into_iter().min_by_key(|promise| promise.by))
    }

    /// All updates that are owed.
    pub fn promises(&self, now: Time) -> Vec<Promise> {
        let of_incidents = self.open_incidents().filter_map(|incident| incident.promise(now));
        of_incidents.chain(self.under_way().filter_map(|work| Promise::of(work, now))).collect()
    }
}

/// A promised update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Promise {
    pub by: Time,
    pub late: bool,
}

impl Promise {
    pub fn of(work: &Maintenance, now: Time) -> Option<Self> {
        let by = work.latest.ends;
        work.latest.stage.under_way().then(|| Self { by, late: now > after(by, TURN_MAX) })
    }
}
