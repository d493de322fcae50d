//! The API for reading and planning a stop of the whole cluster. Its orders go through the ordinary request endpoint.

use std::time::Duration;

use axum::extract::State;
use pitlane_model::api::cluster_stop::{ClusterStopView, StopPreview};
use pitlane_model::cluster_stop::{StopOptions, StopOrder};
use pitlane_model::record::RecordFilter;
use pitlane_model::roles::AccessRight::View;

use crate::access_table::RouteAccess::Api;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState};

/// A plan takes up to three observations, each of which may wait 15 s for a node.
const PLANNING_TIMEOUT: Duration = Duration::from_secs(50);

pub(crate) fn cluster_stop_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/cluster-stop", Api(View), get_cluster_stop)
        .get("/api/v1/cluster-stop/plan", Api(View), get_stop_plan)
        .with_limits(BODY_MAX, PLANNING_TIMEOUT)
}

/// Reads the store, so that an order shows as soon as its request is answered.
async fn get_cluster_stop(State(web_state): State<WebState>) -> Result<Json<ClusterStopView>, HttpRefusal> {
    // A second order replaces the first by the stop. Read in this order, at least one of them is found.
    let mut first_orders: Vec<StopOrder> = web_state.records.read_records(RecordFilter::All).await?;
    let stop = web_state.archive.find_cluster_stop().await?;

    let snapshot = web_state.last_turn.borrow().clone();
    Ok(Json(ClusterStopView::new(stop, first_orders.pop(), &snapshot, web_state.clock.now())))
}

async fn get_stop_plan(
    State(web_state): State<WebState>,
    Query(options): Query<StopOptions>,
) -> Result<Json<StopPreview>, HttpRefusal> {
    options.validate().map_err(|why| HttpRefusal::Malformed(why.into()))?;
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    Ok(Json(web_state.live_queries.preview_cluster_stop(options).await?))
}
