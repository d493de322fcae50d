//! What work on a node does to a guest.

use serde::{Deserialize, Serialize};

/// What the owner of a guest notices, ordered from mildest to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestHarm {
    #[default]
    Nothing,
    /// The guest restarts twice: when it leaves the node and when it returns.
    Restart,
    /// The guest is off for the duration of the work.
    Off,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DowntimeKind {
    Restart,
    /// A container with a hook script restarts. It will not start on a node that lacks the script.
    RestartWithHook,
    /// A container that is down while its disks are copied.
    Copy,
    Off,
}
