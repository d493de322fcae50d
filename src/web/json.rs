//! JSON responses. Unlike axum's `Json`, this wrapper serializes through the model crate's `ToJson`, so the
//! serialization code is not compiled again in this crate.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use pitlane_model::json::{JsonError, ToJson};

/// A response with a JSON body.
pub(crate) struct Json<T>(pub T);

impl<T: ToJson> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        build_json_response(self.0.to_json())
    }
}

fn build_json_response(json: Result<String, JsonError>) -> Response {
    match json {
        Ok(json) => ([(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))], json).into_response(),
        Err(why) => (StatusCode::INTERNAL_SERVER_ERROR, why.to_string()).into_response(),
    }
}
