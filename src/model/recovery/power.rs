//! Switching a failed node's power through its BMC: an operator's order, the call that carries it out, and what the BMC
//! reports.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, Person};
use crate::message::{CommandWord, Message, ToMessage, display_as_message, message};
use crate::on_off::OnOff;
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_guest_ids;
use crate::time::Time;
use crate::time::age_at;

/// A server with much memory needs this long until it has joined the cluster.
const BOOT_TIME: Duration = Duration::from_secs(600);

/// An operator's order to switch a node off or on. An outage holds its latest order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerOrder {
    pub node: NodeName,
    pub to: OnOff,
    pub by: Person,
    /// The person who repeated the order, if the policy requires two.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second: Option<Person>,
    /// When the order was given.
    pub at: Time,
    /// The order fails if it is still in its present state at this time.
    pub deadline: Time,
    /// The healthy guests that may be stopped. It is set only if the node may be switched off while it is online.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_stop: Option<BTreeSet<GuestId>>,
    #[serde(flatten)]
    pub state: PowerOrderState,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum PowerOrderState {
    /// The policy requires that another person gives the same order.
    NeedsSecondPerson,
    /// The command is sent as soon as the BMC has answered with the node's serial number.
    Accepted,
    /// This state is stored before the command is sent, and the command is never sent again. Somebody may have switched
    /// the server back in the meantime.
    Sent {
        sent_at: Time,
    },
    /// The BMC has reported the ordered state.
    Confirmed {
        ended_at: Time,
    },
    Failed {
        ended_at: Time,
        why: String,
    },
}

impl PowerOrder {
    /// Whether the command is about to be sent, or its result is not known yet.
    pub fn is_running(&self) -> bool {
        matches!(self.state, PowerOrderState::Accepted | PowerOrderState::Sent { .. })
    }

    /// Whether the order has switched the server on so recently that it may still be booting.
    pub fn is_starting_node(&self, now: Time) -> bool {
        let is_on = matches!(self.state, PowerOrderState::Confirmed { ended_at } if age_at(now, ended_at) < BOOT_TIME);
        self.to == OnOff::On && (self.is_running() || is_on)
    }

    pub fn has_ended(&self) -> bool {
        matches!(self.state, PowerOrderState::Confirmed { .. } | PowerOrderState::Failed { .. })
    }

    /// The command line that gives this order.
    pub fn cli_command(&self) -> Message {
        format_power_command(&self.node, self.to, self.may_stop.as_ref())
    }
}

/// Formats the command line that switches a node. `may_stop` is as in [`PowerOrder`].
pub fn format_power_command(node: &NodeName, to: OnOff, may_stop: Option<&BTreeSet<GuestId>>) -> Message {
    let mut options: Vec<CommandWord> = Vec::new();
    if let Some(guests) = may_stop {
        options.push("--even-if-online".into());
        if !guests.is_empty() {
            let ids: Vec<_> = guests.iter().map(ToString::to_string).collect();
            options.extend(["--stop-guests".into(), CommandWord::Value(ids.join(","))]);
        }
    }
    message!("[pitlane recovery power-{} {node} {options..}]", power_state_name(to))
}

pub fn power_state_name(state: OnOff) -> &'static str {
    match state {
        OnOff::On => "on",
        OnOff::Off => "off",
    }
}

impl ToMessage for PowerOrder {
    fn to_message(&self) -> Message {
        let node = &self.node;
        let to = power_state_name(self.to);
        let by = &self.by;
        match &self.state {
            PowerOrderState::NeedsSecondPerson => message!(
                "{by} wants {node} switched {to}; a second person has to give the same order by {}",
                self.deadline
            ),
            PowerOrderState::Accepted => {
                let second = self.second.as_ref().map(|second| message!(" and {second}")).unwrap_or_default();

                let stopped: Vec<_> = self.may_stop.iter().flatten().copied().collect();
                let stops = if stopped.is_empty() {
                    Message::new()
                } else {
                    message!(", which may stop {}", format_guest_ids(&stopped))
                };
                message!("{by}{second} ordered {node} to be switched {to} through its BMC{stops}")
            }
            PowerOrderState::Sent { .. } => message!("The BMC of {node} is told to switch the power {to}"),
            PowerOrderState::Confirmed { .. } => message!("{node} is switched {to}, as its BMC confirms"),
            PowerOrderState::Failed { why, .. } => {
                message!("The order to switch {node} {to} failed: {}", join_into_one_line(why))
            }
        }
    }
}

display_as_message!(PowerOrder);

/// One power command for a BMC. The adapter sends it only to a system that reports `serial`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerCall {
    pub node: NodeName,
    pub to: OnOff,
    /// It is not serialized, because an operator proves with it that they have seen the server.
    #[serde(skip)]
    pub serial: String,
    /// The time of the decision, which is also the `sent_at` of the order.
    pub sent_at: Time,
    pub not_after: Time,
}

/// How a [`PowerCall`] ended. None of these says whether the power changed; only a later reading does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "outcome", rename_all = "kebab-case")]
pub enum PowerCallOutcome {
    /// The BMC accepted the command.
    Accepted,
    /// The BMC answered the command with an error, or not at all. Many do that if the server is in that state already.
    Doubtful { why: String },
    /// The command was not sent, or the account may not give it.
    Rejected { why: String },
}

/// The outcome of a node's last [`PowerCall`]. It is kept in memory only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerCallReport {
    /// The `sent_at` of the call.
    pub sent_at: Time,
    pub outcome: PowerCallOutcome,
}

/// What a BMC reports about the system that has the node's serial number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PowerReading {
    Known(OnOff),
    /// The power is changing, or the BMC does not report it.
    Undetermined,
    /// No system of this BMC has the serial number.
    OtherMachine,
    /// Another node's BMC reports the serial number too.
    SharedSerial,
}
