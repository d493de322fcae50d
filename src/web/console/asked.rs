//! What every page may have to say: what became of the request that brought the visitor here.

use maud::{Markup, html};
use pitlane_model::ids::RequestId;
use pitlane_model::request::Reply;
use serde::Deserialize;

use super::marks::Mark;
use super::words::short;
use crate::Shared;
use crate::error::Refusal;

#[derive(Deserialize)]
pub struct RequestQuery {
    pub request: Option<String>,
}

pub async fn answer(shared: &Shared, request: Option<String>) -> Result<Markup, Refusal> {
    let Some(id) = request else { return Ok(html! {}) };
    let reply = shared.store.reply(&RequestId(id)).await?;
    let (mark, text) = match reply {
        None => {
            (Mark::Work, html! { "Your request is stored. The next turn answers it, within a few seconds." })
        }
        Some(Reply::Accepted { case: Some(case) }) => (
            Mark::Good,
            html! { "Accepted: " a href={ (shared.base()) "/cases/" (case) } { "case " (case) } "." },
        ),
        Some(Reply::Accepted { case: None }) => (Mark::Good, html! { "Accepted." }),
        Some(Reply::Refused { why }) => (Mark::Stop, html! { "Refused: " (short(&why, 600)) "." }),
    };
    Ok(html! { p class={ "say " (mark.class()) } role="status" data-live="answer" { (mark.icon()) (text) } })
}
