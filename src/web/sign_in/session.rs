//! The stored form of a session. The browser holds a random secret; the store holds only its hash.

use std::time::Duration;

use pitlane_model::impl_to_json;
use pitlane_model::people::AccountProvider;
use pitlane_model::record::Record;
use pitlane_model::time::Time;
use pitlane_ports::SignedInUser;
use pitlane_readers::impl_from_json;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// A session lasts one working day.
pub(super) const SESSION_LIFETIME: Duration = Duration::from_secs(12 * 3600);
/// How many digits of the hash identify a session in lists.
const ID_DIGITS: usize = 12;

/// Any instance may write a session. Ending one overwrites it; every other change compares before it writes, so that
/// it cannot bring an ended session back.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct StoredSession {
    pub secret_sha256: String,
    pub login: SessionLogin,
    pub address: String,
    pub started_at: Time,
    pub expires_at: Time,
    /// An ended session is kept until it expires, so that its owner can be told why it ended.
    pub ended: Option<SessionEnd>,
}

/// How the person signed in.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum SessionLogin {
    /// Name and role are not stored: they are looked up in the current configuration for each request.
    Token {
        token_sha256: String,
    },
    Account(AccountLogin),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct AccountLogin {
    pub provider: AccountProvider,
    /// The provider's last answer. Its `renewal` is encrypted with the session's secret.
    pub user: SignedInUser,
    /// When the provider last confirmed the role.
    pub confirmed_at: Time,
    /// When an instance last began to ask the provider.
    pub checked_at: Time,
    pub is_being_checked: bool,
}

/// Why a session is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SessionEnd {
    Expired,
    SignedOut,
    Revoked,
    TokenRemoved,
    RoleRemoved,
    /// The provider ended the session, disabled the account, or is no longer configured.
    ProviderEnded,
}

impl StoredSession {
    pub(super) fn short_id(&self) -> String {
        self.secret_sha256.chars().take(ID_DIGITS).collect()
    }

    pub(super) fn ended_by(&self, end: SessionEnd) -> Self {
        let mut ended = Self { ended: Some(end), ..self.clone() };
        if let SessionLogin::Account(account) = &mut ended.login {
            account.user.renewal = Default::default();
        }
        ended
    }
}

impl Record for StoredSession {
    const KIND: &'static str = "session";

    fn key(&self) -> String {
        self.secret_sha256.clone()
    }
}

/// Marks an attempt to sign in with OpenID Connect as finished. Only the instance that creates it starts a session.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct FinishedAttempt {
    pub state_sha256: String,
    /// Random, so that two instances never write the same document.
    pub writer: String,
    pub expires_at: Time,
}

impl Record for FinishedAttempt {
    const KIND: &'static str = "finished-sign-in";

    fn key(&self) -> String {
        self.state_sha256.clone()
    }
}

impl_from_json!(StoredSession, FinishedAttempt);
impl_to_json!(StoredSession, FinishedAttempt);

pub(super) fn sha256_hex(secret: &str) -> String {
    hex::encode(Sha256::digest(secret.as_bytes()))
}
