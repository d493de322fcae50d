//! Fresh verdicts, for which the cluster is read on request.

use std::collections::BTreeSet;

use axum::extract::State;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::plan::PlanEffect;
use pitlane_model::roles::AccessRight::View;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{ClusterWait, Wait};
use pitlane_ports::VERDICTS_WITHIN;
use serde::Deserialize;

use crate::access_table::RouteAccess::Api;
use crate::api::{parse_guest_list, parse_node_name};
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::json::Json;
use crate::routes::Routes;
use crate::{BODY_MAX, WebState, console};

pub(crate) fn verdict_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/nodes/{node}/verdict", Api(View), get_verdict)
        .get("/api/v1/verdicts", Api(View), get_verdicts)
        .merge(console::node_page_routes())
        .map_router(|router| router.method_not_allowed_fallback(crate::error::method_not_allowed))
        .with_limits(BODY_MAX, VERDICTS_WITHIN)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct VerdictQuery {
    /// The guests that would be shut down instead of moved.
    shut_down: String,
}

async fn get_verdict(
    State(web_state): State<WebState>,
    Path(node): Path<String>,
    Query(query): Query<VerdictQuery>,
) -> Result<Json<VerdictWithPlan>, HttpRefusal> {
    fresh_verdict(&web_state, &node, &parse_guest_list(&query.shut_down)?).await.map(Json)
}

/// There are no verdicts while the members are unknown.
async fn get_verdicts(State(web_state): State<WebState>) -> Result<Json<Vec<VerdictWithPlan>>, HttpRefusal> {
    let members = web_state.last_turn.borrow().member_names();
    fresh_verdicts(&web_state, &members).await.map(Json)
}

/// The verdicts share their reading of the members, and count as one live query.
pub(crate) async fn fresh_verdicts(
    web_state: &WebState,
    nodes: &[NodeName],
) -> Result<Vec<VerdictWithPlan>, HttpRefusal> {
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let verdicts = web_state.live_queries.assess_nodes(nodes).await?;
    verdicts.into_iter().map(|judged| complete_and_remember_verdict(web_state, judged, &BTreeSet::new())).collect()
}

/// Reads the cluster and computes a verdict for `node`.
pub(crate) async fn fresh_verdict(
    web_state: &WebState,
    node: &str,
    shut_down: &BTreeSet<GuestId>,
) -> Result<VerdictWithPlan, HttpRefusal> {
    let node = parse_node_name(node)?;
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let judged = web_state.live_queries.assess_drain(&node, shut_down).await?;
    complete_and_remember_verdict(web_state, judged, shut_down)
}

fn complete_and_remember_verdict(
    web_state: &WebState,
    judged: VerdictWithPlan,
    shut_down: &BTreeSet<GuestId>,
) -> Result<VerdictWithPlan, HttpRefusal> {
    let mut judged = refuse_verdict_for_non_member(judged, web_state)?;
    let snapshot = web_state.last_turn.borrow().clone();
    let cluster = snapshot.observed.pve.first.last_value();
    if let Some(why) = cluster.and_then(|cluster| cluster.describe_guests_not_on(shut_down, &judged.verdict.node)) {
        return Err(HttpRefusal::Malformed(why));
    }

    judged.effect = judged.plan.as_ref().map(|plan| PlanEffect::from_plan(plan, cluster));
    if shut_down.is_empty() {
        web_state.recent_verdicts.store_verdict(&judged, &snapshot);
    }
    Ok(judged)
}

/// Refuses a verdict about a node that is not a member. The results of its checks would be misleading.
fn refuse_verdict_for_non_member(
    verdict_with_plan: VerdictWithPlan,
    web_state: &WebState,
) -> Result<VerdictWithPlan, HttpRefusal> {
    let node = &verdict_with_plan.verdict.node;
    if !verdict_with_plan
        .verdict
        .blocking_reasons()
        .iter()
        .any(|why| matches!(why, Wait::Cluster(ClusterWait::NotAMember { .. })))
    {
        return Ok(verdict_with_plan);
    }
    let members = match web_state.last_turn.borrow().member_names() {
        none if none.is_empty() => String::new(),
        members => format!("; its nodes are {}", format_list(members)),
    };
    Err(HttpRefusal::Malformed(format!("{node} is not a node of this cluster{members}")))
}
