//! Converts this adapter's errors to the port's error type.

use pitlane_model::seen::PortError;

use super::error::{CredentialsProblem, ProxyFailure, PveError};

impl From<PveError> for PortError {
    fn from(error: PveError) -> PortError {
        let text = error.to_string();
        match error {
            PveError::Setup { source, .. } => PortError::NotConfigured(format!("{text}: {source}")),
            PveError::NoEndpoint { .. } | PveError::Unreachable { .. } => PortError::Unreachable(text),
            PveError::Connection { source, .. } => PortError::Unreachable(format!("{text}: {source}")),
            PveError::Proxy { failure: ProxyFailure::NotConnected, .. } => PortError::Unreachable(text),
            PveError::Proxy { .. } | PveError::TooSlow { .. } => PortError::TooSlow(text),
            PveError::OutcomeUnknown { because, .. } => PortError::TooSlow(format!("{text} ({because})")),
            PveError::NotAuthenticated { credentials: CredentialsProblem::Missing, .. } => {
                PortError::NotConfigured(format!("{text}; the API token did not arrive, is a proxy in between?"))
            }
            PveError::NotAuthenticated { credentials: CredentialsProblem::NotAccepted, .. } => PortError::Refused(
                format!("{text} (Proxmox says the same of a token that is wrong, expired, disabled or deleted)"),
            ),
            PveError::Forbidden { .. }
            | PveError::BadParameters { .. }
            | PveError::NoSuchTask { .. }
            | PveError::NotImplemented { .. }
            | PveError::Refused { .. } => PortError::Refused(text),
            PveError::BadResponse { .. } | PveError::TooLarge { .. } => PortError::BadResponse(text),
        }
    }
}
