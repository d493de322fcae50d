//! Turns a webhook body into durably stored alerts and wakes the loop. It never calls Proxmox and never decides.
//!
//! Alertmanager repeats a delivery that it considers failed. After a 4xx response it does so forever. So the response
//! is 200 once the delivery is stored, whatever it contains, and 503 if it could not be stored. Only a body that is
//! larger than any real alert group gets 413.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::{Stream, StreamExt};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_ports::{AlertInbox, IngestCounts};
use tokio::sync::{Notify, Semaphore, SemaphorePermit};

use super::parse::{NotADelivery, ParsedDelivery, UnreadableAlerts, parse_delivery};

/// Larger bodies are parsed on a blocking thread. A few hundred kilobytes take about a millisecond to parse.
const MAX_INLINE_PARSE_BYTES: usize = 256 * 1024;

/// Memory and time limits for webhook deliveries.
#[derive(Clone, Copy, Debug)]
pub struct IntakeLimits {
    /// The maximum size of one body. A group of 10,000 alerts takes 4.6 MB.
    pub body_bytes_max: usize,
    /// The maximum total size of all bodies that are being received at once. It bounds the peak of memory in an
    /// overload, and leaves room for ordinary deliveries beside the largest body.
    pub in_flight_bytes_max: usize,
    /// The time limit for receiving one body. Alertmanager itself gives up on a notification after max(group_interval,
    /// 10 s).
    pub arrives_within: Duration,
}

impl Default for IntakeLimits {
    fn default() -> Self {
        Self { body_bytes_max: 64 << 20, in_flight_bytes_max: 72 << 20, arrives_within: Duration::from_secs(30) }
    }
}

/// The result of a webhook delivery, which determines the HTTP status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IntakeOutcome {
    /// 200: the alerts are stored. Any unreadable ones are saved for operators to inspect.
    Stored(IngestCounts),
    /// 200: the alerts are stored, but Alertmanager omitted `left_out` more because of `max_alerts`. Those must be
    /// polled.
    Truncated { ingested: IngestCounts, left_out: u64 },
    /// 200: the body is unreadable, and is saved for operators to inspect.
    Unreadable,
    /// 413: the body exceeds the size limit.
    TooLarge,
    /// 503: too many bytes are being received at once, or the sender disconnected or was too slow.
    NotNow(&'static str),
    /// 503: the store could not save the delivery.
    NotStored(PortError),
}

/// Receives webhook deliveries within a memory budget that they all share.
#[derive(Debug)]
pub struct WebhookIntake {
    limits: IntakeLimits,
    byte_budget: Semaphore,
    missed: Arc<AtomicBool>,
}

impl WebhookIntake {
    /// `missed_alerts_flag` is set when a delivery omitted alerts, which makes the next poll of Alertmanager due at
    /// once.
    pub fn new(limits: IntakeLimits, missed_alerts_flag: Arc<AtomicBool>) -> Self {
        // The semaphore's own maximum is far above any real memory size.
        let byte_budget = Semaphore::new(limits.in_flight_bytes_max.min(Semaphore::MAX_PERMITS));
        Self { limits, byte_budget, missed: missed_alerts_flag }
    }

    /// Returns the bytes reserved for the bodies that are currently being received.
    pub fn bytes_in_flight(&self) -> usize {
        self.limits.in_flight_bytes_max.saturating_sub(self.byte_budget.available_permits())
    }

    /// Receives and stores one webhook delivery.
    pub(crate) async fn receive_delivery<S, E>(
        &self,
        store: &dyn AlertInbox,
        loop_waker: &Notify,
        now: Time,
        content_length: Option<u64>,
        body: S,
    ) -> IntakeOutcome
    where
        S: Stream<Item = Result<Bytes, E>> + Unpin,
    {
        let collected =
            match tokio::time::timeout(self.limits.arrives_within, self.read_body(content_length, body)).await {
                Ok(collected) => collected,
                Err(_) => Err(IntakeOutcome::NotNow("the body did not arrive in time")),
            };
        let answer = match collected {
            Ok((body, _room)) => self.store_body(store, body, now).await,
            Err(refusal) => refusal,
        };
        log_outcome(&answer);
        // Set the flag before waking the loop, so that its turn sees it.
        if matches!(answer, IntakeOutcome::Truncated { .. }) {
            self.missed.store(true, Ordering::SeqCst);
            loop_waker.notify_one();
        }
        // Wake the loop only for changes. Repeats of known alerts arrive every few seconds and must not trigger turns.
        if matches!(answer, IntakeOutcome::Stored(ingested) if ingested.new + ingested.resolved > 0) {
            loop_waker.notify_one();
        }
        answer
    }

    async fn read_body<S, E>(
        &self,
        content_length: Option<u64>,
        mut body: S,
    ) -> Result<(Vec<u8>, Vec<SemaphorePermit<'_>>), IntakeOutcome>
    where
        S: Stream<Item = Result<Bytes, E>> + Unpin,
    {
        let max = self.limits.body_bytes_max;
        let content_length = content_length.map_or(0, |bytes| usize::try_from(bytes).unwrap_or(usize::MAX));
        if content_length > max {
            self.discard_body(0, body).await;
            return Err(IntakeOutcome::TooLarge);
        }
        // Reserve memory for the whole body before reading it. Otherwise two bodies could each take part of the memory
        // budget, and both fail halfway through.
        let mut room = match self.reserve_bytes(content_length) {
            Ok(room) => vec![room],
            Err(busy) => {
                self.discard_body(0, body).await;
                return Err(busy);
            }
        };
        let mut reserved = content_length;
        let mut whole = Vec::with_capacity(content_length.min(max));
        while let Some(chunk) = body.next().await {
            let chunk = chunk.map_err(|_| IntakeOutcome::NotNow("the sender broke off"))?;
            let size = whole.len() + chunk.len();
            if size > max {
                drop((whole, room));
                self.discard_body(size, body).await;
                return Err(IntakeOutcome::TooLarge);
            }
            if size > reserved {
                // Reserve in larger steps, so that a body of tiny chunks does not hold one permit per chunk.
                let more = (size - reserved).max(64 * 1024).min(max - reserved);
                room.push(self.reserve_bytes(more)?);
                reserved += more;
            }
            whole.extend_from_slice(&chunk);
        }
        Ok((whole, room))
    }

    fn reserve_bytes(&self, bytes: usize) -> Result<SemaphorePermit<'_>, IntakeOutcome> {
        let busy = || IntakeOutcome::NotNow("too many deliveries are in progress");
        let bytes = u32::try_from(bytes).map_err(|_| busy())?;
        self.byte_budget.try_acquire_many(bytes).map_err(|_| busy())
    }

    /// Reads and drops the rest of a body, up to four times the limit. If the connection closed while the sender was
    /// still writing, it would get a broken pipe and miss the response.
    async fn discard_body<S, E>(&self, bytes_read: usize, mut body: S)
    where
        S: Stream<Item = Result<Bytes, E>> + Unpin,
    {
        let mut discarded = bytes_read;
        while discarded < self.limits.body_bytes_max.saturating_mul(4) {
            match body.next().await {
                Some(Ok(chunk)) => discarded += chunk.len(),
                Some(Err(_)) | None => break,
            }
        }
    }

    async fn store_body(&self, store: &dyn AlertInbox, body: Vec<u8>, now: Time) -> IntakeOutcome {
        let Some((body, read)) = parse_delivery_and_return_body(body, now).await else {
            return IntakeOutcome::NotNow("pitlane is stopping");
        };
        let parsed = match read {
            Ok(parsed) => parsed,
            Err(why) => {
                tracing::warn!("a delivery could not be parsed and is kept for inspection: {why}");
                return match store.save_unparsable_delivery(&body, &why.to_string(), now).await {
                    Ok(()) => IntakeOutcome::Unreadable,
                    Err(error) => IntakeOutcome::NotStored(error),
                };
            }
        };
        drop(body);
        self.store_parsed(store, parsed, now).await
    }

    async fn store_parsed(&self, store: &dyn AlertInbox, parsed: ParsedDelivery, now: Time) -> IntakeOutcome {
        let ParsedDelivery { episodes, unreadable, truncated } = parsed;
        if truncated > 0 {
            tracing::warn!(
                truncated,
                "Alertmanager left {truncated} alerts out of a delivery; they are known only if it is asked \
                 (alertmanager: in pitlane's configuration): set its max_alerts to 0"
            );
        }
        if let Err(error) = save_unreadable_alerts(store, &unreadable, now).await {
            return IntakeOutcome::NotStored(error);
        }
        match store.ingest_alerts(episodes).await {
            Ok(ingested) if truncated > 0 => IntakeOutcome::Truncated { ingested, left_out: truncated },
            Ok(ingested) => IntakeOutcome::Stored(ingested),
            Err(error) => IntakeOutcome::NotStored(error),
        }
    }
}

fn log_outcome(outcome: &IntakeOutcome) {
    match outcome {
        IntakeOutcome::Stored(_)
        | IntakeOutcome::Truncated { .. }
        | IntakeOutcome::Unreadable
        | IntakeOutcome::TooLarge => {}
        IntakeOutcome::NotNow(why) => tracing::warn!("a delivery was rejected: {why}"),
        IntakeOutcome::NotStored(error) => {
            tracing::error!("a delivery could not be stored, Alertmanager will repeat it: {error}");
        }
    }
}

/// Parses a webhook body, and returns it together with the result. `None` if the runtime is shutting down.
async fn parse_delivery_and_return_body(
    body: Vec<u8>,
    now: Time,
) -> Option<(Vec<u8>, Result<ParsedDelivery, NotADelivery>)> {
    let small = body.len() <= MAX_INLINE_PARSE_BYTES;
    let parsing = move || {
        let read = parse_delivery(&body, now);
        (body, read)
    };
    if small { Some(parsing()) } else { tokio::task::spawn_blocking(parsing).await.ok() }
}

/// Saves all unreadable alerts of a body as one row.
async fn save_unreadable_alerts(
    store: &dyn AlertInbox,
    unreadable: &UnreadableAlerts,
    now: Time,
) -> Result<(), PortError> {
    if unreadable.count == 0 {
        return Ok(());
    }
    tracing::warn!(
        alerts = unreadable.count,
        "{} alerts of a delivery could not be read: {}",
        unreadable.count,
        unreadable.first_error
    );
    store
        .save_unparsable_delivery(
            &unreadable.sample,
            &format!("{} alerts; the first: {}", unreadable.count, unreadable.first_error),
            now,
        )
        .await
}
