//! The vendor's clock: what the maker of a broken part has promised, and who is asked next.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::CaseId;
use crate::plain::plain;
use crate::record::Record;
use crate::time::{Time, to_the_second};

/// Written by `decide`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VendorCase {
    pub case: CaseId,
    pub entry: VendorEntry,
}

/// In a request: what is not given stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VendorEntry {
    /// The vendor's own number of the case.
    pub number: Option<String>,
    pub opened_at: Option<Time>,
    pub promised: Option<String>,
    pub promised_by: Option<Time>,
    /// Who is asked next.
    pub next: Option<String>,
    pub next_at: Option<Time>,
    /// The clock stands still. A new time starts it again.
    pub delivered: bool,
}

impl VendorEntry {
    #[must_use]
    pub fn updated(&self, news: &Self, now: Time) -> Self {
        let text = |new: &Option<String>, old: &Option<String>| {
            new.as_deref().map(plain).filter(|text| !text.is_empty()).or(old.clone())
        };
        Self {
            number: text(&news.number, &self.number),
            opened_at: news.opened_at.or(self.opened_at).or(Some(now)),
            promised: text(&news.promised, &self.promised),
            promised_by: news.promised_by.or(self.promised_by),
            next: text(&news.next, &self.next),
            next_at: news.next_at.or(self.next_at),
            delivered: news.delivered || (self.delivered && news.promised_by.or(news.next_at).is_none()),
        }
    }

    /// Heading and text of all that is known.
    pub fn facts(&self) -> Vec<(&'static str, String)> {
        let both = |text: &Option<String>, word: &str, at: Option<Time>| {
            let parts = text.iter().cloned().chain(at.map(|at| format!("{word} {}", to_the_second(at))));
            parts.collect::<Vec<_>>().join(", ")
        };
        let last = if self.delivered {
            ("state", "delivered".to_owned())
        } else {
            ("ask next", both(&self.next, "at", self.next_at))
        };
        let all = [
            ("vendor's case", both(&self.number, "opened", self.opened_at)),
            ("promised", both(&self.promised, "by", self.promised_by)),
            last,
        ];
        all.into_iter().filter(|(_, text)| !text.is_empty()).collect()
    }
}

impl fmt::Display for VendorEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let facts: Vec<_> = self.facts().iter().map(|(what, text)| format!("{what}: {text}")).collect();
        f.write_str(&facts.join("; "))
    }
}

impl Record for VendorCase {
    const KIND: &'static str = "vendor-case";

    fn key(&self) -> String {
        self.case.to_string()
    }

    fn case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}
