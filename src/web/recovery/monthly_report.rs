//! Collects the monthly recovery report from the cards, the history of tests and the journal. Its routes need the right
//! to approve, like everything else that says which guest is whose.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use jiff::tz::TimeZone;
use pitlane_model::api::recovery::{MonthlyRecoveryReport, MonthlyReportInputs, RecoveryQuery, ReportMonth};
use pitlane_model::ids::CustomerId;
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::record::RecordFilter;
use pitlane_model::recovery::{GuestOutcome, GuestRecoveryInfo, PastRestoreTest};
use pitlane_model::report::ReportPeriod;
use pitlane_model::time::Time;
use serde::Deserialize;

use super::api::load_recovery_view;
use super::report_page::report_as_html;
use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::json::Json;

/// A form sends an empty value for a field that was left empty.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct MonthlyReportQuery {
    month: String,
    customer: String,
    #[serde(rename = "as")]
    format: Option<MonthlyReportFormat>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum MonthlyReportFormat {
    Html,
}

pub(crate) async fn get_monthly_report(
    State(web_state): State<WebState>,
    caller: Caller,
    Query(query): Query<MonthlyReportQuery>,
) -> Result<Response, HttpRefusal> {
    let report = load_monthly_report(&web_state, &caller, &query).await?;
    Ok(match query.format {
        Some(MonthlyReportFormat::Html) => report_as_html(&report),
        None => Json(report).into_response(),
    })
}

pub(super) async fn show_monthly_report(
    State(web_state): State<WebState>,
    caller: Caller,
    Query(query): Query<MonthlyReportQuery>,
) -> Result<Response, HttpRefusal> {
    Ok(report_as_html(&load_monthly_report(&web_state, &caller, &query).await?))
}

async fn load_monthly_report(
    web_state: &WebState,
    caller: &Caller,
    query: &MonthlyReportQuery,
) -> Result<MonthlyRecoveryReport, HttpRefusal> {
    let now = web_state.clock.now();
    let month = Some(query.month.trim()).filter(|month| !month.is_empty());
    let period = ReportMonth::parse_or_previous(month, now, &TimeZone::system()).map_err(HttpRefusal::Malformed)?;
    let customer = Some(query.customer.trim()).filter(|id| !id.is_empty()).map(str::parse::<CustomerId>);
    let customer = customer.transpose().map_err(HttpRefusal::Malformed)?;
    let view = load_recovery_view(web_state, caller, &RecoveryQuery::default()).await?;
    let unread = || HttpRefusal::Missing("report yet, because the guests are not read; try again in a minute".into());
    let read_at = view.read_at.ok_or_else(unread)?;
    if let Some(id) = customer.as_ref().filter(|_| view.cards.iter().all(|card| card.owner != customer)) {
        return Err(HttpRefusal::Missing(format!(
            "guest of the customer {id}; the page Recovery shows each guest's customer"
        )));
    }
    // Tests that an older release recorded are not in the history.
    let mut tests = view.trials;
    for month in period.utc_months() {
        let history: Vec<PastRestoreTest> = web_state.records.read_records(RecordFilter::Prefix(month)).await?;
        tests.extend(history.into_iter().map(|past| past.0));
    }
    let recovery_info: Vec<GuestRecoveryInfo> = web_state.records.read_records(RecordFilter::All).await?;
    let mut outcomes = read_ended_outages(web_state, &period).await?;
    outcomes.extend(outcomes_of_lasting_outages(web_state));
    let mut moved_guests = Vec::new();
    for (case, _) in web_state.archive.list_cases_of_period(ReportPeriod { since: period.since, until: None }).await? {
        moved_guests.extend(crate::api::load_moved_guests(web_state, case).await?);
    }
    Ok(MonthlyRecoveryReport::new(MonthlyReportInputs {
        customer_name: find_customer_name(web_state, customer.as_ref()).await,
        cards: &view.cards,
        recovery_info: &recovery_info,
        period,
        now,
        customer,
        read_at,
        tests,
        outcomes,
        moved_guests,
    }))
}

/// `None` also if the customer list cannot be read; the report then shows the ID.
async fn find_customer_name(web_state: &WebState, id: Option<&CustomerId>) -> Option<String> {
    let id = id?;
    let ports = web_state.require_letter_ports().ok()?;
    let list = ports.customers.load_customers().await.ok()?;
    Some(list.customers.get(id)?.name.clone()).filter(|name| !name.is_empty())
}

/// Reads the outcomes from the journal and not from the cases, because an outage that HA has handled has no case.
async fn read_ended_outages(
    web_state: &WebState,
    period: &ReportMonth,
) -> Result<Vec<(Option<Time>, GuestOutcome)>, HttpRefusal> {
    // An outage that began in the month may have ended after it.
    let ends = web_state.archive.list_outage_ends(ReportPeriod { since: period.since, until: None }).await?;

    let mut outcomes = Vec::new();
    for entry in ends {
        if let JournalEvent::Recovery(RecoveryEvent::OutageOver { guests, .. }) = entry.what {
            outcomes.extend(guests.into_iter().map(|outcome| (Some(entry.at), outcome)));
        }
    }
    Ok(outcomes)
}

fn outcomes_of_lasting_outages(web_state: &WebState) -> Vec<(Option<Time>, GuestOutcome)> {
    let snapshot = web_state.last_turn.borrow().clone();
    let mut outcomes = Vec::new();
    for outage in snapshot
        .state
        .outages
        .iter()
        .filter(|outage| outage.is_reported_or_in_recovery() && outage.guests_settled_at.is_none())
    {
        let of_outage = outage.guest_outcomes(|guest| web_state.rules.recovery.promised_recovery_time(guest));
        outcomes.extend(of_outage.into_iter().map(|outcome| (None, outcome)));
    }
    outcomes
}
