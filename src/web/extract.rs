//! Wrappers around axum's extractors that reject bad input with pitlane's own JSON error.

use axum::extract::path::ErrorKind;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{self, FromRequestParts};
use axum::http::request::Parts;
use serde::de::DeserializeOwned;

use super::error::HttpRefusal;

/// Extracts the query string.
pub(crate) struct Query<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for Query<T> {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        let read = extract::Query::from_request_parts(parts, state).await;
        read.map(|extract::Query(value)| Self(value))
            .map_err(|why| HttpRefusal::Malformed(describe_query_mistake(&why)))
    }
}

/// Extracts the path parameters.
pub(crate) struct Path<T>(pub T);

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for Path<T> {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        let read = extract::Path::from_request_parts(parts, state).await;
        read.map(|extract::Path(value)| Self(value)).map_err(|why| HttpRefusal::Malformed(describe_path_mistake(&why)))
    }
}

fn describe_path_mistake(rejection: &PathRejection) -> String {
    let PathRejection::FailedToDeserializePathParams(failure) = rejection else { return rejection.body_text() };
    match failure.kind() {
        // Only numbers can fail to parse: every other parameter is text.
        ErrorKind::ParseError { value, .. }
        | ErrorKind::ParseErrorAtIndex { value, .. }
        | ErrorKind::ParseErrorAtKey { value, .. } => {
            format!("the address has {value:?} where the number of a case or a guest belongs; write one such as 12")
        }
        other => format!("the address cannot be read ({other}); check that it was copied whole"),
    }
}

fn describe_query_mistake(rejection: &QueryRejection) -> String {
    let text = rejection.body_text();
    let detail = text.trim_start_matches("Failed to deserialize query string: ");
    format!("a parameter of the address is wrong ({detail}); correct it, or leave it out")
}
