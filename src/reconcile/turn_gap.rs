//! Limits the rate of turns. A single alarm is handled at once, and a storm of alarms is handled in batches.
//!
//! The gap must stay short, because whatever woke the loop is waiting for the next turn.

use std::time::{Duration, Instant};

/// The minimum time between turns once a short burst of turns is over, however often the loop is woken.
const TURNS_APART: Duration = Duration::from_millis(200);
/// The pause between the turns of a short burst. It is small because the alarms of one broken part arrive almost
/// together.
const BURST_GAP: Duration = Duration::from_millis(10);
const BURST_TURNS_MAX: f64 = 10.0;
/// After a slow turn, the loop pauses for as long as the turn took, up to this limit. That leaves half of the CPU time
/// for receiving alerts.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// If the known alerts grow by this many between two turns, the loop pauses for [`PAUSE_MAX`]. Every turn polls Proxmox
/// and goes through all alerts, which in a flood would cost more than receiving them. One broken server raises fewer.
const FLOOD_ALERTS_MIN: usize = 50;

/// A token bucket for turns: a few may follow each other quickly, and further ones are spaced out.
pub(crate) struct TurnGap {
    tokens: f64,
    at: Instant,
    /// How many alerts the previous turn knew, if there was one.
    known_alerts: Option<usize>,
}

impl TurnGap {
    pub(crate) fn starting_at(now: Instant) -> Self {
        Self { tokens: BURST_TURNS_MAX, at: now, known_alerts: None }
    }

    /// How long to wait after a turn that ran from `turn_began` until `now`.
    pub(crate) fn record_turn_and_compute_pause(
        &mut self,
        turn_began: Instant,
        now: Instant,
        known_alerts: usize,
    ) -> Duration {
        let since = now.saturating_duration_since(self.at).as_secs_f64();
        self.tokens = (self.tokens + since / TURNS_APART.as_secs_f64()).min(BURST_TURNS_MAX);
        self.at = now;
        let known_before = self.known_alerts.replace(known_alerts);
        if known_before.is_some_and(|before| known_alerts >= before + FLOOD_ALERTS_MIN) {
            return PAUSE_MAX;
        }
        let took = now.saturating_duration_since(turn_began);
        // With few alerts, a slow turn has only waited for the network.
        if took > TURNS_APART && known_alerts >= FLOOD_ALERTS_MIN {
            return took.min(PAUSE_MAX);
        }
        if self.tokens < 1.0 {
            return TURNS_APART;
        }
        self.tokens -= 1.0;
        BURST_GAP
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_turns_follow_at_once_and_many_do_not() {
        let began = Instant::now();
        let mut apart = TurnGap::starting_at(began);
        let rests = |apart: &mut TurnGap, now: Instant| -> Vec<Duration> {
            (0..12).map(|_| apart.record_turn_and_compute_pause(now, now, 0)).collect()
        };
        let storm = rests(&mut apart, began);
        assert!(storm[..10].iter().all(|rest| *rest == BURST_GAP), "{storm:?}");
        assert_eq!(storm[10..], [TURNS_APART; 2]);
        let later = began + Duration::from_secs(1);
        assert_eq!(rests(&mut apart, later).iter().filter(|rest| **rest == BURST_GAP).count(), 5);
    }

    #[test]
    fn turns_are_far_apart_only_while_alerts_flood_in() {
        let now = Instant::now();
        let mut apart = TurnGap::starting_at(now);
        let pauses =
            [1000, 1049, 1099, 9000, 9001, 0].map(|known| apart.record_turn_and_compute_pause(now, now, known));
        assert_eq!(pauses, [BURST_GAP, BURST_GAP, PAUSE_MAX, PAUSE_MAX, BURST_GAP, BURST_GAP]);
    }

    #[test]
    fn a_long_turn_over_many_alerts_is_followed_by_an_equal_pause() {
        let began = Instant::now();
        let mut apart = TurnGap::starting_at(began);
        let after = |millis| began + Duration::from_millis(millis);
        assert_eq!(apart.record_turn_and_compute_pause(began, after(700), 500), Duration::from_millis(700));
        assert_eq!(apart.record_turn_and_compute_pause(began, after(11_000), 500), PAUSE_MAX);
        assert_eq!(apart.record_turn_and_compute_pause(began, after(11_000), 3), BURST_GAP);
    }
}
