//! Reports for people outside: what was done, what anybody could notice, and what was promised and kept.

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::case::PhaseName;
use pitlane_model::ids::CaseId;
use pitlane_model::report::{GuestImpact, PhaseSpan, PostMortem, Promise, Report, Reports, Summary};
use pitlane_model::time::Time;
use pitlane_model::words::count;
use serde::Deserialize;

use super::frame::{Page, Tab, page};
use super::lane::station;
use super::login::Visitor;
use super::marks::Mark;
use super::tiles::starts;
use super::{refused, when, words};
use crate::Shared;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::{Path, Query};
use crate::reports::{Span, of_id, of_span};

/// A report is also a file, to be sent or put into a ticket.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Form {
    Markdown,
    Json,
    PostMortem,
}

#[derive(Deserialize)]
pub struct Wanted {
    #[serde(rename = "as")]
    form: Option<Form>,
}

pub async fn report(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(id): Path<u64>,
    Query(wanted): Query<Wanted>,
) -> Response {
    let found = of_id(&shared, CaseId(id)).await;
    if let (Some(form), Ok(report)) = (wanted.form, &found) {
        return match form {
            Form::Markdown => markdown(format!("case-{id}.md"), report.to_string()),
            Form::PostMortem => markdown(format!("case-{id}-post-mortem.md"), PostMortem(report).to_string()),
            Form::Json => Json(report).into_response(),
        };
    }
    answered(
        &shared,
        &who,
        found,
        |report, now| one(&shared.base(), report, now),
        &format!("Report of case {id}"),
    )
}

pub async fn reports(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Query(span): Query<Span>,
    Query(wanted): Query<Wanted>,
) -> Response {
    let found = of_span(&shared, &span).await;
    if let (Some(form), Ok(reports)) = (wanted.form, &found) {
        return match form {
            Form::Json => Json(reports).into_response(),
            Form::Markdown | Form::PostMortem => markdown("reports.md".to_owned(), reports.to_string()),
        };
    }
    answered(&shared, &who, found, |reports, now| all(&shared.base(), reports, span.text(), now), "Reports")
}

fn markdown(name: String, text: String) -> Response {
    let kind = (header::CONTENT_TYPE, "text/markdown; charset=utf-8".to_owned());
    let name = (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\""));
    ([kind, name], text).into_response()
}

fn answered<T>(
    shared: &Shared,
    who: &Who,
    found: Result<T, Refusal>,
    main: impl Fn(&T, Time) -> Markup,
    title: &str,
) -> Response {
    match found {
        Ok(found) => {
            let about = Page { title, tab: Tab::Reports, shape: None };
            page(shared, who, &about, main(&found, shared.clock.now())).into_response()
        }
        Err(refusal) => refused::within(shared, who, &refusal),
    }
}

fn one(base: &str, report: &Report, now: Time) -> Markup {
    let guests = &report.guests;
    let numbers = [
        ("guests moved", guests.moved),
        ("restarted", guests.restarted),
        ("shut down", guests.shut_down),
        ("did not come home", guests.stay),
    ];
    let summary = Summary::of(report, now);
    let began = report.opened_at.unwrap_or(now);
    html! {
        div.rep.narrow {
            div { p.dim { (when::date(began)) " · node " (report.node) " · case " (report.case) }
                h1 { (words::sentence(&report.why, 200)) }
                p { @if let Some(end) = report.closed_at { "From " (when::clock(now, began)) " to " (when::clock(now, end)) ". " (words::sentence(&report.ending, 400)) "." }
                    @else { "It began at " (when::clock(now, began)) ", and is not over." } } }
            section.card { h2 { "What was done" }
                dl.nums { @for (words, n) in numbers { @if n > 0 || words == "guests moved" { div { dt { (words) } dd.big { (n) } } } } } }
            section.card { h2 { "What anybody could notice" } (noticed(report, now)) }
            section.card { h2 { "Where the time went" } (spent(&report.phases))
                p { "Took " (when::span(summary.took(now).0.as_secs())) ", held for " (when::span(summary.held_for.0.as_secs())) "."
                    br; small { (Summary::TWO_TIMES) } } }
            @if !report.promises.is_empty() { section.card { h2 { "Promised and kept" } (promises(&report.promises, now)) } }
            @if !report.vendor.is_empty() { section.card { h2 { "The vendor's clock" } ul.list {
                @for line in &report.vendor { li { p { (when::in_text(now, &line.text)) " " small { (when::clock(now, line.at)) } } } }
            } } }
            @let prevented: Vec<_> = report.waits.iter().filter_map(|wait| Some((wait, wait.would_have.as_ref()?))).collect();
            @if !prevented.is_empty() { section.card { h2 { "What did not go wrong" } ul.list {
                @for (wait, would_have) in prevented { li { b { (words::sentence(would_have, 400)) } br;
                    small { "pitlane waited " (when::span(wait.took.0.as_secs())) ": " (when::in_text(now, &wait.what)) } } }
            } } }
            @if !report.written.is_empty() { section.card { h2 { "What people wrote" } ul.list {
                @for line in &report.written { li { "“" (words::short(&line.text, 2000)) "” " small { (when::clock(now, line.at)) } } }
            } } }
            @let file = format!("{base}/cases/{}/report?as=", report.case);
            p.row.screen { a href={ (base) "/cases/" (report.case) } { "The whole case" }
                a href={ (file) "markdown" } { "As Markdown" } a href={ (file) "json" } { "As JSON" }
                a href={ (file) "post-mortem" } { "Post-mortem, to be completed" } }
        }
    }
}

/// One bar, and what its parts are.
fn spent(phases: &[PhaseSpan]) -> Markup {
    let secs = |span: &PhaseSpan| span.took.0.as_secs();
    let class = |phase: PhaseName| match phase {
        PhaseName::HandedOver => "you",
        PhaseName::Proving => "ok",
        PhaseName::Draining | PhaseName::GivingBack => "pit",
        _ => "idle",
    };
    let all: u64 = phases.iter().map(secs).sum();
    let starts = starts(phases.iter().map(secs));
    html! {
        svg.spent aria-hidden="true" { @for (span, start) in phases.iter().zip(starts) {
            rect class=(class(span.phase)) x=(when::percent(start, all)) width=(when::percent(secs(span), all)) height="28" {}
        } }
        dl.facts { @for span in phases {
            dt { svg.key aria-hidden="true" { rect class=(class(span.phase)) width="12" height="12" rx="3" {} } " " (when::span(secs(span))) }
            dd { @if span.phase == PhaseName::HandedOver { "The work" } @else { (station(span.phase)) } }
        } }
    }
}

fn promises(all: &[Promise], now: Time) -> Markup {
    html! { table.stack {
        thead { tr { th scope="col" { "What" } th scope="col" { "Promised" } th scope="col" { "Took" } th scope="col" { "Kept?" } } }
        tbody { @for promise in all { tr {
            th scope="row" { (words::sentence(&promise.what, 200)) }
            td data-of="Promised" { (when::span(promise.promised.0.as_secs())) @if let Some(by) = promise.by { ", by " (when::clock(now, by)) } }
            td data-of="Took" { @match promise.took { Some(took) => (when::span(took.0.as_secs())), None => "not finished" } }
            td { @match promise.kept { Some(true) => (Mark::Good.say("yes")), Some(false) => (Mark::Know.say("no")), None => "open" } }
        } } }
    } }
}

/// Guests that were off, each with its time. One that only moved live was not noticed.
fn noticed(report: &Report, now: Time) -> Markup {
    let died = report.guests.aboard_when_it_died;
    let off = |one: &GuestImpact| one.off.0.as_secs() + one.restarting.0.as_secs();
    let all: Vec<&GuestImpact> = report.touched.iter().filter(|one| off(one) > 0).collect();
    html! {
        @if died > 0 { p { (Mark::Know.say(&count(died, "server"))) " stopped when the machine died, until they were started elsewhere." } }
        @if !report.recovered.is_empty() { ul.list { @for one in &report.recovered { li { p { (when::in_text(now, &one.to_string())) } } } } }
        @if all.is_empty() && died == 0 && report.recovered.is_empty() { p { (Mark::Good.say("Nothing.")) " No server was off." } }
        @else if !all.is_empty() { ul.list { @for one in all { li.head { b { (one.name) } span { "off for " (when::span(off(one))) } } } } }
    }
}

const SPANS: [(&str, &str); 3] = [("7d", "a week"), ("30d", "a month"), ("1y", "a year")];

fn all(base: &str, reports: &Reports, span: &str, now: Time) -> Markup {
    let sum = |of: fn(&Summary) -> usize| reports.cases.iter().map(of).sum::<usize>();
    let (promised, kept) = (sum(|case| case.promised), sum(|case| case.kept));
    html! {
        div.head { h1 { "Reports" } nav.row aria-label="Time" {
            @for (value, words) in SPANS {
                a class={ "btn" @if value == span { " main" } } aria-current=[(value == span).then_some("true")] href={ (base) "/reports?since=" (value) } { (words) }
            }
        } }
        section.card { div.head { h2 { (when::day(now, reports.since)) " to " (when::day(now, reports.until)) } }
            dl.nums {
                div { dt { "cases" } dd.big { (reports.cases.len()) } }
                div { dt { "guests moved" } dd.big { (sum(|case| case.moved)) } }
                div { dt { "restarted" } dd.big { (sum(|case| case.restarted)) } }
                div { dt { "promises kept" } dd.big { (kept) " of " (promised) } }
            } }
        section.card {
            @if reports.cases.is_empty() { p.dim { "No node was out." } }
            @else { table.stack {
                thead { tr { th scope="col" { "Node" } th scope="col" { "Why" } th scope="col" { "How it ended" } th scope="col" { "When" } th scope="col" { "Took" } th scope="col" { "Held for" } th scope="col" { "Guests" } } }
                tbody { @for case in &reports.cases { tr {
                    th scope="row" { a href={ (base) "/cases/" (case.case) "/report" } { (case.node) } }
                    td { (words::sentence(&case.why, 200)) }
                    td { @if case.ending.is_empty() { "Open" } @else { (words::sentence(&case.ending, 200)) } @for broken in &case.broken { br; small { "Not kept: " (when::in_text(now, broken.trim_end_matches(": NOT kept"))) } } }
                    td { @if let Some(at) = case.closed_at.or(case.opened_at) { (when::day(now, at)) } }
                    td data-of="Took" { (when::span(case.took(now).0.as_secs())) }
                    td data-of="Held for" { (when::span(case.held_for.0.as_secs())) }
                    td { (case.moved) " moved" @if case.restarted > 0 { ", " (case.restarted) " restarted" } @if case.shut_down > 0 { ", " (case.shut_down) " shut down" } }
                } } }
            }
            p { small { (Summary::TWO_TIMES) } } }
            @if reports.cut { p.dim { "There are more: ask for a shorter time." } }
            p.row.screen { a href={ (base) "/reports?since=" (span) "&as=markdown" } { "As Markdown" }
                a href={ (base) "/reports?since=" (span) "&as=json" } { "As JSON" } }
        }
    }
}
