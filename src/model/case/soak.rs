//! What a soak remembers between turns, to notice what has happened while nobody looked.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::OsdId;
use crate::json::pairs;
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SoakProgress {
    /// When the health checks last passed, to within a minute.
    pub passed_at: Option<Time>,
    /// The node's last known uptime at that time.
    pub uptime_secs: Option<u64>,
    /// The `up_from` of each OSD of the node, as first seen in this soak.
    #[serde(with = "pairs")]
    pub osd_epochs: BTreeMap<OsdId, u64>,
    /// How often the soak of this repair or update has begun again for an OSD.
    pub osd_restarts: u32,
}

impl SoakProgress {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
