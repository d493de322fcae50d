//! Coordination between instances that serve the same clusters: which one may decide, and wake-up signals.
//!
//! The lease protocol is described in `docs/development/decisions/leases.md`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::PortError;
use serde::{Deserialize, Serialize};

/// Tells whether this instance may decide for the cluster, and for how long. It is checked before each commit and
/// immediately before each action.
pub trait LeaseCheck: Send + Sync {
    /// The token that proves to the store that this instance holds the lease when it commits. With `None`, this
    /// instance may store alerts and requests but decides nothing.
    fn fencing_token(&self) -> Option<FencingToken>;

    /// How much longer the lease is certainly valid; zero if it has expired or was never granted.
    fn time_left(&self) -> Duration;
}

/// Identifies one grant of a cluster's lease. It names the instance that holds the lease, and counts how often the
/// lease was taken before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencingToken {
    /// Identifies one run of one process, and is never reused.
    pub holder: String,
    pub term: u64,
}

/// The lease check for a store that only one process can open, where the file lock acts as the lease.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileLock;

impl LeaseCheck for FileLock {
    fn fencing_token(&self) -> Option<FencingToken> {
        Some(FencingToken { holder: String::new(), term: 0 })
    }

    fn time_left(&self) -> Duration {
        Duration::MAX
    }
}

/// The lease check for an instance that accepts alerts and requests but decides nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoLease;

impl LeaseCheck for NoLease {
    fn fencing_token(&self) -> Option<FencingToken> {
        None
    }

    fn time_left(&self) -> Duration {
        Duration::ZERO
    }
}

/// The leases, one per cluster. Only the store's clock decides whether a lease has expired.
#[async_trait]
pub trait LeasePort: Send + Sync {
    /// Takes the cluster's lease if it is free. Returns `None` if another instance holds it.
    async fn try_acquire_lease(&self, cluster: &ClusterName) -> Result<Option<Arc<dyn Lease>>, PortError>;

    /// Lists which instance currently holds each cluster, for display.
    async fn list_holders(&self) -> Result<Vec<LeaseHolder>, PortError>;

    /// How long a lease lasts without renewal. The holder should renew it after a third of this time. Other instances
    /// should check whether it is free every quarter of this time.
    fn lease_duration(&self) -> Duration;
}

/// A lease that this process has acquired.
#[async_trait]
pub trait Lease: LeaseCheck {
    /// Renews the lease. A lost lease cannot be renewed and has to be acquired again.
    ///
    /// # Errors
    /// Fails if the database did not answer. The lease stays valid for its remaining time.
    async fn renew(&self) -> Result<RenewalResult, PortError>;

    /// Releases the lease, so that other instances can take it at once. It is invalid from the moment of the call.
    async fn release_lease(&self) -> Result<(), PortError>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RenewalResult {
    Held,
    Lost,
}

/// A lease as other instances see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseHolder {
    pub cluster: ClusterName,
    pub fence: FencingToken,
    /// The remaining time; `None` if the lease has expired or was released.
    pub left: Option<Duration>,
}

/// Wake-up signals for clusters, sent by the instance that received an alert or a request.
#[async_trait]
pub trait WakeSignals: Send + Sync {
    /// How often each of these clusters has been woken, omitting those that never were. This is cheap enough to poll
    /// every second.
    async fn wake_counts_by_cluster(&self, clusters: &[ClusterName]) -> Result<BTreeMap<ClusterName, u64>, PortError>;
}
