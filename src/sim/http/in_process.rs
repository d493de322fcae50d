//! The simulated API without sockets, for tests on tokio's paused clock, which does not wait for a socket.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http_body_util::Full;
use hyper::{Request, Response};
use pitlane_model::ids::NodeName;
use tokio::sync::watch;

use super::api::{SharedSimCluster, SimApi};
use super::request::parse_form_request;
use super::response::{ErrorTextPlacement, LastOnConnection};
use super::tokens::SimApiToken;
use crate::SimCluster;

/// Answers at once. The caller advances the cluster's time.
pub struct InProcessApi(SimApi);

impl InProcessApi {
    pub fn new(world: Arc<Mutex<SimCluster>>, token: SimApiToken) -> Self {
        Self(SimApi {
            shared: Arc::new(SharedSimCluster::new(world, 0.0)),
            tokens: vec![token],
            error_text_placement: ErrorTextPlacement::default(),
            fingerprints: BTreeMap::new(),
            ticks: watch::channel(0).1,
        })
    }

    /// Runs Ceph's client on the member, and returns its exit code, stdout and stderr.
    pub fn run_ceph(world: &mut SimCluster, member: &NodeName, args: &[&str]) -> (i32, String, String) {
        let output = super::shell::run_command(world, member, "ceph", args);
        (output.exit_code, output.stdout, output.stderr)
    }

    pub fn answer_request(&self, member: &NodeName, request: Request<Bytes>) -> Response<Full<Bytes>> {
        let answer = match parse_form_request(request) {
            Ok(parsed) => self.0.handle_request(member, &parsed),
            Err(refusal) => refusal,
        };
        answer.into_http_response(self.0.error_text_placement, LastOnConnection::No)
    }
}
