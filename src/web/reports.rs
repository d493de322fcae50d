//! The report API: one case in full, or a summary of each case in a period. Reports are built from the journal on
//! request.

use axum::extract::State;
use jiff::tz::TimeZone;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::JournalEntry;
use pitlane_model::report::{CaseReport, CaseReportList, CaseSummary, ReportPeriod};
use serde::{Deserialize, Serialize};

use super::WebState;
use super::api::{load_case_journal, load_moved_guests};
use super::error::HttpRefusal;
use super::extract::{Path, Query};
use crate::json::Json;

/// The period that is used if the request gives none.
const SPAN_DEFAULT: &str = "30d";

/// The two ends as they were typed. A form sends an empty field for an end that was left out.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ReportPeriodQuery {
    pub since: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub until: String,
}

impl ReportPeriodQuery {
    pub(crate) fn since_or_default(&self) -> &str {
        if self.since.is_empty() { SPAN_DEFAULT } else { &self.since }
    }
}

pub(crate) async fn get_case_report(
    State(web_state): State<WebState>,
    Path(id): Path<u64>,
) -> Result<Json<CaseReport>, HttpRefusal> {
    load_case_report(&web_state, CaseId(id)).await.map(Json)
}

pub(crate) async fn load_case_report(web_state: &WebState, id: CaseId) -> Result<CaseReport, HttpRefusal> {
    let case = web_state.archive.find_case(id).await?.ok_or_else(|| HttpRefusal::Missing(format!("case {id}")))?;
    Ok(build_case_report(web_state, id, case.node).await?.with_unfinished_drain(case.drain_timer))
}

pub(crate) async fn get_reports(
    State(web_state): State<WebState>,
    Query(period_query): Query<ReportPeriodQuery>,
) -> Result<Json<CaseReportList>, HttpRefusal> {
    load_period_reports(&web_state, &period_query).await.map(Json)
}

pub(crate) async fn load_period_reports(
    web_state: &WebState,
    query: &ReportPeriodQuery,
) -> Result<CaseReportList, HttpRefusal> {
    let now = web_state.clock.now();
    let until = Some(query.until.as_str()).filter(|until| !until.is_empty());
    let period = ReportPeriod::read(query.since_or_default(), until, &TimeZone::system(), now)
        .map_err(HttpRefusal::Malformed)?;

    let mut reports = CaseReportList::new(period.since, period.until.unwrap_or(now));
    for (id, node) in web_state.archive.list_cases_of_period(period).await? {
        reports.add_case(CaseSummary::from_report(&build_case_report(web_state, id, node).await?));
    }
    reports.add_outages_without_case(&web_state.archive.list_outage_ends(period).await?);
    Ok(reports)
}

pub(crate) async fn build_case_report(
    web_state: &WebState,
    id: CaseId,
    node: NodeName,
) -> Result<CaseReport, HttpRefusal> {
    let journal = load_case_journal(web_state, id).await?;
    let entries: Vec<JournalEntry> = journal.into_iter().map(|(_, entry)| entry).collect();
    let moved_guests = load_moved_guests(web_state, id).await?;
    Ok(CaseReport::new(id, node, &entries, moved_guests, web_state.clock.now()))
}
