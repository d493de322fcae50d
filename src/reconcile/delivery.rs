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
/// The maximum number of deliveries per channel in one batch; the rest follow in the next. The limit is per channel, so
/// that a dead channel does not delay the others.
const BATCH_MAX: usize = 50;
/// How often the outbox is checked when nothing wakes the delivery task. If a wake-up signal is lost, a notice is
/// delayed by at most this time.
const POLL_EVERY: Duration = Duration::from_secs(30);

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

    /// Delivers all due notices. Channels are served concurrently, each in the order in which its notices were stored.
    ///
    /// # Errors
    /// Fails without sending anything if the outbox cannot be read, or an obsolete downtime cannot be removed from it.
    pub fn deliver_due_notices(&self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async move {
            if !lease::may_start_action(&*self.lease) {
                return Ok(());
            }
            let now = self.clock.now();
            let mut due: BTreeMap<ChannelName, Vec<UndeliveredNotice>> = BTreeMap::new();
            let undelivered = self.outbox.list_undelivered().await?;
            for pending in &undelivered {
                if pending.is_obsolete_downtime(&undelivered, now) {
                    self.outbox.record_delivery(&pending.notice.id, &pending.channel, now, &Ok(())).await?;
                    continue;
                }
                if !is_attempt_due(pending, now) {
                    continue;
                }
                let channel = due.entry(pending.channel.clone()).or_default();
                if channel.len() < BATCH_MAX {
                    channel.push(pending.clone());
                }
            }
            join_all(due.into_iter().map(|(channel, pending)| self.deliver_to_channel(channel, pending))).await;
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

    async fn deliver_to_channel(&self, channel_name: ChannelName, pending: Vec<UndeliveredNotice>) {
        for UndeliveredNotice { notice, tries, .. } in pending {
            if !lease::may_start_action(&*self.lease) {
                return;
            }
            let channels = Arc::clone(&self.channels.borrow());
            let sending = send_with_timeout(channels.get(&channel_name), &channel_name, &notice);
            let Ok(sent) = lease::run_within_lease(&*self.lease, OUTER_TIMEOUT, sending).await else {
                // The lease has ended. The instance that takes it next sends the notice again, under the same ID.
                return;
            };
            (self.on_result)(&channel_name, &sent);
            match &sent {
                Ok(()) => debug!(notice.id = %notice.id, "notification {} reached {channel_name}", notice.id),
                Err(why) if tries + 1 == FAILING_AFTER_ATTEMPTS => {
                    warn!(notice.id = %notice.id, "notifications do not reach {channel_name}: {why}; delivery is retried");
                }
                Err(why) => {
                    info!(notice.id = %notice.id, "notification {} did not reach {channel_name}: {why}", notice.id)
                }
            }
            let at = self.clock.now();
            if let Err(error) = self.outbox.record_delivery(&notice.id, &channel_name, at, &sent).await {
                // The notice stays in the outbox and is sent again under the same ID.
                warn!(notice.id = %notice.id, "the delivery of {} could not be recorded: {error}", notice.id);
                return;
            }
            if matches!(sent, Err(PortError::Unreachable(_) | PortError::TooSlow(_))) {
                // The channel does not answer, so its remaining notices would only run into the same timeout.
                return;
            }
        }
    }

    /// Delivers notices until `stop`. A running delivery is then cancelled, and the next process repeats it.
    pub async fn run_delivery_loop(&self, wake: Arc<Notify>, stop: CancellationToken) {
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                ended = self.deliver_due_notices() => if let Err(error) = ended {
                    warn!("the outbox could not be read: {error}");
                }
            }
            tokio::select! {
                () = stop.cancelled() => return,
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
