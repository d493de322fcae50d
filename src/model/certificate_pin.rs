//! Warns about pinned certificates. A pin is valid only until the server presents another certificate, so a renewal
//! cuts off pitlane's access. The expiry date predicts when that will happen.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::time::{Time, time_after};

/// How long before a certificate expires the warning begins. Proxmox renews an ACME certificate 30 days before it
/// expires; this leaves two weeks to act.
const WARN_BEFORE: Duration = Duration::from_secs(45 * 24 * 3600);

/// The result of comparing a server's certificate with its pin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum PinState {
    /// The server presented a pinned certificate.
    Matches { expires_at: Time, self_signed: bool },
    /// The server presented a different certificate, with this fingerprint.
    Replaced { sha256: String },
}

impl PinState {
    /// Whether the certificate was replaced or may be renewed soon.
    pub fn needs_attention(&self, now: Time) -> bool {
        match self {
            Self::Matches { expires_at, .. } => is_too_short_for_pin(*expires_at, now),
            Self::Replaced { .. } => true,
        }
    }

    /// Whether pitlane has lost access to the server, or soon will unless somebody acts. The expiry of a self-signed
    /// certificate does not count: no authority renews such a certificate, and a pinned certificate is accepted even
    /// after it expires.
    pub fn is_server_access_lost_or_expiring(&self, now: Time) -> bool {
        self.needs_attention(now) && !matches!(self, Self::Matches { self_signed: true, .. })
    }

    /// Describes the problem and its remedy. `server` is a member's name or a configuration key.
    pub fn describe(&self, server: &str) -> String {
        let see = "see docs/reference/permissions.md#certificates-of-the-nodes";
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

pub fn is_too_short_for_pin(expires_at: Time, now: Time) -> bool {
    expires_at <= time_after(now, WARN_BEFORE)
}

/// Removes the label that `openssl x509 -fingerprint -sha256` prints before the digits.
pub fn strip_fingerprint_label(text: &str) -> &str {
    match text.split_once('=') {
        Some((label, digits)) if label.trim().eq_ignore_ascii_case("sha256 fingerprint") => digits.trim(),
        _ => text.trim(),
    }
}
