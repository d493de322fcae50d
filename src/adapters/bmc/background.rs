//! Repeats one BMC read in the background, because a slow BMC takes minutes to answer and no turn may wait for it.
//!
//! Callers get the last complete result, with the time at which its read began. The decision checks whether that is too
//! old.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Period;
use pitlane_ports::Clock;
use tokio_util::task::AbortOnDropHandle;

/// How long the result is reported as pending while the first read is still running. The drain of a faulty node waits
/// no longer than this for a slow BMC.
const FIRST_RESULT_WAIT: Duration = Duration::from_secs(120);
/// A read that reached nothing has cost the BMC nothing, and a node that has just booted waits for the next one.
const UNREACHABLE_RETRIED_AFTER: Duration = Duration::from_secs(20);

/// Holds the last result and the read in progress. Dropping it aborts the read, so a stopping service waits for no BMC.
pub(super) struct BackgroundReader<T> {
    /// The minimum time between the starts of two reads. A BMC that is queried constantly has no time left to control
    /// its fans.
    interval: Duration,
    clock: Arc<dyn Clock>,
    state: Mutex<ReaderState<T>>,
}

struct ReaderState<T> {
    last: Seen<T>,
    reading: Option<RunningRead<T>>,
}

struct RunningRead<T> {
    /// The start time by `Clock::monotonic_elapsed`, which setting the system clock does not affect.
    began: Duration,
    answer: Arc<OnceLock<Seen<T>>>,
    task: AbortOnDropHandle<()>,
}

impl<T: Clone + Send + Sync + 'static> BackgroundReader<T> {
    pub(super) fn new(interval: Duration, clock: Arc<dyn Clock>) -> Self {
        Self { interval, clock, state: Mutex::new(ReaderState { last: Seen::NotAsked, reading: None }) }
    }

    /// Returns the last result, and starts a new read with `start_read` if one is due.
    pub(crate) fn latest_result_refreshing_if_due<F>(&self, start_read: impl FnOnce() -> F) -> Seen<T>
    where
        F: Future<Output = Seen<T>> + Send + 'static,
    {
        let mut state = self.state.lock_ignoring_poison();
        let ReaderState { last, reading } = &mut *state;
        if let Some(answer) = reading.as_ref().and_then(|reading| reading.answer.get()) {
            last.clone_from(answer);
        }

        let interval = match last {
            Seen::Unknown { why: PortError::Unreachable(_) } => self.interval.min(UNREACHABLE_RETRIED_AFTER),
            _ => self.interval,
        };
        let ran = self.clock.monotonic_elapsed();
        let took = |reading: &RunningRead<T>| ran.saturating_sub(reading.began);
        let due = |reading: &RunningRead<T>| reading.task.is_finished() && took(reading) >= interval;
        if reading.as_ref().is_none_or(due) {
            let answer = Arc::new(OnceLock::new());
            let slot = Arc::clone(&answer);
            let asking = start_read();
            let task = AbortOnDropHandle::new(tokio::spawn(async move {
                let _ = slot.set(asking.await);
            }));
            *reading = Some(RunningRead { began: ran, answer, task });
        }
        match (&*last, reading) {
            (Seen::NotAsked, Some(reading)) => unknown_while_awaiting_first_read(took(reading)),
            (last, _) => last.clone(),
        }
    }

    /// Drops the last result and any read in progress. Call it after a change that makes them wrong.
    pub(crate) fn invalidate(&self) {
        let mut state = self.state.lock_ignoring_poison();
        *state = ReaderState { last: Seen::NotAsked, reading: None };
    }
}

fn unknown_while_awaiting_first_read<T>(elapsed: Duration) -> Seen<T> {
    let span = Period::secs(elapsed.as_secs());
    if elapsed < FIRST_RESULT_WAIT {
        return PortError::NotYet("its first answer has not come yet".to_owned()).into();
    }
    PortError::TooSlow(format!("the BMC has been read for {span} and is not done")).into()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use pitlane_model::time::Time;
    use tokio::sync::Semaphore;

    use super::*;

    /// A clock that only the test moves.
    #[derive(Default)]
    struct ManualClock(AtomicU64);

    impl Clock for ManualClock {
        fn now(&self) -> Time {
            Time::from_second(1_800_000_000).expect("an instant")
        }

        fn monotonic_elapsed(&self) -> Duration {
            Duration::from_secs(self.0.load(Ordering::Relaxed))
        }
    }

    /// A fake BMC that answers only when the test allows it, and counts its reads.
    struct SlowBmc {
        clock: Arc<ManualClock>,
        permits: Arc<Semaphore>,
        read_count: Arc<AtomicU64>,
        background: BackgroundReader<u64>,
    }

    impl SlowBmc {
        fn new() -> Self {
            let clock = Arc::new(ManualClock::default());
            let background = BackgroundReader::new(Duration::from_secs(60), clock.clone());
            Self { clock, permits: Arc::new(Semaphore::new(0)), read_count: Arc::default(), background }
        }

        fn latest_result(&self) -> Seen<u64> {
            let permits = self.permits.clone();
            let asked = self.read_count.clone();
            let at = self.clock.now();
            self.background.latest_result_refreshing_if_due(|| async move {
                let number = asked.fetch_add(1, Ordering::Relaxed) + 1;
                permits.acquire().await.expect("never closed").forget();
                Seen::known(number, at)
            })
        }

        fn advance_clock(&self, secs: u64) {
            self.clock.0.fetch_add(secs, Ordering::Relaxed);
        }

        async fn release_read_and_await_result(&self, expected_value: u64) {
            self.permits.add_permits(1);
            while self.latest_result().last_value() != Some(&expected_value) {
                tokio::task::yield_now().await;
            }
        }
    }

    #[tokio::test]
    async fn the_last_answer_is_shown_while_the_next_one_takes_minutes() {
        let slow = SlowBmc::new();
        assert!(matches!(slow.latest_result(), Seen::Unknown { why: PortError::NotYet(_) }));
        slow.advance_clock(119);
        assert!(matches!(slow.latest_result(), Seen::Unknown { why: PortError::NotYet(_) }), "worth waiting for");
        slow.advance_clock(1);
        assert!(
            matches!(slow.latest_result(), Seen::Unknown { why: PortError::TooSlow(_) }),
            "a drain waits no longer"
        );
        slow.release_read_and_await_result(1).await;
        tokio::task::yield_now().await;
        assert_eq!(slow.read_count.load(Ordering::Relaxed), 2, "the next is on its way: a minute has passed");
        slow.advance_clock(300);
        assert_eq!(slow.latest_result().last_value(), Some(&1));
        assert_eq!(slow.read_count.load(Ordering::Relaxed), 2, "never two at once");
        slow.release_read_and_await_result(2).await;
    }

    #[tokio::test]
    async fn a_quick_controller_is_asked_once_a_minute() {
        let slow = SlowBmc::new();
        slow.latest_result();
        slow.release_read_and_await_result(1).await;
        slow.advance_clock(59);
        slow.latest_result();
        tokio::task::yield_now().await;
        assert_eq!(slow.read_count.load(Ordering::Relaxed), 1);
        slow.advance_clock(1);
        slow.latest_result();
        slow.release_read_and_await_result(2).await;
    }

    #[tokio::test]
    async fn only_a_read_that_reached_nothing_is_repeated_early() {
        for (failure, expected_reads) in [(PortError::Unreachable as fn(String) -> _, 2), (PortError::Refused, 1)] {
            let slow = SlowBmc::new();
            let read = || {
                slow.background.latest_result_refreshing_if_due(|| {
                    slow.read_count.fetch_add(1, Ordering::Relaxed);
                    async move { failure("no".to_owned()).into() }
                })
            };
            while matches!(read(), Seen::Unknown { why: PortError::NotYet(_) }) {
                tokio::task::yield_now().await;
            }

            slow.advance_clock(20);
            read();
            assert_eq!(slow.read_count.load(Ordering::Relaxed), expected_reads);
        }
    }

    #[tokio::test]
    async fn dropping_the_reader_aborts_its_read_and_invalidating_starts_a_new_one() {
        let slow = SlowBmc::new();
        slow.latest_result();
        slow.release_read_and_await_result(1).await;
        slow.background.invalidate();
        assert!(matches!(slow.latest_result(), Seen::Unknown { why: PortError::NotYet(_) }));
        tokio::task::yield_now().await;
        let permits = Arc::downgrade(&slow.permits);
        drop(slow);
        while permits.strong_count() > 0 {
            tokio::task::yield_now().await;
        }
    }
}
