//! The banner that shows the result of a request. It appears on the page to which the user is redirected after sending
//! a form.

use maud::{Html, html};
use pitlane_model::ids::RequestId;
use pitlane_model::request::RequestReply;
use serde::Deserialize;

use super::marks::StatusMark;
use super::messages::format_phrase;
use super::words::truncate_line;
use crate::WebState;
use crate::error::HttpRefusal;

#[derive(Deserialize)]
pub(crate) struct RequestQuery {
    pub request: Option<String>,
}

pub(crate) async fn render_request_result(
    web_state: &WebState,
    request_id: Option<String>,
) -> Result<Html, HttpRefusal> {
    let Some(id) = request_id else { return Ok(html! {}) };
    let reply = web_state.store.find_reply(&RequestId(id)).await?;
    let (mark, text) = match reply {
        None => (StatusMark::Working, html! { "Your request is stored. pitlane answers it within a few seconds." }),
        Some(RequestReply::Accepted { case: Some(case) }) => (
            StatusMark::Good,
            html! { "Accepted: " a href={ (web_state.base_path()) "/cases/" (case) } { "case " (case) } "." },
        ),
        Some(RequestReply::Accepted { case: None }) => (StatusMark::Good, html! { "Accepted." }),
        Some(RequestReply::Refused { why, .. }) => (
            StatusMark::Stop,
            html! { "Refused: " (truncate_line(&format_phrase(web_state.clock.now(), &why), 600)) "." },
        ),
    };
    Ok(html! { p class={ "say " (mark.css_class()) } role="status" { (mark.render_icon()) (text) } })
}
