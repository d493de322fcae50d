//! Health endpoints. Live means that the process responds; ready means that the loop runs and can observe the cluster.
//!
//! A service that cannot observe the cluster reports not ready, because from outside it would otherwise look merely
//! idle. It still reports live, so that it is not restarted. A restart would not help, and its pages and webhook are
//! needed most at that time.

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;

use super::WebState;

pub(crate) async fn get_liveness() -> &'static str {
    "ok\n"
}

/// Reports whether the service is ready. This endpoint needs no token, so the reason names only a kind of error, never
/// an address or a name.
pub(crate) async fn get_readiness(State(web_state): State<WebState>) -> (StatusCode, String) {
    let snapshot = web_state.last_turn.borrow().clone();
    let no = |why: String| (StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"));
    // The error may contain paths, so it appears only in the authenticated status.
    if snapshot.failing.is_some() {
        return no(
            "the last poll failed: pitlane's store cannot be read or written; see `pitlane status` and the log".into()
        );
    }
    if !snapshot.is_loop_alive(web_state.clock.now()) {
        return no("no poll has finished within three poll intervals; see `pitlane status` and the log".into());
    }
    if snapshot.led_by.is_some() {
        return (StatusCode::OK, "ok; another instance manages the cluster\n".to_owned());
    }
    match snapshot.unexpected_read_error() {
        Some(why) => no(format!("the cluster cannot be read ({}); see `pitlane status`", why.metric_label())),
        // The service is ready even if its Proxmox token has missing or excessive privileges. The details appear only
        // in the authenticated status.
        None => {
            if snapshot.token_rights(web_state.needed_rights).is_none_or(|found| found.is_acceptable()) {
                (StatusCode::OK, "ok\n".to_owned())
            } else {
                (
                    StatusCode::OK,
                    "ok; the Proxmox token's privileges are not as they should be, see `pitlane status`\n".to_owned(),
                )
            }
        }
    }
}

pub(crate) async fn get_metrics(State(web_state): State<WebState>) -> impl IntoResponse {
    encode_metrics(&web_state.registry.gather())
}

pub(crate) fn encode_metrics(families: &[prometheus::proto::MetricFamily]) -> impl IntoResponse + use<> {
    let text = prometheus::TextEncoder::new().encode_to_string(families).unwrap_or_default();
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], text)
}
