//! The monthly recovery report as one HTML file. It loads nothing and links nowhere, so that it can be printed, or saved
//! and sent to the customer.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use maud::{DOCTYPE, Html, html};
use pitlane_model::api::recovery::{
    DataLossOutlook, MonthlyRecoveryReport, RecoveryOutlook, ReportedGuest, ReportedOutage, ReportedTest,
};
use pitlane_model::message::Message;
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::{Period, Time};
use sha2::{Digest, Sha256};

use super::guest_table::status_mark_for_test_result;
use crate::console::formatting::{format_date_and_time, format_period};
use crate::console::messages;

const STYLE: &str = include_str!("report_page.css");

pub(super) fn report_as_html(report: &MonthlyRecoveryReport) -> Response {
    let style_hash = base64::engine::general_purpose::STANDARD.encode(Sha256::digest(STYLE));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style_hash}'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
    );
    let page = render_report(report).into_string().replace(|c: char| c != '\n' && is_deceptive_char(c), " ");
    ([(header::CONTENT_SECURITY_POLICY, policy)], Html::from_already_escaped(page)).into_response()
}

fn render_report(report: &MonthlyRecoveryReport) -> Html {
    let month = report.period.to_string();
    html! { (DOCTYPE) html lang="en" {
        head {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width,initial-scale=1";
            title { (report.title()) }
            style { (Html::from_already_escaped_const(STYLE)) }
        }
        body { main {
            h1 { (report.title()) }
            p.dim { "Made on " (format_date_and_time(report.made_at)) ". Times are in " (report.period.time_zone) "." }
            ul.summary { @for sentence in report.summary() { li { (sentence) } } }
            h2 { "If a server failed today" }
            p.dim { "As of " (format_date_and_time(report.figures_at)) ". These are not figures of " (month) "." }
            (render_table(&["Guest", "Recovery time (RTO)", "Data loss (RPO)", "Last restore test"], report.guests.iter().map(render_guest)))
            h2 { "Restore tests in " (month) }
            (render_table(&["Guest", "Date", "Result", "Duration"], report.tests.iter().map(render_test)))
            h2 { "Outages in " (month) }
            (render_table(&["Guest", "Date", "Downtime", "Data lost"], report.outages.iter().map(|outage| render_outage(outage, report.made_at))))
            h2 { "About these figures" }
            ul { @for note in &report.notes { li { (note) } } }
        } }
    } }
}

fn render_table(heads: &[&str], rows: impl ExactSizeIterator<Item = Html>) -> Html {
    html! { @if rows.len() == 0 { p { "None recorded." } } @else { table {
        thead { tr { @for head in heads { th scope="col" { (head) } } } }
        tbody { @for row in rows { tr { (row) } } }
    } } }
}

fn render_promise(promised: Option<Period>) -> Html {
    html! { small { @if let Some(promised) = promised { "promised " (format_period(promised)) } @else { "nothing promised" } } }
}

fn render_guest(guest: &ReportedGuest) -> Html {
    let time_class = match guest.recovery_outlook {
        RecoveryOutlook::Late | RecoveryOutlook::NoSureWay => Some("no"),
        RecoveryOutlook::Unknown => Some("you"),
        RecoveryOutlook::AsPromised | RecoveryOutlook::NothingPromised => None,
    };
    let loss_class = match guest.data_loss_outlook {
        DataLossOutlook::TooMuch | DataLossOutlook::WholeDisk => Some("no"),
        DataLossOutlook::Unknown => Some("you"),
        DataLossOutlook::AsPromised | DataLossOutlook::NothingPromised => None,
    };
    html! {
        th scope="row" { (guest.name) " " small { (guest.guest) } }
        td { span class=[time_class] { (guest.recovery_outlook.describe_time(guest.recovery_time, format_period)) } " " (render_promise(guest.promised_recovery_time)) }
        td { span class=[loss_class] { (guest.data_loss_outlook.describe_loss(guest.data_loss, format_period)) } " " (render_promise(guest.data_loss.promised)) }
        td { @if let Some(test) = &guest.last_test { (render_result(test)) " " small { (format_date_and_time(test.at)) } } @else { b.you { "Never tested" } } }
    }
}

fn render_result(test: &ReportedTest) -> Html {
    html! { b class=(status_mark_for_test_result(test.result).css_class()) { (capitalize_first(&test.describe_result())) } }
}

fn render_test(test: &ReportedTest) -> Html {
    html! {
        th scope="row" { (test.name) }
        td { (format_date_and_time(test.at)) }
        td { (render_result(test)) @if !test.automatic { " " small { "tested by an operator" } } }
        td {
            @if let Some(took) = test.restore_time { (format_period(took)) " to restore" }
            @if let Some(boot) = test.boot_time { " " small { (format_period(boot)) " to boot" } }
        }
    }
}

fn render_outage(outage: &ReportedOutage, now: Time) -> Html {
    let is_late = outage.is_promise_kept() == Some(false);
    html! {
        th scope="row" { (outage.name) }
        td { @if let Some(since) = outage.since { (format_date_and_time(since)) } @else if let Some(end) = outage.ended_at { "ended " (format_date_and_time(end)) } }
        td { span class=[is_late.then_some("no")] { (outage.describe_downtime(format_period)) } " " (render_promise(outage.promised)) }
        td { (messages::format_phrase(now, &Message::from_stored(&outage.lost))) }
    }
}
