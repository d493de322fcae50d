//! The API of the hardware monitor: what is watched on each node, and what is not.

use axum::extract::State;
use pitlane_model::api::hardware::{AlertSenders, HardwareReport};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::AlarmsSetup;
use pitlane_model::text::words::format_list;

use crate::WebState;
use crate::api::parse_node_name;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;

pub(crate) async fn get_hardware(State(web_state): State<WebState>) -> Json<HardwareReport> {
    Json(build_hardware_report(&web_state, None))
}

pub(crate) async fn get_node_hardware(
    State(web_state): State<WebState>,
    Path(node): Path<String>,
) -> Result<Json<HardwareReport>, HttpRefusal> {
    let node = parse_node_name(&node)?;
    let report = build_hardware_report(&web_state, Some(&node));
    let members = web_state.last_turn.borrow().member_names();
    if report.nodes.is_empty() && !members.is_empty() {
        let members = format_list(members);
        return Err(HttpRefusal::Malformed(format!("{node} is not a node of this cluster; its nodes are {members}")));
    }
    Ok(Json(report))
}

pub(crate) fn build_hardware_report(web_state: &WebState, only_node: Option<&NodeName>) -> HardwareReport {
    let snapshot = web_state.last_turn.borrow().clone();
    let senders = find_alert_senders(web_state);
    snapshot.hardware_report(&web_state.rules.monitor, senders, only_node, web_state.clock.now())
}

fn find_alert_senders(web_state: &WebState) -> AlertSenders {
    let alertmanager = web_state.rules.alarms == AlarmsSetup::Polled;
    AlertSenders { alertmanager, webhook: web_state.rules.alert_sources.has_senders }
}
