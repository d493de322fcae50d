//! The route handlers, which render the simulated cluster as Proxmox's JSON. Field names and types follow responses
//! recorded from a real cluster. Where none was recorded, they follow Proxmox's API schema.
//!
//! Most handlers only read. The others pass their change to the simulation, which may refuse it.

mod accounts;
mod actions;
mod backup;
mod ceph;
mod cluster;
mod disk_health;
mod guest;
mod ha;
mod machine;
mod network;
mod node;
mod served_storage;
mod storage;
mod task;

pub use accounts::{SimAccount, SimSecondFactor};
pub(super) use ha::render_manager_status;
use serde_json::Value;

/// Builds a JSON object without the absent values, because Proxmox omits unknown fields instead of writing `null`.
pub(super) fn json_object<const N: usize>(fields: [(&str, Option<Value>); N]) -> Value {
    fields.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
}

/// Returns a digest of 40 hex digits, like Proxmox's SHA-1 of a configuration file. It is a truncated SHA-256.
pub(super) fn config_digest(config_text: &str) -> String {
    use sha2::{Digest, Sha256};
    hex::encode(&Sha256::digest(config_text)[..20])
}
