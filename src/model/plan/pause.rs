//! How long a container is off when it restarts to move. Operators and customers read this one figure.

use std::fmt;

use super::Plan;
use crate::ids::GuestId;
use crate::rates::MigrationRates;
use crate::time::Period;

/// The expected time for which a container is off, each time it moves. It is rounded, because it is a forecast: up to
/// ten seconds, and from one minute on to whole minutes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RestartPause {
    secs: u64,
}

impl RestartPause {
    /// A container is off for its whole move, and at least as long as a restart takes. Without a plan, only the
    /// restart is known.
    pub fn for_guest(guest: GuestId, plan: Option<&Plan>, rates: &MigrationRates) -> Self {
        let timing = plan.and_then(|plan| plan.moves.iter().find(|step| step.guest == guest)?.expected);
        let move_secs = timing.map_or(0, |timing| timing.ends.saturating_sub(timing.begins));
        Self::rounded(move_secs.max(rates.restart_ms.value.div_ceil(1000)))
    }

    fn rounded(secs: u64) -> Self {
        let secs = secs.next_multiple_of(10);
        Self { secs: if secs < 60 { secs } else { (secs + 30) / 60 * 60 } }
    }

    pub fn to_period(self) -> Period {
        Period::secs(self.secs)
    }
}

impl fmt::Display for RestartPause {
    /// Uses the units of an English letter: `40 s`, `2 min`, `1 h 14 min`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.secs / 3600, self.secs / 60 % 60) {
            (0, 0) => write!(f, "{} s", self.secs),
            (0, minutes) => write!(f, "{minutes} min"),
            (hours, 0) => write!(f, "{hours} h"),
            (hours, minutes) => write!(f, "{hours} h {minutes} min"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_is_rounded_once_and_shown_as_it_is() {
        let shown = [31, 55, 70, 90, 3_599, 4_440].map(|secs| RestartPause::rounded(secs).to_string());
        assert_eq!(shown, ["40 s", "1 min", "1 min", "2 min", "1 h", "1 h 14 min"]);
        assert_eq!(RestartPause::rounded(70).to_period(), Period::mins(1));
    }
}
