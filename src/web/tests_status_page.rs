//! Tests posting to the status page through the router.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::record::RecordFilter;
use pitlane_model::roles::Role;
use pitlane_model::status_page::{StatusPageSettings, StatusPost};
use pitlane_model::text::translations::{LanguageTexts, Translations};
use pitlane_model::wait::DrainWait;
use serde_json::{Value, json};

use super::tests::browser::{assert_says, open_page, submit_as};
use super::tests::fakes::{WebFixture, time_after_noon, web_fixture};
use super::tests::{body_text, send_request};

pub(super) fn fixture_with_status_page() -> WebFixture {
    let fixture = web_fixture();
    let provider =
        json!({"name": "A", "url": "https://a.example", "mail": "a@a.example", "zone": "UTC", "language": "en"});
    let shipped = include_str!("../assets/texts/status.en.yaml").lines().filter_map(|line| line.split_once(": "));
    let texts = shipped.map(|(key, text)| (key.to_owned(), text.trim_matches('"').to_owned())).collect();
    let texts = Translations::new(LanguageTexts { code: "en".to_owned(), texts }, Vec::new());
    let provider = serde_json::from_value(provider).expect("a provider");
    fixture.app.status_page.settings.send_replace(Some(StatusPageSettings::new(
        provider,
        &texts,
        &[],
        &["Servers".to_owned()],
    )));
    fixture
}

async fn post_to_status_page(fixture: &WebFixture, endpoint: &str, body: Value) -> (StatusCode, String) {
    let request = Request::post(format!("/api/v1/news/{endpoint}")).header(header::AUTHORIZATION, "Bearer operate");
    let request = request.header("idempotency-key", "once").body(Body::from(body.to_string()));
    let answer = send_request(fixture, request.expect("a valid request")).await;
    (answer.status(), body_text(answer).await)
}

async fn stored_posts(fixture: &WebFixture) -> Vec<StatusPost> {
    fixture.app.records.read_records(RecordFilter::All).await.expect("the store works")
}

#[tokio::test]
async fn a_name_is_published_only_if_the_author_allows_it() {
    let fixture = fixture_with_status_page();
    for draft in [json!({"text": "PVE2 burns."}), json!({"say": "known", "title": "pve2"})] {
        let (status, body) = post_to_status_page(&fixture, "posts", draft).await;
        assert!(status == StatusCode::BAD_REQUEST && body.contains("(pve2)"), "{body}");
    }
    assert_eq!(stored_posts(&fixture).await, []);
    assert_eq!(
        post_to_status_page(&fixture, "posts", json!({"incident": "new", "text": "pve2", "allow_names": true})).await.0,
        StatusCode::OK
    );
}

#[tokio::test]
async fn a_post_is_stored_once_and_no_merge_changes_it() {
    let fixture = fixture_with_status_page();
    let draft = json!({"say": "known", "incident": "new"});
    assert_eq!(
        post_to_status_page(&fixture, "posts", draft.clone()).await,
        post_to_status_page(&fixture, "posts", draft).await
    );
    let first = stored_posts(&fixture).await.remove(0);
    let changed = StatusPost { text: "changed".to_owned(), ..first.clone() };
    assert_eq!(post_to_status_page(&fixture, "merge", json!([changed])).await.1, r#"{"added":0}"#);
    let path = StatusPost { id: "../../index".to_owned(), ..changed };
    assert_eq!(post_to_status_page(&fixture, "merge", json!([path])).await.0, StatusCode::BAD_REQUEST);
    assert_eq!(stored_posts(&fixture).await, [first]);
}

#[tokio::test]
async fn neither_free_text_nor_a_preview_opens_an_incident() {
    let fixture = fixture_with_status_page();
    let (status, body) = post_to_status_page(&fixture, "posts", json!({"text": "All good again", "next": "1h"})).await;
    assert!(status == StatusCode::BAD_REQUEST && body.contains("--say known"), "{body}");
    assert_eq!(submit_as(&fixture, Role::Operate, "/news/post", "text=help").await.0, StatusCode::BAD_REQUEST);
    let (status, body) = post_to_status_page(&fixture, "preview", json!({"text": "Smoke.", "impact": "down"})).await;
    assert!(status == StatusCode::OK && body.contains("Smoke."), "{body}");
    assert!(!open_page(&fixture, "/news").await.contains("/news/post"), "a new incident goes through the preview");
    let (_, page) = submit_as(&fixture, Role::Operate, "/news/preview", "incident=new&impact=down&text=Smoke.").await;
    assert_says(&page, &["We have a major outage", "<p>Smoke.</p>", "Publish the incident"]);
    assert_eq!(stored_posts(&fixture).await, []);
}

#[tokio::test]
async fn operators_keep_who_withdrew_an_incident_and_why() {
    let fixture = fixture_with_status_page();
    post_to_status_page(&fixture, "posts", json!({"say": "known", "text": "Smoke."})).await;
    let id = stored_posts(&fixture).await.remove(0).id;
    for (draft, mistake) in
        [(json!({"id": id}), "reason: "), (json!({"id": "7", "reason": "x"}), "no incident or post")]
    {
        let (status, body) = post_to_status_page(&fixture, "withdrawals", draft).await;
        assert!(status == StatusCode::BAD_REQUEST && body.contains(mistake), "{body}");
    }
    let fields = format!("id={id}&text=Wrong+cluster");
    assert_eq!(submit_as(&fixture, Role::Read, "/news/withdraw", &fields).await.0, StatusCode::FORBIDDEN);
    assert_eq!(submit_as(&fixture, Role::Operate, "/news/withdraw", &fields).await.0, StatusCode::SEE_OTHER);
    assert_says(&open_page(&fixture, "/news").await, &["No incident is open", "by mara", "Wrong cluster", "Smoke."]);
    let (status, again) = post_to_status_page(&fixture, "withdrawals", json!({"id": id, "reason": "Again"})).await;
    assert!(status == StatusCode::OK && again.contains("Wrong cluster"), "{again}");
}

/// The headline of the tab's banner, and whether that banner is green.
async fn read_tab_banner(fixture: &WebFixture) -> (String, bool) {
    let request = Request::get("/news").header(header::COOKIE, "pitlane=operate").body(Body::empty());
    let page = body_text(send_request(fixture, request.expect("a valid request")).await).await;
    let (before, rest) = page.split_once("<h1>").expect("a headline");
    (rest.split('<').next().unwrap_or_default().to_owned(), before.contains("class=\"call ok\""))
}

#[tokio::test]
async fn the_tab_is_green_only_while_no_incident_is_open() {
    assert_eq!(read_tab_banner(&fixture_with_status_page()).await, ("No incident is open".to_owned(), true));
    let hour = json!(time_after_noon(3600));
    for (next, next_by_pitlane, expected) in [
        (Value::Null, false, "An incident is open, and no update is promised"),
        (hour.clone(), true, "An incident is open; pitlane posts the next update by 13:00 UTC"),
        (hour, false, "Post an update by 13:00 UTC"),
    ] {
        let fixture = fixture_with_status_page();
        let id = "0123456789ab";
        let at = time_after_noon(0);
        let post = json!({
            "id": id, "incident": id, "at": at, "order": at, "progress": "identified", "impact": "partial", "services": [],
            "say": "found", "text": "", "next": next, "next_by_pitlane": next_by_pitlane,
        });
        assert_eq!(post_to_status_page(&fixture, "merge", json!([post])).await.0, StatusCode::OK);
        assert_eq!(read_tab_banner(&fixture).await, (expected.to_owned(), false));
    }
}

#[tokio::test]
async fn the_tab_says_that_guests_are_down_before_an_incident_does() {
    let fixture = fixture_with_status_page();
    fixture.set_phase(Phase::Stranded { since: time_after_noon(0), cancelled: None });
    fixture.set_wait(DrainWait::StrandedGuests { guests: vec![GuestId(101)] }.into());
    let expected = "Guests are down, and the status page does not say so".to_owned();
    assert_eq!(read_tab_banner(&fixture).await, (expected, false));
}
