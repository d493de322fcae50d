//! The file format `pitlane-plan-instance/1`.

use std::collections::BTreeMap;

use pitlane_planner::instance::{PlanKind, PlannerAffinityKind, PlannerMoveMethod, PlannerNPlusOne};
use schemars::JsonSchema;
use serde::Deserialize;

/// The only format that is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
enum InstanceFormat {
    #[serde(rename = "pitlane-plan-instance/1")]
    One,
}

/// A cluster, and which nodes are to be emptied or filled again.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane plan instance")]
pub(crate) struct InstanceFile {
    #[expect(dead_code, reason = "another format is refused when it is read")]
    format: InstanceFormat,
    pub id: String,
    #[serde(default)]
    #[expect(dead_code, reason = "for people")]
    description: String,
    pub kind: PlanKind,
    pub params: ParamsFile,
    pub storages: BTreeMap<String, StorageFile>,
    #[schemars(length(min = 1))]
    pub nodes: Vec<NodeFile>,
    /// Nodes to empty.
    #[serde(default)]
    pub drain: Vec<String>,
    /// Repaired nodes whose guests come home.
    #[serde(default)]
    pub returning: Vec<String>,
    pub guests: Vec<GuestFile>,
    #[serde(default)]
    pub rules: Vec<RuleFile>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ParamsFile {
    /// vCPUs allowed per core.
    #[schemars(extend("exclusiveMinimum" = 0))]
    pub cpu_overcommit: f64,
    pub n_plus_one: PlannerNPlusOne,
    #[schemars(range(min = 1, max = 1000))]
    pub slots_out: u32,
    #[schemars(range(min = 1, max = 1000))]
    pub slots_in: u32,
    #[schemars(range(min = 1, max = 100_000))]
    pub max_parallel: Option<u32>,
    /// Mbit/s.
    #[schemars(extend("exclusiveMinimum" = 0))]
    pub stream_mbps: f64,
    #[schemars(range(min = 0))]
    pub setup_s: f64,
    #[schemars(range(min = 0))]
    pub restart_s: f64,
    #[schemars(range(min = 0))]
    pub cold_s: f64,
    #[schemars(range(min = 0))]
    pub offline_s: f64,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StorageFile {
    pub shared: bool,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeFile {
    pub id: String,
    /// Cores.
    #[schemars(range(min = 0))]
    pub cpu: f64,
    #[schemars(range(min = 0))]
    pub mem_mib: f64,
    #[schemars(range(min = 0))]
    pub mem_reserved_mib: f64,
    /// Of the migration network.
    #[schemars(extend("exclusiveMinimum" = 0))]
    pub nic_mbps: f64,
    pub state: NodeStateFile,
    /// Free MiB; null where it is shared.
    pub storages: BTreeMap<String, Option<f64>>,
    /// Slots in all.
    #[serde(default)]
    pub devices: BTreeMap<String, u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NodeStateFile {
    Online,
    Drain,
    Maintenance,
    Offline,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GuestFile {
    pub id: String,
    #[serde(rename = "type")]
    #[expect(dead_code, reason = "`migrate` says what follows from it")]
    kind: GuestKindFile,
    pub node: String,
    pub running: bool,
    #[schemars(range(min = 0, max = 100_000))]
    pub cpu: u32,
    #[schemars(range(min = 0))]
    pub mem_mib: f64,
    #[schemars(range(min = 0))]
    pub mem_used_mib: f64,
    #[serde(default)]
    #[schemars(range(min = 0))]
    #[expect(dead_code, reason = "what is used of processors counts for nothing in a plan")]
    cpu_used: f64,
    #[serde(default)]
    #[schemars(range(min = 0))]
    pub dirty_mbps: f64,
    pub migrate: PlannerMoveMethod,
    #[serde(default)]
    pub may_stop: bool,
    #[serde(default)]
    pub ha: bool,
    /// Storage and MiB.
    #[serde(default)]
    #[schemars(with = "Vec<Vec<String>>")]
    pub disks: Vec<(String, f64)>,
    #[serde(default)]
    pub devices: BTreeMap<String, u32>,
    /// Nothing else will do.
    pub allowed: Option<Vec<String>>,
    /// Better there.
    pub prefer: Option<Vec<String>>,
    pub home: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum GuestKindFile {
    Qemu,
    Lxc,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RuleFile {
    pub id: String,
    #[serde(rename = "type")]
    pub kind: PlannerAffinityKind,
    pub guests: Vec<String>,
    pub strict: bool,
}
