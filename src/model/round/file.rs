//! What a person asks of a round: its file.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ids::{CalendarName, NodeName};
use crate::time::Period;

const NAME_MAX: usize = 40;

/// A round: the same work on many nodes, one after the other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane round")]
pub struct RoundFile {
    /// Its name, for commands and messages. It may be used again when the round is over.
    pub round: String,
    pub work: Work,
    /// For `work: script`: the name of a script that lies on every node.
    #[serde(default)]
    pub script: Option<String>,
    #[serde(default)]
    pub nodes: Nodes,
    #[serde(default)]
    pub except: Vec<NodeName>,
    /// These go first. Then the emptiest, and last the node that pitlane runs on.
    #[serde(default)]
    pub order: Vec<NodeName>,
    #[serde(default)]
    pub first: First,
    /// Without it: `always` for `work: reboot`, else `if-needed`.
    #[serde(default)]
    pub reboot: Option<Reboot>,
    /// A calendar. A node leaves only if the window is open for long enough.
    #[serde(default)]
    pub when: Option<CalendarName>,
    /// How long the checks of each node stay good before its guests come home.
    #[serde(default = "soak")]
    pub soak: Period,
    /// A person is called when a node is not back from its reboot after this time.
    #[serde(default = "back_within")]
    pub back_within: Period,
    #[serde(default = "stop_on")]
    pub stop_on: BTreeSet<StopOn>,
    /// Nodes at a time. Only 1 is possible.
    #[serde(default = "one")]
    pub at_once: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Work {
    Upgrade,
    Reboot,
    Script,
}

/// `all`, or a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum Nodes {
    All(All),
    Listed(Vec<NodeName>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum All {
    All,
}

/// The first nodes carry their guests for a long time before the others follow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct First {
    pub nodes: usize,
    pub soak: Period,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reboot {
    /// For another kernel, new microcode, or new packages of Ceph.
    IfNeeded,
    Always,
    Never,
}

/// What halts the round until a person lets it go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StopOn {
    /// The work or the proof of a node failed. It cannot be left out.
    Failure,
    /// A new confirmed alarm.
    Alarm,
    /// A node would get other packages than were approved.
    OtherPackages,
    /// A guest does not run after its move.
    StoppedGuest,
}

impl RoundFile {
    /// With every default.
    pub fn new(round: &str, work: Work) -> Self {
        Self {
            round: round.to_owned(),
            work,
            script: None,
            nodes: Nodes::default(),
            except: Vec::new(),
            order: Vec::new(),
            first: First::default(),
            reboot: None,
            when: None,
            soak: soak(),
            back_within: back_within(),
            stop_on: stop_on(),
            at_once: one(),
        }
    }

    pub fn reboot(&self) -> Reboot {
        self.reboot.unwrap_or(if self.work == Work::Reboot { Reboot::Always } else { Reboot::IfNeeded })
    }

    pub fn takes(&self, node: &NodeName) -> bool {
        (self.nodes == Nodes::default() || self.listed().contains(node)) && !self.except.contains(node)
    }

    pub fn listed(&self) -> &[NodeName] {
        match &self.nodes {
            Nodes::All(_) => &[],
            Nodes::Listed(nodes) => nodes,
        }
    }

    /// `upgrade`, `reboot`, `script NAME`
    pub fn work_in_words(&self) -> String {
        match self.work {
            Work::Upgrade => "upgrade".to_owned(),
            Work::Reboot => "reboot".to_owned(),
            Work::Script => format!("script {}", self.script.as_deref().unwrap_or_default()),
        }
    }

    /// Keys whose values are wrong or do not fit together, and what to write.
    pub fn mistakes(&self) -> Vec<(&'static str, &'static str)> {
        const NAME: &str = "write a name of up to 40 letters, digits, dots and dashes";
        let scripted = self.work == Work::Script;
        let rules = [
            (!is_name(&self.round, NAME_MAX), "round", NAME),
            (self.script.as_ref().is_some_and(|name| !is_name(name, NAME_MAX)), "script", NAME),
            (scripted && self.script.is_none(), "work", "which script? add script: NAME"),
            (!scripted && self.script.is_some(), "script", "write work: script, or take it out"),
            (
                self.work == Work::Reboot && self.reboot() == Reboot::Never,
                "reboot",
                "this round would do nothing; write always or if-needed",
            ),
            (self.nodes == Nodes::Listed(Vec::new()), "nodes", "name at least one, or write all"),
            (self.order.iter().any(|node| !self.takes(node)), "order", "name only nodes that take part"),
            (self.back_within < Period::mins(1), "back_within", "servers need minutes to start; write 30m"),
            (
                self.soak > Period::hours(24),
                "soak",
                "each node is empty for so long; write 24h or less, and use first.soak",
            ),
            (self.first.soak > Period::hours(30 * 24), "first", "write a soak of 30d or less"),
            (
                !self.stop_on.contains(&StopOn::Failure),
                "stop_on",
                "a failure always halts a round; add failure",
            ),
            (
                self.at_once != 1,
                "at_once",
                "updates restart corosync, which is safe on one node at a time; write 1",
            ),
        ];
        rules.into_iter().filter(|(broken, ..)| *broken).map(|(_, key, text)| (key, text)).collect()
    }
}

/// # Errors
/// It is neither the name nor the id of any round.
pub fn check_name(text: &str) -> Result<(), String> {
    if is_name(text, 2 * NAME_MAX) {
        Ok(())
    } else {
        Err("that is no name of a round; pitlane round show lists them".to_owned())
    }
}

/// Fit for an address and for the helper's command line.
fn is_name(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-')
}

impl Default for Nodes {
    fn default() -> Self {
        Self::All(All::All)
    }
}

impl Default for First {
    fn default() -> Self {
        Self { nodes: 1, soak: Period::hours(1) }
    }
}

fn soak() -> Period {
    Period::mins(10)
}

/// Limits of 5 and 10 minutes were too short for users of other tools.
fn back_within() -> Period {
    Period::mins(30)
}

fn stop_on() -> BTreeSet<StopOn> {
    [StopOn::Failure, StopOn::Alarm, StopOn::OtherPackages, StopOn::StoppedGuest].into()
}

fn one() -> usize {
    1
}
