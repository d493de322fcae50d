//! What goes wrong when an Alertmanager is asked.

use pitlane_model::seen::Trouble;
use pitlane_net::http::{Failure, Setup};
use reqwest::{StatusCode, Url};

#[derive(Debug, thiserror::Error)]
pub enum PollError {
    #[error("the Alertmanager's address {0} cannot be asked")]
    Url(Url),
    #[error("there is no Alertmanager to ask")]
    Nobody,
    #[error("the client for the Alertmanagers: {0}")]
    Setup(#[from] Setup),
    #[error("{0}")]
    Call(#[from] Failure),
    #[error("it does not accept our login ({0})")]
    Unauthorised(StatusCode),
    #[error("it refuses ({status}): {text}")]
    Refused { status: StatusCode, text: String },
    #[error("it is not at work ({0})")]
    NotAtWork(StatusCode),
    #[error(
        "it has no receiver {wanted}, so no alarm leads to a drain; write one of {known} as alertmanager.receiver"
    )]
    NoReceiver { wanted: String, known: String },
    #[error("its answer: {0}")]
    Garbled(String),
}

impl From<PollError> for Trouble {
    fn from(error: PollError) -> Self {
        let text = error.to_string();
        match error {
            PollError::Url(_) | PollError::Nobody | PollError::Setup(_) => Self::NotConfigured(text),
            PollError::Call(failure) => failure.trouble(text),
            PollError::NotAtWork(_) => Self::Unreachable(text),
            PollError::Unauthorised(_) | PollError::Refused { .. } | PollError::NoReceiver { .. } => {
                Self::Refused(text)
            }
            PollError::Garbled(_) => Self::Nonsense(text),
        }
    }
}
