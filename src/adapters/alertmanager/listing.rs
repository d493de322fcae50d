//! Parses the body of `GET /api/v2/alerts` as a stream, because a hundred thousand alerts take 58 MB.
//!
//! Unwanted alerts are dropped while parsing. An unreadable alert is recorded, because it makes the list incomplete.

use std::io::Read;

use pitlane_model::alert::ListedAlert;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::time::Time;
use serde::de::DeserializeSeed;
use serde_json::value::RawValue;

use super::alerts::{AlertListVisitor, RawAlert};

/// The alerts that one Alertmanager instance lists.
#[derive(Debug, Default, PartialEq)]
pub(super) struct AlertListing {
    pub listed: Vec<ListedAlert>,
    /// What was wrong with the first alert that could not be read.
    pub first_error: Option<String>,
}

/// Parses a complete response, keeping the alerts that `is_wanted` accepts. `requested_at` is by pitlane's clock.
///
/// # Errors
/// The body is not a list, or is truncated.
pub(super) fn parse_alert_listing(
    body: impl Read,
    requested_at: Time,
    is_wanted: &(dyn Fn(&Labels) -> bool + Send + Sync),
) -> Result<AlertListing, serde_json::Error> {
    let mut listing = AlertListing::default();
    let mut json = serde_json::Deserializer::from_reader(body);
    let each = |alert: Box<RawValue>| {
        match parse_listed_alert(alert.get(), requested_at) {
            Ok(one) if is_wanted(&one.episode.labels) => listing.listed.push(one),
            Ok(_) => {}
            Err(why) => _ = listing.first_error.get_or_insert(why),
        }
        Ok(())
    };
    AlertListVisitor::with_callback(each).deserialize(&mut json)?;
    json.end()?;
    Ok(listing)
}

fn parse_listed_alert(alert: &str, requested_at: Time) -> Result<ListedAlert, String> {
    let alert = RawAlert::from_json(alert)?;
    let suppressed = match alert.status["state"].as_str() {
        Some("suppressed") => true,
        // `unprocessed` means that the alert has just arrived and is not in a group yet.
        Some("active" | "unprocessed") => false,
        Some(other) => return Err(format!("state {other:?} is not known")),
        None => return Err("it has no state".into()),
    };
    Ok(ListedAlert { episode: alert.to_firing_episode(requested_at)?, updated_at: alert.updated_at()?, suppressed })
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTED: &str = r#"{"annotations":{"summary":"lab"},"endsAt":"2026-11-21T22:44:28.466Z",
        "fingerprint":"530583933b3b7240","receivers":[{"name":"fast"}],"startsAt":"2026-11-21T22:39:28.464Z",
        "status":{"inhibitedBy":[],"silencedBy":["e94c6f4d"],"state":"suppressed"},
        "updatedAt":"2026-11-21T22:39:28.466Z","labels":{"alarm_class":"fan","node":"pve9"}}"#;

    fn fixed_poll_time() -> Time {
        "2026-11-21T22:40:00Z".parse().expect("a time")
    }

    fn parse_unfiltered_alert_listing(body: &str) -> Result<AlertListing, serde_json::Error> {
        parse_alert_listing(body.as_bytes(), fixed_poll_time(), &|_: &Labels| true)
    }

    #[test]
    fn annotations_become_single_lines_and_never_cost_the_alert() {
        let cases = [
            (r#"{"summary":"a\nb","runbook_url":"https://wiki.example"}"#, Some("a b"), Some("https://wiki.example")),
            (r#"{"summary":7,"runbook":"page 4"}"#, None, Some("page 4")),
            ("null", None, None),
            ("3", None, None),
        ];
        for (json, summary, runbook_url) in cases {
            let alert = LISTED.replace(r#"{"summary":"lab"}"#, json);
            let read = parse_listed_alert(&alert, fixed_poll_time()).expect("an alert").episode.annotations;
            assert_eq!((read.summary(), read.runbook_url()), (summary, runbook_url), "{json}");
        }
    }

    #[test]
    fn a_suppressed_alert_is_listed_and_fires() {
        let listing = parse_unfiltered_alert_listing(&format!("[{LISTED}]")).expect("a list");
        assert_eq!(listing.first_error, None);
        let [listed] = &listing.listed[..] else { panic!("one alert") };
        assert!(listed.suppressed && listed.episode.is_firing());
        assert_eq!(listed.episode.fingerprint.as_str(), "530583933b3b7240");
        assert_eq!(listed.updated_at, "2026-11-21T22:39:28.466Z".parse().expect("a time"));
    }

    #[test]
    fn alerts_that_no_policy_wants_are_dropped() {
        let body = format!("[{LISTED},{}]", LISTED.replace("\"fan\"", "\"disk\""));
        let fans = |labels: &Labels| labels.get("alarm_class").is_some_and(|class| class == "fan");
        assert_eq!(parse_alert_listing(body.as_bytes(), fixed_poll_time(), &fans).expect("a list").listed.len(), 1);
    }

    #[test]
    fn one_unreadable_listed_alert_does_not_affect_the_others() {
        for (good, bad) in [
            ("\"suppressed\"", "\"asleep\""),
            ("\"updatedAt\"", "\"updated\""),
            ("\"startsAt\"", "\"starts\""),
            ("\"labels\"", "\"tags\""),
        ] {
            let listing =
                parse_unfiltered_alert_listing(&format!("[{},{LISTED}]", LISTED.replace(good, bad))).expect("a list");
            assert_eq!(listing.listed.len(), 1, "{bad}");
            assert!(listing.first_error.is_some(), "{bad}");
        }
    }

    #[test]
    fn a_body_that_is_not_a_list_is_an_error() {
        let cut = format!("[{LISTED},");
        for body in ["", "{}", "null", "\"error\"", cut.as_str(), "[] x"] {
            assert!(parse_unfiltered_alert_listing(body).is_err(), "{body}");
        }
        assert_eq!(parse_unfiltered_alert_listing("[]").expect("a list"), AlertListing::default());
    }
}
