//! The table of routes against roles, for sessions from each way to sign in and for each way in which they end.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::roles::{AccessRight, Role};
use pitlane_ports::SignInRefusal;

use super::{SignInFixture, assert_refused, location, page_request, send_through};
use crate::AcceptedTokens;
use crate::access_table::{AccessEntry, RouteAccess};
use crate::sign_in::session::SESSION_LIFETIME;
use crate::sign_in::session_check::{RECHECK_INTERVAL, UNCONFIRMED_MAX};
use crate::tests::body_text;
use crate::tests_access::{TestCredentials, build_request};

fn guarded_routes() -> Vec<AccessEntry> {
    let is_served = |entry: &AccessEntry| {
        entry.access != RouteAccess::Open && !["/alerts/alertmanager", "/alerts/webhook"].contains(&entry.path)
    };
    crate::cluster_routes().table.into_iter().filter(is_served).collect()
}

fn request_with_cookie(entry: &AccessEntry, cookie: &str) -> Request<Body> {
    let mut request = build_request(entry.method, entry.path, entry.access, TestCredentials::Anonymous);
    request.headers_mut().insert(header::COOKIE, cookie.parse().expect("a header"));
    request
}

#[tokio::test]
async fn an_accounts_session_reaches_the_pages_of_its_role_and_no_api_route() {
    for role in [Role::Read, Role::Technician, Role::Approve, Role::Operate] {
        let fixture = SignInFixture::new();
        let router = fixture.router();
        fixture.provider.state().role = Some(role);
        for cookie in [fixture.proxmox_session("bob").await, fixture.oidc_session().await] {
            for entry in guarded_routes() {
                let response = send_through(&router, request_with_cookie(&entry, &cookie)).await;
                let expected = match entry.access {
                    // This handler checks the right that the submitted request needs.
                    _ if entry.path == "/cases/{case}/{ask}" => {
                        (!role.has_right(AccessRight::Report)).then_some(StatusCode::FORBIDDEN)
                    }
                    // The request names no session of the caller's own, and only operators may end others.
                    _ if entry.path == "/sessions/revoke" => {
                        (!role.has_right(AccessRight::Operate)).then_some(StatusCode::FORBIDDEN)
                    }
                    RouteAccess::Page(right) => (!role.has_right(right)).then_some(StatusCode::FORBIDDEN),
                    _ => Some(StatusCode::UNAUTHORIZED),
                };
                let denials = [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN];
                let denial = Some(response.status()).filter(|status| denials.contains(status));
                assert_eq!(denial, expected, "{entry:?} as {role:?}");
                assert!(!location(&response).starts_with("/login"), "{entry:?} as {role:?}");
            }
        }
    }
}

/// Checks that no route lets `cookie` in, and that the sign-in page says `message`.
async fn assert_locked_out(fixture: &SignInFixture, cookie: &str, message: &str) {
    let router = fixture.router();
    for entry in guarded_routes() {
        let response = send_through(&router, request_with_cookie(&entry, cookie)).await;
        if matches!(entry.access, RouteAccess::Api(_)) {
            assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{entry:?}");
            continue;
        }
        assert!(location(&response).starts_with("/login?"), "{entry:?}");
        let page = body_text(send_through(&router, page_request(location(&response), "")).await).await;
        assert!(page.contains(message), "{entry:?}: {message} is not in {page}");
        assert_eq!(page.contains("was not saved"), entry.method == "POST", "{entry:?}");
    }
    assert!(fixture.web.store.stored_requests().is_empty());
}

#[tokio::test]
async fn an_expired_session_reaches_no_route() {
    let fixture = SignInFixture::new();
    let cookies = [fixture.token_session("operate").await, fixture.oidc_session().await];
    fixture.advance_clock(SESSION_LIFETIME);
    for cookie in cookies {
        assert_locked_out(&fixture, &cookie, "Your session has expired").await;
    }
}

#[tokio::test]
async fn a_token_in_the_cookie_reaches_no_route() {
    assert_locked_out(&SignInFixture::new(), "pitlane=operate", "Sign in again").await;
}

#[tokio::test]
async fn a_revoked_or_signed_out_session_reaches_no_route_on_any_instance() {
    let mut fixture = SignInFixture::new();
    let revoked = fixture.proxmox_session("alice").await;
    let signed_out = fixture.token_session("operate").await;
    assert_eq!(fixture.get("/cases", &revoked).await.status(), StatusCode::OK);
    let first_instance = fixture.web.app.sign_in.clone();
    fixture.switch_instance();
    let revoke = Request::post("/api/v1/sessions/revoke").header(header::AUTHORIZATION, "Bearer operate");
    let revoke = revoke.body(Body::from(r#"{"person": "oidc:alice@example.org"}"#)).expect("a valid request");
    assert_eq!(fixture.send(revoke).await.status(), StatusCode::OK);
    fixture.post("/logout", &signed_out, "").await;
    fixture.web.app.sign_in = first_instance;
    assert_locked_out(&fixture, &revoked, "Your session was revoked").await;
    assert_locked_out(&fixture, &signed_out, "You are signed out").await;
}

#[tokio::test]
async fn the_session_of_a_removed_token_reaches_no_route_even_if_the_token_returns() {
    let mut fixture = SignInFixture::new();
    let cookie = fixture.token_session("operate").await;
    let all_tokens = std::mem::replace(&mut fixture.web.app.access, Arc::new(AcceptedTokens::default()));
    assert_locked_out(&fixture, &cookie, "The token with which you signed in was removed").await;
    fixture.web.app.access = all_tokens;
    assert_locked_out(&fixture, &cookie, "was removed").await;
}

#[tokio::test]
async fn a_user_who_is_removed_from_the_group_or_disabled_reaches_no_route_a_minute_later() {
    for (refusal, message) in [
        (SignInRefusal::NoRole { login: "alice".to_owned() }, "no longer has a role"),
        (SignInRefusal::Ended, "no longer confirms your session"),
    ] {
        let fixture = SignInFixture::new();
        let cookies = [fixture.proxmox_session("alice").await, fixture.oidc_session().await];
        fixture.provider.state().refusal = Some(refusal);
        fixture.advance_clock(RECHECK_INTERVAL);
        for cookie in cookies {
            assert_locked_out(&fixture, &cookie, message).await;
        }
    }
}

#[tokio::test]
async fn a_provider_that_is_down_lets_nobody_new_in_and_suspends_sessions_after_five_minutes() {
    let fixture = SignInFixture::new();
    let cookie = fixture.oidc_session().await;
    let (attempt, callback) = fixture.begin_oidc("").await;
    fixture.provider.state().refusal = Some(SignInRefusal::Unavailable { detail: "connection refused".to_owned() });
    for response in [
        fixture.get("/login/oidc", "").await,
        fixture.get(&callback, &attempt).await,
        fixture.post("/login/proxmox", "", "user=alice&realm=pve&password=right&code=123456").await,
    ] {
        assert_refused(response, StatusCode::SERVICE_UNAVAILABLE, "sign in with a token").await;
    }
    fixture.token_session("operate").await;
    fixture.advance_clock(RECHECK_INTERVAL);
    assert_eq!(fixture.get("/cases", &cookie).await.status(), StatusCode::OK, "a short outage signs nobody out");
    fixture.advance_clock(UNCONFIRMED_MAX - RECHECK_INTERVAL);
    assert_locked_out(&fixture, &cookie, "the identity provider does not answer").await;
    fixture.provider.state().refusal = None;
    fixture.advance_clock(RECHECK_INTERVAL);
    assert_eq!(fixture.get("/cases", &cookie).await.status(), StatusCode::OK);
}

/// The adapter's own tests show that it refuses such ID tokens; this one shows what the person then gets.
#[tokio::test]
async fn an_id_token_from_another_issuer_or_for_another_audience_starts_no_session() {
    for detail in ["unexpected issuer https://other.example.org", "unexpected audience grafana"] {
        let fixture = SignInFixture::new();
        let (attempt, callback) = fixture.begin_oidc("").await;
        fixture.provider.state().refusal = Some(SignInRefusal::NotVerified { detail: detail.to_owned() });
        assert!(!body_text(fixture.get(&callback, &attempt).await).await.contains(detail), "it is for the log");
        assert_refused(fixture.get(&callback, &attempt).await, StatusCode::UNAUTHORIZED, "could not be verified").await;
    }
}

#[tokio::test]
async fn an_account_without_a_role_for_the_pages_starts_no_session() {
    let fixture = SignInFixture::new();
    fixture.provider.state().role = Some(Role::Alerts);
    let (attempt, callback) = fixture.begin_oidc("").await;
    let message = "The account alice@example.org has no role";
    assert_refused(fixture.get(&callback, &attempt).await, StatusCode::FORBIDDEN, message).await;
}

#[tokio::test]
async fn a_code_works_once_in_the_browser_that_began_and_on_any_instance() {
    let mut fixture = SignInFixture::new();
    let (attempt, callback) = fixture.begin_oidc("").await;
    let (other_attempt, late_callback) = fixture.begin_oidc("").await;
    let (name, _) = attempt.split_once('=').expect("a pair");
    let renamed = format!("{name}={}", other_attempt.split_once('=').expect("a pair").1);
    for cookie in ["", other_attempt.as_str(), renamed.as_str()] {
        assert_refused(fixture.get(&callback, cookie).await, StatusCode::UNAUTHORIZED, "in another browser").await;
    }
    fixture.switch_instance();
    assert!(super::session_cookie(&fixture.get(&callback, &attempt).await).is_some());
    fixture.switch_instance();
    assert_refused(fixture.get(&callback, &attempt).await, StatusCode::UNAUTHORIZED, "was already used").await;
    fixture.advance_clock(crate::sign_in::oidc::ATTEMPT_LIFETIME);
    assert_refused(fixture.get(&late_callback, &other_attempt).await, StatusCode::UNAUTHORIZED, "has expired").await;
    assert_eq!(fixture.provider.state().calls, 1);
}

#[tokio::test]
async fn a_return_address_on_another_site_starts_no_session() {
    let fixture = SignInFixture::new();
    for next in [
        "https://other.example.org/",
        "//other.example.org",
        "/%5Cother.example.org",
        "/%09/other.example.org",
        "%20//other.example.org",
        "javascript:alert(1)",
        "/cases%0D%0ALocation:%20x",
    ] {
        for response in [
            fixture.get(&format!("/login?next={next}"), "").await,
            fixture.get(&format!("/login/oidc?next={next}"), "").await,
            fixture.post("/login", "", &format!("token=operate&next={next}")).await,
            fixture.post("/login/proxmox", "", &format!("user=a&password=right&code=123456&next={next}")).await,
        ] {
            assert_eq!(location(&response), "", "{next}");
            assert_refused(response, StatusCode::BAD_REQUEST, "leads to another site").await;
        }
    }
}

#[tokio::test]
async fn no_form_is_accepted_from_another_site() {
    let fixture = SignInFixture::new();
    let cookie = fixture.token_session("operate").await;
    let is_console_form = |entry: &AccessEntry| {
        entry.method == "POST" && (matches!(entry.access, RouteAccess::Page(_)) || entry.path.starts_with("/log"))
    };
    for entry in crate::cluster_routes().table.into_iter().filter(is_console_form) {
        for site in ["cross-site", "same-site"] {
            let mut request = request_with_cookie(&entry, &cookie);
            request.headers_mut().insert("sec-fetch-site", site.parse().expect("a header"));
            assert_eq!(fixture.send(request).await.status(), StatusCode::FORBIDDEN, "{entry:?} from {site}");
        }
    }
}
