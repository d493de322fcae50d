//! The API of the patch state, and the reports that the pages show of it.

use axum::extract::State;
use pitlane_model::api::patches::PatchReport;
use pitlane_model::ids::NodeName;
use pitlane_model::patches::NodePackages;
use pitlane_model::text::words::format_list;

use crate::WebState;
use crate::api::parse_node_name;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;

pub(crate) async fn get_patches(State(web_state): State<WebState>) -> Json<PatchReport> {
    Json(build_patch_report(&web_state))
}

pub(crate) async fn get_node_patches(
    State(web_state): State<WebState>,
    Path(node): Path<String>,
) -> Result<Json<PatchReport>, HttpRefusal> {
    load_node_patch_report(&web_state, &parse_node_name(&node)?).await.map(Json)
}

/// The patch state of all nodes, without the names of packages. It comes from the store, so a standby shows it too.
pub(crate) fn build_patch_report(web_state: &WebState) -> PatchReport {
    let snapshot = web_state.last_turn.borrow().clone();
    PatchReport::new(&snapshot.state.patches, &snapshot.member_names(), web_state.clock.now())
}

/// The patch state of one node, with its pending packages. It lists no node while the cluster's nodes are unknown.
pub(crate) async fn load_node_patch_report(web_state: &WebState, node: &NodeName) -> Result<PatchReport, HttpRefusal> {
    let mut report = build_patch_report(web_state);
    if !report.nodes.is_empty() && report.nodes.iter().all(|view| view.node != *node) {
        let members = format_list(report.nodes.iter().map(|view| &view.node));
        return Err(HttpRefusal::Malformed(format!("{node} is not a node of this cluster; its nodes are {members}")));
    }
    report.nodes.retain(|view| view.node == *node);
    report.firmware_differences.retain(|difference| difference.includes_node(node));
    if let Some(view) = report.nodes.first_mut() {
        let stored = web_state.records.find_record::<NodePackages>(node.to_string()).await;
        view.packages = stored.map_err(HttpRefusal::Port)?.map(|stored| stored.pending);
    }
    Ok(report)
}
