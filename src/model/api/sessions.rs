//! The sessions of people who are signed in to the pages, as the API lists and revokes them.

use serde::{Deserialize, Serialize};

use crate::ids::Person;
use crate::roles::Role;
use crate::time::Time;

/// A running session. Nothing in it lets anybody use the session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionSummary {
    pub id: String,
    /// The name that the journal records.
    pub person: Person,
    /// The token's name, or the account with its provider: `proxmox:alice@pve`.
    pub login: String,
    pub role: Role,
    /// The network address from which the person signed in.
    pub address: String,
    pub started_at: Time,
    pub expires_at: Time,
}

/// Which sessions to revoke.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SessionSelector {
    Id(String),
    /// All sessions of a person, given by name or by one of their logins.
    Person(String),
}

crate::impl_to_json!(SessionSelector, SessionSummary);
