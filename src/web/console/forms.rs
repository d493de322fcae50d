//! The console's forms: each writes one request and goes back to the page.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Redirect;
use jiff::tz::TimeZone;
use maud::{Markup, html};
use pitlane_model::ids::{CaseId, PlanHash};
use pitlane_model::request::{Ask, Reply};
use pitlane_model::schedule::typed_time;
use pitlane_model::time::Period;
use pitlane_ports::random_hex;
use serde::Deserialize;

use super::login::{Visitor, same_site};
use crate::Shared;
use crate::api::node_name;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::Path;
use crate::requests::{self, settled, submit};

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Fields {
    /// Made with the page, so that a form sent twice asks once.
    key: String,
    plan: String,
    text: String,
    node: String,
    part: String,
    hands_off: Option<String>,
    call: Option<String>,
    emergency: Option<String>,
    at: String,
    lasts: String,
}

pub async fn about_case(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((case, ask)): Path<(u64, String)>,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    let case = CaseId(case);
    let text = fields.text;
    let ask = match ask.as_str() {
        "approve" => Ask::Approve { case, hash: PlanHash(fields.plan) },
        "abort" => Ask::Abort { case, reason: text },
        "done" => Ask::Done { case, note: text, hands_off: fields.hands_off.is_some() },
        "note" => Ask::Note { case, text, call: fields.call.is_some() },
        "accept" => Ask::Accept { case, part: fields.part, reason: text },
        "retire" => Ask::Retire { case, reason: text },
        "proceed" => Ask::Proceed { case, reason: text, emergency: fields.emergency.is_some() },
        "heal" => Ask::Heal { case },
        "retry" => Ask::Retry { case, guest: None },
        other => return Err(Refusal::Missing(format!("form {other:?}"))),
    };
    let receipt = submit(&shared, &who, ask, key(&fields.key)).await?;
    settled(&shared, &receipt).await;
    Ok(Redirect::to(&format!("{}/cases/{case}?request={}", shared.base(), receipt.request)))
}

pub async fn drain(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    let (node, reason, yes) = (node_name(&fields.node)?, fields.text, false);
    let ask = match (fields.at.as_str(), fields.lasts.trim()) {
        ("", "") => Ask::Drain { node, reason, yes },
        (at, lasts) => {
            let at = typed_time(at, &TimeZone::system(), shared.clock.now()).map_err(Refusal::Malformed)?;
            let lasts = (!lasts.is_empty()).then(|| lasts.parse::<Period>()).transpose();
            Ask::Schedule {
                node,
                reason,
                yes,
                at,
                lasts: lasts.map_err(|why| Refusal::Malformed(why.to_string()))?,
            }
        }
    };
    let receipt = submit(&shared, &who, ask, key(&fields.key)).await?;
    let case = match settled(&shared, &receipt).await {
        Some(Reply::Accepted { case: Some(case) }) => format!("/{case}"),
        _ => String::new(),
    };
    Ok(Redirect::to(&format!("{}/cases{case}?request={}", shared.base(), receipt.request)))
}

pub async fn pause(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    send(&shared, &who, &headers, Ask::Pause { reason: fields.text }, &fields.key, "/").await
}

pub async fn resume(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    send(&shared, &who, &headers, Ask::Resume, &fields.key, "/").await
}

/// What became of it stands on the overview.
pub async fn reload(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    let _ = requests::reload(State(shared.clone()), who).await?;
    Ok(Redirect::to(&format!("{}/", shared.base())))
}

/// Stores the request, and shows its answer on that page.
pub async fn send(
    shared: &Shared,
    who: &Who,
    headers: &HeaderMap,
    ask: Ask,
    form: &str,
    page: &str,
) -> Result<Redirect, Refusal> {
    same_site(headers)?;
    let receipt = submit(shared, who, ask, key(form)).await?;
    settled(shared, &receipt).await;
    Ok(Redirect::to(&format!("{}{page}?request={}", shared.base(), receipt.request)))
}

pub fn key(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// With a key of its own, so that sending it twice asks once.
pub fn form(action: &str, fields: Markup) -> Markup {
    html! { form method="post" action=(action) { input type="hidden" name="key" value=(random_hex::<16>()); (fields) } }
}
