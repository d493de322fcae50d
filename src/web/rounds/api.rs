//! The API for reading and planning rounds. Changes to a round go through the ordinary request endpoint.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use pitlane_model::api::rounds::{RoundView, ScheduleView};
use pitlane_model::record::RecordFilter;
use pitlane_model::report::RoundReport;
use pitlane_model::roles::AccessRight::View;
use pitlane_model::rounds::Round;
use pitlane_model::rounds::schedule::ScheduleLedger;
use pitlane_model::rules::rounds::RoundFile;

use crate::access_table::RouteAccess::Api;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

/// Planning a round can be slow, because it examines every guest of every node.
pub(super) const PLANNING_TIMEOUT: Duration = Duration::from_secs(300);
const LISTED_MAX: usize = 50;

pub(crate) fn round_api_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/rounds", Api(View), async |State(web_state): State<WebState>| list_round_views(&web_state).await.map(Json))
        // This route uses POST, but it only computes a plan and changes nothing.
        .post("/api/v1/round-plan", Api(View), post_round_plan)
        .get("/api/v1/precedents/{cluster}", Api(View), get_precedent)
        .get("/api/v1/rounds/{round}", Api(View), get_round)
        .get("/api/v1/rounds/{round}/report", Api(View), get_round_report)
        .get("/api/v1/schedules", Api(View), async |State(web_state): State<WebState>| list_schedule_views(&web_state).await.map(Json))
        .with_limits(BODY_MAX, PLANNING_TIMEOUT)
}

/// Returns the running round, the upcoming ones, and then those that have ended, newest first.
pub(crate) async fn list_round_views(web_state: &WebState) -> Result<Vec<RoundView>, HttpRefusal> {
    Ok(load_all_rounds(web_state)
        .await?
        .iter()
        .take(LISTED_MAX)
        .map(|round| build_round_view(web_state, round))
        .collect())
}

/// The round in progress, as of the last turn.
pub(crate) fn current_round_view(web_state: &WebState) -> Option<RoundView> {
    let snapshot = web_state.last_turn.borrow().clone();
    snapshot.state.round.as_ref().map(|round| build_round_view(web_state, round))
}

/// Reads the store and not the last turn, so that a schedule is listed as soon as its request is answered.
pub(crate) async fn list_schedule_views(web_state: &WebState) -> Result<Vec<ScheduleView>, HttpRefusal> {
    let mut ledgers: Vec<ScheduleLedger> = web_state.records.read_records(RecordFilter::All).await?;
    let rounds: Vec<Round> = web_state.records.read_records(RecordFilter::Pending).await?;
    let ledger = ledgers.pop().unwrap_or_default();
    let rounds = rounds.iter().collect::<Vec<_>>();
    Ok(ScheduleView::list_schedules(&web_state.rules, &ledger, &rounds, web_state.clock.now()))
}

async fn post_round_plan(
    State(web_state): State<WebState>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<RoundView>, HttpRefusal> {
    let file: RoundFile =
        crate::status_page::api::parse_json_body(body, r#"{"round": "december", "work": "upgrade"}"#)?;
    plan_round(&web_state, &file).await.map(Json)
}

/// Plans the round that `file` describes, and stores nothing.
pub(super) async fn plan_round(web_state: &WebState, file: &RoundFile) -> Result<RoundView, HttpRefusal> {
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let round = web_state.live_queries.plan_round_or_explain_mistake(file).await?.map_err(HttpRefusal::Malformed)?;
    Ok(build_round_view(web_state, &round))
}

/// Says why a round of this cluster could not wait for `cluster`, if there is a reason.
async fn get_precedent(State(web_state): State<WebState>, Path(cluster): Path<String>) -> Json<serde_json::Value> {
    Json(serde_json::json!({"mistake": web_state.rules.rounds.why_cannot_wait_for(&cluster.as_str().into())}))
}

async fn get_round(
    State(web_state): State<WebState>,
    Path(name): Path<String>,
) -> Result<Json<RoundView>, HttpRefusal> {
    Ok(Json(build_round_view(&web_state, &find_round_by_name(&web_state, &name).await?)))
}

async fn get_round_report(
    State(web_state): State<WebState>,
    Path(name): Path<String>,
) -> Result<Json<RoundReport>, HttpRefusal> {
    build_round_report(&web_state, &find_round_by_name(&web_state, &name).await?).await.map(Json)
}

pub(crate) async fn build_round_report(web_state: &WebState, round: &Round) -> Result<RoundReport, HttpRefusal> {
    let mut cases = Vec::new();
    for entry in &round.nodes {
        for id in &entry.cases {
            cases.push(crate::reports::build_case_report(web_state, *id, entry.node.clone()).await?);
        }
    }
    Ok(RoundReport::from_round(round, build_round_view(web_state, round), &cases))
}

/// Finds the newest round with this name.
pub(crate) async fn find_round_by_name(web_state: &WebState, name: &str) -> Result<Round, HttpRefusal> {
    let found: Vec<Round> = web_state.records.read_records(RecordFilter::Prefix(name.replace('\0', ""))).await?;
    let newest = found.into_iter().rfind(|round| round.has_name_or_key(name));
    newest.ok_or_else(|| HttpRefusal::Missing(format!("rolling update {name:?}")))
}

pub(crate) fn build_round_view(web_state: &WebState, round: &Round) -> RoundView {
    RoundView::from_round(
        round,
        &web_state.last_turn.borrow().state.cases,
        &web_state.rules.rounds,
        web_state.clock.now(),
    )
}

async fn load_all_rounds(web_state: &WebState) -> Result<Vec<Round>, HttpRefusal> {
    let mut all: Vec<Round> = web_state.records.read_records(RecordFilter::All).await?;
    // A round with a date may have been started long before rounds that have ended since.
    all.sort_by_key(|round| {
        let time = round.status.round_end().map_or(round.started_at, |end| end.at);
        (round.status.has_ended(), round.is_upcoming(), std::cmp::Reverse(time))
    });
    Ok(all)
}
