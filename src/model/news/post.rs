//! What people write during an incident. Posts and shifts are never changed, so two sets of them merge as their union.

use serde::{Deserialize, Serialize};

use crate::ids::Person;
use crate::record::Record;
use crate::time::Time;

/// Characters of a text, and of a title or a name.
pub const TEXT_MAX: usize = 4_000;
pub const NAME_MAX: usize = 100;
/// An id has two hexadecimal digits for each.
pub const ID_BYTES: usize = 6;
/// The years 2000 to 2200, as seconds.
const PLAUSIBLE: std::ops::Range<i64> = 946_684_800..7_258_118_400;

/// One update of an incident, with everything that holds from then on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Post {
    pub id: String,
    /// The id of the incident's first post.
    pub incident: String,
    pub at: Time,
    /// `at`, or just after the newest post that its author knew. A laptop's wrong clock cannot put a post before that one.
    pub order: Time,
    /// Without it, the title names the services.
    pub title: Option<String>,
    pub progress: Progress,
    pub impact: Impact,
    /// Empty: all.
    pub services: Vec<String>,
    pub say: Option<Sentence>,
    pub text: String,
    /// The expected end, if it is known.
    pub ends: Option<Time>,
    /// The promised time of the next post.
    pub next: Option<Time>,
    pub lead: Option<String>,
    /// The post that this one replaces.
    pub corrects: Option<String>,
    /// Not published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Person>,
}

/// The beginning of a shift. Only the lead's name is published.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shift {
    pub id: String,
    pub at: Time,
    pub lead: String,
    /// What the next shift has to know.
    pub note: String,
    pub by: Person,
}

/// An enum whose values have one name in JSON, on the command line and in the keys of texts.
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
    /// How far an incident is, with Statuspage's names.
    Progress {
        Investigating = "investigating", Identified = "identified", Monitoring = "monitoring", Resolved = "resolved",
        PostMortem = "postmortem"
    }
}

named! {
    /// From the least to the worst.
    Impact { Slow = "slow", Partial = "partial", Down = "down" }
}

named! {
    /// The state of a service or of the whole page, from the best to the worst.
    Level {
        Works = "works", Watching = "watching", Maintenance = "maintenance", Slow = "slow", Partial = "partial", Down = "down"
    }
}

named! {
    /// A prepared sentence. Each language of the page has it.
    Sentence {
        Known = "known", Found = "found", NoNews = "no-news", Watching = "watching", Resolved = "resolved",
        PostMortem = "post-mortem"
    }
}

impl Sentence {
    /// `None`: the incident stays as far as it was.
    pub fn progress(self) -> Option<Progress> {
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

impl Post {
    pub fn open(&self) -> bool {
        self.progress < Progress::Resolved
    }

    pub fn level(&self) -> Level {
        match (self.progress, self.impact) {
            (Progress::Resolved | Progress::PostMortem, _) => Level::Works,
            (Progress::Monitoring, _) => Level::Watching,
            (_, Impact::Slow) => Level::Slow,
            (_, Impact::Partial) => Level::Partial,
            (_, Impact::Down) => Level::Down,
        }
    }

    pub fn affects(&self, service: &str) -> bool {
        self.services.is_empty() || self.services.iter().any(|name| name == service)
    }

    /// What is wrong with it. Posts also come from copies, and their ids become file names.
    pub fn mistakes(&self) -> Vec<String> {
        let is_id = |id: &String| id.len() == 2 * ID_BYTES && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        let mut times = [self.at, self.order].into_iter().chain(self.ends).chain(self.next);
        let mut mistakes: Vec<String> = [
            too_long("text", &self.text, TEXT_MAX),
            too_long("title", self.title.as_deref().unwrap_or_default(), NAME_MAX),
            too_long("lead", self.lead.as_deref().unwrap_or_default(), NAME_MAX),
            too_long("services", &self.services.join(", "), TEXT_MAX),
        ]
        .into_iter()
        .flatten()
        .collect();
        if ![&self.id, &self.incident].into_iter().chain(&self.corrects).all(is_id) {
            mistakes.push(format!("an id must have {} hexadecimal digits", 2 * ID_BYTES));
        }
        if !times.all(|time| PLAUSIBLE.contains(&time.as_second())) {
            mistakes.push("a time is not between the years 2000 and 2200; check the clock".to_owned());
        }
        mistakes
    }
}

pub fn too_long(field: &str, text: &str, max: usize) -> Option<String> {
    let count = text.chars().count();
    (count > max).then(|| format!("{field}: it has {count} characters; write {max} at most"))
}

impl Record for Post {
    const KIND: &'static str = "status-post";

    fn key(&self) -> String {
        self.id.clone()
    }
}

impl Record for Shift {
    const KIND: &'static str = "status-shift";

    fn key(&self) -> String {
        self.id.clone()
    }
}
