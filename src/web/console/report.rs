//! The report pages, written for readers outside operations: what was done, what users could notice, and which promises
//! were kept.

mod outage;
mod period;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::case::PhaseName;
use pitlane_model::ids::CaseId;
use pitlane_model::message::Message;
use pitlane_model::report::{CaseReport, CaseSummary, PhaseSpan, PostMortem, PromisedDuration};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use serde::Deserialize;

use super::download::markdown_download;
use super::lane::phase_label;
use super::layout::{NavTab, PageMeta, render_still_page};
use super::login::ConsoleUser;
use super::marks::StatusMark;
use super::messages;
use super::moves::{render_interrupted_guests, render_measured_moves};
use super::tiles::segment_start_offsets;
use super::{error_page, formatting, words};
use crate::WebState;
use crate::auth::Caller;
use crate::customers::api::get_customer_ledger;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::json::Json;
use crate::reports::{ReportPeriodQuery, load_case_report, load_period_reports};

/// A format in which a report can be downloaded, to be sent or attached to a ticket.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReportFormat {
    Markdown,
    Json,
    PostMortem,
}

#[derive(Deserialize)]
pub(crate) struct ReportFormatQuery {
    #[serde(rename = "as")]
    form: Option<ReportFormat>,
}

pub(crate) async fn show_case_report(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(id): Path<u64>,
    Query(format_query): Query<ReportFormatQuery>,
) -> Response {
    let found = load_case_report(&web_state, CaseId(id)).await;
    if let (Some(form), Ok(report)) = (format_query.form, &found) {
        return match form {
            ReportFormat::Markdown => markdown_download(format!("case-{id}.md"), report.to_string()),
            ReportFormat::PostMortem => {
                markdown_download(format!("case-{id}-post-mortem.md"), PostMortem(report).to_string())
            }
            ReportFormat::Json => Json(report).into_response(),
        };
    }
    let has_letters =
        web_state.rules.site_features().customers && found.as_ref().is_ok_and(|report| report.outage.is_some());
    // The report must not depend on the letters. The page of the case says why they cannot be read.
    let ledger = if has_letters { get_customer_ledger(State(web_state.clone()), Path(id)).await.ok() } else { None };
    let ledger = ledger.map(|Json(ledger)| ledger);
    render_report_or_refusal(
        &web_state,
        &caller,
        found,
        |report, now| render_case_report(&web_state.base_path(), report, ledger.as_ref(), now),
        &format!("Report of case {id}"),
    )
}

pub(crate) async fn show_report_list(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(period_query): Query<ReportPeriodQuery>,
    Query(format_query): Query<ReportFormatQuery>,
) -> Response {
    let found = load_period_reports(&web_state, &period_query).await;
    if let Err(refusal @ HttpRefusal::Malformed(why)) = &found {
        let main = period::render_refused_period(&web_state.base_path(), &period_query, why, web_state.clock.now());
        let about = PageMeta { title: "Reports", tab: NavTab::Reports };
        return (refusal.status_code(), render_still_page(&web_state, &caller, &about, main)).into_response();
    }
    if let (Some(form), Ok(reports)) = (format_query.form, &found) {
        return match form {
            ReportFormat::Json => Json(reports).into_response(),
            ReportFormat::Markdown | ReportFormat::PostMortem => {
                markdown_download("reports.md".to_owned(), reports.to_string())
            }
        };
    }
    render_report_or_refusal(
        &web_state,
        &caller,
        found,
        |reports, now| period::render_period_report(&web_state.base_path(), reports, &period_query, now),
        "Reports",
    )
}

fn render_report_or_refusal<T>(
    web_state: &WebState,
    caller: &Caller,
    report_result: Result<T, HttpRefusal>,
    render_body: impl Fn(&T, Time) -> Html,
    title: &str,
) -> Response {
    match report_result {
        Ok(report_result) => {
            let about = PageMeta { title, tab: NavTab::Reports };
            render_still_page(web_state, caller, &about, render_body(&report_result, web_state.clock.now()))
                .into_response()
        }
        Err(refusal) => error_page::render_refusal_page(web_state, caller, &refusal),
    }
}

fn render_case_report(base_path: &str, report: &CaseReport, ledger: Option<&CustomerLedger>, now: Time) -> Html {
    html! {
        div.rep.narrow {
            @match report.summarize_outage() {
                Some(summary) => { (outage::render_outage(report, summary, ledger, now)) (render_repair(report, now)) }
                None => { (render_maintenance(report, now)) }
            }
            @if !report.vendor.is_empty() { section.card { h2 { "The vendor's response time" } ul.list {
                @for line in &report.vendor { li { p { (messages::format_log_entry(now, line.at, &Message::from_stored(&line.text))) " " small { (formatting::render_time(now, line.at)) } } } }
            } } }
            @let prevented: Vec<_> = report.waits.iter().filter_map(|wait| Some((wait, wait.would_have.as_ref()?))).collect();
            @if !prevented.is_empty() { section.card { h2 { "What did not go wrong" } ul.list {
                @for (wait, would_have) in prevented { li { b { (words::to_sentence(would_have, 400)) } br;
                    small { "pitlane waited " (formatting::format_duration(wait.took.0.as_secs())) ": " (messages::format_phrase(now, &Message::from_stored(&wait.what))) } } }
            } } }
            @if !report.written.is_empty() { section.card { h2 { "What people wrote" } ul.list {
                @for line in &report.written { li { "“" (words::truncate_line(&line.text, 2000)) "” " small { (line.by) ", " (formatting::render_time(now, line.at)) } } }
            } } }
            @let file = format!("{base_path}/cases/{}/report?as=", report.case);
            p.row.screen { a href={ (base_path) "/cases/" (report.case) } { "The whole case" }
                a href={ (file) "markdown" } { "As Markdown" } a href={ (file) "json" } { "As JSON" }
                a href={ (file) "post-mortem" } { "Post-mortem, to be completed" } }
        }
    }
}

fn render_maintenance(report: &CaseReport, now: Time) -> Html {
    let began = report.began_at().unwrap_or(now);
    html! {
        div { p.dim { (formatting::format_long_date(began)) " · node " (report.node) " · case " (report.case) }
            h1 { (words::to_sentence(&report.why, 200)) }
            p { @if let Some(end) = report.ended_at() { "From " (formatting::render_time(now, began)) " to " (formatting::render_time(now, end)) ". " (words::to_sentence(&report.ending, 400)) "." }
                @else { "It began at " (formatting::render_time(now, began)) ", and is not over." } } }
        section.card { h2 { "What was done" } (render_guest_counts(report)) }
        section.card { h2 { "What anybody could notice" } (render_guest_downtime(report)) }
        section.card { h2 { "Where the time went" } (render_phase_durations(&report.phases))
            p { "Took " (formatting::format_duration(report.took.0.as_secs())) ", out of service for " (formatting::format_duration(report.held_for.0.as_secs())) "."
                br; small { (CaseSummary::DURATIONS_LEGEND) } } }
        @if !report.promises.is_empty() { section.card { h2 { "Expected and actual durations" } (render_promised_durations_table(&report.promises, now)) } }
    }
}

/// The case's own part in an outage.
fn render_repair(report: &CaseReport, now: Time) -> Html {
    html! {
        @if !report.is_outage_only() { section.card { h2 { "The maintenance" } (render_guest_counts(report)) (render_interrupted_guests(report.interrupted_guests())) } }
        details.fold.card { summary { "The repair: phases and health checks" }
            (render_phase_durations(&report.phases))
            @if !report.promises.is_empty() { (render_promised_durations_table(&report.promises, now)) }
        }
    }
}

fn render_guest_counts(report: &CaseReport) -> Html {
    let guests = &report.guests;
    let interruptions =
        [("restarted", guests.restarted), ("shut down", guests.shut_down), ("did not move back", guests.stay)];
    html! { dl.nums {
        div { dt { "guests moved" } dd.big { (guests.moved) } }
        @for (label, count) in interruptions { @if count > 0 { div { dt { (label) } dd.big { (count) } } } }
    } }
}

/// Renders the time spent in each phase as one bar with a legend.
fn render_phase_durations(phases: &[PhaseSpan]) -> Html {
    let secs = |span: &PhaseSpan| span.took.0.as_secs();
    let class = |phase: PhaseName| match phase {
        PhaseName::HandedOver => "you",
        PhaseName::Proving => "ok",
        PhaseName::Draining | PhaseName::GivingBack => "pit",
        _ => "idle",
    };
    let all: u64 = phases.iter().map(secs).sum();
    let starts = segment_start_offsets(phases.iter().map(secs));
    html! {
        svg.spent aria-hidden="true" { @for (span, start) in phases.iter().zip(starts) {
            rect class=(class(span.phase)) x=(formatting::format_percent(start, all)) width=(formatting::format_percent(secs(span), all)) height="28" {}
        } }
        dl.facts { @for span in phases {
            dt { svg.key aria-hidden="true" { rect class=(class(span.phase)) width="12" height="12" rx="3" {} } " " (formatting::format_duration(secs(span))) }
            dd { @if span.phase == PhaseName::HandedOver { "The work" } @else { (phase_label(span.phase)) } (formatting::describe_paused_part(span.paused)) }
        } }
    }
}

fn render_promised_durations_table(promises: &[PromisedDuration], now: Time) -> Html {
    html! { table.stack {
        thead { tr { th scope="col" { "What" } th scope="col" { "Expected" } th scope="col" { "Took" } th scope="col" { "Kept?" } } }
        tbody { @for promise in promises { tr {
            th scope="row" { (words::to_sentence(&promise.what, 200)) }
            td data-of="Expected" { (formatting::format_duration(promise.promised.0.as_secs())) @if let Some(by) = promise.by { ", by " (formatting::render_time(now, by)) } }
            td data-of="Took" { @match promise.took { Some(took) => (formatting::format_duration(took.0.as_secs())), None => "not finished" } }
            td { @match promise.kept { Some(true) => (StatusMark::Good.render_inline("yes")), Some(false) => (StatusMark::Warning.render_inline("no")), None => "no result" } }
        } } }
    }
    p { small { (PromisedDuration::TOLERANCE_LEGEND) } } }
}

fn render_guest_downtime(report: &CaseReport) -> Html {
    let died = report.guests.aboard_when_it_died;
    let measured = report.summarize_moves();
    let was_any_off =
        died > 0 || measured.failed > 0 || report.guests.restarted > 0 || report.interrupted_guests().next().is_some();
    html! {
        @if died > 0 { p { (StatusMark::Warning.render_inline(&format_count(died, "guest"))) " stopped when the node or its storage failed." } }
        @if !was_any_off { p { (StatusMark::Good.render_inline("No guest was off.")) } }
        (render_interrupted_guests(report.interrupted_guests()))
        (render_measured_moves(measured, &report.moved_guests, &report.unmeasured_guests().collect::<Vec<_>>()))
    }
}
