//! Reports: one case in full, or all of a span of time in a line each. Made from the journal when they are asked for.

use axum::Json;
use axum::extract::State;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::note::Note;
use pitlane_model::report::{Report, Reports, Summary};
use pitlane_model::time::{Period, age};
use serde::Deserialize;

use super::Shared;
use super::api::{LIST_MAX, whole_story};
use super::error::Refusal;
use super::extract::{Path, Query};

/// Where nobody names a span.
const SPAN_DEFAULT: &str = "30d";
/// Reports in one answer: each reads a story.
const REPORTS_MAX: usize = 200;

#[derive(Deserialize)]
pub struct Span {
    since: Option<String>,
}

impl Span {
    /// As it was asked for, or the usual one.
    pub fn text(&self) -> &str {
        self.since.as_deref().unwrap_or(SPAN_DEFAULT)
    }
}

pub async fn report(State(shared): State<Shared>, Path(id): Path<u64>) -> Result<Json<Report>, Refusal> {
    of_id(&shared, CaseId(id)).await.map(Json)
}

pub async fn of_id(shared: &Shared, id: CaseId) -> Result<Report, Refusal> {
    let case = shared.archive.case(id).await?.ok_or_else(|| Refusal::Missing(format!("case {id}")))?;
    of_case(shared, &case).await
}

pub async fn reports(
    State(shared): State<Shared>,
    Query(span): Query<Span>,
) -> Result<Json<Reports>, Refusal> {
    of_span(&shared, &span).await.map(Json)
}

/// Of every case that was open at some moment of the span that ends now.
pub async fn of_span(shared: &Shared, span: &Span) -> Result<Reports, Refusal> {
    let since: Period = span
        .text()
        .parse()
        .map_err(|why| Refusal::Malformed(format!("since: {why}; write a span of time such as 30d")))?;
    let now = shared.clock.now();
    let within = |case: &Case| match &case.phase {
        Phase::Closed { at, .. } => age(now, *at) <= since.0,
        _ => true,
    };
    let all = shared.archive.cases(LIST_MAX).await?;
    let wanted: Vec<&Case> = all.iter().filter(|case| within(case)).collect();
    let mut cases = Vec::new();
    for case in wanted.iter().take(REPORTS_MAX) {
        cases.push(Summary::of(&of_case(shared, case).await?, now));
    }
    let cut = wanted.len() > REPORTS_MAX || wanted.len() == LIST_MAX;
    let span = jiff::SignedDuration::try_from(since.0).unwrap_or(jiff::SignedDuration::MAX);
    let since = now.saturating_sub(span).unwrap_or(pitlane_model::time::Time::MIN);
    Ok(Reports { since, until: now, cases, cut })
}

async fn of_case(shared: &Shared, case: &Case) -> Result<Report, Refusal> {
    let story = whole_story(shared, case.id).await?;
    let notes: Vec<Note> = story.into_iter().map(|(_, note)| note).collect();
    Ok(Report::of(case.id, case.node.clone(), &notes, shared.clock.now()))
}
