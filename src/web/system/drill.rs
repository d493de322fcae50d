//! The route through which `pitlane drill` has one link tested.

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use pitlane_model::api::drill::{DrillRequest, DrillResult};
use pitlane_readers::FromJson as _;

use crate::WebState;
use crate::api::parse_node_name;
use crate::error::HttpRefusal;
use crate::json::Json;

pub(super) async fn post_drill(
    State(web_state): State<WebState>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Json<DrillResult>, HttpRefusal> {
    let request =
        DrillRequest::from_json(&body?).map_err(|why| HttpRefusal::Malformed(format!("this is no drill: {why}")))?;
    // Both become part of queries and of a ticket.
    parse_node_name(request.node.as_str())?;
    if request.id.len() != 12 || !request.id.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return Err(HttpRefusal::Malformed("the id of a drill is 12 hexadecimal digits".to_owned()));
    }

    let doctor = web_state.doctor.as_ref().ok_or_else(|| HttpRefusal::Missing("configuration to test".to_owned()))?;
    Ok(Json(doctor.test_drill_link(request).await))
}
