//! What the settings of a round's guests say about their owners.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::GuestId;
use crate::observed::GuestDetail;
use crate::record::Record;
use crate::rules::customers::CustomerRules;

/// The owners that the tags and notes of a round's guests name. They are stored because reading every guest of the
/// cluster in every turn would take too long, and apart from the round because they name customers. `decide` writes the
/// record, and removes it when the round ends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundOwnerHints {
    /// The round's key.
    pub round: String,
    pub guests: BTreeMap<GuestId, OwnerHint>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnerHint {
    /// The tags that name a customer.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub tags: BTreeSet<String>,
    /// The customer that the notes name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notes: Option<String>,
}

impl OwnerHint {
    pub fn from_detail(detail: &GuestDetail, rules: &CustomerRules) -> Self {
        let prefix = rules.tag_prefix.to_lowercase();
        let tags = detail.tags.iter().filter(|tag| tag.starts_with(&prefix)).cloned().collect();
        Self { tags, notes: detail.customer.clone() }
    }
}

impl Record for RoundOwnerHints {
    const KIND: &'static str = "round-owner-hints";

    fn key(&self) -> String {
        self.round.clone()
    }

    fn is_unfinished_work(&self) -> bool {
        true
    }
}
