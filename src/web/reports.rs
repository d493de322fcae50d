//! The report API: one case in full, or a summary of each case in a period. Reports are built from the journal on
//! request.

use axum::extract::State;
use pitlane_model::case::Case;
use pitlane_model::ids::CaseId;
use pitlane_model::journal::JournalEntry;
use pitlane_model::report::{CaseReport, CaseReportList, CaseSummary};
use pitlane_model::time::Time;
use pitlane_model::typed_time::read_duration;
use pitlane_ports::CaseFilter;
use serde::Deserialize;

use super::WebState;
use super::api::{load_case_journal, load_moved_guests};
use super::error::HttpRefusal;
use super::extract::{Path, Query};
use crate::json::Json;

/// The period that is used if the request gives none.
const SPAN_DEFAULT: &str = "30d";
/// The most reports in one response; each one reads a case's journal.
const REPORTS_MAX: usize = 200;

#[derive(Deserialize)]
pub(crate) struct ReportPeriodQuery {
    since: Option<String>,
}

impl ReportPeriodQuery {
    pub(crate) fn period_text_or_default(&self) -> &str {
        self.since.as_deref().unwrap_or(SPAN_DEFAULT)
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
    build_case_report(web_state, &case).await
}

pub(crate) async fn get_reports(
    State(web_state): State<WebState>,
    Query(period_query): Query<ReportPeriodQuery>,
) -> Result<Json<CaseReportList>, HttpRefusal> {
    load_period_reports(&web_state, &period_query).await.map(Json)
}

/// Summarizes every case that was open at any time in the period, which ends now.
pub(crate) async fn load_period_reports(
    web_state: &WebState,
    span: &ReportPeriodQuery,
) -> Result<CaseReportList, HttpRefusal> {
    let since =
        read_duration(span.period_text_or_default()).map_err(|why| HttpRefusal::Malformed(format!("since: {why}")))?;
    let now = web_state.clock.now();
    let span = jiff::SignedDuration::try_from(since.0).unwrap_or(jiff::SignedDuration::MAX);
    let since = now.saturating_sub(span).unwrap_or(Time::MIN);

    let wanted = web_state.archive.list_matching_cases(CaseFilter::OpenSince(since), REPORTS_MAX + 1).await?;
    let mut cases = Vec::new();
    for case in wanted.iter().take(REPORTS_MAX) {
        cases.push(CaseSummary::from_report(&build_case_report(web_state, case).await?, now));
    }
    let cut = wanted.len() > REPORTS_MAX;
    Ok(CaseReportList { since, until: now, cases, cut })
}

async fn build_case_report(web_state: &WebState, case: &Case) -> Result<CaseReport, HttpRefusal> {
    let journal = load_case_journal(web_state, case.id).await?;
    let entries: Vec<JournalEntry> = journal.into_iter().map(|(_, entry)| entry).collect();
    let report = CaseReport::from_journal(case.id, case.node.clone(), &entries, web_state.clock.now());
    Ok(report.with_moved_guests(load_moved_guests(web_state, case.id).await?))
}
