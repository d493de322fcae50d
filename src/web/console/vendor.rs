//! The vendor's clock, on the page of a case and on the technician's sheet.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Redirect;
use jiff::tz::TimeZone;
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::case::Case;
use pitlane_model::ids::CaseId;
use pitlane_model::recovery::VendorEntry;
use pitlane_model::request::Ask;
use pitlane_model::schedule::typed_time;
use pitlane_model::words::upper;
use serde::Deserialize;

use super::forms::{form, send};
use super::login::Visitor;
use super::marks::Mark;
use super::when;
use crate::Shared;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::Path;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Fields {
    key: String,
    number: Option<String>,
    opened_at: String,
    promised: Option<String>,
    promised_by: String,
    next: Option<String>,
    next_at: String,
    delivered: Option<String>,
}

pub async fn note(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(case): Path<u64>,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    let time = |text: &str| {
        (!text.trim().is_empty())
            .then(|| typed_time(text, &TimeZone::system(), shared.clock.now()))
            .transpose()
            .map_err(Refusal::Malformed)
    };
    let entry = Box::new(VendorEntry {
        number: fields.number,
        opened_at: time(&fields.opened_at)?,
        promised: fields.promised,
        promised_by: time(&fields.promised_by)?,
        next: fields.next,
        next_at: time(&fields.next_at)?,
        delivered: fields.delivered.is_some(),
    });
    send(
        &shared,
        &who,
        &headers,
        Ask::Vendor { case: CaseId(case), entry },
        &fields.key,
        &format!("/cases/{case}"),
    )
    .await
}

/// Empty while nothing is noted.
pub fn clock(shared: &Shared, case: CaseId) -> Markup {
    let (shown, now) = (shared.shown.borrow().clone(), shared.clock.now());
    html! { section.card data-live="vendor" { @if let Some(entry) = shown.state.vendor(case) {
        div.head { h2 { "The vendor" } @if !entry.delivered && entry.promised_by.is_some_and(|by| by < now) { (Mark::Know.tag("late")) } }
        dl.facts { @for (what, text) in entry.facts() { dt { (upper(what)) } dd { (when::in_text(now, &text)) } } }
    } } }
}

pub fn card(shared: &Shared, who: &Who, case: &Case) -> Markup {
    let fields = html! {
        p { small { "What you leave empty stays as it is." } }
        @for (name, label, time, when) in [
            ("number", "The vendor's case number", "opened_at", "Opened at"),
            ("promised", "What was promised", "promised_by", "Promised by"),
            ("next", "Who is asked next", "next_at", "Ask at"),
        ] {
            label { (label) input name=(name) maxlength="200"; }
            label { (when) input type="datetime-local" name=(time); }
        }
        label.pick { input type="checkbox" name="delivered"; span { "The vendor has delivered" } }
        button.btn.wide { "Set the vendor's clock" }
    };
    html! {
        (clock(shared, case.id))
        @if case.open() && who.role.may(Right::Report) {
            details.fold.card { summary { "The vendor's clock" } (form(&format!("{}/cases/{}/vendor", shared.base(), case.id), fields)) }
        }
    }
}
