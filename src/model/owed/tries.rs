//! What goes wrong with guests on their way, kept beside the debt: a new process knows as much as the one before.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::time::Time;

/// Moves of a guest that were begun in one phase and did not arrive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tries {
    /// When the phase began in which they are counted. In another one they count for nothing.
    pub phase: Time,
    pub failed: u32,
    /// When the last one ended, and why.
    pub last: Time,
    pub why: String,
    /// One of them cleared what a broken move had left behind; it is not counted.
    #[serde(default)]
    pub cleared: bool,
    /// It is not tried again unless a person says so.
    #[serde(default)]
    pub given_up: bool,
}

/// A guest that ran before and does not run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ill {
    pub since: Time,
    pub node: NodeName,
    pub how: Illness,
    /// People have a notice about it.
    #[serde(default)]
    pub told: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Illness {
    /// Its migration broke off at the last moment: QEMU is there and does nothing.
    Frozen,
    Down,
    /// It does not run; that is its owner's will or its own doing, as far as is known.
    Off,
}
