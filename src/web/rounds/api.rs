//! The API for reading and planning rounds. Changes to a round go through the ordinary request endpoint.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use pitlane_model::api::access::AccessRight::View;
use pitlane_model::record::RecordFilter;
use pitlane_model::report::CaseReport;
use pitlane_model::rounds::{Round, RoundFile, RoundReport, RoundView};

use crate::access_table::RouteAccess::Api;
use crate::api::load_case_journal;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

/// Planning a round can be slow, because it examines every guest of every node.
const PLANNING_TIMEOUT: Duration = Duration::from_secs(300);
const LISTED_MAX: usize = 50;

pub(crate) fn round_api_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/rounds", Api(View), async |State(shared): State<WebState>| list_round_views(&shared).await.map(Json))
        // A POST, but it only computes a plan and changes nothing.
        .post("/api/v1/round-plan", Api(View), post_round_plan)
        .get("/api/v1/rounds/{round}", Api(View), get_round)
        .get("/api/v1/rounds/{round}/report", Api(View), get_round_report)
        .with_limits(BODY_MAX, PLANNING_TIMEOUT)
}

/// Returns the rounds newest first.
pub(crate) async fn list_round_views(shared: &WebState) -> Result<Vec<RoundView>, HttpRefusal> {
    Ok(load_all_rounds(shared).await?.iter().take(LISTED_MAX).map(|round| build_round_view(shared, round)).collect())
}

/// The round in progress, as of the last turn.
pub(crate) fn current_round_view(shared: &WebState) -> Option<RoundView> {
    let snapshot = shared.last_turn.borrow().clone();
    snapshot.state.round.as_ref().map(|round| build_round_view(shared, round))
}

async fn post_round_plan(
    State(shared): State<WebState>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<RoundView>, HttpRefusal> {
    let file: RoundFile =
        crate::status_page::api::parse_json_body(body, r#"{"round": "december", "work": "upgrade"}"#)?;
    let _turn = shared.rate_limiter.acquire_query_permit()?;
    let round = shared.live_queries.plan_round(&file).await?.map_err(HttpRefusal::Malformed)?;
    Ok(Json(build_round_view(&shared, &round)))
}

async fn get_round(State(shared): State<WebState>, Path(name): Path<String>) -> Result<Json<RoundView>, HttpRefusal> {
    Ok(Json(build_round_view(&shared, &find_round_by_name(&shared, &name).await?)))
}

async fn get_round_report(
    State(shared): State<WebState>,
    Path(name): Path<String>,
) -> Result<Json<RoundReport>, HttpRefusal> {
    build_round_report(&shared, &find_round_by_name(&shared, &name).await?).await.map(Json)
}

pub(crate) async fn build_round_report(shared: &WebState, round: &Round) -> Result<RoundReport, HttpRefusal> {
    let mut cases = Vec::new();
    for entry in &round.nodes {
        for id in &entry.cases {
            let entries: Vec<_> = load_case_journal(shared, *id).await?.into_iter().map(|(_, note)| note).collect();
            cases.push(CaseReport::from_journal(*id, entry.node.clone(), &entries, shared.clock.now()));
        }
    }
    Ok(RoundReport::from_round(round, build_round_view(shared, round), &cases))
}

/// Finds the newest round with this name.
pub(crate) async fn find_round_by_name(shared: &WebState, name: &str) -> Result<Round, HttpRefusal> {
    let found: Vec<Round> = shared.records.read_records(RecordFilter::Prefix(name.replace('\0', ""))).await?;
    let newest = found.into_iter().rfind(|round| round.has_name_or_key(name));
    newest.ok_or_else(|| HttpRefusal::Missing(format!("round {name:?}")))
}

pub(crate) fn build_round_view(shared: &WebState, round: &Round) -> RoundView {
    RoundView::from_round(round, &shared.last_turn.borrow().state.cases, &shared.rules.rounds, shared.clock.now())
}

async fn load_all_rounds(shared: &WebState) -> Result<Vec<Round>, HttpRefusal> {
    let mut all: Vec<Round> = shared.records.read_records(RecordFilter::All).await?;
    all.sort_by_key(|round| std::cmp::Reverse(round.started_at));
    Ok(all)
}
