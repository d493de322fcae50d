//! Scheduled work: its date, what was approved for that date, and what allows it to begin without the customers'
//! answers.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::PlanApproval;
use crate::fault::FaultKey;
use crate::ids::GuestId;
use crate::status_page::maintenance::GuestHarm;
use crate::time::{Period, Time, age_at, time_after};

/// The scheduling state of a case. It is empty if the case begins as soon as possible and the cluster has no customers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkSchedule {
    pub date: Option<WorkDate>,
    /// Faults that an operator already knows about. These faults do not make the work start before its date.
    pub known_faults: BTreeSet<FaultKey>,
    pub approved: Option<ApprovedEffect>,
    /// When an operator allowed the work to proceed although some customers had not answered yet.
    pub waived_at: Option<Time>,
    /// Guests that have no known owner to ask. An operator has allowed the work to proceed anyway.
    pub waived_guests: BTreeSet<GuestId>,
    /// The work does not wait for any customer. The journal records the reason.
    pub emergency: bool,
    /// When the guests began to migrate. From then on, neither the date nor customers' answers stop the work, unless a
    /// new plan does more harm than `harm_begun`.
    pub begun_at: Option<Time>,
    /// The harm to each guest according to the plan with which the work began.
    pub harm_begun: BTreeMap<GuestId, GuestHarm>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkDate {
    pub begins: Time,
    pub ends: Time,
}

/// The approval of scheduled work. A plan's targets change many times within a week. The approval therefore covers
/// every plan that does no more harm and has no new warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApprovedEffect {
    pub approval: PlanApproval,
    /// The approved harm to each guest that is affected at all.
    pub harm: BTreeMap<GuestId, GuestHarm>,
    /// The names of the approved warnings.
    pub warnings: BTreeSet<String>,
}

impl WorkSchedule {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn has_begun(&self) -> bool {
        self.begun_at.is_some()
    }

    /// The scheduled date, if the work has not begun yet.
    pub fn pending_date(&self) -> Option<WorkDate> {
        self.date.filter(|_| !self.has_begun())
    }
}

impl WorkDate {
    /// Whether more than half of the announced window has passed. If the work began now, it would end long after the
    /// announced end.
    pub fn is_missed(&self, now: Time) -> bool {
        now > time_after(self.begins, age_at(self.ends, self.begins) / 2)
    }
}

/// Parses a time that a person typed: `2027-01-12 22:00` in `zone`, the same with an offset or `[Europe/Berlin]`, or
/// `+7d`.
///
/// # Errors
/// Fails for any other format, and for a local time that the zone skips or repeats.
pub fn parse_time_typed_by_user(text: &str, zone: &TimeZone, now: Time) -> Result<Time, String> {
    let text = text.trim();
    if let Some(Ok(Period(span))) = text.strip_prefix('+').map(str::parse) {
        return Ok(Time::from_second(time_after(now, span).as_second()).unwrap_or(Time::MAX));
    }
    if let Ok(at) = text.parse::<Time>() {
        return Ok(at);
    }
    let wrong =
        || format!("{text:?} is no time; write 2027-01-12 22:00, 2027-01-12T21:00Z, or +7d for a week from now");
    // Reject a date without a time, which would silently mean midnight.
    let local: DateTime = text.parse().ok().filter(|_| text.contains(':')).ok_or_else(wrong)?;
    let zone = match text.strip_suffix(']').and_then(|text| text.split_once('[')) {
        Some((_, name)) => {
            TimeZone::get(name).map_err(|_| format!("{name:?} is no time zone; write one like Europe/Berlin"))?
        }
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
        let (zone, now) =
            (TimeZone::get("Europe/Berlin").expect("a zone"), "2027-01-05T21:00:00.5Z".parse().expect("a time"));
        let read = |text| parse_time_typed_by_user(text, &zone, now).map(|at| at.to_string());
        for text in
            ["2027-01-12 22:00", " 2027-01-12T22:00", "2027-01-12T21:00Z", "2027-01-12 16:00[America/New_York]", "+7d"]
        {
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
