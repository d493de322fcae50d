//! Tests the whole access table through the router: every route and every request kind against every role.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::api::access::KnownClient;
use pitlane_model::request::RequestKind;
use pitlane_model::roles::{AccessRight, Role};
use serde_json::json;
use tower::ServiceExt;

use super::tests::fakes::{WebFixture, web_fixture};
use super::tests::{api_post_request, body_text, send_request};
use crate::access_table::{AccessEntry, RouteAccess};

/// The credentials that a test request presents.
#[derive(Clone, Copy, Debug)]
pub(super) enum TestCredentials {
    Anonymous,
    WrongToken,
    Token(Role),
    Certificate(Role),
}

pub(super) fn build_request(
    method: &str,
    path_template: &str,
    access: RouteAccess,
    credentials: TestCredentials,
) -> Request<Body> {
    let path = path_template
        .replace("{node}", "pve1")
        .replace("{case}", "7")
        .replace("{customer}", "acme")
        .replace("{request}", "x")
        .replace("{ask}", "note")
        .replace("{secret}", "x");
    let mut request = Request::builder().method(method).uri(path).header("sec-fetch-site", "same-origin");
    let token = match credentials {
        TestCredentials::WrongToken => Some("wrong"),
        TestCredentials::Token(role) => Some(role.name()),
        TestCredentials::Anonymous | TestCredentials::Certificate(_) => None,
    };
    if let Some(token) = token {
        request = match access {
            RouteAccess::Page(_) => request.header(header::COOKIE, format!("pitlane={token}")),
            _ => request.header(header::AUTHORIZATION, format!("Bearer {token}")),
        };
    }
    let form = "application/x-www-form-urlencoded";
    let request = request.header(header::CONTENT_TYPE, form).body(Body::from("text=a&node=pve1&token=x"));
    let mut request = request.expect("a valid request");
    if let TestCredentials::Certificate(role) = credentials {
        request.extensions_mut().insert(KnownClient { name: role.name().to_owned(), role });
    }
    request
}

/// Returns the status with which the request was denied, or `None` if it was let through.
async fn denial_status(
    fixture: &WebFixture,
    method: &str,
    path: &str,
    access: RouteAccess,
    credentials: TestCredentials,
) -> Option<StatusCode> {
    let response = send_request(fixture, build_request(method, path, access, credentials)).await;
    let to_login = response.headers().get(header::LOCATION).is_some_and(|to| to.as_bytes().starts_with(b"/login"));
    match response.status() {
        StatusCode::SEE_OTHER if to_login && path != "/logout" => Some(StatusCode::SEE_OTHER),
        StatusCode::UNAUTHORIZED if path.starts_with("/login") => None,
        status @ (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => Some(status),
        _ => None,
    }
}

#[tokio::test]
async fn each_route_admits_exactly_the_roles_in_the_access_table() {
    let mut asked = 0;
    let table = crate::cluster_routes().table;
    for &AccessEntry { method, path, access: entry } in &table {
        // Requests are rate-limited by user and by client address, so each route gets a fresh fixture.
        let fixture = web_fixture();
        let all = [TestCredentials::Anonymous, TestCredentials::WrongToken].into_iter();
        let all = all.chain(Role::ALL.map(TestCredentials::Token)).chain(Role::ALL.map(TestCredentials::Certificate));
        for credentials in all {
            let expected = match (entry, credentials) {
                (RouteAccess::Open, _) => None,
                (RouteAccess::Api(_), TestCredentials::Anonymous | TestCredentials::WrongToken) => {
                    Some(StatusCode::UNAUTHORIZED)
                }
                (RouteAccess::Page(_), TestCredentials::Anonymous | TestCredentials::WrongToken) => {
                    Some(StatusCode::SEE_OTHER)
                }
                (
                    RouteAccess::Api(right) | RouteAccess::Page(right),
                    TestCredentials::Token(role) | TestCredentials::Certificate(role),
                ) => (!role.has_right(right)).then_some(StatusCode::FORBIDDEN),
            };
            // The right to view is enough to reach this form handler, which then checks the right for the submitted
            // request.
            let expected = match credentials {
                // A session whose token may not see the pages is ended.
                TestCredentials::Token(Role::Alerts) if matches!(entry, RouteAccess::Page(_)) => {
                    Some(StatusCode::SEE_OTHER)
                }
                TestCredentials::Token(role) | TestCredentials::Certificate(role) if path == "/cases/{case}/{ask}" => {
                    (!role.has_right(AccessRight::Report)).then_some(StatusCode::FORBIDDEN)
                }
                // The request names no session of the caller's own, and only operators may end others.
                TestCredentials::Token(role) | TestCredentials::Certificate(role) if path == "/sessions/revoke" => {
                    (!role.has_right(AccessRight::Operate)).then_some(StatusCode::FORBIDDEN)
                }
                _ => expected,
            };
            let found = denial_status(&fixture, method, path, entry, credentials).await;
            assert_eq!(found, expected, "{method} {path} by {credentials:?}");
            asked += 1;
        }
    }
    assert_eq!(asked, table.len() * 12);
}

/// Adapters build the webhook routes. A route that is missing from the access table is closed to everybody.
#[test]
fn every_webhook_route_is_in_the_access_table() {
    let sources = [
        include_str!("../adapters/alertmanager/route.rs"),
        include_str!("../adapters/webhook/route.rs"),
        include_str!("../adapters/tickets/hook.rs"),
    ];
    let routed = sources.iter().flat_map(|text| text.split(".route(\"").skip(1));
    let routed: Vec<&str> = routed.filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(routed.len(), 4, "{routed:?}");
    let table = crate::cluster_routes().table;
    for path in routed {
        assert!(table.iter().any(|entry| entry.path == path), "{path} has no entry");
    }
}

#[tokio::test]
async fn a_route_missing_from_the_access_table_is_closed_to_everybody() {
    use axum::routing::post;
    use tower::ServiceExt;
    let fixture = web_fixture();
    let strange = axum::Router::new().route("/debug/everything", post(|| async { "all of it" }));
    for credentials in Role::ALL.map(TestCredentials::Token) {
        let router = super::cluster_router(fixture.app.clone(), strange.clone());
        let request = build_request("POST", "/debug/everything", RouteAccess::Open, credentials);
        let response = router.oneshot(request).await.expect("a router always answers");
        assert_eq!(response.status(), StatusCode::FORBIDDEN, "{credentials:?}");
    }
}

#[tokio::test]
async fn each_request_kind_requires_its_right() {
    let bodies = [
        json!({"ask": "drain", "node": "pve2", "reason": "fan", "yes": false}),
        json!({"ask": "approve", "case": 7, "hash": "0123456789abcdef"}),
        json!({"ask": "abort", "case": 7, "reason": "no"}),
        json!({"ask": "done", "case": 7, "note": "new fan", "hands_off": false}),
        json!({"ask": "note", "case": 7, "text": "seen"}),
        json!({"ask": "retire", "case": 7, "reason": "scrapped"}),
        json!({"ask": "accept", "case": 7, "part": "PS2", "reason": "bought"}),
        json!({"ask": "heal", "case": 7}),
        json!({"ask": "retry", "case": 7, "guest": 101}),
        json!({"ask": "pause", "reason": "storm"}),
        json!({"ask": "resume"}),
    ];
    let allowed = |role: Role, ask: &str| match role {
        Role::Alerts | Role::Read => false,
        Role::Technician => matches!(ask, "done" | "note"),
        Role::Approve => ask == "approve",
        Role::Operate => true,
    };
    for body in &bodies {
        let what: RequestKind = serde_json::from_value(body.clone()).expect("a request");
        for role in Role::ALL {
            let fixture = web_fixture();
            let word = body["ask"].as_str().expect("a word");
            let expected = if allowed(role, word) { StatusCode::ACCEPTED } else { StatusCode::FORBIDDEN };
            assert_eq!(
                send_request(&fixture, api_post_request(role.name(), body)).await.status(),
                expected,
                "{role:?} {word}"
            );
            assert_eq!(role.has_right(AccessRight::required_for(&what)), allowed(role, word), "{role:?} {word}");
            assert_eq!(fixture.store.stored_requests().len(), usize::from(allowed(role, word)));
        }
    }
}

/// A browser presents its client certificate no matter which site the submitted form came from.
#[tokio::test]
async fn a_cross_site_page_cannot_use_a_client_certificate() {
    let fixture = web_fixture();
    let body = json!({"ask": "pause", "reason": "evil"}).to_string();
    for (name, value, expected) in [
        ("sec-fetch-site", "cross-site", StatusCode::FORBIDDEN),
        ("origin", "https://evil.example", StatusCode::FORBIDDEN),
        ("origin", "null", StatusCode::FORBIDDEN),
        ("sec-fetch-site", "same-origin", StatusCode::ACCEPTED),
        // Clients other than browsers send neither `sec-fetch-site` nor `origin`.
        ("accept", "*/*", StatusCode::ACCEPTED),
    ] {
        let request = Request::post("/api/v1/requests").header(name, value).header("host", "pitlane.example");
        let mut request = request.body(Body::from(body.clone())).expect("a valid request");
        request.extensions_mut().insert(KnownClient { name: "alice".to_owned(), role: Role::Operate });
        assert_eq!(send_request(&fixture, request).await.status(), expected, "{name}: {value}");
    }
    assert!(fixture.store.stored_requests().iter().all(|request| request.by.as_str() == "alice"));
}

#[tokio::test]
async fn a_rate_limited_client_gets_retry_after() {
    let fixture = web_fixture();
    let mut refusal = None;
    for _ in 0..30 {
        use tower::ServiceExt;
        // Build a new router each time, as a reload does. That must not reset the rate limit.
        let router = super::cluster_router(fixture.app.clone(), axum::Router::new());
        let guess = Request::get("/api/v1/status").header(header::AUTHORIZATION, "Bearer guess");
        let guess = guess.body(Body::empty()).expect("a valid request");
        let response = router.oneshot(guess).await.expect("a router always answers");
        if response.status() == StatusCode::TOO_MANY_REQUESTS {
            refusal = Some(response);
            break;
        }
    }
    let refusal = refusal.expect("guesses are limited");
    // One guess is allowed every six seconds, and the guesses themselves took some of that time.
    let wait: u32 = refusal.headers()[header::RETRY_AFTER].to_str().expect("ASCII").parse().expect("seconds");
    assert!((1..=6).contains(&wait), "{wait}");
    assert!(refusal.headers().contains_key("content-security-policy"), "hardened as every answer");
}

/// The templates escape all text, and only these files may bypass that. They insert built-in drawings, or a page that is
/// already rendered.
#[test]
fn no_page_bypasses_html_escaping() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut unvisited = vec![root.to_owned()];
    let mut bypassing = Vec::new();
    while let Some(path) = unvisited.pop() {
        if path.is_dir() {
            unvisited.extend(std::fs::read_dir(path).expect("a folder").map(|entry| entry.expect("readable").path()));
        } else if path.extension().is_some_and(|ending| ending == "rs")
            && std::fs::read_to_string(&path).expect("text").contains(concat!("already", "_escaped"))
        {
            bypassing.push(path.strip_prefix(root).expect("below the root").display().to_string());
        }
    }
    bypassing.sort();
    assert_eq!(
        bypassing,
        [
            "console/lane.rs",
            "console/layout.rs",
            "console/marks.rs",
            "console/refill.rs",
            "public/layout.rs",
            "recovery/report_page.rs"
        ]
    );
}

/// A reload builds a new router without cancelling live queries, so those still count towards the limit.
#[tokio::test]
async fn a_reload_does_not_reset_the_live_query_limit() {
    let fixture = web_fixture();
    let rate_limiter = fixture.app.rate_limiter.clone();
    let verdict = || {
        let reloaded = crate::cluster_router(fixture.app.clone(), axum::Router::new());
        let request = Request::get("/api/v1/nodes/pve1/verdict").header(header::AUTHORIZATION, "Bearer read");
        reloaded.oneshot(request.body(Body::empty()).expect("a valid request"))
    };
    let first = rate_limiter.acquire_query_permit().expect("one");
    let second = rate_limiter.acquire_query_permit().expect("two");
    let refused = verdict().await.expect("answers");
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert!(body_text(refused).await.contains("too many live queries"));
    drop((first, second));
    assert_eq!(verdict().await.expect("answers").status(), StatusCode::OK);
}

#[tokio::test]
async fn reports_are_listed_for_a_period_and_an_invalid_period_is_explained() {
    let fixture = web_fixture();
    let ask = |path: &str| {
        let request = Request::get(path).header(header::AUTHORIZATION, "Bearer read");
        send_request(&fixture, request.body(Body::empty()).expect("a valid request"))
    };
    let body = body_text(ask("/api/v1/reports?since=30d").await).await;
    assert!(body.contains("\"case\":7") && body.contains("\"kept\":0"), "{body}");
    let wrong = ask("/api/v1/reports?since=soon").await;
    assert_eq!(wrong.status(), StatusCode::BAD_REQUEST);
    assert!(body_text(wrong).await.contains("such as 30d"));
}
