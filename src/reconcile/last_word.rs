//! The pages that go out without the outbox: our own store cannot be read or written, so no other notice can be sent. A
//! second outbox would lie on the same disk.
//!
//! They say that pitlane stands still, and later that it goes on, or that it does not serve a cluster at all. They
//! must never say anything else: what is not written down has not happened. A process that is started again may
//! send the same page once more.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::ids::ClusterName;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, Urgency};
use pitlane_model::shown::Shown;
use pitlane_model::time::Time;
use pitlane_ports::Clock;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::delivery::Delivery;

/// A full disk often has room again soon; after this time a person has to look.
const PATIENCE: Duration = Duration::from_secs(60);
/// Between two looks, and after the first try that did not reach every channel.
const EVERY: Duration = Duration::from_secs(10);
/// Doubled with each try up to this: a mail server that refuses hears no six letters a minute.
const PAUSE_MAX: Duration = Duration::from_secs(300);

/// A time without a working store: since when, and which channels still lack the notice.
struct Outage {
    since: Instant,
    /// `None`: not yet long enough.
    notice: Option<(Notice, BTreeSet<ChannelName>)>,
    next: Retry,
}

/// When the channels that did not take the notice are tried again.
struct Retry {
    at: Instant,
    pause: Duration,
}

impl Retry {
    fn failed(&mut self, now: Instant) {
        self.at = now + self.pause;
        self.pause = (self.pause * 2).min(PAUSE_MAX);
    }
}

impl Outage {
    fn begun(now: Instant) -> Self {
        Self { since: now, notice: None, next: Retry { at: now, pause: EVERY } }
    }
}

/// Watches until `stop`. `pages`: the channels that page people, by the configuration in force.
pub async fn watch(
    shown: watch::Receiver<Arc<Shown>>,
    pages: impl Fn() -> Vec<ChannelName>,
    delivery: Arc<Delivery>,
    clock: Arc<dyn Clock>,
    stop: CancellationToken,
) {
    let mut outage: Option<Outage> = None;
    // What names a spell: the last instant at which something was known. It is not shown any more once the loop has ended.
    let mut known: Option<Time> = None;
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(EVERY) => {}
        }
        let failing = {
            let shown = shown.borrow();
            known = known.max((shown.turn_at > Time::MIN).then_some(shown.turn_at));
            shown.failing.clone()
        };
        let Some(why) = failing else {
            // The channels that received the notice also receive its end, again without the store.
            if let Some((stood, left)) = outage.take().and_then(|outage| outage.notice) {
                let channels: Vec<ChannelName> =
                    stood.to.iter().filter(|name| !left.contains(name)).cloned().collect();
                let id = NoticeId(format!("{}/over", stood.id));
                let (title, body) =
                    ("pitlane goes on: its store can be written again", "There is nothing to do.\n");
                let ends = vec![stood.id];
                let notice = Notice { ends, ..notice(id, clock.as_ref(), title, body.to_owned(), channels) };
                delivery.directly(&notice, &notice.to.iter().cloned().collect()).await;
            }
            continue;
        };
        let outage = outage.get_or_insert_with(|| Outage::begun(Instant::now()));
        if outage.since.elapsed() < PATIENCE {
            continue;
        }
        let (notice, left) = outage.notice.get_or_insert_with(|| {
            let to = pages();
            warn!("standing still: {why}; {} channels are told without the outbox", to.len());
            let id = NoticeId(format!("store/{}", known.unwrap_or_else(|| clock.now())));
            let title = "pitlane stands still: its own store cannot be read or written";
            let body = format!(
                "{why}\n\nNothing new is begun. What is held stays held, and moves that run go on. pitlane goes on by itself \
                 when the store works again; `pitlane owed --offline` shows what is held, docs/RECOVERY.md what to do.\n"
            );
            let left = to.iter().cloned().collect();
            (notice(id, clock.as_ref(), title, body, to), left)
        });
        if !left.is_empty() && Instant::now() >= outage.next.at {
            *left = delivery.directly(notice, left).await;
            if left.is_empty() {
                info!("everybody was told that pitlane stands still");
            } else {
                outage.next.failed(Instant::now());
            }
        }
    }
}

/// A cluster of a fleet is not served by this process: retried until every channel has taken the page. Only a restart
/// mends it, so no page says that it goes on.
pub async fn not_served(
    cluster: &ClusterName,
    why: &str,
    to: Vec<ChannelName>,
    delivery: &Delivery,
    clock: &dyn Clock,
) {
    // Another process that is ending may still hold it; a restart shows that at once.
    tokio::time::sleep(PATIENCE).await;
    let id = NoticeId(format!("not-served/{}", clock.now()));
    let body = format!(
        "{why}\n\nNobody looks after cluster {cluster}: its alarms wait, and what is held stays held. pitlane has to be restarted once \
         this is mended; the other clusters go on. docs/RECOVERY.md says what to do.\n"
    );
    let notice = notice(id, clock, "not served: its state cannot be used", body, to);
    let mut left: BTreeSet<ChannelName> = notice.to.iter().cloned().collect();
    let mut next = Outage::begun(Instant::now()).next;
    loop {
        left = delivery.directly(&notice, &left).await;
        if left.is_empty() {
            return;
        }
        next.failed(Instant::now());
        tokio::time::sleep_until(next.at).await;
    }
}

fn notice(id: NoticeId, clock: &dyn Clock, title: &str, body: String, to: Vec<ChannelName>) -> Notice {
    let (at, urgency, title) = (clock.now(), Urgency::Page, title.to_owned());
    Notice { id, at, urgency, title, body, node: None, case: None, to, ends: Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failing_channel_is_retried_with_growing_pauses_for_ever() {
        let begun = Instant::now();
        let (mut next, mut now) = (Outage::begun(begun).next, begun);
        let pauses: Vec<u64> = (0..8)
            .map(|_| {
                next.failed(now);
                let pause = next.at - now;
                now = next.at;
                pause.as_secs()
            })
            .collect();
        assert_eq!(pauses, [10, 20, 40, 80, 160, 300, 300, 300]);
    }
}
