//! A pinned certificate is trusted until the server shows another one. Renewal therefore cuts pitlane off, and the date on
//! which the certificate expires tells when that will be.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::time::{Time, after};

/// Proxmox renews a certificate from ACME 30 days before it expires; this leaves two weeks to act.
const WARN_BEFORE: Duration = Duration::from_secs(45 * 24 * 3600);

/// What a server with a pinned certificate showed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum PinState {
    /// A certificate that is pinned.
    Matches { expires_at: Time, self_signed: bool },
    /// Another certificate, with this fingerprint.
    Replaced { sha256: String },
}

impl PinState {
    /// The certificate was replaced, or may be at any time soon.
    pub fn needs_attention(&self, now: Time) -> bool {
        match self {
            Self::Matches { expires_at, .. } => *expires_at <= after(now, WARN_BEFORE),
            Self::Replaced { .. } => true,
        }
    }

    /// Access ends even if nobody does anything. No authority renews a self-signed certificate, and a pin ignores its dates.
    pub fn ends_access_soon(&self, now: Time) -> bool {
        self.needs_attention(now) && !matches!(self, Self::Matches { self_signed: true, .. })
    }

    /// One sentence with the remedy. `server`: a member's name, or a key of the configuration.
    pub fn describe(&self, server: &str) -> String {
        let see = "see docs/ACCESS.md#certificates-of-the-members";
        match self {
            Self::Matches { expires_at, .. } => format!(
                "the pinned certificate of {server} expires on {}, and pitlane loses access when it is renewed (with ACME 30 days \
                 earlier); trust its authority instead, or pin the new one in time: {see}",
                expires_at.strftime("%Y-%m-%d")
            ),
            Self::Replaced { sha256 } => format!(
                "{server} shows a certificate that is not pinned, SHA-256 {sha256}; if it was renewed, pin this fingerprint: {see}"
            ),
        }
    }
}
