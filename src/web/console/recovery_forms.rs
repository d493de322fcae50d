//! The forms of a recovery, and the requests that they write.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{LineView, RecoveryAsk, TrialPlan};
use pitlane_model::request::Ask;
use pitlane_model::time::Period;
use serde::Deserialize;

use super::forms::{form, send};
use super::login::Visitor;
use crate::Shared;
use crate::api::node_name;
use crate::error::Refusal;
use crate::extract::Path;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Fields {
    key: String,
    text: String,
    guest: u32,
    from: String,
    to: String,
    failed: Option<String>,
}

pub async fn about_outage(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((node, ask)): Path<(String, String)>,
    headers: HeaderMap,
    Form(Fields { key, text, guest, .. }): Form<Fields>,
) -> Result<Redirect, Refusal> {
    let (node, guest) = (node_name(&node)?, GuestId(guest));
    let page = format!("/recovery/{node}");
    let ask = match ask.as_str() {
        "begin" => RecoveryAsk::Begin {
            node,
            storages: text.split([',', ' ']).filter(|name| !name.is_empty()).map(str::to_owned).collect(),
        },
        "off" => RecoveryAsk::Off { node, serial: text },
        "done" => RecoveryAsk::Done { guest },
        "failed" => RecoveryAsk::Failed { guest, reason: text },
        "skip" => RecoveryAsk::Skip { guest, reason: text },
        "close" => RecoveryAsk::Close { node },
        other => return Err(Refusal::Missing(format!("form {other:?}"))),
    };
    send(&shared, &who, &headers, Ask::Recovery(ask), &key, &page).await
}

pub async fn tried(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    let Fields { key, text, guest, from, to, failed } = fields;
    let took = failed
        .is_none()
        .then(|| text.trim().parse::<Period>())
        .transpose()
        .map_err(|why| Refusal::Malformed(why.to_string()))?;
    send(
        &shared,
        &who,
        &headers,
        Ask::Recovery(RecoveryAsk::Tried { guest: GuestId(guest), from, to, took }),
        &key,
        "/recovery",
    )
    .await
}

pub fn trial(base: &str, trial: &TrialPlan) -> Markup {
    form(
        &format!("{base}/recovery"),
        html! {
            input type="hidden" name="guest" value=(trial.guest);
            input type="hidden" name="from" value=(trial.from);
            input type="hidden" name="to" value=(trial.to);
            label { "How long did the restore take? " small { "Such as 12m30s" } input name="text" maxlength="20" required; }
            div.row { button.btn.main { "It worked" } button.btn name="failed" value="yes" formnovalidate { "It failed" } }
        },
    )
}

pub fn begin(address: &str) -> Markup {
    form(&format!("{address}/begin"), html! { button.btn.main { "Begin the recovery" } })
}

pub fn off(address: &str) -> Markup {
    form(
        &format!("{address}/off"),
        html! {
            label { "The serial number on the machine" input name="text" maxlength="100" autocomplete="off" required; }
            button.btn { "I have seen that it is off" }
        },
    )
}

pub fn mark(address: &str, line: &LineView) -> Markup {
    let fields = html! {
        input type="hidden" name="guest" value=(line.guest);
        label { "Why, if it failed or is skipped" textarea name="text" rows="1" maxlength="400" {} }
        div.row {
            button.btn { "It is back" }
            button.btn formaction={ (address) "/failed" } { "This copy failed" }
            button.btn formaction={ (address) "/skip" } { "Skip it" }
        }
    };
    html! { details.fold.screen { summary { "Mark " (line.name) } (form(&format!("{address}/done"), fields)) } }
}

pub fn more(address: &str, outage: bool) -> Markup {
    let lost = html! {
        p { "Proxmox may list a dead storage as available. This opens the case, and tells customers and the status page." }
        label { "Its name" input name="text" maxlength="400" required; }
        button.btn.danger { "Begin the recovery of its guests" }
    };
    let close =
        html! { p { "The plan and its way home are no longer shown." } button.btn { "Close it now" } };
    html! { section.card.screen {
        details.fold { summary { "A storage of this node is lost" } (form(&format!("{address}/begin"), lost)) }
        @if outage { details.fold { summary { "Close the recovery" } (form(&format!("{address}/close"), close)) } }
    } }
}
