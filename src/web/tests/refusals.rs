//! Tests that an error says its cause, keeps what was typed, and names who must act.

use axum::http::{Request, StatusCode, header};
use pitlane_model::roles::Role;

use super::browser::{assert_says, open_as, open_page, submit_as};
use super::fakes::web_fixture;
use super::{body_text, send_request};

#[tokio::test]
async fn a_form_with_mistakes_comes_back_with_all_of_them_and_with_what_was_typed() {
    let fixture = web_fixture();
    for (path, fields, expected) in [
        (
            "/drain",
            "key=k&node=pve1&text=new+%3Cfirmware%3E&at=2027-01-12T21%3A00&lasts=soon",
            &[
                "It lasts: ",
                r#"value="new &lt;firmware&gt;""#,
                r#"value="2027-01-12T21:00""#,
                r#"value="soon""#,
                r#"type="hidden" name="node" value="pve1""#,
                "<title>pve1 ",
            ][..],
        ),
        (
            "/cases/7/vendor",
            "key=k&number=SR-4711&opened_at=once&promised_by=later",
            &["Opened at: ", "Promised by: ", r#"value="SR-4711""#, r#"value="once""#],
        ),
        (
            "/rounds",
            "key=k&round=may&work=reboot&soak=long&first_nodes=some&alarm=yes",
            &[
                "Soak of each node: ",
                "Number of first nodes: ",
                r#"value="long""#,
                r#"value="reboot" selected"#,
                r#"name="alarm" value="yes" checked"#,
            ],
        ),
    ] {
        let (status, page) = submit_as(&fixture, Role::Operate, path, fields).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path}: {page}");
        assert_says(&page, expected);
        assert_says(&page, &[&format!(r#"action="{path}""#)]);
    }
    assert_eq!(fixture.store.stored_requests().len(), 0);
}

#[tokio::test]
async fn a_form_that_its_page_offers_no_more_leaves_its_text() {
    let fields = "key=k&guest=101&from=pbs&to=tank&text=quick";
    let (status, page) = submit_as(&web_fixture(), Role::Operate, "/recovery", fields).await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert_says(&page, &["What you typed", ">quick</textarea>", r#"href="/guests/101""#]);
}

#[tokio::test]
async fn a_request_that_the_turn_refuses_comes_back_with_a_new_key() {
    let fixture = web_fixture();
    let fields = "key=first-key&part=PS9&text=bought+last+week";
    assert_eq!(submit_as(&fixture, Role::Operate, "/cases/7/accept", fields).await.0, StatusCode::SEE_OTHER);
    fixture.store.refuse_requests("no part PS9 differs");
    let (status, page) = submit_as(&fixture, Role::Operate, "/cases/7/accept", fields).await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert_says(&page, &["No part PS9 differs.", r#"value="PS9""#, r#"value="bought last week""#, "<title>pve2: fan"]);
    assert!(!page.contains("first-key"), "the old key would get the old refusal: {page}");
    // Nothing was typed here, so the case's own page shows the refusal.
    assert_eq!(submit_as(&fixture, Role::Operate, "/cases/7/heal", "key=k").await.0, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn a_form_whose_system_fails_keeps_its_values() {
    let (status, page) = submit_as(&web_fixture(), Role::Read, "/round-plan", "key=k&round=may&except=pve3").await;
    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    assert_says(&page, &["no member answers", r#"name="except" value="pve3""#]);
}

#[tokio::test]
async fn a_form_from_another_site_is_not_offered_again() {
    let request = Request::post("/drain")
        .header(header::COOKIE, "pitlane=operate")
        .header(header::ACCEPT, "text/html")
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", "cross-site");
    let request = request.body("node=pve1&text=planted&lasts=soon".into()).expect("a valid request");
    let response = send_request(&web_fixture(), request).await;
    assert_eq!(response.status(), StatusCode::FORBIDDEN);
    assert!(!body_text(response).await.contains("planted"));
}

#[tokio::test]
async fn a_wrong_address_is_explained_without_the_words_of_a_library() {
    let fixture = web_fixture();
    for (path, words) in
        [("/cases/abc", "where the number of a case"), ("/recovery?colour=blue", "A parameter of the address")]
    {
        let (status, page) = open_as(&fixture, Role::Read, path).await;
        assert_eq!(status, StatusCode::BAD_REQUEST);
        assert_says(&page, &[words, r#"aria-label="Main""#]);
        assert!(!page.contains("u64") && !page.contains("deserialize"), "{page}");
    }
}

#[tokio::test]
async fn a_user_without_the_right_is_told_who_must_act() {
    let mut fixture = web_fixture();
    fixture.make_case_await_approval();
    let (_, page) = open_as(&fixture, Role::Read, "/cases/7").await;
    assert_says(
        &page,
        &["This needs somebody with the role approve or operate. Your role is read.", "mara, role read"],
    );
    assert!(!open_page(&fixture, "/cases/7").await.contains("This needs somebody"));
    assert!(!open_as(&fixture, Role::Read, "/").await.1.contains("your approval"));
    let (status, page) = submit_as(&fixture, Role::Read, "/cases/7/abort", "text=no").await;
    assert_eq!(status, StatusCode::FORBIDDEN);
    assert_says(&page, &["Your role is read. Ask somebody with the role operate"]);
}

#[tokio::test]
async fn one_guest_is_counted_in_the_singular() {
    let mut fixture = web_fixture();
    fixture.make_case_await_approval();
    assert_says(&open_page(&fixture, "/cases/7").await, &[r#"<dt>keeps running</dt><dd class="big">1</dd>"#]);
}

#[tokio::test]
async fn a_refused_period_comes_back_in_its_form() {
    let path = "/reports?since=2025-01-10&until=2025-01-05";

    let (status, page) = open_as(&web_fixture(), Role::Operate, path).await;

    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert_says(
        &page,
        &["before it begins", r#"name="since" value="2025-01-10""#, r#"name="until" value="2025-01-05""#],
    );
}
