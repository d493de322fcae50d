//! A policy defines which alerts it handles, when they count as confirmed, what pitlane does, and what proves the
//! repair.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::AutomationMode;
use crate::alert::labels::LabelName;
use crate::alert::matcher::{LabelMatcher, Labels};
use crate::calendar::Calendar;
use crate::customers::EffectRules;
use crate::ids::{CalendarName, PolicyName};
use crate::notice::NoticeRecipients;
use crate::time::Period;

/// One file in `policies/`: which alerts, how sure, what then, and what counts as repaired.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "pitlane policy", deny_unknown_fields)]
pub struct Policy {
    /// The policy's name; the file is named after it.
    #[serde(alias = "policy")]
    #[schemars(rename = "policy")]
    pub name: PolicyName,
    /// Matchers in Alertmanager's syntax, all must fit. An empty list: no alert ever fits.
    #[serde(alias = "match")]
    #[schemars(rename = "match")]
    pub matchers: Vec<LabelMatcher>,
    /// Further lists of matchers: an alert is taken if all of `match` fit, or all of one of these.
    #[serde(default, alias = "or_match")]
    #[schemars(rename = "or_match")]
    pub or_matchers: Vec<Vec<LabelMatcher>>,
    /// The alarm class of the faults it makes; the policy's name if not given.
    #[schemars(with = "Option<PolicyName>")]
    pub class: String,
    /// Labels that may name the broken part; the first that is there wins.
    #[serde(default = "default_component_labels")]
    #[schemars(with = "Vec<LabelName>")]
    pub component_labels: Vec<String>,
    pub confirm: ConfirmRule,
    pub respond: ResponseRule,
    /// Needed where the answer is a drain or a service in place.
    #[schemars(with = "Option<WorkOrderText>")]
    pub work_order: WorkOrderText,
    /// Needed where the answer is a drain or a service in place.
    #[schemars(with = "Option<ProofRule>")]
    pub prove: ProofRule,
    /// Where the truth about the part can be read, whatever the alerts say.
    pub sensor: Option<SensorQuery>,
    /// When a part that comes back is to be replaced instead of served.
    #[serde(default)]
    pub memory: RecurrenceRule,
    /// Who is told, where that differs from the configuration's `notify`.
    #[serde(default)]
    pub notify: NoticeRecipients,
    /// So many nodes with this class at once are a room or a feed: one page, and none is drained for it.
    #[serde(default)]
    pub correlate: Option<CorrelationRule>,
    /// When customers get letters and what their silence means, where that differs from the configuration's `customers.effects`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers: Option<EffectRules>,
}

fn default_component_labels() -> Vec<String> {
    ["component", "name", "sensor"].map(str::to_owned).to_vec()
}

/// A part that fails so many times within the window, and was served in between, is not served again but replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Memory")]
pub struct RecurrenceRule {
    /// This time included.
    #[schemars(range(min = 2))]
    pub returns: u32,
    /// Not more than 400d: what is older is forgotten.
    #[schemars(extend("formatMaximum" = "400d"))]
    pub within: Period,
}

impl Default for RecurrenceRule {
    /// By default, a part is replaced at its third failure within 90 days: after two repairs, it has a real defect.
    fn default() -> Self {
        Self { returns: 3, within: Period::hours(90 * 24) }
    }
}

/// So many nodes with this class within so short a time are a room or a feed, not so many broken parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Correlate")]
pub struct CorrelationRule {
    /// So many nodes …
    #[schemars(range(min = 2))]
    pub nodes: u32,
    /// … each of them within so short a time of the one before.
    pub within: Period,
    /// `cluster`: one room. `domain`: one failure domain of `budgets.domains`, such as one feed.
    #[serde(default)]
    pub scope: CorrelationScope,
}

/// Whose nodes are counted together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Scope")]
pub enum CorrelationScope {
    /// All of the cluster: one room.
    #[default]
    Cluster,
    /// Those of one failure domain of `budgets.domains`: one rack, one feed.
    Domain,
}

impl Policy {
    /// Whether the policy handles an alert. Grafana's alerts about failed queries never match: they carry the rule's
    /// labels but say nothing about the part.
    pub fn matches_alert(&self, labels: &Labels) -> bool {
        if is_datasource_error(labels) {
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

/// When an alert is believed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Confirm")]
pub struct ConfirmRule {
    /// Firing without a break for so long …
    pub steady_for: Period,
    /// … or that many episodes …
    #[schemars(range(min = 1))]
    pub or_episodes: u32,
    /// … within this window.
    pub within: Period,
    /// Quiet for so long, with a good sensor reading: a false alarm.
    pub clears_after: Period,
}

/// What a confirmed fault leads to, and how.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Respond")]
pub struct ResponseRule {
    pub action: FaultResponse,
    #[serde(default)]
    pub mode: AutomationMode,
    /// The calendar in whose windows work may begin; at any hour if not given. What has begun goes on outside of them, and
    /// nothing that gives back waits for them.
    #[serde(default)]
    #[schemars(with = "Option<CalendarName>")]
    pub when: Option<Calendar>,
    /// How long the node may be out before people are told.
    #[serde(default = "default_time_box")]
    pub time_box: Period,
    /// What happens at the latest moment from which everything is home within the time box: `tell` (people are told), or
    /// `back_out` (before the hand-over the drain is called off; after it a person is called and chooses).
    #[serde(default)]
    pub on_overrun: OnOverrun,
    /// Light the machine's locate LED while the technician has it. Needs its BMC in the configuration.
    #[serde(default)]
    pub locate: bool,
    /// Two people have to agree to each plan: neither who asked for the drain nor who approved first can be the second. What
    /// changes the plan forgets both. Not with `mode: act`, which asks nobody.
    #[serde(default)]
    pub second_person: bool,
    /// The smallest running guest that HA does not manage moves first and alone, before HA maintenance is asked for: if the
    /// way between the nodes is broken, it shows on the one that matters least.
    #[serde(default)]
    pub canary: bool,
    /// A migration that takes longer is cancelled and tried again. Without it, the limit follows from the guest's size.
    #[serde(default)]
    pub move_within: Option<Period>,
    /// Running containers restart to move: who decides?
    #[serde(default)]
    pub containers: ContainerPolicy,
    /// Running guests that cannot move at all: what becomes of them?
    #[serde(default)]
    pub immovable: ImmovablePolicy,
    /// Hook scripts on storage that the nodes do not share (`local:snippets/…`) lie on every node. Otherwise the plan warns
    /// of them and a person approves (in `act` they block): where one is missing its guest does not start.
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
    /// Take the node off the track.
    Drain,
    /// Serve the part while the node works on: its guests stay, Ceph is told to wait.
    InPlace,
    /// Call a person. Nothing is touched.
    Page,
    /// Write it down.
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

/// What happens when a case can no longer be called off within its time box.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnOverrun {
    /// People are told.
    #[default]
    Tell,
    /// Before the hand-over the drain is called off, so that everything is home in time. After it, a person is called
    /// and chooses.
    BackOut,
}

/// Containers restart to move: who may decide that?
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ContainerPolicy {
    /// The plan says that they restart, and a person approves the plan (in mode act: they block).
    #[default]
    Ask,
    /// They may restart.
    Restart,
    /// They stay, and a running one blocks the drain.
    Stay,
}

/// Running guests bound to their machine (a passed-through device, a local CD image).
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
    pub title: String,
    #[serde(default)]
    pub checklist: Vec<String>,
}

/// What must be good, and for how long, before the node is believed to be repaired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Prove")]
pub struct ProofRule {
    /// Not shorter than `confirm.within`: what flaps must have had time to flap.
    pub soak: Period,
    #[schemars(length(min = 1))]
    pub checks: Vec<ProofCheck>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProofCheck {
    /// No alert of the case's faults fires. Necessary, never sufficient.
    AlertsClear,
    /// Every part of the machine that was there before the drain is there again, or a person said why not.
    Inventory,
    /// The policy's sensor reads good for every fault of the case.
    SensorsOk,
    /// Proxmox's services run on the node, and every storage is active that was so before.
    NodeServices,
    /// The node's clock agrees with ours.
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

/// The witnesses of a part. Its reading is good if at least one of them sees it and none says bad.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct SensorQuery {
    /// Prometheus expressions, one or a list; each sample 1 (good) or 0 (bad), and none where this witness does not see the
    /// part. `{{ node }}` and `{{ component }}` are filled in. Not given: the usual ones of the policy's class.
    #[serde(deserialize_with = "deserialize_one_or_many_queries")]
    #[schemars(with = "Option<OneOrManyQueries>")]
    pub promql: Vec<String>,
    /// Ask the machine's own controller, too, where one is configured for the node.
    #[serde(default)]
    #[schemars(default = "default_true")]
    pub bmc: bool,
}

/// Tells the JSON schema that `bmc` is true if a policy file omits it. serde's own default is `false`, which applies to
/// bug reports from older versions that lack the field.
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

/// Reads a list of Prometheus expressions. Also accepts a single expression, as found in bug reports of older versions.
fn deserialize_one_or_many_queries<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    Ok(match OneOrManyQueries::deserialize(deserializer)? {
        OneOrManyQueries::One(one) => vec![one],
        OneOrManyQueries::Several(many) => many,
    })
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
