//! Between two turns: how long the loop rests, and what wakes it.

use std::sync::PoisonError;
use std::time::{Duration, Instant};

use pitlane_model::shown::{SAFE_FOR, Shown};
use pitlane_model::time::{Period, Time, age};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::heartbeat::{self, Heartbeat};
use super::{Reconciler, quick_look};

/// A loop that waits says so at least so often.
const NAP: Duration = Duration::from_secs(10);

/// The first look waits for its place, and for nothing else: a wake has it at once.
pub(super) async fn first(wait: Duration, wake: &Notify, stop: &CancellationToken) {
    if wait.is_zero() {
        return;
    }
    tokio::select! {
        () = tokio::time::sleep(wait) => {}
        () = wake.notified() => {}
        () = stop.cancelled() => {}
    }
}

/// From the moment at which something was judged safe to the next judgement at most this: less than it is shown for, with time for a
/// look that takes longer than those before.
const JUDGED_AGAIN: Duration = SAFE_FOR.saturating_sub(Duration::from_secs(2));

/// How long turns take, as far as the last ones tell: one that was slow is remembered for some more.
#[derive(Default)]
pub(super) struct Slowness(Duration);

impl Slowness {
    pub(super) fn took(&mut self, turn: Duration) {
        self.0 = turn.max(self.0.mul_f64(0.9));
    }

    /// A pause after which the next turn has ended before what is shown as safe is too old.
    pub(super) fn shorten(&self, pause: Duration, shown: &Shown, now: Time) -> Duration {
        let powers = shown.show.safe_to_power_off.values();
        let judged =
            powers.chain(shown.show.safe_to_pull.values()).filter_map(|judgement| judgement.as_ref().ok());
        let Some(oldest) = judged.min() else { return pause };
        pause.min(JUDGED_AGAIN.saturating_sub(age(now, *oldest) + self.0))
    }
}

impl Reconciler {
    /// Quiet turns are spread among those of other clusters; a busy cluster's turns are not.
    pub(super) fn pause(&self, pace: Period) -> Duration {
        let inputs = self.inputs();
        let quiet = pace == inputs.rules.limits.turn_quiet;
        if quiet { self.spread.pause(pace.0, inputs.world.clock.ran()) } else { pace.0 }
    }

    /// No guest is under way, so no end could be missed.
    pub async fn idle(&self) -> bool {
        self.quick_look.lock().await.idle()
    }

    /// A moment's look between two turns: has a migration ended that ran? Then a turn is due.
    pub async fn quick_look(&self) -> bool {
        let mut quick_look = self.quick_look.lock().await;
        !quick_look.idle() && quick_look.look(self.inputs().world.pve.as_ref()).await
    }

    fn beat(&self, stop_max: Duration) {
        let now = Instant::now();
        let mut heartbeat = self.heartbeat.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(what) = heartbeat.get_or_insert_with(|| Heartbeat::at(now)).beat(now, stop_max) {
            warn!("{what}");
        }
    }

    /// Sleeps, and says now and then that it only sleeps: a loop that hangs in a turn does not say so.
    pub(super) async fn rest(&self, pause: Duration) {
        // The turn before this took its time; that is no stop.
        self.beat(Duration::MAX);
        // A quick look takes time, too: a node that does not answer must not stretch the turns.
        let end = tokio::time::Instant::now() + pause;
        loop {
            let inputs = self.inputs();
            inputs.world.meter.waits();
            self.beat(heartbeat::STOOD);
            let idle = self.idle().await;
            let left = end.saturating_duration_since(tokio::time::Instant::now());
            tokio::time::sleep(left.min(if idle { NAP } else { quick_look::EVERY })).await;
            let left = end.saturating_duration_since(tokio::time::Instant::now());
            if left.is_zero() || inputs.world.clock.needs_check() || (!idle && self.quick_look().await) {
                self.beat(heartbeat::STOOD);
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;

    use super::*;

    /// If the loop waited for this hour, so would the test.
    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn what_is_shown_as_safe_is_judged_again_before_it_is_too_old() {
        let now: Time = "2026-03-01T10:00:00Z".parse().expect("an instant");
        let (mut shown, pause) = (Shown::nothing(), Duration::from_secs(10));
        let mut slowness = Slowness::default();
        slowness.took(Duration::from_secs(8));
        assert_eq!(slowness.shorten(pause, &shown, now), pause, "nobody is told anything");
        shown.show.safe_to_power_off.insert(CaseId(1), Err("no".into()));
        assert_eq!(slowness.shorten(pause, &shown, now), pause);
        shown.show.safe_to_power_off.insert(CaseId(2), Ok(now));
        for secs in [0, 1, 3, 8, 11] {
            let turn = Duration::from_secs(secs);
            slowness = Slowness::default();
            slowness.took(turn);
            let next = slowness.shorten(pause, &shown, now) + turn;
            assert!(next < SAFE_FOR, "after {next:?} where turns take {turn:?}");
        }
        slowness.took(Duration::from_millis(100));
        assert!(
            slowness.shorten(pause, &shown, now) < Duration::from_secs(4),
            "one slow turn may be followed by another"
        );
    }

    #[tokio::test]
    async fn a_wake_has_the_first_look_at_once_and_so_has_an_end() {
        let (wake, stop) = (Notify::new(), CancellationToken::new());
        // Notified before the loop waits for it.
        wake.notify_one();
        first(HOUR, &wake, &stop).await;
        tokio::join!(first(HOUR, &wake, &stop), async { wake.notify_one() });
        tokio::join!(first(HOUR, &wake, &stop), async { stop.cancel() });
    }
}
