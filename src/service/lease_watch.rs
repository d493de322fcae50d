//! Which instance leads each cluster, and how often it was woken: one query for all clusters, every quarter of a lease.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::store::PostgresFleet;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::Trouble;
use pitlane_ports::{Leases as _, Wakes as _};
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// The lease of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaseState {
    /// `None`: the lease is free.
    pub holder: Option<String>,
    /// How often it was woken, ever.
    pub wakes: u64,
}

type Answer = Result<BTreeMap<ClusterName, LeaseState>, Trouble>;

/// The latest state of all leases. Cheap to clone; each clone receives every later state.
#[derive(Clone)]
pub struct LeaseWatch(watch::Receiver<Option<Arc<Answer>>>);

impl LeaseWatch {
    /// Queries the database until stopped.
    pub fn polling(database: PostgresFleet, stop: CancellationToken) -> Self {
        let (sender, receiver) = watch::channel(None);
        tokio::spawn(async move {
            let pause = database.leases().lasts() / 4;
            loop {
                sender.send_replace(Some(Arc::new(ask(&database).await)));
                tokio::select! {
                    () = stop.cancelled() => return,
                    () = sleep(jittered(pause)) => {}
                }
            }
        });
        Self(receiver)
    }

    /// Waits for a state that this clone has not read yet. A cluster that was never led has the default state.
    ///
    /// # Errors
    /// The database did not answer.
    pub async fn next(&mut self, cluster: &ClusterName) -> Result<LeaseState, Trouble> {
        loop {
            if self.0.changed().await.is_err() {
                // The sender is gone: the process is ending.
                return std::future::pending().await;
            }
            let latest = self.0.borrow_and_update().clone();
            match latest.as_deref() {
                Some(Ok(all)) => return Ok(all.get(cluster).cloned().unwrap_or_default()),
                Some(Err(trouble)) => return Err(trouble.clone()),
                None => {}
            }
        }
    }
}

async fn ask(database: &PostgresFleet) -> Answer {
    let lease = database.leases().holders().await?;
    let names: Vec<ClusterName> = lease.iter().map(|lease| lease.cluster.clone()).collect();
    let wakes = database.wakes(&names).await?;
    let states = lease.into_iter().map(|lease| {
        let wakes = wakes.get(&lease.cluster).copied().unwrap_or_default();
        (lease.cluster, LeaseState { holder: lease.left.map(|_| lease.fence.holder), wakes })
    });
    Ok(states.collect())
}

/// A tenth earlier or later, so that instances do not ask together.
fn jittered(pause: Duration) -> Duration {
    let chance = u32::try_from(RandomState::new().hash_one(0) % 200).unwrap_or_default();
    pause * (900 + chance) / 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_is_a_tenth_longer_or_shorter_and_no_two_need_be_alike() {
        let pauses: std::collections::BTreeSet<_> =
            (0..50).map(|_| jittered(Duration::from_secs(10))).collect();
        assert!(pauses.iter().all(|pause| (9_000..=11_000).contains(&pause.as_millis())), "{pauses:?}");
        assert!(pauses.len() > 10);
    }

    #[tokio::test]
    async fn each_receiver_reads_an_answer_once_and_a_cluster_without_holder_is_free() {
        let (sender, receiver) = watch::channel(None);
        let (mut one, cluster) = (LeaseWatch(receiver), ClusterName::from("north"));
        let mut other = one.clone();
        let taken = LeaseState { holder: Some("a".to_owned()), wakes: 3 };
        sender.send_replace(Some(Arc::new(Ok([(cluster.clone(), taken.clone())].into()))));
        assert_eq!(one.next(&cluster).await, Ok(taken));
        assert_eq!(other.next(&"south".into()).await, Ok(LeaseState::default()));
        let unchanged = tokio::time::timeout(Duration::from_millis(20), one.next(&cluster)).await;
        assert!(unchanged.is_err(), "nothing new was told");
        let unreachable = Trouble::TooSlow("no answer".to_owned());
        sender.send_replace(Some(Arc::new(Err(unreachable.clone()))));
        assert_eq!(one.next(&cluster).await, Err(unreachable));
    }
}
