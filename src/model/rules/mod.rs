//! The operator's configuration: policies, budgets and limits. It is everything that `decide` needs apart from
//! observations and stored state.

mod alert_sources;
pub mod customers;
mod own_location;
mod policy;
pub mod recovery;
pub mod rounds;
pub mod shared_budget;
mod site_features;
mod work_orders;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

pub use alert_sources::{AlarmsSetup, AlertSources};
use customers::CustomerRules;
pub use own_location::{DeclaredLocation, OwnLocation};
pub use policy::{
    ConfirmRule, ContainerPolicy, CorrelationRule, CorrelationScope, FaultResponse, ImmovablePolicy, MANUAL_POLICY,
    OnOverrun, Policy, ProofCheck, ProofRule, RecurrenceRule, ResponseRule, SensorQuery, WorkOrderText,
    is_datasource_error, is_serial_number_step,
};
use recovery::RecoveryRules;
use rounds::RoundRules;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use shared_budget::SharedBudgetRules;
pub use site_features::SiteFeatures;
pub use work_orders::WorkOrderRules;

use super::alert::silence::SilenceRules;
use super::alert::site::AlertSite;
use super::ids::{NodeName, PolicyName};
use super::monitor::rules::MonitorRules;
use super::notice::NotifyRules;
use super::observed::GuestKind;
use super::people::People;
use super::time::Period;

/// The rules of one cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rules {
    /// The cluster's mode, which caps the mode of every policy.
    pub mode: AutomationMode,
    /// The policies in file order. An alert belongs to the first one that matches it.
    pub policies: Vec<Policy>,
    pub mapping: NodeMapping,
    pub ceph: CephSetup,
    /// Ceph is reached through the root helper, so the helper's limit on noout applies.
    #[serde(default)]
    pub ceph_through_helper: bool,
    #[serde(rename = "hand")]
    pub helper: HelperSetup,
    /// HA maintenance is switched through Proxmox's API where that is possible.
    #[serde(default)]
    pub maintenance_api: bool,
    #[serde(default)]
    pub alarms: AlarmsSetup,
    #[serde(default)]
    pub alert_sources: AlertSources,
    pub budgets: Budgets,
    pub limits: LoopLimits,
    pub packing: PackingRules,
    #[serde(default)]
    pub notify: NotifyRules,
    /// Where pitlane itself runs.
    #[serde(default)]
    pub own: OwnLocation,
    /// What may be silenced in Alertmanager while a node is out; `None` disables silences.
    #[serde(default)]
    pub silences: Option<SilenceRules>,
    /// The budgets shared with other clusters; `None` if this cluster has no part in any.
    #[serde(default)]
    pub shared: Option<SharedBudgetRules>,
    /// Work is announced on the status page.
    #[serde(default)]
    pub public: bool,
    #[serde(default)]
    pub customers: Option<CustomerRules>,
    /// Read it through [`Self::site_features`].
    #[serde(default)]
    pub has_technicians: bool,
    #[serde(default)]
    pub work_orders: WorkOrderRules,
    /// A message for each entry of the configuration that is left out because of a mistake.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_entries: Vec<String>,
    #[serde(default)]
    pub rounds: RoundRules,
    #[serde(default)]
    pub recovery: RecoveryRules,
    /// Which logins belong to one person.
    #[serde(default, skip_serializing_if = "People::is_empty")]
    pub people: People,
    #[serde(default)]
    pub monitor: MonitorRules,
}

impl Rules {
    /// Whether the operator wants the API token to list backups, although the same privileges can delete them.
    pub fn are_backup_privileges_accepted(&self) -> bool {
        self.recovery.accept_backup_privileges || self.limits.recovery.required == BackupRequired::Yes
    }

    pub fn find_policy(&self, name: &PolicyName) -> Option<&Policy> {
        self.policies.iter().find(|p| &p.name == name)
    }

    /// The policy for a fault of `class` within a case. The case's own policy applies if its class matches. Otherwise
    /// the first policy of that class applies. If no policy has that class, the case's own policy is the fallback.
    pub fn policy_for_fault(&self, case_policy: &PolicyName, class: &str) -> Option<&Policy> {
        let own = self.find_policy(case_policy);
        own.filter(|policy| policy.class == class)
            .or_else(|| self.policies.iter().find(|policy| policy.class == class))
            .or(own)
    }

    /// The policy's mode, capped by the cluster's mode.
    pub fn effective_mode(&self, policy: &Policy) -> AutomationMode {
        policy.respond.mode.min(self.mode)
    }
}

/// How much pitlane may do on its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Mode")]
pub enum AutomationMode {
    /// Only record what pitlane would do; change nothing and send nothing.
    #[default]
    Observe,
    /// A person approves each plan.
    Approve,
    /// Proceed without approval when the verdict allows it.
    Act,
}

impl fmt::Display for AutomationMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Observe => "observe",
            Self::Approve => "approve",
            Self::Act => "act",
        })
    }
}

/// How alerts are mapped to nodes; see the resolver in `decide`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeMapping {
    /// The labels that may contain a member's name, in order of priority.
    pub node_labels: Vec<String>,
    /// Maps a BMC address or chassis serial number to a node.
    pub map: BTreeMap<String, NodeName>,
    /// The node of each host name and address in `bmc.nodes`, in lower case. It applies only to alerts of the plain
    /// webhook, whose senders monitor a BMC as a host of its own.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub bmc_hosts: BTreeMap<String, NodeName>,
    /// How alerts identify this site if one Alertmanager serves several.
    #[serde(default)]
    pub site: AlertSite,
}

impl Default for NodeMapping {
    fn default() -> Self {
        let labels = ["node", "nodename", "hostname", "pve_node"];
        Self {
            node_labels: labels.map(str::to_owned).to_vec(),
            map: BTreeMap::new(),
            bmc_hosts: BTreeMap::new(),
            site: AlertSite::default(),
        }
    }
}

/// The Ceph setup that the operator declares. pitlane checks it against the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CephSetup {
    None,
    /// Ceph runs on other servers; the nodes have no OSDs.
    External,
    #[default]
    Hyperconverged,
}

/// Whether the root helper is installed on the members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HelperSetup {
    #[default]
    Absent,
    Installed,
}

/// Safety limits on how much of the cluster may be out of service, for whatever reason. They block new drains, never a
/// return to service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct Budgets {
    /// How many nodes may be out of service at once, for any reason.
    #[schemars(range(min = 1))]
    pub nodes_out_max: u32,
    /// How many drains alerts may start within 24 hours.
    pub drains_per_day_max: u32,
    /// How many nodes may have alerts that drain or page at once. More point to a shared cause (power, cooling, a bad alert rule), and
    /// block drains.
    #[schemars(range(min = 1))]
    pub nodes_alarming_max: u32,
    /// The failure domain (rack, power feed) of each node, by node name. At most one node per domain may be out of
    /// service.
    pub domains: BTreeMap<NodeName, String>,
    /// Nodes that are meant to be off, and do not count as out of service. Their votes and OSDs still count as missing.
    pub spare_nodes: BTreeSet<NodeName>,
    /// How often alerts may drain the same node before a person has to decide.
    pub attempts_per_node: Option<AttemptLimit>,
}

/// A number of drains within a period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Attempts")]
pub struct AttemptLimit {
    /// The number of drains.
    #[schemars(range(min = 1))]
    pub max: u32,
    /// The period in which they are counted; at most 400d.
    #[schemars(extend("formatMaximum" = "400d"))]
    pub within: Period,
}

impl AttemptLimit {
    /// By default a node is drained at most three times in 30 days. If three repairs did not fix the machine, a fourth
    /// will not either.
    pub(crate) fn default_limit() -> Option<Self> {
        Some(Self { max: 3, within: Period::hours(30 * 24) })
    }
}

impl Default for Budgets {
    fn default() -> Self {
        Self {
            nodes_out_max: 1,
            drains_per_day_max: 2,
            nodes_alarming_max: 3,
            domains: BTreeMap::new(),
            spare_nodes: BTreeSet::new(),
            attempts_per_node: AttemptLimit::default_limit(),
        }
    }
}

/// Time limits, poll intervals and backup requirements.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Limits")]
pub struct LoopLimits {
    /// The maximum age of a reading that pitlane acts on.
    #[schemars(extend(
        "formatMinimum" = "1s",
        "formatMaximum" = "2m",
        "formatReason" = "older facts are not acted on, and within two minutes HA may have started the guests elsewhere"
    ))]
    pub fresh_for: Period,
    /// The minimum time between two polls that confirm an empty node, if Proxmox's tasks leave doubt.
    #[schemars(extend("formatMinimum" = "12s"))]
    pub empty_apart: Period,
    /// How long all placement groups must be clean before noout is cleared.
    pub clean_for: Period,
    /// A migration is cancelled after this time, or after twice its expected time if that is longer.
    #[schemars(extend("formatMinimum" = "1m", "formatReason" = "a migration that takes longer is cancelled"))]
    pub migration_max: Period,
    /// How long an HA guest may stay on a draining node without moving before it is reported as stuck.
    #[schemars(extend("formatMinimum" = "10s", "formatReason" = "HA checks its guests every ten seconds"))]
    pub ha_stuck_after: Period,
    /// How long HA has to move its guests back after maintenance mode ends, before pitlane requests the migrations.
    pub ha_return_within: Period,
    /// How long a planned step stays valid. One that has not started by then is dropped.
    #[schemars(extend("formatMinimum" = "1s"))]
    pub step_for: Period,
    /// How often a guest's migration is attempted before a person is asked.
    #[schemars(range(min = 1))]
    pub migration_tries_max: u32,
    /// How long a health check that can pass by itself may fail after the work, before the work order is reopened.
    pub proof_patience: Period,
    /// The poll interval while a case is open.
    #[schemars(extend("formatMinimum" = "1s"))]
    pub turn_busy: Period,
    /// The poll interval while no case is open.
    #[schemars(extend("formatMinimum" = "1s"))]
    pub turn_quiet: Period,
    /// Ceph health codes that do not block a drain, in addition to the built-in ones; see docs/reference/ceph-health-codes.md.
    #[schemars(with = "Vec<String>")]
    pub ceph_benign: BTreeSet<String>,
    /// In the configuration these stand among the others.
    #[schemars(flatten)]
    pub recovery: RecoveryLimits,
}

/// What a guest needs to count as recoverable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RecoveryLimits {
    /// A guest whose last good backup is older than this gets a warning.
    /// The default applies only where no schedule is known; any other value replaces the schedule.
    pub backup_max_age: Period,
    /// A guest whose replication is further behind than this gets a warning.
    /// The default applies only where no schedule is known; any other value replaces the schedule.
    pub replication_max_lag: Period,
    /// Bytes restored per second, used where neither a restore test nor `recovery.rates` gives a rate.
    #[schemars(with = "Option<SizeText>")]
    pub restore_rate: Option<u64>,
    /// `true`: a node is drained only if each of its guests has a good backup that would survive the node. `false`: a
    /// missing backup is only a warning.
    #[schemars(rename = "require_backup", with = "bool", default = "bool::default")]
    pub required: BackupRequired,
}

/// Whether a missing backup blocks a drain or only causes a warning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BackupRequired {
    #[default]
    No,
    Yes,
}

impl Default for RecoveryLimits {
    fn default() -> Self {
        // Allow for one nightly backup, plus half a day in case it fails.
        let backup_max_age = Period::hours(36);
        // Proxmox replicates every 15 minutes by default and retries a failed job after half an hour.
        let replication_max_lag = Period::hours(1);
        Self { backup_max_age, replication_max_lag, restore_rate: None, required: BackupRequired::No }
    }
}

impl Default for LoopLimits {
    fn default() -> Self {
        Self {
            fresh_for: Period::secs(15),
            empty_apart: Period::secs(12),
            clean_for: Period::secs(10),
            migration_max: Period::hours(1),
            ha_stuck_after: Period::secs(90),
            ha_return_within: Period::mins(3),
            step_for: Period::secs(60),
            migration_tries_max: 3,
            proof_patience: Period::mins(30),
            turn_busy: Period::secs(10),
            turn_quiet: Period::secs(60),
            ceph_benign: BTreeSet::new(),
            recovery: RecoveryLimits::default(),
        }
    }
}

/// How full the other nodes may become during a drain, and how many guests migrate at once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Packing")]
pub struct PackingRules {
    /// vCPUs allowed per thread of a node. Default: no limit, as in Proxmox.
    #[schemars(range(min = 0.1, max = 100))]
    pub cpu_overcommit: Option<f64>,
    /// The allowed ratio of the guests' configured memory to a node's memory. The memory that is really in use must
    /// always fit.
    #[schemars(range(min = 1, max = 20))]
    pub memory_overcommit: f64,
    /// Memory per node that is reported as used but is freed when guests need it, such as part of the ZFS cache.
    #[schemars(with = "SizeText")]
    pub reclaimable_memory: u64,
    /// Memory that each node keeps for itself.
    #[schemars(with = "SizeText")]
    pub node_reserve: u64,
    /// Memory that each VM uses beyond its configured size: the fixed part.
    #[schemars(with = "SizeText")]
    pub guest_overhead: u64,
    /// Memory that each VM uses beyond its configured size: the part in percent of that size.
    #[schemars(range(max = 100))]
    pub guest_overhead_percent: u8,
    /// The memory that each node reserves as huge pages, by node name. Only VMs with `hugepages` can use it, and a drain
    /// sends them only to these nodes.
    #[schemars(with = "BTreeMap<NodeName, SizeText>")]
    pub hugepages: BTreeMap<NodeName, u64>,
    /// Guest settings, paths and network interfaces that work on every node, as a warning or refusal names them: `args`,
    /// `vga=virtio-gl`, `/dev/dri`. A directory covers the paths below it.
    pub every_node_offers: BTreeSet<String>,
    /// Parallel migrations from one node.
    #[schemars(range(min = 1))]
    pub slots_out: u32,
    /// Parallel migrations to one node. Default: 2, and as many as `slots_out` to a node that gets its guests back.
    #[schemars(range(min = 1))]
    pub slots_in: Option<u32>,
    /// Whether the cluster must survive the loss of one more node after the drain. `required` blocks the drain,
    /// `preferred` warns, `off` skips the check.
    pub n_plus_one: NPlusOne,
    /// The speed of the migration network (written in Mbit/s, held as bytes per second). Default: as measured,
    /// otherwise 1000. It affects forecasts and the order of migrations, never safety checks.
    #[serde(alias = "nic_mbps")]
    #[schemars(rename = "nic_mbps", with = "Option<Mbps>", range(min = 10, max = 1_000_000))]
    pub nic: Option<u64>,
    /// The migration network's speed in Mbit/s for nodes that differ from `nic_mbps`, by node name.
    #[serde(alias = "nics_mbps")]
    #[schemars(rename = "nics_mbps", with = "BTreeMap<NodeName, Mbps>")]
    pub nics: BTreeMap<NodeName, u64>,
}

/// How an amount of memory is written in the configuration, which is read as bytes.
#[derive(JsonSchema)]
#[schemars(inline, extend("format" = "size", "examples" = ["2GiB"]))]
#[expect(dead_code, reason = "only its schema is used")]
pub(crate) struct SizeText(pub String);

/// How the speed of a network is written in the configuration, which is read as bytes per second.
#[derive(JsonSchema)]
#[schemars(inline, extend("format" = "mbps"))]
#[expect(dead_code, reason = "only its schema is used")]
pub(crate) struct Mbps(pub u32);

impl PackingRules {
    /// The bytes of its node's memory that a running guest needs, including overhead.
    pub fn memory_bytes_with_overhead(&self, kind: GuestKind, guest_memory_bytes: u64) -> u64 {
        let overhead = self.guest_overhead + guest_memory_bytes / 100 * u64::from(self.guest_overhead_percent);
        if kind == GuestKind::Qemu { guest_memory_bytes.saturating_add(overhead) } else { guest_memory_bytes }
    }

    pub fn slots_into_target(&self) -> u32 {
        self.slots_in.unwrap_or(2)
    }

    /// A drained node has no guests that migrations could disturb, so it takes as many at once as it has sent.
    pub fn slots_into_drained_node(&self) -> u32 {
        self.slots_in.unwrap_or(self.slots_out)
    }

    /// The configured network bandwidth of a node in bytes per second.
    pub fn configured_network_bytes_per_sec(&self, node: &NodeName) -> Option<u64> {
        self.nics.get(node).copied().or(self.nic)
    }
}

/// Must the cluster survive one more loss after the drain?
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NPlusOne {
    Required,
    /// Warn; a three-node cluster cannot have it.
    #[default]
    Preferred,
    Off,
}

impl PackingRules {
    /// Without `cpu_overcommit`, a figure that no node reaches.
    pub fn vcpus_per_thread(&self) -> f64 {
        self.cpu_overcommit.unwrap_or(10_000.0)
    }
}

impl Default for PackingRules {
    fn default() -> Self {
        Self {
            cpu_overcommit: None,
            memory_overcommit: 1.0,
            reclaimable_memory: 0,
            node_reserve: 2 << 30,
            guest_overhead: 256 << 20,
            guest_overhead_percent: 2,
            hugepages: BTreeMap::new(),
            every_node_offers: BTreeSet::new(),
            slots_out: 3,
            slots_in: None,
            n_plus_one: NPlusOne::Preferred,
            nic: None,
            nics: BTreeMap::new(),
        }
    }
}
