//! Tracks a support case with a hardware vendor: what was promised, and whom to contact next.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::CaseId;
use crate::record::Record;
use crate::text::sanitize::sanitize_name;
use crate::time::{Time, format_timestamp};

/// The vendor's support case for one of pitlane's cases. Only `decide` writes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VendorCase {
    pub case: CaseId,
    pub entry: VendorEntry,
}

/// The details of a vendor's support case. In a request, omitted fields keep their values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VendorEntry {
    /// The vendor's own case number.
    pub number: Option<String>,
    pub opened_at: Option<Time>,
    pub promised: Option<String>,
    pub promised_by: Option<Time>,
    /// Whom to contact next.
    pub next: Option<String>,
    pub next_at: Option<Time>,
    /// The vendor has delivered, so no deadline is tracked. Setting a new deadline clears this.
    pub delivered: bool,
}

impl VendorEntry {
    #[must_use]
    pub fn with_update(&self, update: &Self, now: Time) -> Self {
        let text = |new: &Option<String>, old: &Option<String>| {
            new.as_deref().map(sanitize_name).filter(|text| !text.is_empty()).or(old.clone())
        };
        Self {
            number: text(&update.number, &self.number),
            opened_at: update.opened_at.or(self.opened_at).or(Some(now)),
            promised: text(&update.promised, &self.promised),
            promised_by: update.promised_by.or(self.promised_by),
            next: text(&update.next, &self.next),
            next_at: update.next_at.or(self.next_at),
            delivered: update.delivered || (self.delivered && update.promised_by.or(update.next_at).is_none()),
        }
    }

    /// The known details, as pairs of heading and text.
    pub fn details_as_heading_and_text(&self) -> Vec<(&'static str, String)> {
        let both = |text: &Option<String>, word: &str, at: Option<Time>| {
            let parts = text.iter().cloned().chain(at.map(|at| format!("{word} {}", format_timestamp(at))));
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
        let facts: Vec<_> =
            self.details_as_heading_and_text().iter().map(|(what, text)| format!("{what}: {text}")).collect();
        f.write_str(&facts.join("; "))
    }
}

impl Record for VendorCase {
    const KIND: &'static str = "vendor-case";

    fn key(&self) -> String {
        self.case.to_string()
    }

    fn owning_case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}
