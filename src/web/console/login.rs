//! Logging in and out of the console.

use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::{Extension, Form};
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use serde::Deserialize;

use super::layout::render_page_without_navigation;
use super::marks::{StatusMark, render_logo};
use crate::access_table::AccessGate;
use crate::auth::{COOKIE, Caller};
use crate::error::HttpRefusal;
use crate::rate_limit::PeerAddress;

/// A session lasts one working day.
const SESSION_SECS: u32 = 12 * 3600;

/// The caller of a console page. The access guard has already checked that they may view it.
pub(crate) struct ConsoleUser(pub Caller);

impl<S: Sync> FromRequestParts<S> for ConsoleUser {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        Caller::from_request_parts(parts, state).await.map(Self)
    }
}

/// The caller who submits a form of the console. Extracting it checks that the form came from pitlane's own pages.
pub(crate) struct FormSender(pub Caller);

impl<S: Sync> FromRequestParts<S> for FormSender {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        let caller = Caller::from_request_parts(parts, state).await?;
        require_same_site(&parts.headers)?;
        Ok(Self(caller))
    }
}

/// Checks that a form was sent from pitlane's own pages. This backs up the cookie's `SameSite` flag for browsers that
/// ignore it.
///
/// # Errors
/// [`HttpRefusal::OtherSite`] if the request came from elsewhere.
pub(crate) fn require_same_site(headers: &HeaderMap) -> Result<(), HttpRefusal> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return if matches!(site, "same-origin" | "none") { Ok(()) } else { Err(HttpRefusal::OtherSite) };
    }
    match (text("origin"), text("host")) {
        (Some(origin), Some(host)) if origin.split_once("://").is_some_and(|(_, rest)| rest == host) => Ok(()),
        _ => Err(HttpRefusal::OtherSite),
    }
}

pub(crate) async fn show_login_page(State(gate): State<AccessGate>) -> Response {
    render_login_form(&gate, false).into_response()
}

fn render_login_form(gate: &AccessGate, token_was_wrong: bool) -> Markup {
    let base = gate.base_path();
    let main = html! {
        div.logo.brand { (render_logo()) "pitlane" }
        section.card { h1 { "Log in" }
            form method="post" action={ (base) "/login" } {
                label for="token" { "Your token" }
                input #token type="password" name="token" autocomplete="current-password" required
                    aria-invalid=[token_was_wrong.then_some("true")] aria-describedby=[token_was_wrong.then_some("wrong")];
                @if token_was_wrong {
                    p #wrong { (StatusMark::Stop.render_inline("This token is not known here, or has no right to look.")) br;
                        small { "Is it whole? After ten wrong ones you wait for a minute." } }
                }
                button.btn.main.wide { "Log in" }
            }
            details.fold { summary { "I have no token" }
                p { "Whoever runs pitlane makes you one. It is the same that the command line uses, in " code { "~/.pitlane-token" } "." } }
        }
        p.dim { @if let Some(cluster) = &gate.cluster { "Cluster " (cluster) " · " } "pitlane " (env!("CARGO_PKG_VERSION")) }
    };
    render_page_without_navigation(&base, "Log in", main)
}

#[derive(Deserialize)]
pub(crate) struct LoginForm {
    token: String,
}

pub(crate) async fn log_in(
    State(gate): State<AccessGate>,
    peer: Option<Extension<PeerAddress>>,
    headers: HeaderMap,
    Form(login): Form<LoginForm>,
) -> Result<Response, HttpRefusal> {
    require_same_site(&headers)?;
    let token = login.token.trim();
    let welcome = match gate.rate_limiter.authenticate(
        peer.map_or_else(PeerAddress::default, |peer| peer.0),
        &gate.access,
        token,
    ) {
        Ok(who) => who.role.has_right(AccessRight::View),
        Err(HttpRefusal::WrongToken) => false,
        Err(refusal) => return Err(refusal),
    };
    let plain = token.bytes().all(|b| b.is_ascii_graphic() && b != b';' && b != b',');
    if !welcome || !plain {
        let page = render_login_form(&gate, true);
        return Ok((StatusCode::UNAUTHORIZED, page).into_response());
    }
    Ok(redirect_with_cookie(&gate, token, SESSION_SECS, "/"))
}

pub(crate) async fn log_out(State(gate): State<AccessGate>, headers: HeaderMap) -> Result<Response, HttpRefusal> {
    require_same_site(&headers)?;
    Ok(redirect_with_cookie(&gate, "", 0, "/login"))
}

fn redirect_with_cookie(gate: &AccessGate, token: &str, max_age_secs: u32, target_path: &str) -> Response {
    let secure = if gate.access.secure { "; Secure" } else { "" };
    let cookie = format!("{COOKIE}={token}; Path=/; Max-Age={max_age_secs}; HttpOnly; SameSite=Strict{secure}");
    let mut response = Redirect::to(&format!("{}{target_path}", gate.base_path())).into_response();
    if let Ok(value) = HeaderValue::try_from(cookie) {
        response.headers_mut().insert(header::SET_COOKIE, value);
    }
    response
}
