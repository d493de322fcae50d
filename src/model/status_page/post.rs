//! What people write during an incident. Posts and shifts are never changed, so two sets of them merge as their union.

use serde::{Deserialize, Serialize};

use super::maintenance::EtaStatus;
use crate::ids::Person;
use crate::record::Record;
use crate::time::Time;

/// The maximum length of a text in characters. `NAME_MAX` is the limit for a title or a name.
pub const TEXT_MAX: usize = 4_000;
pub const NAME_MAX: usize = 100;
/// The length of an ID in bytes, each written as two hexadecimal digits.
pub const ID_BYTES: usize = 6;
/// The years 2000 to 2200 as Unix time.
const PLAUSIBLE_SECONDS: std::ops::Range<i64> = 946_684_800..7_258_118_400;

/// One update of an incident. It holds the incident's complete state, not only what changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusPost {
    pub id: String,
    /// The id of the incident's first post.
    pub incident: String,
    pub at: Time,
    /// When the failure began, if pitlane has observed it. The incident counts from then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began: Option<Time>,
    /// The time by which posts are sorted. It is `at`, moved if necessary to just after the newest post that the author
    /// had seen. This way a wrong clock on the author's laptop cannot reorder posts.
    pub order: Time,
    /// The title. If it is `None`, one is generated from the services.
    pub title: Option<String>,
    pub progress: Progress,
    pub impact: Impact,
    /// The affected services; empty means all.
    pub services: Vec<String>,
    pub say: Option<Sentence>,
    pub text: String,
    /// The expected end, if it is known.
    pub ends: Option<Time>,
    /// The promised time of the next post.
    pub next: Option<Time>,
    /// pitlane itself writes the post that `next` promises, in its first turn after that time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub next_by_pitlane: bool,
    /// Set if the news of this post is that the expected end has changed. It is no [`Sentence`], so that an older
    /// pitlane on a laptop can still read a copy of the page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revised_end: Option<EtaStatus>,
    pub lead: Option<String>,
    /// The post that this one replaces.
    pub corrects: Option<String>,
    /// The author, who is not published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Person>,
}

/// The beginning of an operator shift. Only the name of the operator in charge (`lead`) is published.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperatorShift {
    pub id: String,
    pub at: Time,
    pub lead: String,
    /// What the next shift has to know.
    pub note: String,
    pub by: Person,
}

/// Defines an enum whose variants have the same name in JSON, on the command line and in text keys.
macro_rules! named {
    ($(#[$doc:meta])* $type:ident { $($value:ident = $name:literal),+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum $type { $(#[serde(rename = $name)] $value),+ }

        impl $type {
            pub const ALL: &[Self] = &[$(Self::$value),+];

            pub fn name(self) -> &'static str {
                match self { $(Self::$value => $name),+ }
            }
        }

        impl std::str::FromStr for $type {
            type Err = String;

            fn from_str(text: &str) -> Result<Self, String> {
                let found = Self::ALL.iter().copied().find(|value| value.name() == text);
                found.ok_or_else(|| format!("{text:?} is not known; write one of: {}", [$($name),+].join(", ")))
            }
        }
    };
}

named! {
    /// The progress of an incident, with the names that Statuspage uses.
    Progress {
        Investigating = "investigating", Identified = "identified", Monitoring = "monitoring", Resolved = "resolved",
        PostMortem = "postmortem"
    }
}

named! {
    /// The impact of an incident, ordered from mildest to worst.
    Impact { Slow = "slow", Partial = "partial", Down = "down" }
}

named! {
    /// The state of a service or of the whole page, from the best to the worst.
    Level {
        Works = "works", Watching = "watching", Maintenance = "maintenance", Slow = "slow", Partial = "partial", Down = "down"
    }
}

named! {
    /// A prepared sentence, available in every language of the page.
    Sentence {
        Known = "known", Found = "found", NoNews = "no-news", Watching = "watching", Resolved = "resolved",
        PostMortem = "post-mortem"
    }
}

impl Sentence {
    /// The progress that this sentence implies, or `None` if it leaves the progress unchanged.
    pub(crate) fn implied_progress(self) -> Option<Progress> {
        match self {
            Self::Known => Some(Progress::Investigating),
            Self::Found => Some(Progress::Identified),
            Self::NoNews => None,
            Self::Watching => Some(Progress::Monitoring),
            Self::Resolved => Some(Progress::Resolved),
            Self::PostMortem => Some(Progress::PostMortem),
        }
    }
}

impl StatusPost {
    pub fn is_open(&self) -> bool {
        self.progress < Progress::Resolved
    }

    pub fn opens_incident(&self) -> bool {
        self.id == self.incident
    }

    pub fn service_level(&self) -> Level {
        match (self.progress, self.impact) {
            (Progress::Resolved | Progress::PostMortem, _) => Level::Works,
            (Progress::Monitoring, _) => Level::Watching,
            (_, Impact::Slow) => Level::Slow,
            (_, Impact::Partial) => Level::Partial,
            (_, Impact::Down) => Level::Down,
        }
    }

    pub fn affects_service(&self, service: &str) -> bool {
        self.services.is_empty() || self.services.iter().any(|name| name == service)
    }

    /// Lists what is invalid in this status message. This matters because messages also arrive from the page's static
    /// copy, and their IDs become file names.
    pub fn validation_errors(&self) -> Vec<String> {
        let is_id = |id: &String| id.len() == 2 * ID_BYTES && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        let mut times = [self.at, self.order].into_iter().chain(self.ends).chain(self.next).chain(self.began);
        let mut mistakes: Vec<String> = [
            length_error("text", &self.text, TEXT_MAX),
            length_error("title", self.title.as_deref().unwrap_or_default(), NAME_MAX),
            length_error("lead", self.lead.as_deref().unwrap_or_default(), NAME_MAX),
            length_error("services", &self.services.join(", "), TEXT_MAX),
        ]
        .into_iter()
        .flatten()
        .collect();
        if ![&self.id, &self.incident].into_iter().chain(&self.corrects).all(is_id) {
            mistakes.push(format!("an id must have {} hexadecimal digits", 2 * ID_BYTES));
        }
        if !times.all(|time| PLAUSIBLE_SECONDS.contains(&time.as_second())) {
            mistakes.push("a time is not between the years 2000 and 2200; check the clock".to_owned());
        }
        mistakes
    }
}

pub(crate) fn length_error(field: &str, text: &str, max_chars: usize) -> Option<String> {
    let count = text.chars().count();
    (count > max_chars).then(|| format!("{field}: it has {count} characters; write {max_chars} at most"))
}

impl Record for StatusPost {
    const KIND: &'static str = "status-post";

    fn key(&self) -> String {
        self.id.clone()
    }
}

impl Record for OperatorShift {
    const KIND: &'static str = "status-shift";

    fn key(&self) -> String {
        self.id.clone()
    }
}
