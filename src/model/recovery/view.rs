//! Cards and plans, as the command line, the API and the pages show them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Colour, Finding, LastBackup, Trial, WayBack};
use crate::customers::CustomerId;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::observed::Disk;
use crate::time::{Period, Time};

#[derive(Clone, Debug, Default, Deserialize)]
pub struct RecoveryQuery {
    /// Only this node's cards, and its plan.
    pub node: Option<NodeName>,
    /// The trial of this guest, in place of the next one.
    pub trial: Option<GuestId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecoveryView {
    /// When backups and replication were read; `None`: never.
    pub read_at: Option<Time>,
    /// Node → how its outage stands.
    pub outages: BTreeMap<NodeName, String>,
    /// The most harmful first.
    pub cards: Vec<GuestCard>,
    pub plan: Option<RecoveryPlan>,
    pub trial: Option<TrialPlan>,
    /// Newest first.
    pub trials: Vec<Trial>,
}

/// If this guest's node died now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GuestCard {
    pub guest: GuestId,
    pub name: String,
    pub node: NodeName,
    pub owner: Option<CustomerId>,
    pub colour: Colour,
    pub way_back: WayBack,
    /// From the first command on, with the wait for the guests before it.
    pub back_in: Option<Period>,
    pub lost: String,
    /// What is left if the storage under it is lost, too.
    pub backup: LastBackup,
    pub findings: Vec<Finding>,
    pub disks: Vec<Disk>,
    pub start_order: Option<u32>,
    pub network: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecoveryPlan {
    pub node: NodeName,
    pub at: Time,
    pub headline: String,
    /// `None`: there is no outage, and this is the plan for one.
    pub since: Option<Time>,
    pub offline: bool,
    pub case: Option<CaseId>,
    pub begun: bool,
    /// What has to happen before the lines.
    pub first: Vec<Advice>,
    pub witnesses: Vec<Witness>,
    pub lines: Vec<LineView>,
    pub home: Vec<Advice>,
}

/// Does it prove that the guests do not run on their node?
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Witness {
    pub witness: String,
    pub proves: bool,
    pub says: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LineView {
    pub guest: GuestId,
    pub name: String,
    pub owner: Option<CustomerId>,
    pub state: LineState,
    pub way: String,
    pub takes: Option<Period>,
    /// Expected, or seen.
    pub back_at: Option<Time>,
    pub lost: String,
    pub notes: Vec<String>,
    pub todo: Option<Advice>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LineState {
    /// Its commands are comments.
    Waits,
    Ready,
    LeftToHa,
    UnderWay,
    NoWay,
    Done,
    Skipped,
}

/// A sentence, and the lines of shell that belong to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advice {
    pub text: String,
    pub commands: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialPlan {
    pub guest: GuestId,
    pub name: String,
    pub from: String,
    pub to: String,
    pub steps: Vec<Advice>,
}

impl RecoveryView {
    /// For people who may not know the customers.
    pub fn hide_owners(&mut self) {
        self.cards.iter_mut().for_each(|card| card.owner = None);
        self.plan.iter_mut().flat_map(|plan| &mut plan.lines).for_each(|line| line.owner = None);
    }

    pub fn count(&self, colour: Colour) -> usize {
        self.cards.iter().filter(|card| card.colour == colour).count()
    }

    /// Each finding once, with its guests: those of red cards first, then by harm.
    pub fn findings(&self) -> Vec<(Colour, &Finding, Vec<GuestId>)> {
        let mut all = BTreeMap::new();
        for card in &self.cards {
            for finding in &card.findings {
                let colour = if finding.kind.is_red() { card.colour } else { Colour::Yellow };
                let key = (colour, finding.kind, &finding.text, &finding.remedy);
                all.entry(key).or_insert((colour, finding, Vec::new())).2.push(card.guest);
            }
        }
        all.values_mut().for_each(|(.., guests)| guests.sort());
        all.into_values().collect()
    }
}

impl Advice {
    pub fn new(text: impl Into<String>, commands: impl IntoIterator<Item = String>) -> Self {
        Self { text: text.into(), commands: commands.into_iter().collect() }
    }
}

impl LineState {
    pub fn name(self) -> &'static str {
        match self {
            Self::Waits => "waits",
            Self::Ready => "ready",
            Self::LeftToHa => "left to HA",
            Self::UnderWay => "under way",
            Self::NoWay => "needs you",
            Self::Done => "done",
            Self::Skipped => "skipped",
        }
    }

    pub fn is_open(self) -> bool {
        !matches!(self, Self::Done | Self::Skipped)
    }
}
