//! What can go wrong with a ticket system, each with the words that a person needs.

use std::time::Duration;

use pitlane_model::seen::Trouble;
use pitlane_net::http::Failure;
use reqwest::StatusCode;

use crate::template::FillError;

#[derive(Debug, thiserror::Error)]
pub enum TicketError {
    #[error("{0}")]
    Setup(String),
    #[error("{system}, while {doing}: {failure}{}", maybe(failure))]
    Call { system: String, doing: &'static str, failure: Failure },
    #[error("{system} is not at work ({status}) while {doing}")]
    NotAtWork { system: String, doing: &'static str, status: StatusCode },
    #[error("{system} does not know our token ({status})")]
    Unauthorised { system: String, status: StatusCode },
    #[error("{system} refused {doing} ({status}){}", because(why))]
    Refused { system: String, doing: &'static str, status: StatusCode, why: String },
    #[error("{system}: {why}")]
    Nonsense { system: String, why: String },
    /// Said yes, and when we looked again nothing had changed.
    #[error("{system} accepted {doing} and did not do it: {why}")]
    NotDone { system: String, doing: &'static str, why: String },
    #[error("no ticket carries {0}; was it deleted or moved out of our sight?")]
    NoTicket(String),
    #[error(
        "ticket {name} was opened and is not found by its id {id}: was it deleted or moved out of our sight, or does the \
         account's password or token not count any more?"
    )]
    Vanished { name: String, id: String },
    /// Its search may not show yet what we created a moment ago.
    #[error("{system} shows new tickets up to {} s late; looking once more before a ticket is created", lag.as_secs())]
    Lagging { system: String, lag: Duration },
}

fn because(why: &str) -> String {
    if why.is_empty() { String::new() } else { format!(": {why}") }
}

fn maybe(failure: &Failure) -> &'static str {
    if failure.certainly_not_sent() { "" } else { "; it may have happened" }
}

impl TicketError {
    /// Whether it happened is not known.
    pub fn unclear(&self) -> bool {
        match self {
            Self::Call { failure, .. } => !failure.certainly_not_sent(),
            Self::NotAtWork { .. } | Self::Nonsense { .. } => true,
            _ => false,
        }
    }
}

impl From<FillError> for TicketError {
    fn from(error: FillError) -> Self {
        Self::Setup(format!("the ticket {error}"))
    }
}

impl From<TicketError> for Trouble {
    fn from(error: TicketError) -> Self {
        let text = error.to_string();
        match error {
            TicketError::Setup(_) => Self::NotConfigured(text),
            TicketError::NotAtWork { .. } => Self::Unreachable(text),
            TicketError::Call { failure, .. } => failure.trouble_of_order(text),
            TicketError::Lagging { .. } => Self::TooSlow(text),
            TicketError::Unauthorised { .. }
            | TicketError::Refused { .. }
            | TicketError::NotDone { .. }
            | TicketError::NoTicket(_)
            | TicketError::Vanished { .. } => Self::Refused(text),
            TicketError::Nonsense { .. } => Self::Nonsense(text),
        }
    }
}

/// Words of a stranger, cut and cleaned for a status line.
pub fn short(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect::<String>().trim().to_owned()
}
