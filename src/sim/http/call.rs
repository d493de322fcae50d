//! An authorized and validated API call, as the executing member sees it.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use serde_json::{Value, json};

use super::handlers::SimAccount;
use super::params::CallParams;
use super::response::SimResponse;
use super::tokens::SimApiToken;
use crate::SimCluster;
use crate::world::SimRefusal;

pub(super) type CallResult = Result<SimResponse, SimRefusal>;

pub(super) struct SimApiCall<'a> {
    pub world: &'a mut SimCluster,
    pub token: &'a SimApiToken,
    /// The member that received the request.
    pub via: &'a NodeName,
    /// The member that executes the call.
    pub executing_node: &'a NodeName,
    pub accounts: &'a BTreeMap<String, SimAccount>,
    pub params: &'a CallParams,
    pub fingerprints: &'a BTreeMap<NodeName, String>,
}

impl SimApiCall<'_> {
    /// Returns the guest id in the path. Call this only after the parameters were validated.
    pub(super) fn guest_id(&self) -> GuestId {
        GuestId(self.params.get_number("vmid").and_then(|id| u32::try_from(id).ok()).unwrap_or_default())
    }

    /// Returns whether the token may see the guest. Lists silently omit other guests.
    pub(crate) fn may_see_guest(&self, guest: GuestId) -> bool {
        self.token.has_privilege(&format!("/vms/{guest}"), &["VM.Audit"])
    }

    /// Returns whether the token may see the node's resource usage.
    pub(crate) fn may_see_node(&self, node: &NodeName) -> bool {
        self.token.has_privilege(&format!("/nodes/{node}"), &["Sys.Audit"])
    }

    pub(crate) fn may_see_storage(&self, storage: &str) -> bool {
        self.token.has_privilege(&format!("/storage/{storage}"), &["Datastore.Audit", "Datastore.AllocateSpace"])
    }
}

/// Returns the response for the root path of the API, which lists its sections. pitlane does not use it.
pub(super) fn api_index_response() -> SimResponse {
    let parts = ["version", "cluster", "nodes", "storage", "access", "pools"];
    SimResponse::from_data(Value::from_iter(parts.map(|part| json!({ "subdir": part }))))
}
