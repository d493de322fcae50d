//! Wakes the loops of the clusters that this instance looks after when another instance heard something. What was heard here wakes
//! them at once, and then once more by this: a quiet turn is cheap.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::store::PostgresFleet;
use pitlane_model::ids::ClusterName;
use pitlane_ports::Wakes as _;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::unit::Unit;

/// Between two questions who was woken.
const EVERY: Duration = Duration::from_secs(1);

/// Listens until stopped.
pub async fn listen(database: PostgresFleet, units: Arc<Vec<Unit>>, stop: CancellationToken) {
    let mut last_counts = LastCounts::default();
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = sleep(EVERY) => {}
        }
        let led: BTreeMap<ClusterName, (&Unit, u64)> = units
            .iter()
            .filter_map(|unit| Some((unit.shared()?.cluster.clone(), (unit, unit.leadership.leads()?))))
            .collect();
        last_counts.0.retain(|cluster, _| led.contains_key(cluster));
        if led.is_empty() {
            continue;
        }
        let names: Vec<ClusterName> = led.keys().cloned().collect();
        // Without an answer the loops look by their timers; the lease watch reports that the database is away.
        for (cluster, wakes) in database.wakes(&names).await.unwrap_or_default() {
            if let Some((unit, began)) = led.get(&cluster)
                && last_counts.news(cluster, *began, wakes)
            {
                unit.context.wake.notify_one();
            }
        }
    }
}

/// How often each cluster had been woken when it was last asked.
#[derive(Default)]
struct LastCounts(BTreeMap<ClusterName, u64>);

impl LastCounts {
    /// Was it woken since the last question? The first time `began` counts: how often it had been woken when this instance took it.
    fn news(&mut self, cluster: ClusterName, began: u64, wakes: u64) -> bool {
        self.0.insert(cluster, wakes).unwrap_or(began) != wakes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_ring_since_the_cluster_was_taken_is_heard_once() {
        let mut last_counts = LastCounts::default();
        let mut news = |cluster: &str, began, wakes| last_counts.news(cluster.into(), began, wakes);
        assert!(news("new", 0, 1), "woken for the first time ever, before it was ever asked");
        assert!(!news("new", 0, 1));
        assert!(news("new", 0, 2));
        assert!(!news("old", 7, 7), "the first turn heard of all that");
        assert!(news("old", 7, 8));
    }
}
