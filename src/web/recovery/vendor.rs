//! The vendor's promises and deadlines, as shown on the case page and on the job sheet.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::ids::CaseId;
use pitlane_model::message::Message;
use pitlane_model::recovery::VendorEntry;
use pitlane_model::request::RequestKind;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::typed_time::{TimeDirection, read_time};
use serde::Deserialize;

use crate::WebState;
use crate::console::forms::{render_form_with_idempotency_key, submit_and_redirect};
use crate::console::login::FormSender;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::error::HttpRefusal;
use crate::extract::Path;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct VendorForm {
    key: String,
    number: Option<String>,
    opened_at: String,
    promised: Option<String>,
    promised_by: String,
    next: Option<String>,
    next_at: String,
    delivered: Option<String>,
}

pub(crate) async fn submit_vendor_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(case): Path<u64>,
    Form(fields): Form<VendorForm>,
) -> Result<Redirect, HttpRefusal> {
    let mut mistakes = Vec::new();
    let mut time = |label: &str, text: &str, direction| {
        let typed = Some(text).filter(|text| !text.trim().is_empty())?;
        let read = read_time(typed, &TimeZone::system(), web_state.clock.now(), direction);
        read.map_err(|why| mistakes.push(format!("{label}: {why}"))).ok()
    };
    let entry = Box::new(VendorEntry {
        number: fields.number,
        opened_at: time("Opened at", &fields.opened_at, TimeDirection::Past),
        promised: fields.promised,
        promised_by: time("Promised by", &fields.promised_by, TimeDirection::Future),
        next: fields.next,
        next_at: time("Ask at", &fields.next_at, TimeDirection::Future),
        delivered: fields.delivered.is_some(),
    });
    if !mistakes.is_empty() {
        return Err(HttpRefusal::Malformed(mistakes.join("\n")));
    }
    submit_and_redirect(
        &web_state,
        &caller,
        RequestKind::Vendor { case: CaseId(case), entry },
        &fields.key,
        &format!("/cases/{case}"),
    )
    .await
}

/// Renders the hardware vendor's promises and deadlines for a case. The panel is empty until something about the vendor
/// is recorded.
pub(crate) fn render_vendor_deadlines(web_state: &WebState, case: CaseId) -> Html {
    let snapshot = web_state.last_turn.borrow().clone();
    let now = web_state.clock.now();
    html! { section.card #vendor { @if let Some(entry) = snapshot.state.vendor_entry(case) {
        div.head { h2 { "The vendor" } @if !entry.delivered && entry.promised_by.is_some_and(|by| by < now) { (StatusMark::Warning.render_tag("late")) } }
        dl.facts { @for (what, text) in entry.details_as_heading_and_text() { dt { (capitalize_first(what)) } dd { (messages::format_phrase(now, &Message::from_stored(&text))) } } }
    } } }
}

pub(crate) fn render_vendor_form(base_path: &str, case: CaseId) -> Html {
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
        button.btn.wide { "Save the vendor's ticket" }
    };
    render_form_with_idempotency_key(&format!("{base_path}/cases/{case}/vendor"), fields)
}
