//! Gives the errors that the web framework produces on the API's routes the same JSON form as pitlane's own.

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::json;

use crate::error::HttpRefusal;
use crate::json::Json;

/// Replaces an error response that is not JSON. `max_body_bytes` is the limit of the routes behind this layer.
pub(crate) async fn ensure_json_errors(State(max_body_bytes): State<usize>, request: Request, next: Next) -> Response {
    let is_api = request.uri().path().contains("/api/v1/");
    let response = next.run(request).await;
    let status = response.status();
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    if !is_api || is_json || !(status.is_client_error() || status.is_server_error()) {
        return response;
    }
    let error = match status {
        StatusCode::PAYLOAD_TOO_LARGE => return HttpRefusal::TooLarge(max_body_bytes >> 10).into_response(),
        StatusCode::GATEWAY_TIMEOUT => {
            "the answer took too long; check whether the request took effect, then try again"
        }
        _ if status.is_client_error() => "the request could not be read",
        _ => "pitlane could not produce the answer",
    };
    (status, Json(json!({"error": error}))).into_response()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::Router;
    use axum::body::{Body, Bytes};
    use serde_json::Value;
    use tower::ServiceExt as _;

    use super::*;
    use crate::access_table::RouteAccess::Open;
    use crate::routes::Routes;
    use crate::tests::fakes::web_fixture;
    use crate::tests::{body_text, send_request};

    async fn error_text(response: Response) -> String {
        let body: Value = serde_json::from_str(&body_text(response).await).expect("JSON");
        body["error"].as_str().expect("an error").to_owned()
    }

    #[tokio::test]
    async fn a_customers_answer_that_is_too_large_is_refused_in_json() {
        let request = Request::post("/api/v1/cases/7/customers/acme/answer");
        let request = request.header(header::AUTHORIZATION, "Bearer operate").body(Body::from("x".repeat(70_000)));
        let response = send_request(&web_fixture(), request.expect("a request")).await;
        assert_eq!(response.status(), StatusCode::PAYLOAD_TOO_LARGE);
        assert_eq!(error_text(response).await, "the body is larger than 64 KiB");
    }

    #[tokio::test]
    async fn limits_of_any_api_route_are_reported_in_json() {
        let mut router = Router::new();
        let routes = Routes::<()>::new().post("/api/v1/hangs", Open, |_: Bytes| std::future::pending::<()>());
        routes.with_limits(2048, Duration::from_millis(1)).map_router(|built| {
            router = built.clone();
            built
        });
        for (size, status, words) in [(3000, 413, "larger than 2 KiB"), (1, 504, "took too long")] {
            let request = Request::post("/api/v1/hangs").body(Body::from("x".repeat(size))).expect("a request");
            let response = router.clone().oneshot(request).await.expect("a router always answers");
            assert_eq!(response.status().as_u16(), status);
            assert!(error_text(response).await.contains(words));
        }
    }
}
