//! What several instances need that look after the same clusters: who may decide, and who was woken.
//!
//! The protocol of leases is in `docs/decisions/leases.md`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::Trouble;
use serde::{Deserialize, Serialize};

/// May this instance decide for the cluster, and for how long? Checked before each commit and immediately before each effect.
pub trait LeaseCheck: Send + Sync {
    /// What a commit is fenced with. `None`: this instance may store alerts and requests, and decides nothing.
    fn fence(&self) -> Option<Fence>;

    /// For how long it is certainly good, from this instant. Zero: it is over, or was never given.
    fn left(&self) -> Duration;
}

/// The instance that holds a cluster, and how often the cluster had been taken before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fence {
    /// One life of one process; never used again.
    pub holder: String,
    pub term: u64,
}

/// Of a store that only one process can open: the file's lock is the lease.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileLock;

impl LeaseCheck for FileLock {
    fn fence(&self) -> Option<Fence> {
        Some(Fence { holder: String::new(), term: 0 })
    }

    fn left(&self) -> Duration {
        Duration::MAX
    }
}

/// Of an instance that takes alerts and requests in and decides nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoLease;

impl LeaseCheck for NoLease {
    fn fence(&self) -> Option<Fence> {
        None
    }

    fn left(&self) -> Duration {
        Duration::ZERO
    }
}

/// Leases: one for each cluster. Only the store's clock judges whether one has run out.
#[async_trait]
pub trait Leases: Send + Sync {
    /// Takes the cluster if its lease is free. `None`: another instance has it.
    async fn take(&self, cluster: &ClusterName) -> Result<Option<Arc<dyn Lease>>, Trouble>;

    /// Which instance holds which cluster at this moment, for showing.
    async fn holders(&self) -> Result<Vec<LeaseHolder>, Trouble>;

    /// How long a lease lasts without being renewed. Renew every third of it; ask for a free one every fourth.
    fn lasts(&self) -> Duration;
}

/// A lease that this process took.
#[async_trait]
pub trait Lease: LeaseCheck {
    /// Once lost it is lost for ever: take the cluster anew.
    ///
    /// # Errors
    /// The database did not answer. The lease is good for the time that is left of it.
    async fn renew(&self) -> Result<Renewed, Trouble>;

    /// Other instances may take the cluster at once. This process's lease is over from the moment of the call.
    async fn give_up(&self) -> Result<(), Trouble>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Renewed {
    Still,
    Lost,
}

/// A lease as others see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseHolder {
    pub cluster: ClusterName,
    pub fence: Fence,
    /// `None`: it has run out, or was given up.
    pub left: Option<Duration>,
}

/// Wakes of clusters, by the instance that received an alert or a request.
#[async_trait]
pub trait Wakes: Send + Sync {
    /// How often each of these clusters has been woken; the answer lacks those that never were. Cheap: ask every second.
    async fn wakes(&self, of: &[ClusterName]) -> Result<BTreeMap<ClusterName, u64>, Trouble>;
}
