//! The sign-in page, the way back to the page that was asked for, and the limit on wrong attempts.

use std::sync::Arc;

use axum::Router;
use axum::http::{StatusCode, header};
use pitlane_model::ids::ClusterName;
use tower::ServiceExt;

use super::{SignInFixture, assert_refused, form_request, location, page_request, session_cookie};
use crate::tests::fakes::web_fixture;
use crate::tests::{body_text, send_request};
use crate::{FleetMember, FleetWebContext, WebContext};

#[tokio::test]
async fn the_page_shows_the_configured_ways_and_the_first_has_the_dark_button() {
    let all = body_text(SignInFixture::new().get("/login", "").await).await;
    let first_main_button = |page: &str| {
        let (_, rest) = page.split_once("class=\"btn").expect("a button");
        assert!(rest.split('"').next().is_some_and(|classes| classes.contains("main")), "{page}");
        rest.split(['>', '<']).nth(1).expect("a label").to_owned()
    };
    assert_eq!(first_main_button(&all), "Continue with single sign-on");
    for words in ["Proxmox VE authentication server", "Second factor", "Use a token instead"] {
        assert!(all.contains(words), "{words} is not in {all}");
    }
    let plain = web_fixture();
    let token_only = body_text(send_request(&plain, page_request("/login", "")).await).await;
    assert_eq!(first_main_button(&token_only), "Sign in with the token");
    assert!(!token_only.contains("Proxmox") && !token_only.contains("single sign-on"), "{token_only}");
    for request in [page_request("/login/oidc", ""), form_request("/login/proxmox", "", "user=a&password=right")] {
        assert_refused(send_request(&plain, request).await, StatusCode::NOT_FOUND, "not configured").await;
    }
}

#[tokio::test]
async fn a_link_survives_every_way_to_sign_in() {
    let fixture = SignInFixture::new();
    let asked = "/cases/7?a=1&b=%20";
    let next = "next=%2Fcases%2F7%3Fa%3D1%26b%3D%2520";
    let redirect = fixture.get(asked, "").await;
    assert_eq!(location(&redirect), format!("/login?{next}"));
    let page = fixture.follow_to_sign_in(&redirect).await;
    assert!(page.contains(&format!("href=\"/login/oidc?{next}\"")), "{page}");
    assert_eq!(page.matches("name=\"next\" value=\"/cases/7?a=1&amp;b=%20\"").count(), 2, "{page}");
    let (attempt, callback) = fixture.begin_oidc(&format!("?{next}")).await;
    for response in [
        fixture.post("/login", "", &format!("token=read&{next}")).await,
        fixture.post("/login/proxmox", "", &format!("user=bob&realm=pve&password=right&code=123456&{next}")).await,
        fixture.get(&callback, &attempt).await,
    ] {
        assert_eq!(location(&response), asked);
        // A browser sends a `Strict` cookie neither with a link from a mail nor after the provider's redirect.
        assert!(response.headers()[header::SET_COOKIE].to_str().expect("text").contains("SameSite=Lax"));
        let mut from_mail = page_request(asked, &session_cookie(&response).expect("signed in"));
        from_mail.headers_mut().insert("sec-fetch-site", "cross-site".parse().expect("a header"));
        assert_eq!(fixture.send(from_mail).await.status(), StatusCode::OK);
    }
}

#[tokio::test]
async fn a_form_without_a_session_returns_to_its_page() {
    let mut request = form_request("/cases/7/note", "", "text=hello");
    request.headers_mut().insert(header::REFERER, "https://pitlane.example.org/cases/7".parse().expect("a header"));
    assert_eq!(location(&SignInFixture::new().send(request).await), "/login?next=%2Fcases%2F7&unsaved=true");
}

#[tokio::test]
async fn a_wrong_password_keeps_the_name_and_the_link_and_is_slowed_down() {
    let fixture = SignInFixture::new();
    let attempt = async |password: &str| {
        let body = format!("user=bob&realm=pve&password={password}&code=123456&next=/cases/7");
        fixture.post("/login/proxmox", "", &body).await
    };
    let page = body_text(attempt("hunter2").await).await;
    assert!(
        page.contains("value=\"bob\"") && page.contains("value=\"/cases/7\"") && !page.contains("hunter2"),
        "{page}"
    );
    for _ in 0..4 {
        assert_refused(attempt("wrong").await, StatusCode::UNAUTHORIZED, "is wrong").await;
    }
    let right = attempt("right").await;
    assert!(right.headers().contains_key(header::RETRY_AFTER));
    assert_refused(right, StatusCode::TOO_MANY_REQUESTS, "too many attempts").await;
    assert_eq!(fixture.provider.state().calls, 5, "Proxmox is not asked while the account waits");
    for _ in 0..20 {
        fixture.proxmox_session("carol").await;
    }
}

#[tokio::test]
async fn strangers_cannot_make_pitlane_call_the_provider_without_limit() {
    let fixture = SignInFixture::new();
    for _ in 0..1000 {
        let response = fixture.get("/login/oidc", "").await;
        if response.status() != StatusCode::SEE_OTHER {
            return assert_refused(response, StatusCode::TOO_MANY_REQUESTS, "too many attempts").await;
        }
    }
    panic!("no attempt was refused");
}

#[tokio::test]
async fn requests_name_the_person_whatever_the_login() {
    let fixture = SignInFixture::new();
    let logins =
        [fixture.proxmox_session("alice").await, fixture.oidc_session().await, fixture.proxmox_session("bob").await];
    futures::future::join_all(logins.iter().map(|cookie| fixture.post("/resume", cookie, ""))).await;
    let mut names: Vec<String> = fixture.web.store.stored_requests().into_iter().map(|request| request.by.0).collect();
    names.sort();
    assert_eq!(names, ["alice", "alice", "proxmox:bob@pve"]);
}

#[tokio::test]
async fn one_session_serves_the_clusters_of_a_fleet_for_which_it_has_a_role() {
    let fixture = SignInFixture::new();
    fixture.provider.state().clusters = Some(["paris".into()].into());
    let app = fixture.web.app.clone();
    let members = ["berlin", "paris"].map(|name| {
        let router = crate::cluster_router(WebContext { cluster: Some(name.into()), ..app.clone() }, Router::new());
        let last_turn = app.last_turn.clone();
        let registry = app.registry.clone();
        (ClusterName::from(name), FleetMember { mode: app.rules.mode, router, last_turn, registry })
    });
    let WebContext { archive, clock, access, sign_in, rate_limiter, registry, .. } = app;
    let members = Arc::new(members.into_iter().collect());
    let context =
        FleetWebContext { members, archive, clock, access, sign_in, rate_limiter, configuration: None, registry };
    let fleet = crate::fleet_router(context, Router::new());
    let get =
        async |path: &str, cookie: &str| fleet.clone().oneshot(page_request(path, cookie)).await.expect("answers");

    let next = "next=%2Fclusters%2Fparis%2Fcases%2F7";
    assert_eq!(location(&get("/clusters/paris/cases/7", "").await), format!("/clusters/paris/login?{next}"));
    let (attempt, callback) = fixture.begin_oidc(&format!("?{next}")).await;
    let signed_in = get(&callback, &attempt).await;
    assert_eq!(location(&signed_in), "/clusters/paris/cases/7");
    let cookie = session_cookie(&signed_in).expect("signed in");
    for path in ["/", "/sessions", "/clusters/paris/cases/7", "/clusters/paris/sessions"] {
        assert_eq!(get(path, &cookie).await.status(), StatusCode::OK, "{path}");
    }
    assert_eq!(get("/clusters/berlin/cases/7", &cookie).await.status(), StatusCode::FORBIDDEN);
    fixture.token_session("read").await;
    let list = body_text(get("/sessions", &cookie).await).await;
    assert_eq!(list.matches("name=\"id\"").count(), 1, "an operator of one cluster sees only their own: {list}");
}
