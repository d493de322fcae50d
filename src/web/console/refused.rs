//! Refusals as pages: what is wrong, and a way back.

use axum::extract::{Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};

use super::frame::{self, Page, Tab, page};
use super::marks::Mark;
use super::words;
use crate::Shared;
use crate::auth::Who;
use crate::entries::Gate;
use crate::error::Refusal;

/// For somebody who is logged in.
pub fn within(shared: &Shared, who: &Who, refusal: &Refusal) -> Response {
    let about = Page { title: "Not possible", tab: Tab::None, shape: None };
    (refusal.status(), page(shared, who, &about, text(&shared.base(), refusal))).into_response()
}

fn text(base: &str, refusal: &Refusal) -> Markup {
    let missing = matches!(refusal, Refusal::Missing(_));
    html! {
        section.call.calm.idle { (Mark::Blind.icon()) div {
            h1 { @if missing { "Nothing is there" } @else { "That was not possible" } }
            p { (words::sentence(&refusal.to_string(), 600)) "." }
        } }
        section.card { p.row { a href={ (base) "/" } { "Back to the overview" } @if missing { a href={ (base) "/cases" } { "All cases" } } } }
    }
}

/// Whoever came with a browser gets a page instead of JSON.
pub async fn as_page(State(gate): State<Gate>, request: Request, next: Next) -> Response {
    let accepts = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok());
    let browser = accepts.is_some_and(|types| types.contains("text/html"));
    let mut response = next.run(request).await;
    let refusal = response.extensions_mut().remove::<Refusal>();
    let Some(refusal) = refusal.filter(|_| browser) else { return response };
    let body = frame::bare(&gate.base(), "Not possible", text(&gate.base(), &refusal)).into_response();
    let (mut head, _) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    if let Some(kind) = body.headers().get(header::CONTENT_TYPE) {
        head.headers.insert(header::CONTENT_TYPE, kind.clone());
    }
    Response::from_parts(head, body.into_body())
}
