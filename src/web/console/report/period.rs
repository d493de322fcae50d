//! The report of a period, which a provider shows its management or a customer.

use std::time::Duration;

use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::api::recovery::ReportMonth;
use pitlane_model::report::{CaseReportList, CaseSummary, InterruptionRow, PromisedDuration};
use pitlane_model::time::{Time, time_before};

use crate::console::formatting::{self, format_date_with_year, format_duration};
use crate::console::marks::StatusMark;
use crate::console::{messages, words};
use crate::reports::ReportPeriodQuery;

pub(super) fn render_period_report(
    base_path: &str,
    reports: &CaseReportList,
    query: &ReportPeriodQuery,
    now: Time,
) -> Html {
    let totals = &reports.totals;
    let last_second = time_before(reports.until, Duration::from_secs(1));
    let download = format!("{}&as=", build_link(base_path, query));
    html! {
        div.head { h1 { "Reports" } (render_usual_periods(base_path, query, now)) }
        section.card { div.head { h2 { (format_date_with_year(reports.since)) " to " (format_date_with_year(last_second)) } }
            dl.nums {
                div { dt { "cases" } dd.big { (totals.cases) } }
                div { dt { "guests moved" } dd.big { (totals.moved) } }
                div { dt { "interruptions" } dd.big { (totals.interrupted) } }
                div { dt { "durations as expected" } dd.big { (totals.kept) " of " (totals.promised) } }
            }
            p { b { (totals.describe_interruptions()) } }
            @if let Some(summary) = totals.describe_moves() { p { (summary) } }
            @if let Some(cut) = reports.describe_cut() { p.dim { (cut) } }
            (render_period_form(base_path, &format_day(reports.since), &format_day(last_second)))
        }
        section.card { h2 { "Cases" }
            @if reports.cases.is_empty() { p.dim { "No case ended in this period." } }
            @else { (render_cases(base_path, &reports.cases, now)) }
        }
        @if totals.interrupted > 0 { (render_interruptions(reports, now)) }
        p.row.screen { a href={ (download) "markdown" } { "As Markdown" } a href={ (download) "json" } { "As JSON" } }
    }
}

/// The form comes back with what was typed.
pub(super) fn render_refused_period(base_path: &str, query: &ReportPeriodQuery, why: &str, now: Time) -> Html {
    html! {
        div.head { h1 { "Reports" } (render_usual_periods(base_path, query, now)) }
        section.card {
            p role="alert" { (StatusMark::Warning.render_inline(&words::to_sentence(why, 400))) "." }
            (render_period_form(base_path, &query.since, &query.until))
        }
    }
}

fn render_period_form(base_path: &str, since: &str, until: &str) -> Html {
    html! { form.row.screen method="get" action={ (base_path) "/reports" } {
        label { "From" input type="date" name="since" value=(since) required; }
        label { "To" input type="date" name="until" value=(until); }
        button.btn { "Show" }
    } }
}

fn build_link(base_path: &str, query: &ReportPeriodQuery) -> String {
    format!("{base_path}/reports?{}", serde_urlencoded::to_string(query).unwrap_or_default())
}

fn format_day(at: Time) -> String {
    TimeZone::system().to_datetime(at).date().to_string()
}

fn render_usual_periods(base_path: &str, selected: &ReportPeriodQuery, now: Time) -> Html {
    let span =
        |since: &str, label: &str| (ReportPeriodQuery { since: since.into(), until: String::new() }, label.to_owned());
    let last_month = ReportMonth::parse_or_previous(None, now, &TimeZone::system())
        .map(|last| (ReportPeriodQuery { since: last.month.clone(), until: last.month.clone() }, last.to_string()));
    let periods = [span("7d", "a week"), span("30d", "30 days"), span("1y", "a year")].into_iter().chain(last_month);

    html! { nav.row aria-label="Time" { @for (period, label) in periods {
        @let is_selected = period.since == selected.since_or_default() && period.until == selected.until;
        a class={ "btn" @if is_selected { " main" } } aria-current=[is_selected.then_some("true")] href=(build_link(base_path, &period)) { (label) }
    } } }
}

fn render_date(at: Option<Time>, now: Time) -> Html {
    html! { @if let Some(at) = at { (formatting::render_short_date(now, at)) } }
}

fn render_cases(base_path: &str, cases: &[CaseSummary], now: Time) -> Html {
    let heads = ["Node", "When", "Fault or reason", "How it ended", "Took", "Out of service", "Guests"];
    html! {
        table.stack {
            thead { tr { @for head in heads { th scope="col" { (head) } } } }
            tbody { @for case in cases { tr {
                th scope="row" { a href={ (base_path) "/cases/" (case.case) "/report" } { (case.node) } }
                td { (render_date(case.listed_at(), now)) }
                td { @if case.outage.is_some() { (StatusMark::Stop.render_inline("Outage")) br; } (words::to_sentence(&case.why, 200)) }
                td {
                    @if case.ending.is_empty() { "Open" } @else { (words::to_sentence(&case.ending, 200)) }
                    @for promise in &case.broken_promises { br; small { "Not kept: " (messages::format_phrase(now, &promise.describe_durations())) } }
                }
                td data-of="Took" { (format_duration(case.took.0.as_secs())) }
                td data-of="Out of service" { (format_duration(case.held_for.0.as_secs())) }
                td { (render_guest_counts(case)) }
            } } }
        }
        p { small { (CaseSummary::DURATIONS_LEGEND) " " (PromisedDuration::TOLERANCE_LEGEND) } }
    }
}

fn render_guest_counts(case: &CaseSummary) -> Html {
    html! { @if let Some(outage) = case.outage {
        (outage.stopped) " stopped"
        @if outage.not_back > 0 { ", " (outage.not_back) " not back" }
        @if case.moved > 0 { ", " (case.moved) " moved" }
        @if let Some(longest) = outage.longest_downtime { br; small { "longest downtime " (formatting::format_period(longest)) } }
    } @else {
        (case.moved) " moved"
        @if case.restarted > 0 { ", " (case.restarted) " restarted" }
        @if case.shut_down > 0 { ", " (case.shut_down) " shut down" }
    } }
}

fn render_interruptions(reports: &CaseReportList, now: Time) -> Html {
    html! { section.card {
        h2 { "Guests that were interrupted" }
        table.stack.tight {
            thead { tr { @for head in ["Guest", "When", "Cause", "Seconds"] { th scope="col" { (head) } } } }
            tbody { @for InterruptionRow { at, node, guest, .. } in reports.list_interruptions() { tr {
                th scope="row" { (guest.name) " " small { (guest.guest) } }
                td { (render_date(at, now)) }
                td { (guest.describe_cause()) " of " (node) }
                td data-of="Seconds" { (guest.describe_secs()) }
            } } }
        }
    } }
}
