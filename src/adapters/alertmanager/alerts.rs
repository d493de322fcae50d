//! Parses alerts from both webhook deliveries and polls, one at a time and up to a maximum count.
//!
//! It never guesses: an unreadable alert is reported as such, and does not affect the others.

use std::fmt;
use std::marker::PhantomData;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::annotations::AlertAnnotations;
use pitlane_model::alert::labels::Labels;
use pitlane_model::ids::Fingerprint;
use pitlane_model::monitor::labels::ORIGIN_LABEL;
use pitlane_model::time::Time;
use serde::Deserialize;
use serde::de::{self, DeserializeSeed, SeqAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

/// What [`ORIGIN_LABEL`] is renamed to in an alert of Alertmanager. Prometheus renames conflicting labels the same way.
const COPIED_ORIGIN_LABEL: &str = "exported_pitlane_origin";

/// The maximum number of alerts in one HTTP body. The largest real bodies that were measured have 10,000 alerts in 4.6
/// MB. A body of 64 MiB holds about 150,000.
const ALERTS_MAX: usize = 200_000;

/// No real alert starts before this. Go's zero time, which is earlier, means "not set".
const START_MIN: Time = Time::UNIX_EPOCH;

/// The maximum length of a fingerprint in bytes. Alertmanager's own have sixteen.
const FINGERPRINT_MAX: usize = 200;

/// Streams a JSON list of alerts into a callback, each parsed or as raw text. An error from the callback stops the
/// parsing.
pub(super) struct AlertListVisitor<T, F>(F, PhantomData<T>);

impl<T, F: FnMut(T) -> Result<(), String>> AlertListVisitor<T, F> {
    pub(crate) fn with_callback(callback: F) -> Self {
        Self(callback, PhantomData)
    }
}

impl<'de, T: Deserialize<'de>, F: FnMut(T) -> Result<(), String>> DeserializeSeed<'de> for AlertListVisitor<T, F> {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, T: Deserialize<'de>, F: FnMut(T) -> Result<(), String>> Visitor<'de> for AlertListVisitor<T, F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of alerts")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<(), A::Error> {
        let mut count = 0;
        while let Some(alert) = list.next_element::<T>()? {
            count += 1;
            if count > ALERTS_MAX {
                return Err(de::Error::custom(format!("it has more than {ALERTS_MAX} alerts")));
            }
            (self.0)(alert).map_err(de::Error::custom)?;
        }
        Ok(())
    }
}

/// The fields of an alert that pitlane uses. Those of type [`Value`] are validated only when they are needed.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct RawAlert {
    /// A string in a webhook delivery, and an object in the API's list.
    pub status: Value,
    labels: Labels,
    starts_at: Value,
    ends_at: Value,
    updated_at: Value,
    fingerprint: Value,
    annotations: Option<Box<RawValue>>,
}

/// The annotations that pitlane shows. Rules commonly use either name for the runbook.
#[derive(Default, Deserialize)]
#[serde(default)]
struct RawAnnotations {
    summary: Value,
    runbook_url: Value,
    runbook: Value,
}

impl RawAlert {
    pub(super) fn from_json(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }

    /// Converts the alert to an `AlertEpisode`, the record of one period in which it fires, without an end time.
    pub(crate) fn to_firing_episode(&self, received_at: Time) -> Result<AlertEpisode, String> {
        let labels = self.nonempty_labels()?;
        let start = parse_time_field(&self.starts_at, "startsAt")?
            .filter(|start| *start >= START_MIN)
            .ok_or("startsAt is not set, so this firing of the alert cannot be told apart from others")?;
        // Truncate the start to milliseconds, the API's precision, so that an alert has the same key from the webhook
        // and from a poll.
        let starts_at = Time::from_millisecond(start.as_millisecond()).unwrap_or(start);
        let (fingerprint, labels) = match labels.get(ORIGIN_LABEL) {
            None => (self.given_or_computed_fingerprint(&labels), labels),
            // A copy of one of pitlane's own alerts must neither pass as the original nor share its fingerprint.
            Some(_) => {
                let rename = |name| if name == ORIGIN_LABEL { COPIED_ORIGIN_LABEL } else { name };
                let labels: Labels = labels.iter().map(|(name, value)| (rename(name), value)).collect();
                (compute_fingerprint(&labels), labels)
            }
        };
        Ok(AlertEpisode {
            fingerprint,
            labels,
            starts_at,
            received_at,
            ends_at: None,
            annotations: self.read_annotations(),
        })
    }

    /// Unreadable annotations are left out, because the alert counts without them.
    fn read_annotations(&self) -> AlertAnnotations {
        let Some(json) = &self.annotations else { return AlertAnnotations::default() };
        let raw = serde_json::from_str::<RawAnnotations>(json.get()).unwrap_or_default();
        let runbook_url = raw.runbook_url.as_str().or(raw.runbook.as_str());
        AlertAnnotations::new(raw.summary.as_str().unwrap_or_default(), runbook_url.unwrap_or_default())
    }

    /// The alert's end time; `None` if `endsAt` is not set.
    pub(super) fn ends_at(&self) -> Result<Option<Time>, String> {
        Ok(parse_time_field(&self.ends_at, "endsAt")?.filter(|end| *end >= START_MIN))
    }

    pub(super) fn updated_at(&self) -> Result<Time, String> {
        parse_time_field(&self.updated_at, "updatedAt")?.ok_or_else(|| "it has no updatedAt".to_owned())
    }

    /// Drops empty labels, and refuses an alert that has no labels left.
    fn nonempty_labels(&self) -> Result<Labels, String> {
        let labels = if self.labels.values().any(str::is_empty) {
            self.labels.iter().filter(|(_, value)| !value.is_empty()).collect()
        } else {
            self.labels.clone()
        };
        if labels.is_empty() { Err("it has no labels".into()) } else { Ok(labels) }
    }

    /// Returns the fingerprint that came with the alert. If it is missing or implausible, computes one as Prometheus
    /// does. The fingerprint is used as a key in the store and appears in the log.
    fn given_or_computed_fingerprint(&self, labels: &Labels) -> Fingerprint {
        let could_be =
            |value: &&str| (1..=FINGERPRINT_MAX).contains(&value.len()) && value.bytes().all(|b| b.is_ascii_graphic());
        let value = self.fingerprint.as_str().filter(could_be);
        value.map_or_else(|| compute_fingerprint(labels), Fingerprint::from)
    }
}

/// Parses a timestamp field of an alert; `None` if it is missing or null.
fn parse_time_field(value: &Value, field: &str) -> Result<Option<Time>, String> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) => {
            text.parse().map(Some).map_err(|_| format!("{field} {text:?} is not a time such as 2026-01-31T12:00:00Z"))
        }
        _ => Err(format!("{field} is not a text")),
    }
}

/// Computes Prometheus' hash of a label set as Alertmanager prints it: 64-bit FNV-1a over the labels in name order,
/// with a byte 255 after each name and value, as sixteen hex digits. An alert therefore has the same key whether or not
/// it arrives with a fingerprint.
pub fn compute_fingerprint(labels: &Labels) -> Fingerprint {
    const OFFSET: u64 = 0xcbf2_9ce4_8422_2325;
    const PRIME: u64 = 0x0000_0100_0000_01b3;
    let bytes =
        labels.iter().flat_map(|(name, value)| name.bytes().chain([u8::MAX]).chain(value.bytes()).chain([u8::MAX]));
    let hash = bytes.fold(OFFSET, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(PRIME));
    Fingerprint::from(format!("{hash:016x}"))
}
