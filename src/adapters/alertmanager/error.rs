//! Errors of calls to Alertmanager's API.

use pitlane_model::seen::PortError;
use pitlane_net::http::{HttpCallError, HttpSetupError};
use reqwest::{StatusCode, Url};

#[derive(Debug, thiserror::Error)]
pub enum PollError {
    #[error("the Alertmanager address {0} is not usable")]
    Url(Url),
    #[error("there is no Alertmanager to ask")]
    NoInstances,
    #[error("the client for the Alertmanagers: {0}")]
    Setup(#[from] HttpSetupError),
    #[error("{0}")]
    Call(#[from] HttpCallError),
    #[error("it does not accept our login ({0})")]
    Unauthorised(StatusCode),
    #[error("it refuses ({status}): {text}")]
    Refused { status: StatusCode, text: String },
    #[error("it is unavailable ({0})")]
    Unavailable(StatusCode),
    #[error(
        "it has no receiver {wanted}, so no alert leads to a drain; add the shipped route and receiver to alertmanager.yml and reload it, or correct alertmanager.receiver (it has {known})"
    )]
    NoReceiver { wanted: String, known: String },
    #[error("its answer: {0}")]
    BadResponse(String),
}

impl From<PollError> for PortError {
    fn from(error: PollError) -> Self {
        let text = error.to_string();
        match error {
            PollError::Url(_) | PollError::NoInstances | PollError::Setup(_) => Self::NotConfigured(text),
            PollError::Call(failure) => failure.to_port_error_for_read(text),
            PollError::Unavailable(_) => Self::Unreachable(text),
            PollError::Unauthorised(_) | PollError::Refused { .. } | PollError::NoReceiver { .. } => {
                Self::Refused(text)
            }
            PollError::BadResponse(_) => Self::BadResponse(text),
        }
    }
}
