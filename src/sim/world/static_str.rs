//! Deserializes the `&'static str` fields of a simulated cluster.

use serde::{Deserialize, Deserializer};

/// A string from a fixed set, such as a task type or the kind of an effect.
pub type StaticStr = &'static str;

/// Deserializes a string and leaks it. That is acceptable because there are few of them and a cluster is read at most
/// once per start.
pub fn known<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StaticStr, D::Error> {
    String::deserialize(deserializer).map(|word| &*word.leak())
}
