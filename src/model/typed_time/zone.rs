//! The zone of a typed time, and the instants that a local time stands for in it.

use jiff::civil;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use super::TypedTimeError;
use super::syntax::WrittenTime;
use crate::calendar::NamedTimeZone;
use crate::time::Time;

/// The offsets of today's zones that are not whole hours, in minutes.
const PARTIAL_HOUR_OFFSETS: [i32; 13] = [-570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765, 825];
/// The offsets of today's zones in whole hours.
const WHOLE_HOUR_OFFSETS: std::ops::RangeInclusive<i32> = -12..=14;

pub(super) struct WrittenZone<'a> {
    zone: TimeZone,
    /// What the text says besides the zone. It has to agree with the zone, and chooses between repeated times.
    claim: Option<ZoneClaim<'a>>,
}

#[derive(Clone, Copy)]
enum ZoneClaim<'a> {
    Offset(Offset),
    /// Such as `CEST`. It counts only for the zone at hand, because several zones share one abbreviation.
    Abbreviation(&'a str),
}

impl<'a> WrittenZone<'a> {
    pub(super) fn parse(written: &WrittenTime<'a>, default_zone: &TimeZone) -> Result<Self, TypedTimeError> {
        let suffix = written.suffix;
        let bracketed = written.bracketed_zone.map(find_zone).transpose()?;
        let is_utc = |name: &str| ["UTC", "GMT"].iter().any(|utc| utc.eq_ignore_ascii_case(name));
        let signed = suffix.split_at_checked(3).filter(|(name, _)| is_utc(name)).map_or(suffix, |(_, rest)| rest);
        let (zone, claim) = match bracketed {
            // After a Z, the zone in brackets only says where the instant is shown (RFC 9557).
            _ if suffix.eq_ignore_ascii_case("Z") || is_utc(suffix) => (TimeZone::UTC, None),
            _ if signed.starts_with(['+', '-']) => {
                let offset = parse_offset(signed).ok_or_else(|| {
                    TypedTimeError::Invalid(format!(
                        "no time zone has the offset {signed:?}; write one like +01:00, or a zone like Europe/Berlin"
                    ))
                })?;
                bracketed.map_or((TimeZone::fixed(offset), None), |zone| (zone, Some(ZoneClaim::Offset(offset))))
            }
            None if suffix.contains('/') => (find_zone(suffix)?, None),
            zone => {
                let claim = (!suffix.is_empty()).then_some(ZoneClaim::Abbreviation(suffix));
                (zone.unwrap_or_else(|| default_zone.clone()), claim)
            }
        };
        Ok(Self { zone, claim })
    }

    /// The zone that says which day today is.
    pub(super) fn calendar_zone(&self) -> &TimeZone {
        &self.zone
    }

    pub(super) fn name(&self) -> &str {
        self.zone.iana_name().unwrap_or("this time zone")
    }

    /// The instants at which clocks show `local`: two in a repeated hour, and none in a skipped one.
    ///
    /// # Errors
    /// The written offset or abbreviation is not the zone's at that time, or the date is out of range.
    pub(super) fn instants_of(&self, local: civil::DateTime) -> Result<Vec<Time>, TypedTimeError> {
        let offsets = match self.zone.to_ambiguous_timestamp(local).offset() {
            AmbiguousOffset::Unambiguous { offset } => vec![offset],
            AmbiguousOffset::Fold { before, after } => vec![before, after],
            AmbiguousOffset::Gap { .. } => return Ok(Vec::new()),
        };
        let all: Vec<Time> = offsets.into_iter().filter_map(|offset| offset.to_timestamp(local).ok()).collect();
        let fitting: Vec<Time> = all.iter().copied().filter(|at| self.is_claim_true(*at)).collect();
        let name = self.name();
        let local = local.strftime("%Y-%m-%d %H:%M");
        Err(TypedTimeError::Invalid(match (self.claim, all.first()) {
            _ if !fitting.is_empty() => return Ok(fitting),
            (Some(ZoneClaim::Offset(_)), Some(at)) => {
                let offset = self.format_in_zone(*at, "%:z");
                format!("offset and zone disagree: at {local}, {name} has {offset}; write only one of them")
            }
            (Some(ZoneClaim::Abbreviation(word)), Some(at)) => format!(
                "{word:?} is no time zone here: at {local}, {name} has {}; write UTC, an offset like \
                 +01:00, or a zone like Europe/Berlin",
                self.format_in_zone(*at, "%Z")
            ),
            _ => format!("{local} is too far away; write a nearer time"),
        }))
    }

    fn is_claim_true(&self, at: Time) -> bool {
        match self.claim {
            None => true,
            Some(ZoneClaim::Offset(offset)) => self.zone.to_offset(at) == offset,
            Some(ZoneClaim::Abbreviation(word)) => {
                self.zone.to_offset_info(at).abbreviation().eq_ignore_ascii_case(word)
            }
        }
    }

    pub(super) fn skipped_error(&self, local: civil::DateTime) -> TypedTimeError {
        let name = self.name();
        let local = local.strftime("%Y-%m-%d %H:%M");
        TypedTimeError::Invalid(format!(
            "the clocks change in {name} and skip {local}; write an earlier or a later time"
        ))
    }

    pub(super) fn repeated_error(&self, first: Time, last: Time) -> TypedTimeError {
        let [first, last] = [first, last].map(|at| self.format_in_zone(at, "%Y-%m-%dT%H:%M%:z"));
        let name = self.name();
        TypedTimeError::Invalid(format!(
            "the clocks change in {name} and show that time twice; write {first} or {last}"
        ))
    }

    fn format_in_zone(&self, at: Time, pattern: &str) -> String {
        at.to_zoned_datetime(self.zone.clone()).strftime(pattern).to_string()
    }
}

fn find_zone(name: &str) -> Result<TimeZone, TypedTimeError> {
    let named = || name.parse::<NamedTimeZone>().ok().map(|zone| zone.time_zone().clone());
    let found = parse_offset(name).map(TimeZone::fixed).or_else(named);
    found.ok_or_else(|| TypedTimeError::Invalid(format!("{name:?} is no time zone; write one like Europe/Berlin")))
}

/// Reads `+01:00`, `+0100`, `+01` or `+1`. Returns `None` unless some zone has this offset.
pub(super) fn parse_offset(text: &str) -> Option<Offset> {
    let (sign, digits) = match text.split_at_checked(1)? {
        ("+", digits) => (1, digits),
        ("-", digits) => (-1, digits),
        _ => return None,
    };
    let (hours, minutes) = match digits.split_once(':') {
        Some((hours, minutes)) if minutes.len() == 5 => (hours, minutes.strip_suffix(":00")?),
        Some(parts) => parts,
        None if digits.len() == 4 => digits.split_at_checked(2)?,
        None => (digits, "00"),
    };
    let number = |digits: &str| {
        let is_plain = digits.len() <= 2 && digits.bytes().all(|byte| byte.is_ascii_digit());
        digits.parse::<i32>().ok().filter(|value| is_plain && *value < 60)
    };
    let hours = sign * number(hours)?;
    let minutes = sign * number(minutes).filter(|_| minutes.len() == 2)?;
    let total = hours * 60 + minutes;
    let exists = if minutes == 0 { WHOLE_HOUR_OFFSETS.contains(&hours) } else { PARTIAL_HOUR_OFFSETS.contains(&total) };
    Offset::from_seconds(total * 60).ok().filter(|_| exists)
}
