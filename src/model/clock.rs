//! Which time counts when the machine's clock is set, or differs from the members' clocks.
//!
//! A step of the machine's clock is taken out at once: pitlane's time goes on by the steady clock. Then the members are asked. If
//! they show the new time, it has really passed, as in a suspended machine, and pitlane follows.

use std::time::Duration;

use jiff::SignedDuration;
use serde::{Deserialize, Serialize};

use super::time::Time;

/// A time service moves a clock by less, and nothing that pitlane counts is that exact.
pub const STEP_MIN: Duration = Duration::from_secs(10);
/// Clocks that differ by no more than this agree.
const TOLERANCE: Duration = Duration::from_secs(60);
/// A time service that slews the machine's clock bends the steady clock too, so a correction drifts.
const RECHECK_EVERY: Duration = Duration::from_secs(10 * 60);

/// What a decision has to know about the time that it is given.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClockStatus {
    /// Seconds by which the machine's clock is ahead of pitlane's time; negative: behind.
    pub machine_ahead: i64,
    /// No member has told its time since this process began, so the machine's clock may have been wrong from the start.
    pub unconfirmed: bool,
    /// The latest finding that some recent timestamps are wrong.
    pub misdated: Option<Misdated>,
}

/// Timestamps from `from` to `to` are too early by `secs`; negative: too late.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Misdated {
    pub from: Time,
    pub to: Time,
    pub secs: i64,
}

impl ClockStatus {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// When something that is dated `at` really happened.
    pub fn true_time(&self, at: Time) -> Time {
        let misdated = self.misdated.filter(|misdated| (misdated.from..=misdated.to).contains(&at));
        misdated.map_or(at, |misdated| shifted(at, SignedDuration::from_secs(misdated.secs)))
    }
}

/// Why the members should be asked for their time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockCheck {
    /// The process has begun, or the machine's clock was set, and nobody was asked since.
    New,
    /// They did not answer, or a correction has to be renewed.
    Repeated,
}

/// Turns readings of the machine's two clocks into pitlane's time.
#[derive(Clone, Debug, Default)]
pub struct ClockCorrection {
    /// The machine's clock and the steady clock at the last reading.
    last: Option<(Time, Duration)>,
    machine_ahead: SignedDuration,
    /// Since when, in pitlane's time, the members' word is awaited.
    in_doubt_since: Option<Time>,
    is_asked: bool,
    /// By the steady clock.
    answered_at: Option<Duration>,
    misdated: Option<Misdated>,
}

impl ClockCorrection {
    /// pitlane's time when the machine's clock shows `machine` and the steady clock `steady`.
    pub fn read(&mut self, machine: Time, steady: Duration) -> Time {
        let Some((machine_before, steady_before)) = self.last.replace((machine, steady)) else {
            self.in_doubt_since = Some(machine);
            return machine;
        };
        let passed = SignedDuration::try_from(steady.saturating_sub(steady_before)).unwrap_or_default();
        let step = machine.duration_since(machine_before).saturating_sub(passed);
        if step.unsigned_abs() >= STEP_MIN {
            // Whole milliseconds, like the machine's clock.
            let step = SignedDuration::new(step.as_secs(), step.subsec_millis() * 1_000_000);
            self.machine_ahead = without_noise(self.machine_ahead.saturating_add(step));
            self.in_doubt_since = self.in_doubt_since.or(Some(self.now()));
            self.is_asked = false;
        }
        self.now()
    }

    /// As of the last reading.
    fn now(&self) -> Time {
        self.last.map_or(Time::MIN, |(machine, _)| shifted(machine, -self.machine_ahead))
    }

    fn since_answer(&self) -> Option<Duration> {
        Some(self.last?.1.saturating_sub(self.answered_at?))
    }

    pub fn due_check(&self) -> Option<ClockCheck> {
        let is_old = self.since_answer().is_some_and(|since| since >= RECHECK_EVERY);
        let is_due = self.in_doubt_since.is_some() || (is_old && !self.machine_ahead.is_zero());
        if self.is_asked { is_due.then_some(ClockCheck::Repeated) } else { Some(ClockCheck::New) }
    }

    /// Takes the members' answers: seconds by which each one is ahead of pitlane's time. `newest_stored`: a moment that has passed.
    ///
    /// Where they and the machine disagree, the earlier time counts: a date that is reached late can still be kept, and a letter
    /// about a missed one cannot be taken back. But a time before `newest_stored` is wrong.
    pub fn compare(&mut self, members_ahead: &[i64], newest_stored: Option<Time>) {
        self.is_asked = true;
        let Some(members) = common_offset(members_ahead) else { return };
        let (now, machine) = (self.now(), self.machine_ahead);
        let latest_own = machine.max(SignedDuration::ZERO);
        let is_before_stored = newest_stored.is_some_and(|stored| {
            shifted(now, latest_own).duration_until(stored).as_secs() > TOLERANCE.as_secs().cast_signed()
        });
        let shift = match members {
            _ if is_shown_by_half(members_ahead, machine) => machine,
            members if is_before_stored => members,
            members => without_noise(members.min(latest_own)),
        };
        let (since, lead) = (self.in_doubt_since.take(), members.saturating_sub(shift));
        self.misdated = match since {
            Some(from) if !shift.is_zero() => Some(Misdated { from, to: now, secs: shift.as_secs() }),
            // A machine without a battery resumes at the time at which it stopped. What it stored before may be that much older.
            Some(to)
                if self.answered_at.is_none() && lead.is_positive() && lead.unsigned_abs() > TOLERANCE =>
            {
                Some(Misdated { from: Time::MIN, to, secs: -lead.as_secs() })
            }
            _ => None,
        };
        self.machine_ahead = without_noise(machine.saturating_sub(shift));
        self.answered_at = self.last.map(|(_, steady)| steady);
    }

    pub fn status(&self) -> ClockStatus {
        ClockStatus {
            machine_ahead: self.machine_ahead.as_secs_f64().round() as i64,
            unconfirmed: self.answered_at.is_none(),
            // Later the same timestamps may be given again, and rightly.
            misdated: self
                .misdated
                .filter(|_| self.since_answer().is_some_and(|since| since < RECHECK_EVERY)),
        }
    }
}

/// The offset that at least half of the members show.
fn common_offset(members_ahead: &[i64]) -> Option<SignedDuration> {
    let offsets = members_ahead.iter().map(|secs| SignedDuration::from_secs(*secs));
    let mut common: Vec<_> = offsets.filter(|offset| is_shown_by_half(members_ahead, *offset)).collect();
    common.sort();
    common.get(common.len().saturating_sub(1) / 2).copied()
}

fn is_shown_by_half(members_ahead: &[i64], offset: SignedDuration) -> bool {
    let agreeing = members_ahead.iter().filter(|secs| secs.abs_diff(offset.as_secs()) <= TOLERANCE.as_secs());
    2 * agreeing.count() >= members_ahead.len()
}

fn without_noise(offset: SignedDuration) -> SignedDuration {
    if offset.unsigned_abs() < STEP_MIN { SignedDuration::ZERO } else { offset }
}

fn shifted(at: Time, by: SignedDuration) -> Time {
    at.saturating_add(by).unwrap_or(at)
}
