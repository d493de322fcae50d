//! The `recovery.tests` section of the configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::super::SizeText;
use crate::ids::{CalendarName, GuestId, NodeName};
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct RestoreTestRules {
    /// The scratch storage, to which the test copies are restored.
    pub storage: Option<String>,
    /// The scratch storage of single nodes, by node name. Without `storage`, tests run only on these nodes.
    pub storage_by_node: BTreeMap<NodeName, String>,
    /// The calendar in whose open hours tests run. Default: at any time.
    pub when: Option<CalendarName>,
    /// How often each guest is tested.
    #[schemars(extend("formatMinimum" = "1h", "formatMaximum" = "1y"))]
    pub every: Period,
    /// The most tests in 24 hours. One test runs at a time.
    #[schemars(range(min = 1, max = 1000))]
    pub per_day: u32,
    /// The most time that tests take in 24 hours.
    #[schemars(extend("formatMinimum" = "1m", "formatMaximum" = "1d"))]
    pub time_per_day: Period,
    /// The space that stays free on the scratch storage beside the copy's disks at their full size.
    #[schemars(with = "SizeText")]
    pub keep_free_space: u64,
    /// The memory that stays free on the node beside the copy and `packing.node_reserve`.
    #[schemars(with = "SizeText")]
    pub keep_free_memory: u64,
    /// The ids of guests that are tested only on request.
    #[schemars(with = "Vec<u32>")]
    #[serde(rename = "skip")]
    pub tested_only_on_request: BTreeSet<GuestId>,
    /// The lowest guest ID for test copies.
    #[schemars(range(min = 100, max = 999_999_999))]
    pub first_id: u32,
    /// The highest guest ID for test copies.
    #[schemars(range(min = 100, max = 999_999_999))]
    pub last_id: u32,
    /// A test is cancelled after this time, plus the time for its disks at `slowest_rate`, plus `agent_wait`.
    #[schemars(extend("formatMinimum" = "1m", "formatMaximum" = "1d"))]
    pub time_limit: Period,
    /// The bytes per second from which a test's time limit is computed.
    #[schemars(with = "SizeText")]
    pub slowest_rate: u64,
    /// How long a test waits for the copy's guest agent.
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "1h"))]
    pub agent_wait: Period,
}

impl RestoreTestRules {
    pub fn scratch_storage_of(&self, node: &NodeName) -> Option<&String> {
        self.storage_by_node.get(node).or(self.storage.as_ref())
    }

    /// The time after which the test of a guest with disks of this size is cancelled.
    pub fn time_limit_for(&self, bytes: u64) -> Duration {
        let copying = Duration::from_secs(bytes / self.slowest_rate.max(1));
        self.time_limit.0.saturating_add(copying).saturating_add(self.agent_wait.0)
    }
}

impl Default for RestoreTestRules {
    fn default() -> Self {
        Self {
            storage: None,
            storage_by_node: BTreeMap::new(),
            when: None,
            every: Period::hours(30 * 24),
            per_day: 10,
            time_per_day: Period::hours(4),
            keep_free_space: 20 << 30,
            keep_free_memory: 2 << 30,
            tested_only_on_request: BTreeSet::new(),
            // Proxmox can be set to refuse IDs of a million and more.
            first_id: 990_000,
            last_id: 999_999,
            time_limit: Period::mins(15),
            slowest_rate: 20 << 20,
            agent_wait: Period::mins(3),
        }
    }
}
