//! The one form in which people read an instant: `2027-01-12 22:00 CET`. [`crate::typed_time`] reads it back. JSON and
//! stored texts keep UTC, so a sentence is converted only when it is shown.

use jiff::tz::TimeZone;

use crate::time::Time;

/// What [`crate::time::format_timestamp`] writes, with `0` for each digit.
const TIMESTAMP_SHAPE: &[u8] = b"0000-00-00T00:00:00Z";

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
    let zoned = at.to_zoned(zone.clone());
    format!("{} {}", zoned.strftime(pattern), zoned.strftime(if has_name { "%Z" } else { "%z" }))
}

/// Rewrites the UTC timestamps in sentences as local times. A timestamp that begins a line or a list item marks a log
/// entry, and keeps its seconds. Left alone are timestamps in double quotes, which people wrote, and those that are part
/// of a longer word, such as the name of a backup.
pub fn localize_timestamps(text: &str, zone: &TimeZone) -> String {
    text.split_inclusive('\n').map(|line| localize_line(line, zone)).collect()
}

/// Puts the time in `zone` before each time that a sentence gives in a calendar's zone, if the clocks differ:
/// `it opens 2026-12-26 23:00 CET (Sat 2026-12-26 22:00 UTC)`.
pub fn localize_calendar_times(text: &str, zone: &TimeZone) -> String {
    // The words after which sentences about a calendar name a time.
    const LEAD_INS: [&str; 4] = ["it opens ", "so long before ", ", such as ", "is open for another "];
    let localize = |text: String, lead_in: &str| {
        let mut parts = text.split(lead_in);
        let first = parts.next().unwrap_or_default().to_owned();
        parts.fold(first, |done, part| {
            // A window that is open names its remaining length before its end.
            let length = part.find(", until ").filter(|end| !part[..*end].contains([',', ';', '\n']));
            let (skipped, rest) = match length.filter(|_| lead_in.ends_with("another ")) {
                Some(end) => part.split_at(end + ", until ".len()),
                None => ("", part),
            };
            match read_calendar_time(rest).filter(|(at, _)| zone.to_offset(at.timestamp()) != at.offset()) {
                Some((at, end)) => {
                    let local = format_local_time(at.timestamp(), zone);
                    format!("{done}{lead_in}{skipped}{local} ({}){}", &rest[..end], &rest[end..])
                }
                None => format!("{done}{lead_in}{part}"),
            }
        })
    };
    LEAD_INS.into_iter().fold(text.to_owned(), localize)
}

/// The [`crate::calendar::LocalMoment`] at the beginning of `text`, and its length in bytes. `None` also for a time that
/// occurs twice, which carries its offset already.
fn read_calendar_time(text: &str) -> Option<(jiff::Zoned, usize)> {
    const WALL_LENGTH: usize = "Sat 2026-12-26 22:00 ".len();
    let wall = jiff::civil::DateTime::strptime("%a %Y-%m-%d %H:%M", text.get(..WALL_LENGTH)?.trim_end()).ok()?;
    let name = text[WALL_LENGTH..].split(|c: char| !c.is_ascii_alphanumeric() && !"/_+-".contains(c)).next()?;
    Some((wall.to_zoned(TimeZone::get(name).ok()?).ok()?, WALL_LENGTH + name.len()))
}

fn localize_line(line: &str, zone: &TimeZone) -> String {
    let mut localized = String::new();
    let mut copied_until = 0;
    let mut is_quoted = false;
    for (start, c) in line.char_indices() {
        is_quoted ^= c == '"';
        let Some(at) = (!is_quoted).then(|| read_timestamp_word(line, start)).flatten() else { continue };
        localized.push_str(&line[copied_until..start]);
        localized.push_str(&match &line[..start] {
            "" | "- " => format_local_time_with_seconds(at, zone),
            _ => format_local_time(at, zone),
        });
        copied_until = start + TIMESTAMP_SHAPE.len();
    }
    localized + &line[copied_until..]
}

/// The timestamp that begins at byte `start` of `line`, if it is a word of its own.
fn read_timestamp_word(line: &str, start: usize) -> Option<Time> {
    let end = start + TIMESTAMP_SHAPE.len();
    let word = line.get(start..end)?;
    let fits = |(byte, shape): (u8, &u8)| if *shape == b'0' { byte.is_ascii_digit() } else { byte == *shape };
    let begins_word = line[..start].chars().next_back().is_none_or(|c| c.is_whitespace() || c == '(');
    let after_punctuation = line[end..].trim_start_matches(['.', ',', ';', ':', ')']);
    let ends_word = after_punctuation.chars().next().is_none_or(char::is_whitespace);
    (begins_word && ends_word && word.bytes().zip(TIMESTAMP_SHAPE).all(fits)).then(|| word.parse().ok()).flatten()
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
            assert_eq!(localize_timestamps(text, &berlin), expected);
        }
        for text in [
            "grep -oF pbs:backup/vm/101/2027-01-12T21:00:00Z | tail",
            "bob: \"come at 2027-01-12T21:00:00Z please\"",
            "see 2027-01-12T21:00:00Z.log",
            "at 2027-13-12T21:00:00Z",
            "at 2027-01-12T21:00:0ü",
        ] {
            assert_eq!(localize_timestamps(text, &berlin), text);
        }
    }

    #[test]
    fn a_calendars_time_is_also_given_in_the_readers_zone_if_that_differs() {
        let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
        for lead_in in ["it opens", "nights is open for another 2h, until"] {
            let text = format!("{lead_in} Sat 2026-12-26 22:00 UTC.\n");
            let expected = format!("{lead_in} 2026-12-26 23:00 CET (Sat 2026-12-26 22:00 UTC).\n");
            assert_eq!(localize_calendar_times(&text, &berlin), expected);
            assert_eq!(localize_calendar_times(&expected, &berlin), expected);
            assert_eq!(localize_calendar_times(&text, &TimeZone::UTC), text);
        }
    }
}
