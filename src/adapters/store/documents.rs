//! Column encodings shared by all tables: timestamps as sortable text, documents as JSON.

use std::time::Duration;

use pitlane_model::json::ToJson;
use pitlane_model::time::Time;
use pitlane_readers::FromJson;

use super::error::StoreError;

/// How long closed cases, ended alerts and answered requests stay available to decisions, for example to recognise a
/// recurring fault.
pub(super) const DECISION_HISTORY: Duration = Duration::from_secs(30 * 24 * 3600);

/// Formats a time with nine fractional digits, so that the strings sort chronologically.
pub(super) fn format_timestamp(at: Time) -> String {
    format!("{at:.9}")
}

/// Formats the time that lies `span` before `now`, for comparison with stored timestamps.
pub(super) fn timestamp_before(now: Time, span: Duration) -> String {
    let span = jiff::SignedDuration::try_from(span).unwrap_or(jiff::SignedDuration::MAX);
    format_timestamp(now.saturating_sub(span).unwrap_or(Time::MIN))
}

pub(super) fn parse_timestamp(document_name: &str, text: &str) -> Result<Time, StoreError> {
    text.parse().map_err(|e| StoreError::invalid_document(document_name, e))
}

pub(super) fn to_json(document_name: &str, value: &impl ToJson) -> Result<String, StoreError> {
    value.to_json().map_err(|e| StoreError::invalid_document(document_name, e))
}

pub(super) fn from_json<T: FromJson>(document_name: &str, text: &str) -> Result<T, StoreError> {
    T::from_json(text.as_bytes()).map_err(|e| StoreError::invalid_document(document_name, e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_sort_chronologically_and_round_trip() {
        let times = ["2026-01-01T00:00:00Z", "2026-01-01T00:00:00.000000001Z", "2026-01-01T00:00:00.5Z"];
        let stamps: Vec<String> = times.iter().map(|t| format_timestamp(t.parse().expect(t))).collect();
        assert!(stamps.is_sorted(), "{stamps:?}");
        for (time, stamp) in times.iter().zip(&stamps) {
            assert_eq!(parse_timestamp("a stamp", stamp).expect("parses"), time.parse::<Time>().expect(time));
        }
    }
}
