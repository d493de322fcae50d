//! The HTTP errors of the simulated Proxmox.

use pitlane_model::seen::PortError;

/// An HTTP error status with its text, which is used as the reason phrase and as the body's `message`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{status} {text}")]
pub struct SimRefusal {
    /// The HTTP status: 400, 403, 500, 595 or 596. The member that proxies a call sends 595 and 596, with an empty
    /// body.
    pub status: u16,
    pub text: String,
    /// For a 400, the invalid parameter, which is the key in `errors`.
    pub parameter: Option<&'static str>,
}

impl SimRefusal {
    /// Returns the status 500 that Proxmox sends when its Perl code calls `die`. This status describes the cluster's
    /// state; it does not mean that the API is down.
    pub(crate) fn server_error(text: impl Into<String>) -> Self {
        Self { status: 500, text: text.into(), parameter: None }
    }

    pub(crate) fn invalid_param(name: &'static str, text: impl Into<String>) -> Self {
        Self { status: 400, text: text.into(), parameter: Some(name) }
    }

    pub(crate) fn permission_denied(path: &str, privilege: &str) -> Self {
        Self { status: 403, text: format!("Permission check failed ({path}, {privilege})"), parameter: None }
    }

    pub(crate) fn no_route() -> Self {
        Self { status: 595, text: "No route to host".into(), parameter: None }
    }

    pub(crate) fn no_quorum() -> Self {
        Self::server_error("cluster not ready - no quorum?")
    }

    pub(crate) fn guest_locked(lock: &str) -> Self {
        Self::server_error(format!("VM is locked ({lock})"))
    }
}

impl From<SimRefusal> for PortError {
    fn from(refusal: SimRefusal) -> Self {
        match refusal.status {
            595 => Self::Unreachable(refusal.text),
            596 => Self::TooSlow(refusal.text),
            _ => Self::Refused(refusal.text),
        }
    }
}
