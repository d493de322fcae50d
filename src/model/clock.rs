//! Keeps pitlane's time reliable when the machine's clock is set or differs from the members' clocks.
//!
//! A jump of the machine's clock is compensated at once: pitlane's time continues by the monotonic (steady) clock. Then
//! the members are asked for their time. If they confirm the new time, it has really passed, as on a suspended machine,
//! and pitlane adopts it.

use std::time::Duration;

use jiff::SignedDuration;
use serde::{Deserialize, Serialize};

use super::time::Time;

/// The smallest clock jump that is compensated. Time services adjust by less, and no timer in pitlane needs more
/// precision.
pub const STEP_MIN: Duration = Duration::from_secs(10);
/// Clocks that differ by no more than this agree.
const TOLERANCE: Duration = Duration::from_secs(60);
/// How often the members are asked again while pitlane corrects the machine's clock. The correction drifts, because a
/// time service that gradually adjusts the machine's clock also adjusts the monotonic clock.
const RECHECK_EVERY: Duration = Duration::from_secs(10 * 60);

/// How far pitlane's time can be trusted in a decision.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClockStatus {
    /// Seconds by which the machine's clock is ahead of pitlane's time; negative if it is behind.
    pub machine_ahead: i64,
    /// No member has reported its time since this process started, so the machine's clock may have been wrong from the
    /// start.
    pub unconfirmed: bool,
    /// The most recent range of timestamps that was found to be wrong.
    pub misdated: Option<MisdatedRange>,
}

/// Timestamps between `from` and `to` are too early by `secs` seconds, or too late if it is negative.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MisdatedRange {
    pub from: Time,
    pub to: Time,
    pub secs: i64,
}

impl ClockStatus {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Corrects a timestamp that lies in the misdated range.
    pub fn corrected_time(&self, at: Time) -> Time {
        let misdated = self.misdated.filter(|misdated| (misdated.from..=misdated.to).contains(&at));
        misdated.map_or(at, |misdated| shift_time(at, SignedDuration::from_secs(misdated.secs)))
    }
}

/// Why the members should be asked for their time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockCheck {
    /// The process has started or the machine's clock has jumped, and no member has been asked since.
    New,
    /// The members did not answer, or a correction must be verified again.
    Repeated,
}

/// Derives pitlane's time from the machine's wall clock and its monotonic clock.
#[derive(Clone, Debug, Default)]
pub struct ClockCorrection {
    /// The wall clock and the monotonic clock at the last reading.
    last: Option<(Time, Duration)>,
    machine_ahead: SignedDuration,
    /// Since when pitlane has been waiting for the members to confirm its time. This timestamp is in pitlane's time.
    in_doubt_since: Option<Time>,
    has_asked_members: bool,
    /// When the members last answered, by the monotonic clock.
    answered_at: Option<Duration>,
    misdated: Option<MisdatedRange>,
}

impl ClockCorrection {
    /// Records a reading of the machine's wall clock and of the monotonic clock, and returns pitlane's time.
    pub fn record_reading(&mut self, wall_clock: Time, monotonic_clock: Duration) -> Time {
        let Some((machine_before, steady_before)) = self.last.replace((wall_clock, monotonic_clock)) else {
            self.in_doubt_since = Some(wall_clock);
            return wall_clock;
        };
        let passed = SignedDuration::try_from(monotonic_clock.saturating_sub(steady_before)).unwrap_or_default();
        let step = wall_clock.duration_since(machine_before).saturating_sub(passed);
        if step.unsigned_abs() >= STEP_MIN {
            // Truncate to milliseconds, the precision of the machine's clock.
            let step = SignedDuration::new(step.as_secs(), step.subsec_millis() * 1_000_000);
            self.machine_ahead = zero_if_offset_is_small(self.machine_ahead.saturating_add(step));
            self.in_doubt_since = self.in_doubt_since.or(Some(self.last_reading_time()));
            self.has_asked_members = false;
        }
        self.last_reading_time()
    }

    /// pitlane's time at the last reading.
    fn last_reading_time(&self) -> Time {
        self.last.map_or(Time::MIN, |(machine, _)| shift_time(machine, -self.machine_ahead))
    }

    fn time_since_members_answered(&self) -> Option<Duration> {
        Some(self.last?.1.saturating_sub(self.answered_at?))
    }

    pub fn due_clock_comparison(&self) -> Option<ClockCheck> {
        let is_old = self.time_since_members_answered().is_some_and(|since| since >= RECHECK_EVERY);
        let is_due = self.in_doubt_since.is_some() || (is_old && !self.machine_ahead.is_zero());
        if self.has_asked_members { is_due.then_some(ClockCheck::Repeated) } else { Some(ClockCheck::New) }
    }

    /// Corrects pitlane's time from the members' clocks. `member_offsets_secs` says how far each member is ahead of
    /// pitlane's time. `newest_stored` is the latest timestamp in the store, which is known to be in the past.
    ///
    /// If the members and the machine disagree, the earlier time wins. A slow clock only delays scheduled work, but a
    /// fast one could send a letter about a missed date, which cannot be withdrawn. A time before `newest_stored` is
    /// rejected.
    pub fn correct_from_member_clocks(&mut self, member_offsets_secs: &[i64], newest_stored_timestamp: Option<Time>) {
        self.has_asked_members = true;
        let Some(members) = common_clock_offset(member_offsets_secs) else { return };
        let now = self.last_reading_time();
        let machine = self.machine_ahead;
        let latest_own = machine.max(SignedDuration::ZERO);
        let is_before_stored = newest_stored_timestamp.is_some_and(|stored| {
            shift_time(now, latest_own).duration_until(stored).as_secs() > TOLERANCE.as_secs().cast_signed()
        });
        let shift = match members {
            _ if is_offset_reported_by_half(member_offsets_secs, machine) => machine,
            members if is_before_stored => members,
            members => zero_if_offset_is_small(members.min(latest_own)),
        };
        let since = self.in_doubt_since.take();
        let lead = members.saturating_sub(shift);
        self.misdated = match since {
            Some(from) if !shift.is_zero() => Some(MisdatedRange { from, to: now, secs: shift.as_secs() }),
            // The machine's clock was behind when this process started. Without a clock battery, a machine resumes at
            // the time at which it stopped. Timestamps stored before the start may therefore be older than they appear,
            // by the same amount.
            Some(to) if self.answered_at.is_none() && lead.is_positive() && lead.unsigned_abs() > TOLERANCE => {
                Some(MisdatedRange { from: Time::MIN, to, secs: -lead.as_secs() })
            }
            _ => None,
        };
        self.machine_ahead = zero_if_offset_is_small(machine.saturating_sub(shift));
        self.answered_at = self.last.map(|(_, steady)| steady);
    }

    pub fn status(&self) -> ClockStatus {
        ClockStatus {
            machine_ahead: self.machine_ahead.as_secs_f64().round() as i64,
            unconfirmed: self.answered_at.is_none(),
            // Report the misdated range only for a limited time. Correct timestamps may later fall into the same range,
            // and those must not be corrected.
            misdated: self
                .misdated
                .filter(|_| self.time_since_members_answered().is_some_and(|since| since < RECHECK_EVERY)),
        }
    }
}

/// The clock offset on which at least half of the members agree.
fn common_clock_offset(member_offsets_secs: &[i64]) -> Option<SignedDuration> {
    let offsets = member_offsets_secs.iter().map(|secs| SignedDuration::from_secs(*secs));
    let mut common: Vec<_> =
        offsets.filter(|offset| is_offset_reported_by_half(member_offsets_secs, *offset)).collect();
    common.sort();
    common.get(common.len().saturating_sub(1) / 2).copied()
}

fn is_offset_reported_by_half(member_offsets_secs: &[i64], offset: SignedDuration) -> bool {
    let agreeing = member_offsets_secs.iter().filter(|secs| secs.abs_diff(offset.as_secs()) <= TOLERANCE.as_secs());
    2 * agreeing.count() >= member_offsets_secs.len()
}

fn zero_if_offset_is_small(offset: SignedDuration) -> SignedDuration {
    if offset.unsigned_abs() < STEP_MIN { SignedDuration::ZERO } else { offset }
}

fn shift_time(at: Time, offset: SignedDuration) -> Time {
    at.saturating_add(offset).unwrap_or(at)
}
