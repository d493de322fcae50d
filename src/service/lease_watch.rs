//! Polls who holds each cluster's lease, and how often its loop was asked to wake up. One poll covers all clusters, and
//! runs every quarter of the lease duration.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::store::PostgresFleet;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::PortError;
use pitlane_ports::{LeasePort as _, WakeSignals as _};
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// The lease of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LeaseState {
    /// `None` if the lease is free.
    pub holder: Option<String>,
    /// How often the cluster's loop was asked to wake up. The count never resets.
    pub wakes: u64,
}

type LeasePollResult = Result<BTreeMap<ClusterName, LeaseState>, PortError>;

/// Receives the latest polled state of all leases. It is cheap to clone, and each clone receives every later state.
#[derive(Clone)]
pub(crate) struct LeaseWatch(watch::Receiver<Option<Arc<LeasePollResult>>>);

impl LeaseWatch {
    /// Spawns a task that polls the database until `stop` is cancelled.
    pub(crate) fn spawn_polling(database: PostgresFleet, stop: CancellationToken) -> Self {
        let (sender, receiver) = watch::channel(None);
        tokio::spawn(async move {
            let pause = database.leases().lease_duration() / 4;
            loop {
                sender.send_replace(Some(Arc::new(fetch_lease_states(&database).await)));
                tokio::select! {
                    () = stop.cancelled() => return,
                    () = sleep(add_jitter(pause)) => {}
                }
            }
        });
        Self(receiver)
    }

    /// Waits for the next poll result that this receiver has not read, and returns the cluster's lease state. If the
    /// cluster's lease was never taken, this is the default state.
    ///
    /// # Errors
    /// The database did not answer.
    pub(crate) async fn next_state(&mut self, cluster: &ClusterName) -> Result<LeaseState, PortError> {
        loop {
            if self.0.changed().await.is_err() {
                // The sender was dropped, so the process is shutting down.
                return std::future::pending().await;
            }
            let latest = self.0.borrow_and_update().clone();
            match latest.as_deref() {
                Some(Ok(all)) => return Ok(all.get(cluster).cloned().unwrap_or_default()),
                Some(Err(error)) => return Err(error.clone()),
                None => {}
            }
        }
    }
}

async fn fetch_lease_states(database: &PostgresFleet) -> LeasePollResult {
    let lease = database.leases().list_holders().await?;
    let names: Vec<ClusterName> = lease.iter().map(|lease| lease.cluster.clone()).collect();
    let wakes = database.wake_counts_by_cluster(&names).await?;
    let states = lease.into_iter().map(|lease| {
        let wakes = wakes.get(&lease.cluster).copied().unwrap_or_default();
        (lease.cluster, LeaseState { holder: lease.left.map(|_| lease.fence.holder), wakes })
    });
    Ok(states.collect())
}

/// Varies the pause randomly by up to 10 %, so that instances do not poll in lockstep.
fn add_jitter(pause: Duration) -> Duration {
    let random = u32::try_from(RandomState::new().hash_one(0) % 200).unwrap_or_default();
    pause * (900 + random) / 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jitter_varies_a_pause_by_up_to_ten_percent() {
        let pauses: std::collections::BTreeSet<_> = (0..50).map(|_| add_jitter(Duration::from_secs(10))).collect();
        assert!(pauses.iter().all(|pause| (9_000..=11_000).contains(&pause.as_millis())), "{pauses:?}");
        assert!(pauses.len() > 10);
    }

    #[tokio::test]
    async fn each_receiver_reads_an_answer_once_and_a_cluster_without_holder_is_free() {
        let (sender, receiver) = watch::channel(None);
        let mut one = LeaseWatch(receiver);
        let cluster = ClusterName::from("north");
        let mut other = one.clone();
        let taken = LeaseState { holder: Some("a".to_owned()), wakes: 3 };
        sender.send_replace(Some(Arc::new(Ok([(cluster.clone(), taken.clone())].into()))));
        assert_eq!(one.next_state(&cluster).await, Ok(taken));
        assert_eq!(other.next_state(&"south".into()).await, Ok(LeaseState::default()));
        let unchanged = tokio::time::timeout(Duration::from_millis(20), one.next_state(&cluster)).await;
        assert!(unchanged.is_err(), "nothing new was told");
        let unreachable = PortError::TooSlow("no answer".to_owned());
        sender.send_replace(Some(Arc::new(Err(unreachable.clone()))));
        assert_eq!(one.next_state(&cluster).await, Err(unreachable));
    }
}
