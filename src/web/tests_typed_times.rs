//! Tests that forms read times and durations as the commands do.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};

use super::tests::fakes::web_fixture;
use super::tests::{body_text, send_request};

async fn submit_form(path: &str, fields: &str) -> (StatusCode, String) {
    let request = Request::post(path)
        .header(header::COOKIE, "pitlane=operate")
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", "same-origin")
        .body(Body::from(fields.to_owned()));
    let answer = send_request(&web_fixture(), request.expect("a valid request")).await;
    (answer.status(), body_text(answer).await)
}

#[tokio::test]
async fn a_form_reports_all_its_wrong_times_at_once() {
    for (path, fields, expected) in [
        (
            "/drain",
            "node=pve1&text=fan&at=2027-01-12+22:00-23:00&lasts=1M",
            ["looks like a window", "is not a duration"],
        ),
        ("/cases/7/vendor", "opened_at=2h&promised_by=08:00-17:00", ["2h ago", "looks like a window"]),
    ] {
        let (status, page) = submit_form(path, fields).await;
        assert!(status == StatusCode::BAD_REQUEST && expected.iter().all(|words| page.contains(words)), "{page}");
    }
}

#[tokio::test]
async fn forms_take_the_times_that_commands_take() {
    for (path, fields) in [
        ("/drain", "node=pve1&text=fan&at=2027-01-12+9:00+UTC&lasts=1h+30m"),
        ("/cases/7/vendor", "opened_at=2h+ago&promised_by=4h"),
        ("/rounds", "round=may&first_soak=2+hours&soak=10min"),
    ] {
        let (status, page) = submit_form(path, fields).await;
        assert_eq!(status, StatusCode::SEE_OTHER, "{path}: {page}");
    }
}
