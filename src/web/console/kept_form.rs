//! Shows a refused form again, with the cause and with what was typed, so that nobody has to type it twice.
//!
//! It is a middleware, so it covers every form of the console. A form counts as refused if its handler rejects it, if
//! the store fails, or if the turn refuses its request.

use axum::body::{Body, to_bytes};
use axum::extract::{MatchedPath, Request, State};
use axum::http::{Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::ids::RequestId;
use pitlane_model::request::RequestReply;
use pitlane_ports::random_hex;
use serde::Deserialize;

use super::error_page::{accepts_html, render_refusal_page, render_sentences};
use super::layout::{NavTab, PageMeta, render_page};
use super::marks::StatusMark;
use super::messages::format_phrase;
use super::request_result::RequestQuery;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::{BODY_MAX, RESPONSE_TIMEOUT, WebState};

/// The fields that people type into, with their labels. Any other field is sent again unchanged.
const TYPED_FIELDS: [(&str, &str); 12] = [
    ("text", "Your text"),
    ("part", "Part"),
    ("at", "It begins at"),
    ("lasts", "It lasts"),
    ("lead", "Next shift lead"),
    ("note", "Note"),
    ("number", "The vendor's case number"),
    ("opened_at", "Opened at"),
    ("promised", "What was promised"),
    ("promised_by", "Promised by"),
    ("next", "Next"),
    ("next_at", "Ask at"),
];
const TIME_FIELDS: [&str; 4] = ["at", "opened_at", "promised_by", "next_at"];

/// The fields of a form as pairs of name and value, in their order.
#[derive(Clone, Default, Deserialize)]
#[serde(transparent)]
pub(crate) struct TypedFields(pub Vec<(String, String)>);

impl TypedFields {
    /// The field's trimmed value; empty if it was not sent.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(field, _)| field == name).map_or("", |(_, value)| value.trim())
    }
}

struct FormRefusal {
    status: StatusCode,
    cause: String,
    /// The request may have been stored. Sending it again then needs the same idempotency key, or it would count twice.
    may_be_stored: bool,
    /// The form's subject has changed, so the same form would be refused again.
    is_outdated: bool,
}

/// Middleware for signed-in browsers. It also puts every other refusal into the normal layout.
pub(crate) async fn explain_refusals(State(web_state): State<WebState>, request: Request, next: Next) -> Response {
    let caller = request.extensions().get::<Caller>().cloned();
    let Some(caller) = caller.filter(|_| accepts_html(request.headers())) else { return next.run(request).await };
    let route = request.extensions().get::<MatchedPath>().map(|route| route.as_str().to_owned()).unwrap_or_default();
    let path = request.uri().path().to_owned();
    let (mut response, typed) = match copy_form_fields(request).await {
        Ok((request, typed)) => (next.run(request).await, typed),
        Err(refusal) => return render_refusal_page(&web_state, &caller, &refusal),
    };
    let refusal = response.extensions_mut().remove::<HttpRefusal>();
    let location = response.headers().get(header::LOCATION).and_then(|to| to.to_str().ok()).map(str::to_owned);
    let is_round = matches!(route.as_str(), "/rounds" | "/round-plan" | "/schedules") && !typed.0.is_empty();
    if (is_round || TYPED_FIELDS.iter().any(|(name, _)| !typed.get(name).is_empty()))
        && let Some(refused) = find_form_refusal(&web_state, refusal.as_ref(), location.as_deref()).await
    {
        let base = web_state.base_path();
        let key = if refused.may_be_stored { typed.get("key").to_owned() } else { random_hex::<16>() };
        let title = if refused.may_be_stored { "That could not be finished" } else { "That was not accepted" };
        // An answer names the newest message that its page showed, so the turn would refuse the same form again.
        let is_outdated = refused.is_outdated || (refusal.is_none() && route.ends_with("/answer"));
        let main = html! {
            section.call.you { (StatusMark::ActionNeeded.render_icon()) div { h1 { (title) } (render_sentences(&refused.cause)) } }
            @if is_round { (crate::rounds::pages::render_refused_form(&web_state, &caller, &route, &typed)) }
            @else if is_outdated { (render_typed_text(&path, &typed)) (render_link_to_case_of_node(&web_state, &typed)) }
            @else { section.card.narrow { h2 { "What you typed" } (render_form_again(&base, &path, &typed, &key)) } }
            p { a href={ (base) (page_of_form(&path, &typed)) } { "Back, without sending it" } }
        };
        let about = PageMeta { title, tab: NavTab::None, form_set_id: None };
        return (refused.status, render_page(&web_state, &caller, &about, main)).into_response();
    }
    match refusal {
        Some(refusal) => render_refusal_page(&web_state, &caller, &refusal),
        None => response,
    }
}

/// Reads the fields of a form, and returns the request with its body restored. Other requests have no fields. The request
/// keeps the fields for the next middleware that asks.
pub(crate) async fn copy_form_fields(request: Request) -> Result<(Request, TypedFields), HttpRefusal> {
    if let Some(typed) = request.extensions().get::<TypedFields>().cloned() {
        return Ok((request, typed));
    }
    let content_type = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let is_form = content_type.is_some_and(|kind| kind.starts_with("application/x-www-form-urlencoded"));
    // A form from another site is never shown again: a click would send it from this one.
    if request.method() != Method::POST || !is_form || super::require_same_site(request.headers()).is_err() {
        return Ok((request, TypedFields::default()));
    }
    let (mut parts, body) = request.into_parts();
    let bytes = tokio::time::timeout(RESPONSE_TIMEOUT, to_bytes(body, BODY_MAX))
        .await
        .map_err(|_| HttpRefusal::Malformed("the form did not arrive whole; go back, and send it again".to_owned()))?
        .map_err(|_| HttpRefusal::TooLarge(BODY_MAX >> 10))?;
    let typed: TypedFields = serde_urlencoded::from_bytes(&bytes).unwrap_or_default();
    parts.extensions.insert(typed.clone());
    Ok((Request::from_parts(parts, Body::from(bytes)), typed))
}

/// `location` is where the handler redirects to. Its query names the request that the handler stored.
async fn find_form_refusal(
    web_state: &WebState,
    refusal: Option<&HttpRefusal>,
    location: Option<&str>,
) -> Option<FormRefusal> {
    if let Some(refusal @ HttpRefusal::Outdated(why)) = refusal {
        let status = refusal.status_code();
        let cause = format_phrase(web_state.clock.now(), why);
        return Some(FormRefusal { status, cause, may_be_stored: false, is_outdated: true });
    }
    if let Some(refusal) = refusal {
        let may_be_stored = matches!(refusal, HttpRefusal::Port(_));
        let can_be_repeated =
            may_be_stored || matches!(refusal, HttpRefusal::Malformed(_) | HttpRefusal::TooManyQueries);
        return can_be_repeated.then(|| FormRefusal {
            status: refusal.status_code(),
            cause: refusal.to_string(),
            may_be_stored,
            is_outdated: false,
        });
    }
    let query: RequestQuery = serde_urlencoded::from_str(location?.split_once('?')?.1.split('#').next()?).ok()?;
    let request = RequestId(query.request?);
    match web_state.store.find_reply(&request).await {
        Ok(Some(RequestReply::Refused { why, outdated })) => Some(FormRefusal {
            status: StatusCode::CONFLICT,
            cause: format_phrase(web_state.clock.now(), &why),
            may_be_stored: false,
            is_outdated: outdated,
        }),
        _ => None,
    }
}

/// Shows what was typed without a button, because the person must first see what has changed.
fn render_typed_text(path: &str, typed: &TypedFields) -> Html {
    html! { section.card.narrow {
        h2 { "What you typed" }
        @for (name, value) in typed.0.iter().filter(|(_, value)| !value.trim().is_empty()) {
            @if let Some(label) = field_label(path, name) {
                label { (label) textarea rows=(if name == "text" { 5 } else { 1 }) readonly { (value) } }
            }
        }
        p { "Copy it, go back to read what is new, and decide there." }
    } }
}

fn render_link_to_case_of_node(web_state: &WebState, typed: &TypedFields) -> Html {
    let snapshot = web_state.last_turn.borrow();
    let case = snapshot.state.cases.iter().find(|case| case.node.as_str() == typed.get("node"));
    html! { @if let Some(case) = case { p { a.btn.main href={ (web_state.base_path()) "/cases/" (case.id) } { "Open case " (case.id) } } } }
}

fn render_form_again(base_path: &str, path: &str, typed: &TypedFields, key: &str) -> Html {
    html! { form method="post" action={ (base_path) (path) } {
        input type="hidden" name="key" value=(key);
        @for (name, value) in typed.0.iter().filter(|(name, _)| name != "key") {
            @if let Some(label) = field_label(path, name) {
                label { (label)
                    @if value.contains('\n') || value.len() > 60 { textarea name=(name) rows="5" { (value) } }
                    @else { input type=(input_type(name, value)) name=(name) value=(value); }
                }
            } @else { input type="hidden" name=(name) value=(value); }
        }
        button.btn.main { "Send it again" }
    } }
}

fn field_label(path: &str, name: &str) -> Option<&'static str> {
    match (path.rsplit('/').next(), name) {
        (Some("drain"), "text") => Some("Why is it drained?"),
        (Some("recovery"), "text") => Some("How long did the restore take?"),
        (Some("off"), "text") => Some("The serial number on the server"),
        (Some("vendor"), "next") => Some("Who is asked next"),
        _ => TYPED_FIELDS.iter().find(|(field, _)| *field == name).map(|(_, label)| *label),
    }
}

/// A browser empties a date field whose value it cannot read, so such a value gets a text field.
fn input_type(name: &str, value: &str) -> &'static str {
    let fits = value.is_empty() || jiff::civil::DateTime::strptime("%Y-%m-%dT%H:%M", value).is_ok();
    if fits && TIME_FIELDS.contains(&name) { "datetime-local" } else { "text" }
}

/// The page on which the form for `path` stands.
fn page_of_form(path: &str, typed: &TypedFields) -> String {
    match (path, path.rsplit_once('/')) {
        ("/drain", _) if let Ok(node) = crate::api::parse_node_name(typed.get("node")) => format!("/nodes/{node}"),
        ("/rounds" | "/round-plan", _) => "/rounds".to_owned(),
        ("/recovery" | "/schedules", _) => path.to_owned(),
        (_, Some((parent, _))) if !parent.is_empty() => parent.to_owned(),
        _ => "/".to_owned(),
    }
}
