//! Signing in with OpenID Connect: sends the browser to the provider, and receives it back.
//!
//! An attempt lives in a cookie. That binds it to one browser, lets any instance finish it, and keeps strangers from
//! writing to the store. The store only records that an attempt succeeded, so that it cannot succeed again.

use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use pitlane_model::people::AccountProvider;
use pitlane_model::record::Record;
use pitlane_model::time::{Time, time_after};
use pitlane_ports::{SignInRedirect, SignInRefusal, SignInSecret, random_hex};
use serde::Deserialize;

use super::cookies::{clear_cookie, read_cookie, set_cookie};
use super::forms::{SignInOutcome, accept_account, start_session_or_refuse};
use super::page::{SignInFailure, SignInForms, SignInQuery, refuse_sign_in};
use super::return_path::ReturnPath;
use super::session::{FinishedAttempt, SESSION_LIFETIME, sha256_hex};
use crate::access_table::AccessGate;
use crate::extract::Query;
use crate::rate_limit::PeerAddress;

/// How long a person may take on the provider's pages.
pub(super) const ATTEMPT_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// The content of an attempt's cookie.
struct BrowserAttempt {
    state_sha256: String,
    expires_at: Time,
    next: ReturnPath,
    secret: SignInSecret,
}

impl BrowserAttempt {
    fn to_cookie_value(&self) -> String {
        let next = BASE64_URL_SAFE_NO_PAD.encode(self.next.as_str());
        format!("{}.{}.{next}.{}", self.state_sha256, self.expires_at.as_second(), self.secret.0)
    }

    fn from_cookie_value(value: &str) -> Option<Self> {
        let mut parts = value.splitn(4, '.');
        let state_sha256 = parts.next()?.to_owned();
        let expires_at = Time::from_second(parts.next()?.parse().ok()?).ok()?;
        let next = String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(parts.next()?).ok()?).ok()?;
        let secret = SignInSecret(parts.next()?.to_owned());
        Some(Self { state_sha256, expires_at, next: ReturnPath::parse(&next)?, secret })
    }
}

/// Each attempt has its own cookie, so that two tabs can sign in at once. With the prefix `__Host-`, which needs HTTPS,
/// browsers let no other host of the domain set the cookie.
fn attempt_cookie_name(gate: &AccessGate, state_sha256: &str) -> String {
    format!("{}pitlane-sign-in-{state_sha256:.8}", if gate.access.secure { "__Host-" } else { "" })
}

pub(super) async fn begin_sign_in(
    State(gate): State<AccessGate>,
    peer: PeerAddress,
    Query(query): Query<SignInQuery>,
) -> Response {
    let Some(next) = ReturnPath::parse(&query.next) else {
        return refuse_sign_in(&gate, &SignInForms::default(), SignInFailure::ForeignReturnPath).await;
    };
    let redirect = match ask_for_redirect(&gate, peer).await {
        Ok(redirect) => redirect,
        Err(failure) => return refuse_sign_in(&gate, &SignInForms { next, ..SignInForms::default() }, failure).await,
    };
    let expires_at = time_after(gate.sign_in.clock.now(), ATTEMPT_LIFETIME);
    let attempt =
        BrowserAttempt { state_sha256: sha256_hex(&redirect.state), expires_at, next, secret: redirect.attempt };
    let mut response = Redirect::to(&redirect.url).into_response();
    let name = attempt_cookie_name(&gate, &attempt.state_sha256);
    set_cookie(&mut response, &gate, &name, &attempt.to_cookie_value(), ATTEMPT_LIFETIME);
    response
}

async fn ask_for_redirect(gate: &AccessGate, peer: PeerAddress) -> Result<SignInRedirect, SignInFailure> {
    let oidc = gate.sign_in.providers.oidc.as_ref().ok_or(SignInFailure::NotConfigured)?;
    gate.rate_limiter.count_sign_in_redirect(peer).map_err(|secs| SignInFailure::TooOften { secs })?;
    oidc.begin().await.map_err(|refusal| {
        tracing::warn!(detail = refusal.detail(), "a sign-in cannot begin: {refusal}");
        SignInFailure::Provider(refusal)
    })
}

/// What the provider appends to the callback. Without a `code`, it has declined.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct CallbackQuery {
    state: String,
    code: String,
}

pub(super) async fn finish_sign_in(
    State(gate): State<AccessGate>,
    peer: PeerAddress,
    headers: HeaderMap,
    Query(query): Query<CallbackQuery>,
) -> Response {
    let state_sha256 = sha256_hex(&query.state);
    let name = attempt_cookie_name(&gate, &state_sha256);
    let attempt = read_cookie(&headers, &name).and_then(BrowserAttempt::from_cookie_value);
    let attempt = attempt.filter(|attempt| attempt.state_sha256 == state_sha256);
    let next = attempt.as_ref().map(|attempt| attempt.next.clone()).unwrap_or_default();
    let outcome = exchange_code(&gate, peer, attempt, &query.code).await;
    let forms = SignInForms { next, ..SignInForms::default() };
    let mut response = start_session_or_refuse(&gate, peer, &headers, &forms, outcome).await;
    clear_cookie(&mut response, &gate, &name);
    response
}

async fn exchange_code(
    gate: &AccessGate,
    peer: PeerAddress,
    attempt: Option<BrowserAttempt>,
    code: &str,
) -> SignInOutcome<'static> {
    let records = &gate.sign_in.records;
    let now = gate.sign_in.clock.now();
    let oidc = gate.sign_in.providers.oidc.as_ref().ok_or(SignInFailure::NotConfigured)?;
    let attempt = attempt.filter(|attempt| now < attempt.expires_at).ok_or(SignInFailure::UnknownAttempt)?;
    if code.is_empty() {
        return Err(SignInFailure::Declined);
    }
    let counted = gate.rate_limiter.begin_sign_in(peer, None).map_err(|secs| SignInFailure::TooOften { secs })?;
    let already_used = || SignInFailure::Provider(SignInRefusal::CodeRefused);
    // A provider that sees a code twice may revoke the session that the first use began, so do not pass it on.
    let finished = records.find_record::<FinishedAttempt>(attempt.state_sha256.clone()).await;
    if finished.map_err(|_| SignInFailure::StoreFailed)?.is_some() {
        return Err(already_used());
    }
    let answer = oidc.finish(&attempt.secret, code).await;
    gate.rate_limiter.finish_sign_in(counted, answer.as_ref().err());
    let accepted = accept_account(AccountProvider::Oidc, answer)?;
    let expires_at = time_after(now, SESSION_LIFETIME);
    let mark = FinishedAttempt { state_sha256: attempt.state_sha256, writer: random_hex::<8>(), expires_at };
    match records.compare_and_write_record(None, mark.to_write()).await {
        Ok(true) => Ok(accepted),
        Ok(false) => Err(already_used()),
        Err(_) => Err(SignInFailure::StoreFailed),
    }
}
