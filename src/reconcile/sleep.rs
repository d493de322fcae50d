//! How long the loop sleeps between two turns, and what wakes it.

use std::time::{Duration, Instant};

use pitlane_model::locks::MutexExt;
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::turn_snapshot::{SAFE_FOR, TurnSnapshot};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::Reconciler;
use super::heartbeat::{self, Heartbeat};

/// A sleeping loop reports at least this often that it is alive.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);

/// Delays the first turn by this cluster's start offset. A wake-up or a shutdown ends the delay at once.
pub(super) async fn wait_for_first_turn(delay: Duration, wake: &Notify, stop: &CancellationToken) {
    if delay.is_zero() {
        return;
    }
    tokio::select! {
        () = tokio::time::sleep(delay) => {}
        () = wake.notified() => {}
        () = stop.cancelled() => {}
    }
}

/// The maximum time between two checks that a node is safe to switch off, or a part is safe to pull. It is shorter than
/// the time for which a "safe" result is displayed, so that even a slow turn renews the result before it expires.
const SAFETY_RECHECK_MAX: Duration = SAFE_FOR.saturating_sub(Duration::from_secs(2));

/// So many turns may follow each other at once. The longest chain of steps, from a verdict to the first migration,
/// needs six.
const TURNS_IN_A_ROW_MAX: u32 = 10;
/// A shorter sleep than this does not end such a row.
const SLEEP_MIN: Duration = Duration::from_millis(200);

/// Keeps the loop from spinning if each turn makes the next one due.
#[derive(Default)]
pub(super) struct SpinGuard {
    turns_in_a_row: u32,
}

impl SpinGuard {
    /// Returns the pause that has to be added to a sleep of this length.
    pub(super) fn record_sleep(&mut self, slept: Duration) -> Duration {
        self.turns_in_a_row = if slept < SLEEP_MIN { self.turns_in_a_row.saturating_add(1) } else { 0 };
        if self.turns_in_a_row > TURNS_IN_A_ROW_MAX { super::TURN_PAUSE_MIN } else { Duration::ZERO }
    }
}

/// An estimate of how long a turn takes. A slow turn raises it for several later turns.
#[derive(Default)]
pub(super) struct TurnTimeEstimate(Duration);

impl TurnTimeEstimate {
    pub(super) fn record_turn(&mut self, turn_duration: Duration) {
        self.0 = turn_duration.max(self.0.mul_f64(0.9));
    }

    /// Shortens `pause` so that the next turn ends before a displayed "safe to power off" or "safe to pull" expires.
    pub(super) fn pause_capped_for_safety_recheck(
        &self,
        pause: Duration,
        snapshot: &TurnSnapshot,
        now: Time,
    ) -> Duration {
        let powers = snapshot.display.safe_to_power_off.values();
        let judged =
            powers.chain(snapshot.display.safe_to_pull.values()).filter_map(|judgement| judgement.as_ref().ok());
        let Some(oldest) = judged.min() else { return pause };
        pause.min(SAFETY_RECHECK_MAX.saturating_sub(age_at(now, *oldest) + self.0).max(super::TURN_PAUSE_MIN))
    }
}

impl Reconciler {
    /// The pause before the next turn. A quiet cluster's turns are staggered with those of other clusters; a busy
    /// cluster's turns are not.
    pub(super) fn delay_before_next_turn(&self, turn_interval: Period) -> Duration {
        let inputs = self.current_inputs();
        let quiet = turn_interval == inputs.rules.limits.turn_quiet;
        if quiet {
            self.spread.delay_until_staggered_turn(turn_interval.0, inputs.ports.clock.monotonic_elapsed())
        } else {
            turn_interval.0
        }
    }

    /// Whether a task or HA has to be polled between turns.
    pub async fn has_something_to_watch(&self) -> bool {
        !self.change_watch.lock().await.is_idle()
    }

    /// Polls the tasks and HA once, and returns whether a turn is due.
    pub async fn poll_for_change(&self) -> bool {
        let ports = &self.current_inputs().ports;
        self.change_watch.lock().await.poll_for_change(ports.pve.as_ref(), ports.clock.now()).await
    }

    fn record_heartbeat(&self, max_gap: Duration) {
        let now = Instant::now();
        let mut heartbeat = self.heartbeat.lock_ignoring_poison();
        if let Some(what) =
            heartbeat.get_or_insert_with(|| Heartbeat::starting_at(now)).record_beat_and_describe_stall(now, max_gap)
        {
            warn!("{what}");
        }
    }

    /// Sleeps until the next turn. Meanwhile it records regular heartbeats, so that a sleeping loop can be
    /// distinguished from one that hangs in a turn.
    pub(super) async fn sleep_until_next_turn(&self, pause: Duration) {
        // The time that the last turn took does not count as a stall of the process.
        self.record_heartbeat(Duration::MAX);
        // Use a fixed deadline, so that polling a node that does not answer cannot lengthen the pause.
        let end = tokio::time::Instant::now() + pause;
        let is_polling = !pause.is_zero() && self.has_something_to_watch().await;
        loop {
            let inputs = self.current_inputs();
            inputs.ports.meter.record_idle_tick();
            let polled_at = tokio::time::Instant::now();
            if is_polling && tokio::time::timeout_at(end, self.poll_for_change()).await == Ok(true) {
                return;
            }

            let interval = if is_polling { self.change_watch.lock().await.poll_interval() } else { HEARTBEAT_INTERVAL };
            tokio::time::sleep_until(end.min(polled_at + interval)).await;
            self.record_heartbeat(heartbeat::SUSPENDED_AFTER);
            if tokio::time::Instant::now() >= end || inputs.ports.clock.needs_comparison_with_member_clocks() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;

    use super::*;

    /// Long enough that the test hangs if the loop really waits for it.
    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn what_is_shown_as_safe_is_judged_again_before_it_is_too_old() {
        let now: Time = "2026-03-01T10:00:00Z".parse().expect("an instant");
        let mut snapshot = TurnSnapshot::before_first_turn();
        let pause = Duration::from_secs(10);
        let mut estimate = TurnTimeEstimate::default();
        estimate.record_turn(Duration::from_secs(8));
        assert_eq!(estimate.pause_capped_for_safety_recheck(pause, &snapshot, now), pause, "nobody is told anything");
        snapshot.display.safe_to_power_off.insert(CaseId(1), Err("no".into()));
        assert_eq!(estimate.pause_capped_for_safety_recheck(pause, &snapshot, now), pause);
        snapshot.display.safe_to_power_off.insert(CaseId(2), Ok(now));
        for secs in [0, 1, 3, 8, 11] {
            let turn = Duration::from_secs(secs);
            estimate = TurnTimeEstimate::default();
            estimate.record_turn(turn);
            let next = estimate.pause_capped_for_safety_recheck(pause, &snapshot, now) + turn;
            assert!(next < SAFE_FOR, "after {next:?} where turns take {turn:?}");
        }
        estimate.record_turn(Duration::from_millis(100));
        assert!(
            estimate.pause_capped_for_safety_recheck(pause, &snapshot, now) < Duration::from_secs(4),
            "one slow turn may be followed by another"
        );
    }

    #[test]
    fn turns_follow_each_other_at_once_only_for_a_while() {
        let mut guard = SpinGuard::default();
        let unpaused = (0..100).filter(|_| guard.record_sleep(Duration::from_millis(50)).is_zero()).count();
        assert_eq!(unpaused, 10);

        assert!(guard.record_sleep(Duration::from_secs(1)).is_zero());
        assert!(guard.record_sleep(Duration::ZERO).is_zero());
    }

    #[tokio::test]
    async fn wake_up_or_shutdown_ends_the_wait_for_the_first_turn() {
        let wake = Notify::new();
        let stop = CancellationToken::new();
        // The notification arrives before the loop starts to wait.
        wake.notify_one();
        wait_for_first_turn(HOUR, &wake, &stop).await;
        tokio::join!(wait_for_first_turn(HOUR, &wake, &stop), async { wake.notify_one() });
        tokio::join!(wait_for_first_turn(HOUR, &wake, &stop), async { stop.cancel() });
    }
}
