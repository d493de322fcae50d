//! Sends urgent notices (pages) directly when the store cannot be read or written. The outbox is part of the store, and
//! a second outbox would be on the same disk.
//!
//! These notices only say that pitlane has stopped, that it has resumed, or that it does not serve a cluster. They must
//! never report a decision, because a decision counts only once it is stored. A restarted process may send the same
//! notice again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::ids::ClusterName;
use pitlane_model::need::{NoticeKind, PageCause};
use pitlane_model::notice::{ChannelName, Notice, NoticeId};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::Clock;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::delivery::NoticeDelivery;

/// How long the store may fail before operators are paged. The delay is there because a full disk often has free space
/// again soon.
const GRACE_PERIOD: Duration = Duration::from_secs(60);
/// How often the snapshot is checked for a store failure. It is also the pause before the first retry of a channel.
const CHECK_EVERY: Duration = Duration::from_secs(10);
/// The pause between retries doubles up to this limit, so that a refusing mail server is not contacted six times a
/// minute.
const PAUSE_MAX: Duration = Duration::from_secs(300);

/// A period in which the store does not work, with the channels that have not yet received the urgent notice about it.
struct StoreOutage {
    since: Instant,
    /// The urgent notice, and the channels that have not accepted it yet. It is `None` during the grace period.
    notice: Option<(Notice, BTreeSet<ChannelName>)>,
    next: RetrySchedule,
}

/// When to retry the channels that did not accept the urgent notice.
struct RetrySchedule {
    at: Instant,
    pause: Duration,
}

impl RetrySchedule {
    fn record_failure(&mut self, now: Instant) {
        self.at = now + self.pause;
        self.pause = (self.pause * 2).min(PAUSE_MAX);
    }
}

impl StoreOutage {
    fn starting_at(now: Instant) -> Self {
        Self { since: now, notice: None, next: RetrySchedule { at: now, pause: CHECK_EVERY } }
    }
}

/// Pages the operators whenever the store fails, until `stop`. `paging_channels` returns the channels of the active
/// configuration.
pub async fn watch_store_outages(
    snapshot: watch::Receiver<Arc<TurnSnapshot>>,
    paging_channels: impl Fn() -> Vec<ChannelName>,
    delivery: Arc<NoticeDelivery>,
    clock: Arc<dyn Clock>,
    stop: CancellationToken,
) {
    let mut outage: Option<StoreOutage> = None;
    // The time of the last successful turn, which identifies the outage. It is kept here because the snapshot loses it
    // when the loop ends.
    let mut known: Option<Time> = None;
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_EVERY) => {}
        }
        let failing = {
            let snapshot = snapshot.borrow();
            known = known.max((snapshot.turn_at > Time::MIN).then_some(snapshot.turn_at));
            snapshot.failing.clone()
        };
        let Some(why) = failing else {
            // The store works again. Send that news directly to the channels that received the urgent notice.
            if let Some((page, left)) = outage.take().and_then(|outage| outage.notice) {
                let channels: Vec<ChannelName> = page.to.iter().filter(|name| !left.contains(name)).cloned().collect();
                let id = NoticeId(format!("{}/over", page.id));
                let title = "pitlane has resumed: its store can be written again";
                let body = "There is nothing to do.\n";
                let ends = vec![page.id];
                let notice =
                    Notice { ends, ..build_urgent_notice(id, clock.as_ref(), title, body.to_owned(), channels) };
                delivery.send_directly_returning_failed_channels(&notice, &notice.to.iter().cloned().collect()).await;
            }
            continue;
        };
        let outage = outage.get_or_insert_with(|| StoreOutage::starting_at(Instant::now()));
        if outage.since.elapsed() < GRACE_PERIOD {
            continue;
        }
        let (notice, left) = outage.notice.get_or_insert_with(|| {
            let to = paging_channels();
            warn!("stalled: {why}; {} channels are notified directly", to.len());
            let id = NoticeId(format!("store/{}", known.unwrap_or_else(|| clock.now())));
            let title = "pitlane is stalled: its own store cannot be read or written";
            let body = format!(
                "{why}\n\nNothing new is started. Flags and maintenance modes stay set, and running migrations \
                 continue. pitlane resumes when the store works again; `pitlane owed --offline` shows the changes \
                 to undo, docs/how-to/troubleshooting.md what to do.\n"
            );
            let left = to.iter().cloned().collect();
            (build_urgent_notice(id, clock.as_ref(), title, body, to), left)
        });
        if !left.is_empty() && Instant::now() >= outage.next.at {
            *left = delivery.send_directly_returning_failed_channels(notice, left).await;
            if left.is_empty() {
                info!("all channels were notified that pitlane is stalled");
            } else {
                outage.next.record_failure(Instant::now());
            }
        }
    }
}

/// Sends an urgent notice that this process cannot serve one of its clusters, and retries until every channel has
/// accepted it. No recovery notice follows, because only a restart fixes the problem.
pub async fn page_operators_about_unserved_cluster(
    cluster: &ClusterName,
    reason: &str,
    channels: Vec<ChannelName>,
    delivery: &NoticeDelivery,
    clock: &dyn Clock,
) {
    // Wait first, because a process that is shutting down may still hold the cluster's state. A restart resolves that
    // quickly.
    tokio::time::sleep(GRACE_PERIOD).await;
    let id = NoticeId(format!("not-served/{}", clock.now()));
    let body = format!(
        "{reason}\n\nCluster {cluster} is not managed: its alerts wait, and flags and maintenance modes stay set. \
         Restart pitlane once this is fixed; the other clusters go on. docs/how-to/troubleshooting.md says what to \
         do.\n"
    );
    let notice = build_urgent_notice(id, clock, "not served: its state cannot be used", body, channels);
    let mut left: BTreeSet<ChannelName> = notice.to.iter().cloned().collect();
    let mut next = StoreOutage::starting_at(Instant::now()).next;
    loop {
        left = delivery.send_directly_returning_failed_channels(&notice, &left).await;
        if left.is_empty() {
            return;
        }
        next.record_failure(Instant::now());
        tokio::time::sleep_until(next.at).await;
    }
}

fn build_urgent_notice(id: NoticeId, clock: &dyn Clock, title: &str, body: String, to: Vec<ChannelName>) -> Notice {
    let at = clock.now();
    // The need cannot be stored. The assessment shows the failed turn instead.
    let urgency = NoticeKind::Page(PageCause::StoreUnusable).urgency();
    let title = title.to_owned();
    Notice {
        id,
        at,
        urgency,
        title,
        body,
        node: None,
        case: None,
        to,
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failing_channel_is_retried_with_growing_pauses_for_ever() {
        let begun = Instant::now();
        let mut next = StoreOutage::starting_at(begun).next;
        let mut now = begun;
        let pauses: Vec<u64> = (0..8)
            .map(|_| {
                next.record_failure(now);
                let pause = next.at - now;
                now = next.at;
                pause.as_secs()
            })
            .collect();
        assert_eq!(pauses, [10, 20, 40, 80, 160, 300, 300, 300]);
    }
}
