//! Watches the pinned certificates of the members, also of those that no turn asks.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::future::join_all;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::NodeName;
use pitlane_net::tls::{Trust, pin_state};

use super::endpoint::Endpoint;

/// Certificates change every few weeks, and each reading costs a member one TLS handshake.
const READ_EVERY: Duration = Duration::from_secs(3600);

#[derive(Clone, Default)]
pub(super) struct PinWatch(Arc<Mutex<Watched>>);

#[derive(Default)]
struct Watched {
    members: BTreeMap<NodeName, PinnedMember>,
    states: BTreeMap<NodeName, PinState>,
    read_at: Option<Instant>,
}

#[derive(Clone)]
struct PinnedMember {
    url: String,
    at: Option<SocketAddr>,
    trust: Trust,
}

impl PinWatch {
    /// Members that are trusted in another way are ignored.
    pub fn add(&self, endpoint: &Endpoint, at: Option<SocketAddr>, trust: &Trust) {
        if matches!(trust, Trust::Pinned(_)) {
            let member = PinnedMember { url: endpoint.base.clone(), at, trust: trust.clone() };
            let mut watched = self.lock();
            watched.members.insert(endpoint.node.as_str().into(), member);
            watched.read_at = None;
        }
    }

    /// The last readings, without waiting. If they are old, new ones are made in the background.
    pub fn latest(&self) -> BTreeMap<NodeName, PinState> {
        let mut watched = self.lock();
        if !watched.members.is_empty() && watched.read_at.is_none_or(|at| at.elapsed() >= READ_EVERY) {
            watched.read_at = Some(Instant::now());
            let watch = self.clone();
            tokio::spawn(async move { watch.read().await });
        }
        watched.states.clone()
    }

    /// Reads all members now. One that does not answer keeps its last reading.
    pub async fn read(&self) -> BTreeMap<NodeName, PinState> {
        let members = self.lock().members.clone();
        let readings = members.into_iter().map(|(node, member)| async move {
            Some((node, pin_state(&member.url, member.at, &member.trust).await?))
        });
        let readings = join_all(readings).await;
        let mut watched = self.lock();
        watched.states.extend(readings.into_iter().flatten());
        watched.states.clone()
    }

    fn lock(&self) -> MutexGuard<'_, Watched> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
