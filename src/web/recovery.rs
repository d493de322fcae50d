//! Cards and plans for programs. What people say about a recovery is a request like any other.

use axum::Json;
use axum::extract::State;
use pitlane_model::access::Right;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};

use super::Shared;
use super::auth::Who;
use super::error::Refusal;
use super::extract::Query;

pub async fn show(
    State(shared): State<Shared>,
    who: Who,
    Query(query): Query<RecoveryQuery>,
) -> Result<Json<RecoveryView>, Refusal> {
    view(&shared, &who, &query).await.map(Json)
}

pub async fn view(shared: &Shared, who: &Who, query: &RecoveryQuery) -> Result<RecoveryView, Refusal> {
    if !shared.rules.recovery.enabled {
        return Err(Refusal::Missing("recovery plan, because recovery.enabled is false".to_owned()));
    }
    query.node.iter().try_for_each(|node| super::api::node_name(node.as_str()).map(drop))?;
    let mut view = shared.looker.recovery(query).await?;
    if !who.role.may(Right::Approve) {
        view.hide_owners();
    }
    match (&query.node, &view.plan) {
        (Some(node), None) => Err(Refusal::Missing(format!("node {node}"))),
        _ => Ok(view),
    }
}
