//! The one form in which people read an instant: `2027-01-12 22:00 CET`. [`crate::typed_time`] reads it back. JSON and
//! stored texts keep UTC, so a sentence is converted only when it is shown.

use jiff::tz::TimeZone;

use crate::message::{Message, Span};
use crate::time::Time;

/// Formats an instant to the minute: `2027-01-12 22:00 CET`.
pub fn format_local_time(at: Time, zone: &TimeZone) -> String {
    format_with_zone_name(at, zone, "%Y-%m-%d %H:%M")
}

/// Formats an instant to the second, for logs: `2027-01-12 22:00:07 CET`.
pub fn format_local_time_with_seconds(at: Time, zone: &TimeZone) -> String {
    format_with_zone_name(at, zone, "%Y-%m-%d %H:%M:%S")
}

fn format_with_zone_name(at: Time, zone: &TimeZone, pattern: &str) -> String {
    // Some zones are abbreviated as `-03`, and `22:00 -03` would be read back as a window from 22:00 to 3:00.
    let has_name = zone.to_offset_info(at).abbreviation().starts_with(|c: char| c.is_ascii_alphabetic());
    let zoned = at.to_zoned_datetime(zone.clone());
    format!("{} {}", zoned.strftime(pattern), zoned.strftime(if has_name { "%Z" } else { "%z" }))
}

/// Writes a message's instants in `zone`. One that begins a line or a list item marks a log entry, and keeps its seconds.
/// A calendar's time follows in brackets if the clocks differ: `2026-12-26 23:00 CET (Sat 2026-12-26 22:00 UTC)`.
pub fn localize_message(message: &Message, zone: &TimeZone) -> Message {
    message.rewrite_parts(|span, before| match span {
        Span::Instant { at } if matches!(before.rsplit('\n').next(), Some("" | "- ")) => {
            Some(format_local_time_with_seconds(*at, zone))
        }
        Span::Instant { at } => Some(format_local_time(*at, zone)),
        Span::CalendarTime { at, wall } => {
            let clock = at.to_zoned_datetime(zone.clone()).strftime("%a %Y-%m-%d %H:%M").to_string();
            (!wall.starts_with(&clock)).then(|| format!("{} ({wall})", format_local_time(*at, zone)))
        }
        _ => None,
    })
}

/// Like [`localize_message`] for the stored text of a notice or a work order.
pub fn localize_stored_text(text: &str, zone: &TimeZone) -> String {
    localize_message(&Message::from_stored(text), zone).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::typed_time::{TimeDirection, read_time};

    #[test]
    fn a_shown_time_can_be_typed_back_in_every_kind_of_zone() {
        for name in ["UTC", "Europe/Berlin", "Europe/London", "America/Sao_Paulo", "Asia/Kathmandu", "America/New_York"]
        {
            let zone = TimeZone::get(name).expect(name);
            // Clocks in Berlin show the same time at the last two instants.
            for at in ["2027-01-12T21:00:00Z", "2027-10-31T00:30:00Z", "2027-10-31T01:30:00Z"] {
                let at: Time = at.parse().expect(at);
                for shown in [format_local_time(at, &zone), format_local_time_with_seconds(at, &zone)] {
                    assert_eq!(read_time(&shown, &zone, Time::UNIX_EPOCH, TimeDirection::Future), Ok(at), "{shown}");
                }
            }
        }
    }

    #[test]
    fn only_timestamps_in_sentences_are_converted() {
        let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
        for (text, expected) in [
            ("für 2027-01-12T21:00:07Z.\n", "für 2027-01-12 22:00 CET.\n"),
            ("(2027-07-12T21:00:00Z) to 2027-07-12T22:00:00Z", "(2027-07-12 23:00 CEST) to 2027-07-13 00:00 CEST"),
            ("Log\n- 2027-01-12T21:00:07Z drained", "Log\n- 2027-01-12 22:00:07 CET drained"),
        ] {
            assert_eq!(localize_stored_text(text, &berlin), expected);
        }
        for text in [
            "grep -oF pbs:backup/vm/101/2027-01-12T21:00:00Z | tail",
            "bob: \"come at 2027-01-12T21:00:00Z please\"",
            "see 2027-01-12T21:00:00Z.log",
            "if it can: pitlane drain pve2 --at 2027-01-12T21:00:00Z",
            "at 2027-13-12T21:00:00Z",
            "at 2027-01-12T21:00:0ü",
        ] {
            assert_eq!(localize_stored_text(text, &berlin), text);
        }
    }

    #[test]
    fn a_calendars_time_is_also_given_in_the_readers_zone_if_that_differs() {
        let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
        let at = "2026-12-26T22:00:00Z".parse().expect("an instant");
        let opens = crate::calendar::LocalMoment { at, wall: "Sat 2026-12-26 22:00 UTC".to_owned() }.to_calendar_time();
        let localized = localize_message(&opens, &berlin);
        assert_eq!(localized, "2026-12-26 23:00 CET (Sat 2026-12-26 22:00 UTC)");
        assert_eq!(localize_message(&localized, &berlin), localized);
        assert_eq!(localize_message(&opens, &TimeZone::UTC), opens);
    }
}
