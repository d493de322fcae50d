//! Parses the values in Proxmox's logs: sizes, durations and timestamps without a time zone. Anything else yields
//! `None`.

use jiff::civil::DateTime;
use jiff::{Span, SpanRelativeTo};

use crate::view::ConversionResult;

/// Splits a line into its timestamp, in seconds of the node's local time, and the rest. Only differences between
/// timestamps are meaningful, and only if the clock was not set back.
pub(crate) fn split_timestamp_secs_and_rest(line: &str) -> (Option<i64>, &str) {
    const TIMESTAMP_LEN: usize = "2026-01-01 00:00:00".len();
    let Some((stamp, rest)) = line.split_at_checked(TIMESTAMP_LEN) else { return (None, line) };
    match DateTime::strptime("%Y-%m-%d %H:%M:%S", stamp) {
        Ok(at) => (
            at.to_zoned_datetime(jiff::tz::TimeZone::UTC).into_option().map(|at| at.timestamp().as_second()),
            rest.trim_start(),
        ),
        // If unknown, the line has no time and measures no duration.
        Err(_) => (None, line),
    }
}

/// Parses a size like `80.6 MiB` or `512.0 B`, with or without `/s`. Returns the bytes and the rest of the text.
pub(crate) fn parse_size_bytes_and_rest(text: &str) -> Option<(u64, &str)> {
    let (number, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.')?);
    let rest = rest.trim_start_matches(' ');
    let (unit, rest) = rest.split_at(rest.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(rest.len()));
    let power = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"].iter().position(|known| *known == unit)?;
    let value = number.parse::<f64>().into_option()? * 1024_f64.powi(i32::try_from(power).into_option()?);
    // The cast would saturate, so reject values near the limit; no guest sends that much.
    (value < 9e18).then_some((value as u64, rest.strip_prefix("/s").unwrap_or(rest)))
}

/// Parses a duration like `1h 2m 3s` or `5s` into seconds. A remark may follow it after a comma.
pub(crate) fn parse_duration_secs(text: &str) -> Option<u64> {
    let duration = text.split(',').next()?;
    let span: Span = duration.parse().into_option()?;
    let secs = span.to_duration(SpanRelativeTo::days_are_24_hours()).into_option()?.as_secs();
    u64::try_from(secs).into_option()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_read_as_proxmox_writes_them() {
        assert_eq!(parse_size_bytes_and_rest("80.6 MiB/s - downtime"), Some((84_515_225, " - downtime")));
        assert_eq!(parse_size_bytes_and_rest("512.0 B"), Some((512, "")));
        assert_eq!(parse_size_bytes_and_rest("1.5 GiB VM-state"), Some((3 << 29, " VM-state")));
        for wrong in ["", "MiB", "1.5", "1.5 GB", "1..5 GiB", "-1 MiB", "99999999999999999999.0 PiB", "１ B"] {
            assert_eq!(parse_size_bytes_and_rest(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn spans_read_as_proxmox_writes_them() {
        assert_eq!(parse_duration_secs("5s"), Some(5));
        assert_eq!(parse_duration_secs("1h 2m 3s, still busy"), Some(3_723));
        for wrong in ["", "s", "5", "5x", "99999999999999999999s", "ready"] {
            assert_eq!(parse_duration_secs(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_leading_timestamp_is_split_off() {
        let (at, text) = split_timestamp_secs_and_rest("2026-11-21 23:00:27 migration status: completed");
        assert_eq!((at, text), (Some(1_795_302_027), "migration status: completed"));
        assert_eq!(split_timestamp_secs_and_rest("TASK OK"), (None, "TASK OK"));
        assert_eq!(split_timestamp_secs_and_rest("drive-scsi0: transferred ü"), (None, "drive-scsi0: transferred ü"));
    }
}
