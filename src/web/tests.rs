//! Black-box tests of the HTTP interface, through its router.

pub(crate) mod browser;
mod case_page;
mod commands;
pub(super) mod fakes;
mod form_ties;
mod guest_choices;
mod hardware;
mod hardware_watch;
mod monthly_report;
mod node_and_overview;
mod outage_page;
mod outage_report;
mod readiness;
mod refusals;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, Response, StatusCode, header};
use axum::routing::post;
use fakes::{NOON, WebFixture, time_after_noon, web_fixture};
use http_body_util::BodyExt;
use pitlane_model::api::access::KnownToken;
use pitlane_model::roles::Role;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tower::ServiceExt;

use crate::AcceptedTokens;

pub(super) async fn send_request(fixture: &WebFixture, request: Request<Body>) -> Response<Body> {
    let alerts = Router::new()
        .route("/alerts/alertmanager", post(|| async { "stored" }))
        .route("/alerts/webhook", post(|| async { "stored" }));
    // Use a fresh rate limiter for each request, so that a test's wrong tokens do not lock it out.
    let app = super::WebContext { rate_limiter: Default::default(), ..fixture.app.clone() };
    super::cluster_router(app, alerts).oneshot(request).await.expect("a router always answers")
}

fn api_get_request(path: &str, token: &str) -> Request<Body> {
    let request = Request::get(path).header(header::AUTHORIZATION, format!("Bearer {token}"));
    request.body(Body::empty()).expect("a valid request")
}

pub(super) fn api_post_request(token: &str, body: &Value) -> Request<Body> {
    let request = Request::post("/api/v1/requests").header(header::AUTHORIZATION, format!("Bearer {token}"));
    request.body(Body::from(body.to_string())).expect("a valid request")
}

pub(super) async fn body_text(response: Response<Body>) -> String {
    let bytes = response.into_body().collect().await.expect("a whole body").to_bytes();
    String::from_utf8(bytes.to_vec()).expect("text")
}

async fn body_json(response: Response<Body>) -> Value {
    serde_json::from_str(&body_text(response).await).expect("JSON")
}

#[tokio::test]
async fn unauthenticated_callers_see_nothing() {
    let fixture = web_fixture();
    for path in [
        "/api/v1/status",
        "/api/v1/cases",
        "/api/v1/cases/7",
        "/api/v1/owed",
        "/api/v1/observed",
        "/api/v1/journal",
        "/api/v1/nodes/pve1/verdict",
        "/api/v1/verdicts",
        "/api/v1/requests/x",
        "/metrics",
    ] {
        let none = Request::get(path).body(Body::empty()).expect("a valid request");
        let response = send_request(&fixture, none).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{path}");
        assert!(response.headers().contains_key(header::WWW_AUTHENTICATE));
        assert!(body_json(response).await["error"].as_str().is_some_and(|e| e.contains("Bearer")), "{path}");
        assert_eq!(
            send_request(&fixture, api_get_request(path, "wrong")).await.status(),
            StatusCode::UNAUTHORIZED,
            "{path}"
        );
        assert_eq!(
            send_request(&fixture, api_get_request(path, "alerts")).await.status(),
            StatusCode::FORBIDDEN,
            "{path}"
        );
    }
}

#[tokio::test]
async fn roles_may_do_what_they_are_for() {
    let fixture = web_fixture();
    let drain = json!({"ask": "drain", "node": "pve2", "reason": "fan", "yes": false});
    let done = json!({"ask": "done", "case": 7, "note": "new fan", "hands_off": true});
    let leave = json!({"ask": "done", "case": 7, "note": "new fan", "hands_off": false, "leave_guests": true});
    for (token, body, expected) in [
        ("technician", &leave, StatusCode::FORBIDDEN),
        ("read", &drain, StatusCode::FORBIDDEN),
        ("read", &done, StatusCode::FORBIDDEN),
        ("technician", &drain, StatusCode::FORBIDDEN),
        ("technician", &done, StatusCode::ACCEPTED),
        ("operate", &drain, StatusCode::ACCEPTED),
        ("operate", &done, StatusCode::ACCEPTED),
    ] {
        assert_eq!(send_request(&fixture, api_post_request(token, body)).await.status(), expected, "{token} {body}");
    }
    assert_eq!(fixture.store.stored_requests().len(), 3, "what was refused is not stored");
    for (token, expected) in
        [("alerts", StatusCode::OK), ("operate", StatusCode::FORBIDDEN), ("wrong", StatusCode::UNAUTHORIZED)]
    {
        let request = Request::post("/alerts/alertmanager")
            .header(header::AUTHORIZATION, format!("Bearer {token}"))
            .body(Body::empty())
            .expect("a valid request");
        assert_eq!(send_request(&fixture, request).await.status(), expected, "{token}");
    }
}

#[tokio::test]
async fn a_request_is_stored_and_wakes_the_loop_once_per_key() {
    let fixture = web_fixture();
    let drain = json!({"ask": "drain", "node": "pve2", "reason": "fan", "yes": false});
    let mut ids = Vec::new();
    for _ in 0..2 {
        let mut request = api_post_request("operate", &drain);
        request.headers_mut().insert("idempotency-key", "k1".parse().expect("plain"));
        let response = send_request(&fixture, request).await;
        assert_eq!(response.status(), StatusCode::ACCEPTED);
        ids.push(body_json(response).await["request"].as_str().expect("an id").to_owned());
    }
    assert_eq!(ids[0], ids[1]);
    assert_eq!(fixture.store.stored_requests().len(), 1);
    assert_eq!(fixture.store.stored_requests()[0].by.as_str(), "operate");
    let woken = tokio::time::timeout(std::time::Duration::from_secs(5), fixture.app.wake.notified()).await;
    assert!(woken.is_ok(), "the loop was not woken");

    let answered =
        body_json(send_request(&fixture, api_get_request(&format!("/api/v1/requests/{}", ids[0]), "read")).await).await;
    assert_eq!(answered, json!({"request": ids[0], "reply": {"reply": "accepted", "case": 7}}));
    let unknown = body_json(send_request(&fixture, api_get_request("/api/v1/requests/other", "read")).await).await;
    assert_eq!(unknown["reply"], Value::Null);
}

#[tokio::test]
async fn errors_are_reported_as_json() {
    let fixture = web_fixture();
    let big = json!({"ask": "note", "case": 7, "text": "x".repeat(70 << 10)});
    let long = json!({"ask": "note", "case": 7, "text": "x".repeat(5000)});
    let short_hash = json!({"ask": "drain", "node": "pve1", "reason": "", "yes": false, "approved_plan": "abc"});
    let odd = json!({"ask": "drain", "node": "a/b", "reason": "", "yes": false});
    for (request, expected, words) in [
        (api_post_request("operate", &big), StatusCode::PAYLOAD_TOO_LARGE, "larger than 64 KiB"),
        (api_post_request("operate", &long), StatusCode::BAD_REQUEST, "write less"),
        (api_post_request("operate", &short_hash), StatusCode::BAD_REQUEST, "all 64 characters"),
        (api_post_request("operate", &odd), StatusCode::BAD_REQUEST, "not a valid node name"),
        (api_post_request("operate", &json!({"ask": "explode"})), StatusCode::BAD_REQUEST, "write for example"),
        (api_get_request("/api/v1/cases/9", "read"), StatusCode::NOT_FOUND, "no case 9"),
        (api_get_request("/api/v1/cases/pve2", "read"), StatusCode::BAD_REQUEST, "pve2"),
        (api_get_request("/api/v1/cases?limit=many", "read"), StatusCode::BAD_REQUEST, "limit"),
        (api_get_request("/api/v1/nowhere", "read"), StatusCode::NOT_FOUND, "/api/v1/nowhere"),
        (api_get_request("/api/v1/requests", "read"), StatusCode::METHOD_NOT_ALLOWED, "does not take that method"),
        (api_get_request("/api/v1/nodes/gone/verdict", "read"), StatusCode::SERVICE_UNAVAILABLE, "not reachable"),
    ] {
        let path = request.uri().to_string();
        let response = send_request(&fixture, request).await;
        assert_eq!(response.status(), expected, "{path}");
        let error = body_json(response).await["error"].as_str().map(str::to_owned).unwrap_or_default();
        assert!(error.contains(words), "{path}: {error}");
    }
    assert!(fixture.store.stored_requests().is_empty());
}

#[tokio::test]
async fn reading_shows_the_last_turn_and_the_archive() {
    let fixture = web_fixture();
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/status", "read")).await).await;
    assert_eq!((&status["ready"], &status["cases"][0]["node"]), (&json!(true), &json!("pve2")));
    let case = body_json(send_request(&fixture, api_get_request("/api/v1/cases/7", "technician")).await).await;
    assert_eq!(case["case"]["id"], 7);
    assert!(case["story"][0]["text"].as_str().is_some_and(|t| t.contains("alice")), "{case}");
    let owed = body_json(send_request(&fixture, api_get_request("/api/v1/owed", "read")).await).await;
    assert_eq!(owed[0]["shell"][0], "ha-manager crm-command node-maintenance disable pve2");
    let judged = body_json(send_request(&fixture, api_get_request("/api/v1/nodes/pve1/verdict", "read")).await).await;
    assert_eq!(judged["verdict"]["node"], "pve1");
    let recorded = body_json(send_request(&fixture, api_get_request("/api/v1/observed", "read")).await).await;
    assert!(recorded["rules"]["limits"].is_object() && recorded["state"]["cases"].is_array());
    let turns = prometheus::IntCounter::new("pitlane_turns_total", "Turns").expect("a valid name");
    fixture.app.registry.register(Box::new(turns)).expect("registered once");
    let metrics = body_text(send_request(&fixture, api_get_request("/metrics", "read")).await).await;
    assert!(metrics.contains("pitlane_turns_total"), "{metrics}");
}

#[tokio::test]
async fn safe_to_power_off_expires_after_15_seconds() {
    let fixture = web_fixture();
    let safe = async || {
        body_json(send_request(&fixture, api_get_request("/api/v1/cases/7", "read")).await).await["safe_to_power_off"]
            .clone()
    };
    assert_eq!(safe().await, json!({"Ok": NOON}));
    fixture.clock.set_time(time_after_noon(15));
    assert_eq!(safe().await, json!({"Ok": NOON}));
    fixture.clock.set_time(time_after_noon(16));
    assert_eq!(safe().await, json!({"Err": "the last safety check is 16s old"}));
    let page = body_text(send_request(&fixture, console_get_request("/cases/7", "technician")).await).await;
    assert!(page.contains("Do not power it off") && !page.contains("Safe to power off"), "{page}");
}

#[tokio::test]
async fn readiness_needs_a_recent_turn_and_liveness_does_not() {
    let fixture = web_fixture();
    let ask = |path: &str| Request::get(path).body(Body::empty()).expect("a valid request");
    assert_eq!(send_request(&fixture, ask("/readyz")).await.status(), StatusCode::OK);
    fixture.clock.set_time(time_after_noon(31));
    assert_eq!(send_request(&fixture, ask("/readyz")).await.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(send_request(&fixture, ask("/livez")).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn a_service_that_cannot_see_the_cluster_reports_it_and_is_not_ready() {
    let fixture = web_fixture();
    fixture.make_cluster_unreachable("no member answers");
    let ask = |path: &str| Request::get(path).body(Body::empty()).expect("a valid request");
    let response = send_request(&fixture, ask("/readyz")).await;
    assert_eq!(response.status(), StatusCode::SERVICE_UNAVAILABLE);
    let said = body_text(response).await;
    assert!(said.contains("cannot be read (unreachable)") && !said.contains("no member"), "{said}");
    assert_eq!(send_request(&fixture, ask("/livez")).await.status(), StatusCode::OK);
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/status", "read")).await).await;
    assert_eq!((&status["ready"], &status["turns"]), (&json!(false), &json!(true)), "{status}");
    assert!(status["blind"].as_str().is_some_and(|why| why.contains("no member answers")), "{status}");
    let page = body_text(send_request(&fixture, console_get_request("/", "read")).await).await;
    assert!(page.contains("pitlane cannot read the cluster") && page.contains("no member answers"), "{page}");
}

#[tokio::test]
async fn ages_are_counted_by_the_services_clock() {
    let fixture = web_fixture();
    fixture.clock.set_time(time_after_noon(7));
    let case = body_json(send_request(&fixture, api_get_request("/api/v1/cases/7", "read")).await).await;
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/status", "read")).await).await;
    for now in [&case["now"], &status["now"]] {
        assert_eq!(now, &json!("2026-01-01T12:00:07Z"));
    }
    assert_eq!(status["cases"][0]["age"], "7s");
}

#[tokio::test]
async fn deliveries_that_nobody_could_read_are_counted_and_shown() {
    let fixture = web_fixture();
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/status", "read")).await).await;
    assert_eq!(status["unreadable"], 1);
    let all = body_json(send_request(&fixture, api_get_request("/api/v1/alerts/unreadable", "read")).await).await;
    assert_eq!((&all["count"], &all["newest"][0]["beginning"]), (&json!(1), &json!("hello")));
    let page = body_text(send_request(&fixture, console_get_request("/", "read")).await).await;
    assert!(page.contains("could not be read: 1."), "{page}");
}

#[tokio::test]
async fn a_refused_configuration_appears_in_the_reply_the_status_and_the_console() {
    let fixture = web_fixture();
    let reload = |token: &str| {
        let request = Request::post("/api/v1/reload").header(header::AUTHORIZATION, format!("Bearer {token}"));
        request.body(Body::from("{}")).expect("a valid request")
    };
    assert_eq!(send_request(&fixture, reload("technician")).await.status(), StatusCode::FORBIDDEN);
    let told = body_json(send_request(&fixture, reload("operate")).await).await;
    assert_eq!(told["refused"]["mistakes"][0], "pitlane.yaml:1:1: mdoe");
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/status", "read")).await).await;
    assert_eq!(status["config"], told);
    let page = body_text(send_request(&fixture, console_get_request("/", "read")).await).await;
    assert!(page.contains("The configuration on disk has mistakes"), "{page}");
}

#[tokio::test]
async fn a_caller_limited_to_one_cluster_sees_no_configuration_mistakes() {
    let mut fixture = web_fixture();
    let token = |name: &str, clusters| KnownToken {
        name: name.into(),
        role: Role::Operate,
        sha256: Sha256::digest(name).into(),
        clusters,
    };
    let known = vec![token("all", None), token("paris", Some(["paris".into()].into()))];
    fixture.app.access = Arc::new(AcceptedTokens::new(known, false));
    fixture.app.cluster = Some("paris".into());
    let reload = |token: &str| {
        let request = Request::post("/api/v1/reload").header(header::AUTHORIZATION, format!("Bearer {token}"));
        request.body(Body::empty()).expect("a valid request")
    };
    let mistakes = async |token: &str| {
        body_json(send_request(&fixture, api_get_request("/api/v1/status", token)).await).await["config"]["refused"]["mistakes"]
            .to_string()
    };
    assert!(mistakes("all").await.contains("pitlane.yaml"));
    assert!(mistakes("paris").await.contains("people who may see every cluster"));
    assert_eq!(send_request(&fixture, reload("paris")).await.status(), StatusCode::FORBIDDEN);
    assert_eq!(send_request(&fixture, reload("all")).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn the_approver_sees_every_move_of_exactly_that_plan() {
    let mut fixture = web_fixture();
    fixture.make_case_await_approval();
    let page = body_text(send_request(&fixture, console_get_request("/cases/7", "operate")).await).await;
    let forecast = "about 14 min (a guess that assumes 1.0 GiB/s)";
    for words in
        ["web1", "pve3", "keeps running", "is shut down", "a passed-through device", forecast, "Approve and begin now"]
    {
        assert!(page.contains(words), "{words} is not in\n{page}");
    }
    fixture.clear_plans();
    let page = body_text(send_request(&fixture, console_get_request("/cases/7", "operate")).await).await;
    assert!(
        page.contains("A new plan is being made") && !page.contains("web1"),
        "another plan must not stand there: {page}"
    );
}

#[tokio::test]
async fn the_planned_drain_time_is_shown_with_the_actual_one() {
    let fixture = web_fixture();
    let words = "took 15 min, planned 14 min";
    for path in ["/cases", "/cases/7"] {
        let page = body_text(send_request(&fixture, console_get_request(path, "read")).await).await;
        assert!(page.contains(words), "{words} is not in {path}\n{page}");
    }
    let case = body_json(send_request(&fixture, api_get_request("/api/v1/cases/7", "read")).await).await;
    assert_eq!(case["case"]["took"]["planned"]["secs"], 840, "{case}");
    let status = body_json(send_request(&fixture, api_get_request("/api/v1/cases", "read")).await).await;
    assert_eq!(status[0]["took"], case["case"]["took"], "{status}");
}

#[tokio::test]
async fn a_short_hash_and_an_unknown_node_are_refused_with_a_reason() {
    let fixture = web_fixture();
    let approve = json!({"ask": "approve", "case": 7, "hash": "01234567"});
    let response = send_request(&fixture, api_post_request("operate", &approve)).await;
    assert_eq!(response.status(), StatusCode::BAD_REQUEST);
    let said = body_json(response).await["error"].as_str().map(str::to_owned).unwrap_or_default();
    assert!(said.contains("first 12 characters"), "{said}");
    let response = send_request(&fixture, api_get_request("/api/v1/nodes/stranger/verdict", "read")).await;
    assert_eq!(response.status(), StatusCode::BAD_REQUEST);
    let said = body_json(response).await["error"].as_str().map(str::to_owned).unwrap_or_default();
    assert!(said.contains("stranger is not a node of this cluster"), "{said}");
}

#[tokio::test]
async fn every_response_has_security_headers() {
    let fixture = web_fixture();
    for path in ["/livez", "/login", "/nowhere", "/api/v1/status"] {
        let response = send_request(&fixture, Request::get(path).body(Body::empty()).expect("a valid request")).await;
        let value = |name: &str| response.headers().get(name).and_then(|v| v.to_str().ok()).unwrap_or_default();
        assert!(value("content-security-policy").starts_with("default-src 'none'"), "{path}");
        assert_eq!((value("x-frame-options"), value("cache-control")), ("DENY", "no-store"), "{path}");
    }
}

fn console_get_request(path: &str, token: &str) -> Request<Body> {
    let request = Request::get(path).header(header::COOKIE, format!("other=1; pitlane={token}"));
    request.body(Body::empty()).expect("a valid request")
}

fn console_form_request(path: &str, token: &str, sec_fetch_site: &str, body: &str) -> Request<Body> {
    Request::post(path)
        .header(header::COOKIE, format!("pitlane={token}"))
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", sec_fetch_site)
        .body(Body::from(body.to_owned()))
        .expect("a valid request")
}

#[tokio::test]
async fn the_console_lets_in_whoever_has_a_token() {
    let fixture = web_fixture();
    let response = send_request(&fixture, console_form_request("/login", "", "same-origin", "token=technician")).await;
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    let cookie = response.headers()[header::SET_COOKIE].to_str().expect("plain").to_owned();
    for part in ["pitlane=", "HttpOnly", "SameSite=Lax"] {
        assert!(cookie.contains(part), "{cookie}");
    }
    for token in ["wrong", "alerts"] {
        let response =
            send_request(&fixture, console_form_request("/login", "", "same-origin", &format!("token={token}"))).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{token}");
        assert!(!response.headers().contains_key(header::SET_COOKIE));
    }
    let stranger = Request::get("/cases").body(Body::empty()).expect("a valid request");
    assert_eq!(send_request(&fixture, stranger).await.headers()[header::LOCATION], "/login?next=%2Fcases");
    let page = body_text(send_request(&fixture, console_get_request("/cases", "read")).await).await;
    assert!(page.contains("pve2") && page.contains("Handed over"), "{page}");
}

#[tokio::test]
async fn console_forms_need_the_right_role_and_the_same_site() {
    let fixture = web_fixture();
    let page = body_text(send_request(&fixture, console_get_request("/cases/7", "technician")).await).await;
    assert!(page.contains("/cases/7/done") && !page.contains("/cases/7/abort"), "{page}");
    assert!(page.contains("Safe to power off") && page.contains("checked at"), "{page}");
    assert!(page.contains("pve2: maintenance") && page.contains("Clean FAN3"), "{page}");
    assert!(page.contains("pve2: fan") && page.contains("asked for by alice"), "the technician reads why: {page}");
    assert!(page.contains("is reported as done") && !page.contains("CASE"), "{page}");
    let page = body_text(send_request(&fixture, console_get_request("/cases/7", "read")).await).await;
    assert!(!page.contains("/cases/7/done"), "{page}");

    let body = "key=k&text=new+fan&hands_off=yes";
    let stolen = send_request(&fixture, console_form_request("/cases/7/done", "technician", "cross-site", body)).await;
    assert_eq!(stolen.status(), StatusCode::FORBIDDEN);
    let refused =
        send_request(&fixture, console_form_request("/cases/7/abort", "technician", "same-origin", "text=no")).await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    assert!(fixture.store.stored_requests().is_empty());
    for _ in 0..2 {
        let done =
            send_request(&fixture, console_form_request("/cases/7/done", "technician", "same-origin", body)).await;
        assert_eq!(done.status(), StatusCode::SEE_OTHER);
    }
    assert_eq!(fixture.store.stored_requests().len(), 1, "a form sent twice asks once");
    let page = body_text(send_request(&fixture, console_get_request("/verdict?node=pve1", "operate")).await).await;
    assert!(page.contains("Can pve1 be drained now?") && page.contains("/drain"), "{page}");
}

#[tokio::test]
async fn a_certificate_that_may_deliver_alerts_does_nothing_else() {
    let fixture = web_fixture();
    let with = |request: Request<Body>| {
        let (mut head, body) = request.into_parts();
        let name = "am1.example.org".to_owned();
        head.extensions
            .insert(pitlane_model::api::access::KnownClient { name, role: pitlane_model::roles::Role::Alerts });
        Request::from_parts(head, body)
    };
    let deliver = || Request::post("/alerts/alertmanager").body(Body::empty()).expect("a valid request");
    assert_eq!(send_request(&fixture, deliver()).await.status(), StatusCode::UNAUTHORIZED);
    assert_eq!(send_request(&fixture, with(deliver())).await.status(), StatusCode::OK);
    let status = Request::get("/api/v1/status").body(Body::empty()).expect("a valid request");
    assert_eq!(send_request(&fixture, with(status)).await.status(), StatusCode::FORBIDDEN);
}
