//! Rounds for programs. What changes a round is a request like any other.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use pitlane_model::record::Select;
use pitlane_model::report::Report;
use pitlane_model::round::{Round, RoundFile, RoundReport, RoundView};
use tower_http::timeout::TimeoutLayer;

use super::api::whole_story;
use super::error::Refusal;
use super::extract::Path;
use super::{BODY_MAX, Shared};

/// A plan looks at every guest of every node.
const ANSWER_WITHIN: Duration = Duration::from_secs(300);
const LISTED_MAX: usize = 50;

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/api/v1/rounds", get(async |State(shared): State<Shared>| list(&shared).await.map(Json)))
        .route("/api/v1/round-plan", post(plan))
        .route("/api/v1/rounds/{round}", get(show))
        .route("/api/v1/rounds/{round}/report", get(report))
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, ANSWER_WITHIN))
}

/// Newest first.
pub async fn list(shared: &Shared) -> Result<Vec<RoundView>, Refusal> {
    Ok(all(shared).await?.iter().take(LISTED_MAX).map(|round| view(shared, round)).collect())
}

/// The one that is not over, as the last turn left it.
pub fn current(shared: &Shared) -> Option<RoundView> {
    let shown = shared.shown.borrow().clone();
    shown.state.round.as_ref().map(|round| view(shared, round))
}

async fn plan(
    State(shared): State<Shared>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<RoundView>, Refusal> {
    let file: RoundFile = super::news::read(body, r#"{"round": "december", "work": "upgrade"}"#)?;
    let _turn = shared.pace.look()?;
    let round = shared.looker.plan_round(&file).await?.map_err(Refusal::Malformed)?;
    Ok(Json(view(&shared, &round)))
}

async fn show(State(shared): State<Shared>, Path(name): Path<String>) -> Result<Json<RoundView>, Refusal> {
    Ok(Json(view(&shared, &named(&shared, &name).await?)))
}

async fn report(
    State(shared): State<Shared>,
    Path(name): Path<String>,
) -> Result<Json<RoundReport>, Refusal> {
    report_of(&shared, &named(&shared, &name).await?).await.map(Json)
}

pub async fn report_of(shared: &Shared, round: &Round) -> Result<RoundReport, Refusal> {
    let mut cases = Vec::new();
    for entry in &round.nodes {
        for id in &entry.cases {
            let notes: Vec<_> = whole_story(shared, *id).await?.into_iter().map(|(_, note)| note).collect();
            cases.push(Report::of(*id, entry.node.clone(), &notes, shared.clock.now()));
        }
    }
    Ok(RoundReport::of(round, view(shared, round), &cases))
}

/// The newest of this name.
pub async fn named(shared: &Shared, name: &str) -> Result<Round, Refusal> {
    let found: Vec<Round> = shared.records.read(Select::Prefix(name.replace('\0', ""))).await?;
    let newest = found.into_iter().rfind(|round| round.is_called(name));
    newest.ok_or_else(|| Refusal::Missing(format!("round {name:?}")))
}

pub fn view(shared: &Shared, round: &Round) -> RoundView {
    RoundView::of(round, &shared.shown.borrow().state.cases, &shared.rules.rounds, shared.clock.now())
}

async fn all(shared: &Shared) -> Result<Vec<Round>, Refusal> {
    let mut all: Vec<Round> = shared.records.read(Select::All).await?;
    all.sort_by_key(|round| std::cmp::Reverse(round.started_at));
    Ok(all)
}
