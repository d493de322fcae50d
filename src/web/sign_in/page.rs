//! The sign-in page, and the redirect that leads to it. It shows the configured ways; the first has the dark button.

use std::time::Duration;

use axum::extract::State;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use pitlane_ports::{PasswordSignIn, SignInRefusal};
use serde::{Deserialize, Serialize};

use super::cookies::{SESSION_COOKIE, clear_cookie, session_secret};
use super::return_path::ReturnPath;
use super::session::SessionEnd;
use super::session_check::SessionRefusal;
use crate::access_table::AccessGate;
use crate::console::StatusMark;
use crate::console::layout::render_page_without_navigation;
use crate::console::marks::render_logo;
use crate::error::HttpRefusal;
use crate::extract::Query;

/// How long the page waits for Proxmox's realms. A token must work while Proxmox hangs.
const REALMS_TIMEOUT: Duration = Duration::from_secs(3);

/// The query of the sign-in page. A link can only choose among fixed messages.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct SignInQuery {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub next: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<SessionEnd>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unconfirmed: bool,
    /// A form was sent without a valid session.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unsaved: bool,
}

impl SignInQuery {
    pub(super) fn to_url(&self, gate: &AccessGate, path: &str) -> String {
        let query = serde_urlencoded::to_string(self).unwrap_or_default();
        format!("{}{path}{}{query}", gate.base_path(), if query.is_empty() { "" } else { "?" })
    }
}

/// Why an attempt to sign in failed, as a sentence for the person.
#[derive(Debug, thiserror::Error)]
pub(super) enum SignInFailure {
    #[error("This token is not known here, or may not use the web UI. Check that it is complete.")]
    WrongToken,
    #[error("{0}")]
    Provider(SignInRefusal),
    #[error("There were too many attempts. Try again in {secs} s.")]
    TooOften { secs: u64 },
    #[error("The link leads to another site after signing in, so it was not followed. You can sign in here instead.")]
    ForeignReturnPath,
    #[error("This sign-in was begun in another browser, has expired or was already used. Start again.")]
    UnknownAttempt,
    #[error("The identity provider did not sign you in. Start again, or ask an administrator for access.")]
    Declined,
    #[error("This way to sign in is not configured here.")]
    NotConfigured,
    #[error("The session cannot be stored, because pitlane's store fails. The command line works without a session.")]
    StoreFailed,
}

impl SignInFailure {
    fn status_code(&self) -> StatusCode {
        match self {
            Self::Provider(SignInRefusal::Unavailable { .. }) | Self::StoreFailed => StatusCode::SERVICE_UNAVAILABLE,
            Self::Provider(SignInRefusal::NoRole { .. }) => StatusCode::FORBIDDEN,
            Self::WrongToken | Self::Provider(_) | Self::UnknownAttempt | Self::Declined => StatusCode::UNAUTHORIZED,
            Self::TooOften { .. } => StatusCode::TOO_MANY_REQUESTS,
            Self::ForeignReturnPath => StatusCode::BAD_REQUEST,
            Self::NotConfigured => StatusCode::NOT_FOUND,
        }
    }
}

/// What the page's forms start with. It never holds a password or a token.
#[derive(Default)]
pub(super) struct SignInForms {
    pub next: ReturnPath,
    pub user: String,
    pub realm: String,
    pub was_token_sent: bool,
}

/// Answers a request for a page that has no valid session. `refusal` is `None` if it came without a cookie.
pub(crate) fn redirect_to_sign_in(gate: &AccessGate, request: &Parts, refusal: Option<SessionRefusal>) -> Response {
    let next = ReturnPath::of_request(gate, request).as_str().to_owned();
    let mut query = SignInQuery { next, unsaved: !request.method.is_safe(), ..SignInQuery::default() };
    let is_unknown = matches!(refusal, Some(SessionRefusal::Unknown));
    match refusal {
        None => {}
        Some(SessionRefusal::Unknown) => query.ended = Some(SessionEnd::Expired),
        Some(SessionRefusal::Ended(end)) => query.ended = Some(end),
        Some(SessionRefusal::Unconfirmed) => query.unconfirmed = true,
        Some(SessionRefusal::StoreFailed(error)) => return HttpRefusal::SessionUnreadable(error).into_response(),
    }
    let mut response = Redirect::to(&query.to_url(gate, "/login")).into_response();
    if is_unknown {
        clear_cookie(&mut response, gate, SESSION_COOKIE);
    }
    response
}

pub(super) async fn show_sign_in_page(
    State(gate): State<AccessGate>,
    headers: HeaderMap,
    Query(query): Query<SignInQuery>,
) -> Response {
    let Some(next) = ReturnPath::parse(&query.next) else {
        return refuse_sign_in(&gate, &SignInForms::default(), SignInFailure::ForeignReturnPath).await;
    };
    if was_only_cookie_withheld(&gate, &headers, &query).await {
        return Redirect::to(&next.or_overview(&gate)).into_response();
    }
    let notice = html! {
        @if let Some(end) = query.ended { p role="status" { (describe_session_end(end)) } }
        @if query.unconfirmed { p role="status" {
            "Your session cannot be confirmed, because the identity provider does not answer. Try again later, or sign in with a token."
        } }
        @if query.unsaved { p { (StatusMark::Warning.render_inline("What you just sent was not saved. Send it again after signing in.")) } }
    };
    render_sign_in_page(&gate, &SignInForms { next, ..SignInForms::default() }, notice).await.into_response()
}

/// A browser that asks the listener for a page without the public prefix sends no cookie, although it may be signed in.
async fn was_only_cookie_withheld(gate: &AccessGate, headers: &HeaderMap, query: &SignInQuery) -> bool {
    let has_notice = query.ended.is_some() || query.unconfirmed || query.unsaved;
    if gate.public_prefix().is_empty() || query.next.is_empty() || has_notice {
        return false;
    }
    let Some(secret) = session_secret(headers) else { return false };
    gate.sign_in.identify_session(secret, &gate.access, true).await.is_ok()
}

fn describe_session_end(end: SessionEnd) -> &'static str {
    match end {
        SessionEnd::Expired => "Your session has expired. Sign in again.",
        SessionEnd::SignedOut => "You are signed out.",
        SessionEnd::Revoked => "Your session was revoked. Sign in again.",
        SessionEnd::TokenRemoved => {
            "The token with which you signed in was removed. Ask an administrator for a new one."
        }
        SessionEnd::RoleRemoved => "Your account no longer has a role in pitlane. Ask an administrator for one.",
        SessionEnd::ProviderEnded => "The identity provider no longer confirms your session. Sign in again.",
    }
}

/// Shows the page again, with the reason.
pub(super) async fn refuse_sign_in(gate: &AccessGate, forms: &SignInForms, failure: SignInFailure) -> Response {
    let notice = html! { p role="alert" { (StatusMark::Stop.render_inline(&failure.to_string())) } };
    let mut response = (failure.status_code(), render_sign_in_page(gate, forms, notice).await).into_response();
    if let SignInFailure::TooOften { secs } = failure {
        response.headers_mut().insert(header::RETRY_AFTER, secs.into());
    }
    response
}

async fn render_sign_in_page(gate: &AccessGate, forms: &SignInForms, notice: Html) -> Html {
    let base = gate.base_path();
    let providers = &gate.sign_in.providers;
    let proxmox_fields = match &providers.proxmox {
        Some(proxmox) => Some(render_proxmox_fields(proxmox.as_ref(), forms).await),
        None => None,
    };
    let has_provider = providers.oidc.is_some() || providers.proxmox.is_some();
    let next_field = html! { input type="hidden" name="next" value=(forms.next.as_str()); };
    let token_form = html! {
        form method="post" action={ (base) "/login" } { (next_field)
            @if has_provider { p.dim { "It works when the other ways do not answer." } }
            label { "Token" input type="password" name="token" autocomplete="current-password" required; }
            button.btn.wide.main[!has_provider] { "Sign in with the token" }
        }
    };
    let main = html! {
        div.logo.brand { (render_logo()) "pitlane" }
        section.card { h1 { "Sign in" } (notice)
            @if let Some(oidc) = &providers.oidc {
                // A link, because the content security policy lets no form lead to another site.
                @let query = SignInQuery { next: forms.next.as_str().to_owned(), ..SignInQuery::default() };
                p { a.btn.main.wide href=(query.to_url(gate, "/login/oidc")) { "Continue with " (oidc.label()) } }
                @if proxmox_fields.is_some() { p.or { "or with your Proxmox account" } }
            }
            @if let Some(fields) = &proxmox_fields {
                form method="post" action={ (base) "/login/proxmox" } { (next_field) (fields)
                    button.btn.wide.main[providers.oidc.is_none()] { "Sign in with Proxmox" }
                }
            }
            @if has_provider {
                details.fold open[forms.was_token_sent] { summary { "Use a token instead" } (token_form) }
            } @else {
                (token_form)
                details.fold { summary { "I have no token" }
                    p { "Whoever runs pitlane makes you one with " code { "pitlane token add" } ". The command line uses the same token." } }
            }
        }
        p.dim { @if let Some(cluster) = &gate.cluster { "Cluster " (cluster) " · " } "pitlane " (env!("CARGO_PKG_VERSION")) }
    };
    render_page_without_navigation(&base, "Sign in", main)
}

async fn render_proxmox_fields(proxmox: &dyn PasswordSignIn, forms: &SignInForms) -> Html {
    let realms = tokio::time::timeout(REALMS_TIMEOUT, proxmox.realms()).await.ok().and_then(Result::ok);
    html! {
        label { "User name"
            input name="user" value=(forms.user) autocomplete="username" autocapitalize="none" spellcheck="false" required; }
        label { "Password" input type="password" name="password" autocomplete="current-password" required; }
        @if let Some(realms) = realms.as_ref().filter(|realms| !realms.is_empty()) {
            label { "Realm" select name="realm" {
                @for realm in realms { option value=(realm.id) selected[realm.id == forms.realm] { (realm.label) } }
            } }
        } @else {
            label { "Realm " small { "Proxmox does not list its realms at the moment" }
                input name="realm" value=(forms.realm) autocapitalize="none" spellcheck="false" placeholder="pve"; }
        }
        label { "Second factor " small { "if your account has one" }
            input name="code" inputmode="numeric" autocomplete="one-time-code" placeholder="6 digits"; }
    }
}
