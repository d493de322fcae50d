//! Sends requests as a browser does, for a user with a given role.

use axum::body::Body;
use axum::http::request::Builder;
use axum::http::{Request, Response, StatusCode, header};
use pitlane_model::api::access::KnownClient;
use pitlane_model::roles::Role;

use super::fakes::WebFixture;
use super::{body_text, send_request};

pub(crate) async fn send_as(fixture: &WebFixture, role: Role, request: Builder, body: String) -> Response<Body> {
    let request = request.header(header::ACCEPT, "text/html").header("sec-fetch-site", "same-origin");
    let mut request = request.body(Body::from(body)).expect("a valid request");
    request.extensions_mut().insert(KnownClient { name: "mara".to_owned(), role });
    send_request(fixture, request).await
}

pub(crate) async fn open_as(fixture: &WebFixture, role: Role, path: &str) -> (StatusCode, String) {
    let response = send_as(fixture, role, Request::get(path), String::new()).await;
    (response.status(), body_text(response).await)
}

/// Opens a page as an operator, and expects it to exist.
pub(crate) async fn open_page(fixture: &WebFixture, path: &str) -> String {
    let (status, page) = open_as(fixture, Role::Operate, path).await;
    assert_eq!(status, StatusCode::OK, "{path}: {page}");
    page
}

pub(crate) async fn submit_as(fixture: &WebFixture, role: Role, path: &str, fields: &str) -> (StatusCode, String) {
    let request = Request::post(path).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
    let response = send_as(fixture, role, request, fields.to_owned()).await;
    (response.status(), body_text(response).await)
}

/// The text between the first `start` and the next `end`.
#[track_caller]
pub(crate) fn text_between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let found = page.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start}…{end} in\n{page}")).0
}

#[track_caller]
pub(crate) fn assert_says(page: &str, expected: &[&str]) {
    let page = page.replace('\u{a0}', " ");
    for words in expected {
        assert!(page.contains(words), "{words} is not in\n{page}");
    }
}
