//! Shows a refused form again on its page, with the cause and with what was typed, so that nobody has to type it twice.
//!
//! It is a middleware, so it covers every form of the console. A form counts as refused if its handler rejects it, if
//! the store fails, or if the turn refuses its request.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::case::schedule::find_acting_case;
use pitlane_model::ids::RequestId;
use pitlane_model::request::RequestReply;
use pitlane_model::text::words::capitalize_first;
use serde::Deserialize;
use tower::ServiceExt as _;

use super::error_page::{accepts_html, render_refusal_page, render_sentences};
use super::layout::{NavTab, PageMeta, render_reply, render_still_page};
use super::marks::StatusMark;
use super::messages::format_phrase;
use super::node::REFRESH_HEADER;
use super::refill::{TIE_FIELDS, refill_form};
use super::request_result::RequestQuery;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::{BODY_MAX, RESPONSE_TIMEOUT, WebState};

/// The hidden fields that say what a form is about, and the values of buttons.
const SUBJECT_FIELDS: [&str; 6] = ["node", "guest", "guests", "id", "plan", "then"];

/// The state of [`explain_refusals`].
#[derive(Clone)]
pub(crate) struct FormPages {
    pub web_state: WebState,
    /// All routes, without the access check. They are asked only for the page of a form that has passed it.
    pub router: Router,
}

/// The fields of a form as pairs of name and value, in their order.
#[derive(Clone, Default, Deserialize)]
#[serde(transparent)]
pub(crate) struct TypedFields(pub Vec<(String, String)>);

impl TypedFields {
    /// The field's trimmed value; empty if it was not sent.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(field, _)| field == name).map_or("", |(_, value)| value.trim())
    }

    pub(super) fn has(&self, name: &str, value: &str) -> bool {
        self.0.iter().any(|field| field.0 == name && field.1 == value)
    }

    /// The fields that have a value, except those that tie the form to its page.
    pub(super) fn list_entered(&self) -> impl Iterator<Item = (&str, &str)> {
        let fields = self.0.iter().map(|(name, value)| (name.as_str(), value.trim()));
        fields.filter(|(name, value)| !value.is_empty() && !TIE_FIELDS.contains(name))
    }

    fn list_typed(&self) -> impl Iterator<Item = (&str, &str)> {
        self.list_entered().filter(|(name, _)| !SUBJECT_FIELDS.contains(name))
    }

    /// A browser takes spaces for a value of a required field.
    fn has_blank_text(&self) -> bool {
        self.get("text").is_empty() && self.0.iter().any(|(name, value)| name == "text" && !value.is_empty())
    }
}

struct FormRefusal {
    status: StatusCode,
    cause: String,
    /// The request may have been stored. Sending it again then needs the same idempotency key, or it would count twice.
    may_be_stored: bool,
}

/// Middleware for signed-in browsers. It also puts every other refusal into the normal layout.
pub(crate) async fn explain_refusals(State(pages): State<FormPages>, request: Request, next: Next) -> Response {
    let web_state = &pages.web_state;
    let caller = request.extensions().get::<Caller>().cloned();
    let Some(caller) = caller.filter(|_| accepts_html(request.headers())) else { return next.run(request).await };
    let path = request.uri().path().to_owned();
    let (mut response, typed) = match copy_form_fields(request).await {
        Ok((_, typed)) if typed.has_blank_text() => {
            (HttpRefusal::Malformed("the text has only spaces; write some words".to_owned()).into_response(), typed)
        }
        Ok((request, typed)) => (next.run(request).await, typed),
        Err(refusal) => return render_refusal_page(web_state, &caller, &refusal),
    };

    let refusal = response.extensions_mut().remove::<HttpRefusal>();
    let location = response.headers().get(header::LOCATION).and_then(|to| to.to_str().ok()).map(str::to_owned);
    if !typed.0.is_empty()
        && let Some(refused) = find_form_refusal(web_state, refusal.as_ref(), location.as_deref()).await
        && let Some(page) = render_form_again(&pages, &caller, &path, typed, &refused).await
    {
        return (refused.status, page).into_response();
    }
    match refusal {
        Some(refusal) => render_refusal_page(web_state, &caller, &refusal),
        None => response,
    }
}

/// `None` if nothing was typed.
async fn render_form_again(
    pages: &FormPages,
    caller: &Caller,
    path: &str,
    mut typed: TypedFields,
    refused: &FormRefusal,
) -> Option<Html> {
    let web_state = &pages.web_state;
    let base = web_state.base_path();
    let title = if refused.may_be_stored { "That could not be finished" } else { "That was not accepted" };
    let cause = render_sentences(&refused.cause);
    let address = page_of_form(web_state, path, &typed);

    let form = if matches!(path, "/rounds" | "/round-plan" | "/schedules") {
        crate::rounds::pages::render_refused_form(web_state, caller, path, &typed)
    } else {
        typed.0.retain(|(name, _)| name != "key" || refused.may_be_stored);
        let reply = render_reply(&html! { b { (title) } (cause) });
        let page = load_page(pages, caller, &address).await;
        if let Some(page) = page.and_then(|page| refill_form(&page, &format!("{base}{path}"), &typed, &reply)) {
            return Some(page);
        }
        typed.list_typed().next()?;
        render_typed_text(&typed)
    };

    let main = html! {
        section.call.you { (StatusMark::ActionNeeded.render_icon()) div { h1 { (title) } (cause) } }
        (form)
        p { a href={ (base) (address) } { "Back, without sending it" } }
    };
    Some(render_still_page(web_state, caller, &PageMeta { title, tab: NavTab::None }, main))
}

async fn load_page(pages: &FormPages, caller: &Caller, address: &str) -> Option<String> {
    let request =
        Request::get(address).header(REFRESH_HEADER, "1").extension(caller.clone()).body(Body::empty()).ok()?;
    let Ok(response) = pages.router.clone().oneshot(request).await;
    String::from_utf8(to_bytes(response.into_body(), usize::MAX).await.ok()?.into()).ok()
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
        return Some(FormRefusal { status, cause, may_be_stored: false });
    }
    if let Some(refusal) = refusal {
        let may_be_stored = matches!(refusal, HttpRefusal::Port(_));
        let can_be_repeated =
            may_be_stored || matches!(refusal, HttpRefusal::Malformed(_) | HttpRefusal::TooManyQueries);
        return can_be_repeated.then(|| FormRefusal {
            status: refusal.status_code(),
            cause: refusal.to_string(),
            may_be_stored,
        });
    }
    let query: RequestQuery = serde_urlencoded::from_str(location?.split_once('?')?.1.split('#').next()?).ok()?;
    let request = RequestId(query.request?);
    match web_state.store.find_reply(&request).await {
        Ok(Some(RequestReply::Refused { why, .. })) => Some(FormRefusal {
            status: StatusCode::CONFLICT,
            cause: format_phrase(web_state.clock.now(), &why),
            may_be_stored: false,
        }),
        _ => None,
    }
}

/// For a form that its page does not offer any more.
fn render_typed_text(typed: &TypedFields) -> Html {
    html! { section.card.narrow #typed {
        h2 { "What you typed" }
        @for (name, value) in typed.list_typed() {
            label { (capitalize_first(&name.replace('_', " "))) textarea rows=(if name == "text" { 5 } else { 1 }) readonly { (value) } }
        }
        p { "Copy it, go back to read what is new, and decide there." }
    } }
}

/// The page on which the form for `path` stands.
fn page_of_form(web_state: &WebState, path: &str, typed: &TypedFields) -> String {
    match (path, path.rsplit_once('/')) {
        ("/drain", _) if let Ok(node) = crate::api::parse_node_name(typed.get("node")) => {
            let snapshot = web_state.last_turn.borrow();
            find_acting_case(&snapshot.state.cases, &node)
                .map_or_else(|| format!("/nodes/{node}"), |case| format!("/cases/{}", case.id))
        }
        ("/recovery", _) if let Ok(guest) = typed.get("guest").parse::<u32>() => format!("/guests/{guest}"),
        ("/rounds" | "/round-plan", _) => "/rounds".to_owned(),
        ("/recovery" | "/schedules" | "/demo", _) | (_, Some((_, "customers"))) => path.to_owned(),
        (_, Some((parent, _))) if !parent.is_empty() => parent.to_owned(),
        _ => "/".to_owned(),
    }
}
