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
        !matches!(self, Self::Policy | Self::Channels | Self::Ticket)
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
#[serde(rename_all = "kebab-case", tag = "result", content = "text")]
pub enum DrillResult {
    Passed(String),
    Skipped(String),
    /// Ask again. The text says what is wrong if the result stays the same.
    Waiting(String),
    Failed(String),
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
