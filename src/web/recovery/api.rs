//! The API for recovery cards and plans. Changes to a recovery go through the ordinary request endpoint.

use axum::extract::State;
use axum::response::Response;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::roles::AccessRight;
use pitlane_model::seen::PortError;

use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::json::Json;

pub(crate) async fn get_recovery(
    State(web_state): State<WebState>,
    caller: Caller,
    Query(query): Query<RecoveryQuery>,
) -> Result<Json<RecoveryView>, HttpRefusal> {
    load_recovery_view(&web_state, &caller, &query).await.map(Json)
}

pub(crate) async fn get_guests_as_csv(
    State(web_state): State<WebState>,
    caller: Caller,
    Query(query): Query<RecoveryQuery>,
) -> Result<Response, HttpRefusal> {
    let view = load_recovery_view(&web_state, &caller, &query).await?;
    // An empty table would tell a script that no guest is at risk.
    view.read_at.ok_or_else(|| {
        HttpRefusal::Missing("list yet, because the guests are not read; try again in a minute".into())
    })?;
    super::guest_csv::download_guests_as_csv(&view)
}

pub(crate) async fn load_recovery_view(
    web_state: &WebState,
    caller: &Caller,
    query: &RecoveryQuery,
) -> Result<RecoveryView, HttpRefusal> {
    if !web_state.rules.recovery.enabled {
        return Err(HttpRefusal::Missing("recovery plan, because recovery.enabled is false".to_owned()));
    }
    query.node.iter().try_for_each(|node| crate::api::parse_node_name(node.as_str()).map(drop))?;
    let mut view = web_state.live_queries.query_recovery_view(query).await?;
    if !caller.role.has_right(AccessRight::Approve) {
        view.hide_owners();
    }
    let has_outage = view.plan.as_ref().is_some_and(|plan| plan.since.is_some());
    match (&query.node, &view.plan) {
        (Some(_), _) if view.read_at.is_none() && !has_outage => {
            Err(PortError::Unreachable("the guests are not read yet; try again in a minute".into()).into())
        }
        (Some(node), None) => Err(HttpRefusal::Missing(format!("node {node}"))),
        _ => Ok(view),
    }
}
