//! Polls the database for alerts and requests that other instances have stored. If one concerns a cluster that this
//! instance leads, that cluster's loop is woken.
//!
//! An alert or request that this instance stores itself wakes the loop twice: at once, and again through this poll.
//! That is harmless, because an idle turn is cheap.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::store::PostgresFleet;
use pitlane_model::ids::ClusterName;
use pitlane_ports::WakeSignals as _;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::cluster_service::ClusterService;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Polls the wake counters and wakes the affected loops, until `stop` is cancelled.
pub(crate) async fn poll_wake_counters(
    database: PostgresFleet,
    cluster_services: Arc<Vec<ClusterService>>,
    stop: CancellationToken,
) {
    let mut last_counts = LastWakeCounts::default();
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = sleep(POLL_INTERVAL) => {}
        }
        let led: BTreeMap<ClusterName, (&ClusterService, u64)> = cluster_services
            .iter()
            .filter_map(|cluster_service| {
                Some((
                    cluster_service.shared_store()?.cluster.clone(),
                    (cluster_service, cluster_service.leadership.wake_count_at_term_start()?),
                ))
            })
            .collect();
        last_counts.0.retain(|cluster, _| led.contains_key(cluster));
        if led.is_empty() {
            continue;
        }
        let names: Vec<ClusterName> = led.keys().cloned().collect();
        // Ignore errors: the loops still run on their timers, and the lease watch reports an unreachable database.
        for (cluster, wakes) in database.wake_counts_by_cluster(&names).await.unwrap_or_default() {
            if let Some((cluster_service, began)) = led.get(&cluster)
                && last_counts.record_count_and_report_if_changed(cluster, *began, wakes)
            {
                cluster_service.context.wake.notify_one();
            }
        }
    }
}

/// For each cluster, the number of requests to wake its loop, as of the previous poll.
#[derive(Default)]
struct LastWakeCounts(BTreeMap<ClusterName, u64>);

impl LastWakeCounts {
    /// Stores the cluster's `wake_count`, and returns whether it has changed since the previous poll. On the first poll
    /// it is compared with `count_at_term_start`, the count at the time when this instance took the lease.
    fn record_count_and_report_if_changed(
        &mut self,
        cluster: ClusterName,
        count_at_term_start: u64,
        wake_count: u64,
    ) -> bool {
        self.0.insert(cluster, wake_count).unwrap_or(count_at_term_start) != wake_count
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wake_since_taking_the_lease_is_noticed_once() {
        let mut last_counts = LastWakeCounts::default();
        let mut news =
            |cluster: &str, began, wakes| last_counts.record_count_and_report_if_changed(cluster.into(), began, wakes);
        assert!(news("new", 0, 1), "woken for the first time ever, before it was ever asked");
        assert!(!news("new", 0, 1));
        assert!(news("new", 0, 2));
        assert!(!news("old", 7, 7), "the first turn heard of all that");
        assert!(news("old", 7, 8));
    }
}
