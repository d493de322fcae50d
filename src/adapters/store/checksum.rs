//! Row checksums, stored in the `seal` columns. SQLite detects a malformed page but not a changed digit, so the rows
//! that hold the core state carry a hash of their contents.
//!
//! A checksum is computed from the data being written, never from data read back. It detects disk corruption and manual
//! edits, but not an attacker who recomputes it. A row without a checksum, written by an older version, is trusted.
//!
//! Cases, steps, requests, alerts, records and the `meta` table have checksums. Notices, work orders and measurements
//! do not.

use sha2::{Digest, Sha256};

/// The SHA-256 hash that is stored with a row.
pub(super) type RowChecksum = [u8; 32];

/// Hashes the columns. Each is prefixed with a presence flag and its length, so different rows never yield the same
/// input, and NULL differs from an empty string.
pub(super) fn checksum_columns(columns: &[Option<&str>]) -> RowChecksum {
    let mut digest = Sha256::new();
    for part in columns {
        digest.update([u8::from(part.is_some())]);
        let part = part.unwrap_or_default();
        digest.update((part.len() as u64).to_be_bytes());
        digest.update(part);
    }
    digest.finalize().into()
}

pub(super) fn step_checksum(id: &str, case: u64, tries: u32, at: &str, outcome: &str) -> RowChecksum {
    checksum_columns(&[Some(id), Some(&case.to_string()), Some(&tries.to_string()), Some(at), Some(outcome)])
}

pub(super) fn request_checksum(id: &str, at: &str, document_json: &str) -> RowChecksum {
    checksum_columns(&[Some(id), Some(at), Some(document_json)])
}

pub(super) fn episode_checksum(
    fingerprint: &str,
    starts_at: &str,
    ends_at: Option<&str>,
    received_at: &str,
    labels: &str,
) -> RowChecksum {
    checksum_columns(&[Some(fingerprint), Some(starts_at), ends_at, Some(received_at), Some(labels)])
}
