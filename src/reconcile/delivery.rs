//! Delivers notices in a background task, so that a slow mail server never delays a migration.
//!
//! Delivery is at least once and always under the same ID: a notice that was sent but not recorded is sent again, and
//! the receiver recognizes the ID. The task never gives up, and never chooses text or recipients. The kill switch does
//! not stop it, because an operator who used it still needs the notices.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use pitlane_model::notice::{ChannelName, FAILING_AFTER_ATTEMPTS, Notice, UndeliveredNotice, next_retry_time};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use pitlane_ports::{Clock, FileLock, LeaseCheck, NoticeOutbox, Notifier};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::lease;

/// The timeout of one delivery. Every adapter has a shorter one of its own.
const DELIVERY_MAX: Duration = Duration::from_secs(60);
/// A second timeout around each delivery, used together with the lease check. It is longer than `DELIVERY_MAX`, so that
/// a slow delivery reports its own error first.
const OUTER_TIMEOUT: Duration = Duration::from_secs(2 * DELIVERY_MAX.as_secs());
/// A channel that fails this quickly is very unlikely to come back between two attempts.
const IMMEDIATE_FAILURE: Duration = Duration::from_secs(1);
/// How often the outbox is checked when nothing wakes the delivery task. If a wake-up signal is lost, a notice is
/// delayed by at most this time.
const POLL_EVERY: Duration = Duration::from_secs(30);
const LAST_DELIVERY_WITHIN: Duration = Duration::from_secs(3);

/// Delivers the notices of one cluster.
pub struct NoticeDelivery {
    outbox: Arc<dyn NoticeOutbox>,
    /// The channels through which notices are sent. A configuration reload replaces them between two deliveries.
    channels: watch::Sender<Arc<NoticeChannels>>,
    clock: Arc<dyn Clock>,
    /// The lease is checked before each delivery.
    lease: Arc<dyn LeaseCheck>,
    /// Called after each delivery, for the metrics.
    on_result: DeliveryCallback,
}

/// The notification channels by name.
pub type NoticeChannels = BTreeMap<ChannelName, Arc<dyn Notifier>>;

/// A callback that receives the result of each delivery.
pub type DeliveryCallback = Arc<dyn Fn(&ChannelName, &Result<(), PortError>) + Send + Sync>;

impl NoticeDelivery {
    pub fn new(
        outbox: Arc<dyn NoticeOutbox>,
        channels: NoticeChannels,
        clock: Arc<dyn Clock>,
        on_result: DeliveryCallback,
    ) -> Self {
        let channels = watch::Sender::new(Arc::new(channels));
        let lease = Arc::new(FileLock);
        Self { outbox, channels, clock, lease, on_result }
    }

    /// Delivers only while `lease` is valid, because another instance may take over the cluster.
    pub fn with_lease(self, lease: Arc<dyn LeaseCheck>) -> Self {
        Self { lease, ..self }
    }

    /// Replaces the channels from the next delivery on.
    pub fn replace_channels(&self, channels: NoticeChannels) {
        self.channels.send_replace(Arc::new(channels));
    }

    /// Serves every channel that has a due notice, concurrently. Each begins with its oldest notice, due or not, because
    /// the newest has the shortest pause and would otherwise arrive first.
    ///
    /// # Errors
    /// Fails without sending anything if the outbox cannot be read, or an obsolete downtime cannot be removed from it.
    pub fn deliver_due_notices(&self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async move {
            if !lease::may_start_action(&*self.lease) {
                return Ok(());
            }
            let now = self.clock.now();
            let mut queues: BTreeMap<ChannelName, Vec<UndeliveredNotice>> = BTreeMap::new();
            let undelivered = self.outbox.list_undelivered().await?;
            for pending in &undelivered {
                if pending.is_obsolete_downtime(&undelivered, now) {
                    self.outbox.record_delivery(&pending.notice.id, &pending.channel, now, &Ok(())).await?;
                    continue;
                }
                queues.entry(pending.channel.clone()).or_default().push(pending.clone());
            }

            queues.retain(|_, queue| queue.iter().any(|pending| is_attempt_due(pending, now)));
            join_all(queues.values().map(|queue| self.deliver_in_order(queue))).await;
            Ok(())
        })
    }

    /// Sends a notice that cannot be stored, bypassing the outbox. Returns the channels that did not accept it.
    pub(crate) async fn send_directly_returning_failed_channels(
        &self,
        notice: &Notice,
        channel_names: &BTreeSet<ChannelName>,
    ) -> BTreeSet<ChannelName> {
        let channels = Arc::clone(&self.channels.borrow());
        let each = channel_names.iter().map(|name| {
            let channel = channels.get(name).cloned();
            async move {
                let sent = send_with_timeout(channel.as_ref(), name, notice).await;
                (self.on_result)(name, &sent);
                if let Err(why) = &sent {
                    info!(notice.id = %notice.id, "notification {} did not reach {name}: {why}", notice.id);
                }
                sent.is_err().then(|| name.clone())
            }
        });
        join_all(each).await.into_iter().flatten().collect()
    }

    async fn deliver_in_order(&self, queue: &[UndeliveredNotice]) {
        for (position, pending) in queue.iter().enumerate() {
            let began = self.clock.now();
            let Some(sent) = self.send_within_lease(pending).await else { return };

            // A server may answer one notice with a temporary error for ever, which must not hold up the others.
            let may_be_passed =
                pending.tries >= FAILING_AFTER_ATTEMPTS && age_at(self.clock.now(), began) < IMMEDIATE_FAILURE;
            let is_channel_away = matches!(sent, Err(PortError::Unreachable(_) | PortError::TooSlow(_)));
            if is_channel_away && !may_be_passed {
                return self.postpone_due_notices(&queue[position..], &sent).await;
            }
            if self.record_attempt(pending, &sent).await.is_err() {
                return;
            }
        }
    }

    /// Counts the channel's failure as an attempt of each due notice, so that each waits before it causes the next.
    async fn postpone_due_notices(&self, queue: &[UndeliveredNotice], failure: &Result<(), PortError>) {
        let now = self.clock.now();
        for pending in queue.iter().filter(|pending| is_attempt_due(pending, now)) {
            if self.record_attempt(pending, failure).await.is_err() {
                return;
            }
        }
    }

    /// `None` if the lease has ended. The instance that takes it next sends the notice again, under the same ID.
    async fn send_within_lease(&self, pending: &UndeliveredNotice) -> Option<Result<(), PortError>> {
        if !lease::may_start_action(&*self.lease) {
            return None;
        }

        let channels = Arc::clone(&self.channels.borrow());
        let sending = send_with_timeout(channels.get(&pending.channel), &pending.channel, &pending.notice);
        let sent = lease::run_within_lease(&*self.lease, OUTER_TIMEOUT, sending).await.ok()?;
        (self.on_result)(&pending.channel, &sent);
        Some(sent)
    }

    /// If this fails, the notice stays in the outbox and is sent again under the same ID.
    async fn record_attempt(&self, pending: &UndeliveredNotice, sent: &Result<(), PortError>) -> Result<(), PortError> {
        let UndeliveredNotice { notice, channel, tries, .. } = pending;
        match sent {
            Ok(()) => debug!(notice.id = %notice.id, "notification {} reached {channel}", notice.id),
            Err(why) if tries + 1 == FAILING_AFTER_ATTEMPTS => {
                warn!(notice.id = %notice.id, "notifications do not reach {channel}: {why}; delivery is retried");
            }
            Err(why) => info!(notice.id = %notice.id, "notification {} did not reach {channel}: {why}", notice.id),
        }

        let recorded = self.outbox.record_delivery(&notice.id, channel, self.clock.now(), sent).await;
        if let Err(error) = &recorded {
            warn!(notice.id = %notice.id, "the delivery of {} could not be recorded: {error}", notice.id);
        }
        recorded
    }

    /// Delivers notices until `stop`, and then for a moment more, because a command may end just after its last notice. A
    /// delivery that takes longer is cancelled, and the next process repeats it.
    pub async fn run_delivery_loop(&self, wake: Arc<Notify>, stop: CancellationToken) {
        let last_moment = async {
            stop.cancelled().await;
            tokio::time::sleep(LAST_DELIVERY_WITHIN).await;
        };
        tokio::select! {
            () = last_moment => {}
            () = self.deliver_until_stopped(&wake, &stop) => {}
        }
    }

    async fn deliver_until_stopped(&self, wake: &Notify, stop: &CancellationToken) {
        loop {
            let is_last_pass = stop.is_cancelled();
            if let Err(error) = self.deliver_due_notices().await {
                warn!("the outbox could not be read: {error}");
            }
            if is_last_pass {
                return;
            }

            tokio::select! {
                () = stop.cancelled() => {}
                () = wake.notified() => {}
                () = tokio::time::sleep(self.time_until_next_attempt().await) => {}
            }
        }
    }

    /// The time until the next attempt is due, at most `POLL_EVERY`.
    async fn time_until_next_attempt(&self) -> Duration {
        let now = self.clock.now();
        let pending = self.outbox.list_undelivered().await.unwrap_or_default();
        let next = pending.iter().map(|pending| age_at(next_attempt_at(pending), now)).min().unwrap_or(POLL_EVERY);
        next.clamp(Duration::from_secs(1), POLL_EVERY)
    }
}

async fn send_with_timeout(
    channel: Option<&Arc<dyn Notifier>>,
    channel_name: &ChannelName,
    notice: &Notice,
) -> Result<(), PortError> {
    let Some(channel) = channel else {
        return Err(PortError::NotConfigured(format!("there is no channel {channel_name} any more")));
    };
    tokio::time::timeout(DELIVERY_MAX, channel.send_notice(notice)).await.unwrap_or_else(|_| {
        Err(PortError::TooSlow(format!("no answer within {} s; it may have arrived", DELIVERY_MAX.as_secs())))
    })
}

fn next_attempt_at(notice: &UndeliveredNotice) -> Time {
    if notice.tries == 0 { notice.at } else { next_retry_time(notice.at, notice.tries) }
}

fn is_attempt_due(notice: &UndeliveredNotice, now: Time) -> bool {
    notice.tries == 0 || now >= next_attempt_at(notice)
}
