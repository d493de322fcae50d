//! The section `monitor` of the configuration.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::reading::{MonitorSource, PartClass};
use crate::ids::NodeName;
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Monitor")]
pub struct MonitorRules {
    /// Watch disks, ZFS pools and Ceph's device warnings through the Proxmox API. Reading SMART data wakes sleeping
    /// disks.
    pub proxmox: bool,
    /// Watch fans, power supplies, temperatures, memory, storage controllers and the event log of each BMC in
    /// `bmc.nodes`.
    pub bmc: bool,
    /// Watch every node's BMC: through the root helper, or by its address if it is in `bmc.nodes`. The helper needs
    /// the package freeipmi-tools on its node.
    pub bmc_in_band: bool,
    /// Accept the alerts of other monitoring systems, such as Zabbix, at `POST /alerts/webhook`.
    pub webhook: bool,
    /// How often the disk list, the ZFS pools, Ceph's device warnings, and each BMC's summary and event log are read.
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "1h"))]
    pub poll_every: Period,
    /// How often the SMART data of each disk is read.
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "7d"))]
    pub smart_every: Period,
    /// How often a BMC is asked for memory, storage controllers and their disks. It is also asked whenever its overall
    /// health changes.
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "7d"))]
    pub details_every: Period,
    /// A BMC that has not answered for this long raises an alert of the class `bmc`.
    #[schemars(extend("formatMinimum" = "1s"))]
    pub bmc_silent_after: Period,
    /// When a disk's SMART counters raise an alert. A disk that reports itself as failing always does.
    pub disks: DiskThresholds,
    /// Parts for which the monitor raises no alert; the alerts of other senders still count. An entry applies to the parts that match all of its keys.
    pub ignore: Vec<IgnoredParts>,
    /// From `bmc.nodes`.
    #[schemars(skip)]
    pub bmc_endpoints: BTreeMap<NodeName, BmcEndpoint>,
}

/// A BMC's protocol and address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BmcEndpoint {
    Redfish(String),
    Ipmi(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct DiskThresholds {
    /// Alert from this many pending sectors; 0 for never.
    pub pending_sectors: u32,
    /// Alert from this many reallocated sectors, even if their number is constant; 0 for never.
    pub reallocated_sectors: u32,
    /// Alert when the reallocated sectors have grown by this many; 0 for never.
    pub new_reallocated_sectors: u32,
    /// Alert when the uncorrectable sectors or NVMe media errors have grown by this many; 0 for never.
    pub new_media_errors: u32,
    /// Growth is counted from the first reading of a disk, and starts again when a counter has been constant for this
    /// long.
    #[schemars(extend("formatMinimum" = "1m"))]
    pub stable_after: Period,
    /// Alert when an SSD has no more than this percentage of its life left; 0 for never.
    #[schemars(range(max = 99))]
    pub life_left_percent: u8,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct IgnoredParts {
    /// The node's name. Default: every node.
    pub node: Option<NodeName>,
    /// The kind of part; `system` or `bmc` is the BMC itself. Default: every kind.
    pub class: Option<PartClass>,
    /// The part's name, as in the label `component` of its alert; for a disk, its serial number. Default: every part.
    pub part: Option<String>,
}

impl MonitorRules {
    /// Whether pitlane reads hardware itself. The webhook needs no reads.
    pub fn is_enabled(&self) -> bool {
        self.proxmox || self.is_watching_bmcs()
    }

    /// Whether the monitor is on and has something to read.
    pub fn has_source(&self) -> bool {
        self.proxmox || self.bmc_in_band || (self.bmc && !self.bmc_endpoints.is_empty())
    }

    /// Whether the configuration switches this source on for the node.
    pub fn is_source_enabled(&self, node: &NodeName, source: MonitorSource) -> bool {
        if !source.is_from_bmc() {
            return self.proxmox;
        }
        self.bmc_in_band || (self.bmc && self.bmc_endpoints.contains_key(node))
    }

    pub fn is_watching_bmcs(&self) -> bool {
        self.bmc || self.bmc_in_band
    }

    /// Whether the node's BMC is read through the root helper. A configured address wins.
    pub fn is_read_in_band(&self, node: &NodeName) -> bool {
        self.bmc_in_band && !self.bmc_endpoints.contains_key(node)
    }

    pub fn is_part_ignored(&self, node: &NodeName, class: PartClass, part: &str) -> bool {
        self.ignore.iter().any(|entry| entry.applies_to_node(node) && entry.matches_part(class, part))
    }
}

impl IgnoredParts {
    pub fn applies_to_node(&self, node: &NodeName) -> bool {
        self.node.as_ref().is_none_or(|ignored| ignored == node)
    }

    pub fn matches_part(&self, class: PartClass, part: &str) -> bool {
        self.class.is_none_or(|ignored| ignored == class)
            && self.part.as_ref().is_none_or(|ignored| ignored.eq_ignore_ascii_case(part))
    }
}

impl Default for MonitorRules {
    fn default() -> Self {
        Self {
            proxmox: false,
            bmc: false,
            bmc_in_band: false,
            webhook: false,
            poll_every: Period::mins(1),
            // As often as smartd reads it.
            smart_every: Period::mins(30),
            details_every: Period::hours(1),
            // A BMC that restarts is back within this time.
            bmc_silent_after: Period::mins(5),
            disks: DiskThresholds::default(),
            ignore: Vec::new(),
            bmc_endpoints: BTreeMap::new(),
        }
    }
}

impl Default for DiskThresholds {
    fn default() -> Self {
        Self {
            // A pending sector is data that cannot be read at present.
            pending_sectors: 1,
            // Disks run for years with a few dozen remapped sectors; growth is what predicts a failure.
            reallocated_sectors: 500,
            new_reallocated_sectors: 10,
            new_media_errors: 1,
            stable_after: Period::hours(7 * 24),
            life_left_percent: 10,
        }
    }
}
