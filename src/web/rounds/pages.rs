//! The pages of rounds: the list, and one round with its plan, its nodes and its report.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::api::access::AccessRight::{Operate, View};
use pitlane_model::rounds::{NodeProgress, NodeProgressState, RoundEnding, RoundPlan, RoundReport, RoundView};
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::{Period, Time};
use serde::Deserialize;

use super::{api, forms, new_round};
use crate::access_table::RouteAccess::Page;
use crate::console::download::markdown_download;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::marks::StatusMark;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, paused, words};
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

pub(crate) fn round_page_routes() -> Routes<WebState> {
    Routes::new()
        .get("/rounds", Page(View), show_round_list)
        .post("/rounds", Page(Operate), new_round::submit_new_round_form)
        .get("/rounds/{round}", Page(View), show_round_page)
        .get("/rounds/{round}/report", Page(View), download_round_report)
        // The right to view is enough to reach this handler. The handler then checks the right that the submitted
        // request needs.
        .post("/rounds/{round}/{ask}", Page(View), forms::submit_round_action)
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
) -> Result<Markup, HttpRefusal> {
    let (all, base, now) = (api::list_round_views(&web_state).await?, web_state.base_path(), web_state.clock.now());
    let idle = all.iter().all(|round| round.end.is_some());
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        div { h1 { "Rolling updates" } p.dim { "A rolling update installs packages on the nodes, or reboots them, one after the other. Guests move away before, and move back after each node." } }
        @if !web_state.rules.rounds.allowed { section.card { p { "Rolling updates need a key of their own: " code { "hand.work_key" } ", as in " code { "docs/reference/rolling-update-access.md" } "." } } }
        @for round in all.iter().filter(|round| round.end.is_none()) { (render_round_card(&base, round, now)) }
        @if web_state.rules.rounds.allowed {
            @let typed = new_round::prefilled_fields(all.first().map(|last| &last.file), now);
            @let form = new_round::render_new_round_form(&web_state, &caller, &typed, idle);
            @if idle && caller.role.has_right(AccessRight::Operate) { (form) }
            @else { details.fold { summary { "See what a rolling update would do" } (form) } }
        }
        @for round in all.iter().filter(|round| round.end.is_some()) { (render_round_card(&base, round, now)) }
    };
    Ok(render_page(
        &web_state,
        &caller,
        &PageMeta {
            title: "Rolling updates",
            tab: NavTab::Rounds,
            shape: Some(format!("rounds {} {idle}", all.len())),
        },
        main,
    ))
}

/// Renders a round's status line and the state of each of its nodes.
pub(crate) fn render_round_card(base_path: &str, round: &RoundView, now: Time) -> Markup {
    html! {
        section.card data-live=(round.id) {
            div.head { h2 { a href={ (base_path) "/rounds/" (round.id) } { "Rolling update " (formatting::humanize_times(now, &round.line)) } }
                small { (round.file.describe_work()) ", " (formatting::render_short_date(now, round.started_at)) } }
            ol.row { @for line in &round.nodes { li { (node_progress_mark(line).render_tag(&format!("{} {}", line.node, line.state))) } } }
        }
    }
}

async fn show_round_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(name): Path<String>,
    Query(query): Query<RequestQuery>,
) -> Result<Markup, HttpRefusal> {
    let (stored, base, now) =
        (api::find_round_by_name(&web_state, &name).await?, web_state.base_path(), web_state.clock.now());
    let (round, snapshot) = (api::build_round_view(&web_state, &stored), web_state.last_turn.borrow().clone());
    let runs = round.end.is_none();
    let paused = paused::render_paused_banner(&base, &caller, &snapshot, now).filter(|_| runs);
    let state = match round.end.as_ref().map(|end| end.how) {
        Some(RoundEnding::Finished) => StatusMark::Good,
        Some(RoundEnding::Refused | RoundEnding::Missed) => StatusMark::Stop,
        Some(RoundEnding::Stopped) => StatusMark::Idle,
        None if round.needs_a_person => StatusMark::ActionNeeded,
        None => StatusMark::Working,
    };
    let plan = html! { div.cards data-live="plan" { @if let Some(found) = &round.plan { (render_round_plan(&round, found)) } } };
    let nodes = html! { section.card data-live="nodes" { (render_round_nodes(&base, &round, now)) } };
    let main = html! {
        p { a href={ (base) "/rounds" } { "Rolling updates" } " " span.dim { "/ " (round.file.describe_work()) ", started by " (stored.by) " " (formatting::render_time_and_age(now, round.started_at)) } }
        (render_request_result(&web_state, query.request).await?)
        @if let Some(banner) = &paused { (banner) }
        section class={ "call " (state.css_class()) @if !runs { " calm" } } {
            (state.render_icon())
            div data-live="call" { h1 { (formatting::humanize_times(now, &round.line)) }
                @if let Some(wait) = &round.waits_for { p { (words::humanize_message(wait, None, now)) "." } }
                @if let Some(remedy) = round.remedy.as_ref().filter(|_| round.to_approve.is_none()) { p { small { (remedy) } } }
                @if runs && round.needs_a_person { (render_who_must_act(&caller, if round.to_approve.is_some() { AccessRight::Approve } else { AccessRight::Operate })) } }
            (forms::render_continue_button(&base, &caller, &round))
        }
        div.cols {
            div {
                @if round.to_approve.is_some() || round.is_refused() { (plan) (nodes) } @else { (nodes) (plan) }
                @if !runs && !round.is_refused() { (render_round_report(&api::build_round_report(&web_state, &stored).await?, now)) }
            }
            div {
                @if runs && caller.role.has_right(AccessRight::Operate) { (forms::render_round_controls(&base, &round)) }
                section.card { h2 { "Report" } p.row {
                    a href={ (base) "/rounds/" (round.id) "/report?as=markdown" } { "As Markdown" } a href={ (base) "/rounds/" (round.id) "/report?as=json" } { "As JSON" }
                } }
                details.fold.card { summary { "What happened" } ol.list data-live="story" { @for line in round.story.iter().rev() {
                    li { small { (formatting::render_time(now, line.at)) } p { (formatting::humanize_times(now, &line.text)) } }
                } } }
            }
        }
    };
    let shape = runs.then(|| {
        format!("round {state:?} {:?} {} {} {}", round.to_approve, round.plan.is_some(), round.halted, paused.is_some())
    });
    let waits = if runs && round.needs_a_person { " waits for a person" } else { "" };
    let title = format!("Rolling update {}{waits}", round.file.round);
    Ok(render_page(&web_state, &caller, &PageMeta { title: &title, tab: NavTab::Rounds, shape }, main))
}

fn node_progress_mark(progress: &NodeProgress) -> StatusMark {
    match progress.state {
        NodeProgressState::Done => StatusMark::Good,
        NodeProgressState::Stuck => StatusMark::ActionNeeded,
        NodeProgressState::Waiting => StatusMark::NotStarted,
        NodeProgressState::Skipped | NodeProgressState::NotReached => StatusMark::Idle,
        NodeProgressState::Draining
        | NodeProgressState::Working
        | NodeProgressState::Soaking
        | NodeProgressState::Returning => StatusMark::Working,
    }
}

pub(super) fn render_round_nodes(base_path: &str, round: &RoundView, now: Time) -> Markup {
    html! {
        h2 { "Nodes, in their order" }
        ol.list.why { @for line in &round.nodes { li class=(node_progress_mark(line).css_class()) { (node_progress_mark(line).render_icon()) div {
            div.head { b { (line.node) " " (line.state) } @if let Some(case) = line.case { a href={ (base_path) "/cases/" (case) } { "Case " (case) } } }
            p { (words::humanize_message(&line.text, None, now)) }
            (render_job_output(&line.lines))
        } } } }
    }
}

/// Renders the last output lines of a failed job.
pub(crate) fn render_job_output(lines: &[String]) -> Markup {
    html! { @if !lines.is_empty() { pre tabindex="0" { (lines.join("\n")) } } }
}

pub(super) fn render_round_plan(round: &RoundView, plan: &RoundPlan) -> Markup {
    let (file, first) = (&round.file, &round.file.first);
    let lines = plan
        .refusals
        .iter()
        .map(|text| (StatusMark::Stop, text))
        .chain(plan.warnings.iter().map(|text| (StatusMark::Warning, text)));
    html! {
        section.card { h2 { "The plan" }
            dl.facts {
                dt { "Guests" } dd { (capitalize_first(&plan.downtime.describe_downtime())) }
                dt { "Hours" } dd { (file.when.as_ref().map_or("Any", |name| name.as_str())) }
                dt { "First" } dd { (format_count(first.nodes, "node")) ", watched with guests for " (first.soak) }
                @if let Some(hash) = &plan.script { dt { "Script" } dd { code { (hash) } } }
                @if !plan.removals.is_empty() { dt { "Removed" } dd { (format_list(&plan.removals)) } }
            }
            @if !plan.refusals.is_empty() || !plan.warnings.is_empty() {
                ul.list.why { @for (mark, text) in lines { li class=(mark.css_class()) { (mark.render_icon()) span.whole { (text) } } } }
            }
            @if !plan.packages.is_empty() { details.fold { summary { (format_count(plan.packages.len(), "package")) }
                ul { @for (name, version) in &plan.packages { li { code.whole { (name) " " (version) } } } } } }
            @if let Some(hash) = &round.to_approve { p { small {
                "You approve plan " code { (hash.short_form()) } " for all nodes. Each is checked again before it is drained. For a new kind of downtime, pitlane asks again."
            } } }
        }
    }
}

fn render_round_report(report: &RoundReport, now: Time) -> Markup {
    let span =
        |took: Period| if took.0.is_zero() { "no".to_owned() } else { formatting::format_duration(took.0.as_secs()) };
    html! {
        @if !report.guests.is_empty() { section.card { h2 { "What each guest went through" } table.stack {
            thead { tr { th { "Guest" } th { "Moving live" } th { "Restarting" } th { "Off" } } }
            tbody { @for one in &report.guests { tr { th { (one.name) " " small { (one.guest) } }
                td data-of="Moving live" { (span(one.locked)) } td data-of="Restarting" { (span(one.restarting)) } td data-of="Off" { (span(one.off)) }
            } } }
        } } }
        @if !report.refused.is_empty() { section.card { h2 { "Refused or delayed" } ul.list { @for text in &report.refused { li { p { (formatting::humanize_times(now, text)) } } } } } }
    }
}
