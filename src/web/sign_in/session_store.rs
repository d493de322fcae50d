//! Starts, lists, ends and removes sessions in the store.

use std::cmp::Reverse;

use pitlane_model::api::sessions::SessionSummary;
use pitlane_model::locks::MutexExt;
use pitlane_model::people::AccountProvider;
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::time::time_after;
use pitlane_ports::{SignedInUser, random_hex};

use super::SignInService;
use super::sealed_renewal::seal_renewal;
use super::session::{
    AccountLogin, FinishedAttempt, SESSION_LIFETIME, SessionEnd, SessionLogin, StoredSession, sha256_hex,
};
use crate::auth::AcceptedTokens;
use crate::rate_limit::PeerAddress;

/// The most stored sessions of one login; a further one replaces the oldest. So a script that signs in for every page
/// cannot fill the store.
pub(super) const SESSIONS_PER_LOGIN_MAX: usize = 50;

/// Somebody who has just proved who they are.
pub(super) enum VerifiedLogin<'a> {
    Token(&'a str),
    Account(AccountProvider, SignedInUser),
}

impl SignInService {
    /// Stores a new session and returns its secret.
    pub(super) async fn start_session(&self, login: VerifiedLogin<'_>, peer: PeerAddress) -> Result<String, PortError> {
        let secret = random_hex::<32>();
        let now = self.clock.now();
        let login = match login {
            VerifiedLogin::Token(token) => SessionLogin::Token { token_sha256: sha256_hex(token) },
            VerifiedLogin::Account(provider, user) => SessionLogin::Account(AccountLogin {
                provider,
                user: SignedInUser { renewal: seal_renewal(&secret, &user.renewal), ..user },
                confirmed_at: now,
                checked_at: now,
                is_being_checked: false,
            }),
        };
        let mut earlier = self.records.read_records::<StoredSession>(RecordFilter::All).await?;
        earlier.retain(|session| is_same_login(&session.login, &login));
        earlier.sort_by_key(|session| (session.ended.is_some(), Reverse(session.started_at)));
        let session = StoredSession {
            secret_sha256: sha256_hex(&secret),
            login,
            address: peer.to_string(),
            started_at: now,
            expires_at: time_after(now, SESSION_LIFETIME),
            ended: None,
        };
        let mut writes: Vec<_> = earlier.iter().skip(SESSIONS_PER_LOGIN_MAX - 1).map(Record::to_removal).collect();
        writes.push(session.to_write());
        self.records.write_records(writes).await?;
        Ok(secret)
    }

    /// The sessions that have not ended, newest first.
    pub(super) async fn list_sessions(
        &self,
        tokens: &AcceptedTokens,
    ) -> Result<Vec<(StoredSession, SessionSummary)>, PortError> {
        let mut stored = self.records.read_records::<StoredSession>(RecordFilter::All).await?;
        stored.sort_by_key(|session| Reverse(session.started_at));
        let summarize = |session: StoredSession| {
            let caller = self.caller_of_session(&session, tokens).ok()?;
            let summary = SessionSummary {
                id: session.short_id(),
                person: self.people.name_of(caller.name.as_str()),
                login: caller.name.0,
                role: caller.role,
                address: session.address.clone(),
                started_at: session.started_at,
                expires_at: session.expires_at,
            };
            Some((session, summary))
        };
        Ok(stored.into_iter().filter_map(summarize).collect())
    }

    pub(super) async fn end_sessions(&self, sessions: &[StoredSession], end: SessionEnd) -> Result<(), PortError> {
        for session in sessions {
            self.sessions_in_use.lock_ignoring_poison().forget(&session.secret_sha256);
        }
        self.records.write_records(sessions.iter().map(|session| session.ended_by(end).to_write()).collect()).await
    }

    /// Ends the session to which `secret` belongs, if it is running.
    pub(super) async fn sign_out(&self, secret: &str) -> Result<(), PortError> {
        let key = sha256_hex(secret);
        self.sessions_in_use.lock_ignoring_poison().forget(&key);
        match self.records.find_record::<StoredSession>(key).await? {
            Some(session) if session.ended.is_none() => self.end_sessions(&[session], SessionEnd::SignedOut).await,
            _ => Ok(()),
        }
    }

    /// Deletes expired sessions and the marks of old sign-in attempts.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn remove_expired_sessions(&self) -> Result<(), PortError> {
        let now = self.clock.now();
        let sessions = self.records.read_records::<StoredSession>(RecordFilter::All).await?;
        let attempts = self.records.read_records::<FinishedAttempt>(RecordFilter::All).await?;
        let mut removals: Vec<_> =
            sessions.iter().filter(|one| one.expires_at <= now).map(Record::to_removal).collect();
        removals.extend(attempts.iter().filter(|one| one.expires_at <= now).map(Record::to_removal));
        if removals.is_empty() {
            return Ok(());
        }
        self.records.write_records(removals).await
    }
}

fn is_same_login(first: &SessionLogin, second: &SessionLogin) -> bool {
    match (first, second) {
        (SessionLogin::Token { token_sha256: first }, SessionLogin::Token { token_sha256: second }) => first == second,
        (SessionLogin::Account(first), SessionLogin::Account(second)) => {
            first.provider == second.provider && first.user.login == second.user.login
        }
        _ => false,
    }
}
