//! Recovery cards and plans as the command line, the API and the pages show them.

mod backup_option;
mod execution;
mod monthly_report;
mod readiness;
mod test_schedule;
mod text;

use std::collections::BTreeMap;

pub use backup_option::BackupOption;
pub use execution::{GuestExecutionView, PowerControl, PowerOffer, RecoveryApprovalView, RecoveryOffer};
pub use monthly_report::{
    MonthlyRecoveryReport, MonthlyReportInputs, ReportMonth, ReportedGuest, ReportedOutage, ReportedTest,
    describe_test_result,
};
pub use readiness::{DataLoss, DataLossOutlook, RecoveryOutlook, explain_red_count};
use serde::{Deserialize, Serialize};
pub use test_schedule::{NextRestoreTest, RestoreTestSchedule, RestoreTestStage, RunningRestoreTest, UntestableGuest};

use crate::ids::{CaseId, CustomerId, GuestId, NodeName};
use crate::message::Message;
use crate::observed::GuestDisk;
use crate::recovery::{CardColour, LastBackup, RecoveryFinding, RestorePlan, RestoreTest};
use crate::text::words::format_guest_ids;
use crate::time::{Period, Time};

#[derive(Clone, Debug, Default, Deserialize)]
pub struct RecoveryQuery {
    /// Limits the cards to this node, and adds its plan.
    pub node: Option<NodeName>,
    /// Plans the restore test for this guest instead of the one that is next due.
    pub trial: Option<GuestId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecoveryView {
    /// When backups and replication were last read, if ever.
    pub read_at: Option<Time>,
    /// The headline of each node's outage.
    pub outages: BTreeMap<NodeName, String>,
    /// The nodes that are offline, except spare ones. The cards then assume that a further node fails.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offline_nodes: Vec<NodeName>,
    /// The guests' cards, most harmful first.
    pub cards: Vec<GuestCard>,
    pub plan: Option<RecoveryPlan>,
    pub trial: Option<RestoreTestPlan>,
    /// The recorded restore tests, newest first.
    pub trials: Vec<RestoreTest>,
    /// The automatic restore tests; `None` if they are off and no copy is left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tests: Option<RestoreTestSchedule>,
    /// pitlane can only print the commands of a recovery or a restore test.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_restore_key: bool,
}

/// How a guest would be recovered if its node failed now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GuestCard {
    pub guest: GuestId,
    pub name: String,
    pub node: NodeName,
    pub owner: Option<CustomerId>,
    pub colour: CardColour,
    pub way_back: RestorePlan,
    /// The time to recover, from the first command, including the wait for the guests ahead of this one.
    pub back_in: Option<Period>,
    /// The recovery time that the guest's owner was promised.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promised: Option<Period>,
    pub lost: Message,
    #[serde(default)]
    pub data_loss: DataLoss,
    /// The backup that would remain if the guest's storage were lost too.
    pub backup: LastBackup,
    /// The guest's newest restore test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_test: Option<RestoreTest>,
    pub findings: Vec<RecoveryFinding>,
    pub disks: Vec<GuestDisk>,
    pub start_order: Option<u32>,
    pub network: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecoveryPlan {
    pub node: NodeName,
    pub at: Time,
    pub headline: String,
    /// When the outage began; `None` if this plan is for a hypothetical outage.
    pub since: Option<Time>,
    pub offline: bool,
    pub case: Option<CaseId>,
    pub begun: bool,
    /// The steps that must precede the restores of the guests.
    pub first: Vec<RecoveryInstruction>,
    pub witnesses: Vec<NodeOffEvidence>,
    pub lines: Vec<GuestRestoreView>,
    pub home: Vec<RecoveryInstruction>,
    /// The guests that are on other nodes and have not moved back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub away: Vec<GuestId>,
    /// Those of them that a running failback has yet to move, beginning with the one that is under way.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moving_back: Vec<GuestId>,
    /// Those of them that pitlane does not move back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staying: Vec<GuestLeftByFailback>,
    /// The guests that are down and whose owner is unknown, so that nobody is told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unowned: Vec<GuestId>,
    /// Set during an outage if pitlane has the key for `pitlane-restore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<RecoveryApprovalView>,
    /// Set during an outage if the node's BMC has a power account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub power: Option<PowerControl>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestLeftByFailback {
    pub guest: GuestId,
    pub name: String,
    pub node: NodeName,
    pub why: String,
}

/// One source of evidence, and whether it proves that the guests are not running on their node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeOffEvidence {
    pub witness: String,
    pub proves: bool,
    pub says: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GuestRestoreView {
    pub guest: GuestId,
    pub name: String,
    pub owner: Option<CustomerId>,
    pub state: GuestRestoreState,
    /// The guest did not run at the failure and is not started, so it counts neither as down nor as back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_off: bool,
    pub way: String,
    pub takes: Option<Period>,
    /// The expected or observed time of recovery.
    pub back_at: Option<Time>,
    pub lost: Message,
    pub notes: Vec<Message>,
    pub todo: Option<RecoveryInstruction>,
    /// The method, target and data behind `way` and `lost`; `None` if the guest has no plan, or did not follow it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way_back: Option<RestorePlan>,
    /// The age of the backup or replica at the time of the failure; `None` if no data is lost or the age is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_loss: Option<Period>,
    /// The recovery time that the guest's owner was promised, counted from the failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promised: Option<Period>,
    /// `None` without the key for `pitlane-restore`, and for a guest that is back, stays, or is left to HA.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub execution: Option<GuestExecutionView>,
    /// The backups that `recovery choose` accepts at present, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backups: Vec<BackupOption>,
    /// The backups that `recovery failed` has given up, in the order of the reports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub given_up_backups: Vec<String>,
    /// The planned backup, if nothing shows that it has been tried. `recovery failed` keeps it, unless told otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untried_backup: Option<String>,
    /// When a later failure hit the guest; `None` if it has been down since the outage began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestRestoreState {
    /// The restore may not start yet, so its commands are shown commented out.
    Waits,
    Ready,
    LeftToHa,
    UnderWay,
    NoWay,
    Done,
    Skipped,
}

/// An instruction with the shell commands that carry it out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryInstruction {
    pub text: Message,
    pub commands: Vec<Message>,
    /// Set if the commands only ask pitlane for this, so that the web UI can offer a form in their place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<RecoveryAction>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum RecoveryAction {
    Begin {
        node: NodeName,
    },
    ConfirmPowerOff {
        node: NodeName,
    },
    PowerOff {
        node: NodeName,
    },
    PowerOn {
        node: NodeName,
    },
    Approve {
        node: NodeName,
    },
    Stop {
        node: NodeName,
    },
    Failback {
        node: NodeName,
        #[serde(default)]
        guests: Vec<GuestId>,
    },
    Close {
        node: NodeName,
    },
    SkipGuest,
    RecordRestoreTest,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreTestPlan {
    pub guest: GuestId,
    pub name: String,
    pub from: String,
    pub to: String,
    pub steps: Vec<RecoveryInstruction>,
}

impl RecoveryPlan {
    pub fn guests_that_ran(&self) -> impl Iterator<Item = &GuestRestoreView> {
        self.lines.iter().filter(|line| !line.was_off)
    }

    pub fn count_guests_back(&self) -> usize {
        self.guests_that_ran().filter(|line| line.state == GuestRestoreState::Done).count()
    }
}

impl RecoveryView {
    /// Removes the owners, for users who may not see customer data.
    pub fn hide_owners(&mut self) {
        self.cards.iter_mut().for_each(|card| card.owner = None);
        self.plan.iter_mut().flat_map(|plan| &mut plan.lines).for_each(|line| line.owner = None);
    }

    pub fn count_cards(&self, colour: CardColour) -> usize {
        self.cards.iter().filter(|card| card.colour == colour).count()
    }

    /// Each distinct finding with the guests that have it. Findings that make a card red come first. Each group is
    /// sorted by severity.
    pub fn findings_with_affected_guests(&self) -> Vec<(CardColour, &RecoveryFinding, Vec<GuestId>)> {
        group_guests_by_finding(self.cards.iter().map(|card| (card.guest, card.colour, card.findings.as_slice())))
    }
}

/// Lists each distinct finding with the guests that have it. Each card is given as its guest, colour and findings.
/// Findings that make a card red come first. Each group is sorted by severity.
pub fn group_guests_by_finding<'a>(
    cards: impl Iterator<Item = (GuestId, CardColour, &'a [RecoveryFinding])>,
) -> Vec<(CardColour, &'a RecoveryFinding, Vec<GuestId>)> {
    let mut all = BTreeMap::new();
    for (guest, card_colour, findings) in cards {
        for finding in findings {
            let colour = if finding.kind.is_red() { card_colour } else { CardColour::Yellow };
            let key = (colour, finding.kind, &finding.text, &finding.remedy);
            all.entry(key).or_insert((colour, finding, Vec::new())).2.push(guest);
        }
    }
    all.values_mut().for_each(|(.., guests)| guests.sort());
    all.into_values().collect()
}

impl RecoveryInstruction {
    /// Names the guests whose owners get no letter about an outage; `None` if there are none.
    pub fn for_unowned_guests(guests: &[GuestId]) -> Option<Self> {
        let text = format!(
            "No owner is known for {}, so nobody is notified. Add the owner to the customer list; that takes effect \
             within a minute.",
            format_guest_ids(guests)
        );
        (!guests.is_empty()).then(|| Self::new(text, []))
    }

    pub fn new(text: impl Into<Message>, commands: impl IntoIterator<Item = String>) -> Self {
        Self::suggesting(text, commands.into_iter().map(Message::from_shell_command))
    }

    /// An instruction whose commands are pitlane's own.
    pub fn suggesting(text: impl Into<Message>, commands: impl IntoIterator<Item = Message>) -> Self {
        Self { text: text.into(), commands: commands.into_iter().collect(), action: None }
    }

    #[must_use]
    pub fn with_action(self, action: RecoveryAction) -> Self {
        Self { action: Some(action), ..self }
    }
}

impl GuestRestoreState {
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
