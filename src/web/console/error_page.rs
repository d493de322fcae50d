//! Renders a refusal as a page, with the reason and a link back.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};

use super::layout::{self, NavTab, PageMeta, render_still_page};
use super::marks::StatusMark;
use super::messages::format_phrase;
use super::words;
use crate::WebState;
use crate::access_table::AccessGate;
use crate::auth::Caller;
use crate::error::HttpRefusal;

const MESSAGE_LINES_MAX: usize = 30;

/// Renders a refusal inside the normal layout, for a logged-in user.
pub(crate) fn render_refusal_page(web_state: &WebState, caller: &Caller, refusal: &HttpRefusal) -> Response {
    let about = PageMeta { title: "Not possible", tab: NavTab::None };
    let refusal = &match refusal {
        HttpRefusal::Outdated(why) => HttpRefusal::Outdated(format_phrase(web_state.clock.now(), why).into()),
        other => other.clone(),
    };
    (
        refusal.status_code(),
        render_still_page(web_state, caller, &about, render_refusal_body(&web_state.base_path(), refusal)),
    )
        .into_response()
}

fn render_refusal_body(base_path: &str, refusal: &HttpRefusal) -> Html {
    let missing = matches!(refusal, HttpRefusal::Missing(_));
    let (title, cause) = match refusal {
        HttpRefusal::Missing(_) => ("Not found", refusal.to_string()),
        HttpRefusal::NotAllowed { role, needs } => (
            "Your role does not allow that",
            format!("Your role is {role}. Ask somebody with the role {needs} to do it"),
        ),
        _ => ("That was not possible", refusal.to_string()),
    };
    html! {
        section.call.calm.idle { (StatusMark::Unknown.render_icon()) div { h1 { (title) } (render_sentences(&cause)) } }
        section.card { p.row { a href={ (base_path) "/" } { "Back to the overview" } @if missing { a href={ (base_path) "/cases" } { "All cases" } } } }
    }
}

/// Renders each line of a message as a sentence of its own.
pub(super) fn render_sentences(message: &str) -> Html {
    html! { @for line in message.lines().take(MESSAGE_LINES_MAX) { p.whole { (words::to_sentence(line.trim_end_matches('.'), 600)) "." } } }
}

pub(super) fn accepts_html(headers: &HeaderMap) -> bool {
    headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).is_some_and(|types| types.contains("text/html"))
}

/// Middleware that replaces a JSON refusal with an HTML page if the client accepts HTML.
pub(crate) async fn refusals_to_html(State(gate): State<AccessGate>, request: Request, next: Next) -> Response {
    let browser = accepts_html(request.headers());
    let mut response = next.run(request).await;
    let refusal = response.extensions_mut().remove::<HttpRefusal>();
    let Some(refusal) = refusal.filter(|_| browser) else { return response };
    let body = layout::render_page_without_navigation(
        &gate.base_path(),
        "Not possible",
        render_refusal_body(&gate.base_path(), &refusal),
    )
    .into_response();
    let (mut head, _) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    if let Some(kind) = body.headers().get(header::CONTENT_TYPE) {
        head.headers.insert(header::CONTENT_TYPE, kind.clone());
    }
    Response::from_parts(head, body.into_body())
}
