//! The journal's hash chain: each entry carries a SHA-256 hash of the previous hash and its own contents.
//!
//! The chain reveals an entry that was changed, removed or inserted. It cannot reveal that the whole journal was
//! replaced. To detect that, keep a copy of the journal's head outside the store. The head is the last entry's number
//! and hash, and a verification returns it.
//!
//! If a retention period is configured, the oldest entries are deleted first. The hash of the last deleted entry is
//! kept, so that the rest can still be verified.

use pitlane_model::impl_to_json;
use pitlane_model::journal::JournalEntry;
use pitlane_readers::impl_from_json;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::documents::{format_timestamp, to_json};
use super::error::StoreError;

/// The position and hash of the journal's last entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournalHead {
    /// The last entry's number. Entries are numbered from 1 without gaps.
    pub seq: u64,
    /// The last entry's hash, in hex.
    pub hash: String,
    /// Entries up to this number were deleted; 0 if none were.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub begins_after: u64,
}

impl_from_json!(JournalHead);
impl_to_json!(JournalHead);

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl JournalHead {
    pub(super) fn for_empty_journal() -> Self {
        Self::new(0, hex::encode([0; 32]))
    }

    pub(super) fn new(seq: u64, hash: String) -> Self {
        Self { seq, hash, begins_after: 0 }
    }

    /// The number of entries that have not been deleted.
    pub fn entry_count(&self) -> u64 {
        self.seq.saturating_sub(self.begins_after)
    }
}

/// Returns the row that stores `entry` after `head`, the row's hash, and the journal's new head.
pub(super) fn next_row_hash_and_head(
    head: &JournalHead,
    entry: &JournalEntry,
) -> Result<(JournalRow, [u8; 32], JournalHead), StoreError> {
    let seq = head.seq + 1;
    let case = entry.case.map(|id| id.0);
    let row = JournalRow { seq, case, at: format_timestamp(entry.at), doc: to_json("a note", entry)? };
    let hash = row.compute_hash(&head.hash);
    Ok((row, hash, JournalHead::new(seq, hex::encode(hash))))
}

/// Verifies the hash chain one entry at a time.
pub(super) struct ChainVerifier {
    begins_after: u64,
    last: JournalHead,
}

impl ChainVerifier {
    /// Starts verifying with the entry that follows `last`.
    pub(super) fn starting_after(last: JournalHead) -> Self {
        Self { begins_after: last.seq, last }
    }

    pub(super) fn last_verified(&self) -> &JournalHead {
        &self.last
    }

    /// # Errors
    /// [`StoreError::Journal`] if the entry's number or hash does not follow from the previous entry.
    pub(super) fn verify_next(&mut self, entry: &JournalRow, hash: &[u8]) -> Result<(), StoreError> {
        let seq = self.last.seq + 1;
        if entry.seq != seq {
            let why = format!("it is missing; the next one is {}", entry.seq);
            return Err(StoreError::Journal { seq, why });
        }
        if entry.compute_hash(&self.last.hash)[..] != hash[..] {
            let why = "its contents do not match its hash".into();
            return Err(StoreError::Journal { seq, why });
        }
        self.last = JournalHead::new(seq, hex::encode(hash));
        Ok(())
    }

    /// Checks that the last verified entry is the separately recorded head, which detects a truncated journal.
    pub(super) fn verify_chain_ends_at_head(self, recorded_head: &JournalHead) -> Result<JournalHead, StoreError> {
        if *recorded_head != self.last {
            let why = format!("it is the last one, and entry {} should be", recorded_head.seq);
            return Err(StoreError::Journal { seq: self.last.seq, why });
        }
        Ok(JournalHead { begins_after: self.begins_after, ..self.last })
    }
}

/// A journal entry as it is stored.
pub(super) struct JournalRow {
    pub seq: u64,
    pub case: Option<u64>,
    pub at: String,
    pub doc: String,
}

impl JournalRow {
    /// Formats the entry as one line of JSON. The document is included verbatim, because the hash covers its exact
    /// bytes.
    pub(super) fn to_json_line(&self, previous_hash: &str, hash: &str) -> String {
        let Self { seq, case, at, doc } = self;
        let whole = !doc.contains(['\n', '\r']) && serde_json::from_str::<IgnoredAny>(doc).is_ok();
        let note = if whole { doc.clone() } else { serde_json::Value::from(doc.as_str()).to_string() };
        let case = case.map_or_else(|| "null".to_owned(), |case| case.to_string());
        let at = serde_json::Value::from(at.as_str());
        format!(
            "{{\"seq\":{seq},\"before\":\"{previous_hash}\",\"hash\":\"{hash}\",\"case\":{case},\"at\":{at},\"note\":{note}}}"
        )
    }

    /// Hashes the previous hash and this row. Each field is prefixed with its length, so that different rows never
    /// yield the same input.
    fn compute_hash(&self, previous_hash: &str) -> [u8; 32] {
        let case = self.case.map(|id| id.to_string()).unwrap_or_default();
        let mut digest = Sha256::new();
        for part in [previous_hash, &self.seq.to_string(), &case, &self.at, &self.doc] {
            digest.update((part.len() as u64).to_be_bytes());
            digest.update(part);
        }
        digest.finalize().into()
    }
}
