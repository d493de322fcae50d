//! Responses that a browser saves as a file.

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};

/// `file_name` must consist of letters, digits, dots and dashes, because it is not escaped.
pub(crate) fn file_download(file_name: &str, content_type: &str, body: impl Into<Body>) -> Response {
    let disposition = format!("attachment; filename=\"{file_name}\"");
    let body: Body = body.into();
    ([(header::CONTENT_TYPE, content_type), (header::CONTENT_DISPOSITION, disposition.as_str())], body).into_response()
}

pub(crate) fn markdown_download(file_name: String, text: String) -> Response {
    file_download(&file_name, "text/markdown; charset=utf-8", text)
}
