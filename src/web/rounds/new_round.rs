//! The form for a new rolling update. It either starts the update or only shows its plan.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::{RoundDate, RoundRequest};
use pitlane_model::rules::rounds::{RoundFile, RoundWork};
use pitlane_model::time::Time;
use pitlane_model::typed_time::{TimeDirection, read_time};

use super::round_fields::{RoundFields, fill_round_fields};
use super::round_page;
use crate::WebState;
use crate::auth::Caller;
use crate::console::formatting;
use crate::console::forms::{non_empty_idempotency_key, render_form_with_idempotency_key};
use crate::console::kept_form::TypedFields;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::FormSender;
use crate::console::marks::StatusMark;
use crate::console::roles::who_may;
use crate::error::HttpRefusal;
use crate::requests::{submit_request, wait_for_reply};

pub(super) async fn submit_new_round_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(typed): Form<TypedFields>,
) -> Result<Redirect, HttpRefusal> {
    let mut fields = RoundFields::new(&typed);
    let (file, date) = parse_new_round(&web_state, &mut fields);
    fields.ensure_no_mistakes().map_err(HttpRefusal::Malformed)?;
    let name = file.round.clone();
    let start = RoundRequest::Start { file: Box::new(file), yes: false, hash: None, at: date.map(|date| date.begins) };
    let key = non_empty_idempotency_key(typed.get("key"));
    let receipt = submit_request(&web_state, &caller, RequestKind::Round(start), key).await?;
    Ok(Redirect::to(&match wait_for_reply(&web_state, &receipt).await {
        Some(RequestReply::Accepted { .. }) => format!("{}/rounds/{name}", web_state.base_path()),
        _ => format!("{}/rounds?request={}", web_state.base_path(), receipt.request),
    }))
}

/// Shows the plan above the form, as `pitlane update plan` does. Nothing is stored.
pub(super) async fn submit_plan_only_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(typed): Form<TypedFields>,
) -> Result<Html, HttpRefusal> {
    let mut fields = RoundFields::new(&typed);
    let (file, date) = parse_new_round(&web_state, &mut fields);
    fields.ensure_no_mistakes().map_err(HttpRefusal::Malformed)?;
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let mut round =
        web_state.live_queries.plan_round_or_explain_mistake(&file).await?.map_err(HttpRefusal::Malformed)?;
    round.date = date;
    let (mark, title) = if round.status.has_ended() {
        (StatusMark::Stop, "This rolling update would be refused")
    } else {
        (StatusMark::Idle, "What this rolling update would do")
    };
    let main = html! {
        p { a href={ (web_state.base_path()) "/rounds" } { "Rolling updates" } " " span.dim { "/ Plan" } }
        section class={ "call calm " (mark.css_class()) } { (mark.render_icon()) div { h1 { (title) }
            p { "Nothing was stored or touched." @if file.refresh { " The package lists were not refreshed either." } } } }
        (round_page::render_plan_preview(&web_state, &caller, &round))
        (render_new_round_form(&web_state, &caller, &typed))
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title, tab: NavTab::Rounds }, main))
}

/// Reads the round file and its date, and records their mistakes in `fields`.
fn parse_new_round(web_state: &WebState, fields: &mut RoundFields<'_>) -> (RoundFile, Option<RoundDate>) {
    let file = fields.parse_round_file(fields.typed.get("round"), None);
    for (key, remedy) in file.invalid_keys_with_remedies() {
        fields.add_mistake(key, remedy);
    }
    if let Some(remedy) = web_state.rules.rounds.find_precedent_mistake(&file) {
        fields.add_mistake("after", remedy);
    }
    let date = fields.parse_field("at", |text| {
        let calendar = web_state.rules.rounds.calendar_for(&file).ok().flatten();
        RoundDate::beginning_at(read_begin_time(web_state, text)?, calendar).map_err(String::from)
    });
    (file, date)
}

pub(super) fn read_begin_time(web_state: &WebState, text: &str) -> Result<Time, String> {
    read_time(text, &TimeZone::system(), web_state.clock.now(), TimeDirection::Future).map_err(|why| why.to_string())
}

/// The defaults, with the name of this month.
pub(super) fn fill_new_round_fields(now: Time) -> TypedFields {
    let name = ("round".to_owned(), now.strftime("%B-%Y").to_string().to_lowercase());
    fill_round_fields(&RoundFile::new("", RoundWork::Upgrade), vec![name])
}

pub(super) fn render_new_round_form(web_state: &WebState, caller: &Caller, typed: &TypedFields) -> Html {
    let base = web_state.base_path();
    let operates = caller.role.has_right(AccessRight::Operate);
    let is_another_running = web_state.last_turn.borrow().state.round.is_some();
    let mut fields = RoundFields::new(typed);
    if fields.was_sent() {
        parse_new_round(web_state, &mut fields);
    }
    let zone = formatting::format_local_time_zone(web_state.clock.now());
    let form = html! {
        (fields.render_input("round", "", "text", true))
        (fields.render_input("at", &format!("{zone}; empty to begin once it is approved"), "datetime-local", false))
        (fields.render_round_fields(web_state, "Any hour"))
        div.row {
            @if operates { button.btn.main { "Make the plan" } }
            button.btn formaction={ (base) "/round-plan" } { "Only show the plan" }
        }
        p { small {
            @if !operates { "Starting one needs " (who_may(AccessRight::Operate)) "." }
            @else if is_another_running { "Another rolling update is not over, so this one needs a date." }
            @else { "No guest is touched before you approve the plan. A plan that is only shown is not stored." }
        } }
    };
    html! { section.card.narrow { h2 { "A new rolling update" } (render_form_with_idempotency_key(&format!("{base}/rounds"), form)) } }
}
