//! Monitors the members' pinned certificates, including those of members that no turn contacts.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use futures::future::join_all;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_net::tls::{TlsTrust, fetch_pin_state};

use super::endpoint::PveEndpoint;

/// How often the pinned certificates are checked. They change every few weeks at most, and each check costs a member
/// one TLS handshake.
const CHECK_INTERVAL: Duration = Duration::from_secs(3600);

#[derive(Clone, Default)]
pub(super) struct PinMonitor(Arc<Mutex<PinMonitorState>>);

#[derive(Default)]
struct PinMonitorState {
    members: BTreeMap<NodeName, PinnedMember>,
    states: BTreeMap<NodeName, PinState>,
    read_at: Option<Instant>,
}

#[derive(Clone)]
struct PinnedMember {
    url: String,
    at: Option<SocketAddr>,
    trust: TlsTrust,
}

impl PinMonitor {
    /// Starts monitoring a member's certificate. A member whose certificate is not pinned is ignored.
    pub(crate) fn add_member(&self, endpoint: &PveEndpoint, address: Option<SocketAddr>, trust: &TlsTrust) {
        if matches!(trust, TlsTrust::Pinned(_)) {
            let member = PinnedMember { url: endpoint.base.clone(), at: address, trust: trust.clone() };
            let mut watched = self.lock_state();
            watched.members.insert(endpoint.node.as_str().into(), member);
            watched.read_at = None;
        }
    }

    /// Returns the last results without waiting. If they are old, a new check starts in the background.
    pub(crate) fn latest_states(&self) -> BTreeMap<NodeName, PinState> {
        let mut watched = self.lock_state();
        if !watched.members.is_empty() && watched.read_at.is_none_or(|at| at.elapsed() >= CHECK_INTERVAL) {
            watched.read_at = Some(Instant::now());
            let watch = self.clone();
            tokio::spawn(async move { watch.refresh_all_pin_states().await });
        }
        watched.states.clone()
    }

    /// Checks all members immediately. One that does not answer keeps its last result.
    pub(crate) async fn refresh_all_pin_states(&self) -> BTreeMap<NodeName, PinState> {
        let members = self.lock_state().members.clone();
        let readings = members.into_iter().map(|(node, member)| async move {
            Some((node, fetch_pin_state(&member.url, member.at, &member.trust).await?))
        });
        let readings = join_all(readings).await;
        let mut watched = self.lock_state();
        watched.states.extend(readings.into_iter().flatten());
        watched.states.clone()
    }

    fn lock_state(&self) -> MutexGuard<'_, PinMonitorState> {
        self.0.lock_ignoring_poison()
    }
}
