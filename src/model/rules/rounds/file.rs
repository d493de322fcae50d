//! The round file, in which an operator describes a rolling update.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::FleetPrecedent;
use crate::ids::{CalendarName, NodeName};
use crate::time::Period;

const NAME_MAX: usize = 40;

/// A rolling update: the same work on several nodes, one at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane update")]
pub struct RoundFile {
    /// The rolling update's name in commands and messages. It can be reused once the update has ended.
    pub round: String,
    /// What is done on each node: upgrade its packages, only reboot it, or run a script.
    pub work: RoundWork,
    /// For `work: script`: the name of a script that is installed on every node.
    #[serde(default)]
    pub script: Option<String>,
    /// The nodes to update: `all`, or a list.
    #[serde(default)]
    pub nodes: NodeSelection,
    /// Nodes to leave out.
    #[serde(default)]
    pub except: Vec<NodeName>,
    /// Nodes to update first, in this order. Then come Ceph's monitors if Ceph is updated, and then the emptiest nodes.
    #[serde(default)]
    pub order: Vec<NodeName>,
    /// The canary nodes, which run with their guests for a while before the others follow. Nodes with a VM and a container are preferred.
    #[serde(default)]
    pub first: FirstNodes,
    /// When a node is rebooted. Default: `always` for `work: reboot`, otherwise `if-needed`.
    #[serde(default)]
    pub reboot: Option<RebootMode>,
    /// The name of a calendar. A node is drained only if the window stays open long enough.
    #[serde(default)]
    pub when: Option<CalendarName>,
    /// How long a node's health checks must pass before its guests move back. Default: 10m, of which a node that is
    /// like an earlier one spends all but 2m with its guests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub soak: Option<Period>,
    /// How long a reboot may take before the on-call person is paged.
    #[serde(default = "default_reboot_timeout")]
    pub back_within: Period,
    /// What halts the rolling update until an operator resumes it.
    #[serde(default = "default_stop_conditions")]
    pub stop_on: BTreeSet<StopOn>,
    /// How many nodes are updated at a time. Only 1 is supported.
    #[serde(default = "default_parallel_node_count")]
    pub at_once: usize,
    // The keys below are serialized only if they are set, because the file is part of the hash that people approve.
    /// For `work: upgrade`: refresh the package lists on every node before the plan is made.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refresh: bool,
    /// For `work: upgrade`: update a node without a drain if it needs no reboot and nothing restarts that guests depend on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_place: bool,
    /// Move containers to updated nodes and leave them there, so that most restart once instead of twice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leave_containers: bool,
    /// The name of your own check, a script on every node. It must pass before a node leaves and before the next one does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    /// How long a check that does not pass is repeated before the rolling update halts. Default: 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check_within: Option<Period>,
    /// In a fleet: begin only when another cluster has run the same packages for some time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<FleetPrecedent>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Work")]
pub enum RoundWork {
    Upgrade,
    Reboot,
    Script,
}

/// `all`, or a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "Nodes")]
pub enum NodeSelection {
    All(AllNodes),
    Listed(Vec<NodeName>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "All")]
pub enum AllNodes {
    All,
}

/// The first nodes carry their guests for a long time before the others follow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "First")]
pub struct FirstNodes {
    /// How many nodes are canaries.
    pub nodes: usize,
    /// How long the canaries run with their guests before the next node starts.
    pub soak: Period,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Reboot")]
pub enum RebootMode {
    /// For another kernel, new microcode, or new packages of Ceph.
    IfNeeded,
    Always,
    Never,
}

/// What halts the rolling update until an operator resumes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StopOn {
    /// A node's work or health checks failed; this cannot be left out.
    Failure,
    /// A new alert is confirmed.
    Alarm,
    /// A node would get other packages than were approved.
    OtherPackages,
    /// A guest does not run after its migration.
    StoppedGuest,
}

impl RoundFile {
    /// Creates a round file with default values for everything else.
    pub fn new(name: &str, work: RoundWork) -> Self {
        Self {
            round: name.to_owned(),
            work,
            script: None,
            nodes: NodeSelection::default(),
            except: Vec::new(),
            order: Vec::new(),
            first: FirstNodes::default(),
            reboot: None,
            when: None,
            soak: None,
            back_within: default_reboot_timeout(),
            stop_on: default_stop_conditions(),
            at_once: default_parallel_node_count(),
            refresh: false,
            in_place: false,
            leave_containers: false,
            check: None,
            check_within: None,
            after: None,
        }
    }

    pub fn reboot_mode(&self) -> RebootMode {
        self.reboot.unwrap_or(if self.work == RoundWork::Reboot { RebootMode::Always } else { RebootMode::IfNeeded })
    }

    /// How long a node's health checks must pass before the next node is updated.
    pub fn full_soak(&self) -> Period {
        self.soak.unwrap_or(Period::mins(10))
    }

    /// The file as views show it, in which `soak` is never missing.
    pub fn with_soak_filled_in(&self) -> Self {
        Self { soak: Some(self.full_soak()), ..self.clone() }
    }

    pub fn check_time_limit(&self) -> Period {
        self.check_within.unwrap_or(Period::hours(1))
    }

    pub fn listed_nodes(&self) -> &[NodeName] {
        match &self.nodes {
            NodeSelection::All(_) => &[],
            NodeSelection::Listed(nodes) => nodes,
        }
    }

    /// The work as text: `upgrade`, `reboot` or `script NAME`.
    pub fn describe_work(&self) -> String {
        match self.work {
            RoundWork::Upgrade => "upgrade".to_owned(),
            RoundWork::Reboot => "reboot".to_owned(),
            RoundWork::Script => format!("script {}", self.script.as_deref().unwrap_or_default()),
        }
    }

    /// The keys whose values are invalid or inconsistent, each with a remedy.
    pub fn invalid_keys_with_remedies(&self) -> Vec<(&'static str, &'static str)> {
        const NAME: &str = "write a name of up to 40 letters, digits, dots and dashes";
        const ONLY_UPGRADES: &str = "this key is about packages; write work: upgrade, or take it out";
        let scripted = self.work == RoundWork::Script;
        let upgrades = self.work == RoundWork::Upgrade;
        let rules = [
            (!is_valid_name(&self.round, NAME_MAX), "round", NAME),
            (self.script.as_ref().is_some_and(|name| !is_valid_name(name, NAME_MAX)), "script", NAME),
            (self.check.as_ref().is_some_and(|name| !is_valid_name(name, NAME_MAX)), "check", NAME),
            (
                self.check_within.is_some() && self.check.is_none(),
                "check_within",
                "this limits a check, but none is named; give its name as the check",
            ),
            (
                !(Period::mins(5)..=Period::hours(7 * 24)).contains(&self.check_time_limit()),
                "check_within",
                "one run of a check may take 5 minutes; write a time from 5m to 7d",
            ),
            (self.refresh && !upgrades, "refresh", ONLY_UPGRADES),
            (self.in_place && !upgrades, "in_place", ONLY_UPGRADES),
            (self.after.is_some() && !upgrades, "after", ONLY_UPGRADES),
            (
                scripted && self.script.is_none(),
                "work",
                "a script is to be run, but none is named; give its name as the script",
            ),
            (!scripted && self.script.is_some(), "script", "write work: script, or take it out"),
            (
                self.work == RoundWork::Reboot && self.reboot_mode() == RebootMode::Never,
                "reboot",
                "this rolling update would do nothing; write always or if-needed",
            ),
            (self.nodes == NodeSelection::Listed(Vec::new()), "nodes", "name at least one, or write all"),
            (self.order.iter().any(|node| !self.includes_node(node)), "order", "name only nodes that take part"),
            (self.back_within < Period::mins(1), "back_within", "servers need minutes to start; write 30m"),
            (
                self.full_soak() > Period::hours(24),
                "soak",
                "each node is empty for so long; write 24h or less, and use first.soak",
            ),
            (self.first.soak > Period::hours(30 * 24), "first", "write a soak of 30d or less"),
            (
                !self.stop_on.contains(&StopOn::Failure),
                "stop_on",
                "a failure always halts a rolling update; add failure",
            ),
            (self.at_once != 1, "at_once", "updates restart corosync, which is safe on one node at a time; write 1"),
        ];
        let of_after = self.after.as_ref().and_then(FleetPrecedent::find_invalid_value).map(|text| ("after", text));
        rules.into_iter().filter(|(broken, ..)| *broken).map(|(_, key, text)| (key, text)).chain(of_after).collect()
    }
}

/// Checks the name or ID of a round.
///
/// # Errors
/// Fails if `text` can be neither.
pub fn validate_round_name(text: &str) -> Result<(), String> {
    if is_valid_name(text, 2 * NAME_MAX) {
        Ok(())
    } else {
        Err("that is not the name of a rolling update; pitlane update show lists them".to_owned())
    }
}

/// Whether `text` is safe to use in a URL and on the helper's command line.
fn is_valid_name(text: &str, max_len: usize) -> bool {
    text.len() <= max_len
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-')
}

impl Default for NodeSelection {
    fn default() -> Self {
        Self::All(AllNodes::All)
    }
}

impl Default for FirstNodes {
    fn default() -> Self {
        Self { nodes: 1, soak: Period::hours(1) }
    }
}

/// How long a node may take to reboot by default. Users of other tools found limits of 5 and 10 minutes too short.
pub fn default_reboot_timeout() -> Period {
    Period::mins(30)
}

fn default_stop_conditions() -> BTreeSet<StopOn> {
    [StopOn::Failure, StopOn::Alarm, StopOn::OtherPackages, StopOn::StoppedGuest].into()
}

fn default_parallel_node_count() -> usize {
    1
}
