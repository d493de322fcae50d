//! Alerts as both roads bring them, delivered or polled: one in memory at a time, and an end to them.
//!
//! It must never guess: what cannot be read is said to be so, and one bad alert spoils nobody but itself.

use std::fmt;
use std::marker::PhantomData;

use pitlane_model::alert::Episode;
use pitlane_model::ids::Fingerprint;
use pitlane_model::labels::Labels;
use pitlane_model::time::Time;
use serde::Deserialize;
use serde::de::{self, DeserializeSeed, SeqAccess, Visitor};
use serde_json::Value;

/// Alerts in one body. The largest genuine ones measured have 10,000 in 4.6 MB; 64 MiB hold some 150,000.
const ALERTS_MAX: usize = 200_000;

/// An alert that began earlier is not from any Prometheus: Go's zero time says "not set".
const START_MIN: Time = Time::UNIX_EPOCH;

/// Bytes of a fingerprint; Alertmanager's has sixteen.
const FINGERPRINT_MAX: usize = 200;

/// Gives each alert of the list to this function: read, or as its text. An error ends the list.
pub(super) struct Alerts<T, F>(F, PhantomData<T>);

impl<T, F: FnMut(T) -> Result<(), String>> Alerts<T, F> {
    pub fn each(take: F) -> Self {
        Self(take, PhantomData)
    }
}

impl<'de, T: Deserialize<'de>, F: FnMut(T) -> Result<(), String>> DeserializeSeed<'de> for Alerts<T, F> {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, T: Deserialize<'de>, F: FnMut(T) -> Result<(), String>> Visitor<'de> for Alerts<T, F> {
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

/// What we need of an alert. A [`Value`] may be odd without harm until it is needed.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Alert {
    /// A word in a delivery, an object in a list.
    pub status: Value,
    labels: Labels,
    starts_at: Value,
    ends_at: Value,
    updated_at: Value,
    fingerprint: Value,
}

impl Alert {
    pub fn read(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }

    /// Its episode, which has not ended.
    pub fn firing(&self, received_at: Time) -> Result<Episode, String> {
        let labels = self.labels()?;
        let start = time(&self.starts_at, "startsAt")?
            .filter(|start| *start >= START_MIN)
            .ok_or("startsAt is not set, so the episode cannot be told from others")?;
        // In whole milliseconds: the API shows no finer ones, and an episode has one key wherever it was heard of.
        let starts_at = Time::from_millisecond(start.as_millisecond()).unwrap_or(start);
        Ok(Episode { fingerprint: self.known_by(&labels), labels, starts_at, received_at, ends_at: None })
    }

    /// `None` where it is not set.
    pub fn ends_at(&self) -> Result<Option<Time>, String> {
        Ok(time(&self.ends_at, "endsAt")?.filter(|end| *end >= START_MIN))
    }

    pub fn updated_at(&self) -> Result<Time, String> {
        time(&self.updated_at, "updatedAt")?.ok_or_else(|| "it has no updatedAt".to_owned())
    }

    /// An empty label counts as absent. An alert without labels is refused.
    fn labels(&self) -> Result<Labels, String> {
        let labels = match self.labels.values().any(str::is_empty) {
            true => self.labels.iter().filter(|(_, value)| !value.is_empty()).collect(),
            false => self.labels.clone(),
        };
        if labels.is_empty() { Err("it has no labels".into()) } else { Ok(labels) }
    }

    /// The fingerprint as it was told, or as Prometheus makes it where none was told that could be one: it is a key in the store
    /// and a word in the log.
    fn known_by(&self, labels: &Labels) -> Fingerprint {
        let could_be = |value: &&str| {
            (1..=FINGERPRINT_MAX).contains(&value.len()) && value.bytes().all(|b| b.is_ascii_graphic())
        };
        let value = self.fingerprint.as_str().filter(could_be);
        value.map_or_else(|| fingerprint(labels), |value| Fingerprint(value.to_owned()))
    }
}

/// `None` where the field is missing or null.
fn time(value: &Value, field: &str) -> Result<Option<Time>, String> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) => text
            .parse()
            .map(Some)
            .map_err(|_| format!("{field} {text:?} is not a time such as 2026-01-31T12:00:00Z")),
        _ => Err(format!("{field} is not a text")),
    }
}

/// Prometheus' own hash of a label set, in Alertmanager's spelling: 64-bit FNV-1a over every label in order of its
/// name, a byte 255 after each name and each value, as sixteen hex digits. So an alert that comes once with its
/// fingerprint and once without is one alert.
pub fn fingerprint(labels: &Labels) -> Fingerprint {
    const OFFSET: u64 = 0xcbf2_9ce4_8422_2325;
    const PRIME: u64 = 0x0000_0100_0000_01b3;
    let bytes = labels
        .iter()
        .flat_map(|(name, value)| name.bytes().chain([u8::MAX]).chain(value.bytes()).chain([u8::MAX]));
    let hash = bytes.fold(OFFSET, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(PRIME));
    Fingerprint(format!("{hash:016x}"))
}
