//! One question to a controller, asked in the background: a slow controller takes minutes to answer, and no turn waits for it.
//!
//! The last whole answer is shown, with the time at which its reading began. The decision judges whether that is too old.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::Period;
use pitlane_ports::Clock;
use tokio_util::task::AbortOnDropHandle;

/// So long the first answer is worth waiting for. A sick node does not wait longer for a slow controller.
const FIRST_MAX: Duration = Duration::from_secs(120);

/// The last answer, and the reading that brings the next one. It ends with this value: a service that stops waits for no controller.
pub(super) struct Background<T> {
    /// From the beginning of one reading to that of the next at least this: a controller that is always asked has no time
    /// left for its fans.
    apart: Duration,
    clock: Arc<dyn Clock>,
    state: Mutex<State<T>>,
}

struct State<T> {
    last: Seen<T>,
    reading: Option<Reading<T>>,
}

struct Reading<T> {
    /// By `Clock::ran`, which setting the clock does not change.
    began: Duration,
    answer: Arc<OnceLock<Seen<T>>>,
    task: AbortOnDropHandle<()>,
}

impl<T: Clone + Send + Sync + 'static> Background<T> {
    pub fn new(apart: Duration, clock: Arc<dyn Clock>) -> Self {
        Self { apart, clock, state: Mutex::new(State { last: Seen::NotAsked, reading: None }) }
    }

    /// The last answer. If it is time for another one, `ask` begins to get it.
    pub fn last<F>(&self, ask: impl FnOnce() -> F) -> Seen<T>
    where
        F: Future<Output = Seen<T>> + Send + 'static,
    {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let State { last, reading } = &mut *state;
        if let Some(answer) = reading.as_ref().and_then(|reading| reading.answer.get()) {
            last.clone_from(answer);
        }
        let ran = self.clock.ran();
        let took = |reading: &Reading<T>| ran.saturating_sub(reading.began);
        let due = |reading: &Reading<T>| reading.task.is_finished() && took(reading) >= self.apart;
        if reading.as_ref().is_none_or(due) {
            let answer = Arc::new(OnceLock::new());
            let (slot, asking) = (Arc::clone(&answer), ask());
            let task = AbortOnDropHandle::new(tokio::spawn(async move {
                let _ = slot.set(asking.await);
            }));
            *reading = Some(Reading { began: ran, answer, task });
        }
        match (&*last, reading) {
            (Seen::NotAsked, Some(reading)) => first(took(reading)),
            (last, _) => last.clone(),
        }
    }

    /// For a change that makes every earlier answer wrong, also one that is still being read.
    pub fn forget(&self) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        *state = State { last: Seen::NotAsked, reading: None };
    }
}

fn first<T>(took: Duration) -> Seen<T> {
    let span = Period::secs(took.as_secs());
    if took < FIRST_MAX {
        return Trouble::NotYet(format!("the BMC is being read, for {span} so far")).into();
    }
    Trouble::TooSlow(format!("the BMC has been read for {span} and is not done")).into()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use pitlane_model::time::Time;
    use tokio::sync::Semaphore;

    use super::*;

    /// A clock that only the test moves.
    #[derive(Default)]
    struct Seconds(AtomicU64);

    impl Clock for Seconds {
        fn now(&self) -> Time {
            Time::from_second(1_800_000_000).expect("an instant")
        }

        fn ran(&self) -> Duration {
            Duration::from_secs(self.0.load(Ordering::Relaxed))
        }
    }

    /// A controller that answers when it is let, and counts how often it was asked.
    struct Slow {
        clock: Arc<Seconds>,
        let_go: Arc<Semaphore>,
        asked: Arc<AtomicU64>,
        background: Background<u64>,
    }

    impl Slow {
        fn new() -> Self {
            let clock = Arc::new(Seconds::default());
            let background = Background::new(Duration::from_secs(60), clock.clone());
            Self { clock, let_go: Arc::new(Semaphore::new(0)), asked: Arc::default(), background }
        }

        fn last(&self) -> Seen<u64> {
            let (let_go, asked, at) = (self.let_go.clone(), self.asked.clone(), self.clock.now());
            self.background.last(|| async move {
                let number = asked.fetch_add(1, Ordering::Relaxed) + 1;
                let_go.acquire().await.expect("never closed").forget();
                Seen::known(number, at)
            })
        }

        fn later(&self, secs: u64) {
            self.clock.0.fetch_add(secs, Ordering::Relaxed);
        }

        async fn answers(&self, expected: u64) {
            self.let_go.add_permits(1);
            while self.last().any_age() != Some(&expected) {
                tokio::task::yield_now().await;
            }
        }
    }

    #[tokio::test]
    async fn the_last_answer_is_shown_while_the_next_one_takes_minutes() {
        let slow = Slow::new();
        assert!(matches!(slow.last(), Seen::Unknown { why: Trouble::NotYet(_) }));
        slow.later(119);
        assert!(matches!(slow.last(), Seen::Unknown { why: Trouble::NotYet(_) }), "worth waiting for");
        slow.later(1);
        assert!(matches!(slow.last(), Seen::Unknown { why: Trouble::TooSlow(_) }), "a drain waits no longer");
        slow.answers(1).await;
        tokio::task::yield_now().await;
        assert_eq!(slow.asked.load(Ordering::Relaxed), 2, "the next is on its way: a minute has passed");
        slow.later(300);
        assert_eq!(slow.last().any_age(), Some(&1));
        assert_eq!(slow.asked.load(Ordering::Relaxed), 2, "never two at once");
        slow.answers(2).await;
    }

    #[tokio::test]
    async fn a_quick_controller_is_asked_once_a_minute() {
        let slow = Slow::new();
        slow.last();
        slow.answers(1).await;
        slow.later(59);
        slow.last();
        tokio::task::yield_now().await;
        assert_eq!(slow.asked.load(Ordering::Relaxed), 1);
        slow.later(1);
        slow.last();
        slow.answers(2).await;
    }

    #[tokio::test]
    async fn a_reading_ends_with_whoever_wanted_it_and_what_is_forgotten_is_read_again() {
        let slow = Slow::new();
        slow.last();
        slow.answers(1).await;
        slow.background.forget();
        assert!(matches!(slow.last(), Seen::Unknown { why: Trouble::NotYet(_) }));
        tokio::task::yield_now().await;
        let let_go = Arc::downgrade(&slow.let_go);
        drop(slow);
        while let_go.strong_count() > 0 {
            tokio::task::yield_now().await;
        }
    }
}
