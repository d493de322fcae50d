//! One call, allowed and well formed, at the member that executes it.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use serde_json::{Value, json};

use super::answer::Answer;
use super::params::Params;
use super::tokens::Token;
use crate::World;
use crate::world::Refusal;

pub(super) type CallResult = Result<Answer, Refusal>;

pub(super) struct Call<'a> {
    pub world: &'a mut World,
    pub token: &'a Token,
    /// The member that was called.
    pub via: &'a NodeName,
    /// Where it is executed.
    pub at: &'a NodeName,
    pub params: &'a Params,
    pub fingerprints: &'a BTreeMap<NodeName, String>,
}

impl Call<'_> {
    /// The guest that the path names. Call only after the parameters were checked.
    pub fn vmid(&self) -> GuestId {
        GuestId(self.params.number("vmid").and_then(|id| u32::try_from(id).ok()).unwrap_or_default())
    }

    /// May the token see the guest? Lists leave out the others without a word.
    pub fn sees_guest(&self, guest: GuestId) -> bool {
        self.token.may(&format!("/vms/{guest}"), &["VM.Audit"])
    }

    /// May the token see the node's use of its machine?
    pub fn sees_node(&self, node: &NodeName) -> bool {
        self.token.may(&format!("/nodes/{node}"), &["Sys.Audit"])
    }

    pub fn sees_storage(&self, storage: &str) -> bool {
        self.token.may(&format!("/storage/{storage}"), &["Datastore.Audit", "Datastore.AllocateSpace"])
    }
}

/// The top of the tree; only people read it.
pub(super) fn index() -> Answer {
    let parts = ["version", "cluster", "nodes", "storage", "access", "pools"];
    Answer::data(Value::from_iter(parts.map(|part| json!({ "subdir": part }))))
}
