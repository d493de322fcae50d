//! The requests and results of `pitlane drill`, and the two records that a drill leaves in the store.

use serde::{Deserialize, Serialize};

use crate::alert::labels::Labels;
use crate::ids::NodeName;
use crate::record::Record;
use crate::time::Time;

/// A link of the chain from a failed part to its ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrillLink {
    Sensor,
    Scrape,
    Rules,
    Alerting,
    Route,
    Webhook,
    Policy,
    Channels,
    Ticket,
}

impl DrillLink {
    /// Whether the link carries the alert, and so depends on the links before it.
    pub fn is_on_alert_path(self) -> bool {
        !matches!(self, Self::Sensor | Self::Policy | Self::Channels | Self::Ticket)
    }

    /// Whether its result depends on which source reads the node's fans.
    pub fn depends_on_sensor(self) -> bool {
        matches!(self, Self::Sensor | Self::Rules | Self::Policy)
    }
}

/// Asks for the test of one link.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DrillRequest {
    /// Random hexadecimal digits, the same in all requests of a drill.
    pub id: String,
    pub node: NodeName,
    pub link: DrillLink,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "DrillAnswer", into = "DrillAnswer")]
pub enum DrillResult {
    Passed(String),
    /// The link works, but a repair could not begin today.
    WouldWait(String),
    /// The site does not have this link.
    Skipped(String),
    /// The site has this link, and pitlane cannot read it.
    NotChecked(String),
    /// Ask again. The text says what is wrong if the result stays the same.
    Waiting(String),
    Failed(String),
}

/// A result in JSON. Scripts know four results, so the other two are flags.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DrillAnswer {
    pub result: DrillOutcome,
    pub text: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub not_checked: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub would_wait: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrillOutcome {
    Passed,
    Skipped,
    Waiting,
    Failed,
}

impl From<DrillResult> for DrillAnswer {
    fn from(result: DrillResult) -> Self {
        let not_checked = matches!(result, DrillResult::NotChecked(_));
        let would_wait = matches!(result, DrillResult::WouldWait(_));
        let (result, text) = match result {
            DrillResult::Passed(text) | DrillResult::WouldWait(text) => (DrillOutcome::Passed, text),
            DrillResult::Skipped(text) | DrillResult::NotChecked(text) => (DrillOutcome::Skipped, text),
            DrillResult::Waiting(text) => (DrillOutcome::Waiting, text),
            DrillResult::Failed(text) => (DrillOutcome::Failed, text),
        };
        Self { result, text, not_checked, would_wait }
    }
}

impl From<DrillAnswer> for DrillResult {
    fn from(DrillAnswer { result, text, not_checked, would_wait }: DrillAnswer) -> Self {
        match result {
            DrillOutcome::Passed if would_wait => Self::WouldWait(text),
            DrillOutcome::Passed => Self::Passed(text),
            DrillOutcome::Skipped if not_checked => Self::NotChecked(text),
            DrillOutcome::Skipped => Self::Skipped(text),
            DrillOutcome::Waiting => Self::Waiting(text),
            DrillOutcome::Failed => Self::Failed(text),
        }
    }
}

/// A drill's alert. The instance whose webhook received it writes it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ReceivedDrillAlert {
    pub id: String,
    pub at: Time,
    pub labels: Labels,
}

impl Record for ReceivedDrillAlert {
    const KIND: &'static str = "drill-alert";

    fn key(&self) -> String {
        self.id.clone()
    }
}

/// A test ticket that may be open. The drill writes it once, before it creates the ticket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OwedDrillTicket {
    pub id: String,
    pub at: Time,
}

impl Record for OwedDrillTicket {
    const KIND: &'static str = "drill-ticket";

    fn key(&self) -> String {
        self.id.clone()
    }
}
