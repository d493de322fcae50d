//! A delivery's body becomes episodes. Unknown fields are skipped as they stream by.
//!
//! Each alert's own `status` counts, not the envelope's, which says `firing` as long as any of its alerts fires.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;

use pitlane_model::alert::Episode;
use pitlane_model::encoding;
use pitlane_model::ids::Fingerprint;
use pitlane_model::time::Time;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;
use serde_json::de::Read;
use serde_json::value::RawValue;

use super::alerts::{Alert, Alerts};

/// Of the bad alerts of one body, this much is kept for people.
const BAD_BYTES_MAX: usize = 64 * 1024;

/// What a body told.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Parsed {
    /// At most one for each (fingerprint, start), in the order first told.
    pub episodes: Vec<Episode>,
    pub bad: Bad,
    /// Alerts that Alertmanager left out (`max_alerts`): these were never told to us.
    pub truncated: u64,
}

/// Alerts that could not be read, one JSON document a line, as far as there was room.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bad {
    pub count: usize,
    pub sample: Vec<u8>,
    /// What was wrong with the first one.
    pub why: String,
}

/// The whole body is unreadable: not JSON, or not a delivery.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an Alertmanager delivery: {why}")]
pub struct NotADelivery {
    why: String,
}

/// Reads a whole body. `received_at`: our clock, when it arrived.
///
/// # Errors
/// The body is no JSON object with a list of `alerts`. Nothing of it is used then.
pub fn parse(body: &[u8], received_at: Time) -> Result<Parsed, NotADelivery> {
    let begun = |careful| {
        let (parsed, known) = (Parsed::default(), HashMap::new());
        Gathered { received_at, careful, parsed, known }
    };
    // Scripts that post a file send what an editor put before it.
    let unmarked = encoding::marked(body).then(|| encoding::unmarked(body.to_vec()));
    let body = unmarked.as_deref().unwrap_or(body);
    // As a text its parts need not each be looked at for what is no UTF-8.
    let quick = std::str::from_utf8(body).ok().and_then(|text| {
        let json = serde_json::Deserializer::from_str(text);
        begun(false).read(json).ok()
    });
    let patient = || begun(true).read(serde_json::Deserializer::from_slice(body));
    quick.map_or_else(patient, Ok).map_err(|error| NotADelivery { why: error.to_string() })
}

struct Gathered {
    received_at: Time,
    /// Keeps the text of each alert until it is read, which takes twice as long: only where a body has a bad one.
    careful: bool,
    parsed: Parsed,
    known: HashMap<(Fingerprint, Time), usize>,
}

impl Gathered {
    fn read<'de, R: Read<'de>>(
        mut self,
        mut json: serde_json::Deserializer<R>,
    ) -> serde_json::Result<Parsed> {
        Envelope(&mut self).deserialize(&mut json)?;
        json.end()?;
        Ok(self.parsed)
    }

    fn alert(&mut self, alert: &Alert) -> Result<(), String> {
        self.add_episode(episode(alert, self.received_at)?);
        Ok(())
    }

    /// A body may name an alert twice; the order of its alerts means nothing.
    fn add_episode(&mut self, episode: Episode) {
        let next = self.parsed.episodes.len();
        let at = *self.known.entry((episode.fingerprint.clone(), episode.starts_at)).or_insert(next);
        match self.parsed.episodes.get_mut(at) {
            Some(known) => known.hear(&episode),
            None => self.parsed.episodes.push(episode),
        }
    }

    fn bad(&mut self, alert: &str, why: &str) {
        let bad = &mut self.parsed.bad;
        bad.count += 1;
        if bad.count == 1 {
            bad.why = why.to_owned();
        }
        // Between the parts of a document a line may end; within its texts it cannot.
        let line = alert.bytes().filter(|byte| !matches!(byte, b'\n' | b'\r'));
        let room = BAD_BYTES_MAX.saturating_sub(bad.sample.len());
        bad.sample.extend(line.chain([b'\n']).take(room));
    }
}

/// The outer object: `alerts` and `truncatedAlerts`, everything else skipped without being kept.
struct Envelope<'a>(&'a mut Gathered);

impl<'de> DeserializeSeed<'de> for Envelope<'_> {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for Envelope<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object with a list of alerts")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut found = false;
        while let Some(key) = map.next_key::<Cow<'de, str>>()? {
            match key.as_ref() {
                "alerts" => {
                    if self.0.careful {
                        map.next_value_seed(Alerts::each(|text: Box<RawValue>| {
                            let read = Alert::read(text.get()).and_then(|alert| self.0.alert(&alert));
                            if let Err(why) = read {
                                self.0.bad(text.get(), &why);
                            }
                            Ok(())
                        }))?;
                    } else {
                        map.next_value_seed(Alerts::each(|alert: Alert| self.0.alert(&alert)))?;
                    }
                    found = true;
                }
                // A number; but if it ever is not, the alerts are what matters.
                "truncatedAlerts" => {
                    self.0.parsed.truncated = map.next_value::<Value>()?.as_u64().unwrap_or(0)
                }
                _ => drop(map.next_value::<IgnoredAny>()?),
            }
        }
        if found { Ok(()) } else { Err(de::Error::custom("it has no list of alerts")) }
    }
}

fn episode(alert: &Alert, received_at: Time) -> Result<Episode, String> {
    let episode = alert.firing(received_at)?;
    match alert.status.as_str() {
        // While it fires, endsAt is Go's zero time, or a time at which it would resolve by itself.
        Some("firing") => Ok(episode),
        // When it ended, if that is not told, is when we heard of it.
        Some("resolved") => {
            let end = alert.ends_at()?.unwrap_or(received_at).max(episode.starts_at);
            Ok(Episode { ends_at: Some(end), ..episode })
        }
        Some(other) => Err(format!("status {other:?} is neither firing nor resolved")),
        None => Err("it has no status".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AT: &str = "2026-03-01T10:00:00Z";

    fn at() -> Time {
        AT.parse().expect(AT)
    }

    fn read(alerts: &str) -> Parsed {
        parse(format!(r#"{{"version":"4","alerts":[{alerts}]}}"#).as_bytes(), at()).expect("a delivery")
    }

    const FIRING: &str = r#"{"status":"firing","labels":{"node":"a"},"startsAt":"2026-03-01T09:00:00Z","endsAt":"0001-01-01T00:00:00Z"}"#;

    #[test]
    fn an_alert_s_own_status_and_end_count() {
        for (status, ends_at, ended) in [
            ("firing", "0001-01-01T00:00:00Z", None),
            // At which it would resolve by itself.
            ("firing", "2026-03-01T10:05:00Z", None),
            ("resolved", "2026-03-01T09:30:00+00:00", Some("2026-03-01T09:30:00Z")),
            // Then it ended when we heard of it.
            ("resolved", "0001-01-01T00:00:00Z", Some(AT)),
        ] {
            let alert = FIRING.replace("firing", status).replace("0001-01-01T00:00:00Z", ends_at);
            let body = format!(r#"{{"status":"firing","alerts":[{alert}]}}"#);
            let add_episode = parse(body.as_bytes(), at()).expect("a delivery").episodes;
            assert_eq!(add_episode[0].ends_at, ended.map(|end| end.parse().expect("a time")), "{alert}");
        }
    }

    #[test]
    fn one_unreadable_alert_does_not_affect_the_others() {
        let bad = [
            r#"{}"#,
            r#""text""#,
            "7",
            "null",
            r#"{"status":"firing","labels":{},"startsAt":"2026-03-01T09:00:00Z"}"#,
            r#"{"status":"firing","labels":{"a":""},"startsAt":"2026-03-01T09:00:00Z"}"#,
            r#"{"status":"firing","labels":{"a":1},"startsAt":"2026-03-01T09:00:00Z"}"#,
            r#"{"status":"firing","labels":{"a":"b"}}"#,
            r#"{"status":"firing","labels":{"a":"b"},"startsAt":"0001-01-01T00:00:00Z"}"#,
            r#"{"status":"firing","labels":{"a":"b"},"startsAt":"yesterday"}"#,
            r#"{"status":"pending","labels":{"a":"b"},"startsAt":"2026-03-01T09:00:00Z"}"#,
            r#"{"labels":{"a":"b"},"startsAt":"2026-03-01T09:00:00Z"}"#,
        ];
        for alert in bad {
            let parsed = read(&format!("{alert},{FIRING}"));
            assert_eq!((parsed.episodes.len(), parsed.bad.count), (1, 1), "{alert}");
            assert!(!parsed.bad.why.is_empty() && parsed.bad.sample.ends_with(b"\n"), "{alert}");
        }
    }

    #[test]
    fn a_body_is_read_as_an_editor_saved_it() {
        let body = format!("\u{feff}{{\"alerts\":[{FIRING}]}}\r\n");
        let wide: Vec<u8> = body.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [body.as_bytes(), &wide] {
            assert_eq!(parse(bytes, at()), parse(&body.as_bytes()[3..], at()));
            assert_eq!(parse(bytes, at()).expect("a delivery").episodes.len(), 1);
        }
    }

    #[test]
    fn what_is_kept_of_bad_alerts_is_bounded() {
        let parsed = read(&vec![format!(r#""{}""#, "x".repeat(1000)); 1000].join(","));
        assert_eq!((parsed.bad.count, parsed.bad.sample.len()), (1000, BAD_BYTES_MAX));
    }

    #[test]
    fn a_body_that_is_no_delivery_is_refused_whole() {
        for body in [
            "",
            "{",
            "[]",
            "null",
            "{}",
            r#"{"alerts":null}"#,
            r#"{"alerts":{}}"#,
            "\u{0}",
            "{\"alerts\":[]} x",
        ] {
            assert!(parse(body.as_bytes(), at()).is_err(), "{body:?}");
        }
        let cut = format!(r#"{{"alerts":[{FIRING},"#);
        assert!(parse(cut.as_bytes(), at()).is_err());
        assert!(parse(b"{\"alerts\":[\"\xff\"]}", at()).is_err());
    }

    #[test]
    fn twice_in_one_body_is_once_and_resolved_wins_wherever_it_stands() {
        let resolved = FIRING.replace("firing", "resolved").replace("0001-01-01T00", "2026-03-01T10");
        for alerts in [format!("{FIRING},{resolved},{FIRING}"), format!("{resolved},{FIRING}")] {
            let add_episode = read(&alerts).episodes;
            assert_eq!(add_episode.len(), 1);
            assert!(!add_episode[0].fires());
        }
    }

    #[test]
    fn truncated_alerts_are_counted() {
        let body = br#"{"alerts":[],"truncatedAlerts":35,"routeLabels":{"new":"field"}}"#;
        assert_eq!(parse(body, at()).expect("a delivery").truncated, 35);
        let odd = br#"{"truncatedAlerts":"many","alerts":[]}"#;
        assert_eq!(parse(odd, at()).expect("a delivery").truncated, 0);
    }

    #[test]
    fn long_and_foreign_labels_pass() {
        let long = "ü".repeat(5000);
        let add_episode =
            read(&FIRING.replace(r#""node":"a""#, &format!(r#""node":"{long}","\u0026x":"1""#))).episodes;
        assert_eq!(add_episode[0].labels["node"], *long);
        assert_eq!(&add_episode[0].labels["&x"], "1");
    }

    #[test]
    fn a_fingerprint_that_could_be_none_is_made_from_the_labels() {
        let known_by = |add_episode: &str| {
            let alert = FIRING.replace("{\"status", &format!("{{\"fingerprint\":{add_episode},\"status"));
            read(&alert).episodes[0].fingerprint.clone()
        };
        assert_eq!(known_by("\"00ff\"").as_str(), "00ff");
        for add_episode in ["\"\"", "7", "null", "\"\\u001b[31m\"", &format!("\"{}\"", "f".repeat(9_000))] {
            assert_eq!(known_by(add_episode), read(FIRING).episodes[0].fingerprint, "{add_episode:.60}");
        }
    }

    #[test]
    fn ten_thousand_alerts_are_one_body() {
        let alerts: Vec<String> =
            (0..10_000).map(|n| FIRING.replace(r#""node":"a""#, &format!(r#""n":"{n}""#))).collect();
        assert_eq!(read(&alerts.join(",")).episodes.len(), 10_000);
    }
}
