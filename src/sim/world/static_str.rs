//! Deserializes the `&'static str` fields of a simulated cluster.

use serde::{Deserialize, Deserializer};

/// A string from a fixed set, such as a task type or the kind of an effect.
pub type StaticStr = &'static str;

/// Deserializes a string and leaks it. The leak is small: there are few such strings, and a process reads a saved
/// cluster at most once.
pub fn deserialize_leaked_str<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StaticStr, D::Error> {
    String::deserialize(deserializer).map(|word| &*word.leak())
}
