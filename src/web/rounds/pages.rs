//! The routes of the pages about rolling updates, their list page, and the download of a report.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::roles::AccessRight::{Operate, View};
use serde::Deserialize;

use super::cards::{render_round_card, render_round_link};
use super::{api, forms, new_round, patch_cards, round_page, schedule_form, schedule_pages};
use crate::access_table::RouteAccess::Page;
use crate::auth::Caller;
use crate::console::download::markdown_download;
use crate::console::formatting;
use crate::console::kept_form::TypedFields;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

pub(crate) fn round_page_routes() -> Routes<WebState> {
    Routes::new()
        .get("/rounds", Page(View), show_round_list)
        .post("/rounds", Page(Operate), new_round::submit_new_round_form)
        .get("/rounds/{round}", Page(View), round_page::show_round_page)
        .get("/rounds/{round}/report", Page(View), download_round_report)
        // The right to view is enough to reach this handler. The handler then checks the right that the submitted
        // request needs.
        .post("/rounds/{round}/{ask}", Page(View), forms::submit_round_action)
        .get("/schedules", Page(View), schedule_pages::show_schedule_list)
        .post("/schedules", Page(Operate), schedule_form::submit_schedule_form)
        .get("/new-schedule", Page(Operate), schedule_pages::show_new_schedule_page)
        .get("/schedules/{name}", Page(View), schedule_pages::show_schedule_page)
        .post("/schedules/{name}/remove", Page(Operate), schedule_pages::submit_schedule_removal)
}

/// Renders the form for a schedule or a new rolling update again, with each mistake beside its field.
pub(crate) fn render_refused_form(web_state: &WebState, caller: &Caller, route: &str, typed: &TypedFields) -> Html {
    match route {
        "/schedules" => schedule_form::render_schedule_form(web_state, typed),
        _ => new_round::render_new_round_form(web_state, caller, typed),
    }
}

/// Planning needs a longer time limit than the other pages. It uses POST, but changes nothing.
pub(crate) fn round_plan_page_routes() -> Routes<WebState> {
    Routes::new()
        .post("/round-plan", Page(View), new_round::submit_plan_only_form)
        .with_limits(BODY_MAX, api::PLANNING_TIMEOUT)
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum RoundReportFormat {
    #[default]
    Markdown,
    Json,
}

#[derive(Deserialize)]
struct RoundReportQuery {
    #[serde(rename = "as", default)]
    format: RoundReportFormat,
}

async fn download_round_report(
    State(web_state): State<WebState>,
    Path(name): Path<String>,
    Query(query): Query<RoundReportQuery>,
) -> Result<Response, HttpRefusal> {
    let round = api::find_round_by_name(&web_state, &name).await?;
    let report = api::build_round_report(&web_state, &round).await?;
    Ok(match query.format {
        RoundReportFormat::Markdown => {
            markdown_download(format!("rolling-update-{}.md", round.name()), report.to_string())
        }
        RoundReportFormat::Json => Json(report).into_response(),
    })
}

async fn show_round_list(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RequestQuery>,
) -> Result<Html, HttpRefusal> {
    let all = api::list_round_views(&web_state).await?;
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let typed = new_round::fill_new_round_fields(now);
    let (mut unfinished, ended): (Vec<_>, Vec<_>) = all.iter().partition(|round| round.end.is_none());
    unfinished.sort_by_key(|round| round.date.filter(|date| !date.is_reached).map(|date| date.begins));
    let is_allowed = web_state.rules.rounds.allowed;
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        div { h1 { "Rolling updates" } p.dim { "A rolling update installs packages on the nodes, or reboots them, one after the other. Guests move away before, and move back after each node." } }
        @if !is_allowed { section.card { p { "Rolling updates need a key of their own: " code { "hand.work_key" } ". To make it: " code { "pitlane init root@NODE --update-key" } } } }
        @for round in &unfinished { (render_round_card(&base, round, now)) }
        @if is_allowed { (schedule_pages::render_schedule_card(&web_state, &caller, None).await?) }
        (patch_cards::render_patch_table_card(&web_state))
        @if is_allowed {
            @let form = new_round::render_new_round_form(&web_state, &caller, &typed);
            @if !caller.role.has_right(Operate) { details.fold { summary { "See what a rolling update would do" } (form) } }
            @else if unfinished.is_empty() { (form) }
            @else { details.fold { summary { "Plan another rolling update" } (form) } }
        }
        @if !ended.is_empty() { section.card { h2 { "Earlier rolling updates" } ul.list { @for round in &ended { li.head {
            (render_round_link(&base, round, now))
            small { (round.file.describe_work()) ", " (formatting::render_short_date(now, round.end.as_ref().map_or(round.started_at, |end| end.at))) }
        } } } } }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: "Rolling updates", tab: NavTab::Rounds }, main))
}
