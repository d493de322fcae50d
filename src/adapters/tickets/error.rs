//! Errors of ticket systems, with messages for the operator.

use std::time::Duration;

use pitlane_model::seen::PortError;
use pitlane_net::http::HttpCallError;
use reqwest::StatusCode;

use crate::template::TemplateRenderError;

#[derive(Debug, thiserror::Error)]
pub enum TicketError {
    #[error("{0}")]
    Setup(String),
    /// The store did not answer, so the id of the case's ticket is unknown.
    #[error("{0}")]
    CaseUnreadable(PortError),
    #[error("{system}, while {doing}: {failure}{}", message_suffix_if_outcome_unknown(failure))]
    Call { system: String, doing: &'static str, failure: HttpCallError },
    #[error("{system} is unavailable ({status}) while {doing}")]
    Unavailable { system: String, doing: &'static str, status: StatusCode },
    #[error("{system} does not accept the token ({status})")]
    Unauthorised { system: String, status: StatusCode },
    #[error("{system} refused {doing} ({status}){}", prefix_colon_unless_empty(why))]
    Refused { system: String, doing: &'static str, status: StatusCode, why: String },
    #[error("{system}: {why}")]
    BadResponse { system: String, why: String },
    /// The system accepted a change, but reading the ticket back shows that it was not applied.
    #[error("{system} accepted {doing} and did not do it: {why}")]
    NotApplied { system: String, doing: &'static str, why: String },
    #[error("no ticket carries {0}; was it deleted or moved where pitlane cannot read it?")]
    NoTicket(String),
    #[error(
        "ticket {name} was opened and is not found by its id {id}: was it deleted or moved where pitlane cannot read \
         it, or has the account's password or token expired?"
    )]
    Vanished { name: String, id: String },
    /// The search may not show a recently created ticket yet.
    #[error("{system} shows new tickets up to {} s late; searching once more before a ticket is created", lag.as_secs())]
    Lagging { system: String, lag: Duration },
}

fn prefix_colon_unless_empty(reason: &str) -> String {
    if reason.is_empty() { String::new() } else { format!(": {reason}") }
}

fn message_suffix_if_outcome_unknown(failure: &HttpCallError) -> &'static str {
    if failure.was_certainly_not_sent() { "" } else { "; it may have happened" }
}

impl TicketError {
    /// Whether the failed call may nevertheless have taken effect.
    pub(crate) fn may_have_taken_effect(&self) -> bool {
        match self {
            Self::Call { failure, .. } => !failure.was_certainly_not_sent(),
            Self::Unavailable { .. } | Self::BadResponse { .. } => true,
            _ => false,
        }
    }
}

impl From<TemplateRenderError> for TicketError {
    fn from(error: TemplateRenderError) -> Self {
        Self::Setup(format!("the ticket {error}"))
    }
}

impl From<TicketError> for PortError {
    fn from(error: TicketError) -> Self {
        let text = error.to_string();
        match error {
            TicketError::Setup(_) => Self::NotConfigured(text),
            TicketError::CaseUnreadable(cause) => cause,
            TicketError::Unavailable { .. } => Self::Unreachable(text),
            TicketError::Call { failure, .. } => failure.to_port_error_for_write(text),
            TicketError::Lagging { .. } => Self::TooSlow(text),
            TicketError::Unauthorised { .. }
            | TicketError::Refused { .. }
            | TicketError::NotApplied { .. }
            | TicketError::NoTicket(_)
            | TicketError::Vanished { .. } => Self::Refused(text),
            TicketError::BadResponse { .. } => Self::BadResponse(text),
        }
    }
}

/// Removes control characters from untrusted text and truncates it for a status line.
pub(crate) fn sanitize_message(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect::<String>().trim().to_owned()
}
