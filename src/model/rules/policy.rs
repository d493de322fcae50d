//! A policy defines which alerts it handles, when they count as confirmed, what pitlane does, and what proves the
//! repair.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::AutomationMode;
use super::customers::EffectRules;
use crate::alert::drill::is_drill_alert;
use crate::alert::labels::LabelName;
use crate::alert::matcher::{LabelMatcher, Labels};
use crate::calendar::Calendar;
use crate::ids::{CalendarName, PolicyName};
use crate::notice::NoticeRecipients;
use crate::time::Period;

/// The name of the policy for drains that an operator requests. It always exists.
pub const MANUAL_POLICY: &str = "manual";

/// A policy file: which alerts it matches, when they are confirmed, what pitlane does, and how the repair is verified.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "pitlane policy", deny_unknown_fields)]
pub struct Policy {
    /// The policy's name; the file is named after it.
    #[serde(alias = "policy")]
    #[schemars(rename = "policy")]
    pub name: PolicyName,
    /// Matchers in Alertmanager's syntax, all of which must match. An empty list matches no alert.
    #[serde(alias = "match")]
    #[schemars(rename = "match")]
    pub matchers: Vec<LabelMatcher>,
    /// Alternative lists of matchers. An alert matches if it satisfies `match` or any one of these lists.
    #[serde(default, alias = "or_match")]
    #[schemars(rename = "or_match")]
    pub or_matchers: Vec<Vec<LabelMatcher>>,
    /// The class of the faults that this policy creates. Default: the policy's name.
    #[schemars(with = "Option<PolicyName>")]
    pub class: String,
    /// The labels that may name the broken part; the first one present is used.
    #[serde(default = "default_component_labels")]
    #[schemars(with = "Vec<LabelName>")]
    pub component_labels: Vec<String>,
    pub confirm: ConfirmRule,
    pub respond: ResponseRule,
    /// The text of the work order. Required for a drain or a repair in place. `{{ node }}`, `{{ component }}` and `{{
    /// returns }}` (the part's failures within `memory.within`) are filled in.
    #[schemars(with = "Option<WorkOrderText>")]
    pub work_order: WorkOrderText,
    /// The health checks after the repair. Required for a drain or a repair in place.
    #[schemars(with = "Option<ProofRule>")]
    pub prove: ProofRule,
    /// Where the part's real state is read, independently of alerts. It is good if at least one source reports it and
    /// none reports it as bad.
    pub sensor: Option<SensorQuery>,
    /// When a part that keeps failing is to be replaced instead of repaired again.
    #[serde(default)]
    pub memory: RecurrenceRule,
    /// Who is notified, if that differs from the configuration's `notify`.
    #[serde(default)]
    pub notify: NoticeRecipients,
    /// Treats the same fault on several nodes as one shared cause, such as cooling or a power feed: pitlane pages once
    /// and drains none of them.
    #[serde(default)]
    pub correlate: Option<CorrelationRule>,
    /// When customers are notified and what a missing answer means, if that differs from the configuration's
    /// `customers.effects`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers: Option<EffectRules>,
}

fn default_component_labels() -> Vec<String> {
    ["component", "name", "sensor"].map(str::to_owned).to_vec()
}

/// A part that fails this often within the period, despite repairs, is to be replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Memory")]
pub struct RecurrenceRule {
    /// The number of failures, including the current one.
    #[schemars(range(min = 2))]
    pub returns: u32,
    /// The period in which failures are counted; at most 400d.
    #[schemars(extend("formatMaximum" = "400d"))]
    pub within: Period,
}

impl Default for RecurrenceRule {
    /// By default, a part is replaced at its third failure within 90 days: after two repairs, it has a real defect.
    fn default() -> Self {
        Self { returns: 3, within: Period::hours(90 * 24) }
    }
}

/// The same fault class on several nodes within a short time points to a shared cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Correlate")]
pub struct CorrelationRule {
    /// The number of affected nodes.
    #[schemars(range(min = 2))]
    pub nodes: u32,
    /// The longest gap between one node's fault and the next.
    pub within: Period,
    /// Which nodes are counted together.
    #[serde(default)]
    pub scope: CorrelationScope,
}

/// Whose nodes are counted together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Scope")]
pub enum CorrelationScope {
    /// All nodes of the cluster.
    #[default]
    Cluster,
    /// The nodes of one failure domain in `budgets.domains`.
    Domain,
}

impl Policy {
    /// Whether the policy handles an alert. Grafana's alerts about failed queries never match: they carry the rule's
    /// labels but say nothing about the part.
    pub fn matches_alert(&self, labels: &Labels) -> bool {
        if is_datasource_error(labels) || is_drill_alert(labels) {
            return false;
        }
        let fits = |all: &Vec<LabelMatcher>| !all.is_empty() && all.iter().all(|m| m.matches(labels));
        fits(&self.matchers) || self.or_matchers.iter().any(fits)
    }
}

/// Whether the alert only reports that Grafana could not evaluate its rule.
pub fn is_datasource_error(labels: &Labels) -> bool {
    matches!(labels.get("alertname"), Some("DatasourceError" | "DatasourceNoData"))
}

/// When an alert counts as a confirmed fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Confirm")]
pub struct ConfirmRule {
    /// The fault is confirmed when the alert has fired this long without a break.
    pub steady_for: Period,
    /// The fault is also confirmed when the alert has fired this many times within `within`.
    #[schemars(range(min = 1))]
    pub or_episodes: u32,
    /// The period in which `or_episodes` are counted.
    pub within: Period,
    /// The alert counts as a false alarm once it has been resolved this long and the sensor reads good.
    pub clears_after: Period,
}

/// What pitlane does about a confirmed fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Respond")]
pub struct ResponseRule {
    /// The response to the fault.
    pub action: FaultResponse,
    /// How much pitlane may do for this policy. The stricter of this and the configuration's `mode` applies.
    #[serde(default)]
    pub mode: AutomationMode,
    /// The calendar in whose windows work may start. Default: any time. Work in progress and the return to service
    /// continue outside the windows.
    #[serde(default)]
    #[schemars(with = "Option<CalendarName>")]
    pub when: Option<Calendar>,
    /// The time limit: how long the drain and the work may take before operators are paged. The health checks
    /// after `done` do not count while they pass, except in work with a date and in rolling updates.
    #[serde(default = "default_time_box")]
    pub time_box: Period,
    /// What happens at the last moment at which the guests could still be moved back within `time_box`.
    #[serde(default)]
    pub on_overrun: OnOverrun,
    /// Turns on the server's locator LED during the hand-over. Needs the node in `bmc.nodes`.
    #[serde(default)]
    pub locate: bool,
    /// Requires two people to agree to each plan. The second must be neither the requester nor the first approver, and
    /// a changed plan needs both again. Not allowed with `mode: act`.
    #[serde(default)]
    pub second_person: bool,
    /// Migrates the smallest running non-HA guest first and alone, so that a broken migration network affects the least
    /// important guest.
    #[serde(default)]
    pub canary: bool,
    /// A migration that takes longer is cancelled and retried. Default: a limit based on the guest's size.
    #[serde(default)]
    pub move_within: Option<Period>,
    /// What happens to running containers, which must restart to migrate.
    #[serde(default)]
    pub containers: ContainerPolicy,
    /// What happens to running guests that cannot migrate, such as those with a passed-through device.
    #[serde(default)]
    pub immovable: ImmovablePolicy,
    /// Declares that hook scripts on local storage (`local:snippets/…`) exist on every node; a guest does not start
    /// where its script is missing. Otherwise such guests need an approval, also in mode `act`.
    #[serde(default)]
    pub hookscripts_everywhere: bool,
}

fn default_time_box() -> Period {
    Period::hours(4)
}

/// What a confirmed fault leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "Response")]
pub enum FaultResponse {
    /// Move the guests away and hand the node over.
    Drain,
    /// Replace the part while the node keeps its guests. Only for the disk of an OSD is noout set.
    InPlace,
    /// Page the on-call person and change nothing.
    Page,
    /// Only record the fault.
    Record,
}

impl FaultResponse {
    /// Whether a confirmed fault opens a case for its node, or joins the open one.
    pub fn needs_case(self) -> bool {
        matches!(self, Self::Drain | Self::InPlace)
    }
}

impl fmt::Display for FaultResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Drain => "drain",
            Self::InPlace => "in_place",
            Self::Page => "page",
            Self::Record => "record",
        })
    }
}

/// What happens when a case can no longer be undone within its time limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnOverrun {
    /// Notify operators.
    #[default]
    Tell,
    /// Before the hand-over, cancel the drain so that the guests are back in time; after it, page a person to decide.
    BackOut,
}

/// Containers restart to move: who may decide that?
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ContainerPolicy {
    /// A person approves the restarts with the plan, also in mode `act`.
    #[default]
    Ask,
    /// They may restart.
    Restart,
    /// They stay, and a running one blocks the drain.
    Stay,
}

/// Running guests that are bound to their node (a passed-through device, a local CD image).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ImmovablePolicy {
    /// They block the drain until a person has shut them down.
    #[default]
    Block,
    /// They are shut down when the plan is approved by a person, and started again at the end.
    ShutDown,
}

/// What the technician reads. `{{ node }}`, `{{ component }}` and `{{ returns }}` (how often the part has failed within
/// `memory.within`, this time included) are filled in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct WorkOrderText {
    /// The work order's title.
    pub title: String,
    /// The steps for the technician.
    #[serde(default)]
    pub checklist: Vec<String>,
}

/// The health checks that must pass, and for how long, before the node counts as repaired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Prove")]
pub struct ProofRule {
    /// How long the checks must keep passing. If the policy matches alerts, at least `confirm.within`, so that a
    /// flapping part has time to fail again.
    pub soak: Period,
    /// The health checks to run.
    #[schemars(length(min = 1))]
    pub checks: Vec<ProofCheck>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProofCheck {
    /// No alert of the case's faults is firing, which is never enough by itself.
    AlertsClear,
    /// Every part that was in the server before the drain is there again, or a person has explained why not.
    Inventory,
    /// The policy's sensor reads good for every fault of the case.
    SensorsOk,
    /// Services, network, storages and virtualization work as before. Always checked after a drain.
    NodeServices,
    /// The node's clock agrees with pitlane's.
    TimeSync,
    /// Every OSD of the host is up and in.
    OsdsUp,
    /// Every placement group is active and clean.
    PgsClean,
}

impl fmt::Display for ProofCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::AlertsClear => "alerts_clear",
            Self::Inventory => "inventory",
            Self::SensorsOk => "sensors_ok",
            Self::NodeServices => "node_services",
            Self::TimeSync => "time_sync",
            Self::OsdsUp => "osds_up",
            Self::PgsClean => "pgs_clean",
        })
    }
}

/// The sources for a part's state. It is good if at least one source reports it and none reports it as bad.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct SensorQuery {
    /// One PromQL expression or a list. Each sample must be 1 (good) or 0 (bad); no sample means unknown. `{{ node }}`
    /// and `{{ component }}` are filled in. Default: the built-in queries for the policy's class.
    #[serde(deserialize_with = "deserialize_one_or_many_queries")]
    #[schemars(with = "Option<OneOrManyQueries>")]
    pub promql: Vec<String>,
    /// Also reads the node's BMC, if one is configured.
    #[serde(default = "default_true")]
    pub bmc: bool,
}

fn default_true() -> bool {
    true
}

/// One expression, or several.
#[derive(Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "Queries")]
enum OneOrManyQueries {
    One(String),
    Several(Vec<String>),
}

/// Reads a list of Prometheus expressions, or a single one.
fn deserialize_one_or_many_queries<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    Ok(match OneOrManyQueries::deserialize(deserializer)? {
        OneOrManyQueries::One(one) => vec![one],
        OneOrManyQueries::Several(many) => many,
    })
}

/// Whether a step of a policy's checklist asks for the server's serial number. A checklist is plain text, so only
/// these first words mark that step.
pub fn is_serial_number_step(step: &str) -> bool {
    ["compare", "Compare"].iter().any(|verb| step.starts_with(&format!("{verb} the serial number on the sheet")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_expression_may_be_written_without_a_list() {
        let read = |json: &str| serde_json::from_str::<SensorQuery>(json).expect("a query").promql;
        assert_eq!(read(r#"{"promql": "fan_ok"}"#), ["fan_ok"]);
        assert_eq!(read(r#"{"promql": ["fan_ok", "rpm > 0"], "bmc": true}"#), ["fan_ok", "rpm > 0"]);
    }
}
