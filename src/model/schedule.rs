//! Planned work: its date, what was approved for that date, and what lets it begin without the customers' answers.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::case::Approval;
use super::fault::FaultKey;
use super::ids::GuestId;
use super::maintenance::Harm;
use super::time::{Period, Time, after, age};

/// Empty for a case that begins as soon as it may, in a cluster without customers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Schedule {
    pub date: Option<WorkDate>,
    /// Faults that a person knows of: they wait for the date.
    pub known_faults: BTreeSet<FaultKey>,
    pub approved: Option<ApprovedEffect>,
    /// When an operator let it go on without the answers that were missing then.
    pub waived_at: Option<Time>,
    /// Guests whose unknown owners the operator went on without.
    pub waived_guests: BTreeSet<GuestId>,
    /// It waits for no customer. The journal has the reason.
    pub emergency: bool,
    /// When guests began to leave. From then on neither date nor answers stop it …
    pub begun_at: Option<Time>,
    /// … unless a new plan does more harm than this.
    pub harm_begun: BTreeMap<GuestId, Harm>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkDate {
    pub begins: Time,
    pub ends: Time,
}

/// Within a week the targets of a plan change many times. So the approval of planned work covers every plan that does no more
/// harm and has no new warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApprovedEffect {
    pub approval: Approval,
    /// Only the guests that notice something.
    pub harm: BTreeMap<GuestId, Harm>,
    /// By their names.
    pub warnings: BTreeSet<String>,
}

impl Schedule {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn begun(&self) -> bool {
        self.begun_at.is_some()
    }

    /// The date, until the work has begun.
    pub fn awaited(&self) -> Option<WorkDate> {
        self.date.filter(|_| !self.begun())
    }
}

impl WorkDate {
    /// Work that began in the second half of its time would end far from what was announced.
    pub fn missed(&self, now: Time) -> bool {
        now > after(self.begins, age(self.ends, self.begins) / 2)
    }
}

/// A time as people type it: `2027-01-12 22:00` in `zone`, the same with an offset or `[Europe/Berlin]`, or `+7d`.
///
/// # Errors
/// It is none of these, or the clocks of the zone skip or repeat it.
pub fn typed_time(text: &str, zone: &TimeZone, now: Time) -> Result<Time, String> {
    let text = text.trim();
    if let Some(Ok(Period(span))) = text.strip_prefix('+').map(str::parse) {
        return Ok(Time::from_second(after(now, span).as_second()).unwrap_or(Time::MAX));
    }
    if let Ok(at) = text.parse::<Time>() {
        return Ok(at);
    }
    let wrong = || {
        format!("{text:?} is no time; write 2027-01-12 22:00, 2027-01-12T21:00Z, or +7d for a week from now")
    };
    // A date alone would mean midnight.
    let local: DateTime = text.parse().ok().filter(|_| text.contains(':')).ok_or_else(wrong)?;
    let zone = match text.strip_suffix(']').and_then(|text| text.split_once('[')) {
        Some((_, name)) => TimeZone::get(name)
            .map_err(|_| format!("{name:?} is no time zone; write one like Europe/Berlin"))?,
        None => zone.clone(),
    };
    let changes = |_| format!("the clocks change at {text}; write it with its offset, such as +01:00");
    zone.to_ambiguous_timestamp(local).unambiguous().map_err(changes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_time_means_one_instant_or_is_refused() {
        let (zone, now) = (
            TimeZone::get("Europe/Berlin").expect("a zone"),
            "2027-01-05T21:00:00.5Z".parse().expect("a time"),
        );
        let read = |text| typed_time(text, &zone, now).map(|at| at.to_string());
        for text in [
            "2027-01-12 22:00",
            " 2027-01-12T22:00",
            "2027-01-12T21:00Z",
            "2027-01-12 16:00[America/New_York]",
            "+7d",
        ] {
            assert_eq!(read(text).as_deref(), Ok("2027-01-12T21:00:00Z"), "{text}");
        }
        for (text, why) in [
            ("2027-01-12", "is no time"),
            ("22:00", "is no time"),
            ("12.01.2027 22:00", "is no time"),
            ("2027-01-12 22:00[Europe/Bonn]", "is no time zone"),
            ("2027-03-28 02:30", "the clocks change"),
            ("2027-10-31 02:30", "the clocks change"),
        ] {
            assert!(read(text).expect_err(text).contains(why), "{text}");
        }
    }
}
