//! The one assessment of a cluster: what has happened, who suffers since when, who must act, and the choices.
//!
//! `decide` makes it after each turn. The banner, `pitlane status` and the metrics show it and judge nothing themselves.

mod lost_quorum;
mod work;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt;

pub use lost_quorum::{LostQuorum, MissingNode, SPLIT_BRAIN_WARNING};
use serde::{Deserialize, Serialize};

use crate::console_page::ConsolePage;
use crate::ids::{CaseId, NodeName};
use crate::message::{Message, message};
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterAssessment {
    /// The worst first.
    pub concerns: Vec<Concern>,
    /// The details of the concern [`ConcernKind::LostQuorum`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_quorum: Option<LostQuorum>,
}

/// One thing that is wrong, or under way. It names no customer, so every role may read it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Concern {
    pub kind: ConcernKind,
    /// What has happened, without a full stop: `pve3 has failed: 4 guests are down`.
    pub headline: String,
    /// Who suffers and why, in whole sentences. It may be empty.
    pub detail: Message,
    pub since: Option<Time>,
    /// The guests that are down, or may be.
    pub guests_down: usize,
    pub actor: NextActor,
    #[serde(default)]
    pub step: NextStep,
    /// The first one is the main choice.
    pub choices: Vec<ConcernChoice>,
    pub node: Option<NodeName>,
    pub case: Option<CaseId>,
}

/// The kinds of concern, from the worst to the mildest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConcernKind {
    /// The whole cluster is being stopped, is stopped, or is being started. That explains all else that is wrong.
    ClusterStopped,
    LostQuorum,
    /// No member answers, or the last turn failed.
    Unreadable,
    /// The loop has stopped, so everything else may be old.
    Stalled,
    /// A node has rejoined without a reboot after its guests were recovered elsewhere.
    MayRunTwice,
    /// A node has failed, and an operator has to take the next step of its recovery.
    NodeFailed,
    DownDuringUpdate,
    Paused,
    /// The technician waits for an answer.
    Question,
    FaultBeforeDate,
    Approval,
    /// A case goes on only when an operator acts.
    Blocked,
    GuestDown,
    /// The health checks have failed after the work, which has to be done again.
    NotRepaired,
    /// An operator was paged about a case or an outage, and no worse concern stands for that need.
    Overdue,
    /// The running rolling update needs a person.
    UpdateStuck,
    CustomersObject,
    /// A node has failed, and only its repair is left.
    NodeInRepair,
    /// A rolling update that waits for its date needs a person.
    UpcomingUpdate,
    /// Operators were paged for an alert, or for something else that no case deals with.
    Alert,
    ChannelFails,
    /// A node is offline, although pitlane did not drain it.
    NodeOffline,
    /// A case has its node out of service.
    Work,
    /// A case confirms its fault, or waits for its turn or its date.
    Waiting,
}

/// One thing that a person can do about a concern.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConcernChoice {
    /// The words on its button, such as `Open the recovery plan`.
    pub label: String,
    /// What follows from it, in whole sentences. It is empty if the choice only opens a page.
    pub consequence: Message,
    pub page: ConsolePage,
    pub command: Option<Message>,
}

/// Who has to act next. If an operator and the technician both do, it is the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NextActor {
    Operator,
    Technician,
    /// The case goes on by itself.
    Pitlane,
    Nobody,
}

/// What the next actor has to do. A page offers the form for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NextStep {
    /// The concern's detail and choices say what to do, if anything.
    #[default]
    Other,
    /// Customers must be told of the work, so it needs a date before its approval.
    SetDate,
    Approve,
    /// The work begins only if customers answer.
    AwaitAnswers,
    /// The work was cancelled, and somebody has to say that nobody works on the server.
    ConfirmHandsOff,
    /// A failed node is back and empty, so its case ends with the health checks.
    ReportDone,
    /// A failed node is back with guests on it, so its case is cancelled unless the node needs a repair.
    EndCase,
}

impl ClusterAssessment {
    /// Sorts the concerns. Among those of one kind, the one with more guests down comes first.
    pub fn from_concerns(mut concerns: Vec<Concern>, lost_quorum: Option<LostQuorum>) -> Self {
        concerns.sort_by_key(|concern| (concern.kind, Reverse(concern.guests_down)));
        Self { concerns, lost_quorum }
    }

    pub fn worst_concern(&self) -> Option<&Concern> {
        self.concerns.first()
    }

    /// The concerns for which an operator has to act, the worst first.
    pub fn operator_concerns(&self) -> impl Iterator<Item = &Concern> {
        self.concerns.iter().filter(|concern| concern.needs_operator())
    }

    pub fn needs_operator(&self) -> bool {
        self.operator_concerns().next().is_some()
    }

    /// Whether nothing is wrong. Work may be under way.
    pub fn is_calm(&self) -> bool {
        self.concerns.iter().all(|concern| concern.kind.is_routine())
    }

    /// The concerns about this node, the worst first. Lost quorum is about every node.
    pub fn concerns_of_node<'a>(&'a self, node: &'a NodeName) -> impl Iterator<Item = &'a Concern> {
        let is_about_node =
            move |concern: &&Concern| concern.node.as_ref() == Some(node) || concern.kind == ConcernKind::LostQuorum;
        self.concerns.iter().filter(is_about_node)
    }

    /// The nodes for which an operator has to act.
    pub fn nodes_needing_operator(&self) -> BTreeSet<&NodeName> {
        let missing = self.lost_quorum.iter().flat_map(|lost| &lost.missing).map(|missing| &missing.node);
        let present = self.lost_quorum.iter().flat_map(|lost| &lost.present);
        self.operator_concerns().filter_map(|concern| concern.node.as_ref()).chain(missing).chain(present).collect()
    }
}

impl Concern {
    /// A concern of the whole cluster for which an operator has to act.
    pub fn new(kind: ConcernKind, headline: impl Into<String>, detail: impl Into<Message>) -> Self {
        Self {
            kind,
            headline: headline.into(),
            detail: detail.into(),
            since: None,
            guests_down: 0,
            actor: NextActor::Operator,
            step: NextStep::Other,
            choices: Vec::new(),
            node: None,
            case: None,
        }
    }

    pub fn for_unreadable_cluster(why: &Message) -> Self {
        let detail = message!(
            "{}. pitlane does not know whether your guests run. It changes nothing until it can read the cluster again.",
            why.capitalized()
        );
        Self::new(ConcernKind::Unreadable, "pitlane cannot read the cluster", detail)
    }

    pub fn needs_operator(&self) -> bool {
        self.actor == NextActor::Operator
    }

    pub fn main_choice(&self) -> Option<&ConcernChoice> {
        self.choices.first()
    }

    /// Adds the usual choice that opens this page.
    #[must_use]
    pub fn linked_to(self, page: ConsolePage) -> Self {
        let (label, command) = match &page {
            ConsolePage::Case(id) => ("Open the case", Some(message!("[pitlane show {id}]"))),
            ConsolePage::RestorePlan(node) => ("Open the recovery plan", Some(message!("[pitlane recovery {node}]"))),
            ConsolePage::Round(name) => ("Open the rolling update", Some(message!("[pitlane update show {name}]"))),
            ConsolePage::Recovery => ("Open the recovery status", Some(message!("[pitlane recovery]"))),
            ConsolePage::Node(_) => ("Look at the node", None),
            ConsolePage::StatusPageEditor => ("Open the status page", None),
            ConsolePage::Overview | ConsolePage::Schedules => return self,
        };
        self.with_link(label, page, command)
    }

    /// Adds a choice that leads to the page, or the command, that shows more.
    #[must_use]
    pub fn with_link(mut self, label: &str, page: ConsolePage, command: Option<Message>) -> Self {
        self.choices.push(ConcernChoice { label: label.to_owned(), consequence: Message::new(), page, command });
        self
    }
}

impl ConcernKind {
    /// Whether the cluster or a node has failed. Such a concern is red.
    pub fn is_outage(self) -> bool {
        matches!(self, Self::LostQuorum | Self::NodeFailed | Self::DownDuringUpdate | Self::NodeInRepair)
    }

    /// Whether this is part of pitlane's ordinary work.
    pub fn is_routine(self) -> bool {
        matches!(self, Self::Work | Self::Waiting)
    }
}

impl NextStep {
    /// Whether it ends the case of a failed node that is back.
    pub fn ends_case(self) -> bool {
        matches!(self, Self::ReportDone | Self::EndCase)
    }
}

impl fmt::Display for NextActor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Operator => "an operator",
            Self::Technician => "whoever does the work",
            Self::Pitlane => "pitlane",
            Self::Nobody => "nobody",
        })
    }
}
