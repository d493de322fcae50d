//! Parses a webhook body into episodes, each one period in which an alert fires. Unknown fields are skipped without
//! being kept in memory.
//!
//! Each alert's own `status` counts, not the envelope's, which is `firing` as long as any of its alerts fires.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::Fingerprint;
use pitlane_model::time::Time;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;
use serde_json::de::Read;
use serde_json::value::RawValue;

use super::alerts::{AlertListVisitor, RawAlert};

/// The most bytes of unreadable alerts that are saved from one body, for operators to inspect.
const MAX_UNREADABLE_BYTES: usize = 64 * 1024;

/// The contents of one webhook body.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ParsedDelivery {
    /// The alerts, at most one per fingerprint and start time, in order of first appearance.
    pub episodes: Vec<AlertEpisode>,
    pub unreadable: UnreadableAlerts,
    /// The number of alerts that Alertmanager omitted because of `max_alerts`.
    pub truncated: u64,
}

/// The alerts that could not be parsed. `sample` holds one JSON document per line, up to a size limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnreadableAlerts {
    pub count: usize,
    pub sample: Vec<u8>,
    pub first_error: String,
}

/// The whole body is unreadable: it is not JSON, or not a webhook delivery.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an Alertmanager delivery: {why}")]
pub struct NotADelivery {
    why: String,
}

/// Parses a complete webhook body. `received_at` is its time of arrival, by our clock.
///
/// # Errors
/// The body is not a JSON object with a list of `alerts`; none of it is used then.
pub fn parse_delivery(body: &[u8], received_at: Time) -> Result<ParsedDelivery, NotADelivery> {
    let begun = |keep_raw_text| {
        let parsed = ParsedDelivery::default();
        let known = HashMap::new();
        DeliveryBuilder { received_at, keep_raw_text, parsed, known }
    };
    // Strip a byte order mark. An editor may add one to a file, which a script then posts unchanged.
    let unmarked = pitlane_files::has_byte_order_mark(body).then(|| pitlane_files::decode_text_lossy(body));
    let body = unmarked.as_deref().map_or(body, str::as_bytes);
    // Validating the whole body as UTF-8 once is faster than validating each of its strings.
    let quick = std::str::from_utf8(body).ok().and_then(|text| {
        let json = serde_json::Deserializer::from_str(text);
        begun(false).parse_json(json).ok()
    });
    let thorough = || begun(true).parse_json(serde_json::Deserializer::from_slice(body));
    quick.map_or_else(thorough, Ok).map_err(|error| NotADelivery { why: error.to_string() })
}

struct DeliveryBuilder {
    received_at: Time,
    /// Keeps each alert's raw text until it is parsed. That takes twice as long, so it is used only for a body with an
    /// unreadable alert.
    keep_raw_text: bool,
    parsed: ParsedDelivery,
    known: HashMap<(Fingerprint, Time), usize>,
}

impl DeliveryBuilder {
    fn parse_json<'de, R: Read<'de>>(
        mut self,
        mut json: serde_json::Deserializer<R>,
    ) -> serde_json::Result<ParsedDelivery> {
        EnvelopeVisitor(&mut self).deserialize(&mut json)?;
        json.end()?;
        Ok(self.parsed)
    }

    fn add_alert(&mut self, alert: &RawAlert) -> Result<(), String> {
        self.add_episode(episode_from_alert(alert, self.received_at)?);
        Ok(())
    }

    /// A body may contain an alert twice, in any order, so duplicates are merged.
    fn add_episode(&mut self, episode: AlertEpisode) {
        let next = self.parsed.episodes.len();
        let at = *self.known.entry((episode.fingerprint.clone(), episode.starts_at)).or_insert(next);
        match self.parsed.episodes.get_mut(at) {
            Some(known) => known.merge_delivery(&episode),
            None => self.parsed.episodes.push(episode),
        }
    }

    fn add_unreadable_alert(&mut self, alert: &str, error: &str) {
        let bad = &mut self.parsed.unreadable;
        bad.count += 1;
        if bad.count == 1 {
            bad.first_error = error.to_owned();
        }
        // JSON allows line breaks only between tokens, never inside strings, so removing them is safe.
        let line = alert.bytes().filter(|byte| !matches!(byte, b'\n' | b'\r'));
        let room = MAX_UNREADABLE_BYTES.saturating_sub(bad.sample.len());
        bad.sample.extend(line.chain(*b"\n").take(room));
    }
}

/// Visits the outer object: reads `alerts` and `truncatedAlerts`, and skips everything else.
struct EnvelopeVisitor<'a>(&'a mut DeliveryBuilder);

impl<'de> DeserializeSeed<'de> for EnvelopeVisitor<'_> {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for EnvelopeVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object with a list of alerts")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut found = false;
        while let Some(key) = map.next_key::<Cow<'de, str>>()? {
            match key.as_ref() {
                "alerts" => {
                    if self.0.keep_raw_text {
                        map.next_value_seed(AlertListVisitor::with_callback(|text: Box<RawValue>| {
                            let read = RawAlert::from_json(text.get()).and_then(|alert| self.0.add_alert(&alert));
                            if let Err(why) = read {
                                self.0.add_unreadable_alert(text.get(), &why);
                            }
                            Ok(())
                        }))?;
                    } else {
                        map.next_value_seed(AlertListVisitor::with_callback(|alert: RawAlert| {
                            self.0.add_alert(&alert)
                        }))?;
                    }
                    found = true;
                }
                // This should be a number, but another type must not make the alerts unreadable.
                "truncatedAlerts" => self.0.parsed.truncated = map.next_value::<Value>()?.as_u64().unwrap_or(0),
                _ => drop(map.next_value::<IgnoredAny>()?),
            }
        }
        if found { Ok(()) } else { Err(de::Error::custom("it has no list of alerts")) }
    }
}

fn episode_from_alert(alert: &RawAlert, received_at: Time) -> Result<AlertEpisode, String> {
    let episode = alert.to_firing_episode(received_at)?;
    match alert.status.as_str() {
        // Ignore `endsAt` while the alert fires. It is then either Go's zero time or the time at which the alert would
        // resolve by itself.
        Some("firing") => Ok(episode),
        // Without an end time, the alert counts as ended when it was received.
        Some("resolved") => {
            let end = alert.ends_at()?.unwrap_or(received_at).max(episode.starts_at);
            Ok(AlertEpisode { ends_at: Some(end), ..episode })
        }
        Some(other) => Err(format!("status {other:?} is neither firing nor resolved")),
        None => Err("it has no status".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AT: &str = "2026-03-01T10:00:00Z";

    fn fixed_arrival_time() -> Time {
        AT.parse().expect(AT)
    }

    fn parse_alerts(alerts: &str) -> ParsedDelivery {
        parse_delivery(format!(r#"{{"version":"4","alerts":[{alerts}]}}"#).as_bytes(), fixed_arrival_time())
            .expect("a delivery")
    }

    const FIRING: &str = r#"{"status":"firing","labels":{"node":"a"},"startsAt":"2026-03-01T09:00:00Z","endsAt":"0001-01-01T00:00:00Z"}"#;

    #[test]
    fn each_alerts_own_status_and_end_time_count() {
        for (status, ends_at, ended) in [
            ("firing", "0001-01-01T00:00:00Z", None),
            // For a firing alert, `endsAt` only says when it would resolve by itself.
            ("firing", "2026-03-01T10:05:00Z", None),
            ("resolved", "2026-03-01T09:30:00+00:00", Some("2026-03-01T09:30:00Z")),
            // Without an end time, the alert ends when it is received.
            ("resolved", "0001-01-01T00:00:00Z", Some(AT)),
        ] {
            let alert = FIRING.replace("firing", status).replace("0001-01-01T00:00:00Z", ends_at);
            let body = format!(r#"{{"status":"firing","alerts":[{alert}]}}"#);
            let value = parse_delivery(body.as_bytes(), fixed_arrival_time()).expect("a delivery").episodes;
            assert_eq!(value[0].ends_at, ended.map(|end| end.parse().expect("a time")), "{alert}");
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
            let parsed = parse_alerts(&format!("{alert},{FIRING}"));
            assert_eq!((parsed.episodes.len(), parsed.unreadable.count), (1, 1), "{alert}");
            assert!(!parsed.unreadable.first_error.is_empty() && parsed.unreadable.sample.ends_with(b"\n"), "{alert}");
        }
    }

    #[test]
    fn a_body_with_a_byte_order_mark_is_parsed() {
        let body = format!("\u{feff}{{\"alerts\":[{FIRING}]}}\r\n");
        let wide: Vec<u8> = body.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [body.as_bytes(), &wide] {
            assert_eq!(
                parse_delivery(bytes, fixed_arrival_time()),
                parse_delivery(&body.as_bytes()[3..], fixed_arrival_time())
            );
            assert_eq!(parse_delivery(bytes, fixed_arrival_time()).expect("a delivery").episodes.len(), 1);
        }
    }

    #[test]
    fn what_is_kept_of_bad_alerts_is_bounded() {
        let parsed = parse_alerts(&vec![format!(r#""{}""#, "x".repeat(1000)); 1000].join(","));
        assert_eq!((parsed.unreadable.count, parsed.unreadable.sample.len()), (1000, MAX_UNREADABLE_BYTES));
    }

    #[test]
    fn a_body_that_is_not_a_delivery_is_refused_entirely() {
        for body in
            ["", "{", "[]", "null", "{}", r#"{"alerts":null}"#, r#"{"alerts":{}}"#, "\u{0}", "{\"alerts\":[]} x"]
        {
            assert!(parse_delivery(body.as_bytes(), fixed_arrival_time()).is_err(), "{body:?}");
        }
        let cut = format!(r#"{{"alerts":[{FIRING},"#);
        assert!(parse_delivery(cut.as_bytes(), fixed_arrival_time()).is_err());
        assert!(parse_delivery(b"{\"alerts\":[\"\xff\"]}", fixed_arrival_time()).is_err());
    }

    #[test]
    fn duplicate_alerts_are_merged_and_resolved_wins_in_any_order() {
        let resolved = FIRING.replace("firing", "resolved").replace("0001-01-01T00", "2026-03-01T10");
        for alerts in [format!("{FIRING},{resolved},{FIRING}"), format!("{resolved},{FIRING}")] {
            let value = parse_alerts(&alerts).episodes;
            assert_eq!(value.len(), 1);
            assert!(!value[0].is_firing());
        }
    }

    #[test]
    fn truncated_alerts_are_counted() {
        let body = br#"{"alerts":[],"truncatedAlerts":35,"routeLabels":{"new":"field"}}"#;
        assert_eq!(parse_delivery(body, fixed_arrival_time()).expect("a delivery").truncated, 35);
        let odd = br#"{"truncatedAlerts":"many","alerts":[]}"#;
        assert_eq!(parse_delivery(odd, fixed_arrival_time()).expect("a delivery").truncated, 0);
    }

    #[test]
    fn long_and_non_ascii_labels_are_accepted() {
        let long = "ü".repeat(5000);
        let value =
            parse_alerts(&FIRING.replace(r#""node":"a""#, &format!(r#""node":"{long}","\u0026x":"1""#))).episodes;
        assert_eq!(value[0].labels["node"], *long);
        assert_eq!(&value[0].labels["&x"], "1");
    }

    #[test]
    fn a_copy_of_an_own_alert_passes_neither_for_it_nor_under_its_fingerprint() {
        let alert = FIRING.replace(r#""labels":{"#, r#""fingerprint":"00ff","labels":{"pitlane_origin":"monitor","#);
        let copy = parse_alerts(&alert).episodes.remove(0);
        assert_eq!(copy.labels.iter().collect::<Vec<_>>(), [("exported_pitlane_origin", "monitor"), ("node", "a")]);
        assert_ne!(copy.fingerprint.as_str(), "00ff");
    }

    #[test]
    fn an_invalid_fingerprint_is_recomputed_from_the_labels() {
        let known_by = |value: &str| {
            let alert = FIRING.replace("{\"status", &format!("{{\"fingerprint\":{value},\"status"));
            parse_alerts(&alert).episodes[0].fingerprint.clone()
        };
        assert_eq!(known_by("\"00ff\"").as_str(), "00ff");
        for value in ["\"\"", "7", "null", "\"\\u001b[31m\"", &format!("\"{}\"", "f".repeat(9_000))] {
            assert_eq!(known_by(value), parse_alerts(FIRING).episodes[0].fingerprint, "{value:.60}");
        }
    }

    #[test]
    fn ten_thousand_alerts_are_one_body() {
        let alerts: Vec<String> =
            (0..10_000).map(|n| FIRING.replace(r#""node":"a""#, &format!(r#""n":"{n}""#))).collect();
        assert_eq!(parse_alerts(&alerts.join(",")).episodes.len(), 10_000);
    }
}
