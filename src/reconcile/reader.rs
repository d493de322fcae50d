//! The one way to read an outside system: within a time limit, and with the time at which the answer was true.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, stream};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::is_within_last;
use pitlane_ports::Clock;
use tokio::time::{Instant, timeout, timeout_at};

use crate::Ports;

/// The timeout of each source. All readings must still be fresh when the slowest arrives.
pub(crate) const SOURCE_TIMEOUT: Duration = Duration::from_secs(11);

#[derive(Clone, Copy)]
pub(crate) enum TimeLimit {
    EachCall(Duration),
    /// No call begins after this moment, and those under way end at it.
    AllCalls(Instant),
}

impl TimeLimit {
    pub(crate) const OF_SOURCE: Self = Self::EachCall(SOURCE_TIMEOUT);

    pub(crate) fn for_all_calls(limit: Duration) -> Self {
        Self::AllCalls(Instant::now() + limit)
    }

    /// `source` is the subject of the sentence "… did not answer".
    pub(crate) async fn wait_for<T>(self, source: &str, call: BoxFuture<'_, T>) -> Result<T, PortError> {
        let answer = match self {
            Self::EachCall(limit) => timeout(limit, call).await.ok(),
            Self::AllCalls(deadline) if Instant::now() >= deadline => None,
            Self::AllCalls(deadline) => timeout_at(deadline, call).await.ok(),
        };
        answer.ok_or_else(|| {
            PortError::TooSlow(match self {
                Self::EachCall(limit) => format!("{source} did not answer within {} s", limit.as_secs()),
                Self::AllCalls(_) => format!("{source} did not answer in time"),
            })
        })
    }
}

/// For a port that puts the time on its readings itself.
pub(crate) async fn observe_one<T>(source: &str, call: BoxFuture<'_, Seen<T>>) -> Seen<T> {
    TimeLimit::OF_SOURCE.wait_for(source, call).await.unwrap_or_else(Seen::from)
}

#[derive(Clone, Copy)]
pub(crate) struct Reader<'a> {
    clock: &'a dyn Clock,
    limit: TimeLimit,
}

impl Ports {
    pub(crate) fn reader(&self) -> Reader<'_> {
        self.reader_with(TimeLimit::OF_SOURCE)
    }

    pub(crate) fn reader_with(&self, limit: TimeLimit) -> Reader<'_> {
        Reader { clock: &*self.clock, limit }
    }
}

impl Reader<'_> {
    pub(crate) async fn read<T>(self, source: &str, call: BoxFuture<'_, Result<T, PortError>>) -> Seen<T> {
        // The time is taken before the call, so that the reading never seems fresher than it is.
        let at = self.clock.now();
        self.limit.wait_for(source, call).await.flatten().map_or_else(Seen::from, |value| Seen::known(value, at))
    }

    /// Makes no call if the earlier reading is known, and not older than `age_max`.
    pub(crate) async fn reuse_or_read<T: Clone>(
        self,
        earlier: Option<&Seen<T>>,
        age_max: Duration,
        source: &str,
        call: BoxFuture<'_, Result<T, PortError>>,
    ) -> Seen<T> {
        match self.find_recent(earlier, age_max) {
            Some(recent) => recent.clone(),
            None => self.read(source, call).await,
        }
    }

    pub(crate) fn find_recent<T>(self, earlier: Option<&Seen<T>>, age_max: Duration) -> Option<&Seen<T>> {
        earlier.filter(|seen| seen.observed_at().is_some_and(|at| is_within_last(self.clock.now(), at, age_max)))
    }
}

/// Reads of several guests, nodes or cases, side by side. They begin in the order in which they are added.
pub(crate) struct Reads<'a, K, V> {
    reads: Vec<BoxFuture<'a, (K, V)>>,
    at_once: usize,
    last_begins_at: Option<Instant>,
}

impl<'a, K: Ord + Send + 'a, V: Default + Send + 'a> Reads<'a, K, V> {
    pub(crate) fn all_at_once() -> Self {
        Self::at_once(usize::MAX)
    }

    pub(crate) fn at_once(at_once: usize) -> Self {
        Self { reads: Vec::new(), at_once, last_begins_at: None }
    }

    /// A read that would begin later is left out, and its value is `NotAsked` or `None`. A time-out would wrongly
    /// suggest that its source hangs.
    pub(crate) fn begun_by(self, last_begins_at: Instant) -> Self {
        Self { last_begins_at: Some(last_begins_at), ..self }
    }

    pub(crate) fn add(&mut self, key: K, read: impl Future<Output = V> + Send + 'a) {
        let last_begins_at = self.last_begins_at;
        self.reads.push(Box::pin(async move {
            let is_too_late = last_begins_at.is_some_and(|last| Instant::now() > last);
            (key, if is_too_late { V::default() } else { read.await })
        }));
    }

    pub(crate) fn collect(self) -> BoxFuture<'a, BTreeMap<K, V>> {
        stream::iter(self.reads).buffer_unordered(self.at_once).collect().boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn answer_after(secs: u64) -> Option<u64> {
        tokio::time::sleep(Duration::from_secs(secs)).await;
        Some(secs)
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_that_cannot_begin_in_time_is_left_out() {
        let mut reads = Reads::at_once(2).begun_by(Instant::now() + Duration::from_secs(4));
        for (key, secs) in [("slow", 9), ("quick", 3), ("in time", 3), ("late", 1)] {
            reads.add(key, answer_after(secs));
        }
        let expected = [("slow", Some(9)), ("quick", Some(3)), ("in time", Some(3)), ("late", None)];
        assert_eq!(reads.collect().await, BTreeMap::from(expected));
    }

    #[tokio::test(start_paused = true)]
    async fn calls_share_a_deadline_but_not_a_limit() {
        let each = TimeLimit::EachCall(Duration::from_secs(5));
        for _ in 0..2 {
            assert_eq!(each.wait_for("pve1", answer_after(3).boxed()).await, Ok(Some(3)));
        }
        let too_slow = PortError::TooSlow("pve1 did not answer within 5 s".to_owned());
        assert_eq!(each.wait_for("pve1", answer_after(6).boxed()).await, Err(too_slow));

        let all = TimeLimit::for_all_calls(Duration::from_secs(5));
        assert_eq!(all.wait_for("pve1", answer_after(3).boxed()).await, Ok(Some(3)));
        assert!(all.wait_for("pve1", answer_after(3).boxed()).await.is_err());
        assert!(all.wait_for::<()>("pve1", Box::pin(async { panic!("begun after the deadline") })).await.is_err());
    }
}
